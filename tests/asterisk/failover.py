"""n1 fails while it has two calls of each peer, one in each direction. Afterwards, each side hangs up one of them."""

from dataclasses import dataclass

import peers
from calls import Call
from checks import expect, together, until
from network import CLUSTER_NAME, NODES
from peers import FORWARDED_PORTS, SYMMETRIC_NAT, TRANSPORTS, Carrier, Pbx

from demo import Cluster

ENDINGS = {"Asterisk": Call.hang_up_at_asterisk, "the extension": Call.hang_up_at_extension}


@dataclass
class Trial:
    name: str
    call: Call
    ended_by: str


def public_peers(lab, _fault):
    without_srv = Pbx(lab, "tls", server=f"{CLUSTER_NAME}:5061", label="without SRV")
    return [*(role(lab, transport) for role in (Carrier, Pbx) for transport in TRANSPORTS), without_srv]


def peers_behind_nat(lab, fault):
    # No node can reach this PBX, so its calls wait for its next registration. That follows at once only if its
    # connection closes, and over TLS Asterisk 16 does not always make one.
    unreachable = [] if fault is Cluster.freeze else [Pbx(lab, "tcp", SYMMETRIC_NAT)]
    reachable = [Pbx(lab, transport, FORWARDED_PORTS) for transport in TRANSPORTS]
    return [Carrier(lab, "udp", FORWARDED_PORTS), *reachable, *unreachable]


async def run(fault, hangs_up, make_peers, lab):
    selected = lab.select(make_peers(lab, fault))
    await peers.configure(lab, selected)
    await together(peer.start() for peer in selected)
    trials = [trial for own in await together(set_up(lab.report, peer, hangs_up) for peer in selected) for trial in own]
    expect(lab.cluster.nodes_with_calls() == {"n1"}, "not all calls are on n1")
    await fault(lab.cluster)
    with lab.report.check("other nodes take over all calls"):
        await until(lambda: "n1" not in lab.cluster.nodes_with_calls(), "n1 has not lost its calls")
        expect(len(lab.cluster.items("calls")) == len(trials), "calls have ended")
    await together(go_on(lab.report, trial) for trial in trials)
    await together(call_again(lab.report, peer) for peer in selected)
    with lab.report.check("no call is left"):
        await until(lambda: not lab.cluster.items("calls"), "Tandem has not ended all calls")


async def set_up(report, peer, hangs_up):
    trials = []
    for direction, place, sides in (
        ("from", peer.call_tandem, {"caller": "Asterisk", "callee": "the extension"}),
        ("to", peer.call_asterisk, {"caller": "the extension", "callee": "Asterisk"}),
    ):
        name = f"{peer.name}, call {direction} Asterisk"
        with report.guard(f"{name}: before the fault"):
            call = await place()
            await call.talk()
            trials.append(Trial(name, call, sides[hangs_up]))
    return trials


async def go_on(report, trial):
    name, call = trial.name, trial.call
    with report.check(f"{name}: re-INVITE and ACK"):
        await until(lambda: reinvites(call), "no re-INVITE from another node")
        await until(lambda: any(each.status == 200 and each.is_acknowledged for each in reinvites(call)), "no ACK")
    with report.check(f"{name}: audio"):
        await call.talk()
    with report.check(f"{name}: hold and resume by each side"):
        await call.hold_at_asterisk()
        await call.hold_at_extension()
    with report.check(f"{name}: BYE from {trial.ended_by}"):
        await ENDINGS[trial.ended_by](call)


def reinvites(call):
    return [each for each in call.dialog.transactions("INVITE", sent=False) if each.request.peer != NODES["n1"]]


async def call_again(report, peer):
    with report.check(f"{peer.name}: a new call reaches it"):
        call = await peer.call_asterisk(node="n2")
        await call.talk()
        await call.hang_up_at_extension()
