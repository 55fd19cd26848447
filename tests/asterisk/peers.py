"""Asterisk as a carrier and as a customer's PBX: its configuration, and Tandem's for it."""

import manual
from asterisk import files
from calls import Call
from checks import expect
from lab import DID, EXTENSION, PASSWORD, tenant
from network import CLUSTER_NAME, NODES, Machine, MachineBehindNat
from sip_log import Dialog

TRANSPORTS = ("udp", "tcp", "tls")
SYMMETRIC_NAT, FORWARDED_PORTS = "behind symmetric NAT", "behind NAT with forwarded ports"


class Peer:
    """TLS goes with SRTP. `endpoint` adds options to Asterisk's endpoint, and `settings` to the trunk or extension."""

    def __init__(self, lab, transport="udp", nat="", server=CLUSTER_NAME, label="", endpoint="", settings=None):
        self.transport, self.nat, self.server, self.endpoint = transport, nat, server, endpoint
        self.settings = {"srtp": transport == "tls", **(settings or {})}
        self.name = " ".join(filter(None, (self.role, "over", transport.upper(), nat, label)))
        self.host = next(lab.hosts)
        self.machine = MachineBehindNat(self.host, nat == FORWARDED_PORTS) if nat else Machine(self.host)
        self.lab, self.asterisk = lab, None

    async def start(self):
        self.asterisk = self.lab.asterisk(self.name, self.machine)
        uri = f"sip:{self.server}" + ("" if self.transport == "udp" else f"\\;transport={self.transport}")
        role = manual.replace(self.configuration(), f"sip:{CLUSTER_NAME}", uri)
        parts = [role, files("peer"), {"pjsip.conf": f"[tandem](+type=endpoint)\n{self.endpoint}"}]
        parts += map(manual.configuration, {"udp": (), "tcp": ("TCP",), "tls": self.tls_headings}[self.transport])
        if "inband" in self.endpoint:
            # That bridge would pass the tones on unheard, to a phone that expects INFO.
            parts.append({"modules.conf": "noload = bridge_native_rtp.so"})
        if self.nat == FORWARDED_PORTS:
            nat = manual.replace(manual.configuration("NAT"), "203.0.113.7", self.machine.public_address)
            parts.append(manual.replace(nat, "[udp]", f"[{self.transport}]"))
        await self.asterisk.start(*parts)

    async def call_tandem(self):
        """The phone behind Asterisk calls the extension."""
        async with self.lab.phones.dialling:
            known = len(self.asterisk.sip.messages())
            caller, callee = await self.lab.phones.dial("behind", f"sip:{self.dials}@{self.machine.address}")
            return Call(near=caller, far=callee, dialog=self.dialog_since(known))

    async def call_asterisk(self, **how):
        """The extension calls the phone behind Asterisk."""
        async with self.lab.phones.dialling:
            known = len(self.asterisk.sip.messages())
            caller, callee = await self.lab.dial_from_extension(self.number, **how)
            return Call(near=callee, far=caller, dialog=self.dialog_since(known))

    def dialog_since(self, known):
        messages = self.asterisk.sip.messages()[known:]
        invites = [m for m in messages if m.method == "INVITE" and "tag=" not in m.header("To")]
        invites = [invite for invite in invites if invite.peer in NODES.values()]
        expect(invites, "the call has not passed this Asterisk")
        expect(invites[-1].transport == self.transport, f"the call uses {invites[-1].transport}")
        return Dialog(self.asterisk.sip, invites[-1].call_id)


class Carrier(Peer):
    role, dials = "carrier", DID
    tls_headings = ("TLS",)

    @property
    def number(self):
        return f"+441632960{self.host}"

    def configuration(self):
        return manual.configuration("Asterisk as a carrier")

    def add_to(self, trunks, acme):
        address = self.machine.public_address
        proxy = f"sip:{address};transport={self.transport}"
        trunk = {"name": f"carrier-{self.host}", "proxy": proxy, "from": [address], "prefixes": [self.number]}
        trunks.append(trunk | self.settings)


class Pbx(Peer):
    role, dials = "PBX", EXTENSION
    tls_headings = ("TLS", "A PBX on TLS")

    @property
    def number(self):
        return f"+442079460{self.host}"

    @property
    def account(self):
        return f"9{self.host}"

    def configuration(self):
        blocks = manual.replace(manual.configuration("Asterisk as a customer's PBX"), "900", self.account)
        return manual.replace(blocks, "type = registration", "type = registration\nmax_random_initial_delay = 1")

    async def start(self):
        await super().start()
        await self.lab.cluster.await_registration(self.account)

    def add_to(self, trunks, acme):
        extension = {"number": self.account, "password": PASSWORD, "pbx": {"channels": 30}}
        acme["extensions"].append(extension | self.settings)
        acme["numbers"].append({"number": self.number, "to": {"extension": self.account}})


async def configure(lab, peers):
    """Starts the cluster and the phones, but not the peers."""
    trunks, acme = [], tenant()
    for peer in peers:
        peer.add_to(trunks, acme)
    await lab.start({"trunks": trunks, "tenants": [acme]})
