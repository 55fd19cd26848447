"""A speech server with the audio API of OpenAI, on loopback.

Usage: server.py FOLDER [MODELS]

With MODELS, a folder for converted models, it runs Whisper and Piper. Without, it needs only the standard library: it
speaks a text as a tone, and transcribes a tone as its frequency.

It writes its port to FOLDER/port, and each request to FOLDER/requests. While FOLDER has a file `hang`, it does not
answer, and with `garbage` it answers with HTML.
"""

import array
import email
import importlib
import io
import itertools
import json
import math
import sys
import time
import wave
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

API_KEY = "sk-test"
RATE = 24_000


class Tones:
    """The stand-in for the models."""

    def speak(self, text: str, wav: wave.Wave_write) -> None:
        """Writes two seconds at 1,700 Hz for a text with digits, and otherwise at 900 Hz."""
        hertz = 1_700 if any(character.isdigit() for character in text) else 900
        samples = (round(8_000 * math.sin(2 * math.pi * hertz * at / RATE)) for at in range(2 * RATE))
        wav.setparams((1, 2, RATE, 0, "NONE", ""))
        wav.writeframes(array.array("h", samples).tobytes())

    def transcribe(self, audio: bytes, _language: str | None) -> str:
        """Names the frequency of the loudest tenth of a second."""
        with wave.open(io.BytesIO(audio)) as wav:
            samples, step = array.array("h", wav.readframes(wav.getnframes())), wav.getframerate() // 10
        loudest = max((samples[at : at + step] for at in range(0, len(samples), step)), key=lambda s: sum(map(abs, s)))
        cycles = sum(before < 0 <= after for before, after in itertools.pairwise(loudest))
        return f" A tone of {round(cycles * 10, -2)} hertz."


class Handler(BaseHTTPRequestHandler):
    folder: Path
    engine: Any

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        fields, audio = (json.loads(body), b"") if self.path.endswith("/speech") else self.read_form(body)
        with (self.folder / "requests").open("a") as log:
            log.write(json.dumps({"path": self.path, **fields}) + "\n")
        while (self.folder / "hang").exists():
            time.sleep(0.05)
        if self.headers["Authorization"] != f"Bearer {API_KEY}":
            self.respond(401, "application/json", b'{"error": {"message": "Incorrect API key"}}')
        elif (self.folder / "garbage").exists():
            self.respond(200, "text/html", b"<h1>Under maintenance</h1>")
        elif self.path == "/v1/audio/speech" and fields["response_format"] == "wav":
            with wave.open(file := io.BytesIO(), "wb") as wav:
                self.engine.speak(fields["input"], wav)
            self.respond(200, "audio/wav", file.getvalue())
        elif self.path == "/v1/audio/transcriptions":
            text = self.engine.transcribe(audio, fields.get("language"))
            self.respond(200, "application/json", json.dumps({"text": text}).encode())
        else:
            self.respond(404, "application/json", b"{}")

    def read_form(self, body: bytes) -> tuple[dict[str, str], bytes]:
        """Returns the text fields and the file of a multipart body."""
        form: Any = email.message_from_bytes(f"Content-Type: {self.headers['Content-Type']}\r\n\r\n".encode() + body)
        parts = {
            part.get_param("name", header="content-disposition"): part.get_payload(decode=True)
            for part in form.get_payload()
        }
        audio = parts.pop("file")
        return {name: value.decode() for name, value in parts.items()}, audio

    def respond(self, status: int, media_type: str, body: bytes) -> None:
        try:
            self.send_response_only(status)
            self.send_header("Content-Type", media_type)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
        except ConnectionError:
            pass  # The client has given up, or has died.


def listen(folder: Path, engine: object) -> ThreadingHTTPServer:
    """Binds a free port."""
    Handler.folder, Handler.engine = folder, engine
    return ThreadingHTTPServer(("127.0.0.1", 0), Handler)


def main(folder: str, models: str = "") -> None:
    server = listen(Path(folder), importlib.import_module("models").Models(Path(models)) if models else Tones())
    (Path(folder) / "port").write_text(f"{server.server_port}\n")
    server.serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
