"""The pages on real products: how close the models are, and the settings of each preset."""

from __future__ import annotations

import functools
from collections.abc import Iterable, Sequence
from typing import Any

import distlab as dl
from distlab._base import units
from distlab._base.aliases import JsonObject
from distlab._inputs.story_presets import STORIES
from distlab._real import records, testbed_scores, witness_scores
from distlab._real.products import PRODUCTS
from generate import markdown, real_picture, witnesses

NOTICE = "<!-- Written by `make generate` from python/distlab/_real; do not edit. -->"
WHOLE_SYSTEMS = ("load_test", "web_stack")  # systems built from programs that are also measured on their own
# The number of models. It is hard-coded, as in the README, so that adding a model does not change this page.
MODELS = 65
RULE = """\
The table counts a figure only if its prediction was committed before the program was measured. It counts
that first prediction, even if the model has been corrected since. Zeros and constants that the model hit
exactly, such as a granted time to live, are left out. No model has a fitted factor, except in the
[load test](#load-test), which tests `dl.fit`."""
STRESS = """\
These experiments come from public questions of each product's users, about saturation, repeated faults,
partial failures and recovery. No model had been corrected on them, so they are the best guide here to a
question of your own. They are no random sample: the procedures were written with the models' documentation
at hand, and questions for which no model gives a figure were dropped.

The column "today" shows where a model has been corrected since. "By the interval" marks a prediction that is
over 15 % off but within the noise of the measurement; the counts above take it as a miss."""
FIRST = """\
Most of these are new numbers in experiments on which the models had been corrected: an easier test."""
ON_TESTBED = """\
These experiments put a store's design on the [test bed](reference/testbed.md), with the machines, load and
faults of the real servers. "First" counts the predictions that were stored before the measurement, and
"today" those of the present models. The models were corrected with the earlier measurements in view, so only
the rows "first" show how well they predict. Settings with a seed were drawn at random.

A throughput is compared as the time for each write. "With noise" allows 15 % plus two standard errors of the
measurement. "Too hopeful" counts the figures that the test bed makes look better than they are by more than
a factor of two. Figures that are 0 or 100 % on both sides are left out. [The experiments](#the-experiments)
has each figure."""
ALL = """\
These tables show today's models. They were corrected with many of these figures in view, so agreement here
does not show that they predict.

A real figure is the mean of its runs, with the 95 % interval of that mean in brackets. A figure agrees if
the model's mean is within 15 % of the real mean, or within that interval. A verdict, such as "no record is
lost", agrees if it is the same. Scripts and other exact outcomes are compared one by one."""
USE = """\
`dl.measurements` returns every figure of this page with its single runs, and a plot of a sweep takes them
as `real=`:

```python
import distlab as dl

etcd = dl.preset("etcd", clients=1, client_pace=1, leader_crash=20, stop_at_leader=True, duration=40)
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

[Presets](reference/presets.md#products) lists the settings that each preset takes. `make real
SYSTEM=etcd` repeats the experiments on your machine; `tests/real/README.md` has the details. `make test`
holds the models against the stored measurements."""
NOT_MEASURED = """\
More products were checked as [libraries in virtual time](#libraries-in-virtual-time).

**Not measured:** every other product that distlab names, among them Oracle, DynamoDB, Spanner,
MongoDB and Envoy. What it says about them comes from their documentation. The measured programs ran on
one machine, with relays as slow or cut links. They ran without fsync or, [on the test
bed](#on-the-test-bed), with fsyncs that were delayed to a set time; no physical disk was measured.
Prometheus's rules ran in `promtool`, on simulated time.
Only the load test depends on the speed of a loaded server."""
INTRODUCTION = """\
A preset is a set of parameters that knows its model. This page lists the [stories](#stories) and the
[products](#products). The incidents of `services.graph` are in
[Services and systems](../services.md#start-from-a-known-incident)."""
STORIES_TEXT = """\
A plain call has no faults or safeguards that it does not name. A story names those under which its model
shows a well-known problem: `dl.run(dl.preset("region_loss"))`, or `distlab run replication.multi_region
--preset region_loss`. Further keywords change its parameters, or add to them."""
PRESETS = """\
`dl.preset(NAME, settings={...})` takes a product's own settings, with its names and units, and returns
the parameters of its model. `dl.run`, `dl.sweep` and `dl.show` take it in the place of the model; in a
sweep, a list of values is an axis. Further keywords change parameters of the model. `settings` can also
be the product's [whole configuration](../configuration.md). The preset uses the settings that are listed
here, and names the others in one warning and in its summary.
[How close to the real thing?](../real.md) has the measurements.

A run, sweep or study warns once of each sentence under "Left out" that one of its points touches, also
where the preset is a component. Where that is a matter of degree, it warns if a result could be off by about
15 %. A setting that asks for something left out also gets the sentence. Campaigns and gates warn
too, if their subject is the text that `dl.setup` returned; they run each experiment once more to find out."""


def _escaped(text: object) -> str:
    return str(text).replace("<", "&lt;").replace("*", "\\*")


def table(head: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    return markdown.table([*map(_escaped, head)], ([*map(_escaped, row)] for row in rows))


def _of_kind(rows: Iterable[dl.Measurement], kind: str) -> list[dl.Measurement]:
    return [row for row in rows if row.kind == kind]


def _share(agreeing: Sequence[bool]) -> str:
    return f"{sum(agreeing)} of {len(agreeing)}" if agreeing else ""


def forecasts(rows: Iterable[dl.Measurement]) -> list[dl.Measurement]:
    """Return the figures predicted before their measurement, except constants that were predicted exactly."""
    return [
        row for row in _of_kind(rows, "number") if row.first is not None and set(row.values) != {row.first}
    ]


def is_close(row: dl.Measurement, predicted: float | None) -> bool:
    """Return whether a prediction is within 15 % of the measured mean, ignoring its interval."""
    if _on_testbed(row):
        return testbed_scores.is_close(row, predicted)
    return predicted is not None and abs(predicted - row.real) <= records.TOLERANCE * abs(row.real)


@functools.cache
def _experiments(system: str) -> JsonObject:
    return dict(records.read(system)["experiments"])


def _stress(row: dl.Measurement) -> str:
    return str(_experiments(row.system)[row.experiment].get("stress", ""))


def _on_testbed(row: dl.Measurement) -> bool:
    return row.model == testbed_scores.TESTBED


def _score(rows: Iterable[dl.Measurement]) -> str:
    return _share([is_close(row, row.first) for row in forecasts(rows)])


def counts(rows: Sequence[dl.Measurement]) -> dict[str, str]:
    """How many first predictions were within 15 %."""
    return {
        "under stress": _score(filter(_stress, rows)),
        "on the test bed": _score(row for row in rows if _on_testbed(row) and not _stress(row)),
        "others": _score(row for row in rows if not _stress(row) and not _on_testbed(row)),
        "together": _score(rows),
    }


def headline() -> str:
    """The sentences on all models, which the README repeats."""
    rows = dl.measurements()
    return (
        f"In new kinds of experiment under stress, {_score(filter(_stress, rows))} figures that were "
        "predicted before they were measured are within 15 %. "
        f"The measurements test {len({row.model for row in forecasts(rows)})} of the {MODELS} models."
    )


def _add_scores(scores: Sequence[testbed_scores.Score]) -> str:
    return f"{sum(score.close for score in scores)} of {sum(score.figures for score in scores)}"


def testbed_headline() -> str:
    """The sentences on today's test bed, which the README repeats."""
    stores: list[str] = []
    drawn: list[testbed_scores.Score] = []
    for system in records.systems():
        record = records.read(system)
        groups = [group for group in testbed_scores.list_groups(system, record) if not group.is_total]
        if groups:
            today = _add_scores([group.score(first=False) for group in groups])
            stores.append(f"{today} for {record['title']}")
        drawn += [group.score(first=True) for group in groups if group.is_drawn]
    return (
        f"On new settings drawn at random, it predicted {_add_scores(drawn)} figures within 15 %. "
        f"Including the figures that guided its corrections, the scores are {', '.join(stores)}."
    )


def _verdict(row: dl.Measurement, predicted: Any) -> str:
    if row.kind == "number" and is_close(row, predicted):
        return "yes"
    if not row.holds(predicted):
        return "NO"
    return "by the interval" if row.kind == "number" else "yes"


def _first(rows: Iterable[dl.Measurement]) -> str:
    predicted_rows = [row for row in rows if row.first is not None]
    has_corrections = any(row.first != row.simulated for row in predicted_rows)
    head = [
        "experiment",
        "figure",
        "setting",
        "predicted",
        "real",
        "agrees",
        *(["today"] if has_corrections else []),
    ]
    lines = [
        [f"{row.title}: {row.experiment}", row.text, row.setting_text()]
        + [row.predicted_text(row.first), row.real_text(), _verdict(row, row.first)]
        + [row.predicted_text(row.simulated) if row.first != row.simulated else ""]
        for row in predicted_rows
    ]
    return table(head, [line[: len(head)] for line in lines])


def _compared(rows: Sequence[dl.Measurement]) -> str:
    lines = [
        (row.text, row.setting_text(), len(row.values) if row.kind != "steps" else "", row.real_text())
        + (row.predicted_text(row.simulated), _verdict(row, row.simulated))
        for row in rows
    ]
    head = ("figure", "setting", "runs", "real", "distlab", "agrees")
    if not any(map(_on_testbed, rows)):
        return table(head, lines)
    first = ["" if row.first is None else row.predicted_text(row.first) for row in rows]
    return table((*head, "first"), [(*line, text) for line, text in zip(lines, first, strict=True)])


def _readings(columns: Sequence[dl.Measurement]) -> str:
    cells = [
        [
            units.quantity(value, column.unit, "ms" if column.unit == "s" else None, 3)
            for value in column.values
        ]
        for column in columns
    ]
    return table([column.text for column in columns], zip(*cells, strict=True))


def _system(name: str) -> list[str]:
    record, rows = records.read(name), dl.measurements(name)
    versions = dict.fromkeys(f"{row.version} on {row.machine}, {row.date}" for row in rows)
    parts = [f"### {record['title']}{_qualifier(name)}", f"Version {'; '.join(versions)}."]
    for key, experiment in record["experiments"].items():
        experiment_rows = [row for row in rows if row.experiment == key]
        if not experiment_rows:
            continue
        stress_note = (
            f"; {experiment['stress']}, [as asked]({experiment['asked']})" if "stress" in experiment else ""
        )
        parts.append(f"**{key}** (`{experiment['model']}`{stress_note}). {_escaped(experiment['text'])}")
        parts.append(
            _readings(experiment_rows)
            if _of_kind(experiment_rows, "readings")
            else _compared(experiment_rows)
        )
    return parts


def _qualifier(system: str) -> str:
    return f", {system.partition('_')[2]}" if "_" in system and system not in WHOLE_SYSTEMS else ""


def _only_by_interval(rows: Sequence[dl.Measurement]) -> list[str]:
    """Return Markdown on the figures that agree only because of a wide interval, listing the far-off ones."""
    wide = [row for row in _of_kind(rows, "number") if row.agrees and not is_close(row, row.simulated)]
    far = [row for row in wide if row.differs]
    text = (
        f"{len(wide)} more figures are over 15 % off, but within the interval of their few real runs. These "
        f"are off by a factor above {records.FAR}, so their agreement shows little."
    )
    return [
        text,
        "\n".join(f"- {_escaped(row)}" for row in far),
    ]


def _differences(rows: Sequence[dl.Measurement]) -> list[str]:
    misses = [f"- {_escaped(row)}" for row in rows if not row.agrees]
    left_out: dict[str, dict[str, None]] = {}
    for product in PRODUCTS.values():
        left_out.setdefault(product.title, {}).update(dict.fromkeys(product.left_out))
    omissions = [f"- **{title}.** {_escaped(' '.join(texts))}" for title, texts in left_out.items() if texts]
    return [
        "These figures miss. Presets and reports repeat them where they apply.",
        "\n".join(misses),
        *_only_by_interval(rows),
        "The models leave out the following.",
        "\n".join(omissions),
    ]


def _versions(rows: Iterable[dl.Measurement]) -> str:
    return ", ".join(dict.fromkeys(part for row in rows for part in row.version.split(", ")))


def report() -> str:
    rows = dl.measurements()
    measured = dict.fromkeys(row.system for row in rows)
    titles = {name: records.read(name)["title"] + _qualifier(name) for name in measured}
    products = len({row.title for row in rows if row.system not in WHOLE_SYSTEMS})
    summary = [
        [title, _versions(system_rows), *counts(system_rows).values()]
        for name, title in titles.items()
        for system_rows in [dl.measurements(name)]
    ]
    parts = [
        NOTICE,
        "# How close to the real thing?",
        f"The same experiments ran on {products} real programs and on the models. **{headline()}**",
        f"The [test bed](#on-the-test-bed) was measured against real stores. **{testbed_headline()}**",
        f"Of all first predictions, with the misses of earlier releases, {_score(rows)} are within 15 %.",
        "![Each first prediction against its measurement, and their ratio for each system](real.svg)",
        RULE,
        table(["system", "version", *counts(rows)], [*summary, ["all", "", *counts(rows).values()]]),
        "Models with such figures: " + ", ".join(sorted({f"`{row.model}`" for row in forecasts(rows)})) + ".",
        NOT_MEASURED,
        "## Use the measurements",
        USE,
        "## On the test bed",
        ON_TESTBED,
        table(testbed_scores.HEAD, testbed_scores.tabulate(records.systems())),
        *witnesses.describe_all(),
        "## Predicted first",
        "### Under stress",
        STRESS,
        _first(filter(_stress, rows)),
        "### Others",
        FIRST,
        _first(row for row in rows if not _stress(row) and not _on_testbed(row)),
        "## Known differences",
        *_differences(rows),
        "## The experiments",
        ALL,
        *(part for name in titles for part in _system(name)),
    ]
    return "\n\n".join(parts) + "\n"


def presets() -> str:
    stories = [
        (f"`{name}`", f"`{story.model}`", story.text, f"`{story.arguments}`")
        for name, story in sorted(STORIES.items(), key=lambda item: item[1].model)
    ]
    parts = [
        NOTICE,
        "# Presets",
        INTRODUCTION,
        "## Stories",
        STORIES_TEXT,
        table(("preset", "model", "what happens", "parameters"), stories),
        "## Products",
        PRESETS,
    ]
    groups: dict[object, list[str]] = {}
    for name, product in PRODUCTS.items():
        settings = tuple((s.name, str(s.default), s.parameters, s.note) for s in product.settings)
        groups.setdefault((product.title, product.model, product.system, settings), []).append(name)
    for names in groups.values():
        product, versions = PRODUCTS[names[0]], dl.preset(names[0]).versions
        measured = witness_scores.describe_evidence(names[0], versions) or "**Not measured.**"
        parts += [f"### {', '.join(names)}", f"Model `{product.model}`. {measured}"]
        parts.append("\n".join(f"- `{name}`: {_escaped(PRODUCTS[name].text)}" for name in names))
        if left_out := dict.fromkeys(text for name in names for text in PRODUCTS[name].left_out):
            parts.append(f"Left out: {_escaped(' '.join(left_out))}")
        rows = [
            (f"`{s.name}`", "not set" if s.default is None else s.default, ", ".join(s.parameters), s.note)
            for s in product.settings
        ]
        parts += [table(("setting", "default", "decides", "note"), rows)] if rows else []
    return "\n\n".join(parts) + "\n"


def targets() -> dict[str, str]:
    marks = [
        real_picture.Mark(row, is_close(row, row.first), bool(_stress(row)))
        for row in forecasts(dl.measurements())
    ]
    return {
        "docs/real.md": report(),
        "docs/real.svg": real_picture.svg(marks),
        "docs/reference/presets.md": presets(),
    }
