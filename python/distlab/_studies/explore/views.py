"""What an explorer shows outside of its panel: the table of numbers, the picture and the line of code.

They make up the twin of the panel (see `_pages.twin`), which a notebook without a kernel keeps.
"""

from __future__ import annotations

import base64
import json
import math
import re
import textwrap
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import browser, codes, style, units
from distlab._base.aliases import JsonObject
from distlab._base.descriptors import Column
from distlab._base.notices import WITHOUT_EFFECT, group_by_subject, sentences_of
from distlab._base.picture_output import FIT_TO_PAGE, PNG, SVG, image_tag
from distlab._inputs import dotted
from distlab._inputs.literal import literal
from distlab._markup import markup
from distlab._markup.markup import escape
from distlab._outputs import cells, limits
from distlab._outputs.theory import reasons, sentences
from distlab._outputs.verdicts import share_of_decided
from distlab._outputs.warned import compute_marks, format_marks, select_visible
from distlab._pages import cores, twin
from distlab._plots import quantity
from distlab._plots.scales import scale_of
from distlab._stage import script
from distlab._stage.curves import failure_note
from distlab._studies import wording
from distlab._studies.explore.subject import write_object

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._studies.explore.subject import Subject

PIXELS = 760  # width of the picture
DOTS = 110  # dots an inch
LINE = 96  # characters of a line of code

STYLE = markup.style(
    ".dlab-said{font-size:13px;line-height:1.4;min-height:1.4em;padding:2px 8px;"
    "border-left:3px solid transparent}"
    ".dlab-said.bad{border-color:#d6453d;background:rgba(214,69,61,.11)}"
    ".dlab-said.mind{border-color:#d98300;background:rgba(217,131,0,.11)}"
    ".dlab-said.quiet{opacity:.65}"
    ".dlab-line{font-family:var(--jp-code-font-family,monospace);font-size:12.5px;line-height:1.45;"
    "white-space:pre-wrap;margin:2px 0 0;padding:4px 8px;border:1px solid rgba(128,128,128,.35);"
    "border-radius:3px;user-select:all}"
)


def said(text: str, kind: str = "") -> str:
    """A status line below the plot. `kind` is its CSS class: bad (error), mind (warning), quiet or none."""
    return f'<div class="dlab-said {kind}">{escape(text)}</div>'


def code_html(line: str) -> str:
    """The line that makes what is seen."""
    return f'<div class="dlab-line" title="Makes what is seen; click to select.">{escape(line)}</div>'


def call(function: str, subject: Subject, arguments: list[tuple[str, str]], axes: Sequence[str] = ()) -> str:
    """A call with keywords, folded where it is long."""
    words = [f'**{{"{name}": {text}}}' if "." in name else f"{name}={text}" for name, text in arguments]
    words = [subject.expression, *axes, *words]
    line = f"dl.{function}({', '.join(words)})"
    if len(line) <= LINE:
        return line
    body = textwrap.fill(
        ", ".join(_foldable(word) if len(word) > LINE - 8 else word.replace(" ", "\0") for word in words),
        LINE,
        initial_indent="    ",
        subsequent_indent="    ",
        break_long_words=False,
        break_on_hyphens=False,
    )
    return f"dl.{function}(\n{body.replace(chr(0), ' ')},\n)"


def _foldable(word: str) -> str:
    """Protect the spaces inside strings and after dict keys, so that no line breaks there."""
    return re.sub(r'"(?:[^"\\]|\\.)*"(: )?', lambda text: text[0].replace(" ", "\0"), word)


def arguments(model: Model, values: Mapping[str, object], subject: Subject) -> list[tuple[str, str]]:
    """(name, text) of the values that are not the defaults, or that the subject needs stated."""
    out = []
    for name, value in values.items():
        field = model.field(name)
        if dotted.is_dotted(name):  # it has no default
            out.append((name, literal(value, name.replace(".", "_"))))
            continue
        if field.get("holds_object"):
            if name in subject.stated:
                out.append((name, subject.lists.get(name) or write_object(value, name)))
            continue
        default = frozenset(field.default) if field.type == "flags" else field.default
        same = type(value) in (bool, int, float, str, frozenset, type(None)) and value == default
        if name in subject.stated or not (same or (field.type == "table" and value is None)):
            out.append((name, literal(value, name)))
    return out


def columns(model: Model, first: str) -> list[Column]:
    """The columns that can be drawn: the model's, and those of the service that the first one is about."""
    if not dotted.is_dotted(first):
        return list(model.columns)
    found, place = dotted.result(model, first), first.rpartition(".")[0]
    if dotted.is_counter(model, first):
        return [*model.columns, model.column(first)]
    names = found.of.columns.names if found.of else dotted.results_of(model.outputs[found.outputs[0]])
    return [*model.columns, *(model.column(f"{place}.{name}") for name in names)]


def remarks(sweep: Sweep) -> str:
    """Which points are missing, or else the warnings that a lesson does not expect."""
    if failed := {failure["point"] for failure in sweep.failures}:
        return f"{len(failed)} of {sweep.points} points are missing: {sweep.failures[0]['text']}"
    shown = list(select_visible(sweep.data.warnings))
    shown.sort(key=lambda notice: notice.code not in (*WITHOUT_EFFECT, "left_out"))  # these come first
    texts = []
    for group in group_by_subject(shown):
        points = {point for notice in group for point in notice.points}
        first = [notice for notice in group if notice.points[:1] == group[0].points[:1]]
        texts.append(sentences_of(first) + (f" ({len(points)} of {sweep.points} points)" if points else ""))
    return "; ".join(texts)


def footnotes(sweep: Sweep, names: Sequence[str]) -> list[str]:
    """Why these columns of a single setting lack closed forms or limits."""
    model = sweep.model
    theory = {name: float(sweep.theory(name)) for name in names if name in model.theory_columns}
    closed = not model.exact and any(map(math.isfinite, theory.values()))
    why = sentences(reasons(model, sweep.data.rows, sweep.data.pool)[0], theory) if closed else []
    return why + limits.remarks(sweep, names)


def estimates(sweep: Sweep, name: str, factor: float = 1) -> list[JsonObject]:
    """A column at each point, as the Estimate of `core.js`, with a note where it leaves out failures."""
    if sweep.column(name).choices:  # codes have no mean
        by_point = sweep._singles(name).reshape(sweep.points, -1).astype(float).tolist()
        common = [codes[0] if min(codes) == max(codes) else math.nan for codes in by_point]
        return [{"mean": code, "low": code, "high": code, "theory": math.nan} for code in common]
    stats, found = sweep.stats(name), quantity.of_column(sweep, name)
    numbers = {key: np.ravel(stats[key]) for key in ("mean", "low", "high")}
    if sweep.column(name).is_verdict:  # 0 % would read as refuted where no run has decided it
        is_undecided = np.isnan(np.ravel(share_of_decided(sweep, sweep.column(name))))
        numbers = {key: np.where(is_undecided, np.nan, values) for key, values in numbers.items()}
    numbers["theory"] = np.full(sweep.points, np.nan) if found.theory is None else np.ravel(found.theory)
    shares = np.zeros(sweep.points) if found.failed is None else np.ravel(found.failed)
    marks = format_marks(compute_marks(sweep.warnings, sweep.points))
    return [
        {key: float(values[k]) * factor for key, values in numbers.items()}
        | {"agree": bool(np.ravel(found.agree)[k])}
        | ({"note": note} if (note := failure_note(share, found.failure)) else {})
        | ({"warnings": marks[k]} if marks and marks[k] else {})
        for k, share in enumerate(shares.tolist())
    ]


def numbers_html(sweep: Sweep) -> str:
    """Every metric at one setting: value, interval, unit, closed form."""
    model, rows, missing = sweep.model, [], 0
    shown = [c for c in model.columns if c.part != "se" and c.q not in (0.9, 0.95)]
    shown = [c for c in shown if not codes.is_repeated(c)]
    theory = {c.name: float(sweep.theory(c.name)) for c in shown if c.name in model.theory_columns}
    closed = not model.exact and any(math.isfinite(v) for v in theory.values())
    for column in shown:
        column = units.in_percent(cells.fit_column(sweep, column.name, [0]))
        name, scale = column.name, units.field_factor(column)
        if not column.choices and math.isnan(share_of_decided(sweep, column)):
            missing += 1
            continue
        form, text = (
            theory.get(name, math.nan) * scale,
            escape(cells.texts(sweep, name, [0], percent=True)[0]),
        )
        label = wording.labelled(wording.HTML.name(column))
        row = [f'<span title="{escape(column.doc)}">{label}</span>', markup.Number(text)]
        row.append(escape(units.field_unit(column)))
        remark = limits.theory_name(sweep, column).removeprefix("closed form")
        known = "" if math.isnan(form) else units.number(form) + remark
        rows.append([*row, markup.Number(known)] if closed else row)
    head = ["metric", markup.Number("value"), "unit", *([markup.Number("closed form")] if closed else [])]
    how = limits.heading(sweep)
    more = f" · {missing} metric{'s' if missing != 1 else ''} without a value here" if missing else ""
    why = footnotes(sweep, [column.name for column in shown])
    return markup.block(markup.table(head, rows), markup.quiet("<br>".join([how + more, *map(escape, why)])))


def picture(sweep: Sweep, y: str, here: float | None) -> style.Picture:
    """The curve of one column along the axis of the sweep, with a mark at the current setting (SI)."""
    drawn = sweep.plot(x=sweep.dims[0], y=y, title="")
    values = np.asarray(sweep.coords[sweep.dims[0]], float)
    if here is not None and values.min() <= here <= values.max():
        ax, at = drawn.axes, here * scale_of(sweep.field(sweep.dims[0]), "", None, values).factor
        ax.axvline(at, color=style.COLOURS[1], linewidth=1.3, alpha=0.75, zorder=1.5)
    return drawn


def chart_html(sweeps: Mapping[str, Sweep], x: JsonObject, y: JsonObject, here: float | None) -> str:
    """The curve as the panel draws it, by its own script. `x` has the positions `at`, in display units."""
    alone = "computed" if sweeps["now"].model.exact else "simulated"
    names = {"now": "blue: now", "kept": "brown: kept, same seeds"} if "kept" in sweeps else {"now": alone}
    spec: JsonObject = {"x": x, "y": y, "curves": [], "here": math.nan if here is None else here}
    for curve, name in names.items():
        rows = zip(x["at"], estimates(sweeps[curve], y["name"], y["factor"]), strict=True)
        spec["curves"].append({"name": name, "points": [{"x": at} | row for at, row in rows]})
    code = f"{script.bundle('chart', cores.HERE)}\nconst drawn = {json.dumps(spec)};"
    drawing = "JSON.stringify([chart(drawn), legend(drawn.curves, drawn.y.extreme)])"
    svg, key = json.loads(browser.javascript(code)(drawing))
    key = key.replace('<i class="dl-dashed"></i>', "dashed: ").replace("</span><span", "</span> · <span")
    svg = svg.replace("<svg ", '<svg xmlns="http://www.w3.org/2000/svg" width="720" ', 1)
    return picture_html(svg.encode(), f"{y['label']} against {x['label']}", SVG) + f"<p>{key}</p>"


def picture_html(image: bytes, caption: str, mime_type: str = PNG) -> str:
    """A picture that travels inside the page."""
    return image_tag(image, caption, PIXELS, mime_type, style=f"{FIT_TO_PAGE};background:#fff")


class Still:
    """What stays on a page without a kernel: the last picture, or the last table, and its line of code."""

    def __init__(self, mark: str, body: str, png: bytes | None, line: str) -> None:
        self.mark, self.body, self.png, self.line = mark, body, png, line

    def bundle(self, how: str = "") -> dict[str, str]:
        """It as an output; `how` says what to type."""
        page = twin.wrapped(self.mark, f"{STYLE}{self.body}{code_html(self.line)}{how}")
        bundle = {"text/plain": f"{self.line}\n{twin.words(how)}".strip(), "text/html": page}
        if self.png is not None:
            bundle["image/png"] = base64.b64encode(self.png).decode()
        return bundle


def to_type(name: str, settings: Mapping[str, object]) -> str:
    """What moves the controls of the explorer `name` where they are not drawn."""
    if not name:
        return "<p>To change a setting without the controls, run that line with other values.</p>"
    known = ", ".join(map(markup.code, settings))
    numbers = [key for key, value in settings.items() if isinstance(value, float)] or ["y"]
    line = twin.call(f"{name}.set", **{numbers[0]: settings[numbers[0]]})
    sentence = "To change a setting without the controls, run this in a new cell:"
    return twin.to_type(sentence, line) + f"<details><summary>All settings</summary><p>{known}</p></details>"
