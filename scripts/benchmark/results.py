"""The measured figures, and the ratios between systems."""

import math
import statistics
from dataclasses import dataclass, field

from .rules import Figures, is_sustained
from .systems import QUOKKA
from .workloads import Figure, Workload


def advantage(ours: float, theirs: float, more_is_better: bool) -> float:
    """Returns a ratio that is above 1 if our figure is the better one."""
    above, below = (ours, theirs) if more_is_better else (theirs, ours)
    if below == 0:
        return math.inf if above else 1
    return above / below


@dataclass
class Row:
    """The results of one workload."""

    workload: Workload
    rate: int  # lower than the workload's if a system could not sustain that
    rounds: dict[str, list[Figures]] = field(default_factory=dict)  # by system
    failures: dict[str, str] = field(default_factory=dict)  # by system
    warm_up_seconds: dict[str, float] = field(default_factory=dict)  # by system
    fell_behind: str = ""  # the system that last failed, at twice `rate`
    still_warming: list[str] = field(default_factory=list)  # the systems that reached --warm-up

    def values(self, figure: Figure, system: str) -> list[float]:
        rounds = self.rounds.get(system, [])
        return [each[figure.key] * figure.scale for each in rounds if figure.key in each]

    def has_sustained(self, system: str) -> bool:
        return all(is_sustained(each, self.rate) for each in self.rounds.get(system, []))

    def ratios(self, figure: Figure, peers: list[str]) -> list[float]:
        """Compares each round of Quokka with the same round of the peer whose median is best.

        If that peer has fewer rounds, its last one is used again.
        """
        measured = [values for peer in peers if (values := self.values(figure, peer))]
        if not measured:
            return []
        best = (max if figure.more_is_better else min)(measured, key=statistics.median)
        return [
            advantage(ours, best[min(number, len(best) - 1)], figure.more_is_better)
            for number, ours in enumerate(self.values(figure, QUOKKA))
        ]


@dataclass
class Results:
    kafkas: list[str]  # the names of the Kafka systems
    has_baseline: bool
    partitions: int
    rows: list[Row] = field(default_factory=list)
    # The share of CPU time that other programs used during each measurement.
    foreign_shares: list[float] = field(default_factory=list)

    def title(self, row: Row) -> str:
        return row.workload.title.format(partitions=self.partitions, rate=row.rate)
