"""Scenarios for tokens, invitations and sessions."""

import base64
import hmac
import time

from client import Api
from resources import TENANT

PASSWORD = "a-long-one-please"


def tokens(api: Api) -> None:
    token = api.call("post_tokens", body=api.example("TokenBody", "user device once provisioning"))
    api.call("get_tenants_tenant_reach_extension", TENANT, "101", client=api.client_with(token["token"]))
    api.call("delete_tokens_id", token["id"])
    token = api.call("post_tenants_tenant_tokens", TENANT, body={"role": "tenant_admin"})
    api.call("delete_tenants_tenant_tokens_id", TENANT, token["id"])


def tenant_user(api: Api) -> None:
    """A user accepts an invitation, logs in, sets a second factor and changes the password."""
    email = "emma@acme.example"
    link = api.call("post_tenants_tenant_users_key_invitation", TENANT, email)["link"]
    user = api.client_with()
    api.call("post_session_password_reset_confirm", client=user, body=new_password(link))
    api.call("post_session", client=user, body={"email": email, "password": PASSWORD})
    secret = api.call("post_session_second_factor", client=user)["secret"]
    enrolment = {"secret": secret, "code": totp(secret), "password": PASSWORD, "recovery_codes": True}
    code = api.call("put_session_second_factor", client=user, body=enrolment)["codes"][0]
    api.call("post_session_recovery_codes", client=user, body={"present": code, "password": PASSWORD})
    api.call("put_session_language", client=user, body={"language": "en"})
    api.call("delete_tenants_tenant_users_key_second_factor", TENANT, email)
    api.call("post_session", client=user, body={"email": email, "password": PASSWORD})
    api.call("put_session_password", client=user, body=api.example("PasswordBody", present=PASSWORD))
    api.call("post_session_password_reset", client=api.client_with(), body={"email": email})


def provider_user(api: Api) -> None:
    email = "olivia@provider.example"
    link = api.call("post_users_key_invitation", email)["link"]
    user = api.client_with()
    api.call("post_session_password_reset_confirm", client=user, body=new_password(link))
    api.call("post_session", client=user, body={"email": email, "password": PASSWORD})
    assert api.call("get_session", client=user)["role"] == "operator"
    api.call("delete_session", client=user)
    api.call("delete_users_key_second_factor", email)


def new_password(link: str) -> dict[str, str]:
    return {"token": link.split("#reset=")[1], "password": PASSWORD}


def totp(secret: str) -> str:
    """Returns the current code of RFC 6238."""
    digest = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30).to_bytes(8), "sha1")
    offset = digest[-1] & 0x0F
    return f"{(int.from_bytes(digest[offset : offset + 4]) & 0x7FFFFFFF) % 1_000_000:06}"
