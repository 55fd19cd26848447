"""Calls of all carriers at once, whose node fails."""

from calls import Call
from carrier import Carrier
from checks import expect, together, until
from habits import ONE_SOURCE
from network import NODES
from testbed import Testbed

REFUSERS = ("reinvite-481", "reinvite-403")
METRIC = "tandem_takeover_refused_total"


async def survive(fault: str, wanted: list[str], bed: Testbed) -> None:
    """With `source`, a call survives at every habit, unless its node is the holder."""
    waiting = [bed.carriers[name] for name in wanted or bed.carriers]
    async with bed.connected(list(waiting), ONE_SOURCE):
        # One round suffices unless each node holds one of the trunks.
        while waiting:
            node = min(NODES, key=lambda node: sum(carrier.holder() == node for carrier in waiting))
            carriers = [carrier for carrier in waiting if carrier.holder() != node]
            waiting = [carrier for carrier in waiting if carrier not in carriers]
            await lose(bed, carriers, fault, node)


async def lose(bed: Testbed, carriers: list[Carrier], fault: str, node: str) -> None:
    calls = await set_up(bed, carriers, node)
    async with bed.cluster.fault(fault, node):
        await together(go_on(bed, carrier, call, fault, node) for carrier, call in calls.items())
        await bed.clear()


async def set_up(bed: Testbed, carriers: list[Carrier], node: str) -> dict[Carrier, Call]:
    calls = {}

    async def place(carrier: Carrier) -> None:
        with bed.report.guard(f"{carrier.name}: before the fault"):
            call = await bed.call_out(carrier, node)
            await call.talk()
            calls[carrier] = call

    await together(map(place, carriers))
    expect(bed.cluster.nodes_with_calls() == {node}, f"not all calls are on {node}")
    return calls


async def go_on(bed: Testbed, carrier: Carrier, call: Call, fault: str, node: str) -> None:
    def is_taken_over() -> bool:
        """A draining node sends the first re-INVITE itself, so only the extension can tell when the new one acts."""
        invites = call.far.dialog.transactions("INVITE", sent=False)
        return any(each.status == 200 and each.request.peer != NODES[node] for each in invites)

    def has_moved() -> bool:
        _, *later = call.dialog.transactions("INVITE", sent=False)
        return any(each.status == 200 and each.is_acknowledged for each in later)

    side, end = ("Tandem", call.hang_up_at_extension) if fault == "drain" else ("the carrier", call.hang_up_at_asterisk)
    with bed.check(carrier, f"re-INVITE, audio, and a BYE from {side}"):
        await until(is_taken_over, "the extension accepts no re-INVITE from another node")
        await until(has_moved, "the gateway gets no re-INVITE with its ACK")
        await call.talk()
        await end()


async def refused(bed: Testbed) -> None:
    """Without `source`, these carriers end the calls of a lost node. Tandem must record that as a failure."""
    carriers = [bed.carriers[name] for name in REFUSERS]
    async with bed.with_trunks(carriers, [carrier.trunk({}) for carrier in carriers]):
        node = carriers[0].other_nodes()[0]
        calls = await set_up(bed, carriers, node)
        ids = {call["id"] for call in bed.cluster.items("calls")}
        async with bed.cluster.fault("kill", node):
            await together(is_recorded(bed, carrier, call, ids) for carrier, call in calls.items())
            await bed.clear()


async def is_recorded(bed: Testbed, carrier: Carrier, call: Call, ids: set[str]) -> None:
    def causes() -> list[str]:
        cdrs = bed.cluster.items("cdrs")
        return [cdr["cause"] for cdr in cdrs if cdr["call"] in ids and cdr.get("trunk") == carrier.name]

    with bed.check(carrier, "the call ends with the cause takeover_refused, and is counted"):
        await until(call.far.has_ended, "the extension is not hung up", 25)
        expect(await until(causes, "no CDR") == ["takeover_refused"], f"the CDR has {causes()}")
        await until(lambda: bed.cluster.count(METRIC, carrier.name) == 1, f"{METRIC} is not 1", 5)
