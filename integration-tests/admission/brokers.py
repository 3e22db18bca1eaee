"""Runs one Quokka or Apache Kafka broker for a row of the admission table."""

import contextlib
import os
import socket
import struct
import subprocess
import threading
import time
from pathlib import Path

import clients

START_TIMEOUT_S = 120
# The variables from which a JVM, or Quokka in its place, takes options.
JVM_VARIABLES = (
    "KAFKA_",
    "JAVA_TOOL_OPTIONS",
    "JDK_JAVA_OPTIONS",
    "_JAVA_OPTIONS",
    "EXTRA_ARGS",
    "LOG_DIR",
)
ENVIRONMENT = {
    name: value for name, value in os.environ.items() if not name.startswith(JVM_VARIABLES)
}

_ports = iter(range(12_000 + os.getpid() % 20 * 200, 20_000))
_ports_lock = threading.Lock()


def free_port():
    """Below the ephemeral range and those of LocalCluster, and never given twice."""
    with _ports_lock:
        for port in _ports:
            with socket.socket() as probe, contextlib.suppress(OSError):
                probe.bind(("127.0.0.1", port))
                return port
    raise RuntimeError("there is no free port")


def create_znodes(zookeeper, znodes):
    """Creates the znodes and their parents over ZooKeeper's wire protocol."""

    def buffer(data):
        return struct.pack(">i", len(data)) + data

    paths = {str(each) for path in znodes for each in (Path(path), *Path(path).parents)} - {"/"}
    open_acl = struct.pack(">ii", 1, 31) + buffer(b"world") + buffer(b"anyone")
    host, port = zookeeper.rsplit(":", 1)
    with socket.create_connection((host, int(port)), clients.TIMEOUT_S) as connection:
        clients.exchange(connection, struct.pack(">iqiq", 0, 0, 20_000, 0) + buffer(bytes(16)))
        for path in sorted(paths):
            create = (
                struct.pack(">ii", 1, 1)
                + buffer(path.encode())
                + buffer(znodes.get(path, "").encode())
                + open_acl
                + bytes(4)
            )
            if error := struct.unpack_from(">i", clients.exchange(connection, create), 12)[0]:
                raise RuntimeError(f"ZooKeeper does not create {path}: error {error}")
        clients.exchange(connection, struct.pack(">ii", 2, -11))


class Quokka:
    """Any thread. Every broker is a process of its own."""

    threads = 3

    def __init__(self, program):
        self.program = program

    def close(self):
        pass

    @contextlib.contextmanager
    def running(self, properties, jvm_options, internal_port):
        """Yields whether the broker has started."""
        command = [self.program, properties, "--override", "quokka.admin.port=-1"]
        with open(properties.with_name("log"), "wb") as log:
            broker = subprocess.Popen(
                command,
                stdout=log,
                stderr=log,
                env={**ENVIRONMENT, "KAFKA_OPTS": " ".join(jvm_options)},
            )
        try:
            yield self._await_start(broker, internal_port)
            if broker.poll() not in (None, 1):
                raise RuntimeError(f"the broker ended with status {broker.returncode}")
        finally:
            broker.kill()
            broker.wait()

    @staticmethod
    def _await_start(broker, port):
        deadline = time.monotonic() + START_TIMEOUT_S
        while time.monotonic() < deadline:
            with (
                contextlib.suppress(ConnectionError),
                socket.create_connection(("127.0.0.1", port), START_TIMEOUT_S) as connection,
            ):
                clients.may_describe_acls(connection)
                return True
            with contextlib.suppress(subprocess.TimeoutExpired):
                broker.wait(0.02)
                return False
        raise TimeoutError("the broker neither starts nor ends")


class Kafka:
    """One thread. Starting a JVM takes seconds, so rows without JVM options share one."""

    threads = 1

    def __init__(self, tree):
        self.tree = Path(tree)
        self.shared = None

    def close(self):
        self._end(self.shared)

    @contextlib.contextmanager
    def running(self, properties, jvm_options, _internal_port):
        """Yields whether the broker has started."""
        if not jvm_options and (self.shared is None or self.shared.poll() is not None):
            self.shared = self._launch([])
        jvm = self._launch(jvm_options) if jvm_options else self.shared
        try:
            outcome = self._ask(jvm, str(properties))
            properties.with_name("log").write_text(outcome + "\n")
            yield outcome == "started"
            if outcome == "started" and jvm is self.shared:
                self._ask(jvm, "stop")
        finally:
            if jvm is not self.shared:
                self._end(jvm)

    def _launch(self, jvm_options):
        driver = Path(__file__).with_name("KafkaBrokers.java")
        command = [
            "java",
            "-Xmx1g",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            *jvm_options,
            "-cp",
            f"{self.tree}/libs/*",
            driver,
        ]
        return subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            env=ENVIRONMENT,
        )

    @staticmethod
    def _ask(jvm, line):
        jvm.stdin.write(line + "\n")
        jvm.stdin.flush()
        outcome = jvm.stdout.readline().strip()
        if not outcome:
            raise RuntimeError("Kafka's JVM has ended")
        return outcome

    @staticmethod
    def _end(jvm):
        if jvm:
            jvm.kill()
            jvm.communicate()
