"""A phone that knows two sites: phone.py MAKE MODE HOST ACCOUNT PASSWORD SERVER...

MAKE is baresip or pjsua. In the modes udp and tcp, the phone registers at both SERVERs, and calls through the first.
In the mode srv, SERVER is its DNS server, and it knows only the account's domain. It plays tone.wav of the current
folder, answers each call, and reads the commands `/dial URI` and `/hangup` from its standard input. On
`/register`, pjsua refreshes its first registration.
"""

import contextlib
import os
import select
import sys
import uuid
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from pjsua2 import pjsua2 as pj


@dataclass
class Settings:
    mode: str
    host: str
    account: str
    password: str
    servers: tuple[str, ...]

    def proxies(self) -> list[str]:
        return [] if self.mode == "srv" else [f"sip:{server};transport={self.mode}" for server in self.servers]


def run_baresip(settings: Settings) -> None:
    """baresip holds two flows by RFC 5626, over UDP too."""
    config = [
        f"sip_listen {settings.host}:5060",
        f"net_interface {settings.host}",
        "audio_source aufile,tone.wav",
        "audio_player aubridge,unheard",
        "audio_alert aubridge,unheard",
        "module_path /usr/lib/baresip/modules",
        *(f"module {name}.so" for name in ("g711", "aufile", "aubridge", "stdio")),
        "module_tmp uuid.so",
        "module_tmp account.so",
        "module_app menu.so",
    ]
    options = [f"auth_pass={settings.password}", "answermode=auto", "audio_codecs=PCMA/8000/1"]
    if settings.mode == "srv":
        config.append(f"dns_server {settings.servers[0]}:53")
    else:
        options += ["sipnat=outbound", *(f'outbound{nth}="{uri}"' for nth, uri in enumerate(settings.proxies(), 1))]
    Path("config").write_text("\n".join(config) + "\n")
    Path("accounts").write_text(";".join([f"<sip:{settings.account}>", *options]) + "\n")
    os.execvp("stdbuf", ["stdbuf", "-oL", "baresip", "-s", "-f", str(Path.cwd())])


class Call(pj.Call):  # type: ignore[misc]
    def __init__(self, line: "Line", call_id: int = pj.PJSUA_INVALID_ID) -> None:
        super().__init__(line, call_id)
        self.player = pj.AudioMediaPlayer()
        self.player.createPlayer("tone.wav")
        line.calls.append(self)

    def onCallMediaState(self, _: Any) -> None:
        self.player.startTransmit(self.getAudioMedia(-1))


class Line(pj.Account):  # type: ignore[misc]
    """One registration. Over TCP it is a flow of RFC 5626. Over UDP it has the instance ID, but no reg-id."""

    def __init__(self, settings: Settings, instance: str, reg_id: int, proxy: str | None) -> None:
        super().__init__()
        self.calls: list[Call] = []
        number, domain = settings.account.split("@")
        config = pj.AccountConfig()
        config.idUri, config.regConfig.registrarUri = f"sip:{settings.account}", f"sip:{domain}"
        config.sipConfig.authCreds.append(pj.AuthCredInfo("digest", "*", number, 0, settings.password))
        config.mediaConfig.transportConfig.boundAddress = settings.host
        config.natConfig.sipOutboundInstanceId, config.natConfig.sipOutboundRegId = instance, str(reg_id)
        if proxy:
            config.sipConfig.proxies.append(f"{proxy};lr")
        if settings.mode == "udp":
            config.regConfig.contactParams = f';+sip.instance="{instance}"'
        self.create(config)

    def onIncomingCall(self, incoming: Any) -> None:
        print("call: answering call", flush=True)
        answer = pj.CallOpParam(True)
        answer.statusCode = 200
        Call(self, incoming.callId).answer(answer)


def start_endpoint(settings: Settings) -> Any:
    endpoint, config = pj.Endpoint(), pj.EpConfig()
    config.uaConfig.threadCnt, config.logConfig.level, config.logConfig.consoleLevel = 0, 4, 4
    config.medConfig.noVad, config.medConfig.clockRate, config.medConfig.ecTailLen = True, 8000, 0
    if settings.mode == "srv":
        config.uaConfig.nameserver.append(settings.servers[0])
    endpoint.libCreate()
    endpoint.libInit(config)
    transport = pj.TransportConfig()
    transport.port, transport.boundAddress = 5060, settings.host
    endpoint.transportCreate(pj.PJSIP_TRANSPORT_TCP if settings.mode == "tcp" else pj.PJSIP_TRANSPORT_UDP, transport)
    endpoint.libStart()
    endpoint.audDevManager().setNullDev()
    for codec in endpoint.codecEnum2():
        endpoint.codecSetPriority(codec.codecId, 255 if codec.codecId.startswith("PCMA") else 0)
    return endpoint


def run_pjsua(settings: Settings) -> None:
    endpoint, instance = start_endpoint(settings), f"<{uuid.uuid4().urn}>"
    proxies: list[str | None] = [*settings.proxies()] or [None]
    lines = [Line(settings, instance, reg_id, proxy) for reg_id, proxy in enumerate(proxies, 1)]
    while True:
        endpoint.libHandleEvents(20)
        has_input = select.select([sys.stdin], [], [], 0)[0]
        match os.read(sys.stdin.fileno(), 4096).decode().split() if has_input else []:
            case ["/dial", uri]:
                Call(lines[0]).makeCall(uri, pj.CallOpParam(True))
            case ["/register"]:
                # A REGISTER may be under way already.
                with contextlib.suppress(pj.Error):
                    lines[0].setRegistration(True)
            case ["/hangup"]:
                endpoint.hangupAllCalls()


def main(make: str, mode: str, host: str, account: str, password: str, *servers: str) -> None:
    {"baresip": run_baresip, "pjsua": run_pjsua}[make](Settings(mode, host, account, password, servers))


if __name__ == "__main__":
    main(*sys.argv[1:])
