"""A TCP proxy on 127.0.0.1 that stands in for a long distance. It needs no privileges."""

import contextlib
import queue
import socket
import threading
import time

CHUNK_BYTES_MAX = 1 << 20


class DelayProxy:
    """Delays the bytes of each direction without limiting their rate. The owner calls close().

    It acknowledges bytes at once and queues any amount of them. It thus shows the cost of the round
    trips of a protocol, but not the limits of TCP's windows.
    """

    def __init__(self, target_port: int, delay_seconds: float) -> None:
        self._target_port, self._delay_seconds = target_port, delay_seconds
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = int(self._listener.getsockname()[1])
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        """Open connections end when their peers close them."""
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = self._listener.accept()[0]
                threading.Thread(target=self._serve, args=(client,), daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        address = ("127.0.0.1", self._target_port)
        with client, contextlib.suppress(OSError), socket.create_connection(address) as target:
            for each in (client, target):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            back = threading.Thread(target=self._forward, args=(target, client), daemon=True)
            back.start()
            self._forward(client, target)
            back.join()

    def _forward(self, sender: socket.socket, receiver: socket.socket) -> None:
        chunks: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

        def receive() -> None:
            with contextlib.suppress(OSError):
                while chunk := sender.recv(CHUNK_BYTES_MAX):
                    chunks.put((time.monotonic() + self._delay_seconds, chunk))
            chunks.put((0, b""))

        threading.Thread(target=receive, daemon=True).start()
        with contextlib.suppress(OSError):
            while True:
                due, chunk = chunks.get()
                if not chunk:
                    break
                if (early := due - time.monotonic()) > 0:
                    time.sleep(early)
                receiver.sendall(chunk)
            receiver.shutdown(socket.SHUT_WR)


def proxy_capacity(delay_seconds: float, megabytes: int) -> float:
    """Returns the MB/s of a plain stream through a proxy, not counting the delay."""
    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        contextlib.closing(DelayProxy(listener.getsockname()[1], delay_seconds)) as proxy,
        socket.create_connection(("127.0.0.1", proxy.port)) as sender,
        listener.accept()[0] as receiver,
    ):

        def send() -> None:
            megabyte = bytes(1_000_000)
            for _ in range(megabytes):
                sender.sendall(megabyte)
            sender.shutdown(socket.SHUT_WR)

        began, received, buffer = time.monotonic(), 0, bytearray(CHUNK_BYTES_MAX)
        threading.Thread(target=send, daemon=True).start()
        while size := receiver.recv_into(buffer):
            received += size
        return received / 1e6 / (time.monotonic() - began - delay_seconds)
