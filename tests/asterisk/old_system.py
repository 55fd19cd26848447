"""Asterisk behind the fallback trunk, during a cut-over: the phone 101 has moved to Tandem, 102 and 103 have not."""

import manual
from asterisk import files
from calls import hang_up, talk
from checks import expect, until
from lab import EXTENSION, PASSWORD, tenant
from network import Machine

UNMOVED = "102"
# What the importers give an extension that has a mailbox.
TO_VOICEMAIL = dict.fromkeys(("busy", "no_answer", "unreachable"), "voicemail")
# chan_sip would take a call with an extension in `From` for one of that phone, and ask for its password.
ACCOUNT = {"auth": {"username": "tandem", "password": PASSWORD}, "from_user": "username"}
TRUNK_SETTINGS = {"PJSIP": {}, "chan_sip": ACCOUNT}


async def run(driver, lab):
    old = lab.asterisk("old system", Machine(next(lab.hosts)))
    address = old.machine.address
    office = files(f"old-{driver.lower()}")
    await old.start(office, manual.configuration("Asterisk as the old system"), manual.configuration(f"With {driver}"))
    phones = {name: text.replace("OLD_SYSTEM", address) for name, text in files("old-phones").items()}
    await lab.start(apply_file(address, TRUNK_SETTINGS[driver]), phones)
    await until(lambda: has_registered_at(lab.phones.asterisk, address), "the unmoved phones have not registered")

    with lab.report.check("a moved phone calls an unmoved one"):
        await converse(*await lab.dial_from_extension(UNMOVED), EXTENSION)
    with lab.report.check("a moved phone calls an unmoved one through another node"):
        await converse(*await lab.dial_from_extension(UNMOVED, node="n3"), EXTENSION)
    with lab.report.check("an unmoved phone calls a moved one"):
        await converse(*await lab.phones.dial(UNMOVED, f"sip:{EXTENSION}@{address}"), UNMOVED)
    with lab.report.check("a moved phone transfers a caller from the old system to an unmoved phone"):
        caller, moved = await lab.phones.dial("103", f"sip:{EXTENSION}@{address}")
        await talk(caller, moved)
        rung = lab.phones.watch("Rings")
        await moved.begin("transfer", f"sip:{UNMOVED}@acme.example")
        ringing, *_ = await until(rung, f"{UNMOVED} does not ring")
        await converse(caller, await lab.phones.answer(ringing), "103")


def apply_file(address, settings):
    trunk = {"name": "acme-old", "tenant": "acme", "proxy": f"sip:{address}", "from": [address], **settings}
    extensions = [{"number": number, "password": PASSWORD, "forward": TO_VOICEMAIL} for number in ("101", "102", "103")]
    return {"trunks": [trunk], "tenants": [tenant(extensions=extensions, fallback_trunk="acme-old")]}


def has_registered_at(phones, address):
    responses = [m for m in phones.sip.messages() if (m.method, m.status, m.peer) == ("REGISTER", 200, address)]
    return len({response.call_id for response in responses}) == 2


async def converse(caller, callee, caller_id):
    await talk(caller, callee)
    await hang_up(callee, caller)
    expect(callee.caller_id == caller_id, f"the callee sees {callee.caller_id}, and not {caller_id}")
