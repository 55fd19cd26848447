"""Runs the scenarios one after the other, on one cluster. `run` starts this in new namespaces."""

import argparse
import asyncio
import os
import shutil
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

import reverse_proxy
import sip_proxy
from checks import Report
from stage import Stage

SCENARIOS = {
    "outbound-path": partial(sip_proxy.run, ["FIRST_NODE"]),
    "outbound": partial(sip_proxy.run, ["FIRST_NODE", "WITHOUT_PATH"]),
    "dispatcher-path": partial(sip_proxy.run, []),
    "dispatcher": partial(sip_proxy.run, ["WITHOUT_PATH"]),
    "nginx": partial(reverse_proxy.run, reverse_proxy.start_nginx),
    "haproxy": partial(reverse_proxy.run, reverse_proxy.start_haproxy),
}


async def run(program: Path, names: list[str], folder: Path) -> Report:
    stage = Stage(program, folder)
    with stage.report.guard("the cluster"):
        await stage.open()
        for name in names:
            with stage.scenario(name):
                await SCENARIOS[name](stage)
            await stage.end_calls()
    stage.cluster.stop()
    return stage.report


def main() -> None:
    usage = "tests/proxies/run TANDEM [NAME...]"
    parser = argparse.ArgumentParser("run", usage, epilog=f"scenarios: {', '.join(SCENARIOS)}")
    parser.add_argument("tandem", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("names", nargs="*", help=argparse.SUPPRESS)
    options, began = parser.parse_args(), time.monotonic()
    for name in set(options.names) - SCENARIOS.keys():
        parser.error(f"there is no scenario {name}; --help lists them")
    folder = Path(tempfile.mkdtemp(prefix="proxies-", dir=os.environ.get("TANDEM_TEST_DIR")))
    report = asyncio.run(run(options.tandem.resolve(), list(dict.fromkeys(options.names or SCENARIOS)), folder))
    print(f"proxies: {report.passed} passed, {report.failed} failed, in {time.monotonic() - began:.0f} s")
    if report.failed:
        sys.exit(f"the logs of the nodes, proxies and phones are in {folder}")
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
