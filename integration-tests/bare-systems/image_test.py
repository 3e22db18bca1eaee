"""Starts the images as `docker run` does."""

import signal
import urllib.request

from containers import Container, ContainerTest
from images import STAGES, run
from testcontainers_test import KRAFT, variables_for

DEVELOPMENT, PRODUCTION = STAGES["development"], STAGES["production"]


class ImageTest(ContainerTest):
    def setUp(self):
        self.volume = self.new_directory()

    def run_image(self, image=DEVELOPMENT, **variables) -> Container:
        return self.start(image, None, variables, {self.volume: "/var/lib/quokka"})

    def check_refusal(self, container: Container, reason: str) -> None:
        self.assertEqual(container.status(), 1)
        self.assertIn(reason, container.output())

    def test_needs_no_variable_and_keeps_its_data(self):
        container = self.run_image()
        container.wait_for("] started")
        self.check_first_record()
        # A published port arrives at the container's own address.
        headers = {"Host": "localhost:9644", "Accept": "text/html"}
        request = urllib.request.Request("http://127.0.0.2:9644/", None, headers)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as page:
            self.assertIn(b"Quokka", page.read())
        self.assertEqual(container.stop(), 0)
        self.assertIn("Shut down completed", container.output())
        for _ in ("after a clean stop", "after a kill"):
            container = self.run_image()
            container.wait_for("] started")
            self.assertEqual(run(["kcat", "-Ce", "-b", "localhost", "-t", "first"]), "hello\n")
            container.stop(signal.SIGKILL)

    def test_exits_if_either_process_dies(self):
        for program in ("java", "quokka-broker"):
            container = self.run_image()
            container.wait_for("] started")
            pid = run(["pgrep", "--parent", container.pid(), program]).strip()
            run(["kill", "-KILL", pid])
            self.assertNotEqual(container.status(), 0)

    def test_accepts_kraft_variables_on_its_own_volume(self):
        variables = variables_for(9092, True) | {
            "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:9092,BROKER://localhost:9093"
        }
        for _ in ("empty", "used"):
            container = self.run_image(**variables)
            container.wait_for("Kafka Server started")
            self.assertIn("ZooKeeper instead", container.output())
            self.assertIn(f"cluster id  {KRAFT['CLUSTER_ID']}", container.output())
            self.assertEqual(container.stop(), 0)

    def test_refuses_the_data_of_other_clusters(self):
        for version, reason in ((1, "data of a KRaft cluster"), (0, "another ZooKeeper")):
            (self.volume / "meta.properties").write_text(f"version={version}\n")
            self.check_refusal(self.run_image(**KRAFT), reason)
            self.assertEqual([each.name for each in self.volume.iterdir()], ["meta.properties"])

    def test_refuses_a_kraft_quorum(self):
        quorum = KRAFT | {"KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094,2@localhost:9095"}
        self.check_refusal(self.run_image(**quorum), "configured for KRaft")

    def test_does_not_join_another_zookeeper_by_accident(self):
        self.start(DEVELOPMENT).wait_for("] started")
        self.check_refusal(self.run_image(), "Port 2181 is taken")

    def test_production_image_has_no_java_and_joins_a_cluster(self):
        self.check_refusal(self.run_image(PRODUCTION, **KRAFT), "configured for KRaft")
        self.start(DEVELOPMENT).wait_for("] started")
        container = self.run_image(PRODUCTION, KAFKA_LISTENERS="PLAINTEXT://localhost:9093")
        container.wait_for("] started")
        container.execute("health-check.sh")
        self.assertEqual(container.execute("find /opt /usr -name java -o -name '*.jar'"), "")
        self.assertIn("2 brokers", run(["kcat", "-L", "-b", "localhost:9093"]))
        self.assertEqual(container.stop(), 0)
