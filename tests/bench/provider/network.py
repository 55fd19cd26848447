"""The network of a run: the fault scripts' namespaces, one for each node, and a delay line to the second site.

The benchmark and its phones run in the namespace PREFIX-0, whose bridge joins the nodes' namespaces PREFIX-1 to -3.
"""

import importlib
import multiprocessing
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import NoReturn

REPOSITORY = Path(__file__).resolve().parents[3]
SITES = {1: "east", 2: "east", 3: "west"}
NODES = tuple(SITES)
FAR_NODE = 3
ROUTER = "10.77.0.100"
PHONES = "10.77.0.101"
# The socket of the calls, which also answers as the carrier.
CALLS = f"{PHONES}:5099"
# A node accepts 1,000 connections from one address. The count is no multiple of the nodes', so each node gets all.
TLS_SOURCES = tuple(f"10.77.0.{host}" for host in range(130, 170))

sys.path.append(str(REPOSITORY / "tests/e2e/support"))
wan_link = importlib.import_module("wan_link")


def fixed_address(node: int) -> str:
    return f"10.77.0.{node}"


def service_address(node: int) -> str:
    return f"10.77.0.{50 + node}"


def run_again_inside() -> NoReturn:
    """Runs this program in new namespaces, with the added arguments `--inside PREFIX`. They are deleted afterwards."""
    if os.geteuid() != 0:
        raise SystemExit("this benchmark needs root, for its network namespaces")
    script = REPOSITORY / "chaos/process/src/network/namespaces.sh"
    os.execvp("bash", ["bash", str(script), f"tandem-bench-{os.getpid()}", "run", sys.executable, "-B", *sys.argv])


@dataclass(frozen=True)
class Network:
    """The namespaces."""

    prefix: str

    def inside(self, node: int) -> list[str]:
        """The start of a command that runs in a node's namespace."""
        return ["ip", "netns", "exec", f"{self.prefix}-{node}"]

    def ip(self, namespace: int, *commands: str) -> None:
        batch = ["ip", "-netns", f"{self.prefix}-{namespace}", "-batch", "-"]
        subprocess.run(batch, input="\n".join(commands) + "\n", text=True, check=True)

    def route_between_sites(self) -> tuple[int, int]:
        """Routes the traffic between the far node and the others over two TUN devices, and returns those."""
        near, far = wan_link.tun("near", "link set near txqueuelen 10000"), wan_link.tun("far")
        far_address, near_nodes = fixed_address(FAR_NODE), [node for node in NODES if node != FAR_NODE]
        settings = [f"conf.{device}.rp_filter=0" for device in ("all", "bridge0", "near")] + ["ip_forward=1"]
        subprocess.run(["sysctl", "-qw", *(f"net.ipv4.{setting}" for setting in settings)], check=True)
        self.ip(0, "route add default dev near table 78", f"rule add iif bridge0 to {far_address} lookup 78")
        self.ip(0, f"link set far netns {self.prefix}-{FAR_NODE}")
        self.ip(FAR_NODE, "link set far txqueuelen 10000 up")
        for node in near_nodes:
            self.ip(node, f"route add {far_address} via {ROUTER}")
            self.ip(FAR_NODE, f"route add {fixed_address(node)} dev far src {far_address}")
        return near, far


def delay(near: int, far: int, delay_ms: float) -> None:
    wan_link.libc.prctl(wan_link.PR_SET_PDEATHSIG, signal.SIGKILL)
    # A real link does not wait for a core.
    os.nice(-15)
    no_capture = SimpleNamespace(add=lambda *_: None)
    wan_link.delay_line(near, far, delay_ms / 1000, 0, no_capture)


@contextmanager
def two_sites(prefix: str, delay_ms: float) -> Iterator[Network]:
    """Completes the namespaces, and delays each packet between the sites' nodes. The phones are near to every node."""
    network = Network(prefix)
    network.ip(0, *(f"address add {address}/24 dev bridge0" for address in TLS_SOURCES))
    line = multiprocessing.get_context("fork").Process(target=delay, args=(*network.route_between_sites(), delay_ms))
    line.start()
    try:
        yield network
    finally:
        line.kill()
        line.join()
