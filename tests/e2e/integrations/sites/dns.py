"""A DNS server for A and SRV records: dns.py ADDRESS COMMAND...

The command prints the zone. The server runs it every 10 s, as a provider's timer would.
"""

import select
import socket
import struct
import subprocess
import sys
import time

HEADER_BYTES = 12
REFRESH_S = 10
TYPES = {"A": 1, "SRV": 33}
# An authoritative response with recursion available.
FLAGS = 0x8580
# A pointer to the name in the question.
ASKED_NAME = b"\xc0\x0c"


def encode(name: str) -> bytes:
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))


def parse(line: str) -> tuple[bytes, bytes]:
    """Returns the question that a line of the zone answers, and the answer."""
    name, ttl, _, kind, *values = line.split()
    data = socket.inet_aton(values[0]) if kind == "A" else struct.pack("!3H", *map(int, values[:3])) + encode(values[3])
    kind_and_class = struct.pack("!2H", TYPES[kind], 1)
    return encode(name) + kind_and_class, ASKED_NAME + kind_and_class + struct.pack("!IH", int(ttl), len(data)) + data


def serve(server: socket.socket, zone: str, until: float) -> None:
    records = [parse(line) for line in zone.splitlines()]
    while select.select([server], [], [], max(0, until - time.monotonic()))[0]:
        query, client = server.recvfrom(512)
        question = query[HEADER_BYTES : query.index(0, HEADER_BYTES) + 5]
        answers = [answer for asked, answer in records if asked == question.lower()]
        header = query[:2] + struct.pack("!5H", FLAGS, 1, len(answers), 0, 0)
        server.sendto(header + question + b"".join(answers), client)


def main(address: str, *command: str) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind((address, 53))
        while True:
            serve(server, subprocess.check_output(command, text=True), time.monotonic() + REFRESH_S)


if __name__ == "__main__":
    main(*sys.argv[1:])
