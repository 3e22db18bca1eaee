"""Brings three brokers of a release into the outage that stored_outage_test.cc describes."""

import os
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

SOURCE = 4  # the only broker of the link's source
SOURCE_ADDRESS = "127.0.0.1:11992"  # the link stores it, so the test must use the same
PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required"
TIMEOUT_S = 90


def wait_for(expectation: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"expected that {expectation}")
        time.sleep(0.2)


class Servers:
    """ZooKeeper has the number 0, and the brokers their ids. `ports` has the same order."""

    def __init__(self, tree: Path, directory: Path, ports: list[int]):
        self.scripts, self.directory, self.ports = tree.resolve() / "scripts", directory, ports
        self.running: dict[int, subprocess.Popen[bytes]] = {}

    def configs(self, number: int) -> list[str]:
        if number == 0:
            data = f"dataDir={self.directory}/zookeeper-1/data"
            address = ["clientPortAddress=127.0.0.1", f"clientPort={self.ports[0]}"]
            return [data, *address, "tickTime=1000", "preAllocSize=64", "admin.enableServer=false"]
        sasl, chroot = (
            (f",SASL_PLAINTEXT://{SOURCE_ADDRESS}", "/source") if number == SOURCE else ("", "")
        )
        return [
            f"broker.id={number}",
            f"listeners=PLAINTEXT://127.0.0.1:{self.ports[number]}{sasl}",
            f"log.dirs={self.directory}/broker-{number}/data",
            f"zookeeper.connect=127.0.0.1:{self.ports[0]}{chroot}",
            "zookeeper.session.timeout.ms=6000",
            "quokka.admin.port=-1",
            "log.retention.ms=-1",
            "offsets.topic.num.partitions=1",
            "default.replication.factor=3",
            "password.encoder.secret=encoder-secret",
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
            "super.users=User:ANONYMOUS;User:link",
            "sasl.enabled.mechanisms=PLAIN",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config="
            f'{PLAIN_MODULE} user_link="secret";',
        ]

    def start(self, number: int) -> None:
        file = self.directory / f"{number}.properties"
        file.write_text("\n".join(self.configs(number)) + "\n")
        script = self.scripts / f"{'kafka' if number else 'zookeeper'}-server-start.sh"
        environment = os.environ | {"LOG_DIR": str(self.directory / f"logs-{number}")}
        self.running[number] = subprocess.Popen([script, file], env=environment)

    def stop(self, number: int, cleanly: bool = True) -> None:
        server = self.running.pop(number)
        server.terminate() if cleanly else server.kill()
        server.wait(TIMEOUT_S)

    def tool(self, broker: int, words: str, text: str = "") -> str:
        server = ["--bootstrap-server", f"127.0.0.1:{self.ports[broker]}"]
        command = [str(self.scripts / "quokka.sh"), *words.split(), *server]
        return subprocess.check_output(command, input=text, text=True, timeout=TIMEOUT_S)

    def znode(self, path: str) -> str:
        shell = [str(self.scripts / "zookeeper-shell.sh"), f"127.0.0.1:{self.ports[0]}"]
        output = subprocess.check_output([*shell, "get", path], text=True)
        return next(line for line in output.splitlines() if line.startswith("{"))

    def create(self, broker: int, topic: str, replicas: str, min_isr: int = 1) -> None:
        configs = f"--config min.insync.replicas={min_isr} --config retention.ms=-1"
        words = f"kafka-topics --create --topic {topic} --replica-assignment {replicas} {configs}"
        self.tool(broker, words)
        self.write(broker, topic, range(10))

    def write(self, broker: int, topic: str, values: range) -> None:
        lines = "".join(f"{value}\n" for value in values)
        self.tool(broker, f"kafka-console-producer --topic {topic}", lines)


def link_and_promote(servers: Servers) -> str:
    for topic in "mirrored", "promoted":
        servers.create(SOURCE, topic, str(SOURCE))
    client = servers.directory / "source.properties"
    client.write_text(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
        f'sasl.jaas.config={PLAIN_MODULE} username="link" password="secret";\n'
    )
    source = f"--source-bootstrap-server {SOURCE_ADDRESS} --source-config {client}"
    servers.tool(3, f"link create --name standby --topic .* {source} --execute --wait")
    before = servers.znode("/cluster/quokka_links/standby")
    servers.tool(3, "link promote --name standby --topic promoted --execute")
    servers.write(3, "promoted", range(10, 20))
    return before


def cause_outage(tree: Path, directory: Path, ports: list[int]) -> str:
    """Leaves the data in `directory`, and returns the link's znode from before the promotion."""
    servers = Servers(tree, directory, ports)
    try:
        for number in range(SOURCE + 1):
            servers.start(number)
        listed = "kafka-broker-api-versions"
        wait_for("the brokers start", lambda: servers.tool(3, listed).count("(id: ") == 3)
        link = link_and_promote(servers)
        servers.create(3, "eligible", "3:2:1", min_isr=2)
        servers.create(3, "recreated", "3:1")
        servers.stop(SOURCE)
        servers.stop(1)
        servers.write(3, "eligible", range(10, 20))
        servers.stop(2)
        servers.stop(3, cleanly=False)
        wiped = directory / "broker-3/data/recreated-0"
        shutil.rmtree(wiped)
        servers.start(3)
        # Release 0.4.0 writes a marker file. Later ones store a record before they create the log.
        has_table = (wiped.parent / "quokka-replicas").exists()
        proof = wiped / ("partition.metadata" if has_table else "quokka-recreated")
        wait_for("the replica is marked", proof.exists)
        return link
    finally:
        for number in sorted(servers.running, reverse=True):
            servers.stop(number, cleanly=False)
