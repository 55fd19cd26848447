"""A phone for what PJSIP does not do: dialog subscriptions, replays and wrong passwords."""

import asyncio
import re
import uuid
from collections import defaultdict

from checks import until
from lab import PASSWORD
from phone import header, md5
from stage import Stage


def status(response: str) -> int:
    return int(response[8:11])


class ScriptedPhone(asyncio.DatagramProtocol):
    """Accepts each NOTIFY. It sends no `Supported` header, and does not retransmit."""

    def __init__(self, stage: Stage, number: str, address: str) -> None:
        self.number, self.domain, self.address = number, stage.domain, address
        self.log = stage.cleanup.enter_context((stage.folder / f"{number}.log").open("a", buffering=1))
        self.responses: dict[str, str] = {}
        self.notifications: dict[str, list[str]] = defaultdict(list)
        self.call_id, self.cseq = uuid.uuid4().hex, 0

    @classmethod
    async def open(cls, stage: Stage, number: str) -> "ScriptedPhone":
        phone = cls(stage, number, stage.address())
        loop = asyncio.get_running_loop()
        phone.socket, _ = await loop.create_datagram_endpoint(lambda: phone, (phone.address, 5060))
        stage.cleanup.callback(phone.socket.close)
        return phone

    def send(self, lines: list[str], peer: tuple[str, int]) -> None:
        message = "\r\n".join([*lines, "Content-Length: 0", "", ""])
        self.log.write(f"to {peer}\n{message}")
        self.socket.sendto(message.encode(), peer)

    def datagram_received(self, data: bytes, peer: tuple[str, int]) -> None:
        message = data.decode()
        self.log.write(f"from {peer}\n{message}\n")
        if not message.startswith("SIP/2.0"):
            self.notifications[header(message, "Call-ID")].append(message)
            copied = re.findall(r"^(?:Via|From|To|Call-ID|CSeq):[^\r]*", message, re.MULTILINE)
            self.send(["SIP/2.0 200 OK", *copied], peer)
        elif status(message) >= 200:
            self.responses[header(message, "CSeq")] = message

    def uri(self, number: str = "") -> str:
        return f"sip:{number}@{self.domain}" if number else f"sip:{self.domain}"

    def post(self, server: str, method: str, number: str, *headers: str) -> str:
        """Sends a request, and returns its CSeq."""
        self.cseq += 1
        lines = [
            f"{method} {self.uri(number)} SIP/2.0",
            f"Via: SIP/2.0/UDP {self.address}:5060;branch=z9hG4bK{uuid.uuid4().hex}",
            f"From: <{self.uri(self.number)}>;tag=1",
            f"To: <{self.uri(number or self.number)}>",
            f"Call-ID: {self.call_id}",
            f"CSeq: {self.cseq} {method}",
            f"Contact: <sip:{self.number}@{self.address}:5060>",
            "Max-Forwards: 70",
            "Expires: 600",
        ]
        self.send([*lines, *headers], (server, 5060))
        return f"{self.cseq} {method}"

    async def request(self, server: str, method: str, number: str, *headers: str) -> str:
        cseq = self.post(server, method, number, *headers)
        return await until(lambda: self.responses.get(cseq), f"{server} does not answer the {method} of {self.number}")

    async def register(self, server: str, *headers: str) -> str:
        return await self.request(server, "REGISTER", "", *headers)

    def credentials(
        self, challenge: str, method: str = "REGISTER", number: str = "", password: str = PASSWORD, qop: bool = True
    ) -> str:
        nonce, uri = ["", *re.findall(r'nonce="([^"]*)"', challenge)][-1], self.uri(number)
        protection = ["00000001", "c", "auth"] if qop else []
        digest = md5(md5(self.number, self.domain, password), nonce, *protection, md5(method, uri))
        fields = f'username="{self.number}", realm="{self.domain}", nonce="{nonce}", uri="{uri}", response="{digest}"'
        return f"Authorization: Digest {fields}, algorithm=MD5" + (', qop=auth, nc=00000001, cnonce="c"' * qop)

    async def watch(self, server: str, number: str) -> int:
        """Subscribes to the dialogs of an extension."""
        self.call_id = uuid.uuid4().hex
        request = (server, "SUBSCRIBE", number, "Event: dialog", "Accept: application/dialog-info+xml")
        challenge = await self.request(*request)
        return status(await self.request(*request, self.credentials(challenge, "SUBSCRIBE", number)))

    def busy_states(self) -> list[bool]:
        """Whether the last NOTIFY of each subscription shows a call."""
        return ["<state>confirmed" in messages[-1] for messages in self.notifications.values()]
