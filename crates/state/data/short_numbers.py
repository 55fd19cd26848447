"""Writes short_numbers.txt: the emergency numbers and the public short numbers of each region.

    pip install phonenumbers regex && python3 short_numbers.py > short_numbers.txt

The numbers are those of Google's libphonenumber (Apache-2.0), and the time zones those of the system's zone.tab.
`apply` reads the table, so a change to it takes a new state machine version.

Each line has a calling code, a region, and five lists: the time zones that choose the region, and its emergency,
free, charged and premium-rate numbers. The first region of a code is its default. An X
stands for any digit. Numbers for SMS, a mobile network's own numbers and those of unknown cost are left out.
"""

import importlib
from collections.abc import Callable, Iterator
from pathlib import Path

# Only this script needs them, so the type check does not install them.
phonenumbers = importlib.import_module("phonenumbers")
regex = importlib.import_module("regex")

DIGITS = "0123456789"
LENGTH_MAX = 6
# Longer numbers with a price are for SMS, or are directory enquiries, which the number classes know.
PRICED_LENGTH_MAX = 4
# Crisis lines and public services that libphonenumber lacks, or does not mark as free.
FREE = {
    "AT": "142 147",
    "AU": "131114",
    "BE": "1813",
    "CA": "211 711",
    "CH": "143",
    "ES": "024",
    "GB": "101 111",
    "NL": "113",
    "NZ": "1737",
    "PR": "211 711 988",
    "US": "211 711",
}
CHARGED = {"CA": "311 511 811", "US": "311 511 811"}
PREMIUM = {"CA": "411", "US": "411"}


def pattern_of(region: str, kind: str) -> str:
    rule = getattr(phonenumbers.PhoneMetadata.short_metadata_for_region(region), kind, None)
    return str(rule.national_number_pattern or "(?!)") if rule else "(?!)"


def matcher(region: str, kind: str) -> Callable[[str], bool]:
    rule = regex.compile(pattern_of(region, kind))
    return lambda number: bool(rule.fullmatch(number))


def numbers(pattern: str, length_max: int) -> set[str]:
    rule = regex.compile(pattern)

    def below(begun: str) -> Iterator[str]:
        if rule.fullmatch(begun):
            yield begun
        for digit in DIGITS if len(begun) < length_max else "":
            if rule.fullmatch(begun + digit, partial=True):
                yield from below(begun + digit)

    return set(below(""))


def folded(found: set[str]) -> str:
    for _ in range(LENGTH_MAX):
        for one in sorted(found):
            stem = one.rstrip("X")
            siblings = {stem[:-1] + digit + one[len(stem) :] for digit in DIGITS}
            if stem and siblings <= found:
                found -= siblings
                found.add(stem[:-1] + "X" + one[len(stem) :])
    return " ".join(sorted(found))


def lists(region: str) -> list[str]:
    is_short, is_sms = matcher(region, "short_code"), matcher(region, "sms_services")
    is_carriers = matcher(region, "carrier_specific")

    def public(pattern: str, length_max: int = PRICED_LENGTH_MAX) -> set[str]:
        found = (one for one in numbers(pattern, length_max) if is_short(one) or regex.fullmatch(r"116\d{3}", one))
        return {one for one in found if not is_sms(one) and not is_carriers(one)}

    def added(table: dict[str, str]) -> set[str]:
        return set(table.get(region, "").split())

    emergency = numbers(pattern_of(region, "emergency"), LENGTH_MAX)
    free = (public(pattern_of(region, "toll_free"), LENGTH_MAX) | added(FREE)) - emergency
    premium = (public(pattern_of(region, "premium_rate")) | added(PREMIUM)) - emergency - free
    charged = public(pattern_of(region, "standard_rate") + r"|11\d") | added(CHARGED)
    return [" ".join(sorted(emergency)), *map(folded, [free, charged - emergency - free - premium, premium])]


def main() -> None:
    rows = [line.split("\t") for line in Path("/usr/share/zoneinfo/zone.tab").read_text().splitlines()]
    print(f"# Made by short_numbers.py from libphonenumber {phonenumbers.__version__} (Apache-2.0).")
    for code, regions in sorted(phonenumbers.COUNTRY_CODE_TO_REGION_CODE.items()):
        for place, region in enumerate(one for one in regions if one != "001"):
            zones = [row[2] for row in rows if place > 0 and row[0] == region]
            print("|".join([str(code), region, " ".join(zones), *lists(region)]))


if __name__ == "__main__":
    main()
