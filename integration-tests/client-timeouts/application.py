"""The applications for librdkafka. measure.py describes the input and the output."""

import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def report(name: str) -> None:
    os.write(sys.stdout.fileno(), f"{name}\n".encode())


def consume(name: str, topic: str, consumer: Consumer) -> None:
    consumer.subscribe([topic])
    while True:
        try:
            if any(not message.error() for message in consumer.consume(1000, 0.1)):
                consumer.commit(asynchronous=False)
                report(name)
        except KafkaException as error:
            print(name, error, file=sys.stderr)


def produce(name: str, topic: str, producer: Producer) -> None:
    while True:
        producer.produce(topic, name, on_delivery=lambda error, _: error or report(name))
        producer.flush()
        time.sleep(0.2)


def transact(name: str, topic: str, group: str, producer: Producer) -> None:
    metadata = Consumer({"group.id": group, "log_level": 0}).consumer_group_metadata()
    producer.init_transactions()
    while True:
        producer.begin_transaction()
        try:
            producer.produce(topic, name)
            producer.flush()
            producer.send_offsets_to_transaction([TopicPartition(topic, 0, 1)], metadata)
            producer.commit_transaction()
            report(name)
        except KafkaException as error:
            print(name, error, file=sys.stderr)
            producer.abort_transaction()
        time.sleep(0.2)


def run(name: str, role: str, topic: str, group: str, *words: str) -> None:
    config = dict(zip(words[::2], words[1::2], strict=True))
    config |= {"bootstrap.servers": sys.argv[1], "client.id": name}
    if role == "consumer":
        consume(name, topic, Consumer(config | {"group.id": group, "enable.auto.commit": False}))
    elif role == "idempotent":
        produce(name, topic, Producer(config | {"enable.idempotence": True}))
    else:
        transact(name, topic, group, Producer(config | {"transactional.id": name}))


for line in sys.argv[2:]:
    threading.Thread(target=run, args=line.split()).start()
