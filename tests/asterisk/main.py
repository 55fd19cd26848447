"""Runs the scenarios one after the other, each in a new lab. `run` starts this in new namespaces."""

import asyncio
import os
import shutil
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

import failover
import imported
import network
import offices
import old_system
import options
import survival
from checks import Report
from lab import Lab

from demo import Cluster

# Each fault, and the party that hangs up after it.
FAULTS = {
    "kill": (Cluster.kill, "callee"),
    "freeze": (Cluster.freeze, "caller"),
    "drain": (Cluster.drain_and_stop, "callee"),
}
SCENARIOS = {
    # The calls of both groups at once would starve the nodes on two busy cores.
    **{name: partial(failover.run, *fault, failover.public_peers) for name, fault in FAULTS.items()},
    **{f"nat-{name}": partial(failover.run, *fault, failover.peers_behind_nat) for name, fault in FAULTS.items()},
    "lose-east": partial(survival.run, Cluster.without_power, "east"),
    "lose-west": partial(survival.run, Cluster.without_power, "west"),
    "cut-sites": partial(survival.run, Cluster.cut_off, "west"),
    "options": options.run,
    "old-pjsip": partial(old_system.run, "PJSIP"),
    "old-chan_sip": partial(old_system.run, "chan_sip"),
    **{each.folder: partial(imported.run, each) for each in (offices.PLAIN, offices.SUBROUTINES, offices.USERS)},
}


async def run(asterisk, tandem, names, folder):
    report = Report()
    network.create(folder)
    for index, name in enumerate(names):
        scenario, _, wanted = name.partition(":")
        report.scenario = scenario
        async with Lab(asterisk, tandem, folder / f"{index + 1}-{scenario}", report, wanted) as lab:
            with report.guard("the set-up"):
                await SCENARIOS[scenario](lab)
    return report


def main(asterisk, tandem, *names):
    for name in names:
        if name.partition(":")[0] not in SCENARIOS:
            sys.exit(f"there is no scenario {name}; the scenarios are: {' '.join(SCENARIOS)}")
    began = time.monotonic()
    folder = Path(tempfile.mkdtemp(prefix="asterisk-", dir=os.environ.get("TANDEM_TEST_DIR")))
    report = asyncio.run(run(Path(asterisk), Path(tandem).resolve(), names or SCENARIOS, folder))
    print(f"asterisk: {report.passed} passed, {report.failed} failed, in {time.monotonic() - began:.0f} s")
    if report.failed:
        sys.exit(f"the nodes' logs, and each Asterisk's configuration and SIP trace, are in {folder}")
    shutil.rmtree(folder)


if __name__ == "__main__":
    main(*sys.argv[1:])
