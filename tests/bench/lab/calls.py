"""The part `calls`: the CPU time and the set-up time of short calls without media."""

import time

import clocks
from phones import Pairs, failed_percent
from results import Bench, Invalid
from systems import Server, running

PAIRS = 500
WARM_UP_S = 0.5
# No multiples of the time between calls, or each answer and BYE would share a wake-up with another call's INVITE.
HOLD_S = 0.5063
RING_S = 1.007
# Asterisk does not carry 400 calls a second.
RATES = {"tandem": (50, 400), "like": (50, 400), "bare": (50, 400), "asterisk": (50,)}


def measure_calls(bench: Bench, server: Server, pairs: Pairs, row: str, rate: int, ring_s: float = 0) -> float:
    """Returns the CPU-ms of a call on all nodes. The window has as many calls that begin as calls that end."""
    lead_s, processes = ring_s + HOLD_S + WARM_UP_S, server.processes()
    seconds = lead_s + bench.window_s + WARM_UP_S
    with pairs.calling(rate, round(rate * seconds), f"--hold={HOLD_S}", f"--ring-ms={ring_s * 1000:.0f}") as generator:
        time.sleep(lead_s)
        cores = clocks.cores_used(processes, bench.window_s)
        result = generator.result()
    bench.note(f"{row}/failed", failed := failed_percent(result))
    bench.note(f"{row}/limited", result["generator"]["bottleneck"])
    bench.note(f"{row}/p50", result["setup_ms"]["p50"])
    bench.note(f"{row}/p99", result["setup_ms"]["p99"])
    if failed > 1 or result["seconds"] > seconds + lead_s + 1:
        raise Invalid(f"it did not carry {rate} calls a second")
    server.check_cdrs()
    bench.note(f"{row}/node", cores["n1"] / rate * 1000)
    bench.note(f"{row}/all", all_ms := sum(cores.values()) / rate * 1000)
    return all_ms


def measure_system(bench: Bench, name: str) -> None:
    with running(bench, name, bench.scaled(PAIRS)) as (_, server, pairs):
        for rate in RATES[name]:
            measure_calls(bench, server, pairs, f"calls/{rate}/{name}", bench.scaled(rate))
        if server.cluster:
            # The same contact replaces its binding at n1.
            pairs.register_callees(node=2)
            measure_calls(bench, server, pairs, "calls/across", bench.scaled(50))


def measure(bench: Bench) -> None:
    for nth in range(1, bench.rounds + 1):
        for name in RATES:
            with bench.attempt(f"calls, {name}, round {nth}"):
                measure_system(bench, name)
    for rate in RATES["tandem"]:
        bench.note_ratio(f"calls/{rate}/ratio", f"calls/{rate}/tandem/node", f"calls/{rate}/like/node")
