"""Scenarios for the cluster, and for the three operations whose responses do not end."""

import json

from client import Api, eventually
from resources import TENANT
from tandem_client.models import EventView


def event_streams(api: Api) -> None:
    """Special case: a generated function waits for the end of the body, so this one only builds the request."""
    for operation, path in [("get_events", []), ("get_tenants_tenant_events", [TENANT])]:
        with api.client.get_httpx_client().stream(**api.module(operation)._get_kwargs(*path)) as response:
            assert (response.status_code, response.headers["content-type"]) == (200, "text/event-stream")
            api.call(
                "put_tenants_tenant_extensions_key",
                TENANT,
                "110",
                body={"name": operation, "password": "plum-kettle-47"},
            )
            data = next(line for line in response.iter_lines() if line.startswith("data:"))
            EventView.from_dict(json.loads(data.removeprefix("data:")))
        api.called.add(operation)


def websocket(api: Api) -> None:
    """Special case: the generated client cannot speak WebSocket, so this one ends after the handshake."""
    headers = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
        "Sec-WebSocket-Protocol": "sip",
    }
    with api.client.get_httpx_client().stream(**api.module("get_sip")._get_kwargs(), headers=headers) as response:
        assert (response.status_code, response.headers["sec-websocket-protocol"]) == (101, "sip")
    api.called.add("get_sip")


def absent_targets(api: Api) -> None:
    """The demo has no dead node, banned host or blocked extension, so these operations must return a problem."""
    api.call("delete_cluster_nodes_node", "n9", refused=404)
    api.call("delete_bans_address", "198.51.100.7", refused=404)
    api.call("delete_tenants_tenant_blocks_extension", TENANT, "101", refused=404)


def alerts(api: Api) -> None:
    """A healthy demo has no alert to acknowledge, so that operation must return a problem."""
    unused = max((record["id"] for record in api.items("get_alerts_history")), default=0) + 1000
    api.call("post_alerts_history_id_acknowledge", unused, refused=404)

    body = {"kind": "node_down", "subject": "n2", "reason": "A new disk", "minutes": 60}
    silence = api.call("post_alerts_silences", body=body)
    assert [one["id"] for one in api.items("get_alerts_silences")] == [silence["id"]]
    api.call("delete_alerts_silences_id", silence["id"])
    assert api.items("get_alerts_silences") == []

    threshold = api.call("put_alerts_thresholds_kind", "calls_failing", body={"count": 8, "percent": 40})
    assert threshold == {"kind": "calls_failing", "count": 8, "percent": 40}
    assert threshold in api.items("get_alerts_thresholds")


def version(api: Api) -> None:
    assert api.call("post_cluster_version", body={"held": True})["held"]
    assert api.call("get_cluster_version")["held"]
    raised = api.call("post_cluster_version", body={"held": False})
    assert not raised["held"]
    assert {node["supported"] for node in raised["nodes"]} == {raised["active"]}


def survival(api: Api) -> None:
    """The demo has no lost node, so the release must return a problem."""
    assert api.call("post_cluster_survival", body={"enabled": True})["enabled"]
    eventually("allowances", lambda: all(node["allowances"] for node in api.call("get_cluster_survival")["nodes"]))
    assert {node["state"] for node in api.call("get_cluster_survival")["nodes"]} == {"standby"}
    api.call("post_cluster_survival_release", body={"node": "n3"}, refused=409)
    # Later scenarios spend the credit that the nodes hold.
    assert not api.call("post_cluster_survival", body={"enabled": False})["enabled"]
    eventually("their return", lambda: api.call("get_tenants_tenant_account", TENANT)["survival_reserved"] == "0.00")


def maintenance(api: Api) -> None:
    assert api.call("post_cluster_backup", body=api.example("Backup")).payload.read()
    api.call("post_cluster_salvage", body={"cdrs": []})
    api.call("post_cluster_salvage_files", body=b"a file that nothing refers to")
    assert not api.call("post_cluster_drill_end").get("restore"), "the demo is no restored copy"
    api.call("post_cluster_invite", body=api.example("Invitation", "node"))
    api.call("post_cluster_nodes_node_promote", "n3")
    api.call("post_cluster_nodes_node_drain", "n3", reason="kernel upgrade")
    api.call("post_cluster_nodes_node_undrain", "n3")
    api.call("post_cluster_key")
    api.call("post_cluster_time", body={})
    api.call("post_cluster_ca")
    api.call("post_cluster_nodes_node_lead", "n1")
    eventually("n1 to lead", lambda: api.call("get_cluster").get("leader") == "n1")
