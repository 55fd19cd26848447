"""What all scenarios share: the cluster, the phones, and the carriers' gateway and media relay."""

import itertools
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, suppress
from pathlib import Path

from calls import Call
from carrier import CONF, MACHINE, Carrier, Daemon, Number, create_network, start_relay
from checks import LIMIT_S, Failure, Report, expect, together, until
from habits import Settings
from lab import DID, EXTENSION, PASSWORD, Lab, tenant
from network import NODES
from nodes import Nodes
from phones import Phone, of
from sip_log import Dialog


class Testbed(Lab):
    """With `is_bare`, the trunks get none of the settings that the habits need."""

    def __init__(self, root: Path, program: Path, folder: Path, carriers: Sequence[Carrier], is_bare: bool) -> None:
        super().__init__(root, program, folder, Report(), "")
        self.cluster = Nodes(program, folder / "tandem", self.authority)
        self.carriers, self.is_bare = {carrier.name: carrier for carrier in carriers}, is_bare
        self.gateway = self.asterisk("gateway", MACHINE)
        self.relay: Daemon | None = None
        self.serial = itertools.count(1)

    async def __aexit__(self, *_: object) -> None:
        if self.relay:
            self.relay.stop()
        await super().__aexit__()

    async def open(self) -> None:
        carriers = list(self.carriers.values())
        create_network(carriers)
        common = {file.name: file.read_text() for file in (CONF / "gateway").iterdir()}
        self.relay = await start_relay(self.folder)
        gateway = self.gateway.start(common, *(carrier.gateway_configuration() for carrier in carriers))
        await together([gateway, self.start({"tenants": [acme(carriers)]})])

    @asynccontextmanager
    async def connected(self, carriers: Sequence[Carrier], settings: Settings) -> AsyncIterator[None]:
        """Starts the carriers, and gives each a registered trunk. That has its habits' remedies, and `settings`."""
        trunks = [each.trunk({} if self.is_bare else each.remedy | settings) for each in carriers]
        async with self.with_trunks(carriers, trunks):
            yield

    @asynccontextmanager
    async def with_trunks(self, carriers: Sequence[Carrier], trunks: Sequence[Settings]) -> AsyncIterator[None]:
        folder = self.folder / f"{next(self.serial)}-{carriers[0].name if len(carriers) == 1 else 'carriers'}"
        folder.mkdir()
        try:
            await together(carrier.start(folder) for carrier in carriers)
            await self.cluster.apply(trunks=trunks)
            for carrier in carriers:
                await until(carrier.holder, f"the trunk {carrier.name} has not registered")
            await until(lambda: self.knows_registrations(trunks), "the cluster lacks a registration")
            yield
        finally:
            await together(self.cluster.attempt("delete", "trunk", str(trunk["name"])) for trunk in trunks)
            # A late removal of the binding would reach the next carrier at this address.
            with suppress(Failure):
                await until(lambda: not any(carrier.holder() for carrier in carriers), "a binding is left", 3)
            for carrier in carriers:
                carrier.stop()

    def knows_registrations(self, trunks: Sequence[Settings]) -> bool:
        states = {trunk["name"]: trunk["registration"] for trunk in self.cluster.items("trunks")}
        return all(states[trunk["name"]] == "registered" for trunk in trunks)

    async def clear(self) -> None:
        """Ends the calls that a failed check has left."""
        with suppress(Failure):
            await self.phones.manager.act("Hangup", Channel="/./")
        with suppress(Failure):
            await until(lambda: not self.cluster.items("calls"), "calls are left", 3)
        with suppress(Failure):
            await together(self.cluster.attempt("call", "hangup", call["id"]) for call in self.cluster.items("calls"))

    @contextmanager
    def check(self, carrier: Carrier, name: str) -> Iterator[None]:
        """Reports the block's result. A failure also tells what the carrier has refused meanwhile."""
        known = len(carrier.refusals())
        with self.report.check(name if carrier.name == self.report.scenario else f"{carrier.name}: {name}"):
            try:
                yield
            except Failure as failure:
                refusals = [f"the carrier refused {line}" for line in dict.fromkeys(carrier.refusals()[known:])]
                raise Failure("; ".join([str(failure), *refusals[:2]])) from failure

    async def call_out(self, carrier: Carrier, node: str) -> Call:
        """The extension calls a phone in the PSTN through that node."""
        known = len(self.gateway.sip.messages())
        caller, callee = await self.dial_from_extension(carrier.number(), node, rings=carrier.number())
        return self.call(carrier, known, callee, caller)

    async def call_in(self, carrier: Carrier) -> Call:
        """A phone in the PSTN calls the extension."""
        known = len(self.gateway.sip.messages())
        caller, callee = await self.call_did(carrier.did, EXTENSION)
        return self.call(carrier, known, caller, callee)

    async def call_did(self, did: str, rings: str) -> tuple[Phone, Phone]:
        return await self.phones.dial("behind", f"sip:{did}@{MACHINE.address}", rings=rings)

    def call(self, carrier: Carrier, known: int, pstn: Phone, extension: Phone) -> Call:
        call = Call(near=pstn, far=extension, dialog=self.dialogs(carrier, known)[-1])
        pstn.name = "the PSTN phone"
        return call

    def dialogs(self, carrier: Carrier, known: int) -> list[Dialog]:
        """The gateway's dialogs with that carrier's customer that began after its first `known` messages."""
        invites = (m for m in self.gateway.sip.messages()[known:] if m.method == "INVITE" and not m.status)
        ids = (m.call_id for m in invites if m.peer in carrier.servers and "tag=" not in m.header("To"))
        return [Dialog(self.gateway.sip, call_id) for call_id in dict.fromkeys(ids)]

    async def originate(self, number: str, node: str = "n1", **how: str) -> str:
        """The extension dials. Returns the ID of its channel."""
        identifier = f"extension-{next(self.serial)}"
        place = {"Context": "steps", "Exten": "talk", "Priority": 1, "Timeout": LIMIT_S * 1000, "Async": "yes"}
        channel = f"PJSIP/{EXTENSION}/sip:{number}@{NODES[node]}"
        await self.phones.manager.act("Originate", Channel=channel, ChannelId=identifier, **place, **how)
        return identifier

    async def outcome(self, identifier: str) -> dict[str, str]:
        events = self.phones.manager.events["OriginateResponse"]
        return (await until(lambda: of(events, identifier), "the call is neither answered nor refused"))[0]

    async def reach(self, number: str, node: str = "n1", **how: str) -> Phone:
        """The extension calls a number at which no phone rings."""
        result = await self.outcome(await self.originate(number, node, **how))
        expect(result["Response"] == "Success", f"the call to {number} through {node} fails")
        return await self.phones.phone(result, "the extension")


def acme(carriers: Sequence[Carrier]) -> Settings:
    settings = tenant()
    settings["extensions"][0]["caller_id"] = DID
    for carrier in carriers:
        forward = {"always": carrier.number(Number.PHONE)}
        settings["extensions"].append({"number": carrier.forwarder, "password": PASSWORD, "forward": forward})
        settings["numbers"].append({"number": carrier.did, "to": {"extension": EXTENSION}})
        settings["numbers"].append({"number": carrier.forwarded_did, "to": {"extension": carrier.forwarder}})
    return settings
