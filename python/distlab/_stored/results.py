"""Bring the files and pickles of results that another release wrote to today's format.

`_outputs/save.py` describes that format. The earlier ones differ from it as follows:

- Format 1 (first 0.1.0) has no squeezed buckets, which needs no conversion. It also lacks `names` and
  `changed`, so the choices of that release must keep their numbers.
- Format 2 (before the second 0.1.0) has the mistake that the module `format2` repairs.
- Up to 0.3.0, a result has some sentences under `warned` instead of `warnings`, and no `budget`. A pickle has
  an attribute for each field of `ResultData`.
- Up to 0.4.0, the sweep of a cluster has the key `written` instead of `own`; see the module `clusters`.
- Up to 0.5.0, a file does not say which version wrote it, and neither does a pickled study or scene.
  A result lacks `chosen` and `preset`, so only the values that differ from the defaults count as chosen.
  Its `client_rate` is today's `client_pace`; see the module `client_rate`. Its verdicts are codes with 0
  for yes; see the module `verdicts`. Its classes of nodes have a model of their own; see `node_designs`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import Any

import numpy as np

from distlab._base.aliases import Array, JsonObject
from distlab._base.notices import Notice
from distlab._inputs.model import Model
from distlab._stored import client_rate, clusters, format2, node_designs, releases, verdicts

FIRST_RELEASE = "0.1.0"  # its pickles have no version

# The keys of a header, and the attributes of a pickle and of its data, in which parameters are named.
_NAMING_PARAMETERS = {"dims", "coords", "about", "aux", "varied", "picked", "changed", "chosen"}

# The attributes of a pickle, and the fields of ResultData that they have become.
_FIELDS = {
    **{name: name for name in ("model", "seed", "mutant", "origin", "tables")},
    **{f"_{name}": name for name in ("rows", "pool", "keys", "metrics", "buckets", "fingerprints")},
    **{f"_{name}": name for name in ("cells", "counts", "unsettled")},
    "_flat_series": "series",
    "_failed": "failures",
}


def upgrade_file(header: JsonObject, arrays: dict[str, Array]) -> None:
    """Change the header and the arrays of a saved result in place."""
    header["version"] = header.get("version") or header["provenance"]["distlab"]
    if header["format"] == format2.FORMAT:
        format2.repair(header["model"], arrays)
    if "written" in header:
        header.pop("own", None)
        header["model"] = model = clusters.LabelledCluster(header["written"])
        pool = [arrays[f"pool_{k}"] for k in range(header["pool"])]
        arrays["rows"] = model.rename_columns(arrays["rows"], pool, header["varied"])
    header.setdefault("chosen", ())
    header.setdefault("preset", None)
    if "warnings" not in header:
        header["warnings"] = _make_notices(header.get("warned", ()))
        header["lacks_model_warnings"] = True


def rename_in_header(header: JsonObject, model: Model) -> None:
    """Give the parameters that an upgraded header names today's names, in place."""
    if client_rate.means_pace(model, header["version"]):
        header |= client_rate.rename({key: header[key] for key in header.keys() & _NAMING_PARAMETERS})


def add_version(state: dict[str, Any]) -> None:
    """Give the state of a pickled result or comparison the key `stored` if it lacks it."""
    state.setdefault("stored", {"version": FIRST_RELEASE})


def upgrade_pickle(state: dict[str, Any]) -> None:
    """Change the state of a pickled run, sweep or enumeration in place."""
    add_version(state)
    state["data"] = fields = dict(state["data"]) if "data" in state else _take_fields(state)
    if isinstance(model := fields["model"], clusters.LabelledCluster):
        fields["rows"] = model.rename_columns(fields["rows"], fields["pool"], state["varied"])
    if "components" in state.get("_repeated", ()):  # the table for which a run was repeated
        rows, cells = state["_repeated"]["components"]
        state["_repeated"] = state["_repeated"] | {"components": (verdicts.upgrade_components(rows), cells)}
    if "warnings" not in fields:
        fields["warnings"] = _make_notices(state.pop("_warned", ()))
        state["lacks_model_warnings"] = True
    if client_rate.means_pace(model, state["stored"]["version"]):
        for part in (state, state["stored"], fields):
            naming = {key: part[key] for key in part if key.lstrip("_") in _NAMING_PARAMETERS}
            part |= client_rate.rename(naming)


def rename_parameters(
    model: Model, rows: Array, pool: Sequence[Array], release: str | None
) -> tuple[Array, Sequence[Array]]:
    """Return stored parameters and their pool with today's names."""
    return client_rate.rename_rows(rows, pool) if client_rate.means_pace(model, release) else (rows, pool)


def restore_defaults(
    model: Model, rows: Array, pool: list[Array], release: str | None, lacking: Collection[str]
) -> tuple[Array, list[Array]]:
    """Return parameters that mean today what they meant to the release that wrote them.

    `rows` and `pool` have today's layout. `release` is None for a pickled study or scene without a version.
    `lacking` names the parameters and the columns ("faults.disk") that were not stored. So far they have
    today's defaults.
    """
    release = release or releases.UNSTAMPED
    if not releases.list_changes(release) and not node_designs.is_in_pool(pool):
        return rows, pool
    from distlab._stored.old_rows import restore_rows  # a file whose defaults all hold does not need it

    return restore_rows(model, rows, pool, release, lacking)


def _make_notices(sentences: Iterable[str]) -> tuple[Notice, ...]:
    return tuple(Notice("other", str(sentence)) for sentence in sentences)


def _take_fields(state: dict[str, Any]) -> dict[str, Any]:
    """Remove the ResultData fields from an old pickle's `state`, and return them by their new names."""
    fields = {field: state.pop(attribute) for attribute, field in _FIELDS.items() if attribute in state}
    if "_row" in state:
        if "metrics" in fields:  # a run
            fingerprints = state.get("fingerprint") or 0
        else:  # an enumeration
            fields["metrics"] = fields["rows"]
            fingerprints = state["fingerprints"]
        fields["metrics"] = np.reshape(fields["metrics"], (1, -1))
        fields["fingerprints"] = np.array(fingerprints, np.uint64).reshape(1, -1)
        fields["rows"] = np.reshape(state.pop("_row"), 1)
        fields["keys"] = np.full(fields["metrics"].shape, state.pop("_key"), np.uint64)
    else:
        state["varied"] = state.pop("_varied")
    return fields
