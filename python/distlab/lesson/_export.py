"""Executed lessons as HTML pages that work without a kernel or a network."""

from __future__ import annotations

import base64
import copy
import io
import re
from pathlib import Path
from typing import TYPE_CHECKING

from distlab._base.checks import warn
from distlab._markup import reading
from distlab.lesson import _offline, _page

if TYPE_CHECKING:
    from nbformat import NotebookNode

STYLE = Path(__file__).with_name("export.css")
HIDDEN = "hide-input"  # the tag of cells whose source is prose, a question or drawing
PNG = re.compile(r'(?<=src="data:image/png;base64,)[^"]+')
PLOT_COLOURS = 8192  # a picture with more is no plot, and stays as it is
THEMES = ("auto", "light", "dark")
# Only the cells, without Jupyter's style, without the state of widgets, and with scripts that need no jQuery.
TEMPLATE = """{% extends "classic/base.html.j2" %}{% block footer %}{% endblock %}
{% block data_javascript scoped %}<div><script>var element = document.currentScript.parentNode;
{{ output.data["application/javascript"] }}</script></div>{% endblock %}"""
SHOWN = [
    "application/javascript", "text/html", "text/markdown", "image/svg+xml", "image/png", "image/jpeg",
    "text/plain",
]  # fmt: skip


def page(notebook: NotebookNode, theme: str = "auto") -> str:
    """The HTML of an executed notebook (an nbformat node).

    theme: "light", "dark", or "auto", which follows the reader's system and has a switch.
    """
    from nbconvert import HTMLExporter
    from traitlets.config import Config

    if theme not in THEMES:
        given, theme = theme, "dark" if "dark" in str(theme).lower() else "light"
        warn(f'the page has the theme "{theme}" in place of {given!r}; it knows only auto, light and dark')
    config = Config()
    config.TagRemovePreprocessor.enabled = True
    config.TagRemovePreprocessor.remove_input_tags = {HIDDEN}
    config.NbConvertBase.display_data_priority = SHOWN
    config.HTMLExporter.preprocessors = ["nbconvert.preprocessors.TagRemovePreprocessor"]
    exporter = HTMLExporter(
        config=config,
        template_name="basic",
        raw_template=TEMPLATE,
        exclude_input_prompt=True,
        exclude_output_prompt=True,
    )
    cells, _ = exporter.from_notebook_node(described(notebook))
    cells = PNG.sub(smaller, without_network(cells))
    html = reading.document(title_of(notebook), reading.compact(STYLE), cells, theme)
    return _offline.make_interactive(_offline.close_below(html))


def described(notebook: NotebookNode) -> NotebookNode:
    """A copy whose plots are HTML alone, with their description and in the style of the lesson."""
    notebook = copy.deepcopy(notebook)
    for output in (output for cell in notebook.cells for output in cell.get("outputs", [])):
        about = output.get("metadata", {}).get("image/png", {})
        is_only_a_plot = output.get("data", {}).get("text/html", "<img ").startswith("<img ")
        if about.get("alt") and "image/png" in output.data and is_only_a_plot:
            png = base64.b64decode(output.data.pop("image/png"))
            output.data["text/html"] = _page.page(_page.image(png, about["alt"], about.get("width")))
    return notebook


def title_of(notebook: NotebookNode) -> str:
    """The first heading of a notebook."""
    text = "\n".join(cell.source for cell in notebook.cells if cell.cell_type == "markdown")
    found = re.search(r"^# (.+)", text, re.MULTILINE)
    return found[1].replace("`", "") if found else "Lesson"


def smaller(found: re.Match[str]) -> str:
    """A plot with a palette of 64 colours, which takes less than half of the bytes."""
    from PIL import Image

    try:
        picture = Image.open(io.BytesIO(base64.b64decode(found[0]))).convert("RGBA")
    except (OSError, ValueError):
        return found[0]
    if picture.getcolors(PLOT_COLOURS) is None or picture.getchannel("A").getextrema() != (255, 255):
        return found[0]
    packed = io.BytesIO()
    picture.convert("RGB").quantize(64, Image.Quantize.MAXCOVERAGE).save(packed, "PNG")
    return min(found[0], base64.b64encode(packed.getvalue()).decode(), key=len)


def without_network(html: str) -> str:
    """Drop the scripts that a page would fetch: lessons use none of them."""
    html = re.sub(r'<script[^>]*\ssrc="https?://[^"]*"[^>]*>\s*</script>', "", html)
    return re.sub(
        r"<script(?:(?!</script>).)*?https?://(?:(?!</script>).)*</script>", "", html, flags=re.DOTALL
    )
