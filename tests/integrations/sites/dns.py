"""A DNS server for the A and SRV records of one zone: dns.py ADDRESS ZONE"""

import socket
import struct
import sys

HEADER_BYTES = 12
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


def main(address: str, zone: str) -> None:
    records = [parse(line) for line in zone.splitlines()]
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind((address, 53))
        while True:
            query, client = server.recvfrom(512)
            question = query[HEADER_BYTES : query.index(0, HEADER_BYTES) + 5]
            answers = [answer for asked, answer in records if asked == question.lower()]
            header = query[:2] + struct.pack("!5H", FLAGS, 1, len(answers), 0, 0)
            server.sendto(header + question + b"".join(answers), client)


if __name__ == "__main__":
    main(*sys.argv[1:])
