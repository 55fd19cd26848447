"""Prints each new combination of protocol, source host, source port and DSCP among the IPv4 packets on loopback.

It prints `ready` first, and `xr` for each datagram with RTCP-XR. It runs in a test's own network namespace.
"""

import socket

ETH_P_IP = 0x0800
EXTENDED_REPORT = 207
VOIP_METRICS = b"\x07"
PROTOCOLS = {socket.IPPROTO_TCP: "tcp", socket.IPPROTO_UDP: "udp"}


def has_extended_report(rtcp: bytes) -> bool:
    while len(rtcp) >= 4 and rtcp[0] >> 6 == 2 and 200 <= rtcp[1] <= EXTENDED_REPORT:
        if rtcp[1] == EXTENDED_REPORT and rtcp[8:9] == VOIP_METRICS:
            return True
        rtcp = rtcp[4 * (int.from_bytes(rtcp[2:4], "big") + 1) :]
    return False


def main() -> None:
    capture = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_IP))
    capture.bind(("lo", ETH_P_IP))
    print("ready", flush=True)
    seen: set[str] = set()
    while True:
        packet = capture.recv(1500)
        payload = packet[(packet[0] & 0xF) * 4 :]
        port = int.from_bytes(payload[:2], "big")
        line = f"{PROTOCOLS.get(packet[9])} {socket.inet_ntoa(packet[12:16])} {port} {packet[1] >> 2}"
        if packet[9] == socket.IPPROTO_UDP and has_extended_report(payload[8:]):
            print("xr", flush=True)
        if line not in seen:
            seen.add(line)
            print(line, flush=True)


if __name__ == "__main__":
    main()
