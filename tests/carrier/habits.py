"""The habits of real carriers, and the trunk settings with which Tandem meets each."""

from dataclasses import dataclass, field

Settings = dict[str, object]

CUSTOMER_DOMAIN = "sip.provider.example"
ONE_SOURCE: Settings = {"source": "registered"}


@dataclass(frozen=True)
class Habit:
    """Without `remedy`, `tandem trunks test` must fail at `check`. The trunk has the settings `given` in any case."""

    name: str
    description: str
    check: str = ""
    remedy: Settings = field(default_factory=dict)
    given: Settings = field(default_factory=dict)


HABITS = {
    habit.name: habit
    for habit in (
        Habit("lenient", "has none of the other habits"),
        Habit("one-address", "admits one source address, that of the first REGISTER", "connect", ONE_SOURCE),
        Habit("registered-socket", "admits only the registered address and port", "connect", ONE_SOURCE),
        Habit("two-servers", "has two servers with separate registrations", given={"options_ping": "5s"}),
        Habit("record-route", "record-routes another host, which alone takes in-dialog requests"),
        Habit("gateway", "leaves the dialog to a gateway within `from`"),
        Habit("foreign-gateway", "leaves the dialog to a gateway outside `from`", "bye", {"dialog_hosts": "any"}),
        Habit(
            "own-pai", "refuses a foreign P-Asserted-Identity", "forwarding", {"asserts": "own"}, {"shows": "caller"}
        ),
        Habit("user-phone", "refuses a Request-URI without user=phone", "connect", {"user_phone": True}),
        Habit("one-call-a-second", "answers a second call within a second with 503", "rate", {"calls_per_second": 1}),
        Habit("strict-rtp", "drops RTP from an address that the SDP does not name"),
        Habit("reinvite-481", "answers a re-INVITE from a new address with 481", "move", ONE_SOURCE),
        Habit("reinvite-403", "answers a re-INVITE from a new address with 403", "move", ONE_SOURCE),
        Habit("bye-to-old-address", "sends its BYE to the dialog's first address", "move", ONE_SOURCE),
        Habit("progress", "sends 183 with SDP, and Reason"),
        Habit("session-timer", "wants a session refresh within 90 s"),
        Habit("network-number", "puts a network number into P-Asserted-Identity", "caller_id", {"caller_in": "from"}),
        Habit("own-domain", "wants the customer's domain in From", "connect", {"from_domain": CUSTOMER_DOMAIN}),
        Habit("no-plus", "refuses a called number with +", "connect", {"preset": "digits"}),
        Habit("did-in-to", "calls the registered Contact, with the DID only in To"),
        Habit("challenges", "challenges each INVITE, re-INVITE and BYE"),
    )
}
