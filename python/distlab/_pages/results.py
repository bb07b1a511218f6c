"""HTML representations of results in notebooks: small tables of at most 8 kB, without scripts and URLs.

If a table is too long, the last rows are left out and the text below says how to see them.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import units
from distlab._base.descriptors import Field
from distlab._markup import markup
from distlab._markup.markup import escape
from distlab._outputs import cells, limits, omitted, varied
from distlab._outputs.main_columns import shown_columns
from distlab._pages.spark import curve, lines

if TYPE_CHECKING:
    from distlab._inputs.distribution import Distribution
    from distlab._inputs.model import Model
    from distlab._inputs.source import Source
    from distlab._outputs.one_row import OneRow
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run


ROWS_SHOWN = 8
SPARK_LINES = 6
SETTINGS_SHOWN = 6  # of a design, in the table
RANGES_SHOWN = 24
REASONS_SHOWN = 2
PARTS = ("mean", "p50", "p90", "p95", "p99", "p999", "max")


def changed_html(result: OneRow | Sweep) -> str:
    """The parameters that differ from their defaults, and the remarks about a result of another version."""
    given = result.changed
    parts = [
        f"{markup.code(k)} {escape(units.value_text(v, result.field(k)), 60)}"
        for k, v in list(given.items())[:12]
    ]
    if len(given) > 12:
        parts.append(f"{len(given) - 12} more")
    text = "; other parameters at their defaults" if parts else "all parameters at their defaults"
    text = ", ".join(parts) + text
    return "<br>".join([text, *map(escape, getattr(result, "remarks", ()))])


def _histograms(model: Model, values: Mapping[str, float], theory: Mapping[str, float]) -> str:
    """One row for each histogram: its mean, quantiles and maximum; closed forms below."""
    rows = []
    for metric in model.metrics:
        if metric.type != "histogram":
            continue
        scale = units.field_factor(metric)
        names = [f"{metric.name}_{p}" for p in PARTS]
        rows.append(
            (
                markup.code(metric.name) + markup.unit_note(metric),
                *(markup.Number(units.number(values.get(n, math.nan) * scale)) for n in names),
            )
        )
        if any(math.isfinite(theory.get(n, math.nan)) for n in names):
            rows.append(
                (
                    "<span class=q>closed form</span>",
                    *(markup.Number(_optional(theory.get(n, math.nan) * scale)) for n in names),
                )
            )
    heads = [markup.Number("p99.9" if p == "p999" else p) for p in PARTS]
    return markup.table(("", *heads), rows)


def _optional(value: float) -> str:
    return "" if math.isnan(value) else units.number(value)


def run_html(run: Run) -> str:
    """A run: its parameters, its metrics with units, and closed forms."""
    model, values, theory = run.model, dict(run.metrics), dict(run.theory or {})
    closed = any(math.isfinite(v) for v in theory.values())
    why = run.theory.reasons()

    def build(docs: int) -> str:
        """docs: characters of each description. Below 0, metrics that are 0 or NaN are only listed."""
        rows, brief, docs = [], docs < 0, max(docs, 0)
        listed: dict[str, list[str]] = {"zero": [], "not measured": []}
        for metric in model.metrics:
            if metric.type == "histogram" or metric.name not in values:
                continue
            name, scale = metric.name, units.field_factor(metric)
            if brief and not metric.choices and (values[name] == 0 or math.isnan(values[name])):
                listed["zero" if values[name] == 0 else "not measured"].append(name)
                continue
            if metric.choices:
                cell = units.value_text(values[name], run.column(name))
            else:
                inside = run.stats(name)
                cell = units.with_interval(*(inside[key] * scale for key in ("mean", "low", "high")))
            row = [markup.code(name), markup.Number(cell), escape(units.field_unit(metric))]
            row += [markup.Number(_optional(theory.get(name, math.nan) * scale))] if closed else []
            rows.append([*row, f"<span class=q>{markup.prose(metric.doc, docs)}</span>"] if docs else row)
        head = [
            "metric",
            markup.Number("value"),
            "unit",
            *([markup.Number("closed form")] if closed else []),
            *(["meaning"] if docs else []),
        ]
        seed = "exact" if model.exact else f"one run, seed {escape(run.seed)}"
        if run.fingerprint is not None:
            seed += f" · events {markup.code(f'{run.fingerprint:016x}')}"
        kept = ", ".join(markup.code(n) for n in (*(run.series or {}), *(run.tables or {})))
        return markup.block(
            f"<p><b>{escape(model.name)}</b> · {seed}</p>",
            markup.quiet(changed_html(run)),
            _histograms(model, values, theory),
            markup.table(head, rows),
            *(markup.quiet(f"{kind}: {escape(', '.join(names))}") for kind, names in listed.items() if names),
            markup.quiet("<br>".join(map(escape, why[:REASONS_SHOWN] if brief else why))),
            markup.quiet(f"kept: {kept}" if kept else ""),
        )

    return markup.fit(build, [200, 80, 40, 0, -1])


def _dim_line(sweep: Sweep, dim: str) -> str:
    values = list(sweep.coords[dim])
    field = _field(sweep, dim)
    shown = values if len(values) <= 6 else [*values[:3], "…", *values[-2:]]
    text = ", ".join(
        "…" if v == "…" and isinstance(v, str) else escape(units.value_text(v, field, unit=False), 50)
        for v in shown
    )
    count = f"{len(values)} value{'s' if len(values) != 1 else ''}"
    return f"{markup.code(dim)}{markup.unit_note(field)}: {count}, {text}"


def _design_line(sweep: Sweep) -> str:
    """The settings of a design, each with its range or its choices."""
    names, parts = varied.of_design(sweep), []
    for name in names[:RANGES_SHOWN]:
        one = varied.setting([sweep], name)
        ends = (units.value_text(end(one.values), one.field, 3) for end in (np.nanmin, np.nanmax))
        parts.append(f"{markup.code(name)} {escape(', '.join(one.labels) or ' to '.join(ends), 60)}")
    parts += [f"{len(names) - RANGES_SHOWN} more"] if len(names) > RANGES_SHOWN else []
    return f"{varied.sample_text(sweep) or 'Design'}: {'; '.join(parts)}"


def _field(sweep: Sweep, dim: str) -> Field:
    try:
        return sweep.field(dim)
    except (KeyError, ValueError):
        return Field(name=dim)


def sweep_html(sweep: Sweep) -> str:
    """A sweep: its dimensions, a small plot of the main column, and the main columns at the first points."""
    model, names = sweep.model, shown_columns(sweep)
    columns = [sweep.column(n) for n in names]
    dims = list(sweep.dims)
    points = int(np.prod(sweep.shape)) if dims else 1
    texts = [cells.texts(sweep, n, range(min(points, ROWS_SHOWN))) for n in names]

    design = varied.of_design(sweep)
    inputs = {d: varied.at(sweep, d, range(min(points, ROWS_SHOWN))) for d in dims + design[:SETTINGS_SHOWN]}
    described = [_design_line(sweep) if design and d == varied.POINT else _dim_line(sweep, d) for d in dims]

    def build(count: int) -> str:
        rows = []
        for i in range(min(points, count)):
            row = [
                markup.Number(escape(units.value_text(values[i], _field(sweep, d), unit=False), 40))
                for d, values in inputs.items()
            ]
            rows.append(row + [markup.Number(escape(text[i], 60)) for text in texts])
        head = [markup.Number(markup.code(d) + markup.unit_note(_field(sweep, d))) for d in inputs]
        head += [
            markup.Number(markup.code(n) + markup.unit_note(c)) for n, c in zip(names, columns, strict=True)
        ]
        more = points - min(points, count)
        special = limits.remarks(sweep, names, range(min(points, count))) if count else []
        many = len(sweep._failed)
        failed = f" · {many} run{'s' if many != 1 else ''} failed" if many else ""
        return markup.block(
            f"<p><b>{escape(model.name)}</b> · {points} point{'s' if points != 1 else ''}"
            f" · {limits.heading(sweep)}{failed}</p>",
            *map(markup.quiet, described),
            markup.quiet(changed_html(sweep)),
            "" if varied.sample_text(sweep) else _spark(sweep, names[0]),
            markup.table(head, rows),
            markup.quiet("<br>".join(map(escape, special))),
            *(f"<p>{escape(text)}</p>" for text in omitted.remarks(sweep, names) + sweep.remarks),
            markup.quiet(
                (f"and {more} more; " if more else "") + "<code>.frame()</code> <code>.dataset</code> "
                "<code>.plot()</code>"
            ),
        )

    return markup.fit(build, [ROWS_SHOWN, 5, 3, 1, 0])


def _spark(sweep: Sweep, name: str) -> str:
    """The first column along the longest dimension, with at most six lines for the other dimensions."""
    if not sweep.dims or max(sweep.shape) < 3 or sweep.column(name).choices:
        return ""
    along = int(np.argmax(sweep.shape))
    scale = units.field_factor(sweep.column(name))
    values = np.moveaxis(np.asarray(sweep.stats(name)["mean"], float), along, -1).reshape(
        -1, sweep.shape[along]
    )
    text = f"{units.column_label(sweep.column(name))} against {units.words(sweep.dims[along])}"
    return lines(values[:SPARK_LINES] * scale, text)


def distribution_html(distribution: Distribution) -> str:
    """A distribution: its text, mean, quantiles, and cumulative distribution function."""
    unit = distribution.unit
    median = float(distribution.quantile(0.5))
    shown = _display(unit, abs(median))
    cells = [
        ("mean", distribution.mean),
        *(
            (label, distribution.quantile(q))
            for q, label in ((0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (0.999, "p99.9"))
        ),
    ]
    head = [markup.Number(name) for name, _ in cells] + [markup.Number("scv")]
    row = [markup.Number(escape(units.quantity(float(v), unit, shown))) for _, v in cells]
    row.append(markup.Number(units.number(float(distribution.scv), 3)))
    low, high = (float(distribution.quantile(p)) for p in (0.001, 0.995))
    picture = ""
    if high > low:
        x = np.geomspace(low, high, 60) if low > 0 and high > 30 * low else np.linspace(low, high, 60)
        picture = curve(np.asarray(distribution.cdf(x), float), "cumulative distribution up to p99.5")
    told = "" if distribution.source is None else source_html(distribution.source)
    return markup.block(
        f"<p><b>{escape(distribution, 200)}</b></p>", markup.table(head, [row]), picture, told
    )


def source_html(source: Source) -> str:
    """The source of a measured distribution, shown below its table."""
    word = "<b>Tail:</b> " if source.serious else "Tail: "
    told = [f"{escape(source.reader)} · {escape(source.origin, 200)} · {source.values}"]
    told += [f"{word}{escape(source.sentence)}", escape(f"Within buckets: {source.within}")]
    return "".join(map(markup.quiet, [*told, *map(escape, source.notes)]))


def _display(unit: str | None, size: float) -> str | None:
    if unit != "s" or not 0 < size < math.inf:
        return unit
    return "s" if size >= 1 else "ms" if size >= 1e-3 else "us"
