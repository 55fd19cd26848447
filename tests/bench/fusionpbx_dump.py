#!/usr/bin/env python3
"""Writes the dump of an invented FusionPBX with 20 extensions in each domain.

Example: tests/bench/fusionpbx_dump.py 1000 >fusionpbx.sql

Each extension has a mailbox, a DID and a phone with keys. Each domain also has an IVR, a ring group, a queue, a time
condition, an outbound route, 500 CDRs, and as many dialplans as FusionPBX gives a new domain. There is no audio.
"""

import sys
import uuid
from collections import defaultdict

EXTENSIONS = range(101, 121)
TIME_CONDITION = "4b821450-926b-175a-af93-a03c441818b1"
OUTBOUND = "8c914ec3-9fc0-8ab5-4cda-6c9288bdc9a3"
OWN_APP = "00000000-0000-0000-0000-000000000000"

TABLES: dict[tuple[str, str], list[str]] = defaultdict(list)


def add(domain: str, table: str, stem: str = "", **values: object) -> str:
    """Adds a row, whose columns begin with the stem unless they are UUIDs. Returns the row's own UUID."""
    names = [name if name.endswith("_uuid") else stem + name for name in values]
    rows = TABLES[table, ", ".join([f"{table.removesuffix('s')}_uuid", "domain_uuid", *names])]
    own = str(uuid.uuid5(uuid.NAMESPACE_OID, f"{table} {names} {len(rows)}"))
    rows.append("\t".join([own, domain, *(str(value).replace("\\", "\\\\") for value in values.values())]))
    return own


def add_dialplan(domain: str, app: str, name: str, details: list[tuple[int, str, str, str]]) -> None:
    plan = add(domain, "dialplans", "dialplan_", app_uuid=app, name=name, number=name, enabled="t", xml="<a/>" * 150)
    for order, (group, tag, kind, data) in enumerate(details):
        fields = {"group": group, "order": order, "tag": tag, "type": kind, "data": data}
        add(domain, "dialplan_details", "dialplan_detail_", dialplan_uuid=plan, **fields)


def add_person(domain: str, serial: int, number: int) -> None:
    did = f"20{serial:08d}"
    add(domain, "extensions", extension=number, password=f"kettle-{serial}-plum", outbound_caller_id_number=f"0{did}")
    add(domain, "voicemails", "voicemail_", id=number, password=258046, mail_to=f"user{serial}@example.com")
    add(domain, "destinations", "destination_", prefix=44, number=did, app="transfer", data=f"{number} XML default")
    device = add(domain, "devices", "device_", address=f"001565{serial:06x}", template="yealink/t46s")
    add(domain, "device_lines", device_uuid=device, line_number=1, user_id=number)
    for key, other in enumerate(EXTENSIONS[:4], 2):
        add(domain, "device_keys", "device_key_", device_uuid=device, id=key, category="line", type=16, value=other)


def add_routes(domain: str) -> None:
    menu = add(domain, "ivr_menus", "ivr_menu_", name="Main", extension=500)
    group = add(domain, "ring_groups", "ring_group_", name="Front", extension=600)
    queue = add(domain, "call_center_queues", "queue_", name="Support", extension=700)
    for key, number in enumerate(EXTENSIONS[:8], 1):
        add(domain, "ivr_menu_options", "ivr_menu_option_", ivr_menu_uuid=menu, digits=key, param=f"transfer {number}")
        add(domain, "ring_group_destinations", ring_group_uuid=group, destination_number=number)
        agent = add(domain, "call_center_agents", "agent_", contact=f"user/{number}")
        add(domain, "call_center_tiers", call_center_queue_uuid=queue, call_center_agent_uuid=agent)
    hours = [(1, "condition", "wday", "2-6"), (1, "action", "transfer", "500"), (2, "action", "transfer", "*99101")]
    add_dialplan(domain, TIME_CONDITION, "800", hours)
    route = [(0, "condition", "destination_number", r"^9(0\d{10})$"), (0, "action", "bridge", "sofia/gateway/a/$1")]
    add_dialplan(domain, OUTBOUND, "national", route)


def main() -> None:
    for nth in range(int(sys.argv[1])):
        domain = str(uuid.uuid5(uuid.NAMESPACE_OID, str(nth)))
        TABLES["domains", "domain_uuid, domain_name"].append(f"{domain}\tcustomer{nth}.example")
        for number in EXTENSIONS:
            add_person(domain, 10_000_000 + nth * 100 + number, number)
        add_routes(domain)
        for own in range(130):
            add_dialplan(domain, OWN_APP, f"feature-{own}", [(0, "action", "set", "hangup_after_bridge=true")] * 3)
        for _ in range(500):
            add(domain, "xml_cdr", caller_id_number=101, destination_number=102, billsec=60)
    for (table, columns), rows in TABLES.items():
        print(f"COPY public.v_{table} ({columns}) FROM stdin;", *rows, "\\.", sep="\n")


if __name__ == "__main__":
    main()
