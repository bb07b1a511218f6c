"""What must hold for any setting. Findings are {kind: sentence}; a kind begins with its class."""

from __future__ import annotations

import math
import re
import warnings
from collections.abc import Iterator
from itertools import pairwise

from draw import Setting

import distlab as dl
from caught_notices import notices_of
from distlab import _core
from distlab._inputs.call import resolve
from exact_rows import exact_rows

Findings = dict[str, str]

STEPS_MAX = 2 * 10**9  # a run that needs more counts as one that never ends; the defaults take up to 10**7
THEORY_STEPS_MAX = 2 * 10**6  # of each repetition: longer runs are not held against their closed forms
QUANTILES = ("p50", "p90", "p95", "p99", "p999", "max")
# Described as shares of something that they can exceed, or as differences of shares.
NOT_BOUNDED = ("rank_error", "budget_spent", "overshoot", "capacity_lost")


def guaranteed(model: dl.Model, setting: Setting) -> list[str]:
    """The invariants that the descriptor guarantees with this setting; none if the model refuses it."""
    try:
        plan = resolve(model, setting, single_for="guaranteed", exact=True)
        return _core.guaranteed(model.name, plan.rows, plan.pool)
    except (ValueError, dl.UnknownNameError):
        return []


def values_of(run: dl.Run) -> dict[str, float]:
    """All columns of a run."""
    return {name: float(run.array[name]) for name in run.model.columns.names}


def out_of_range(model: dl.Model, values: dict[str, float]) -> Iterator[tuple[str, str]]:
    """Columns that contradict their declaration."""
    for column in model.columns:
        metric = model.metrics[column["metric"]]
        name, value, low, high = column["name"], values[column["name"]], metric["min"], metric["max"]
        if metric["type"] in ("choice", "bool") or column["part"] == "se":
            continue
        if re.match("Share of|Probability", metric["doc"]) and metric["name"] not in NOT_BOUNDED:
            low, high = max(low, 0), min(high, 1)
        if math.isnan(value):
            if not metric["may_be_nan"] and metric["type"] != "histogram":  # which may be empty
                yield f"nan {metric['name']}", f"{name} is NaN, which its declaration excludes"
        elif not low - 1e-9 <= value <= high + 1e-9 * abs(high):
            yield f"range {metric['name']}", f"{name} = {value:g} is outside [{low:g}, {high:g}]"


def out_of_order(values: dict[str, float]) -> Iterator[tuple[str, str]]:
    """Histograms whose quantiles do not increase."""
    for stem in (name.removesuffix("_p99") for name in values if name.endswith("_p99")):
        known = [v for q in QUANTILES if not math.isnan(v := values.get(f"{stem}_{q}", math.nan))]
        if any(a > b + 1e-9 * abs(b) for a, b in pairwise(known)):
            yield f"order {stem}", f"the quantiles of {stem} do not increase: {known}"


def violated(model: dl.Model, values: dict[str, float], setting: Setting) -> Iterator[tuple[str, str]]:
    """An invariant, or progress, that the setting guarantees and the run lacks."""
    counted = model.metrics["broken"]["choices"] if "broken" in values else ()
    if values.get("violations", 0) > 0:
        which = counted[int(values["broken"])] if counted else ""
        held = guaranteed(model, setting)
        if which in held if counted else held:
            yield f"violation {which}".strip(), f"violations = {values['violations']:g} without a planted bug"
    # Where progress is an invariant, the model has already told its lack from overload and loss.
    elif values.get("stuck") and "progress" not in counted and "progress" in guaranteed(model, setting):
        yield "progress", "stuck = 1 after all faults have ended"


def far_from_theory(model: dl.Model, setting: Setting, seed: int, reps: int) -> Findings:
    """Columns whose closed form is more than 15 % and more than 6 standard errors from the simulation."""
    try:
        sweep = dl.sweep(
            model,
            reps=reps,
            seed=seed,
            threads=1,
            progress=False,
            budget={"steps": THEORY_STEPS_MAX},
            **setting,
        )
    except dl.BudgetError:
        return {}
    found = {}
    for name in model.theory_columns:
        own = model.column(name).kind in ("maximum", "minimum")  # the closed form is of one run's extreme
        theory, stats = float(sweep.theory(name)), sweep.stats(name, per_run=own)
        mean, se = float(stats["mean"]), float(stats["se"])
        gap = abs(mean - theory)
        unseen = mean == 0 and abs(theory) < 0.2  # a rare event that no run has met
        if (
            math.isfinite(gap)
            and gap > max(0.15 * max(abs(mean), abs(theory)), 1e-9)
            and gap > 6 * se
            and not unseen
        ):
            found[f"theory {name}"] = f"{name}: simulated {mean:.4g} (se {se:.2g}), closed form {theory:.4g}"
    return found


def check_run(model: dl.Model, setting: Setting, seed: int) -> Findings:
    """The findings of a setting that runs. After a warning, its closed forms are not compared."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        run = dl.run(model, seed=seed, budget={"steps": STEPS_MAX}, **setting)
        warned = bool(caught)
        values = values_of(run)
        voided = any(notice.kind == "guarantee" for one in caught for notice in notices_of(one.message))
        found = dict([*out_of_range(model, values), *out_of_order(values), *violated(model, values, setting)])
        if voided:  # a run of a system cannot tell which invariant of its component is broken
            found.pop("violation components_intact", None)
        simulated = not model.exact and setting.get("method") != "exact"
        if simulated and not warned and any(map(math.isfinite, run.theory.values())):
            suspects = far_from_theory(model, setting, seed, 4)
            found |= far_from_theory(model, setting, seed + 1, 24) if suspects else {}
    return found


@exact_rows()
def examine(model: dl.Model, setting: Setting, seed: int) -> Findings:
    """The findings of any setting. `refused` is no fault: a refusal that names a parameter is an answer."""
    try:
        return check_run(model, setting, seed)
    except dl.BrokenInvariantError as error:
        return {"invariant": str(error)}
    except (dl.BudgetError, MemoryError) as error:
        return {"hang" if f"{STEPS_MAX} steps" in str(error) else "budget": str(error)}
    except (ValueError, dl.UnknownNameError) as error:
        words = set(re.findall(r"\w+", str(error).removeprefix(model.name)))
        return {"refused" if words & set(model.fields.names) else "unhelpful": str(error)}
