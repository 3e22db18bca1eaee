"""Runs clang-tidy on the C++ files, outside older-files.txt, whose content has not passed yet.

A content has passed if the commit in clang-tidy-passed.txt has it, or if an earlier run recorded it
in build/. Both count only for the same .clang-tidy. A header is checked through a source that
includes it. Run this in the root of the tree, with the build's CPPFLAGS in the environment.

Only a successful run with --all writes clang-tidy-passed.txt, and only if it has checked exactly
the C++ files of HEAD.
"""

import argparse
import hashlib
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

CONFIG = ".clang-tidy"
OLDER_FILES = Path("scripts/older-files.txt")
PASSED_COMMIT = Path("scripts/dev/clang-tidy-passed.txt")
CACHE = Path("build/clang-tidy/passed")
EMPTY_SOURCE = Path("build/clang-tidy/empty.cc")
INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.MULTILINE)


@dataclass
class Unit:
    """One run of clang-tidy. It parses `files` together, and its success clears `covered`."""

    files: list[str]
    covered: set[str]


def output_of(*command: str) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def newer_files() -> list[str]:
    listed = output_of("git", "ls-files", "-co", "--exclude-standard", "--", "*.cc", "*.h")
    names = set(listed.splitlines()) - set(OLDER_FILES.read_text().splitlines())
    return sorted(name for name in names if Path(name).is_file())


def blob_ids(files: list[str]) -> dict[str, str]:
    return dict(zip(files, output_of("git", "hash-object", "--", *files).split(), strict=True))


def blobs_of_passed_commit(config_blob: str) -> set[str]:
    """Returns nothing if the clone lacks the commit, or if the commit had other checks."""
    command = ["git", "ls-tree", "-r", PASSED_COMMIT.read_text().strip()]
    listing = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    if f" {config_blob}\t{CONFIG}\n" not in listing:
        return set()
    return {line.split()[2] for line in listing.splitlines()}


def unmodified_commit() -> str | None:
    """Returns HEAD, unless a file that affects the result differs from it."""
    if output_of("git", "status", "--porcelain", "--", "*.cc", "*.h", CONFIG, str(OLDER_FILES)):
        return None
    return output_of("git", "rev-parse", "HEAD")


def pending_files(files: list[str], version: str, everything: bool = False) -> dict[str, Path]:
    """Maps each file that needs a check to the cache entry that will record its success."""
    blobs = blob_ids([CONFIG, *files])
    passed = blobs_of_passed_commit(blobs[CONFIG])
    pending = {}
    for file in files:
        key = f"{version} {blobs[CONFIG]} {blobs[file]}"
        entry = CACHE / hashlib.sha256(key.encode()).hexdigest()
        if everything or not (blobs[file] in passed or entry.exists()):
            pending[file] = entry
    return pending


class Includes:
    """Finds the headers of this tree that a file includes, directly or not."""

    def __init__(self) -> None:
        self._reached: dict[str, set[str]] = {}

    def of(self, file: str) -> set[str]:
        """The result contains the file itself."""
        if file not in self._reached:
            reached = self._reached[file] = {file}
            for header in INCLUDE.findall(Path(file).read_text()):
                if Path(header).is_file():
                    reached |= self.of(header)
        return self._reached[file]


def plan_units(pending: set[str], files: list[str], batches: list[list[str]]) -> list[Unit]:
    """Sources that the build compiles together share a unit, because headers take most time."""
    includes = Includes()
    sources = [file for file in files if file.endswith(".cc")]
    chosen = pending.intersection(sources)
    reached = {file for source in chosen for file in includes.of(source)}
    groups = []
    for header in sorted(pending):
        if header in reached:
            continue
        users = [source for source in sources if header in includes.of(source)]
        if users:
            own = header.removesuffix(".h") + ".cc"
            user = own if own in users else users[0]
            chosen.add(user)
            reached |= includes.of(user)
        else:
            groups.append([header])  # only older sources include it, and they would not pass
    for batch in batches:
        if group := [source for source in batch if source in chosen]:
            groups.append(group)
            chosen -= set(group)
    groups += [[source] for source in sorted(chosen)]
    return [
        Unit(group, pending & {each for file in group for each in includes.of(file)})
        for group in groups
    ]


def passes(program: str, unit: Unit, files: list[str]) -> bool:
    *included, main = unit.files
    if main.endswith(".h"):
        included, main = unit.files, str(EMPTY_SOURCE)
    reported = [file for file in files if file.endswith(".h")] + included
    command = [program, "--quiet", f"--config-file={CONFIG}"]
    command += [f"--header-filter=^(.*/)?({'|'.join(reported)})$", main, "--", "-std=c++23"]
    command += shlex.split(os.environ.get("CPPFLAGS", "-I."))
    command += [word for file in included for word in ("-include", file)]
    ran = subprocess.run(command, capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        # The standard error mostly counts the warnings in the headers of libraries.
        print(f"{ran.stdout or ran.stderr}clang-tidy failed on {' '.join(unit.files)}", flush=True)
    return ran.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the clang-tidy to run")
    parser.add_argument("--all", action="store_true", help="also check contents that have passed")
    options = parser.parse_args()
    commit = unmodified_commit()
    files = newer_files()
    version = output_of(options.program, "--version").strip().splitlines()[0]
    pending = pending_files(files, version, options.all)
    listed = output_of("env", "MAKEFLAGS=", "make", "-s", "--no-print-directory", "batches")
    units = plan_units(set(pending), files, [line.split("|") for line in listed.splitlines()])
    CACHE.mkdir(parents=True, exist_ok=True)
    EMPTY_SOURCE.touch()

    def check(unit: Unit) -> bool:
        passed = passes(options.program, unit, files)
        if passed:
            for file in unit.covered:
                pending[file].touch()
        return passed

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(check, units))
    if not all(results):
        return 1
    if options.all and commit and commit == unmodified_commit():
        PASSED_COMMIT.write_text(commit)
        print(f"All files have passed. Commit {PASSED_COMMIT}, so that later runs skip them.")
    elif options.all:
        print(f"{PASSED_COMMIT} is unchanged, because the checked files are not those of a commit.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
