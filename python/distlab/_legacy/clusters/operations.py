"""Replay and join released sweeps of clusters."""

from __future__ import annotations

import functools
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, cast

import numpy as np

from distlab._base import notices
from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._base.digest import agree
from distlab._inputs.call import find_with, resolve
from distlab._legacy import node_digests
from distlab._legacy.clusters import digests
from distlab._legacy.clusters.matching import Match, Today, find_clusters, list_keywords
from distlab._legacy.clusters.model import FormerModel, Values, Written
from distlab._legacy.clusters.translation import NEEDS_CODE, OTHER_KEYWORDS, Translation
from distlab._nodes.cluster import Cluster
from distlab._outputs.results import Sweep

if TYPE_CHECKING:
    from distlab._nodes.run import ClusterRun


def replay_row(
    model: FormerModel,
    sweep: Sweep,
    cluster: Cluster,
    point: int,
    rep: int,
    options: Mapping[str, Any],
    pickled: Values | None,
) -> ClusterRun:
    """Repeat a row with today's model of the cluster at its point.

    `pickled` has the values behind the labels if the cluster comes from the sweep's own pickle. That code is
    not searched for edits: its digests differ merely because its source file is gone.
    """
    row = sweep.data.rows[point]
    match = Match(model, Today(cluster))
    for name, values in (pickled or {}).items():
        match.values.setdefault(name, {}).update(values)
    keywords = list_keywords(cluster)
    for name, labels in match.written["labels"].items():
        if len(labels) == 1 and name in keywords:  # a repair may have replaced the value
            match.values[name].setdefault(next(iter(labels)), keywords[name])
    with notices.recording(silent=True):
        today, settings = find_with(match.rebuild_cluster(row, sweep.data.pool), {})
        plan = resolve(today, settings)
    fingerprints = sweep.data.fingerprints
    if pickled is None and (edited := match.list_edited(row, sweep.data.pool)):
        names = _list_edited_code(model.written, [*keywords.values()]) or edited
        shown = ", ".join(names[:4])
        sentence = f"replay: {shown} changed since the sweep, so the run can differ from its row"
        warn(notices.about_own_code(", ".join(names), sentence))
        fingerprints = np.zeros_like(fingerprints)  # a difference needs no second warning
    rows = np.repeat(plan.rows.reshape(1), sweep.points)
    at_point = sweep._like(model=plan.model, rows=rows, pool=plan.pool, fingerprints=fingerprints)
    run: ClusterRun = at_point.replay(point, rep, **options)
    return run


def _list_edited_code(written: Written, values: object) -> list[str]:
    code = digests.list_code(values) if "label_code" in written else node_digests.parts(values)
    return [name for name, digest in written["code"].items() if code.get(name, digest) != digest]


def align_parts(model: FormerModel, parts: Sequence[Sweep]) -> tuple[Sweep, ...]:
    """Return the parts with one model. Those of today are described as 0.4.0 would have stored them."""
    if isinstance(parts[0].model, FormerModel) and all(part.model is parts[0].model for part in parts):
        return tuple(parts)
    if any(
        part.model.name != model.name or part.model.metrics_dtype != model.metrics_dtype for part in parts
    ):
        raise ValueError(OTHER_KEYWORDS)
    released = next(part for part in parts if part.model is model)
    today = None
    aligned = []
    for part in parts:
        if isinstance(part.model, FormerModel):
            aligned.append(part)
        elif part.model.can_run():
            if edits := part.model.list_edits():
                raise ValueError(f"join: {', '.join(edits[:4])} changed since the sweep of a part")
            today = find_clusters(part.model, part.data.rows, part.data.pool)
            aligned.append(Translation(released).of_clusters(part, today))
        else:
            aligned.append(Translation(released).of_file(part))
    models = [cast(FormerModel, part.model) for part in aligned]
    entries = [former.written if today is None else Match(former, today).written for former in models]
    joined = FormerModel(functools.reduce(join_entries, entries))
    return tuple(part._like(model=joined, rows=_reorder(part.data.rows, joined)) for part in aligned)


def _reorder(rows: Array, model: FormerModel) -> Array:
    """Return the rows with their fields in the order of another model."""
    ordered = np.zeros(rows.shape, model.params_dtype)
    for name in model.fields.names:
        ordered[name] = rows[name]
    return ordered


def join_entries(first: Written, second: Written) -> Written:
    """Return the entry for the points of two sweeps. Raise ValueError if their code or values differ."""
    if first["own"] != second["own"]:
        raise ValueError(OTHER_KEYWORDS)
    if ("label_code" in first) != ("label_code" in second):
        raise ValueError(NEEDS_CODE.format("0.3.0"))
    other_digests = _list_digests(second)
    for name, digest in _list_digests(first).items():
        if not agree(digest, other_digests.get(name, digest)):
            raise ValueError(f"join: the parts differ in {name}")
    joined: Written = {
        "own": first["own"],
        "given": list(dict.fromkeys(first["given"] + second["given"])),
        "labels": {name: labels | second["labels"][name] for name, labels in first["labels"].items()},
        "code": first["code"] | second["code"],
    }
    if "label_code" in first:
        other_code = second["label_code"]
        joined["label_code"] = {name: code | other_code[name] for name, code in first["label_code"].items()}
        joined["node"] = first["node"] or second["node"]
    return joined


def _list_digests(written: Written) -> dict[str, str]:
    """Return the digests of the code and of labelled values, keyed by a text for error messages."""
    by_text = {f"the digest of {name}": digest for name, digest in written["code"].items()}
    for name, code in written.get("label_code", {}).items():
        by_text |= {f"the code of {name}={label}": digest for label, digest in code.items()}
    if node := written.get("node"):
        by_text["the digest of nodes"] = node[1]
    for name, labels in written["labels"].items():
        by_text |= {f"the value of {name}={label}": digest for label, (digest, _) in labels.items()}
    return by_text
