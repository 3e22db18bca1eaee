#!/usr/bin/env python3
"""Sends the same requests to Apache Kafka 4.4 and to Quokka, and prints how the responses differ.

This script adds the APIs of Kafka 4 to the differential tester, a separate program that starts the
brokers, encodes requests and compares responses. The tester needs crc32c and cramjam from PyPI.
Run the script in the root of the repository after `make`. It exits with status 1 if a difference
is not listed in wanted-differences.tsv beside it.
"""

import argparse
import importlib
import json
import os
import re
import sys
import zipfile
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
Transcript = list[dict[str, Any]]
# The keys of __share_group_state for a single broker. The tester sets those of the other topics.
OVERRIDES = {
    "share.coordinator.state.topic.num.partitions": 1,
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
}


def write_schemas(jar: Path, folder: Path) -> None:
    """Writes the message schemas of Kafka's client jar in the form that the tester reads."""
    with zipfile.ZipFile(jar) as archive:
        names = [name for name in archive.namelist() if re.match(r"common/message/.*json$", name)]
        texts = [archive.read(name).decode() for name in names]
    schemas = [json.loads(re.sub(r"(?m)^\s*//.*$", "", text)) for text in texts]
    # The APIs of ZooKeeper mode remain in the jar, without versions or fields.
    messages = [schema for schema in schemas if schema["validVersions"] != "none"]
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "messages.json").write_text(json.dumps({"messages": messages}))
    (folder / "stored_schemas.json").write_text(json.dumps({"messages": []}))


def record_requests(target: Any) -> None:
    """Makes the target add each request to the entry of its response."""
    start, finish = target.start, target.finish

    def start_and_keep(api: str, version: int, body: Any, case: str, **options: Any) -> Any:
        pending = start(api, version, body, case, **options)
        pending.body = body
        return pending

    def finish_and_add(pending: Any) -> Any:
        response = finish(pending)
        if pending.record:
            target.transcript[-1]["request"] = target.normal(pending.body, "", {}, pending.case)
        return response

    target.start, target.finish = start_and_keep, finish_and_add


def run_cases(tester: Any, kind: str, options: argparse.Namespace) -> Transcript:
    """Runs the cases against a new broker, and saves its log and the transcript."""
    modules = [importlib.import_module(name) for name in ("version_cases", "share_cases")]
    groups = [(case.__name__, case) for module in modules for case in module.GROUPS]
    running = tester.Running(kind, 1)
    try:
        target = running.target(kind)
        record_requests(target)
        tester.script(target, [(name, lambda t, _, f=f: f(t)) for name, f in groups], options)
        target.fact("the broker is alive at the end", running.cluster.brokers[0].process.alive())
    finally:
        running.end(str(options.out / kind))
    text = json.dumps(target.transcript, indent=1)
    (options.out / f"{kind}.json").write_text(text)
    return json.loads(text)


def print_differences(rows: list[list[str]], kafka: Transcript, quokka: Transcript) -> None:
    sides = {
        name: {(e["group"], e["api"], str(e["v"]), e["case"]): e for e in transcript}
        for name, transcript in (("Kafka", kafka), ("Quokka", quokka))
    }
    for group, api, version, case, status, detail, *_ in rows:
        if status != "differs":
            continue
        key = (group, api, version, case)
        print(f"{api} v{version}, {group}: {case}\n  Kafka <> Quokka: {detail}")
        print(f"  request: {json.dumps(sides['Kafka'].get(key, {}).get('request'))}")
        for name, entries in sides.items():
            if entry := entries.get(key):
                messages = [text for text in entry["soft"].values() if text]
                print(f"  {name}: {entry['outcome']} {json.dumps(entry['answer'])} {messages}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tester", type=Path, help="the folder that has the tester's run.py")
    parser.add_argument("--out", type=Path, default=Path("build/differential"))
    parser.add_argument("--reuse", action="store_true", help="reuse Kafka's last responses")
    parser.add_argument("--verbose", action="store_true")
    options = parser.parse_args()
    if not (options.tester / "run.py").exists():
        parser.error(f"{options.tester} has no run.py")

    sys.dont_write_bytecode = True
    sys.path += [str(options.tester), str(options.tester.resolve().parent)]
    libs = Path(importlib.import_module("cluster").kafka_tree("kafka4")) / "libs"
    write_schemas(next(libs.glob("kafka-clients-*.jar")), options.out / "schemas")
    os.environ["KAFKA_FACTS"] = str(options.out / "schemas")
    tester = importlib.import_module("run")
    tester.OVERRIDES.update(OVERRIDES)

    saved = options.out / "kafka4.json"
    reuses = options.reuse and saved.exists()
    kafka = json.loads(saved.read_text()) if reuses else run_cases(tester, "kafka4", options)
    quokka = run_cases(tester, "quokka", options)
    rows = tester.verdicts(kafka, quokka, tester.lines(HERE / "wanted-differences.tsv"), [])
    print_differences(rows, kafka, quokka)
    summary, total = tester.summary(rows)
    print(summary)
    # Two equal transcripts prove nothing if a script failed or a wait timed out in both.
    failed = [e["case"] for e in kafka if e["case"].startswith("the group's script ends")]
    failed += [e["case"] for e in kafka if e["outcome"] == "fact" and e["answer"] is False]
    if failed:
        print(f"These steps failed against Kafka itself: {failed}")
    return 1 if total["differs"] or failed else 0


if __name__ == "__main__":
    sys.exit(main())
