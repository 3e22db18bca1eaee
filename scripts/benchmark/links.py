"""Measurements of links. Each starts its own source and destination, with one broker each."""

import argparse
import contextlib
import os
import signal
import statistics
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace

from .cluster import Cluster, Layout, Topic
from .copiers import RECORD_BYTES, Copier, Link, MirrorMaker, offsets_of, probe_of, produce
from .delay_proxy import DelayProxy, proxy_capacity
from .machine import compiler_seconds, foreign_seconds, megabytes, processor_seconds
from .read_probe import EARLIEST
from .rules import Figures, WarmUpStep, is_warm
from .servers import BenchError, free_port, say
from .systems import QUOKKA, System
from .write_probe import WriteProbe

PARTITIONS = 6
# The segments of deleted records are removed before the next round begins.
LAYOUT = Layout(1, "log.retention.check.interval.ms=500\n", has_default_timeouts=True)
DELAY_SECONDS = 0.05  # in each direction
DISTANT_BACKLOG_FACTOR, LARGE_BACKLOG_FACTOR = 2, 5
WARM_UP_FACTOR = 2  # of --warm-up, because the JVM is cold and is paused while a backlog is written
WARM_UP_STEP_SECONDS = 2


@dataclass
class LinkJob:
    """The settings of one workload, and its results by system."""

    new_cluster: Callable[[Layout], Cluster]
    mirror_maker: System | None
    options: argparse.Namespace
    rate: int
    rounds: dict[str, list[Figures]] = field(default_factory=dict)
    failures: dict[str, str] = field(default_factory=dict)
    warm_up_seconds: dict[str, float] = field(default_factory=dict)
    still_warming: list[str] = field(default_factory=list)
    foreign_shares: list[float] = field(default_factory=list)

    def backlog_records(self, factor: int = 1) -> int:
        return factor * int(self.options.link_megabytes) * 1_000_000 // RECORD_BYTES


LinkMeasurement = Callable[[LinkJob], None]
Turn = Callable[[Copier], Figures]  # finds the copier paused, and leaves it paused


@contextlib.contextmanager
def _linked(job: LinkJob, partitions: int = PARTITIONS, layout: Layout = LAYOUT) -> Iterator[Link]:
    """Yields a link that has not started, between new clusters. `layout` is the source's."""
    with (
        contextlib.closing(job.new_cluster(layout)) as source,
        contextlib.closing(job.new_cluster(LAYOUT)) as destination,
    ):
        source.start()
        destination.start()
        topic = Topic(partitions, label="link")
        source.create_topic(topic)
        yield Link(source, destination, topic)


@contextlib.contextmanager
def _copiers(job: LinkJob, compression: str) -> Iterator[list[Copier]]:
    """Yields a link and MirrorMaker between the same clusters, each with its own topic."""
    with _linked(job) as link:
        if not job.mirror_maker:
            yield [link]
            return
        topic = Topic(PARTITIONS, label="MirrorMaker")
        link.source.create_topic(topic)
        other = MirrorMaker(job.mirror_maker, link.source, link.destination, topic, compression)
        with contextlib.closing(other):
            yield [link, other]


def _start(copier: Copier) -> None:
    """Returns when a record of each partition has been copied."""
    topic = copier.topic
    WriteProbe(topic.name, {1: copier.source.brokers[0].port}).write_to_all(
        set(range(topic.partitions))
    )
    copier.start()
    copier.wait_until_copied(pause=0.2)


def _warm_up(job: LinkJob, copier: Copier, step: Turn) -> None:
    if not job.options.warm_up:
        return
    if isinstance(copier, Link):
        step(copier)  # The first use of memory and disk blocks is slower.
        return
    steps: list[WarmUpStep] = []
    began = time.monotonic()
    while not is_warm(steps, job.rate):
        if time.monotonic() - began >= WARM_UP_FACTOR * job.options.warm_up:
            job.still_warming.append(copier.name)
            break
        compiled = compiler_seconds(copier.pids())
        figures = step(copier)
        compiled = compiler_seconds(copier.pids()) - compiled
        steps.append(WarmUpStep(figures, compiled / figures["seconds"]))
    job.warm_up_seconds[copier.name] = round(time.monotonic() - began, 1)


@contextlib.contextmanager
def _recording_failure(job: LinkJob, copier: Copier) -> Iterator[None]:
    try:
        yield
    except BenchError as error:
        say(f"{copier.name} failed: {error}")
        job.failures[copier.name] = str(error)
        copier.close()


def _take_turns(job: LinkJob, copiers: list[Copier], turn: Turn, warm_up_step: Turn) -> None:
    for copier in copiers:
        say(f"starting and warming up {copier.name}")
        with _recording_failure(job, copier):
            _start(copier)
            copier.pause()
            _warm_up(job, copier, warm_up_step)
    for number in range(1, job.options.rounds + 1):
        say(f"round {number} of {job.options.rounds}")
        for copier in copiers if number % 2 else copiers[::-1]:
            if copier.name in job.failures:
                continue
            ours = [os.getpid(), copier.source.zookeeper.process.pid, *copier.pids()]
            began, foreign = time.monotonic(), foreign_seconds(ours)
            with _recording_failure(job, copier):
                figures = turn(copier)
                job.rounds.setdefault(copier.name, []).append(figures)
                available = (time.monotonic() - began) * (os.cpu_count() or 1)
                job.foreign_shares.append(max(0.0, foreign_seconds(ours) - foreign) / available)


def _copy_backlog(copier: Copier, records: int, compression: str) -> Figures:
    """Throughput and CPU time refer to the uncompressed values of the records."""
    copied = offsets_of(copier.destination, copier.topic)
    produce(copier.source, copier.topic, records, compression)
    os.sync()
    if offsets_of(copier.destination, copier.topic) != copied:
        raise BenchError("records were copied during the pause")
    began, before = time.monotonic(), processor_seconds(copier.pids())
    with copier.resumed():
        first_at = copier.wait_until_copied()
        seconds, used = time.monotonic() - began, processor_seconds(copier.pids()) - before
        copier.delete_records()
    return {
        "seconds": seconds,
        "first_seconds": first_at - began,
        "requests_per_second": records / seconds,  # for is_warm()
        "megabytes_per_second": records * RECORD_BYTES / 1e6 / seconds,
        "processor_seconds_per_gigabyte": used / (records * RECORD_BYTES / 1e9),
    }


def backlog(compression: str, job: LinkJob) -> None:
    def turn(copier: Copier) -> Figures:
        return _copy_backlog(copier, job.backlog_records(), compression)

    with _copiers(job, compression) as copiers:
        _take_turns(job, copiers, turn, turn)


def _steady_load(copier: Copier, rate: int, seconds: int) -> Figures:
    """Measures the CPU time while no consumer reads the destination."""
    began, before = time.monotonic(), processor_seconds(copier.pids())
    produce(copier.source, copier.topic, rate * seconds, "none", rate)
    copier.wait_until_copied()
    used, elapsed = processor_seconds(copier.pids()) - before, time.monotonic() - began
    return {
        "seconds": elapsed,
        "records_per_second": rate * seconds / elapsed,
        "processor_percent": 100 * used / seconds,
    }


def _unmirrored_percent(link: Copier, rate: int, seconds: int) -> float:
    """Returns the CPU usage of both clusters under the same load on a topic without a mirror."""
    topic = Topic(PARTITIONS, label="unmirrored")
    link.source.create_topic(topic)
    produce(link.source, topic, rate, "none", rate)  # The first records create files.
    before = processor_seconds(link.pids())
    produce(link.source, topic, rate * seconds, "none", rate)
    return 100 * (processor_seconds(link.pids()) - before) / seconds


def lag_figures(arrivals: list[tuple[int, float]]) -> Figures:
    """`arrivals` has the creation time and the time of arrival of each record, in ms."""
    lags = [arrived - created for created, arrived in arrivals]
    percentiles = statistics.quantiles(lags, n=100, method="inclusive")
    created, arrived = zip(*arrivals, strict=True)
    seconds = (max(arrived) - min(created)) / 1000
    return {
        "p50_ms": percentiles[49],
        "p99_ms": percentiles[98],
        "seconds": seconds,
        "records_per_second": len(lags) / seconds,
    }


def _consumer_lag(copier: Copier, rate: int, seconds: int) -> Figures:
    count = rate * seconds
    with probe_of(copier.destination, copier.topic) as probe, ThreadPoolExecutor() as threads:
        positions = probe.offsets()
        producer = threads.submit(produce, copier.source, copier.topic, count, "none", rate)
        try:
            arrivals = probe.arrivals(positions, count)
        finally:
            producer.result()
    copier.wait_until_copied()
    return lag_figures(arrivals)


def lag(job: LinkJob) -> None:
    rate, seconds = job.rate, job.options.seconds

    def step(copier: Copier) -> Figures:
        with copier.resumed():
            return _steady_load(copier, rate, WARM_UP_STEP_SECONDS)

    def turn(copier: Copier) -> Figures:
        with copier.resumed():
            _steady_load(copier, rate, 1)  # Reconnections and overdue timers are not measured.
            percent = _steady_load(copier, rate, seconds)["processor_percent"]
            figures = _consumer_lag(copier, rate, seconds)
        return figures | {"processor_percent": percent, "added_percent": percent - unmirrored}

    with _copiers(job, "none") as copiers:
        unmirrored = _unmirrored_percent(copiers[0], rate, seconds)
        _take_turns(job, copiers, turn, step)


def distance(job: LinkJob) -> None:
    def turn(copier: Copier) -> Figures:
        figures = _copy_backlog(copier, job.backlog_records(DISTANT_BACKLOG_FACTOR), "none")
        return figures | {"proxy": proxy_capacity(DELAY_SECONDS, job.options.link_megabytes)}

    port = free_port()
    with (
        contextlib.closing(DelayProxy(port, DELAY_SECONDS)) as proxy,
        _linked(job, layout=replace(LAYOUT, proxied_ports=(port, proxy.port))) as link,
    ):
        _take_turns(job, [link], turn, lambda _: {})


def _peak_megabytes(job: LinkJob, records: int) -> float:
    with _linked(job) as link:
        produce(link.source, link.topic, records, "none")
        link.start()
        link.wait_until_copied()
        return megabytes(link.destination.pids()[0], "VmHWM")


def memory(job: LinkJob) -> None:
    small = _peak_megabytes(job, job.backlog_records())
    large = _peak_megabytes(job, job.backlog_records(LARGE_BACKLOG_FACTOR))
    job.rounds[QUOKKA] = [{"small": small, "large": large}]


def failover(job: LinkJob) -> None:
    with _linked(job, job.options.partitions) as link:
        _start(link)
        topic, destination = link.topic, link.destination
        copied = offsets_of(link.source, topic)
        os.sync()
        link.source.brokers[0].end(signal.SIGKILL)
        began = time.monotonic()
        link.command("failover")
        seconds = time.monotonic() - began
        firsts, ends = offsets_of(destination, topic, EARLIEST), offsets_of(destination, topic)
        if any(firsts) or any(end < least for end, least in zip(ends, copied, strict=True)):
            raise BenchError(f"{topic.name} lacks records after the failover")
        probe = WriteProbe(topic.name, {1: destination.brokers[0].port})
        if rejected := topic.partitions - len(probe.write_once(set(range(topic.partitions)))):
            raise BenchError(f"{rejected} partitions rejected a write after the failover")
    job.rounds[QUOKKA] = [{"seconds": seconds}]
