"""What a gate examines: the parts of a system in each design, and the lines that apply to them.

A part is one model with its parameters: a what-if file, a dict like one, or a setup. The designs are the base
and the variants; variants of the same name in several parts are one design.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TypeGuard

from distlab._base import policy_text
from distlab._base.aliases import FilePath
from distlab._base.checks import naming, one_of, short, unknown
from distlab._base.descriptors import Column
from distlab._gate.lines import REPLACED_BY, STANDARD, WEIGHTS, Line, fixed
from distlab._inputs.call import is_code
from distlab._inputs.model import Model, find
from distlab._inputs.parts.counters import Counter, with_counters
from distlab._inputs.parts.system import of_call
from distlab._inputs.setup import changes, make_variant, read, setup
from distlab._inputs.table import fault_as_plan
from distlab._studies.whatif.base_file import VARIANTS_MAX, Base
from distlab._studies.whatif.judged import BASE
from distlab._studies.whatif.study import Variants, holds_changes, named_variants

SETUP = re.compile(r"\s*\w+\.\w+\s*(\(.*\))?\s*", re.DOTALL)
SECTION_KEYS = ("lines", "bounds", "skip")
LINE_KEYS = ("fault", "bound", "part", "severity", "claim", "setting")

Source = FilePath | Mapping[str, Any]  # a part: a what-if file, a dict like one, or a setup
NO_CODE = "a gate injects faults inside the core, so it takes no function or cluster"


def model_of(text: str) -> str:
    """The name of the model in a setup."""
    return text.partition("(")[0]


def model_in(text: str) -> Model:
    """The model of a setup, with its components, policies and counters."""
    model, row, pool = read(text)
    return model.for_rows(row, pool)._counting(pool) if model._topology or "@" in text else model


def column_in(text: str, name: str) -> Column:
    """Return the description of a setup's column.

    A policy's counter gets a generic description if the policy class is missing, as it can be after a gate is
    loaded from a file.
    """
    model = model_in(text) if "." in name or "@" in text else find(model_of(text))
    try:
        return model.column(name)
    except KeyError:
        if not model._policies:
            raise
        return with_counters(model, [Counter(name.rpartition(".")[2])]).column(name)


def remedies(line: Line, text: str) -> str:
    """Return the settings to look at if a line fails, naming the user's policies where they replace one."""
    if "@" not in text or not line.settings:
        return line.settings
    advice, policies = [], model_in(text)._policies
    for name in line.settings.split(", "):
        decision = REPLACED_BY.get(name, name)
        replacing = {place: policy for place, policy in policies if place.rpartition(".")[2] == decision}
        advice += [f"your policy {policy_text.parse(policy).name}" for policy in replacing.values()]
        advice += [] if decision in replacing else [name]
    return ", ".join(dict.fromkeys(advice))


def _is_setup(source: object) -> TypeGuard[str]:
    return isinstance(source, str) and bool(SETUP.fullmatch(source)) and not source.endswith(".toml")


def _is_base(source: Mapping[str, object]) -> bool:
    """Whether a dict is like a what-if file, and not a dict of parts."""
    services = source.get("services")
    sections = isinstance(services, (dict, list)) and not (isinstance(services, dict) and _is_base(services))
    return "model" in source or "preset" in source or sections


class Part:
    """One model of the system, with its setup in the base design and in each variant of its what-if file."""

    def __init__(self, source: object) -> None:
        if is_code(source.get("model") if isinstance(source, dict) else source):
            raise TypeError(NO_CODE)
        self.base = None if _is_setup(source) else Base(source)
        self.brought: set[str] = set()  # settings of components that come from presets
        self.setup = setup(source) if _is_setup(source) else self._setup_of_variant(BASE, {})
        self.variants = {}
        if self.base is not None:
            self.variants = {
                label: self._setup_of_variant(label, values) for label, values in self.base.variants.items()
            }

    def _setup_of_variant(self, label: str, values: dict[str, Any]) -> str:
        assert self.base is not None
        point = self.base.point(label, values)
        self.brought |= of_call(self.base.model, [point])[1]
        try:
            return setup(self.base.model, **point)
        except (TypeError, ValueError) as error:
            raise self.base.blame(error) from None

    def varied(self, label: str, variant: str | dict[str, Any]) -> str:
        """Return the part's setup with a variant applied: changes as a dict or text, or a new setup."""
        if isinstance(variant, dict) and self.base is not None:
            return self._setup_of_variant(label, self.base.values(variant, f"variant {label}"))
        with naming(f"variant {label}"):
            if _is_setup(variant):
                return setup(variant)
            model = model_in(self.setup)
            if isinstance(variant, dict) and any(
                name.partition(".")[0] not in model.fields for name in variant
            ):
                return setup(self.setup, **variant)  # such as db.workers
            return make_variant(self.setup, changes(**variant) if isinstance(variant, dict) else variant)

    @contextmanager
    def blamed(self, section: str) -> Iterator[None]:
        """Prefix errors raised within the block with the file and line of `section`."""
        assert self.base is not None
        try:
            yield
        except (TypeError, ValueError, KeyError) as error:
            raise self.base.mistake(error, section) from None


def parts_of(system: object) -> tuple[dict[str, Part], bool]:
    """Return the system's parts by name, and whether it was given as a list or dict of parts."""
    if isinstance(system, Mapping) and not _is_base(system):
        named = [(str(name), Part(source)) for name, source in system.items()]
    elif isinstance(system, (list, tuple)):
        named = [_named_part(source) for source in system]
    else:
        return dict([_named_part(system)]), False
    if not named:
        raise ValueError("the system has no part: give a what-if file, a setup, or several of them")
    names = [name for name, _ in named]
    for name in names:
        if names.count(name) > 1:
            raise ValueError(f"two parts are called {name!r}: rename a file, or give a dict of parts")
    return dict(named), True


def _named_part(source: object) -> tuple[str, Part]:
    """A part, named after its file or else after its model."""
    part = Part(source)
    if part.base is not None and isinstance(source, (str, os.PathLike)):
        return Path(source).stem, part
    return model_of(part.setup).partition(".")[2], part


def designs_of(parts: dict[str, Part], several: bool, variants: Variants | None) -> dict[str, dict[str, str]]:
    """{design: {part: setup}}, the base first."""
    designs = {BASE: {name: part.setup for name, part in parts.items()}}
    changed: dict[str, dict[str, str]] = {}
    if variants is None:
        for name, part in parts.items():
            for label, text in part.variants.items():
                changed.setdefault(label, {})[name] = text
    else:
        keys = set(parts) if several else _setting_prefixes(*parts.values())
        for label, variant in _by_label(variants, keys).items():
            changes_by_part = variant if several else dict.fromkeys(parts, variant)
            if not isinstance(changes_by_part, dict):
                raise TypeError(f"variant {label}: expected {{part: changes}}, got {short(variant)}")
            for name in changes_by_part.keys() - parts.keys():
                raise unknown(f"variant {label}: part", name, parts)
            changed[label] = {
                name: parts[name].varied(label, part_changes)
                for name, part_changes in changes_by_part.items()
            }
    if BASE in changed:
        raise ValueError(f"a variant cannot be called {BASE!r}")
    if len(changed) > VARIANTS_MAX:
        raise ValueError(f"variants: at most {VARIANTS_MAX}, not {len(changed)}")
    return designs | {label: designs[BASE] | changed_parts for label, changed_parts in changed.items()}


def _setting_prefixes(part: Part) -> set[str]:
    """Return the names with which a setting of this part can begin: its parameters and services."""
    graph = part.base.graph if part.base else None
    return {*find(model_of(part.setup)).fields.names, *(("services", *graph.names) if graph else ())}


def _by_label(variants: Variants, keys: set[str]) -> Mapping[str, Any]:
    """Normalise the argument `variants` to {label: changes}, where the changes are a dict or text.

    `keys` are the parts or settings that a variant can change. A dict with only these is a single variant.
    """
    if not isinstance(variants, dict):
        return named_variants(variants)
    others = {label: value for label, value in variants.items() if not _is_change(value)}
    if not others:
        return variants
    has_labels = any(str(key).partition(".")[0] not in keys for key in variants)
    if has_labels and all(map(holds_changes, others.values())):
        return variants | named_variants(others)
    return named_variants(variants)


def _is_change(value: object) -> bool:
    """Return whether a value is text that describes changes ("workers=4"), not one parameter's value."""
    return isinstance(value, str) and bool(re.match(r"\s*[\w.-]+\s*[*+]?=", value))


def _parse_bounds(value: object) -> tuple[str, ...]:
    texts = [value] if isinstance(value, str) else value
    if not isinstance(texts, (list, tuple)) or not texts or not all(isinstance(text, str) for text in texts):
        raise TypeError(f'expected a bound such as "lost <= 0" or a list of them, got {short(value)}')
    return tuple(texts)


def own_line(name: str, definition: object, parts: Iterable[str]) -> Line:
    """Build a user-defined line from its dict, with keys such as fault and bound."""
    names = list(parts)
    with naming(f"line {name}"):
        if not isinstance(definition, Mapping):
            raise TypeError(f"expected the keys fault and bound, got {short(definition)}")
        for key in definition.keys() - set(LINE_KEYS):
            raise unknown(f"line {name}: key", key, LINE_KEYS)
        if "bound" not in definition:
            raise ValueError('it needs a bound, such as bound = "success_ratio >= 99%"')
        part = definition.get("part", names[0] if len(names) == 1 else None)
        if part is None:
            raise ValueError(f"it needs a part: one of {', '.join(names)}")
        fault, setting = (_changes_text(definition.get(key)) for key in ("fault", "setting"))
        return Line(
            name,
            one_of("part", part, names),
            one_of("severity", definition.get("severity", "major"), WEIGHTS),
            str(definition.get("claim", name)),
            fault or "no fault",
            _parse_bounds(definition["bound"]),
            fixed(setting, fault),
        )


def _changes_text(value: str | dict[str, Any] | None) -> str:
    planned = fault_as_plan(value)
    return changes(**planned) if isinstance(planned, dict) else changes(planned)


def _require_mapping(name: str, value: object) -> Mapping[str, object]:
    if not isinstance(value, Mapping):
        raise TypeError(f"{name} must be a table with an entry for each line, not {short(value)}")
    return value


def _check_line_names(name: str, value: object, known: Collection[str]) -> list[str]:
    names = [value] if isinstance(value, str) else value
    if not isinstance(names, (list, tuple, set)):
        raise TypeError(f"{name} must be a list of names of lines, not {short(value)}")
    for line_name in names:
        if not isinstance(line_name, str) or line_name not in known:
            raise unknown(f"{name}: line", line_name, known)
    return list(names)


def lines_of(
    parts: dict[str, Part], standard: bool, lines: object, bounds: object, skip: object, only: object
) -> list[tuple[str, Line]]:
    """Return (part, line) for all lines to run, in checklist order. The arguments override the files."""
    lines_by_part: dict[str, dict[str, Line]] = {}
    for name, part in parts.items():
        part_lines = lines_by_part[name] = {line.name: line for line in STANDARD if standard}
        section = part.base.settings.get("gate", {}) if part.base else {}
        if not section:
            continue
        with part.blamed("gate"):
            for key in section.keys() - set(SECTION_KEYS):
                raise unknown("key", key, SECTION_KEYS)
            file_lines = _require_mapping("lines", section.get("lines", {}))
        for key, definition in file_lines.items():
            with part.blamed(f"gate.lines.{key}"):
                part_lines[key] = own_line(key, definition, [name])
        with part.blamed("gate.bounds" if "bounds" in section else "gate"):
            _apply_selection_and_bounds(
                [part_lines], section.get("bounds", {}), section.get("skip", ()), None
            )
    for key, definition in _require_mapping("lines", {} if lines is None else lines).items():
        line = own_line(key, definition, parts)
        lines_by_part[line.where][key] = line
    _apply_selection_and_bounds(list(lines_by_part.values()), {} if bounds is None else bounds, skip, only)
    return [(name, line) for name, part_lines in lines_by_part.items() for line in part_lines.values()]


def _apply_selection_and_bounds(
    line_tables: list[dict[str, Line]], bounds: object, skip: object, only: object
) -> None:
    """Drop the lines that `skip` and `only` exclude, and replace the bounds of the others, in place."""
    known = dict.fromkeys(
        [*(line.name for line in STANDARD), *(name for lines in line_tables for name in lines)]
    )
    bounds = _require_mapping("bounds", bounds)
    _check_line_names("bounds", list(bounds), known)
    selected_names = set(known if only is None else _check_line_names("only", only, known)) - set(
        _check_line_names("skip", skip, known)
    )
    for part_lines in line_tables:
        for name in list(part_lines):
            if name not in selected_names:
                del part_lines[name]
            elif name in bounds:
                part_lines[name] = part_lines[name]._replace(bounds=_parse_bounds(bounds[name]))
