"""The demo cluster, with faults of any node from which the node returns."""

import asyncio
import json
import os
import re
import signal
import subprocess
import urllib.request
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from typing import Any

import process
from checks import Failure, expect, until
from network import NODES

from demo import LOOPBACKS, Cluster


class Nodes(Cluster):
    # The node that a fault has hit. Requests go to another one.
    faulty = ""

    @property
    def api(self) -> str:
        return next(f"http://{address}:8080" for node, address in LOOPBACKS.items() if node != self.faulty)

    def get(self, url: str) -> str:
        request = urllib.request.Request(url, headers={"Authorization": f"Bearer {self.token}"})
        try:
            with urllib.request.urlopen(request, timeout=10) as response:
                return response.read().decode()
        except OSError as error:
            raise Failure(f"GET {url}: {error}") from error

    def items(self, resource: str) -> list[dict[str, Any]]:
        return json.loads(self.get(f"{self.api}/v1/{resource}"))["items"]

    def count(self, metric: str, trunk: str) -> float:
        """The sum of a trunk's counter over the nodes that have no fault."""
        pages = (self.get(f"http://{LOOPBACKS[node]}:8080/metrics") for node in NODES if node != self.faulty)
        pattern = re.compile(rf'^{metric}{{[^}}]*trunk="{trunk}"[^}}]*}} (\S+)', re.MULTILINE)
        return sum(float(value) for page in pages for value in pattern.findall(page))

    async def attempt(self, *arguments: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command of the CLI, with `text` as its input."""
        environment = os.environ | {"TANDEM_TOKEN": self.token, "TANDEM_API": self.api}
        options = {"env": environment, "input": text, "capture_output": True, "text": True, "timeout": 120}
        try:
            return await asyncio.to_thread(subprocess.run, [self.program, *arguments], **options)
        except subprocess.TimeoutExpired as error:
            raise Failure(str(error)) from error

    async def command(self, *arguments: str, text: str = "") -> None:
        result = await self.attempt(*arguments, text=text)
        expect(result.returncode == 0, f"tandem {' '.join(arguments)}: {result.stderr.strip()}")

    async def apply(self, **file: object) -> None:
        await self.command("apply", "--file", "-", text=json.dumps(file))

    def are_up(self) -> bool:
        """Asks each node, because a killed node is `up` until the others notice."""
        with suppress(Failure):
            views = [json.loads(self.get(f"http://{address}:8080/v1/cluster")) for address in LOOPBACKS.values()]
            for address in LOOPBACKS.values():
                self.get(f"http://{address}:8080/readyz")
            return all(node["state"] == "up" for view in views for node in view["nodes"])
        return False

    @asynccontextmanager
    async def fault(self, kind: str, node: str) -> AsyncIterator[None]:
        """`kind` is kill, freeze or drain. A drained node is stopped, as for an upgrade."""
        self.faulty = node
        worker = int((self.folder / node / "tandem.pid").read_text())
        try:
            if kind == "freeze":
                self.signal(self.processes(node), signal.SIGSTOP)
            elif kind == "kill":
                self.signal([worker], signal.SIGKILL)
            else:
                await self.command("node", "drain", node, "--wait", "15")
                self.signal([worker], signal.SIGTERM)
                await until(lambda: not self.processes(node), f"{node} has not stopped")
            yield
        finally:
            await self.restart(node)

    async def restart(self, node: str) -> None:
        self.signal(self.processes(node), signal.SIGKILL)
        await until(lambda: not self.processes(node), f"{node} has not stopped")
        command = [self.program, "node", "run", "--config", self.folder / node / "tandem.toml"]
        starts = len(list((self.folder / node).glob("restart-*.log")))
        process.start(command, self.folder / node / f"restart-{starts + 1}.log")
        await until(self.are_up, f"{node} has not returned", 60)
        self.faulty = ""
