"""The scenarios for speech and prompt sets."""

import io
import runpy
import tempfile
import threading
import zipfile
from pathlib import Path

from client import Api, eventually
from resources import TENANT

SERVER = Path(__file__).parents[1] / "e2e/integrations/speech_server/server.py"


def speech(api: Api) -> None:
    """Uses a stand-in speech server on loopback."""
    module = runpy.run_path(str(SERVER))
    with tempfile.TemporaryDirectory() as folder, module["listen"](Path(folder), module["Tones"]()) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/v1"
        service = api.example("SpeechService", "name api_key", url=url, api_key=module["API_KEY"])
        api.call("put_speech_services_key", "local", body=service)
        api.call("get_speech_services_key", "local")
        assert api.call("post_speech_services_key_test", "local")["errors"] == []
        api.call("put_tenants_tenant_speech", TENANT, body={"speech": {"service": "local"}})
        text = api.example("SpokenText")
        assert api.call("post_tenants_tenant_speech_preview", TENANT, body=text).payload.read(4) == b"RIFF"
        assert api.call("put_tenants_tenant_objects_name_text", TENANT, "spoken", body=text)["text"] == text["text"]
        api.call("delete_tenants_tenant_objects_name", TENANT, "spoken")
        transcribe(api, "tenants_tenant_messages")
        transcribe(api, "tenants_tenant_recordings")
        api.call("put_tenants_tenant_speech", TENANT, body={"speech": {}})
        api.call("delete_speech_services_key", "local")
        server.shutdown()


def transcribe(api: Api, items: str) -> None:
    item = api.items(f"get_{items}", TENANT)[0]["id"]
    api.call(f"post_{items}_id_transcript", TENANT, item)
    eventually("the transcript", lambda: api.call(f"get_{items}_id", TENANT, item)["transcript"]["status"] == "done")
    assert "tone" in api.call(f"get_{items}_id_transcript", TENANT, item)["text"]


def prompt_sets(api: Api) -> None:
    wav = api.call("get_prompt_sets_language_prompt", "es", "goodbye").payload.read()
    with zipfile.ZipFile(file := io.BytesIO(), "w") as archive:
        archive.writestr("italian/goodbye.wav", wav)
    assert api.call("put_prompt_sets_language", "it", body=file.getvalue())["stored"] == ["goodbye"]
    api.call("put_prompt_sets_language_prompt", "it", "welcome", body=wav)
    assert api.call("get_prompt_sets_language", "it")["prompts"][0]["source"] == "uploaded"
    api.call("delete_prompt_sets_language_prompt", "it", "welcome")
    api.call("delete_prompt_sets_language", "it")
