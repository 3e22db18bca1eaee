"""The driver for librdkafka and aiokafka. ../driver.py describes its commands."""

import asyncio
import os
import sys
import threading

import aiokafka
import confluent_kafka

CLIENT, BOOTSTRAP, TIMEOUT_MS = sys.argv[1:]
producers = {}


def run_librdkafka(key: str, name: str, command: str, number: str) -> None:
    producer = producers.get(key)
    match command:
        case "init" | "init-keeping-connections":
            config = {"bootstrap.servers": BOOTSTRAP, "socket.timeout.ms": TIMEOUT_MS}
            config |= {"client.id": name, "transactional.id": name}
            config |= {"socket.max.fails": 1 if command == "init" else 0}
            producers[key] = confluent_kafka.Producer(config)
            producers[key].init_transactions()
        case "send":
            errors = []
            for index in (0, 1):
                producer.produce(
                    name, number, partition=index, on_delivery=lambda error, _: errors.append(error)
                )
            producer.flush()
            assert errors == [None, None], errors
        case "offsets" | "offsets-briefly":
            consumer = confluent_kafka.Consumer({"group.id": name, "log_level": 0})
            group = consumer.consumer_group_metadata()
            consumer.close()
            offset = confluent_kafka.TopicPartition(name, 0, int(number))
            producer.send_offsets_to_transaction([offset], group, -1 if command == "offsets" else 2)
        case _:
            getattr(producer, f"{command}_transaction")()


async def run_aiokafka(key: str, name: str, command: str, number: str) -> None:
    producer = producers.get(key)
    match command:
        case "init":
            producers[key] = aiokafka.AIOKafkaProducer(
                bootstrap_servers=BOOTSTRAP, client_id=name, transactional_id=name
            )
            await producers[key].start()
        case "send":
            for index in (0, 1):
                await producer.send_and_wait(name, number.encode(), partition=index)
        case "offsets":
            offsets = {aiokafka.TopicPartition(name, 0): int(number)}
            await producer.send_offsets_to_transaction(offsets, name)
        case _:
            await getattr(producer, f"{command}_transaction")()


def respond(key: str, command: str, number: str) -> None:
    arguments, response = (key, key.split("/")[0], command, number), "ok"
    try:
        if CLIENT == "aiokafka":
            asyncio.run_coroutine_threadsafe(run_aiokafka(*arguments), loop).result()
        else:
            run_librdkafka(*arguments)
    except Exception as error:
        response = repr(error)
    os.write(sys.stdout.fileno(), f"{key} {response}\n".encode())


loop = asyncio.new_event_loop()
threading.Thread(target=loop.run_forever, daemon=True).start()
for line in sys.stdin:
    threading.Thread(target=respond, args=line.split(), daemon=True).start()
