"""Writes public_holidays.txt: the public holidays of each country and region, for holiday lists.

    pip install holidays && python3 public_holidays.py > public_holidays.txt

The dates and the English names are those of the Python package `holidays` (MIT), by the Vacanza team and contributors.
Before a release, run it with the newest package, and move YEARS forward. The manual names the last year.

A line `=GB` starts a country, and `>SCT|Scotland` declares one of its regions. Any other line is `NAME|WHERE|DATES`.
WHERE lists regions, with `.` for the country without a region; after `!` it lists the exceptions instead. A date is
`YYMMDD`, or `MMDD` for every year.
"""

import importlib
import sys
import warnings
from collections import defaultdict
from datetime import date

holidays = importlib.import_module("holidays")

YEARS = range(2026, 2036)
NO_REGION = "."


def dates_by_name(country: str, region: str) -> dict[str, list[date]]:
    """Returns the dates of each holiday of a region."""
    entity = holidays.country_holidays(country)
    is_english = (entity.default_language or "en").startswith("en")
    days = holidays.country_holidays(
        country,
        subdiv=None if region == NO_REGION else region,
        years=YEARS,
        language=entity.default_language if is_english else "en_US",
    )
    found: defaultdict[str, list[date]] = defaultdict(list)
    for day in sorted(day for day in days if day.year in YEARS):
        # Swedish law counts every Sunday, which is a matter for the opening hours.
        for name in (name for name in days.get_list(day) if name != "Sunday"):
            found[name].append(day)
    return found


def compact(days: list[date]) -> str:
    """Returns the DATES of a line."""
    yearly = {f"{day:%m%d}" for day in days}
    if len(yearly) * len(YEARS) == len(days):
        return " ".join(sorted(yearly))
    return " ".join(f"{day:%y%m%d}" for day in days)


def region_name(country: str, region: str) -> str:
    """Returns the first alias of a region that is not an abbreviation."""
    aliases: dict[str, str] = holidays.country_holidays(country).subdivisions_aliases
    return next((alias for alias, code in aliases.items() if code == region and not alias.isupper()), region)


def lines_of(country: str, regions: list[str]) -> list[str]:
    """Returns the section of a country, or nothing if the package knows no holiday of it."""
    places = [NO_REGION, *regions]
    where: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for place in places:
        for name, days in dates_by_name(country, place).items():
            where[name, compact(days)].append(place)
    if not where:
        return []
    lines = [f"={country}", *(f">{region}|{region_name(country, region)}" for region in regions)]
    for (name, dates), present in where.items():
        absent = [place for place in places if place not in present]
        listed = "!" + ",".join(absent) if len(absent) < len(present) else ",".join(present)
        lines.append(f"{name}|{listed}|{dates}")
    return lines


def main() -> None:
    """Writes the table, and fails if the package has no full data for one of the years."""
    warnings.simplefilter("error")
    lines = [
        f"# Made by public_holidays.py from holidays {holidays.__version__} (MIT).",
        f"# Years {YEARS[0]} {YEARS[-1]}",
    ]
    for country, regions in sorted(holidays.list_supported_countries(include_aliases=False).items()):
        lines.extend(lines_of(country, regions))
    sys.stdout.write("\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
