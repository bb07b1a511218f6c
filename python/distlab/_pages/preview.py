"""The small picture with which a notebook displays a sweep: its default plot, of fewer points if need be."""

from __future__ import annotations

import io
import math
import warnings

import numpy as np

from distlab._base import style, units
from distlab._base.picture_output import FIT_TO_PAGE, image_tag
from distlab._markup import markup
from distlab._outputs import parts, summary, varied
from distlab._outputs.results import Sweep
from distlab._plots import chart
from distlab._plots.content import Content
from distlab._plots.plan import make_plan
from distlab._plots.request import Request

POINTS_MAX, PANELS_MAX = 1000, 9
PIXELS = 76  # page pixels per inch of the figure; the image has twice as many, for dense screens


def html(sweep: Sweep) -> str:
    """Return the preview as an HTML image; "" for a single point."""
    if sweep.points < 2:
        return ""
    try:
        with warnings.catch_warnings(action="ignore"), np.errstate(all="ignore"):
            return _image(sweep)
    except Exception as error:  # noqa: BLE001  # the table must still appear
        return markup.quiet(f"No picture: {markup.escape(error, 300)}")


def _image(sweep: Sweep) -> str:
    plan = make_plan(sweep, None, panels=Content.panels_max, longest=True)
    panels = math.prod(len(sweep.coords[d]) for d in plan.panels)
    if varied.sample_text(sweep):
        panels = len(varied.names(sweep))
    if panels > PANELS_MAX:
        return markup.quiet("The picture has too many panels to be small; <code>.plot()</code> draws it.")
    part = thin_sweep(sweep)
    picture = chart.draw(part, Request(title="", _may_repeat=False))
    assert isinstance(picture, style.Picture)
    image = image_tag(
        _with_palette(picture.png(2 * PIXELS)),
        picture.description,
        PIXELS * picture.figure.get_figwidth(),
        style=f"{FIT_TO_PAGE};margin:.4em 0;border-radius:4px",
    )
    note = f"The picture shows {part.points} of the {units.number(sweep.points)} points."
    return image + markup.quiet(note if part.points < sweep.points else "")


def thin_sweep(sweep: Sweep) -> Sweep:
    """Thin a sweep to about POINTS_MAX points: evenly spaced ones, and the worst for each failure."""
    if sweep.points <= POINTS_MAX:
        return sweep
    sizes = list(sweep.shape)
    while math.prod(sizes) > POINTS_MAX:
        sizes[sizes.index(max(sizes))] = max(sizes) * 9 // 10
    worst = [failure.point for failure in summary.worst(sweep)]
    places = np.unravel_index(np.array(worst, int), sweep.shape)
    indices_by_dim = {}
    for dim, full_size, size, worst_indices in zip(sweep.dims, sweep.shape, sizes, places, strict=True):
        # From a random sample, take the first points instead of evenly spaced ones, because they already
        # cover the space.
        is_sample = dim == varied.POINT and varied.sample_text(sweep)
        indices_by_dim[dim] = np.union1d(
            np.linspace(0, (size if is_sample else full_size) - 1, size).round().astype(int), worst_indices
        )
    return parts.select_indices(sweep._like(tables={}, series={}), indices_by_dim, {})


def _with_palette(png: bytes) -> bytes:
    """The image in 256 colours, which takes less room in a saved notebook. Matplotlib requires Pillow."""
    from PIL import Image

    target = io.BytesIO()
    Image.open(io.BytesIO(png)).convert("RGB").quantize(method=Image.Quantize.MAXCOVERAGE).save(target, "png")
    return target.getvalue()
