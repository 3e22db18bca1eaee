"""A link and MirrorMaker 2 behind one interface, between two clusters of one broker each."""

import abc
import contextlib
import json
import random
import signal
import time
from collections.abc import Iterator

from .cluster import Cluster, Topic
from .mirror_maker import start_mirror_maker
from .read_probe import EARLIEST, LATEST, ReadProbe
from .servers import WAIT_SECONDS_MAX, BenchError, Server, happens_within, wait_until
from .systems import QUOKKA, System

RECORD_BYTES = 1024
PAYLOADS = 4096


def probe_of(cluster: Cluster, topic: Topic) -> contextlib.closing[ReadProbe]:
    cluster.brokers[0].require_alive()
    return contextlib.closing(ReadProbe(cluster.brokers[0].port, topic.name, topic.partitions))


def offsets_of(cluster: Cluster, topic: Topic, which: int = LATEST) -> list[int]:
    with probe_of(cluster, topic) as probe:
        return probe.offsets(which)


def produce(cluster: Cluster, topic: Topic, count: int, compression: str, rate: int = -1) -> None:
    """Produces text records, which lz4 compresses to about half their size."""
    payloads = cluster.home / "payloads"
    if not payloads.exists():
        numbers = random.Random(1)
        lines = (
            "".join(f'"attribute_{field}":{numbers.getrandbits(32)},' for field in range(64))
            for _ in range(PAYLOADS)
        )
        payloads.write_text("".join(line[:RECORD_BYTES] + "\n" for line in lines))
    before = sum(offsets_of(cluster, topic))
    words = ["--topic", topic.name, "--num-records", str(count), "--throughput", str(rate)]
    words += ["--payload-file", str(payloads), "--command-property", "batch.size=65536"]
    words += ["linger.ms=5", f"compression.type={compression}"]
    cluster.run_tool("kafka-producer-perf-test", *words)
    if (stored := sum(offsets_of(cluster, topic)) - before) != count:
        raise BenchError(f"{topic.name} has stored {stored} of {count} records")


def has_all(ends: list[int], wanted: list[int]) -> bool:
    """Compares the destination's end offsets with the source's. Duplicates are an error."""
    if any(end > most for end, most in zip(ends, wanted, strict=True)):
        raise BenchError("the destination has more records than the source")
    return ends == wanted


def _delete_records(cluster: Cluster, topic: Topic) -> None:
    entries = [{"topic": topic.name, "partition": n, "offset": -1} for n in range(topic.partitions)]
    file = cluster.home / "delete-records.json"
    file.write_text(json.dumps({"version": 1, "partitions": entries}))
    cluster.run_tool("kafka-delete-records", "--offset-json-file", str(file))


def _stored_bytes(cluster: Cluster, topic: Topic) -> int:
    total = 0
    for file in cluster.home.glob(f"*/data/{topic.name}-*/*.log*"):
        with contextlib.suppress(FileNotFoundError):
            total += file.stat().st_size
    return total


class Copier(abc.ABC):
    """Copies one topic of the source to the destination. The owner calls close() in any case."""

    def __init__(self, name: str, source: Cluster, destination: Cluster, topic: Topic) -> None:
        self.name, self.source, self.destination, self.topic = name, source, destination, topic
        self.own_servers: list[Server] = []

    @abc.abstractmethod
    def start(self) -> None: ...

    @abc.abstractmethod
    def pause(self) -> None: ...

    @abc.abstractmethod
    def resume(self) -> None: ...

    def close(self) -> None:
        for server in self.own_servers:
            server.end(signal.SIGKILL)

    @contextlib.contextmanager
    def resumed(self) -> Iterator[None]:
        self.resume()
        yield
        self.pause()

    def pids(self) -> list[int]:
        """Returns all processes whose CPU time counts."""
        own = [server.process.pid for server in self.own_servers if server.is_alive()]
        return [*self.source.pids(), *self.destination.pids(), *own]

    def wait_until_copied(self, pause: float = 0.01) -> float:
        """Returns the time.monotonic() at which the destination's end offsets first changed."""
        wanted = offsets_of(self.source, self.topic)
        with probe_of(self.destination, self.topic) as probe:
            ends, changes = probe.offsets(), [time.monotonic()]
            while not has_all(ends, wanted):
                for server in self.own_servers:
                    server.require_alive()
                if time.monotonic() - changes[-1] > WAIT_SECONDS_MAX:
                    raise BenchError(f"the destination lacks {sum(wanted) - sum(ends)} records")
                time.sleep(pause)
                before, ends = ends, probe.offsets()
                changes += [time.monotonic()] if ends != before else []
        return changes[:2][-1]

    def delete_records(self) -> None:
        """Frees the disk and the page cache for the next round. The copier must be running."""
        _delete_records(self.source, self.topic)
        if self.own_servers:  # a link follows the source's log start offset by itself
            _delete_records(self.destination, self.topic)
        ends = offsets_of(self.source, self.topic)
        what = "the deletion of the copied records"
        wait_until(lambda: offsets_of(self.destination, self.topic, EARLIEST) == ends, what)
        clusters = (self.source, self.destination)
        happens_within(5, lambda: not any(_stored_bytes(each, self.topic) for each in clusters))


class Link(Copier):
    def __init__(self, source: Cluster, destination: Cluster, topic: Topic) -> None:
        super().__init__(QUOKKA, source, destination, topic)

    def command(self, *words: str) -> None:
        self.destination.run_tool("link", *words, "--name", "bench", "--execute")

    def start(self) -> None:
        proxied = self.source.layout.proxied_ports
        address = f"127.0.0.1:{proxied[1]}" if proxied else self.source.bootstrap()
        self.command("create", "--source-bootstrap-server", address, "--topic", self.topic.name)

    def pause(self) -> None:
        self.command("pause", "--wait", "--timeout", str(WAIT_SECONDS_MAX))

    def resume(self) -> None:
        self.command("resume")


class MirrorMaker(Copier):
    """It is paused with SIGSTOP, so that its JVM stays warm."""

    def __init__(
        self, system: System, source: Cluster, destination: Cluster, topic: Topic, compression: str
    ) -> None:
        super().__init__(system.name, source, destination, topic)
        self._system, self._compression = system, compression

    def start(self) -> None:
        server = start_mirror_maker(
            self._system,
            self.destination.home,
            source=self.source.bootstrap(),
            destination=self.destination.bootstrap(),
            topic=self.topic.name,
            compression=self._compression,
        )
        self.own_servers.append(server)

    def pause(self) -> None:
        self.own_servers[0].send(signal.SIGSTOP)

    def resume(self) -> None:
        self.own_servers[0].send(signal.SIGCONT)
