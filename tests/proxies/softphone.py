"""A PJSIP phone on a machine of its own, which plays a tone and answers each call."""

import cmath
import math
import re
import wave
from array import array
from pathlib import Path

from checks import until
from lab import PASSWORD
from network import Machine
from stage import TARGET, Stage, stop

RATE = 8000


def write_tone(path: Path, hertz: int) -> None:
    with wave.open(str(path), "wb") as file:
        file.setparams((1, 2, RATE, 0, "NONE", ""))
        file.writeframes(array("h", (int(8000 * math.sin(math.tau * hertz * n / RATE)) for n in range(RATE))))


def has_tone(audio: bytes, hertz: int) -> bool:
    """Judges each 20 ms by itself, because a jitter buffer shifts the phase."""

    def is_tone(frame: array) -> bool:
        level = abs(sum(sample * cmath.exp(-1j * math.tau * hertz * n / RATE) for n, sample in enumerate(frame)))
        return 2 * level**2 / len(frame) > 0.8 * sum(sample**2 for sample in frame) > 1e6

    return sum(is_tone(array("h", audio[start : start + 320])) for start in range(0, len(audio) - 319, 320)) >= 20


class Softphone:
    def __init__(self, stage: Stage, number: str, hertz: int, server: str, machine: Machine) -> None:
        self.number, self.hertz, self.machine, self.domain = number, hertz, machine, stage.domain
        self.folder = stage.folder / f"{number}-{machine.name}"
        self.folder.mkdir()
        write_tone(self.folder / "tone.wav", hertz)
        program = ["stdbuf", "-oL", TARGET / "python/bin/python", "-B", Path(__file__).with_name("pjsua_watcher.py")]
        arguments = [machine.address, server, f"{number}@{self.domain}", PASSWORD, self.folder, "auto-answer"]
        self.process = stage.start(f"{self.folder.name}/log", *program, *arguments, on=machine)

    def stop(self) -> None:
        stop(self.process)

    def send(self, command: str, number: str = "") -> None:
        print(command, f"sip:{number}@{self.domain}" if number else "", file=self.process.stdin)

    def log(self) -> str:
        return (self.folder / "log").read_text(errors="replace")

    def state(self, subject: str) -> str:
        return ["", *re.findall(rf"^event: {subject} (.*)", self.log(), re.MULTILINE)][-1]

    async def reaches(self, subject: str, state: str) -> None:
        await until(lambda: self.state(subject).startswith(state), f"{self.number} lacks `{subject} {state}`")

    async def hears(self, hertz: int) -> None:
        """Waits for half a second of new audio with this tone."""
        file = self.folder / "heard.wav"
        known = file.stat().st_size + 2 * 4096

        def is_heard() -> bool:
            return has_tone(file.read_bytes()[known:][-RATE:], hertz)

        await until(is_heard, f"{self.number} does not hear {hertz} Hz")
