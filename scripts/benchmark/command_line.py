"""Measures brokers on this machine.

It starts ZooKeeper and brokers on free ports of 127.0.0.1, with data below build/, and measures
Quokka by turns with each Apache Kafka and with the baseline. Each figure is the median of the
rounds, with the minimum and the maximum. A ratio compares Quokka with the better Kafka for that
figure, and is above 1 where Quokka is better. After each workload, the results so far are written
to build/bench/ as results.md, results.json, results.svg and results.capacity.svg.
docs/reference/benchmarks.md has the method.
"""

import argparse
import fcntl
import os
import platform
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from .cluster import REMOVED
from .loads import librdkafka_application
from .mirror_maker import find_mirror_maker, lay_out_mirror_maker
from .report import write_results
from .runner import Runner
from .servers import TREE, BenchError, Zookeeper, output_of, say
from .stores import WEED
from .systems import (
    APPLICATION,
    BASELINE,
    PROGRAMS,
    QUOKKA,
    TOOLS,
    System,
    java_version,
    kafka_systems,
    lay_out_kafka,
)
from .workloads import Workload, all_workloads

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# Each has its name, its default, its minimum and its help text.
NUMBER_OPTIONS = (
    ("seconds", 5, 1, "how long each measurement takes"),
    ("rounds", 3, 1, "how often each workload is measured"),
    (
        "partitions",
        10000,
        1,
        "the size of keyed-events-10000, partitions, fail-over, link-failover",
    ),
    ("warm-up", 30, 0, "the most seconds of each warm-up of Kafka, times 4 while it is cold"),
    ("read-gigabytes", 20, 1, "how much the consumer of disk-reader reads over all rounds"),
    ("link-megabytes", 500, 1, "the backlog in the link workloads"),
)


def parse_options() -> argparse.Namespace:
    description, details = (__doc__ or "").split("\n\n", 1)
    parser = argparse.ArgumentParser(description=description, epilog=details)
    names = [workload.name for workload in all_workloads(1)]
    parser.add_argument(
        "--workloads",
        default="",
        help=f"comma-separated; by default all: {', '.join(names)}; links means all link-*",
    )
    for name, default, _, text in NUMBER_OPTIONS:
        parser.add_argument(f"--{name}", type=int, default=default, help=f"{text} ({default})")
    parser.add_argument(
        "--kafka",
        type=Path,
        action="append",
        metavar="DIR",
        help="an installation of Apache Kafka, once for each major release (KAFKA_DIR)",
    )
    parser.add_argument(
        "--lay-out-kafka",
        action="store_true",
        help="fetch Apache Kafka 3.9, 4.4 and MirrorMaker into build/ with Maven, and measure them",
    )
    parser.add_argument(
        "--baseline",
        type=Path,
        metavar="DIR",
        help="a directory with the quokka-broker of another build, which is measured too",
    )
    parser.add_argument(
        "--programs",
        type=lambda text: Path(text).resolve(),
        default=PROGRAMS,
        metavar="DIR",
        help="the directory with the quokka-broker and quokka-tools to measure (build/shipped)",
    )
    options = parser.parse_args()
    if not options.kafka:
        options.kafka = [Path(each) for each in [os.environ.get("KAFKA_DIR")] if each]
    for name in options.workloads.split(",") if options.workloads else []:
        if name not in [*names, "links"]:
            parser.error(f"--workloads: '{name}' is unknown; there are {', '.join(names)}")
    for name, _, least, _ in NUMBER_OPTIONS:
        if getattr(options, name.replace("-", "_")) < least:
            parser.error(f"--{name} must be at least {least}")
    if options.baseline and not os.access(options.baseline / "quokka-broker", os.X_OK):
        parser.error(f"--baseline: there is no executable {options.baseline / 'quokka-broker'}")
    return options


def missing_program(workload: Workload, programs: Path) -> str:
    if workload.load is librdkafka_application and not (programs / APPLICATION).exists():
        return "the librdkafka workloads need their client: build it with 'make bench-programs'"
    if workload.store == "s3" and not WEED.exists():
        return "the S3 workloads need SeaweedFS: 'scripts/check.sh --all' installs it"
    return ""


def chosen_workloads(options: argparse.Namespace, remarks: dict[str, str]) -> list[Workload]:
    for program in (options.programs / "quokka-broker", options.programs / TOOLS):
        if not program.exists():
            raise BenchError(f"there is no {program}: build it with 'make bench-programs'")
    names = options.workloads.split(",")
    chosen = [
        each
        for each in all_workloads(options.partitions)
        if each.name in names or (each.link and "links" in names) or not options.workloads
    ]
    missing = {each.name: missing_program(each, options.programs) for each in chosen}
    if problems := "; ".join(sorted(set(missing.values()) - {""})):
        if options.workloads:
            raise BenchError(problems)
        remarks["skipped"] = problems
    return [each for each in chosen if not missing[each.name]]


def chosen_mirror_maker(options: argparse.Namespace, remarks: dict[str, str]) -> System | None:
    found, problem = find_mirror_maker(options.kafka), "pass --lay-out-kafka to fetch it"
    if not found and options.lay_out_kafka:
        try:
            found = lay_out_mirror_maker()
        except BenchError as error:
            problem = " ".join(str(error).split())[:500]
    remarks["MirrorMaker 2"] = (
        f"{found.kafka_release} on Java {java_version()}" if found else f"not measured: {problem}"
    )
    return found


def chosen_systems(options: argparse.Namespace, remarks: dict[str, str]) -> list[System]:
    trees, problem = lay_out_kafka() if options.lay_out_kafka else ([], "")
    if problem:
        remarks["Kafka is missing"] = " ".join(problem.split())
    baseline = [System(BASELINE, options.baseline.resolve())] if options.baseline else []
    # The baseline runs next to Quokka, because their difference is the smallest.
    return [*baseline, System(QUOKKA, options.programs), *kafka_systems([*options.kafka, *trees])]


def conditions(options: argparse.Namespace, systems: list[System]) -> dict[str, str]:
    """Describes the setup, so that a reader can judge and reproduce the figures."""
    lines = Path("/proc/cpuinfo").read_text().splitlines()
    models = (line.split(":")[1].strip() for line in lines if line.startswith("model name"))
    congestion = Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
    describe = ["git", "describe", "--always", "--dirty", "--exclude=*"]
    commit = subprocess.run(describe, cwd=TREE, check=False, capture_output=True, text=True).stdout
    words = ["scripts/bench.py", *["--kafka ..."] * len(options.kafka)]
    words += ["--lay-out-kafka"] if options.lay_out_kafka else []
    words += ["--baseline ..."] if options.baseline else []
    words += ["--programs ..."] if options.programs != PROGRAMS else []
    words += [f"--{name} {getattr(options, name.replace('-', '_'))}" for name, *_ in NUMBER_OPTIONS]
    words += [f"--workloads {options.workloads}"] if options.workloads else []
    releases = " and ".join(system.kafka_release for system in systems if system.is_kafka)
    return {
        "machine": f"{os.cpu_count()} CPUs ({next(models, platform.machine())}), "
        f"Linux {platform.release()}, TCP congestion control {congestion}",
        "commit": commit.strip() or "unknown",
        "Kafka": f"{releases} on Java {java_version()}" if releases else "not measured",
        "command": " ".join(words),
        "date": time.strftime("%Y-%m-%d"),
    }


def prepare_directory() -> Path:
    directory = TREE / "build/bench"
    directory.mkdir(parents=True, exist_ok=True)
    try:  # The descriptor stays open, so the lock lasts as long as this process.
        fcntl.flock(os.open(directory, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise BenchError(f"another run uses {directory}: wait for it, or stop it") from None
    for left in directory.iterdir():
        if left.is_dir():
            shutil.rmtree(left, ignore_errors=True)
        elif not left.name.startswith("results."):  # results stay until they are replaced
            left.unlink()
    certificates = directory / "certificates"
    output_of([str(TREE / "scripts/make-certificates.sh"), "--dir", str(certificates), "127.0.0.1"])
    (directory / "client.properties").write_text(
        "security.protocol=SSL\nssl.truststore.type=PEM\n"
        f"ssl.truststore.location={certificates}/authority.pem\n"
    )
    return directory


def run(options: argparse.Namespace) -> None:
    remarks: dict[str, str] = {}
    workloads = chosen_workloads(options, remarks)
    has_link = [bool(each.link) for each in workloads]
    quokka = System(QUOKKA, options.programs)
    systems = [quokka] if all(has_link) else chosen_systems(options, remarks)
    mirror_maker = chosen_mirror_maker(options, remarks) if any(has_link) else None
    for subject, remark in remarks.items():
        say(f"{subject}: {remark}")
    about = conditions(options, systems) | remarks
    about["not complete"] = "the run ended early, so workloads or rounds are missing"
    directory = prepare_directory()
    zookeeper = Zookeeper(directory)
    runner = Runner(options, directory, zookeeper, systems, mirror_maker)
    try:
        zookeeper.wait_until_ready(zookeeper.serves)
        runner.run(workloads, lambda: write_results(runner.results, about, directory))
        del about["not complete"]
    finally:
        for each in STOP_SIGNALS:  # A second Ctrl-C must not leave paused brokers behind.
            signal.signal(each, lambda *_: None)
        runner.close()
        zookeeper.end(signal.SIGKILL)
        # The removal can take minutes, and must not keep a pipe behind this program open.
        subprocess.Popen(
            ["nice", "rm", "-rf", str(REMOVED)],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        if any(row.rounds for row in runner.results.rows):
            write_results(runner.results, about, directory)
            print((directory / "results.md").read_text())
    if failed := [row.workload.name for row in runner.results.rows if row.failures]:
        raise BenchError(f"a system has failed in {', '.join(failed)}")


def main() -> None:
    options = parse_options()
    for each in STOP_SIGNALS:  # so that the servers are stopped too
        signal.signal(each, lambda *_: sys.exit("bench.py: interrupted"))
    try:
        run(options)
    except BenchError as error:
        sys.exit(f"bench.py: {error}")
