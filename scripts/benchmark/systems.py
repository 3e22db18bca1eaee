"""The systems that are compared, and the commands that start their brokers."""

import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .servers import TREE, BenchError

PROGRAMS = TREE / "build/shipped"
TOOLS, APPLICATION = "quokka-tools", "integration-tests/application/application"  # below PROGRAMS
QUOKKA, BASELINE = "Quokka", "baseline"
KRAFT_RELEASE = "4.4.0"
KAFKA_HEAP = "-Xms1G -Xmx1G"
# These are the defaults of kafka-run-class.sh, for a directory that has only the jars.
KAFKA_JAVA_OPTIONS = (
    "-server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 "
    "-XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15 -Djava.awt.headless=true"
)


def java_program() -> str:
    """Returns the java of JAVA_HOME, or else of the PATH, as kafka-run-class.sh does."""
    home = os.environ.get("JAVA_HOME")
    return f"{home}/bin/java" if home else "java"


def java_version() -> str:
    """Returns the version of the Java that runs Kafka. Fails if that Java does not start."""
    program = java_program()
    source = "JAVA_HOME" if os.environ.get("JAVA_HOME") else "the PATH"
    try:
        done = subprocess.run(
            [program, "-version"], check=False, capture_output=True, text=True, errors="replace"
        )
    except OSError as error:
        raise BenchError(
            f"cannot run '{program}' from {source}: {error.strerror}. "
            "Kafka needs it, so set JAVA_HOME to the directory of a JDK."
        ) from None
    printed = (done.stderr + done.stdout).strip()
    if done.returncode != 0:
        raise BenchError(f"'{program} -version' from {source} has failed: {printed}")
    match = re.search(r'^\S+ version "(.+?)"', printed, re.MULTILINE)
    return match[1] if match else "of an unknown version"


@dataclass(frozen=True)
class System:
    """A build of Quokka, or a release of Apache Kafka."""

    name: str
    directory: Path
    kafka_release: str = ""

    @property
    def is_kafka(self) -> bool:
        return bool(self.kafka_release)

    @property
    def uses_kraft(self) -> bool:
        return self.is_kafka and int(self.kafka_release.split(".")[0]) >= 4

    @property
    def has_share_groups(self) -> bool:
        return self.uses_kraft or not self.is_kafka

    def java(self, *words: str) -> list[str]:
        logging = f"-Dlog4j.configuration=file:{self.directory}/config/log4j.properties"
        return [java_program(), logging, "-cp", f"{self.directory}/libs/*", *words]

    def start_command(self, properties: Path) -> list[str]:
        if not self.is_kafka:
            return [str(self.directory / "quokka-broker"), str(properties)]
        script = self.directory / "bin/kafka-server-start.sh"
        if script.exists():
            return [str(script), str(properties)]
        options = f"{KAFKA_HEAP} {KAFKA_JAVA_OPTIONS}".split()
        return self.java(*options, "kafka.Kafka", str(properties))


def kafka_release(directory: Path) -> str:
    for jar in sorted(directory.glob("libs/kafka_2.*.jar")):
        if match := re.fullmatch(r"kafka_2\.\d+-(\d+\.\d+.*)\.jar", jar.name):
            return match[1]
    raise BenchError(f"{directory} is not an Apache Kafka: it has no libs/kafka_2.*.jar")


def kafka_systems(directories: list[Path]) -> list[System]:
    """Returns one system for each major release, from the first directory that has it."""
    found: dict[str, tuple[str, Path]] = {}
    for directory in directories:
        release = kafka_release(directory)
        found.setdefault(release.split(".")[0], (release, directory.resolve()))
    # Scripts that read results.json expect a single Kafka under this plain name.
    return [
        System("Kafka" if len(found) == 1 else f"Kafka {release}", directory, release)
        for release, directory in sorted(found.values())
    ]


def lay_out_kafka() -> tuple[list[Path], str]:
    """Fetches Kafka 3.9 and 4.4. Returns their directories, and why any of them is missing."""
    tree = TREE / "build/kafka-tree"
    command = [str(TREE / "integration-tests/mixed/lay-out-kafka.sh"), str(tree), KRAFT_RELEASE]
    done = subprocess.run(command, check=False, capture_output=True, text=True)
    trees = [each for each in (tree, Path(f"{tree}-{KRAFT_RELEASE}")) if (each / "libs").exists()]
    return trees, (done.stdout + done.stderr).strip() if done.returncode else ""
