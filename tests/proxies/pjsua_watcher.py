"""The phone of tests/e2e/support/pjsua.py, which also subscribes, and prints what it has made of each event."""

import re
import sys

import pjsua
from pjsua import pj


def report(event: str) -> None:
    print(f"\nevent: {event}", flush=True)


class Buddy(pj.Buddy):
    def onBuddyState(self) -> None:
        # The binding frees `presStatus` with its owner.
        info = self.getInfo()
        report(f"buddy {info.presStatus.statusText}")


class Call(pjsua.Call):
    def onCallState(self, _: object) -> None:
        info = self.getInfo()
        report(f"call {info.stateText} {info.lastStatusCode}")


class Phone(pjsua.Phone):
    def create(self, settings: pj.AccountConfig) -> None:
        settings.mwiConfig.enabled = True
        super().create(settings)

    def onRegState(self, state: pj.OnRegStateParam) -> None:
        report(f"registration {state.code}")

    def onMwiInfo(self, info: pj.OnMwiInfoParam) -> None:
        for waiting in re.findall(r"Messages-Waiting: (\w+)", info.rdata.wholeMsg):
            report(f"messages {waiting}")

    def run(self, command: str) -> None:
        if not command.startswith("watch "):
            return super().run(command)
        self.buddy, settings = Buddy(), pj.BuddyConfig()
        settings.uri, settings.subscribe = command.split()[1], True
        self.buddy.create(self, settings)


if __name__ == "__main__":
    pjsua.Call, pjsua.Phone = Call, Phone
    pjsua.main(*sys.argv[1:])
