"""Scenarios of tiered storage. Each compares two measurements of the same run."""

import contextlib
import itertools
import operator
import os
import signal
import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .cluster import Cluster, Topic
from .rules import Figures
from .servers import BenchError, known_brokers, wait_until
from .stores import Store, new_store

PARTITIONS = 2
SEGMENTS = f"segment.bytes={64 << 20}"
TIERED = f"{SEGMENTS} remote.storage.enable=true"
TASK_INTERVAL_MS = 100
PRODUCED_MEGABYTES_MAX = 6000
COLD_MEGABYTES = 1000
# A segment is uploaded only after its fsync, which takes seconds under this load.
UPLOAD_SECONDS_MIN = 8


@contextlib.contextmanager
def _restarted_with_store(cluster: Cluster, scheme: str) -> Iterator[Store]:
    broker = cluster.brokers[0]
    broker.end(signal.SIGTERM)
    with new_store(scheme, cluster.home / "store") as store:
        with broker.log.with_name("server.properties").open("a") as properties:
            properties.write("remote.log.storage.system.enable=true\n")
            properties.write(f"remote.log.manager.task.interval.ms={TASK_INTERVAL_MS}\n")
            for key, value in store.configs().items():
                properties.write(f"quokka.remote.storage.{key}={value}\n")
        broker.shares_session = True
        broker.start()
        try:
            broker.wait_until_ready(lambda port: known_brokers(port) == 1)
            yield store
        finally:
            broker.end(signal.SIGKILL)


def _offsets(cluster: Cluster, topic: Topic, which: str) -> list[int]:
    lines = cluster.run_tool("kafka-get-offsets", "--topic", topic.name, "--time", which).split()
    return [int(line.rsplit(":", 1)[1]) for line in lines]


def _active_segments(cluster: Cluster, topic: Topic) -> list[int]:
    """Returns the base offset of each partition's last segment."""
    homes = [Path(cluster.log_directories(), f"{topic.name}-{n}") for n in range(PARTITIONS)]
    return [max(int(each.stem) for each in home.glob("*.log")) for home in homes]


def _uploaded(cluster: Cluster, topic: Topic) -> list[int]:
    return [last + 1 for last in _offsets(cluster, topic, "latest-tiered")]


def _await_uploads(cluster: Cluster, topic: Topic, load: Figures) -> Figures:
    """Call it when the load has ended. Returns the speeds of the uploads in MB/s."""
    ended = time.monotonic()
    early = sum(_uploaded(cluster, topic))
    closed = _active_segments(cluster, topic)
    if not all(closed):
        raise BenchError("the load has filled no segment that could be uploaded: raise --seconds")

    def has_caught_up() -> bool:
        return all(map(operator.ge, _uploaded(cluster, topic), closed, strict=True))

    wait_until(has_caught_up, "the upload of all closed segments", 0.1)
    waited = time.monotonic() - ended
    records = sum(_offsets(cluster, topic, "latest"))
    seconds = records / load["records_per_second"]
    megabytes_per_record = load["megabytes_per_second"] / load["records_per_second"]
    return {
        "tiered": sum(closed) * megabytes_per_record / (seconds + waited),
        "uploaded": early * megabytes_per_record / seconds,
    }


def _produce(cluster: Cluster, config: str, seconds: int) -> Figures:
    """Fills a new topic and deletes it."""
    topic = Topic(PARTITIONS, config=config)
    cluster.create_topic(topic)
    os.sync()
    size = {"connections": PARTITIONS, "megabytes": PRODUCED_MEGABYTES_MAX}
    # SeaweedFS would compress the repetitive records of produce-1kib to almost nothing.
    figures = cluster.measure("produce-100b", topic=topic.name, seconds=seconds, **size)
    if config == TIERED:
        figures |= _await_uploads(cluster, topic, figures)
    cluster.delete_topic(topic)
    return figures


def uploads(scheme: str, cluster: Cluster, _partitions: int, seconds: int) -> Figures:
    with _restarted_with_store(cluster, scheme):
        _produce(cluster, SEGMENTS, seconds)  # The first use of memory and disk blocks is slower.
        seconds = max(seconds, UPLOAD_SECONDS_MIN)
        before, tiered, after = (
            _produce(cluster, config, seconds) for config in (SEGMENTS, TIERED, SEGMENTS)
        )
    plain = statistics.mean(each["megabytes_per_second"] for each in (before, after))
    speed = tiered["tiered"]
    return {"plain": plain, "tiered": speed, "share": speed / plain, "uploaded": tiered["uploaded"]}


def _download_speed(store: Store, topic: Topic) -> float:
    """Returns MB/s. Like the consumer, it reads the partitions in parallel and each in order."""
    keys = [key for key in store.keys_below(f"topics/{topic.name}/") if key.endswith(".log")]
    if not keys:
        raise BenchError(f"the store has no segments of {topic.name}")
    partitions = [list(group) for _, group in itertools.groupby(keys, os.path.dirname)]
    began = time.monotonic()
    with ThreadPoolExecutor(PARTITIONS) as threads:
        total = sum(threads.map(lambda group: sum(map(store.download, group)), partitions))
    return total / 1e6 / (time.monotonic() - began)


def cold_read(scheme: str, cluster: Cluster, _partitions: int, _seconds: int) -> Figures:
    topic = Topic(PARTITIONS, config=f"{TIERED} local.retention.ms=10000", megabytes=COLD_MEGABYTES)
    with _restarted_with_store(cluster, scheme) as store:
        cluster.create_topic(topic)
        ends = _offsets(cluster, topic, "latest")
        what = "the deletion of all local records"
        wait_until(lambda: _offsets(cluster, topic, "earliest-local") == ends, what, 0.5)
        os.sync()
        _download_speed(store, topic)  # This warms the store's caches for both readers.
        before = _download_speed(store, topic)
        source = {"topic": topic.name, "log_dirs": cluster.log_directories()}
        figures = cluster.measure("cold-read", connections=PARTITIONS, seconds=600, **source)
        plain = statistics.mean((before, _download_speed(store, topic)))
    speed = figures["megabytes_per_second"]
    return figures | {"plain": plain, "tiered": speed, "share": speed / plain}
