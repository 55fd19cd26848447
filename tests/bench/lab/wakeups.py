"""The part `wakeups`: how often the nodes of a cluster without tenants wake, and their CPU time."""

import time

import clocks
from lab_cluster import running_cluster
from link import connected
from results import Bench, Invalid

SETTLE_S = 5
ROLES = {"n1": "leader", "n2": "follower"}


def measure(bench: Bench) -> None:
    with connected() as link, running_cluster(bench, link) as cluster:
        time.sleep(SETTLE_S)
        processes = cluster.processes()
        for _ in range(bench.rounds):
            before = {node: clocks.sleeps(processes[node]) for node in ROLES}
            cores = clocks.cores_used(processes, bench.window_s)
            after = {node: clocks.sleeps(processes[node]) for node in ROLES}
            if cluster.api(3, "/v1/cluster")["leader"] != "n1":
                raise Invalid("the leader has changed")
            for node, role in ROLES.items():
                wakeups = sum(count - before[node].get(thread, 0) for thread, count in after[node].items())
                bench.note(f"wakeups/{role}/count", wakeups / bench.window_s)
                bench.note(f"wakeups/{role}/cpu", cores[node] * 100)
