"""A PJSIP phone behind a link with delay: pjsua.py HOST DELAY_MS SERVER ACCOUNT PASSWORD FOLDER [CALLEE]

The phone lives in a network namespace of its own. Two TUN devices and a delay line join it to the caller's namespace,
because netem is not in every kernel. It registers, answers or calls, plays FOLDER/tone.wav and records what it hears
in FOLDER/heard.wav.
"""

import collections
import ctypes
import fcntl
import os
import select
import signal
import struct
import subprocess
import sys
import time
from pathlib import Path

TUNSETIFF, IFF_TUN, IFF_NO_PI, CLONE_NEWNET, PR_SET_PDEATHSIG = 0x400454CA, 0x1, 0x1000, 0x40000000, 1
libc = ctypes.CDLL(None, use_errno=True)


def tun(name, *settings):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN | IFF_NO_PI))
    # The nodes have loopback addresses.
    Path(f"/proc/sys/net/ipv4/conf/{name}/route_localnet").write_text("1")
    for setting in (f"link set {name} up", *settings):
        subprocess.run(["ip", *setting.split()], check=True)
    return device


def delay_line(one, other, delay_s):
    waiting = collections.deque()
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        for device in select.select([one, other], [], [], timeout)[0]:
            waiting.append((time.monotonic() + delay_s, other if device == one else one, os.read(device, 65536)))
        while waiting and waiting[0][0] <= time.monotonic():
            os.write(*waiting.popleft()[1:])


def move_behind_delay(host, delay_s):
    name = f"phone{host.rsplit('.', 1)[1]}"
    outside = tun(name, f"route add {host} dev {name}")
    if libc.unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    inside = tun("uplink", f"address add {host} dev uplink", "route add default dev uplink")
    if os.fork() == 0:
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        delay_line(outside, inside, delay_s)


def run_phone(host, server, account, password, folder, callee):
    from pjsua2 import pjsua2 as pj

    endpoint, config = pj.Endpoint(), pj.EpConfig()
    config.uaConfig.threadCnt, config.logConfig.level, config.logConfig.consoleLevel = 0, 4, 4
    config.medConfig.noVad, config.medConfig.clockRate, config.medConfig.ecTailLen = True, 8000, 0
    endpoint.libCreate()
    endpoint.libInit(config)
    transport = pj.TransportConfig()
    transport.port, transport.boundAddress = 5060, host
    endpoint.transportCreate(pj.PJSIP_TRANSPORT_UDP, transport)
    endpoint.libStart()
    endpoint.audDevManager().setNullDev()
    for codec in endpoint.codecEnum2():
        endpoint.codecSetPriority(codec.codecId, 255 if codec.codecId.startswith("PCMA") else 0)
    # Packet loss concealment would hide a gap.
    pcma = endpoint.codecGetParam("PCMA/8000")
    pcma.setting.plc = False
    endpoint.codecSetParam("PCMA/8000", pcma)
    player, recorder, calls = pj.AudioMediaPlayer(), pj.AudioMediaRecorder(), []
    player.createPlayer(str(folder / "tone.wav"))
    recorder.createRecorder(str(folder / "heard.wav"))

    class Call(pj.Call):
        def onCallMediaState(self, _):
            audio = self.getAudioMedia(-1)
            player.startTransmit(audio)
            audio.startTransmit(recorder)

    class Account(pj.Account):
        def onIncomingCall(self, incoming):
            calls.append(Call(self, incoming.callId))
            answer = pj.CallOpParam(True)
            answer.statusCode = 200
            calls[-1].answer(answer)

    settings, user = pj.AccountConfig(), Account()
    number, domain = account.split("@")
    settings.idUri, settings.regConfig.registrarUri = f"sip:{account}", f"sip:{domain}"
    settings.sipConfig.proxies.append(f"sip:{server};lr")
    settings.sipConfig.authCreds.append(pj.AuthCredInfo("digest", "*", number, 0, password))
    settings.mediaConfig.transportConfig.boundAddress = host
    user.create(settings)
    if callee:
        calls.append(Call(user))
        calls[-1].makeCall(f"sip:{callee}@{domain}", pj.CallOpParam(True))
    while True:
        endpoint.libHandleEvents(20)


def main(host, delay_ms, server, account, password, folder, callee=None):
    move_behind_delay(host, int(delay_ms) / 1000)
    run_phone(host, server, account, password, Path(folder), callee)


if __name__ == "__main__":
    main(*sys.argv[1:])
