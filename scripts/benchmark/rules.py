"""Decides when a broker is warm, and whether it has sustained a rate."""

from dataclasses import dataclass

Figures = dict[str, float]

BACKLOG_SHARE_MAX = 0.05
LATENCY_SECONDS_MAX = 0.2  # a shorter delay of the last record is latency and no backlog
IMPROVEMENT_MIN = 0.05  # a smaller improvement is noise
COMPILER_SHARE_MAX = 0.1  # of one CPU


def is_sustained(figures: Figures, rate: int) -> bool:
    """A load ends when its last record has arrived, so a backlog lowers the measured rate."""
    if rate == 0:
        return True
    backlog = 1 - figures["records_per_second"] / rate
    return backlog <= BACKLOG_SHARE_MAX or backlog * figures["seconds"] <= LATENCY_SECONDS_MAX


@dataclass(frozen=True)
class WarmUpStep:
    figures: Figures
    compiler_share: float  # the share of one CPU that the JIT compilers used


def is_warm(steps: list[WarmUpStep], rate: int) -> bool:
    """Returns whether the last step was no better than the best one before it.

    At a fixed rate that means CPU time, and otherwise throughput. Both stay flat while the JIT
    compilers saturate the machine, so these must have become quiet too.
    """
    if len(steps) < 2 or steps[-1].compiler_share > COMPILER_SHARE_MAX:
        return False
    costs = [
        step.figures["processor_percent"] / step.figures["records_per_second"]
        if rate
        else 1 / step.figures["requests_per_second"]
        for step in steps
    ]
    return costs[-1] >= (1 - IMPROVEMENT_MIN) * min(costs[:-1])
