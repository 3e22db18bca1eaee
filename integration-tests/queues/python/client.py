"""The program for confluent-kafka, which has librdkafka. real_clients.py describes its commands."""

import sys
import threading
import time
from concurrent.futures import Future
from typing import Any

import confluent_kafka as kafka
from confluent_kafka import admin as kafka_admin

COMMAND, BOOTSTRAP, NAME = sys.argv[1:4]
CONFIG = {"bootstrap.servers": BOOTSTRAP}
ADMIN = kafka_admin.AdminClient(CONFIG)


def result(futures: dict[Any, Future[Any]]) -> Any:
    (future,) = futures.values()
    return future.result()


def create(topic: str) -> None:
    result(ADMIN.create_topics([kafka_admin.NewTopic(topic, 3)]))


def make_consumer(protocol: str) -> kafka.Consumer:
    return kafka.Consumer(
        {**CONFIG, "group.id": NAME, "group.protocol": protocol, "auto.offset.reset": "earliest"}
    )


def expect(consumer: kafka.Consumer, value: str) -> None:
    while (message := consumer.poll(0.3)) is None:
        pass
    assert message.value() == value.encode(), (message.value(), message.error())


def basics() -> None:
    create(NAME)
    producer = kafka.Producer({**CONFIG, "transactional.id": NAME})
    producer.init_transactions()
    for value, end in (
        ("aborted", producer.abort_transaction),
        ("committed", producer.commit_transaction),
    ):
        producer.begin_transaction()
        producer.produce(NAME, value, partition=0)
        producer.flush()
        end()
    partition = kafka.TopicPartition(NAME, 0, 0)
    for protocol in ("classic", "consumer"):
        consumer = make_consumer(protocol)
        consumer.subscribe([NAME])
        expect(consumer, "committed")
        consumer.commit(asynchronous=False)
        assert consumer.committed([kafka.TopicPartition(NAME, 0)])[0].offset >= 3
        assert len(result(ADMIN.describe_consumer_groups([NAME])).members) == 1
        consumer.close()
        offsets = [kafka.ConsumerGroupTopicPartitions(NAME, [partition])]
        result(ADMIN.alter_consumer_group_offsets(offsets))
        listed = ADMIN.list_consumer_group_offsets([kafka.ConsumerGroupTopicPartitions(NAME)])
        assert [each.offset for each in result(listed).topic_partitions if each.partition == 0] == [
            0
        ]
    assert len(result(ADMIN.describe_topics(kafka.TopicCollection([NAME]))).partitions) == 3
    assert result(ADMIN.list_offsets({partition: kafka_admin.OffsetSpec.latest()})).offset == 4
    assert ADMIN.describe_cluster().result().nodes
    assert NAME in [group.group_id for group in ADMIN.list_consumer_groups().result().valid]
    result(ADMIN.delete_consumer_groups([NAME]))
    result(ADMIN.delete_topics([NAME]))


def pattern() -> None:
    producer, consumer = kafka.Producer(CONFIG), make_consumer("consumer")
    consumer.subscribe([f"^{NAME}-[0-9]+$"])
    for topic in (f"{NAME}-other", f"{NAME}-1", f"{NAME}-2"):
        create(topic)
        producer.produce(topic, topic)
        producer.flush()
        if not topic.endswith("other"):
            expect(consumer, topic)
    consumer.close()


def produce_input() -> None:
    producer = kafka.Producer({**CONFIG, "enable.idempotence": True})
    for line in sys.stdin:
        producer.produce(NAME, line.strip(), line.strip())
    producer.flush()


def work(consumer: kafka.ShareConsumer, lock_ms: int) -> None:
    finished = []
    for message in consumer.poll(0.3):
        assert message.error() is None, message.error()
        value, count = message.value().decode(), message.delivery_count()
        print("got", value, count, flush=True)
        action = value.split("-")[0]
        if action == "release" or (action == "retry" and count == 1):
            consumer.acknowledge(message, kafka.AcknowledgeType.RELEASE)
            continue
        if action == "expire" and count == 1:
            time.sleep(lock_ms * 1.5 / 1000)
        types = kafka.AcknowledgeType
        consumer.acknowledge(message, types.REJECT if action == "reject" else types.ACCEPT)
        finished.append((message.partition(), value))
    for partition, error in consumer.commit_sync().items():
        for index, value in finished:
            if index == partition.partition:
                print("confirmed" if error is None else "failed", value, flush=True)


def queue() -> None:
    create(NAME)
    key = "share.auto.offset.reset"
    change = kafka_admin.ConfigEntry(
        key, "earliest", incremental_operation=kafka_admin.AlterConfigOpType.SET
    )
    group = kafka_admin.ConfigResource("group", NAME, incremental_configs=[change])
    result(ADMIN.incremental_alter_configs([group]))
    while result(ADMIN.describe_configs([group]))[key].value != "earliest":
        time.sleep(0.1)
    producing = threading.Thread(target=produce_input, daemon=True)
    producing.start()
    config = {**CONFIG, "group.id": NAME, "share.acknowledgement.mode": "explicit"}
    with kafka.ShareConsumer(config) as consumer:
        consumer.subscribe([NAME])
        while producing.is_alive():
            work(consumer, int(sys.argv[4]))


{"basics": basics, "pattern": pattern, "queue": queue}[COMMAND]()
