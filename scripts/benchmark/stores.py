"""The object stores of the tiering workloads, and plain downloads from them."""

import contextlib
import http.client
import io
import json
import shutil
import signal
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from .servers import TREE, WAIT_SECONDS_MAX, BenchError, Server, free_port

WEED = TREE / "build/seaweedfs/bin/weed"
BUCKET = "archive"
# The broker signs its requests, and the plain download is anonymous.
IDENTITIES = [
    {"name": "anonymous", "actions": ["Admin"]},
    {
        "name": "bench",
        "actions": ["Read", "Write", "List"],
        "credentials": [{"accessKey": "bench", "secretKey": "bench-secret"}],
    },
]


def _drain(source: io.BufferedIOBase) -> int:
    buffer, total = bytearray(1 << 20), 0
    while count := source.readinto(buffer):
        total += count
    return total


@dataclass(frozen=True)
class DirectoryStore:
    root: Path

    def configs(self) -> dict[str, str]:
        return {"url": f"file://{self.root}"}

    def keys_below(self, folder: str) -> list[str]:
        return sorted(str(path.relative_to(self.root)) for path in (self.root / folder).rglob("*"))

    def download(self, key: str) -> int:
        with (self.root / key).open("rb") as file:
            return _drain(file)


@dataclass(frozen=True)
class SeaweedStore:
    port: int

    def configs(self) -> dict[str, str]:
        return {
            "url": f"s3://{BUCKET}",
            "endpoint": f"http://127.0.0.1:{self.port}",
            "access.key.id": "bench",
            "secret.access.key": "bench-secret",
        }

    def keys_below(self, folder: str) -> list[str]:
        """Reads only the first page, which has up to 1,000 keys."""
        with self._request("GET", f"?list-type=2&prefix={folder}") as response:
            return [key.text or "" for key in ElementTree.parse(response).iterfind(".//{*}Key")]

    def download(self, key: str) -> int:
        with self._request("GET", f"/{key}") as response:
            return _drain(response)

    def create_bucket(self) -> None:
        # A new server holds back writes for 15 seconds, but may let the first one pass.
        for target, body in (("", b""), ("/probe", bytes(4096)), ("/probe", bytes(4096))):
            with self._request("PUT", target, body):
                pass
        with self._request("DELETE", "/probe"):
            pass

    @contextlib.contextmanager
    def _request(
        self, method: str, target: str, body: bytes | None = None
    ) -> Iterator[http.client.HTTPResponse]:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS_MAX)
        try:
            connection.request(method, f"/{BUCKET}{target}", body)
            response = connection.getresponse()
            if response.status >= http.HTTPStatus.MULTIPLE_CHOICES:
                raise BenchError(f"SeaweedFS: {method} {target}: status {response.status}")
            yield response
        except (OSError, http.client.HTTPException) as error:
            raise BenchError(f"SeaweedFS: {method} {target}: {error}") from error
        finally:
            connection.close()


Store = DirectoryStore | SeaweedStore


def _start_seaweed(home: Path, cleanup: contextlib.ExitStack) -> SeaweedStore:
    (home / "s3.json").write_text(json.dumps({"identities": IDENTITIES}))
    store = SeaweedStore(free_port())
    command = [str(WEED), "-logtostderr", "server", f"-dir={home}", "-master.telemetry=false"]
    command += ["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-volume.max=100"]
    command += ["-s3", f"-s3.config={home}/s3.json", "-s3.port.iceberg=0"]
    for part in ("master", "volume", "filer", "s3"):
        port, grpc_port = store.port if part == "s3" else free_port(), free_port()
        command += [f"-{part}.port={port}", f"-{part}.port.grpc={grpc_port}"]
        for name in (f"{part}-{port}", f"{part}-grpc-{grpc_port}"):
            cleanup.callback(Path(f"/tmp/seaweedfs-{name}.sock").unlink, missing_ok=True)
    # A real store has CPUs of its own, so this one yields to the broker and its clients.
    command = ["nice", "-n", "19", *command]
    server = Server(command, store.port, home / "weed.log", {}, shares_session=True)
    cleanup.callback(server.end, signal.SIGKILL)
    server.wait_until_ready()
    store.create_bucket()
    return store


@contextlib.contextmanager
def new_store(scheme: str, home: Path) -> Iterator[Store]:
    """Creates an empty store of the scheme s3 or file in `home`, and removes it afterwards."""
    with contextlib.ExitStack() as cleanup:
        home.mkdir()
        cleanup.callback(shutil.rmtree, home, ignore_errors=True)
        yield _start_seaweed(home, cleanup) if scheme == "s3" else DirectoryStore(home)
