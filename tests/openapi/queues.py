"""Scenarios for the call centre."""

from client import Api
from resources import TENANT


def agents(api: Api) -> None:
    api.call("put_tenants_tenant_queues_queue_agents_extension", TENANT, "support", "104")
    api.call("put_tenants_tenant_agents_extension_queues_queue", TENANT, "104", "support", body={"logged_in": False})
    assert api.call("get_tenants_tenant_agents_extension_workplace", TENANT, "104")["agent"]["logged_in"] == []
    api.call("delete_tenants_tenant_queues_queue_agents_extension", TENANT, "support", "104")
    archived = api.items("get_tenants_tenant_queue_calls", TENANT)[0]["id"]
    api.call("put_tenants_tenant_queue_calls_id_outcome", TENANT, archived, body={"outcome": "Sale"}, refused=404)


def audience(api: Api) -> None:
    assert api.items("get_tenants_tenant_reports_queues", TENANT)[0]["offered"] > 500
    link = api.call("post_tenants_tenant_display_links", TENANT, body=api.example("DisplayLinkBody"))
    assert api.call("get_displays_tenant_secret", TENANT, link["url"].split("#")[1], client=api.client_with())["agents"]
    api.call("delete_tenants_tenant_display_links_id", TENANT, link["id"])
    api.call("put_tenants_tenant_report_mails_user", TENANT, "no@acme.example", body={"every": "week"}, refused=404)
    api.call("delete_tenants_tenant_report_mails_user", TENANT, "ben@acme.example")
