"""Writes the licence texts of the package's third-party components, from the sources that the build left on disk.

Usage: licenses.py FOLDER

MANUAL names the output of `make docs`, if the package includes it. The script fails if a component has no text.
"""

import json
import os
import re
import shutil
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from dependencies import ROOT, SITE_PACKAGES, bundled_entries, console_packages, linked_crates, run, site_pins

HEAD = """Third-party software and data in Tandem

Each section names components and their licence, and then gives the text that they share. All are used unmodified,
except for the data that the file "copyright" describes as derived. The source of a crate, also of one under the
MPL-2.0, is at https://crates.io/crates/NAME/VERSION. The notices of Rust's standard library are in
rust-standard-library.html.
"""
LICENSE_FILE = re.compile(r"(.*[-_.])?(licen[cs]es?|copying|copyright|notice|unlicense)([-_.].*)?", re.IGNORECASE)
CODE = {".c", ".h", ".rs", ".js", ".mjs", ".cjs", ".ts", ".map", ".py", ".pyc", ".sh", ".yml", ".json", ".toml"}
# Nothing in these folders is compiled into the program.
UNUSED_FOLDERS = {".github", "benches", "examples", "node_modules", "scripts", "test", "tests"}


class Component(NamedTuple):
    title: str
    license: str
    # The folder of its source, if it has one.
    source: Path | None


def only_folder(found: Iterator[Path], what: str, remedy: str) -> Path:
    return min(found, default=None) or sys.exit(f"licences: the source of {what} is missing; {remedy}")


def crates() -> Iterator[Component]:
    registries = Path(os.environ.get("CARGO_HOME") or Path.home() / ".cargo") / "registry/src"
    for crate in linked_crates():
        title = f"crate {crate.name} {crate.version}"
        source = only_folder(registries.glob(f"*/{crate.name}-{crate.version}"), title, "run cargo fetch")
        if not has_own_text(source):
            authors = tomllib.loads((source / "Cargo.toml").read_text())["package"].get("authors")
            title += f" by {', '.join(authors or [f'the authors of {crate.repository or crate.name}'])}"
        yield Component(title, crate.license, source)


def npm_packages() -> Iterator[Component]:
    # Without Node.js, the program is built without the console.
    if not (ROOT / "console/dist/app.js.br").exists():
        return
    for name, path, package in console_packages():
        title = f"npm package {name} {package['version']}"
        source = only_folder((ROOT / "console").glob(path), title, "run npm ci in console/")
        if not has_own_text(source):
            author = json.loads((source / "package.json").read_text()).get("author") or f"the authors of {name}"
            title += f" by {author['name'] if isinstance(author, dict) else author}"
        yield Component(title, package["license"], source)


def site_packages() -> Iterator[Component]:
    if not os.environ.get("MANUAL"):
        return
    environment = Path(os.environ.get("CARGO_TARGET_DIR") or ROOT / "target") / "docs-python"
    for name, expression in SITE_PACKAGES.items():
        version = site_pins()[name]
        found = environment.glob(f"lib/*/site-packages/{name}-{version}.dist-info")
        yield Component(f"{name} {version} in the manual", expression, only_folder(found, name, "run make docs"))


def bundled() -> Iterator[Component]:
    for entry in bundled_entries():
        if "license" in entry:
            yield Component(f'{entry["name"]}, whose authors the file "copyright" names', entry["license"], None)


def has_own_text(source: Path) -> bool:
    return any(LICENSE_FILE.fullmatch(path.name) for path in source.iterdir())


def license_files(source: Path) -> Iterator[Path]:
    """Also those of the code that a component bundles, such as libopus."""
    for folder, folders, names in os.walk(source):
        folders[:] = sorted(set(folders) - UNUSED_FOLDERS)
        for path in (Path(folder, name) for name in sorted(names)):
            if path.suffix not in CODE and (LICENSE_FILE.fullmatch(path.name) or path.parent.name == "LICENSES"):
                yield path


def standard_texts(component: Component, folders: list[Path]) -> Iterator[Path]:
    for name in re.split(r" (?:OR|AND|WITH) ", re.sub(r"[()]", "", component.license)):
        paths = (folder / file for folder in folders for file in (f"{name}.txt", name, name.upper()))
        yield next(filter(Path.is_file, paths), None) or sys.exit(f"licences: no text of {name} for {component.title}")


def render(components: list[Component], standard: list[Path]) -> str:
    """A component that ships no text of its own gets the standard texts of the licences that it names."""
    users: dict[str, dict[str, None]] = {}
    for component in components:
        files = list(license_files(component.source)) if component.source else []
        if not (files and component.source and has_own_text(component.source)):
            files += standard_texts(component, standard)
        for file in files:
            text = file.read_text(encoding="utf-8", errors="replace").strip("\n")
            users.setdefault(text, {})[f"{component.title} ({component.license})"] = None
    sections = ("\n".join(["=" * 80, *titles, "-" * 80, text, ""]) for text, titles in users.items())
    return "\n".join([HEAD, *sections])


def main(folder: Path) -> None:
    rust = Path(run(os.environ.get("RUSTC", "rustc"), "--print", "sysroot").strip()) / "share/doc/rust"
    components = [*crates(), *npm_packages(), *site_packages(), *bundled()]
    # Only the components' own sources have the file UNLICENSE.
    sources = [component.source for component in components if component.source]
    text = render(components, [rust / "licenses", Path("/usr/share/common-licenses"), *sources])
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "third-party.txt").write_text(text, encoding="utf-8")
    shutil.copyfile(rust / "COPYRIGHT-library.html", folder / "rust-standard-library.html")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]))
