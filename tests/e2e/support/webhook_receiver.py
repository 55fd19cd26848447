"""Receives webhooks, and verifies them with the `standardwebhooks` library.

Usage: webhook_receiver.py HOST PORT FOLDER

Each request adds a line to FOLDER/received. FOLDER/secrets has the secrets to try, one on each line. FOLDER/status has
the status for the path /in. The path /slow never responds, and all others get 200.
"""

import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from standardwebhooks.webhooks import Webhook, WebhookVerificationError

FOLDER = Path(sys.argv[3])
WRITING = threading.Lock()


def is_signed(secret: str, body: bytes, headers: dict[str, str]) -> bool:
    try:
        Webhook(secret).verify(body, headers)
    except WebhookVerificationError:
        return False
    return True


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body, headers = self.rfile.read(int(self.headers["content-length"])), dict(self.headers)
        status = int((FOLDER / "status").read_text()) if self.path == "/in" else 200
        signers = [secret for secret in (FOLDER / "secrets").read_text().split() if is_signed(secret, body, headers)]
        line = {"path": self.path, "id": self.headers["webhook-id"], "status": status, "signers": signers}
        with WRITING, (FOLDER / "received").open("a") as received:
            received.write(json.dumps(line | {"body": json.loads(body)}) + "\n")
        if self.path == "/slow":
            threading.Event().wait()
        self.send_response(status)
        if status == 429:
            self.send_header("Retry-After", "1800")
        self.end_headers()


ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
