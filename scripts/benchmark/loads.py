"""Measurements on a cluster that stays up, and that other workloads use too."""

import json
import math
import os
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from .cluster import Cluster, Topic
from .machine import disk_counters, disk_rates, processor_seconds
from .rules import Figures
from .servers import BenchError
from .systems import APPLICATION

READER_SECONDS_MAX = 300
LEAD_IN_SECONDS = 1  # the application produces for this long before it measures


@dataclass(frozen=True)
class Job:
    """One measurement of one cluster."""

    cluster: Cluster
    topic: Topic | None  # exists already
    seconds: int
    rate: int  # records per second; 0 if the load runs as fast as it can
    read_gigabytes: float  # for beside_a_disk_reader()
    is_warm_up: bool = False


Load = Callable[[Job], Figures]


def generated(workload: str, is_tls: bool = False, **fixed: object) -> Load:
    """Returns a load that runs a workload of `quokka bench`, with further options."""

    def load(job: Job) -> Figures:
        cluster = job.cluster
        options = {"seconds": job.seconds, "log_dirs": cluster.log_directories(), **fixed}
        if job.topic:
            options |= {"topic": job.topic.name, "partitions": job.topic.partitions}
        if job.rate:
            options["rate"] = job.rate
        if is_tls:
            options |= cluster.tls_options()
        return cluster.measure(workload, **options)

    return load


def librdkafka_application(job: Job) -> Figures:
    """Runs the application, and adds the brokers' CPU time and the disk's counters."""
    assert job.topic
    cluster = job.cluster
    words = (cluster.bootstrap(), job.topic.name, job.topic.partitions, job.rate, job.seconds)
    command = [str(cluster.programs / APPLICATION), *map(str, words)]
    log = cluster.home / "application.log"
    os.sync()
    disk = disk_counters(cluster.home)
    with (
        log.open("w") as errors,
        subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, text=True) as client,
    ):
        assert client.stdout
        try:
            client.stdout.readline()  # "measuring"
            began, before = time.monotonic(), processor_seconds(cluster.pids())
            line = client.stdout.readline()
            ended, after = time.monotonic(), processor_seconds(cluster.pids())
        finally:
            client.kill()
    if not line:
        raise BenchError(f"{' '.join(command)}: {log.read_text()[-2000:].strip()}")
    os.sync()  # the writes that a broker has left to the kernel count too
    return {
        **json.loads(line),
        "processor_percent": 100 * (after - before) / (ended - began),
        **disk_rates(disk, disk_counters(cluster.home), ended - began + LEAD_IN_SECONDS),
    }


def beside_a_disk_reader(job: Job) -> Figures:
    """Measures producers alone, and then while a consumer reads the job's topic from disk."""
    assert job.topic
    cluster, stop = job.cluster, threading.Event()
    source = {"topic": job.topic.name, "log_dirs": cluster.log_directories()}

    def read_until_stopped() -> list[Figures]:
        # Each pass begins by dropping the topic from the page cache.
        passes = [cluster.measure("cold-read", seconds=job.seconds, **source)]
        while not stop.is_set():
            passes.append(cluster.measure("cold-read", seconds=job.seconds, **source))
        return passes

    alone = cluster.measure("end-to-end", rate=job.rate, seconds=job.seconds)
    seconds = job.seconds
    if job.read_gigabytes:
        speed = cluster.measure("cold-read", seconds=1, **source)["megabytes_per_second"]
        needed = math.ceil(1000 * job.read_gigabytes / speed)
        seconds = max(seconds, min(needed, READER_SECONDS_MAX))
    with ThreadPoolExecutor() as threads:
        reader = threads.submit(read_until_stopped)
        try:
            beside = cluster.measure("end-to-end", rate=job.rate, seconds=seconds)
        finally:
            stop.set()
        passes = reader.result()
    slower = min(alone, beside, key=lambda each: each["records_per_second"])
    megabytes = sum(each["megabytes_per_second"] * each["seconds"] for each in passes)
    return {
        "records_per_second": slower["records_per_second"],
        "seconds": slower["seconds"],
        "processor_percent": alone["processor_percent"],
        "p99_alone_ms": alone["produce_p99_ms"],
        "p99_beside_ms": beside["produce_p99_ms"],
        "p99_factor": beside["produce_p99_ms"] / alone["produce_p99_ms"],
        "megabytes_per_second": megabytes / sum(each["seconds"] for each in passes),
        "gigabytes_read": megabytes / 1000,
    }
