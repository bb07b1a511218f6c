"""Turn the arguments of a cluster, as a sweep or study gives them, into the parameters of its model.

Most arguments are one parameter. A list of nodes becomes two, their number and their classes, and a network
becomes the parameters that it sets. Lists of nodes, invariants or requests are single values, not axes.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base.checks import short, unknown
from distlab._base.node_classes import CLIENT_TIMEOUT, TIMEOUT
from distlab._inputs import params
from distlab._inputs.design import Axis
from distlab._inputs.model import hosted
from distlab._inputs.network import faults as fault_plan
from distlab._inputs.table import Table, is_fault
from distlab._inputs.user_code import own_tables
from distlab._inputs.user_code.own_definition import WHOLE_MAX, Parameter
from distlab._inputs.user_code.own_labels import counted_names, is_code, make_label
from distlab._inputs.user_code.own_parameters import describe_parameter, is_integer
from distlab._nodes import mistakes

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster

# The parameter with the one class or program if all nodes are alike, and otherwise with their list.
# It stands among the user's own parameters, so its name is one that users would not choose.
CLASSES = "classes_of_nodes"
COMPOUND = ("nodes", "network", "faults")  # arguments whose values a row cannot hold as they are given
SCALES = ("log", "linear")  # words that may follow the range of a study's factor

Point = dict[str, Any]


def check_nodes(nodes: object) -> tuple[Any, ...]:
    if not isinstance(nodes, (list, tuple)) or not nodes:
        name = nodes.__name__ if isinstance(nodes, type) else "MyNode"
        raise TypeError(f"nodes must be a list such as [{name}] * 3, not {short(nodes)}")
    for node in {id(node): node for node in nodes}.values():
        mistakes.check_class(node)
    return tuple(nodes)


def parse_network(network: object) -> dict[str, Any]:
    if network is None or isinstance(network, Table):
        return {} if network is None else {"links": network}
    if not isinstance(network, Mapping):
        raise TypeError(
            f'network must be a dict such as {{"delay": "5ms"}} or dl.topology(...), not {short(network)}'
        )
    known = [field.name for field in hosted().fields if field.group == "Network"]
    for name in network:
        if name not in known:
            raise unknown("network: parameter", name, known)
    return dict(network)


def is_axis(name: str, value: object) -> bool:
    """Whether a keyword's value is an axis. Where one value can be a list, its items decide."""
    if not params.is_axis(value) or isinstance(value, type) or is_fault(value):
        return False
    if name == "never_fail" and isinstance(value, (list, tuple, set)) and all(map(_is_node_id, value)):
        return False
    if name in ("settled", "sometimes") and isinstance(value, (list, tuple)) and all(map(callable, value)):
        return False
    if name not in ("nodes", "invariants", "workload") or not isinstance(value, (list, tuple)):
        return True
    if name == "workload":
        return all(item is None or isinstance(item, str) for item in value)
    return bool(value) and all(isinstance(item, (list, tuple, int, np.integer)) for item in value)


def _is_node_id(value: object) -> bool:
    return isinstance(value, str) and value.startswith("n") and value[1:].isdigit()


def list_items(values: Any) -> list[Any]:
    """The values of an axis, without their labels."""
    if isinstance(values, dict):
        return list(values.values())
    return list(values.tolist() if hasattr(values, "tolist") else values)


def evaluate(keyword: str | None, axis: Axis) -> list[Any]:
    """What an axis sets at each of its points. Anything but a dict is left for the engine to refuse."""
    if axis.fn is None:
        return [{keyword or axis.name: value} for value in list_items(axis.values)]
    results = map(axis.fn, axis.values.values() if isinstance(axis.values, dict) else axis.values)
    return [
        {keyword: result} if keyword and (is_fault(result) or not isinstance(result, dict)) else result
        for result in results
    ]


def axis_of_points(axis: Axis, points: Sequence[object]) -> Axis:
    """An axis with the coordinates of this one that sets these points."""
    labels = list(axis.values)
    if axis.fn is None and not isinstance(axis.values, dict):
        labels = label_values(list_items(axis.values))
    return Axis(
        axis.name, dict(zip(labels, points, strict=True)), _unchanged, axis.unit, axis.display, axis.doc
    )


def _unchanged(point: object) -> object:
    return point


def label_values(values: Sequence[object]) -> list[object]:
    """The coordinates of the values of an axis. Equal texts get a number."""
    if all(is_integer(value) and _is_number(value) for value in values):
        return list(values)
    labels: list[object] = []
    for value in values:
        label = text = _name_value(value)
        number = 1
        while label in labels:
            number += 1
            label = f"{text} #{number}"
        labels.append(label)
    return labels


def _name_value(value: object) -> str:
    if value is None:
        return "off"
    if isinstance(value, Table):
        return value.label or f"table of {len(value)} row{'' if len(value) == 1 else 's'}"
    if isinstance(value, (list, tuple)) and all(map(is_code, value)):
        return counted_names(value) or "no"
    if isinstance(value, str) and value in ("none", "None"):  # as a coordinate, these words would mean None
        return repr(value)
    return make_label(list(value) if type(value) is tuple else value)


def find_classes(nodes: Sequence[object]) -> object:
    """The value of the parameter CLASSES for these nodes."""
    return nodes[0] if len(set(map(id, nodes))) == 1 else list(nodes)


def list_nodes(classes: object, count: int) -> list[Any]:
    """The nodes for the values of the parameters CLASSES and `nodes`."""
    if not isinstance(classes, list):
        return [classes] * count
    if len(classes) != count:
        raise TypeError(
            "nodes can be a number only if all nodes of the cluster are alike; give lists of nodes"
        )
    return classes


class Splitter:
    """Replaces the compound arguments of points by parameters, so that all points set the same ones."""

    def __init__(self, cluster: Cluster, values: Mapping[str, Sequence[object]]) -> None:
        """`values` has all values that the call gives to each argument."""
        self._cluster = cluster
        # The tables as they were given, from which their labels are made.
        self.tables = {name: values.get(name, ()) for name in ("faults", "links", "network")}
        self.has_classes = any(isinstance(nodes, (list, tuple)) for nodes in values.get("nodes", ()))
        networks = map(parse_network, values.get("network", ()))
        self.network_names = list(dict.fromkeys(name for network in networks for name in network))

    def label_tables(self) -> own_tables.TableLabels:
        """The labels of the fault plans and links of the call, and of those of the cluster."""
        labels: own_tables.TableLabels = {}
        for keyword, values in self.tables.items():
            for value in (*values, self._cluster.settings.get(keyword)):
                name = "links" if keyword == "network" else keyword
                table = parse_network(value).get(name) if keyword == "network" else value
                if table is not None:
                    rows = self.split({name: table})[name]
                    own_tables.add_label(labels, name, rows, _name_value(table))
        return labels

    def changes(self, name: str) -> bool:
        """Whether the values of this argument need splitting."""
        return self.has_classes if name == "nodes" else name in COMPOUND

    def split(self, point: Mapping[str, Any]) -> Point:
        """The parameters that a point sets."""
        parameters: Point = {}
        for name, value in point.items():
            if name == "nodes" and self.has_classes:
                nodes = check_nodes(value) if not is_integer(value) else self._cluster.nodes
                parameters["nodes"] = value if is_integer(value) else len(nodes)
                parameters[CLASSES] = find_classes(nodes)
            elif name == "network":
                usual = self._cluster.values()
                parameters |= {part: usual[part] for part in self.network_names}
                parameters |= parse_network(value)
            elif name == "faults" and isinstance(value, (dict, list, tuple)):
                faults = [value] if isinstance(value, dict) else value
                parameters[name] = fault_plan(*faults) if value else None
            else:
                parameters[name] = value
        return parameters


def list_varied_values(domain: object, usual: object) -> list[Any]:
    """The values that decide the type of a parameter which a design or a study varies.

    `usual` is its value in the cluster. A range of whole numbers means integers only if that is one, too.
    An array has one type for all columns of a design, so a column of whole numbers means integers.
    """
    if isinstance(domain, Axis):
        domain = () if domain.fn else domain.values
    if isinstance(domain, np.ndarray) and domain.dtype.kind == "f" and (domain % 1 == 0).all():
        domain = domain.astype(np.int64) if all(map(_is_number, domain.tolist())) else domain
    values = list_items(domain) if params.is_axis(domain) else []
    if not isinstance(domain, tuple):
        return values or [usual]
    values = [value for value in values if not (isinstance(value, str) and value in SCALES)]
    return [*values, usual] if not values or (_is_number(usual) and all(map(_is_number, values))) else values


def _is_number(value: object) -> bool:
    """Whether a value is a number that a numeric field holds exactly."""
    if isinstance(value, (float, np.floating)) or is_integer(value):
        return bool(abs(float(value)) < WHOLE_MAX)
    return False


def describe_own(name: str, values: Iterable[object]) -> Parameter:
    """The field of one of the cluster's own parameters, which the nodes get exactly as it was given.

    So "50ms" stays a text. The default is no usable value: a cluster's parameters have no defaults, every
    call sets them all, and results list them all.
    """
    values = list(values)
    if values and all(isinstance(value, (bool, np.bool_)) for value in values):
        return Parameter(name=name, type="bool", default=False)
    if not values or not all(map(_is_number, values)):
        return Parameter(name=name, type="phrase", text=make_label(None))
    sliders = describe_parameter(name, values[-1], values)
    return Parameter(
        name=name,
        type="int" if all(map(is_integer, values)) else "double",
        default=-float(WHOLE_MAX),
        low=sliders["low"],
        high=sliders["high"],
    )


def resolve_timeout(keywords: dict[str, Any], is_own: Callable[[str], bool]) -> None:
    """Rename the keyword `timeout` to that of the clients, unless the nodes keep the word for themselves."""
    if TIMEOUT in keywords and not is_own(TIMEOUT):
        if CLIENT_TIMEOUT in keywords:
            raise ValueError(f"give either {TIMEOUT} or {CLIENT_TIMEOUT}, not both")
        keywords[CLIENT_TIMEOUT] = keywords.pop(TIMEOUT)
