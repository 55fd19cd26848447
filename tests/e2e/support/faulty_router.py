"""Runs a phone behind a router with one defect: faulty_router.py PUBLIC PRIVATE DEFECT FOLDER PROGRAM [ARGUMENT...]

Like wan_link.py, but this program is the NAT, so it can misbehave. A defect is a name in `Router`. FOLDER/reports
gets one byte for each RTCP report that the phone sends after the first five seconds of its media. A burst of reports,
as at a re-INVITE, counts once.
"""

import heapq
import itertools
import os
import random
import re
import select
import signal
import socket
import struct
import sys
import time
from pathlib import Path

from wan_link import CLONE_NEWNET, IP_AND_UDP_HEADERS, PR_SET_PDEATHSIG, UDP, Capture, libc, tun

SIP_PORT, DELAY_S, JITTER_S, G729 = 5060, 0.06, 0.06, 18
SOURCE, DESTINATION = (12, 20), (16, 22)


def is_rtcp(payload: bytes) -> bool:
    return len(payload) > 1 and payload[0] >> 6 == 2 and 192 <= payload[1] <= 223


def is_rtp(payload: bytes) -> bool:
    return len(payload) >= 12 and payload[0] >> 6 == 2 and not is_rtcp(payload)


def readdressed(packet: bytes, offsets: tuple[int, int], host: str, port: int, payload: bytes) -> bytes:
    """The datagram with another source or destination, and without a UDP checksum."""
    headers = bytearray(packet[:IP_AND_UDP_HEADERS])
    headers[offsets[0] : offsets[0] + 4] = socket.inet_aton(host)
    struct.pack_into("!H", headers, offsets[1], port)
    struct.pack_into("!H", headers, 2, IP_AND_UDP_HEADERS + len(payload))
    struct.pack_into("!HH", headers, 24, 8 + len(payload), 0)
    struct.pack_into("!H", headers, 10, 0)
    struct.pack_into("!H", headers, 10, 0xFFFF - sum(struct.unpack("!10H", headers[:20])) % 0xFFFF)
    return bytes(headers) + payload


def with_sdp(message: bytes, pattern: bytes, replacement: bytes) -> bytes:
    head, separator, body = message.partition(b"\r\n\r\n")
    body = re.sub(pattern, replacement, body)
    return re.sub(rb"(Content-Length: *)\d+", rb"\g<1>%d" % len(body), head) + separator + body


class Router:
    def __init__(self, public: str, private: str, defect: str, folder: Path) -> None:
        self.public, self.private, self.defect = public, private, defect
        self.reports = (folder / "reports").open("wb", buffering=0)
        self.bindings: dict[int, int] = {}
        self.first_media_s: float | None = None
        self.has_received_rtp, self.next_report_s = False, 5.0
        self.chance, self.count = random.Random(1), itertools.count()

    def media_age_s(self) -> float:
        self.first_media_s = self.first_media_s or time.monotonic()
        return time.monotonic() - self.first_media_s

    def bind(self, port: int, payload: bytes) -> int:
        """The public port. A new binding replaces the old one."""
        has_expired = self.defect == "rebinds" and is_rtp(payload) and self.media_age_s() > 5
        public = port if self.public == self.private else port + (30_000 if has_expired else 20_000)
        self.bindings[port] = public
        return public

    def delay_s(self, direction: str) -> float | None:
        """The delay of an RTP packet, or None if it is lost."""
        if self.defect == f"blocks-{direction}":
            return None
        if self.defect == f"loses-{direction}" and next(self.count) % 40 in (7, 31):
            return None
        if self.defect == f"jitters-{direction}":
            return DELAY_S + self.chance.uniform(-JITTER_S, JITTER_S)
        # The server cannot tell a delay that grows by 1 % from a phone whose clock is that slow.
        return DELAY_S + (self.media_age_s() / 100 if self.defect == f"drifts-{direction}" else 0)

    def rewritten(self, payload: bytes) -> bytes:
        if is_rtp(payload):
            wrong_type = payload[:1] + bytes([payload[1] & 0x80 | G729]) + payload[2:]
            return wrong_type if self.defect == "wrong-payload-type" else payload
        if self.defect == "alg" and not is_rtcp(payload):
            return with_sdp(payload, rb"c=IN IP4 \S+", f"c=IN IP4 {self.public}".encode())
        if self.defect == "wrong-key" and not is_rtcp(payload):
            return with_sdp(payload, rb"inline:.{8}", b"inline:AAAAAAAA")
        return payload

    def upstream(self, packet: bytes) -> tuple[float | None, bytes]:
        payload, (port,) = packet[IP_AND_UDP_HEADERS:], struct.unpack_from("!H", packet, SOURCE[1])
        if port != SIP_PORT and self.media_age_s() > self.next_report_s and is_rtcp(payload):
            self.next_report_s = self.media_age_s() + 3
            self.reports.write(b".")
        delay_s = self.delay_s("up") if is_rtp(payload) else DELAY_S
        # Some gateways send no media until they have received some.
        if self.defect == "waits-for-rtp" and port != SIP_PORT and not self.has_received_rtp:
            delay_s = None
        return delay_s, readdressed(packet, SOURCE, self.public, self.bind(port, payload), self.rewritten(payload))

    def downstream(self, packet: bytes) -> tuple[float | None, bytes]:
        payload, (public,) = packet[IP_AND_UDP_HEADERS:], struct.unpack_from("!H", packet, DESTINATION[1])
        own = next((port for port, bound in self.bindings.items() if bound == public), None)
        port = public if self.public == self.private else own
        # The ALG expects RTP at the port in the SDP, although the NAT has bound another.
        if port is None or (self.defect == "alg" and is_rtp(payload)):
            return None, packet
        self.has_received_rtp |= is_rtp(payload)
        delay_s = self.delay_s("down") if is_rtp(payload) else DELAY_S
        return delay_s, readdressed(packet, DESTINATION, self.private, port, payload)


def route(outside: int, inside: int, router: Router, capture: Capture) -> None:
    waiting: list[tuple[float, int, bytes]] = []
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        for device in select.select([outside, inside], [], [], timeout)[0]:
            packet = os.read(device, 65536)
            if packet[0] >> 4 != 4 or packet[9] != UDP:
                continue
            if device == inside:
                capture.add("sent", packet)
            delay_s, packet = router.upstream(packet) if device == inside else router.downstream(packet)
            if delay_s is not None:
                heapq.heappush(waiting, (time.monotonic() + delay_s, outside if device == inside else inside, packet))
        while waiting and waiting[0][0] <= time.monotonic():
            _, device, packet = heapq.heappop(waiting)
            os.write(device, packet)
            if device == inside:
                capture.add("received", packet)


def main(public: str, private: str, defect: str, folder: str, *program: str) -> None:
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    name = f"phone{public.rsplit('.', 1)[1]}"
    outside = tun(name, f"route add {public} dev {name}")
    if libc.unshare(CLONE_NEWNET) != 0:
        raise OSError("unshare failed")
    inside = tun("uplink", f"address add {private} dev uplink", "route add default dev uplink")
    if os.fork() == 0:
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        route(outside, inside, Router(public, private, defect, Path(folder)), Capture(Path(folder)))
    os.execvp(program[0], program)


if __name__ == "__main__":
    main(*sys.argv[1:])
