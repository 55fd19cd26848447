"""The test's network: a bridge with the nodes' addresses and DNS, and a namespace for each further machine."""

import subprocess
from contextlib import contextmanager
from dataclasses import dataclass

NODES = {"n1": "192.0.2.1", "n2": "192.0.2.2", "n3": "192.0.2.3"}
SITES = {"east": ("n1", "n2"), "west": ("n3",)}
# The name of the SRV records. Each node's own name is below it.
CLUSTER_NAME = "sip.example.net"
NAME_SERVER = "192.0.2.14"


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


def create(folder):
    (folder / "resolv.conf").write_text(f"nameserver {NAME_SERVER}\n")
    subprocess.run(["mount", "--bind", folder / "resolv.conf", "/etc/resolv.conf"], check=True)
    shell(f"""
        mkdir -p /run/netns
        mount -t tmpfs none /run/netns
        ip link set lo up
        ip link add lan address 02:00:00:00:00:01 up type bridge
        for address in {NAME_SERVER} {" ".join(NODES.values())}; do ip address add $address/24 dev lan; done
    """)
    serve_names()


def serve_names():
    """The SRV records prefer n1, so that it gets every call. Without them, the cluster's name leads only to n1."""
    records = [f"--host-record={CLUSTER_NAME},{NODES['n1']}"]
    for priority, (node, address) in enumerate(NODES.items()):
        host = f"{node}.{CLUSTER_NAME}"
        records.append(f"--host-record={host},{address}")
        for service, port in (("_sip._udp", 5060), ("_sip._tcp", 5060), ("_sips._tcp", 5061)):
            records.append(f"--srv-host={service}.{CLUSTER_NAME},{host},{port},{priority}")
    options = ["--conf-file=/dev/null", "--pid-file=", "--no-resolv", "--no-hosts", "--local=/#/"]
    subprocess.run(["dnsmasq", *options, *records], check=True)


@contextmanager
def unplugged(addresses):
    """Drops all packets for these local addresses, without a reset or an ICMP error."""
    rule = f"type filter hook input priority filter; ip daddr {{ {', '.join(addresses)} }} drop;"
    shell(f"nft 'table ip unplugged {{ chain input {{ {rule} }}; }}'")
    try:
        yield
    finally:
        shell("nft delete table ip unplugged")


@dataclass
class Machine:
    """A network namespace with the address 192.0.2.`host`."""

    host: int

    @property
    def name(self):
        return f"host{self.host}"

    @property
    def public_address(self):
        return f"192.0.2.{self.host}"

    @property
    def address(self):
        return self.public_address

    def create(self):
        self.plug_in(self.name)

    def plug_in(self, namespace):
        shell(f"""
            ip netns add {namespace}
            ip link add {namespace} up master lan type veth peer name wan netns {namespace}
            ip -n {namespace} address add {self.public_address}/24 dev wan
            ip -n {namespace} link set wan up
            ip -n {namespace} link set lo up
            ip -n {namespace} route add default via {NAME_SERVER}
            ip neighbour flush {self.public_address} dev lan
        """)

    def remove(self):
        shell(f"ip link delete {self.name}; ip netns delete {self.name}")


PHONE_MACHINE = Machine(20)
PHONES = PHONE_MACHINE.address


@dataclass
class MachineBehindNat(Machine):
    """Its router has the public address. Only the phones have a route to the private one.

    With `forwards_ports`, the router keeps port numbers and lets everything in. Otherwise it is a symmetric NAT.
    """

    forwards_ports: bool = False

    @property
    def address(self):
        return f"10.0.{self.host}.2"

    def create(self):
        router, gateway = f"router{self.host}", f"10.0.{self.host}.1"
        inward = f"iifname wan ip daddr {self.public_address} dnat to {self.address}" if self.forwards_ports else ""
        outward = f"oifname wan ip daddr != {PHONES} masquerade {'' if self.forwards_ports else 'random'}"
        # A packet that the router itself took would leave an entry that blocks the later mapping.
        rules = f"""table ip nat {{
            chain inward {{ type nat hook prerouting priority dstnat; {inward}
            }}
            chain outward {{ type nat hook postrouting priority srcnat; {outward}
            }}
            chain own {{ type filter hook input priority filter; policy drop; }}
        }}"""
        self.plug_in(router)
        shell(f"""
            ip netns add {self.name}
            ip -n {router} link add office up type veth peer name wan netns {self.name}
            ip -n {router} address add {gateway}/24 dev office
            ip -n {self.name} address add {self.address}/24 dev wan
            ip -n {self.name} link set wan up
            ip -n {self.name} link set lo up
            ip -n {self.name} route add default via {gateway}
            ip -n {PHONE_MACHINE.name} route add {self.address} via {self.public_address}
            ip netns exec {router} sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
            ip netns exec {router} nft '{rules}'
        """)

    def remove(self):
        shell(f"ip link delete router{self.host}; ip netns delete router{self.host}; ip netns delete {self.name}")
