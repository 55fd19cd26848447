"""Real calls at each habit, over a trunk that has the habit's remedy."""

import re
import socket
from collections.abc import Awaitable, Callable
from types import SimpleNamespace

from calls import Call, hang_up, talk
from carrier import RELAY, TONE, Carrier, Number
from checks import expect, together, until
from lab import DID
from network import NAME_SERVER, NODES
from phones import CALLER_ID
from testbed import Testbed

GATEWAY_TONE = SimpleNamespace(pitch=TONE, name="the gateway's tone")


async def run(name: str, bed: Testbed) -> None:
    carrier = bed.carriers[name]
    async with bed.connected([carrier], {}):
        for steps in (both_directions, *FURTHER_STEPS.get(name, ())):
            await steps(bed, carrier)
        await bed.clear()


async def await_ack(call: Call) -> None:
    def is_acknowledged() -> bool:
        return any(each.status == 200 and each.is_acknowledged for each in call.dialog.transactions("INVITE"))

    await until(is_acknowledged, "the gateway gets no ACK", 5)


async def both_directions(bed: Testbed, carrier: Carrier) -> None:
    with bed.check(carrier, "an outbound call from a node that has not registered, and the carrier's BYE"):
        async with await bed.call_out(carrier, carrier.other_nodes()[0]) as call:
            expect(call.near.caller_id == DID, f"the PSTN phone shows {call.near.caller_id}")
            await await_ack(call)
            await call.talk()
            await call.hang_up_at_asterisk()
    with bed.check(carrier, "an inbound call, hold by the extension, and Tandem's BYE"):
        async with await bed.call_in(carrier) as call:
            expect(call.far.caller_id == CALLER_ID, f"the extension shows {call.far.caller_id}")
            await call.talk()
            await call.hold_at_extension()
            await call.hang_up_at_extension()


async def each_node(bed: Testbed, carrier: Carrier) -> None:
    for node in NODES:
        with bed.check(carrier, f"a call from {node}, hold by the carrier, and Tandem's BYE"):
            async with await bed.call_out(carrier, node) as call:
                await call.hold_at_asterisk()
                await call.hang_up_at_extension()


async def digits(bed: Testbed, carrier: Carrier) -> None:
    with bed.check(carrier, "DTMF in both directions"):
        async with await bed.call_out(carrier, "n1") as call:
            await call.talk()
            await call.send_digits()


async def cancel(bed: Testbed, carrier: Carrier) -> None:
    with bed.check(carrier, "CANCEL"):
        known = len(bed.gateway.sip.messages())
        channel = await bed.originate(carrier.number(Number.RINGS), carrier.other_nodes()[0])
        [dialog] = await until(lambda: bed.dialogs(carrier, known), "the gateway gets no call", 5)
        await bed.phones.manager.act("Hangup", Channel=channel)
        await until(lambda: dialog.transactions("INVITE")[0].status == 487, "the gateway rings on", 5)


async def dead_server(bed: Testbed, carrier: Carrier) -> None:
    carrier.proxies[0].stop()
    with bed.check(carrier, "the trunk registers at the second server when the first dies, and has calls there"):
        await until(lambda: carrier.holder(1), "no registration", 20)
        for place in (lambda: bed.call_out(carrier, carrier.holder(1)), lambda: bed.call_in(carrier)):
            async with await place() as call:
                await call.talk()
                await call.hang_up_at_extension()


async def forward(bed: Testbed, carrier: Carrier) -> None:
    with bed.check(carrier, "a forwarded call shows the original caller"):
        caller, callee = await bed.call_did(carrier.forwarded_did, carrier.number())
        expect(callee.caller_id == CALLER_ID, f"the PSTN phone shows {callee.caller_id}")
        await talk(caller, callee)
        await hang_up(caller, callee)


async def burst(bed: Testbed, carrier: Carrier) -> None:
    with bed.check(carrier, "two calls at once, from two nodes"):
        phones = await together(bed.reach(carrier.number(Number.ANSWERS), node) for node in carrier.other_nodes())
        await together(phone.hear(GATEWAY_TONE) for phone in phones)
        expect(not carrier.refusals(), "Tandem has exceeded the rate")


async def foreign_rtp(bed: Testbed, carrier: Carrier) -> None:
    """Shows that the habit is in force, because Tandem's own RTP never provokes it."""
    with bed.check(carrier, "the carrier drops RTP from another address"):
        async with await bed.call_out(carrier, "n1") as call:
            await call.talk()
            [port] = re.findall(r"m=audio (\d+)", call.dialog.last_sdp(sent=False))
            with socket.socket(type=socket.SOCK_DGRAM) as sender:
                sender.bind((NAME_SERVER, 0))
                sender.sendto(b"\x80\x08" + bytes(170), (RELAY, int(port)))
            await until(lambda: bed.relay.find(f"strict-source.*{NAME_SERVER}"), "rtpengine drops nothing", 5)


async def early_media(bed: Testbed, carrier: Carrier) -> None:
    with bed.check(carrier, "the caller hears early media"):
        phone = await bed.reach(carrier.number(Number.EARLY_MEDIA), EarlyMedia="true")
        await phone.hear(GATEWAY_TONE)
        await phone.hang_up()


async def decline(bed: Testbed, carrier: Carrier) -> None:
    spare = {"name": "spare", "proxy": f"sip:{carrier.servers[0]}", "prefixes": [carrier.prefix[:-1]]}
    with bed.check(carrier, "a callee who declines is not called again over the next trunk"):
        await bed.cluster.apply(trunks=[spare])
        known = len(bed.gateway.sip.messages())
        await bed.outcome(await bed.originate(carrier.number(Number.DECLINES)))
        responses = [each.response for dialog in bed.dialogs(carrier, known) for each in dialog.transactions("INVITE")]
        expect(responses and "cause=21" in responses[0].header("Reason"), "the gateway has not declined")
        expect(len(responses) == 1, f"the callee is called {len(responses)} times")
    await bed.cluster.attempt("delete", "trunk", "spare")


async def refresh(bed: Testbed, carrier: Carrier) -> None:
    def is_refreshed(call: Call) -> bool:
        _, *later = call.dialog.transactions("INVITE", "UPDATE")
        return any(each.status == 200 and each.response.header("Session-Expires") for each in later)

    with bed.check(carrier, "the sessions of both directions are refreshed"):
        async with await bed.call_out(carrier, "n1") as outbound, await bed.call_in(carrier) as inbound:
            await together([outbound.talk(), inbound.talk()])
            await until(lambda: is_refreshed(outbound) and is_refreshed(inbound), "no refresh", 58)
            await together([outbound.talk(), inbound.talk()])


FURTHER_STEPS: dict[str, list[Callable[[Testbed, Carrier], Awaitable[None]]]] = {
    "lenient": [each_node, digits, cancel],
    "one-address": [each_node, cancel],
    "registered-socket": [each_node, cancel],
    "two-servers": [dead_server],
    "own-pai": [forward],
    "one-call-a-second": [burst],
    "strict-rtp": [foreign_rtp],
    "progress": [early_media, decline],
    "session-timer": [refresh],
}
