"""Presets: well-known incidents for ``services.graph``, and stories and real products for their models."""

from __future__ import annotations

import itertools
import math
import re
import textwrap
from collections import Counter
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from distlab._base import notices
from distlab._base.aliases import FilePath
from distlab._base.checks import naming, one_of, text_table, warn
from distlab._inputs import params
from distlab._inputs.design import axis
from distlab._inputs.model import find
from distlab._inputs.preset_table import PRESETS, find_equal_names
from distlab._inputs.story_presets import STORIES
from distlab._inputs.whole_call import names_all_unknown
from distlab._markup import markup
from distlab._real import witness_scores
from distlab._real.measurements import Measurements, of_system
from distlab._real.product import Configuration, Product, note_idle

ENGINE = "transactions.engine"
POINTS_MAX = 100_000  # the most combinations of values when a preset's settings are given as lists


class Preset(dict[str, Any]):
    """Parameters that know their model, made by :func:`preset`. It is a dict.

    It can also stand in the place of the model in ``dl.run``, ``dl.sweep``, ``dl.show``, ``dl.estimate`` and
    ``dl.solve``.

    Attributes
    ----------
    name, model : str
        Of the preset, and of the model that takes these parameters.
    settings : dict
        All settings that the preset takes, under the product's names, with the given values or the defaults.
    """

    name: str
    model: str
    settings: dict[str, object]
    _read: tuple[str, ...] = ()  # the summary's lines about the configuration that was read
    # The parameters that were derived from product settings which the user has left at their defaults.
    _implied: Mapping[str, object] = {}

    @property
    def measurements(self) -> Measurements:
        """What was measured on the product with this model. Empty if nothing was."""
        system = PRESETS[self.name].system
        return Measurements(row for row in (of_system(system) if system else ()) if row.model == self.model)

    @property
    def versions(self) -> tuple[str, ...]:
        """The versions of the product that were measured."""
        return self.measurements.versions

    @property
    def left_out(self) -> tuple[str, ...]:
        """What the product does and the model does not. A run that touches one of these warns."""
        return PRESETS[self.name].left_out

    def _unchanged(self) -> set[str]:
        """The parameters that have the product's defaults, or that the product itself has adjusted."""
        defaults = PRESETS[self.name].parameters({})
        return find_equal_names(self, defaults) | find_equal_names(self, self._implied)

    def _list_changes(self) -> dict[str, object]:
        """Return the keywords that recreate this preset with `dl.preset`, or {} if keywords alone cannot."""
        product = PRESETS[self.name]
        has_defaults = all(repr(self.settings[s.name]) == repr(s.default) for s in product.settings)
        if self._read or not has_defaults or not product.parameters({}).keys() <= self.keys():
            return {}
        unchanged = self._unchanged()
        return {name: value for name, value in self.items() if name not in unchanged}

    def _notes(self) -> list[str]:
        product = PRESETS[self.name]
        measured = witness_scores.describe_evidence(self.name, self.versions) or "Not measured."
        head = [f"Preset {self.name} of {self.model}.", product.text, measured if product.title else ""]
        differences = [f"Differs: {text}" for text in self.measurements.differences]
        return [
            " ".join(filter(None, head)),
            *self._read,
            *(f"Left out: {text}" for text in self.left_out),
            *differences,
        ]

    def _settings(self) -> list[tuple[str, ...]]:
        return [
            (s.name, "not set" if self.settings.get(s.name) is None else str(self.settings[s.name]))
            + (", ".join(s.parameters), s.note)
            for s in PRESETS[self.name].settings
        ]

    def summary(self) -> str:
        """The product, the versions measured, what is left out, where the model differs, and the settings."""
        notes = [textwrap.fill(note, 100, subsequent_indent="  ") for note in self._notes()]
        rows = [row[:3] for row in self._settings()]
        return "\n".join(
            [*notes, *(["", text_table(rows, ("setting", "value", "decides"), 200)] if rows else [])]
        )

    def _repr_html_(self) -> str:
        notes = [f"<p>{markup.prose(note)}.</p>" for note in self._notes()]
        rows = ([markup.prose(cell) for cell in row] for row in self._settings())
        assignments = ", ".join(f"{name}={value!r}" for name, value in self.items())
        table = markup.table(("setting", "value", "decides", "note"), rows)
        return markup.block(*notes, table, f"<p>{markup.code(assignments)}</p>")

    def copy(self) -> Preset:
        """A preset with the same parameters."""
        return self | {}

    def __or__(self, other: dict[str, Any]) -> Preset:  # type: ignore[override]
        if not isinstance(other, dict):
            return NotImplemented
        merged = _preset(self.name, self.settings, {**self, **other}, self._read)
        merged._implied = self._implied
        return merged


def _preset(
    name: str, settings: Mapping[str, object], parameters: Mapping[str, object], read: tuple[str, ...]
) -> Preset:
    result = Preset(parameters)
    result._read = read
    result.name, result.model, result.settings = name, PRESETS[name].model, dict(settings)
    return result


@names_all_unknown()
def preset(
    name: str,
    /,
    *,
    settings: Mapping[str, object] | FilePath | Sequence[Mapping[str, object] | FilePath] | None = None,
    instance: str | None = None,
    **changes: Any,
) -> Preset:
    """Return the parameters for a well-known incident, or for a real product with its own settings.

    Parameters
    ----------
    name
        Incidents, for ``services.graph``:

        ``"cascade"``: an optional service that one request in ten needs hangs for 20 s. The waiting calls
        use up the workers of the services before it, and most requests fail. Try ``bulkhead="fixed"``.

        ``"retry_storm"``: a database is slow for 3 s, and the retries of two layers keep it overloaded
        afterwards. Try ``retry_budget="throttle"``.

        ``"gray_replica"``: one of ten replicas fails most calls for 30 s but passes its health checks. Try
        ``outlier_detection="consecutive"``.

        ``"thundering_herd"``: 3000 clients arrive together, and those that are rejected retry together.
        Try ``jitter="full"``.

        Whole systems, in which services are other models: ``"leader_failover"``, ``"cold_cache"``,
        ``"scaling_consumers"``, ``"lagging_replicas"``, ``"double_write"`` and ``"order_pipeline"``. The page
        "Services and systems" of the manual has the failure and the remedy of each.

        Stories of other models, which name the faults and safeguards that a plain call leaves out:

        {stories}

        Isolation levels, for ``transactions.engine``: ``"postgresql_read_committed"``,
        ``"postgresql_repeatable_read"``, ``"postgresql_serializable"``, the four levels of MySQL and MariaDB,
        such as ``"mysql_repeatable_read"``, and ``"oracle_read_committed"`` and ``"oracle_serializable"``.
        They set the mechanisms and the timeouts, not the speed. MariaDB's follow 10.11; for the default since
        11.6.2, pass ``settings={"innodb_snapshot_isolation": "ON"}``.

        Other products, such as ``"etcd"``, ``"kafka"`` or ``"haproxy"``. The page "Presets" of the manual
        lists them all.
    settings : dict, path or list of these, optional
        Settings of the product, with its own names and units, or its whole configuration. The preset uses
        what it models and lists the rest. A dict overrides the files. In a sweep, its lists become axes.
    instance : str, optional
        The backend, upstream, zone, breaker, alert or queue to simulate, if the configuration has several.
    **changes
        Parameters that replace those of the preset, or add to them. In a sweep, lists become axes. Cells
        that the preset's ``topology`` fills keep their values.

    Returns
    -------
    Preset
        A dict of parameters. Its ``summary()`` says which versions were measured and what is left out.

    Examples
    --------
    >>> import distlab as dl
    >>> dl.run(dl.preset("retry_storm")).recovered
    0.0
    >>> dl.run(dl.preset("retry_storm", retry_budget="throttle")).recovered
    1.0
    """
    product = PRESETS[one_of("name", name, PRESETS)]
    if settings is None and instance is None:
        return _apply_configuration(product, Configuration({}, {}), changes)
    return _read_configuration(product, {} if settings is None else settings, instance, changes)


def _insert_stories(doc: str) -> str:
    """Return the docstring of `preset` with a paragraph for each story, indented like its placeholder."""
    before, _, after = doc.partition("{stories}")
    indent = before.rpartition("\n")[2]
    paragraphs = (
        f'``"{name}"``, for ``{story.model}``: {story.text[0].lower()}{story.text[1:]}'
        for name, story in sorted(STORIES.items(), key=lambda item: item[1].model)
    )
    text = "\n\n".join(textwrap.fill(paragraph, 100) for paragraph in paragraphs)
    return before + textwrap.indent(text, indent).lstrip() + after


preset.__doc__ = _insert_stories(preset.__doc__ or "")


def _read_configuration(
    product: Product, settings: object, instance: str | None, changes: dict[str, Any]
) -> Preset:
    """Build a preset from a product's configuration.

    Refuse a setting without effect that the user has typed. One from a file is only listed in the summary.
    Raise one warning that lists all reasons why results may differ.
    """
    from distlab._real.configuration.read import configuration

    name = product.name
    with naming(f"preset {name}"):
        config = configuration(product, settings, instance, changes.keys())
    with notices.recording(silent=True) as recorded:
        result = _apply_configuration(product, config, changes)

    # A list of settings gives a notice for each of its values, and a setting may apply to only some of them.
    points = math.prod(len(list(value)) for value in config.settings.values() if _is_list(value))
    counts = Counter(recorded)
    idle = [notice for notice in counts if notice.code == "unused" and counts[notice] >= points]
    if typed := [notice for notice in idle if notice.subject in config.typed]:
        raise ValueError(f"preset {name}: {notices.text(typed)}; change that, or leave the setting out")
    result._read += tuple(f"{notice.sentence}." for notice in idle)

    others = [notice for notice in counts if notice.code != "unused"]
    if config.warning:
        sentences = (notice.sentence.removeprefix(f"preset {name}: ") + "." for notice in others)
        others = [notices.Notice("input", " ".join([f"preset {name}:", *sentences, config.warning]))]
    for notice in others:
        warn(notice)
    return result


def _apply_configuration(product: Product, config: Configuration, changes: dict[str, Any]) -> Preset:
    name = product.name
    given_settings = config.settings
    lists = {key: list(value) for key, value in given_settings.items() if _is_list(value)}
    derived = (
        _with_axes(product, given_settings, lists, changes) if lists else product.parameters(given_settings)
    )
    derived = {parameter: value for parameter, value in derived.items() if parameter not in config.unset}
    for setting in map(product.setting, given_settings):
        affected = [parameter for parameter in setting.parameters if parameter in derived]
        if affected and changes.keys() >= set(affected) and given_settings[setting.name] != setting.default:
            for _ in itertools.product(*lists.values()):
                note_idle(setting.name, f"if you also set {', '.join(affected)}")
    settings = {s.name: s.default for s in product.settings} | given_settings
    result = _preset(name, settings, config.parameters | derived | changes, config.summary)
    set_by_user = {
        parameter for key in given_settings for parameter in product.setting(key).parameters
    } | changes.keys()
    settable = {parameter for setting in product.settings for parameter in setting.parameters}
    result._implied = {key: value for key, value in derived.items() if key in settable - set_by_user}
    return result


def _is_list(value: object) -> bool:
    return params.is_axis(value) and not isinstance(value, Mapping)


def _with_axes(
    product: Product,
    given: Mapping[str, object],
    lists: Mapping[str, Sequence[object]],
    changes: Mapping[str, object],
) -> dict[str, Any]:
    """Return the product's parameters when some settings are lists.

    Each list becomes one axis, which replaces all parameters that depend on that setting.
    """
    places = list(
        itertools.islice(itertools.product(*(range(len(v)) for v in lists.values())), POINTS_MAX + 1)
    )
    if not 1 <= len(places) <= POINTS_MAX:
        raise ValueError(f"preset {product.name}: the lists of settings must give 1 to {POINTS_MAX} points")
    grid = {
        place: product.parameters(
            {**given, **{key: lists[key][k] for key, k in zip(lists, place, strict=True)}}
        )
        for place in places
    }
    names = [
        name for name in dict.fromkeys(n for point in grid.values() for n in point) if name not in changes
    ]
    if any(name not in point for point in grid.values() for name in names):
        defaults = _defaults(product.model, names)
        grid = {place: defaults | point for place, point in grid.items()}
    first = places[0]
    parameters = {name: grid[first][name] for name in names}
    deciding_setting: dict[str, str] = {}
    for dimension, (key, values) in enumerate(lists.items()):
        affected = [
            n
            for n in names
            if any(grid[p][n] != grid[(*p[:dimension], 0, *p[dimension + 1 :])][n] for p in places)
        ]
        if not affected:
            raise ValueError(f"preset {product.name}: the values of {key} all give the same parameters")
        for name in affected:
            if deciding_setting.setdefault(name, key) != key:
                raise ValueError(
                    f"preset {product.name}: {deciding_setting[name]} and {key} together decide {name}, "
                    "so only one of them can be a list; give dl.sweep a design with a preset for each point"
                )
            del parameters[name]
        line = [grid[(*first[:dimension], k, *first[dimension + 1 :])] for k in range(len(values))]
        points = {repr(v): {n: point[n] for n in affected} for v, point in zip(values, line, strict=True)}
        label = re.sub(r"\W+", "_", key).strip("_")
        doc = f"{product.title}'s {key}, in its own unit."
        parameters[affected[0]] = axis(label, values, partial(_point, points), doc=doc)
    return parameters


def _point(points: Mapping[str, dict[str, Any]], value: object) -> dict[str, Any]:
    return points[repr(value)]


def _defaults(model: str, names: Sequence[str]) -> dict[str, Any]:
    return {name: find(model).field(name).default for name in names}
