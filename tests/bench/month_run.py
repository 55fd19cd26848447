#!/usr/bin/env python3
"""Measures a month's invoice run on a three-node demo, and the call set-up time before and during it.

Example: tests/bench/month_run.py target/release 10000

The nodes' clocks are set so that the month ends LEAD_S seconds after the start. Each tenant has a plan and no calls.
The result is one line of JSON. Each set-up time is the median of the p99 of several batches of calls.
"""

import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

SUBNET = os.environ.get("SUBNET", "127.0.41")
LEAD_S = int(os.environ.get("LEAD_S", "180"))
RUN_S_MAX = 1800
PASSWORD = "bench-phones"
ADDRESS = {"name": "Example Ltd", "street": "1 Main Street", "city": "London", "country": "GB"}


def api(token: str, path: str, body: Any = None) -> Any:
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://{SUBNET}.1:8080{path}", data, headers)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
        return json.load(response)


def provider() -> Any:
    extensions = [{"number": str(number), "password": PASSWORD} for number in range(1000, 1100)]
    return {
        "rate_decks": [{"name": "retail", "currency": "GBP"}],
        # A tenant has the plan for minutes only, and its share must not round to zero.
        "plans": [{"name": "office", "currency": "GBP", "monthly": "100000"}],
        "issuers": [{"name": "us", "postal_address": ADDRESS, "vat_id": "GB123456789"}],
        "tenants": [{"name": "bench", "domain": "bench.example", "extensions": extensions}],
    }


def tenant(nth: int) -> Any:
    invoices = {"issuer": "us", "postal_address": ADDRESS, "tax_percent": "20"}
    account = {"rate_deck": "retail", "plans": ["office"], "invoices": invoices}
    return {"name": f"t{nth}", "domain": f"t{nth}.example", "timezone": "UTC", "currency": "GBP", "account": account}


def start_demo(programs: Path, folder: Path) -> subprocess.Popen[str]:
    now = datetime.now(UTC)
    month_end = (now.replace(day=1) + timedelta(days=32)).replace(day=1, hour=0, minute=0, second=0)
    clock = {
        "LD_PRELOAD": "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
        "FAKETIME": f"{round((month_end - now).total_seconds()) - LEAD_S:+}s",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    }
    (folder / "apply.yaml").write_text(json.dumps(provider()))
    flags = ["--dir", str(folder), "--file", str(folder / "apply.yaml"), "--subnet", SUBNET, "--no-people"]
    command = [str(programs / "tandem"), "demo", *flags]
    return subprocess.Popen(command, env=os.environ | clock, stdout=subprocess.PIPE, text=True)


def call_batch(programs: Path) -> Any:
    """Places 200 calls in ten seconds."""
    flags = f"--local {SUBNET}.41:0 --domain bench.example --count 50 --calls 200 --rate 20 --hold 1".split()
    targets = [f"--target={SUBNET}.{node}:5060" for node in (1, 2, 3)]
    command = [str(programs / "tandem-phones"), "calls", *flags, *targets]
    done = subprocess.run(command, env=os.environ | {"PHONES_PASSWORD": PASSWORD}, stdout=subprocess.PIPE, check=False)
    return json.loads(done.stdout)


def invoiced(token: str, count: int) -> Any:
    """The last invoice of the run, once it exists. Tenants are invoiced in the order of their creation."""
    return next(iter(api(token, f"/v1/tenants/t{count - 1}/invoices")["items"]), None)


def measure(programs: Path, token: str, count: int, month_end: float) -> Any:
    for first in range(0, count, 500):
        api(token, "/v1/config", {"tenants": [tenant(nth) for nth in range(first, min(first + 500, count))]})
    before, during = [], []
    while time.monotonic() < month_end - 20:
        before.append(call_batch(programs))
    if not before:
        sys.exit("creating the tenants took too long: raise LEAD_S")
    time.sleep(max(0, month_end - time.monotonic()))
    while not (last := invoiced(token, count)):
        if time.monotonic() > month_end + RUN_S_MAX:
            sys.exit(f"the run did not end within {RUN_S_MAX} s")
        during.append(call_batch(programs))
    p99 = [statistics.median(batch["setup_ms"]["p99"] for batch in batches) for batches in (before, during)]
    return {
        "invoices": int(last["number"]),
        "run_s": (datetime.fromisoformat(last["made"]) - datetime.fromisoformat(last["until"])).total_seconds(),
        "setup_p99_ms_before": p99[0],
        "setup_p99_ms_during": p99[1],
        "failed_calls": sum(batch["failed"] for batch in before + during),
    }


def main(programs: Path, count: int) -> None:
    with tempfile.TemporaryDirectory() as folder:
        month_end = time.monotonic() + LEAD_S
        with start_demo(programs, Path(folder)) as demo:
            try:
                if not any(line.startswith("ready") for line in demo.stdout or []):
                    sys.exit("the demo did not start")
                token = json.loads((Path(folder) / "credentials.json").read_text())["admin_token"]
                print(json.dumps(measure(programs, token, count, month_end)))
            finally:
                demo.terminate()
                demo.communicate()


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
