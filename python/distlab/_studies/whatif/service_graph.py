"""The services of a what-if: sections of its file that become the topology of `services.graph`.

    [services.web]                   # requests come to the service that nobody calls
    calls = ["db"]
    [services.db]
    service = "data.queries"         # or the keys of a [data] section in braces
    [variants."more workers"]
    db.workers = 8

Among the parameters of a base or a variant, a service's setting has a dotted name such as "db.workers". A
variant can override single settings, so the topology table is assembled only after that. A service can also
be a model: see components.py.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from graphlib import CycleError, TopologicalSorter
from typing import Any

from distlab._base.aliases import JsonObject
from distlab._base.checks import naming, short, unknown
from distlab._base.descriptors import Field
from distlab._inputs import dotted, milliseconds, model_cells, params
from distlab._inputs.model import Model, find
from distlab._inputs.parts import system
from distlab._inputs.table import BLANK, Table, table, table_of_text, without_aliases
from distlab._studies.whatif import components

MODEL, PREFIX = "services.graph", "services."
NAME = re.compile(r"(?!\d+$)\w[\w-]*")
ROW = re.compile(r"row (\d+) of table 'topology': ")


class Misplaced(ValueError):
    """An error that is found only in the whole graph. `key` is the setting to fix, such as "web.calls"."""

    def __init__(self, text: object, key: str) -> None:
        super().__init__(str(text))
        self.key = key


def sections(services: JsonObject | list[JsonObject]) -> dict[str, dict[str, Any]]:
    """{name: settings} of sections [services.NAME], or of [[services]] with a name each."""
    if isinstance(services, list):
        rows, services = services, {}
        for k, row in enumerate(rows):
            if not isinstance(row, dict) or not isinstance(row.get("name"), str):
                raise TypeError(f'entry {k + 1} needs a name, such as name = "web"')
            if row["name"] in services:
                raise ValueError(f"two services are called {row['name']!r}")
            services[row["name"]] = {key: value for key, value in row.items() if key != "name"}
    if not services:
        raise ValueError("expected at least one service, such as [services.web]")
    for name, settings in services.items():
        if not isinstance(settings, dict):
            raise TypeError(
                f"expected sections such as [services.web], got {name} = {short(settings)}; "
                "settings for all services belong in [parameters]"
            )
        if not isinstance(name, str) or not NAME.fullmatch(name):
            raise ValueError(f"a name has letters, digits, _ and -, and is not a number, unlike {name!r}")
    return dict(services)


def rows_of(source: str | Table | JsonObject) -> list[dict[str, Any]]:
    """The rows of a table, without blank cells."""
    parsed = table_of_text(source) if isinstance(source, str) else table(source)
    columns = parsed.columns.items()
    return [{name: cells[k] for name, cells in columns if cells[k] is not BLANK} for k in range(len(parsed))]


def flat(nested: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the nested settings under dotted names. A table with a `kind` describes data, and stays whole."""
    for key, value in nested.items():
        name = f"{prefix}{key}".removeprefix(PREFIX)
        if isinstance(value, dict) and _is_nested(name, value):
            yield from flat(value, f"{name}.")
        else:
            yield name, value


def _is_nested(name: str, value: JsonObject) -> bool:
    """Whether a table holds further settings, and is not data or a model."""
    key = name.partition(".")[2]
    if key == "model":
        return not model_cells.is_model(value)
    if key == "row" or f"{key}.".startswith(components.SETTINGS):
        return True
    return "kind" not in value if not key else value.keys() == {"mean"}


def _by_service(settings: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    rows: dict[str, dict[str, Any]] = {}
    for name in filter(dotted.is_dotted, settings):
        service, _, key = name.partition(".")
        rows.setdefault(service, {})[key] = settings[name]
    return rows


class Graph:
    """The services of a base. `names` begins with the one that clients call."""

    def __init__(self, model: Model, names: list[str]) -> None:
        self.model, self.names = model, names
        self.system = model  # the graph model with the components last selected by `use`
        self.described: dict[str, Field] = {}

    def use(self, settings: Mapping[str, Any]) -> None:
        """Set `system` to the graph model with the components that `settings` select, for later lookups."""
        models: dict[str, Model] = {}
        for service, row in _by_service(settings).items():
            try:
                name = components.name_of(row)
                models |= {f"{service}.model": find(name)} if name else {}
            except (TypeError, ValueError, KeyError) as error:
                key = [key for key in row if key in ("model", "preset")][-1]
                raise Misplaced(error.args[0], f"{service}.{key}") from None
        self.system = system.of_call(self.model, [models])[0]

    @property
    def columns(self) -> dict[str, Field]:
        """The settings that a service can have, by name."""
        return dotted.settings_of(self.model.field("topology"))

    def field(self, name: str) -> Field:
        """The description of a setting such as "db.workers"."""
        service, _, key = name.partition(".")
        if components.is_of_preset(key):
            return Field(name=key, type="phrase")
        if service not in self.system.components:
            return dotted.column_of(self.model, [self.model.field("topology")], key)
        if dotted.setting(self.system, name).mean:
            raise ValueError(f"{name}: give the whole distribution, as {name.removesuffix(dotted.MEAN)}")
        self.described[name] = self.system.field(name)
        return self.described[name]

    def cell(self, name: str, value: Any) -> Any:
        """The value of a setting, with its type checked."""
        field = self.field(name)
        if field.holds_model or components.is_of_preset(name.partition(".")[2]):
            return value  # parsed later, together with the other keys of its section
        if field.type == "list":
            names = re.findall(r"[^\s,|]+", value) if isinstance(value, str) else value
            if not isinstance(names, (list, tuple)) or not all(isinstance(n, str) for n in names):
                raise TypeError(f'{field.name} must be names such as ["cart", "db"], not {short(value)}')
            return [] if value == "none" else list(names)
        with naming(field.name):
            if isinstance(value, str) and "of" not in field:
                params.read_cell(self.model, field, value)
            else:
                params.convert(self.model, field, value)
        milliseconds.check(name, field, value)
        return value

    def find_entry(self, settings: Mapping[str, Any]) -> None:
        """Sort `names` so that the entry service, which nobody calls, is first.

        Raises if there are several.
        """
        called = {callee for row in self._rows(settings).values() for callee in row.get("calls", ())}
        first, *others = (name for name in self.names if name not in called)
        if others:
            text = (
                f"nobody calls {' or '.join([first, *others])}, but requests come to one service only: "
                "add the others to the calls of a service"
            )
            raise Misplaced(text, f"{others[0]}.")
        self.names.sort(key=lambda name: name != first)

    def _rows(self, settings: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
        """The cells of each service. A variant adds a service by calling it and giving it a setting."""
        rows: dict[str, dict[str, Any]] = {name: {} for name in self.names}
        called = {callee for key, value in settings.items() if key.endswith(".calls") for callee in value}
        for key in (key for key in settings if "." in key):
            service, _, column = key.partition(".")
            if service not in rows and service not in called:
                raise Misplaced(unknown("service", service, self.names).args[0], key)
            rows.setdefault(service, {})[column] = settings[key]
        calls = {name: row.get("calls", []) for name, row in rows.items()}
        for name, callees in calls.items():
            for callee in callees:
                if callee not in rows:
                    raise Misplaced(unknown("calls: service", callee, rows).args[0], f"{name}.calls")
        try:
            TopologicalSorter(calls).prepare()
        except CycleError as error:
            cycle = error.args[1][::-1]
            raise Misplaced(f"the calls form a cycle: {' -> '.join(cycle)}", f"{cycle[-2]}.calls") from None
        return rows

    def services(self, settings: Mapping[str, Any]) -> list[str]:
        """The names of the rows of the topology."""
        return list(self._rows(settings))

    def parameters(self, settings: Mapping[str, Any]) -> dict[str, Any]:
        """The parameters of the model."""
        rows = self._rows(settings)
        graph_parameters = {k: v for k, v in settings.items() if "." not in k}
        if "topology" in graph_parameters:
            raise Misplaced("the services are the topology, so it cannot be set as well", "topology")
        self.use(settings)
        rows = {name: self._cells(name, row) for name, row in rows.items()}
        graph_parameters["topology"] = table([{"name": name} | row for name, row in rows.items()])
        if graph_parameters.get("faults") is not None:
            nodes = self._nodes(rows, graph_parameters)
            faults = rows_of(graph_parameters["faults"])
            faults = [_target_component_node(fault, self.system.components) for fault in faults]
            graph_parameters["faults"] = table(
                [aimed_fault for fault in faults for aimed_fault in _expand_service_fault(fault, nodes)]
            )
        return graph_parameters

    def _cells(self, service: str, row: dict[str, Any]) -> dict[str, Any]:
        """Return a service's cells, with all keys that describe its model merged into the `model` cell."""
        if not any(key == "model" or components.is_of_preset(key) for key in row):
            return row
        try:
            return components.cells(self.system, service, row)
        except (TypeError, ValueError, KeyError) as error:
            text = str(error.args[0])
            keys = [key for key in row if re.search(rf"\b{re.escape(key.rpartition('.')[2])}\b", text)]
            keys = keys or [key for key in row if key.startswith(components.SETTINGS) and "settings" in text]
            raise Misplaced(text, f"{service}.{keys[-1] if keys else ''}") from None

    def of_component(self, name: str, settings: Mapping[str, Any]) -> Any:
        """Return the value that a component itself gives to the setting `name`, which `settings` omit.

        Return BLANK if `name` is not a setting of a component.
        """
        service, _, key = name.partition(".")
        field = self.described.get(name)
        row = _by_service(settings).get(service, {})
        if not (key == "model" or components.is_of_preset(key) or field):
            return BLANK
        self.use(settings)
        try:
            if field and key != "model" and dotted.setting(self.system, name).of is None:
                return BLANK
            return components.value_in(self.system, name, row, self._cells(service, row)["model"])
        except (TypeError, ValueError, KeyError):  # a variant has another model
            return BLANK if key in self.columns and key != "model" else []

    def _nodes(self, rows: Mapping[str, JsonObject], shared: Mapping[str, Any]) -> dict[str, int | range]:
        """The node number of each service in fault plans; with fault_scope = replica, a range of them."""

        def stored(row: JsonObject, key: str) -> int:
            value = row.get(key, shared.get(key, self.model.field(key).default))
            return int(params.convert(self.model, self.model.field(key), value))

        nodes: dict[str, int | range] = {}
        first = 0
        for name, row in rows.items():
            per_replica = self.columns["fault_scope"].choices[stored(row, "fault_scope")] == "replica"
            node_numbers = nodes[name] = (
                range(first, first + stored(row, "replicas")) if per_replica else first
            )
            first += len(node_numbers) if isinstance(node_numbers, range) else 1
        return nodes

    def placed(self, error: Exception, settings: Mapping[str, Any]) -> Misplaced:
        """Convert an error of the model to a `Misplaced` that points to the setting named in its message."""
        text = str(error.args[0]).removeprefix(f"{self.model.name}: ")
        row_match = ROW.search(text)
        service = f"{self.services(settings)[int(row_match[1])]}." if row_match else ""
        text = text[row_match.end() :] if row_match else text
        if not row_match and text.partition(": ")[0] in self.system.components:
            service = f"{text.partition(': ')[0]}."
        keys = [key for word in re.findall(r"\w+", text) for key in (service + word, word) if key in settings]
        return Misplaced(text, keys[0] if keys else service)


def named_faults(model: Model, services: Mapping[str, JsonObject], shared: Mapping[str, Any]) -> Table:
    """Return the fault plan with service names in place of node numbers.

    The faults then keep their targets if the graph changes.
    """
    victims: list[dict[str, str | int]] = []
    for name, node_numbers in Graph(model, list(services))._nodes(services, shared).items():
        replicas = (
            [{}] if isinstance(node_numbers, int) else [{"replica": k} for k in range(len(node_numbers))]
        )
        victims += [{"service": name} | replica for replica in replicas]
    faults = _faults_of(model, shared["faults"])
    return table([(victims[int(f.pop("node"))] if "node" in f else {}) | f for f in faults])


def _faults_of(model: Model, plan: str | Table) -> list[dict[str, Any]]:
    """The rows of a fault plan, under the names of its columns."""
    parsed = table_of_text(plan) if isinstance(plan, str) else plan
    return rows_of(without_aliases(parsed, model.field("faults").table.columns))


def _target_component_node(fault: dict[str, Any], known: Collection[str]) -> dict[str, Any]:
    """Rewrite a fault on "db.leader", or on a `replica` of a component, as a fault on that `node_name`."""
    service = str(fault.get("service", ""))
    if service.partition(".")[0] not in known or fault.keys() & {"node", "target", "node_name"}:
        return fault
    if "." not in service and "replica" not in fault:
        return fault
    rest = {key: value for key, value in fault.items() if key not in ("service", "replica")}
    return rest | {"node_name": f"{service}.{fault['replica']}" if "replica" in fault else service}


def _expand_service_fault(fault: dict[str, Any], nodes: Mapping[str, int | range]) -> list[dict[str, Any]]:
    """The rows of a fault that names its `service`, and perhaps a `replica`, instead of a node."""
    if "service" not in fault:
        return [fault]
    service = str(fault.pop("service"))
    replica = fault.pop("replica", None)
    if service not in nodes:
        raise Misplaced(unknown("faults: service", service, nodes).args[0], "faults")
    if fault.keys() & {"node", "target", "node_name"}:
        raise Misplaced("faults: give either a service or a node", "faults")
    node_numbers = nodes[service]
    if replica is None:
        return [
            fault | {"node": node}
            for node in ([node_numbers] if isinstance(node_numbers, int) else node_numbers)
        ]
    if isinstance(node_numbers, int):
        raise Misplaced(f'faults: a fault of one replica needs {service}.fault_scope = "replica"', "faults")
    if not str(replica).isdecimal() or int(replica) >= len(node_numbers):
        raise Misplaced(
            f"faults: {service} has the replicas 0 to {len(node_numbers) - 1}, not {replica}", "faults"
        )
    return [fault | {"node": node_numbers[int(replica)]}]
