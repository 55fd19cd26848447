"""Writes unprefixed.txt: the national numbers that people dial without a national prefix.

    pip install phonenumbers regex && python3 unprefixed.py > unprefixed.txt
    python3 unprefixed.py examples > examples.txt

The numbering plans are those of Google's libphonenumber (Apache-2.0). `apply` reads the table, so a change to it takes
a new state machine version.

Each line has a calling code and patterns, in which an X stands for any digit. A pattern has only a number's first two
digits and its length. The carrier refuses the rest.

With `examples`, a line has a calling code, its national prefix or `-`, and each type's example number in its national
form. Where that is not the number's end, a colon and the national significant number follow.
"""

import importlib
import sys
from collections.abc import Iterator
from typing import Any

# Only this script needs them, so the type check does not install them.
phonenumbers = importlib.import_module("phonenumbers")
regex = importlib.import_module("regex")

DIGITS = "0123456789"
KINDS = ["fixed_line", "mobile", "toll_free", "premium_rate", "shared_cost", "voip", "personal_number", "uan"]
# A shorter number is more likely a misdialled extension.
LENGTH_MIN = 6
# Without a national prefix, the dial rules take any number of this length.
PLAIN_LENGTH = 8


def national_form(code: int, number: str) -> str:
    zeros = len(number) - len(number.lstrip("0"))
    parsed = phonenumbers.PhoneNumber(code, int(number), italian_leading_zero=zeros > 0, number_of_leading_zeros=zeros)
    return str(regex.sub(r"\D", "", phonenumbers.format_number(parsed, phonenumbers.PhoneNumberFormat.NATIONAL)))


def samples(rule: Any, begun: str, length: int) -> Iterator[str]:
    if len(begun) == length:
        yield from [begun] if rule.fullmatch(begun) else []
    elif rule.fullmatch(begun, partial=True):
        fitting = [digit for digit in DIGITS if rule.fullmatch(begun + digit, partial=True)]
        # Later digits seldom decide, and trying them all takes hours.
        for digit in fitting if len(begun) < 4 else fitting[:1]:
            yield from samples(rule, begun + digit, length)


def kinds(code: int) -> Iterator[Any]:
    for region in phonenumbers.COUNTRY_CODE_TO_REGION_CODE[code]:
        plan = phonenumbers.PhoneMetadata.metadata_for_region(region)
        yield from (one for kind in KINDS if (one := getattr(plan, kind)) and one.national_number_pattern)


def patterns(code: int, prefix: str) -> list[str]:
    found = set()
    for kind in (one for one in kinds(code) if national_form(code, one.example_number) == one.example_number):
        rule = regex.compile(kind.national_number_pattern)
        for length in (one for one in kind.possible_length if one >= LENGTH_MIN and (prefix or one < PLAIN_LENGTH)):
            for start in (first + second for first in DIGITS for second in DIGITS):
                sample = next(samples(rule, start, length), None)
                if sample and start != "00" and national_form(code, sample) == sample:
                    found.add(start.ljust(length, "X"))
    for one in sorted(found):
        siblings = {one[0] + digit + one[2:] for digit in DIGITS}
        if siblings <= found:
            found = (found - siblings) | {one[0] + "X" + one[2:]}
    return sorted(found)


def examples(code: int, prefix: str) -> list[str]:
    forms = {(national_form(code, kind.example_number), kind.example_number) for kind in kinds(code)}
    return sorted(form if form in (number, prefix + number) else f"{form}:{number}" for form, number in forms)


def main() -> None:
    print(f"# Made by unprefixed.py from libphonenumber {phonenumbers.__version__} (Apache-2.0).")
    for code, regions in sorted(phonenumbers.COUNTRY_CODE_TO_REGION_CODE.items()):
        if regions[0] == "001":
            continue
        prefix = phonenumbers.PhoneMetadata.metadata_for_region(regions[0]).national_prefix or ""
        if sys.argv[1:] == ["examples"]:
            print(code, prefix or "-", *examples(code, prefix))
        elif code != 1 and (found := patterns(code, prefix)):
            print(code, *found)


if __name__ == "__main__":
    main()
