#!/usr/bin/env python3
"""Starts a broker for each row of table.py, tries the row's clients, and compares with Kafka.

With --quokka the outcomes must be those in kafka-outcomes.tsv, or those in differences.tsv.
With --kafka they must be those in kafka-outcomes.tsv, which --record rewrites instead.
Run it from the root of the project.
"""

import argparse
import re
import socket
import sys
import tempfile
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import brokers
import clients
import table
from credentials import Credentials

HERE = Path(__file__).parent
NO_START, NOBODY = "no start", "nobody"
RECORDED_HEADING = (
    "# What Apache Kafka 3.9.1 on Java 17 does with each row of table.py: the "
    "clients that it admits.\n"
)
# Small and quick brokers.
BASE_KEYS = {
    "broker.id": "1",
    "inter.broker.listener.name": "INTERNAL",
    "num.network.threads": "1",
    "num.io.threads": "1",
    "background.threads": "2",
    "log.cleaner.enable": "false",
    "controlled.shutdown.enable": "false",
    "connection.failed.authentication.delay.ms": "0",
}


def read_outcomes(name):
    """{row: (outcome, the section that it stands in)}"""
    outcomes, section = {}, ""
    for line in (HERE / name).read_text().splitlines():
        if line.startswith("["):
            section = line
        elif line and not line.startswith("#"):
            row, outcome = line.split("\t")
            outcomes[row] = (outcome, section)
    return outcomes


def admitted_in(outcome):
    return set() if outcome in (NO_START, NOBODY) else set(outcome.split())


def as_property(value):
    """Kafka reads the file as ISO-8859-1, so anything else is escaped."""
    return "".join(
        c if " " <= c <= "~" else f"\\u{ord(c):04x}" for c in value.replace("\\", "\\\\")
    )


def try_row(setup, broker, zookeeper, credentials):
    """Returns the outcome, and the last line of the broker's log."""
    chroot = "/" + uuid.uuid4().hex
    home = Path(tempfile.mkdtemp(dir=credentials.directory))
    internal_port, port = brokers.free_port(), brokers.free_port()

    def filled(value):
        value = value.replace("<dir>", str(credentials.directory)).replace(
            "<zookeeper>", zookeeper + chroot
        )
        return re.sub(r"<file:(.*?)>", lambda match: credentials.text(match[1]), value)

    keys = {
        **BASE_KEYS,
        "zookeeper.connect": "<zookeeper>",
        "log.dirs": str(home / "data"),
        "listeners": f"INTERNAL://127.0.0.1:{internal_port},"
        f"CLIENT://{f'[{setup.host}]' if ':' in setup.host else setup.host}:{port}",
        "listener.security.protocol.map": f"INTERNAL:PLAINTEXT,CLIENT:{setup.protocol}",
        **setup.keys,
    }
    (home / "server.properties").write_text(
        "".join(f"{key}={as_property(filled(value))}\n" for key, value in keys.items())
    )
    options = [filled(each) for each in setup.jvm_options]
    if setup.jaas_file:
        (home / "jaas.conf").write_text(setup.jaas_file)
        options.append(f"-Djava.security.auth.login.config={home}/jaas.conf")
    brokers.create_znodes(
        zookeeper, {chroot: "", **{chroot + path: value for path, value in setup.znodes.items()}}
    )
    with broker.running(home / "server.properties", options, internal_port) as has_started:
        outcome = NO_START
        if has_started:
            uses_tls = setup.protocol.endswith("SSL")
            admitted = [
                name
                for name, each in setup.clients.items()
                if clients.is_admitted(each, (setup.host, port), uses_tls, credentials)
            ]
            outcome = " ".join(admitted) or NOBODY
    return outcome, (home / "log").read_text(errors="replace").strip().rpartition("\n")[2]


def mistake_of_quokka(outcome, kafkas, difference):
    expected, section = difference or (kafkas, "")
    if outcome != expected:
        return f"Quokka: {outcome}; expected: {expected}; Kafka: {kafkas}"
    if difference and expected == kafkas:
        return "differences.tsv lists it, but there is no difference"
    if not admitted_in(outcome) <= admitted_in(kafkas) and section != "[promised]":
        return f"Quokka admits {outcome}, but Kafka {kafkas}"
    return ""


def has_ipv6():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    kind = parser.add_mutually_exclusive_group(required=True)
    kind.add_argument("--quokka", metavar="PROGRAM", help="the quokka-broker to test")
    kind.add_argument("--kafka", metavar="TREE", help="a directory with Kafka's jars in libs/")
    parser.add_argument("--zookeeper", required=True, metavar="HOST:PORT")
    parser.add_argument(
        "--only", default="", metavar="REGEX", help="run the rows whose names match"
    )
    parser.add_argument(
        "--record", action="store_true", help="write Kafka's outcomes instead of comparing them"
    )
    parser.add_argument(
        "--shard",
        type=int,
        nargs=2,
        default=(0, 1),
        metavar=("INDEX", "COUNT"),
        help="run one row of every COUNT, beginning with row INDEX",
    )
    arguments = parser.parse_args()
    shard_index, shard_count = arguments.shard
    if not 0 <= shard_index < shard_count:
        parser.error("--shard needs an INDEX from 0 to COUNT - 1")
    if arguments.record and not arguments.kafka:
        parser.error("--record needs --kafka")

    all_rows = table.rows()
    chosen = {
        name: setup
        for name, setup in list(all_rows.items())[shard_index::shard_count]
        if re.search(arguments.only, name) and (":" not in setup.host or has_ipv6())
    }
    chain_groups = {setup.chain_group for setup in chosen.values() if setup.chain_group}
    broker = brokers.Kafka(arguments.kafka) if arguments.kafka else brokers.Quokka(arguments.quokka)
    try:
        with (
            tempfile.TemporaryDirectory(prefix="quokka-admission-") as directory,
            ThreadPoolExecutor(broker.threads) as pool,
        ):
            credentials = Credentials(Path(directory), chain_groups)
            results = dict(
                zip(
                    chosen,
                    pool.map(
                        lambda each: try_row(each, broker, arguments.zookeeper, credentials),
                        chosen.values(),
                    ),
                    strict=True,
                )
            )
    finally:
        broker.close()

    recorded = {name: outcome for name, (outcome, _) in read_outcomes("kafka-outcomes.tsv").items()}
    if arguments.record:
        recorded |= {name: outcome for name, (outcome, _) in results.items()}
        lines = [f"{name}\t{recorded[name]}\n" for name in all_rows if name in recorded]
        (HERE / "kafka-outcomes.tsv").write_text(RECORDED_HEADING + "".join(lines))
        return 0
    differences = read_outcomes("differences.tsv")
    mistakes = [
        f"{name}: there is no such row" for name in (recorded | differences) if name not in all_rows
    ]
    for name, (outcome, last_words) in results.items():
        kafkas = recorded.get(name, "not recorded")
        if arguments.kafka:
            mistake = "" if outcome == kafkas else f"Kafka: {outcome}; recorded: {kafkas}"
        else:
            mistake = mistake_of_quokka(outcome, kafkas, differences.get(name))
        if mistake:
            mistakes.append(
                f"{name}: {mistake}" + (f"\n    {last_words}" if outcome == NO_START else "")
            )
    print(
        *mistakes,
        f"{len(results)} of {len(all_rows)} rows ran, {len(mistakes)} are wrong",
        sep="\n",
    )
    return 1 if mistakes or not results else 0


if __name__ == "__main__":
    sys.exit(main())
