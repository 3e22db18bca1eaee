"""Tests exactly-once delivery with real clients. real-clients.sh runs it.

Transaction N of a scenario writes the record N to each partition, and sends the group offset N.
"""

import argparse
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from itertools import product
from pathlib import Path

from brokers import PATIENCE_S, Brokers, wait_until
from confluent_kafka import OFFSET_BEGINNING, OFFSET_INVALID, Consumer, KafkaError, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec
from driver import Driver, driver_commands
from proxy import Hold, Proxy, Stall

REQUEST_TIMEOUT_MS = 3000
FAILOVER_REQUEST_TIMEOUT_MS = 15000
HELD_APIS = {
    "InitProducerId": 22,
    "AddPartitionsToTxn": 24,
    "AddOffsetsToTxn": 25,
    "TxnOffsetCommit": 28,
    "Produce": 0,
    "EndTxn": 26,
}
SINGLE_BROKER_CONFIG = {
    "default.replication.factor": 1,
    "offsets.topic.num.partitions": 3,
    "offsets.topic.replication.factor": 1,
    "transaction.state.log.num.partitions": 3,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
}
TWO_BROKER_CONFIG = SINGLE_BROKER_CONFIG | {"transaction.state.log.num.partitions": 1}
FAILOVER_CONFIG = {"min.insync.replicas": 2, "quokka.failover.silence.ms": 3000}


class Setup:
    """A cluster and a driver, which `stack` stops. Up to two brokers stand behind proxies."""

    def __init__(self, stack: ExitStack, brokers: Brokers, command: list[str]) -> None:
        self.brokers = brokers
        self.bootstrap, timeout_ms = f"127.0.0.1:{brokers.ports[1]}", FAILOVER_REQUEST_TIMEOUT_MS
        if len(brokers.ports) < 3:
            self.proxies = {broker: Proxy(port) for broker, port in brokers.ports.items()}
            for broker, proxy in self.proxies.items():
                brokers.overrides[broker] = {"advertised.listeners": f"PLAINTEXT://{proxy.address}"}
            self.proxy = self.proxies[1]
            self.bootstrap, timeout_ms = self.proxy.address, REQUEST_TIMEOUT_MS
        stack.callback(brokers.stop)
        brokers.start()
        command = [*command, self.bootstrap, str(timeout_ms)]
        self.driver = Driver(command, brokers.directory / "driver.log")
        stack.callback(self.driver.close)
        self.config = {"bootstrap.servers": self.bootstrap, "log_level": 0}
        self.admin = AdminClient(self.config)
        # An admin client has no close(), and reconnects as long as it exists.
        stack.callback(delattr, self, "admin")


class Scenario:
    """A topic with its producer and its group, and the records that should be committed."""

    def __init__(self, setup: Setup, name: str, replicas: list[list[int]]) -> None:
        self.setup, self.name, self.partitions = setup, name, range(len(replicas))
        self.producer = f"{name}/1"
        self.committed: list[int] = []
        topic = NewTopic(name, len(replicas), replica_assignment=replicas)
        setup.admin.create_topics([topic])[name].result(PATIENCE_S)

    def run(self, commands: str, number: int = 0) -> None:
        self.setup.driver.run(self.producer, commands, number)

    def expect_error(self, command: str, number: int, pattern: str) -> None:
        response = self.setup.driver.attempt(self.producer, command, number)
        assert re.search(pattern, response), f"`{command} {number}` returns: {response}"

    def start(self) -> None:
        # This waits for the group coordinator to load, which KafkaJS does not do.
        self.check_offset()
        self.run("init")

    def end(self, outcome: str, number: int) -> None:
        self.run(outcome, number)
        if outcome == "commit":
            self.committed.append(number)
        self.check_records()
        self.check_offset()

    def check_offset(self) -> None:
        with self.consumer() as consumer:
            # With read_committed, this waits until no offset is pending.
            [stored] = consumer.committed([TopicPartition(self.name, 0)], PATIENCE_S)
        assert not stored.error, stored.error
        expected = max(self.committed, default=OFFSET_INVALID)
        assert stored.offset == expected, f"The group's offset is {stored.offset}, not {expected}"

    def transact(self, outcome: str, number: int) -> None:
        self.run("begin send offsets", number)
        self.end(outcome, number)

    def consumer(self) -> closing[Consumer]:
        config = {
            "group.id": self.name,
            "isolation.level": "read_committed",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            "fetch.wait.max.ms": 50,
        }
        return closing(Consumer(self.setup.config | config))

    def check_records(self) -> None:
        for index in self.partitions:
            with self.consumer() as consumer:
                seen = self.read(consumer, TopicPartition(self.name, index, OFFSET_BEGINNING))
            assert seen == self.committed, f"Partition {index} has {seen}, not {self.committed}"

    def read(self, consumer: Consumer, partition: TopicPartition) -> list[int]:
        """Reads up to the high watermark, so that a hanging transaction is a failure."""
        [latest] = self.setup.admin.list_offsets({partition: OffsetSpec.latest()}).values()
        end, seen = latest.result(PATIENCE_S).offset, []
        consumer.assign([partition])
        while (message := consumer.poll(PATIENCE_S)) is not None:
            if not message.error():
                seen.append(int(message.value()))
            elif message.error().code() != KafkaError._PARTITION_EOF:
                raise AssertionError(message.error())
            elif message.offset() >= end:
                return seen
        raise AssertionError(f"The last stable offset stays below {end}")


def test_late_request(scenario: Scenario, api: str, outcomes: list[str], closes: bool) -> None:
    """A request of the first transaction arrives during the second (KAFKA-17754)."""
    hold = scenario.setup.proxy.holds[scenario.name] = Hold(HELD_APIS[api])
    scenario.start()
    scenario.transact(outcomes[0], 1)
    scenario.run("begin send offsets", 2)
    hold.release(closes)
    scenario.end(outcomes[1], 2)
    scenario.transact("commit", 3)


def test_stalled_offsets(scenario: Scenario) -> None:
    """The offsets of an aborted transaction arrive in the next one, on the same connection."""
    scenario.start()
    scenario.run("begin send offsets", 1)
    stall = scenario.setup.proxy.stalls[scenario.name] = Stall(HELD_APIS["TxnOffsetCommit"])
    scenario.expect_error("offsets", 1, "timed out")
    scenario.end("abort", 1)
    stall.has_ended = True
    scenario.run("begin send", 2)
    scenario.expect_error("offsets", 2, "Closed connection|ECONNRESET")
    scenario.end("abort", 2)
    scenario.run("begin send offsets offsets", 3)
    scenario.end("commit", 3)


def test_epoch_bump(scenario: Scenario) -> None:
    """librdkafka bumps its epoch in an abort, so the next transaction does not even fail."""
    scenario.check_offset()
    scenario.run("init-keeping-connections begin send", 1)
    stall = scenario.setup.proxy.stalls[scenario.name] = Stall(HELD_APIS["TxnOffsetCommit"])
    scenario.expect_error("offsets-briefly", 1, "TIMED_OUT")
    # The call must be resumed until it has failed for good.
    scenario.expect_error("offsets", 1, "TIMED_OUT|_STATE")
    scenario.end("abort", 1)
    stall.has_ended = True
    scenario.transact("commit", 2)


def move_group_coordinators(setup: Setup, broker: int) -> None:
    def leaders() -> dict[int, int]:
        topic = setup.admin.list_topics(timeout=PATIENCE_S).topics["__consumer_offsets"]
        return {index: each.leader for index, each in topic.partitions.items()}

    moves = [
        {"topic": "__consumer_offsets", "partition": index, "replicas": [broker]}
        for index in leaders()
    ]
    plan = setup.brokers.directory / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": moves}))
    command = [setup.brokers.programs / "quokka-tools", "kafka-reassign-partitions", "--execute"]
    command += ["--bootstrap-server", setup.bootstrap, "--reassignment-json-file", plan]
    subprocess.run([*command, "--additional"], check=True, capture_output=True)
    wait_until(lambda: set(leaders().values()) == {broker}, "the coordinators to move")


def test_returning_coordinator(scenario: Scenario, deletes_group: bool) -> None:
    """Copies of committed offsets reach their coordinator in its next term, after a rewind."""
    scenario.check_offset()
    move_group_coordinators(scenario.setup, 1)
    proxy = scenario.setup.proxies[1]
    scenario.run("init-keeping-connections begin")
    stall = proxy.stalls[scenario.name] = Stall(HELD_APIS["TxnOffsetCommit"])
    with ThreadPoolExecutor(1) as pool:
        sent = pool.submit(scenario.run, "offsets commit", 100)
        wait_until(lambda: len(stall.requests) >= 2, "a repetition on the same connection")
        move_group_coordinators(scenario.setup, 2)
        sent.result()
    if deletes_group:
        scenario.committed = [100]
        scenario.check_offset()
        scenario.setup.admin.delete_consumer_groups([scenario.name])[scenario.name].result()
    scenario.run("begin offsets commit begin offsets", 5)
    move_group_coordinators(scenario.setup, 1)
    with scenario.consumer() as consumer:
        # This partition has no pending offset, so the call waits only for the coordinator to load.
        consumer.committed([TopicPartition(scenario.name, 1)], PATIENCE_S)
    del proxy.stalls[scenario.name]
    proxy.deliver(stall, slice(1))
    # The delay makes the second copy look like a retry after the client's backoff.
    time.sleep(0.5)
    proxy.deliver(stall, slice(1, None))
    scenario.run("commit")
    scenario.committed = [5]
    scenario.check_offset()


def test_two_old_connections(scenario: Scenario) -> None:
    """The abandoned connection and the current one are both older than the coordinator's term."""
    scenario.start()
    move_group_coordinators(scenario.setup, 1)
    scenario.transact("commit", 1)
    proxy = scenario.setup.proxies[1]
    hold = proxy.holds[scenario.name] = Hold(HELD_APIS["TxnOffsetCommit"])
    with ThreadPoolExecutor(1) as pool:
        sent = pool.submit(scenario.transact, "commit", 2)
        wait_until(lambda: hold.requests, "the first copy")
        stall = proxy.stalls[scenario.name] = Stall(HELD_APIS["TxnOffsetCommit"])
        wait_until(lambda: stall.requests, "the retry")
        for broker in (2, 1):
            move_group_coordinators(scenario.setup, broker)
        del proxy.stalls[scenario.name]
        proxy.deliver(stall)
        sent.result()
    scenario.run("begin send offsets", 3)
    hold.release(closes=False)
    scenario.end("commit", 3)


def test_moving_coordinator(scenario: Scenario) -> None:
    """These tests move all coordinators, so they cannot run at the same time."""
    test_returning_coordinator(scenario, False)
    test_returning_coordinator(Scenario(scenario.setup, f"{scenario.name}.1", [[1], [2]]), True)
    test_two_old_connections(Scenario(scenario.setup, f"{scenario.name}.2", [[1], [2]]))


def abort_stalled_send(scenario: Scenario, proxy: Proxy, api: str, number: int) -> Stall:
    proxy.stalls[scenario.name] = Stall(HELD_APIS[api])
    scenario.run("begin")
    scenario.expect_error("send", number, "timed out")
    scenario.end("abort", number)
    return proxy.stalls.pop(scenario.name)


def test_omitted_abort(scenario: Scenario, has_produced: bool) -> None:
    """KafkaJS sends no abort for transaction 3, so its late AddPartitionsToTxn joins transaction 4.

    That must not admit the late batch of transaction 2.
    """
    scenario.check_offset()
    scenario.run("init-one-retry begin abort")
    if has_produced:
        scenario.transact("commit", 1)
    setup = scenario.setup
    state = setup.admin.list_topics(timeout=PATIENCE_S).topics["__transaction_state"]
    coordinator = setup.proxies[state.partitions[0].leader]
    leader = next(proxy for proxy in setup.proxies.values() if proxy is not coordinator)
    batches = abort_stalled_send(scenario, leader, "Produce", 2)
    additions = abort_stalled_send(scenario, coordinator, "AddPartitionsToTxn", 3)
    coordinator.deliver(additions)
    leader.deliver(batches)
    # Transaction 4 has no records, because their sequence numbers would reveal the late batch.
    scenario.run("begin offsets commit", 4)
    scenario.check_records()
    if not has_produced:
        # The leader did not know the connection at the abort, so it has not closed it.
        scenario.run("begin")
        scenario.expect_error("send", 5, "invalid state")
        scenario.run("abort")
    scenario.transact("commit", 5)


def test_no_retry_after_abort(scenario: Scenario) -> None:
    """KafkaJS can omit records when it retries a send, so an abort must not cause a retry."""
    scenario.start()
    for number in range(1, 40, 2):
        scenario.run("begin send-once offsets abort begin send-once offsets abort", number)
        scenario.run("begin send-once commit", number + 1)
        scenario.committed.append(number + 1)
    scenario.check_records()


def test_reused_sequence(scenario: Scenario) -> None:
    """Record 2 is stored after its timeout, and record 3 gets the same sequence number."""
    scenario.run("idempotent send", 1)
    stall = scenario.setup.proxy.stalls[scenario.name] = Stall(HELD_APIS["Produce"])
    scenario.expect_error("send", 2, "timed out")
    stall.has_ended = True
    scenario.expect_error("send", 3, "out of order")
    scenario.run("send", 2)
    scenario.run("send", 3)
    scenario.committed = [1, 2, 3]
    scenario.check_records()


def test_offsets_after_abort(scenario: Scenario) -> None:
    """A lost connection fails at most the first transaction after an abort."""
    scenario.start()
    scenario.transact("abort", 1)
    scenario.run("begin send offsets", 2)
    scenario.setup.proxy.holds[scenario.name] = Hold(HELD_APIS["TxnOffsetCommit"])
    response = scenario.setup.driver.attempt(scenario.producer, "offsets", 2)
    assert response == "ok" or "ILLEGAL_GENERATION" in response, response
    scenario.end("commit" if response == "ok" else "abort", 2)
    scenario.transact("commit", 3)


def test_outcomes(scenario: Scenario) -> None:
    scenario.start()
    for number, outcome in enumerate(["abort", "commit", "commit", "abort", "abort"], 1):
        scenario.transact(outcome, number)
    # Without a check in between, the next transaction begins while the markers are in flight.
    scenario.run("begin send abort", 6)
    scenario.run("begin send commit", 7)
    scenario.committed.append(7)
    scenario.run("begin send offsets offsets", 8)
    scenario.end("commit", 8)


def test_fencing(scenario: Scenario) -> None:
    scenario.start()
    scenario.transact("commit", 1)
    scenario.run("begin send offsets", 2)
    fenced, scenario.producer = scenario.producer, f"{scenario.name}/2"
    scenario.run("init begin send offsets", 3)
    response = scenario.setup.driver.attempt(fenced, "commit")
    assert re.search("(?i)fence|epoch", response), f"The fenced commit returns: {response}"
    scenario.end("abort", 3)
    scenario.transact("commit", 4)


def test_resumed_commit(scenario: Scenario) -> None:
    """A new producer commits without InitProducerId, as Flink does after each recovery."""
    scenario.start()
    scenario.transact("abort", 1)
    scenario.run("begin send offsets", 2)
    scenario.committed.append(2)
    for instance in (2, 3):
        scenario.producer = f"{scenario.name}/{instance}"
        scenario.run("resume commit", 1)
        scenario.check_records()
        scenario.check_offset()
    scenario.producer = f"{scenario.name}/4"
    scenario.run("init")
    scenario.transact("commit", 3)


def freeze(pid: int) -> None:
    os.kill(pid, signal.SIGSTOP)
    # The threads go on for a moment after the signal was sent.
    os.waitpid(pid, os.WUNTRACED)


def test_failover(scenario: Scenario) -> None:
    """The producer retries batches that are no longer among the last five of the new leader."""
    brokers = scenario.setup.brokers
    slow_follower, leader = brokers.running["broker-1"], brokers.running["broker-2"]
    segment = brokers.directory / f"broker-3/{scenario.name}-0/{0:020}.log"
    # The numbers are long enough to be found in the segment.
    scenario.committed = numbers = list(range(1000000, 1000100))
    scenario.run("idempotent send", numbers[0])
    retry_time = time.monotonic() + FAILOVER_REQUEST_TIMEOUT_MS / 1000
    freeze(slow_follower.pid)
    for number in numbers[1:6]:
        scenario.run("enqueue", number)
        wait_until(lambda n=number: b"%d" % n in segment.read_bytes(), "broker 3 to replicate")
    freeze(leader.pid)
    slow_follower.send_signal(signal.SIGCONT)
    for number in numbers[6:]:
        scenario.run("send", number)
    assert time.monotonic() < retry_time, "The later batches have not overtaken the retries"
    scenario.run("flush")
    assert time.monotonic() > retry_time, "The first batches have not timed out"
    brokers.kill_broker(2)
    scenario.check_records()


Tests = dict[str, Callable[[Scenario], None]]


def list_tests(client: str, broker_count: int) -> Tests:
    if broker_count == 3:
        return {f"{client}.failover": test_failover} if client.startswith("java") else {}
    if broker_count == 2:
        if client == "librdkafka":
            return {"librdkafka.returning-coordinator": test_moving_coordinator}
        if client != "kafkajs":
            return {"aiokafka.two-brokers": test_outcomes} if client == "aiokafka" else {}
        return {
            "kafkajs.omitted-abort.first": partial(test_omitted_abort, has_produced=False),
            "kafkajs.omitted-abort.later": partial(test_omitted_abort, has_produced=True),
            "kafkajs.no-retry-after-abort": test_no_retry_after_abort,
        }
    tests: Tests = {f"{client}.outcomes": test_outcomes, f"{client}.fencing": test_fencing}
    if client.startswith("java"):
        tests[f"{client}.resumed-commit"] = test_resumed_commit
    if client == "librdkafka":
        tests["librdkafka.epoch-bump"] = test_epoch_bump
    if client == "kafkajs":
        tests["kafkajs.stalled-offsets"] = test_stalled_offsets
        tests["kafkajs.reused-sequence"] = test_reused_sequence
    if client in ("librdkafka", "java39", "java44", "franz-go"):
        tests[f"{client}.offsets-after-abort"] = test_offsets_after_abort
        orders = ("commit-abort", "abort-commit")
        for api, order, connection in product(HELD_APIS, orders, ("closed", "open")):
            tests[f"{client}.late.{api}.{order}.{connection}"] = partial(
                test_late_request, api=api, outcomes=order.split("-"), closes=connection == "closed"
            )
    return tests


def run_concurrently(tests: Tests, brokers: Brokers, command: list[str]) -> list[bool]:
    def report(name: str, result: Future[None]) -> bool:
        failure = result.exception()
        print(f"{name} failed: {failure}" if failure else f"{name} passed", flush=True)
        return not failure

    replicas = [[1], [len(brokers.ports)]] if len(brokers.ports) < 3 else [[2, 3, 1]]
    with ThreadPoolExecutor(len(tests)) as pool, ExitStack() as stack:
        setup = Setup(stack, brokers, command)
        results = {
            name: pool.submit(test, Scenario(setup, name, replicas)) for name, test in tests.items()
        }
        return [report(name, result) for name, result in results.items()]


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("programs", type=Path)
    parser.add_argument("clients", type=Path)
    parser.add_argument("tests", nargs="*", default=[""])
    options = parser.parse_args()
    verdicts: list[bool] = []
    for count, config in ((1, SINGLE_BROKER_CONFIG), (2, TWO_BROKER_CONFIG), (3, FAILOVER_CONFIG)):
        for client, command in driver_commands(options.clients).items():
            tests = list_tests(client, count)
            tests = {name: tests[name] for name in tests for part in options.tests if part in name}
            if not tests:
                continue
            directory = Path(tempfile.mkdtemp(prefix=f"quokka-transactions-{client}-"))
            brokers = Brokers(options.programs, directory, dict(config), count)
            passed = run_concurrently(tests, brokers, [*command, client])
            verdicts += passed
            if all(passed):
                shutil.rmtree(directory)
            else:
                print(f"The logs are in {directory}", file=sys.stderr)
    if not verdicts:
        parser.error(f"no test has {' or '.join(options.tests)} in its name")
    print(f"{verdicts.count(True)} passed, {verdicts.count(False)} failed")
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
