"""Makes a fixture for tests/e2e/upgrade/released.rs with a released binary. Needs Debian's faketime.

Usage: make_fixture.py BINARY FORMAT SUBNET OUTPUT.tar.gz
Example: make_fixture.py "$(tests/tools/released/build d2c99e23)" 5 127.0.42 tests/data/released/format-5.tar.gz

The archive holds a backup, a data directory, and expected.json with the answers of the released binary. The cluster
starts five weeks in the past and is then restored once. That gives it an invoice, a snapshot that log entries follow,
and records of a node that no longer exists. All secrets in it are made for the fixture. From format 5 on, it also
holds the tenant archive of acme.
"""

import contextlib
import hashlib
import json
import sys
import tarfile
import tempfile
import time
import wave
from pathlib import Path
from typing import Any

from phone import DOMAIN, Phone
from single_node import Node, wait_for

PASSPHRASE = "the fixture's passphrase"
FIVE_WEEKS_AGO = {
    "LD_PRELOAD": "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
    "FAKETIME": "-35d",
    "FAKETIME_DONT_FAKE_MONOTONIC": "1",
}
ACME = "/v1/tenants/acme"
LISTS_0 = ["/v1/tenants", "/v1/tokens", "/v1/audit", "/v1/cdrs", f"{ACME}/extensions", f"{ACME}/numbers"]
PROVIDER_LISTS_2 = "accounts cdr-feeds inner-networks invoices issuers mail-relays plans rate-decks spend-caps trunks"
TENANT_LISTS_2 = "agents appointments devices flows ledger messages objects queues recordings rooms users"
LISTS_2 = [
    *LISTS_0,
    *(f"/v1/{name}" for name in [*PROVIDER_LISTS_2.split(), "users", "rate-decks/wholesale/versions"]),
    *(f"{ACME}/{name}" for name in TENANT_LISTS_2.split()),
]
PROVIDER_LISTS_4 = "denied-phones exchange-rates number-ranges products retention webhooks"
LISTS_4 = [
    *LISTS_2,
    *(f"/v1/{name}" for name in PROVIDER_LISTS_4.split()),
    *(f"{ACME}/{name}" for name in ("chat-groups", "contacts")),
]
TENANT_LISTS_5 = "holiday-lists key-profiles locations mailboxes night-modes phone-overrides ring-groups"
LISTS_5 = [
    *LISTS_4,
    *(f"/v1/{name}" for name in ("area-codes", "default-shares", "phone-overrides", "trash")),
    *(f"{ACME}/{name}" for name in TENANT_LISTS_5.split()),
]
LISTS_6 = [
    *LISTS_5,
    *(f"/v1/{name}" for name in ("alerts/silences", "alerts/thresholds", "changes", "closed-periods")),
    *(f"{ACME}/{name}" for name in ("display-links", "report-mails")),
]


def configuration_0() -> Any:
    extensions = [{"number": n, "name": f"Zoë {n}", "password": f"secret-of-{n}"} for n in ("101", "102", "103")]
    extensions[0]["caller_id"] = "+442075866660"
    acme = {
        "name": "acme",
        "domain": DOMAIN,
        "timezone": "Europe/London",
        "currency": "GBP",
        "limits": {"calls": 30, "calls_per_second": 50, "registrations": 200},
        "dial_rules": {"country": "44", "international": "00", "national": "0", "emergency": ["999", "112"]},
        "extensions": extensions,
        "numbers": [{"number": "+442075866660", "to": {"extension": "101"}}],
    }
    return {
        "tenants": [{"name": "gone", "domain": "gone.example"}, acme, {"name": "globex", "domain": "globex.example"}]
    }


def configuration_2(phones: str) -> Any:
    """Every address in it is on the loopback, where nothing listens after this script."""
    acme = {
        "name": "acme",
        "account": {
            "balance": "50.00",
            "rate_deck": "retail",
            "plans": ["basic"],
            "invoices": {"issuer": "us", "address": ["Acme Ltd."], "tax_percent": "20"},
        },
        "recording": {"at_once": 10},
        "extensions": [
            {"number": "102", "record": "always", "pin": "4711", "forward": {"busy": "103"}},
            {"number": "103", "email": "ann@acme.example", "speed_dials": {"1": "102"}},
        ],
        "queues": [{"name": "support", "agents": ["102", "103"]}],
        "rooms": [{"name": "board", "pin": "4711", "moderators": ["101"]}],
        "flows": [{"name": "box", "start": "box", "steps": {"box": {"voicemail": {"of": "103", "greeting": "hello"}}}}],
        "numbers": [{"number": "600", "to": {"flow": "box"}}, {"number": "800", "to": {"room": "board"}}],
        "devices": [{"mac": "80:5e:c0:00:00:01", "vendor": "yealink", "model": "t54w", "extension": "103"}],
        "users": [{"email": "ann@acme.example", "role": "tenant_admin", "password": "a-long-one-please"}],
    }
    return {
        "tenants": [acme],
        "users": [{"email": "ops@provider.example", "name": "Olga", "role": "operator"}],
        "trunks": [{"name": "carrier", "proxy": f"sip:{phones}:5070", "prefixes": ["+"]}],
        "mail_relays": [{"name": "main", "server": f"smtp://{phones}:2525", "from": "mail@provider.example"}],
        "inner_networks": [{"network": "10.20.0.0/16"}],
        "rate_decks": [
            {"name": "retail", "currency": "GBP", "rates": [{"prefix": "+44", "per_minute": "0.60"}]},
            {"name": "wholesale", "currency": "GBP"},
        ],
        "plans": [{"name": "basic", "currency": "GBP", "monthly": "10.00"}],
        "issuers": [{"name": "us", "address": ["Provider Ltd."], "foot": "VAT 123"}],
        "cdr_feeds": [{"name": "archive", "format": "csv"}],
        "spend_caps": [{"currency": "GBP", "daily": "2000.00"}],
    }


def configuration_4(phones: str) -> Any:
    """Resources and fields of formats 3 and 4."""
    address = {"name": "Acme Ltd", "street": "2 Main Street", "postcode": "EC1A 1BB", "city": "London", "country": "GB"}
    acme = {
        "name": "acme",
        "language": "en",
        "brand": {"name": "Acme Voice"},
        "numbers": [{"number": "+442075866660", "to": {"extension": "101"}, "emergency_address": address}],
        "chat_groups": [{"name": "all", "members": ["101", "102"]}],
        "contacts": [{"id": "plumber", "name": "Plumber", "numbers": [{"number": "+442079460999"}]}],
    }
    return {
        "tenants": [acme],
        "denied_phones": [{"name": "old", "model": "Snom 300", "reason": "end of life"}],
        "exchange_rates": [{"name": "EUR-GBP", "rate": "0.85"}],
        "products": [{"name": "uk-did", "kind": "number", "currency": "GBP", "monthly": "1.00"}],
        "number_ranges": [{"name": "london", "first": "+442079460700", "last": "+442079460709"}],
        "retention": [{"name": "cdrs", "keep": "3650d"}],
        "webhooks": [{"name": "ops", "url": f"http://{phones}:8099/hook", "paused": True}],
    }


def configuration_5() -> Any:
    address = {"name": "Acme Ltd", "street": "4 Park Row", "postcode": "LS1 5HD", "city": "Leeds", "country": "GB"}
    acme = {
        "name": "acme",
        "locations": [{"name": "leeds", "callback": "+442075866660", "address": address}],
        "mailboxes": [{"number": "290", "name": "Reception", "pin": "258046", "members": ["101", "102"]}],
        "ring_groups": [{"name": "front", "members": [{"to": "101"}, {"to": "102"}], "overflow": {"mailbox": "290"}}],
        "night_modes": [{"name": "main", "code": "*281"}],
        "holiday_lists": [{"name": "winter", "days": [{"name": "Break", "date": "12-24", "until": "01-02"}]}],
        "key_profiles": [{"name": "reception", "keys": [{"type": "night_mode", "value": "main", "label": "Closed"}]}],
        "phone_overrides": [{"name": "dim", "vendor": "yealink", "settings": {"phone_setting.backlight_time": "30"}}],
    }
    return {
        "tenants": [acme],
        "area_codes": [{"npa": "465", "state": "NY"}],
        "default_shares": [{"name": "voicemail", "standard": 8000, "probation": 200}],
        "phone_overrides": [{"name": "ntp", "vendor": "yealink", "settings": {"local_time.ntp_server1": "localhost"}}],
    }


def configuration_6() -> Any:
    reach = {"forward_except": ["102"], "forward_internal": {"no_answer": "voicemail"}, "call_barring": ["deny +449."]}
    exits = {"overflow": {"mailbox": "290"}, "exit_key": "9", "exit": {"ring_group": "front"}}
    acme = {
        "name": "acme",
        "phone_transport": "tcp",
        "extensions": [{"number": "103", **reach}],
        "queues": [{"name": "sales", "agents": ["101"], "outcomes": ["sold"], "thresholds": {"waiting": 5}, **exits}],
    }
    return {"tenants": [acme], "users": [{"email": "books@provider.example", "role": "billing"}]}


def add_rows_6(node: Node) -> None:
    """The rows of format 6 that no apply file has."""
    node.json("/v1/alerts/silences", "POST", {"kind": "node_down", "reason": "A new disk", "minutes": 60})
    node.json("/v1/alerts/thresholds/calls_failing", "PUT", {"count": 40, "percent": 25})
    node.json("/v1/closed-periods", "POST", {"issuer": "us", "until": time.strftime("%Y-%m-01", time.gmtime())})
    node.json(f"{ACME}/display-links", "POST", {"name": "Hall", "queues": ["sales"]})
    node.json(f"{ACME}/report-mails/ann@acme.example", "PUT", {"every": "month"})


def configure_2(node: Node, phones: str) -> None:
    prompt, rates = node.folder / "hello.wav", node.folder / "rates.csv"
    with wave.open(str(prompt), "wb") as file:
        file.setparams((1, 2, 8000, 0, "NONE", ""))
        file.writeframes(b"\x00\x10\x00\xf0" * 800)
    node.cli("objects", "put", "--tenant", "acme", "hello", prompt)
    node.json("/v1/config", "POST", configuration_2(phones))
    rates.write_text("prefix,per_minute\n+44,0.008\n+49,0.011\n")
    node.cli("rates", "import", rates, "--deck", "wholesale")
    node.cli("account", "top-up", "acme", "25.00", "--reason", "transfer 4711")


def expect(status: int, wanted: int) -> None:
    if status != wanted:
        raise RuntimeError(f"SIP status {status} instead of {wanted}")


def make_calls(node: Node, phones: str, is_format_2: bool) -> tuple[Phone, Phone]:
    caller, callee = Phone(node.host, phones, "101"), Phone(node.host, phones, "102")
    for phone in (caller, callee):
        expect(phone.transact("REGISTER", phone.number, ["Expires: 3600"]), 200)
    expect(caller.call("102", callee), 200)
    caller.talk_and_hang_up(2)
    expect(caller.call("199"), 404)
    if is_format_2:
        carrier = Phone(node.host, phones, "carrier", 5070)
        expect(caller.call("02079460123", carrier), 200)
        caller.talk_and_hang_up(1)
        carrier.sip.close()
        expect(caller.call("600"), 200)
        caller.talk_and_hang_up(4)
        expect(caller.transact("MESSAGE", "103", ["Content-Type: text/plain"], "Call me back"), 202)
        expect(caller.transact("SUBSCRIBE", "102", ["Event: dialog", "Expires: 3600"]), 200)
    wait_for("all calls ended", lambda: not node.json("/v1/calls")["items"])
    return caller, callee


def events(node: Node) -> list[Any]:
    """All events so far. A change of a tenant marks their end."""
    node.json("/v1/config", "POST", {"tenants": [{"name": "last", "domain": "last.example"}]})
    found = []
    with node.open("/v1/events?last_event_id=0.0") as stream:
        for line in stream:
            if line.startswith(b"data:"):
                found.append(json.loads(line[5:]))
                if found[-1].get("tenant") == "last":
                    break
    return found


def downloads(node: Node) -> dict[str, str]:
    paths = [f"{ACME}/objects/hello", f"{ACME}/invoices/00000001/pdf"]
    for name in ("messages", "recordings"):
        paths += [f"{ACME}/{name}/{item['id']}/sound" for item in node.json(f"{ACME}/{name}")["items"]]
    return {path: hashlib.sha256(node.fetch(path)).hexdigest() for path in paths}


def stored_items(node: Node, path: str) -> list[Any]:
    """The items of a list, without what changes while a node runs. Tokens of format 0 have `scope` for `role`."""
    items = [item for item in node.json(f"{path}?limit=200")["items"] if item.get("state") != "idle"]
    omitted = ("registrations", "usage", "scope", "pending_events")
    return [{key: value for key, value in item.items() if key not in omitted} for item in items]


def record(node: Node, phones: str, version: int) -> Any:
    """Adds records that only the log has, takes a backup during a call, and returns what the API answers."""
    is_format_2 = version >= 2
    if version >= 5:
        # Cluster time does not follow the five weeks by itself.
        node.cli("cluster", "time", "--set")
        node.json(f"{ACME}/extensions/199", "PUT", {"name": "For the trash", "password": "secret-of-199"})
        node.json(f"{ACME}/extensions/199", "DELETE")
    caller, callee = make_calls(node, phones, is_format_2)
    tenant_token = node.json("/v1/tokens", "POST", {"tenant": "acme"}, **{"Idempotency-Key": "fixture"})
    if is_format_2:
        tomorrow = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 86_400))
        node.json(f"{ACME}/appointments/wake", "PUT", {"calls": "101", "at": tomorrow, "to": "wake_up"})
        node.json(f"{ACME}/agents/103", "PUT", {"state": "paused", "reason": "lunch"})
        wait_for("an invoice", lambda: node.json("/v1/invoices")["items"])
        wait_for("both recordings", lambda: len(node.json(f"{ACME}/recordings")["items"]) == 2)
    else:
        node.cli("cluster", "rotate-key")
        # The state keeps the refusal under its idempotency key.
        with contextlib.suppress(OSError):
            node.json("/v1/tenants/other", "PUT", {"domain": DOMAIN}, **{"Idempotency-Key": "refused"})
    if version >= 6:
        add_rows_6(node)
    expected = {"token": node.token, "tenant_token": tenant_token["token"], "events": events(node)}
    lists = {0: LISTS_0, 2: LISTS_2, 4: LISTS_4, 5: LISTS_5, 6: LISTS_6}[version]
    expected["lists"] = {path: stored_items(node, path) for path in lists}
    expected["config"] = node.json("/v1/config")
    expected["registrations"] = node.json("/v1/registrations")["items"]
    expected["downloads"] = downloads(node) if is_format_2 else {}
    if version >= 5:
        node.cli("tenant", "export", "acme", node.folder / "acme.tandem")
    expect(callee.call("101", caller), 200)
    expected["active_call"] = node.json("/v1/calls")["items"][0]["id"]
    node.cli("backup", node.folder / "backup")
    return expected | {"passphrase": PASSPHRASE, "time": int(time.time())}


def main() -> None:
    binary, version, subnet, output = Path(sys.argv[1]), int(sys.argv[2]), sys.argv[3], sys.argv[4]
    is_format_2 = version >= 2
    host, phones = f"{subnet}.1", f"{subnet}.50"
    with tempfile.TemporaryDirectory() as folder:
        first, second = (Node(binary, Path(folder) / name, host, name) for name in ("former", "n1"))
        first.environment = FIVE_WEEKS_AGO | {"TANDEM_PASSPHRASE": PASSPHRASE}
        first.init()
        with first:
            first.json("/v1/config", "POST", configuration_0())
            first.json("/v1/tenants/gone", "DELETE")
            if is_format_2:
                configure_2(first, phones)
            if version >= 4:
                first.json("/v1/config", "POST", configuration_4(phones))
            if version >= 5:
                first.json("/v1/config", "POST", configuration_5())
            if version >= 6:
                first.json("/v1/config", "POST", configuration_6())
            make_calls(first, phones, is_format_2)
            if is_format_2:
                wait_for("the recording", lambda: first.json(f"{ACME}/recordings")["items"])
            first.cli("backup", first.folder / "backup")
        second.environment, second.token = {"TANDEM_PASSPHRASE": PASSPHRASE}, first.token
        second.cli("restore", first.folder / "backup", "--config", second.config)
        with second:
            expected = record(second, phones, version)
        expected["former_node_id"] = json.loads((first.folder / "data/identity.json").read_text())["node_id"]
        (second.folder / "expected.json").write_text(json.dumps(expected, indent=1))
        # Unpacking changes the inode. A null birth is what a file system without birth times gives.
        identity = second.folder / "data/identity.json"
        identity.write_text(json.dumps(json.loads(identity.read_text()) | {"birth": None}))
        with tarfile.open(output, "w:gz") as archive:
            for name in ("backup", "data", "expected.json", "tandem.toml", "storage.key", "acme.tandem"):
                if (second.folder / name).exists():
                    archive.add(second.folder / name, name)


if __name__ == "__main__":
    main()
