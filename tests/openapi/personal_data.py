"""The scenario for a person's data."""

from client import Api

NUMBER = "+442079460999"


def erasure(api: Api) -> None:
    assert api.call("get_tenants_tenant_personal_data", "acme", number=NUMBER)["cdrs"] == 0
    assert api.call("get_tenants_tenant_personal_data_export", "acme", number=NUMBER).payload.read(2) == b"PK"
    started = api.call("post_tenants_tenant_erasures", "acme", body={"number": NUMBER})
    assert api.items("get_tenants_tenant_erasures", "acme")[0]["id"] == started["id"]
