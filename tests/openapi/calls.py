"""Scenarios for calls and their audio. The demo's simulated carriers answer the calls."""

import datetime

from client import Api, eventually
from resources import TENANT
from tandem_client.models import Problem, Taped


def call_handling(api: Api) -> None:
    api.call("put_tenants_tenant_reach_extension", TENANT, "104", body=api.example("Reach"))
    assert api.call("get_tenants_tenant_reach_extension", TENANT, "104")["do_not_disturb"]
    api.call("put_tenants_tenant_agents_extension", TENANT, "105", body=api.example("Attendance", state="paused"))
    rehearsal = api.example("RehearsalBody", "flow")
    api.call("post_tenants_tenant_flows_key_rehearsal", TENANT, "main-menu", body=rehearsal)


def conference(api: Api) -> None:
    body = {"calls": "+442079460150", "to": {"room": "board"}, "by": "101"}
    api.call("put_tenants_tenant_appointments_id", TENANT, "participant", body=body)
    present = eventually("a participant", lambda: api.call("get_tenants_tenant_rooms_key", TENANT, "board")["present"])
    call = present[0]["call"]
    api.call("put_tenants_tenant_rooms_room_present_call", TENANT, "board", call, body=api.example("Mute"))
    api.call("put_tenants_tenant_rooms_room_lock", TENANT, "board", body=api.example("Lock"))
    api.call("delete_tenants_tenant_calls_id", TENANT, call)


def live_call(api: Api) -> None:
    def is_bridged(call: str) -> bool:
        """The call's state does not show this, but only a bridged call accepts a recording request."""
        pause = api.module("put_tenants_tenant_calls_id_recording").sync
        return not isinstance(pause(TENANT, call, client=api.client, body=Taped(recording=False)), Problem)

    body = {"calls": "+442079460151", "to": {"number": "+442079460152"}, "by": "102"}
    api.call("put_tenants_tenant_appointments_id", TENANT, "click-to-call", body=body)
    call = eventually("the call", lambda: api.items("get_tenants_tenant_calls", TENANT))[0]["id"]
    eventually("both parties to answer", lambda: is_bridged(call))
    assert api.items("get_calls") and api.items("get_sip_trace", call=call)
    api.call("get_calls_id", call)
    api.call("get_tenants_tenant_calls_id", TENANT, call)
    api.call("put_tenants_tenant_calls_id_recording", TENANT, call, body=api.example("Taped"))
    api.call("delete_calls_id", call)


def call_control(api: Api) -> None:
    first, second = "+442079460153", "+442079460154"
    call = api.call("post_tenants_tenant_calls", TENANT, body={"from": first, "to": second, "by": "102"})["call"]

    def is_bridged() -> bool:
        return sum(leg["connected"] for leg in api.call("get_tenants_tenant_calls_id", TENANT, call)["legs"]) > 1

    def act(action: str, refused: int | None = None, **body: str) -> None:
        api.call(f"post_tenants_tenant_calls_id_{action}", TENANT, call, refused=refused, body={"party": first} | body)

    eventually("both parties to answer", is_bridged)
    for action in ("hold", "resume", "mute", "unmute", "stop"):
        act(action)
    act("play", prompt="please-hold")
    act("dtmf", digits="1#")
    # Neither party is an extension.
    act("handover", refused=422)
    act("transfer", refused=422, consultation=call)
    act("transfer", flow="main-menu")
    api.call("delete_tenants_tenant_calls_id", TENANT, call)


def scheduled_call(api: Api) -> None:
    tomorrow = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
    body = api.example("Appointment", "id", at=tomorrow.isoformat())
    api.call("put_tenants_tenant_appointments_id", TENANT, "wake-up", body=body)
    assert api.items("get_tenants_tenant_appointments", TENANT)
    api.call("get_tenants_tenant_appointments_id", TENANT, "wake-up")
    api.call("patch_tenants_tenant_appointments_id", TENANT, "wake-up", body={})
    api.call("delete_tenants_tenant_appointments_id", TENANT, "wake-up")


def prompts(api: Api) -> None:
    message = api.items("get_tenants_tenant_messages", TENANT)[0]["id"]
    wav = api.call("get_tenants_tenant_messages_id_sound", TENANT, message).payload.read()
    api.call("put_tenants_tenant_objects_name", TENANT, "our-menu", body=wav)
    api.call("put_tenants_tenant_objects_name_display_name", TENANT, "our-menu", body=api.example("DisplayNameBody"))
    assert api.items("get_tenants_tenant_objects", TENANT)
    assert api.call("get_tenants_tenant_objects_name", TENANT, "our-menu").payload.read(4) == b"RIFF"
    for music in ("our-menu", ""):
        assert api.call("put_tenants_tenant_hold_music", TENANT, body={"hold_music": music})["hold_music"] == music
    api.call("delete_tenants_tenant_objects_name", TENANT, "our-menu")
    greeting = (TENANT, "101", "away")
    api.call("put_tenants_tenant_greetings_mailbox_greeting", *greeting, body=wav)
    assert api.call("get_tenants_tenant_greetings_mailbox_greeting", *greeting).payload.read(4) == b"RIFF"
    api.call("put_tenants_tenant_greetings_mailbox", TENANT, "101", body={"away": False})
    assert api.call("get_tenants_tenant_greetings_mailbox", TENANT, "101")["greetings"][0]["kind"] == "away"
    api.call("delete_tenants_tenant_greetings_mailbox_greeting", *greeting)


def voicemail(api: Api) -> None:
    message = api.items("get_tenants_tenant_messages", TENANT)[0]["id"]
    api.call("put_tenants_tenant_messages_id", TENANT, message, body=api.example("Heard"))
    assert api.call("get_tenants_tenant_messages_id", TENANT, message)["heard"]
    copy = api.call("post_tenants_tenant_messages_id_forward", TENANT, message, body={"to": "109"})
    api.call("delete_tenants_tenant_messages_id", TENANT, copy["id"])
    api.call("post_tenants_tenant_messages_id_restore", TENANT, copy["id"])
    api.call("delete_tenants_tenant_messages_id", TENANT, message)


def recordings(api: Api) -> None:
    recording = min(api.items("get_tenants_tenant_recordings", TENANT), key=lambda item: item["start"])["id"]
    api.call("get_tenants_tenant_recordings_id", TENANT, recording)
    assert api.call("get_tenants_tenant_recordings_id_sound", TENANT, recording).payload.read(4) == b"RIFF"
    api.call("delete_tenants_tenant_recordings_id", TENANT, recording)
