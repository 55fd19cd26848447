"""Three nodes at two sites, with service addresses and TLS. Their clocks can be set so that a month ends in the run."""

import json
import os
import ssl
import subprocess
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from http.client import HTTPResponse
from pathlib import Path
from typing import Any, Protocol

from network import FAR_NODE, NODES, SITES, fixed_address, service_address
from tenants import PROVIDER, tenant

TENANTS_PER_REQUEST = 250
START_S_MAX = 90
STOP_S_MAX = 5


class Network(Protocol):
    def inside(self, node: int, /) -> list[str]:
        """The start of a command that runs in a node's network namespace."""


def config(node: int) -> str:
    host = fixed_address(node)
    return f"""\
node = {{ name = "n{node}", site = "{SITES[node]}", data = "data" }}
cluster = {{ listen = "{host}:7400" }}
api = {{ listen = "{host}:8080", advertise = "{host}" }}
sip = {{ udp = ["{host}:5060"], tcp = ["{host}:5060"], tls = ["{host}:5061"] }}
rtp = {{ listen = "{host}" }}
tls = {{ certificate = "../cert.pem", key = "../key.pem" }}
service = {{ addresses = ["{service_address(node)}"], interface = "eth0" }}
"""


def write_certificate(folder: Path) -> Path:
    """A self-signed certificate for all nodes. It is still valid on the shifted clock."""
    names = ",".join(f"IP:{fixed_address(node)},IP:{service_address(node)}" for node in NODES)
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 180 -subj /CN=bench"
    command += f" -addext subjectAltName={names} -addext basicConstraints=CA:FALSE -keyout key.pem -out cert.pem"
    subprocess.run(command.split(), cwd=folder, capture_output=True, check=True)
    return folder / "cert.pem"


class Cluster:
    """The nodes and their API."""

    def __init__(self, programs: Path, folder: Path, network: Network, clock: dict[str, str]) -> None:
        self.programs = programs
        self.folder = folder
        self.network = network
        self.certificate = write_certificate(folder)
        self.env = os.environ | clock | {"SSL_CERT_FILE": str(self.certificate)}
        https = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.certificate))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), https)
        self.token = ""
        self.watchdogs: list[subprocess.Popen[bytes]] = []

    def config(self, node: int) -> str:
        return config(node)

    def sip_address(self, node: int) -> str:
        return service_address(node)

    def start(self) -> None:
        for node in NODES:
            (self.folder / f"n{node}").mkdir()
            (self.folder / f"n{node}" / "tandem.toml").write_text(self.config(node))
        self.token = json.loads(self.cli(1, "cluster", "init", "-o", "json"))["admin_token"]
        self.start_node(1)
        for node in NODES[1:]:
            self.join(node)
            self.start_node(node)
        self.retry(self.is_ready)

    def command(self, node: int, *arguments: str) -> list[str]:
        file = self.folder / f"n{node}" / "tandem.toml"
        return [*self.network.inside(node), str(self.programs / "tandem"), *arguments, f"--config={file}"]

    def cli(self, node: int, *arguments: str) -> str:
        done = subprocess.run(self.command(node, *arguments), env=self.env, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise OSError(f"n{node}: {done.stderr}")
        return done.stdout

    def start_node(self, node: int) -> None:
        """The node also ends if this process is killed."""
        command = ["setpriv", "--pdeathsig", "TERM", *self.command(node, "node", "run")]
        with (self.folder / f"n{node}" / "tandem.log").open("w") as log:
            self.watchdogs.append(subprocess.Popen(command, env=self.env, stdout=log, stderr=log))

    def join(self, node: int) -> None:
        token = self.retry(lambda: self.api(1, "/v1/cluster/invite", {"role": "full", "valid_s": 300}))["token"]
        self.retry(lambda: [self.cli(node, "cluster", "join", token)])

    def is_ready(self) -> bool:
        """Whether every node votes, holds its service address and takes calls."""
        for node in NODES:
            self.open(node, "/readyz").close()
        members = self.api(1, "/v1/cluster")["nodes"]
        return all(member["raft"] in ("leader", "follower") and member["addresses"] for member in members)

    def retry(self, step: Callable[[], Any]) -> Any:
        """Repeats a step until it has a result."""
        limit, problem = time.monotonic() + START_S_MAX, "not ready"
        while time.monotonic() < limit and all(watchdog.poll() is None for watchdog in self.watchdogs):
            try:
                if result := step():
                    return result
            except OSError as error:
                problem = str(error)
            time.sleep(0.2)
        raise OSError(f"the cluster is not ready ({problem}); see {self.folder}/n*/tandem.log")

    def stop(self, patience_s: float = STOP_S_MAX) -> None:
        limit = time.monotonic() + patience_s
        for watchdog in self.watchdogs:
            watchdog.terminate()
        for watchdog in self.watchdogs:
            with suppress(subprocess.TimeoutExpired):
                watchdog.wait(max(0, limit - time.monotonic()))
            watchdog.kill()
            watchdog.wait()

    def url(self, node: int) -> str:
        return f"https://{fixed_address(node)}:8080"

    def open(self, node: int, path: str, body: object = None, token: str | None = None) -> HTTPResponse:
        headers = {"Authorization": f"Bearer {token or self.token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url(node) + path, data, headers)
        response: HTTPResponse = self.opener.open(request, timeout=120)
        return response

    def api(self, node: int, path: str, body: object = None) -> Any:
        with self.open(node, path, body) as response:
            return json.load(response)

    def metrics(self, node: int) -> dict[str, float]:
        with self.open(node, "/metrics") as response:
            lines = [line.rpartition(" ") for line in response.read().decode().splitlines()]
        return {name: float(value) for name, _, value in lines if name.startswith("tandem_")}

    def site_round_trip_ms(self) -> float | None:
        """The round trip to the second site, as n1 measures it."""
        members = self.api(1, "/v1/cluster")["nodes"]
        return next((member["rtt_ms"] for member in members if member["name"] == f"n{FAR_NODE}"), None)

    def pid(self, node: int) -> int:
        """The node's worker process."""
        return int((self.folder / f"n{node}" / "tandem.pid").read_text())

    def add_tenants(self, count: int, phones: int) -> None:
        self.api(1, "/v1/config", PROVIDER)
        for first in range(0, count, TENANTS_PER_REQUEST):
            batch = range(first, min(first + TENANTS_PER_REQUEST, count))
            self.api(1, "/v1/config", {"tenants": [tenant(nth, phones) for nth in batch]})
        # A node that is behind would refuse the phones of the last tenants.
        for node in NODES:
            self.api(node, "/v1/tenants?consistent=true&limit=1")


def shifted_clock(month_end: float) -> dict[str, str]:
    """The environment of a process whose month ends at this Unix time."""
    first = datetime.now(UTC).replace(day=1, hour=0, minute=0, second=0, microsecond=0)
    next_month = (first + timedelta(days=32)).replace(day=1)
    return {
        "LD_PRELOAD": str(next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
        "FAKETIME": f"{round(next_month.timestamp() - month_end):+}s",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    }


@contextmanager
def running(programs: Path, folder: Path, network: Network, month_end: float | None) -> Iterator[Cluster]:
    """Starts a cluster in a new folder, and stops it afterwards."""
    folder.mkdir(parents=True)
    cluster = Cluster(programs, folder, network, shifted_clock(month_end) if month_end else {})
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.stop()
