"""Steps that several cases share. `t` is the tester's Target: one broker and its transcript."""

from typing import Any

from batches import batch
from cases import WRONG_ID, new_topic, produce, topics_ready

Target = Any
Message = dict[str, Any]
TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP = 2, 4, 8, 16, 32
SET, DELETE, APPEND = 0, 1, 2
GROUP_ID_NOT_FOUND = 69


def create_topic(t: Target, name: str, partitions: int = 1) -> None:
    t.quiet("CreateTopics", 7, {"Topics": [new_topic(name, partitions)], "timeoutMs": 20000})
    t.until(topics_ready(t, [name]), f"topic {name}")
    ends = [{"PartitionIndex": index, "Timestamp": -1} for index in range(partitions)]
    request = {"ReplicaId": -1, "Topics": [{"Name": name, "Partitions": ends}]}

    def is_led() -> bool:
        listed = t.quiet("ListOffsets", 7, request)["Topics"][0]["Partitions"]
        return all(partition["ErrorCode"] == 0 for partition in listed)

    t.until(is_led, f"the leaders of {name}")


def append(t: Target, topic: str, *batch_sizes: int) -> None:
    """Appends one batch of each size to partition 0."""
    for size in batch_sizes:
        records = batch([(b"k", b"v")] * size, t.ts(0))
        t.quiet("Produce", 9, produce({topic: {0: records}}))


def id_of(t: Target, topic: str) -> str:
    return t.topic_ids.get(topic, WRONG_ID)


def config_change(group: str, key: str, value: str | None, operation: int = SET) -> Message:
    configs = [{"Name": key, "ConfigOperation": operation, "Value": value}]
    return {"Resources": [{"ResourceType": GROUP, "ResourceName": group, "Configs": configs}]}


def config_query(group: str, keys: list[str] | None) -> Message:
    resource = {"ResourceType": GROUP, "ResourceName": group, "ConfigurationKeys": keys}
    return {"Resources": [resource], "IncludeSynonyms": True}


def set_group_config(t: Target, group: str, key: str, value: str) -> None:
    t.ask("IncrementalAlterConfigs", 1, config_change(group, key, value), f"{group} {key}={value}")

    def is_applied() -> bool:
        configs = t.quiet("DescribeConfigs", 4, config_query(group, [key]))["Results"][0]["Configs"]
        return [config["Value"] for config in configs] == [value]

    t.until(is_applied, f"{group} {key}={value}", seconds=5)
