#!/usr/bin/env python3
"""Runs a provider's load on a three-node demo, and prints the results as one line of JSON.

Example: tests/bench/provider/run.py target/release /tmp/provider --tenants 1000 --calls 100 --minutes 10

Once all calls are up, the run takes a backup after a third of its time, and the month ends after about two thirds. At
the end it kills the node that has the calls. The folder keeps the nodes' logs, samples.jsonl and setups.json.
"""

import argparse
import json
import math
import os
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Sequence
from datetime import datetime
from pathlib import Path
from typing import Any

from consoles import Consoles
from generator import Phones
from samples import Sample, Sampler

from demo import NODES, Cluster, running

SAMPLE_S = 10
WARM_UP_S = 20 * 60
RAMP_S_MAX = 1800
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
    env = os.environ | {"TANDEM_TOKEN": cluster.token, "TANDEM_PASSPHRASE": "the passphrase of a benchmark"}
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


def setup_times(setups: Sequence[tuple[float, float]], windows: dict[str, list[Window]]) -> dict[str, Any]:
    """The set-up times of all calls, and of those that overlap each kind of window."""

    def during(spans: list[Window]) -> list[float]:
        return [ms for at, ms in setups if any(at <= end and at + ms / 1000 >= start for start, end in spans)]

    return {name: percentiles(during(spans)) for name, spans in windows.items()}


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
        "cpu_percent": round((samples[-1].cpu_s - samples[0].cpu_s) / (samples[-1].at - samples[0].at) * 100, 1),
    }


def ramp_up(phones: Phones, sampler: Sampler, calls: int) -> None:
    limit = time.monotonic() + RAMP_S_MAX
    while phones.calls_up() < calls * 0.95:
        if time.monotonic() > limit:
            raise SystemExit(f"the load was not reached within {RAMP_S_MAX} s: {phones.latest}")
        phones.check_running()
        sampler.take(phones.latest)
        time.sleep(SAMPLE_S)


def keep_sampling(phones: Phones, sampler: Sampler, until: float) -> None:
    while time.time() < until:
        time.sleep(SAMPLE_S)
        phones.check_running()
        sampler.take(phones.latest)


def kill_owner(cluster: Cluster, phones: Phones) -> dict[str, Any]:
    before = phones.hold()
    was_leader = cluster.api(2, "/v1/cluster")["leader"] == "n1"
    os.kill(cluster.pid(1), signal.SIGKILL)
    time.sleep(AFTER_KILL_S)
    after = phones.end()
    kill = {"was_leader": was_leader, "calls": before["held"], "survived": after["up_at_end"], "audio": after["audio"]}
    return {"audio": before["audio"], "kill": kill, "totals": after["totals"]}


def measure(cluster: Cluster, options: argparse.Namespace, month_end: float | None) -> dict[str, Any]:
    sampler = Sampler(cluster, cluster.folder / "samples.jsonl")
    say(f"creating {options.tenants} tenants")
    cluster.add_tenants(options.tenants)
    say("registering, subscribing and placing calls")
    phones = Phones(cluster, options.tenants, options.calls)
    ramp_up(phones, sampler, options.calls)
    consoles = Consoles(cluster, options.consoles)
    say(f"holding the load for {options.minutes} minutes")
    began, seconds = time.time(), options.minutes * 60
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
    warm = began + min(WARM_UP_S, seconds / 3)
    say("killing the node that has the calls")
    return {
        "nodes": [trend([sample for sample in sampler.samples[node] if sample.at >= warm]) for node in NODES],
        "setup_ms": setup_times(phones.setups, windows),
        "seconds": {name: round(sum(end - start for start, end in spans), 1) for name, spans in windows.items()},
        "console_ms": percentiles([ms for _, ms in consoles.requests]),
        "console_failures": sorted(set(consoles.failures)),
        **kill_owner(cluster, phones),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, help="the folder of tandem and tandem-phones")
    parser.add_argument("folder", type=Path, help="a new folder for the cluster")
    parser.add_argument("--tenants", type=int, default=10_000, help="each has ten phones and two BLF subscriptions")
    parser.add_argument("--calls", type=int, default=1000, help="concurrent calls of one minute")
    parser.add_argument("--consoles", type=int, default=20)
    parser.add_argument("--minutes", type=float, default=120, help="the time at full load")
    parser.add_argument("--subnet", default="127.0.40", help="the first three octets of the loopback addresses")
    parser.add_argument("--real-clock", action="store_true", help="no libfaketime, and so no month's run")
    options = parser.parse_args()
    if max(options.calls, options.consoles) > options.tenants or options.minutes < 1:
        parser.error("a run takes at least a minute, and needs a tenant for each call and console")
    # Unlike the default action, an exit stops the demo.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    expected_ramp_s = 70 + options.tenants * 0.015
    month_end = None if options.real_clock else float(round(time.time() + expected_ramp_s + options.minutes * 40))
    with running(options.programs.resolve(), options.folder.resolve(), options.subnet, month_end) as cluster:
        print(json.dumps(measure(cluster, options, month_end)))


if __name__ == "__main__":
    main()
