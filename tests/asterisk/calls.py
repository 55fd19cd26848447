"""What can be done with an answered call, and what must follow."""

from contextlib import suppress
from dataclasses import dataclass

from checks import Failure, expect, together, until
from phones import Phone
from sip_log import Dialog

DIGITS = "1590*#"


async def talk(one, other):
    await together([one.hear(other), other.hear(one)])


async def hang_up(one, other):
    expect(not other.has_ended(), f"{other.name} was hung up before")
    await one.hang_up()
    await until(other.has_ended, f"{other.name} is not hung up")


@dataclass
class Call:
    """`near` is the phone behind Asterisk, and `far` the extension. `dialog` is the one between Asterisk and Tandem."""

    near: Phone
    far: Phone
    dialog: Dialog

    def __post_init__(self):
        self.near.name, self.far.name = "Asterisk's phone", "the extension"

    async def __aenter__(self):
        return self

    async def __aexit__(self, *_):
        """A failed check leaves no call behind."""
        for phone in (self.near, self.far):
            with suppress(Failure):
                await phone.hang_up()

    async def talk(self):
        await talk(self.near, self.far)

    async def hold_at_asterisk(self):
        await self.hold_and_resume(self.near, self.dialog)

    async def hold_at_extension(self):
        await self.hold_and_resume(self.far, self.far.dialog)

    async def hold_and_resume(self, phone, dialog):
        await renegotiate(phone, "hold", dialog, "sendonly", ("recvonly", "inactive"))
        await renegotiate(phone, "talk", dialog, "sendrecv", ("sendrecv",))
        await self.talk()

    async def hang_up_at_asterisk(self):
        await hang_up(self.near, self.far)
        await self.await_bye(sent=True)

    async def hang_up_at_extension(self):
        await hang_up(self.far, self.near)
        await self.await_bye(sent=False)

    async def await_bye(self, sent):
        await until(
            lambda: any(bye.status == 200 for bye in self.dialog.transactions("BYE", sent=sent)), "no BYE's 200"
        )

    async def send_digits(self):
        for sender, receiver in ((self.near, self.far), (self.far, self.near)):
            await send_digits(sender, receiver)


async def renegotiate(phone, step, dialog, offer, answers):
    known = len(dialog.transactions("INVITE", sent=True))

    def accepted():
        invites = dialog.transactions("INVITE", sent=True)[known:]
        return [invite for invite in invites if f"a={offer}" in invite.request.text and invite.status == 200]

    await phone.begin(step)
    invite, *_ = await until(accepted, f"no re-INVITE with {offer} is accepted")
    expect(any(f"a={answer}" in invite.response.text for answer in answers), f"{offer} has the wrong answer")


async def send_digits(sender, receiver):
    events = receiver.watch("DTMFEnd")

    def received():
        return "".join(event["Digit"] for event in events() if event["Direction"] == "Received")

    await sender.begin("digits", DIGITS)
    await until(lambda: received().endswith(DIGITS[-1]), f"{receiver.name} does not get the last digit")
    expect(received() == DIGITS, f"{receiver.name} gets {received()} for {DIGITS}")
