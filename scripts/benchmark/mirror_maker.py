"""Finds, fetches and configures Apache Kafka's MirrorMaker 2."""

import os
import shutil
from pathlib import Path

from .servers import TREE, BenchError, Server, output_of
from .systems import KAFKA_HEAP, KAFKA_JAVA_OPTIONS, System

MIRROR_MAKER = "MirrorMaker 2"
RELEASE = "3.9.1"

# MirrorMaker runs in dedicated mode, and is tuned in its own favor:
# - It only copies records. Heartbeats, checkpoints, offset syncs and ACL syncs are off, although a
#   failover would need them. Its log therefore has an error about MirrorCheckpointConnector.
# - It has one task for each CPU. Its consumers poll 5,000 records instead of 500.
# - Its producers have batches of 512 KiB instead of 16, and five requests in flight instead of one.
#   They are idempotent, so the order is kept. They compress as the source's producer did.
# - The kernel sizes the socket buffers.
# The long timeouts of the worker outlast the pauses between its turns.
PROPERTIES = """\
clusters=source,destination
source.bootstrap.servers={source}
destination.bootstrap.servers={destination}
source->destination.enabled=true
source->destination.topics={topic}
replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
emit.heartbeats.enabled=false
emit.checkpoints.enabled=false
emit.offset-syncs.enabled=false
sync.topic.acls.enabled=false
tasks.max={tasks}
destination.plugin.discovery=service_load
source->destination.consumer.max.poll.records=5000
source->destination.consumer.receive.buffer.bytes=-1
destination.producer.batch.size=524288
destination.producer.linger.ms=5
destination.producer.enable.idempotence=true
destination.producer.max.in.flight.requests.per.connection=5
destination.producer.compression.type={compression}
destination.producer.send.buffer.bytes=-1
destination.session.timeout.ms=1800000
destination.rebalance.timeout.ms=1800000
replication.factor=1
checkpoints.topic.replication.factor=1
heartbeats.topic.replication.factor=1
config.storage.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
"""


def find_mirror_maker(directories: list[Path]) -> System | None:
    """Returns the MirrorMaker of the first installation of Apache Kafka that has one."""
    for directory in directories:
        for jar in sorted(directory.glob("libs/connect-mirror-[0-9]*.jar")):
            release = jar.stem.removeprefix("connect-mirror-")
            return System(MIRROR_MAKER, directory.resolve(), release)
    return None


def lay_out_mirror_maker() -> System:
    """Fetches the jars with Maven, unless an earlier run has done so."""
    tree = TREE / f"build/mirror-maker-{RELEASE}"
    (tree / "config").mkdir(parents=True, exist_ok=True)
    shutil.copy(TREE / "integration-tests/mixed/log4j.properties", tree / "config")
    if not (tree / "libs").exists():
        if not shutil.which("mvn"):
            raise BenchError("there is no mvn (Debian: default-jre-headless maven)")
        pom = Path(__file__).with_name("mirror-maker-pom.xml")
        command = ["mvn", "-q", "-B", "-f", str(pom), f"-Dkafka.version={RELEASE}"]
        # The rename keeps an interrupted download from passing for a complete one.
        output_of([*command, "dependency:copy-dependencies", f"-DoutputDirectory={tree}/libs.part"])
        (tree / "libs.part").rename(tree / "libs")
    return System(MIRROR_MAKER, tree, RELEASE)


def start_mirror_maker(system: System, home: Path, **values: str) -> Server:
    """`values` has the source, the destination, the topic and the compression for PROPERTIES."""
    properties = home / "mirror-maker.properties"
    properties.write_text(PROPERTIES.format(tasks=os.cpu_count() or 1, **values))
    options = f"{KAFKA_HEAP} {KAFKA_JAVA_OPTIONS} -Dkafka.logs.dir={home}".split()
    command = system.java(*options, "org.apache.kafka.connect.mirror.MirrorMaker", str(properties))
    return Server(command, 0, home / "mirror-maker.log", {})
