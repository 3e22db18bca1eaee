"""Measures a connected acks=all producer while another client overloads one of the brokers."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial

from . import idle_groups
from .cluster import Cluster, Topic
from .loads import Job, Load
from .rules import Figures
from .servers import BenchError, wait_until

RATE = 300
LISTED_GROUPS = 10_000
STEADY = Topic(6, replicas=3, label="steady")


def _suspicions(cluster: Cluster) -> int:
    return sum(
        each.log.read_text(errors="replace").count(" is suspected") for each in cluster.brokers
    )


def _beside(storm: str, is_tls: bool, job: Job) -> Figures:
    cluster = job.cluster
    target = {"bootstrap_server": f"127.0.0.1:{cluster.brokers[-1].port}"}
    options = cluster.tls_options() if is_tls else target
    if STEADY not in cluster.topics:
        cluster.create_topic(STEADY)
    steady = partial(cluster.measure, "end-to-end-replicated", topic=STEADY.name, rate=RATE)
    steady(seconds=1)
    suspicions = _suspicions(cluster)
    ends = partial(cluster.run_tool, "kafka-get-offsets", "--topic", STEADY.name)
    before = ends().split()
    with ThreadPoolExecutor() as threads:
        producer = threads.submit(steady, seconds=job.seconds)
        # A producer that connects during the storm waits like any new connection.
        wait_until(lambda: set(before).isdisjoint(ends().split()), "a write to each partition")
        storm_rate = cluster.measure(storm, seconds=job.seconds, **options)["requests_per_second"]
        beside = producer.result()
    return {
        "p99_ms": beside["produce_p99_ms"],
        "requests_per_second": storm_rate,
        "suspicions": _suspicions(cluster) - suspicions,
    }


def beside_listings(job: Job) -> Figures:
    cluster = job.cluster
    if STEADY not in cluster.topics:
        cluster.create_topic(STEADY)
    created = idle_groups.create(cluster.brokers[-1].port, STEADY.name, LISTED_GROUPS)
    if created < LISTED_GROUPS:
        raise BenchError(f"the broker accepted only {created} of {LISTED_GROUPS} groups")
    return _beside("listing-storm", False, job)


def beside(storm: str, is_tls: bool = False) -> Load:
    """`storm` is a workload of `quokka bench`."""
    return partial(_beside, storm, is_tls)
