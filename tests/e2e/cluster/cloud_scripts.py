"""Runs the scripts of deploy/cloud against fakes of the AWS and Hetzner APIs on loopback.

cloud_scripts.rs runs this file in a network namespace that has the interface `lan`.
"""

import hashlib
import hmac
import json
import os
import re
import subprocess
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qsl

SCRIPTS = Path(__file__).resolve().parents[3] / "deploy/cloud"
# Twice the node's limit for a command, because the machine may be busy.
TIME_LIMIT = 20


def ip(*arguments):
    return subprocess.run(["ip", *arguments], check=True, capture_output=True, text=True).stdout


def setUpModule():
    """A script that ignored its settings would call the real metadata address, so no link may leave the namespace."""
    links = {link["ifname"]: link.get("link") for link in json.loads(ip("-json", "link", "show", "up")) if link}
    if links != {"lo": None, "lan": "peer"}:
        raise RuntimeError("these tests need a network namespace with only `lo` and the veth pair `lan` and `peer`")


class CloudTest(unittest.TestCase):
    """Serves `respond` as the API and as the metadata service."""

    script = ""

    def setUp(self):
        test = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                status, answer = test.respond(f"{self.command} {self.path}", self.headers, body)
                self.send_response(status)
                self.end_headers()
                self.wfile.write((answer if isinstance(answer, str) else json.dumps(answer)).encode())

            do_PUT = do_POST = do_GET

            def log_message(self, *_):
                pass

        server = HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        url = f"http://127.0.0.1:{server.server_port}"
        self.settings = {"CLOUD_INTERFACE": "lan", "CLOUD_API_URL": url, "CLOUD_METADATA_URL": url}
        self.settings["RUNTIME_DIRECTORY"] = self.enterContext(tempfile.TemporaryDirectory())
        self.moves = []
        ip("address", "flush", "dev", "lan")

    def run_script(self, *arguments):
        environment = {"PATH": os.environ["PATH"], **self.settings}
        command = [SCRIPTS / self.script, *arguments]
        return subprocess.run(command, check=False, env=environment, capture_output=True, text=True, timeout=TIME_LIMIT)

    def succeeds(self, *arguments):
        done = self.run_script(*arguments)
        self.assertEqual(done.returncode, 0, done.stderr)

    def fails(self, reason, *arguments):
        done = self.run_script(*arguments)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(reason, done.stderr)

    def takes_and_leaves(self, address):
        for verb, is_held in [("take", True), ("take", True), ("leave", False), ("leave", False)]:
            self.succeeds(verb, address)
            self.assertEqual(f" {address}/" in ip("address", "show", "dev", "lan"), is_held)


class Aws(CloudTest):
    script = "aws"
    secret = "a/secret+of+the+role"
    # How many reads of the interface's addresses still lack an assigned one.
    stale_reads = 0

    def respond(self, request, headers, body):
        if request == "POST /":
            return self.ec2(headers, body)
        if request == "PUT /latest/api/token":
            return (200, "imds-token") if "X-aws-ec2-metadata-token-ttl-seconds" in headers else (400, "")
        if headers["X-aws-ec2-metadata-token"] != "imds-token":
            return 401, ""
        mac = json.loads(ip("-json", "link", "show", "dev", "lan"))[0]["address"]
        if request == f"GET /latest/meta-data/network/interfaces/macs/{mac}/local-ipv4s":
            self.stale_reads -= 1
            moved = [move["PrivateIpAddress.1"] for move in self.moves if self.stale_reads < 0]
            return 200, "\n".join(["10.0.0.110", *moved])
        role = {"AccessKeyId": "KEY", "SecretAccessKey": Aws.secret, "Token": "session/token=="}
        metadata = {
            f"network/interfaces/macs/{mac}/interface-id": "eni-1",
            "placement/region": "eu-west-1",
            "iam/security-credentials/": "tandem",
            "iam/security-credentials/tandem": role,
        }
        found = metadata.get(request.removeprefix("GET /latest/meta-data/"))
        return (200, found) if found else (404, "")

    def ec2(self, headers, body):
        if headers["X-Amz-Security-Token"] != "session/token==" or not self.is_signed(headers, body):
            return 401, "<Response><Errors><Error><Code>AuthFailure</Code></Error></Errors></Response>"
        self.moves.append(dict(parse_qsl(body)))
        return 200, "<AssignPrivateIpAddressesResponse/>"

    def is_signed(self, headers, body):
        """Checks Signature Version 4."""
        pattern = r"\S+ Credential=KEY/(\d+/eu-west-1/ec2/aws4_request), ?SignedHeaders=(.*), ?Signature=(.*)"
        scope, names, signature = re.fullmatch(pattern, headers["Authorization"]).groups()
        signed = "".join(f"{name}:{headers[name]}\n" for name in names.split(";"))
        request = "\n".join(["POST", "/", "", signed, names, hashlib.sha256(body.encode()).hexdigest()])
        digest = hashlib.sha256(request.encode()).hexdigest()
        key = f"AWS4{self.secret}".encode()
        for part in [*scope.split("/"), "\n".join(["AWS4-HMAC-SHA256", headers["X-Amz-Date"], scope, digest])]:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex() == signature

    def test_take_reassigns_the_address_and_leave_asks_for_nothing(self):
        self.takes_and_leaves("10.0.0.11")
        assignment = {
            "Action": "AssignPrivateIpAddresses",
            "Version": "2016-11-15",
            "AllowReassignment": "true",
            "NetworkInterfaceId": "eni-1",
            "PrivateIpAddress.1": "10.0.0.11",
        }
        self.assertEqual(self.moves, [assignment] * 2)

    def test_take_waits_until_the_interface_has_the_address(self):
        self.stale_reads = 3
        self.succeeds("take", "10.0.0.11")
        self.assertEqual((self.stale_reads, len(self.moves)), (-1, 1))

    def test_a_move_that_is_accepted_and_stalls_fails(self):
        self.stale_reads = 1000
        self.fails("has not moved", "take", "10.0.0.11")

    def test_a_refusal_fails_with_its_reason(self):
        self.secret = "another secret"
        self.fails("AuthFailure", "take", "10.0.0.11")

    def test_bad_arguments_fail_before_any_request(self):
        self.fails("is not an IPv4 address", "take", "2001:db8::1")
        self.fails("usage", "hold", "10.0.0.11")
        del self.settings["CLOUD_INTERFACE"]
        self.fails("CLOUD_INTERFACE", "take", "10.0.0.11")
        self.assertEqual(self.moves, [])


class Hetzner(CloudTest):
    script = "hetzner"

    def setUp(self):
        super().setUp()
        token = self.enterContext(tempfile.NamedTemporaryFile("w"))
        print("api-token", file=token, flush=True)
        self.settings["CLOUD_TOKEN_FILE"] = token.name
        self.floating_ips = [
            {"id": 1, "type": "ipv6", "ip": "2001:db8:1::/64", "server": None},
            {"id": 2, "type": "ipv4", "ip": "192.0.2.11", "server": 41},
        ]
        self.is_locked, self.outcome = False, "success"
        self.requests = []

    def respond(self, request, headers, body):
        if request == "GET /hetzner/v1/metadata/instance-id":
            return 200, "42"
        self.requests.append(request)
        if headers["Authorization"] != "Bearer api-token":
            return 401, {"error": {"code": "unauthorized"}}
        if listed := re.fullmatch(r"GET /floating_ips\?per_page=50&page=(\d)", request):
            page = int(listed[1])
            pagination = {"next_page": page + 1 if page < len(self.floating_ips) else None}
            return 200, {"floating_ips": [self.floating_ips[page - 1]], "meta": {"pagination": pagination}}
        if assigned := re.fullmatch(r"POST /floating_ips/(\d)/actions/assign", request):
            found = [one for one in self.floating_ips if one["id"] == int(assigned[1])]
            if not found:
                return 404, {"error": {"code": "not_found"}}
            if self.is_locked:
                return 423, {"error": {"code": "locked"}}
            self.moves.append((int(assigned[1]), json.loads(body)))
            found[0].update(json.loads(body))
            return 201, {"action": {"id": 7, "status": "running"}}
        return (200, {"action": {"id": 7, "status": self.outcome}}) if request == "GET /actions/7" else (404, "")

    def test_take_assigns_a_floating_ip_once_and_leave_asks_for_nothing(self):
        self.takes_and_leaves("192.0.2.11")
        self.takes_and_leaves("2001:db8:1::11")
        self.assertEqual(self.moves, [(2, {"server": 42}), (1, {"server": 42})])

    def test_an_address_that_the_project_lacks_fails(self):
        for address in ["192.0.2.12", "2001:db8:1:1::11"]:
            self.fails("no Floating IP", "take", address)
        self.assertEqual(self.moves, [])

    def test_a_refusal_or_a_failed_action_fails_with_its_reason(self):
        self.is_locked = True
        self.fails("locked", "take", "192.0.2.11")
        self.is_locked, self.outcome = False, "error"
        self.fails("the assignment failed", "take", "192.0.2.11")
        Path(self.settings["CLOUD_TOKEN_FILE"]).write_text("another-token")
        self.fails("unauthorized", "take", "192.0.2.11")

    def test_a_retry_costs_one_request_while_the_api_refuses(self):
        self.is_locked = True
        for address, number in [("192.0.2.11", 2), ("2001:db8:1::11", 1)]:
            self.fails("locked", "take", address)
            self.requests.clear()
            self.fails("locked", "take", address)
            self.assertEqual(self.requests, [f"POST /floating_ips/{number}/actions/assign"])
        self.is_locked = False
        self.takes_and_leaves("192.0.2.11")
        self.assertEqual(self.moves, [(2, {"server": 42})])

    def test_an_action_that_stalls_fails_after_few_requests(self):
        self.outcome = "running"
        self.fails("has not finished", "take", "192.0.2.11")
        self.assertLessEqual(self.requests.count("GET /actions/7"), 5)

    def test_a_retry_does_not_trust_the_server_of_an_unfinished_assignment(self):
        self.outcome = "error"
        self.fails("the assignment failed", "take", "192.0.2.11")
        self.fails("the assignment failed", "take", "192.0.2.11")

    def test_an_id_that_is_gone_is_forgotten(self):
        self.is_locked = True
        self.fails("locked", "take", "192.0.2.11")
        self.is_locked, self.floating_ips[1]["id"] = False, 3
        self.fails("not_found", "take", "192.0.2.11")
        self.succeeds("take", "192.0.2.11")
        self.assertEqual(self.moves, [(3, {"server": 42})])

    def test_take_works_where_it_cannot_remember(self):
        self.settings["RUNTIME_DIRECTORY"] += "/missing"
        self.takes_and_leaves("192.0.2.11")
        del self.settings["RUNTIME_DIRECTORY"]
        self.takes_and_leaves("2001:db8:1::11")
        self.assertEqual(len(self.moves), 2)


if __name__ == "__main__":
    unittest.main()
