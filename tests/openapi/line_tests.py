"""The scenarios for line tests and trunk tests."""

from client import Api
from resources import TENANT


def link(api: Api) -> None:
    """The client sends no media, so its sample must return a problem."""
    created = api.call("post_line_tests", body=api.example("LineTestBody"))
    secret, prospect = created["url"].rsplit("/", 1)[1], api.client_with()
    assert api.call("get_line_test_links_secret", secret, client=prospect)["name"] == created["name"]
    # The demo has no TURN server.
    relayed, direct = (api.example("LineSessionBody", "run", relayed=value) for value in (True, False))
    api.call("post_line_test_links_secret_sessions", secret, body=relayed, client=prospect, refused=422)
    session = api.call("post_line_test_links_secret_sessions", secret, body=direct, client=prospect)
    sample = api.example("LineSampleBody", "last", session=session["id"])
    api.call("post_line_test_links_secret_samples", secret, body=sample, client=prospect, refused=409)
    assert api.call("get_line_tests_id", created["id"])["runs"][0]["id"] == session["run"]
    assert api.items("get_line_tests")[0]["id"] == created["id"]
    api.call("delete_line_tests_id", created["id"])


def trunk(api: Api) -> None:
    name, did = api.items("get_trunks")[0]["name"], api.items("get_tenants_tenant_numbers", TENANT)[0]["number"]
    begun = api.call("post_trunks_key_tests", name, body={"did": did, "quick": True})
    assert [test["id"] for test in api.items("get_trunks_key_tests", name)] == [begun["id"]]
