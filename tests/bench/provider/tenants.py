"""The provider's configuration, as `tandem-phones provider --paid` expects it."""

from typing import Any

from network import CALLS

PASSWORD = "bench-phones"
ADDRESS = {"name": "Example Ltd", "street": "1 Main Street", "city": "London", "country": "GB"}


def rate_deck(name: str, per_minute: str) -> dict[str, Any]:
    return {"name": name, "currency": "GBP", "rates": [{"prefix": "+1", "per_minute": per_minute}]}


def trunk(name: str) -> dict[str, Any]:
    return {"name": name, "proxy": f"sip:{CALLS}", "prefixes": ["+"], "rate_deck": "wholesale", "weight": 1}


PROVIDER = {
    "rate_decks": [rate_deck("retail", "0.02"), rate_deck("wholesale", "0.01")],
    "trunks": [trunk("carrier-a"), trunk("carrier-b")],
    # A tenant has the plan for minutes only, and its share must not round to zero.
    "plans": [{"name": "office", "currency": "GBP", "monthly": "100000"}],
    "issuers": [{"name": "us", "postal_address": ADDRESS, "vat_id": "GB123456789"}],
}


def tenant(nth: int, phones: int) -> dict[str, Any]:
    """The odd tenants call the PSTN. One in 20 records its calls, and another one queues them."""
    is_recorded, is_queued = nth % 20 == 0, nth % 20 == 10
    extensions = [{"number": str(1000 + phone), "password": PASSWORD} for phone in range(phones)]
    invoices = {"issuer": "us", "postal_address": ADDRESS, "tax_percent": "20"}
    settings: dict[str, Any] = {
        "name": f"t{nth}",
        "domain": f"t{nth}.example",
        "timezone": "UTC",
        "currency": "GBP",
        "account": {"rate_deck": "retail", "plans": ["office"], "credit_limit": "10000", "invoices": invoices},
        "dial_rules": {"country": "1", "international": "011", "national": "1"},
        "extensions": extensions,
        "numbers": [
            {"number": "500", "to": {"queue": "support"} if is_queued else {"extension": "1001"}},
            {"number": f"+1555{9_000_000 + nth}", "to": {"extension": "1000"}},
        ],
    }
    if is_queued:
        settings["queues"] = [{"name": "support", "agents": ["1001"], "wrap_up": "0s"}]
    if is_recorded:
        settings["recording"] = {"at_once": 10}
        extensions[0]["record"] = "always"
    return settings
