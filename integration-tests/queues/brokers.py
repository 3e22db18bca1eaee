"""A cluster of one ZooKeeper server and its brokers on free loopback ports."""

import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

PATIENCE_S = 120


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"Waited {PATIENCE_S} s for {what}")
        time.sleep(0.1)


def free_ports(count: int) -> list[int]:
    """Returns ports below those that the kernel gives to outgoing connections."""
    ports: list[int] = []
    for port in range(20000 + time.time_ns() % 9000, 32000):
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        ports.append(port)
        if len(ports) == count:
            break
    return ports


class Brokers:
    def __init__(
        self, programs: Path, directory: Path, config: dict[str, object], count: int = 3
    ) -> None:
        self.programs, self.directory, self.config = programs, directory, config
        self.zookeeper_port, *ports = free_ports(1 + 2 * count)
        self.ports = dict(enumerate(ports[:count], 1))
        self.admin_ports = dict(enumerate(ports[count:], 1))
        self.bootstrap = ",".join(f"127.0.0.1:{port}" for port in self.ports.values())
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.overrides: dict[int, dict[str, object]] = {}

    def spawn(self, name: str, command: list[str], config: dict[str, object]) -> None:
        file = self.directory / f"{name}.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in config.items()))
        with open(self.directory / f"{name}.log", "ab") as log:
            self.running[name] = subprocess.Popen([*command, file], stdout=log, stderr=log)

    def start(self) -> None:
        server = "org.apache.zookeeper.server.ZooKeeperServerMain"
        java = ["java", "-Xmx192m", "-XX:TieredStopAtLevel=1", "-Dzookeeper.forceSync=no"]
        config = {
            "dataDir": self.directory / "zookeeper",
            "clientPort": self.zookeeper_port,
            "clientPortAddress": "127.0.0.1",
            "tickTime": 1000,
            "admin.enableServer": "false",
        }
        self.spawn("zookeeper", [*java, "-cp", "/usr/share/java/zookeeper.jar", server], config)
        wait_until(self.has_zookeeper, "ZooKeeper (Debian's package zookeeper)")
        for broker in self.ports:
            self.start_broker(broker)

    def has_zookeeper(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.zookeeper_port)) == 0

    def start_broker(self, broker: int) -> None:
        config = {
            "broker.id": broker,
            "listeners": f"PLAINTEXT://127.0.0.1:{self.ports[broker]}",
            "log.dirs": self.directory / f"broker-{broker}",
            "zookeeper.connect": f"127.0.0.1:{self.zookeeper_port}",
            "zookeeper.session.timeout.ms": 6000,
            "quokka.admin.host": "127.0.0.1",
            "quokka.admin.port": self.admin_ports[broker],
            "default.replication.factor": 3,
            **self.config,
            **self.overrides.get(broker, {}),
        }
        self.spawn(f"broker-{broker}", [str(self.programs / "quokka-broker")], config)
        wait_until(lambda: self.is_ready(broker), f"broker {broker}")

    def is_ready(self, broker: int) -> bool:
        assert self.running[f"broker-{broker}"].poll() is None, f"Broker {broker} has ended"
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            direct.open(f"http://127.0.0.1:{self.admin_ports[broker]}/health/ready", timeout=5)
        except OSError:
            return False
        return True

    def kill_broker(self, broker: int) -> None:
        child = self.running.pop(f"broker-{broker}")
        child.kill()
        child.wait()

    def stop(self) -> None:
        for child in self.running.values():
            child.kill()
            child.wait()
