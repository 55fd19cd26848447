"""The part `relay`: the CPU time and the delay of relayed G.711, and with calls that ring the cost of a whole call."""

import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import clocks
from calls import RING_S, measure_calls
from link import Link
from phones import Generator, Pairs, failed_percent
from results import Bench, Invalid
from systems import Server, running

# Asterisk gets fewer calls, so that it has room beside the generator on two cores.
CALLS = {"kernel": 400, "userspace": 400, "like": 400, "asterisk": 200}
RINGING_PER_S = 50
PACKETS_PER_CALL_S = 100
CALL_MINUTES = 3
DELAY_S = 2
# The last streams reach the kernel in this time.
SETTLE_S = 1
RAMP_S_MAX = 15
# A system carries the load if it relays this share of the packets. Only those count for its CPU time per packet.
CARRIED_MIN = 0.9
# New calls per second.
RAMP_RATES = {"kernel": 200, "userspace": 200, "like": 200, "asterisk": 100}


def relayed_calls(link: Link) -> Callable[[], float]:
    """Returns a function that gives the packet rate from now until then, in calls."""
    began, packets = time.monotonic(), link.packets_to_phones()
    return lambda: (link.packets_to_phones() - packets) / (time.monotonic() - began) / PACKETS_PER_CALL_S


def await_calls(link: Link, count: int) -> None:
    limit = time.monotonic() + RAMP_S_MAX
    while time.monotonic() < limit:
        calls = relayed_calls(link)
        time.sleep(0.3)
        if calls() >= count * CARRIED_MIN:
            return
    raise Invalid(f"it does not relay {count} calls")


@contextmanager
def plateau(link: Link, pairs: Pairs, name: str, *flags: str) -> Iterator[Generator]:
    """All pairs talk, for as long as the flag `--hold` says."""
    with pairs.calling(RAMP_RATES[name], pairs.count, "--plateau", "--rtp", *flags) as generator:
        time.sleep(pairs.count / RAMP_RATES[name])
        await_calls(link, pairs.count)
        time.sleep(SETTLE_S)
        yield generator


def kernel_streams(server: Server, pairs: Pairs, name: str) -> float:
    """Fails unless most streams are where the name says. The worker's CPU time for the others counts too."""
    streams = server.cluster.metrics(1).get("tandem_rtp_kernel_streams", 0) if server.cluster else 0
    expected = 2 * pairs.count if name == "kernel" else 0
    if not expected * 0.8 <= streams <= expected:
        raise Invalid(f"{streams:.0f} of {2 * pairs.count} streams are in the kernel")
    return streams


def measure_delay(bench: Bench, link: Link, server: Server, pairs: Pairs, name: str) -> None:
    """No thread stands between the phones and the server, so the delay is the server's own."""
    pids = [f"--pid={pid}" for pid in server.processes()["n1"]]
    with plateau(link, pairs, name, f"--hold={DELAY_S}", *pids) as generator:
        kernel_streams(server, pairs, name)
        result = generator.result()
    rtp = result["rtp"]
    if failed_percent(result) or rtp["silent"] or rtp["crossed"] or not rtp["received"]:
        raise Invalid(f"it did not carry {pairs.count} calls: {rtp}")
    bench.note(f"relay/{name}/p50", rtp["delay_ms"]["p50"])
    bench.note(f"relay/{name}/p99", rtp["delay_ms"]["p99"])
    bench.note(f"relay/{name}/loss", rtp["lost"] / (rtp["received"] + rtp["lost"]) * 100)
    bench.note(f"relay/{name}/limited", result["generator"]["bottleneck"])
    bench.note(f"relay/{name}/memory", result["peer_rss_kb_per_call"])


def run_in_turn(threads: list[int]) -> None:
    """On one core, and without preempting each other.

    A NAPI thread then gets the generator's packets of one millisecond at once, as from a network card that coalesces
    interrupts. Otherwise it would be woken for nearly each packet, which costs more than forwarding that in the kernel.
    """
    core = max(os.sched_getaffinity(0))
    for thread in threads:
        os.sched_setaffinity(thread, {core})
        os.sched_setscheduler(thread, os.SCHED_FIFO, os.sched_param(1))


def measure_cpu(bench: Bench, link: Link, server: Server, pairs: Pairs, name: str) -> float:
    """Returns the CPU-ms of a call-minute on all nodes. The servers' NAPI thread, which runs tc programs, is n1's."""
    phones_napi, servers_napi = link.receive_in_threads()
    processes = server.processes()
    processes["n1"] += servers_napi
    with plateau(link, pairs, name, f"--hold={bench.window_s + RAMP_S_MAX}") as generator:
        generator_threads = [int(task.name) for task in Path(f"/proc/{generator.process.pid}/task").iterdir()]
        run_in_turn(generator_threads + phones_napi + servers_napi)
        kernel_streams(server, pairs, name)
        calls_since = relayed_calls(link)
        cores = clocks.cores_used(processes, bench.window_s)
        calls = calls_since()
        bench.note(f"relay/{name}/streams", kernel_streams(server, pairs, name))
    if calls < pairs.count * CARRIED_MIN:
        raise Invalid(f"it relayed the packets of {calls:.0f} calls, and not of {pairs.count}")
    bench.note(f"relay/{name}/packet", cores["n1"] / calls / PACKETS_PER_CALL_S * 1e6)
    bench.note(f"relay/{name}/minute", minute_ms := sum(cores.values()) / calls * 60_000)
    return minute_ms


def measure_system(bench: Bench, name: str) -> None:
    """The memory needs a new system, and the last measurement leaves its calls up."""
    with running(bench, name, bench.scaled(CALLS[name])) as (link, server, pairs):
        bench.note(f"size/relay/{name}", pairs.count)
        with bench.attempt(f"the delay of {name}"):
            measure_delay(bench, link, server, pairs, name)
        signalling_ms = None
        with bench.attempt(f"calls that ring at {name}"):
            signalling_ms = measure_calls(bench, server, pairs, f"ringing/{name}", bench.scaled(RINGING_PER_S), RING_S)
        minute_ms = measure_cpu(bench, link, server, pairs, name)
    if signalling_ms:
        bench.note(f"whole/{name}/ms", signalling_ms + CALL_MINUTES * minute_ms)


def measure(bench: Bench) -> None:
    for nth in range(1, bench.rounds + 1):
        for name in CALLS:
            with bench.attempt(f"relay, {name}, round {nth}"):
                measure_system(bench, name)
    for name in CALLS:
        bench.note_ratio(f"relay/{name}/ratio", f"relay/{name}/packet", "relay/like/packet")
        bench.note_ratio(f"whole/{name}/ratio", f"whole/{name}/ms", "whole/like/ms")
