"""What one scenario runs: a cluster with the tenant acme, the phones, and some Asterisks."""

import itertools
import re

from asterisk import Asterisk
from certificates import Authority
from checks import expect
from network import NODES, PHONE_MACHINE
from phones import Phones

from demo import Cluster

PASSWORD = "choose-a-long-one"
# The phone that is registered at Tandem.
EXTENSION, DID = "101", "+442075866660"


def tenant(**settings):
    return {
        "name": "acme",
        "domain": "acme.example",
        "dial_rules": {"country": "44", "international": "00", "national": "0", "emergency": ["999"]},
        "extensions": [{"number": EXTENSION, "password": PASSWORD, "calls": 100}],
        "numbers": [{"number": DID, "to": {"extension": EXTENSION}}],
        **settings,
    }


class Lab:
    def __init__(self, root, program, folder, report, wanted):
        folder.mkdir()
        self.root, self.folder, self.report, self.wanted = root, folder, report, wanted
        self.authority = Authority(folder)
        self.cluster = Cluster(program, folder / "tandem", self.authority)
        self.asterisks, self.hosts = [], itertools.count(128)
        self.phones = Phones(self.asterisk("phones", PHONE_MACHINE))

    async def __aenter__(self):
        return self

    async def __aexit__(self, *_):
        self.phones.manager.close()
        for asterisk in self.asterisks:
            asterisk.stop()
            asterisk.machine.remove()
        self.cluster.stop()

    def select(self, cases):
        """The cases whose names have the text that the command line asks for."""
        selected = [case for case in cases if self.wanted.lower() in case.name.lower()]
        expect(selected, f"no case has {self.wanted} in its name")
        return selected

    def asterisk(self, name, machine):
        """An Asterisk that is not started yet."""
        machine.create()
        asterisk = Asterisk(self.root, self.folder / re.sub(r"\W+", "-", name.lower()), machine)
        self.authority.issue(asterisk.folder / "keys", f"IP:{machine.public_address}")
        self.asterisks.append(asterisk)
        return asterisk

    async def start(self, apply_file, *phone_configurations):
        await self.cluster.start(apply_file)
        await self.phones.start(*phone_configurations)
        await self.cluster.await_registration(EXTENSION)

    async def dial_from_extension(self, number, node="n1", **how):
        return await self.phones.dial(EXTENSION, f"sip:{number}@{NODES[node]}", **how)
