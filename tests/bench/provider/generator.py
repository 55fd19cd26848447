"""Runs `tandem-phones provider` and reads its reports."""

import json
import math
import os
import queue
import resource
import subprocess
import threading
from dataclasses import dataclass
from typing import Any, Self

from network import CALLS, NODES, TLS_SOURCES
from nodes import Cluster
from tenants import PASSWORD

# A node gives this part of its open-files limit to SIP connections.
NODE_CONNECTION_SHARE = 0.4
SPARE_DESCRIPTORS = 100


@dataclass(frozen=True)
class Load:
    """The size of a run. Phones are counted per tenant, and subscriptions per phone."""

    tenants: int
    phones: int
    subscriptions: int
    tls_phones: int
    calls: int
    call_s: int
    # First REGISTERs and SUBSCRIBEs per second.
    ramp_rate: int = 1000

    def phones_per_connection(self) -> int:
        """One, unless the open-files limit is too low for the generator, or for the node that inherits n1's phones."""
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
        room = min(limit - 2 * self.calls, limit * NODE_CONNECTION_SHARE * len(NODES) / 2) - SPARE_DESCRIPTORS
        of_tenants = [len(range(nth, self.tls_phones, self.tenants)) for nth in range(self.tenants)]
        for sharing in range(1, self.phones + 1):
            if sum(math.ceil(phones / sharing) for phones in of_tenants) <= room:
                return sharing
        raise SystemExit(f"the open-files limit of {limit} is too low for this size")


class Phones:
    """The load generator. It ends its calls and exits when its input closes, also if this process dies."""

    def __init__(self, cluster: Cluster, load: Load) -> None:
        flags = [f"--local={CALLS}", f"--rate={load.ramp_rate}", "--wait", "--paid"]
        flags += [f"--target={cluster.sip_address(node)}:5060" for node in NODES]
        flags += [f"--tenants={load.tenants}", f"--phones={load.phones}", f"--subscriptions={load.subscriptions}"]
        flags += [f"--calls={load.calls}", f"--hold={load.call_s}", f"--tls-phones={load.tls_phones}"]
        flags += [f"--tls-ca={cluster.certificate}", f"--phones-per-connection={load.phones_per_connection()}"]
        flags += [f"--tls-source={address}" for address in TLS_SOURCES]
        self.process = subprocess.Popen(
            [cluster.programs / "tandem-phones", "provider", *flags],
            env=os.environ | {"PHONES_PASSWORD": PASSWORD},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            bufsize=0,
        )
        self.latest: dict[str, Any] = {}
        # The start of each answered call in Unix seconds, and its set-up time in milliseconds.
        self.setups: list[tuple[float, float]] = []
        self.replies: queue.Queue[Any] = queue.Queue()
        threading.Thread(target=self.read, daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def read(self) -> None:
        assert self.process.stdout
        with open(self.process.stdout.fileno(), closefd=False) as lines:
            for report in map(json.loads, lines):
                if "setups" in report:
                    self.setups += report.pop("setups")
                    self.latest = report
                else:
                    self.replies.put(report)

    def check_running(self) -> None:
        if self.process.poll() is not None:
            raise SystemExit("the load generator has exited")

    def is_ready(self) -> bool:
        """Whether all phones have registered and subscribed."""
        return bool(self.latest.get("ready"))

    def failed_refreshes(self) -> int:
        """The REGISTERs and SUBSCRIBEs so far that were refused or got no response."""
        return sum(sum(self.latest[kind]["failures"].values()) for kind in ("registrations", "subscriptions"))

    def start_calls(self) -> None:
        assert self.process.stdin
        self.process.stdin.write(b"call\n")

    def calls_up(self) -> int:
        return int(self.latest.get("calls", {}).get("up", 0))

    def hold(self) -> Any:
        """Stops the turnover of calls. Returns their number, the audio statistics and the generator's lag so far."""
        assert self.process.stdin
        self.process.stdin.write(b"hold\n")
        return self.replies.get(timeout=60)

    def end(self) -> Any:
        """Ends the calls. Returns the totals, and the audio statistics and the generator's lag since `hold`."""
        assert self.process.stdin
        self.process.stdin.close()
        return self.replies.get(timeout=180)
