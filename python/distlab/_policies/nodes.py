"""Describe a node class for a host as a PolicyClass, so that it is stored and sent like a policy."""

from __future__ import annotations

from collections.abc import Mapping

from distlab._base.checks import short
from distlab._base.late import public
from distlab._base.once import once
from distlab._base.reachable_code import Reach
from distlab._policies.reading import NODE, PolicyClass
from distlab._policies.signatures import name_of


def read_class(code: object) -> PolicyClass:
    """Check a class of nodes, and describe it like that of a policy."""
    public("Cluster")._check_class(code)
    if not isinstance(code, type):
        raise TypeError(f"a design must be a class derived from dl.Node, not {short(code)}")
    for name in ("reads_go_to", "writes_go_to"):
        state = getattr(code, name, None)
        if not (state is None or isinstance(state, str)):
            raise TypeError(
                f'{code.__name__}.{name} must be a state that nodes show, such as "leader", or None for the '
                f"nearest node, not {short(state)}"
            )
    return describe_class(code, public("Cluster")._design_adapter.list_columns(code))


def describe_class(code: type, columns: Mapping[str, str | None]) -> PolicyClass:
    """Describe a class whose runs report these columns, each of which has a unit or None."""
    reach = once(Reach, code)
    units = {name: unit for name, unit in columns.items() if unit}
    return PolicyClass(
        name_of(code),
        reach.digest,
        NODE,
        code,
        {},
        tuple(columns),
        units,
        parts=reach.parts,
        shared=reach.shared,
    )
