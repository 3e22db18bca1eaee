"""Tests the clients and tools of Kafka 4 against real brokers. real-clients.sh runs it.

Each client has a program with the arguments `COMMAND BOOTSTRAP NAME LOCK_MS`, which names its
topics and its group after NAME. The commands are:

basics   Produces, consumes with both group protocols, and administers. It checks the results.
pattern  Subscribes to a regular expression with group.protocol=consumer, and creates topics.
queue    Produces the lines of its input, and consumes them in a share group until the input ends.
         The first word of a value says what to do: accept, reject, release, retry (release once),
         expire (outlast the first lock) or renew (for two lock durations). The program prints
         `got VALUE COUNT`, and `confirmed VALUE` or `failed VALUE` for what it accepts or rejects.
"""

import argparse
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from brokers import PATIENCE_S, Brokers, wait_until

LOCK_MS = 5000
DELIVERY_LIMIT = 5
BROKER_CONFIG: dict[str, object] = {
    "auto.create.topics.enable": "false",
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "share.coordinator.state.topic.num.partitions": 3,
    "group.initial.rebalance.delay.ms": 0,
    "group.share.min.record.lock.duration.ms": 1000,
    "group.share.record.lock.duration.ms": LOCK_MS,
    "group.share.min.heartbeat.interval.ms": 1000,
    "group.share.heartbeat.interval.ms": 1000,
    "group.consumer.min.heartbeat.interval.ms": 1000,
    "group.consumer.heartbeat.interval.ms": 1000,
}


def java(clients: Path) -> list[str]:
    options = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
    log_level = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"
    return ["java", *options, log_level, "-cp", f"{clients}:{clients}/jars/*"]


def run(command: list[str], text: str = "") -> str:
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == 0, f"{command[-6:]} failed:\n{done.stdout}{done.stderr[-3000:]}"
    return done.stdout


class Worker:
    """A running `queue` command."""

    def __init__(self, command: list[str], output: Path) -> None:
        self.output = output
        with open(output, "wb") as out, open(f"{output}.log", "wb") as log:
            self.child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=log)

    def send(self, values: list[str]) -> None:
        self.child.stdin.write("".join(f"{value}\n" for value in values).encode())
        self.child.stdin.flush()

    def lines(self) -> list[str]:
        assert self.child.poll() is None, f"The client has ended: see {self.output}.log"
        return self.output.read_text().splitlines()

    def counts(self, value: str) -> list[int]:
        return [int(line.split()[2]) for line in self.lines() if line.startswith(f"got {value} ")]

    def finish(self, values: list[str]) -> None:
        self.send(values)
        wanted = {f"confirmed {value}" for value in values}
        wait_until(lambda: wanted <= set(self.lines()), f"the confirmation of {values}")


def check_acknowledgements(worker: Worker, renews: bool) -> dict[str, list[int]]:
    """Returns the delivery counts of each value."""
    expected = {f"{action}-{i}": [1] for action in ("accept", "reject") for i in range(10)}
    expected |= {f"retry-{i}": [1, 2] for i in range(10)}
    worker.finish(list(expected))
    worker.send(["release-0"])
    wait_until(lambda: DELIVERY_LIMIT in worker.counts("release-0"), "the delivery limit")
    expected["release-0"] = list(range(1, DELIVERY_LIMIT + 1))
    worker.finish(["expire-0"])
    wait_until(lambda: 2 in worker.counts("expire-0"), "the delivery after an expired lock")
    expected["expire-0"] = [1, 2]
    if renews:
        worker.finish(["renew-0"])
        expected["renew-0"] = [1]
    return expected


def test_queue(brokers: Brokers, command: list[str], renews: bool, killed: int) -> None:
    worker = Worker(command, brokers.directory / command[-2])
    try:
        expected = check_acknowledgements(worker, renews)
        brokers.kill_broker(killed)
        try:
            worker.finish([f"accept-without-{i}" for i in range(30)])
        finally:
            brokers.start_broker(killed)
        worker.finish([f"accept-with-{i}" for i in range(30)])
        for value, counts in expected.items():
            assert worker.counts(value) == counts, f"{value} came as {worker.counts(value)}"
        worker.child.stdin.close()
        assert worker.child.wait(PATIENCE_S) == 0, "The client does not close cleanly"
    finally:
        worker.child.kill()


def test_tools(brokers: Brokers, clients: Path) -> None:
    def tool(name: str, words: str, text: str = "") -> str:
        program = [*java(clients), f"org.apache.kafka.tools.{name}"]
        return run([*program, "--bootstrap-server", brokers.bootstrap, *words.split()], text)

    def shows(name: str, words: str, pattern: str) -> None:
        output = tool(name, words)
        assert re.search(pattern, output), f"{name} {words} does not print {pattern}:\n{output}"

    groups, consumer = "consumer.group.ShareGroupCommand", "consumer.ConsoleShareConsumer"
    config = "--entity-type groups --entity-name tools"
    tool("TopicCommand", "--create --topic jobs --partitions 1")
    tool("ConfigCommand", f"{config} --alter --add-config share.auto.offset.reset=earliest")
    shows("ConfigCommand", f"{config} --describe", "share.auto.offset.reset=earliest")
    tool("ConsoleProducer", "--topic jobs", "a\nb\nc\n")
    shows(consumer, "--topic jobs --group tools --max-messages 3", "^a\nb\nc\n")
    tool("ConsoleProducer", "--topic jobs", "d\ne\n")
    shows("GroupsCommand", "--list", r"tools +Share +share")
    shows(groups, "--list --state", r"tools +Empty")
    # Kafka stores the start offset late, but its lag is exact.
    shows(groups, "--describe --group tools", r"tools +jobs +0 +[03] +2")
    shows(groups, "--describe --group tools --state", r"tools .* Empty +0")
    reset = "--reset-offsets --group tools --topic jobs --to-earliest --execute"
    shows(groups, reset, r"tools +jobs +0 +0")
    shows("ShareConsumerPerformance", "--topic jobs --group tools --num-records 5", r", 5, ")
    shows(groups, "--delete-offsets --group tools --topic jobs", r"jobs +Successful")
    shows(groups, "--delete --group tools", "was successful")


def list_tests(brokers: Brokers, clients: Path) -> dict[str, Callable[[], object]]:
    programs = {
        "java": [*java(clients), "Client"],
        "python": [f"{clients}/venv/bin/python", str(Path(__file__).parent / "python/client.py")],
        "go": [f"{clients}/franz-go"],
    }
    tests: dict[str, Callable[[], object]] = {}
    for killed, (client, program) in enumerate(programs.items(), 1):
        for name in ("basics", "pattern", "queue"):
            command = [*program, name, brokers.bootstrap, f"{client}-{name}", str(LOCK_MS)]
            tests[f"{client}.{name}"] = partial(run, command)
        # librdkafka cannot renew locks.
        tests[f"{client}.queue"] = partial(test_queue, brokers, command, client != "python", killed)
    tests["tools.share"] = partial(test_tools, brokers, clients)
    return tests


def run_tests(tests: dict[str, Callable[[], object]], skipped: list[str]) -> bool:
    counts = {"passed": 0, "failed": 0, "skipped": 0}
    for name, test in tests.items():
        begin, verdict = time.monotonic(), "passed"
        if name.split(".")[0].replace("tools", "java") in skipped:
            verdict = "skipped"
        else:
            try:
                test()
            except (AssertionError, OSError, subprocess.TimeoutExpired) as failure:
                print(failure)
                verdict = "failed"
        counts[verdict] += 1
        print(f"{name} {verdict} ({time.monotonic() - begin:.0f} s)", flush=True)
    print(", ".join(f"{count} {verdict}" for verdict, count in counts.items()))
    return counts["failed"] == 0


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("programs", type=Path)
    parser.add_argument("clients", type=Path)
    parser.add_argument("tests", nargs="*")
    parser.add_argument("--skip", action="append", default=[])
    options = parser.parse_args()
    directory = Path(tempfile.mkdtemp(prefix="quokka-queues-"))
    brokers = Brokers(options.programs, directory, BROKER_CONFIG)
    tests = list_tests(brokers, options.clients)
    chosen = {}
    for wanted in options.tests or list(tests):
        matching = {name: tests[name] for name in tests if wanted in (name, name.split(".")[0])}
        if not matching:
            parser.error(f"there is no test {wanted}; the tests are {', '.join(tests)}")
        chosen |= matching
    has_passed = False
    try:
        brokers.start()
        has_passed = run_tests(chosen, options.skip)
    finally:
        brokers.stop()
        if has_passed:
            shutil.rmtree(directory)
        else:
            print(f"The logs are in {directory}", file=sys.stderr)
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())
