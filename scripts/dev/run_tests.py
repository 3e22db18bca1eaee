#!/usr/bin/env python3
"""Runs GoogleTest programs in parallel, and ends with "N passed, N failed, N skipped".

A program that crashes, or whose current test exceeds the timeout, counts as one failure. For a
program that passes, only its skipped tests and the lines that begin with "> " are shown. If
QUOKKA_TEST_RESULTS names a file, the result of each test is appended to it for check_report.py.
"""

import argparse
import os
import queue
import re
import select
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass
from pathlib import Path

# integration-tests/cluster/local_cluster.cc divides its ports into this many ranges.
PORT_RANGES = 8
TEST_EVENT = re.compile(rb"^\[ +(RUN|OK|FAILED|SKIPPED) +\] ", re.MULTILINE)
TEST_END = re.compile(r"\[ +(OK|FAILED|SKIPPED) +\] (\S+\.[^\s,]+).* \((\d+) ms\)$", re.MULTILINE)
VERDICTS = {"OK": "passed", "FAILED": "failed", "SKIPPED": "skipped"}
SLOW_SUITES = Path(__file__).with_name("slow-suites.txt")


@dataclass
class TestJob:
    program: str
    tests: list[str] | None = None  # None: all that GTEST_FILTER selects

    def __str__(self) -> str:
        return f"{self.program} {self.tests[0].split('.')[0]}" if self.tests else self.program


@dataclass
class TestResult:
    verdict: str  # passed, failed or skipped
    seconds: float
    name: str


@dataclass
class JobResult:
    report: str
    tests: list[TestResult]


def without_variant(path: str) -> str:
    """A test has the same name in every build, so that it is counted once."""
    return re.sub(r"^build/[^/]+/|/(unit|integration)-tests\b(?!/)", "", path)


def slowest_first(jobs: list[TestJob]) -> list[TestJob]:
    """A long job that began last would run alone."""
    ranks = {name: rank for rank, name in enumerate(SLOW_SUITES.read_text().splitlines())}
    return sorted(jobs, key=lambda job: ranks.get(without_variant(str(job)), len(ranks)))


def jobs_by_suite(program: str) -> list[TestJob]:
    """The tests of a suite stay in one process, because they may share a cluster."""
    listing = subprocess.run([program, "--gtest_list_tests"], capture_output=True, timeout=60)
    if listing.returncode != 0:
        return [TestJob(program)]  # Running it reports the failure.
    suites: dict[str, list[str]] = {}
    suite = ""
    for line in listing.stdout.decode(errors="replace").splitlines():
        name = line.split("#")[0].strip()
        if line.startswith("  "):
            suites.setdefault(suite, []).append(suite + name)
        else:
            suite = name
    return [TestJob(program, tests) for tests in suites.values()]


def output_until_timeout(child: subprocess.Popen[bytes], timeout_s: float) -> tuple[bytes, bool]:
    """Returns the output, and whether the child was killed because no test began or ended."""
    assert child.stdout
    output = b""
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        # The end of the pipe is not enough: a server that a test left behind may keep it open.
        has_exited = child.poll() is not None
        is_readable = select.select([child.stdout], [], [], 0 if has_exited else 0.2)[0]
        chunk = os.read(child.stdout.fileno(), 1 << 16) if is_readable else b""
        if has_exited and not chunk:
            return output, False
        output += chunk
        if TEST_EVENT.search(chunk):
            deadline = time.monotonic() + timeout_s
    child.kill()
    return output, True


def run(job: TestJob, timeout_s: float, port_ranges: queue.Queue[int]) -> JobResult:
    command = [*os.environ.get("QUOKKA_EMULATOR", "").split(), job.program, "--gtest_color=no"]
    if job.tests:
        command.append("--gtest_filter=" + ":".join(job.tests))
    port_range = port_ranges.get()
    began = time.monotonic()
    try:
        with subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=os.environ | {"QUOKKA_PORT_RANGE": str(port_range % PORT_RANGES)},
        ) as child:
            raw, timed_out = output_until_timeout(child, timeout_s)
    finally:
        port_ranges.put(port_range)
    output = raw.decode(errors="replace")
    return result_of(job, output, time.monotonic() - began, child.returncode, timed_out)


def result_of(job: TestJob, output: str, seconds: float, status: int, timed_out: bool) -> JobResult:
    folder = without_variant(job.program)
    tests = [
        TestResult(VERDICTS[verdict], int(ms) / 1000, f"{folder} {name}")
        for verdict, name, ms in TEST_END.findall(output)
    ]
    if status == 0:
        skipped = [f"    skipped: {test.name}" for test in tests if test.verdict == "skipped"]
        lines = [f"ok  {len(tests) - len(skipped)} tests  {seconds:.0f} s  {job}", *skipped]
        lines += [f"    {line[2:]}" for line in output.splitlines() if line.startswith("> ")]
        return JobResult("\n".join(lines), tests)
    if all(test.verdict != "failed" for test in tests):
        tests.append(TestResult("failed", seconds, without_variant(str(job))))
    cause = f"timed out after {seconds:.0f} s" if timed_out else f"exited with {status}"
    output = re.sub(r"^\[ RUN +\].*\n\[ +OK \].*\n|^\[-+\].*\n|^\n", "", output, flags=re.MULTILINE)
    return JobResult(f"--- {job} {cause}\n{output}", tests)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-j", "--jobs", type=int, default=1, help="processes at a time")
    parser.add_argument("--timeout", type=float, default=300, help="seconds for each test")
    parser.add_argument("--by-suite", action="store_true", help="one process for each test suite")
    parser.add_argument("programs", nargs="*")
    options = parser.parse_args()
    jobs = [TestJob(program) for program in options.programs]
    if options.by_suite:
        jobs = [job for program in options.programs for job in jobs_by_suite(program)]
    jobs = slowest_first(jobs)
    workers = min(options.jobs, PORT_RANGES) if options.by_suite else options.jobs
    port_ranges: queue.Queue[int] = queue.Queue()
    for port_range in range(workers):
        port_ranges.put(port_range)
    tests: list[TestResult] = []
    with ThreadPoolExecutor(workers) as pool:
        running = [pool.submit(run, job, options.timeout, port_ranges) for job in jobs]
        try:
            for future in as_completed(running):
                result = future.result()
                print(result.report, flush=True)
                tests += result.tests
        finally:
            pool.shutdown(cancel_futures=True)  # After Ctrl-C, no further job begins.
    if results := os.environ.get("QUOKKA_TEST_RESULTS"):
        with open(results, "a") as file:
            file.writelines(f"{test.verdict}\t{test.seconds}\t{test.name}\n" for test in tests)
    passed, failed, skipped = (sum(t.verdict == each for t in tests) for each in VERDICTS.values())
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
