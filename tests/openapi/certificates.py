"""The scenario for certificates by ACME."""

from client import Api
from resources import TENANT


def without_acme(api: Api) -> None:
    """No node of the demo has `[acme]`, so a name can be listed, but not requested."""
    [own, *_] = api.items("get_tenants_tenant_certificates", TENANT)
    assert own["state"] == "not_requested"
    assert not api.items("get_certificates")
    for prefix, path in [("", ("sip.example.net",)), ("tenants_tenant_", (TENANT, own["name"]))]:
        api.call(f"put_{prefix}certificates_name", *path, refused=409)
        api.call(f"post_{prefix}certificates_name_renew", *path, refused=404)
        api.call(f"delete_{prefix}certificates_name", *path, refused=404)
