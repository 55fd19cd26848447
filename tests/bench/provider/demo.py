"""A three-node demo with a provider's tenants, whose clocks are set so that a month ends during the run."""

import json
import os
import subprocess
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from http.client import HTTPResponse
from pathlib import Path
from typing import Any

NODES = (1, 2, 3)
PASSWORD = "bench-phones"
PHONES_PER_TENANT = 10
TENANTS_PER_REQUEST = 250
ADDRESS = {"name": "Example Ltd", "street": "1 Main Street", "city": "London", "country": "GB"}
PROVIDER = {
    "rate_decks": [{"name": "retail", "currency": "GBP"}],
    # A tenant has the plan for minutes only, and its share must not round to zero.
    "plans": [{"name": "office", "currency": "GBP", "monthly": "100000"}],
    "issuers": [{"name": "us", "postal_address": ADDRESS, "vat_id": "GB123456789"}],
}


def tenant(nth: int) -> dict[str, Any]:
    """A tenant as `tandem-phones provider` expects it. One in 20 records its calls, and another one queues them."""
    is_recorded, is_queued = nth % 20 == 0, nth % 20 == 10
    extensions = [{"number": str(1000 + phone), "password": PASSWORD} for phone in range(PHONES_PER_TENANT)]
    invoices = {"issuer": "us", "postal_address": ADDRESS, "tax_percent": "20"}
    settings: dict[str, Any] = {
        "name": f"t{nth}",
        "domain": f"t{nth}.example",
        "timezone": "UTC",
        "currency": "GBP",
        "account": {"rate_deck": "retail", "plans": ["office"], "credit_limit": "10000", "invoices": invoices},
        "extensions": extensions,
        "numbers": [{"number": "500", "to": {"queue": "support"} if is_queued else {"extension": "1001"}}],
    }
    if is_queued:
        settings["queues"] = [{"name": "support", "agents": ["1001"], "wrap_up": "0s"}]
    if is_recorded:
        settings["recording"] = {"at_once": 10}
        extensions[0]["record"] = "always"
    return settings


@dataclass(frozen=True)
class Cluster:
    """A running demo."""

    programs: Path
    folder: Path
    subnet: str
    token: str

    def url(self, node: int) -> str:
        return f"http://{self.subnet}.{node}:8080"

    def open(self, node: int, path: str, body: object = None, token: str | None = None) -> HTTPResponse:
        headers = {"Authorization": f"Bearer {token or self.token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url(node) + path, data, headers)
        response: HTTPResponse = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120)
        return response

    def api(self, node: int, path: str, body: object = None) -> Any:
        with self.open(node, path, body) as response:
            return json.load(response)

    def metrics(self, node: int) -> dict[str, float]:
        with self.open(node, "/metrics") as response:
            lines = [line.rpartition(" ") for line in response.read().decode().splitlines()]
        return {name: float(value) for name, _, value in lines if name.startswith("tandem_")}

    def pid(self, node: int) -> int:
        """The node's worker process."""
        return int((self.folder / f"n{node}" / "tandem.pid").read_text())

    def add_tenants(self, count: int) -> None:
        for first in range(0, count, TENANTS_PER_REQUEST):
            batch = range(first, min(first + TENANTS_PER_REQUEST, count))
            self.api(1, "/v1/config", {"tenants": [tenant(nth) for nth in batch]})


def shifted_clock(month_end: float) -> dict[str, str]:
    """The environment of a process whose month ends at this Unix time."""
    first = datetime.now(UTC).replace(day=1, hour=0, minute=0, second=0, microsecond=0)
    next_month = (first + timedelta(days=32)).replace(day=1)
    return {
        "LD_PRELOAD": str(next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
        "FAKETIME": f"{round(next_month.timestamp() - month_end):+}s",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    }


@contextmanager
def running(programs: Path, folder: Path, subnet: str, month_end: float | None) -> Iterator[Cluster]:
    """Starts the demo in an empty folder, and stops it afterwards."""
    folder.mkdir(parents=True)
    file, log = folder / "provider.yaml", folder / "demo.log"
    file.write_text(json.dumps(PROVIDER))
    flags = ["--dir", str(folder), "--file", str(file), "--subnet", subnet, "--no-people"]
    env = os.environ | (shifted_clock(month_end) if month_end else {})
    with log.open("w") as output:
        demo = subprocess.Popen([programs / "tandem", "demo", *flags], env=env, stdout=output, stderr=output)
    try:
        while "\nready" not in "\n" + log.read_text():
            if demo.poll() is not None:
                raise SystemExit(f"the demo did not start: {log.read_text()}")
            time.sleep(0.1)
        yield Cluster(programs, folder, subnet, json.loads((folder / "credentials.json").read_text())["admin_token"])
    finally:
        demo.terminate()
        demo.wait()
