"""Reads the kernel's counters of CPU time, memory and disk operations."""

import contextlib
import os
import resource
from pathlib import Path


def _seconds_in(stat: str) -> float:
    fields = stat.rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def processor_seconds(pids: list[int]) -> float:
    return sum(_seconds_in(Path(f"/proc/{pid}/stat").read_text()) for pid in pids)


def compiler_seconds(pids: list[int]) -> float:
    """Returns the CPU time of the JIT compiler threads of these Java processes."""
    seconds = 0.0
    for pid in pids:
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError):  # the thread has ended
                stat = Path(f"/proc/{pid}/task/{thread}/stat").read_text()
                seconds += _seconds_in(stat) if " CompilerThre" in stat else 0
    return seconds


def foreign_seconds(pids: list[int]) -> float:
    """Returns the CPU time of everything but these processes and our finished children."""
    ticks = sum(map(int, Path("/proc/stat").read_text().split()[1:4]))
    clients = resource.getrusage(resource.RUSAGE_CHILDREN)
    ours = clients.ru_utime + clients.ru_stime + processor_seconds(pids)
    return ticks / os.sysconf("SC_CLK_TCK") - ours


def megabytes(pid: int, field: str) -> float:
    """Returns a field of /proc/PID/status, such as VmRSS, in MiB."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return int(next(line for line in lines if line.startswith(field + ":")).split()[1]) / 1024


def disk_counters(path: Path, devices: Path = Path("/sys/dev/block")) -> dict[str, int]:
    """Returns the completed writes and flushes of the disk that holds `path`.

    A counter is omitted if the kernel lacks it. Linux counts flushes since 5.5, and file systems
    such as overlayfs and tmpfs have no block device.
    """
    number = path.stat().st_dev
    device = (devices / f"{os.major(number)}:{os.minor(number)}").resolve()
    if (device / "partition").exists():  # flushes are counted only for the whole disk
        device = device.parent
    try:
        fields = (device / "stat").read_text().split()
    except OSError:
        return {}
    positions = {"writes": 4, "flushes": 15}
    return {name: int(fields[at]) for name, at in positions.items() if at < len(fields)}


def disk_rates(before: dict[str, int], after: dict[str, int], seconds: float) -> dict[str, float]:
    return {
        f"disk_{name}_per_second": (after[name] - before[name]) / seconds
        for name in before
        if name in after
    }
