#!/usr/bin/env python3
"""bench.py [--workloads NAMES] [--seconds N] [--rounds N] [--kafka DIR]: measures brokers on this
machine.

It starts ZooKeeper and brokers on free ports of 127.0.0.1, with data below build/. With --kafka,
or KAFKA_DIR in the environment, it alternates between Quokka and the Apache Kafka in that
directory. Each figure is the median of the rounds, with the minimum and the maximum. A ratio
compares two consecutive measurements, and is above 1 where Quokka is better. CPU time is that of
the whole broker, and the load generator runs on the same machine. The table is printed, and also
written to build/bench/ as results.md, results.json and results.svg. If the run ends early, the
table has the results so far.
"""

import argparse
import html
import json
import os
import platform
import resource
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType

TREE = Path(__file__).resolve().parent.parent
BROKER, TOOLS = TREE / "build/release/quokka-broker", TREE / "build/release/quokka-tools"
REMOVED = TREE / f"build/bench-removed-{os.getpid()}"  # data of finished clusters
START_SECONDS_MAX = 120
UNFLUSHED_MEGABYTES = 2147  # 2 GiB
SETTLE_SECONDS = 30  # for a broker to become idle after creating partitions
WARM_UP_MEGABYTES_MAX = 8000  # limits the disk space that a warm-up uses
Figures = dict[str, float]


def free_port() -> int:
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        return int(free.getsockname()[1])


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def wait_until(condition: Callable[[], bool], what: str, pause: float = 0.02) -> None:
    end = time.monotonic() + START_SECONDS_MAX
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"bench.py: {what} did not happen within {START_SECONDS_MAX} seconds")
        time.sleep(pause)


class Server:
    """A program that listens on a port and runs in its own process group. It can be restarted."""

    def __init__(
        self, command: list[str], port: int, log: Path, environment: dict[str, str]
    ) -> None:
        self.command, self.port, self.log, self.environment = command, port, log, environment
        self.start()

    def start(self) -> None:
        with self.log.open("a") as out:
            self.process = subprocess.Popen(
                self.command,
                stdout=out,
                stderr=out,
                stdin=subprocess.DEVNULL,
                env={**os.environ, **self.environment},
                start_new_session=True,
            )

    def wait_until_it_listens(self) -> None:
        def is_there() -> bool:
            if self.process.poll() is not None:
                sys.exit(
                    f"bench.py: {self.command[0]} has ended. Its log, {self.log}, ends with:\n"
                    f"{self.log.read_text()[-2000:]}"
                )
            return listens(self.port)

        try:
            wait_until(is_there, f"a start of {self.command[0]}, which logs to {self.log},")
        except BaseException:
            self.end(signal.SIGKILL)
            raise

    def end(self, how: signal.Signals) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, how)
            self.process.wait()


class Zookeeper(Server):
    """One ZooKeeper server for all clusters, each of which has its own chroot."""

    def __init__(self, directory: Path) -> None:
        port = free_port()
        properties = directory / "zookeeper.properties"
        properties.write_text(
            f"dataDir={directory}/zookeeper\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
            "admin.enableServer=false\n"
            "maxClientCnxns=0\n4lw.commands.whitelist=srvr,dump\n"
        )
        super().__init__(
            [str(TREE / "scripts/zookeeper-server-start.sh"), str(properties)],
            port,
            directory / "zookeeper.log",
            {},
        )
        self.wait_until_it_listens()

    def registered(self, path: str) -> dict[str, str]:
        """Returns the ephemeral znodes below this path, and the session that owns each."""
        with socket.create_connection(("127.0.0.1", self.port)) as connection:
            connection.sendall(b"dump")
            answer = b"".join(iter(lambda: connection.recv(65536), b"")).decode()
        found, session = {}, ""
        for line in answer.splitlines():
            if line.startswith("0x"):
                session = line.rstrip(":")
            elif line.strip().startswith(path + "/"):
                found[line.strip().removeprefix(path)] = session
        return found


@dataclass
class System:
    """Quokka or Apache Kafka."""

    name: str
    start: list[str]  # the command that starts a broker, without its configs
    # A Java broker is several times slower until the JIT has compiled its hot code.
    warms_up: bool


class Cluster:
    """Brokers of one system with ids from 1. They are killed at the end."""

    made = 0

    def __init__(
        self,
        system: System,
        brokers: int,
        zookeeper: Zookeeper,
        directory: Path,
        settings: str = "",
    ) -> None:
        Cluster.made += 1
        self.system, self.zookeeper, self.directory = system, zookeeper, directory
        self.path = f"/{system.name.lower()}-{Cluster.made}"
        self.home = directory / self.path[1:]
        self.tls_port = 0
        self.brokers: list[Server] = []
        try:
            for number in range(1, brokers + 1):
                self.brokers.append(self.broker(number, brokers, settings))
            for broker in self.brokers:
                broker.wait_until_it_listens()
            wait_until(
                lambda: (
                    len(self.ids()) == brokers and "/controller" in zookeeper.registered(self.path)
                ),
                "the registration of all brokers",
            )
        except BaseException:
            self.close()
            raise

    def broker(self, number: int, brokers: int, settings: str) -> Server:
        home = self.home / str(number)
        home.mkdir(parents=True)
        port, self.tls_port = free_port(), free_port()
        certificates = self.directory / "certificates"
        (home / "server.properties").write_text(
            f"broker.id={number}\nlisteners=PLAINTEXT://127.0.0.1:{port},"
            f"SSL://127.0.0.1:{self.tls_port}\nlog.dirs={home}/data\n"
            f"zookeeper.connect=127.0.0.1:{self.zookeeper.port}{self.path}\n"
            f"zookeeper.session.timeout.ms=6000\nquokka.admin.port={free_port()}\n"
            f"ssl.keystore.type=PEM\nssl.keystore.location={certificates}/broker.pem\n"
            f"ssl.truststore.type=PEM\nssl.truststore.location={certificates}/authority.pem\n"
            f"offsets.topic.replication.factor={min(brokers, 3)}\n"
            f"group.initial.rebalance.delay.ms=0\nlog.segment.delete.delay.ms=100\n{settings}"
        )
        environment = {"LOG_DIR": str(home), "KAFKA_HEAP_OPTS": "-Xms1G -Xmx1G"}
        return Server(
            [*self.system.start, str(home / "server.properties")],
            port,
            home / "out.log",
            environment,
        )

    def ids(self) -> list[int]:
        return [
            int(path.rsplit("/", 1)[1])
            for path in self.zookeeper.registered(self.path)
            if path.startswith("/brokers/ids/")
        ]

    def tool(self, *words: str) -> str:
        command = [str(TOOLS), *words]
        done = subprocess.run(command, check=False, capture_output=True, text=True)
        if done.returncode != 0:
            sys.exit(
                f"bench.py: {self.system.name}: {' '.join(command)}: {done.stderr or done.stdout}"
            )
        return done.stdout

    def bootstrap(self) -> str:
        return ",".join(
            f"127.0.0.1:{broker.port}" for broker in self.brokers if broker.process.poll() is None
        )

    def measure(self, *words: str) -> Figures:
        """Runs one workload of `quokka bench`."""
        pids = ",".join(
            str(broker.process.pid) for broker in self.brokers if broker.process.poll() is None
        )
        servers = [] if "--bootstrap-server" in words else ["--bootstrap-server", self.bootstrap()]
        figures = json.loads(self.tool("bench", "--json", "--broker-pids", pids, *servers, *words))
        return {key: value for key, value in figures.items() if isinstance(value, float | int)}

    def create_topic(self, partitions: int, replicas: int) -> None:
        # Apache Kafka may exceed the client's timeout. The caller then waits for the leaders.
        words = [
            "--create",
            "--topic",
            "bench",
            "--partitions",
            str(partitions),
            "--replication-factor",
            str(replicas),
        ]
        subprocess.run(
            [str(TOOLS), "kafka-topics", "--bootstrap-server", self.bootstrap(), *words],
            check=False,
            capture_output=True,
        )

    def wait_for_leaders(self, partitions: int) -> float:
        """Returns the time.time() at which all partitions had responsive leaders."""
        return self.measure(
            "--workloads", "leaders", "--topic", "bench", "--partitions", str(partitions)
        )["finished_at"]

    def close(self) -> None:
        for broker in self.brokers:
            broker.end(signal.SIGKILL)
        # Some disks take minutes to remove ten thousand directories, so that is postponed until
        # everything is measured. Only the disk space of the records is needed now.
        for file in self.home.glob("*/data/*/*.log"):
            if file.stat().st_size > 1 << 20:
                file.unlink()
        REMOVED.mkdir(exist_ok=True)
        if self.home.exists():
            self.home.rename(REMOVED / self.home.name)

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()


def processor_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def machine_seconds() -> float:
    """Returns the CPU time that all processes on the machine have used."""
    return sum(map(int, Path("/proc/stat").read_text().split()[1:4])) / os.sysconf("SC_CLK_TCK")


def own_megabytes(pid: int) -> float:
    """Returns the memory of a process, excluding file-backed pages."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return int(next(line for line in lines if line.startswith("RssAnon:")).split()[1]) / 1024


def many_partitions(cluster: Cluster, options: argparse.Namespace) -> Figures:
    broker, seconds = cluster.brokers[0], options.seconds
    began = time.time()
    cluster.create_topic(options.partitions, 1)
    created = cluster.wait_for_leaders(options.partitions) - began
    time.sleep(SETTLE_SECONDS)
    before = processor_seconds(broker.process.pid)
    time.sleep(2 * seconds)
    idle = (processor_seconds(broker.process.pid) - before) / (2 * seconds)
    memory = own_megabytes(broker.process.pid)
    broker.end(signal.SIGTERM)
    began = time.time()
    broker.start()
    return {
        "create": created,
        "idle": 100 * idle,
        "memory": memory,
        "start": cluster.wait_for_leaders(options.partitions) - began,
    }


def recovery(cluster: Cluster, _: argparse.Namespace) -> Figures:
    broker = cluster.brokers[0]
    cluster.create_topic(6, 1)
    cluster.wait_for_leaders(6)
    cluster.measure(
        "--workloads",
        "produce-1kib",
        "--topic",
        "bench",
        "--megabytes",
        str(UNFLUSHED_MEGABYTES),
        "--seconds",
        "600",
    )
    broker.end(signal.SIGKILL)
    # Apache Kafka does not start while its old registration exists.
    wait_until(lambda: not cluster.ids(), "the end of a killed broker's session")
    began = time.time()
    broker.start()
    return {"recovery": cluster.wait_for_leaders(6) - began}


def fail_over(cluster: Cluster, options: argparse.Namespace) -> Figures:
    cluster.create_topic(options.partitions, 2)
    cluster.wait_for_leaders(options.partitions)
    sessions = cluster.zookeeper.registered(cluster.path)
    controller = next(
        number for number in (1, 2) if sessions[f"/brokers/ids/{number}"] == sessions["/controller"]
    )
    cluster.brokers[controller - 1].end(signal.SIGKILL)
    wait_until(
        lambda: controller not in cluster.ids(), "the end of the controller's session", 0.002
    )
    began = time.time()
    return {"fail-over": cluster.wait_for_leaders(options.partitions) - began}


def foreign_seconds(ours: list[Server]) -> float:
    """Returns the CPU time of processes that are unrelated to the benchmark."""
    clients = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (
        machine_seconds()
        - clients.ru_utime
        - clients.ru_stime
        - sum(processor_seconds(server.process.pid) for server in ours)
    )


@dataclass(frozen=True)
class Figure:
    key: str
    label: str
    digits: int = 1
    more_is_better: bool = False
    scale: float = 1


@dataclass(frozen=True)
class Workload:
    """Either arguments for `quokka bench`, or a function that runs a more complex scenario on a
    fresh cluster for each measurement.
    """

    name: str
    title: str
    figures: tuple[Figure, ...]
    words: tuple[str, ...] = ()
    measure: Callable[[Cluster, argparse.Namespace], Figures] | None = None
    brokers: int = 1
    is_tls: bool = False


RECORDS = Figure("records_per_second", "million records/s", 2, True, 1e-6)
MEGABYTES = Figure("megabytes_per_second", "MB/s", 0, True)
PER_GIGABYTE = Figure("processor_seconds_per_gigabyte", "CPU s/GB", 2)
P50, P99, P999 = (
    Figure("p50_ms", "p50 ms", 2),
    Figure("p99_ms", "p99 ms", 2),
    Figure("p999_ms", "p99.9 ms", 1),
)
SINGLE = (
    Figure("requests_per_second", "thousand requests/s", 1, True, 1e-3),
    Figure("processor_microseconds_per_request", "CPU µs/request"),
    P99,
)
CONNECTIONS = Figure("requests_per_second", "thousand connections/s", 1, True, 1e-3)
SETTLED = Figure("seconds", "ms until all members have partitions", 0, scale=1e3)
WORKLOADS = (
    Workload("produce-100b", "100-byte records in batches of 16 KiB", (RECORDS, PER_GIGABYTE, P99)),
    Workload("produce-1kib", "1 KiB records in batches of 64 KiB", (MEGABYTES, PER_GIGABYTE, P99)),
    Workload("produce-single", "one record in each request, 100 connections", SINGLE),
    Workload(
        "produce-replicated",
        "the first with three replicas and acks=all",
        (RECORDS, PER_GIGABYTE, P99),
        brokers=3,
    ),
    Workload("end-to-end", "from producer to consumer at 10,000 records/s", (P50, P99, P999)),
    Workload(
        "end-to-end-replicated",
        "the same at 5,000 records/s, three replicas, acks=all",
        (P50, P99, P999),
        brokers=3,
    ),
    Workload("catch-up-1", "reads from the page cache, 1 connection", (MEGABYTES, PER_GIGABYTE)),
    Workload("catch-up-2", "reads from the page cache, 2 connections", (MEGABYTES, PER_GIGABYTE)),
    Workload("cold-read", "reads from the disk, 2 connections", (MEGABYTES, PER_GIGABYTE)),
    Workload("connections", "10,000 connections, each with one request", (CONNECTIONS, P99)),
    Workload("group", "a group of 100 members with as many partitions", (SETTLED,)),
    Workload("groups", "100 groups of 10 members", (SETTLED,)),
    Workload(
        "produce-tls",
        "writes over TLS",
        (MEGABYTES, PER_GIGABYTE, P99),
        ("--workloads", "produce"),
        is_tls=True,
    ),
    Workload(
        "fetch-tls",
        "reads over TLS",
        (MEGABYTES, PER_GIGABYTE),
        ("--workloads", "fetch"),
        is_tls=True,
    ),
    Workload(
        "partitions",
        "{partitions:,} partitions on one broker",
        (
            Figure("create", "s until created and led", 2),
            Figure("idle", "% of a processor when idle", 2),
            Figure("memory", "MiB of memory", 0),
            Figure("start", "s from a start until all are led", 2),
        ),
        measure=many_partitions,
    ),
    Workload(
        "recovery",
        "start after kill -9 with 2 GiB just written",
        (Figure("recovery", "s until all are led", 2),),
        measure=recovery,
    ),
    Workload(
        "fail-over",
        "kill -9 of the controller, {partitions:,} partitions with 2 replicas",
        (Figure("fail-over", "s from the end of its session until all are led", 2),),
        measure=fail_over,
        brokers=2,
    ),
)


@dataclass
class Results:
    """The results by workload and system, with one set of figures for each round."""

    systems: list[str]
    partitions: int
    rounds: dict[str, dict[str, list[Figures]]] = field(default_factory=dict)
    # The share of CPU time that other programs used during each measurement.
    foreign_shares: list[float] = field(default_factory=list)

    def values(self, workload: Workload, figure: Figure, system: str) -> list[float]:
        return [round[figure.key] * figure.scale for round in self.rounds[workload.name][system]]

    def ratios(self, workload: Workload, figure: Figure) -> list[float]:
        ours, theirs = (self.values(workload, figure, system) for system in self.systems)
        pairs = [
            (one, other) if figure.more_is_better else (other, one)
            for one, other in zip(ours, theirs, strict=True)
        ]
        return [above / below if below else float("inf") for above, below in pairs]

    def of_all_systems(self) -> "Results":
        """Omits the rounds that lack a system because the run ended early."""
        rounds = {}
        for name, measured in self.rounds.items():
            if whole := min(len(measured.get(system, [])) for system in self.systems):
                rounds[name] = {system: measured[system][:whole] for system in self.systems}
        return Results(self.systems, self.partitions, rounds, self.foreign_shares)

    def title(self, workload: Workload) -> str:
        return workload.title.format(partitions=self.partitions)

    def rows(self) -> list[tuple[Workload, Figure]]:
        return [
            (workload, figure)
            for workload in WORKLOADS
            if workload.name in self.rounds
            for figure in workload.figures
        ]


def shown(values: list[float], digits: int) -> str:
    return (
        f"{statistics.median(values):.{digits}f} "
        f"({min(values):.{digits}f}-{max(values):.{digits}f})"
    )


def table(results: Results) -> str:
    has_ratio = len(results.systems) == 2
    header = ["workload", "figure", *results.systems, *(["ratio"] if has_ratio else [])]
    lines = [f"| {' | '.join(header)} |", "|" + "---|" * len(header)]
    for workload, figure in results.rows():
        cells = [
            shown(results.values(workload, figure, system), figure.digits)
            for system in results.systems
        ]
        if has_ratio:
            cells.append(shown(results.ratios(workload, figure), 1))
        title = (
            f"`{workload.name}`: {results.title(workload)}" if figure == workload.figures[0] else ""
        )
        lines.append(f"| {title} | {figure.label} | {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"


def plot(results: Results) -> str:
    """Draws a bar for each figure and system, scaled to the largest value in its row."""
    colours = ("#2f6f9f", "#c9973f")
    parts, y = [], 40
    for system, colour, x in zip(results.systems, colours, (520, 620), strict=False):
        parts.append(
            f'<rect x="{x}" y="10" width="12" height="12" fill="{colour}"/><text x="{x + 18}" '
            f'y="20">{html.escape(system)}</text>'
        )
    for workload, figure in results.rows():
        if figure == workload.figures[0]:
            parts.append(
                f'<text x="10" y="{y + 12}" '
                f'font-weight="bold">{html.escape(results.title(workload))}</text>'
            )
            y += 20
        medians = [
            statistics.median(results.values(workload, figure, system))
            for system in results.systems
        ]
        parts.append(
            f'<text x="510" y="{y + 12}" text-anchor="end">{html.escape(figure.label)}</text>'
        )
        for median, colour in zip(medians, colours, strict=False):
            width = 1 + 300 * median / (max(medians) or 1)
            parts.append(f'<rect x="520" y="{y}" width="{width:.0f}" height="14" fill="{colour}"/>')
            parts.append(
                f'<text x="{526 + width:.0f}" y="{y + 12}">{median:.{figure.digits}f}</text>'
            )
            y += 16
        y += 6
    style = "font-family:sans-serif;font-size:12px;background:white"
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="900" height="{y + 10}" style="{style}">\n'
        + "\n".join(parts)
        + "\n</svg>\n"
    )


def conditions(options: argparse.Namespace) -> dict[str, str]:
    """Describes the setup, so that a reader can judge and reproduce the figures."""
    processor = next(
        (
            line.split(":")[1].strip()
            for line in Path("/proc/cpuinfo").read_text().splitlines()
            if line.startswith("model name")
        ),
        "",
    )
    commit = subprocess.run(
        ["git", "describe", "--always", "--dirty", "--exclude=*"],
        cwd=TREE,
        check=False,
        capture_output=True,
        text=True,
    ).stdout.strip()
    kafka = "KAFKA_DIR=... " if options.kafka else ""
    chosen = f" --workloads {options.workloads}" if options.workloads else ""
    return {
        "machine": f"{os.cpu_count()} processors ({processor or platform.machine()}), Linux "
        f"{platform.release()}, "
        "TCP congestion control "
        f"{Path('/proc/sys/net/ipv4/tcp_congestion_control').read_text().strip()}",
        "commit": commit or "unknown",
        "command": f"{kafka}scripts/bench.py --seconds {options.seconds} --rounds "
        f"{options.rounds} --partitions {options.partitions} "
        f"--warm-up {options.warm_up}{chosen}",
        "date": time.strftime("%Y-%m-%d"),
    }


class Bench:
    def __init__(
        self,
        options: argparse.Namespace,
        directory: Path,
        zookeeper: Zookeeper,
        systems: list[System],
    ) -> None:
        self.options, self.directory, self.zookeeper, self.systems = (
            options,
            directory,
            zookeeper,
            systems,
        )
        self.results = Results([system.name for system in systems], options.partitions)

    def cluster(self, system: System, brokers: int) -> Cluster:
        return Cluster(system, brokers, self.zookeeper, self.directory)

    def note(self, workload: Workload, system: str, figures: Figures) -> None:
        self.results.rounds.setdefault(workload.name, {}).setdefault(system, []).append(figures)

    def by_turns(self, workload: Workload, number: int) -> list[System]:
        print(
            f"{time.strftime('%H:%M:%S')} {workload.name}: round {number} of {self.options.rounds}",
            file=sys.stderr,
        )
        return self.systems if number % 2 else self.systems[::-1]

    def run(self, workloads: list[Workload]) -> None:
        for brokers in sorted({workload.brokers for workload in workloads if not workload.measure}):
            self.run_together(
                [
                    workload
                    for workload in workloads
                    if workload.brokers == brokers and not workload.measure
                ],
                brokers,
            )
        for workload in workloads:
            for number in range(1, self.options.rounds + 1) if workload.measure else ():
                for system in self.by_turns(workload, number):
                    with self.cluster(system, workload.brokers) as cluster:
                        assert workload.measure
                        self.note(workload, system.name, workload.measure(cluster, self.options))

    def run_together(self, workloads: list[Workload], brokers: int) -> None:
        """Runs the workloads that leave a cluster unchanged."""
        clusters: dict[str, Cluster] = {}
        try:
            for system in self.systems:
                clusters[system.name] = self.cluster(system, brokers)
            for workload in workloads:
                ours = [
                    self.zookeeper,
                    *(broker for cluster in clusters.values() for broker in cluster.brokers),
                ]
                for system in self.systems:
                    if system.warms_up and self.options.warm_up > 0:
                        print(
                            f"{time.strftime('%H:%M:%S')} {workload.name}: warming "
                            f"{system.name} up",
                            file=sys.stderr,
                        )
                        self.measure(
                            workload,
                            clusters[system.name],
                            self.options.warm_up,
                            "--megabytes",
                            str(WARM_UP_MEGABYTES_MAX),
                        )
                for number in range(1, self.options.rounds + 1):
                    for system in self.by_turns(workload, number):
                        began, foreign = time.monotonic(), foreign_seconds(ours)
                        self.note(
                            workload,
                            system.name,
                            self.measure(workload, clusters[system.name], self.options.seconds),
                        )
                        share = (
                            (foreign_seconds(ours) - foreign)
                            / (time.monotonic() - began)
                            / (os.cpu_count() or 1)
                        )
                        self.results.foreign_shares.append(share)
        finally:
            for cluster in clusters.values():
                cluster.close()

    def measure(self, workload: Workload, cluster: Cluster, seconds: int, *more: str) -> Figures:
        words = [
            *(workload.words or ("--workloads", workload.name)),
            "--seconds",
            str(seconds),
            *more,
        ]
        if workload.name == "cold-read":
            words += [
                "--log-dirs",
                ",".join(
                    str(cluster.home / str(number) / "data")
                    for number in range(1, workload.brokers + 1)
                ),
            ]
        if workload.is_tls:
            words += [
                "--bootstrap-server",
                f"127.0.0.1:{cluster.tls_port}",
                "--command-config",
                str(self.directory / "client.properties"),
            ]
        return cluster.measure(*words)


def write_results(
    results: Results, options: argparse.Namespace, directory: Path, has_ended_early: bool
) -> None:
    about = conditions(options)
    if has_ended_early:
        about["not complete"] = "the run ended early, so workloads or rounds are missing"
    if shares := results.foreign_shares:
        about["other programs"] = (
            f"had {100 * statistics.median(shares):.0f} % of the processors meanwhile, "
            f"{100 * max(shares):.0f} % at most"
        )
    compared = results.of_all_systems()
    text = (
        table(compared)
        + "\n"
        + "".join(f"- {key.capitalize()}: {value}\n" for key, value in about.items())
    )
    (directory / "results.md").write_text(text)
    (directory / "results.json").write_text(
        json.dumps({**about, "rounds": results.rounds}, indent=1) + "\n"
    )
    (directory / "results.svg").write_text(plot(compared))
    print(text)


def parse_options() -> argparse.Namespace:
    description, details = (__doc__ or "").split("\n\n", 1)
    parser = argparse.ArgumentParser(description=description, epilog=details)
    names = [workload.name for workload in WORKLOADS]
    parser.add_argument(
        "--workloads", default="", help=f"with commas; all without this: {', '.join(names)}"
    )
    parser.add_argument("--seconds", type=int, default=5, help="how long each workload takes (5)")
    parser.add_argument(
        "--rounds", type=int, default=3, help="how often everything is measured (3)"
    )
    parser.add_argument(
        "--partitions",
        type=int,
        default=10000,
        help="how many the workloads partitions and fail-over have (10000)",
    )
    parser.add_argument(
        "--warm-up",
        type=int,
        default=20,
        help="how many seconds Apache Kafka runs each workload before it is measured (20)",
    )
    parser.add_argument(
        "--kafka",
        type=Path,
        default=os.environ.get("KAFKA_DIR") or None,
        help="where Apache Kafka is installed, with bin/ and libs/",
    )
    options = parser.parse_args()
    if not BROKER.exists() or not TOOLS.exists():
        parser.error(f"{BROKER} and {TOOLS} are not there: build them with 'make'")
    for name in filter(None, options.workloads.split(",")):
        if name not in names:
            parser.error(f"--workloads: '{name}' is none; there are {', '.join(names)}")
    if min(options.seconds, options.rounds, options.partitions) < 1 or options.warm_up < 0:
        parser.error(
            "--seconds, --rounds and --partitions must be at least 1, --warm-up at least 0"
        )
    if options.kafka and not (options.kafka / "bin/kafka-server-start.sh").exists():
        parser.error(f"--kafka {options.kafka}: bin/kafka-server-start.sh is not there")
    return options


def main() -> None:
    options = parse_options()
    signal.signal(
        signal.SIGTERM, lambda *_: sys.exit("bench.py: terminated")
    )  # so that the servers are stopped too
    directory = TREE / "build/bench"
    directory.mkdir(parents=True, exist_ok=True)
    for left in directory.iterdir():
        if left.is_dir():
            shutil.rmtree(left, ignore_errors=True)
        elif not left.name.startswith("results."):  # results stay until they are replaced
            left.unlink()
    subprocess.run(
        [TREE / "scripts/make-certificates.sh", "--dir", directory / "certificates", "127.0.0.1"],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    (directory / "client.properties").write_text(
        "security.protocol=SSL\nssl.truststore.type=PEM\n"
        f"ssl.truststore.location={directory}/certificates/authority.pem\n"
    )
    systems = [System("Quokka", [str(BROKER)], False)]
    if options.kafka:
        systems.append(
            System("Kafka", [str(options.kafka.resolve() / "bin/kafka-server-start.sh")], True)
        )
    chosen = (
        options.workloads.split(",")
        if options.workloads
        else [workload.name for workload in WORKLOADS]
    )
    zookeeper = Zookeeper(directory)
    bench = Bench(options, directory, zookeeper, systems)
    has_ended_early = True
    try:
        bench.run([workload for workload in WORKLOADS if workload.name in chosen])
        has_ended_early = False
    except KeyboardInterrupt:
        sys.exit("bench.py: interrupted")
    finally:
        if bench.results.rounds:
            write_results(bench.results, options, directory, has_ended_early)
        zookeeper.end(signal.SIGTERM)
        subprocess.Popen(["nice", "rm", "-rf", str(REMOVED)], start_new_session=True)


if __name__ == "__main__":
    main()
