#!/usr/bin/env python3
"""Runs a provider's load on three nodes at two sites, and prints the results as one line of JSON. It needs root.

Example: tests/bench/provider/run.py target/release /tmp/provider --tenants 1000 --calls 100 --minutes 10

An empty cluster carries the calls first, as the baseline. The provider's cluster then runs with all phones and no
calls. Once all calls are up, the run takes a backup after a third of its time, and the month ends after two thirds to
four fifths. At the end it kills the node that has the calls. The folders `empty` and `full` keep the nodes' logs and
samples.jsonl, and `full` also setups.json.
"""

import argparse
import json
import math
import os
import resource
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Any

from consoles import Consoles
from generator import Load, Phones
from network import Network, run_again_inside, two_sites
from nodes import Cluster, running
from samples import Sample, Sampler

PHONES_PER_TENANT = 10
SUBSCRIPTIONS_PER_PHONE = 3
SAMPLE_S = 10
WARM_UP_S = 20 * 60
RAMP_S_MAX = 3600
# The transactions of the first REGISTERs and SUBSCRIBEs are over, and each phone has had a ping.
SETTLE_S = 36
# The longest measurement of the empty cluster, and of the cluster without calls.
SHORT_PHASE_S_MAX = 300
AFTER_KILL_S = 10

Window = tuple[float, float]


def say(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr)


def percentiles(values: Sequence[float]) -> dict[str, float]:
    if not values:
        return {"count": 0}
    ordered = sorted(values)
    shares = {"p50": 0.5, "p99": 0.99, "max": 1}
    ranked = {name: round(ordered[math.ceil(len(ordered) * share) - 1], 1) for name, share in shares.items()}
    return {"count": len(ordered), **ranked}


def backup(cluster: Cluster) -> list[Window]:
    """The time that a backup took, unless it failed."""
    file, began = cluster.folder / "backup", time.time()
    env = cluster.env | {"TANDEM_TOKEN": cluster.token, "TANDEM_PASSPHRASE": "the passphrase of a benchmark"}
    command = [str(cluster.programs / "tandem"), "backup", "--api", cluster.url(1), str(file)]
    if subprocess.run(command, env=env, stdout=subprocess.DEVNULL, check=False).returncode != 0:
        return []
    ended = time.time()
    file.unlink()
    return [(began, ended)]


def months_run(cluster: Cluster, tenants: int, month_end: float) -> list[Window]:
    """From the month's end to the last invoice, or until now. Tenants are invoiced in the order of their creation."""
    first, last = (cluster.api(2, f"/v1/tenants/t{nth}/invoices")["items"] for nth in (0, tenants - 1))
    if not first:
        return []
    if not last:
        return [(month_end, time.time())]
    took = datetime.fromisoformat(last[0]["made"]) - datetime.fromisoformat(last[0]["until"])
    return [(month_end, month_end + took.total_seconds() + 1)]


def paid_percent(cluster: Cluster) -> float:
    """The share of a page of CDRs that have a trunk and a charge."""
    cdrs = cluster.api(2, "/v1/cdrs?limit=200")["items"]
    return round(sum(bool(cdr["trunk"] and float(cdr["cost"] or 0)) for cdr in cdrs) / max(1, len(cdrs)) * 100, 1)


def setup_times(setups: Sequence[tuple[float, float]], windows: dict[str, list[Window]]) -> dict[str, Any]:
    """The set-up times of all calls, and of those that overlap each kind of window."""

    def during(spans: list[Window]) -> list[float]:
        return [ms for at, ms in setups if any(at <= end and at + ms / 1000 >= start for start, end in spans)]

    return {name: percentiles(during(spans)) for name, spans in windows.items()}


def cpu_percent(samples: Sequence[Sample]) -> float:
    return round((samples[-1].cpu_s - samples[0].cpu_s) / (samples[-1].at - samples[0].at) * 100, 1)


def trend(samples: Sequence[Sample]) -> dict[str, float]:
    """Compares the medians of the first and the last tenth of the samples."""
    tenth = max(1, len(samples) // 10)
    first, last = samples[:tenth], samples[-tenth:]
    return {
        "memory_mb_first": round(statistics.median(sample.memory_mb for sample in first)),
        "memory_mb_last": round(statistics.median(sample.memory_mb for sample in last)),
        "memory_mb_max": round(max(sample.memory_mb for sample in samples)),
        "descriptors_first": statistics.median(sample.descriptors for sample in first),
        "descriptors_last": statistics.median(sample.descriptors for sample in last),
        "cpu_percent": cpu_percent(samples),
    }


def keep_sampling(phones: Phones, sampler: Sampler, until: float) -> None:
    while (left := until - time.time()) > 0:
        time.sleep(min(left, SAMPLE_S))
        phones.check_running()
        sampler.take(phones.latest)


def ramp_up(phones: Phones, sampler: Sampler, is_reached: Callable[[], bool]) -> None:
    limit = time.monotonic() + RAMP_S_MAX
    while not is_reached():
        if time.monotonic() > limit:
            raise SystemExit(f"the load was not reached within {RAMP_S_MAX} s: {phones.latest}")
        keep_sampling(phones, sampler, time.time() + SAMPLE_S / 2)


def start_calls(phones: Phones, sampler: Sampler, load: Load) -> None:
    phones.start_calls()
    ramp_up(phones, sampler, lambda: phones.calls_up() >= load.calls * 0.95 - 1)


def measure_empty(options: argparse.Namespace, network: Network, full: Load) -> dict[str, Any]:
    """The same calls, on a cluster with only the tenants and phones that they need."""
    load = replace(full, tenants=full.calls, phones=2, subscriptions=0, tls_phones=0)
    say("placing the calls on an empty cluster")
    with running(options.programs, options.folder / "empty", network, None) as cluster:
        cluster.add_tenants(load.tenants, load.phones)
        sampler = Sampler(cluster, cluster.folder / "samples.jsonl")
        with Phones(cluster, load) as phones:
            ramp_up(phones, sampler, phones.is_ready)
            start_calls(phones, sampler, load)
            began = time.time()
            keep_sampling(phones, sampler, began + short_phase_s(options))
            setup_ms = setup_times(phones.setups, {"all": [(began, time.time())]})["all"]
            end = phones.end()
    return {"setup_ms": setup_ms, "generator": end["generator"], "calls": end["totals"]["calls"]}


def short_phase_s(options: argparse.Namespace) -> float:
    return float(min(options.minutes * 60, SHORT_PHASE_S_MAX))


def measure_idle(phones: Phones, sampler: Sampler, seconds: float) -> dict[str, Any]:
    say("measuring all phones without calls")
    keep_sampling(phones, sampler, time.time() + SETTLE_S)
    began = time.time()
    sampler.take(phones.latest)
    keep_sampling(phones, sampler, began + seconds)
    return {"seconds": seconds, "cpu_percent": [cpu_percent(samples) for samples in sampler.since(began)]}


def measure_load(
    cluster: Cluster, phones: Phones, sampler: Sampler, options: argparse.Namespace, month_end: float | None
) -> dict[str, Any]:
    consoles = Consoles(cluster, options.consoles)
    say(f"holding the load for {options.minutes} minutes")
    began, seconds = time.time(), options.minutes * 60
    if month_end and month_end < began:
        say("the month has ended before the load was reached, so the invoice run is measured in part at most")
    sampler.round_trips_ms.clear()
    failed_before = phones.failed_refreshes()
    keep_sampling(phones, sampler, began + seconds / 3)
    backed_up = backup(cluster)
    keep_sampling(phones, sampler, began + seconds)
    consoles.closed.set()
    windows = {
        "all": [(began, time.time())],
        "snapshot": [window for window in sampler.snapshots if window[0] > began],
        "backup": backed_up,
        "month": months_run(cluster, options.tenants, month_end) if month_end else [],
    }
    (cluster.folder / "setups.json").write_text(json.dumps({"windows": windows, "setups": phones.setups}))
    return {
        "nodes": [trend(samples) for samples in sampler.since(began + min(WARM_UP_S, seconds / 3))],
        "setup_ms": setup_times(phones.setups, windows),
        "seconds": {name: round(sum(end - start for start, end in spans), 1) for name, spans in windows.items()},
        "console_ms": percentiles([ms for _, ms in consoles.requests]),
        "console_failures": sorted(set(consoles.failures)),
        "site_round_trip_ms": percentiles(sampler.round_trips_ms),
        "tls_connections": phones.latest["tls_connections"],
        "failed_refreshes": phones.failed_refreshes() - failed_before,
        "paid_percent": paid_percent(cluster),
    }


def kill_owner(cluster: Cluster, phones: Phones) -> dict[str, Any]:
    say("killing the node that has the calls")
    before = phones.hold()
    was_leader = cluster.api(2, "/v1/cluster")["leader"] == "n1"
    os.kill(cluster.pid(1), signal.SIGKILL)
    time.sleep(AFTER_KILL_S)
    after = phones.end()
    kill = {"was_leader": was_leader, "calls": before["held"], "survived": after["up_at_end"]}
    kill |= {"audio": after["audio"], "generator": after["generator"]}
    return {"audio": before["audio"], "generator": before["generator"], "kill": kill, "totals": after["totals"]}


def measure_full(options: argparse.Namespace, network: Network, load: Load) -> dict[str, Any]:
    # The nodes' clocks are set when they start, so the start of the calls is an estimate.
    calls_at = time.time() + 30 + load.tenants * 0.08 + SETTLE_S + short_phase_s(options)
    month_end = None if options.real_clock else float(round(calls_at + load.call_s + options.minutes * 40))
    with running(options.programs, options.folder / "full", network, month_end) as cluster:
        say(f"creating {load.tenants} tenants")
        cluster.add_tenants(load.tenants, load.phones)
        sampler = Sampler(cluster, cluster.folder / "samples.jsonl")
        with Phones(cluster, load) as phones:
            say("registering and subscribing")
            ramp_up(phones, sampler, phones.is_ready)
            idle = measure_idle(phones, sampler, short_phase_s(options))
            # The calls wait if the month would end in the last fifth of the run.
            keep_sampling(phones, sampler, month_end - load.call_s - options.minutes * 48 if month_end else 0)
            start_calls(phones, sampler, load)
            loaded = measure_load(cluster, phones, sampler, options, month_end)
            return {"tls_phones": load.tls_phones, "idle": idle, **loaded, **kill_owner(cluster, phones)}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, help="the folder of tandem and tandem-phones")
    parser.add_argument("folder", type=Path, help="a new folder for the clusters")
    parser.add_argument("--tenants", type=int, default=10_000, help="each has ten phones with three subscriptions")
    parser.add_argument("--calls", type=int, default=1000, help="concurrent calls")
    parser.add_argument("--call-seconds", type=int, default=60, help="the duration of a call")
    parser.add_argument("--consoles", type=int, default=20)
    parser.add_argument("--minutes", type=float, default=120, help="the time at full load")
    parser.add_argument("--site-delay-ms", type=float, default=15, help="the one-way delay to the second site")
    parser.add_argument("--real-clock", action="store_true", help="no libfaketime, and so no month's run")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if max(options.calls, options.consoles) > options.tenants or options.minutes < 1:
        parser.error("a run takes at least a minute, and needs a tenant for each call and console")
    options.programs, options.folder = options.programs.resolve(), options.folder.resolve()
    return options


def main() -> None:
    options = parse_options()
    if not options.inside:
        run_again_inside()
    # Unlike the default action, an exit stops the nodes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    tls_phones = options.tenants * PHONES_PER_TENANT // 3
    load = Load(
        options.tenants, PHONES_PER_TENANT, SUBSCRIPTIONS_PER_PHONE, tls_phones, options.calls, options.call_seconds
    )
    if (sharing := load.phones_per_connection()) > 1:
        say(f"up to {sharing} phones share a TLS connection, because the open-files limit is {files_max}")
    with two_sites(options.inside, options.site_delay_ms) as network:
        print(json.dumps({"empty": measure_empty(options, network, load), **measure_full(options, network, load)}))


if __name__ == "__main__":
    main()
