"""The settings of a part, and its results as the rows that page.py reads."""

import statistics
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path


def say(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr)


class Invalid(Exception):
    """A measurement that does not show what its row says."""


@dataclass
class Bench:
    """`scale` multiplies the call rates and the sizes."""

    programs: Path
    asterisk: Path
    work: Path
    rounds: int
    window_s: float
    scale: float
    values: dict[str, list[float]] = field(default_factory=lambda: defaultdict(list))
    has_failed: bool = False

    def scaled(self, size: int) -> int:
        return max(1, round(size * self.scale))

    def new_folder(self, name: str) -> Path:
        return Path(tempfile.mkdtemp(prefix=f"{name}.", dir=self.work))

    def note(self, row: str, value: float) -> None:
        """Writes the value at once, so that it survives a later failure."""
        self.values[row].append(value)
        with (self.work / "rows").open("a") as rows:
            print(row, ("yes" if value else "no") if isinstance(value, bool) else value, sep="\t", file=rows)

    def note_ratio(self, row: str, dividend: str, divisor: str) -> None:
        """The ratio of two rows' medians, if both were measured."""
        if self.values[dividend] and self.values[divisor]:
            self.note(row, statistics.median_low(self.values[dividend]) / statistics.median_low(self.values[divisor]))

    @contextmanager
    def attempt(self, what: str) -> Iterator[None]:
        """A failure costs only the figures of this block."""
        say(what)
        try:
            yield
        except (Invalid, OSError, subprocess.SubprocessError) as error:
            self.has_failed = True
            say(f"{what} failed: {error}")
