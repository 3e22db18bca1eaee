"""Cases for DescribeTopicPartitions, group configs, and the newer versions of older APIs."""

from cases import NO_ID, WRONG_ID
from steps import (
    APPEND,
    BROKER,
    BROKER_LOGGER,
    CLIENT_METRICS,
    DELETE,
    GROUP,
    GROUP_ID_NOT_FOUND,
    TOPIC,
    Message,
    Target,
    append,
    config_change,
    config_query,
    create_topic,
    id_of,
    set_group_config,
)


def setup(t: Target) -> None:
    t.timeout = 20
    t.until(lambda: t.quiet("Metadata", 12, {"Topics": []}).get("Brokers"), "the broker", 60)
    for name in ("a", "b", "c"):
        create_topic(t, name, 3)
    append(t, "a", 3)

    def has_coordinators() -> bool:
        for key_type in (0, 1):
            t.quiet("FindCoordinator", 3, {"Key": "k", "KeyType": key_type})
        # These keys reach all five partitions of both internal topics.
        groups = t.quiet("ConsumerGroupDescribe", 0, {"GroupIds": list("abcde")})["Groups"]
        states = t.quiet("DescribeTransactions", 0, {"TransactionalIds": list("abcde")})
        codes = {each["ErrorCode"] for each in groups + states["TransactionStates"]}
        return codes == {GROUP_ID_NOT_FOUND, 105}

    t.until(has_coordinators, "the coordinators", 60)


def topic_pages(t: Target) -> None:
    def page(names: list[str], limit: int, cursor: tuple[str, int] | None = None) -> None:
        request = {
            "Topics": [{"Name": name} for name in names],
            "ResponsePartitionLimit": limit,
            "Cursor": cursor and {"TopicName": cursor[0], "PartitionIndex": cursor[1]},
        }
        t.ask("DescribeTopicPartitions", 0, request, f"{names}, limit {limit}, from {cursor}")

    for limit in (-1, 0, 1, 3, 4, 6, 2000):
        page(["c", "a"], limit)
        page([], limit, ("a", 1))
    for cursor in (("b", 0), ("b", 2), ("b", 3), ("b", 9), ("b", -1), ("bb", 1), ("z", 0)):
        page(["a", "b", "c"], 4, cursor)
        page([], 4, cursor)
    page([], 6)
    page(["a", "a", "absent", "not valid", "__share_group_state"], 2000)
    page(["a", "absent"], 3)


def cluster(t: Target) -> None:
    own = t.quiet("DescribeCluster", 1)["ClusterId"]
    client = {"ClientSoftwareName": "test", "ClientSoftwareVersion": "1"}
    for label, cluster_id in (("no", None), ("this", own), ("another", "other")):
        for node in (-1, 1, 2):
            request = {**client, "ClusterId": cluster_id, "NodeId": node}
            t.ask("ApiVersions", 5, request, f"{label} cluster, node {node}")
    for label, topic in {
        "by name": {"Name": "a"},
        "by id": {"Name": None, "TopicId": id_of(t, "a")},
        "unknown id": {"Name": None, "TopicId": WRONG_ID},
        "unknown name": {"Name": "absent"},
        "neither name nor id": {"Name": None},
    }.items():
        t.ask("Metadata", 13, {"Topics": [topic], "AllowAutoTopicCreation": False}, label)
    for fenced in (False, True):
        t.ask("DescribeCluster", 2, {"IncludeFencedBrokers": fenced}, f"fenced {fenced}")
    t.ask("DescribeLogDirs", 5, {"Topics": [{"Topic": "a", "Partitions": [0]}]}, "one partition")
    for timestamp in (-6, -5, -4, -3, -2, -1, 0):
        for timeout in (0, 1):
            topics = [{"Name": "a", "Partitions": [{"Timestamp": timestamp}]}]
            request = {"ReplicaId": -1, "Topics": topics, "TimeoutMs": timeout}
            t.ask("ListOffsets", 10, request, f"timestamp {timestamp}, timeout {timeout}")
            t.ask("ListOffsets", 11, request, f"timestamp {timestamp}, timeout {timeout}")
    for replicas in ([1], [1, 2], [], None):
        for allowed in (False, True):
            topics = [{"Name": "a", "Partitions": [{"Replicas": replicas}]}]
            request = {"AllowReplicationFactorChange": allowed, "Topics": topics}
            t.ask("AlterPartitionReassignments", 1, request, f"to {replicas}, change {allowed}")
    for updates in ([], [{"Feature": "absent", "MaxVersionLevel": 1}]):
        t.ask("UpdateFeatures", 2, {"FeatureUpdates": updates}, f"{len(updates)} updates")


def transactions(t: Target) -> None:
    for name in ("pay-1", "pay-12", "repay-1"):
        request = {"TransactionalId": name, "TransactionTimeoutMs": 10000}
        t.until(lambda r=request: t.quiet("InitProducerId", 4, r)["ErrorCode"] == 0, name)
    for pattern in (None, "", "pay", r"pay-\d", ".*pay.*", "(?i)PAY-1", "(", "(?=p).*"):
        t.ask("ListTransactions", 2, {"TransactionalIdPattern": pattern}, f"pattern {pattern}")


def offsets(t: Target) -> None:
    def commit(label: str, ids: list[str], indexes: list[int]) -> None:
        partitions = [{"PartitionIndex": index, "CommittedOffset": 2} for index in indexes]
        topics = [{"TopicId": each, "Partitions": partitions} for each in ids]
        t.ask("OffsetCommit", 10, {"GroupId": "simple", "Topics": topics}, label)

    def fetch(label: str, ids: list[str] | None, group: str = "simple") -> None:
        topics = ids and [{"TopicId": each, "PartitionIndexes": [0, 1, 9]} for each in ids]
        t.ask("OffsetFetch", 10, {"Groups": [{"GroupId": group, "Topics": topics}]}, label)

    create_topic(t, "recreated")
    known, old = id_of(t, "a"), id_of(t, "recreated")
    commit("known and unknown", [known, old, WRONG_ID, NO_ID], [0, 9])
    commit("no partitions", [known, WRONG_ID], [])
    fetch("known and unknown", [known, id_of(t, "b"), WRONG_ID, NO_ID])
    fetch("all", None)
    fetch("unknown group", [known, WRONG_ID], "absent")
    t.quiet("DeleteTopics", 5, {"TopicNames": ["recreated"], "TimeoutMs": 20000})
    create_topic(t, "recreated")
    commit("deleted topic", [old], [0])
    fetch("recreated topic", [old, id_of(t, "recreated")])


def consumer_groups(t: Target) -> None:
    def join(group: str, **subscription: object) -> Message:
        member = {"GroupId": group, "MemberId": "m", "RebalanceTimeoutMs": 30000}
        return {**member, "TopicPartitions": [], **subscription}

    t.ask("ConsumerGroupHeartbeat", 1, join("modern", SubscribedTopicNames=["a"]), "join")
    t.ask("ConsumerGroupDescribe", 1, {"GroupIds": ["modern", "simple", "absent"]}, "three kinds")
    for version in (5, 6):
        t.ask("DescribeGroups", version, {"Groups": ["modern", "simple", "absent"]}, "three kinds")
    t.ask("DeleteGroups", 3, {"GroupsNames": ["modern", "simple", "absent"]}, "three kinds")
    for member in ("absent", "m"):
        request = {"GroupId": "modern", "Members": [{"MemberId": member}]}
        t.ask("LeaveGroup", 5, request, f"an administrator removes member {member}")
    for pattern in ("(", "(?=a)a"):
        t.ask("ConsumerGroupHeartbeat", 1, join("bad", SubscribedTopicRegex=pattern), pattern)

    heartbeat = join("pattern", SubscribedTopicRegex="[ab]|recreate")
    assigned: list[Message] = []

    def is_assigned() -> bool:
        response = t.quiet("ConsumerGroupHeartbeat", 1, heartbeat)
        heartbeat["MemberEpoch"] = response["MemberEpoch"]
        assigned[:] = (response["Assignment"] or {}).get("TopicPartitions", [])
        return bool(assigned)

    t.until(is_assigned, "the assignment by pattern", step=0.2)
    t.fact("the assignment by pattern", assigned)


def group_configs(t: Target) -> None:
    keys = ["share.auto.offset.reset", "share.session.timeout.ms", "consumer.session.timeout.ms"]
    t.ask("DescribeConfigs", 4, config_query("tuned", None), "all defaults")
    t.ask("DescribeConfigs", 4, config_query("", keys), "empty name")
    for key, values in {
        "share.auto.offset.reset": ["none", "by_duration:PT1H", "by_duration:-PT1H", "by_duration"],
        "share.isolation.level": ["read_committed", "other"],
        "share.record.lock.duration.ms": ["14999", "15000", "60000", "60001", "x", None],
        "share.delivery.count.limit": ["1", "2", "10", "11"],
        "share.partition.max.record.locks": ["99", "100", "4000", "4001"],
        "share.session.timeout.ms": ["44999", "60000", "60001"],
        "share.heartbeat.interval.ms": ["4999", "15000", "15001"],
        "share.renew.acknowledge.enable": ["false", "maybe"],
        "consumer.session.timeout.ms": ["44999", "60000", "60001"],
        "consumer.heartbeat.interval.ms": ["4999", "15000", "15001"],
        "errors.deadletterqueue.topic.name": ["dlq.a", "__consumer_offsets", "not valid"],
        "absent": ["1"],
    }.items():
        for value in values:
            request = {**config_change("tuned", key, value), "ValidateOnly": True}
            t.ask("IncrementalAlterConfigs", 1, request, f"validate {key}={value}")
    t.ask("IncrementalAlterConfigs", 1, config_change("", keys[0], "earliest"), "empty name")
    t.ask("IncrementalAlterConfigs", 1, config_change("tuned", keys[0], "x", APPEND), "append")
    set_group_config(t, "tuned", keys[0], "earliest")
    set_group_config(t, "tuned", keys[1], "50000")
    t.ask("DescribeConfigs", 4, config_query("tuned", keys), "two are set")
    t.ask("ListConfigResources", 0, {}, "client metrics")
    for types in ([], [GROUP], [TOPIC], [BROKER, BROKER_LOGGER], [CLIENT_METRICS], [GROUP, 99]):
        t.ask("ListConfigResources", 1, {"ResourceTypes": types}, f"types {types}")
    t.ask("IncrementalAlterConfigs", 1, config_change("tuned", keys[0], None, DELETE), "delete")
    configs = [{"Name": keys[0], "Value": "latest"}]
    resource = {"ResourceType": GROUP, "ResourceName": "tuned", "Configs": configs}
    t.ask("AlterConfigs", 2, {"Resources": [resource]}, "replace all")


GROUPS = [setup, topic_pages, cluster, transactions, offsets, consumer_groups, group_configs]
