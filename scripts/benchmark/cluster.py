"""The brokers of one system, and the tools that act on them."""

import contextlib
import json
import os
import signal
import time
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .rules import Figures
from .servers import (
    PAUSE_MS_MAX,
    TREE,
    BenchError,
    Server,
    Zookeeper,
    free_port,
    happens_within,
    known_brokers,
    output_of,
    wait_until,
)
from .systems import KAFKA_HEAP, TOOLS, System

REMOVED = TREE / f"build/bench-removed-{os.getpid()}"  # data of finished clusters
SESSION_TIMEOUT_MS = 6000
KRAFT_CLUSTER_ID = "cXVva2thLWJlbmNobWFyaw"
KRAFT_CONTROLLER_ID = 100
# A KRaft controller rejects a request that needs more than 10,000 metadata records.
KRAFT_PARTITIONS_PER_REQUEST = 5000


@dataclass(frozen=True)
class Topic:
    partitions: int
    replicas: int = 1
    config: str = ""  # key=value, several separated by blanks
    megabytes: int = 0  # the topic is filled with this much
    label: str = ""  # distinguishes topics that are otherwise equal

    @property
    def name(self) -> str:
        return f"bench-{zlib.crc32(repr(self).encode()):08x}"


@dataclass(frozen=True)
class Layout:
    """Workloads with the same system and layout share a cluster, if it is pausable."""

    brokers: int
    configs: str = ""  # lines of server.properties
    is_pausable: bool = False
    has_default_timeouts: bool = False  # otherwise sessions are short, or long if it is pausable
    # For a single broker: the port of a further listener, and the port that it advertises.
    proxied_ports: tuple[int, int] | None = None


class Cluster:
    """Brokers of one system with ids from 1. The owner calls start(), and close() in any case.

    A KRaft cluster has its controller in a separate process. Like ZooKeeper, it is not measured.
    """

    made = 0

    def __init__(
        self, system: System, layout: Layout, zookeeper: Zookeeper, directory: Path, programs: Path
    ) -> None:
        Cluster.made += 1
        self.system, self.layout = system, layout
        self.zookeeper, self.directory = zookeeper, directory
        self.programs = programs  # the build whose tools and clients are used
        self.chroot = f"/{system.name.lower().replace(' ', '-')}-{Cluster.made}"
        self.home = directory / self.chroot[1:]
        self.brokers: list[Server] = []
        self.controller: Server | None = None
        self.topics: set[Topic] = set()
        self.tls_port = 0
        self.has_run = False  # whether a workload has warmed it up
        self.start_seconds = 0.0  # from the start of the brokers until they served clients
        self._paused_at = time.monotonic()

    def start(self) -> None:
        if self.system.uses_kraft:
            self.controller = self._start_controller()
            self.controller.wait_until_ready()
        for number in range(1, self.layout.brokers + 1):
            self.brokers.append(self._start_broker(number))
        for broker in self.brokers:
            broker.wait_until_ready(lambda port: known_brokers(port) == self.layout.brokers)
        self.start_seconds = time.time() - self.brokers[0].started_at

    def _write_properties(self, number: int, text: str) -> Path:
        home = self.home / str(number)
        (home / "data").mkdir(parents=True)
        (home / "server.properties").write_text(f"log.dirs={home}/data\n{text}")
        return home / "server.properties"

    def _start_server(self, properties: Path, port: int) -> Server:
        environment = {"LOG_DIR": str(properties.parent), "KAFKA_HEAP_OPTS": KAFKA_HEAP}
        command = self.system.start_command(properties)
        return Server(command, port, properties.with_name("out.log"), environment)

    def _session_config(self, key: str) -> str:
        if self.layout.has_default_timeouts:
            return ""
        return f"{key}={PAUSE_MS_MAX if self.layout.is_pausable else SESSION_TIMEOUT_MS}\n"

    def _kraft_configs(self, role: str, number: int, controller_port: int) -> str:
        return (
            f"process.roles={role}\nnode.id={number}\ncontroller.listener.names=CONTROLLER\n"
            "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL\n"
            f"controller.quorum.voters={KRAFT_CONTROLLER_ID}@127.0.0.1:{controller_port}\n"
        ) + self._session_config("broker.session.timeout.ms")

    def _start_controller(self) -> Server:
        port = free_port()
        properties = self._write_properties(
            KRAFT_CONTROLLER_ID,
            self._kraft_configs("controller", KRAFT_CONTROLLER_ID, port)
            + f"listeners=CONTROLLER://127.0.0.1:{port}\n",
        )
        storage_tool = self.system.java("-XX:TieredStopAtLevel=1", "kafka.tools.StorageTool")
        output_of([*storage_tool, "format", "-c", str(properties), "-t", KRAFT_CLUSTER_ID])
        return self._start_server(properties, port)

    def _listener_configs(self, port: int) -> str:
        listeners = f"listeners=PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{self.tls_port}"
        if not self.layout.proxied_ports:
            return listeners + "\n"
        bound, advertised = self.layout.proxied_ports
        return (
            f"{listeners},PROXIED://127.0.0.1:{bound}\n"
            f"advertised.{listeners},PROXIED://127.0.0.1:{advertised}\n"
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,PROXIED:PLAINTEXT\n"
        )

    def _start_broker(self, number: int) -> Server:
        port, self.tls_port = free_port(), free_port()
        certificates = self.directory / "certificates"
        text = self._listener_configs(port) + (
            f"ssl.keystore.type=PEM\nssl.keystore.location={certificates}/broker.pem\n"
            f"ssl.truststore.type=PEM\nssl.truststore.location={certificates}/authority.pem\n"
            f"offsets.topic.replication.factor={min(self.layout.brokers, 3)}\n"
            "group.initial.rebalance.delay.ms=0\nlog.segment.delete.delay.ms=100\n"
        )
        if self.system.has_share_groups:
            text += (
                "share.coordinator.state.topic.replication.factor=1\n"
                "share.coordinator.state.topic.min.isr=1\ngroup.share.max.size=1000\n"
            )
        if self.layout.is_pausable:
            text += f"replica.lag.time.max.ms={PAUSE_MS_MAX}\n"
        if not self.system.is_kafka:
            text += f"quokka.admin.port={free_port()}\n"
        elif self.layout.is_pausable:
            # By default, Kafka deletes no files in its first 30 seconds.
            text += "log.initial.task.delay.ms=100\n"
        if self.controller:
            text += self._kraft_configs("broker", number, self.controller.port)
        else:
            text += (
                f"broker.id={number}\n"
                f"zookeeper.connect=127.0.0.1:{self.zookeeper.port}{self.chroot}\n"
            ) + self._session_config("zookeeper.session.timeout.ms")
        properties = self._write_properties(number, text + self.layout.configs)
        if self.controller:
            # This is all that the storage tool would write for a broker, and it saves a JVM start.
            (properties.parent / "data/meta.properties").write_text(
                f"version=1\ncluster.id={KRAFT_CLUSTER_ID}\nnode.id={number}\n"
            )
        return self._start_server(properties, port)

    def servers(self) -> list[Server]:
        return [*self.brokers, *([self.controller] if self.controller else [])]

    def pids(self) -> list[int]:
        return [broker.process.pid for broker in self.brokers if broker.is_alive()]

    def bootstrap(self) -> str:
        return ",".join(f"127.0.0.1:{broker.port}" for broker in self.brokers if broker.is_alive())

    def tls_options(self) -> dict[str, object]:
        """Returns the options with which measure() uses the TLS listener of the last broker."""
        return {
            "bootstrap_server": f"127.0.0.1:{self.tls_port}",
            "command_config": self.directory / "client.properties",
        }

    def log_directories(self) -> str:
        return ",".join(str(broker.log.with_name("data")) for broker in self.brokers)

    def controlling_broker(self) -> int:
        """Returns the id of the broker that is the controller, or 1 with KRaft, where none is."""
        if self.controller:
            return 1
        sessions = self.zookeeper.registered(self.chroot)
        numbers = range(1, len(self.brokers) + 1)
        return next(n for n in numbers if sessions[f"/brokers/ids/{n}"] == sessions["/controller"])

    def kill_until_session_ends(self, number: int) -> None:
        """Kills a broker, and returns as soon as its session has expired."""
        self.brokers[number - 1].end(signal.SIGKILL)
        what = f"the end of the session of broker {number}"
        if not self.controller:
            znode = f"/brokers/ids/{number}"
            wait_until(lambda: znode not in self.zookeeper.registered(self.chroot), what, 0.002)
            return
        with contextlib.ExitStack() as stack:
            logs = [
                stack.enter_context(path.open("rb"))
                for path in self.controller.log.parent.glob("*.log")
            ]
            fenced = f"Fencing broker {number} ".encode()
            wait_until(lambda: any(fenced in line for log in logs for line in log), what, 0.002)

    def tool(self, *words: str) -> list[str]:
        return [str(self.programs / TOOLS), *words]

    def run_tool(self, *words: str) -> str:
        return output_of(self.tool(*words, "--bootstrap-server", self.bootstrap()))

    def measure(self, workload: str, **options: object) -> Figures:
        """Runs one workload of `quokka bench`. An option such as log_dirs means --log-dirs."""
        pids = ",".join(map(str, self.pids()))
        options = {"bootstrap_server": self.bootstrap(), "broker_pids": pids, **options}
        command = self.tool("bench", "--json", "--workloads", workload)
        for name, value in options.items():
            command += ["--" + name.replace("_", "-"), str(value)]
        figures = json.loads(
            output_of(command, [each for each in self.servers() if each.is_alive()])
        )
        return {key: value for key, value in figures.items() if isinstance(value, float | int)}

    def _topics_tool(self, topic: Topic, *words: str) -> str:
        return self.run_tool("kafka-topics", "--topic", topic.name, *words)

    def _change_topic(self, topic: Topic, *words: str) -> None:
        try:
            self._topics_tool(topic, *words)
        except BenchError as error:
            # With many partitions Kafka exceeds the client's timeout, but completes the request.
            if not any(sign in str(error).lower() for sign in ("timed", "timeout", "time allowed")):
                raise

    def create_topic(self, topic: Topic) -> float:
        """Returns the time.time() at which all partitions had responsive leaders."""
        step = KRAFT_PARTITIONS_PER_REQUEST if self.controller else topic.partitions
        words = ["--create", "--replication-factor", str(topic.replicas)]
        words += [word for config in topic.config.split() for word in ("--config", config)]
        for partitions in [*range(step, topic.partitions, step), topic.partitions]:
            self._change_topic(topic, *words, "--partitions", str(partitions))
            led_at = self.wait_for_leaders(topic, partitions)
            words = ["--alter"]
        self.topics.add(topic)
        if topic.megabytes:
            size = {"connections": topic.partitions, "megabytes": topic.megabytes}
            self.measure("produce", topic=topic.name, seconds=600, **size)
        return led_at

    def delete_topic(self, topic: Topic) -> None:
        self._change_topic(topic, "--delete")
        self.topics.remove(topic)
        self.wait_for_removal(topic.name)

    def wait_for_leaders(self, topic: Topic, partitions: int = 0) -> float:
        """Returns the time.time() at which all partitions had responsive leaders."""
        wanted = partitions or topic.partitions
        return self.measure("leaders", topic=topic.name, partitions=wanted)["finished_at"]

    def wait_for_removal(self, prefix: str = "quokka-bench") -> None:
        """By default, it waits for the topics that `quokka bench` has created and deleted."""
        # A slow removal disturbs the next measurement, but that is no reason to end the run.
        happens_within(20, lambda: not any(self.home.glob(f"*/data/{prefix}-*")), 0.1)

    def pause(self) -> None:
        """Stops all processes, so that they use neither CPU nor disk in another cluster's turn."""
        self.wait_for_removal()
        for server in self.servers():
            server.send(signal.SIGSTOP)
        self._paused_at = time.monotonic()
        os.sync()

    @contextlib.contextmanager
    def resumed(self) -> Iterator[None]:
        for server in self.servers():
            server.send(signal.SIGCONT)
        # Overdue timers fire now. After a long pause, the followers' fetches have also timed out,
        # and they reconnect after a second.
        has_lost_fetches = len(self.brokers) > 1 and time.monotonic() - self._paused_at > 25
        time.sleep(1.5 if has_lost_fetches else 0.2)
        yield
        self.pause()

    def close(self) -> None:
        for server in self.servers():
            server.end(signal.SIGKILL)
        # Some disks take minutes to remove ten thousand directories, so that is postponed until
        # everything is measured. Only the disk space of the records is needed now.
        for file in self.home.glob("*/data/*/*.log"):
            if file.stat().st_size > 1 << 20:
                file.unlink()
        REMOVED.mkdir(exist_ok=True)
        if self.home.exists():
            self.home.rename(REMOVED / self.home.name)
