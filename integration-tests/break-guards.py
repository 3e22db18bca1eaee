#!/usr/bin/env python3
"""break-guards.py [--simulation] [GUARD ...]: switches the guards of hazards off, one after another, and says which turn a test red.

A guard is what stands behind guard_on("H4 a") in the code (protocol/base/guard.h). The tests that guards.py names for it must turn red when it is off: fail,
crash or hang. They must pass when it is on. With --simulation the simulation runs from seed 1 on until a violation, SEEDS=5000 in the environment at
most. A GUARD may be a row's of hazards.md: `H14` is `H14 a` to `H14 d`. `make broken-guards` builds the programs, which need the switches, and runs this.
With --names, which `make tidy` uses, it only checks that guards.py lists the guards of the code.

Each line: guard, red or NOT RED, seconds, what was seen. The last: `N red, M not red`; the exit status is 1 if M is not 0.
"""
import functools
import os
import re
import resource
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from guards import SIMULATION, UNIT

SWITCH = "QUOKKA_GUARDS_OFF"
SIMULATE = "build/guards/integration-tests/simulation/simulate"
SEEDS_A_RUN = 20
CPU_SECONDS_MAX, SECONDS_MAX = 60, 600  # a test that takes more hangs
FAILED = "[  FAILED  ] "

Seen = tuple[str, bool, float, str]  # guard, whether a test turned red, seconds, what was seen


def check_names() -> None:
    """Every guard in the code has an entry, and every entry a guard."""
    code = {name for room in ("protocol", "coord", "broker") for path in Path(room).rglob("*") if path.suffix in (".cc", ".h") and path.name != "guard.h"
            for name in re.findall(r'guard_on\("([^"]+)"\)', path.read_text())}
    listed = {guard for guard, _, _ in UNIT} | {guard for each in SIMULATION for guard in each.split(",")}
    if code != listed:
        sys.exit(f"guards.py lists what the code does not have: {sorted(listed - code)}, and lacks what it has: {sorted(code - listed)}")


# --- Unit tests

def why_red(program: str, tests: str, guard_off: str = "") -> str | None:
    """What is wrong with the tests; None if they pass."""
    limit = functools.partial(resource.setrlimit, resource.RLIMIT_CPU, (CPU_SECONDS_MAX, CPU_SECONDS_MAX))
    try:
        done = subprocess.run([program, f"--gtest_filter={tests}", "--gtest_brief=1"], capture_output=True, text=True, errors="replace",
                              timeout=SECONDS_MAX, preexec_fn=limit, env={**os.environ, SWITCH: guard_off}, check=False)
    except subprocess.TimeoutExpired:
        return "hangs"
    if done.returncode in (-signal.SIGXCPU, -signal.SIGKILL):
        return "hangs"
    if done.returncode < 0:
        return f"crashes: {signal.Signals(-done.returncode).name}"
    if done.returncode == 0:
        return None
    failed = [line[len(FAILED):].split(" (")[0].split(",")[0] for line in done.stdout.splitlines() if line.startswith(FAILED) and "." in line]
    return ", ".join(dict.fromkeys(failed)) or f"exit status {done.returncode}"


@functools.cache
def wrong_unchanged(program: str, tests: str) -> str | None:
    listed = subprocess.run([program, f"--gtest_filter={tests}", "--gtest_list_tests"], capture_output=True, text=True, check=False).stdout
    if not any(line.startswith("  ") for line in listed.splitlines()):
        return f"no test is named {tests}"
    why = why_red(program, tests)
    return why and f"red with the guard, too: {why}"


def unit_test(entry: tuple[str, str, str]) -> Seen:
    guard, folder, tests = entry
    program, begin = f"build/asan/{folder}/unit-tests", time.monotonic()
    wrong = wrong_unchanged(program, tests)
    why = None if wrong else why_red(program, tests, guard)
    return guard, why is not None, time.monotonic() - begin, wrong or why or f"{tests} passed"


# --- The simulation

def simulate(guard: str) -> Seen:
    begin, seeds_max = time.monotonic(), int(os.environ.get("SEEDS", "5000"))
    for first in range(1, seeds_max + 1, SEEDS_A_RUN):
        out = subprocess.run([SIMULATE, f"{first}-{min(first + SEEDS_A_RUN - 1, seeds_max)}"], capture_output=True, text=True,
                             env={**os.environ, SWITCH: guard}, check=False).stdout
        found = sorted((line for line in out.splitlines() if line.startswith("seed ")), key=lambda line: int(line.split()[1].rstrip(":")))
        if found:
            return guard, True, time.monotonic() - begin, f"seed {found[0].split()[1].rstrip(':')}: {found[0].split('acknowledged, ', 1)[-1]}"
        if "a process fell" in out:
            return guard, True, time.monotonic() - begin, "a process fell"
    return guard, False, time.monotonic() - begin, "found by no seed"


def run(is_simulation: bool, wanted: list[str]) -> Iterator[Seen]:
    def is_wanted(guard: str) -> bool:
        return not wanted or any(each in (guard, guard.split()[0]) for each in wanted)

    names = SIMULATION if is_simulation else [guard for guard, _, _ in UNIT]
    unknown = [each for each in wanted if not any(each in (name, name.split()[0]) for name in names)]
    if unknown:
        sys.exit(f"guards.py has no such entry: {', '.join(unknown)}")
    if is_simulation:
        yield from map(simulate, filter(is_wanted, SIMULATION))  # which runs two processes itself
        return
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        yield from pool.map(unit_test, [entry for entry in UNIT if is_wanted(entry[0])])


def main() -> None:
    check_names()
    if sys.argv[1:] == ["--names"]:
        return
    red = missed = 0
    for guard, is_red, seconds, what in run("--simulation" in sys.argv[1:], [each for each in sys.argv[1:] if each != "--simulation"]):
        red, missed = red + is_red, missed + (not is_red)
        print(f"{guard}\t{'red' if is_red else 'NOT RED'}\t{seconds:.0f} s\t{what}", flush=True)
    print(f"{red} red, {missed} not red")
    sys.exit(1 if missed else 0)


main()
