"""Sphinx's settings for the manual's site. build.py prepares the pages."""

from pathlib import Path

project = "Tandem"
extensions = ["myst_parser"]
source_suffix = {".md": "markdown"}

# Headings have the same anchors as in the repository, and links to them are checked.
myst_heading_anchors = 6
# It would turn the two hyphens of a flag into a dash.
smartquotes = False
highlight_language = "text"
# A block that Pygments cannot read, such as JSON with an ellipsis or an nftables ruleset, is still shown.
suppress_warnings = ["misc.highlighting_failure"]

html_theme = "furo"
html_title = "Tandem manual"
html_favicon = "../../console/public/icon.svg"
html_static_path = ["site.css"]
html_css_files = ["site.css"]
html_search_scorer = str(Path(__file__).with_name("ranking.js"))
html_copy_source = False
html_show_copyright = False
html_use_index = False
