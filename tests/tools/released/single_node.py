"""A one-node cluster of any release, on a loopback address."""

import json
import os
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, Self

CONFIG = """\
[node]
name = "{name}"
data = "data"
[cluster]
listen = "{host}:7400"
[sip]
udp = ["{host}:5060"]
tcp = ["{host}:5060"]
advertise = "{host}"
[rtp]
listen = "{host}"
[api]
listen = "{host}:8080"
"""


def wait_for(what: str, check: Callable[[], Any], seconds: float = 60) -> Any:
    """Returns the first true result of `check`. A refused connection counts as false."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        try:
            if result := check():
                return result
        except OSError:
            pass
        time.sleep(0.05)
    raise TimeoutError(what)


class Node:
    """Runs while it is used as a context manager."""

    def __init__(self, binary: Path, folder: Path, host: str, name: str = "n1") -> None:
        self.binary, self.folder, self.host = binary, folder, host
        self.config = folder / "tandem.toml"
        self.token = ""
        self.environment: dict[str, str] = {}
        folder.mkdir(parents=True, exist_ok=True)
        self.config.write_text(CONFIG.format(name=name, host=host))

    def cli(self, *arguments: str | Path) -> str:
        environment = os.environ | self.environment
        environment |= {"TANDEM_API": f"http://{self.host}:8080", "TANDEM_TOKEN": self.token}
        return subprocess.check_output([self.binary, *arguments], env=environment, text=True)

    def init(self) -> None:
        printed = json.loads(self.cli("cluster", "init", "--config", self.config, "-o", "json"))
        self.token = next(value for value in printed.values() if str(value).startswith("tandem_"))

    def __enter__(self) -> Self:
        with (self.folder / "node.log").open("a") as log:
            command = [str(self.binary), "node", "run", "--config", str(self.config)]
            self.process = subprocess.Popen(command, env=os.environ | self.environment, stdout=log, stderr=log)
        try:
            wait_for("the node is ready", lambda: self.fetch("/readyz") and self.fetch("/v1/tenants"))
        except TimeoutError:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait()

    def open(self, path: str, method: str = "GET", body: Any = None, **headers: str) -> Any:
        headers |= {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.host}:8080{path}", data, headers, method=method)
        try:
            return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=20)
        except urllib.error.HTTPError as error:
            raise OSError(f"{method} {path}: {error.read().decode()}") from None

    def fetch(self, path: str, method: str = "GET", body: Any = None, **headers: str) -> bytes:
        with self.open(path, method, body, **headers) as response:
            return bytes(response.read())

    def json(self, path: str, method: str = "GET", body: Any = None, **headers: str) -> Any:
        return json.loads(self.fetch(path, method, body, **headers) or "null")
