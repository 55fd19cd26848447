"""Runs `tandem-phones provider` and reads its reports."""

import json
import os
import queue
import subprocess
import threading
from typing import Any

from demo import NODES, PASSWORD, PHONES_PER_TENANT, Cluster


class Phones:
    """The load generator. It ends its calls and exits when its input closes, also if this process dies."""

    def __init__(self, cluster: Cluster, tenants: int, calls: int) -> None:
        flags = [f"--local={cluster.subnet}.41:5099", f"--tenants={tenants}", f"--calls={calls}"]
        flags += [f"--phones={PHONES_PER_TENANT}", *(f"--target={cluster.subnet}.{node}:5060" for node in NODES)]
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

    def calls_up(self) -> int:
        return int(self.latest.get("calls", {}).get("up", 0))

    def hold(self) -> Any:
        """Stops the turnover of calls. Returns their number, and the audio statistics so far."""
        assert self.process.stdin
        self.process.stdin.write(b"hold\n")
        return self.replies.get(timeout=60)

    def end(self) -> Any:
        """Ends the calls. Returns the totals, and the audio statistics since `hold`."""
        assert self.process.stdin
        self.process.stdin.close()
        return self.replies.get(timeout=180)
