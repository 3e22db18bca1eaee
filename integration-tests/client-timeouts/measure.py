"""Measures how long applications stall when one of three brokers freezes. measure.sh runs it.

The program of each client has the arguments `BOOTSTRAP APPLICATION...`, where an application is
`NAME ROLE TOPIC GROUP [KEY VALUE]...` and NAME is also the transactional id. It prints NAME after
each step: an acknowledged record, a committed transaction, or a poll with an offset commit.
"""

import argparse
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections import defaultdict
from collections.abc import Iterable
from contextlib import ExitStack
from itertools import pairwise, product
from pathlib import Path

from brokers import PATIENCE_S, Brokers, wait_until
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic

HERE = Path(__file__).parent
BUILD = HERE.parent.parent / "build"
KAFKA = BUILD / "kafka-tree"
CLIENTS = BUILD / "transaction-clients"
JAVA = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
JAVA += [f"-Dlog4j.configuration=file:{KAFKA}/config/log4j.properties"]
JAVA += ["-cp", f"{CLIENTS}:{KAFKA}/libs/*"]
PROGRAMS = {
    "librdkafka": [sys.executable, f"{HERE}/application.py"],
    "java": [*JAVA, "Application"],
    "franz-go": [f"{CLIENTS}/go-application"],
}
CONFIG_FILES = {"librdkafka": "librdkafka-{}", "java": "{}"}
# Broker 1 is the controller. Broker 2 freezes, and leads the topics and partitions with number 1.
REPLICAS = [[1, 3, 2], [2, 3, 1]]
BROKER_CONFIG = {
    "zookeeper.session.timeout.ms": 18000,
    # So many clients would fill the default backlog, and failed connections would help them.
    "socket.listen.backlog.size": 4096,
    "min.insync.replicas": 2,
    "offsets.topic.num.partitions": 2,
    "transaction.state.log.num.partitions": 2,
}
# The application's role, and the frozen broker's role for it.
CASES = [
    ("idempotent", "leader"),
    ("transactional", "leader"),
    ("transactional", "transaction-coordinator"),
    ("transactional", "group-coordinator"),
    ("transactional", "all"),
    ("consumer", "leader"),
    ("consumer", "group-coordinator"),
    ("consumer", "all"),
]


class KafkaBrokers(Brokers):
    def spawn(self, name: str, command: list[str], config: dict[str, object]) -> None:
        super().spawn(name, command if name == "zookeeper" else [*JAVA, "kafka.Kafka"], config)

    def is_ready(self, broker: int) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.ports[broker])) == 0


def coordinator_key(prefix: str, is_frozen: bool) -> str:
    """Java's String.hashCode has the same parity as the sum of the characters."""
    return f"{prefix}.{(sum(prefix.encode()) + is_frozen) % 2}"


def describe_application(row: tuple[str, ...], instance: int) -> list[str]:
    client, configs, role, frozen = row
    prefix = ".".join([client, Path(configs).name, role, frozen, str(instance)])
    topic = "input" if role == "consumer" else "output"
    words = [
        coordinator_key(prefix, frozen in ("transaction-coordinator", "all")),
        role,
        f"{topic}-{int(frozen in ('leader', 'all'))}",
        coordinator_key(prefix, frozen in ("group-coordinator", "all")),
    ]
    if configs != "default" and client == "franz-go":
        words += ["options", "advised"]  # config/franz-go.go is compiled into the program.
    elif configs != "default":
        stem = CONFIG_FILES[client].format(role if role == "consumer" else "producer")
        for line in Path(configs, f"{stem}.properties").read_text().splitlines():
            if line and not line.startswith("#"):
                words += line.split("=")
    return words


def create_topics(brokers: Brokers) -> None:
    admin = AdminClient({"bootstrap.servers": brokers.bootstrap})
    wait_until(lambda: len(admin.list_topics().brokers) == 3, "three brokers")
    topics = {"__consumer_offsets": REPLICAS, "__transaction_state": REPLICAS}
    topics |= {f"{name}-{i}": [REPLICAS[i]] for name in ("input", "output") for i in (0, 1)}
    for name, replicas in topics.items():
        topic = NewTopic(name, len(replicas), replica_assignment=replicas)
        admin.create_topics([topic])[name].result(PATIENCE_S)


def feed_consumers(brokers: Brokers) -> None:
    """Uses a new producer each time, so that it does not wait for the frozen broker."""
    healthy = f"127.0.0.1:{brokers.ports[1]}"
    producer = Producer({"bootstrap.servers": healthy, "acks": 1, "log_level": 0})
    for topic in ("input-0", "input-1"):
        producer.produce(topic, "record")
    time.sleep(0.2)


def measure(brokers: Brokers, options: argparse.Namespace, stack: ExitStack) -> None:
    steps: dict[str, list[float]] = defaultdict(list)
    rows: dict[tuple[str, ...], list[str]] = defaultdict(list)

    def record_steps(lines: Iterable[bytes]) -> None:
        for line in lines:
            steps[line.decode().strip()].append(time.monotonic())

    def have_all_started() -> bool:
        feed_consumers(brokers)
        return all(len(steps[name]) >= 10 for names in rows.values() for name in names)

    for client in options.clients:
        command = [*PROGRAMS[client], brokers.bootstrap]
        for configs, case, instance in product(options.configs, CASES, range(options.instances)):
            words = describe_application(row := (client, configs, *case), instance)
            rows[row].append(words[0])
            command.append(" ".join(words))
        child = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE))
        stack.callback(child.kill)
        threading.Thread(target=record_steps, args=[child.stdout], daemon=True).start()
    wait_until(have_all_started, "ten steps of each application")
    brokers.running["broker-2"].send_signal(signal.SIGSTOP)
    start = time.monotonic()
    while (end := time.monotonic()) < start + options.seconds:
        feed_consumers(brokers)
    for row, names in rows.items():
        runs = [[start, *(t for t in steps[name] if start < t < end), end] for name in names]
        gaps = sorted(max(b - a for a, b in pairwise(run)) for run in runs)
        stalled = sum(end - run[-2] > 2 for run in runs)
        figures = f"median {statistics.median(gaps):.1f} s of {[round(gap, 1) for gap in gaps]}"
        print(*row, figures + (f", {stalled} stalled at the end" if stalled else ""))


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("programs", help="the directory of quokka-broker, or `kafka`")
    parser.add_argument("configs", nargs="+", help="a directory of client configs, or `default`")
    parser.add_argument("--clients", nargs="+", choices=PROGRAMS, default=list(PROGRAMS))
    parser.add_argument("--instances", type=int, default=3, help="applications for each case")
    parser.add_argument("--seconds", type=int, default=90, help="the duration of the freeze")
    parser.add_argument("--broker-configs", nargs="+", default=[], metavar="KEY=VALUE")
    options = parser.parse_args()
    config = BROKER_CONFIG | dict(pair.split("=", 1) for pair in options.broker_configs)
    with tempfile.TemporaryDirectory() as directory, ExitStack() as stack:
        kind = KafkaBrokers if options.programs == "kafka" else Brokers
        brokers = kind(Path(options.programs), Path(directory), config)
        stack.callback(brokers.stop)
        brokers.start()
        create_topics(brokers)
        measure(brokers, options, stack)


if __name__ == "__main__":
    main()
