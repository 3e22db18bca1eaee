"""The table of all workloads, in the order in which they run."""

from dataclasses import dataclass, replace
from functools import partial

from . import capacity, floors, links, scenarios, storms, tiering
from .cluster import Topic
from .loads import Load, beside_a_disk_reader, generated, librdkafka_application

FILL_MEGABYTES = 537  # 512 MiB, which exceeds the CPU caches
DISK_READER_MEGABYTES = 2000

# The sections of the report, in its order.
CAPACITY, STORMS = "Capacity", "Beside a storm"
_OTHERS = APPLICATIONS, THROUGHPUT, LATENCY, TLS, QUEUES, SCALING, RESTARTS, TIERING, LINKS = (
    "librdkafka applications",
    "Throughput",
    "Replication and latency",
    "TLS",
    "Queues",
    "Scaling",
    "Startup, many partitions, recovery and failover",
    "Tiered storage",
    "Links",
)
SECTIONS = (CAPACITY, STORMS, *_OTHERS)


@dataclass(frozen=True)
class Figure:
    key: str
    label: str
    digits: int = 1
    more_is_better: bool = False
    scale: float = 1


@dataclass(frozen=True)
class Workload:
    """Has a load, which runs on a shared and warm cluster, a scenario, or a link measurement."""

    name: str
    title: str  # may contain {rate}, and {partitions} for the option --partitions
    section: str
    figures: tuple[Figure, ...]
    load: Load | None = None
    scenario: scenarios.Scenario | None = None
    link: links.LinkMeasurement | None = None
    brokers: int = 1
    topic: Topic | None = None  # without it, `quokka bench` creates one for each measurement
    rate: int = 0  # records per second
    quokka_configs: str = ""  # lines of server.properties, for the measured build only
    uses_share_groups: bool = False  # Kafka has them since release 4
    single_round_seconds: int = 0  # if set, there is only one round, of at least this length
    has_default_timeouts: bool = False  # for a scenario; otherwise its sessions are short
    store: str = ""  # s3 or file, if it needs an object store; then only Quokka is measured


RECORDS = Figure("records_per_second", "million records/s", 2, True, 1e-6)
MEGABYTES = Figure("megabytes_per_second", "MB/s", 0, True)
PER_GIGABYTE = Figure("processor_seconds_per_gigabyte", "CPU s/GB", 2)
CPU = Figure("processor_percent", "% of a CPU")
P50, P99 = Figure("p50_ms", "p50 ms", 2), Figure("p99_ms", "p99 ms", 2)
LATENCIES = (P50, P99, Figure("p999_ms", "p99.9 ms"))
WRITING, READING = (MEGABYTES, PER_GIGABYTE, P99), (MEGABYTES, PER_GIGABYTE)
PER_REQUEST = Figure("processor_microseconds_per_request", "CPU µs/request")
CONNECTIONS = (Figure("requests_per_second", "thousand connections/s", 1, True, 1e-3), P99)
SETTLED = (Figure("seconds", "ms until all members have partitions", 0, scale=1e3),)


def _application(name: str, topic: Topic, rate: int) -> Workload:
    title = f"{topic.partitions:,} partitions, {{rate:,}} records/s"
    title += f", {topic.replicas} replicas" if topic.replicas > 1 else ""
    title += f", {topic.config}" if topic.config else ""
    writes = Figure("disk_writes_per_second", "disk writes/s", 0)
    flushes = Figure("disk_flushes_per_second", "disk flushes/s", 0)
    figures = (CPU, P50, P99, writes, flushes)
    workload = Workload(f"librdkafka-{name}", title, APPLICATIONS, figures, librdkafka_application)
    return replace(workload, brokers=topic.replicas, topic=topic, rate=rate)


def _generated(name: str, title: str, section: str, figures: tuple[Figure, ...]) -> Workload:
    return Workload(name, title, section, figures, generated(name))


def _reading(name: str, title: str, connections: int) -> Workload:
    topic = Topic(connections, megabytes=FILL_MEGABYTES)
    return Workload(name, title, THROUGHPUT, READING, generated(name), topic=topic)


def _with_floor(workload: Workload, floor: floors.Floor, label: str) -> Workload:
    assert workload.load
    plain = Figure("plain", f"MB/s of {label}", 0, True)
    figures = (*workload.figures, plain, Figure("share", "% of that", 0, True, 100))
    return replace(workload, figures=figures, load=floors.beside(workload.load, floor))


def _keyed_events(name: str, title: str, partitions: int) -> Workload:
    figures = (CPU, Figure("polls_per_second", "polls/s", 0, True), P50, P99)
    load = generated("keyed-events")
    return Workload(name, title, SCALING, figures, load, topic=Topic(partitions), rate=3000)


def _queue(consumers: int) -> Workload:
    figures = (RECORDS, Figure("processor_microseconds_per_record", "CPU µs/record", 3))
    name, title = f"queue-{consumers}", f"{consumers:,} share consumers on one partition"
    topic = Topic(1, megabytes=FILL_MEGABYTES)
    workload = Workload(name, title, QUEUES, figures, generated(name), topic=topic)
    return replace(workload, uses_share_groups=True)


def _capacity(brokers: int, is_tls: bool) -> Workload:
    name = "capacity" + "-replicated" * (brokers > 1) + "-tls" * is_tls
    title = ("three replicas" if brokers > 1 else "one broker") + ", TLS" * is_tls
    label = f"thousand records/s with a p99 below {capacity.P99_MS_MAX} ms"
    figures = (Figure("capacity", label, 0, True, 1e-3),)
    return Workload(name, title, CAPACITY, figures, capacity.curve(is_tls), brokers=brokers)


def _storms() -> list[Workload]:
    figures = (
        replace(P99, label="p99 ms of an acks=all producer", digits=1),
        Figure("suspicions", "brokers suspected", 0),
        Figure("requests_per_second", "requests/s of the storm", 0, True),
    )
    wide = Topic(3000)
    rows = (
        ("tls", "300 clients repeat TLS handshakes", storms.beside("reconnect-storm", True), None),
        (
            "compression",
            "30 clients send batches of 32 MiB",
            storms.beside("compression-storm"),
            None,
        ),
        ("metadata", "200 clients ask for 3,000 partitions", storms.beside("metadata-storm"), wide),
        ("listing", "200 clients list 10,000 groups", storms.beside_listings, None),
    )
    return [
        Workload(f"storm-{name}", title, STORMS, figures, load, brokers=3, topic=topic)
        for name, title, load, topic in rows
    ]


def _fail_over(name: str, topic: str, scenario: scenarios.Scenario) -> Workload:
    figures = (
        Figure("fail-over", "s from kill -9 of a leader until all accept acks=all writes", 2),
        Figure("frozen", "s from SIGSTOP of a leader until all accept acks=all writes", 2),
    )
    title = f"one of three brokers fails, {topic}, default timeouts"
    workload = Workload(name, title, RESTARTS, figures, scenario=scenario, brokers=3)
    return replace(workload, has_default_timeouts=True)


def _tiering(scheme: str, store: str) -> list[Workload]:
    writing = (
        Figure("plain", "MB/s without uploads", 0, True),
        Figure("tiered", "MB/s written and uploaded", 0, True),
        Figure("share", "% of the throughput kept", 0, True, 100),
        Figure("uploaded", "MB/s uploaded during the load", 0, True),
    )
    reading = (
        Figure("plain", "MB/s of a plain download", 0, True),
        Figure("tiered", "MB/s of the consumer", 0, True),
        Figure("share", "% of the plain download", 0, True, 100),
        PER_GIGABYTE,
    )
    rows = (
        (f"tiered-produce-{scheme}", f"writes with uploads to {store}", writing, tiering.uploads),
        (f"tiered-read-{scheme}", f"reads from offset 0 in {store}", reading, tiering.cold_read),
    )
    return [
        Workload(name, title, TIERING, figures, scenario=partial(measure, scheme), store=scheme)
        for name, title, figures, measure in rows
    ]


def _links() -> list[Workload]:
    def link(name: str, title: str, measure: links.LinkMeasurement, *figures: Figure) -> Workload:
        return Workload(f"link-{name}", title, LINKS, figures, link=measure)

    backlog = "a backlog of 1 KiB records"
    added = Figure("added_percent", "% of a CPU added")
    lag = link("lag", "{rate:,} records/s of 1 KiB", links.lag, P50, P99, added)
    return [
        link("backlog", backlog, partial(links.backlog, "none"), *READING),
        link("backlog-lz4", f"{backlog} with lz4", partial(links.backlog, "lz4"), *READING),
        replace(lag, rate=10000),
        link(
            "distance",
            "a backlog over a round trip of 100 ms",
            links.distance,
            MEGABYTES,
            Figure("first_seconds", "s of that until the first records", 2),
            Figure("proxy", "MB/s of a plain stream through the proxy", 0, True),
        ),
        link(
            "memory",
            "the destination's peak resident memory",
            links.memory,
            Figure("small", "MiB with the backlog", 0),
            Figure("large", f"MiB with {links.LARGE_BACKLOG_FACTOR} times the backlog", 0),
        ),
        link(
            "failover",
            "{partitions:,} partitions after kill -9 of the source",
            links.failover,
            Figure("seconds", "s of `quokka link failover`", 2),
        ),
    ]


def all_workloads(partitions: int) -> list[Workload]:
    """`partitions` is the option --partitions."""
    wide = _application("wide", Topic(1000), 3000)
    events = "librdkafka's requests, {rate:,} records/s"
    return [
        _application("narrow", Topic(12), 50000),
        wide,
        replace(
            wide,
            name="librdkafka-wide-30s",
            title=wide.title + ", Quokka syncs every 30 s",
            quokka_configs="quokka.log.sync.interval.ms=30000\n",
            single_round_seconds=30,
        ),
        _application("durable", Topic(200, config="flush.messages=1"), 3000),
        _application("replicated", Topic(12, replicas=3), 20000),
        _application("replicated-wide", Topic(300, replicas=3), 1000),
        _generated(
            "produce-100b",
            "100-byte records in batches of 16 KiB",
            THROUGHPUT,
            (RECORDS, PER_GIGABYTE, P99),
        ),
        _with_floor(
            _generated("produce-1kib", "1 KiB records in batches of 64 KiB", THROUGHPUT, WRITING),
            floors.receive_and_append,
            "a program that only receives and appends",
        ),
        _generated(
            "produce-single",
            "one record in each request, 100 connections",
            THROUGHPUT,
            (Figure("requests_per_second", "thousand requests/s", 1, True, 1e-3), PER_REQUEST, P99),
        ),
        Workload(
            "fetch-tls",
            "reads over TLS",
            TLS,
            READING,
            generated("fetch", is_tls=True),
            topic=Topic(4, megabytes=FILL_MEGABYTES),
        ),
        Workload(
            "produce-replicated",
            "as `produce-100b`, with three replicas and acks=all",
            LATENCY,
            (RECORDS, *WRITING),
            generated("produce-replicated"),
            brokers=3,
        ),
        Workload(
            "end-to-end",
            "from producer to consumer at {rate:,} records/s",
            LATENCY,
            LATENCIES,
            generated("end-to-end"),
            rate=10000,
        ),
        Workload(
            "disk-reader",
            "producers at {rate:,} records/s while a consumer reads from disk",
            LATENCY,
            (
                Figure("p99_alone_ms", "p99 ms without the reader", 2),
                Figure("p99_beside_ms", "p99 ms with the reader", 2),
                Figure("p99_factor", "factor between them"),
                replace(MEGABYTES, label="MB/s of the reader"),
            ),
            beside_a_disk_reader,
            topic=Topic(2, megabytes=DISK_READER_MEGABYTES),
            rate=5000,
        ),
        _keyed_events("keyed-events-1000", events + ", 1,000 partitions", 1000),
        Workload(
            "end-to-end-replicated",
            "from producer to consumer at {rate:,} records/s, three replicas, acks=all",
            LATENCY,
            LATENCIES,
            generated("end-to-end-replicated"),
            brokers=3,
            rate=5000,
        ),
        *(_capacity(brokers, is_tls) for brokers in (1, 3) for is_tls in (False, True)),
        *_storms(),
        Workload("produce-tls", "writes over TLS", TLS, WRITING, generated("produce", is_tls=True)),
        _reading("catch-up-1", "reads from the page cache, 1 connection", 1),
        _reading("catch-up-2", "reads from the page cache, 2 connections", 2),
        _with_floor(
            _reading("cold-read", "reads from the disk, 2 connections", 2),
            floors.read_from_disk,
            "a plain read",
        ),
        Workload(
            "connections-1000",
            "1,000 connections, each with one request",
            SCALING,
            CONNECTIONS,
            generated("connections", connections=1000),
        ),
        _generated(
            "connections", "10,000 connections, each with one request", SCALING, CONNECTIONS
        ),
        _generated("group", "a group of 100 members with as many partitions", SCALING, SETTLED),
        _generated("groups", "100 groups of 10 members", SCALING, SETTLED),
        _queue(16),
        _queue(1000),
        # This is the last load, because its partitions would burden the cluster for later ones.
        _keyed_events("keyed-events-10000", events + ", {partitions:,} partitions", partitions),
        Workload(
            "startup",
            "a new broker without topics",
            RESTARTS,
            (Figure("start", "s until it serves clients", 2), Figure("memory", "MiB when idle", 0)),
            scenario=scenarios.startup,
        ),
        Workload(
            "recovery",
            "start after kill -9 with 2 GiB just written",
            RESTARTS,
            (Figure("recovery", "s until all partitions have leaders", 2),),
            scenario=scenarios.recovery,
        ),
        Workload(
            "partitions",
            "{partitions:,} partitions on one broker",
            RESTARTS,
            (
                Figure("create", "s to create them and elect leaders", 2),
                Figure("idle", "% of a CPU when idle", 2),
                Figure("memory", "MiB of memory", 0),
                Figure("start", "s to restart", 2),
            ),
            scenario=scenarios.many_partitions,
        ),
        _fail_over(
            "fail-over-small",
            f"{scenarios.FEW_PARTITIONS} partitions with 3 replicas",
            scenarios.small_fail_over,
        ),
        _fail_over("fail-over", "{partitions:,} partitions with 2 replicas", scenarios.fail_over),
        *_tiering("s3", "SeaweedFS"),
        *_tiering("file", "a directory"),
        *_links(),
    ]
