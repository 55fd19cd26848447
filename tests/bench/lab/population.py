"""The part `population`: the memory and the CPU time of nodes with the phones of `provider`, and no calls."""

import time

import clocks
from generator import Load, Phones
from lab_cluster import LabCluster, running_cluster
from link import connected
from network import NODES
from results import Bench, Invalid, say
from run import PHONES_PER_TENANT, SETTLE_S, SUBSCRIPTIONS_PER_PHONE, keep_sampling, ramp_up
from samples import Sampler, sample

TENANTS = 10_000
# First REGISTERs and SUBSCRIBEs per second. The generator slows down if the nodes do.
RAMP_RATE = 3000
# Each phone gets one ping in this time.
WINDOW_S_MIN = 30


def measure_nodes(bench: Bench, cluster: LabCluster, phones: Phones) -> None:
    failed_before = phones.failed_refreshes()
    cores = clocks.cores_used(cluster.processes(), max(bench.window_s, WINDOW_S_MIN))
    phones.check_running()
    if not phones.is_ready():
        raise Invalid(f"phones have dropped out: {phones.latest}")
    for node in NODES:
        last = sample(cluster.pid(node))
        bench.note(f"population/n{node}/cpu", cores[f"n{node}"] * 100)
        bench.note(f"population/n{node}/rss", last.rss_mb)
        bench.note(f"population/n{node}/anonymous", last.memory_mb)
        bench.note(f"population/n{node}/huge", last.huge_pages_mb)
    for kind in ("registrations", "subscriptions"):
        bench.note(f"population/{kind}", phones.latest[kind]["active"])
    bench.note("population/connections", phones.latest["tls_connections"])
    bench.note("population/failed", phones.failed_refreshes() - failed_before)


def measure(bench: Bench) -> None:
    tenants = bench.scaled(TENANTS)
    load = Load(
        tenants, PHONES_PER_TENANT, SUBSCRIPTIONS_PER_PHONE, tls_phones=tenants, calls=1, call_s=1, ramp_rate=RAMP_RATE
    )
    with connected() as link, running_cluster(bench, link) as cluster:
        say(f"creating {tenants} tenants")
        cluster.add_tenants(tenants, load.phones)
        sampler = Sampler(cluster, cluster.folder / "samples.jsonl")
        with Phones(cluster, load) as phones:
            say(f"registering and subscribing; see {sampler.file}")
            ramp_up(phones, sampler, phones.is_ready)
            say("measuring all phones without calls")
            keep_sampling(phones, sampler, time.time() + SETTLE_S)
            measure_nodes(bench, cluster, phones)
            bench.note("population/tenants", tenants)
