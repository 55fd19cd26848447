"""The SIP messages that PJSIP has written to an Asterisk's log."""

import re
from dataclasses import dataclass

ENTRY = re.compile(rb"<--- (Received|Transmitting) SIP \w+ \(\d+ bytes\) \w+ (\w+):([\d.]+):\d+ --->\n")
HEAD = re.compile(rb"(?:\r\n)*((?:[^\r\n]+\r\n)+\r\n)")
LENGTH = re.compile(rb"^Content-Length: *(\d+)", re.MULTILINE)


@dataclass
class Message:
    is_sent: bool
    transport: str
    peer: str
    text: str

    def header(self, name):
        found = re.search(rf"^{name}: *(.*?)\r?$", self.text, re.MULTILINE | re.IGNORECASE)
        return found[1] if found else ""

    def __post_init__(self):
        self.call_id = self.header("Call-ID")
        self.number, _, self.method = self.header("CSeq").partition(" ")
        self.status = int(self.text.split()[1]) if self.text.startswith("SIP/2.0") else None


@dataclass
class Transaction:
    request: Message
    response: Message | None
    is_acknowledged: bool

    @property
    def status(self):
        return self.response and self.response.status


class SipLog:
    def __init__(self, path):
        self.path, self.offset, self.by_position = path, 0, {}

    def messages(self):
        """The newest entry is read again each time, because Asterisk may still have been writing it."""
        start = self.offset
        with self.path.open("rb") as file:
            file.seek(start)
            data = file.read()
        for entry in ENTRY.finditer(data):
            self.offset = start + entry.start()
            way = (entry[1] == b"Transmitting", entry[2].decode().lower(), entry[3].decode())
            for position, text in split(data, entry.end()):
                if start + position not in self.by_position:
                    self.by_position[start + position] = Message(*way, text)
        return list(self.by_position.values())


def split(data, position):
    """An entry has all the messages that one read from a connection has brought, so some appear twice."""
    while (head := HEAD.match(data, position)) and (length := LENGTH.search(head[1])):
        position = head.end() + int(length[1])
        if position <= len(data):
            yield head.start(1), data[head.start(1) : position].decode(errors="replace")


@dataclass
class Dialog:
    """One dialog, as that Asterisk has seen it."""

    log: SipLog
    call_id: str

    def messages(self):
        return [message for message in self.log.messages() if message.call_id == self.call_id]

    def transactions(self, *methods, sent=None):
        """Each request once, oldest first, with its final response. `sent` selects those of one side."""
        messages, requests = self.messages(), {}
        for message in messages:
            if not message.status and message.method in methods and sent in (None, message.is_sent):
                requests.setdefault((message.is_sent, message.number), message)
        return [transaction(request, messages) for request in requests.values()]

    def last_sdp(self, sent):
        return [message.text for message in self.messages() if message.is_sent == sent and "\nm=" in message.text][-1]


def transaction(request, messages):
    related = [message for message in messages if message.number == request.number]
    responses = (m for m in related if m.is_sent != request.is_sent and m.method == request.method and m.status)
    final = next((response for response in responses if response.status >= 200), None)
    return Transaction(request, final, any(m.method == "ACK" and m.is_sent == request.is_sent for m in related))
