"""Checks what a program can check about the tree: who includes whom, names, lengths and forbidden constructs.

Prints one line for each offence, `file:line: what, and what to do`, and their number if there are any.
"""

import functools
import graphlib
import os
import re
import subprocess
import sys

# Who may include whom. A folder may always include itself; "*" stands for all folders below. The longest matching row counts.
BROKER_LOG = ["protocol/*", "broker/disk", "broker/producer", "broker/epochs"]
BROKER_REPLICA = BROKER_LOG + ["coord/*", "broker/log", "broker/config", "broker/metrics", "broker/request"]
QUEUE_DELIVERY = BROKER_REPLICA + ["broker/replica", "broker/peers", "broker/fetch", "broker/queues/state", "broker/security", "broker/subsystem"]
# The row of each folder of broker/ that has none of its own. broker/node may include such a folder.
NEW_FEATURE = BROKER_REPLICA + ["broker/subsystem", "broker/replica", "broker/peers", "broker/fetch", "broker/journal", "broker/quota", "broker/security", "broker/topics"]
INCLUDES = {
    "protocol/base": [],
    "protocol/wire": ["protocol/base"],
    "protocol/messages": ["protocol/base", "protocol/wire", "protocol/records"],
    "protocol/records": ["protocol/base", "protocol/wire"],
    "protocol/records/stored": ["protocol/base", "protocol/wire", "protocol/messages"],
    "protocol/security": ["protocol/base"],
    "protocol/client": ["protocol/*"],
    "protocol/objects": ["protocol/base", "protocol/security", "protocol/client"],
    "coord": ["protocol/*", "coord/*"],
    "coord/znodes": ["protocol/base", "protocol/records", "coord/view"],
    "coord/view": ["protocol/base", "protocol/records", "coord/znodes"],
    "coord/causes": ["protocol/base", "protocol/wire", "protocol/messages", "coord/znodes", "coord/view"],
    "coord/session": ["protocol/base", "protocol/client", "protocol/security", "coord/znodes"],
    "broker/disk": ["protocol/*"],
    "broker/request": ["protocol/*", "broker/disk"],
    "broker/producer": ["protocol/base", "protocol/records"],
    "broker/epochs": ["protocol/base", "protocol/records"],
    "broker/metrics": ["protocol/*"],
    "broker/log": BROKER_LOG + ["broker/metrics"],
    "broker/cleaner": BROKER_LOG + ["broker/log", "broker/metrics"],
    "broker/config": ["protocol/*", "broker/log"],
    "broker/net": ["protocol/*", "broker/disk", "broker/request", "broker/metrics", "broker/config", "broker/security", "broker/quota"],
    "broker/admin": ["protocol/*", "coord/view", "broker/metrics", "broker/config", "broker/net"],
    "broker/dashboard": BROKER_REPLICA + ["broker/replica", "broker/peers", "broker/security", "broker/admin", "broker/handlers", "broker/insight", "broker/queues/diagnosis"],
    "broker/security": ["protocol/*", "coord/*", "broker/config", "broker/request", "broker/metrics"],
    "broker/quota": ["protocol/*", "coord/*", "broker/config", "broker/request", "broker/metrics"],
    "broker/peers": BROKER_REPLICA + ["broker/replica", "broker/quota"],
    "broker/replica": BROKER_REPLICA,
    "broker/journal": BROKER_REPLICA + ["broker/replica"],
    "broker/queues/state": BROKER_REPLICA + ["broker/replica", "broker/peers", "broker/journal"],
    "broker/queues/groups": BROKER_REPLICA + ["broker/replica", "broker/journal", "broker/queues/state"],
    "broker/queues/delivery": QUEUE_DELIVERY,
    "broker/queues/dead_letters": QUEUE_DELIVERY + ["broker/queues/delivery"],
    "broker/queues": QUEUE_DELIVERY + ["broker/journal", "broker/quota", "broker/topics"],
    "broker/group": BROKER_REPLICA + ["broker/replica", "broker/journal", "broker/queues/groups", "broker/queues/state"],
    "broker/txn": BROKER_REPLICA + ["broker/replica", "broker/peers", "broker/journal"],
    "broker/fetch": BROKER_REPLICA + ["broker/replica", "broker/quota"],

    "broker/topics": BROKER_REPLICA + ["broker/security"],

    "broker/control": BROKER_REPLICA + ["broker/security", "broker/subsystem", "broker/replica", "broker/group", "broker/txn", "broker/queues/state"],

    "broker/subsystem": BROKER_REPLICA + ["broker/peers", "broker/security"],
    "broker/handlers": BROKER_REPLICA + ["broker/subsystem", "broker/fetch", "broker/topics", "broker/control", "broker/replica", "broker/peers", "broker/journal", "broker/group", "broker/txn", "broker/security", "broker/quota", "broker/queues/state", "broker/queues/groups", "broker/queues/delivery"],
    "broker/recovery": BROKER_REPLICA + ["broker/subsystem", "broker/replica", "broker/control"],
    "broker/remote": BROKER_REPLICA + ["broker/recovery", "broker/subsystem", "broker/replica", "broker/peers", "broker/fetch", "broker/quota"],
    "broker/failover": BROKER_REPLICA + ["broker/subsystem", "broker/replica", "broker/peers", "broker/control"],
    "broker/balance": BROKER_REPLICA + ["broker/subsystem", "broker/replica", "broker/peers", "broker/quota"],
    "broker/link": BROKER_REPLICA + ["broker/subsystem", "broker/replica", "broker/peers", "broker/fetch", "broker/group", "broker/topics", "broker/security"],
    "broker/insight": BROKER_REPLICA + ["broker/subsystem", "broker/replica", "broker/peers", "broker/journal", "broker/cleaner", "broker/quota"],
    "broker/queues/diagnosis": QUEUE_DELIVERY + ["broker/journal", "broker/insight", "broker/queues/delivery"],
    "broker/group/diagnosis": BROKER_REPLICA + ["broker/subsystem", "broker/group", "broker/insight", "broker/queues/diagnosis"],
    "broker/node": BROKER_REPLICA + ["broker/recovery", "broker/subsystem", "broker/remote", "broker/balance", "broker/link", "broker/failover", "broker/fetch", "broker/topics", "broker/control", "broker/insight", "broker/cleaner", "broker/replica", "broker/peers", "broker/handlers", "broker/journal", "broker/group", "broker/txn", "broker/security", "broker/quota", "broker/queues"],
    "broker/runtime": ["protocol/*", "coord/*", "broker/config", "broker/net", "broker/subsystem"],
    "broker/check": ["protocol/*", "coord/*", "broker/*"],
    "broker": ["protocol/*", "coord/*", "broker/*"],
    "tools/cli": ["protocol/*", "coord/*"],
    "tools/client": ["protocol/*", "tools/cli"],
    "tools/bench": ["protocol/*", "tools/cli", "tools/client"],
    "tools/commands": ["protocol/*", "coord/*", "tools/cli", "tools/client", "tools/bench"],
    "tools": ["protocol/*", "tools/*"],
    "integration-tests": ["protocol/*", "coord/*", "broker/*", "tools/*", "integration-tests/*"],
}

# Features bring their findings through the hooks of Subsystem, so these folders do not include them, not even through other headers.
WITHOUT_FEATURES = ("broker/insight/", "broker/subsystem/", "coord/causes/")
FEATURES = ("broker/queues/", "broker/remote/", "broker/balance/", "broker/link/", "coord/remote/", "coord/balance/", "coord/link/")

# Cores decide and perform nothing. A header and its source are a core if the header says PURE, or if they are directly in one of PURE_FOLDERS.
# Besides the standard library and each other, they include only PURE_INCLUDES.
PURE_FOLDERS = {"broker/epochs", "broker/producer", "coord/balance/planner", "coord/causes", "coord/controller", "coord/view", "coord/znodes"}
PURE_FOLDER_EXCEPTIONS = {"coord/controller/peers.h", "coord/controller/runner.h"}
PURE_INCLUDES = ("protocol/base/", "protocol/records/", "coord/znodes/", "coord/view/")
PURE_EXTRA_INCLUDES = {("coord/causes/problem_messages.h", "protocol/messages/describe_cluster.h"), ("protocol/client/kafka_release.h", "protocol/messages/api_versions.h")}
PURE_FORBIDDEN_BASE = ("protocol/base/loop.h", "protocol/base/scope.h")
PURE_FORBIDDEN_STD = {"thread", "fstream", "iostream", "filesystem", "random", "chrono", "condition_variable", "future", "mutex"}

# Libraries and the places that may include them.
LIBRARIES = [
    (re.compile(r"^spdlog/"), re.compile(r"^protocol/base/log\.cc$")),
    (re.compile(r"^zookeeper"), re.compile(r"^coord/session/.*\.cc$")),
    (re.compile(r"^curl/"), re.compile(r"^protocol/client/libcurl\.h$")),
    (re.compile(r"^re2/"), re.compile(r"^protocol/base/re2_pattern\.cc$")),
    (re.compile(r"^pugi"), re.compile(r"^protocol/objects/s3/xml_element\.cc$")),
    (re.compile(r"^xxhash"), re.compile(r"^protocol/records/compression(_test)?\.cc$")),
    (re.compile(r"^boost/(asio|beast)"), re.compile(r"^(broker/(net|admin)|protocol/client|tools|integration-tests)/")),
    (re.compile(r"^boost/json"), re.compile(r"\.cc$|^protocol/base/json_mapper\.h$")),
    (re.compile(r"^openssl/"), re.compile(r"^(broker|protocol)/security/.*(\.cc|_for_test\.h)$")),
    (re.compile(r"^(gssapi|krb5)"), re.compile(r"^protocol/security/gssapi\.cc$")),
    (re.compile(r"^librdkafka/"), re.compile(r"^integration-tests/")),
]

TOP_LEVEL = {
    ".ci", ".clang-format", ".clang-tidy", ".python-version", ".ruff.toml", ".gitattributes", ".github", ".gitignore", "LICENSE", "Makefile", "README.md", "broker", "config", "coord",
    "docs", "integration-tests", "protocol", "scripts", "tools",
}
FORBIDDEN_NAMES = {"manager", "helper", "helpers", "util", "utils", "common", "impl", "data", "info", "process"}
LINES_MAX, TEST_LINES_MAX, FUNCTION_LINES_MAX = 800, 1500, 70
CODE = (".cc", ".h")

FORBIDDEN_CODE = [
    (re.compile(r"\bstd::(recursive_|shared_|timed_)?mutex\b|\bstd::(lock_guard|scoped_lock|shared_lock)\b"), "use Mutex and MutexLock of protocol/base/mutex.h",
     re.compile(r"^protocol/base/mutex\.h$")),
    (re.compile(r"\bthread_local\b"), "no thread_local: a loop changes its thread, and simulated brokers share one",
     re.compile(r"^(protocol/base/per_loop\.h|integration-tests/faults/preload/counted_locks\.cc)$")),
    (re.compile(r"\busing namespace\b(?! std::(string_view|chrono)?_?literals)"), "no using namespace", re.compile(r".*/main\.cc$")),
    (re.compile(r"\bsleep_for\b|\bsleep_until\b|\busleep\("), "wait for a condition with a deadline, do not sleep",
     re.compile(r"^integration-tests/cluster/")),
]


class Tree:
    def __init__(self):
        listed = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard"], capture_output=True, text=True, check=True)
        self.files = sorted(f for f in set(listed.stdout.split("\n")) if f and os.path.isfile(f) and not f.startswith("scripts/dev/precompiled"))
        self.offences = []
        self.includes = {}  # file -> [(line, path)] of our own headers

    def say(self, file, line, text):
        self.offences.append(f"{file}:{line}: {text}")


def folder_of(path):
    return os.path.dirname(path)


def row_of(folder):
    while folder:
        if folder in INCLUDES or os.path.dirname(folder) == "broker":
            return folder
        folder = os.path.dirname(folder)
    return None


def may_include(file, target):
    folder, wanted = folder_of(file), folder_of(target)
    row = row_of(folder)
    if row is None or wanted == folder or wanted == row or wanted.startswith(row + "/"):
        return True
    if row == "broker/node" and wanted.startswith("broker/") and row_of(wanted) not in INCLUDES:
        return True
    for allowed in INCLUDES.get(row, NEW_FEATURE):
        if wanted == allowed or (allowed.endswith("/*") and wanted.startswith(allowed[:-1])) or wanted.startswith(allowed + "/"):
            return True
    return False


def is_test(file):
    return re.search(r"_(test|fuzz|bench)\.cc$|_(testing|harness|fixture)\.(h|cc)$", file) is not None or file.startswith("integration-tests/") or "/testing/" in file


@functools.cache
def is_pure(file: str) -> bool:
    header = os.path.splitext(file)[0] + ".h"
    if is_test(file):
        return False
    if folder_of(file) in PURE_FOLDERS:
        return header not in PURE_FOLDER_EXCEPTIONS
    if not os.path.isfile(header):
        return False
    with open(header, encoding="utf-8") as opened:
        return re.search(r"\bPURE\b", opened.read()) is not None


def check_names(tree, file):
    if file.split("/")[0] not in TOP_LEVEL:
        tree.say(file, 1, f"'{file.split('/')[0]}' is not among the names allowed at the top")
    if folder_of(file) == "tools" and file != "tools/main.cc":
        tree.say(file, 1, "only main.cc stands in tools/: use commands/, cli/, client/ or bench/")
    if "/testdata/" in file:
        return
    stem = os.path.basename(file).split(".")[0]
    for part in re.split(r"[_\-]", stem):
        if part.lower() in FORBIDDEN_NAMES and stem != "process_metrics":  # of the operating system's process
            tree.say(file, 1, f"'{part}' in a file's name says nothing: name the thing")
    if stem.startswith("do_"):
        tree.say(file, 1, "do_ in a file's name says nothing: name the thing")


def check_type_names(tree, file, number, line):
    if file.startswith(("protocol/messages/", "protocol/records/stored/")):
        return  # Kafka's own names
    match = re.match(r"^\s*(?:template\s*<.*>\s*)?(?:class|struct|enum class|enum|union)\s+(?:\[\[\w+\]\]\s+)?(?:[A-Z_]+\([^)]*\)\s+)?([A-Z]\w*)\b(?!\s*;)", line)
    if not match:
        return
    for part in re.findall(r"[A-Z][a-z0-9]*", match.group(1)):
        if part.lower() in FORBIDDEN_NAMES:
            tree.say(file, number, f"'{part}' in the name of {match.group(1)} says nothing: name the thing")


def check_includes(tree, file, number, line):
    match = re.match(r'^\s*#\s*include\s+([<"])([^">]+)[">]', line)
    if not match:
        return
    quoted, path = match.group(1) == '"', match.group(2)
    if not quoted:
        for library, places in LIBRARIES:
            if library.match(path) and not places.search(file):
                tree.say(file, number, f"<{path}> is not included here: keep it behind its own room")
        if is_pure(file):
            if path in PURE_FORBIDDEN_STD:
                tree.say(file, number, f"<{path}> in a core: cores have no thread, file, clock or random numbers")
            elif "/" in path and not path.startswith(("fmt/", "boost/json", "boost/container/")):
                tree.say(file, number, f"<{path}> in a core")
        return
    if not os.path.isfile(path):
        if os.path.isfile(os.path.join(folder_of(file), path)):
            tree.say(file, number, f'write the path from the root: "{folder_of(file)}/{path}"')
        else:
            tree.say(file, number, f'there is no "{path}"')
        return
    tree.includes.setdefault(file, []).append((number, path))
    if not is_test(file) and "/testing/" in path:
        tree.say(file, number, f'"{path}" is for tests: the product does not include it')
    if not is_test(file) and not may_include(file, path):
        tree.say(file, number, f'{folder_of(file)} may not include "{path}"')
    if is_pure(file) and (file, path) not in PURE_EXTRA_INCLUDES:
        if path in PURE_FORBIDDEN_BASE or not (path.startswith(PURE_INCLUDES) or is_pure(path)):
            tree.say(file, number, f'"{path}" in a core: cores include protocol/base, protocol/records, coord/znodes, coord/view and headers that say PURE')


def check_functions(tree, file, lines):
    begin = None
    for number, line in enumerate(lines, 1):
        if begin is None:
            if re.match(r"^[A-Za-z~].*[)a-zA-Z] \{$", line) and "(" in line and not re.match(r"^(namespace|class|struct|enum|union|extern|const|constexpr|static const)\b", line):
                begin = number
        elif line.startswith("}"):
            if number - begin + 1 > FUNCTION_LINES_MAX:
                tree.say(file, begin, f"a function of {number - begin + 1} lines: {FUNCTION_LINES_MAX} fit a screen")
            begin = None


def check_code(tree, file, lines):
    longest = TEST_LINES_MAX if is_test(file) else LINES_MAX
    if len(lines) > longest:
        tree.say(file, longest, f"{len(lines)} lines: a file stops at {longest}")
    if file.endswith(".h"):
        if not lines or not lines[0].startswith("//"):
            tree.say(file, 1, "a header begins with a comment: what it decides or does")
        rest = [line for line in lines if line.strip() and not line.startswith("//")]
        if not rest or rest[0] != "#pragma once":
            tree.say(file, 1, "#pragma once comes first after the comment")
    for number, line in enumerate(lines, 1):
        check_includes(tree, file, number, line)
        code = re.sub(r'"(\\.|[^"\\])*"', '""', line).split("//")[0]
        check_type_names(tree, file, number, code)
        for pattern, what, except_in in FORBIDDEN_CODE:
            if pattern.search(code) and not (except_in and except_in.match(file)) and not (is_test(file) and ("using" in what or "Mutex" in what)):
                tree.say(file, number, what)
    if not is_test(file):
        check_functions(tree, file, lines)


def check_cycles(tree):
    done, path = set(), []

    def visit(file):
        if file in path:
            cycle = path[path.index(file):] + [file]
            tree.say(file, 1, "a cycle of includes: " + " -> ".join(cycle))
            return
        if file in done:
            return
        path.append(file)
        for _, target in tree.includes.get(file, []):
            visit(target)
        path.pop()
        done.add(file)

    for file in sorted(tree.includes):
        visit(file)


def check_folder_cycles(tree: Tree) -> None:
    """Checks sibling folders at every depth. Each counts together with its subfolders."""
    edges: dict[str, dict[str, tuple[str, int]]] = {}
    for file, includes in tree.includes.items():
        if is_test(file):
            continue
        for number, target in includes:
            ours, theirs = folder_of(file).split("/"), folder_of(target).split("/")
            shared = os.path.commonpath([folder_of(file), folder_of(target)])
            depth = len(shared.split("/")) + 1 if shared else 1
            if depth <= min(len(ours), len(theirs)):
                edges.setdefault("/".join(ours[:depth]), {})["/".join(theirs[:depth])] = (file, number)
    try:
        graphlib.TopologicalSorter(edges).prepare()
    except graphlib.CycleError as error:
        cycle = error.args[1][::-1]
        for index, folder in enumerate(cycle[:-1]):
            tree.say(*edges[folder][cycle[index + 1]], "a cycle of folders: " + " -> ".join(cycle))


def check_features(tree: Tree) -> None:
    for file, includes in tree.includes.items():
        if not file.startswith(WITHOUT_FEATURES) or is_test(file):
            continue
        for number, first in includes:
            reached = [first]
            for header in reached:
                if header.startswith(FEATURES):
                    tree.say(file, number, f'this includes "{header}" of a feature: use a hook of Subsystem')
                    break
                reached += [target for _, target in tree.includes.get(header, []) if target not in reached]


def check_scripts(tree):
    scripts = [f for f in tree.files if f.endswith(".sh") or f == ".ci/run"]
    for file in scripts:
        with open(file, encoding="utf-8") as opened:
            text = opened.read()
        if not text.startswith("#!/usr/bin/env bash\n") and "shellcheck shell=bash" not in text:
            tree.say(file, 1, "a script begins with #!/usr/bin/env bash")
        if text.startswith("#!") and not os.access(file, os.X_OK):
            tree.say(file, 1, "not executable: chmod +x")


def main():
    tree = Tree()
    for file in tree.files:
        check_names(tree, file)
        if "/testdata/" in file or file == "LICENSE" or re.fullmatch(r"docs/images/.*\.png", file):
            continue
        try:
            with open(file, encoding="utf-8") as opened:
                lines = opened.read().split("\n")
        except UnicodeDecodeError:
            tree.say(file, 1, "not text: such files live in a testdata folder")
            continue
        if lines[-1] != "" and len(lines) > 0:
            tree.say(file, len(lines), "the last line has no end")
        lines = lines[:-1] if lines[-1] == "" else lines
        for number, line in enumerate(lines, 1):
            if line != line.rstrip():
                tree.say(file, number, "blanks at the end of the line")
        if file.endswith(CODE):
            check_code(tree, file, lines)
    check_cycles(tree)
    check_folder_cycles(tree)
    check_features(tree)
    check_scripts(tree)
    for offence in tree.offences:
        print(offence)
    if tree.offences:
        print(f"tidy: {len(tree.offences)} offences")
    return 1 if tree.offences else 0


if __name__ == "__main__":
    sys.exit(main())
