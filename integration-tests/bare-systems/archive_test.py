"""An unprivileged user unpacks the archive on a system that has only Java."""

import shutil
import subprocess

from benchmark.stores import new_store
from brokers import wait_until
from containers import Container, ContainerTest
from images import ARCHIVE, ONLY_JAVA, TREE, run

GLIBC = "/older/glibc/x86_64-conda-linux-gnu/sysroot/lib64"
OLDER_LOADER = (
    f"{GLIBC}/ld-linux-x86-64.so.2 --inhibit-cache "
    f"--library-path {GLIBC}:/older/libstdcxx/lib:/older/libcurl/lib"
)
QUICK_START = """
    bin/zookeeper-server-start.sh config/zookeeper.properties > zookeeper.out 2>&1 &
    until grep -qs 'binding to port' zookeeper.out; do sleep 0.1; done
    bin/kafka-server-start.sh config/server.properties
"""
# The client needs the system's CAs, and OpenSSL's legacy provider for a keystore as of Java 8.
RED_HAT_PATHS = """
    cd /files
    openssl pkcs12 -export -legacy -in broker.pem -passout pass:secret > old.p12
    printf '%s\\n' security.protocol=SSL ssl.keystore.{location=$PWD/old.p12,password=secret} > tls
    install -D -m 644 authority.pem /etc/pki/tls/certs/ca-bundle.crt
    mv /usr/lib/*/ossl-modules /usr/lib64
    rm -r /usr/lib/ssl /etc/ssl
"""
BROKER = "--bootstrap-server localhost:9092"


class ArchiveTest(ContainerTest):
    def setUp(self):
        self.files = self.new_directory()
        shutil.copy(ARCHIVE, self.files / "quokka.tar.gz")

    def unpack_and_run(self, script: str, **variables) -> Container:
        script = f"tar -xzf /files/quokka.tar.gz --strip-components=1\n{script}"
        mounts = {self.files: "/files", TREE / "build/older": "/older"}
        return self.start(ONLY_JAVA, ["bash", "-ec", script], variables, mounts)

    def test_quick_start(self):
        system = self.unpack_and_run(QUICK_START)
        system.wait_for("] started")
        self.check_first_record()
        output = system.execute(f"""
            bin/kafka-topics.sh --create --topic events {BROKER}
            echo 'an event' | bin/kafka-console-producer.sh --topic events {BROKER}
            bin/kafka-console-consumer.sh --topic events --from-beginning --max-messages 1 {BROKER}
            bin/zookeeper-shell.sh localhost:2181 ls /brokers/topics
            bin/kafka-server-stop.sh""")
        self.assertRegex(output, r"(?s)an event\n.*events, first\]")
        self.assertEqual(system.status(), 0)

    def test_cluster_start(self):
        system = self.unpack_and_run(f"""
            bin/cluster-start.sh
            bin/kafka-topics.sh --create --topic events --replication-factor 3 {BROKER}
            bin/cluster-stop.sh""")
        self.assertEqual(system.status(), 0, system.output())

    def test_newer_glibc_is_rejected(self):
        program = self.new_directory() / "program"
        source = "#include <cstdlib>\nint main() { return arc4random(); }"
        run(["g++", "-x", "c++", "-", "-o", program], input=source)
        check = [TREE / "scripts/package/check-symbol-versions.sh", program]
        result = subprocess.run(check, capture_output=True, text=True)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stderr, "GLIBC_2.36.*arc4random")

    def start_with_older_libraries(self, configs: dict[str, str]) -> Container:
        for name in ("quokka-broker", "quokka-tools"):
            (self.files / name).write_text(f'#!/bin/sh\nexec {OLDER_LOADER} ~/bin/{name} "$@"\n')
        (self.files / "configs").write_text("".join(f"{k}={v}\n" for k, v in configs.items()))
        run(["chmod", "-R", "a+rx", self.files])
        script = "cat /files/configs >> config/server.properties" + QUICK_START
        system = self.unpack_and_run(script, QUOKKA_BIN="/files")
        system.wait_for("] started")
        return system

    def test_tls_and_s3_with_the_libraries_and_paths_of_red_hat(self):
        store = self.enterContext(new_store("s3", self.new_directory() / "store"))
        run([TREE / "scripts/make-certificates.sh", "--dir", self.files, "localhost"])
        system = self.start_with_older_libraries(
            {f"quokka.remote.storage.{key}": value for key, value in store.configs().items()}
            | {
                "remote.log.storage.system.enable": "true",
                "remote.log.manager.task.interval.ms": "500",
                "listeners": "PLAINTEXT://localhost:9092,SSL://localhost:9093",
                "ssl.keystore.type": "PEM",
                "ssl.keystore.location": "/files/broker.pem",
            }
        )
        system.execute(RED_HAT_PATHS, as_root=True)
        topic = "--bootstrap-server localhost:9093 --topic tiered"
        system.execute(f"""
            bin/kafka-topics.sh {topic} --command-config /files/tls --create \
              --config remote.storage.enable=true --config local.retention.ms=1000
            seq 1000 | bin/kafka-console-producer.sh {topic} --producer.config /files/tls""")
        local_start = f"bin/kafka-get-offsets.sh {BROKER} --topic tiered --time earliest-local"
        wait_until(lambda: ":1000" in system.execute(local_start), "the local records to go")
        tls = ["-Xsecurity.protocol=SSL", f"-Xssl.ca.location={self.files}/authority.pem"]
        records = run(["kcat", "-C", "-b", "localhost:9093", *tls, "-t", "tiered", "-e"])
        self.assertEqual(records, run(["seq", "1000"]))
        libraries = system.execute("cat $(grep -ls libcurl /proc/[0-9]*/maps)", as_root=True)
        self.assertIn(f"{GLIBC}/libc.so.6", libraries)
        self.assertIn("/older/libstdcxx/lib/libgcc_s.so.1", libraries)
        self.assertIn("/libs/libstdc++.so.6", libraries)
        self.assertIn("/older/libcurl/lib/libcurl.so", libraries)
