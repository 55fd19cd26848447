"""Places an office's calls at its Asterisk, and at Tandem after the import of that Asterisk's own folder.

Each phone registers at both with one login. The carrier is one more Asterisk, which rings for any number.
"""

import asyncio
import json
import os
import subprocess
import time
from contextlib import suppress

from asterisk import files
from checks import LIMIT_S, Failure, expect, until
from lab import PASSWORD
from network import NODES, Machine
from offices import ANSWERED, CARRIER, REFUSED
from phones import CALLER_ID, Phones, of

from demo import API

DOMAIN = "acme.example"
# Before the login in a phone's Contact, so that the phones' dialplan takes a name too.
CONTACT = "s"
LOGIN = """
[{login}](phone)
from_user = {login}
from_domain = {domain}
outbound_auth = {login}

[{login}]
type = auth
username = {login}
password = {password}
"""
REGISTRATION = """
[{login}-at-{server}]
type = registration
max_random_initial_delay = 1
server_uri = sip:{server}
client_uri = sip:{login}@{domain}
contact_user = {contact}{login}
outbound_auth = {login}
"""


async def run(office, lab):
    old = lab.asterisk("old system", Machine(next(lab.hosts)))
    carrier = Phones(lab.asterisk("carrier", Machine(next(lab.hosts))))
    servers = [old.machine.address, NODES["n1"]]
    await start_old_system(old, office, carrier.asterisk.machine.address)
    await lab.cluster.start({"tenants": []})
    report = await move_in(lab, old.folder, office.country)
    try:
        await start_phones(carrier, "")
        await start_phones(lab.phones, logins(office, servers))
        wanted = len(office.logins) * len(servers)
        await until(lambda: registrations(lab.phones) == wanted, "not all phones have registered at both")
        for call in lab.select(office.calls):
            with lab.report.check(call.name):
                await compare(call, servers, (lab.phones, carrier), report)
    finally:
        carrier.manager.close()


async def start_old_system(old, office, carrier):
    another_day = time.strftime("%a", time.gmtime(time.time() + 3 * 86400)).lower()
    (old.folder / "sounds").mkdir(exist_ok=True)
    (old.folder / "sounds/menu.ulaw").write_bytes(b"\xff" * 8000)
    texts = files(office.folder).items()
    await old.start({n: t.replace("CARRIER_ADDRESS", carrier).replace("ANOTHER_DAY", another_day) for n, t in texts})


async def move_in(lab, source, country):
    """Returns the objects of the report."""
    out, environment = lab.folder / "import", os.environ | {"TANDEM_TOKEN": lab.cluster.token}
    options = ["--tenant", "acme", "--domain", DOMAIN, "--country", country, "--timezone", "UTC", "--out", out]
    for arguments in (
        ["import", "asterisk", source, *options],
        ["import", "load", out, "--api", API],
        ["tenant", "activate", "acme", "--api", API],
    ):
        command = [lab.cluster.program, *arguments]
        done = await asyncio.to_thread(subprocess.run, command, env=environment, capture_output=True, text=True)
        expect(done.returncode == 0, f"tandem {arguments[0]} {arguments[1]} has failed: {done.stderr}")
    return json.loads((out / "import.json").read_text())["objects"]


def logins(office, servers):
    blocks = [LOGIN.format(login=login, domain=DOMAIN, password=PASSWORD) for login in office.logins]
    for server in servers:
        blocks += [REGISTRATION.format(login=x, server=server, domain=DOMAIN, contact=CONTACT) for x in office.logins]
    return "".join(blocks)


async def start_phones(phones, pjsip):
    await phones.asterisk.start(files("phones") | files("import-phones"), {"pjsip.conf": pjsip})
    await phones.manager.connect(phones.asterisk.machine.address)


def registrations(phones):
    return len({m.call_id for m in phones.asterisk.sip.messages() if (m.method, m.status) == ("REGISTER", 200)})


async def compare(call, servers, parties, report):
    at_asterisk = await place(call, servers[0], parties, call.result)
    expect(at_asterisk == call.result, f"Asterisk gives `{at_asterisk}`, and not `{call.result}`")
    expected, source, words = call.difference or (at_asterisk, None, None)
    at_tandem = await place(call, servers[1], parties, expected)
    expect(at_tandem == expected, f"Tandem gives `{at_tandem}`, and Asterisk `{at_asterisk}`")
    if call.difference:
        notes = [line.get("note") or "" for line in report if line["source"].startswith(source)]
        expect(any(words in note for note in notes), f"the report does not name the difference at {source}: {notes}")


async def place(call, server, parties, expected):
    """Lets the call ring until it has the expected result or ends. Returns all that has happened until it is gone."""
    phones, carrier = parties
    caller = carrier if call.caller == CARRIER else phones
    identifier, events = f"caller-{next(caller.ids)}", caller.manager.events
    rung = [party.watch("Rings") for party in parties]

    def responses():
        return of(events["OriginateResponse"], identifier)

    def result():
        reached = sorted({event["Exten"].removeprefix(CONTACT) for rings in rung for event in rings()})
        ends = [ANSWERED if response["Response"] == "Success" else REFUSED for response in responses()]
        return " ".join(reached or ends)

    def is_settled():
        return result() == expected or (responses() and of(events["Hangup"], identifier))

    how = {"ChannelId": identifier, "CallerID": CALLER_ID, "Timeout": 2 * LIMIT_S * 1000, "Async": "yes"}
    channel = f"PJSIP/{call.caller}/sip:{call.number}@{server}"
    await caller.manager.act("Originate", Channel=channel, Context="steps", Exten="talk", Priority=1, **how)
    try:
        if call.keys:
            [response] = await until(responses, f"{server} does not answer")
            # `w` is a pause, in which the media path opens.
            await (await caller.phone(response, "the caller")).begin("digits", f"w{call.keys}")
        with suppress(Failure):
            await until(is_settled, "no result")
        # The test's own hang-up must not count as a refusal.
        has_stalled = not result()
    finally:
        # The call may have ended by itself.
        with suppress(Failure):
            await caller.manager.act("Hangup", Channel=identifier, Cause=16)
        await until(lambda: all(map(is_idle, parties)), f"the call at {server} does not end")
    return "nothing" if has_stalled else result()


def is_idle(party):
    events = party.manager.events
    return len(events["Newchannel"]) == len(events["Hangup"])
