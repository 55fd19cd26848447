"""Runs a phone behind a WAN link: wan_link.py PUBLIC PRIVATE DELAY_MS LOSS_PERCENT FOLDER PROGRAM [ARGUMENT...]

The program gets a network namespace of its own, with the address PRIVATE. Two TUN devices and a delay line join it to
the caller's namespace, because netem is not in every kernel. If PUBLIC differs from PRIVATE, a symmetric NAT stands in
between. Delay and loss apply to each direction.

FOLDER/sip.log gets the SIP datagrams as the phone sends and receives them, and FOLDER/link.wav the PCMA audio that
reaches its RTP port. FOLDER/audible.log gets the arrival time of each such packet that is not silence.
"""

import collections
import ctypes
import fcntl
import os
import random
import select
import signal
import struct
import subprocess
import sys
import time
import wave
from pathlib import Path

TUNSETIFF, IFF_TUN, IFF_NO_PI, CLONE_NEWNET, PR_SET_PDEATHSIG = 0x400454CA, 0x1, 0x1000, 0x40000000, 1
IP_AND_UDP_HEADERS, RTP_HEADER, UDP, PCMA = 28, 12, 17, 8
# A tone has more different samples than this in each packet.
SILENCE_VALUES_MAX = 4
libc = ctypes.CDLL(None, use_errno=True)


def tun(name, *settings):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN | IFF_NO_PI))
    # The nodes have loopback addresses.
    Path(f"/proc/sys/net/ipv4/conf/{name}/route_localnet").write_text("1")
    # The capture does not reassemble fragments.
    for setting in (f"link set {name} mtu 9000 up", *settings):
        subprocess.run(["ip", *setting.split()], check=True)
    return device


def enable_nat(public):
    chain = f"type nat hook postrouting priority srcnat; oifname uplink snat to {public} fully-random;"
    subprocess.run(["nft", f"table ip nat {{ chain out {{ {chain} }}; }}"], check=True)


def from_a_law(byte):
    byte ^= 0x55
    segment, step = byte >> 4 & 7, (byte & 15) * 16 + 8
    size = (step + 256) << (segment - 1) if segment else step
    return size if byte & 0x80 else -size


class Capture:
    def __init__(self, folder):
        self.sip = (folder / "sip.log").open("wb", buffering=0)
        self.audible = (folder / "audible.log").open("wb", buffering=0)
        self.audio = wave.Wave_write((folder / "link.wav").open("wb", buffering=0))
        self.audio.setparams((1, 2, 8000, 0, "NONE", ""))
        self.samples = [struct.pack("<h", from_a_law(byte)) for byte in range(256)]
        self.open_flows = set()

    def add(self, verb, packet):
        if packet[9] != UDP:
            return
        source, destination = packet[12:16] + packet[20:22], packet[16:20] + packet[22:24]
        payload = packet[IP_AND_UDP_HEADERS:]
        if b"SIP/2.0" in payload.partition(b"\r\n")[0]:
            self.sip.write(f"\n== {time.time():.3f} {verb} ".encode() + payload)
        elif verb == "sent":
            self.open_flows.add((destination, source))
        elif (source, destination) in self.open_flows and len(payload) > RTP_HEADER and payload[1] & 0x7F == PCMA:
            self.audio.writeframesraw(b"".join(self.samples[byte] for byte in payload[RTP_HEADER:]))
            if len(set(payload[RTP_HEADER:])) > SILENCE_VALUES_MAX:
                self.audible.write(f"{time.time():.3f}\n".encode())


def delay_line(outside, inside, delay_s, loss, capture):
    waiting, chance = collections.deque(), random.Random(1)
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        for device in select.select([outside, inside], [], [], timeout)[0]:
            packet = os.read(device, 65536)
            if device == inside:
                capture.add("sent", packet)
            if chance.random() >= loss:
                waiting.append((time.monotonic() + delay_s, inside if device == outside else outside, packet))
        while waiting and waiting[0][0] <= time.monotonic():
            _, device, packet = waiting.popleft()
            os.write(device, packet)
            if device == inside:
                capture.add("received", packet)


def main(public, private, delay_ms, loss_percent, folder, *program):
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    name = f"phone{public.rsplit('.', 1)[1]}"
    outside = tun(name, f"route add {public} dev {name}")
    if libc.unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    inside = tun("uplink", f"address add {private} dev uplink", "route add default dev uplink")
    if public != private:
        enable_nat(public)
    if os.fork() == 0:
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        delay_line(outside, inside, int(delay_ms) / 1000, int(loss_percent) / 100, Capture(Path(folder)))
    os.execvp(program[0], program)


if __name__ == "__main__":
    main(*sys.argv[1:])
