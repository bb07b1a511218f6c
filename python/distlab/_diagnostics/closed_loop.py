"""The warning `closed_loop`, which suggests an equivalent call of the test bed with an open load.

In a closed loop, each client waits for its reply before it sends again, so a slow system gets less load. With
an open load, requests arrive regardless of replies. A "store" is a storage model with built-in clients, and
the test bed is the model lab.testbed, which can run a store under an open load.

engine/protocol/closed_loop.c detects the condition. The call is written here because the core's messages are
too short to hold a map or a fault plan.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import notices
from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._base.notices import Notice
from distlab._inputs import params, recipe
from distlab._inputs.call import resolve
from distlab._inputs.literal import LENGTH_MAX, literal
from distlab._inputs.model import Model, find

if TYPE_CHECKING:
    from distlab._outputs.rows import Rows

TESTBED = "lab.testbed"
# At most this many points of a sweep get a suggested call, because validating each call takes time.
CALLS_MAX = 16
# Parameters of stores that the test bed has under another name.
TESTBED_NAMES = {
    "client_rate": "arrival_rate",
    "op_timeout": "timeout",
    "command_bytes": "value_size",
}
# Parameters of stores whose names the test bed uses with another meaning.
HOMONYMS = ("clients", "timeout")
# Parameters that are not passed on in `model="store(...)"`. The test bed expresses client_delay as the
# location of the clients, and leader_crash as a fault.
NOT_DESIGN_ARGUMENTS = ("client_delay", "leader_crash")
# Parameters of stores that the suggested call omits. The warning says so if the user has set them.
OMITTED_PARAMETERS = ("client_delay", "cas_fraction", "delete_fraction")


def warn_of_closed_loop(result: Rows, findings: Sequence[Notice]) -> None:
    """Issue one warning for the `closed_loop` notices in `findings`, with the suggested calls appended.

    If the runs have a planted bug or a violated invariant, the user is studying safety rather than load, so
    the warning is only stored in the result.
    """
    with_calls = list(_add_calls(result, findings))
    if _is_about_safety(result):
        notices.record(with_calls)
    else:
        warn(*with_calls)


def _is_about_safety(result: Rows) -> bool:
    """Whether some run has a planted bug, or has violated an invariant."""
    signs = ((result.data.rows, "bug"), (result.data.metrics, "violations"))
    return any(name in (rows.dtype.names or ()) and np.any(rows[name] > 0) for rows, name in signs)


def _add_calls(result: Rows, findings: Sequence[Notice]) -> Iterator[Notice]:
    """Yield the findings, with a suggested call appended for each of the first CALLS_MAX points.

    A finding is split if its points need different calls.
    """
    first_points = sorted(point for finding in findings for point in finding.points or (0,))[:CALLS_MAX]
    rows = result.data.rows.reshape(-1)
    advice = {
        point: _write_advice(result.model, rows[point], result.data.pool, result.data.chosen)
        for point in first_points
    }
    for finding in findings:
        points_by_advice: dict[str, list[int]] = {}
        for point in finding.points or (0,):
            points_by_advice.setdefault(advice.get(point, ""), []).append(point)
        for ending, points in points_by_advice.items():
            sentence = finding.sentence + ending
            yield finding._replace(sentence=sentence, points=tuple(points) if finding.points else ())


def _write_advice(store: Model, row: Array, pool: Sequence[Array], given: Collection[str]) -> str:
    """Return the end of the warning: the suggested call, and how it differs from the original run.

    Return "" if the test bed cannot run the store with these parameters.
    """
    call = write_call(store, row, pool, given)
    if call is None:
        return ""
    changed = params.changed(store, row, pool)
    differences = [f"without {name}" for name in OMITTED_PARAMETERS if changed.get(name)]
    if _has_separate_roles(store, changed):
        differences.append("with a proposer on each acceptor's machine")
    caveat = f", but {' and '.join(differences)}" if differences else ""
    return f"{notices.OPEN_LOAD_ADVICE}{caveat}, use {call}"


def _has_separate_roles(store: Model, changed: Collection[str]) -> bool:
    """Whether the store is Paxos with proposers and acceptors on separate nodes."""
    return "proposers" in store.fields and "nodes" not in changed


def write_call(store: Model, row: Array, pool: Sequence[Array], given: Collection[str] = ()) -> str | None:
    """Return the code that runs a store with the parameters in `row` on the test bed, or None if invalid.

    `given` are the parameters that the user or a preset has set. They stay in the design even at their
    defaults, because the test bed would otherwise choose its own.
    """
    if store.adapter is None or "client_rate" not in store.fields:
        return None
    bed = find(TESTBED)
    try:
        with notices.recording(silent=True):
            arguments = _translate(store, bed, row, pool, given)
            plan = resolve(bed, arguments)
    except (TypeError, ValueError):
        return None
    needed_names = {"model", *params.changed(bed, plan.rows.reshape(-1)[0], plan.pool)}
    assignments = [
        f"{name}={_value_as_code(arguments[name], name)}" for name in bed.fields.names if name in needed_names
    ]
    return f'dl.run("{TESTBED}", {", ".join(assignments)})'


def _value_as_code(value: object, name: str) -> str:
    """Return a value as code. If that is too long to print, return the placeholder `your_<name>`."""
    code = literal(value, f"your_{name}")
    return code if len(code) <= LENGTH_MAX else f"your_{name}"


def _translate(
    store: Model, bed: Model, row: Array, pool: Sequence[Array], given: Collection[str]
) -> dict[str, object]:
    """Translate the parameters of a store into arguments of the test bed.

    Parameters at their defaults are included, because the test bed's defaults differ from the store's.
    """
    changed = params.changed(store, row, pool)
    dropped = {*NOT_DESIGN_ARGUMENTS, *(store.adapter.replaced if store.adapter else ())}
    has_combined_roles = not _has_separate_roles(store, changed)
    proposers = 0 if has_combined_roles else int(row["proposers"])
    arguments: dict[str, object] = {}
    design_arguments = []
    for field in store.fields:
        name = TESTBED_NAMES.get(field.name, field.name)
        if name not in bed.fields or field.name in HOMONYMS:
            if (field.name in changed or field.name in given) and field.name not in dropped:
                design_arguments.append(recipe.assignment(store, field, row, pool))
        elif field.type != "table":
            arguments[name] = params.decode(store, field, row, pool)
        elif field.name in changed:
            arguments[name] = _renumber_nodes(recipe.table_text(field, row, pool), proposers)
    if not has_combined_roles:
        arguments["nodes"] = int(row["acceptors"])
    if arguments.get("fsync") is None:
        arguments.pop("fsync_bytes", None)
        arguments.pop("fsync_spread", None)
    if arguments.get("value_size") == 0:
        arguments["value_size"] = bed.field("value_size").min
    if "leader_crash" in changed:
        crash = f"kind=crash, node=leader, at={literal(changed['leader_crash'])}"
        arguments["faults"] = f"{arguments['faults']}; {crash}" if "faults" in arguments else crash
    arguments["model"] = f"{store.name}({', '.join(design_arguments)})" if design_arguments else store.name
    return arguments


def _renumber_nodes(table: str, proposers: int) -> str:
    """Convert the node numbers in a Paxos table of faults or links to the test bed's machine numbers.

    The store numbers its `proposers` first, and then its acceptors. On the test bed, machine i runs both
    proposer i and acceptor i.
    """

    def renumber(cell: re.Match[str]) -> str:
        column = cell[1]
        number = int(cell[2])
        if column == "members":  # a bit mask of nodes
            return f"members={number >> proposers or number}"
        return f"{column}={number - proposers if number >= proposers else number}"

    if proposers == 0:
        return table
    rows = []
    for row in table.split("; "):
        ends = map(int, re.findall(r"\b(?:from|to)=(\d+)", row))
        # A machine takes the network position of its acceptor, so links from or to a proposer are dropped.
        if all(end >= proposers for end in ends):
            rows.append(re.sub(r"\b(node|peer|members|from|to)=(\d+)", renumber, row))
    if not rows:
        raise ValueError("no link joins two acceptors")
    return "; ".join(dict.fromkeys(rows))
