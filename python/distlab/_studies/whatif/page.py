"""A what-if as one offline page: the answer first, then tables, plots, data, and how to reproduce it.

Pictures are inlined as PNG; there is no script and no address in it.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from distlab import _core
from distlab._base import units
from distlab._base.picture_output import image_tag
from distlab._inputs import source
from distlab._markup import markup, reading
from distlab._markup.markup import escape
from distlab._markup.report import Table, plain, signed
from distlab._studies import wording
from distlab._studies.whatif import report
from distlab._studies.whatif.judged import BASE, HEAD

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._studies.whatif.study import WhatIf

SENTENCES_MAX = 3
RECIPE_MAX = 2000
DPI = 160
ANSWERS = {
    "holds": "Yes: every assert holds.",
    "fails": "No: an assert fails.",
    "undecided": "Undecided: these runs do not answer every assert.",
}
DOUBTED = "Undecided: a part of the data was not used."


def page(result: WhatIf, recipe: str | None) -> str:
    """The whole document."""
    title = str(result.base.settings.get("title") or f"What if? {result.model.name}")
    parts = [
        _opening(result, title),
        _answer(result),
        _tables(result),
        _pictures(result),
        _data(result),
        _changes(result),
        _again(result, recipe),
    ]
    return document(title, parts)


def document(title: str, parts: list[str]) -> str:
    """A page with its style around parts that are HTML."""
    style = reading.compact(Path(__file__).with_name("page.css"))
    main = "\n".join(p for p in parts if p)
    footer = f"<footer>distlab {escape(_core.VERSION)} · this page needs no network</footer>"
    return reading.report(title, style, f"\n{main}\n{footer}") + "\n"


def _opening(result: WhatIf, title: str) -> str:
    note = result.base.settings.get("note")
    told = f"<p>{escape(note)}</p>" if note else ""
    head = f"{escape(result.head())} · {escape(result.model.title)}"
    return f"<h1>{escape(title)}</h1><p class=quiet>{head}</p>{told}"


def _answer(result: WhatIf) -> str:
    """Verdicts first, then what changed most, in sentences."""
    parts = []
    if result.verdicts:
        answer = DOUBTED if result.base.doubts else ANSWERS[result.verdict]
        table = Table(HEAD, result.verdict_rows(), (markup.code, plain, plain, _tag))
        parts.append(f'<div class="banner {result.verdict}"><b>{answer}</b></div>')
        parts.append(reading.scrolling(table.html()))
    parts += [f"<p class=note>{escape(text)}</p>" for text in result.reason_lines()]
    parts += [f"<p class=lead>{_sentence(result, label)}</p>" for label in result.labels[:SENTENCES_MAX]]
    parts += [f"<p class=note>{escape(text)}</p>" for text in result.warnings]
    return "".join(parts)


def _tag(verdict: str) -> str:
    return f'<span class="tag {verdict}">{verdict}</span>'


def _sentence(result: WhatIf, label: str) -> str:
    """A sentence on the first metrics in which a variant differs significantly from the base."""
    told = []
    asked = [v.column for v in result.verdicts if v.variant == label]
    for name in dict.fromkeys([*asked, *result.metrics]):
        ratio, difference = result.ratio(name, label), result.difference(name, label)
        if math.isinf(difference[0]) and difference[1] == difference[2] and result._failing:
            word = "worse, as more" if difference[0] > 0 else "better, as fewer"
            if any(result._describe_failures(name, side) for side in (BASE, label)):
                told.append(f"<b>{escape(result.title(name))}</b> is {word} requests fail")
        elif (difference[1] > 0 or difference[2] < 0) and all(map(math.isfinite, ratio)) and ratio[0] > 0:
            column, value = units.in_percent(result.column(name)), result.value(name, label)[0]
            percent = [(-100 if ratio[0] < 1 else 100) * (v - 1) for v in ratio]
            change = units.with_interval(percent[0], *sorted(percent[1:]))
            change = units.number(percent[0]) if result.model.exact else change
            word = "falls" if ratio[0] < 1 else "rises"
            told.append(
                f"<b>{escape(result.title(name))}</b> {word} by {change} % to "
                f"{escape(units.value_text(value, column, digits=3))}"
            )
    if not told:
        return f"<b>{escape(label)}</b>: nothing in the table is told apart from the base."
    return f"With <b>{escape(label)}</b>: {'; '.join(told[:SENTENCES_MAX])}."


def grid(head: Sequence[str], rows: Iterable[Sequence[str]], classes: Sequence[str] = ()) -> str:
    """A table that scrolls sideways. If its rows have classes, their last two cells show the change."""
    if classes:
        rows = [[*row[:-2], *(markup.with_class(cell, "change") for cell in row[-2:])] for row in rows]
    return reading.scrolling(markup.page_table(head, rows, classes))


def _tables(result: WhatIf) -> str:
    parts = ["<h2>Base and variants</h2>" if result.labels else "<h2>The base</h2>"]
    for label in result.labels or (None,):
        table = report.metric_table(result, label, result.metrics, wording.HTML)
        head = ["metric", "", *(markup.Number(name) for name in table.head[2:] if name)]
        if label is not None:
            parts.append(f"<h3>{escape(label)}</h3>")
        rows, classes = [], []
        for name, unit, *cells in table.rows:
            star = cells.pop() if label is not None else "*"
            classes.append("told" if star == "*" else "same")
            rows.append([wording.labelled(name), escape(unit), *map(signed, cells)])
        parts.append(grid(head, rows, classes))
        if result.services:
            parts.append(reading.scrolling(report.service_table(result, label, wording.HTML).html()))
    if result.labels and not result.model.exact:
        level = units.number(100 * result.confidence)
        parts.append(
            f"<p class=quiet>± and brackets show {level} % intervals; that of a difference is over pairs of "
            "runs with the same luck. Grey rows are not told apart from the base. "
            f"Of {report.by_chance(result)} would look different by chance alone.</p>"
        )
    if result.labels and result.services:
        parts.append("<p class=quiet>Services: base → variant; * marks those that are told apart.</p>")
    parts += [f"<p class=quiet>{escape(text)}</p>" for text in report.remarks(result, result.metrics)]
    if result.idle:
        names = ", ".join(f"<code>{escape(n)}</code>" for n in result.idle)
        parts.append(f"<p class=quiet>The same in every run: {names}.</p>")
    return "".join(parts)


def _pictures(result: WhatIf) -> str:
    from distlab._studies.whatif.plot import plot_change, plot_tail, tail_metric

    drawn = [plot_change(result)] if result.labels else []
    drawn += [plot_tail(result)] if tail_metric(result) else []
    return "<h2>Pictures</h2>" + "".join(map(_picture, drawn)) if drawn else ""


def _picture(picture: Picture) -> str:
    return f"<figure>{image_tag(picture.png(DPI), picture.description)}</figure>"


def _data(result: WhatIf) -> str:
    """Every measured distribution: its number of values, its source, and how its tail is extrapolated."""
    parts = []
    for name, (distribution, kind, files) in result.base.laws.items():
        s = distribution.source
        assert s is not None
        cells = [markup.Number(escape(source.pretty(distribution.mean, s.unit)))]
        cells += [
            markup.Number(escape(source.pretty(distribution.quantile(q), s.unit) + source.mark(s, q)))
            for q, _ in source.SHOWN
        ]
        head = [markup.Number(h) for h in ("values", "mean", *(n for _, n in source.SHOWN))]
        hashes = ", ".join(f"{escape(n)} sha256 {h[:16]}…" for n, h in files.items())
        tail = f"Tail: {escape(s.sentence)}."
        parts.append(
            f"<h3><code>data.{escape(name)}</code>: {escape(s.origin)}</h3>"
            + grid(
                head,
                [
                    [
                        markup.Number("unknown" if math.isnan(s.count) else units.number(s.count, 12)),
                        *cells,
                    ]
                ],
            )
            + (f"<p class=note>{tail}</p>" if s.serious else f"<p>{tail}</p>")
            + f"<p class=quiet>{escape(' · '.join([f'inside: {s.within}', *s.notes]))}</p>"
            + (f"<p class=quiet>{escape(kind)} · {hashes}</p>" if hashes else "")
        )
        if any(source.mark(s, q) for q, _ in source.SHOWN):
            parts.append("<p class=quiet>?: above what was measured.</p>")
    if result.base.log:
        file, digest, count, rate = result.base.log
        parts.append(
            f"<h3>Arrivals: {escape(file)}</h3><p>{count} arrivals, {units.number(rate)} per second. Their "
            f"gaps are repeated in order.</p><p class=quiet>sha256 {digest[:16]}…</p>"
        )
    parts += [f"<p class=quiet>{escape(text)}</p>" for text in result.base.read]
    return "<h2>What was measured</h2>" + "".join(parts) if parts else ""


def _changes(result: WhatIf) -> str:
    """What the base sets, and what each variant sets instead."""
    base = result.base.parameters
    names = list(dict.fromkeys([*base, *(n for c in result.changes.values() for n in c)]))
    rows, shown = [], result.base.shown
    for name in names:
        here = result.base.setting(name)
        row = [f"<code>{escape(name)}</code>", escape(shown(name, here))]
        row += [
            f"<b>{escape(shown(name, c[name]))}</b>" if name in c else "" for c in result.changes.values()
        ]
        rows.append(row)
    if not rows:
        return ""
    return (
        "<h2>What was set</h2>"
        + grid(["parameter", "base", *map(escape, result.labels)], rows)
        + "<p class=quiet>Every other parameter is at its default.</p>"
    )


def _again(result: WhatIf, recipe: str | None) -> str:
    """The command and the inputs that reproduce this page."""
    parts = ["<h2>To make it again</h2>"]
    if recipe:
        parts.append(f"<pre>{escape(recipe)}</pre>")
    if result.base.path and result.base.text:
        name = escape(result.base.path.name)
        parts.append(
            f"<details open><summary>{name}</summary><pre>{escape(result.base.text)}</pre></details>"
        )
    lines = _rows(result)
    if lines:
        parts.append(
            "<details><summary>Single runs: the first repetition of each variant</summary><pre>"
            + escape("\n".join(lines))
            + "</pre></details>"
        )
    facts = "".join(f"{k}: {v}\n" for k, v in result.sweep.provenance.items())
    parts.append(f"<details><summary>Provenance</summary><pre>{escape(facts)}</pre></details>")
    return "".join(parts)


def _rows(result: WhatIf) -> list[str]:
    out = []
    for k in range(1 + len(result.labels)):
        try:
            line = result.sweep.recipe(k, 0)
        except ValueError:
            continue
        if len(line) <= RECIPE_MAX:
            out.append(line)
    return out
