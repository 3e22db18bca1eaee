"""Starts the development image with the variables and commands of Testcontainers' Kafka modules."""

import socket

from brokers import wait_until
from containers import Container, ContainerTest
from images import STAGES, TREE, run

KRAFT = {
    "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw",
    "KAFKA_NODE_ID": "1",
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094",
}
STARTED, RUNNING = "[KafkaServer id=1] started", "Transitioning from RECOVERY to RUNNING"
SCRIPTS = "/etc/confluent/docker"
RUN = f"{SCRIPTS}/run"
LAUNCH = f". {SCRIPTS}/bash-config; {SCRIPTS}/configure; {SCRIPTS}/launch"
SKIP_CHECKS = f"echo > {SCRIPTS}/ensure"


def variables_for(port: int, is_kraft: bool) -> dict[str, str]:
    ports = {"PLAINTEXT": port, "BROKER": 9093 if port == 9092 else 9092}
    ports |= {"CONTROLLER": 9094} if is_kraft else {}
    return (KRAFT if is_kraft else {"KAFKA_ZOOKEEPER_CONNECT": "localhost:2181"}) | {
        "KAFKA_LISTENERS": ",".join(f"{name}://0.0.0.0:{ports[name]}" for name in ports),
        "KAFKA_ADVERTISED_LISTENERS": (
            f"PLAINTEXT://localhost:{port},BROKER://container:{ports['BROKER']}"
        ),
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": ",".join(f"{name}:PLAINTEXT" for name in ports),
        "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
        "KAFKA_BROKER_ID": "1",
        "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
        "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1",
        "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": str(2**63 - 1),
        "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
    }


def start_zookeeper(file: str = "zookeeper.properties") -> str:
    configs = "clientPort=2181 dataDir=/var/lib/zookeeper/data dataLogDir=/var/lib/zookeeper/log"
    return f"printf '%s\\n' {configs} > {file}; zookeeper-server-start {file} &"


def format_storage(options: str = f"-t {KRAFT['CLUSTER_ID']}") -> str:
    command = f"kafka-storage format --ignore-formatted -c /etc/kafka/kafka.properties {options}"
    edit = f"sed -i /KAFKA_ZOOKEEPER_CONNECT/d {SCRIPTS}/configure"
    return f"{edit}; echo '{command}' >> {SCRIPTS}/configure"


class TestcontainersTest(ContainerTest):
    def run_script(self, variables: dict[str, str], steps: list[str], mounts=None) -> Container:
        # Unlike the modules' scripts, this one stops at an error.
        return self.start(STAGES["development"], ["sh", "-ec", "\n".join(steps)], variables, mounts)

    def check(self, port: int, is_kraft: bool, steps: list[str], line: str, **variables) -> None:
        self.run_script(variables_for(port, is_kraft) | variables, steps).wait_for(line)
        self.check_first_record(port)

    def test_java_and_dotnet_as_apache(self):
        self.check(9092, True, ["unset KAFKA_BROKER_ID", "/etc/kafka/docker/run"], RUNNING)

    def test_java_as_confluent(self):
        self.check(9092, True, ["unset KAFKA_BROKER_ID", RUN], RUNNING)

    def test_deprecated_java(self):
        self.check(9093, False, [SKIP_CHECKS, start_zookeeper("/tmp/zk.properties"), RUN], STARTED)

    def test_deprecated_java_with_kraft(self):
        self.check(9093, True, [SKIP_CHECKS, format_storage(), RUN], RUNNING)

    def test_go(self):
        steps = ["unset CLUSTER_ID", format_storage('-t "$(kafka-storage random-uuid)"')]
        rest = variables_for(9093, True)["KAFKA_LISTENERS"]
        steps += [SKIP_CHECKS, LAUNCH]
        self.check(9093, True, steps, RUNNING, KAFKA_REST_BOOTSTRAP_SERVERS=rest)

    def test_python(self):
        listeners = "PLAINTEXT://localhost:9093,BROKER://$(hostname -i):9092"
        steps = [start_zookeeper(), f"export KAFKA_ADVERTISED_LISTENERS={listeners}", LAUNCH]
        self.check(9093, False, steps, STARTED)

    def test_python_with_kraft(self):
        self.check(9093, True, [format_storage(), LAUNCH], "Kafka Server started")

    def test_dotnet_as_confluent(self):
        variables = variables_for(9092, True)
        del variables["KAFKA_PROCESS_ROLES"], variables["KAFKA_CONTROLLER_LISTENER_NAMES"]
        variables["KAFKA_ADVERTISED_LISTENERS"] += ","
        steps = [SKIP_CHECKS, start_zookeeper(), f"exec {RUN}"]
        self.check(9092, False, steps, STARTED, **variables)

    def test_a_starting_zookeeper_ignores_the_first_connection(self):
        steps = [f"(until [ -e go ]; do sleep 0.1; done; {start_zookeeper()}) &", LAUNCH]
        with socket.create_server(("127.0.0.1", 2181)) as starting:
            starting.settimeout(60)
            container = self.run_script(variables_for(9093, False), steps)
            ignored, _ = starting.accept()
        with ignored:
            container.execute("touch go")
            container.wait_for(STARTED)
            self.check_first_record(9093)

    def start_as_node(self, is_kraft: bool, steps: list[str]) -> Container:
        """Adds the module's SASL_SSL listener, and waits for the image's HEALTHCHECK."""
        self.secrets = self.new_directory()
        run([TREE / "scripts/make-certificates.sh", "--dir", self.secrets, "localhost"])
        export = "openssl pkcs12 -export -in broker.pem -passout pass:secret > keys.pfx"
        run(["sh", "-c", export], cwd=self.secrets)
        variables = variables_for(9093, is_kraft) | {
            "KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE": "false",
            "KAFKA_SSL_PROTOCOL": "TLSv1.2",
            "KAFKA_SSL_KEYSTORE_LOCATION": "/etc/kafka/secrets/keys.pfx",
            "KAFKA_SSL_KEYSTORE_PASSWORD": "secret",
            "KAFKA_SSL_KEYSTORE_TYPE": "PKCS12",
            "KAFKA_SASL_ENABLED_MECHANISMS": "SCRAM-SHA-512",
            "KAFKA_LISTENER_NAME_SECURE_SCRAM-SHA-512_SASL_JAAS_CONFIG": (
                "org.apache.kafka.common.security.scram.ScramLoginModule required;"
            ),
        }
        variables["KAFKA_LISTENERS"] += ",SECURE://0.0.0.0:9096"
        variables["KAFKA_ADVERTISED_LISTENERS"] += ",SECURE://localhost:9096"
        variables["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] += ",SECURE:SASL_SSL"
        steps = ["echo waiting; until [ -e go ]; do sleep 0.1; done", *steps, RUN]
        container = self.run_script(variables, steps, {self.secrets: "/etc/kafka/secrets"})
        container.wait_for("waiting")
        health = "health-check.sh || echo unhealthy"
        self.assertIn("unhealthy", container.execute(f"{health}; touch go"))
        wait_until(lambda: not container.execute(health), "the health check")
        return container

    def check_login(self) -> None:
        login = ["sasl.mechanism=SCRAM-SHA-512", "sasl.username=app", "sasl.password=secret"]
        tls = ["security.protocol=SASL_SSL", f"ssl.ca.location={self.secrets}/authority.pem"]
        self.check_first_record(9096, login + tls)

    def test_node(self):
        self.start_as_node(False, [SKIP_CHECKS, start_zookeeper()]).execute(
            "kafka-configs --alter --zookeeper localhost:2181 --entity-type users "
            "--entity-name app --add-config 'SCRAM-SHA-512=[password=secret]'"
        )
        self.check_login()

    def test_node_with_kraft(self):
        user = '--add-scram "SCRAM-SHA-512=[name=app,password=secret]"'
        self.start_as_node(True, [format_storage(user)])
        self.check_login()
