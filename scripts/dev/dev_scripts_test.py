"""Tests the scripts that run tests and checks, since a fault in one would hide other faults."""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import check_classes
import check_report
import run_tests
import tidy

RUNNER = pathlib.Path(__file__).with_name("run_tests.py")
CLANG_TIDY = pathlib.Path(__file__).resolve().with_name("run_clang_tidy.py")
PASS = "echo '[ RUN      ] A.B'; echo '[       OK ] A.B (1 ms)'\n"


class FolderCyclesTest(unittest.TestCase):
    def offenders(self, includes: dict[str, str]) -> set[str]:
        tree = mock.Mock(includes={file: [(1, target)] for file, target in includes.items()})
        tidy.check_folder_cycles(tree)
        return {call.args[0] for call in tree.say.call_args_list}

    def test_names_each_include_of_a_cycle_through_subfolders(self) -> None:
        includes = {"x/a/1.h": "x/b/c/2.h", "x/b/d/3.h": "x/e/4.h", "x/e/5.h": "x/a/6.h"}
        self.assertEqual(self.offenders(includes), set(includes))

    def test_exempts_tests_and_a_folders_own_subfolders(self) -> None:
        self.assertFalse(self.offenders({"a/1.h": "b/2.h", "b/3_test.cc": "a/1.h"}))
        self.assertFalse(self.offenders({"a/1.cc": "a/b/2.h", "a/b/2.h": "a/1.h"}))


class PrecompiledHeaderTest(unittest.TestCase):
    def test_is_rebuilt_after_a_package_update_with_an_old_mtime(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            out = pathlib.Path(folder)
            header, precompiled = out / "system.h", out / "precompiled.h.gch"

            def make(*arguments: str | pathlib.Path) -> int:
                command = ["make", "-s", "-C", RUNNER.resolve().parents[2], f"OUT={out}"]
                env = os.environ | {"MAKEFLAGS": ""}
                return subprocess.run([*command, *arguments], env=env, timeout=60).returncode

            header.touch()
            self.assertEqual(make(out / "compile-flags"), 0)
            (out / "precompiled.h.d").write_text(f"{precompiled}: {header}\n{header}:\n")
            precompiled.touch()
            self.assertEqual(make("--question", precompiled), 0)
            while header.stat().st_ctime_ns <= precompiled.stat().st_mtime_ns:
                os.utime(header, (1e9, 1e9))
            self.assertEqual(make("--question", precompiled), 1)


class RunTestsTest(unittest.TestCase):
    def summary_of(self, script, *options):
        with tempfile.TemporaryDirectory() as folder:
            program = pathlib.Path(folder, "tests")
            program.write_text("#!/bin/sh\n" + script)
            program.chmod(0o755)
            command = [sys.executable, RUNNER, *options, program]
            env = os.environ | {"QUOKKA_TEST_RESULTS": ""}
            ran = subprocess.run(command, capture_output=True, text=True, timeout=60, env=env)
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


class CheckReportTest(unittest.TestCase):
    def last_line(self, *steps):
        with tempfile.TemporaryDirectory() as name:
            folder = pathlib.Path(name)
            rows = [f"{i}\t{status}\t1\t1\t0\tstep {i}\n" for i, (status, _) in enumerate(steps)]
            (folder / "steps").write_text("".join(rows))
            for i, (_, verdicts) in enumerate(steps):
                tests = [f"{each}\t1\tA.{n}\n" for n, each in enumerate(verdicts.split())]
                (folder / f"{i}.tests").write_text("".join(tests))
            return check_report.report(check_report.read_steps(folder), 1)[-1]

    def test_a_test_counts_once_and_fails_if_any_of_its_runs_fails(self):
        runs = (0, "passed passed skipped skipped"), (1, "passed failed passed skipped")
        self.assertEqual(self.last_line(*runs), "2 passed, 1 failed, 1 skipped")
        self.assertEqual(run_tests.without_variant("build/asan/a/b/unit-tests"), "a/b")

    def test_a_step_that_fails_outside_its_tests_is_a_failure(self):
        self.assertEqual(self.last_line((2, "passed"), (2, "")), "1 passed, 2 failed, 0 skipped")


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


class RunClangTidyTest(unittest.TestCase):
    """Runs the script in a small repository, with a clang-tidy that rejects the word BAD."""

    FILES = {
        ".clang-tidy": "Checks: a",
        ".gitignore": "build",
        "Makefile": "batches:\n\t@echo 'a.cc|b.cc|old.cc'\n",
        "scripts/older-files.txt": "old.cc",
        "a.cc": '#include "a.h"',
        "a.h": '#include "deep.h"',
        "deep.h": "int deep;",
        "b.cc": "int b;",
        "old.cc": '#include "for_old.h"',
        "for_old.h": "int old;",
        "fake": """#!/bin/sh
            [ "$1" != --version ] || exec echo 14
            files=$(printf '%s\\n' "$@" | grep -E '^[a-z_]+[.](cc|h)$' | sort | xargs)
            echo "$files" >> build/runs
            ! grep -q BAD $files""",
    }
    EVERYTHING = ["a.cc b.cc", "for_old.h"]

    def setUp(self) -> None:
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        # A git hook would otherwise direct git to the real repository.
        outside = {key: value for key, value in os.environ.items() if not key.startswith("GIT_")}
        self.enterContext(mock.patch.dict(os.environ, outside, clear=True))
        for name, text in self.FILES.items():
            self.write(name, text)
        os.chmod("fake", 0o755)
        for command in ("init -q", "add .", "commit -q --no-gpg-sign -m passed"):
            git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid"]
            subprocess.run([*git, *command.split()], check=True, capture_output=True)
        self.write("scripts/dev/clang-tidy-passed.txt", "HEAD")

    def write(self, name: str, text: str) -> None:
        pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
        pathlib.Path(name).write_text(text)

    def checked(self, *options: str, status: int = 0) -> list[str]:
        self.write("build/runs", "")
        ran = subprocess.run([sys.executable, CLANG_TIDY, "./fake", *options], capture_output=True)
        self.assertEqual(ran.returncode, status, ran.stderr)
        return sorted(pathlib.Path("build/runs").read_text().splitlines())

    def test_checks_a_changed_source_once_and_an_older_one_never(self) -> None:
        self.write("b.cc", "int changed;")
        self.write("old.cc", "BAD")
        self.assertEqual(self.checked(), ["b.cc"])
        self.assertEqual(self.checked(), [])

    def test_checks_a_failure_again(self) -> None:
        self.write("new.cc", "BAD")
        self.assertEqual(self.checked(status=1), ["new.cc"])
        self.assertEqual(self.checked(status=1), ["new.cc"])

    def test_checks_changed_headers_through_a_source_that_is_not_older(self) -> None:
        self.write("deep.h", "int changed;")
        self.write("for_old.h", "int changed_too;")
        self.assertEqual(self.checked(), ["a.cc", "for_old.h"])
        self.assertEqual(self.checked(), [])

    def test_other_checks_void_the_commit_and_the_cache(self) -> None:
        for checks in ("Checks: b", "Checks: c"):
            self.write(".clang-tidy", checks)
            self.assertEqual(self.checked(), self.EVERYTHING)

    def test_only_a_full_run_of_a_commit_records_it(self) -> None:
        record = pathlib.Path("scripts/dev/clang-tidy-passed.txt")
        self.checked()
        self.write("new.cc", "int uncommitted;")
        self.checked("--all")
        self.assertEqual(record.read_text(), "HEAD")
        os.remove("new.cc")
        self.checked("--all")
        self.assertRegex(record.read_text(), "^[0-9a-f]{40}")

    def test_checks_everything_if_asked_or_without_the_commit(self) -> None:
        self.write("scripts/dev/clang-tidy-passed.txt", "0" * 40)
        self.assertEqual(self.checked(), self.EVERYTHING)
        self.assertEqual(self.checked("--all"), self.EVERYTHING)


if __name__ == "__main__":
    unittest.main()
