"""Measurements that need a new cluster each time, because they start, stop or kill brokers."""

import signal
import time
from collections.abc import Callable

from .cluster import Cluster, Topic
from .machine import megabytes, processor_seconds
from .rules import Figures
from .servers import happens_within, wait_until

UNFLUSHED_MEGABYTES = 2147  # 2 GiB
SETTLE_SECONDS_MAX = 30
IDLE_PERCENT_MAX = 5

# The arguments after the cluster are --partitions and --seconds.
Scenario = Callable[[Cluster, int, int], Figures]


def _processor_percent(cluster: Cluster, seconds: float) -> float:
    before = processor_seconds(cluster.pids())
    time.sleep(seconds)
    return 100 * (processor_seconds(cluster.pids()) - before) / seconds


def _settle(cluster: Cluster) -> None:
    happens_within(SETTLE_SECONDS_MAX, lambda: _processor_percent(cluster, 2) < IDLE_PERCENT_MAX)


def _restart_seconds(cluster: Cluster, topic: Topic) -> float:
    cluster.brokers[0].start()
    return cluster.wait_for_leaders(topic) - cluster.brokers[0].started_at


def startup(cluster: Cluster, _partitions: int, _seconds: int) -> Figures:
    _settle(cluster)
    return {"start": cluster.start_seconds, "memory": megabytes(cluster.pids()[0], "VmRSS")}


def many_partitions(cluster: Cluster, partitions: int, seconds: int) -> Figures:
    topic, began = Topic(partitions), time.time()
    created = cluster.create_topic(topic) - began
    _settle(cluster)
    idle = _processor_percent(cluster, 2 * seconds)
    memory = megabytes(cluster.pids()[0], "RssAnon")  # without mapped index files
    cluster.brokers[0].end(signal.SIGTERM)
    start = _restart_seconds(cluster, topic)
    return {"create": created, "idle": idle, "memory": memory, "start": start}


def recovery(cluster: Cluster, _partitions: int, _seconds: int) -> Figures:
    topic = Topic(6)
    cluster.create_topic(topic)
    cluster.measure("produce-1kib", topic=topic.name, megabytes=UNFLUSHED_MEGABYTES, seconds=600)
    # Apache Kafka does not start while its old registration exists.
    cluster.kill_until_session_ends(1)
    return {"recovery": _restart_seconds(cluster, topic)}


def fail_over(cluster: Cluster, partitions: int, _seconds: int) -> Figures:
    topic = Topic(partitions, replicas=2)
    cluster.create_topic(topic)
    # Kafka's followers can drop out of the ISR while they create their logs. The kill would then
    # leave their partitions without a leader.
    _settle(cluster)
    wait_until(lambda: cluster.is_in_sync(topic), "the return of all replicas to the ISR", 1)
    cluster.kill_until_session_ends(cluster.controlling_broker())
    began = time.time()
    return {"fail-over": cluster.wait_for_leaders(topic) - began}
