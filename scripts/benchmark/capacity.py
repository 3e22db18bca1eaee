"""The curve of the OpenMessaging benchmark: end-to-end p99 against the offered rate."""

from functools import partial

from .cluster import Topic
from .loads import Job, Load
from .rules import Figures, is_sustained

PARTITIONS = 100
P99_MS_MAX = 50
RATES = (5, 10, 15, 20, 30, 40, 60, 80, 110, 150, 200, 260, 330, 410, 500, 600, 750, 900)  # 1000/s
WARM_UP_RATE = 20_000
# A single stall of the machine must not end the curve.
FAILURES_MAX = 2
POINT_PREFIX = "p99_ms_at_"


def points(figures: Figures) -> dict[int, float]:
    """Returns the p99 in ms for each rate of a curve."""
    keys = [key for key in figures if key.startswith(POINT_PREFIX)]
    return {int(key.removeprefix(POINT_PREFIX)): figures[key] for key in keys}


def is_within_capacity(figures: Figures, rate: int) -> bool:
    return figures["p99_ms"] < P99_MS_MAX and is_sustained(figures, rate)


def _curve(is_tls: bool, job: Job) -> Figures:
    cluster = job.cluster
    topic = Topic(PARTITIONS, replicas=cluster.layout.brokers, label="capacity")
    options = cluster.tls_options() if is_tls else {}

    def offer(rate: int, seconds: int) -> Figures:
        return cluster.measure("offered", topic=topic.name, rate=rate, seconds=seconds, **options)

    if topic not in cluster.topics:
        cluster.create_topic(topic)
    if job.is_warm_up:
        return offer(WARM_UP_RATE, job.seconds)
    offer(WARM_UP_RATE, 1)  # This creates the files, and waits for the followers.
    curve: Figures = {"capacity": 0}
    failures = 0
    for rate in (1000 * each for each in RATES):
        figures = offer(rate, job.seconds)
        curve[f"{POINT_PREFIX}{rate}"] = figures["p99_ms"]
        if is_within_capacity(figures, rate):
            curve["capacity"], failures = rate, 0
        elif (failures := failures + 1) == FAILURES_MAX:
            break
    cluster.delete_topic(topic)
    return curve


def curve(is_tls: bool) -> Load:
    return partial(_curve, is_tls)
