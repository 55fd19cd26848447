"""Prints the SBOM of a Debian package that was built from this checkout, as CycloneDX 1.6 JSON.

Usage: sbom.py PACKAGE, with the Python that tests/tools/release.sh installs.

It fails if the document violates the schema, or if the program contains a crate that the document does not list.
"""

import base64
import hashlib
import json
import re
import sys
import tempfile
import uuid
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import quote

# The linters' environment does not have this package.
from cyclonedx.schema import SchemaVersion  # type: ignore[import-not-found]
from cyclonedx.validation.json import JsonStrictValidator  # type: ignore[import-not-found]
from dependencies import ROOT, SITE_PACKAGES, Json, bundled_entries, console_packages, linked_crates, run, site_pins

LICENSE = "MIT OR Apache-2.0"


def sha256(content: bytes) -> list[Json]:
    return [{"alg": "SHA-256", "content": hashlib.sha256(content).hexdigest()}]


def licensed(expression: str | None) -> Json:
    return {"licenses": [{"expression": expression}]} if expression else {}


def library(ecosystem: str, name: str, version: str, expression: str | None) -> Json:
    purl = f"pkg:{ecosystem}/{quote(name)}@{quote(version)}"
    return {"type": "library", "bom-ref": purl, "name": name, "version": version, "purl": purl} | licensed(expression)


def crates() -> Iterator[Json]:
    for name, version, expression, repository, checksum in linked_crates():
        crate = library("cargo", name, version, expression) | {"hashes": [{"alg": "SHA-256", "content": checksum}]}
        yield crate | ({"externalReferences": [{"type": "vcs", "url": repository}]} if repository else {})


def standard_library(program: bytes) -> Json:
    compiler = re.search(rb"rustc version ([\w.-]+)", program)
    if not compiler:
        sys.exit("sbom: the program does not name its compiler")
    return library("generic", "rust-std", compiler[1].decode(), LICENSE)


def npm_packages() -> Iterator[Json]:
    for name, _, package in console_packages():
        digest = base64.b64decode(package["integrity"].removeprefix("sha512-")).hex()
        hashes = [{"alg": "SHA-512", "content": digest}]
        yield library("npm", name, package["version"], package["license"]) | {"hashes": hashes}


def site_packages() -> Iterator[Json]:
    pins = site_pins()
    for name, expression in SITE_PACKAGES.items():
        yield library("pypi", name, pins[name], expression)


def bundled() -> Iterator[Json]:
    for entry in bundled_entries():
        files = [(ROOT / name).resolve(strict=True) for name in entry["files"]]
        component = {key: entry[key] for key in ("type", "name", "description")} | licensed(entry.get("license"))
        component["bom-ref"] = f"bundled:{entry['name']}"
        component["evidence"] = {"occurrences": [{"location": name} for name in entry["files"]]}
        if len(files) == 1:
            component["hashes"] = sha256(files[0].read_bytes())
        if "version" in entry:
            # Without its zero bytes, a font's UTF-16 reads as ASCII.
            version = re.search(entry["version"].encode(), files[0].read_bytes().replace(b"\0", b""))
            if not version:
                sys.exit(f"sbom: {files[0]} does not name the version of {entry['name']}")
            component["version"] = version[1].decode()
        yield component


def unlisted_crates(program: bytes, components: list[Json]) -> set[str]:
    """Crates whose source paths are in the program's panic messages, and which are not among the components."""
    found = {folder.decode() for folder in re.findall(rb"/registry/src/[\w.-]+/([\w.+-]+)/", program)}
    return found - {f"{component['name']}-{component.get('version')}" for component in components}


def describe(package: Path, files: Path) -> Json:
    program = (files / "usr/bin/tandem").read_bytes()
    _, version, *commit = run(files / "usr/bin/tandem", "--version").split(maxsplit=2)
    found = [*crates(), standard_library(program), *npm_packages(), *bundled()]
    if (files / "usr/share/doc/tandem/manual").exists():
        found += site_packages()
    components = list({component["bom-ref"]: component for component in found}.values())
    if unlisted := unlisted_crates(program, components):
        sys.exit(f"sbom: the program was not built from this checkout; it contains {', '.join(sorted(unlisted))}")
    product = {"type": "application", "bom-ref": "tandem", "name": "tandem", "version": version} | licensed(LICENSE)
    product["hashes"] = sha256(package.read_bytes())
    product["properties"] = [{"name": "tandem:commit", "value": text.strip("()\n")} for text in commit]
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "serialNumber": uuid.uuid4().urn,
        "version": 1,
        "metadata": {"timestamp": datetime.now(UTC).isoformat(timespec="seconds"), "component": product},
        "components": components,
        "dependencies": [{"ref": "tandem", "dependsOn": [component["bom-ref"] for component in components]}],
    }


def validate(document: str) -> None:
    if error := JsonStrictValidator(SchemaVersion.V1_6).validate_str(document):
        sys.exit(f"sbom: the document violates the CycloneDX schema: {error}")


def main(package: Path) -> None:
    with tempfile.TemporaryDirectory() as files:
        run("dpkg-deb", "--extract", package, files)
        document = json.dumps(describe(package, Path(files)), indent=2)
    validate(document)
    print(document)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve())
