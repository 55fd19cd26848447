"""G.729 between a demo cluster and other implementations. `run` starts this in a network of its own."""

import asyncio
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from array import array
from pathlib import Path

import process
from audio import decode, decode_annex_b, ffmpeg, g729_frames, level, likeness
from checks import Report, expect, together, until
from parties import DOMAIN, G729, NODE, PASSWORD, PCMA, Linphone, Pbx, write_wav

PROMPTS = Path(__file__).parents[2] / "crates/prompts/en"
# Four seconds of two different texts: that of the G.729 party, and that of the other one.
NEAR, FAR = (decode((PROMPTS / f"{name}.wav").read_bytes(), "wav")[:32000] for name in ("greeting-menu", "colleague"))
SECOND = array("h", [0] * 8000)
COST_S = 15
# The least likeness behind a jitter buffer, which shifts the audio within a second when it adapts.
BUFFERED = 0.8
ACME = "v1/tenants/acme"
TENANT = {
    "name": "acme",
    "domain": DOMAIN,
    "recording": {"at_once": 10},
    "extensions": [
        {"number": "101", "password": PASSWORD, "record": "always"},
        {"number": "729", "password": PASSWORD, "pbx": {"address": "127.0.9.1:5070"}},
        {"number": "730", "password": PASSWORD, "pbx": {"address": "127.0.9.3:5070"}},
        {"number": "711", "password": PASSWORD, "pbx": {"address": "127.0.9.2:5070"}},
    ],
}
MENU = {"menu": {"prompt": "far", "timeout": "5s"}, "then": {"1": "box"}}
FLOWS = {
    "name": "acme",
    "numbers": [{"number": "600", "to": {"flow": "ivr"}}, {"number": "601", "to": {"room": "board"}}],
    "rooms": [{"name": "board"}],
    "flows": [{"name": "ivr", "start": "menu", "steps": {"menu": MENU, "box": {"voicemail": {"of": "101"}}}}],
}


def alaw_frames(samples):
    octets = ffmpeg(samples.tobytes(), "s16le", "alaw")
    return [octets[at : at + 80] for at in range(0, len(octets), 80)]


def expect_speech(heard, spoken, who, least=0.9):
    score = likeness(heard, spoken)
    expect(score > least, f"{who} has a likeness of {score:.2f} with what was said")


def expect_packets(stream, ptime):
    sizes, steps = {len(payload) for payload in stream.payloads()}, stream.timestamp_steps()
    expect(sizes == {ptime}, f"Tandem sends packets of {sizes} octets")
    expect(steps.count(ptime * 8) >= len(steps) - 2, f"Tandem's timestamps advance by {set(steps)}")


class Scene:
    def __init__(self, program, root):
        self.program, self.root, self.report = program, root, Report()
        self.other_g729 = Pbx("127.0.9.3", "730", G729)
        self.g729, self.g711 = Pbx("127.0.9.1", "729", G729), Pbx("127.0.9.2", "711", PCMA)

    async def start(self, name, environment=None):
        self.report.scenario, self.folder = name, self.root / name.replace(" ", "-")
        self.folder.mkdir()
        file, screen = self.folder / "apply.json", self.folder / "screen"
        file.write_text(json.dumps({"tenants": [TENANT]}))
        self.demo = process.start([self.program, "demo", "--dir", self.folder, "--file", file], screen, environment)
        await until(lambda: "\nready" in screen.read_text(), "no cluster", 100)
        self.token = json.loads((self.folder / "credentials.json").read_text())["admin_token"]
        write_wav(self.folder / "far.wav", SECOND + FAR + SECOND)
        self.request(f"{ACME}/objects/far", (self.folder / "far.wav").read_bytes())
        file.write_text(json.dumps({"tenants": [FLOWS]}))
        applied = self.command("apply", "--file", file)
        expect(applied.returncode == 0, applied.stderr)

    def stop(self):
        self.demo.terminate()
        self.demo.wait()

    def command(self, *arguments):
        command = [self.program, *arguments, "--api", "http://127.0.0.1:8080"]
        return subprocess.run(command, env={"TANDEM_TOKEN": self.token}, capture_output=True, text=True, check=False)

    def n1_pid(self):
        return int((self.folder / "n1/tandem.pid").read_text())

    def request(self, path, data=None):
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/octet-stream"}
        request = urllib.request.Request(f"http://127.0.0.1:8080/{path}", data, headers, method=data and "PUT")
        with urllib.request.urlopen(request, timeout=10) as response:
            return response.read()

    async def stored(self, kind):
        rows = await until(lambda: json.loads(self.request(f"{ACME}/{kind}"))["items"], f"no {kind}")
        return self.request(f"{ACME}/{kind}/{rows[0]['id']}/sound")

    async def talk(self, caller, callee, frames):
        """Returns the streams of the G.729 party, which sends `frames`, and of the other one."""
        out = await caller.call(callee.number)
        near, far = (out, callee.answered[-1]) if caller is self.g729 else (callee.answered[-1], out)
        near.listen()
        far.listen()
        await together([near.play(frames), far.play(alaw_frames(SECOND[:4000] + FAR + SECOND[:4000]))])
        out.hang_up()
        return near, far

    async def packets(self, ptime, caller, callee):
        self.g729.ptime, frames = ptime, g729_frames(SECOND[:4000] + NEAR + SECOND[:4000])
        near, far = await self.talk(caller, callee, frames)
        heard, by_ffmpeg = decode(b"".join(far.payloads()), "alaw"), decode(b"".join(frames), "g729")
        expect_speech(heard, by_ffmpeg[4000:36000], "what the G.711 party gets")
        expect(abs(level(heard) - level(by_ffmpeg)) < 2, f"{level(heard):.1f} dBov for {level(by_ffmpeg):.1f}")
        expect_speech(decode(b"".join(near.payloads()), "g729"), FAR, "what the G.729 party gets")
        expect_packets(near, max(ptime, 20))

    async def prompt(self, ptime):
        self.g729.ptime = ptime
        stream = await self.g729.call("600")
        stream.listen()
        await stream.play(g729_frames(SECOND * 6))
        stream.hang_up()
        expect_speech(decode(b"".join(stream.payloads()), "g729"), FAR, "the prompt")
        expect_packets(stream, max(ptime, 20))

    async def annex_b(self, ptime):
        noise = random.Random(1)
        spoken = NEAR[:16000] + SECOND * 4 + NEAR[16000:] + SECOND
        frames = g729_frames(array("h", (sample + round(noise.gauss(0, 60)) for sample in spoken)), True)
        expect(frames.count(b"") > 200, "bcg729 has made no pause")
        self.g729.ptime = ptime
        _, far = await self.talk(self.g729, self.g711, frames)
        heard, by_bcg729 = decode(b"".join(far.payloads()), "alaw"), decode_annex_b(frames)
        expect(len(heard) > len(spoken) - 3200, f"{len(heard)} samples arrive for {len(spoken)}")
        by_ffmpeg = decode(b"".join(frame for frame in frames if len(frame) == 10), "g729")
        expect_speech(heard, by_ffmpeg[:8000], "the speech before the pause")
        expect_speech(heard, by_bcg729[48000:64000], "the speech after the pause")
        own, theirs = level(heard[32000:44000]), level(by_bcg729[32000:44000])
        expect(abs(own - theirs) < 6, f"the comfort noise has {own:.1f} dBov, and that of bcg729 {theirs:.1f}")
        expect(far.drift_ms() < 100, f"the pauses have put Tandem's RTP clock {far.drift_ms():.0f} ms ahead")

    async def linphone_leaves_a_message(self, phone):
        async def during():
            await asyncio.sleep(5.5)
            phone.process.stdin.write("1\n")
            await asyncio.sleep(14)

        expect_speech(decode(await phone.call("600", during), "wav"), FAR, "the prompt", BUFFERED)
        expect_speech(decode(await self.stored("messages"), "wav"), NEAR, "the message")

    async def linphone_talks(self, phone, callee):
        encode, source = (g729_frames, "g729") if callee.codec == G729 else (alaw_frames, "alaw")

        async def during():
            callee.answered[-1].listen()
            await callee.answered[-1].play(encode(SECOND + FAR + SECOND * 4))

        expect_speech(decode(await phone.call(callee.number, during), "wav"), FAR, "what Linphone hears", BUFFERED)
        expect_speech(decode(b"".join(callee.answered[-1].payloads()), source), NEAR, "what the callee gets")
        recording = await self.stored("recordings")
        for channel, spoken in enumerate([NEAR, FAR]):
            expect_speech(decode(recording, "wav", "-af", f"pan=mono|c0=c{channel}"), spoken, f"channel {channel}")

    async def encoder_fails(self):
        async def kill():
            await asyncio.sleep(0.3)
            expect(encoders(), "no encoder runs")
            for pid in encoders():
                os.kill(pid, 9)

        self.g729.ptime = 20
        (near, _), _ = await together([self.talk(self.g729, self.g711, g729_frames(SECOND * 5)), kill()])
        expect_speech(decode(b"".join(near.payloads()), "g729"), FAR[8000:], "what the G.729 party gets")

    async def conference(self):
        self.g729.ptime = 20
        near, far = await self.g729.call("601"), await self.g711.call("601")
        await self.expect_conversation(near, far, BUFFERED)
        near.hang_up()
        far.hang_up()

    async def expect_conversation(self, near, far, least=0.9):
        near.listen()
        far.listen()
        lead, tail = SECOND * 2, SECOND[:4000]
        await together([near.play(g729_frames(lead + NEAR + tail)), far.play(alaw_frames(lead + FAR + tail))])
        expect_speech(decode(b"".join(near.payloads()), "g729"), FAR, "what the G.729 party gets", least)
        expect_speech(decode(b"".join(far.payloads()), "alaw"), NEAR, "what the G.711 party gets", least)

    async def takeover(self):
        self.g729.ptime = 20
        near, far = await self.g729.call("711"), self.g711.answered[-1]
        await until(lambda: b'"connected"' in self.request(f"{ACME}/calls"), "the answer is not committed")
        os.kill(self.n1_pid(), 9)
        await until(lambda: NODE[0] not in (near.peer[0], far.peer[0]), "no other node has sent its re-INVITEs")
        await self.expect_conversation(near, far)

    async def relayed(self):
        self.g729.ptime, frames = 20, g729_frames(NEAR)
        near, far = await self.g729.call("730"), self.other_g729.answered[-1]
        far.listen()
        await near.play(frames)
        near.hang_up()
        expect(b"".join(frames[50:]) in b"".join(far.payloads()), "the frames arrive changed")

    async def refused(self, number):
        status = (await self.g729.invite(number)).splitlines()[0]
        expect(status.startswith("SIP/2.0 488"), f"the call gets {status}")

    async def doctor_says(self, text):
        await until(lambda: text in self.command("doctor").stdout, f"doctor has not said {text!r}")

    async def linphone(self):
        phone = Linphone(self.folder / "linphone", (SECOND[:4000] + NEAR) * 6)
        await until(lambda: b'"101"' in self.request(f"{ACME}/registrations"), "Linphone has not registered")
        return phone

    async def check(self, name, step):
        with self.report.check(name):
            await step

    async def check_without_encoder(self):
        await self.start("without tandem-g729", {"PATH": str(self.root)})
        await self.check("doctor says so", self.doctor_says("only relayed"))
        await self.check("it calls G.729, which is relayed", self.relayed())
        await self.check("its call to G.711 is refused", self.refused("711"))
        await self.check("its call to an IVR is refused", self.refused("600"))
        phone = await self.linphone()
        await self.check("Linphone talks to G.729, and is recorded", self.linphone_talks(phone, self.other_g729))
        phone.stop()
        self.stop()

    async def check_with_encoder(self):
        await self.start("with tandem-g729")
        await self.check("doctor says so", self.doctor_says("transcoded by tandem-g729"))
        await self.check("it calls G.729, which is relayed", self.relayed())
        for ptime in 10, 20, 30, 40, 60:
            await self.check(f"it calls G.711 with {ptime} ms", self.packets(ptime, self.g729, self.g711))
        await self.check("G.711 calls it with 30 ms", self.packets(30, self.g711, self.g729))
        await self.check("it hears a prompt with 60 ms", self.prompt(60))
        for ptime in 20, 60:
            await self.check(f"Annex B with {ptime} ms", self.annex_b(ptime))
        await self.check("a call outlasts its encoder's process", self.encoder_fails())
        await self.check("it is in a conference with G.711", self.conference())
        phone = await self.linphone()
        await self.check("Linphone talks to G.711, and is recorded", self.linphone_talks(phone, self.g711))
        await self.check("Linphone uses an IVR, and leaves a message", self.linphone_leaves_a_message(phone))
        await self.check("a call outlasts its node", self.takeover())

    async def cost(self, calls=100):
        """All calls are on n1. Audio to the G.729 party is encoded, and audio from it is decoded."""
        await self.start("cost")
        pairs = [(await self.g729.call("711"), self.g711.answered[-1]) for _ in range(int(calls))]
        back = [(far, near) for near, far in pairs]
        for name, ways in ("encoding", back), ("decoding", pairs), ("both", pairs + back):
            await send_speech(ways, 2)
            before, began = [cpu_s([self.n1_pid()]), cpu_s(encoders())], time.monotonic()
            share = await send_speech(ways, COST_S)
            late_s = time.monotonic() - began - COST_S
            node, encoder = ((cpu_s(pids) - was) / COST_S for pids, was in zip([[self.n1_pid()], encoders()], before))
            print(f"{name}: {node:.2f} cores in the node, {encoder:.2f} in tandem-g729; {share:.1%} of the audio")
            with self.report.guard(name):
                expect(share > 0.99 and late_s < 0.5, "the machine is overloaded, so the figures are too low")


async def send_speech(ways, seconds):
    """Sends speech from the first stream of each pair, and returns the share of the packets that the second gets."""
    frames, arrived = {G729: g729_frames(NEAR), PCMA: alaw_frames(FAR)}, 0
    for _, receiver in ways:
        receiver.discard()
    began = time.monotonic()
    for tick in range(seconds * 50):
        for index, (sender, _) in enumerate(ways):
            at = (tick + index) * 2 % 400
            sender.send(sender.sent * 2, b"".join(frames[sender.codec][at : at + 2]))
        arrived += sum(receiver.discard() for _, receiver in ways[tick % 25 :: 25])
        await asyncio.sleep(began + (tick + 1) / 50 - time.monotonic())
    return (arrived + sum(receiver.discard() for _, receiver in ways)) / (len(ways) * seconds * 50)


def encoders():
    """/proc has only the test's own processes."""
    return [int(file.parent.name) for file in Path("/proc").glob("[0-9]*/comm") if file.read_text() == "tandem-g729\n"]


def cpu_s(pids):
    stats = [Path(f"/proc/{pid}/stat").read_text().split() for pid in pids]
    return sum(int(stat[13]) + int(stat[14]) for stat in stats) / os.sysconf("SC_CLK_TCK")


async def main(program, *options):
    scene = Scene(Path(program).resolve(), Path(tempfile.mkdtemp(prefix="tandem-g729-")))
    if "--cost" in options:
        await scene.cost(*options[1:])
    else:
        await scene.check_without_encoder()
        await scene.check_with_encoder()
    if scene.report.failed:
        sys.exit(f"the logs are in {scene.root}")
    shutil.rmtree(scene.root, ignore_errors=True)


# Linphone registers only if it has a default route.
NETWORK = "link set lo up\naddress add 198.51.100.1/24 dev lo\nroute add default dev lo src 198.51.100.1\n"
subprocess.run(["ip", "-batch", "-"], input=NETWORK, text=True, check=True)
asyncio.run(main(*sys.argv[1:]))
