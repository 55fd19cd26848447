"""A SIP phone over UDP that does just enough to leave records in a node."""

import hashlib
import re
import socket
import struct
import time
import uuid

DOMAIN = "acme.example"


def header(message: str, name: str) -> str:
    found = re.search(rf"^{name}: *(.*?)\r$", message, re.MULTILINE | re.IGNORECASE)
    return found[1] if found else ""


def md5(*parts: str) -> str:
    return hashlib.md5(":".join(parts).encode()).hexdigest()


class Phone:
    """Has one dialog at a time."""

    def __init__(self, node: str, host: str, number: str, port: int = 0) -> None:
        self.node, self.host, self.number = (node, 5060), host, number
        self.sip, self.rtp = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
        self.sip.bind((host, port))
        self.sip.settimeout(10)
        self.rtp.bind((host, 0))
        self.address = f"{host}:{self.sip.getsockname()[1]}"
        self.cseq = 0
        self.user_agent = ""

    def sdp(self) -> str:
        lines = ["v=0", f"o=- 1 1 IN IP4 {self.host}", "s=-", f"c=IN IP4 {self.host}", "t=0 0"]
        return "\r\n".join([*lines, f"m=audio {self.rtp.getsockname()[1]} RTP/AVP 0", ""])

    def send(self, lines: list[str], body: str = "") -> None:
        lines = [*lines, f"Contact: <sip:{self.number}@{self.address}>", f"Content-Length: {len(body)}", "", body]
        self.sip.sendto("\r\n".join(lines).encode(), self.node)

    def request(self, method: str, headers: list[str], body: str = "") -> None:
        self.cseq += method != "ACK"
        via = f"Via: SIP/2.0/UDP {self.address};rport;branch=z9hG4bK{uuid.uuid4().hex}"
        dialog = [f"From: <sip:{self.number}@{DOMAIN}>;tag=a", f"To: {self.to}", f"Call-ID: {self.call_id}"]
        start = [f"{method} {self.uri} SIP/2.0", via, "Max-Forwards: 70", f"CSeq: {self.cseq} {method}"]
        agent = [f"User-Agent: {self.user_agent}"] if self.user_agent else []
        self.send(start + dialog + agent + headers, body)

    def final_response(self) -> str:
        while True:
            message = self.sip.recv(65535).decode()
            if not message.startswith("SIP/2.0"):
                self.respond(message)
            elif message[8] != "1" and header(message, "CSeq").startswith(f"{self.cseq} "):
                return message

    def respond(self, request: str, sdp: str = "") -> None:
        if not request.startswith("ACK"):
            copied = [f"{name}: {header(request, name)}" for name in ("Via", "From", "Call-ID", "CSeq")]
            to = header(request, "To")
            lines = ["SIP/2.0 200 OK", *copied, f"To: {to}" + ("" if "tag=" in to else ";tag=b")]
            self.send(lines + (["Content-Type: application/sdp"] if sdp else []), sdp)

    def begin(self, method: str, number: str, headers: list[str], body: str = "") -> None:
        """Sends an out-of-dialog request, and again with credentials."""
        self.uri = f"sip:{DOMAIN}" if method == "REGISTER" else f"sip:{number}@{DOMAIN}"
        self.to, self.call_id = f"<sip:{number}@{DOMAIN}>", uuid.uuid4().hex
        self.request(method, headers, body)
        challenge = self.final_response()
        nonce = re.findall(r'nonce="([^"]*)"', challenge)[-1]
        secret = md5(self.number, DOMAIN, f"secret-of-{self.number}")
        digest = md5(secret, nonce, "00000001", "c", "auth", md5(method, self.uri))
        credentials = (
            f'{"Proxy-" if challenge[8:11] == "407" else ""}Authorization: Digest username="{self.number}", '
            f'realm="{DOMAIN}", nonce="{nonce}", uri="{self.uri}", response="{digest}", algorithm=MD5, '
            'qop=auth, nc=00000001, cnonce="c"'
        )
        self.request(method, [*headers, credentials], body)

    def transact(self, method: str, number: str, headers: list[str], body: str = "") -> int:
        self.begin(method, number, headers, body)
        return int(self.final_response()[8:11])

    def call(self, number: str, callee: "Phone | None" = None) -> int:
        self.begin("INVITE", number, ["Content-Type: application/sdp"], self.sdp())
        if callee:
            while not (invite := callee.sip.recv(65535).decode()).startswith("INVITE"):
                callee.respond(invite)
            callee.respond(invite, callee.sdp())
        self.answer = self.final_response()
        if self.answer[8:11] == "200":
            self.to, self.uri = header(self.answer, "To"), header(self.answer, "Contact").split(">")[0].lstrip("<")
            self.request("ACK", [])
        return int(self.answer[8:11])

    def call_as_carrier(self, number: str) -> int:
        """Sends an INVITE without credentials, which the node must refuse."""
        self.uri = f"sip:{number}@{self.node[0]}"
        self.to, self.call_id = f"<{self.uri}>", uuid.uuid4().hex
        self.request("INVITE", ["Content-Type: application/sdp"], self.sdp())
        return int(self.final_response()[8:11])

    def press(self, keys: str) -> None:
        for key in keys:
            self.request("INFO", ["Content-Type: application/dtmf-relay"], f"Signal={key}\r\nDuration=100\r\n")
            self.final_response()

    def talk_and_hang_up(self, seconds: int) -> None:
        port = int(re.findall(r"m=audio (\d+)", self.answer)[0])
        for packet in range(seconds * 50):
            square_wave = (b"\x20" * 8 + b"\xa0" * 8) * 10
            self.rtp.sendto(struct.pack("!BBHII", 0x80, 0, packet, packet * 160, 1) + square_wave, (self.node[0], port))
            time.sleep(0.02)
        self.request("BYE", [])
        self.final_response()
