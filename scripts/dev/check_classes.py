"""Checks the size of classes and folders, friends, and that no two headers define the same type.

Prints one line for each offence, and exits with 1 if there is any. With --list it prints the size
of every class instead.
"""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass

PUBLIC_METHODS_MAX = 30
NODE_FIELDS_MAX = 15
SUBSYSTEM_FIELDS_MAX = 20
OTHER_HANDLER_FILES_MAX = 8
COLUMNS_MAX = 100

# The limit is a hint that a class has two jobs. A class that has only one may be listed here with
# its width: one more public method is better than a friend, which hides the width.
WIDER_CLASSES: dict[str, int] = {
    "quokka::Group": 36,
    "quokka::Log": 31,
    "quokka::Picture": 32,
    "quokka::ZookeeperClient::Core": 31,
}

# A friend class must be defined in the header that names it or in that header's source, so that
# the two are read together. These are the exceptions. The list may shrink but not grow.
DISTANT_FRIENDS: dict[str, tuple[str, ...]] = {
    "broker/log/flush.h": ("LogFlusher", "UnsyncedChanges"),
    "broker/log/log.h": ("LogLoader",),
    "broker/log/log_read.h": ("LogReader",),
    "broker/log/open_segments.h": ("SegmentFile",),
    "broker/log/segment_file.h": ("OpenSegments",),
}

IGNORED_TEXT = re.compile(
    r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])+'"""
    r"|^\#(?:\\\n|[^\n])*|\[\[.*?\]\]|\b(?:PT_)?GUARDED_BY\([^)]*\)",
    re.DOTALL | re.MULTILINE,
)
TYPE_HEAD = re.compile(
    r"(?:template\s*<.*>\s*)?(class|struct)\s+(\w+(?:::\w+)*)(?:\s+final)?\s*(:[^:].*)?$"
)
ACCESS_LABEL = re.compile(r"\b(public|protected|private)\s*:(?!:)")
NOT_A_MEMBER = re.compile(r"(using|friend|enum|class|struct|static_assert|static const\w*)\b")


@dataclass
class ClassSize:
    file: str
    name: str  # with its namespaces and enclosing classes
    bases: str
    public_methods: int = 0
    fields: int = 0


def declarations(code: str) -> Iterator[tuple[str, str | None]]:
    """Yields the text of each top-level declaration, and the content of its braces or None."""
    start = body_start = braces = parentheses = 0
    for token in re.finditer(r"[(){};]", code):
        at, character = token.start(), token.group()
        parentheses += {"(": 1, ")": -1}.get(character, 0)
        if parentheses > 0:
            continue
        if character == "{":
            braces += 1
            if braces == 1:
                body_start = at
        elif character == "}":
            braces -= 1
            if braces == 0:
                yield " ".join(code[start:body_start].split()), code[body_start + 1 : at]
                start = at + 1
        elif character == ";" and braces == 0:
            yield " ".join(code[start:at].split()), None
            start = at + 1


def count_member(size: ClassSize, head: str, is_public: bool) -> None:
    plain = re.sub(r"operator\s*(\(\)|[^\w\s(]+)", "operator", head)
    while (shorter := re.sub(r"<[^<>]*>", "", plain)) != plain:
        plain = shorter
    plain = plain.removeprefix("template").strip()
    # A head that begins with a comma continues the initializers of a constructor.
    if not plain or plain[0] == "," or NOT_A_MEMBER.match(plain):
        return
    function = re.match(r"[^=(]*?(\w+)\s*\(", plain)
    if not function:
        size.fields += 1 + plain.split("=")[0].count(",")
    elif is_public and function[1] != size.name.split("::")[-1] and "= delete" not in plain:
        size.public_methods += 1


def classes_in(file: str, code: str, scope: str) -> Iterator[ClassSize]:
    for labelled, body in declarations(code):
        head = ACCESS_LABEL.sub("", labelled).strip()
        if body is None:
            continue
        if match := re.fullmatch(r"(?:inline )?namespace ?(.*)", head):
            yield from classes_in(file, body, f"{scope}{match[1] or f'({file})'}::")
        elif match := TYPE_HEAD.match(head):
            size = ClassSize(file, scope + match[2], match[3] or "")
            is_public = match[1] == "struct"
            for member, _ in declarations(body):
                if labels := ACCESS_LABEL.findall(member):
                    is_public = labels[-1] == "public"
                count_member(size, ACCESS_LABEL.sub("", member), is_public)
            yield size
            yield from classes_in(file, body, size.name + "::")


def is_product(file: str) -> bool:
    return not re.search(r"^integration-tests/|/testing/|_(test|fuzz|bench)\.cc$", file)


def class_offences(classes: list[ClassSize]) -> Iterator[str]:
    defined_in: dict[str, str] = {}
    for size in classes:
        if defined_in.setdefault(size.name, size.file) != size.file:
            yield (
                f"{size.file}: {size.name} is also defined in {defined_in[size.name]}, and the "
                "linker would mix their members: rename one"
            )
        if not is_product(size.file):
            continue
        limit = WIDER_CLASSES.get(size.name, PUBLIC_METHODS_MAX)
        if size.public_methods > limit:
            yield (
                f"{size.file}: {size.name} has {size.public_methods} public methods, and the "
                f"limit is {limit}: move one of its jobs to a class of its own, or list it in "
                "WIDER_CLASSES if it has only one"
            )
        is_node = size.name == "quokka::Node" or size.name.startswith("quokka::Node::")
        limit = NODE_FIELDS_MAX if is_node else SUBSYSTEM_FIELDS_MAX
        if (is_node or "Subsystem" in size.bases) and size.fields > limit:
            yield (
                f"{size.file}: {size.name} has {size.fields} fields, and the limit is {limit}: "
                "add a subsystem"
            )


def friend_offences(texts: dict[str, str]) -> Iterator[str]:
    for file in filter(is_product, texts):
        code = texts[file] + texts.get(file.removesuffix(".h") + ".cc", "")
        for name in re.findall(r"^ *friend (?:class|struct) (\w+);", texts[file], re.MULTILINE):
            is_defined = re.search(rf"\b(class|struct) [\w :]*\b{name}\b[^;(]*{{", code)
            if not is_defined and name not in DISTANT_FRIENDS.get(file, ()):
                yield (
                    f"{file}: the friend {name} is defined in another file: give it public "
                    "methods, or references to the parts that it needs"
                )


def folder_offences(files: list[str]) -> Iterator[str]:
    others = [
        name
        for folder, name in map(os.path.split, filter(is_product, files))
        if folder == "broker/handlers"
        and not (name.endswith(".cc") and f"protocol/messages/{name[:-3]}.h" in files)
    ]
    if len(others) > OTHER_HANDLER_FILES_MAX:
        yield (
            f"broker/handlers: {len(others)} files are not APIs ({', '.join(others)}), and the "
            f"limit is {OTHER_HANDLER_FILES_MAX}: move one to the folder of its subject"
        )


def column_offences(texts: dict[str, str]) -> Iterator[str]:
    """Finds the long lines that clang-format leaves, such as raw strings."""
    with open("scripts/older-files.txt", encoding="utf-8") as listed:
        older = set(listed.read().split())
    for file in sorted(texts.keys() - older):
        for number, line in enumerate(texts[file].split("\n"), 1):
            if len(line) > COLUMNS_MAX:
                yield f"{file}:{number}: the line has {len(line)} columns: wrap it at {COLUMNS_MAX}"


def main() -> int:
    listing = ["git", "ls-files", "--cached", "--others", "--exclude-standard"]
    names = set(subprocess.check_output(listing, text=True).split("\n"))
    files = sorted(name for name in names if os.path.isfile(name))
    texts = {}
    for file in files:
        if file.endswith((".h", ".cc")):
            with open(file, encoding="utf-8") as opened:
                texts[file] = opened.read()
    classes = [
        size
        for file, text in texts.items()
        for size in classes_in(file, IGNORED_TEXT.sub(" ", text), "")
    ]
    if sys.argv[1:] == ["--list"]:
        for size in sorted(classes, key=lambda size: size.public_methods):
            print(f"{size.public_methods} public methods, {size.fields} fields: {size.name}")
        return 0
    offences = [
        *class_offences(classes),
        *friend_offences(texts),
        *folder_offences(files),
        *column_offences(texts),
    ]
    for offence in offences:
        print(offence)
    return 1 if offences else 0


if __name__ == "__main__":
    sys.exit(main())
