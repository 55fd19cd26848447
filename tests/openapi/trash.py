"""The scenario for the trash."""

from client import Api

TENANT = "acme"


def deleted_contact(api: Api) -> int:
    """Deletes a contact, and returns the ID of its entry."""
    api.call("delete_tenants_tenant_contacts_key", TENANT, "mistake")
    entry = api.items("get_tenants_tenant_trash", TENANT)[0]
    assert entry == api.items("get_trash")[0]
    assert (entry["kind"], entry["key"]) == ("contact", "mistake")
    return int(entry["id"])


def restore_and_purge(api: Api) -> None:
    contact = {"name": "Dana", "numbers": [{"number": "+442079460998"}]}
    api.call("put_tenants_tenant_contacts_key", TENANT, "mistake", body=contact)
    api.call("post_trash_id_restore", deleted_contact(api))
    api.call("post_tenants_tenant_trash_id_restore", TENANT, deleted_contact(api))
    api.call("delete_trash_id", deleted_contact(api))
    api.call("put_tenants_tenant_contacts_key", TENANT, "mistake", body=contact)
    purged = deleted_contact(api)
    api.call("delete_tenants_tenant_trash_id", TENANT, purged)
    api.call("post_trash_id_restore", purged, refused=404)
