"""The pages on real products: how close the models are, and the settings of each preset."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import distlab as dl
from distlab._base import units
from distlab._real import records
from distlab._real.products import PRODUCTS
from generate import real_picture

NOTICE = "<!-- Written by `make generate` from python/distlab/_real; do not edit. -->"
WHOLE_SYSTEMS = ("load_test", "web_stack")  # their programs are also measured alone
RULE = """\
A figure agrees if the model's mean is within 15 % of the real mean, or within the 95 % interval of that
mean. A verdict, such as "no record is lost", agrees if it is the same. Scripts and other exact outcomes
are compared one by one. No model has a fitted factor, except in the [load test](#load-test), which tests
`dl.fit`."""
FIRST = """\
The models were corrected with the other experiments in view, so those cannot show that they predict. For
the settings below, the prediction was committed first and the program measured afterwards. A column
"today" appears where the model has changed since."""
USE = """\
`dl.measurements` returns every figure of this page with its single runs, and a plot of a sweep takes them
as `real=`:

```python
import distlab as dl

etcd = dl.preset("etcd", clients=1, client_rate=1, leader_crash=20, stop_at_leader=True, duration=40)
print(etcd.summary())                   # versions measured, what is left out, settings
real = dl.measurements("etcd", "failover", "downtime", members=3, fault="kill")
real.frame()
dl.sweep(etcd, election_timeout=[0.5, 1, 2, 3, 4, 5], reps=50).plot(y="downtime_mean", real=real)
```

The [load test](#load-test) of a real server is a table for `dl.fit`:

```python
load_test = {row.figure: row.values for row in dl.measurements("load_test", "haproxy")}
fit = dl.fit("services.graph", load_test, vary={"service.mean": ("10ms", "1s")}, workers=4, timeout=None)
fit.load_at("latency_p99", times=2)     # the load at which p99 doubles
```

[Presets of products](reference/presets.md) lists the settings that each preset takes. `make real
SYSTEM=etcd` repeats the experiments on your machine; `tests/real/README.md` has the details. `make test`
holds the models against the stored measurements."""
NOT_MEASURED = """\
**Not measured:** every other product that distlab names, among them Oracle, DynamoDB, Spanner, Cassandra,
MongoDB and Envoy. What it says about them comes from their documentation. The measured programs ran on
one machine, without fsync and with relays as slow or cut links, so nothing here tests the speed of a disk.
Only the load test depends on the speed of a loaded server."""
PRESETS = """\
`dl.preset(NAME, settings={...})` takes a product's own settings, with its names and units, and returns
the parameters of its model. `dl.run`, `dl.sweep` and `dl.show` take it in the place of the model; in a
sweep, a list of values is an axis. Further keywords change parameters of the model. A setting that is not
listed here is an error. [How close to the real thing?](../real.md) has the measurements.

A run, sweep or study warns once of each sentence under "Left out" that one of its points touches, also
where the preset is a component. Where that is a matter of degree, it warns if a result could be off by about
15 %. A setting that asks for something left out is refused with the sentence. Campaigns and gates warn
too, if their subject is the text that `dl.setup` returned; they run each experiment once more to find out."""


def _cell(text: object) -> str:
    return str(text).replace("|", "\\|").replace("<", "&lt;").replace("*", "\\*")


def table(head: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    lines = [head, ["---"] * len(head), *rows]
    return "\n".join("| " + " | ".join(map(_cell, line)) + " |" for line in lines)


def _of_kind(rows: Iterable[dl.Measurement], kind: str) -> list[dl.Measurement]:
    return [row for row in rows if row.kind == kind]


def _share(agreeing: Sequence[bool]) -> str:
    return f"{sum(agreeing)} of {len(agreeing)}" if agreeing else ""


def counts(rows: Sequence[dl.Measurement]) -> dict[str, str]:
    """How many agree: figures, verdicts, exact outcomes, and predictions that came first."""
    steps = _of_kind(rows, "steps")
    equal, compared = sum(row.equal(row.simulated) for row in steps), sum(len(row.values) for row in steps)
    return {
        "figures": _share([row.agrees for row in _of_kind(rows, "number")]),
        "verdicts": _share([row.agrees for row in _of_kind(rows, "verdict")]),
        "exact outcomes": f"{equal} of {compared}" if steps else "",
        "predicted first": _share([row.holds(row.first) for row in rows if row.first is not None]),
    }


def headline() -> str:
    """The sentence that the README repeats."""
    found = counts(dl.measurements())
    return (
        f"{found['figures']} figures are within 15 % or the measurement's interval, and {found['verdicts']} "
        "verdicts are the real ones"
    )


def _verdict(row: dl.Measurement, predicted: object) -> str:
    return "yes" if row.holds(predicted) else "NO"


def _first(rows: Sequence[dl.Measurement]) -> str:
    new = [row for row in rows if row.first is not None]
    changed = any(row.first != row.simulated for row in new)
    head = ["system", "figure", "setting", "predicted", "real", "agrees", *(["today"] if changed else [])]
    lines = [
        [row.title, row.text, row.setting_text(), row.predicted_text(row.first), row.real_text()]
        + [_verdict(row, row.first), row.predicted_text(row.simulated) if row.first != row.simulated else ""]
        for row in new
    ]
    return table(head, [line[: len(head)] for line in lines])


def _compared(rows: Sequence[dl.Measurement]) -> str:
    lines = [
        (row.text, row.setting_text(), len(row.values) if row.kind != "steps" else "", row.real_text())
        + (row.predicted_text(row.simulated), _verdict(row, row.simulated))
        for row in rows
    ]
    return table(("figure", "setting", "runs", "real", "distlab", "agrees"), lines)


def _readings(columns: Sequence[dl.Measurement]) -> str:
    cells = [
        [units.quantity(value, one.unit, "ms" if one.unit == "s" else None, 3) for value in one.values]
        for one in columns
    ]
    return table([one.text for one in columns], zip(*cells, strict=True))


def _system(name: str) -> list[str]:
    record, rows = records.read(name), dl.measurements(name)
    where = dict.fromkeys(f"{row.version} on {row.machine}, {row.date}" for row in rows)
    parts = [f"### {record['title']}{_qualifier(name)}", f"Version {'; '.join(where)}."]
    for key, experiment in record["experiments"].items():
        own = [row for row in rows if row.experiment == key]
        parts.append(f"**{key}** (`{experiment['model']}`). {_cell(experiment['text'])}")
        parts.append(_readings(own) if _of_kind(own, "readings") else _compared(own))
    return parts


def _qualifier(system: str) -> str:
    return f", {system.partition('_')[2]}" if "_" in system and system not in WHOLE_SYSTEMS else ""


def _only_by_interval(rows: Sequence[dl.Measurement]) -> list[str]:
    """Say how many figures owe their agreement to a wide interval, and list those that are far off."""
    wide = [
        row
        for row in _of_kind(rows, "number")
        if row.agrees and abs(row.simulated - row.real) > records.TOLERANCE * abs(row.real)
    ]
    far = [row for row in wide if row.differs]
    text = (
        f"{len(wide)} more figures are over 15 % off, but within the interval of their few real runs. These "
        f"are off by a factor above {records.FAR}, so their agreement shows little."
    )
    return [
        text,
        "\n".join(f"- {_cell(row)}" for row in far),
    ]


def _differences(rows: Sequence[dl.Measurement]) -> list[str]:
    missed = [f"- {_cell(row)}" for row in rows if not row.agrees]
    left_out: dict[str, dict[str, None]] = {}
    for product in PRODUCTS.values():
        left_out.setdefault(product.title, {}).update(dict.fromkeys(product.left_out))
    known = [f"- **{title}.** {_cell(' '.join(texts))}" for title, texts in left_out.items() if texts]
    return [
        "These figures miss. Presets and reports repeat them where they apply.",
        "\n".join(missed),
        *_only_by_interval(rows),
        "The models leave out the following.",
        "\n".join(known),
    ]


def report() -> str:
    rows = dl.measurements()
    titles = {name: records.read(name)["title"] + _qualifier(name) for name in records.systems()}
    products = len({row.title for row in rows if row.system not in WHOLE_SYSTEMS})
    summary = [
        [title, ", ".join(dict.fromkeys(row.version for row in own)), *counts(own).values()]
        for name, title in titles.items()
        for own in [dl.measurements(name)]
    ]
    parts = [
        NOTICE,
        "# How close to the real thing?",
        f"The same experiments ran on {products} real programs and on the models. **{headline()}.**",
        "![Each figure of the models against its measurement, and their ratio for each system](real.svg)",
        RULE,
        table(["system", "version", *counts(rows)], [*summary, ["all", "", *counts(rows).values()]]),
        NOT_MEASURED,
        "## Use the measurements",
        USE,
        "## Predicted first",
        FIRST,
        _first(rows),
        "## Known differences",
        *_differences(rows),
        "## The experiments",
        "A real figure is the mean of its runs, with the 95 % interval of that mean in brackets.",
        *(part for name in titles for part in _system(name)),
    ]
    return "\n\n".join(parts) + "\n"


def presets() -> str:
    parts = [
        NOTICE,
        "# Presets of products",
        PRESETS,
    ]
    groups: dict[object, list[str]] = {}
    for name, product in PRODUCTS.items():
        settings = tuple((s.name, str(s.default), s.parameters, s.note) for s in product.settings)
        groups.setdefault((product.title, product.model, product.system, settings), []).append(name)
    for names in groups.values():
        product, versions = PRODUCTS[names[0]], dl.preset(names[0]).versions
        measured = f"Measured: {', '.join(versions)}." if versions else "**Not measured.**"
        parts += [f"## {', '.join(names)}", f"Model `{product.model}`. {measured}"]
        parts.append("\n".join(f"- `{name}`: {_cell(PRODUCTS[name].text)}" for name in names))
        if left_out := dict.fromkeys(text for name in names for text in PRODUCTS[name].left_out):
            parts.append(f"Left out: {_cell(' '.join(left_out))}")
        rows = [
            (f"`{s.name}`", "not set" if s.default is None else s.default, ", ".join(s.parameters), s.note)
            for s in product.settings
        ]
        parts += [table(("setting", "default", "decides", "note"), rows)] if rows else []
    return "\n\n".join(parts) + "\n"


def targets() -> dict[str, str]:
    return {
        "docs/real.md": report(),
        "docs/real.svg": real_picture.svg(_of_kind(dl.measurements(), "number")),
        "docs/reference/presets.md": presets(),
    }
