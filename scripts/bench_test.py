"""Tests the parts of bench.py that need no broker."""

import contextlib
import os
import socket
import socketserver
import struct
import tempfile
import threading
import time
import unittest
from pathlib import Path
from unittest import mock

from benchmark.copiers import has_all
from benchmark.delay_proxy import DelayProxy
from benchmark.links import lag_figures
from benchmark.machine import disk_counters, disk_rates
from benchmark.mirror_maker import MIRROR_MAKER, find_mirror_maker
from benchmark.read_probe import timestamps_ms, whole_batches
from benchmark.report import plot, tables
from benchmark.results import Results, Row, advantage
from benchmark.rules import WarmUpStep, is_sustained, is_warm
from benchmark.servers import BenchError
from benchmark.systems import System, java_version, kafka_systems
from benchmark.workloads import CPU, MEGABYTES, all_workloads
from benchmark.write_probe import PartitionState, WriteProbe, crc32c

WORKLOADS = {workload.name: workload for workload in all_workloads(10000)}


def throughputs(*rates, compiler_share=0):
    return [WarmUpStep({"requests_per_second": rate}, compiler_share) for rate in rates]


class RulesTest(unittest.TestCase):
    def test_a_broker_is_warm_when_its_throughput_stops_rising(self):
        self.assertFalse(is_warm(throughputs(100), 0))
        self.assertFalse(is_warm(throughputs(100, 150, 170), 0))
        self.assertTrue(is_warm(throughputs(100, 150, 153), 0))
        self.assertTrue(is_warm(throughputs(150, 100, 140), 0))

    def test_a_busy_compiler_prolongs_the_warm_up(self):
        self.assertFalse(is_warm(throughputs(100, 100, compiler_share=0.5), 0))

    def test_at_a_fixed_rate_the_cpu_time_per_record_decides(self):
        def steps(*pairs):
            keys = ("processor_percent", "records_per_second")
            return [WarmUpStep(dict(zip(keys, pair, strict=True)), 0) for pair in pairs]

        self.assertFalse(is_warm(steps((90, 1000), (70, 1000)), 1000))
        self.assertFalse(is_warm(steps((150, 500), (150, 800)), 1000))
        self.assertTrue(is_warm(steps((70, 1000), (69, 1000)), 1000))

    def test_a_backlog_means_that_the_rate_was_not_sustained(self):
        self.assertTrue(is_sustained({"records_per_second": 960, "seconds": 30}, 1000))
        self.assertTrue(is_sustained({"records_per_second": 900, "seconds": 1.1}, 1000))
        self.assertFalse(is_sustained({"records_per_second": 900, "seconds": 3.3}, 1000))
        self.assertTrue(is_sustained({}, 0))


class ResultsTest(unittest.TestCase):
    def test_each_figure_is_compared_with_the_peer_that_is_better_at_it(self):
        def rounds(*pairs):
            return [{MEGABYTES.key: speed, CPU.key: cpu} for speed, cpu in pairs]

        row = Row(WORKLOADS["produce-1kib"], 0)
        row.rounds = {
            "Quokka": rounds((400, 10), (600, 20)),
            "fast": rounds((200, 80), (150, 90)),
            "frugal": rounds((100, 40)),
        }
        self.assertEqual(row.ratios(MEGABYTES, ["fast", "frugal", "failed"]), [2, 4])
        self.assertEqual(row.ratios(CPU, ["fast", "frugal"]), [4, 2])
        self.assertEqual(row.ratios(CPU, ["failed"]), [])

    def test_a_zero_has_a_ratio(self):
        self.assertEqual(advantage(0, 0, False), 1)
        self.assertEqual(advantage(0, 3, False), float("inf"))

    def test_the_table_marks_backlogs_failures_and_absent_counters(self):
        row = Row(WORKLOADS["librdkafka-wide"], 1500, failures={"B": "it ended\nits log"})
        row.fell_behind = "A"
        row.rounds = {
            "Quokka": [{"records_per_second": 1500, CPU.key: 10}],
            "A": [{"records_per_second": 1000, "seconds": 3, CPU.key: 50}],
        }
        results = Results(["A", "B"], False, 10000, [row])
        text = tables(results, {})
        self.assertIn("1,500 records/s | % of a CPU | 10.0 | 50.0 † | failed | 5.0 |\n", text)
        self.assertIn("| disk flushes/s | absent | absent | failed |  |\n", text)
        self.assertIn("B failed: it ended A fell behind at 3,000 records/s.", text)
        self.assertIn(">50.0<", plot(results))


class FilesTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def counters(self, fields, target="disk"):
        (self.folder / "disk/part").mkdir(parents=True)
        (self.folder / "disk/part/partition").touch()
        (self.folder / "disk/stat").write_text(" ".join(map(str, range(fields))))
        number = self.folder.stat().st_dev
        (self.folder / f"{os.major(number)}:{os.minor(number)}").symlink_to(target)
        return disk_counters(self.folder, self.folder)

    def test_a_partition_has_the_counters_of_its_disk(self):
        self.assertEqual(self.counters(17, "disk/part"), {"writes": 4, "flushes": 15})

    def test_an_old_kernel_counts_no_flushes(self):
        rates = disk_rates(self.counters(15), {"writes": 24}, 2)
        self.assertEqual(rates, {"disk_writes_per_second": 10})

    def test_a_file_system_without_a_device_has_no_counters(self):
        self.assertEqual(disk_counters(self.folder, self.folder), {})

    def test_kafka_is_named_by_its_release_only_if_there_are_several(self):
        trees = [self.folder / release for release in ("4.4.0", "3.8.0", "3.9.1")]
        for tree in trees:
            (tree / "libs").mkdir(parents=True)
            (tree / f"libs/kafka_2.13-{tree.name}.jar").touch()
        found = [(system.name, system.uses_kraft) for system in kafka_systems(trees)]
        self.assertEqual(found, [("Kafka 3.8.0", False), ("Kafka 4.4.0", True)])
        self.assertEqual(kafka_systems(trees[:1])[0].name, "Kafka")
        self.assertRaises(BenchError, kafka_systems, [self.folder])

    def test_the_reported_java_is_the_one_that_runs_kafka(self):
        self.enterContext(mock.patch.dict(os.environ, JAVA_HOME=str(self.folder)))
        self.assertRaisesRegex(BenchError, "set JAVA_HOME", java_version)
        java = self.folder / "bin/java"
        java.parent.mkdir()
        java.write_text("#!/bin/sh\necho 'openjdk version \"21.0.4\" 2024-07-16 LTS' >&2\n")
        java.chmod(0o755)
        self.assertEqual(java_version(), "21.0.4")
        kafka = System("Kafka", self.folder, "3.9.1")
        self.assertEqual(kafka.start_command(self.folder / "server.properties")[0], str(java))
        java.write_text("#!/bin/sh\necho Too small maximum heap; exit 1\n")
        self.assertRaisesRegex(BenchError, "Too small maximum heap", java_version)


class ScriptedBroker(socketserver.StreamRequestHandler):
    """Broker 1 leads partition 0, and takes over partition 1 from broker 2 after a while."""

    def handle(self) -> None:
        request = self.rfile.read(struct.unpack(">i", self.rfile.read(4))[0])
        body = self.metadata() if request[1] == 3 else self.produce(request)
        self.wfile.write(struct.pack(">ii", len(body) + 4, 0) + body)

    def metadata(self) -> bytes:
        leader = self.server.leaders.pop(0)
        brokers = struct.pack(">iiih1sihhi", 0, 1, 1, 1, b"h", 9092, -1, -1, 1)
        topic = struct.pack(">ihh1s?i", 1, 0, 1, b"t", False, 2)
        states = [struct.pack(">h7i", 0, *each, 2, 1, 2, 1, 1) for each in ((0, 1), (1, leader))]
        return brokers + topic + b"".join(states)

    def produce(self, request: bytes) -> bytes:
        acks, count, index, size = struct.unpack_from(">23xh11xiii", request)
        batch = request[-size:]
        is_valid = struct.unpack_from(">8xi5xI", batch) == (size - 12, crc32c(batch[21:]))
        self.server.writes.append((acks, count, index, is_valid))
        error = self.server.errors.pop(0)
        return struct.pack(">ih1siih28x", 1, 1, b"t", 1, index, error)


class WriteProbeTest(unittest.TestCase):
    def test_the_checksum_is_crc32c(self) -> None:
        self.assertEqual(crc32c(b"123456789"), 0xE3069283)

    def test_it_waits_for_an_acknowledgement_of_a_healthy_leader_of_each_partition(self) -> None:
        server = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), ScriptedBroker))
        server.leaders, server.errors, server.writes = [2, 2, -1, 1, 1], [0, 6, 0], []
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        probe = WriteProbe("t", {1: server.server_address[1]})
        self.assertEqual(probe.states()[1], PartitionState(2, (1, 2), (1,)))
        probe.write_to_all({0, 1})
        self.assertEqual(server.writes, [(-1, 1, index, True) for index in (0, 1, 1)])


class LinksTest(unittest.TestCase):
    def test_a_link_is_compared_with_mirror_maker_and_not_with_kafka(self):
        row = Row(WORKLOADS["link-backlog"], 0)
        row.rounds = {"Quokka": [{MEGABYTES.key: 600}], MIRROR_MAKER: [{MEGABYTES.key: 150}]}
        results = Results(["Kafka"], False, 10000, [row])
        text = tables(results, {})
        self.assertIn("| figure | Quokka | MirrorMaker 2 | ratio |\n", text)
        self.assertIn("| MB/s | 600 | 150 | 4.0 |\n", text)
        self.assertIn(">150<", plot(results))

    def test_mirror_maker_is_found_by_its_own_jar_and_not_by_that_of_its_client(self):
        tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (tree / "libs").mkdir()
        (tree / "libs/connect-mirror-client-3.9.1.jar").touch()
        self.assertIsNone(find_mirror_maker([tree]))
        (tree / "libs/connect-mirror-3.9.1.jar").touch()
        self.assertEqual(find_mirror_maker([tree]).kafka_release, "3.9.1")

    def test_a_duplicate_does_not_make_up_for_a_missing_record(self):
        self.assertTrue(has_all([3, 5], [3, 5]))
        self.assertFalse(has_all([-1, 5], [3, 5]))
        self.assertRaises(BenchError, has_all, [2, 6], [3, 5])

    def test_each_record_of_a_whole_batch_has_its_own_timestamp(self):
        # The timestamp deltas are 0 and 300.
        records = b"\x0e\0\0\0\x01\x02x\0" + b"\x10\0\xd8\x04\x02\x01\x02x\0"
        batch = struct.pack(">8xi15xq22xi", 49 + len(records), 1000, 2) + records
        self.assertEqual(list(whole_batches(batch + batch + batch[:-1])), [batch, batch])
        self.assertEqual(list(timestamps_ms(batch)), [1000, 1300])

    def test_the_lag_counts_from_the_creation_of_each_record(self):
        figures = lag_figures([(9 * number, 10 * number) for number in range(101)])
        self.assertEqual((figures["p50_ms"], figures["p99_ms"], figures["seconds"]), (50, 99, 1))

    def test_the_proxy_delays_both_directions_and_passes_on_the_end(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        proxy = self.enterContext(contextlib.closing(DelayProxy(listener.getsockname()[1], 0.05)))
        client = self.enterContext(socket.create_connection(("127.0.0.1", proxy.port), 60))
        server = self.enterContext(listener.accept()[0])
        content = bytes(range(256)) * 10000
        for sender, receiver in ((client, server), (server, client)):
            began = time.monotonic()
            sender.sendall(content)
            sender.shutdown(socket.SHUT_WR)
            with receiver.makefile("rb") as stream:
                self.assertEqual(stream.read(), content)
            self.assertGreaterEqual(time.monotonic() - began, 0.05)


if __name__ == "__main__":
    unittest.main()
