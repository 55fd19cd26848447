"""A PJSIP phone: pjsua.py HOST SERVER ACCOUNT PASSWORD FOLDER [COMMAND...]

It registers, plays FOLDER/tone.wav in each call, and records what it hears in FOLDER/heard.wav. It runs the commands
of its arguments, and then those of its standard input, one per line. A command is a name in `Phone.run`.
If FOLDER/vad exists, it suppresses silence. SERVER may end in `;transport=tls`.
If FOLDER/nameserver exists, it resolves SERVER at that address, and registers every 30 seconds.
"""

import os
import select
import sys
from pathlib import Path

from pjsua2 import pjsua2 as pj


def start_endpoint(host, has_vad=False, has_tls=False, nameserver=None):
    endpoint, config = pj.Endpoint(), pj.EpConfig()
    if nameserver:
        config.uaConfig.nameserver.append(nameserver)
    config.uaConfig.threadCnt, config.logConfig.level, config.logConfig.consoleLevel = 0, 4, 4
    config.medConfig.noVad, config.medConfig.clockRate, config.medConfig.ecTailLen = not has_vad, 8000, 0
    endpoint.libCreate()
    endpoint.libInit(config)
    transport = pj.TransportConfig()
    transport.port, transport.boundAddress = 5060, host
    endpoint.transportCreate(pj.PJSIP_TRANSPORT_UDP, transport)
    if has_tls:
        transport.port = 5061
        endpoint.transportCreate(pj.PJSIP_TRANSPORT_TLS, transport)
    endpoint.libStart()
    endpoint.audDevManager().setNullDev()
    for codec in endpoint.codecEnum2():
        endpoint.codecSetPriority(codec.codecId, 255 if codec.codecId.startswith("PCMA") else 0)
    # Packet loss concealment would hide a gap.
    pcma = endpoint.codecGetParam("PCMA/8000")
    pcma.setting.plc = False
    endpoint.codecSetParam("PCMA/8000", pcma)
    return endpoint


def with_status(status):
    parameters = pj.CallOpParam(True)
    parameters.statusCode = status
    return parameters


class Call(pj.Call):
    def __init__(self, phone, call_id=pj.PJSUA_INVALID_ID):
        super().__init__(phone, call_id)
        self.phone = phone
        phone.calls.append(self)

    def onCallState(self, _):
        info = self.getInfo()
        if info.state == pj.PJSIP_INV_STATE_EARLY and info.role == pj.PJSIP_ROLE_UAC:
            print(f"{info.remoteUri} is ringing.", flush=True)

    def onCallMediaState(self, _):
        audio = self.getAudioMedia(-1)
        if self.getInfo().media[0].status == pj.PJSUA_CALL_MEDIA_LOCAL_HOLD:
            return
        self.phone.player.startTransmit(audio)
        audio.startTransmit(self.phone.recorder)

    def onCallReplaceRequest(self, request):
        request.newCall = Call(self.phone)


class Phone(pj.Account):
    def __init__(self, host, server, account, password, folder):
        super().__init__()
        self.player, self.recorder = pj.AudioMediaPlayer(), pj.AudioMediaRecorder()
        self.player.createPlayer(str(folder / "tone.wav"))
        self.recorder.createRecorder(str(folder / "heard.wav"))
        self.calls, self.first_response = [], 180
        settings = pj.AccountConfig()
        number, domain = account.split("@")
        settings.idUri, settings.regConfig.registrarUri = f"sip:{account}", f"sip:{domain}"
        settings.sipConfig.proxies.append(f"sip:{server};lr")
        settings.sipConfig.authCreds.append(pj.AuthCredInfo("digest", "*", number, 0, password))
        settings.mediaConfig.transportConfig.boundAddress = host
        if (folder / "nameserver").exists():
            settings.regConfig.timeoutSec, settings.regConfig.retryIntervalSec = 30, 2
            settings.regConfig.randomRetryIntervalSec = 0
        self.create(settings)

    def onIncomingCall(self, incoming):
        Call(self, incoming.callId).answer(with_status(self.first_response))

    def run(self, command):
        """A command applies to the latest call."""
        active = [call for call in self.calls if call.isActive()]
        match command.split():
            case ["auto-answer"]:
                self.first_response = 200
            case ["dial", uri]:
                Call(self).makeCall(uri, pj.CallOpParam(True))
            case ["answer"]:
                active[-1].answer(with_status(200))
            case ["hold"]:
                active[-1].setHold(pj.CallOpParam(True))
            case ["resume"]:
                parameters = pj.CallOpParam(True)
                parameters.opt.flag = pj.PJSUA_CALL_UNHOLD
                active[-1].reinvite(parameters)
            case ["transfer", uri]:
                active[-1].xfer(uri, pj.CallOpParam(True))
            case ["join"]:
                active[-2].xferReplaces(active[-1], pj.CallOpParam(True))
            case ["hang-up"]:
                active[-1].hangup(pj.CallOpParam(True))
            case _:
                raise ValueError(f"unknown command: {command}")


def main(host, server, account, password, folder, *commands):
    has_vad, dns = Path(folder, "vad").exists(), Path(folder, "nameserver")
    endpoint = start_endpoint(host, has_vad, server.endswith("=tls"), dns.read_text() if dns.exists() else None)
    phone = Phone(host, server, account, password, Path(folder))
    while True:
        for command in commands:
            phone.run(command)
        endpoint.libHandleEvents(20)
        has_input = select.select([sys.stdin], [], [], 0)[0]
        commands = os.read(sys.stdin.fileno(), 4096).decode().splitlines() if has_input else ()


if __name__ == "__main__":
    main(*sys.argv[1:])
