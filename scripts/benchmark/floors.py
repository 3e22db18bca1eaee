"""Minimal programs that only move the bytes of a workload, as a reference for a broker."""

import multiprocessing
import os
import socket
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path

from .loads import Job, Load
from .rules import Figures
from .systems import QUOKKA

CONNECTIONS = 6  # as in produce-1kib
SEND_BYTES = 64 << 10
BUFFER_BYTES = 256 << 10

Floor = Callable[[Job], float]  # returns MB/s


def _send(port: int, seconds: float) -> None:
    batch = os.urandom(SEND_BYTES)
    with socket.create_connection(("127.0.0.1", port)) as connection:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            connection.sendall(batch)


def _append_one_connection(directory: Path, seconds: float) -> int:
    buffer = memoryview(bytearray(BUFFER_BYTES))
    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        tempfile.TemporaryFile(dir=directory, buffering=0) as file,
    ):
        threading.Thread(target=_send, args=(listener.getsockname()[1], seconds)).start()
        with listener.accept()[0] as connection:
            while count := connection.recv_into(buffer, 0, socket.MSG_WAITALL):
                file.write(buffer[:count])
        return file.tell()


def receive_and_append(job: Job) -> float:
    """Unlike a broker, it neither checks, acknowledges nor syncs the bytes."""
    # Forked workers begin together. The default method would import modules in each of them first.
    with ProcessPoolExecutor(CONNECTIONS, multiprocessing.get_context("fork")) as processes:
        sizes = processes.map(
            _append_one_connection, [job.cluster.home] * CONNECTIONS, [job.seconds] * CONNECTIONS
        )
        return sum(sizes) / 1e6 / job.seconds


def _read(segments: list[Path]) -> int:
    buffer, total = bytearray(BUFFER_BYTES), 0
    for segment in segments:
        with segment.open("rb", buffering=0) as file:
            while count := file.readinto(buffer):
                total += count
    return total


def read_from_disk(job: Job) -> float:
    """Reads the partitions of the job's topic in parallel, and sends them nowhere."""
    assert job.topic
    directories = Path(job.cluster.log_directories()).glob(f"{job.topic.name}-*")
    partitions = [sorted(each.glob("*.log")) for each in directories]
    for segment in (each for segments in partitions for each in segments):
        with segment.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    began = time.monotonic()
    with ThreadPoolExecutor(len(partitions)) as threads:
        return sum(threads.map(_read, partitions)) / 1e6 / (time.monotonic() - began)


def beside(load: Load, floor: Floor) -> Load:
    """In Quokka's turn, `floor` runs before and after `load`, for the figures plain and share."""

    def measure_floor(job: Job) -> float:
        job.cluster.wait_for_removal()
        os.sync()
        return floor(job)

    def both(job: Job) -> Figures:
        if job.is_warm_up or job.cluster.system.name != QUOKKA:
            return load(job)
        before = measure_floor(job)
        figures = load(job)
        plain = (before + measure_floor(job)) / 2
        return figures | {"plain": plain, "share": figures["megabytes_per_second"] / plain}

    return both
