"""Phones behind Kamailio."""

import itertools
import re

from carrier import MACHINE
from checks import expect, together, until
from network import NODES, MachineBehindNat
from scripted import ScriptedPhone, status
from softphone import Softphone
from stage import Stage, listens

PROXY = MACHINE.address
# The failed logins in a minute that ban a host.
BAN_AFTER = 30


async def run(switches: list[str], stage: Stage) -> None:
    await stage.add_tenant(range(101, 150))
    await start_kamailio(stage, switches)
    check = stage.report.check
    with check("a challenge is answered at any node, once"):
        await answer_and_replay(await ScriptedPhone.open(stage, "105"))
    with check("wrong passwords ban their phone, and not the proxy"):
        await guess(stage)
    office = Office(stage, await ScriptedPhone.open(stage, "103"))
    with check("phones register, one of them behind NAT"):
        await office.register()
    with check("BLF, presence and MWI get their first NOTIFY"):
        await office.subscribe()
    with check("a call has audio both ways, and shows in BLF"):
        await office.call(office.ann, office.ben)
        await office.hang_up(office.ben)
    await office.lose_node("caller")
    await office.lose_node("callee")


async def start_kamailio(stage: Stage, switches: list[str]) -> None:
    nodes = {f"10.0.0.{number}:": f"{address}:" for number, address in enumerate(NODES.values(), 1)}
    places = {"10.0.0.10": PROXY, "/etc/kamailio/dispatcher.list": stage.configuration("dispatcher.list", nodes)}
    options = ["-DD", "-E", "-m", "32", "-M", "8", "-Y", stage.folder, *(f"-A{switch}" for switch in switches)]
    stage.start("kamailio.log", "kamailio", *options, "-f", stage.configuration("kamailio.cfg", places), on=MACHINE)
    await until(lambda: listens(f"{PROXY}:5060", "--net", MACHINE.name), "Kamailio does not listen")


async def answer_and_replay(phone: ScriptedPhone) -> None:
    """A nonce is bound to the phone's address, so a replay from that address is the strongest one."""
    first, second, third = NODES.values()
    for asked, answered, qop in [(PROXY, PROXY, True), (PROXY, PROXY, False), (first, second, True)]:
        credentials = phone.credentials(await phone.register(asked), qop=qop)
        result = status(await phone.register(answered, credentials))
        expect(result == 200, f"{answered} answers {result} to credentials for {asked}, with qop={qop}")
        servers = [first, second, third, PROXY]
        replays = [status(await phone.register(server, credentials)) for server in servers]
        expect(set(replays) == {401}, f"replays at {servers} get {replays}, with qop={qop}")


async def guess(stage: Stage) -> None:
    """Each guess is for another account, so that none is throttled."""
    thief, neighbour = await ScriptedPhone.open(stage, "110"), await ScriptedPhone.open(stage, "110")

    def banned() -> set[str]:
        return {ban["address"] for ban in stage.cluster.items("bans")}

    for number in range(110, 115 + BAN_AFTER):
        thief.number = str(number)
        result = status(await thief.register(PROXY, thief.credentials(await thief.register(PROXY), password="wrong")))
        expect(result == 403, f"a wrong password gets {result}")
    await until(lambda: {thief.address, PROXY} & banned(), "nobody is banned")
    expect(PROXY not in banned(), "the proxy is banned")
    result = status(await neighbour.register(PROXY, neighbour.credentials(await neighbour.register(PROXY))))
    expect(result == 200, f"the owner of an attacked account gets {result}")


class Office:
    """Ann and Ben talk. Ben is behind NAT, and watches Ann. The monitor watches Ben, and is not registered."""

    def __init__(self, stage: Stage, monitor: ScriptedPhone) -> None:
        self.stage, self.monitor = stage, monitor
        self.ann = Softphone(stage, "101", 500, PROXY, stage.machine())
        self.ben = Softphone(stage, "102", 1300, PROXY, stage.machine(MachineBehindNat))
        self.phones = (self.ann, self.ben)

    async def register(self) -> None:
        await together(phone.reaches("registration", "200") for phone in self.phones)

    async def subscribe(self) -> None:
        """A dispatcher gives each node one of the monitor's subscriptions."""
        await together(phone.reaches("messages", "no") for phone in self.phones)
        for _ in NODES:
            result = await self.monitor.watch(PROXY, self.ben.number)
            expect(result == 200, f"the monitor's SUBSCRIBE gets {result}")
        self.ben.send("watch", self.ann.number)
        await self.shows(is_busy=False)

    async def shows(self, is_busy: bool) -> None:
        wanted = [is_busy] * len(NODES)
        await until(lambda: self.monitor.busy_states() == wanted, f"not each BLF shows {'a' if is_busy else 'no'} call")
        await self.ben.reaches("buddy", "On the phone" if is_busy else "Available")

    async def call(self, caller: Softphone, callee: Softphone) -> None:
        caller.send("dial", callee.number)
        await together(phone.reaches("call", "CONFIRMED") for phone in self.phones)
        await self.talk()
        await self.shows(is_busy=True)

    async def talk(self) -> None:
        await together(one.hears(other.hertz) for one, other in itertools.permutations(self.phones))

    async def hang_up(self, phone: Softphone) -> None:
        phone.send("hang-up")
        await together(each.reaches("call", "DISCON") for each in self.phones)
        await until(lambda: not self.stage.items("calls"), "the call stays in the cluster")
        await self.shows(is_busy=False)

    async def lose_node(self, side: str) -> None:
        """Kills the node of a call, which that side then ends."""
        check = self.stage.report.check
        await self.call(self.ann, self.ben)
        [node] = {call["node"] for call in self.stage.items("calls")}
        known = [len(phone.log()) for phone in self.phones]
        async with self.stage.cluster.fault("kill", node):
            with check(f"a call survives its node, and the {side} hangs up"):
                await together(map(has_moved, self.phones, known))
                await self.talk()
                await self.hang_up(self.ann if side == "caller" else self.ben)
            with check(f"without that node, a new call reaches the {side}, and BLF goes on"):
                caller, callee = reversed(self.phones) if side == "caller" else self.phones
                await self.call(caller, callee)
                await self.hang_up(caller)
            if side == "callee":
                with check("without that node, a voicemail shows in MWI"):
                    await self.leave_voicemail()

    async def leave_voicemail(self) -> None:
        self.ann.send("dial", f"*99{self.ben.number}")
        await self.ann.reaches("call", "CONFIRMED")
        # The greeting takes some seconds, and a message must last more than one.
        start = (self.ann.folder / "heard.wav").stat().st_size
        await until(lambda: (self.ann.folder / "heard.wav").stat().st_size > start + 8 * 16000, "the phone stalls")
        self.ann.send("hang-up")
        await self.ben.reaches("messages", "yes")


async def has_moved(phone: Softphone, known: int) -> None:
    await until(lambda: re.search(r"RX .* Request msg ACK", phone.log()[known:]), f"{phone.number} gets no re-INVITE")
