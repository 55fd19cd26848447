"""Prints the documents that a released binary issues, each with the SHA-256 of its e-invoice, one for each line.

Usage: record_invoices.py BINARY LOOPBACK_ADDRESS > tests/data/released/format-4-invoices.jsonl
"""

import hashlib
import json
import sys
import tempfile
from pathlib import Path
from typing import Any

from make_fixture import FIVE_WEEKS_AGO, PASSPHRASE
from single_node import Node, wait_for


def address(name: str) -> Any:
    return {"name": name, "street": "Musterstraße 1", "postcode": "10115", "city": "Berlin", "country": "DE"}


def tenant(name: str, currency: str, balance: str, **settings: Any) -> Any:
    invoices = {"issuer": "us", "postal_address": address("Müller & <Søn>"), **settings}
    account = {"balance": balance, "rate_deck": currency.lower(), "plans": [currency.lower()], "invoices": invoices}
    return {"name": name, "domain": f"{name}.example", "timezone": "UTC", "currency": currency, "account": account}


CURRENCIES = ["EUR", "JPY", "KWD"]
BANK = {"iban": "GB33 BUKB 2020 1555 5555 55", "bic": "BUKBGB22", "email": "billing@provider.example"}
TENANTS = [
    tenant("gross", "EUR", "1000", tax_percent="19", buyer_reference="PO-4711"),
    tenant("net", "EUR", "1", tax_percent="7.7", pricing="net"),
    tenant("reverse", "EUR", "0", reverse_charge=True, vat_id="FR 12345678901"),
    tenant("zero-rated", "EUR", "0"),
    tenant("untaxed", "EUR", "0", issuer="small", vat_id="DE987654321"),
    tenant("yen", "JPY", "0", tax_percent="10"),
    tenant("dinar", "KWD", "0.333", tax_percent="5"),
    tenant("refunded", "EUR", "0", tax_percent="19"),
    tenant("plain", "EUR", "0", postal_address=None),
]
CONFIGURATION = {
    "rate_decks": [{"name": code.lower(), "currency": code} for code in CURRENCIES],
    "plans": [{"name": code.lower(), "currency": code, "monthly": "777"} for code in CURRENCIES],
    "issuers": [
        {"name": "us", "postal_address": address("Northwind GmbH"), "vat_id": "DE123456789", **BANK},
        {"name": "small", "postal_address": address("Smallwind"), "registration_number": "HRB 1"},
    ],
    "tenants": TENANTS,
}


def path_of(invoice: Any) -> str:
    return f"/v1/tenants/{invoice['tenant']}/invoices/{invoice['number']}"


def served(node: Node, invoice: Any) -> Any:
    digest = None if invoice["tenant"] == "plain" else hashlib.sha256(node.fetch(f"{path_of(invoice)}/ubl")).hexdigest()
    return {"number": invoice["number"], "ubl": digest, "document": node.json(path_of(invoice))["document"]}


def main() -> None:
    binary, host = Path(sys.argv[1]), sys.argv[2]
    with tempfile.TemporaryDirectory() as folder:
        first, second = (Node(binary, Path(folder) / name, host, name) for name in ("former", "n1"))
        first.environment = FIVE_WEEKS_AGO | {"TANDEM_PASSPHRASE": PASSPHRASE}
        first.init()
        with first:
            first.json("/v1/config", "POST", CONFIGURATION)
            wait_for("the month is open", lambda: first.json("/v1/tenants/plain/invoice-preview")["lines"])
            for name, amount in (("gross", "1.234567"), ("refunded", "5000")):
                first.cli("account", "refund", name, amount, "--reason", "a bad line")
            first.cli("backup", first.folder / "backup")
        second.environment, second.token = {"TANDEM_PASSPHRASE": PASSPHRASE}, first.token
        second.cli("restore", first.folder / "backup", "--config", second.config)
        with second:
            wait_for("all invoices", lambda: len(second.json("/v1/invoices")["items"]) >= len(TENANTS))
            for invoice in second.json("/v1/invoices")["items"]:
                if invoice["tenant"] in ("net", "dinar"):
                    second.json(f"{path_of(invoice)}/credit-notes", "POST", {"amount": "5", "reason": "Outage"})
            for invoice in second.json("/v1/invoices")["items"]:
                print(json.dumps(served(second, invoice), ensure_ascii=False))


if __name__ == "__main__":
    main()
