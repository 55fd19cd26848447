"""The scenario for SMS."""

from client import Api
from resources import SANDBOX, TENANT

DIDS = ["+447700900601", "+447700900602"]


def messages(api: Api) -> None:
    """Sends an SMS between two DIDs of a tenant. The gateway is the sandbox's, and serves neither of them."""
    gateway = {"kind": "twilio", "url": f"{SANDBOX}/twilio", "public_url": SANDBOX, "account": "AC0", "secret": "token"}
    api.call("put_sms_gateways_key", "spare", body=gateway | {"senders": ["+999"]})
    assert api.call("get_sms_gateways_key", "spare")["queued"] == 0
    assert api.items("get_sms_gateways")
    api.call("post_sms_gateways_name_webhook", "spare", client=api.client_with(), body={}, refused=400)
    api.call("delete_sms_gateways_key", "spare")
    for did in DIDS:
        api.call("put_tenants_tenant_numbers_key", TENANT, did, body={"to": {"extension": "101"}, "sms": {}})
    sent = api.call("post_tenants_tenant_sms", TENANT, body={"from": DIDS[0], "to": DIDS[1], "text": "Hello"})
    assert api.call("get_tenants_tenant_sms_id", TENANT, sent["id"])["state"] == "delivered"
    assert api.items("get_tenants_tenant_sms", TENANT)[0]["state"] == "received"
    api.call("put_tenants_tenant_sms_opt_outs_number", TENANT, DIDS[1])
    assert [entry["number"] for entry in api.items("get_tenants_tenant_sms_opt_outs", TENANT)] == [DIDS[1]]
    assert api.call("get_tenants_tenant_sms_opt_outs_number", TENANT, DIDS[1])["did"] is None
    api.call("delete_tenants_tenant_sms_opt_outs_number", TENANT, DIDS[1])
    for did in DIDS:
        api.call("delete_tenants_tenant_numbers_key", TENANT, did)
