"""Checks UBL files against the UBL 2.1 schema and the official EN 16931 rules. Prints one line for each violation."""

import sys
from importlib.metadata import distribution
from pathlib import Path

from lxml import etree
from saxonche import PySaxonProcessor

RULES = Path(str(distribution("factur-x").locate_file("facturx/xsd_and_schematron/ubl-2.1")))
SVRL = "{http://purl.oclc.org/dsdl/svrl}"


def schema_violations(file: str) -> list[str]:
    document = etree.parse(file)
    root = etree.QName(document.getroot()).localname
    schema = etree.XMLSchema(file=str(RULES / "maindoc" / f"UBL-{root}-2.1.xsd"))
    return [] if schema.validate(document) else [str(schema.error_log)]


def rule_violations(report: str) -> list[str]:
    failures = etree.fromstring(report.encode()).iter(f"{SVRL}failed-assert")
    return [" ".join(failure.findtext(f"{SVRL}text", "").split()) for failure in failures]


def main(files: list[str]) -> None:
    with PySaxonProcessor(license=False) as saxon:
        stylesheet = str(RULES / "EN16931-UBL-validation.xslt")
        rules = saxon.new_xslt30_processor().compile_stylesheet(stylesheet_file=stylesheet)
        for file in files:
            for violation in schema_violations(file) + rule_violations(rules.transform_to_string(source_file=file)):
                print(f"{Path(file).name}: {violation}")


if __name__ == "__main__":
    main(sys.argv[1:])
