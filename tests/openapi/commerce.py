"""Scenarios for orders, ports, payments and sign-up. The demo's sandbox plays the supplier, gateway and mail relay."""

import hashlib
import hmac
import json
import re
import time

import httpx
from client import PATIENCE_S, Api, eventually
from resources import ADDRESS, SANDBOX, TENANT

TO = {"extension": "101"}
PDF = b"%PDF-1.4\n"


def orders(api: Api) -> None:
    number = api.items("get_tenants_tenant_available_numbers", TENANT, prefix="+4420")[0]["number"]
    assert api.items("get_tenants_tenant_number_requirements", TENANT, number="+493023125001")
    assert api.call("post_tenants_tenant_number_documents", TENANT, body=PDF, number="+493023125001")["id"]
    order = api.call("post_tenants_tenant_orders", TENANT, body={"items": [{"number": number, "to": TO}]})["id"]
    assert api.call("get_tenants_tenant_orders_id", TENANT, order)["state"] == "completed"
    assert number in [item["number"] for item in api.items("get_tenants_tenant_subscriptions", TENANT)]
    api.call("put_tenants_tenant_numbers_key", TENANT, number, body={"to": TO, "emergency_address": ADDRESS})
    api.call("post_tenants_tenant_numbers_number_emergency_registration", TENANT, number, body={"address": ADDRESS})
    did = api.call("get_tenants_tenant_numbers_key", TENANT, number)
    assert did["emergency_registration"]["status"] == "registered"
    api.call("post_tenants_tenant_orders_id_cancel", TENANT, order, undo=True)
    assert api.items("get_inventory", state="aging", prefix=number)
    api.call("post_inventory_number_end_aging", number)
    assert api.call("post_inventory", body=b"DID\n+441632960900\n", dry_run=True)["added"] == 1
    block = {"first": "+441632960910", "last": "+441632960911", "to": TO}
    api.call("post_tenants_tenant_number_blocks", TENANT, body=block)


def plans_and_shipments(api: Api) -> None:
    def order(item: dict[str, str]) -> str:
        return str(api.call("post_tenants_tenant_orders", TENANT, body={"items": [item]})["id"])

    top_up = {"kind": "top_up", "amount": "500.00", "reason": "For a plan and a handset"}
    api.call("post_tenants_tenant_ledger", TENANT, body=top_up)
    order({"plan": "team-sandbox"})
    downgrade = order({"plan": "solo-sandbox"})
    assert api.call("get_tenants_tenant_subscriptions", TENANT)["next_plan"]["order"] == downgrade
    assert not api.call("post_tenants_tenant_subscriptions_keep_plan", TENANT)["next_plan"]
    handset = order({"product": "t54w-sandbox"})
    api.call("put_tenants_tenant_orders_id_delivery_address", TENANT, handset, body=ADDRESS)
    assert handset in [one["id"] for one in api.items("get_shipments")]
    shipped = api.call("post_tenants_tenant_orders_id_ship", TENANT, handset, body=api.example("TrackingBody"))
    assert shipped["shipment"]["state"] == "shipped"


def ports(api: Api) -> None:
    """The supplier takes orders by e-mail, so only this scenario changes the port order."""
    supplier = {"kind": "email", "email": "porting@carrier.example", "prefixes": ["+44113"]}
    api.call("put_number_suppliers_key", "by-mail", body=supplier)
    holder = api.example("PortHolder", address=ADDRESS)
    form = {"numbers": ["+441134960001"], "to": TO, "holder": holder, "supplier": "by-mail"}
    port = api.call("post_tenants_tenant_port_orders", TENANT, body=form)["id"]
    api.call("put_tenants_tenant_port_orders_id", TENANT, port, body=form)
    for kind in ["loa", "bill"]:
        api.call("post_tenants_tenant_port_orders_id_documents", TENANT, port, body=PDF, kind=kind)
    assert api.call("get_tenants_tenant_port_orders_id_documents_index", TENANT, port, 0).payload.read() == PDF
    api.call("post_tenants_tenant_port_orders_id_comments", TENANT, port, body=api.example("PortCommentBody"))
    api.call("post_tenants_tenant_port_orders_id_submit", TENANT, port)
    news = api.example("PortProgressBody", "numbers")
    api.call("post_tenants_tenant_port_orders_id_progress", TENANT, port, body=news)
    assert api.call("get_tenants_tenant_port_orders_id", TENANT, port)["state"] == "scheduled"
    api.call("post_tenants_tenant_port_orders_id_cancel", TENANT, port)


def pay(api: Api, payment: str) -> None:
    """Completes a payment on the fake gateway's Checkout page."""

    def field(name: str) -> str:
        return api.call("get_tenants_tenant_payments_id", TENANT, payment).get(name)

    httpx.post(eventually("the checkout URL", lambda: field("checkout_url")) + "/pay", timeout=PATIENCE_S)
    eventually("the payment", lambda: field("state") == "succeeded")


def payments(api: Api) -> None:
    paid = api.call("post_tenants_tenant_payments", TENANT, body={"amount": "25.00"})["id"]
    pay(api, paid)
    api.call("post_tenants_tenant_payments_id_refunds", TENANT, paid, body={"amount": "1.00", "reason": "Paid twice"})
    unpaid = api.call("post_tenants_tenant_payments", TENANT, body={"amount": "25.00"})["id"]
    api.call("post_tenants_tenant_payments_id_cancel", TENANT, unpaid)
    api.call("post_tenants_tenant_bank_transfers", TENANT, body=api.example("BankTransferBody", "invoice"))


def bank_statements(api: Api) -> None:
    statement = f"Date,Reference,Amount\n{time.strftime('%Y-%m-%d')},Thank you,12.34\n".encode()
    currency = api.call("get_tenants_tenant", TENANT)["currency"]
    transfer = api.call("post_bank_statements", body=statement, currency=currency)["transfers"][0]["id"]
    assert transfer in [one["id"] for one in api.items("get_bank_transfers", unassigned=True)]
    assert api.call("post_bank_transfers_id_ignore", transfer)["state"] == "ignored"
    assert api.call("post_bank_transfers_id_classify", transfer, body={"purpose": "fee"})["purpose"] == "fee"
    assert api.call("post_bank_transfers_id_unassign", transfer)["state"] == "unassigned"
    stated = {"account": api.items("get_bank_balances")[0]["account"], "date": time.strftime("%Y-%m-%d")}
    assert api.call("post_bank_balances", body=stated | {"balance": "12.34"})["statement_balance"] == "12.34"
    assert api.call("post_bank_transfers_id_assign", transfer, body={"parts": [{"tenant": TENANT}]})["payments"]
    assert api.items("get_journal", tenant=TENANT)
    assert api.items("get_reports_balances")
    for report in ["receivables", "tax", "sales"]:
        api.call(f"get_reports_{report}")


def cards(api: Api) -> None:
    pay(api, api.call("post_tenants_tenant_cards", TENANT, body={})["id"])
    card = eventually("the card", lambda: api.call("get_tenants_tenant_payment_settings", TENANT)["cards"])[0]["id"]
    api.call("put_tenants_tenant_payment_settings", TENANT, body={"auto_pay": False, "default_card": card})
    api.call("delete_tenants_tenant_cards_id", TENANT, card)


def direct_debits(api: Api) -> None:
    """Gives a mandate at the gateway, and collects a customer in EUR by file."""
    pay(api, api.call("post_tenants_tenant_mandate_setups", TENANT, body={})["id"])
    api.call("delete_tenants_tenant_mandate", TENANT)
    sepa = {"creditor_id": "DE98ZZZ09999999999"}
    invoicing = {"issuer": "gmbh", "address": ["Debtor"], "due_days": 0, "email": "pay@payer.example"}
    account = {"rate_deck": "euro", "credit_limit": "100", "invoices": invoicing}
    config = {
        "issuers": [{"name": "gmbh", "address": ["GmbH"], "iban": "DE02120300000000202051", "sepa": sepa}],
        "rate_decks": [{"name": "euro", "currency": "EUR", "rates": []}],
        "tenants": [{"name": "payer", "domain": "payer.example", "currency": "EUR", "account": account}],
    }
    api.call("post_config", body=config)
    api.call("put_tenants_tenant_mandate", "payer", body=api.example("MandateBody", "address"))
    api.call("get_tenants_tenant_invoice_preview", "payer")
    api.call("post_tenants_tenant_charges", "payer", body=api.example("ChargeBody", "product"))
    api.call("post_tenants_tenant_invoices", "payer")
    assert api.call("get_debit_collection_preview")["debits"]
    api.call("post_debit_collections_id_cancel", api.call("post_debit_collections", body={})["id"])
    collection = api.call("post_debit_collections", body={})["id"]
    assert b"pain.008" in api.call("get_debit_collections_id_file", collection).payload.read()
    debit = api.items("get_tenants_tenant_payments", "payer")[0]["id"]
    api.call("post_tenants_tenant_payments_id_return", "payer", debit, body=api.example("DebitReturnBody"))
    assert api.call("post_tenants_tenant_payments_id_undo_return", "payer", debit)["state"] == "pending"
    api.call("post_debit_collections_id_confirm", collection, refused=409)


def contracts(api: Api) -> None:
    """Replaces an invoice of the customer of `direct_debits`, gives notice for it, and changes its limits."""
    api.call("post_tenants_tenant_charges", "payer", body=api.example("ChargeBody", "product"))
    wrong = api.call("post_tenants_tenant_invoices", "payer")["number"]
    api.call("get_tenants_tenant_invoices_number_reissue", "payer", wrong)
    new = api.call("post_tenants_tenant_invoices_number_reissue", "payer", wrong, body={"reason": "Wrong address"})
    assert new["replaces"] == wrong
    last_day = time.strftime("%Y-%m-%d", time.gmtime(time.time() + 90 * 86_400))
    api.call("post_tenants_tenant_termination", "payer", body=api.example("NoticeBody", last_day=last_day))
    api.call("post_tenants_tenant_termination_withdraw", "payer")
    body = {"tenants": ["payer"], "set": {"limits": {"calls": 30}}, "start": last_day}
    assert api.call("post_customer_changes", body=body | {"dry_run": True})["customer_count"] == 1
    change = api.call("post_customer_changes", body=body)["id"]
    assert api.call("get_customer_changes_id", change)["state"] == "waiting"
    assert api.call("post_customer_changes_id_undo", change)["state"] == "undone"


def webhook(api: Api) -> None:
    """The signature covers the bytes that the generated client sends, which are compact JSON."""
    event, now = {"type": "ping"}, int(time.time())
    signed = f"{now}.{json.dumps(event, separators=(',', ':'))}".encode()
    signature = f"t={now},v1={hmac.new(b'whsec_sandbox', signed, hashlib.sha256).hexdigest()}"
    operation = "post_payment_gateways_name_webhook"
    api.call(operation, "sandbox", client=api.client_with(), body=event, stripe_signature=signature)


def invoices(api: Api) -> None:
    number = api.items("get_tenants_tenant_invoices", TENANT)[0]["number"]
    assert api.call("get_tenants_tenant_invoices_number_calls", TENANT, number)
    details = api.example("BillingDetailsView", postal_address=ADDRESS)
    api.call("put_tenants_tenant_billing_details", TENANT, body=details)
    body = api.example("CreditNoteBody", "lines", amount="1.00")
    api.call("post_tenants_tenant_invoices_number_credit_note_preview", TENANT, number, body=body)
    api.call("post_tenants_tenant_invoices_number_credit_notes", TENANT, number, body=body)
    api.call("post_invoices_number_acknowledge_fault", number)
    api.call("post_tenants_tenant_charges", TENANT, body=api.example("ChargeBody", "product"))
    assert api.call("post_tenants_tenant_invoices", TENANT)["number"] != number
    assert b"<Invoice" in api.call("get_tenants_tenant_invoices_number_ubl", TENANT, number).payload.read()
    api.call("post_tenants_tenant_quote", TENANT, body=api.example("QuoteBody", "items port"))
    api.call("post_closed_periods", body={"until": "2020-01-01"})


def sign_up(api: Api) -> str:
    visitor, email = api.client_with(), "founder@newco.example"
    plan = api.call("get_signup", client=visitor)["plans"][0]["name"]
    number = api.items("get_signup_numbers", client=visitor)[0]["number"]
    api.call("get_signup_quote", client=visitor, plan=plan, number=number)
    request = api.example("SignupRequest", company="Newco", email=email, plan=plan, number=number, address=ADDRESS)
    api.call("post_signup", client=visitor, body=request)
    mails = httpx.get(f"{SANDBOX}/mail.json", timeout=PATIENCE_S).json()
    token = re.findall(r"#confirm=(\S+)", next(mail["text"] for mail in mails if email in mail["to"]))[0]
    assert api.call("post_signup_link", client=visitor, body={"token": token})["number"] == number
    confirmation = api.example("SignupConfirmation", "number", token=token)
    return api.call("post_signup_confirm", client=visitor, body=confirmation)["tenant"]


def customer(api: Api) -> None:
    """Takes a customer from its sign-up to its termination."""
    tenant, reason = sign_up(api), api.example("StandingBody")
    assert api.call("get_tenants_tenant_standing", tenant)["probation"]
    assert api.call("get_tenants_tenant_shares", tenant)["shares"]
    assert not api.call("post_tenants_tenant_standing_lift_probation", tenant)["probation"]
    api.call("post_tenants_tenant_standing_postpone_dunning", tenant, body={"until": "2099-01-15"})
    assert api.call("post_tenants_tenant_standing_freeze", tenant, body=reason)["frozen"]
    assert not api.call("post_tenants_tenant_standing_unfreeze", tenant)["frozen"]
    api.call("post_tenants_tenant_standing_restrict", tenant, body=reason)
    api.call("post_tenants_tenant_standing_suspend", tenant, body=reason)
    assert api.call("post_tenants_tenant_standing_resume", tenant)["standing"] == "active"
    assert api.call("post_tenants_tenant_standing_terminate", tenant, body=reason)["standing"] == "terminated"
