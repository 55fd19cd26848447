"""The scenario for the chat."""

import json

from client import Api
from resources import TENANT

CHAT = "tenants_tenant_chat"
CONVERSATION = "direct:101:102"


def conversation(api: Api) -> None:
    """An extension sends a message, and sees it in its event stream and its history."""
    token = api.call("post_tokens", body={"tenant": TENANT, "role": "user", "extension": "101"})
    ann = api.client_with(token["token"])
    stream = f"get_{CHAT}_events"
    with ann.get_httpx_client().stream(**api.module(stream)._get_kwargs(TENANT)) as response:
        assert (response.status_code, response.headers["content-type"]) == (200, "text/event-stream")
        body = api.example("ChatMessageBody")
        sent = api.call(f"post_{CHAT}_conversations_conversation_messages", TENANT, CONVERSATION, body=body, client=ann)
        data = next(line for line in response.iter_lines() if line.startswith("data:"))
        assert json.loads(data.removeprefix("data:"))["event"].startswith("chat.")
    api.called.add(stream)
    history = api.items(f"get_{CHAT}_conversations_conversation_history", TENANT, CONVERSATION, client=ann)
    assert history[0]["text"] == body["text"]
    read = {"number": sent["number"]}
    api.call(f"put_{CHAT}_conversations_conversation_read", TENANT, CONVERSATION, body=read, client=ann)
    assert api.items(f"get_{CHAT}_conversations", TENANT, client=ann)[0]["id"] == CONVERSATION
    api.call("delete_tokens_id", token["id"])
