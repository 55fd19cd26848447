"""Survival mode: one of two sites fails, and a carrier and two phones behind symmetric NATs keep calling."""

import asyncio
import re
from collections import Counter
from contextlib import suppress
from decimal import Decimal

from asterisk import files
from calls import Call, hang_up
from checks import Failure, expect, together, until
from lab import PASSWORD, tenant
from network import NODES, SITES, Machine, MachineBehindNat

from demo import Cluster

ANN, BOB = "102", "103"
MACS = {number: f"001565aab{number}" for number in (ANN, BOB)}
# Of each kind. One more is placed before the fault, and one after the repair.
CALLS = 34
# Each PSTN call has a number of its own, by which its CDR is found.
DIDS = [f"+4420758667{index:02}" for index in range(CALLS + 2)]
NATIONAL = [f"+4420794601{index:02}" for index in range(CALLS + 2)]
BALANCE, ALLOWANCE, PER_MINUTE = "100.00", "10.00", "0.06"
GRACE_S = 15


async def run(fault, failing, lab):
    """All peers prefer the site that fails."""
    [surviving] = SITES.keys() - {failing}
    cluster, report = lab.cluster, lab.report
    ann, bob, carrier = peers = await set_up(lab, failing, surviving)
    # Each kind's calls: the Asterisk that sends it, the dialled number, and the number that rings.
    kinds = {
        "internal": [(ann, BOB, BOB)] * (CALLS + 2),
        "inbound": [(carrier, did, ANN) for did in DIDS],
        "outbound": [(bob, number, number) for number in NATIONAL],
    }
    await together(call(lab, *calls[0]) for calls in kinds.values())
    await until(lambda: len(cluster.items("cdrs")) == len(kinds), "the calls before the fault have no CDRs")

    async with fault(cluster, failing):
        await together(await_response(phone, surviving) for phone in (ann, bob))
        await asyncio.sleep(GRACE_S)
        traces = [watch(peer) for peer in peers]
        counts = await together(call_all(lab, kind, calls[1:-1]) for kind, calls in kinds.items())
        completed, placed = sum(counts), CALLS * len(kinds)
        with report.check(f"{completed} of {placed} calls complete"):
            expect(completed >= 0.99 * placed, "that is less than 99 %")
        with report.check(f"site {failing} {'responds with 503' if fault is Cluster.cut_off else 'is silent'}"):
            for trace in traces:
                statuses = final_statuses(trace(), failing)
                expect(statuses == ({503} if fault is Cluster.cut_off else set()), f"it has sent {statuses}")

    await until(lambda: is_settled(cluster), "the nodes have not booked their journals", 30)
    with report.check("a call of each kind completes after the repair"):
        await together(call(lab, *calls[-1]) for calls in kinds.values())
    await check_billing(lab, sum(map(answered_numbers, peers), Counter()))


async def set_up(lab, first, second):
    machines = {ANN: MachineBehindNat, BOB: MachineBehindNat, "carrier": Machine}
    ann, bob, carrier = peers = [lab.asterisk(name, machine(next(lab.hosts))) for name, machine in machines.items()]
    lab.cluster.sites = {name: site for site, names in SITES.items() for name in names}
    await lab.start(apply_file(carrier.machine.address))
    lab.cluster.request("cluster/survival", {"enabled": True})
    both = [files("two-sites"), files("peer"), {"extensions.conf": f"[globals]\nFIRST = {first}\nSECOND = {second}"}]
    await together([carrier.start(*both), start_phone(lab, ann, ANN, both), start_phone(lab, bob, BOB, both)])
    await together(await_response(peer, site) for peer in peers for site in SITES)
    await until(lambda: is_settled(lab.cluster), "the nodes have no allowances")
    return peers


def apply_file(carrier):
    rate = {"prefix": "+44", "per_minute": PER_MINUTE, "increments": "60/60"}
    account = {"balance": BALANCE, "rate_deck": "retail", "survival_allowance": ALLOWANCE}
    # By default, fraud detection blocks an extension after 30 outbound calls in a minute.
    acme = tenant(account=account | {"guard": {"calls_per_minute": 100}})
    acme["extensions"] += [{"number": number, "password": PASSWORD} for number in (ANN, BOB)]
    device = {"vendor": "yealink", "model": "t54w", "secret": PASSWORD}
    acme["devices"] = [device | {"mac": mac, "extension": number} for number, mac in MACS.items()]
    acme["numbers"] += [{"number": did, "to": {"extension": ANN}} for did in DIDS]
    return {
        "rate_decks": [{"name": "retail", "currency": "USD", "rates": [rate]}],
        "trunks": [{"name": "carrier", "proxy": f"sip:{carrier}", "from": [carrier], "prefixes": ["+"]}],
        "tenants": [acme],
    }


async def start_phone(lab, phone, number, configurations):
    """Asterisk sends no instance ID. A device's credentials make its two registrations the two flows of one phone."""

    def servers():
        return {m.peer for m in phone.sip.messages() if (m.method, m.status) == ("REGISTER", 200)}

    file = lab.cluster.provisioning_file(PASSWORD, f"{MACS[number]}.cfg")
    username, password = (re.search(rf"account\.1\.{key} = (\S+)", file)[1] for key in ("auth_name", "password"))
    account = files("two-sites-phone")
    for key, value in {"NUMBER": number, "USERNAME": username, "PASSWORD": password}.items():
        account = {name: text.replace(key, value) for name, text in account.items()}
    await phone.start(*configurations, account)
    await until(lambda: len(servers()) == len(SITES), f"{number} has not registered at both sites")


def watch(asterisk):
    """Returns a function that lists the SIP messages from now on."""
    known = len(asterisk.sip.messages())
    return lambda: asterisk.sip.messages()[known:]


def responses_from(messages, site):
    addresses = [NODES[name] for name in SITES[site]]
    return [m for m in messages if m.status and not m.is_sent and m.peer in addresses]


def final_statuses(messages, site):
    return {m.status for m in responses_from(messages, site) if m.method in ("INVITE", "REGISTER") and m.status >= 200}


async def await_response(asterisk, site):
    trace = watch(asterisk)
    await until(lambda: responses_from(trace(), site), f"{asterisk.folder.name} gets no response from site {site}")


async def call(lab, asterisk, number, rings, checks_audio=True):
    caller, callee = await lab.phones.dial("behind", f"sip:{number}@{asterisk.machine.address}", rings=rings)
    async with Call(caller, callee, dialog=None) as answered:
        if checks_audio:
            await answered.talk()
        await hang_up(*((callee, caller) if checks_audio else (caller, callee)))


async def call_all(lab, kind, calls):
    """Returns how many have completed. Stops at the second failure, after which 99 % cannot be reached."""
    completed = 0
    for index, each in enumerate(calls):
        try:
            await call(lab, *each, checks_audio=index % 4 == 0)
            completed += 1
        except Failure as failure:
            print(f"       {lab.report.scenario}: {kind} call {index + 1}: {failure}")
            if index > completed:
                break
    return completed


def is_settled(cluster):
    """Whether all nodes are up, with an empty journal and their full allowance."""

    def summary(node):
        return node["state"], node["calls"], node["waiting_cdrs"], [each["amount"] for each in node["allowances"]]

    with suppress(Failure):
        return all(
            summary(node) == ("standby", 0, 0, [ALLOWANCE]) for node in cluster.request("cluster/survival")["nodes"]
        )


def answered_numbers(asterisk):
    """The dialled number of each call of this Asterisk that a node has answered."""
    responses = [m for site in SITES for m in responses_from(asterisk.sip.messages(), site)]
    to = {m.call_id: m.header("To") for m in responses if (m.method, m.status) == ("INVITE", 200)}
    return Counter(re.search(r"sip:(.*?)@", header)[1] for header in to.values())


async def check_billing(lab, answered):
    def cdrs():
        return lab.cluster.items("cdrs?limit=1000")

    def booked():
        return Counter(cdr.get("dialled", cdr["to"]) for cdr in cdrs() if cdr["status"] == "answered")

    with lab.report.check(f"each of {answered.total()} answered calls has one CDR"):
        with suppress(Failure):
            await until(lambda: booked() >= answered, "CDRs are missing")
        found = booked()
        expect(found == answered, f"missing: {dict(answered - found)}, surplus: {dict(found - answered)}")
    costs = sum(Decimal(cdr["cost"] or 0) for cdr in cdrs())
    with lab.report.check(f"the balance is {BALANCE} less the CDRs' {costs}"):
        due = Decimal(PER_MINUTE) * sum(answered[number] for number in NATIONAL)
        expect(costs == due, f"the answered calls cost {due}")
        balance = lab.cluster.request("tenants/acme/account")["balance"]
        expect(Decimal(balance) == Decimal(BALANCE) - costs, f"it is {balance}")
