"""Measurements that need a new cluster each time, because they start, stop or kill brokers."""

import signal
import time
from collections.abc import Callable

from .cluster import Cluster, Topic
from .machine import megabytes, processor_seconds
from .rules import Figures
from .servers import BenchError, happens_within, wait_until
from .write_probe import WriteProbe

UNFLUSHED_MEGABYTES = 2147  # 2 GiB
SETTLE_SECONDS_MAX = 30
IDLE_PERCENT_MAX = 5
FEW_PARTITIONS = 12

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


def _outage_seconds(cluster: Cluster, topic: Topic, victim: int, how: signal.Signals) -> float:
    """Returns the time from the signal until all partitions of the victim accept writes again."""
    ports = {number: broker.port for number, broker in enumerate(cluster.brokers, 1)}
    probe = WriteProbe(topic.name, {number: ports[number] for number in ports if number != victim})

    def is_in_sync() -> bool:
        # A broker that was frozen may still describe the cluster as it was before.
        views = [WriteProbe(topic.name, {number: port}).states() for number, port in ports.items()]
        states = [state for view in views for state in view.values()]
        return all(views) and all(len(state.isr) == topic.replicas for state in states)

    # Kafka's followers can drop out of the ISR while they create their logs. The fault would then
    # leave their partitions without a leader.
    wait_until(is_in_sync, "the return of all replicas to the ISR", 0.5)
    WriteProbe(topic.name, ports).write_to_all(set(range(topic.partitions)))
    if topic.partitions > FEW_PARTITIONS:
        _settle(cluster)
    wait_until(is_in_sync, "the return of all replicas to the ISR", 0.5)
    affected = {index for index, state in probe.states().items() if victim in state.replicas}
    if not affected:
        raise BenchError(f"the metadata of {topic.name} show no replica on broker {victim}")
    began = time.monotonic()
    cluster.brokers[victim - 1].send(how)
    probe.write_to_all(affected)
    return time.monotonic() - began


def _fail_over(cluster: Cluster, topic: Topic) -> Figures:
    """Measures the outage after one broker freezes, and then after another one is killed.

    Both faults share one topic, because Kafka takes long to create it. Neither broker is the
    controller, which with KRaft is a separate process.
    """
    cluster.create_topic(topic)
    frozen, killed = sorted({1, 2, 3} - {cluster.controlling_broker()})
    figures = {"frozen": _outage_seconds(cluster, topic, frozen, signal.SIGSTOP)}
    cluster.brokers[frozen - 1].send(signal.SIGCONT)
    return figures | {"fail-over": _outage_seconds(cluster, topic, killed, signal.SIGKILL)}


def fail_over(cluster: Cluster, partitions: int, _seconds: int) -> Figures:
    return _fail_over(cluster, Topic(max(partitions, 3), replicas=2))


def small_fail_over(cluster: Cluster, _partitions: int, _seconds: int) -> Figures:
    return _fail_over(cluster, Topic(FEW_PARTITIONS, replicas=3, config="min.insync.replicas=2"))
