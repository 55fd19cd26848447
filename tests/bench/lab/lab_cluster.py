"""Tandem's three nodes on the servers' side of the link. n1 leads, and gets the calls."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager

import clocks
from link import Link
from network import NODES, fixed_address
from nodes import Cluster
from results import Bench


class LabCluster(Cluster):
    """One site, and no service addresses. `kernel` is the setting `rtp.kernel`."""

    def __init__(self, bench: Bench, link: Link, kernel: str) -> None:
        super().__init__(bench.programs, bench.new_folder("tandem"), link, {})
        self.kernel = kernel

    def config(self, node: int) -> str:
        host = fixed_address(node)
        return f"""\
node = {{ name = "n{node}", data = "data" }}
cluster = {{ listen = "{host}:7400" }}
api = {{ listen = "{host}:8080" }}
sip = {{ udp = ["{host}:5060"], tcp = ["{host}:5060"], tls = ["{host}:5061"] }}
rtp = {{ kernel = "{self.kernel}" }}
tls = {{ certificate = "../cert.pem", key = "../key.pem" }}
"""

    def sip_address(self, node: int) -> str:
        return fixed_address(node)

    def is_ready(self) -> bool:
        """Whether every node votes and takes calls, and n1 leads."""
        for node in NODES:
            self.open(node, "/readyz").close()
        status = self.api(1, "/v1/cluster")
        if status["leader"] != "n1":
            self.open(1, "/v1/cluster/nodes/n1/lead", {}).close()
            return False
        return all(member["raft"] in ("leader", "follower") for member in status["nodes"])

    def processes(self) -> dict[str, list[int]]:
        """Each node's watchdog, worker and loader."""
        return {f"n{node}": clocks.with_descendants(root.pid) for node, root in zip(NODES, self.watchdogs, strict=True)}


@contextmanager
def running_cluster(bench: Bench, link: Link, kernel: str = "auto") -> Iterator[LabCluster]:
    """Only the logs remain afterwards."""
    cluster = LabCluster(bench, link, kernel)
    try:
        cluster.start()
        yield cluster
    finally:
        # The nodes cannot all hand their work over, so a graceful stop would only wait.
        cluster.stop(patience_s=0.5)
        for data in cluster.folder.glob("n?/data"):
            shutil.rmtree(data, ignore_errors=True)
