#!/usr/bin/env python3
"""Adds the missing rows of message_vectors.tsv, using the serializer of a release of Apache Kafka.

A row is missing if a header in protocol/ declares a message version that the file lacks. Existing
rows are never changed, but they are compared with this release, and differences are listed.
Needs Maven and a JDK 17 or newer (Debian: maven default-jdk-headless).
"""

import argparse
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
VECTORS = ROOT / "protocol/messages/testdata/message_vectors.tsv"
COLUMNS = "message\tversion\tvariant\thex"
# The coordinators' jars have the records of the internal topics.
ARTIFACTS = ("kafka-clients", "kafka-group-coordinator", "kafka-transaction-coordinator")
# Kafka has this jar since 4.0.
SHARE_ARTIFACT = "kafka-share-coordinator"
DECLARATION = re.compile(r'kName = "(\w+)";.*?kVersionMin = (\d+),\s+kVersionMax = (\d+)', re.S)

# The rows of the file by message and version.
Rows = dict[tuple[str, int], list[str]]


def declared_versions() -> list[tuple[str, int]]:
    """Returns every version of every message that messages_test.cc expects."""
    listed = (ROOT / "protocol/messages/every_message.h").read_text()
    messages = [*re.findall(r"^  X\((\w+)\)", listed, re.M), "RequestHeader", "ResponseHeader"]
    ranges = {
        name: range(int(first), int(last) + 1)
        for header in (ROOT / "protocol").rglob("*.h")
        for name, first, last in DECLARATION.findall(header.read_text())
    }
    for message in messages:
        if message not in ranges:
            sys.exit(f"No header in protocol/ declares kName and the versions of {message}.")
    return [(message, version) for message in messages for version in ranges[message]]


def parse_rows(lines: list[str]) -> Rows:
    rows: Rows = {}
    for line in lines:
        message, version, _ = line.split("\t", 2)
        rows.setdefault((message, int(version)), []).append(line)
    return rows


def fetch_jars(release: str) -> Path:
    folder = ROOT / "build/kafka-jars" / release
    folder.mkdir(parents=True, exist_ok=True)
    artifacts = ARTIFACTS if release.startswith("3.") else (*ARTIFACTS, SHARE_ARTIFACT)
    wanted = [("org.apache.kafka", artifact, release) for artifact in artifacts]
    for group, artifact, version in [*wanted, ("org.slf4j", "slf4j-api", "1.7.36")]:
        if (folder / f"{artifact}-{version}.jar").exists():
            continue
        name = f"{group}:{artifact}:{version}"
        command = ["mvn", "-q", "-B", "dependency:copy", f"-Dartifact={name}"]
        command.append(f"-DoutputDirectory={folder}")
        maven = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        if maven.returncode != 0:
            sys.exit(f"Maven cannot fetch {name}:\n{maven.stdout[:1000]}")
    return folder


def serialize(jars: Path, versions: list[tuple[str, int]]) -> Rows:
    command = ["java", "-cp", f"{jars}/*", str(ROOT / "scripts/dev/MessageVectors.java")]
    wanted = "".join(f"{message} {version}\n" for message, version in versions)
    java = subprocess.run(command, input=wanted, capture_output=True, text=True, check=False)
    if java.returncode != 0:
        sys.exit(f"MessageVectors.java failed:\n{java.stderr}")
    return parse_rows(java.stdout.splitlines())


def names(versions: list[tuple[str, int]]) -> str:
    return ", ".join(f"{message} v{version}" for message, version in versions)


def write_vectors(comments: list[str], rows: Rows) -> None:
    order = list(dict.fromkeys(message for message, _ in rows))
    keys = sorted(rows, key=lambda key: (order.index(key[0]), key[1]))
    lines = [*comments, COLUMNS, *(line for key in keys for line in rows[key])]
    VECTORS.write_text("\n".join(lines) + "\n")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", help="a release of Apache Kafka from 3.9.0 on, such as 4.4.0")
    release = parser.parse_args().release
    for program in ("java", "mvn"):
        if shutil.which(program) is None:
            sys.exit(f"{program} is not installed (Debian: maven default-jdk-headless).")

    lines = VECTORS.read_text().splitlines()
    comments = lines[: lines.index(COLUMNS)]
    rows = parse_rows(lines[len(comments) + 1 :])
    declared = declared_versions()
    made = serialize(fetch_jars(release), declared)

    compared = [key for key in made if key in rows]
    different = [key for key in compared if made[key] != rows[key]]
    print(f"Kafka {release} has {len(compared)} of the file's {len(rows)} message versions.")
    print(f"Different, and left unchanged: {names(different)}" if different else "All are equal.")

    added = [key for key in made if key not in rows]
    if added:
        rows.update({key: made[key] for key in added})
        write_vectors([*comments, f"# From Kafka {release}: {names(added)}"], rows)
        print(f"Added: {names(added)}")
    missing = [key for key in declared if key not in rows]
    if missing:
        print(f"Still missing, because Kafka {release} does not have them: {names(missing)}")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
