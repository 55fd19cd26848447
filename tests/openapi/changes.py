"""The scenario for the change history, and for viewing as a user."""

from client import Api

TENANT = "acme"


def undo_and_view(api: Api) -> None:
    email = "viewed@acme.example"
    api.call("put_tenants_tenant_users_key", TENANT, email, body={"name": "Dana", "role": "user"})
    assert api.call("get_tenants_tenant_users_key_view", TENANT, email)["name"] == "Dana"
    created = api.items("get_tenants_tenant_changes", TENANT)[0]
    assert api.call("get_tenants_tenant_changes_id", TENANT, created["id"]) == created
    api.call("post_tenants_tenant_changes_id_undo", TENANT, created["id"])
    deleted = api.items("get_tenants_tenant_changes", TENANT)[0]
    assert api.call("get_changes_id", deleted["id"])["fields"][0]["after"] is None
    api.call("post_changes_id_undo", deleted["id"])
