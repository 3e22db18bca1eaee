"""Starts the clusters, warms them up, and measures them by turns."""

import argparse
import contextlib
import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from .cluster import Cluster, Layout
from .links import LinkJob
from .loads import Job
from .machine import compiler_seconds, foreign_seconds
from .results import Results, Row
from .rules import Figures, WarmUpStep, is_sustained, is_warm
from .servers import BenchError, Zookeeper, say
from .systems import BASELINE, QUOKKA, System
from .workloads import Workload

WARM_UP_STEP_SECONDS = 2
LONG_WARM_UP_FACTOR = 4
RATE_HALVINGS_MAX = 3


def shared_layout(workload: Workload, system: System) -> Layout:
    configs = workload.quokka_configs if system.name == QUOKKA else ""
    return Layout(workload.brokers, configs, is_pausable=True)


class Runner:
    """Owns the clusters. A shared cluster lives from its first workload to its last, so that Kafka
    stays warm, and is paused whenever it is not its turn. The owner calls close() in any case.
    """

    def __init__(
        self,
        options: argparse.Namespace,
        directory: Path,
        zookeeper: Zookeeper,
        systems: list[System],
        mirror_maker: System | None,
    ) -> None:
        self.mirror_maker = mirror_maker
        self.options, self.directory = options, directory
        self.zookeeper, self.systems = zookeeper, systems
        self.results = Results(
            [system.name for system in systems if system.is_kafka],
            any(system.name == BASELINE for system in systems),
            options.partitions,
        )
        self._clusters: dict[tuple[System, Layout], Cluster] = {}

    def run(self, workloads: list[Workload], after_each: Callable[[], None]) -> None:
        for number, workload in enumerate(workloads, 1):
            row = Row(workload, workload.rate)
            self.results.rows.append(row)
            if workload.scenario:
                self._run_scenario(row)
            elif workload.link:
                self._run_link(row)
            else:
                self._warm_up_all(row)
                self._run_load(row)
                self._clean_up(row, [later for later in workloads[number:] if later.load])
            after_each()

    def close(self) -> None:
        while self._clusters:
            self._clusters.popitem()[1].close()

    def _new_cluster(self, system: System, layout: Layout) -> Cluster:
        return Cluster(system, layout, self.zookeeper, self.directory, self.options.programs)

    def _systems_of(self, row: Row) -> list[System]:
        if row.workload.store:
            return [system for system in self.systems if system.name == QUOKKA]
        needs_them = row.workload.uses_share_groups
        return [system for system in self.systems if system.has_share_groups or not needs_them]

    def _turns(self, row: Row, rounds: int) -> Iterator[tuple[int, System]]:
        systems = self._systems_of(row)
        for number in range(1, rounds + 1):
            say(f"{row.workload.name}: round {number} of {rounds}")
            for system in systems if number % 2 else systems[::-1]:
                if system.name not in row.failures:
                    yield number, system

    @contextlib.contextmanager
    def _recording_failure(self, row: Row, system: System) -> Iterator[None]:
        """A failure costs one system its figures in one row, and the run goes on."""
        try:
            yield
        except BenchError as error:
            say(f"{row.workload.name}: {system.name} failed: {error}")
            row.failures[system.name] = str(error)
            if cluster := self._clusters.pop((system, shared_layout(row.workload, system)), None):
                cluster.close()

    def _run_scenario(self, row: Row) -> None:
        assert row.workload.scenario
        layout = Layout(
            row.workload.brokers, has_default_timeouts=row.workload.has_default_timeouts
        )
        for number, system in self._turns(row, self.options.rounds):
            if system.is_kafka and number > 1:  # one round takes it up to several minutes
                continue
            cluster = self._new_cluster(system, layout)
            with self._recording_failure(row, system), contextlib.closing(cluster):
                os.sync()
                cluster.start()
                figures = row.workload.scenario(
                    cluster, self.options.partitions, self.options.seconds
                )
                row.rounds.setdefault(system.name, []).append(figures)

    def _run_link(self, row: Row) -> None:
        assert row.workload.link
        quokka = next(system for system in self.systems if system.name == QUOKKA)
        job = LinkJob(
            lambda layout: self._new_cluster(quokka, layout),
            self.mirror_maker,
            self.options,
            row.rate,
        )
        say(f"{row.workload.name}: starting")
        with self._recording_failure(row, quokka):
            row.workload.link(job)
        row.rounds, row.warm_up_seconds = job.rounds, job.warm_up_seconds
        row.still_warming = job.still_warming
        row.failures |= job.failures
        self.results.foreign_shares += job.foreign_shares

    @contextlib.contextmanager
    def _turn_of(self, workload: Workload, system: System) -> Iterator[Cluster]:
        """Starts or resumes the system's cluster, with the workload's topic."""
        layout = shared_layout(workload, system)
        cluster = self._clusters.get((system, layout))
        if cluster is None:
            cluster = self._new_cluster(system, layout)
            self._clusters[system, layout] = cluster
            cluster.start()
        with cluster.resumed():
            if workload.topic and workload.topic not in cluster.topics:
                cluster.create_topic(workload.topic)
            yield cluster

    def _warm_up_all(self, row: Row) -> None:
        """Also halves the row's rate until every system sustains it."""
        for system in self._systems_of(row):
            say(f"{row.workload.name}: warming up {system.name}")
            with self._recording_failure(row, system), self._turn_of(row.workload, system) as one:
                figures = self._warm_up(row, one)
                # A single stall of the machine must not lower the rate, so it gets a second try.
                if figures and not is_sustained(figures, row.rate):
                    figures = self._step(row, one)
                while figures and not is_sustained(figures, row.rate):
                    if row.rate <= row.workload.rate >> RATE_HALVINGS_MAX:
                        break
                    row.rate //= 2
                    row.fell_behind = system.name
                    say(f"{row.workload.name}: {system.name} fell behind; trying {row.rate:,}/s")
                    figures = self._step(row, one)

    def _step(self, row: Row, cluster: Cluster) -> Figures:
        assert row.workload.load
        seconds = WARM_UP_STEP_SECONDS if cluster.system.is_kafka else 1
        return row.workload.load(Job(cluster, row.workload.topic, seconds, row.rate, 0, True))

    def _warm_up(self, row: Row, cluster: Cluster) -> Figures | None:
        """Returns the figures of the last step, or None with --warm-up 0."""
        if self.options.warm_up == 0:
            return None
        if not cluster.system.is_kafka:
            # Quokka needs no warm-up, but the first records of a topic or group create files.
            return self._step(row, cluster)
        steps: list[WarmUpStep] = []
        first_began = time.monotonic()
        is_new, cluster.has_run = not cluster.has_run, True
        while not is_warm(steps, row.rate):
            began, compiled = time.monotonic(), compiler_seconds(cluster.pids())
            # A new cluster also warms up the code that all later workloads share. A broker that is
            # behind may yet reach the rate, which is better than a lower rate for all.
            is_behind = bool(steps) and not is_sustained(steps[-1].figures, row.rate)
            factor = LONG_WARM_UP_FACTOR if is_new or is_behind else 1
            if began - first_began >= factor * self.options.warm_up:
                row.still_warming.append(cluster.system.name)
                break
            figures = self._step(row, cluster)
            compiled = compiler_seconds(cluster.pids()) - compiled
            steps.append(WarmUpStep(figures, compiled / (time.monotonic() - began)))
        row.warm_up_seconds[cluster.system.name] = round(time.monotonic() - first_began, 1)
        return steps[-1].figures

    def _run_load(self, row: Row) -> None:
        workload = row.workload
        assert workload.load
        rounds = 1 if workload.single_round_seconds else self.options.rounds
        seconds = max(self.options.seconds, workload.single_round_seconds)
        gigabytes = self.options.read_gigabytes / rounds
        for _, system in self._turns(row, rounds):
            with self._recording_failure(row, system), self._turn_of(workload, system) as cluster:
                servers = [self.zookeeper, *cluster.servers()]
                ours = [server.process.pid for server in servers if server.is_alive()]
                began, foreign = time.monotonic(), foreign_seconds(ours)
                figures = workload.load(Job(cluster, workload.topic, seconds, row.rate, gigabytes))
                for server in servers:
                    server.require_alive()
                row.rounds.setdefault(system.name, []).append(figures)
                available = (time.monotonic() - began) * (os.cpu_count() or 1)
                # The machine's total omits time in interrupts, so the difference can be negative.
                foreign = max(0.0, foreign_seconds(ours) - foreign)
                self.results.foreign_shares.append(foreign / available)

    def _clean_up(self, row: Row, later: list[Workload]) -> None:
        """Closes the clusters that no later workload uses, and deletes topics that would disturb.

        A filled topic takes disk space, and followers keep fetching a replicated one. Other topics
        stay, because their deletion takes long and they cost almost nothing.
        """
        topic = row.workload.topic
        disturbs = topic and (topic.megabytes or topic.replicas > 1)
        for (system, layout), cluster in list(self._clusters.items()):
            users = [each for each in later if shared_layout(each, system) == layout]
            if not users:
                self._clusters.pop((system, layout)).close()
            elif topic and disturbs and topic in cluster.topics and topic != users[0].topic:
                with self._recording_failure(row, system), cluster.resumed():
                    cluster.delete_topic(topic)
