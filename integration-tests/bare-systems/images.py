"""Builds the Dockerfile's stages, and a system with only Java, as layers on a bare Debian.

The archive in QUOKKA_ARCHIVE takes the place of the Dockerfile's compilation.
"""

import json
import os
import shutil
import subprocess
from copy import deepcopy
from dataclasses import dataclass, field
from pathlib import Path

HERE = Path(__file__).resolve().parent
TREE = HERE.parents[1]
HOME = TREE / "build/bare-systems"
ARCHIVE = Path(os.environ["QUOKKA_ARCHIVE"])
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


@dataclass
class Image:
    layers: list[str]  # The topmost comes first.
    user: str = "0:0"
    host_name: str = "container"  # The clients of the tests cannot resolve it.
    directory: str = "/"
    variables: dict[str, str] = field(default_factory=lambda: {"PATH": PATH})
    entry_point: list[str] = field(default_factory=list)
    steps: list[str] = field(default_factory=list)  # These shell commands build the top layer.

    def enter(self, changes: Path, mounts: dict[Path, str]) -> list[str]:
        layers = ":".join(f"{HOME}/{name}/upper" for name in self.layers)
        binds = [f"{source}:{target}" for source, target in mounts.items()]
        return [f"{HERE}/enter.sh", layers, str(changes), self.user, self.host_name, *binds, "--"]

    def environment(self, variables: dict[str, str]) -> list[str]:
        pairs = [f"{name}={value}" for name, value in (self.variables | variables).items()]
        return ["env", "-i", "-C", self.directory, *pairs]


def read_stages() -> dict[str, Image]:
    text = (TREE / "scripts/package/Dockerfile").read_text().replace("\\\n", "")
    stages = {"$DEBIAN-slim": Image(["debian"])}
    for line in text[text.index("FROM $DEBIAN-slim") :].splitlines():
        match line.split():
            case ["FROM", parent, "AS", name]:
                image = stages[name] = deepcopy(stages[parent])
                image.layers, image.steps = [name, *image.layers], []
            case ["COPY", "--from=build", source, target]:
                image.steps.append(f"cp -a /mnt/build{source} {target}")
            case ["COPY", source, target]:
                image.steps.append(f"cp -a /mnt/{source} {target}")
            case ["RUN", *words]:
                image.steps.append(" ".join(words))
            case ["ENV", *pairs]:
                image.variables |= dict(pair.replace("$PATH", PATH).split("=") for pair in pairs)
            case ["USER", user]:
                image.user = user
            case ["WORKDIR", directory]:
                image.directory = directory
            case ["ENTRYPOINT", words]:
                image.entry_point = json.loads(words)
            case [keyword, *_]:
                assert keyword in ("#", "EXPOSE", "HEALTHCHECK", "VOLUME"), line
    return stages


STAGES = read_stages()
ONLY_JAVA = Image(
    ["java", "debian"],
    user="1000:1000",
    host_name="localhost",
    directory="/home/user",
    variables={"PATH": PATH, "HOME": "/home/user"},
    steps=[
        "apt-get update",
        "apt-get install -y --no-install-recommends default-jre-headless",
        "useradd --create-home --uid 1000 user",
    ],
)


def run(command: list, **options) -> str:
    options = {"timeout": 900, "input": ""} | options
    result = subprocess.run(command, capture_output=True, text=True, **options)
    assert result.returncode == 0, f"{command}: {result.stdout[-3000:]}{result.stderr[-3000:]}"
    return result.stdout


def bootstrap_debian() -> None:
    """Uses the machine's own package source and its settings."""
    root = HOME / "debian/partial"
    shutil.rmtree(root, ignore_errors=True)
    root.mkdir(parents=True)
    source = run(["apt-get", "indextargets", "--format", "$(SITE)", "Label: Debian"]).split()[0]
    run(["unshare", "--mount", "debootstrap", "--variant=minbase", "bookworm", root, source])
    settings = run(["apt-config", "dump", "Acquire::http", "Acquire::https"])
    (root / "etc/apt/apt.conf.d/99machine").write_text(settings)
    (root / "etc/hosts").write_text(Path("/etc/hosts").read_text() + "\n127.0.0.2 container\n")
    root.rename(HOME / "debian/upper")


def build(image: Image) -> None:
    changes, parent = HOME / image.layers[0], Image(image.layers[1:])
    shutil.rmtree(changes, ignore_errors=True)
    proxies = {name: value for name, value in os.environ.items() if name.endswith("_proxy")}
    enter = parent.enter(changes, {HOME / "build": "/mnt/build", TREE / "scripts": "/mnt/scripts"})
    run([*enter, *parent.environment(proxies), "sh", "-ec", "\n".join(image.steps)])


if __name__ == "__main__":
    if not (HOME / "debian/upper").exists():
        bootstrap_debian()
    shutil.rmtree(HOME / "build", ignore_errors=True)
    run([TREE / "scripts/package/unpack-for-image.sh", ARCHIVE, HOME / "build/opt"])
    for each in (ONLY_JAVA, STAGES["runtime"], STAGES["development"], STAGES["production"]):
        build(each)
