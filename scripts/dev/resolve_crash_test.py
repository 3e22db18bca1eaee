"""Tests resolve-crash.sh with a small program that stands in for the broker."""

import gzip
import pathlib
import re
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).parent.parent / "resolve-crash.sh"


def output_of(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


class ResolveCrashTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.folder = pathlib.Path(directory.name)
        source, program = self.folder / "victim.cc", self.folder / "quokka-broker"
        source.write_text("\nint main() {}\n")
        output_of("g++", "-g1", "-Wl,--build-id", source, "-o", program)
        self.build_id = re.search(r"Build ID: (\w+)", output_of("readelf", "-n", program))[1]
        address = re.search(r"0*(\w+) T main", output_of("nm", program))[1]
        self.report = (
            "FATAL quokka-broker crashed with SIGSEGV\n"
            f"  Quokka 0.4.0, commit 1a2b3c4, build id {self.build_id}\n"
            f"  #0 quokka-broker+0x{address}\n"
        )

    def resolve(self, content):
        log = self.folder / "server.log"
        log.write_bytes(content)
        command = [SCRIPT, log, f"--symbols={self.folder}"]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def test_resolves_a_report_as_people_pass_it_on(self):
        for content in (
            self.report.encode(),
            self.report.replace("\n  ", "\r\n").encode(),
            self.report.replace("\n ", "\nquokka[7]: ").encode(),
            gzip.compress(self.report.encode()),
        ):
            with self.subTest(content):
                result = self.resolve(content)
                self.assertEqual(result.returncode, 0, result.stderr)
                self.assertRegex(result.stdout, r"main at \S*victim.cc:2")

    def test_fails_if_it_resolves_nothing(self):
        first, build, frame = self.report.splitlines(keepends=True)
        for content, message in (
            (first + frame, "no complete crash report"),
            (first + build, "no complete crash report"),
            (self.report.replace(self.build_id, "0123abcd"), "no symbols for build id 0123abcd"),
        ):
            with self.subTest(content):
                result = self.resolve(content.encode())
                self.assertEqual(result.returncode, 1)
                self.assertIn(message, result.stderr)


if __name__ == "__main__":
    unittest.main()
