"""Finds out when partitions accept writes with acks=all.

The probe behaves like an application that notices a failed broker at once: it sends nothing to
that broker, and asks a healthy one for the leaders after each error. So the timeouts of a client
library are no part of the result.
"""

import contextlib
import socket
import struct
import time
from collections import defaultdict
from dataclasses import dataclass

from .servers import BenchError

PROBE_SECONDS_MAX = 300
PRODUCE_TIMEOUT_MS = 30000
PAUSE_SECONDS_MIN = 0.01
PRODUCE, METADATA = (0, 7), (3, 4)  # the API key and the version


@dataclass(frozen=True)
class PartitionState:
    leader: int  # -1 if there is none
    replicas: tuple[int, ...]
    isr: tuple[int, ...]


def crc32c(content: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in content:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def _batch() -> bytes:
    """Returns a record batch whose only record has no key and the value "x"."""
    now = int(time.time() * 1000)
    checked = struct.pack(">hiqqqhii", 0, 0, now, now, -1, -1, -1, 1) + b"\x0e\0\0\0\x01\x02x\0"
    rest = struct.pack(">ibI", -1, 2, crc32c(checked)) + checked
    return struct.pack(">qi", 0, len(rest)) + rest


def wire_string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


def send_request(connection: socket.socket, api: tuple[int, int], body: bytes) -> None:
    request = struct.pack(">hhi", *api, 0) + wire_string("write-probe") + body
    connection.sendall(struct.pack(">i", len(request)) + request)


class Response:
    """Receives a response, and reads the fields after its header in their order."""

    def __init__(self, connection: socket.socket) -> None:
        with connection.makefile("rb") as stream:
            self._content = stream.read(struct.unpack(">i", stream.read(4))[0])
        self._position = 4

    def take(self, layout: str) -> tuple[int, ...]:
        values = struct.unpack_from(f">{layout}", self._content, self._position)
        self._position += struct.calcsize(f">{layout}")
        return values

    def count(self) -> int:
        return self.take("i")[0]

    def take_bytes(self) -> bytes:
        length = max(self.count(), 0)
        self._position += length
        return self._content[self._position - length : self._position]

    def skip_string(self) -> None:
        length = self.take("h")[0]
        self._position += max(length, 0)


class WriteProbe:
    """`ports` has the ports of the brokers that it may use, by their ids."""

    def __init__(self, topic: str, ports: dict[int, int]) -> None:
        self.topic, self.ports = topic, ports

    def _connect(self, broker: int) -> socket.socket:
        seconds = 2 * PRODUCE_TIMEOUT_MS / 1000
        return socket.create_connection(("127.0.0.1", self.ports[broker]), seconds)

    def states(self) -> dict[int, PartitionState]:
        """Returns the partitions as the first broker describes them, or none if it fails."""
        with contextlib.suppress(OSError, struct.error):
            with self._connect(next(iter(self.ports))) as connection:
                send_request(
                    connection, METADATA, struct.pack(">i", 1) + wire_string(self.topic) + b"\0"
                )
                response = Response(connection)
            response.take("4x")  # the throttle time
            for _ in range(response.count()):  # the id, host, port and rack of each broker
                for _ in range(2):
                    response.take("4x")
                    response.skip_string()
            response.skip_string()  # the cluster id
            response.take("4x4x2x")  # the controller, the number of topics and the error code
            response.skip_string()
            response.take("x")  # is_internal
            found = {}
            for _ in range(response.count()):
                index, leader = response.take("2xii")
                replicas = response.take(f"{response.count()}i")
                found[index] = PartitionState(
                    leader, replicas, response.take(f"{response.count()}i")
                )
            return found
        return {}

    def write_once(self, partitions: set[int]) -> set[int]:
        """Sends one request to each leader. Returns the partitions that accepted their record."""
        by_leader = defaultdict(list)
        for index, state in self.states().items():
            if index in partitions and state.leader in self.ports:
                by_leader[state.leader].append(index)
        batch, accepted = _batch(), set()
        head = struct.pack(">hhii", -1, -1, PRODUCE_TIMEOUT_MS, 1) + wire_string(self.topic)
        with contextlib.suppress(OSError, struct.error), contextlib.ExitStack() as stack:
            connections = [stack.enter_context(self._connect(leader)) for leader in by_leader]
            for connection, indexes in zip(connections, by_leader.values(), strict=True):
                records = b"".join(struct.pack(">ii", each, len(batch)) + batch for each in indexes)
                send_request(connection, PRODUCE, head + struct.pack(">i", len(indexes)) + records)
            for connection in connections:
                response = Response(connection)
                response.take("4x")  # the number of topics
                response.skip_string()
                results = [response.take("ih24x") for _ in range(response.count())]
                accepted |= {index for index, error in results if error == 0}
        return accepted

    def write_to_all(self, partitions: set[int]) -> None:
        """Returns as soon as each of the partitions has acknowledged a record."""
        began, pending = time.monotonic(), set(partitions)
        while pending := pending - self.write_once(pending):
            elapsed = time.monotonic() - began
            if elapsed > PROBE_SECONDS_MAX:
                raise BenchError(
                    f"{len(pending)} partitions of {self.topic} accepted no write with acks=all "
                    f"within {PROBE_SECONDS_MAX} seconds"
                )
            # Frequent metadata requests would slow down the failover that is being measured.
            time.sleep(max(PAUSE_SECONDS_MIN, elapsed / 100))
