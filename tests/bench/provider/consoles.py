"""Open consoles. Like the real one, each follows an event stream, and reloads its page after events and on a timer."""

import threading
import time
from http.client import HTTPException

from network import NODES
from nodes import Cluster

BATCH_S = 0.7
POLL_S = 10
# The live requests of a page. Every fifth console is an operator's, and they take these pages in turn.
OPERATOR_PAGES = (
    ["/v1/cluster", "/v1/alerts"],
    ["/v1/calls?limit=50"],
    ["/v1/tenants?limit=50"],
    ["/v1/cdrs?limit=50"],
)
TENANT_PAGES = (["/calls"], ["/extensions?limit=50", "/registrations"], ["/interactions?limit=50"])


class Consoles:
    """The consoles, and the time that each of their requests took."""

    def __init__(self, cluster: Cluster, count: int) -> None:
        self.cluster = cluster
        self.requests: list[tuple[str, float]] = []
        self.failures: list[str] = []
        self.closed = threading.Event()
        for nth in range(count):
            node = NODES[nth % len(NODES)]
            if nth % 5 == 0:
                base, token = "/v1", cluster.token
                page = [*OPERATOR_PAGES[nth // 5 % len(OPERATOR_PAGES)], "/v1/alerts?limit=3"]
            else:
                base, token = f"/v1/tenants/t{nth}", cluster.api(node, "/v1/tokens", {"tenant": f"t{nth}"})["token"]
                page = [base + path for path in TENANT_PAGES[nth // 3 % len(TENANT_PAGES)]]
            changed = threading.Event()
            threading.Thread(target=self.follow, args=(node, f"{base}/events", token, changed), daemon=True).start()
            threading.Thread(target=self.reload, args=(node, page, token, changed), daemon=True).start()

    def follow(self, node: int, path: str, token: str, changed: threading.Event) -> None:
        while not self.closed.wait(1):
            try:
                with self.cluster.open(node, path, token=token) as stream:
                    while chunk := stream.read1():
                        if b"data:" in chunk:
                            changed.set()
            except (OSError, HTTPException) as error:
                self.fail(path, error)

    def reload(self, node: int, page: list[str], token: str, changed: threading.Event) -> None:
        while not self.closed.is_set():
            if changed.wait(POLL_S):
                time.sleep(BATCH_S)
                changed.clear()
            for path in page:
                began = time.monotonic()
                try:
                    with self.cluster.open(node, path, token=token) as response:
                        response.read()
                    self.requests.append((path, (time.monotonic() - began) * 1000))
                except (OSError, HTTPException) as error:
                    self.fail(path, error)

    def fail(self, path: str, error: Exception) -> None:
        if not self.closed.is_set():
            self.failures.append(f"{path}: {error}")
