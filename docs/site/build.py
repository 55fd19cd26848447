"""Builds the manual's site. Usage: build.py OUTPUT, with the Python that tests/tools/docs.sh installs.

The pages are written to be read in the repository. This script copies them, and everything that they link to, into one
folder for Sphinx. It takes the navigation from docs/README.md, and adds the generated pages of the HTTP API.
"""

import hashlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from api_reference import Reference

HERE = Path(__file__).resolve().parent
DOCS = HERE.parent
ROOT = DOCS.parent
CONTENTS = DOCS / "README.md"
DECISIONS = DOCS / "internals/decisions/README.md"
OPENAPI = ROOT / "console/openapi.json"

# An inline link or a link's definition. Code blocks and spans match too, so that their text is not taken for a link.
LINK = re.compile(
    r"^ *```.*?^ *```|`[^`]*`|(?P<start>\]\(|^\[[^]\n]+\]: )(?P<path>[^)#:\s]+)(?=[)#\s])",
    re.MULTILINE | re.DOTALL,
)


def resolve(folder: Path, link: str) -> Path:
    return Path(os.path.normpath(folder / link))


def targets(text: str, folder: Path) -> list[Path]:
    return [resolve(folder, link["path"]) for link in LINK.finditer(text) if link["path"]]


def site_path(path: Path) -> Path:
    """docs/ is the root of the site, and the rest of the repository is below source/."""
    if path.is_dir():
        path /= "README.md"
    inside = path.relative_to(DOCS) if path.is_relative_to(DOCS) else "source" / path.relative_to(ROOT)
    return inside.with_name("index.md") if inside.name == "README.md" else inside


def listing(folder: Path) -> str:
    """The page for a folder without a README.md. Sphinx fills an empty link with the title of its page."""
    names = sorted(path.name for path in folder.iterdir() if not path.name.startswith((".", "__")))
    items = [f"- [{'' if name.endswith('.md') else f'`{name}`'}]({name})\n" for name in names]
    return f"# {folder.relative_to(ROOT)}\n\n{''.join(items)}"


def toctree(pages: list[Path], caption: str = "") -> str:
    options = ":hidden:\n" + (f":caption: {caption}\n" if caption else "")
    entries = "".join(f"/{site_path(page).with_suffix('')}\n" for page in pages)
    return f"\n```{{toctree}}\n{options}\n{entries}```\n"


def navigation() -> dict[Path, str]:
    """The toctrees to append, by page. A heading of the contents is a group, and a row of its table an entry.

    The row's first link is the entry, and any further links are its subpages.
    """
    trees = {CONTENTS: ""}
    for section in CONTENTS.read_text().split("\n## ")[1:]:
        caption, *lines = section.splitlines()
        rows = [links for line in lines if line.startswith("|") and (links := targets(line, DOCS))]
        trees[CONTENTS] += toctree([row[0] for row in rows], caption)
        trees |= {row[0]: toctree(row[1:]) for row in rows if row[1:]}
    return trees


def unlisted() -> list[str]:
    errors = []
    listed = {index: {index, *targets(index.read_text(), index.parent)} for index in (CONTENTS, DECISIONS)}
    for page in sorted(DOCS.rglob("*.md")):
        index = DECISIONS if page.parent == DECISIONS.parent and page != DECISIONS else CONTENTS
        if page not in listed[index]:
            errors.append(f"{index.relative_to(ROOT)} does not list {page.relative_to(ROOT)}")
    return errors


class Sources:
    """The folder that Sphinx reads."""

    def __init__(self, folder: Path) -> None:
        self.errors: list[str] = []
        self._folder = folder
        self._api = Reference(OPENAPI, DOCS / "reference")
        self._navigation = navigation() | {page: toctree(below) for page, below in self._api.subpages.items()}
        self._pending = [CONTENTS]
        self._seen = {CONTENTS}

    def copy_all(self) -> None:
        while self._pending:
            self._copy(self._pending.pop())

    def _copy(self, path: Path) -> None:
        copy = self._folder / site_path(path)
        copy.parent.mkdir(parents=True, exist_ok=True)
        if copy.suffix != ".md":
            shutil.copyfile(path, copy)
            return
        text = self._api.pages.get(path) or (listing(path) if path.is_dir() else path.read_text())
        text = LINK.sub(lambda link: self._follow(path, link), self._api.resolve_links(text))
        # Decision records and the pages outside docs/ are reached by links and by search, and not from the sidebar.
        is_orphan = path.parent == DECISIONS.parent or not path.is_relative_to(DOCS)
        copy.write_text(("---\norphan: true\n---\n" if is_orphan else "") + text + self._navigation.get(path, ""))

    def _follow(self, page: Path, link: re.Match[str]) -> str:
        """Queues the link's target, and returns the link as the copy needs it."""
        if not link["path"]:
            return link[0]
        target = resolve(page if page.is_dir() else page.parent, link["path"])
        if not (target.exists() or target in self._api.pages) or not target.is_relative_to(ROOT):
            self.errors.append(f"{page.relative_to(ROOT)} has a broken link: {link['path']}")
            return link[0]
        if (target / "README.md").exists():
            target /= "README.md"
        if target not in self._seen:
            self._seen.add(target)
            self._pending.append(target)
        return link["start"] + os.path.relpath(site_path(target), site_path(page).parent)


def extract_scripts(site: Path, page: Path) -> None:
    """Moves a page's inline scripts into files, because a node's Content Security Policy forbids them."""

    def extract(script: re.Match[str]) -> str:
        file = site / "_static" / f"inline-{hashlib.sha256(script[1].encode()).hexdigest()[:8]}.js"
        file.write_text(script[1])
        return f'<script src="{os.path.relpath(file, page.parent)}"></script>'

    page.write_text(re.sub(r"<script>(.*?)</script>", extract, page.read_text(), flags=re.DOTALL))


def build(output: Path, work: Path) -> None:
    sources = Sources(work / "pages")
    sources.copy_all()
    if errors := unlisted() + sources.errors:
        sys.exit("\n".join(errors))
    # Sphinx starts from nothing each time, because it does not repeat the warnings of a page that is unchanged.
    options = ["--quiet", "--fail-on-warning", "--conf-dir", str(HERE), "--doctree-dir", str(work / "doctrees")]
    if subprocess.call([sys.executable, "-m", "sphinx", *options, work / "pages", work / "site"]) != 0:
        sys.exit("the site was not built")
    for page in (work / "site").rglob("*.html"):
        extract_scripts(work / "site", page)
    if (output / "searchindex.js").exists():
        shutil.rmtree(output)
    shutil.copytree(work / "site", output, dirs_exist_ok=True)
    print(f"the manual is in {output / 'index.html'}")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as temporary:
        build(Path(sys.argv[1]), Path(temporary))
