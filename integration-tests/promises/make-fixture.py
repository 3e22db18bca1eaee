#!/usr/bin/env python3
"""usage: make-fixture.py TREE FOLDER

Writes into FOLDER, testdata/<commit of the release>, what a release promises:

- `offers.txt`: what it offers to clients and people, for offers_test.cc.
- `stopped/` and `killed/`: what it leaves on disk, for stored_cluster_test.cc, after a
  clean stop, and after a second start and kill -9. Each has `servers.tar.gz`, the
  directories of the ZooKeeper server and the broker, and what clients read there:
  `records.tsv`, `offsets.tsv`, `topics.txt`.
- `format.txt`: the version of this layout. A folder without it has version 1. Version 2
  adds dynamic configs, quotas, credentials, ACLs and a move between log directories, for
  stored_state.cc, with three more files in `stopped/` and `killed/`: `broker.properties`
  (the configs that the broker needs to read them), `described.txt` (commands and what they
  printed) and `token.txt` (id and HMAC of a delegation token). Version 3 adds remote objects in
  `remote/`, share state, group configs and the balancer's znodes. Version 4 adds `outage/`.
- `outage/`: three brokers in the middle of an outage, for stored_outage_test.cc. They have an ELR,
  marker files, and a link whose source is the cluster of broker 4. `brokers.tar.gz` has the data,
  and `link-before-promotion.json` an earlier state of the link's znode.

TREE is a checkout of the release in which `make` has run. Needs confluent-kafka for Python, and
the integration tests of this tree, built. VARIANT names the build of both trees if it is not the
release build.
"""

import gzip
import io
import json
import os
import re
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
from pathlib import Path
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from outage_fixture import cause_outage

CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
FOR_EVER = ["retention.ms=-1"]  # the fixture is read years later
SMALL_SEGMENTS = ["segment.bytes=2000"]
TOPICS = {
    "codecs": (len(CODECS), FOR_EVER),
    "segments": (1, FOR_EVER + SMALL_SEGMENTS),
    "compacted": (1, ["cleanup.policy=compact", "min.cleanable.dirty.ratio=0.01", *SMALL_SEGMENTS]),
    "lines": (2, FOR_EVER),
    "transactions": (2, FOR_EVER),
    "tiered": (
        1,
        [*FOR_EVER, *SMALL_SEGMENTS, "remote.storage.enable=true", "local.retention.ms=1"],
    ),
}
FIRST_TIMESTAMP_MS = 1_700_000_000_000
UPDATES = 100  # of the compacted topic, in each round
TIMEOUT_S = 60
FORMAT_VERSION = 4
VARIANT = os.environ.get("VARIANT", "release")
LOG_DIRS = ["broker-1/data", "broker-1/data-2"]
CENTURY_MS = 100 * 365 * 24 * 3600 * 1000
MOVE_RATE = "replica.alter.log.dirs.io.max.bytes.per.second"
PLAIN_JAAS = "listener.name.sasl_plaintext.plain.sasl.jaas.config"
PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule required"
# Clients of the plaintext listener may do everything. ACLs apply to the users of the SASL listener.
SECURITY = {
    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    "super.users": "User:ANONYMOUS",
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    PLAIN_JAAS: f'{PLAIN_MODULE} user_carol="of-the-file";',
    "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config": f"{SCRAM_MODULE};",
    "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config": f"{SCRAM_MODULE};",
    "password.encoder.secret": "encoder-secret",
    "delegation.token.secret.key": "token-secret",
    "delegation.token.max.lifetime.ms": CENTURY_MS,
    "delegation.token.expiry.time.ms": CENTURY_MS,
}
# The options of kafka-configs.sh that name an entity, and its configs.
DYNAMIC_CONFIGS = [
    ("--broker-defaults", "message.max.bytes=50000"),
    ("--broker 1", f'{PLAIN_JAAS}=[{PLAIN_MODULE} user_carol="of-zookeeper";]'),
    ("--user alice", "SCRAM-SHA-256=[password=of-alice]"),
    ("--user bob", "SCRAM-SHA-512=[iterations=8192,password=of-bob]"),
    ("--client limited/1", "producer_byte_rate=100"),
    ("--user alice", "producer_byte_rate=100,request_percentage=200.5"),
    ("--user bob --client reports", "consumer_byte_rate=1000"),
    ("--user-defaults", "controller_mutation_rate=1000"),
    ("--ip 192.0.2.1", "connection_creation_rate=5"),
    ("--entity-type groups --entity-name workers", "share.auto.offset.reset=earliest"),
]
ACLS = [
    "--allow-principal User:alice --operation Read --operation Write --topic codecs",
    "--allow-principal User:alice --operation Read --topic seg --resource-pattern-type prefixed",
    "--allow-principal User:alice --operation Read --topic compacted --allow-host 192.0.2.1",
    "--allow-principal User:* --operation Read --topic lines",
    "--deny-principal User:alice --operation All --topic lines",
    "--allow-principal User:bob --operation Read --group reports",
]
DESCRIPTIONS = [
    "kafka-acls.sh --list",
    "kafka-configs.sh --describe --broker-defaults",
    "kafka-configs.sh --describe --broker 1",
    "kafka-configs.sh --describe --entity-type users",
    "kafka-configs.sh --describe --entity-type clients",
    "kafka-configs.sh --describe --entity-type users --entity-type clients",
    "kafka-configs.sh --describe --entity-type ips",
    "kafka-configs.sh --describe --entity-type groups --entity-name workers",
    "kafka-share-groups.sh --describe --group workers",
    "kafka-get-offsets.sh --topic tiered --time earliest",
]


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def properties_text(configs: dict[str, Any]) -> str:
    return "".join(f"{key}={value}\n" for key, value in configs.items())


class Cluster:
    """One ZooKeeper server and one broker, run by the scripts of the release."""

    def __init__(self, tree: Path, directory: Path):
        self.scripts = tree.resolve() / "scripts"
        self.directory = directory
        self.zookeeper_port, port = free_port(), free_port()
        self.bootstrap = f"127.0.0.1:{port}"
        self.sasl_bootstrap = f"127.0.0.1:{free_port()}"
        broker = directory / "broker-1"
        broker.mkdir()
        (directory / "remote").mkdir()
        settings = {
            "broker.id": 1,
            "listeners": f"PLAINTEXT://{self.bootstrap},SASL_PLAINTEXT://{self.sasl_bootstrap}",
            "log.dirs": ",".join(str(directory / each) for each in LOG_DIRS),
            "zookeeper.connect": f"127.0.0.1:{self.zookeeper_port}",
            "zookeeper.session.timeout.ms": 6000,
            "quokka.admin.port": free_port(),
            "offsets.topic.num.partitions": 2,
            "offsets.topic.replication.factor": 1,
            "transaction.state.log.num.partitions": 2,
            "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1,
            "group.initial.rebalance.delay.ms": 0,
            "log.cleaner.backoff.ms": 200,
            "share.coordinator.state.topic.num.partitions": 2,
            "share.coordinator.state.topic.replication.factor": 1,
            "share.coordinator.state.topic.min.isr": 1,
            "remote.log.storage.system.enable": "true",
            "quokka.remote.storage.url": f"file://{directory}/remote",
            "remote.log.manager.task.interval.ms": 200,
        }
        (broker / "server.properties").write_text(properties_text(settings | SECURITY))

    def run(self, script: str, *arguments: str, text: str = "") -> str:
        # ZooKeeper's log takes 64 MB at once unless it is told otherwise.
        environment = os.environ | {"KAFKA_OPTS": "-Dzookeeper.preAllocSize=64"}
        command = [str(self.scripts / script), *arguments]
        with tempfile.TemporaryFile(
            "w+"
        ) as output:  # not a pipe: servers in the background keep it open
            subprocess.run(
                command, input=text, text=True, env=environment, stdout=output, check=True
            )
            output.seek(0)
            return output.read()

    def tool(self, command: str, *more: str) -> str:
        script, *words = command.split()
        return self.run(script, *words, *more, "--bootstrap-server", self.bootstrap)

    def start(self) -> None:
        ports = ["--zookeeper-port", str(self.zookeeper_port)]
        self.run(
            "cluster-start.sh",
            "--dir",
            str(self.directory),
            "--brokers",
            "1",
            "--zookeepers",
            "1",
            *ports,
        )

    def stop(self, *how: str) -> None:
        self.run("cluster-stop.sh", "--dir", str(self.directory), *how)

    def create_topics(self) -> None:
        for topic, (partitions, configs) in TOPICS.items():
            words = ["--create", "--topic", topic, "--partitions", str(partitions)]
            for config in configs:
                words += ["--config", config]
            self.run("kafka-topics.sh", "--bootstrap-server", self.bootstrap, *words)

    def producer(self, **keys: Any) -> Producer:
        return Producer(self.client(keys))

    def client(self, keys: dict[str, Any]) -> dict[str, Any]:
        # The producers of open transactions outlive the broker, and would log that it is gone.
        return {"bootstrap.servers": self.bootstrap, "log_level": 0} | {
            key.replace("_", "."): value for key, value in keys.items()
        }


def write_records(cluster: Cluster, round_name: str) -> None:
    for partition, codec in enumerate(CODECS):
        producer = cluster.producer(compression_type=codec, linger_ms=100)
        for i in range(20):
            value = f"{codec} {round_name} {i} " + "x" * 50
            producer.produce(
                "codecs",
                value,
                key=f"key {i}",
                partition=partition,
                timestamp=FIRST_TIMESTAMP_MS + i,
                headers={"number": str(i)},
            )
        producer.flush(TIMEOUT_S)
    producer = cluster.producer(linger_ms=0, batch_num_messages=5)
    for i in range(UPDATES):
        for topic in ("segments", "tiered"):
            producer.produce(
                topic,
                f"{round_name} {i} " + "y" * 50,
                partition=0,
                timestamp=FIRST_TIMESTAMP_MS + 1000 * i,
            )
        # The last update of every seventh key deletes it.
        value = None if i >= 80 and i % 7 == 0 else f"{round_name} {i} " + "z" * 50
        producer.produce(
            "compacted", value, key=f"key {i % 20}", partition=0, timestamp=FIRST_TIMESTAMP_MS + i
        )
        if i % 10 == 0:
            producer.flush(TIMEOUT_S)
    producer.flush(TIMEOUT_S)
    lines = "".join(f"key {i}\tline {i} {round_name}\n" for i in range(20))
    words = ["--topic", "lines", "--property", "parse.key=true"]
    cluster.run(
        "kafka-console-producer.sh", "--bootstrap-server", cluster.bootstrap, *words, text=lines
    )


def write_transactions(cluster: Cluster, round_name: str) -> Producer:
    """Returns the producer of the transaction that stays open: the end of the producer would abort
    it.
    """
    for end in ("committed", "aborted", "open"):
        producer = cluster.producer(
            transactional_id=f"{end} {round_name}", transaction_timeout_ms=900_000
        )
        producer.init_transactions(TIMEOUT_S)
        producer.begin_transaction()
        for i in range(10):
            producer.produce(
                "transactions",
                f"{end} {round_name} {i}",
                partition=i % 2,
                timestamp=FIRST_TIMESTAMP_MS + i,
            )
        producer.flush(TIMEOUT_S)
        if end == "committed":
            producer.commit_transaction(TIMEOUT_S)
        elif end == "aborted":
            producer.abort_transaction(TIMEOUT_S)
    return producer


def commit_offsets(cluster: Cluster, group: str, offset: int, **keys: str) -> None:
    consumer = Consumer(cluster.client({"group.id": group, "enable.auto.commit": False, **keys}))
    consumer.subscribe(["codecs"])
    deadline = time.monotonic() + TIMEOUT_S
    while len(consumer.assignment()) < len(CODECS):
        if time.monotonic() > deadline:
            raise TimeoutError(f"{group} gets no partitions")
        consumer.poll(0.1)
    consumer.commit(
        offsets=[TopicPartition("codecs", p, offset + p) for p in range(len(CODECS))],
        asynchronous=False,
    )
    consumer.close()


def read_all(cluster: Cluster, topic: str) -> list[str]:
    """Everything in the topic, aborted and open transactions included: topic, partition, offset,
    timestamp, key, value, headers.
    """
    settings = {
        "group.id": "unused",
        "enable.auto.commit": False,
        "enable.partition.eof": True,
        "isolation.level": "read_uncommitted",
    }
    consumer = Consumer(cluster.client(settings))
    partitions = TOPICS[topic][0]
    consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for p in range(partitions)])
    rows, ended = [], 0
    while ended < partitions:
        message = consumer.poll(TIMEOUT_S)
        if message is None:
            raise TimeoutError(f"reading {topic}")
        if message.error():
            if message.error().name() != "_PARTITION_EOF":
                raise KafkaException(message.error())
            ended += 1
            continue
        headers = ",".join(f"{name}={value.decode()}" for name, value in message.headers() or [])
        texts = [
            "null" if text is None else text.decode() for text in (message.key(), message.value())
        ]
        row = [
            topic,
            message.partition(),
            message.offset(),
            message.timestamp()[1],
            *texts,
            headers,
        ]
        rows.append((message.partition(), message.offset(), "\t".join(map(str, row))))
    consumer.close()
    return [text for _, _, text in sorted(rows)]


def wait_for_compaction(cluster: Cluster) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while len(read_all(cluster, "compacted")) > UPDATES / 2:
        if time.monotonic() > deadline:
            raise TimeoutError("compacted is not compacted")


def wait_for_tiering(cluster: Cluster) -> None:
    """Waits until some records are only in the remote store."""
    deadline = time.monotonic() + TIMEOUT_S
    while cluster.tool("kafka-get-offsets.sh --topic tiered --time earliest-local").endswith(
        ":0\n"
    ):
        if time.monotonic() > deadline:
            raise TimeoutError("tiered still has all records locally")


def delete_records(cluster: Cluster, before: TopicPartition) -> None:
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    for deleted in admin.delete_records([before]).values():
        deleted.result(TIMEOUT_S)


def store_configs_and_acls(cluster: Cluster) -> None:
    for entity, configs in DYNAMIC_CONFIGS:
        cluster.tool(f"kafka-configs.sh --alter {entity}", "--add-config", configs)
    for acl in ACLS:
        cluster.tool(f"kafka-acls.sh --add {acl}")


def create_token(cluster: Cluster) -> str:
    """Returns the id and the HMAC of a delegation token of alice, on one line."""
    client = cluster.directory / "alice.properties"
    jaas = f'{SCRAM_MODULE} username="alice" password="of-alice";'
    client.write_text(
        properties_text(
            {
                "security.protocol": "SASL_PLAINTEXT",
                "sasl.mechanism": "SCRAM-SHA-256",
                "sasl.jaas.config": jaas,
            }
        )
    )
    words = [
        "--command-config",
        str(client),
        "--create",
        "--max-life-time-period",
        "-1",
        "--renewer-principal",
        "User:bob",
    ]
    table = cluster.run(
        "kafka-delegation-tokens.sh", "--bootstrap-server", cluster.sasl_bootstrap, *words
    )
    return " ".join(table.splitlines()[-1].split()[:2]) + "\n"


def moved_bytes(cluster: Cluster) -> int:
    return sum(
        file.stat().st_size
        for file in cluster.directory.glob("broker-1/*/segments-0.*-future/*.log")
    )


def begin_move(cluster: Cluster) -> None:
    """Leaves segments-0 partly copied to the other log directory: at one byte a second only the
    first step runs, and at zero none.
    """
    target = next(
        cluster.directory / each
        for each in LOG_DIRS
        if not (cluster.directory / each / "segments-0").exists()
    )
    plan = cluster.directory / "move.json"
    plan.write_text(
        json.dumps(
            {
                "version": 1,
                "partitions": [
                    {
                        "topic": "segments",
                        "partition": 0,
                        "replicas": [1],
                        "log_dirs": [str(target)],
                    }
                ],
            }
        )
    )
    # The log is so small that it would have moved before a throttle of the same command applies.
    cluster.tool(f"kafka-configs.sh --alter --broker 1 --add-config {MOVE_RATE}=1")
    deadline = time.monotonic() + TIMEOUT_S
    while f"{MOVE_RATE}=1 " not in cluster.tool("kafka-configs.sh --describe --broker 1"):
        if time.monotonic() > deadline:
            raise TimeoutError("the broker does not apply the throttle")
    cluster.tool("kafka-reassign-partitions.sh --execute --reassignment-json-file", str(plan))
    while moved_bytes(cluster) == 0:
        if time.monotonic() > deadline:
            raise TimeoutError("the move of segments-0 does not begin, or has ended already")
        time.sleep(0.05)
    cluster.tool(f"kafka-configs.sh --alter --broker 1 --add-config {MOVE_RATE}=0")


def pack(directory: Path, parts: list[str], archive: Path) -> None:
    """The data of the servers, with nothing in the archive that tells of this machine or this hour
    but what the servers wrote.
    """

    def anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        entry.mtime = FIRST_TIMESTAMP_MS // 1000
        return entry

    with (
        open(archive, "wb") as file,
        gzip.GzipFile("", "wb", mtime=0, fileobj=file) as packed,
        tarfile.open(fileobj=packed, mode="w") as tar,
    ):
        for data in (*parts, "zookeeper-1/data"):
            for path in sorted((directory / data).rglob("*")):
                entry = anonymous(tar.gettarinfo(path, str(path.relative_to(directory))))
                content = path.read_bytes() if path.is_file() else b""
                if (
                    path.name == ".zookeeper-session"
                ):  # It names the host and an inode, which never match in a test.
                    content = re.sub(rb"place=.*", b"place=elsewhere 0:0", content)
                if bytes(directory) in content:
                    raise ValueError(f"{path} contains a path of this machine")
                entry.size = len(content)
                tar.addfile(entry, io.BytesIO(content))


def save(cluster: Cluster, folder: Path, offset: int, token: str, *how_to_stop: str) -> None:
    folder.mkdir(exist_ok=True)
    records = [row for topic in TOPICS for row in read_all(cluster, topic)]
    (folder / "records.tsv").write_text("\n".join(records) + "\n")
    rows = [
        f"{group}\tcodecs\t{p}\t{offset + p}"
        for group in ("classic", "consumer")
        for p in range(len(CODECS))
    ]
    (folder / "offsets.tsv").write_text("\n".join(rows) + "\n")
    (folder / "topics.txt").write_text(
        cluster.run("kafka-topics.sh", "--bootstrap-server", cluster.bootstrap, "--describe")
    )
    (folder / "broker.properties").write_text(properties_text(SECURITY))
    (folder / "described.txt").write_text(
        "".join(f"$ {command}\n{cluster.tool(command)}" for command in DESCRIPTIONS)
    )
    (folder / "token.txt").write_text(token)
    cluster.stop(*how_to_stop)
    if moved_bytes(cluster) == 0:
        raise ValueError("the move of segments-0 is no longer in progress")
    pack(cluster.directory, [*LOG_DIRS, "remote"], folder / "servers.tar.gz")


def write_offers(tree: Path, file: Path) -> None:
    program = (
        Path(__file__).resolve().parents[2]
        / "build"
        / VARIANT
        / "integration-tests/promises/integration-tests"
    )
    programs = os.environ.get("QUOKKA_BIN", str(tree.resolve() / "build" / VARIANT))
    environment = os.environ | {"QUOKKA_BIN": programs, "QUOKKA_WRITE_OFFERS": str(file.resolve())}
    subprocess.run(
        [program, "--gtest_filter=OffersTest.*", "--gtest_brief=1"],
        cwd=tree,
        env=environment,
        check=True,
    )


def write_round(cluster: Cluster, name: str, offset: int) -> Producer:
    write_records(cluster, name)
    commit_offsets(cluster, "classic", offset)
    commit_offsets(cluster, "consumer", offset, group_protocol="consumer")
    cluster.tool("kafka-console-share-consumer.sh --topic lines --group workers --max-messages 7")
    wait_for_compaction(cluster)
    wait_for_tiering(cluster)
    return write_transactions(cluster, name)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    tree, folder = Path(sys.argv[1]), Path(sys.argv[2])
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "format.txt").write_text(f"{FORMAT_VERSION}\n")
    write_offers(tree, folder / "offers.txt")
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(tree, Path(directory))
        try:
            cluster.start()
            cluster.create_topics()
            store_configs_and_acls(cluster)
            first = write_round(cluster, "first", 5)
            delete_records(cluster, TopicPartition("segments", 0, 30))
            token = create_token(cluster)
            cluster.tool("quokka.sh balance --pause --execute")
            begin_move(cluster)
            save(cluster, folder / "stopped", 5, token)
            cluster.start()
            second = write_round(cluster, "second", 10)
            save(cluster, folder / "killed", 10, token, "--kill")
            del first, second  # their transactions are open until here
        finally:
            cluster.stop("--kill")
    with tempfile.TemporaryDirectory() as directory:
        outage = folder / "outage"
        outage.mkdir(exist_ok=True)
        link = cause_outage(tree, Path(directory), [free_port() for _ in range(5)])
        (outage / "link-before-promotion.json").write_text(link)
        data = [f"broker-{broker}/data" for broker in range(1, 5)]
        pack(Path(directory), data, outage / "brokers.tar.gz")


if __name__ == "__main__":
    main()
