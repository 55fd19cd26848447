"""Runs the scenarios one after the other, on one testbed. `run` starts this in new namespaces."""

import argparse
import asyncio
import json
import os
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path

import network
import proofs
import scenarios
import takeovers
from carrier import MACHINE, Carrier, Number
from checks import Report
from habits import HABITS
from lab import EXTENSION, PASSWORD
from testbed import Testbed

Scenario = Callable[[Testbed], Awaitable[None]]

FAULTS = ("kill", "freeze", "drain")
ALL = [*HABITS, "test", "refused", *FAULTS]
NAMES = """scenarios:
  HABIT                 calls at that habit
  test-HABIT, test      `tandem trunks test` at that habit, or at all
  kill, freeze, drain   that fault with a call at each habit; `kill:HABIT,HABIT` selects habits
  refused               a takeover that the carrier refuses

habits:
""" + "\n".join(f"  {habit.name:22}{habit.description}" for habit in HABITS.values())


def scenario(name: str) -> Scenario | None:
    fault, _, selection = name.partition(":")
    habits = selection.split(",") if selection else []
    if fault in FAULTS and set(habits) <= HABITS.keys():
        return partial(takeovers.survive, fault, habits)
    return {
        **{habit: partial(scenarios.run, habit) for habit in HABITS},
        **{f"test-{habit}": partial(proofs.run, [habit]) for habit in HABITS},
        "test": partial(proofs.run, []),
        "refused": takeovers.refused,
    }.get(name)


async def serve(bed: Testbed) -> None:
    [carrier] = bed.carriers.values()
    stopped = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stopped.set)
    async with bed.connected([carrier], {}):
        numbers = ", ".join(f"{carrier.number(kind)} {kind.name.lower()}" for kind in Number)
        print(f"""Enter the network:  nsenter --net --target {os.environ["CARRIER_PID"]}
Then:               export TANDEM_API={bed.cluster.api} TANDEM_TOKEN={bed.cluster.token} no_proxy='*'
                    {bed.cluster.program} trunks test {carrier.name} --did {carrier.did} --quick
Trunk:              {json.dumps(carrier.trunk({} if bed.is_bare else carrier.remedy))}
Registered from:    {carrier.holder()}
Nodes' SIP:         {" ".join(network.NODES.values())}, as {EXTENSION}@acme.example with the password {PASSWORD}
PSTN numbers:       {numbers}
DIDs:               {carrier.did} rings {EXTENSION}, {carrier.forwarded_did} forwards to the PSTN
Inbound calls:      the gateway {MACHINE.address} takes them from the namespace of {network.PHONES}
Logs, SIP traces:   {bed.folder}
Ctrl-C ends it.""")
        await stopped.wait()


async def run(options: argparse.Namespace, folder: Path) -> Report:
    if options.serve:
        carriers = [Carrier(0, "carrier", [HABITS[name] for name in options.names])]
        plan = [("serve", serve)]
    else:
        carriers = [Carrier(index, name, [habit]) for index, (name, habit) in enumerate(HABITS.items())]
        plan = [(name, scenario(name)) for name in options.names or ALL]
    network.create(folder)
    async with Testbed(options.asterisk, options.tandem.resolve(), folder / "lab", carriers, options.bare) as bed:
        with bed.report.guard("the testbed"):
            await bed.open()
            for name, steps in plan:
                bed.report.scenario = name
                with bed.report.guard("the set-up"):
                    await steps(bed)
                await bed.clear()
        return bed.report


def parse() -> argparse.Namespace:
    usage = "tests/carrier/run TANDEM [--bare] [NAME... | --serve HABIT...]"
    parser = argparse.ArgumentParser("run", usage, epilog=NAMES, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("asterisk", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("tandem", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("names", nargs="*", help=argparse.SUPPRESS)
    parser.add_argument("--bare", action="store_true", help="leave out the trunk settings that the habits need")
    parser.add_argument("--serve", action="store_true", help="start one carrier with these habits, and wait")
    options = parser.parse_intermixed_args()
    for name in options.names:
        if not (name in HABITS if options.serve else scenario(name)):
            parser.error(f"there is no {'habit' if options.serve else 'scenario'} {name}; --help lists them")
    return options


def main() -> None:
    options, began = parse(), time.monotonic()
    folder = Path(tempfile.mkdtemp(prefix="carrier-", dir=os.environ.get("TANDEM_TEST_DIR")))
    report = asyncio.run(run(options, folder))
    print(f"carrier: {report.passed} passed, {report.failed} failed, in {time.monotonic() - began:.0f} s")
    if report.failed:
        sys.exit(f"the nodes' logs, and the configurations and SIP traces of Kamailio and Asterisk, are in {folder}")
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
