"""The base of a what-if: a TOML file (or a dict of the same shape) that names model, parameters and data.

Every mistake is one error that names the file, the line where it can be found, the key, and the nearest name.
The error about an unknown name has a line for every unknown name of the file.

    model = "queueing.station"      # seed, reps, confidence, title, note, metrics, asserts: optional
    [parameters]
    arrival_rate = "80/s"
    service = "data.measured * 0.8"  # a measured distribution, faster; "data.measured + 1ms" shifts it
    [data.measured]
    kind = "csv"                     # or prometheus, hdr, buckets, percentiles: see dl.empirical.from_...
    path = "latency.csv"             # relative to this file
    column = "ms"
    unit = "ms"
    [variants.two_servers]           # optional
    servers = 2
    [arrivals]                       # optional: the times of a log, see dl.arrivals
    path = "access.log"

Sections [services.NAME] describe a graph of services: see service_graph.
"""

from __future__ import annotations

import contextlib
import hashlib
import re
import tomllib
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from distlab import _core
from distlab._base import doubts, notices, units
from distlab._base.aliases import JsonObject
from distlab._base.checks import one_of, short, unknown
from distlab._base.descriptors import Field
from distlab._base.files import text_of
from distlab._base.notices import Notice
from distlab._base.vocabulary import PARAMETERS
from distlab._inputs import design, dotted, milliseconds, params
from distlab._inputs.call import find_with, is_code, resolve
from distlab._inputs.distribution import Distribution
from distlab._inputs.mechanisms import find_switched_cells
from distlab._inputs.model import Model, find
from distlab._inputs.preset_table import NAMES
from distlab._inputs.presets import preset
from distlab._inputs.table import BLANK, FileTable, Table, fault_as_plan, table, table_of_text
from distlab._policies.value import Policy
from distlab._readers.header import EmptyError
from distlab._samples import measured
from distlab._samples.arrivals import arrivals
from distlab._samples.empirical import empirical
from distlab._studies.whatif import components, designs, policies, service_graph
from distlab._studies.whatif.key_lines import line_of

BYTES_MAX = 2**20
VARIANTS_MAX = 64
ROWS_SHOWN = 4
UNKNOWN_MAX = 20  # reading stops after this many unknown names, because finding a line takes time
KEYS: dict[str, type | tuple[type, ...]] = {
    "model": str, "title": str, "note": str, "seed": int, "reps": int, "confidence": (int, float),
    "metrics": list, "asserts": list, "parameters": dict, "data": dict, "variants": dict,
    "services": (dict, list), "arrivals": (dict, str), "preset": str, "gate": dict,
}  # fmt: skip
SECTIONS = ("parameters", "data", "variants", "services", "arrivals")
LOG_KEYS = ("path", "column", "unit", "where", "count")
READERS = {
    "csv": ("path", "column", "unit", "tail", "delimiter", "samples_max", "where", "decimal"),
    "prometheus": ("path", "metric", "labels", "since", "unit", "tail", "points"),
    "hdr": ("path", "unit", "tag", "tail", "points"),
    "buckets": ("edges", "counts", "unit", "tail", "points"),
    "percentiles": ("percentiles", "unit", "count", "mean", "tail", "points"),
}
NEEDED = {
    "csv": ("path", "column", "unit"),
    "prometheus": ("path", "metric"),
    "hdr": ("path",),
    "buckets": ("edges", "counts"),
    "percentiles": ("percentiles",),
}
DATA = re.compile(r"data\.([A-Za-z0-9_-]+)\s*(?:\*\s*([0-9.eE+-]+?))?\s*(?:\+\s*(\S+))?")
WORDS = {str: "text", int: "an integer", (int, float): "a number", list: "a list", dict: "a table"}
WORDS |= {(dict, list): "sections such as [services.web]", (dict, str): "a path or a table"}
RATE = re.compile(r"\s*arrivals\s*(?:\*\s*(\d+\.?\d*|\.\d+)\s*)?")
ERRORS = (TypeError, ValueError, FileNotFoundError, EmptyError)  # these keep their kind

Data = tuple[Distribution, str, dict[str, str]]  # a measured distribution, its kind, {file name: sha256}


def _find_model(raw: JsonObject) -> tuple[Model, dict[str, Any]]:
    """Return the model of a base, and the settings that a cluster brings."""
    if isinstance(raw["model"], str) and ".py:" in raw["model"]:
        raise ValueError("a what-if file runs no code; leave out this line, and pass --model FILE.py:NAME")
    values: dict[str, list[object]] = {}  # they decide the types of a function's parameters
    for section in (raw.get("parameters", {}), *raw.get("variants", {}).values()):
        for name, value in section.items() if isinstance(section, dict) else ():
            values.setdefault(name, []).append(value)
    model, brought = find_with(raw["model"], {}, values)
    if brought:  # the base also needs the cluster's values of what the variants change
        brought = find_with(raw["model"], {})[1]
    return model, brought


class Base:
    """A base that was read: model, settings, parameters of each variant as the library takes them.

    Attributes
    ----------
    model, settings : the model, and what the file says but for parameters, data and variants
    parameters : dict; variants : dict label -> dict
    laws : dict name -> (Distribution, kind, {file name: sha256}) of the data that was used
    path, text : where it was read and what it says; None and "" for a dict
    graph : Graph, or None without services; their settings are parameters with names such as "db.workers"
    log : (name of the file, its sha256, number of arrivals, their rate), or None without arrivals
    read : a line for each file of data; doubts : what was not used of them, and could change a result
    """

    graph: service_graph.Graph | None = None
    log: tuple[str, str, int, float] | None = None
    read: Sequence[str] = ()  # bases that were stored without these
    doubts: Sequence[str] = ()
    warnings: tuple[Notice, ...] = ()  # those that reading it has given
    arguments: frozenset[str] = frozenset()  # the settings that are arguments of policies
    preset_cells: frozenset[str] = frozenset()  # the settings of services that the preset alone has made
    _unknown: dict[str, Exception] | None = None  # by their texts, within `naming_all_unknown`

    @notices.recording(study=True)
    def __init__(self, given: object, code: object = None) -> None:
        """`code` is a function or a cluster, for a file that names no model."""
        self.path: Path | None = None
        self.text, self.folder = "", Path()
        raw = self._load(given)
        if code is not None and "model" in raw:
            raise self.mistake(ValueError("it names a model, so it takes no other"), "", "model")
        with self.naming_all_unknown():
            self._read_sections(raw if code is None else raw | {"model": code})
        self.warnings = notices.recorded()

    @contextlib.contextmanager
    def naming_all_unknown(self) -> Iterator[None]:
        """Gather the errors about unknown names, and raise them as one when the block ends.

        They replace any later mistake, which may only follow from a name that was skipped.
        """
        errors = self._unknown = {}
        try:
            yield
        except (*ERRORS, KeyError, OSError):
            if not errors:
                raise
        finally:
            del self._unknown
        if len(errors) > 1:
            from distlab._base.joined_errors import join_errors

            raise join_errors(errors)
        if errors:
            raise errors.popitem()[1]

    def _note_unknown(self, error: Exception, section: str, key: str) -> None:
        """Keep the error about a name until `naming_all_unknown` ends. Outside such a block, raise it."""
        placed = self.mistake(error, section, key)
        if self._unknown is None or len(self._unknown) == UNKNOWN_MAX:
            raise placed from None
        self._unknown[str(placed)] = placed

    def _keep_known(self, given: JsonObject, known: Collection[str], what: str, section: str) -> JsonObject:
        """The entries with known keys. The others are noted as unknown."""
        for key in given:
            if key not in known:
                self._note_unknown(unknown(what, key, known), section, key)
        return {key: value for key, value in given.items() if key in known}

    def _is_known(self, name: str) -> bool:
        try:
            self.field(name)
        except (TypeError, ValueError, KeyError):
            return False
        return True

    def _read_sections(self, raw: JsonObject) -> None:
        raw = self._keep_known(raw, KEYS, "key", "")
        for key, value in raw.items():
            if key == "model" and is_code(value):
                continue
            if not isinstance(value, KEYS[key]) or isinstance(value, bool):
                raise self.mistake(
                    TypeError(f"{key} must be {WORDS[KEYS[key]]}, not {short(value)}"), "", key
                )
        raw = self._on_preset(raw) if "preset" in raw else raw
        raw = {"model": service_graph.MODEL} | raw if "services" in raw else raw
        if "model" not in raw:
            raise self.mistake(ValueError('it must name a model, such as model = "queueing.station"'))
        try:
            self.model, brought = _find_model(raw)
        except (KeyError, ValueError) as error:
            raise self.mistake(error, "", "model") from None
        self.settings: dict[str, Any] = {key: value for key, value in raw.items() if key not in SECTIONS}
        self.settings["model"] = self.model.name
        self._data: JsonObject = raw.get("data", {})
        self.laws: dict[str, Data] = {}
        self._spelled: dict[int, tuple[object, str]] = {}  # by id: a value, and the text that named it
        self.parameters = self._arrivals(raw["arrivals"]) if "arrivals" in raw else {}
        self.parameters |= self._services(raw["services"]) if "services" in raw else {}
        self.parameters |= self.values(brought | raw.get("parameters", {}), "parameters")
        self.variants: dict[str, dict[str, Any]] = {}
        for label, changes in raw.get("variants", {}).items():
            if not isinstance(changes, dict):
                text = f"a variant is a table of parameters, not {short(changes)}"
                raise self.mistake(TypeError(text), "variants", label)
            self.variants[label] = self.values(changes, f"variants.{label}")

    def _load(self, given: object) -> JsonObject:
        if isinstance(given, dict):
            return given
        if not isinstance(given, (str, Path)):
            raise TypeError(f"base must be the path of a TOML file, or a dict like one, not {short(given)}")
        path = Path(given)
        if path.is_file() and path.stat().st_size > BYTES_MAX:
            raise ValueError(f"{path} is larger than {BYTES_MAX} bytes: data goes into files of its own")
        self.text, _ = text_of(path, most=BYTES_MAX)
        self.path, self.folder = path, path.parent
        try:
            return tomllib.loads(self.text)
        except tomllib.TOMLDecodeError as error:
            found, lines = re.search(r"\(at line (\d+)", str(error)), self.text.split("\n")
            quoted = f": {short(lines[int(found[1]) - 1])}" if found else ""  # shows invisible characters
            raise ValueError(f"{path.name}: this is no TOML: {error}{quoted}") from None

    def _on_preset(self, raw: JsonObject) -> JsonObject:
        """The base, with the parameters and services of its preset where it has none of its own."""
        try:
            given = preset(one_of("name", raw["preset"], NAMES))
            own = service_graph.sections(raw["services"]) if "services" in raw else {}
        except (TypeError, ValueError, KeyError) as error:
            raise self.mistake(error, "", "preset" if isinstance(error, KeyError) else "services") from None
        services = service_graph.sections(service_graph.rows_of(given.pop("topology")))
        if "faults" in given:
            given["faults"] = service_graph.named_faults(find(service_graph.MODEL), services, given)
        if "arrivals" in raw:
            given.pop("arrival_rate", None)
        self.preset_cells = frozenset(
            f"{name}.{key}" for name, row in services.items() for key in row if key not in own.get(name, ())
        ).difference(raw.get("parameters", ()))
        services |= {name: services.get(name, {}) | settings for name, settings in own.items()}
        return raw | {"services": services, "parameters": given | raw.get("parameters", {})}

    def _arrivals(self, given: str | JsonObject) -> dict[str, Any]:
        """The parameters that repeat the arrivals of a log."""
        given = {"path": given} if isinstance(given, str) else dict(given)
        given = self._keep_known(given, LOG_KEYS, "key", "arrivals")
        try:
            if "arrival_times" not in self.model.fields:
                raise ValueError(f"{self.model.name} does not take recorded arrivals")
            if "path" not in given:
                raise ValueError('it needs the path of a log, such as path = "access.log"')
            path = self.folder / str(given.pop("path"))
            found = self._doubting(arrivals, path, **given)
        except (TypeError, ValueError, KeyError, OSError) as error:
            raise self.mistake(error, "arrivals") from None
        self.read = [*self.read, f"arrivals: read {found['arrival_times'].source}"]
        self.log = path.name, _sha256(path), len(found["arrival_times"]), found["arrival_rate"]
        self._spelled[id(found["arrival_times"])] = (found["arrival_times"], path.name)
        return found

    def _doubting(self, reader: Callable[..., Any], *given: Any, **options: Any) -> Any:
        """Call a reader, and keep its doubts."""
        with notices.recording() as warnings:
            data = reader(*given, **options)
        self.doubts = [*self.doubts, *(notice.sentence for notice in warnings if doubts.is_doubt(notice))]
        return data

    def _services(self, given: JsonObject | list[JsonObject]) -> dict[str, Any]:
        """The settings of all services."""
        try:
            if self.model.name != service_graph.MODEL:
                raise ValueError(f'they need model = "{service_graph.MODEL}", not {self.model.name}')
            sections = service_graph.sections(given)
        except (TypeError, ValueError) as error:
            raise self.mistake(error, "services") from None
        self.graph = service_graph.Graph(self.model, list(sections))
        out: dict[str, Any] = {}
        for name, settings in sections.items():
            out |= self.values(settings, f"services.{name}", f"{name}.")
        try:
            self.graph.find_entry(out)
        except service_graph.Misplaced as error:
            raise self._misplaced(error) from None
        return out

    def point(self, label: str, changes: dict[str, Any]) -> dict[str, Any]:
        """All parameters of the base or of a variant, as the model takes them."""
        try:
            settings = self.model._without_replaced(policies.applied(self, changes), changes)
        except service_graph.Misplaced as error:
            raise self._misplaced(error, label if changes else None) from None
        if self.model._hosts_design:
            try:
                return designs.fold(self.model, self.parameters, changes)
            except (TypeError, ValueError, KeyError) as error:
                raise self.mistake(error, f"variants.{label}" if changes else "parameters") from None
        if self.graph is None:
            return settings
        place = f"variants.{label}"
        for key in changes:
            if label in self.graph.names and key in self.graph.columns:
                advice = f"write {label}.{key} for this one, or rename the variant"
                raise self.mistake(ValueError(f"{key} applies to all services; {advice}"), place)
            if all(f"{name}.{key}" in settings for name in self.graph.names):
                reason = "because every service sets its own"
                raise self.mistake(ValueError(f"{key} has no effect, {reason}"), place)
        try:
            found = self.graph.parameters(settings)
            if switched_cells := find_switched_cells(resolve(self.model, found)):
                found = self.graph.parameters(settings | switched_cells)
        except (TypeError, ValueError, KeyError) as error:
            placed = (
                error if isinstance(error, service_graph.Misplaced) else self.graph.placed(error, settings)
            )
            raise self._misplaced(placed, label if changes else None) from None
        return found

    def _misplaced(self, error: service_graph.Misplaced, label: str | None = None) -> Exception:
        if label is not None:
            section = f"variants.{label}" if label in self.variants else f"variant {label}"
            return self.mistake(error, section, error.key.rstrip(".") or None)
        if error.key in self.arguments and error.key.count(".") == 1:
            return self.mistake(error, "parameters", error.key)
        service, dot, key = error.key.partition(".") if "." in error.key else ("", "", error.key)
        return self.mistake(error, f"services.{service}" if dot else "parameters" if key else "", key or None)

    def field(self, name: str) -> Field:
        """The description of a parameter, or of the setting of a service."""
        if "." in name and not (self.graph or dotted.is_of_design(self.model, name)):
            raise unknown(f"{self.model.name}: parameter", name, self.model._by_name, PARAMETERS)
        return self.graph.field(name) if self.graph and "." in name else self.model.field(name)

    def setting(self, name: str) -> Any:
        """The value in the base: its own, that for all services, or the default."""
        if name in self.arguments:
            return policies.argument_in_base(self, name)
        return self.value_in(policies.applied(self, {}) if self.arguments else self.parameters, name)

    def value_in(self, settings: Mapping[str, Any], name: str) -> Any:
        """The same among other settings."""
        if dotted.is_of_design(self.model, name) and name not in settings:
            return designs.read_setting(self.model, settings, name)
        if self.graph and name not in settings:
            found = self.graph.of_component(name, settings)
            if found is not BLANK:
                return found
        shared = name.rpartition(".")[2]
        default = self.model.fields[shared].default if shared in self.model.fields else []
        return settings.get(name, settings.get(shared, default))

    def mistake(self, error: Exception, section: str = "", key: str | None = None) -> Exception:
        """The same mistake with file, line and section in front."""
        text = str(error.args[0] if isinstance(error, KeyError) and error.args else error)
        kind = type(error) if type(error) in ERRORS else ValueError
        if isinstance(error, KeyError):
            kind = _core.UnknownNameError
        if self.path is not None and text.startswith(f"{self.path.name}: "):
            return kind(text)  # it has its place already
        place = []
        if self.path is not None:
            place.append(self.path.name)
            line = line_of(self.text, section, key)
            place += [f"line {line}"] if line else []
        if section:
            place.append(section if key is None or key in text else f"{section}.{key}")
        return kind(": ".join([*place, text]))

    def blame(self, error: Exception) -> Exception:
        """An error of the sweep, with the file and line of the parameter or setting that its text names."""
        for section, names in (("parameters", self.parameters), ("", self.settings)):
            for name in names:
                if re.search(rf"(?<![\w.]){re.escape(name)}(?!\w)", str(error)):
                    return self.mistake(error, section, name)
        return self.mistake(error)

    def values(self, given: Mapping[str, Any], section: str, prefix: str = "") -> dict[str, Any]:
        """Parameters as the library takes them, each one checked; prefix: that of a service, "db."."""
        pairs = list(policies.flat(self, service_graph.flat(given, prefix) if self.graph else given.items()))
        if self.model._hosts_design:
            pairs = list(designs.flatten(pairs))
        out, every = {}, self.parameters | dict(pairs)
        try:
            if self.graph:
                self.graph.use(every)
        except service_graph.Misplaced as error:
            raise self.mistake(error, section, error.key.removeprefix(prefix)) from None
        for name, value in pairs:
            key = name.removeprefix(prefix) if prefix else name
            try:
                if name in out:
                    raise ValueError(f"{key} is set twice")
                if policies.takes_policy(self, policies.place_of(str(name)), every):
                    out[name], self.arguments = value, self.arguments | {name}
                    continue
                if isinstance(value, dict) and self.field(name).type == "distribution":
                    value = self._inline(name, value, section, key)
                if alias := self.model._aliases.get(name):  # variants and the base then use one name
                    design.check_aliases(self.model, dict(pairs))
                    stored = params.convert(self.model, alias.field, self.value(name, value))
                    out[alias.own] = alias.to_own(stored)
                    continue
                out[name] = self.value(name, value)
                if isinstance(value, str) and not isinstance(out[name], str):
                    self._spelled[id(out[name])] = (
                        out[name],
                        value,
                    )  # the reference prevents reuse of its id
            except (TypeError, ValueError, KeyError, OSError) as error:
                if not isinstance(error, KeyError) and self._is_known(name):
                    raise self.mistake(error, section, key) from None
                self._note_unknown(error, section, key)
        return out

    def _inline(self, name: str, given: JsonObject, section: str, key: str) -> str:
        """Read data that is described where it is used; returns the text that refers to it."""
        name = re.sub(r"[^A-Za-z0-9_-]", "-", name)
        name += f"-{len(self._data)}" if name in self._data else ""
        self._data = self._data | {name: given}
        self.laws[name] = self._read(name, f"{section}.{key}")
        return f"data.{name}"

    def value(self, name: str, value: Any) -> Any:
        """One value: data by its name, rows as a table, names as a set; text and numbers as they are."""
        field, value = self.field(name), fault_as_plan(value)
        if isinstance(value, str) and field.type == "distribution" and value.strip().startswith("data."):
            value = self.distribution(value.strip())
        elif isinstance(value, list) and field.type == "table":
            value = table(value)
        elif isinstance(value, list) and field.type == "flags":
            value = frozenset(value)
        elif name == "arrival_rate" and isinstance(value, str) and "arrivals" in value:
            value = self._rate(value)
        elif field.decision and isinstance(own := params.convert(self.model, field, value), Policy):
            return own
        if self.graph and name.partition(".")[2] == "settings":
            return components.located(value, self.folder)
        if self.graph and "." in name:
            return self.graph.cell(name, value)
        if self.graph and name == "faults" and (isinstance(value, Table) or "=" in str(value)):
            value = value if isinstance(value, Table) else table_of_text(str(value))  # may name services
            milliseconds.check(name, field, value)
            return value
        if dotted.is_of_design(self.model, name):  # `point` checks it, for the design of its variant
            milliseconds.check(name, field, value)
            return value
        stored = params.convert(self.model, field, value)
        if not isinstance(stored, FileTable):  # which was checked when it was read
            milliseconds.check(name, field, stored if isinstance(stored, Table) else value)
        return value if not isinstance(stored, Table) else stored

    def _rate(self, text: str) -> float:
        """A multiple of the rate in the log."""
        found = RATE.fullmatch(text)
        if not found or self.log is None:
            raise ValueError(f'expected "arrivals * 1.5" and a section [arrivals], got {short(text)}')
        return self.log[3] * float(found[1] or 1)

    def shown(self, name: str, value: object) -> str:
        """A value as people read it: a distribution by the words that named it."""
        if name in self.arguments or isinstance(value, Policy):
            return str(value)
        if id(value) in self._spelled:
            return self._spelled[id(value)][1]
        if self.graph and isinstance(value, Table) and len(value) <= ROWS_SHOWN:
            rows = service_graph.rows_of(value)
            return "; ".join(f"({', '.join(f'{k}={v}' for k, v in row.items())})" for row in rows)
        if isinstance(value, dict):  # a model
            return ", ".join(f"{key}={one}" for key, one in value.items())
        described = self.graph.described.get(name) if self.graph else None
        return units.value_text(value, described or self.field(name))

    def distribution(self, text: str) -> Distribution:
        """A measured distribution, multiplied and shifted as the text says."""
        found = DATA.fullmatch(text)
        if not found:
            raise ValueError(
                f"{short(text)} cannot be read: write data.NAME, data.NAME * 0.8 or data.NAME + 1ms"
            )
        name, times, plus = found.groups()
        if name not in self._data:
            raise unknown("data", name, self._data)
        if name not in self.laws:
            self.laws[name] = self._read(name, f"data.{name}")
        distribution = self.laws[name][0]
        if times is not None:
            factor = float(times)
            if not 0 < factor < 1e9:
                raise ValueError(f"{short(text)}: the factor must be positive, not {factor:g}")
            distribution = measured.scaled(distribution, factor)
        return distribution if plus is None else distribution + plus

    def _read(self, name: str, section: str) -> Data:
        if not isinstance(self._data[name], dict):
            raise self.mistake(TypeError(f"expected a section [{section}] with a kind"), "data", name)
        given = dict(self._data[name])
        kind = given.pop("kind", None)
        if kind not in READERS:
            error = (
                unknown("kind", kind, READERS)
                if kind
                else ValueError(f"it needs a kind: {', '.join(READERS)}")
            )
            raise self.mistake(error, section, "kind" if kind else None)
        given = self._keep_known(given, READERS[kind], f"{kind} data: key", section)
        for key in NEEDED[kind]:
            if key not in given:
                raise self.mistake(ValueError(f"{kind} data needs {key}"), section)
        files = {}
        for key in ("path", "since"):
            if key in given:
                path = self.folder / str(given[key])
                if not path.is_file():
                    raise self.mistake(FileNotFoundError(f"{key}: there is no file {path}"), section, key)
                given[key], files[path.name] = path, _sha256(path)
        if kind == "prometheus":
            given["source"] = given.pop("path")
        try:
            made = self._doubting(getattr(empirical, f"from_{kind}"), **given)
        except (TypeError, ValueError, OSError) as error:
            raise self.mistake(error, section) from None
        if files:
            told = ", ".join([made.source.origin, made.source.values, *made.source.notes])
            self.read = [*self.read, f"{section}: read {told}"]
        return made, kind, files


def _sha256(path: Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()
