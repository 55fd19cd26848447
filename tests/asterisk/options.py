"""Asterisk's endpoint options, each in both roles and for calls in both directions. Each has its own Asterisk."""

import re
from collections.abc import Callable
from contextlib import asynccontextmanager, nullcontext
from dataclasses import dataclass, field
from functools import partial

import peers
from calls import Call
from checks import expect, together, until
from network import PHONES
from peers import SYMMETRIC_NAT, TRANSPORTS, Carrier, Pbx

# The shortest that RFC 4028 allows. The refresh is due after half of it.
SESSION_S = 90
SHORT_SESSION = f"timers_sess_expires = {SESSION_S}"
LONG_SESSION = "timers_min_se = 3600\ntimers_sess_expires = 3600"
T38 = "t38_udptl = yes\nt38_udptl_ec = redundancy"
DIRECT_MEDIA = "direct_media = yes"


def answered_invite(call):
    return next(invite for invite in call.dialog.transactions("INVITE") if invite.status == 200)


async def has_no_timer(call):
    expect(not answered_invite(call).response.header("Session-Expires"), "the call has a session timer")


def session_interval(message):
    return int(message.header("Session-Expires").partition(";")[0] or 0)


async def is_refreshed(call):
    """Two refreshes take the call beyond the time at which a missing one would end it."""
    first = answered_invite(call)
    interval = session_interval(first.response)
    expect(interval, "the call has no session timer")
    if not first.request.is_sent and interval == session_interval(first.request):
        return  # Asterisk has accepted Tandem's interval, which is too long to wait for.
    expect(interval == SESSION_S, f"the session interval is {interval} s")
    known = len(call.dialog.transactions("INVITE", "UPDATE"))

    def refreshes():
        return [each for each in call.dialog.transactions("INVITE", "UPDATE")[known:] if each.status == 200]

    await call.talk()
    await until(lambda: len(refreshes()) >= 2, "no two refreshes", SESSION_S + 10)


async def has_long_session(call):
    interval = session_interval(answered_invite(call).response)
    expect(interval == 3600, f"the session interval is {interval} s")


async def has_prack(call):
    await until(lambda: any(prack.status == 200 for prack in call.dialog.transactions("PRACK")), "no PRACK's 200")


async def has_direct_media(call, method="INVITE"):
    def offers():
        sent = call.dialog.transactions(method, sent=True)
        return [each for each in sent if f"c=IN IP4 {PHONES}\r" in each.request.text and each.status]

    await until(offers, f"no {method} with the phone's address")
    await until(lambda: offers()[-1].status == 200, f"the {method} with the phone's address is not accepted")


async def has_direct_media_by_update(call):
    await has_direct_media(call, "UPDATE")


@asynccontextmanager
async def commit_after_update(peer):
    """Makes Asterisk's UPDATE reach Tandem before its answer is committed, which otherwise is a race."""
    log = peer.asterisk.sip
    known = len(log.messages())
    with peer.lab.cluster.without_commits():
        yield
        await until(lambda: any(message.method == "UPDATE" for message in log.messages()[known:]), "no UPDATE")


async def has_digits_as_events(call):
    await call.send_digits()
    expect(has_events(call) and not call.dialog.transactions("INFO"), "the digits are not RFC 4733 events")


async def has_digits_as_info(call):
    await call.send_digits()
    for sent in (True, False):
        expect(call.dialog.transactions("INFO", sent=sent), f"{'Asterisk' if sent else 'Tandem'} has sent no INFO")


async def has_digits_as_tones(call):
    await call.send_digits()
    expect(not has_events(call) and not call.dialog.transactions("INFO"), "the digits are not tones")


def has_events(call):
    return all("telephone-event" in call.dialog.last_sdp(sent) for sent in (True, False))


async def has_srtp(call):
    for sent in (True, False):
        expect(re.search(r"m=audio .*a=crypto:", call.dialog.last_sdp(sent), re.DOTALL), "an SDP has no key")


async def has_private_address(call):
    expect("c=IN IP4 10." in call.dialog.last_sdp(sent=True), "Asterisk's SDP does not have its private address")


async def fax(call, mode):
    """The caller sends."""
    sender, receiver = (call.near, call.far) if answered_invite(call).request.is_sent else (call.far, call.near)
    for outcome in await together([sender.fax("send-fax"), receiver.fax("receive-fax")]):
        expect((outcome["Status"], outcome["Pages"]) == ("SUCCESS", "1"), f"the fax has failed: {outcome['Error']}")
        expect(outcome["Mode"] == mode, f"the fax has used {outcome['Mode']}")


async def faxes_with_t38(call):
    await fax(call, "T38")


async def faxes_with_g711(call):
    await fax(call, "audio")


@dataclass
class Option:
    """`shows` checks that the option has its effect. Unless the call is a fax, it is then held and resumed."""

    label: str
    endpoint: str
    shows: Callable
    peer: dict = field(default_factory=dict)
    is_fax: bool = False
    directions: tuple = ("to", "from")
    while_answering: Callable = nullcontext


OPTIONS = [
    Option("timers=yes", f"timers = yes\n{SHORT_SESSION}", is_refreshed),
    Option("timers=required", f"timers = required\n{SHORT_SESSION}", is_refreshed),
    Option("timers=always", f"timers = always\n{SHORT_SESSION}", is_refreshed),
    # Asterisk 16 does not respond at all to a first INVITE with a shorter interval.
    Option("timers_min_se=3600", LONG_SESSION, has_long_session, directions=("from",)),
    Option("timers=no", "timers = no", has_no_timer),
    Option("100rel=required", "100rel = required", has_prack),
    Option("direct_media=yes", DIRECT_MEDIA, has_direct_media),
    Option(
        "direct_media_method=update",
        f"{DIRECT_MEDIA}\ndirect_media_method = update",
        has_direct_media_by_update,
        while_answering=commit_after_update,
    ),
    Option("dtmf_mode=rfc4733", "dtmf_mode = rfc4733", has_digits_as_events),
    Option("dtmf_mode=auto", "dtmf_mode = auto", has_digits_as_events),
    Option("dtmf_mode=info", "dtmf_mode = info", has_digits_as_info),
    Option("dtmf_mode=inband", "dtmf_mode = inband", has_digits_as_tones, {"settings": {"dtmf_fallback": "inband"}}),
    Option("media_encryption=sdes", "", has_srtp, {"transport": "tls"}),
    Option("srtp_tag_32=yes", "srtp_tag_32 = yes", has_srtp, {"transport": "tls"}),
    Option("media_encryption_optimistic=yes", "media_encryption_optimistic = yes", Call.talk, {"transport": "tls"}),
    Option("t38_udptl=yes", T38, faxes_with_t38, is_fax=True),
    Option("t38_udptl=no", "t38_udptl = no", faxes_with_g711, is_fax=True),
    Option("t38_udptl=yes with SRTP", T38, faxes_with_g711, {"transport": "tls"}, is_fax=True),
]
# A carrier needs an address that Tandem can reach, so these are only for the PBX.
BEHIND_NAT = [Option("", "", has_private_address, {"transport": each, "nat": SYMMETRIC_NAT}) for each in TRANSPORTS]


async def run(lab):
    cases = [(role, option) for option in OPTIONS for role in (Carrier, Pbx)] + [(Pbx, each) for each in BEHIND_NAT]
    options = {role(lab, label=each.label, endpoint=each.endpoint, **each.peer): each for role, each in cases}
    selected = lab.select(options)
    await peers.configure(lab, selected)
    pausing = [peer for peer in selected if options[peer].while_answering is commit_after_update]
    waiting = [peer for peer in selected if options[peer].shows is is_refreshed]
    others = (peer for peer in selected if peer not in pausing + waiting)

    async def one_by_one(queue):
        for peer in queue:
            await try_option(lab, peer, options[peer])

    # What pauses nodes runs alone. Then the calls that wait for refreshes run beside three other options at a time.
    await one_by_one(pausing)
    await together([*(one_by_one([peer]) for peer in waiting), *(one_by_one(others) for _ in range(3))])


async def try_option(lab, peer, option):
    while_answering = partial(option.while_answering, peer)
    places = {"to": partial(peer.call_asterisk, while_answering=while_answering), "from": peer.call_tandem}

    async def try_direction(direction):
        with lab.report.check(f"{peer.name}, call {direction} Asterisk"):
            async with await places[direction]() as call:
                await try_call(call, option)

    with lab.report.guard(f"{peer.name}: the set-up"):
        await peer.start()
        await together(map(try_direction, option.directions))
    peer.asterisk.stop()


async def try_call(call, option):
    await option.shows(call)
    if not option.is_fax:
        await call.talk()
        await call.hold_at_asterisk()
        await call.hold_at_extension()
    await call.hang_up_at_asterisk()
