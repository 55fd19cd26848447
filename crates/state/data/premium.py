"""Writes premium.txt: how the numbers of the world begin whose calls cost more than others.

    pip install phonenumbers regex && python3 premium.py > premium.txt
    python3 premium.py mobile > mobile.txt

A prefix is listed when every number that begins with it is premium rate, personal or a pager's, in every region of its country
code. With `mobile`, it lists the mobile numbers in the same way. The numbering plans are those of Google's libphonenumber (Apache-2.0).
"""

import sys

import phonenumbers
import regex
from phonenumbers.phonemetadata import PhoneMetadata

DEAR = ["premium_rate", "personal_number", "pager"]
ORDINARY = ["fixed_line", "mobile", "toll_free", "shared_cost", "voip", "uan"]
DEPTH = 6
if sys.argv[1:] == ["mobile"]:
    DEAR, ORDINARY, DEPTH = ["mobile"], [kind for kind in ORDINARY if kind != "mobile"], 4


def patterns(code, kinds):
    for region in phonenumbers.COUNTRY_CODE_TO_REGION_CODE[code]:
        plan = (
            PhoneMetadata.metadata_for_nongeo_region(code)
            if region == "001"
            else PhoneMetadata.metadata_for_region(region)
        )
        for kind in kinds:
            rule = getattr(plan, kind)
            if rule is not None and rule.national_number_pattern:
                yield regex.compile(rule.national_number_pattern)


def prefixes(code, dear, ordinary, begun=""):
    def may_be(rules):
        return any(rule.fullmatch(begun, partial=True) for rule in rules)

    if not may_be(dear):
        return
    if begun and not may_be(ordinary):
        yield f"+{code}{begun}"
    elif len(begun) < DEPTH:
        for digit in "0123456789":
            yield from prefixes(code, dear, ordinary, begun + digit)


print(f"# Made by premium.py from libphonenumber {phonenumbers.__version__} (Apache-2.0).")
for code in sorted(phonenumbers.COUNTRY_CODE_TO_REGION_CODE, key=str):
    found = prefixes(code, list(patterns(code, DEAR)), list(patterns(code, ORDINARY)))
    for prefix in found:
        print(prefix)
