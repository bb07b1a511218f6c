"""Gives a pickled study the defaults of its release, wherever it holds a call instead of rows of parameters.

The classes are known by their names here, because they belong to higher layers.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from distlab._inputs.model import Model
from distlab._stored import client_rate, releases
from distlab._stored.evidence import restore_designs
from distlab._stored.keywords import (
    list_inherited,
    list_off_switches,
    restore_inner_models,
    restore_mechanisms,
)
from distlab._stored.releases import ALONE


def upgrade_study(study: Any, release: str | None) -> None:
    """Change a study that was just unpickled in place. `release` is None if the pickle does not name it."""
    release = release or releases.UNSTAMPED
    kind = type(study).__name__
    model = vars(study).get("model")
    if client_rate.means_pace(model if isinstance(model, Model) else None, release):
        client_rate.rename(study)
    if kind == "ModelSwarm":
        call = study._request
        inherited = list_inherited(call.model, call.parameters, release)
        vars(call)["inherited"] = inherited | vars(call).get("inherited", {})
    elif kind in _RESTORERS and releases.list_changes(release):
        _RESTORERS[kind](study, release)


def _restore_fit(fit: Any, release: str) -> None:
    space = fit._predictor.space
    conditions = {name: values.tolist() for name, values in fit.observations.conditions.items()}
    rows = [dict(zip(conditions, row, strict=True)) for row in zip(*conditions.values(), strict=True)]
    calls = [space.keywords(point) | row for point in fit._choices for row in rows or [{}]]
    inherited = _list_inherited(fit.model, calls, release)
    space.of_preset = {*getattr(space, "of_preset", ()), *inherited}  # no warning if they have no effect
    for keywords in (space.fixed, fit.settings):
        keywords.update(inherited | keywords | restore_inner_models(fit.model, keywords, release))
    for keywords in calls:
        space.fixed.update(list_off_switches(fit.model, inherited | keywords))
    restore_mechanisms(fit.model, fit.settings, rows)


def _list_inherited(model: Model, calls: Iterable[Mapping[str, Any]], release: str) -> dict[str, str]:
    """Return the old defaults that apply to any of these calls."""
    inherited: dict[str, str] = {}
    for keywords in calls:
        inherited |= list_inherited(model, keywords, release, ALONE)
    return inherited


def _restore_optimum(optimum: Any, release: str) -> None:
    checks = [optimum.answer, optimum.nearest, *optimum.attempts, *optimum.neighbours.values()]
    _restore_checks(optimum.model, checks, release)


def _restore_front(front: Any, release: str) -> None:
    ties = [check for tie in front.ties for check in tie]
    _restore_checks(front.model, [*front.points, *ties, front.nearest], release)


def _restore_checks(model: Model, checks: Iterable[Any], release: str) -> None:
    for check in filter(None, checks):
        check.settings.update(restore_inner_models(model, check.settings, release))
        check.settings.update(list_inherited(model, check.settings, release, ALONE))
        restore_mechanisms(model, check.settings)


def _restore_gate(gate: Any, release: str) -> None:
    records = [
        result._asdict() | {"evidence": [evidence._asdict() for evidence in result.evidence]}
        for result in gate.results
    ]
    gate.designs = restore_designs(gate.designs, records, release)
    for k, result in enumerate(gate.results):
        system = gate.designs[result.design][result.part]
        evidence = tuple(evidence._replace(system=system) for evidence in result.evidence)
        gate.results[k] = result._replace(evidence=evidence)


_RESTORERS: dict[str, Callable[[Any, str], None]] = {
    "Fit": _restore_fit,
    "Optimum": _restore_optimum,
    "ParetoFront": _restore_front,
    "ReadinessGate": _restore_gate,
}
