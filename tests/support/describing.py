"""Figures, pages and data as short texts that can be compared. Nothing is rendered.

Numbers are rounded, because their last digits depend on the processor.
"""

import html
import json
import re
import textwrap
import zlib
from collections.abc import Mapping

import numpy as np

from distlab._base.style import Picture
from distlab._inputs.table import Table

LISTED_NUMBERS = 6
LISTED_ARTISTS = 8  # of one kind in one panel
CODE = re.compile(r"<(script|style|template)\b.*?</\1>", re.DOTALL)
TAG = re.compile(r"<[^>]*>")
END_OF_LINE = re.compile(r"</(?:p|tr|li|h\d|div|summary|pre|svg)>")
UNSTABLE_ATTRIBUTE = re.compile(r' (?:id|for|src|href|data-[\w-]+)="[^"]*"')
ADDRESS = re.compile(r" at 0x[0-9a-f]+")
LONG_NUMBER = re.compile(r"\d+\.\d{8,}(?:e[-+]?\d+)?")


def digest(text):
    return f"digest {zlib.crc32(text.encode()):08x}"


def rounded(number):
    return f"{round(float(number), 11) + 0.0:.4g}"


def describe_numbers(values):
    """List a few numbers. Of many, give a mean whose weights make it depend on their order."""
    values = np.ma.filled(np.ma.asarray(values, dtype=float), np.nan).ravel()
    if len(values) <= LISTED_NUMBERS:
        return f"[{' '.join(map(rounded, values))}]"
    finite = values[np.isfinite(values)]
    if not len(finite):
        return f"[{len(values)} missing]"
    mean = np.average(finite, weights=np.sqrt(np.arange(1, len(finite) + 1)))
    return f"[{len(finite)} in {rounded(finite.min())}..{rounded(finite.max())}, ~{rounded(mean)}]"


def describe_points(points):
    return f"x={describe_numbers(points[:, 0])} y={describe_numbers(points[:, 1])}"


def describe_colours(colours):
    from matplotlib.colors import to_hex, to_rgba_array

    names = [to_hex(colour, keep_alpha=colour[3] < 1) for colour in to_rgba_array(colours)]
    return digest(str(names)) if len(set(names)) > 1 else "".join(names[:1])


def describe_paint(artist):
    return f"{describe_colours(artist.get_facecolor())}/{describe_colours(artist.get_edgecolor())}"


def describe_line(line):
    look = f"{describe_colours(line.get_color())} {line.get_linestyle()} {line.get_linewidth():g}"
    if line.get_marker() not in ("None", ""):
        look += f" {line.get_marker()} {describe_colours(line.get_markerfacecolor())}"
    return f"{describe_points(line.get_xydata())} {look}"


def describe_collection(collection):
    if type(collection).__name__ == "PathCollection":
        points = collection.get_offsets()
    else:
        points = np.vstack([np.empty((0, 2)), *(path.vertices for path in collection.get_paths())])
    values = "" if collection.get_array() is None else describe_numbers(collection.get_array())
    return f"{describe_points(points)} {describe_paint(collection)} {values}"


def describe_patch(patch):
    if hasattr(patch, "get_bbox"):
        shape = describe_numbers(patch.get_bbox().extents)
    else:
        shape = describe_points(patch.get_path().vertices)
    return f"{shape} {describe_paint(patch)} {patch.get_hatch() or ''}"


def describe_text(text):
    place = describe_numbers([*getattr(text, "xy", ()), *text.get_position()])
    return f"{text.get_text()!r} {place} {text.get_ha()} {text.get_va()} {describe_colours(text.get_color())}"


def describe_image(image):
    return (
        f"{describe_numbers(image.get_array())} {image.get_cmap().name} {describe_numbers(image.get_clim())}"
    )


def describe_axis(axis):
    ticks = axis.get_major_formatter().format_ticks(axis.get_majorticklocs())
    ends = describe_numbers(axis.get_view_interval())
    return f"{axis.axis_name} {axis.get_label_text()!r} {axis.get_scale()} {ends} {'|'.join(ticks)!r}"


def describe_legend(legend):
    return f"legend {legend.get_title().get_text()!r} {[text.get_text() for text in legend.get_texts()]}"


def describe_panel(ax):
    lines = [describe_axis(ax.xaxis), describe_axis(ax.yaxis)]
    if ax.get_legend():
        lines.append(describe_legend(ax.get_legend()))
    for kind, artists, describe_artist in (
        ("line", ax.lines, describe_line),
        ("marks", ax.collections, describe_collection),
        ("patch", ax.patches, describe_patch),
        ("text", ax.texts, describe_text),
        ("image", ax.images, describe_image),
    ):
        described = [f"{kind} {describe_artist(artist)}" for artist in artists if artist.get_visible()]
        lines += described[:LISTED_ARTISTS]
        if rest := described[LISTED_ARTISTS:]:
            lines.append(f"and {len(rest)} more, {digest(str(rest))}")
    return "\n  ".join([f"panel {ax.get_title('left') + ax.get_title()!r}", *lines])


def describe_picture(picture):
    figure = picture.figure
    lines = [f"picture {describe_numbers(figure.get_size_inches())} {picture.caption}"]
    lines += [text.get_text() for text in figure.texts]
    lines += map(describe_legend, figure.legends)
    lines += [describe_panel(ax) for ax in figure.axes if ax.get_visible()]
    return "\n".join(lines)


def describe_html(text):
    """Return the words of a page, and a digest of its tags. Scripts and style sheets are left out."""
    text = round_long_numbers(CODE.sub("", text))
    tags = UNSTABLE_ATTRIBUTE.sub("", "".join(TAG.findall(text)))
    lines = [" ".join(html.unescape(TAG.sub(" ", part)).split()) for part in END_OF_LINE.split(text)]
    return "\n".join([*filter(None, lines), f"tags: {digest(tags)}"])


def round_long_numbers(text):
    return LONG_NUMBER.sub(lambda number: rounded(number[0]), text)


def as_plain(value):
    if hasattr(value, "tolist"):
        return value.tolist()
    if isinstance(value, Table):
        return value.columns
    return dict(value) if isinstance(value, Mapping) else ADDRESS.sub("", str(value))


def describe(value):
    """Return any result as text."""
    if isinstance(value, Picture):
        return describe_picture(value)
    if type(value).__name__ == "DataFrame":
        return value.to_csv(float_format=rounded)
    if type(value) in (dict, list, tuple, np.ndarray):
        text = round_long_numbers(json.dumps(value, default=as_plain, ensure_ascii=False))
        return textwrap.fill(text, 110) if len(text) < 5000 else text
    return round_long_numbers(str(value))
