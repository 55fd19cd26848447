"""The part `ladder`: the highest call rate without failures, and what Tandem carries above it."""

import time

from phones import Pairs, failed_percent
from results import Bench
from systems import running

RATES = (200, 400, 800, 1200, 1600, 2400, 3200)
HOLD_S = 0.5
REST_S = 2
# Enough for each rate that the system can reach. Asterisk is slow to load thousands of endpoints.
PAIRS = {"tandem": 3000, "like": 3000, "bare": 3000, "asterisk": 500}


def offer(bench: Bench, pairs: Pairs, row: str, rate: int) -> bool:
    """Returns whether the system kept up without failures."""
    step_s = bench.window_s
    with pairs.calling(rate, round(rate * step_s), f"--hold={HOLD_S}") as generator:
        result = generator.result()
    carried = result["ok"] / max(result["seconds"] - HOLD_S, step_s)
    bench.note(f"{row}/carried", carried)
    bench.note(f"{row}/failed", failed_percent(result))
    bench.note(f"{row}/p99", result["setup_ms"]["p99"])
    bench.note(f"{row}/limited", result["generator"]["bottleneck"])
    # One retransmission at the end lengthens a step by half a second.
    return bool(result["failed"] == 0 and carried > 0.8 * rate)


def climb(bench: Bench, name: str) -> None:
    """A peer stops at the first rate that it does not carry."""
    with running(bench, name, bench.scaled(PAIRS[name])) as (_, server, pairs):
        for rate in RATES:
            if not offer(bench, pairs, f"ladder/{rate}/{name}", bench.scaled(rate)) and not server.cluster:
                return
            time.sleep(REST_S)


def measure(bench: Bench) -> None:
    for nth in range(1, bench.rounds + 1):
        for name in PAIRS:
            with bench.attempt(f"ladder, {name}, round {nth}"):
                climb(bench, name)
