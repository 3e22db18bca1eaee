"""Runs the producers of one client in a child process, the driver.

A driver has the arguments `CLIENT BOOTSTRAP REQUEST_TIMEOUT_MS`. It executes input lines of the
form `NAME/INSTANCE COMMAND NUMBER` concurrently, and responds with `NAME/INSTANCE ok` or
`NAME/INSTANCE ERROR`. NAME is the topic, the group, the client id and the transactional id.

init                  Creates a transactional producer, and gets its producer id.
begin, commit, abort  Begins or ends a transaction.
send                  Writes NUMBER to each partition, and waits for all acknowledgements.
offsets               Adds NUMBER to the transaction as the group's offset of partition 0.
idempotent            Only Java and KafkaJS: creates a producer without transactions.
init-one-retry        Only KafkaJS: like `init`, but a `send` fails after its second timeout.
send-once             Only KafkaJS: like `send`, but it fails if the client has retried.
init-keeping-connections  Only librdkafka: like `init`, with socket.max.fails=0.
offsets-briefly       Only librdkafka: like `offsets`, with a timeout of 2 seconds.
enqueue               Only Java: writes NUMBER without waiting. `send` does not wait for it.
flush                 Only Java: waits for the enqueued records, and fails if one has failed.
resume                Only Java: creates a producer that adopts the transaction of instance NUMBER.
"""

import subprocess
import sys
import threading
from pathlib import Path
from queue import Empty, Queue

from brokers import PATIENCE_S


def driver_commands(clients: Path) -> dict[str, list[str]]:
    def java(tree: Path) -> list[str]:
        options = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
        log = f"-Dlog4j.configuration=file:{tree}/config/log4j.properties"
        return ["java", *options, log, "-cp", f"{clients}:{tree}/libs/*", "Driver"]

    here = Path(__file__).parent
    return {
        "librdkafka": [sys.executable, f"{here}/python/driver.py"],
        "java39": java(clients.parent / "kafka-tree"),
        "java44": java(clients.parent / "kafka-tree-4.4.0"),
        "franz-go": [f"{clients}/go-driver"],
        "sarama": [f"{clients}/go-driver"],
        "kafkajs": ["node", f"{here}/node/driver.js"],
        "aiokafka": [sys.executable, f"{here}/python/driver.py"],
    }


class Driver:
    """Any thread may send commands, but only one at a time for each producer."""

    def __init__(self, command: list[str], log_file: Path) -> None:
        self.responses: dict[str, Queue[str]] = {}
        with open(log_file, "wb") as log:
            pipe = subprocess.PIPE
            self.child = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=log, bufsize=0)
        threading.Thread(target=self.read_responses, daemon=True).start()

    def read_responses(self) -> None:
        for line in self.child.stdout:
            producer, response = line.decode().rstrip().split(" ", 1)
            self.responses[producer].put(response)
        for responses in list(self.responses.values()):
            responses.put("the driver has ended")

    def attempt(self, producer: str, command: str, number: int = 0) -> str:
        responses = self.responses.setdefault(producer, Queue())
        self.child.stdin.write(f"{producer} {command} {number}\n".encode())
        try:
            return responses.get(timeout=PATIENCE_S)
        except Empty:
            return f"no response within {PATIENCE_S} s"

    def run(self, producer: str, commands: str, number: int = 0) -> None:
        for command in commands.split():
            response = self.attempt(producer, command, number)
            assert response == "ok", f"`{command} {number}` failed: {response}"

    def close(self) -> None:
        self.child.kill()
        self.child.wait()
