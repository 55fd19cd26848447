#!/usr/bin/env python3
"""Writes a run's results into the page of benchmarks, and prints them. A part that measured nothing keeps its text.

Usage: page.py ROWS PAGE LABEL
"""

import re
import sys
from pathlib import Path

BEGIN, END = "<!-- make bench: begin -->\n", "<!-- make bench: end -->\n"
ROW = re.compile(r"\{([\w/]+)\}")
CELL = re.compile(r"(?<=\|)[^|\n]+(?=\|)")


def median(values: list[str]) -> str:
    """The lower median, with three significant digits."""
    middle = (len(values) - 1) // 2
    if values[0] in ("yes", "no"):
        return sorted(values)[middle]
    value = sorted(map(float, values))[middle]
    return f"{value:,.0f}" if abs(value) >= 100 else f"{round(value, 4):.3g}"


def medians(rows: Path) -> dict[str, str]:
    values: dict[str, list[str]] = {}
    for line in rows.read_text().splitlines():
        row, _, value = line.partition("\t")
        if re.fullmatch(r"yes|no|-?\d[\d.e+-]*", value):
            values.setdefault(row, []).append(value)
    return {row: median(measured) for row, measured in values.items()}


def parts(text: str) -> dict[str, str]:
    """The text below each heading."""
    pieces = re.split(r"^(### .*)\n", text, flags=re.MULTILINE)
    return {heading: body.strip() for heading, body in zip(pieces[1::2], pieces[2::2], strict=True)}


def filled(template: str, figures: dict[str, str]) -> str:
    """A missing figure becomes a dash, and so does a cell of a table that has none of its figures."""

    def cell(match: re.Match[str]) -> str:
        rows = ROW.findall(match[0])
        return " - " if rows and figures.keys().isdisjoint(rows) else match[0]

    return ROW.sub(lambda row: figures.get(row[1], "-"), CELL.sub(cell, template))


def main(rows: Path, page: Path, label: str) -> None:
    figures = medians(rows)
    head, _, rest = page.read_text().partition(BEGIN)
    results, end, tail = rest.partition(END)
    if not end:
        sys.exit(f"{page} lacks its two `make bench` markers; the results are in {rows}")
    texts, templates = parts(results), parts(Path(__file__).with_name("tables.md").read_text())
    for heading, template in templates.items():
        if any(row in figures and not row.startswith("size/") for row in ROW.findall(template)):
            texts[heading] = filled(template, figures) + f"\n\n*{label}*"
            print(f"{heading}\n\n{texts[heading]}\n")
    results = "".join(f"{heading}\n\n{texts[heading]}\n\n" for heading in templates if heading in texts)
    page.write_text(f"{head}{BEGIN}\n{results}{END}{tail}")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3])
