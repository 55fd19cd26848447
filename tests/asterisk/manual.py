"""Asterisk's configuration comes from the manual, so that the page is what is tested."""

import re
from pathlib import Path

PAGE = Path(__file__).parents[2] / "docs/guide/asterisk.md"


def configuration(heading):
    """The `ini` blocks below that heading, by the file that their first line names."""
    section = re.search(rf"^#+ {re.escape(heading)}\n(.*?)(?=^#+ |\Z)", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    blocks = dict(re.findall(r"```ini\n; (\S+)\n(.*?)```", section[1] if section else "", re.DOTALL))
    assert blocks, f"{PAGE} has no configuration below the heading {heading}"
    return blocks


def replace(blocks, old, new):
    assert any(old in text for text in blocks.values()), f"{PAGE} does not have {old} where the test expects it"
    return {name: text.replace(old, new) for name, text in blocks.items()}
