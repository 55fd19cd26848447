"""The parties: Linphone, and a minimal PBX with one codec that sends given packets and keeps those that it gets."""

import asyncio
import re
import socket
import struct
import subprocess
import time
import uuid
import wave
from itertools import accumulate, count, pairwise

from checks import expect, until

NODE, DOMAIN, PASSWORD = ("127.0.0.1", 5060), "acme.example", "g729-Xk29d-secret"
PCMA, G729 = 8, 18
LINPHONE = """
[sip]
sip_port=5090
sip_tcp_port=0
use_ipv6=0
ipv6_migration_done=1
default_proxy=0
[sound]
echocancellation=0
[proxy_0]
reg_proxy=<sip:127.0.0.1>
reg_route=<sip:127.0.0.1;lr>
reg_identity=sip:101@{domain}
reg_sendregister=1
[auth_info_0]
username=101
passwd={password}
domain={domain}
"""


def udp(host, port=0):
    result = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    result.bind((host, port))
    result.setblocking(False)
    return result


def header(message, name):
    return re.search(rf"^{name}: *(.*?)\r", message, re.MULTILINE | re.IGNORECASE)[1]


class Stream:
    def __init__(self, host, codec, ptime):
        self.socket, self.codec, self.ptime = udp(host), codec, ptime
        self.peer, self.received, self.arrivals, self.sent = None, [], [], 0

    def sdp(self, message=""):
        host, port = self.socket.getsockname()
        if message:
            self.follow(message)
        return (
            f"v=0\r\no=- 1 1 IN IP4 {host}\r\ns=-\r\nc=IN IP4 {host}\r\nt=0 0\r\n"
            f"m=audio {port} RTP/AVP {self.codec}\r\na=ptime:{self.ptime}\r\n"
        )

    def follow(self, message):
        self.peer = re.search(r"c=IN IP4 (\S+)", message)[1], int(re.search(r"m=audio (\d+)", message)[1])

    def listen(self):
        asyncio.get_running_loop().add_reader(self.socket, self.receive)

    def receive(self):
        self.received.append(self.socket.recv(2000))
        self.arrivals.append(time.monotonic())

    def discard(self):
        """Returns the number of packets that were waiting."""
        for number in count():
            try:
                self.socket.recv(2000)
            except BlockingIOError:
                return number

    def send(self, frame, payload):
        self.socket.sendto(struct.pack("!BBHII", 0x80, self.codec, self.sent, frame * 80, 7) + payload, self.peer)
        self.sent += 1

    async def play(self, frames):
        """Sends frames of 10 ms. A SID ends its packet (RFC 3551 section 4.5.6)."""
        began, pending = time.monotonic(), []
        for index, frame in enumerate(frames, 1):
            pending += [frame] if frame else []
            if pending and (len(frame) < 10 or len(pending) * 10 == self.ptime):
                await asyncio.sleep(began + index / 100 - time.monotonic())
                self.send(index - len(pending), b"".join(pending))
                pending = []
        await asyncio.sleep(began + len(frames) / 100 + 0.2 - time.monotonic())

    def payloads(self):
        return [packet[12:] for packet in self.received]

    def timestamp_steps(self):
        stamps = [struct.unpack_from("!I", packet, 4)[0] for packet in self.received]
        return [(later - earlier) % 2**32 for earlier, later in pairwise(stamps)]

    def drift_ms(self):
        """The timestamps' gain on real time, between the least delayed packets of the first and the last second."""
        ticks = accumulate(self.timestamp_steps(), initial=0)
        leads = [tick / 8 - arrival * 1000 for tick, arrival in zip(ticks, self.arrivals)]
        return max(leads[-50:]) - max(leads[:50])


class Pbx:
    """Tandem knows it by its address. It answers each call that offers its codec, and refuses the others."""

    def __init__(self, host, number, codec):
        self.socket, self.host, self.number, self.codec = udp(host, 5070), host, number, codec
        self.ptime, self.streams, self.responses, self.answered = 20, {}, {}, []
        asyncio.get_running_loop().add_reader(self.socket, self.receive)

    def send(self, lines, body="", node=NODE):
        lines = [*lines, f"Contact: <sip:{self.number}@{self.host}:5070>", f"Content-Length: {len(body)}"]
        lines += ["Content-Type: application/sdp"] if body else []
        self.socket.sendto(("\r\n".join(lines) + "\r\n\r\n" + body).encode(), node)

    def receive(self):
        datagram, node = self.socket.recvfrom(9000)
        message = datagram.decode()
        if not message.strip() or message.startswith(("ACK", "SIP/2.0 1")):
            return
        call_id, status, body = header(message, "Call-ID"), "200 OK", ""
        if message.startswith("SIP/2.0"):
            self.responses[call_id] = message
            return
        if message.startswith("INVITE"):
            if str(self.codec) in re.search(r"RTP/AVP(.*)", message)[1].split():
                if call_id not in self.streams:
                    self.streams[call_id] = Stream(self.host, self.codec, self.ptime)
                    self.answered.append(self.streams[call_id])
                body = self.streams[call_id].sdp(message)
            else:
                status = "488 Not Acceptable Here"
        copied = [f"{name}: {header(message, name)}" for name in ("Via", "From", "Call-ID", "CSeq", "To")]
        copied[-1] += "" if "tag=" in copied[-1] else ";tag=1"
        self.send([f"SIP/2.0 {status}", *copied], body, node)

    def request(self, method, cseq, call_id, to, body=""):
        start = f"{method} {re.search('<(.*)>', to)[1]} SIP/2.0"
        via = f"Via: SIP/2.0/UDP {self.host}:5070;branch=z9hG4bK{uuid.uuid4().hex}"
        dialog = [f"From: <sip:{self.number}@{DOMAIN}>;tag=1", f"To: {to}", f"Call-ID: {call_id}"]
        self.send([start, via, "Max-Forwards: 70", *dialog, f"CSeq: {cseq} {method}"], body)

    async def invite(self, number):
        """Returns the final response."""
        call_id, stream = uuid.uuid4().hex, Stream(self.host, self.codec, self.ptime)
        self.streams[call_id] = stream
        self.request("INVITE", 1, call_id, f"<sip:{number}@{DOMAIN}>", stream.sdp())
        return await until(lambda: self.responses.get(call_id), "no response to the INVITE")

    async def call(self, number):
        response = await self.invite(number)
        call_id = header(response, "Call-ID")
        stream = self.streams[call_id]
        expect(response.startswith("SIP/2.0 200"), f"the call gets {response.splitlines()[0]}")
        self.request("ACK", 1, call_id, header(response, "To"))
        stream.follow(response)
        stream.hang_up = lambda: self.request("BYE", 2, call_id, header(response, "To"))
        return stream


def write_wav(path, samples):
    with wave.open(str(path), "wb") as file:
        file.setparams((1, 2, 8000, 0, "NONE", ""))
        file.writeframes(samples.tobytes())


class Linphone:
    """Extension 101, with only G.729. It says `speech` in each call."""

    def __init__(self, folder, speech):
        self.folder, config = folder, LINPHONE.format(domain=DOMAIN, password=PASSWORD)
        codecs = ["G729/8000/1", "opus/48000/2", "speex/16000/1", "speex/8000/1", "PCMU/8000/1", "PCMA/8000/1"]
        for index, (name, rate, channels) in enumerate(codec.split("/") for codec in codecs):
            config += f"[audio_codec_{index}]\nmime={name}\nrate={rate}\nchannels={channels}\nenabled={index == 0:d}\n"
        (folder / ".local/share/linphone").mkdir(parents=True)
        (folder / "linphonerc").write_text(config)
        write_wav(folder / "speech.wav", speech)
        with (folder / "log").open("w") as log:
            options = {"cwd": folder, "env": {"HOME": folder}, "stdout": log, "stderr": log, "text": True, "bufsize": 1}
            self.process = subprocess.Popen(["linphonec", "-c", "linphonerc"], stdin=subprocess.PIPE, **options)
        self.process.stdin.write("soundcard use files\nplay speech.wav\n")

    def stop(self):
        self.process.kill()
        self.process.wait()

    def count(self, text):
        return (self.folder / "log").read_text().count(text)

    async def call(self, number, during):
        """Returns the WAV file of what it has heard until `during()` has ended."""
        connected, ended = self.count(" connected."), self.count(" ended")
        self.process.stdin.write(f"record {number}.wav\ncall sip:{number}@{DOMAIN}\n")
        await until(lambda: self.count(" connected.") > connected, "Linphone has not connected")
        await during()
        self.process.stdin.write("terminate\n")
        await until(lambda: self.count(" ended") > ended, "Linphone has not hung up")
        return (self.folder / f"{number}.wav").read_bytes()
