"""The scenario for audio streams."""

from client import Api, eventually

TENANT = "acme"


def fork(api: Api) -> None:
    body = {"calls": "+442079460151", "to": {"number": "+442079460152"}, "by": "102"}
    before = {call["id"] for call in api.items("get_tenants_tenant_calls", TENANT)}
    api.call("put_tenants_tenant_appointments_id", TENANT, "to-stream", body=body)
    calls = eventually(
        "a call", lambda: {call["id"] for call in api.items("get_tenants_tenant_calls", TENANT)} - before
    )
    call = calls.pop()
    stream = api.call("post_tenants_tenant_calls_id_streams", TENANT, call, body={"url": "ws://127.0.0.1:9"})["id"]
    assert api.items("get_tenants_tenant_calls_id_streams", TENANT, call)[0]["id"] == stream
    api.call("delete_tenants_tenant_calls_id_streams_stream", TENANT, call, stream)
    hang_up = next(name for name, operation in api.operations.items() if operation["path"].startswith("/2010-04-01/"))
    api.call(hang_up, TENANT, f"{call}.json", body=b"Status=completed", refused=401)
    api.call("delete_calls_id", call)
