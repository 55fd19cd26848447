"""Samples each node's memory, descriptors and CPU time, its snapshots, and the round trip between the sites."""

import json
import os
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from network import NODES
from nodes import Cluster


@dataclass(frozen=True)
class Sample:
    """One process at one time. `memory_mb` is its anonymous RSS, which leaves out the pages of the program file."""

    at: float
    memory_mb: float
    rss_mb: float
    huge_pages_mb: float
    descriptors: int
    cpu_s: float


def sample(pid: int) -> Sample:
    proc = Path(f"/proc/{pid}")
    sizes = [line.split() for line in (proc / "smaps_rollup").read_text().splitlines()[1:]]
    mb = {name: int(kilobytes) * 1024 / 1e6 for name, kilobytes, _ in sizes}
    user, system = (proc / "stat").read_text().rpartition(")")[2].split()[11:13]
    cpu_s = (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")
    descriptors = len(list((proc / "fd").iterdir()))
    return Sample(time.time(), mb["Anonymous:"], mb["Rss:"], mb["AnonHugePages:"], descriptors, cpu_s)


class Sampler:
    """Keeps the samples, and appends them to a file of JSON lines."""

    def __init__(self, cluster: Cluster, file: Path) -> None:
        self.cluster = cluster
        self.file = file
        self.samples: dict[int, list[Sample]] = {node: [] for node in NODES}
        self.snapshot_seconds = dict.fromkeys(NODES, 0.0)
        # From when to when any node wrote a snapshot, in Unix seconds.
        self.snapshots: list[tuple[float, float]] = []
        self.round_trips_ms: list[float] = []

    def take(self, load: object) -> None:
        for node in NODES:
            self.samples[node].append(sample(self.cluster.pid(node)))
            self.note_snapshot(node)
        if round_trip_ms := self.cluster.site_round_trip_ms():
            self.round_trips_ms.append(round_trip_ms)
        with self.file.open("a") as file:
            print(json.dumps({"nodes": [asdict(self.samples[node][-1]) for node in NODES], "load": load}), file=file)

    def since(self, start: float) -> list[list[Sample]]:
        """The samples of each node from this Unix time on."""
        return [[sample for sample in self.samples[node] if sample.at >= start] for node in NODES]

    def note_snapshot(self, node: int) -> None:
        total = self.cluster.metrics(node).get("tandem_raft_snapshot_seconds_sum", 0.0)
        took, self.snapshot_seconds[node] = total - self.snapshot_seconds[node], total
        if took > 0:
            with os.scandir(self.cluster.folder / f"n{node}" / "data" / "snapshots") as files:
                written = max(file.stat().st_mtime for file in files)
            # The node deletes the Raft log that the snapshot covers right afterwards.
            self.snapshots.append((written - took, written + 1))
