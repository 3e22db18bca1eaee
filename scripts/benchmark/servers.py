"""Child processes that listen on a port of 127.0.0.1."""

import contextlib
import os
import signal
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
WAIT_SECONDS_MAX = 120
# Clusters are paused between their turns, and no session may expire meanwhile.
PAUSE_MS_MAX = 6 * 3600 * 1000

_used_ports: set[int] = set()


class BenchError(Exception):
    """A measurement cannot be made. The message is for the user."""


def say(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {text}", file=sys.stderr)


def free_port() -> int:
    """Never returns a port twice, because a server may take seconds to bind its port."""
    while True:
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            port = int(free.getsockname()[1])
        if port not in _used_ports:
            _used_ports.add(port)
            return port


def happens_within(seconds: float, condition: Callable[[], bool], pause: float = 0.02) -> bool:
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(pause)
    return True


def wait_until(condition: Callable[[], bool], what: str, pause: float = 0.02) -> None:
    if not happens_within(WAIT_SECONDS_MAX, condition, pause):
        raise BenchError(f"{what} did not happen within {WAIT_SECONDS_MAX} seconds")


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def known_brokers(port: int) -> int:
    """Returns the number of brokers in a broker's Metadata response, or 0 without a response."""
    # Metadata version 4, without a client id, for no topics.
    request = struct.pack(">hhihi?", 3, 4, 0, -1, 0, False)
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=10) as connection:
            connection.sendall(struct.pack(">i", len(request)) + request)
            # The count follows the length, the correlation id and the throttle time.
            return int(struct.unpack(">12xi", connection.makefile("rb").read(16))[0])
    except OSError, struct.error:
        return 0


class Server:
    """A program that listens on a port and runs in its own process group. It can be restarted."""

    def __init__(
        self,
        command: list[str],
        port: int,
        log: Path,
        environment: dict[str, str],
        shares_session: bool = False,
    ) -> None:
        self.command, self.port, self.log, self.environment = command, port, log, environment
        # Linux may divide the CPUs among sessions first. Nice values then count only within one.
        self.shares_session = shares_session
        self.start()

    def start(self) -> None:
        self.started_at = time.time()
        with self.log.open("a") as out:
            self.process = subprocess.Popen(
                self.command,
                stdout=out,
                stderr=out,
                stdin=subprocess.DEVNULL,
                env={**os.environ, **self.environment},
                start_new_session=not self.shares_session,
                process_group=0 if self.shares_session else None,
            )

    def is_alive(self) -> bool:
        return self.process.poll() is None

    def require_alive(self) -> None:
        if not self.is_alive():
            raise BenchError(
                f"{self.command[0]} has ended.\nIts log ends with:\n"
                f"{self.log.read_text(errors='replace')[-2000:]}"
            )

    def wait_until_ready(self, is_ready: Callable[[int], bool] = listens) -> None:
        """Waits until `is_ready` is true for the port. Fails at once if the program ends."""

        def is_there() -> bool:
            self.require_alive()
            return is_ready(self.port)

        wait_until(is_there, f"the start of {self.command[0]}, which logs to {self.log},", 0.01)

    def send(self, how: signal.Signals) -> None:
        if self.is_alive():
            os.killpg(self.process.pid, how)

    def end(self, how: signal.Signals) -> None:
        self.send(how)
        self.process.wait()


def output_of(command: list[str], needed: Sequence[Server] = ()) -> str:
    """Runs a program. Fails if it fails, or as soon as one of the needed servers ends."""
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdout=pipe, stderr=pipe, text=True) as child:
        try:
            while True:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    out, errors = child.communicate(timeout=1)
                    break
                for server in needed:
                    server.require_alive()
        finally:
            child.kill()
    if child.returncode != 0:
        raise BenchError(f"{' '.join(command)}: {(errors or out).strip()}")
    return out


class Zookeeper(Server):
    """One ZooKeeper server for all clusters, each of which has its own chroot."""

    def __init__(self, directory: Path) -> None:
        port = free_port()
        properties = directory / "zookeeper.properties"
        properties.write_text(
            f"dataDir={directory}/zookeeper\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
            f"admin.enableServer=false\nmaxSessionTimeout={PAUSE_MS_MAX}\n"
            "maxClientCnxns=0\n4lw.commands.whitelist=srvr,dump\n"
        )
        command = [str(TREE / "scripts/zookeeper-server-start.sh"), str(properties)]
        super().__init__(command, port, directory / "zookeeper.log", {})

    def _ask(self, word: bytes) -> str:
        with socket.create_connection(("127.0.0.1", self.port), timeout=10) as connection:
            connection.sendall(word)
            return connection.makefile().read()

    def serves(self, _: int) -> bool:
        """The port is open some time before the server accepts sessions."""
        try:
            return "Mode:" in self._ask(b"srvr")
        except OSError:
            return False

    def registered(self, path: str) -> dict[str, str]:
        """Returns the ephemeral znodes below this path, and the session that owns each."""
        found, session = {}, ""
        for line in self._ask(b"dump").splitlines():
            if line.startswith("0x"):
                session = line.rstrip(":")
            elif line.strip().startswith(path + "/"):
                found[line.strip().removeprefix(path)] = session
        return found
