"""Checks that references to the documentation lead somewhere.

Every relative link in README.md and the pages of the manual must name an existing file, and its
anchor an existing heading. The same holds for the pages that source files, scripts and configs
name by their path. Prints one line for each broken reference. Run it in the root of the tree.
"""

import re
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from functools import cache
from pathlib import Path

LINK = re.compile(r"\]\(([^)\s]+)\)")
URL = re.compile(r"[a-z]+:")
CODE_SPAN = re.compile(r"`[^`]*`")
HEADING = re.compile(r"#+ +(.*)")
# The look-behind skips URLs and paths that belong to other trees.
DOCS_PATH = re.compile(r"(?<![\w/.-])docs/[\w/-]+\.\w+(?:#[\w-]+)?")


def lines_of(file: Path) -> list[str]:
    return file.read_text(encoding="utf-8", errors="replace").split("\n")


def prose_of(page: Path) -> Iterator[tuple[int, str]]:
    """Yields the numbered lines of a Markdown page that are outside fenced code blocks."""
    is_code = False
    for number, line in enumerate(lines_of(page), 1):
        if line.lstrip().startswith("```"):
            is_code = not is_code
        elif not is_code:
            yield number, line


@cache
def anchors_of(page: Path) -> set[str]:
    """Returns the anchors that GitHub derives from the headings of a page."""
    anchors = set()
    seen: Counter[str] = Counter()
    for _, line in prose_of(page):
        if heading := HEADING.match(line):
            anchor = re.sub(r"[^\w -]", "", LINK.sub("", heading[1]).lower()).replace(" ", "-")
            anchors.add(f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
            seen[anchor] += 1
    return anchors


def references_in(file: Path) -> Iterator[tuple[int, Path, str]]:
    """Yields the line number, the target file and the anchor (or "") of each reference."""
    for number, line in enumerate(lines_of(file), 1):
        for reference in DOCS_PATH.findall(LINK.sub("", line)):
            path, _, anchor = reference.partition("#")
            yield number, Path(path), anchor
    if file.suffix != ".md":
        return
    for number, line in prose_of(file):
        for reference in LINK.findall(CODE_SPAN.sub("", line)):
            if not URL.match(reference):
                path, _, anchor = reference.partition("#")
                yield number, file.parent / path if path else file, anchor


def broken_references(file: Path) -> Iterator[str]:
    for number, target, anchor in references_in(file):
        if not target.exists():
            yield f"{file}:{number}: {target} does not exist"
        elif anchor and target.suffix == ".md" and anchor not in anchors_of(target):
            yield f"{file}:{number}: {target} has no heading for #{anchor}"


def main() -> int:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(command, capture_output=True, text=True, check=True).stdout.split("\0")
    files = [Path(name) for name in sorted(set(names)) if "/testdata/" not in name]
    broken = [line for file in files if file.is_file() for line in broken_references(file)]
    for line in broken:
        print(line)
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
