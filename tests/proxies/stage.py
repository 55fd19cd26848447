"""What all scenarios share: the network and the cluster. Each scenario has its own tenant, folder and hosts."""

import itertools
import os
import signal
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

import network
from carrier import MACHINE
from certificates import Authority
from checks import Report, expect, together
from lab import PASSWORD
from network import PHONE_MACHINE, Machine, shell
from nodes import Nodes

ROOT = Path(__file__).parents[2]
TARGET = Path(os.environ["CARGO_TARGET_DIR"])
# The reverse proxy shares the nodes' namespace, because their APIs listen on loopback addresses.
WEB_HOST, WEB_ADDRESS, WEB_SOURCE = "pbx.example.com", "192.0.2.10", "127.0.0.1"
PUBLIC_URL = f"https://{WEB_HOST}"
# An issuer without TLS must have a loopback address. The browser reaches it at this port of WEB_ADDRESS.
OIDC_ADDRESS, OIDC_PORT = "127.0.0.9", 9400


class ProxiedNodes(Nodes):
    api_settings = f'public_url = "{PUBLIC_URL}"\ntrusted_proxies = ["{WEB_SOURCE}/32"]'


class Stage:
    def __init__(self, program: Path, root: Path) -> None:
        self.root = self.folder = root
        self.report, self.authority = Report(), Authority(root)
        self.cluster = ProxiedNodes(program, root / "tandem", self.authority)
        self.hosts, self.cleanup = itertools.count(30), ExitStack()

    async def open(self) -> None:
        network.create(self.root)
        MACHINE.create()
        PHONE_MACHINE.create()
        (self.root / "hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n{WEB_ADDRESS} {WEB_HOST}\n")
        rule = f"type nat hook prerouting priority dstnat; iifname lan tcp dport {OIDC_PORT} dnat to {OIDC_ADDRESS};"
        shell(f"""
            ip address add {WEB_ADDRESS}/24 dev lan
            mount --bind '{self.root}/hosts' /etc/hosts
            echo 1 >/proc/sys/net/ipv4/conf/lan/route_localnet
            nft 'table ip oidc {{ chain inward {{ {rule} }}; }}'
        """)
        await self.cluster.start({"sip_proxies": [{"name": "edge", "networks": [MACHINE.address]}]})

    @contextmanager
    def scenario(self, name: str) -> Iterator[None]:
        self.report.scenario = self.tenant = name
        self.domain, self.folder = f"{name}.example", self.root / name
        self.folder.mkdir()
        with self.cleanup, self.report.guard("the set-up"):
            yield

    async def end_calls(self) -> None:
        """Ends the calls that a failed check has left."""
        await together(self.cluster.attempt("call", "hangup", call["id"]) for call in self.cluster.items("calls"))

    async def add_tenant(self, numbers: range, **settings: object) -> None:
        extensions = [{"number": str(number), "password": PASSWORD} for number in numbers]
        tenant = {"name": self.tenant, "domain": self.domain, "extensions": extensions, **settings}
        await self.cluster.apply(tenants=[tenant])

    def items(self, resource: str) -> list[dict[str, Any]]:
        return self.cluster.items(f"tenants/{self.tenant}/{resource}")

    def machine(self, kind: type[Machine] = Machine) -> Machine:
        machine = kind(next(self.hosts))
        machine.create()
        return machine

    def address(self) -> str:
        """A new address in this namespace, for a scripted client."""
        address = f"192.0.2.{next(self.hosts)}"
        shell(f"ip address add {address}/24 dev lan")
        return address

    def configuration(self, name: str, replacements: Mapping[str, object]) -> Path:
        """Copies a file of deploy/proxies, with this test's addresses and paths."""
        text = (ROOT / "deploy/proxies" / name).read_text()
        for example, value in replacements.items():
            expect(example in text, f"{name} lacks {example}")
            text = text.replace(example, str(value))
        (self.folder / name).write_text(text)
        return self.folder / name

    def start(self, log: str, *command: str | Path, on: Machine | None = None, **pipes: int) -> subprocess.Popen[str]:
        """Runs a program until the scenario ends."""
        prefix = ["ip", "netns", "exec", on.name] if on else []
        with (self.folder / log).open("w") as file:
            streams = {"stdin": subprocess.PIPE, "stdout": file, "stderr": file, **pipes}
            process = subprocess.Popen([*prefix, *command], text=True, bufsize=1, start_new_session=True, **streams)
        self.cleanup.callback(stop, process)
        return process


def stop(process: subprocess.Popen[str]) -> None:
    if process.returncode is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def listens(socket: str, *options: str) -> bool:
    return bool(subprocess.check_output(["ss", *options, "-Hlntu", "src", socket]))
