"""The output by which a picture reaches the screen, in every kind of notebook.

JupyterLab and nbconvert's HTML give an image an `alt` only if the output is HTML, and HTML cannot refer to
another form of the same output. nbconvert's LaTeX takes no HTML. So an output has the image in both forms.
"""

from __future__ import annotations

import base64

from distlab._base.aliases import JsonObject
from distlab._base.html_text import escape

PNG, SVG = "image/png", "image/svg+xml"
FIT_TO_PAGE = "max-width:100%;height:auto"


def image_tag(
    image: bytes, alt: str, width: float | None = None, mime_type: str = PNG, style: str = FIT_TO_PAGE
) -> str:
    """Return an image that travels inside the page, `width` pixels wide if there is room for that."""
    size = f' width="{width:.0f}"' if width else ""
    css = f' style="{style}"' if style else ""
    source = f"data:{mime_type};base64,{base64.b64encode(image).decode()}"
    return f'<img alt="{escape(alt)}"{size}{css} src="{source}">'


def png_bundle(png: bytes, alt: str, width: int, height: int) -> tuple[JsonObject, JsonObject]:
    """Return the data and the metadata of an output that shows a PNG at this size in pixels."""
    data = {PNG: png, "text/html": image_tag(png, alt, width)}
    return data, {PNG: {"width": width, "height": height, "alt": alt}}


def svg_bundle(svg: str, alt: str) -> tuple[JsonObject, JsonObject]:
    """Return the data and the metadata of an output that shows an SVG at its own size."""
    data = {SVG: svg, "text/html": image_tag(svg.encode(), alt, mime_type=SVG)}
    return data, {SVG: {"alt": alt}}
