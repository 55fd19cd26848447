"""Makes a fixture for tests/e2e/upgrade/released.rs with a released binary. Needs Debian's faketime.

Usage: make_fixture.py BINARY FORMAT SUBNET OUTPUT.tar.gz
Example: make_fixture.py "$(tests/tools/released/build d2c99e23)" 5 127.0.42 tests/data/released/format-5.tar.gz

The archive holds a backup, a data directory, and expected.json with the answers of the released binary. The cluster
starts five weeks in the past and is then restored once. That gives it an invoice, a snapshot that log entries follow,
and records of a node that no longer exists. All secrets in it are made for the fixture. From format 5 on, it also
holds the tenant archive of acme. From format 7 on, expected.json has a token of the role `compliance`, and the
warrants, which only that role can list.
"""

import contextlib
import copy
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
PAYER = "/v1/tenants/payer"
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
RESOURCES_7 = "announcements bank-accounts caller-screening country-numbers firmware legal-holds sip-proxies tax-rules"
TABLES_7 = "bank-balances bank-transfers customer-changes debit-collections mandates number-holders payments"
LISTS_7 = [
    *LISTS_6,
    *(f"/v1/{name}" for name in [*RESOURCES_7.split(), *TABLES_7.split()]),
    *(f"/v1/{name}" for name in ("caller-screening/dno/versions", "phone-tests", "trunks/strict/tests")),
    f"{PAYER}/ledger",
    *(f"{ACME}/{name}" for name in ("interactions", "recorders", "rotas")),
]


def day(days_ahead: int) -> str:
    return time.strftime("%Y-%m-%d", time.gmtime(time.time() + days_ahead * 86_400))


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


def configuration_7(carrier: str) -> Any:
    """No call of the fixture reaches the recorder or the lookup server, and no date is near the time of the backup."""
    quiet_hours = {"hours": {"open": ["Mon 09:00-12:00"]}, "except_internal": True}
    night = {"number": "104", "password": "secret-of-104", "quiet_hours": quiet_hours}
    turns = {"members": ["101", "104"], "starts": f"{day(-3)}T09:00", "backups": 1, "overflow": {"mailbox": "290"}}
    acme = {
        "name": "acme",
        "announce_recording": True,
        "extensions": [night | {"allowed_networks": ["198.51.100.0/24"]}],
        "rotas": [{"name": "duty", "shifts": [{"to": "103", "until": f"{day(2)}T12:00"}], **turns}],
        "recorders": [{"name": "archive", "uri": "sips:srs@recorder.example", "srtp": True, "queues": ["sales"]}],
        "rooms": [{"name": "alarm", "calls": ["104"], "pages": True, "plays": "hello", "emergency": True}],
        "numbers": [
            {"number": "803", "to": {"room": "alarm"}},
            {"number": "+442079460803", "to": {"rota": "duty"}, "missed_calls": {"emails": ["office@acme.example"]}},
        ],
    }
    dialect = {"caller_in": "from", "asserts": "own", "user_phone": True, "from_domain": "sip.provider.example"}
    strict = {"name": "strict", "proxy": f"sip:{carrier}:5070", "from": [carrier], "prefixes": ["+41"], **dialect}
    asking = {"name": "asking", "proxy": f"sip:{carrier}:5072", "prefixes": ["+43"], "source": "any"}
    period = {"starts": f"{day(60)}T02:00:00Z", "ends": f"{day(60)}T04:00:00Z", "banner_days": 3}
    return {
        "tenants": [acme, {"name": "globex", "allowed_networks": ["203.0.113.0/24"]}],
        "users": [{"email": "law@provider.example", "role": "compliance"}],
        "trunks": [
            strict | {"calls_per_second": 5, "dialog_hosts": "proxy"},
            asking | {"lookup": {"outbound": f"sip:{carrier}:5074"}},
        ],
        "announcements": [{"name": "works", "title": "Maintenance", "text": "Calls may be interrupted.", **period}],
        "caller_screening": [{"name": "dno", "action": "block", "numbers": ["+449*"], "except": ["+4490*"]}],
        "country_numbers": [{"country": "41", "emergency": ["1414"], "free": ["140"]}],
        "firmware": [{"name": "t54w", "vendor": "yealink", "model": "t54w", "url": "https://firmware.example/a.rom"}],
        "legal_holds": [{"name": "case-17", "tenant": "acme", "minimum_age": "730d", "reference": "Order 1"}],
        "sip_proxies": [{"name": "edge", "networks": ["192.0.2.16/30"]}],
    }


def contracts_7() -> Any:
    """A customer with a contract. Its issuer has a series of its own, so that acme's invoice keeps the number 1."""
    berlin = {"street": "Hauptstraße 1", "postcode": "10115", "city": "Berlin", "country": "DE"}
    iban = "DE02120300000000202051"
    issuer = {"name": "gmbh", "postal_address": {"name": "Provider GmbH", **berlin}, "series": {"prefix": "DE-"}}
    invoices = {"issuer": "gmbh", "postal_address": {"name": "Payer GmbH", **berlin}, "email": "pay@payer.example"}
    account = {
        "rate_deck": "special",
        "credit_limit": "500.00",
        "plans": ["quarter"],
        "prices": [{"plan": "quarter", "per_extension": "2.00"}],
        "discounts": [{"percent": "10", "on": ["plan"]}],
        "minimum_terms": [{"plan": "quarter", "until": day(180)}],
        "invoices": invoices | {"due_days": 0},
    }
    in_advance = {"currency": "EUR", "monthly": "20.00", "charged": "in_advance", "period_months": 3}
    terms = {
        "prices": [{"from": f"{day(120)[:8]}01", "monthly": "22.00"}],
        "minimum_months": 12,
        "notice_days": 30,
        "minute_bundles": [{"name": "de", "minutes": 100, "prefixes": ["+49"]}],
    }
    euro = {"name": "euro", "currency": "EUR", "rates": [{"prefix": "+49", "per_minute": "0.02"}]}
    vat = {"name": "de", "general": True, "place": "DE", "rates": [{"percent": "19"}], "issuers": ["gmbh"]}
    return {
        "tenants": [{"name": "payer", "domain": "payer.example", "currency": "EUR", "account": account}],
        "rate_decks": [
            euro | {"price_changes": [{"from": f"{day(120)}T00:00:00Z", "percent": "5"}]},
            {"name": "special", "currency": "EUR", "markup": {"on": "euro", "percent": "10"}, "special_for": "payer"},
        ],
        "plans": [{"name": "quarter", **in_advance, **terms}],
        "products": [{"name": "care", "kind": "addon", **in_advance}],
        "issuers": [issuer | {"iban": iban, "sepa": {"creditor_id": "DE98ZZZ09999999999"}}],
        "tax_rules": [vat],
        "bank_accounts": [{"name": "main", "currency": "EUR", "number": iban, "issuer": "gmbh"}],
    }


def add_rows_6(node: Node) -> None:
    """The rows of format 6 that no apply file has."""
    node.json("/v1/alerts/silences", "POST", {"kind": "node_down", "reason": "A new disk", "minutes": 60})
    node.json("/v1/alerts/thresholds/calls_failing", "PUT", {"count": 40, "percent": 25})
    node.json("/v1/closed-periods", "POST", {"issuer": "us", "until": time.strftime("%Y-%m-01", time.gmtime())})
    node.json(f"{ACME}/display-links", "POST", {"name": "Hall", "queues": ["sales"]})
    node.json(f"{ACME}/report-mails/ann@acme.example", "PUT", {"every": "month"})


def add_calls_7(node: Node, caller: Phone, carrier: str) -> None:
    """A screened call, a phone test, a failed trunk test, a note on a call, and a repeating call."""
    numbers = node.folder / "numbers.csv"
    numbers.write_text("number\n+441632960111\n")
    node.cli("screening", "import", numbers, "--rule", "dno")
    expect(Phone(node.host, carrier, "+441632960111").call_as_carrier("+442079460803"), 603)
    caller.user_agent = "Yealink SIP-T54W 96.86.0.70"
    expect(caller.call("*8378"), 200)
    caller.press("159")
    caller.talk_and_hang_up(1)
    node.json("/v1/trunks/strict/tests", "POST", {"did": "+442079460803", "quick": True})
    wait_for("the trunk test's end", lambda: node.json("/v1/trunks/strict/tests")["items"][0]["state"] != "running")
    call = node.json(f"{ACME}/interactions?outcome=answered")["items"][0]["id"]
    node.json(f"{ACME}/interactions/{call}/note", "PUT", {"outcome": "quote sent", "note": "Call again on Monday"})
    bell = {"calls": "803", "by": "101", "at": f"{day(2)}T00:00:00Z", "to": {"play": "hello"}}
    node.json(f"{ACME}/appointments/bell", "PUT", bell | {"repeats": {"times": ["Mon-Fri 08:55"]}})


def add_books_7(node: Node) -> None:
    """A reversed entry, a replaced invoice, a direct debit, a bank statement, a waiting change and a notice."""
    wrong = node.json(f"{ACME}/charges", "POST", {"amount": "5.00", "text": "Installation"})["id"]
    node.json(f"{ACME}/ledger/{wrong}/reverse", "POST", {"reason": "Wrong customer"})
    wait_for("the contract's invoice", lambda: node.json(f"{PAYER}/invoices")["items"])
    node.json(f"{PAYER}/charges", "POST", {"amount": "5.00", "text": "Installation"})
    invoice = node.json(f"{PAYER}/invoices", "POST")["number"]
    node.json(f"{PAYER}/invoices/{invoice}/reissue", "POST", {"reason": "Wrong address"})
    mandate = {"reference": "PAYER-1", "holder": "Payer GmbH", "iban": "DE89370400440532013000", "signed": day(-1)}
    node.json(f"{PAYER}/mandate", "PUT", mandate)
    node.json("/v1/debit-collections", "POST", {})
    statement = node.folder / "statement.csv"
    statement.write_text(f"Date,Reference,Amount\n{day(0)},Thank you,12.34\n{day(0)},Account fee,-2.00\n")
    node.cli("payments", "import", statement, "--account", "main", "--currency", "EUR")
    node.json(f"/v1/bank-transfers/out-{day(0)}-1/classify", "POST", {"purpose": "fee"})
    node.json("/v1/bank-balances", "POST", {"account": "main", "date": day(0), "balance": "10.34"})
    change = {"tenants": ["payer"], "set": {"limits": {"calls": 5}}, "start": day(30), "notify": False}
    node.json("/v1/customer-changes", "POST", change)
    node.json(f"{PAYER}/termination", "POST", {"reason": "Office closes"})


def add_warrant(node: Node, phones: str) -> Any:
    """Returns its part of expected.json."""
    officer = copy.copy(node)
    officer.token = node.json("/v1/tokens", "POST", {"role": "compliance"})["token"]
    order = {"number": "+447700900123", "uri": f"sip:{phones}:5076", "reference": "Order 2"}
    officer.json("/v1/warrants/case-18", "PUT", order | {"until": f"{day(90)}T00:00:00Z"})
    return {"compliance_token": officer.token, "warrants": officer.json("/v1/warrants")["items"]}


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


def record(node: Node, phones: str, carrier: str, version: int) -> Any:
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
        wait_for("an invoice", lambda: node.fetch(f"{ACME}/invoices/00000001/pdf"))
        wait_for("both recordings", lambda: len(node.json(f"{ACME}/recordings")["items"]) == 2)
    else:
        node.cli("cluster", "rotate-key")
        # The state keeps the refusal under its idempotency key.
        with contextlib.suppress(OSError):
            node.json("/v1/tenants/other", "PUT", {"domain": DOMAIN}, **{"Idempotency-Key": "refused"})
    if version >= 6:
        add_rows_6(node)
    expected: dict[str, Any] = {"token": node.token, "tenant_token": tenant_token["token"]}
    if version >= 7:
        add_calls_7(node, caller, carrier)
        add_books_7(node)
        expected |= add_warrant(node, phones)
    expected["events"] = events(node)
    lists = {0: LISTS_0, 2: LISTS_2, 4: LISTS_4, 5: LISTS_5, 6: LISTS_6, 7: LISTS_7}[version]
    expected["lists"] = {path: stored_items(node, path) for path in lists}
    if empty := [path for path, items in expected["lists"].items() if not items]:
        raise RuntimeError(f"these lists are empty: {empty}")
    # The import of acme must bring as many CDRs as this list has, and that of a trunk test belongs to no tenant.
    expected["lists"]["/v1/cdrs"] = [cdr for cdr in expected["lists"]["/v1/cdrs"] if cdr["tenant"] == "acme"]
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
    host, phones, carrier = f"{subnet}.1", f"{subnet}.50", f"{subnet}.51"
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
            if version >= 7:
                first.json("/v1/config", "POST", configuration_7(carrier))
                first.json("/v1/config", "POST", contracts_7())
            make_calls(first, phones, is_format_2)
            if is_format_2:
                wait_for("the recording", lambda: first.json(f"{ACME}/recordings")["items"])
            first.cli("backup", first.folder / "backup")
        second.environment, second.token = {"TANDEM_PASSPHRASE": PASSPHRASE}, first.token
        second.cli("restore", first.folder / "backup", "--config", second.config)
        with second:
            expected = record(second, phones, carrier, version)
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
