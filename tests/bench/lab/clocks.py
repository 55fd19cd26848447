"""CPU time and wake-ups from the scheduler's own counters. The ticks of /proc/stat miss work that comes in bursts."""

import time
from collections import defaultdict
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

# The low bits of the ID of a process's CPU clock; see clock_getcpuclockid(3).
CPUCLOCK_SCHED = 2


def processes() -> dict[int, tuple[str, int]]:
    """The name and the parent of each process."""
    found = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            name, _, fields = stat.read_text().partition("(")[2].rpartition(")")
            found[int(stat.parent.name)] = name, int(fields.split()[1])
    return found


def with_descendants(*roots: int) -> list[int]:
    children = defaultdict(list)
    for pid, (_, parent) in processes().items():
        children[parent].append(pid)
    family = list(roots)
    for pid in family:
        family += children[pid]
    return family


def kernel_threads(prefix: str) -> list[int]:
    return [pid for pid, (name, _) in processes().items() if name.startswith(prefix)]


def cpu_s(pids: Iterable[int]) -> float:
    """Includes the threads that have exited. Fails if a process has."""
    return sum(time.clock_gettime(~pid << 3 | CPUCLOCK_SCHED) for pid in pids)


def cores_used(groups: Mapping[str, list[int]], seconds: float) -> dict[str, float]:
    """Waits, and returns the CPU-seconds per second that each group of processes took meanwhile."""
    began, before = time.monotonic(), {name: cpu_s(pids) for name, pids in groups.items()}
    time.sleep(seconds)
    elapsed = time.monotonic() - began
    return {name: (cpu_s(pids) - before[name]) / elapsed for name, pids in groups.items()}


def sleeps(pids: Iterable[int]) -> dict[str, int]:
    """How often each thread has blocked, and so had to be woken."""
    counts = {}
    for status in (status for pid in pids for status in Path(f"/proc/{pid}/task").glob("*/status")):
        with suppress(OSError):
            counts[status.parent.name] = int(status.read_text().partition("\nvoluntary_ctxt_switches:")[2].split()[0])
    return counts
