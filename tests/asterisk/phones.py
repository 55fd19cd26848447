"""All phones of a lab. They are channels of one Asterisk, which runs the steps of conf/phones/extensions.conf."""

import asyncio
import itertools
from contextlib import nullcontext

import tiff
from asterisk import files
from checks import LIMIT_S, expect, until
from manager import Manager
from sip_log import Dialog

# Each phone plays a pitch of its own. These are far enough apart for WaitForTone, and clear of the fax tones.
PITCHES = [pitch for pitch in range(400, 3300, 50) if pitch not in (1100, 2100)]
CALLER_ID = "+447700900123"


class Phones:
    def __init__(self, asterisk):
        self.asterisk, self.manager = asterisk, Manager()
        self.pitches, self.ids = itertools.cycle(PITCHES), itertools.count()
        # A callee is recognised as the next phone that rings, so only one call is set up at a time.
        self.dialling = asyncio.Lock()

    async def start(self, *configurations):
        await self.asterisk.start(files("phones"), *configurations)
        (self.asterisk.folder / "page.tif").write_bytes(tiff.page())
        await self.manager.connect(self.asterisk.machine.address)

    async def dial(self, endpoint, uri, while_answering=nullcontext, rings=None):
        """Returns the caller and the callee. `while_answering` makes a context in which the callee answers.

        `rings` is the number at which the callee rings. With it, other calls can be set up at the same time.
        """
        identifier, events, all_rung = f"caller-{next(self.ids)}", self.manager.events, self.watch("Rings")
        place = {"Context": "steps", "Exten": "talk", "Priority": 1}
        how = {"ChannelId": identifier, "CallerID": CALLER_ID, "Timeout": LIMIT_S * 1000, "Async": "yes"}

        def rung():
            return [event for event in all_rung() if rings in (None, event["Exten"])]

        def results():
            return of(events["OriginateResponse"], identifier)

        await self.manager.act("Originate", Channel=f"PJSIP/{endpoint}/{uri}", **place, **how)
        await until(lambda: rung() or results(), f"the call to {uri} rings no phone")
        ends = [end["Cause-txt"] for end in of(events["Hangup"], identifier)]
        expect(rung(), f"the call to {uri} rings no phone: {' '.join(ends) or 'something else has answered'}")
        callee = await self.answer(rung()[0], while_answering)
        [result] = await until(results, "the caller gets no answer")
        expect(result["Response"] == "Success", "the call fails after the answer")
        return await self.phone(result, "the caller"), callee

    async def answer(self, ringing, while_answering=nullcontext):
        callee = await self.phone(ringing, "the callee")
        answered = callee.watch("Answered")
        async with while_answering():
            await callee.begin("answer")
        # Asterisk loses a redirection that comes while it follows another.
        await until(answered, "the callee does not answer")
        return callee

    async def phone(self, event, name):
        expect(not of(self.manager.events["Hangup"], event["Uniqueid"]), f"{name} is hung up at once")
        call_id = await self.manager.act("Getvar", Channel=event["Channel"], Variable="CHANNEL(pjsip,call-id)")
        phone = Phone(self, event, name, Dialog(self.asterisk.sip, call_id["Value"]))
        await phone.set("PITCH", phone.pitch)
        return phone

    def watch(self, name):
        """Returns a function that lists the events of that name from now on."""
        events = self.manager.events[name]
        known = len(events)
        return lambda: events[known:]


def of(events, identifier):
    return [event for event in events if event.get("Uniqueid") == identifier]


class Phone:
    def __init__(self, phones, event, name, dialog):
        self.phones, self.name, self.dialog = phones, name, dialog
        self.channel, self.id, self.caller_id = event["Channel"], event["Uniqueid"], event["CallerIDNum"]
        self.pitch = next(phones.pitches)

    def watch(self, name):
        events = self.phones.watch(name)
        return lambda: of(events(), self.id)

    def has_ended(self):
        return bool(of(self.phones.manager.events["Hangup"], self.id))

    async def act(self, action, **fields):
        expect(not self.has_ended(), f"{self.name} was hung up")
        await self.phones.manager.act(action, Channel=self.channel, **fields)

    async def set(self, variable, value):
        await self.act("Setvar", Variable=variable, Value=value)

    async def begin(self, step, argument=""):
        await self.set("ARGUMENT", argument)
        await self.act("Redirect", Context="steps", Exten=step, Priority=1)

    async def hear(self, other):
        heard = self.watch("Heard")
        await self.begin("listen", other.pitch)
        await until(heard, f"{self.name} does not hear {other.name}")

    async def fax(self, step):
        """Returns the event with the outcome."""
        ended = self.watch("FaxEnded")
        await self.begin(step)
        return (await until(ended, f"the fax of {self.name} has not ended", 90))[0]

    async def hang_up(self):
        await self.act("Hangup", Cause=16)
