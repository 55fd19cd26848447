"""A carrier: one or two Kamailios with addresses of their own. All carriers share one rtpengine and one Asterisk."""

import os
import re
import signal
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from enum import IntEnum
from pathlib import Path

from checks import expect, until
from habits import CUSTOMER_DOMAIN, Habit, Settings
from network import NODES, Machine, shell

CONF = Path(__file__).parent / "conf"
MACHINE = Machine(128)
RELAY, RELAY_CONTROL = "203.0.113.254", "127.0.0.1:2223"
ACCOUNT, PASSWORD = "provider", "secret-from-the-carrier"
# The pitch of the numbers that play a tone.
TONE = 350


class Number(IntEnum):
    """The last digit of a PSTN number, as in conf/gateway/extensions.conf."""

    PHONE = 0
    ANSWERS = 1
    RINGS = 2
    DECLINES = 3
    EARLY_MEDIA = 4


class Daemon:
    """A program on the carriers' machine, with its child processes."""

    def __init__(self, log: Path, *command: str | Path) -> None:
        self.log = log
        with log.open("w") as file:
            self.process = subprocess.Popen(
                ["ip", "netns", "exec", MACHINE.name, *command],
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
                start_new_session=True,
            )

    def find(self, pattern: str) -> list[str]:
        return re.findall(pattern, self.log.read_text(errors="replace"))

    async def await_socket(self, socket: str) -> None:
        command = ["ss", "--net", MACHINE.name, "-Hlun", "src", socket]
        await until(lambda: subprocess.check_output(command) or self.process.poll() is not None, f"no {socket}")
        expect(self.process.poll() is None, f"a program has ended; see {self.log}")

    def stop(self) -> None:
        if self.process.returncode is None:
            with suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()


def create_network(carriers: Sequence["Carrier"]) -> None:
    addresses = [RELAY, *(address for carrier in carriers for address in carrier.addresses)]
    shell(f"""
        for address in {" ".join(addresses)}; do ip -n {MACHINE.name} address add $address/32 dev wan; done
        ip route add 198.51.100.0/24 via {MACHINE.address}
        ip route add 203.0.113.0/24 via {MACHINE.address}
    """)


async def start_relay(folder: Path) -> Daemon:
    """Level 6 logs each packet that `strict-source` drops."""
    options = f"--config-file=none --table=-1 --interface={RELAY} --listen-ng={RELAY_CONTROL} --num-threads=2"
    options += " --port-min=30000 --port-max=39999 --delete-delay=0 --foreground --log-stderr --log-level=6"
    relay = Daemon(folder / "rtpengine.log", "rtpengine", *options.split())
    await relay.await_socket(RELAY_CONTROL)
    return relay


class Carrier:
    """`index`, from 0 to 31, selects its addresses and numbers. Its trunk has its name."""

    def __init__(self, index: int, name: str, habits: Sequence[Habit]) -> None:
        self.name, self.habits = name, habits
        self.network = f"198.51.100.{index * 8}/29"
        first, second, self.edge, gateway = (f"198.51.100.{index * 8 + host}" for host in (1, 2, 3, 4))
        self.servers = [first, second] if self.has("two-servers") else [first]
        self.gateway = f"203.0.113.{index + 1}" if self.has("foreign-gateway") else gateway
        self.addresses = [*self.servers, self.edge, self.gateway]
        self.prefix = f"+441632960{index:02}"
        # The first DID rings the extension. The second leads to `forwarder`, which forwards to the PSTN.
        self.did, self.forwarded_did = f"+4420794601{index:02}", f"+4420794602{index:02}"
        self.forwarder = f"2{index:02}"
        self.proxies: list[Daemon] = []

    def has(self, name: str) -> bool:
        return any(habit.name == name for habit in self.habits)

    def number(self, kind: Number = Number.PHONE) -> str:
        return f"{self.prefix}{kind.value}"

    @property
    def remedy(self) -> Settings:
        return {key: value for habit in self.habits for key, value in habit.remedy.items()}

    def trunk(self, settings: Settings) -> Settings:
        proxy, *backups = (f"sip:{server}" for server in self.servers)
        return {
            "name": self.name,
            "proxy": proxy,
            "backup_proxies": backups,
            "auth": {"username": ACCOUNT, "password": PASSWORD, "register": True},
            "from": [self.network],
            "prefixes": [self.prefix],
            **{key: value for habit in self.habits for key, value in habit.given.items()},
            **settings,
        }

    def gateway_configuration(self) -> dict[str, str]:
        options = [f"transport = {self.name}", f"media_address = {self.gateway}"]
        if self.has("progress"):
            options.append("set_var = PROGRESS=yes")
        if self.has("session-timer"):
            options += ["timers = always", "timers_sess_expires = 90"]
        pjsip = [
            *(f"[{self.name}]", "type = transport", "protocol = udp", f"bind = {self.gateway}:5060"),
            # Without it, Asterisk's Contact in a dialog becomes the address of the machine's interface.
            f"external_signaling_address = {self.gateway}",
            *(f"[{self.name}](carrier)", *options),
            *(f"[{self.name}]", "type = identify", f"endpoint = {self.name}", f"match = {','.join(self.servers)}"),
        ]
        # The server that a scenario stops comes last. A server without the registration answers 503.
        dialplan = [f"exten => _{self.did[:-3]}[12]{self.did[-2:]},1,NoOp()"]
        for server in reversed(self.servers):
            dialplan.append(f" same => n,Dial(PJSIP/{self.name}/sip:${{EXTEN}}@{server})")
            dialplan.append(' same => n,GotoIf($["${DIALSTATUS}" != "CONGESTION"]?end)')
        dialplan.append(" same => n(end),Hangup()")
        return {"pjsip.conf": "\n".join(pjsip), "extensions.conf": "\n".join(dialplan)}

    def proxy_configuration(self, server: str) -> str:
        values = {
            "GATEWAY": self.gateway,
            "EDGE": self.edge,
            "EDGE_SOCKET": f"{self.edge}:5060",
            "RELAY_CONTROL": f"udp:{RELAY_CONTROL}",
            "ACCOUNT_URI": f"sip:{ACCOUNT}@carrier",
            "PASSWORD": PASSWORD,
            "CUSTOMER_DOMAIN": CUSTOMER_DOMAIN,
            "CUSTOMER_NUMBERS": "^[+]?44207",
        }
        switches = {
            "GATEWAY_DIALOG" if habit.name.endswith("gateway") else habit.name.upper().replace("-", "_")
            for habit in self.habits
        }
        sockets = [server, self.edge] if server == self.servers[0] else [server]
        lines = [
            *(f'#!define {name} "{value}"' for name, value in values.items()),
            *(f"#!define {switch}" for switch in sorted(switches)),
            *(f"listen=udp:{address}:5060" for address in sockets),
        ]
        return "\n".join([*lines, (CONF / "kamailio.cfg").read_text()])

    async def start(self, folder: Path) -> None:
        self.proxies = []
        for server in self.servers:
            file = folder / f"{self.name}-{server}.cfg"
            file.write_text(self.proxy_configuration(server))
            options = ["-DD", "-E", "-m", "16", "-M", "8"]
            self.proxies.append(Daemon(file.with_suffix(".log"), "kamailio", *options, "-Y", folder, "-f", file))
            await self.proxies[-1].await_socket(f"{server}:5060")

    def stop(self) -> None:
        for proxy in self.proxies:
            proxy.stop()

    def holder(self, server: int = 0) -> str | None:
        """The node from which that server has the registration."""
        addresses = self.proxies[server].find(r"registered: (\S+)")
        return next((node for node, address in NODES.items() if [address] == addresses[-1:]), None)

    def other_nodes(self) -> list[str]:
        return [node for node in NODES if node != self.holder()]

    def refusals(self) -> list[str]:
        return [line for proxy in self.proxies for line in proxy.find(r"refused: (.*)")]
