"""The pages on real products: how close the models are, and the settings of each preset."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterable, Sequence

import distlab as dl
from distlab._base.aliases import JsonObject
from distlab._inputs.story_presets import STORIES
from distlab._real import records, testbed_scores, witness_scores
from distlab._real.products import PRODUCTS
from generate import markdown, real_picture, witnesses

NOTICE = "<!-- Written by `make generate` from python/distlab/_real; do not edit. -->"
# Systems that are built from programs which are also measured on their own.
WHOLE_SYSTEMS = {
    "etcd_shards": "Up to eight clusters of etcd share three machines with one delayed disk each. The "
    "settings vary `shards`, `leaders`, the skew, one slow disk and one killed machine. Each member has its "
    'own files, so `fsync_sharing` is "in turn" or "side by side", as the disk runs its fsyncs. Eight '
    "clusters that take turns at fsyncs of 10 ms made 77 writes a second for 32 clients, and one cluster "
    "220 for 12.",
    "rabbitmq_shards": "Up to eight quorum queues share three nodes, in the same kinds of setting as for "
    'etcd. A node has one write-ahead log for all its queues, so `fsync_sharing` is "one log": 1, 3 and 8 '
    "queues all confirmed 274 to 285 messages a second for 12 clients, with fsyncs of 20 ms in turn.",
    "load_test": "`dl.fit` gets a server's latencies at low loads, and predicts the load at which they rise. "
    "Only these experiments depend on the speed of a loaded server.",
    "web_stack": "nginx passes requests to a service with retries, which reads from PostgreSQL through "
    "Redis. The model gets the measured time of a query. With the nominal time, of which the pause and the "
    "timeout are multiples, its latency in an outage has a sharp peak.",
}
# The number of models. It is hard-coded, as in the README, so that adding a model does not change this page.
MODELS = 65
SCORES = """\
"Today" scores the present models. They were corrected with many of these figures in view, so only the
first predictions show how well they predict. Those were stored before the measurement, and are never
changed."""
METHOD = """\
### On servers

A real figure is the mean of its runs. It **agrees** if the model's mean is within 15 % of it, or within its
95 % interval. Zeros and constants that the model hits exactly, such as a granted time to live, are not
counted. A verdict, such as "no record is lost", must be the same, and so must 99 % of a script's outcomes.
Nothing is fitted, except in the [load test](#load-test) and for the time of a failover in [Kafka](#kafka).

Experiments **under stress** come from public questions of each product's users, about saturation, repeated
faults, partial failures and recovery. No model had been corrected on them, so their first predictions are the
best guide to a question of your own. They are no random sample: the procedures were written with the models'
documentation at hand, and questions for which no model gives a figure were dropped. Most other first
predictions are new settings of experiments on which the models had been corrected, which is an easier test.

The programs ran on one machine with two cores (AMD EPYC or Intel Xeon) and Linux, with relays as slow or cut
links, and without fsync. Prometheus's rules ran in `promtool`, on simulated time.

### On the test bed

These experiments put a store's design on the [test bed](reference/testbed.md), with the machines, load and
faults of the real servers. Their fsyncs were delayed to a set time. The rules are the same, but "within 15 %"
compares a throughput as the time for each write.

### In virtual time

A real library runs on a virtual clock, in random scenarios with faults, and the model runs the same scenarios
40 times each. In a **replay**, the library gets the very events of each run of the model instead. The library
makes the decisions, but the network, disks and clients around it are our own. So these figures test a model's
rules, and cannot be compared with those of real servers.

A figure **agrees** within 15 % plus two standard errors of the difference. Figures that are near zero on both
sides are not counted, and the whole answer of a replay, such as all rows of a join, must be equal.
"Today" is the latest draw of scenarios. The first predictions are those of the first draw.

### Not measured

No physical disk was measured, and no other product that distlab names, such as Oracle, DynamoDB, Spanner,
MongoDB and Envoy. What it says about them comes from their documentation."""
EXPERIMENTS = """\
Each section lists the figures that do not agree, or are off by a factor above 1.5, with the reason.
Presets and reports repeat them where they apply. Each preset's link says what its model leaves out."""
USE = """\
`dl.measurements` returns each figure of the real programs with its single runs, and a plot of a sweep takes
them as `real=`:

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

In `tests/` of a checkout, `python -m real show etcd` prints the procedure of each experiment, and each figure
with its first prediction and today's. It also takes a library, such as `grpc`. `make real SYSTEM=etcd`
repeats the experiments on your machine; `tests/real/README.md` has the details."""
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


def _share(agreeing: Sequence[bool]) -> str:
    return f"{sum(agreeing)} of {len(agreeing)}" if agreeing else ""


def _is_counted(row: dl.Measurement, predicted: float | None) -> bool:
    """Return whether a figure counts in a score: it is a number, and no constant that was hit exactly."""
    return row.kind == "number" and set(row.values) != {predicted}


def forecasts(rows: Iterable[dl.Measurement]) -> list[dl.Measurement]:
    """Return the counted figures that were predicted before their measurement."""
    return [row for row in rows if row.first is not None and _is_counted(row, row.first)]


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


def _versions(rows: Iterable[dl.Measurement]) -> str:
    return ", ".join(dict.fromkeys(part for row in rows for part in row.version.split(", ")))


def _list_code(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in dict.fromkeys(names))


def _list_scores(rows: Sequence[dl.Measurement]) -> list[str]:
    """Return the last three cells of a row of the table of scores."""
    counted = [row for row in rows if _is_counted(row, row.simulated)]
    first = _score(rows)
    if under_stress := _score(filter(_stress, rows)):
        first += f"; under stress {under_stress}"
    close = _share([is_close(row, row.simulated) for row in counted])
    return [_share([row.agrees for row in counted]), close, first]


def _tabulate_scores(rows_by_title: dict[str, list[dl.Measurement]]) -> str:
    lines = []
    for method, is_on_testbed in (("servers", False), ("test bed", True)):
        of_method = []
        for title, rows in rows_by_title.items():
            if chosen := [row for row in rows if _on_testbed(row) == is_on_testbed]:
                lines.append([f"[{title}](#{markdown.slug(title)})", method, *_list_scores(chosen)])
                of_method += chosen
        lines.append(["*together*", method, *_list_scores(of_method)])
    head = ("system", "method", "agree today", "within 15 % today", "first predictions within 15 %")
    return markdown.table(head, [*lines, *witnesses.list_scores()])


def _describe_misses(rows: Sequence[dl.Measurement]) -> str:
    """Say which figures these are, and how far off the model is."""
    texts = dict.fromkeys(row.text for row in rows)
    experiments = _list_code(row.experiment for row in rows)
    subject = _escaped(*texts) if len(texts) == 1 else f"{len(rows)} figures"
    ratios = sorted(row.simulated / row.real for row in rows if row.real and row.simulated is not None)
    if not ratios:
        return f"**{subject}** in {experiments}."
    extent = " to ".join(dict.fromkeys(f"{ratio:.2g}" for ratio in (ratios[0], ratios[-1])))
    proviso = "" if len(ratios) == len(rows) else ", where that is not 0"
    return f"**{subject}** in {experiments}: the model gives {extent} times the real value{proviso}."


def _list_differences(rows: Sequence[dl.Measurement]) -> str:
    """Return a list with an item for each reason why figures differ.

    A figure's text can join several reasons, and add details to them. A sentence is a reason if some text
    begins with it; any other sentence is a detail of the reason before it.
    """
    missed = [(row, re.split(r"(?<=\.) (?=[A-Z])", row.difference)) for row in rows if row.differs]
    sentences_by_reason: dict[str, list[str]] = {sentences[0]: [] for _, sentences in missed}
    for _, sentences in missed:
        for sentence in sentences:
            if sentence in sentences_by_reason:
                reason = sentence
            sentences_by_reason[reason].append(sentence)
    items = []
    for reason, stated in sentences_by_reason.items():
        figures = _describe_misses([row for row, sentences in missed if reason in sentences])
        items.append(f"- {figures} {_escaped(' '.join(dict.fromkeys(stated)))}")
    return "\n".join(items)


def _link_presets(systems: set[str]) -> str:
    """Return links to the sections of the page of presets that describe these systems."""
    links = [
        f"[{_list_code(names)}](reference/presets.md#{markdown.slug(', '.join(names))})"
        for names in _group_presets()
        if PRODUCTS[names[0]].system in systems
    ]
    return ", ".join(links)


def _describe_system(title: str, rows: Sequence[dl.Measurement]) -> list[str]:
    sentences = [f"Measured: {_versions(rows)}. Models: {_list_code(row.model for row in rows)}."]
    if rows[0].system in WHOLE_SYSTEMS:
        sentences.append(WHOLE_SYSTEMS[rows[0].system])
    for system in dict.fromkeys(row.system for row in rows):
        experiments = _list_code(row.experiment for row in rows if row.system == system)
        sentences.append(f"Experiments of `{system}`: {experiments}.")
    if exact := [row.agrees for row in rows if row.kind in ("verdict", "steps")]:
        sentences.append(f"Of the verdicts and scripts, {_share(exact)} agree.")
    if too_hopeful := _count_too_hopeful({row.system for row in rows}):
        sentences.append(f"The test bed is too hopeful by a factor above two in {too_hopeful} figures.")
    if links := _link_presets({row.system for row in rows}):
        sentences.append(f"Presets: {links}.")
    return [f"### {title}", " ".join(sentences), _list_differences(rows) or "No figure differs."]


def _count_too_hopeful(systems: Iterable[str]) -> int:
    return sum(
        group.score(first=False).too_hopeful
        for system in systems
        for group in testbed_scores.list_groups(system, records.read(system))
        if not group.is_total
    )


def report() -> str:
    rows_by_title: dict[str, list[dl.Measurement]] = {}
    for row in dl.measurements():
        rows_by_title.setdefault(row.title, []).append(row)
    products = len(rows_by_title) - len(WHOLE_SYSTEMS)
    parts = [
        NOTICE,
        "# How close to the real thing?",
        f"The same experiments ran on {products} real programs and on the models. **{headline()}**",
        f"The [test bed](#on-the-test-bed) was measured against real stores. **{testbed_headline()}**",
        "![Each first prediction against its measurement, and their ratio for each system](real.svg)",
        "## Scores",
        SCORES,
        _tabulate_scores(rows_by_title),
        "## Method",
        METHOD,
        "## Use the measurements",
        USE,
        "## The experiments",
        EXPERIMENTS,
        *(part for title, rows in rows_by_title.items() for part in _describe_system(title, rows)),
        *witnesses.describe_all(),
    ]
    return "\n\n".join(parts) + "\n"


def _group_presets() -> list[list[str]]:
    """Return the names of the products' presets. Those with the same model and settings share a list."""
    groups: dict[object, list[str]] = {}
    for name, product in PRODUCTS.items():
        settings = tuple((s.name, str(s.default), s.parameters, s.note) for s in product.settings)
        groups.setdefault((product.title, product.model, product.system, settings), []).append(name)
    return list(groups.values())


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
    for names in _group_presets():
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
