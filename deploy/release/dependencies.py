"""Finds the third-party components of a release, for its SBOM and for its licence texts. Needs no network."""

import json
import os
import re
import subprocess
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent

# Its manifest names no licence; see deny.toml.
CRATE_LICENSES = {"rsip": "X11-swapped"}
# Vite compiles tables from this development dependency into the console.
NPM_DATA = "node_modules/libphonenumber-js"
# Their scripts and style sheets are part of the manual's site.
SITE_PACKAGES = {"furo": "MIT", "sphinx": "BSD-2-Clause"}

Json = dict[str, Any]


class Crate(NamedTuple):
    name: str
    version: str
    license: str
    repository: str
    checksum: str


def run(*command: str | Path) -> str:
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout


def linked_crates() -> Iterator[Crate]:
    """The crates that are linked for this machine: without build scripts' and tests' dependencies, and macros."""
    lock = tomllib.loads((ROOT / "Cargo.lock").read_text())["package"]
    checksums = {(crate["name"], crate["version"]): crate.get("checksum") for crate in lock}
    selection = ["--locked", "--offline", "--package", "tandem", "--edges", "normal,no-proc-macro"]
    layout = ["--prefix", "depth", "--color", "never", "--format", "|{p}|{l}|{r}|"]
    tree = run(os.environ.get("CARGO", "cargo"), "tree", *selection, *layout)
    rows = re.findall(r"^\d+\|(\S+) v([^ |]+)[^|]*\|([^|]*)\|([^|]*)\|", tree, re.MULTILINE)
    for name, version, expression, repository in sorted(set(rows)):
        # Tandem's own crates have no checksum.
        if checksum := checksums[name, version]:
            yield Crate(
                name, version, re.sub(" */ *", " OR ", expression) or CRATE_LICENSES[name], repository, checksum
            )


def console_packages() -> Iterator[tuple[str, str, Json]]:
    """The console's run-time dependencies: the name, the folder in console/, and the entry of the lock file."""
    for path, package in json.loads((ROOT / "console/package-lock.json").read_text())["packages"].items():
        name = path.rpartition("node_modules/")[2]
        is_for_build = package.get("dev") or package.get("devOptional") or name.startswith("@types/")
        if path == NPM_DATA or (path and not is_for_build):
            yield name, path, package


def site_pins() -> dict[str, str]:
    return dict(re.findall(r"^(\S+)==(\S+)", (ROOT / "docs/site/requirements.txt").read_text(), re.MULTILINE))


def bundled_entries() -> list[Json]:
    return list(tomllib.loads((HERE / "bundled.toml").read_text())["component"])
