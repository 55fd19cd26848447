"""Scenarios for webhooks and single sign-on. Their URLs lead to a closed port."""

from client import Api, eventually
from resources import TENANT

CLOSED = "http://127.0.0.1:9"
OWNERS = [("tenants_tenant_", (TENANT,)), ("", ())]


def webhooks(api: Api) -> None:
    for prefix, owner in OWNERS:
        webhook(api, f"{prefix}webhooks_key", (*owner, "example"))
        for action in ("retry", "dismiss"):
            body = api.example("SkippedDeliveriesBody")
            api.call(f"post_{prefix}skipped_deliveries_{action}", *owner, body=body, refused=404)


def webhook(api: Api, name: str, path: tuple[str, ...]) -> None:
    api.call(f"put_{name}", *path, body=api.example("Webhook", "name", url=CLOSED, events=["*"], paused=False))
    assert api.call(f"get_{name}", *path)["url"] == CLOSED
    assert api.call(f"post_{name}_test", *path)["state"] == "failed"
    secret = api.call(f"post_{name}_secret", *path, body=api.example("WebhookRotationBody"))
    assert api.call(f"get_{name}_secret", *path) == secret
    api.call(f"post_{name}_replay", *path, body={"since": "2020-01-01T00:00:00Z"})
    eventually("a failed try", lambda: api.call(f"get_{name}_status", *path)["next_try_at"])
    assert api.items(f"get_{name}_deliveries", *path)[0]["state"] == "retrying"
    api.call(f"post_{name}_retry", *path)
    api.call(f"post_{name}_skip", *path, body={"all": True})
    api.call(f"delete_{name}", *path)


def identity_providers(api: Api) -> None:
    body = api.example("IdentityProvider", "name default_role", issuer=CLOSED, disable_passwords=False)
    for prefix, owner in OWNERS:
        name, path = f"{prefix}identity_providers_key", (*owner, "entra")
        api.call(f"put_{name}", *path, body=body)
        assert api.call(f"get_{name}", *path)["issuer"] == CLOSED
        assert api.call(f"post_{name}_test", *path)["error"]
        assert api.items(f"get_{name}_links", *path) == []
        api.call(f"delete_{name}_links_email", *path, "ann@example.com", refused=404)
        assert api.call("get_session_sso", tenant=TENANT)["providers"]
        api.call("post_session_sso", body=api.example("SsoStartBody", "" if owner else "tenant"), refused=409)
        api.call(f"delete_{name}", *path)
    api.call("post_session_sso_callback", body=api.example("SsoCallbackBody"), refused=422)
