"""A demo cluster of three nodes, and its faults."""

import asyncio
import json
import os
import signal
import socket
import subprocess
import urllib.request
from contextlib import asynccontextmanager, contextmanager, suppress
from pathlib import Path

import process
from checks import Failure, expect, until
from network import CLUSTER_NAME, NODES, SITES, unplugged

SUBNET = "127.0.10"
LOOPBACKS = {name: f"{SUBNET}.{number}" for number, name in enumerate(NODES, 1)}
# The demo keeps a configuration file that exists. This one adds a public address, a host name and a certificate.
CONFIG = """
[node]
name = "{name}"
site = "{site}"
data = "data"
[cluster]
listen = "{loopback}:7400"
[api]
listen = "{loopback}:8080"
{api}
[sip]
udp = ["{address}:5060"]
tcp = ["{address}:5060"]
tls = ["{address}:5061"]
advertise = "{host}"
[rtp]
listen = "{address}"
ports = "20000-29999"
[tls]
certificate = "cert.pem"
key = "key.pem"
"""
# n2 outlives every fault but the loss of its site.
API = f"http://{SUBNET}.2:8080"


class Cluster:
    # Further lines of each node's `[api]` table.
    api_settings = ""

    def __init__(self, program, folder, authority):
        self.program, self.folder, self.authority = program, folder, authority
        self.demo = self.token = None
        self.sites = dict.fromkeys(NODES, "east")

    async def start(self, apply_file):
        for name, address in NODES.items():
            host = f"{name}.{CLUSTER_NAME}"
            self.authority.issue(self.folder / name, f"DNS:{host}", f"DNS:{CLUSTER_NAME}")
            place = {"site": self.sites[name], "loopback": LOOPBACKS[name], "address": address, "host": host}
            config = CONFIG.format(name=name, api=self.api_settings, **place)
            (self.folder / name / "tandem.toml").write_text(config)
        file, screen = self.folder / "apply.json", self.folder / "screen"
        file.write_text(json.dumps(apply_file, indent=2))
        command = [self.program, "demo", "--dir", self.folder, "--subnet", SUBNET, "--file", file]
        environment = os.environ | {"SSL_CERT_FILE": str(self.authority.certificate)}
        self.demo = process.start(command, screen, environment)
        await until(lambda: "\nready" in screen.read_text() or self.demo.poll() is not None, "no cluster", 100)
        expect(self.demo.poll() is None, f"the demo has ended: {screen.read_text()}")
        self.token = json.loads((self.folder / "credentials.json").read_text())["admin_token"]

    def stop(self):
        if self.demo:
            for name in NODES:
                self.signal(self.processes(name), signal.SIGKILL)
            self.demo.terminate()
            self.demo.wait()

    def request(self, resource, body=None):
        """A GET, or with a body a POST."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{API}/v1/{resource}", body and json.dumps(body).encode(), headers)
        try:
            with urllib.request.urlopen(request, timeout=10) as response:
                return json.load(response)
        except OSError as error:
            raise Failure(f"{request.get_method()} /v1/{resource}: {error}") from error

    def items(self, resource):
        return self.request(resource)["items"]

    def provisioning_file(self, secret, name):
        with urllib.request.urlopen(f"{API}/provision/{secret}/{name}", timeout=10) as response:
            return response.read().decode()

    def nodes_with_calls(self):
        return {call["node"] for call in self.items("calls")}

    async def await_registration(self, number):
        await until(lambda: any(each["number"] == number for each in self.items("registrations")), "no registration")

    async def kill(self):
        """Kills the worker. Its watchdog notifies the other nodes."""
        self.signal([int((self.folder / "n1/tandem.pid").read_text())], signal.SIGKILL)

    async def freeze(self):
        """The node's connections stay open, and the others wait for its lease to expire."""
        self.signal(self.processes("n1"), signal.SIGSTOP)

    async def drain_and_stop(self):
        command = [self.program, "node", "drain", "n1", "--api", API, "--wait", "30"]
        environment = os.environ | {"TANDEM_TOKEN": self.token}
        drain = await asyncio.to_thread(subprocess.run, command, env=environment, capture_output=True, text=True)
        expect(drain.returncode == 0, f"the drain has failed: {drain.stderr}")
        self.signal([int((self.folder / "n1/tandem.pid").read_text())], signal.SIGTERM)
        await until(lambda: not self.processes("n1"), "n1 has not stopped")

    @contextmanager
    def without_commits(self):
        """Pauses n2 and n3, which must be for less than a lease."""
        processes = self.processes("n2") + self.processes("n3")
        self.signal(processes, signal.SIGSTOP)
        try:
            yield
        finally:
            self.signal(processes, signal.SIGCONT)

    @asynccontextmanager
    async def without_power(self, site):
        """The nodes are frozen until the power returns, because a killed process would close its connections."""
        names = SITES[site]
        processes = [pid for name in names for pid in self.processes(name)]
        with unplugged([address for name in names for address in (NODES[name], LOOPBACKS[name])]):
            self.signal(processes, signal.SIGSTOP)
            yield
            self.signal(processes, signal.SIGKILL)
            await until(lambda: not any(map(self.processes, names)), f"site {site} has not stopped")
        for name in names:
            command = [self.program, "node", "run", "--config", self.folder / name / "tandem.toml"]
            process.start(command, self.folder / name / "restarted.log")

    @asynccontextmanager
    async def cut_off(self, site):
        """Cuts only the cluster's own connections. All come from 127.0.0.1, so nftables cannot tell them apart."""
        for name in SITES[site]:
            for peer in NODES.keys() - SITES[site]:
                self.inject(name, f"cut {peer}")
        yield
        for name in SITES[site]:
            self.inject(name, "heal")

    def inject(self, name, fault):
        path = self.folder / name / "data/faults.sock"
        expect(path.exists(), "the program is not a test build, and has no fault injection")
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(path))
            connection.sendall(f"{fault}\n".encode())
            response = connection.makefile().readline().strip()
        expect(response == "done", f"{name} refuses `{fault}`: {response}")

    def processes(self, name):
        """The node's watchdog and worker. /proc has only the test's own processes."""
        config, found = bytes(self.folder / name / "tandem.toml"), []
        for file in Path("/proc").glob("[0-9]*/cmdline"):
            with suppress(OSError):
                if config in file.read_bytes():
                    found.append(int(file.parent.name))
        return found

    @staticmethod
    def signal(processes, number):
        for pid in processes:
            with suppress(ProcessLookupError):
                os.kill(pid, number)
