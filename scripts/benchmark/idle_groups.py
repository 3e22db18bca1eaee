"""Gives a broker many groups without members, as console consumers and tests leave them."""

import contextlib
import socket
import struct
from itertools import batched

from .servers import wait_until
from .write_probe import Response, send_request, wire_string

OFFSET_COMMIT, FIND_COORDINATOR = (8, 2), (10, 0)  # the API key and the version
CONNECTIONS = 100
# The broker coordinates only its share of the names, and rejects the others.
NAMES_PER_GROUP_MAX = 10


def _commit(connections: list[socket.socket], topic: str, numbers: tuple[int, ...]) -> int:
    """Commits one offset for each numbered group, and returns how many commits succeeded."""
    offset = struct.pack(">i", 1) + wire_string(topic) + struct.pack(">iiqh", 1, 0, 0, 0)
    for connection, number in zip(connections, numbers, strict=False):
        group = wire_string(f"console-consumer-{number}") + struct.pack(">ihq", -1, 0, -1)
        send_request(connection, OFFSET_COMMIT, group + offset)
    succeeded = 0
    for connection in connections[: len(numbers)]:
        response = Response(connection)
        response.count()
        response.skip_string()
        succeeded += response.take("4x4xh")[0] == 0
    return succeeded


def create(port: int, topic: str, count: int) -> int:
    """Commits offsets until the broker has about `count` groups, and returns their number."""
    with contextlib.ExitStack() as stack:
        connections = [
            stack.enter_context(socket.create_connection(("127.0.0.1", port), 60))
            for _ in range(CONNECTIONS)
        ]
        # This creates __consumer_offsets.
        send_request(connections[0], FIND_COORDINATOR, wire_string("group"))
        Response(connections[0])
        first = tuple(range(CONNECTIONS))
        wait_until(lambda: _commit(connections, topic, first) > 0, "a group coordinator")
        created = 0
        for numbers in batched(range(NAMES_PER_GROUP_MAX * count), CONNECTIONS, strict=False):
            created += _commit(connections, topic, numbers)
            if created >= count:
                break
        return created
