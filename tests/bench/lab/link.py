"""Two network namespaces with a veth pair between them. This process and the phones are in one, servers in the other.

Neither has a name, so both end with their processes. The addresses are those of the part `provider`.
"""

import ctypes
import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import clocks
from network import NODES, PHONES, TLS_SOURCES, fixed_address

# Starts a command that ends if this process is killed.
AS_CHILD = ["setpriv", "--pdeathsig", "TERM"]
CLONE_NEWNET = 0x40000000


def run(*command: str) -> None:
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


class Link:
    """`holder` is a process in the servers' namespace."""

    def __init__(self, holder: int) -> None:
        self.holder = holder
        # The names find the devices' NAPI threads among those of all namespaces.
        self.phones_device, self.servers_device = f"p{holder}", f"s{holder}"

    def inside(self, _node: int = 1) -> list[str]:
        """The start of a command that runs in the servers' namespace, which all nodes share."""
        return ["nsenter", f"--target={self.holder}", "--net"]

    def connect(self) -> None:
        run(*f"ip link add {self.phones_device} type veth peer {self.servers_device} netns {self.holder}".split())
        sides = [
            ([], self.phones_device, [PHONES, *TLS_SOURCES]),
            (self.inside(), self.servers_device, [fixed_address(node) for node in NODES]),
        ]
        for prefix, device, addresses in sides:
            commands = [f"address add {address}/24 dev {device}" for address in addresses]
            commands += [f"link set {device} up", "link set lo up", ""]
            subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)

    def receive_in_threads(self) -> tuple[list[int], list[int]]:
        """Moves each side's receive path out of the sender's context. Returns the phones' and the servers' threads."""
        sides = [([], self.phones_device), (self.inside(), self.servers_device)]
        for prefix, device in sides:
            # veth uses NAPI only if the receiver has GRO, and the sender has no TSO.
            run(*prefix, "ethtool", "--offload", device, "gro", "on", "tso", "off")
            script = f"mount -t sysfs sysfs /sys && echo 1 >/sys/class/net/{device}/threaded"
            run(*prefix, "unshare", "--mount", "sh", "-c", script)
        phones, servers = (clocks.kernel_threads(f"napi/{device}-") for _, device in sides)
        if not (phones and servers):
            raise OSError("the NAPI threads are not visible; run the benchmark outside of a PID namespace")
        return phones, servers

    def packets_to_phones(self) -> int:
        return int(Path("/proc/self/net/dev").read_text().partition(f"{self.phones_device}:")[2].split()[1])


@contextmanager
def connected() -> Iterator[Link]:
    """Moves this process into a new namespace, and connects it to another."""
    own = unshare_network()
    holder = subprocess.Popen([*AS_CHILD, "unshare", "--net", "sleep", "infinity"])
    try:
        while os.readlink(f"/proc/{holder.pid}/ns/net") == own:
            time.sleep(0.01)
        link = Link(holder.pid)
        link.connect()
        yield link
    finally:
        holder.kill()
        holder.wait()


def unshare_network() -> str:
    """Returns the new namespace's identity. Python has `os.unshare` only since 3.12."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "this part needs root, for its network namespaces")
    return os.readlink("/proc/self/ns/net")
