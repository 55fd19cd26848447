"""Scenarios for lists, configuration and billing."""

import datetime

from client import Api, Json

TENANT = "acme"
SANDBOX = "http://127.0.0.1:8090"
ADDRESS = {"name": "Acme Ltd", "street": "2 Main Street", "postcode": "EC1A 1BB", "city": "London", "country": "GB"}


def lists(api: Api) -> None:
    """Calls each GET operation that needs no input except the tenant."""
    streams = {"get_events", "get_tenants_tenant_events", "get_tenants_tenant_chat_events", "get_sip"}
    need_input = {"get_session", "get_sip_trace", "get_search", "get_tenants_tenant_explain"}
    need_input |= {"get_tenants_tenant_number_requirements", "get_signup_quote"}
    need_input |= {"get_tenants_tenant_archive", "get_tenants_tenant_migration_report"}
    need_input |= {"get_tenants_tenant_migration_returns", "get_debit_collection_preview"}
    need_input |= {"get_tenants_tenant_personal_data", "get_tenants_tenant_personal_data_export"}
    need_input |= {"get_disclosure", "get_warrants", "get_warrant_changes"}
    for name, operation in api.operations.items():
        path = operation["path"]
        if name.startswith("get_") and name not in streams | need_input and "{" not in path.replace("{tenant}", ""):
            api.call(name, *([TENANT] if "{tenant}" in path else []))


def reports(api: Api) -> None:
    assert api.items("get_search", q="acme")
    assert api.call("get_tenants", q="acme", sort="-name")["total"] == 1
    assert api.items("get_reports_traffic", timezone="Europe/London")
    api.call("get_reports_quality", by=api.module("get_reports_quality").GetReportsQualityBy("carrier"))
    api.call("get_tenants_tenant_reports_quality", TENANT)
    api.call("get_registered_phones", model="Yealink *", firmware_max="66.85")
    call = api.items("get_tenants_tenant_cdrs", TENANT)[0]["call"]
    assert api.items("get_tenants_tenant_calls_id_quality_reports", TENANT, call) == []
    interaction = api.items("get_tenants_tenant_interactions", TENANT, outcome="answered,missed,voicemail,failed")[0]
    assert api.call("get_tenants_tenant_interactions_id", TENANT, interaction["id"])["timeline"][0]["kind"] == "dialled"
    api.call("put_tenants_tenant_interactions_id_note", TENANT, interaction["id"], body=api.example("CallNoteBody"))
    renamed = {"method": "PATCH", "list": "extensions", "key": "101", "body": {"name": "Ann"}}
    assert api.call("post_tenants_tenant_impact", TENANT, body={"changes": [renamed]})["refused"] == 0
    limited = {"method": "PATCH", "list": "tenants", "key": TENANT, "body": {"limits": {"calls": 1}}}
    assert api.call("post_impact", body={"changes": [limited]})["calls_tried"] > 0
    api.call("get_tenants_tenant_reports_missed_calls", TENANT, timezone="Europe/London")
    api.call("get_tenants_tenant_explain", TENANT, from_="101", to="+442079460000")
    api.call("get_tenants_tenant_queues_queue_figures", TENANT, "support")


def csv_files(api: Api) -> None:
    assert TENANT in api.csv("get_tenants")
    assert api.csv("get_tenants_tenant_cdrs", TENANT)
    assert api.csv("get_tenants_tenant_agents_figures", TENANT)
    assert api.csv("get_tenants_tenant_queues_queue_figures", TENANT, "support")


def configuration(api: Api) -> None:
    exported = api.call("get_config", with_secrets=True)
    assert api.call("post_config", body=exported, dry_run=True)["changes"] == []


def example_resources(api: Api) -> list[tuple[str, tuple[str, ...], Json]]:
    """Returns each resource's operation suffix, path and body, in an order that satisfies their references."""
    example = api.example
    flow = example("Callflow", "name")
    extension = example("Extension", "number password_digest pbx guest voicemail location")
    location = example("Location", "name", callback="+441134960100", address=ADDRESS)
    user = example("User", "email tenant password_hash totp queues")
    did = example("Number", "number", emergency_address=ADDRESS)
    microsoft = example("MicrosoftApp", "name", login_url=SANDBOX, graph_url=SANDBOX)
    settings = example("Tenant", "name reseller speech main_number default_location fallback_trunk staged")
    tenant = "example"
    return [
        ("rate_decks_key", ("carrier-a",), example("RateDeck", "name reseller markup")),
        ("rate_decks_key", ("retail-gbp",), example("RateDeck", "name reseller rates")),
        ("trunks_key", ("carrier-a",), example("Trunk", "name srtp teams tenant", auth=example("Login"))),
        ("cdr_feeds_key", ("billing",), example("CdrFeed", "name table ca")),
        ("area_codes_key", ("465",), example("AreaCode", "npa")),
        ("exchange_rates_key", ("USD-EUR",), example("ExchangeRate", "name")),
        ("inner_networks_key", ("10.20.0.0/16",), example("InnerNetwork", "network tenants")),
        ("issuers_key", ("tandem-ltd",), example("Issuer", "name reseller series", postal_address=ADDRESS)),
        ("mail_relays_key", ("main",), example("MailRelay", "name oauth", auth=example("Login", "register"))),
        ("plans_key", ("basic",), example("Plan", "name reseller base")),
        ("spend_caps_key", ("GBP",), example("SpendCap", "currency")),
        ("retention_key", ("cdrs",), example("Retention", "name")),
        ("default_shares_key", ("trash_mb",), example("DefaultShare", "name")),
        *commerce_resources(api),
        ("users_key", ("bob@example.com",), {"name": "Bob", "role": "operator"}),
        ("tenants_tenant", (tenant,), settings),
        ("tenants_tenant_extensions_key", (tenant, "102"), {"password": "plum-kettle-47"}),
        ("tenants_tenant_extensions_key", (tenant, "103"), {"password": "plum-kettle-47"}),
        ("tenants_tenant_extensions_key", (tenant, "101"), extension),
        ("tenants_tenant_queues_key", (tenant, "support"), example("Queue", "name music")),
        ("tenants_tenant_mailboxes_key", (tenant, "290"), example("SharedMailbox", "number")),
        ("tenants_tenant_rooms_key", (tenant, "board"), example("Room", "name plays emergency")),
        ("tenants_tenant_ring_groups_key", (tenant, "front"), example("RingGroup", "name overflow")),
        ("tenants_tenant_rotas_key", (tenant, "on-call"), example("Rota", "name overflow shifts escalation")),
        ("tenants_tenant_chat_groups_key", (tenant, "sales"), example("ChatGroup", "name")),
        ("tenants_tenant_stream_tokens_key", (tenant, "bot"), example("StreamToken", "name")),
        ("tenants_tenant_recorders_key", (tenant, "archive"), example("Recorder", "name", uri="sip:127.0.0.1:9")),
        ("tenants_tenant_night_modes_key", (tenant, "main"), example("NightMode", "name extensions until")),
        ("tenants_tenant_holiday_lists_key", (tenant, "england"), example("HolidayList", "name include")),
        ("tenants_tenant_flows_key", (tenant, "front-desk"), flow),
        ("tenants_tenant_numbers_key", (tenant, "+441134960100"), did),
        ("tenants_tenant_locations_key", (tenant, "leeds"), location),
        ("tenants_tenant_addons_key", (tenant, "ivr"), example("Addon", "product")),
        ("tenants_tenant_prices_key", (tenant, "uk-did"), example("ResalePrice", "name per_extension")),
        ("tenants_tenant_key_profiles_key", (tenant, "reception"), example("KeyProfile", "name")),
        ("tenants_tenant_devices_key", (tenant, "00:15:65:aa:bb:cc"), example("Device", "mac")),
        ("tenants_tenant_phone_overrides_key", (tenant, "ntp"), example("PhoneOverride", "name")),
        ("phone_overrides_key", ("ntp",), example("PhoneOverride", "name device")),
        ("tenants_tenant_microsoft_apps_key", (tenant, "outlook"), microsoft),
        ("push_services_key", ("web",), {"kind": "webpush"}),
        ("hep_collectors_key", ("homer",), example("HepCollector", "name", address=SANDBOX.removeprefix("http://"))),
        ("tenants_tenant_users_key", (tenant, "ann@example.com"), user),
    ]


def commerce_resources(api: Api) -> list[tuple[str, tuple[str, ...], Json]]:
    """The provider's part of `example_resources`. Each URL leads to the sandbox, and no range overlaps the demo's."""
    example = api.example
    product = example("Product", "name features recording per_extension vendor model hidden")
    hardware = {"kind": "hardware", "currency": "GBP", "vendor": "yealink", "model": "t54w"}
    numbers = example("NumberRange", "name", first="+441134960100", last="+441134960199")
    rules = {"country": "44", "emergency": ["999"]}
    page = example("SignupPage", "name reseller brand plans", dial_rules=rules)
    return [
        ("number_suppliers_key", ("wholesale",), example("NumberSupplier", "name", url=f"{SANDBOX}/telnyx/v2")),
        ("number_ranges_key", ("leeds",), numbers),
        ("products_key", ("uk-did",), product),
        ("products_key", ("ivr",), {"kind": "addon", "currency": "GBP"}),
        ("products_key", ("t54w",), hardware),
        ("handsets_key", ("00:15:65:aa:bb:dd",), example("Handset", "mac")),
        ("redirect_services_key", ("ymcs",), example("RedirectService", "name", url=f"{SANDBOX}/yealink")),
        ("payment_gateways_key", ("spare",), example("PaymentGateway", "name reseller", url=f"{SANDBOX}/stripe")),
        ("bank_accounts_key", ("savings",), example("BankAccount", "name issuer reseller")),
        ("country_numbers_key", ("41",), {"emergency": ["1414"], "free": ["140"]}),
        ("legal_holds_key", ("case-17",), example("LegalHold", "name")),
        ("caller_screening_key", ("dno",), example("ScreeningRule", "name trunks")),
        ("tax_rules_key", ("texas",), {"place": "US-TX", "rates": [{"percent": "6.25"}]}),
        ("announcements_key", ("upgrade",), example("Announcement", "name mail")),
        ("dunning_policies_key", ("strict",), example("DunningPolicy", "name on_balance")),
        ("denied_phones_key", ("t46s-old",), example("DeniedPhone", "name")),
        ("firmware_key", ("ht802",), example("Firmware", "name")),
        ("sip_proxies_key", ("edge",), example("SipProxy", "name")),
        ("signup_pages_key", ("main",), page),
    ]


def examples(api: Api) -> None:
    """Creates, reads, lists and deletes each kind of resource."""
    created = example_resources(api)
    for name, path, body in created:
        api.call(f"put_{name}", *path, body=body)
    for name, path, _ in created:
        api.call(f"get_{name}", *path)
        assert api.items(f"get_{name.rsplit('_', 1)[0]}", *path[:-1]), name
    api.call("put_tenants_tenant_ring_groups_key_members_member", "example", "front", "101", body={"logged_in": False})
    settings = api.call("put_tenants_tenant_emergency", "example", body={"default_location": "leeds"})
    assert settings["default_location"] == "leeds"
    api.call("put_tenants_tenant_emergency", "example", body={"default_location": ""})
    guess = api.call("get_tenants_tenant_emergency_street_parts", "example", street="4 Park Row")
    assert guess["parts"]["house_number"] == "4"
    codes = api.call("put_tenants_tenant_feature_codes", "example", body={"preset": "3cx"})
    assert codes["active"]["withhold"] == "*5"
    blocked = api.call("post_tenants_tenant_blocklist", "example", body={"add": ["+44871*"]})
    assert "+44871*" in blocked["callers"]
    assert not api.call("put_tenants_tenant_night_modes_key_state", "example", "main", body={"active": False})["active"]
    assert api.call("get_public_holidays")["countries"]
    assert api.call("get_public_holidays_country", "GB")["holidays"]
    configuration(api)
    for name, path, _ in reversed(created):
        api.call(f"delete_{name}", *path)


def rate_import(api: Api) -> None:
    deck = "imported"
    api.call("put_rate_decks_key", deck, body={"currency": "GBP"})
    api.call("post_rate_decks_key_versions", deck, body=b"prefix,per_minute\n4420,0.012\n")
    assert [rate["prefix"] for rate in api.items("get_rate_decks_key_rates", deck)] == ["+4420"]
    [version] = api.items("get_rate_decks_key_versions", deck)
    api.call("delete_rate_decks_key_versions_version", deck, version["id"])
    api.call("delete_rate_decks_key", deck)


def carrier_bill(api: Api) -> None:
    trunk = api.items("get_trunks")[0]["name"]
    bill = b"to,start,seconds,cost\n+442079460000,2020-01-22T13:00:00Z,65,0.013\n"
    result = api.call("post_trunks_key_reconciliation", trunk, body=bill)
    assert [one["kind"] for one in result["differences"]] == ["only_carrier"]


def billing(api: Api) -> None:
    number = api.items("get_tenants_tenant_invoices", TENANT)[0]["number"]
    api.call("get_tenants_tenant_invoices_number", TENANT, number)
    api.call("get_invoices_number", number)
    assert api.call("get_tenants_tenant_invoices_number_pdf", TENANT, number).payload.read(4) == b"%PDF"
    api.call("post_tenants_tenant_ledger", TENANT, body=api.example("EntryBody", "cdr"))
    charge = api.call("post_tenants_tenant_charges", TENANT, body=api.example("ChargeBody", "product"))
    api.call("post_tenants_tenant_ledger_id_reverse", TENANT, charge["id"], body=api.example("ReversalBody"))
    deck = api.call("get_tenants_tenant_account", TENANT)["rate_deck"]
    indebted = {"balance": "-5.00", "credit_limit": "5.00", "rate_deck": deck}
    api.call("put_tenants_tenant", "debtor", body={"domain": "debtor.example", "currency": "GBP", "account": indebted})
    api.call("post_tenants_tenant_write_offs", "debtor", body=api.example("WriteOffBody", "invoice"))
    since = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=3)
    api.call("post_tenants_tenant_rerate", TENANT, body=api.example("RerateBody", "until", since=since.isoformat()))
    api.call("put_tenants_tenant_brand", TENANT, body=api.example("Brand", "url"))
    api.call("put_tenants_tenant_display_name", TENANT, body=api.example("DisplayNameBody"))


def desk_phones(api: Api) -> None:
    api.call("post_tenants_tenant_people", TENANT, body=api.example("NewPerson", "did location"), no_mail=True)
    staff = b"extension,name,e-mail\n232,Omar Ali,omar@example.com\n"
    api.call("post_tenants_tenant_people_import", TENANT, body=staff, dry_run=True)
    api.call("post_tenants_tenant_people_number_remove", TENANT, "231", body=api.example("RemovalBody", dry_run=True))
    api.call("post_tenants_tenant_extension_changes", TENANT, body=api.example("ExtensionChangeBody"))
    api.call("get_tenants_tenant_registrations_ended_number", TENANT, "101")
    rows = b"mac,extension\n00:15:65:aa:bb:01,104\n"
    api.call("post_tenants_tenant_devices", TENANT, body=rows, vendor="yealink", model="t54w")
    token = api.call("post_tokens", body={"device": "00:15:65:aa:bb:01"})["token"]
    assert "104" in api.call("get_provision_secret_file", token, "001565aabb01.cfg")
    api.call("get_tenants_tenant_devices_key_admin_password", TENANT, "00:15:65:aa:bb:01")
    token = api.call("post_tokens", body={"device": "00:00:5e:00:53:02"})["token"]
    assert "<?xml" in api.call("get_provision_secret_file", token, "snomD785-00005E005302.htm")
