"""Tests the test runner and the class checks, since a fault in either would hide other faults."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

import check_classes

RUNNER = pathlib.Path(__file__).with_name("run_tests.py")
PASS = "echo '[ RUN      ] A.B'; echo '[       OK ] A.B (1 ms)'\n"


class RunTestsTest(unittest.TestCase):
    def summary_of(self, script, *options):
        with tempfile.TemporaryDirectory() as folder:
            program = pathlib.Path(folder, "tests")
            program.write_text("#!/bin/sh\n" + script)
            program.chmod(0o755)
            command = [sys.executable, RUNNER, *options, program]
            ran = subprocess.run(command, capture_output=True, text=True, timeout=60)
        return ran.returncode, ran.stdout.splitlines()[-1]

    def test_counts_each_verdict_once(self):
        script = (
            PASS + "echo '[  SKIPPED ] A.C (0 ms)'; echo '[  SKIPPED ] A.C'\n"
            "echo '[  FAILED  ] P/A.D/0, where GetParam() = 1 (2 ms)'\n"
            "echo '[  FAILED  ] P/A.D/0, where GetParam() = 1'; exit 1"
        )
        self.assertEqual(self.summary_of(script), (1, "1 passed, 1 failed, 1 skipped"))

    def test_a_crash_is_a_failure(self):
        summary = self.summary_of(PASS + "kill -9 $$")
        self.assertEqual(summary, (1, "1 passed, 1 failed, 0 skipped"))

    def test_a_test_that_hangs_times_out_even_while_it_prints(self):
        summary = self.summary_of("while :; do echo waiting; sleep 0.1; done", "--timeout", "0.5")
        self.assertEqual(summary, (1, "0 passed, 1 failed, 0 skipped"))


class CheckClassesTest(unittest.TestCase):
    def classes(self, file, text):
        return list(check_classes.classes_in(file, check_classes.IGNORED_TEXT.sub(" ", text), ""))

    def test_counts_public_methods_and_fields(self):
        text = """namespace quokka { class Log { void hidden();
         public:  // void comment();
          Log() : a_{1}, b_(2) {}
          Log& operator=(const Log&) = delete;
          template <class T> T read(Function<void(int)> done = {}) const { return f(";"); }
          void read();
          struct Inner { void nested(); };
         private:
          int a_, b_ GUARDED_BY(mutex_);
          Function<void(int)> callback_; }; }"""
        log = self.classes("log.h", text)[0]
        self.assertEqual((log.name, log.public_methods, log.fields), ("quokka::Log", 2, 3))

    def test_reports_a_wide_class_and_a_second_definition(self):
        wide = self.classes("a.h", "struct A {" + "void f();" * 31 + "};")
        offences = list(check_classes.class_offences(wide + self.classes("b.h", "struct A {};")))
        self.assertEqual(len(offences), 2)
        self.assertIn("31 public methods", offences[0])
        self.assertIn("also defined in a.h", offences[1])


if __name__ == "__main__":
    unittest.main()
