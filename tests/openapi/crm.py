"""The scenario for CRMs and the phone book."""

from client import Api
from resources import SANDBOX, TENANT

SECRET = "0123456789abcdef"


def connection(api: Api) -> None:
    """A copy of a built-in template connects a CRM, whose failure is the result of the test lookup."""
    template = api.items("get_built_in_crm_templates")[0]
    api.call("put_crm_templates_key", "copy", body=template | {"name": "copy"})
    assert api.call("get_crm_templates_key", "copy")["lookup"]
    assert api.items("get_crm_templates")
    body = api.example("Crm", "name", template="copy", url=SANDBOX, log_calls=False)
    api.call("put_tenants_tenant_crms_key", TENANT, "sales", body=body)
    assert api.call("post_tenants_tenant_crms_key_lookup", TENANT, "sales", body=api.example("TestLookup"))["error"]
    assert "secrets" not in api.call("get_tenants_tenant_crms_key", TENANT, "sales")
    api.call("delete_tenants_tenant_crms_key", TENANT, "sales")
    api.call("delete_crm_templates_key", "copy")


def phone_book(api: Api) -> None:
    body = api.example("Contact", "id", numbers=[api.example("ContactNumber")])
    added = api.call("post_tenants_tenant_contacts", TENANT, body={"name": "Eve", "numbers": [{"number": "+4412345"}]})
    api.call("delete_tenants_tenant_contacts_key", TENANT, added["id"])
    api.call("put_tenants_tenant_contacts_key", TENANT, "dana", body=body)
    assert api.call("post_tenants_tenant_phone_book", TENANT, body=b"Name,Phone\nBob,102\n")["added"] == 1
    assert api.call("get_tenants_tenant_contacts_key", TENANT, "bob")["name"] == "Bob"
    mac, device = "001565aabb02", {"vendor": "yealink", "model": "t54w", "extension": "104", "secret": SECRET}
    api.call("put_tenants_tenant_devices_key", TENANT, mac, body=device)
    assert b"Dana Reyes" in api.call("get_provision_secret_mac_file", SECRET, mac, "phonebook.xml").payload.read()
    assert mac in api.call("get_tenants_tenant_devices_key_configuration", TENANT, mac)["file"]
    api.call("delete_tenants_tenant_devices_key", TENANT, mac)
    for key in ["dana", "bob"]:
        api.call("delete_tenants_tenant_contacts_key", TENANT, key)
