#!/usr/bin/env python3
"""usage: documented-commands.py TREE [TRANSCRIPT]

Types the commands of a transcript, by default documented-commands.txt, as a person does in the
folder of an installed tree. They run in a network and a process namespace of their own: the
ports are those of Apache Kafka's documentation, and no server outlives the test.

A transcript has a command, and below it what it prints. Lines may be left out, and blanks do not
count.

    $ command    runs to its end, and must succeed
    ! command    the same, and must fail
    ~ command    is repeated until it prints what is expected
    & command    goes on in the background once it has printed what is expected
    > text       is typed into the command above
    ^C           interrupts the command that went into the background last
    # comment
"""

import fcntl
import os
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path

TIMEOUT_S = 90
SIOCSIFFLAGS, IFF_UP = 0x8914, 1  # Linux constants for the flags of a network interface


@dataclass
class Step:
    line: int
    kind: str
    command: str
    typed: str = ""
    expected: list[str] = field(default_factory=list)


def steps_of(transcript: Path) -> list[Step]:
    steps: list[Step] = []
    for number, line in enumerate(transcript.read_text().splitlines(), 1):
        if line == "^C":
            steps.append(Step(number, "^C", ""))
        elif line[:2] in ("$ ", "! ", "~ ", "& "):
            steps.append(Step(number, line[0], line[2:]))
        elif steps and steps[-1].command.endswith("\\"):
            steps[-1].command += "\n" + line
        elif line.startswith("> "):
            steps[-1].typed += line[2:] + "\n"
        elif line.strip() and not line.startswith("#"):
            steps[-1].expected.append(line)
    return steps


def prints(output: str, expected: list[str]) -> bool:
    text, at = " ".join(output.split()), 0
    for line in expected:
        words = " ".join(line.split())
        at = text.find(words, at)
        if at < 0:
            return False
        at += len(words)
    return True


class Terminal:
    def __init__(self, folder: Path):
        self.folder = folder
        self.background: list[tuple[Step, subprocess.Popen[str]]] = []

    def start(self, step: Step) -> tuple[subprocess.Popen[str], Path]:
        output = self.folder / f"output-{step.line}"
        with output.open("w") as file:
            process = subprocess.Popen(
                ["bash", "-c", step.command],
                cwd=self.folder,
                stdin=subprocess.PIPE,
                stdout=file,
                stderr=file,
                text=True,
            )
        assert process.stdin
        process.stdin.write(step.typed)
        process.stdin.close()
        return process, output

    def run(self, step: Step) -> str | None:
        """What is wrong, or None."""
        if step.kind == "^C":
            started, process = self.background.pop()
            process.send_signal(signal.SIGINT)
            code = process.wait(TIMEOUT_S)
            return (
                None
                if code in (0, 130, -signal.SIGINT)
                else f"{started.command} ended with status {code}"
            )
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            process, output = self.start(step)
            if step.kind == "&":
                self.background.append((step, process))
                while (
                    not prints(output.read_text(), step.expected)
                    and process.poll() is None
                    and time.monotonic() < deadline
                ):
                    time.sleep(0.05)
            else:
                process.wait(TIMEOUT_S)
            is_printed = prints(output.read_text(), step.expected)
            if step.kind != "~" or is_printed or time.monotonic() > deadline:
                break
        if not is_printed:
            return f"does not print\n{chr(10).join(step.expected)}\nbut\n{output.read_text()}"
        if step.kind != "&" and (process.returncode == 0) == (step.kind == "!"):
            return f"ended with status {process.returncode}:\n{output.read_text()}"
        return None


def enter_namespaces() -> None:
    """Starts this program again, alone with a loopback device."""
    alone = ["unshare", "--net", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() != 0:
        alone.insert(1, "--map-root-user")
    if subprocess.run([*alone, "true"], capture_output=True, check=False).returncode != 0:
        print("documented-commands.py: skipped, for this user may not make network namespaces")
        sys.exit()
    os.execvp("unshare", [*alone, "env", "QUOKKA_IS_ALONE=1", sys.executable, *sys.argv])


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    if "QUOKKA_IS_ALONE" not in os.environ:
        enter_namespaces()
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sh22x", b"lo", IFF_UP))
    socket.sethostname("localhost")  # brokers advertise it, and DNS is unreachable here
    # A background job of a script ignores SIGINT, and the commands would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    tree = Path(sys.argv[1]).resolve()
    transcript = Path(sys.argv[2]) if len(sys.argv) > 2 else Path(__file__).with_suffix(".txt")
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        for name in ("bin", "share"):
            (folder / name).symlink_to(tree / name)
        # The servers store their data below /tmp, which other users may share.
        shutil.copytree(tree / "config", folder / "config")
        for file in ("server.properties", "zookeeper.properties"):
            settings = folder / "config" / file
            settings.write_text(settings.read_text().replace("=/tmp/", f"={folder}/"))
        terminal, failed = Terminal(folder), 0
        steps = steps_of(transcript)
        for step in steps:
            if wrong := terminal.run(step):
                print(
                    f"{transcript.name}:{step.line}: {step.command or step.kind}: {wrong}",
                    file=sys.stderr,
                )
                failed += 1
    print(f"{len(steps) - failed} of {len(steps)} documented commands do what they should")
    sys.exit(min(failed, 1))


if __name__ == "__main__":
    main()
