"""Runs one of the parts that have network namespaces of their own, and appends its results to WORK/rows.

part.sh starts it, with the modules of ../provider on the path. It needs root.
"""

import argparse
import signal
import sys
from pathlib import Path

import backup
import calls
import ladder
import population
import relay
import wakeups
from results import Bench

PARTS = {
    "calls": calls.measure,
    "ladder": ladder.measure,
    "relay": relay.measure,
    "wakeups": wakeups.measure,
    "population": population.measure,
    "backup": backup.measure,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=PARTS)
    parser.add_argument("--programs", type=Path, required=True, help="the folder of tandem and tandem-phones")
    parser.add_argument("--asterisk", type=Path, required=True, help="the folder that tests/tools/asterisk.sh makes")
    parser.add_argument("--work", type=Path, required=True, help="the folder for the rows, the logs and the data")
    parser.add_argument("--rounds", type=int, required=True)
    parser.add_argument("--window", type=float, required=True, help="the seconds of one measurement")
    parser.add_argument("--scale", type=float, required=True, help="the factor for all call rates and sizes")
    options = parser.parse_args()
    folders = options.programs.resolve(), options.asterisk.resolve(), options.work.resolve()
    bench = Bench(*folders, options.rounds, options.window, options.scale)
    # Unlike the default action, an exit stops the servers.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with bench.attempt(options.part):
        PARTS[options.part](bench)
    return int(bench.has_failed)


if __name__ == "__main__":
    sys.exit(main())
