"""A loopback proxy that delays chosen requests until their clients have abandoned them."""

import socket
import struct
import threading
from collections.abc import Iterator
from contextlib import suppress

from brokers import PATIENCE_S, wait_until


def read_frames(source: socket.socket) -> Iterator[bytes]:
    with suppress(OSError), source.makefile("rb") as stream:
        while size := stream.read(4):
            yield size + stream.read(int.from_bytes(size))


class Hold:
    """A client's first request with an API key, and all later requests of that connection."""

    def __init__(self, api_key: int) -> None:
        self.api_key = api_key
        self.upstream: socket.socket | None = None
        self.requests: list[bytes] = []
        self.is_retried = False
        self.abandoned = threading.Event()
        # The broker has responded to the last held request, or has closed the connection.
        self.handled = threading.Event()

    def release(self, closes: bool) -> None:
        assert self.requests, "No request was held"
        assert self.is_retried, "The client has not retried on another connection"
        assert self.abandoned.wait(PATIENCE_S), "The client keeps the old connection"
        assert not self.handled.is_set(), "The broker closed the connection before the release"
        self.upstream.sendall(b"".join(self.requests))
        if closes:
            with suppress(OSError):
                self.upstream.shutdown(socket.SHUT_WR)
        assert self.handled.wait(PATIENCE_S), "The broker neither responds nor disconnects"


class Stall:
    """Delays a client's requests with an API key, while the client keeps its connection."""

    def __init__(self, api_key: int) -> None:
        self.api_key = api_key
        self.requests: list[bytes] = []
        # Once this is set, the next such request follows the delayed ones.
        self.has_ended = False
        self.upstream: socket.socket | None = None

    def filter(self, request: bytes) -> bytes:
        self.requests.append(request)
        if not self.has_ended:
            return b""
        requests, self.requests = self.requests, []
        return b"".join(requests)


class Proxy:
    """Forwards each connection with two threads. `holds` and `stalls` are indexed by client id."""

    def __init__(self, broker_port: int) -> None:
        self.broker_port = broker_port
        self.holds: dict[str, Hold] = {}
        self.stalls: dict[str, Stall] = {}
        # The responses that `deliver` waits for, by connection and correlation id.
        self.awaited: dict[tuple[socket.socket, bytes], threading.Event] = {}
        self.closed: set[socket.socket] = set()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def deliver(self, stall: Stall, part: slice = slice(None)) -> None:
        """Sends the requests of a stall that was removed from `stalls`, until they are handled."""
        assert stall.upstream, "No request was stalled"
        requests = stall.requests[part]
        handled = self.awaited[stall.upstream, requests[-1][8:12]] = threading.Event()
        with suppress(OSError):
            stall.upstream.sendall(b"".join(requests))
        wait_until(
            lambda: handled.is_set() or stall.upstream in self.closed, "a response or a close"
        )

    def accept(self) -> None:
        while True:
            client, _ = self.listener.accept()
            try:
                upstream = socket.create_connection(("127.0.0.1", self.broker_port))
            except OSError:
                client.close()
                continue
            for forward in (self.forward_requests, self.forward_responses):
                threading.Thread(target=forward, args=(client, upstream), daemon=True).start()

    def forward_requests(self, client: socket.socket, upstream: socket.socket) -> None:
        requests = read_frames(client)
        with suppress(OSError):
            for request in requests:
                # request := size:int32 api_key:int16 version:int16 correlation_id:int32 client_id
                api_key, id_length = struct.unpack_from(">4xh6xh", request)
                client_id = request[14 : 14 + id_length].decode()
                if (stall := self.stalls.get(client_id)) and stall.api_key == api_key:
                    stall.upstream = upstream
                    upstream.sendall(stall.filter(request))
                    continue
                hold = self.holds.get(client_id)
                if hold and hold.api_key == api_key:
                    if not hold.requests:
                        hold.requests, hold.upstream = [request], upstream
                        hold.requests.extend(requests)
                        hold.abandoned.set()
                        return
                    hold.is_retried = True
                upstream.sendall(request)
            upstream.shutdown(socket.SHUT_RDWR)

    def forward_responses(self, client: socket.socket, upstream: socket.socket) -> None:
        for response in read_frames(upstream):
            if handled := self.awaited.pop((upstream, response[4:8]), None):
                handled.set()
            if (hold := self.hold_of(upstream)) and response[4:8] == hold.requests[-1][8:12]:
                hold.handled.set()
            with suppress(OSError):
                client.sendall(response)
        self.closed.add(upstream)
        if hold := self.hold_of(upstream):
            hold.handled.set()
        with suppress(OSError):
            client.shutdown(socket.SHUT_RDWR)

    def hold_of(self, upstream: socket.socket) -> Hold | None:
        return next((hold for hold in list(self.holds.values()) if hold.upstream is upstream), None)
