"""Runs the images of images.py. All containers share the test's network namespace."""

import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from brokers import PATIENCE_S, wait_until
from images import HOME, Image, run

FIRST_RECORD_SECONDS_MAX = 10


class Container:
    def __init__(self, image: Image, home: Path, command: list[str], variables, mounts) -> None:
        self.image, self.log = image, home / "output"
        self.environment = image.environment(variables)
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [*image.enter(home, mounts), *self.environment, *command],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def output(self) -> str:
        return self.log.read_text()

    def wait_for(self, text: str) -> None:
        wait_until(lambda: self.process.poll() is not None or text in self.output(), text)
        assert text in self.output(), self.output()

    def pid(self) -> str:
        return run(["pgrep", "--parent", str(self.process.pid)]).strip()

    def execute(self, script: str, as_root: bool = False) -> str:
        user = "0" if as_root else self.image.user.split(":")[0]
        enter = ["nsenter", "-t", self.pid(), "-m", "-u", "-p", "-r", "-S", user, "-G", user]
        return run([*enter, *self.environment, "bash", "-ec", script], timeout=PATIENCE_S)

    def status(self) -> int:
        return self.process.wait(PATIENCE_S)

    def stop(self, how: int = signal.SIGTERM) -> int:
        if self.process.poll() is None:
            os.kill(int(self.pid()), how)
        return self.status()


class ContainerTest(unittest.TestCase):
    def new_directory(self) -> Path:
        directory = Path(tempfile.mkdtemp(dir=HOME))
        directory.chmod(0o777)
        self.addCleanup(shutil.rmtree, directory)
        return directory

    def start(self, image: Image, command=None, variables=None, mounts=None) -> Container:
        self.began = time.monotonic()
        command = command or image.entry_point
        container = Container(image, self.new_directory(), command, variables or {}, mounts or {})
        self.addCleanup(container.stop, signal.SIGKILL)
        return container

    def check_first_record(self, port: int = 9092, configs=()) -> None:
        """librdkafka commits a transaction, and reads its record as a member of a group."""
        kcat = ["kcat", "-b", f"localhost:{port}", "-m", "30", *(f"-X{each}" for each in configs)]
        run([*kcat, "-P", "-t", "first", "-Xtransactional.id=first"], input="hello\n", timeout=60)
        consume = ["-G", "first", "-Xauto.offset.reset=earliest", "-c", "1", "first"]
        self.assertEqual(run([*kcat, *consume], timeout=60), "hello\n")
        seconds = time.monotonic() - self.began
        print(f"first record after {seconds:.1f} s", end=" ", flush=True)
        self.assertLess(seconds, FIRST_RECORD_SECONDS_MAX)
