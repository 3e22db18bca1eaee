#!/usr/bin/env python3
"""usage: check_report.py FOLDER SECONDS

Prints the slowest tests, suites and steps of a run of check.sh that took SECONDS, and ends with
"N passed, N failed, N skipped". The exit status is 1 if anything failed. The files in FOLDER have
tab-separated columns:

    steps       id, exit status, seconds, user and system CPU seconds, name
    <id>.tests  verdict, seconds, name
    <id>.log    the output of the step
"""

import re
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from run_tests import TestResult

SLOWEST_SHOWN = 15
SUMMARY = re.compile(r"^\d+ passed, \d+ failed(?:, \d+ skipped)?$", re.MULTILINE)


@dataclass
class Step:
    name: str
    seconds: float
    cpu_seconds: float
    has_failed: bool
    tests: list[TestResult]


def rows_of(file: Path) -> list[list[str]]:
    return [line.split("\t") for line in file.read_text().splitlines()]


def summarized_tests(step: str, log: Path) -> list[TestResult]:
    """The fuzzers and the fault table report only their counts."""
    summaries = SUMMARY.findall(log.read_text(errors="replace")) if log.exists() else []
    return [
        TestResult(verdict, 0, f"{step}.{verdict} {number}")
        for count, verdict in re.findall(r"(\d+) (\w+)", summaries[-1] if summaries else "")
        for number in range(int(count))
    ]


def read_steps(folder: Path) -> list[Step]:
    steps = []
    for step_id, status, seconds, user, system, name in rows_of(folder / "steps"):
        rows = rows_of(folder / f"{step_id}.tests")
        tests = [TestResult(verdict, float(took), test) for verdict, took, test in rows]
        tests = tests or summarized_tests(name, folder / f"{step_id}.log")
        steps.append(Step(name, float(seconds), float(user) + float(system), status != "0", tests))
    return steps


def count_verdicts(steps: list[Step]) -> Counter[str]:
    """A test that ran in several builds counts once. A step without tests counts as one test."""
    runs = [(test.name, test.verdict) for step in steps for test in step.tests]
    for step in steps:
        if step.has_failed and all(test.verdict != "failed" for test in step.tests):
            runs.append((step.name, "failed"))
        elif not step.tests:
            runs.append((step.name, "passed"))
    runs.sort(key=lambda run: ["skipped", "passed", "failed"].index(run[1]))
    return Counter(dict(runs).values())


def counts_text(steps: list[Step]) -> str:
    counts = count_verdicts(steps)
    return ", ".join(f"{counts[each]} {each}" for each in ("passed", "failed", "skipped"))


def report(steps: list[Step], seconds: int) -> list[str]:
    tests_ms: Counter[str] = Counter()
    suites_ms: Counter[str] = Counter()
    for step in steps:
        for test in step.tests:
            tests_ms[f"{test.name} ({step.name})"] += round(test.seconds * 1000)
            suites_ms[f"{test.name.split('.')[0]} ({step.name})"] += round(test.seconds * 1000)
    lines = []
    for title, times in ("slowest tests", tests_ms), ("slowest suites", suites_ms):
        if times.total():
            lines += ["", f"seconds  {title}"]
            lines += [f"{ms / 1000:7.0f}  {name}" for name, ms in times.most_common(SLOWEST_SHOWN)]
    lines += ["", "seconds    CPU  step"]
    for step in sorted(steps, key=lambda each: -each.seconds):
        counts = counts_text([step])
        lines.append(f"{step.seconds:7.0f} {step.cpu_seconds:6.0f}  {step.name:30} {counts}")
    lines += ["", f"The check took {seconds // 60} min {seconds % 60} s. Some steps overlap."]
    return [*lines, counts_text(steps)]


def main() -> int:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    steps = read_steps(Path(sys.argv[1]))
    print("\n".join(report(steps, int(sys.argv[2]))))
    return 1 if count_verdicts(steps)["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
