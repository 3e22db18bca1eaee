"""Finds out when records can be read from a broker that leads all partitions of a topic."""

import socket
import struct
import time
from collections.abc import Iterator

from .servers import WAIT_SECONDS_MAX, BenchError
from .write_probe import Response, send_request, wire_string

FETCH, LIST_OFFSETS = (1, 4), (2, 1)  # the API key and the version
LATEST, EARLIEST = -1, -2
FETCH_WAIT_MS, FETCH_BYTES_MAX = 500, 16 << 20
BATCH_HEADER_BYTES = 61


def _varint(content: bytes, position: int) -> tuple[int, int]:
    """Returns a zigzag-encoded number and the position after it."""
    value = shift = 0
    while True:
        byte, position = content[position], position + 1
        value, shift = value | (byte & 0x7F) << shift, shift + 7
        if byte < 0x80:
            return (value >> 1) ^ -(value & 1), position


def whole_batches(records: bytes) -> Iterator[bytes]:
    """A fetch response may end with a part of a batch, which is left out."""
    position = 0
    while position + BATCH_HEADER_BYTES <= len(records):
        end = position + 12 + struct.unpack_from(">8xi", records, position)[0]
        if end > len(records):
            return
        yield records[position:end]
        position = end


def timestamps_ms(batch: bytes) -> Iterator[int]:
    """Yields the timestamp of each record of an uncompressed batch."""
    base, count = struct.unpack_from(">27xq22xi", batch)
    position = BATCH_HEADER_BYTES
    for _ in range(count):
        length, position = _varint(batch, position)
        yield base + _varint(batch, position + 1)[0]  # the delta follows the attributes
        position += length


class ReadProbe:
    """One connection to the broker. The owner calls close()."""

    def __init__(self, port: int, topic: str, partitions: int) -> None:
        self.topic, self.partitions = topic, partitions
        self._connection = socket.create_connection(("127.0.0.1", port), WAIT_SECONDS_MAX)

    def close(self) -> None:
        self._connection.close()

    def _call(self, api: tuple[int, int], head: bytes, entries: list[bytes]) -> Response:
        topic = struct.pack(">i", 1) + wire_string(self.topic) + struct.pack(">i", len(entries))
        try:
            send_request(self._connection, api, head + topic + b"".join(entries))
            return Response(self._connection)
        except (OSError, struct.error) as error:
            raise BenchError(f"the broker of {self.topic} does not respond: {error}") from None

    def offsets(self, which: int = LATEST) -> list[int]:
        """Returns an offset for each partition, or -1 if the broker does not lead it yet."""
        entries = [struct.pack(">iq", index, which) for index in range(self.partitions)]
        response = self._call(LIST_OFFSETS, struct.pack(">i", -1), entries)
        response.take("4x")  # the number of topics
        response.skip_string()
        found = sorted(response.take("ih8xq") for _ in range(response.count()))
        return [-1 if error else offset for _, error, offset in found]

    def fetch(self, positions: list[int]) -> list[bytes]:
        """Waits for the batches at these offsets, returns them, and advances the offsets."""
        head = struct.pack(">iiiib", -1, FETCH_WAIT_MS, 1, FETCH_BYTES_MAX, 0)
        entries = [struct.pack(">iqi", *each, FETCH_BYTES_MAX) for each in enumerate(positions)]
        response = self._call(FETCH, head, entries)
        response.take("4x4x")  # the throttle time and the number of topics
        response.skip_string()
        batches = []
        for _ in range(response.count()):
            index, error, aborted = response.take("ih16xi")
            if error:
                raise BenchError(f"a fetch from {self.topic}-{index} failed with error {error}")
            response.take(f"{16 * max(aborted, 0)}x")
            for batch in whole_batches(response.take_bytes()):
                base, last_delta = struct.unpack_from(">q15xi", batch)
                positions[index] = base + last_delta + 1
                batches.append(batch)
        return batches

    def arrivals(self, positions: list[int], count: int) -> list[tuple[int, float]]:
        """Reads `count` records. Returns the timestamp and the time of arrival of each, in ms."""
        wanted, progress_at = sum(positions) + count, time.time()
        arrived: list[tuple[int, float]] = []
        while sum(positions) < wanted:
            batches, now = self.fetch(positions), time.time()
            arrived += [(stamp, 1000 * now) for each in batches for stamp in timestamps_ms(each)]
            progress_at = now if batches else progress_at
            if now - progress_at > WAIT_SECONDS_MAX:
                raise BenchError(f"{count - len(arrived)} records of {self.topic} did not arrive")
        return arrived
