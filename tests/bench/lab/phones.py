"""Runs `tandem-phones` for pairs of phones that call each other through n1."""

import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from link import AS_CHILD
from network import CALLS, fixed_address
from results import Invalid, say
from tenants import PASSWORD

DOMAIN = "bench.example"
FIRST_CALLER = 1000
PATIENCE_S = 4


@dataclass(frozen=True)
class Generator:
    process: subprocess.Popen[bytes]

    def result(self) -> Any:
        """Waits for the end of the last call."""
        output = self.process.communicate()[0]
        if self.process.returncode != 0:
            raise Invalid(f"the load generator exited with {self.process.returncode}")
        return json.loads(output)


@dataclass(frozen=True)
class Pairs:
    """The callees' numbers follow the callers'."""

    programs: Path
    count: int

    @contextmanager
    def generator(self, action: str, *flags: str) -> Iterator[Generator]:
        command = [*AS_CHILD, str(self.programs / "tandem-phones"), action, f"--local={CALLS}", f"--domain={DOMAIN}"]
        env = os.environ | {"PHONES_PASSWORD": PASSWORD}
        with subprocess.Popen([*command, *flags], env=env, stdout=subprocess.PIPE) as process:
            try:
                yield Generator(process)
            finally:
                process.kill()

    def register_callees(self, node: int = 1) -> None:
        """A missing callee would count as failed calls, so this repeats until the server has started and has all."""
        flags = [
            f"--target={fixed_address(node)}:5060",
            f"--first={FIRST_CALLER + self.count}",
            f"--count={self.count}",
        ]
        for _ in range(3):
            with self.generator("register", *flags, "--fresh", "--rate=1000") as generator:
                if (result := generator.result())["registered"] == self.count:
                    return
        raise Invalid(f"not all callees have registered: {result['failures']}")

    @contextmanager
    def calling(self, rate: float, calls: int, *flags: str) -> Iterator[Generator]:
        phones = [f"--target={fixed_address(1)}:5060", f"--first={FIRST_CALLER}", f"--count={self.count}"]
        load = [f"--rate={rate}", f"--calls={calls}", f"--patience={PATIENCE_S}", "--no-register"]
        with self.generator("calls", *phones, *load, *flags) as generator:
            yield generator


def failed_percent(result: Any) -> float:
    if result["failed"]:
        say(f"calls failed: {result['failures']}")
    return float(result["failed"] / result["calls"] * 100)
