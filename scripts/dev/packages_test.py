"""Tests packages.sh on imitated machines, whose PATH has basic tools and perhaps a fake apt."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

PACKAGES = pathlib.Path(__file__).resolve().parents[1] / "packages.sh"
TOOLS = ["awk", "basename", "bash", "cut", "echo", "env", "grep", "ln", "sed", "xargs"]
NEEDS = (
    "needs() { echo 'the tool|has_program tool|tool-2|tool\nan extra?|has_program extra|extra'; }"
)
# It offers only the package `tool`.
APT_CACHE = r"printf 'tool-2:\n  Candidate: (none)\ntool:\n  Candidate: 1.0\n'"
APT_GET = 'case "$*" in *-y*recommends\\ tool\\ *) ln -s id "$PATH/tool" ;; esac'


class PackagesTest(unittest.TestCase):
    def provide(self, **programs):
        with tempfile.TemporaryDirectory() as folder:
            for name in TOOLS:
                pathlib.Path(folder, name).symlink_to(shutil.which(name))
            for name, script in {"id": "echo 0", **programs}.items():
                program = pathlib.Path(folder, name.replace("_", "-"))
                program.write_text("#!/bin/sh\n" + script)
                program.chmod(0o755)
            command = [
                "bash",
                "-euo",
                "pipefail",
                "-c",
                f'. "$0"; {NEEDS}; provide needs',
                PACKAGES,
            ]
            ran = subprocess.run(command, env={"PATH": folder}, capture_output=True, text=True)
        return ran.returncode, ran.stdout + ran.stderr

    def test_a_machine_that_has_everything_needs_no_package_manager(self):
        self.assertEqual(self.provide(tool="", extra=""), (0, ""))

    def test_without_apt_it_names_what_is_missing(self):
        status, output = self.provide()
        self.assertEqual(status, 1)
        self.assertIn("the tool (on Debian: tool-2)", output)

    def test_it_installs_what_apt_offers_and_goes_on_without_an_optional_need(self):
        status, output = self.provide(apt_get=APT_GET, apt_cache=APT_CACHE)
        self.assertEqual(status, 0, output)
        self.assertIn("installing tool\n", output)
        self.assertIn("going on without an extra", output)

    def test_it_removes_no_package(self):
        status, output = self.provide(apt_get=f"echo Remv mine; {APT_GET}", apt_cache=APT_CACHE)
        self.assertEqual(status, 1)
        self.assertIn("apt-get remove mine", output)


if __name__ == "__main__":
    unittest.main()
