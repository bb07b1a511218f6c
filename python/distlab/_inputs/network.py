"""Make the tables ``links`` and ``faults`` of models with a network: ``dl.topology`` converts a matrix of
delays to links, and ``dl.fault`` and ``dl.faults`` describe a fault plan.

The C core defines the columns of a fault and their ranges. ``dl.fault`` rejects a fault that is invalid in
every model; the model checks whether the nodes exist.
"""

from __future__ import annotations

import math
import os
import re
from collections.abc import Iterable, Mapping
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, NoReturn, SupportsIndex

import numpy as np

from distlab import _core
from distlab._base.aliases import Duration, Quantity
from distlab._base.checks import integer, naming, one_of, real, short
from distlab._base.descriptors import Field, schema_of
from distlab._inputs import params, site_matrix
from distlab._inputs.distribution import Distribution
from distlab._inputs.mistakes.wrong_arguments import lists_arguments
from distlab._inputs.site_matrix import SiteMatrix, plain_name
from distlab._inputs.sites import PairTable, SiteMap, make_delay
from distlab._inputs.table import Table, table, without_aliases

if TYPE_CHECKING:
    from numpy.typing import ArrayLike
    from pandas import DataFrame

_FAULTS = schema_of(_core.fault_table())
COLUMNS = {column.name: column for column in _FAULTS.columns}
KINDS, TARGETS, KEEPS = (tuple(COLUMNS[name].choices) for name in ("kind", "target", "disk"))
_NOBODY: Any = SimpleNamespace(name="dl.fault", fields={})  # has no parameters that could fill a blank cell
ORDERINGS = ("none", "fifo")
NODES_MAX, MEMBERS_MAX, LINKS_MAX = 1024, 62, 2**20
_EXTRAS = {"loss": None, "duplicate": None, "reorder": None, "corrupt": None, "bandwidth": "byte/s",
           "link_queue": "byte"}  # fmt: skip


def topology(
    matrix: ArrayLike | DataFrame | Mapping[str, Mapping[str, float]] | str | os.PathLike[str],
    /,
    *,
    unit: str = "ms",
    measure: str = "rtt",
    nodes: Iterable[str | SupportsIndex] | None = None,
    clients: Iterable[str | SupportsIndex] | None = None,
    scv: float = 0,
    loss: object = None,
    duplicate: object = None,
    reorder: object = None,
    corrupt: object = None,
    bandwidth: object = None,
    link_queue: object = None,
    ordering: str | None = None,
    label: str | None = None,
) -> Table:
    """Make a table for the parameter ``links`` from a matrix of delays between sites.

    Parameters
    ----------
    matrix : square array, list of lists, dict of dicts, pandas DataFrame, or the path of a CSV or JSON file
        Entry [i, j] is the delay from site i to site j. A DataFrame or CSV file has the names of the sites on
        both axes. Sites without names are called site0, site1, and so on. A blank entry is that of the way
        back, so {"paris": {"tokyo": 220}} is enough. If both are blank, a run needs its parameter ``delay``.
        A 0 is blank too, unless the way back is 0 or blank.
    unit : str
        Unit of the entries that state none.
    measure : "rtt" or "one_way"
        Whether the entries are round-trip times or one-way delays. The one-way delay is half the round-trip
        time.
    nodes : list of str or int, optional
        The site of node 0, 1, and so on, by name or index. By default node i is at site i. The delay between
        two nodes at the same site is the entry on the diagonal. Sites without nodes or clients are left out.
    clients : list of str or int, optional
        The sites at which clients stand in turn; repeat a site to give it more of them. A partition then cuts
        clients off with their site, a fault can name a site, and without ``nodes`` the servers stand at all
        sites in turn. lab.testbed always does this, by default with clients at each site that has a server.
        In other models, clients otherwise have no site.
    scv : float
        Squared coefficient of variation of each delay: 0 for a constant delay, otherwise the delay is
        lognormal with the entry as its mean.
    loss, duplicate, reorder, corrupt, bandwidth, link_queue : number, text with a unit, or matrix, optional
        Value of this column for all links, or for each pair of sites. NaN: the value of the model's own
        parameter.
    ordering : "none" or "fifo", optional
        Whether a link can reorder messages or delivers them in the order in which they were sent.
    label : str, optional
        Name of the table on axes and in legends.

    Returns a Table. Raises TypeError or ValueError if the matrix is not square, if its rows and columns have
    different names and ``nodes`` is not given, or if a delay is negative or infinite.
    """
    one_of("measure", measure, ("rtt", "one_way"))
    scv = real("scv", scv, 0, 1e6)
    with naming("unit"):
        scale = _core.quantity(f"1{unit}", "s") if isinstance(unit, str) else _not_text("unit", unit)
    is_file = isinstance(matrix, (str, os.PathLike)) or hasattr(matrix, "read")
    delays = site_matrix.of_file(matrix, scale) if is_file else site_matrix.of_object("matrix", matrix)
    if nodes is None:
        delays.check_axes()
    places = _places("nodes", nodes, delays)
    client_places = [] if clients is None else _places("clients", clients, delays)
    used = sorted({*places, *client_places})
    entries = delays.select_delays(used, measure == "one_way") * (scale / 2 if measure == "rtt" else scale)
    given = (loss, duplicate, reorder, corrupt, bandwidth, link_queue)  # in the order of _EXTRAS
    extras = {
        name: _by_place(name, value, delays, used)
        for name, value in zip(_EXTRAS, given, strict=True)
        if value is not None
    }
    places = [used.index(site) for site in places]
    sites = SiteMap(
        names=[delays.names[site] if delays.names else str(site) for site in used],
        matrices={"delay": entries, **extras},
        scv=scv,
        ordering=None if ordering is None else one_of("ordering", ordering, ORDERINGS),
        nodes=None if nodes is None else places,
        clients=None if clients is None else [used.index(site) for site in client_places],
    )
    if clients is not None:
        return sites.make_table(label)
    return PairTable(table(_list_pairs(sites, places), label=label), sites)


def _list_pairs(sites: SiteMap, places: list[int]) -> dict[str, list[Any]]:
    """The columns of a table with a row for each ordered pair of the nodes at these sites."""
    columns: dict[str, list[Any]] = {name: [] for name in ("from", "to", *sites.matrices)}
    for i, here in enumerate(places):
        for j, there in enumerate(places):
            cells = [values[here, there] for values in sites.matrices.values()]
            if i == j or all(map(math.isnan, cells)):
                continue
            for name, cell in zip(columns, [i, j, make_delay(cells[0], sites.scv), *cells[1:]], strict=True):
                columns[name].append("" if isinstance(cell, float) and math.isnan(cell) else cell)
    count = len(columns["from"])
    if not count and (blank := sites.find_blank()):
        raise ValueError(f"the matrix has no delay between {blank}")
    if not 1 <= count <= LINKS_MAX:
        raise ValueError(f"the matrix must give the delays of 1 to {LINKS_MAX} links, not {count}")
    if sites.ordering is not None:
        columns["ordering"] = [sites.ordering] * count
    return columns


def _not_text(name: str, value: object) -> NoReturn:
    raise TypeError(f"{name} must be text such as 'ms', not {short(value)}")


def _places(argument: str, nodes: object, matrix: SiteMatrix) -> list[int]:
    """The site of each node or group of clients, as an index."""
    count = len(matrix.entries)
    if nodes is None:
        return list(range(_at_most_nodes(count, argument)))
    if isinstance(nodes, (str, bytes)) or not hasattr(nodes, "__iter__"):
        raise TypeError(f"{argument} must be a list of names or indices of sites, not {short(nodes)}")
    places = []
    for node in nodes:
        if isinstance(node, str):
            places.append(matrix.find(argument, node))
        else:
            places.append(integer(argument, node, 0, count - 1))
    _at_most_nodes(len(places), argument)
    return places


def _at_most_nodes(count: int, argument: str = "nodes") -> int:
    if count > NODES_MAX:
        raise ValueError(f"a topology has at most {NODES_MAX} {argument}, not {count}")
    return count


def _by_place(name: str, value: object, delays: SiteMatrix, used: list[int]) -> np.ndarray:
    """The values of one column for each pair of the used sites, from a number, text with a unit, or a
    matrix."""
    unit = _EXTRAS[name]
    if isinstance(value, str):
        with naming(name):
            value = _core.quantity(value, unit)
    high = 1 if unit is None else 1e15
    if isinstance(value, (int, float, np.integer, np.floating)) and not isinstance(value, bool):
        return np.full((len(used), len(used)), real(name, value, 0, high))
    own, names, count = site_matrix.of_object(name, value), delays.names, len(delays.entries)
    if len(own.entries) != count or (own.names and names and set(own.names) != set(names)):
        raise ValueError(f"{name} must have the same {count} sites as the matrix of delays")
    values = own.select([own.names.index(names[site]) for site in used] if own.names and names else used)
    if np.nanmax(values, initial=0) > high:
        raise ValueError(f"the entries of {name} must be at most {high:g}, not {np.nanmax(values):g}")
    return values


@lists_arguments(target="node", time="at", duration="lasts")  # the names of the columns of a plan
def fault(
    kind: str,
    /,
    *,
    node: int | str | None = None,
    at: float | str | None = None,
    every: float | str | None = None,
    rate: float | str | None = None,
    lasts: Duration | Distribution | None = None,
    peer: int | str | None = None,
    members: object = None,
    amount: float | str | None = None,
    message: int | str | None = None,
    disk: str | None = None,
) -> dict[str, Any]:
    """Describe one fault. Give ``at``, ``every`` or ``rate`` to say when it happens.

    Parameters
    ----------
    kind : str
        crash, pause, slow, partition, isolate, one_way, partial, bridge, majority_ring, flapping, clog,
        slow_link, degrade, gray, clock_jump, clock_drift, disk_full, disk_error, disk_slow or disk_rot.
        repair ends the faults that the node has at that time. load multiplies the arrival rate by ``amount``;
        it takes no node, and needs ``at`` and a constant ``lasts``, or none.
    node : int, name, "random", "each", "leader" or "follower", optional
        The affected node: a certain node, one chosen at random for each fault, every node with its own
        independent faults, the current leader, or a random one of those that are up and do not lead when the
        fault begins. A name is that of a service, region or site, such as "db"; where it has several nodes,
        it means all of them, and "db.2" the third. Here and below, "n2" means node 2, as in a Cluster.
    at : float or text such as "30s", optional
        Time at which the fault begins, or the first one if it repeats.
    every : float or text such as "10min", optional
        Mean time from the end of one fault to the start of the next; the gaps are exponentially distributed.
    rate : float or text such as "0.1/s", optional
        1 / ``every``. Each fault costs computing time: at the highest rate, 1e6/s, one simulated second takes
        many real seconds. The argument ``budget`` of a run limits it.
    lasts : float, text or Distribution, optional
        Duration of the fault. None: until the run ends.
    peer : int, name, "leader" or "follower", optional
        The other end of the link (one_way, partial, clog, slow_link, degrade, gray). None: all other nodes.
    members : list of int or str, optional
        The nodes of one group (partition, bridge), written like ``peer``. Each "follower" is another node.
    amount : float, optional
        Strength of the fault: a factor (slow, slow_link, disk_slow, load), a probability (degrade, gray),
        seconds (flapping, clock_jump), ppm (clock_drift) or a number of sectors (disk_rot).
    message : int, optional
        The only kind of message that a gray node loses. None: all kinds.
    disk : "kept", "lost", "torn" or "cached", optional
        The contents of the disk after a crash: all synced data, nothing, all synced data and a random part of
        the rest, or everything that was written.

    Returns a dict, a value for the parameter ``faults`` or a row for ``dl.faults``.
    Raises TypeError or ValueError if an argument is missing or out of range.
    """
    row = {"kind": one_of("kind", kind, KINDS), **_when(kind, at, every, rate)}
    row |= _where(node, peer, members)
    if lasts is not None:
        with naming("lasts"):
            params.read_cell(_NOBODY, COLUMNS["duration"] | {"name": "lasts"}, lasts)
        row["duration"] = lasts
    if amount is not None:
        row["amount"] = _number("amount", "amount", amount)
    if message is not None:
        row["message"] = _number("message", "message", message)
    if disk is not None:
        row["disk"] = one_of("disk", disk, KEEPS)
    _check(row)
    return row


def _where(node: int | str | None, peer: int | str | None, members: object) -> dict[str, Any]:
    """The cells of a fault that say which nodes it affects."""
    row: dict[str, Any] = {}
    if isinstance(node, str) and node in TARGETS[1:]:
        row["target"] = node
    elif node is not None:
        row |= _node("node", node)
    if peer is not None:
        row |= _node("peer", peer)
    if members is not None:
        row |= _side(members)
    return row


def _by_id(node: object) -> Any:
    """The number of a node of a Cluster for its id, such as "n0"; anything else as it is."""
    return int(node[1:]) if isinstance(node, str) and re.fullmatch(r"n[0-9]{1,4}", node) else node


def _node(argument: str, node: object) -> dict[str, Any]:
    """The cell for a node or a peer: its number, or its name."""
    if isinstance(node := _by_id(node), str):
        return {f"{argument}_name": _name(argument, node)}
    return {argument: _number(argument, argument, node)}


def _name(argument: str, name: str) -> str:
    if "(" in name:  # a cloud's name for a region, such as "US East (Ohio)"
        name = plain_name(name)
    if not re.fullmatch(r"[^,;|=()\0\r\n\t]+", name) or re.fullmatch(r"[-+.0-9 ]+|none", name):
        raise ValueError(f"{argument} must be the number or the name of a node, not {short(name)}")
    return name.strip()


def _when(kind: str, at: Duration | None, every: Duration | None, rate: Quantity | None) -> dict[str, float]:
    """The columns time and rate."""
    row = {}
    if at is None and every is None and rate is None:
        raise ValueError(f"{kind}: give at (a time), every (the mean time between faults) or rate")
    if every is not None and rate is not None:
        raise ValueError(f"{kind}: give either every or rate, not both")
    if at is not None:
        row["time"] = _number("at", "time", at)
    if every is not None:
        limits = COLUMNS["rate"]
        row["rate"] = 1 / _quantity("every", every, "s", 1 / limits.max, 1 / limits.min)
    if rate is not None:
        row["rate"] = _number("rate", "rate", rate)
    return row


def _number(name: str, column: str, value: object) -> float:
    """Check a cell of a fault against the range of its column; name is that of the argument."""
    about = COLUMNS[column]
    if about.type == "int":
        return integer(name, value, int(about.min), int(about.max))
    return _quantity(name, value, about.unit, about.min, about.max)


def _quantity(name: str, value: object, unit: str | None, low: float, high: float) -> float:
    if isinstance(value, str) and unit is not None:
        with naming(name):
            value = _core.quantity(value, unit)
    return real(name, value, low, high)


def _check(row: dict[str, Any]) -> None:
    """Let the C core reject a fault that is invalid in every model."""
    pool = params.Pool()
    cells = params.table_rows(_NOBODY, Field(name="fault", table=_FAULTS), table([row]), pool)
    _core.fault_check(cells, {"duration": "lasts"}, pool.arrays)


def _side(members: object) -> dict[str, Any]:
    """The cell for the nodes of a group: the bits of a number, or text if some have names."""
    if isinstance(members, (str, bytes)) or not hasattr(members, "__iter__"):
        raise TypeError(f"members must be a list of nodes, not {short(members)}")
    nodes = [
        _name("members", node) if isinstance(node, str) else integer("members", node, 0, MEMBERS_MAX - 1)
        for node in map(_by_id, members)
    ]
    if not nodes:
        raise ValueError("members must name at least one node")
    if any(isinstance(node, str) for node in nodes):
        return {"member_names": "|".join(map(str, nodes))}
    return {"members": sum({1 << int(node) for node in nodes})}


def faults(*rows: Mapping[str, object] | Table, label: str | None = None) -> Table:
    """Combine faults, or whole fault plans, to one fault plan.

    Parameters
    ----------
    *rows : dict from ``dl.fault``, or Table from ``dl.faults``
    label : str, optional
        Name of the plan on axes and in legends.

    Returns
    -------
    Table
        A value for the parameter ``faults``.
    """
    out = []
    for row in rows:
        if isinstance(row, Table):
            names = list(row.columns)
            out += [dict(zip(names, cells, strict=True)) for cells in zip(*row.columns.values(), strict=True)]
        elif isinstance(row, dict):
            out.append(row)
        else:
            raise TypeError(f"dl.faults takes rows from dl.fault(...), not {short(row)}")
    if not out:
        raise ValueError("a fault plan needs at least one fault; use None for no faults")
    made = without_aliases(table(out, label=label), _FAULTS.columns)
    for name in made.columns:
        one_of("a column of a fault", name, tuple(COLUMNS))
    return made
