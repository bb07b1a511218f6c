"""Resolve a call: turn its arguments into its model, its rows and the settings that the user chose.

Runs, sweeps, studies and commands take this step once, and pass its `Plan` on:

1. The first argument gives the model: a name, a preset, or a function or cluster (the package `user_code`).
2. The settings name its parts: components, designs and policies (the package `parts`).
3. The module `design` writes the settings into rows.
4. The core gets the rows with the chosen parameters, switches on the mechanisms that these need, and
   derives the lengths that were not chosen.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, cast

import numpy as np

from distlab._base.checks import short
from distlab._base.descriptors import Field
from distlab._inputs import axis_values, dotted, lengths, mechanisms, of_preset
from distlab._inputs import design as _design
from distlab._inputs import params as _params
from distlab._inputs.design import Axis, Plan
from distlab._inputs.model import Model, find
from distlab._inputs.table import fault_as_plan, plan_hint

if TYPE_CHECKING:
    from distlab._core import Token
    from distlab._inputs.user_code.own import OwnModel

# What else a list may have been meant as, by the type of the parameter.
_OTHER_USES = {
    "distribution": ", or dl.empirical(...) for samples",
    "table": ", or dl.table(...) for a table",
}


class FirstRows(NamedTuple):
    """How a call runs its rows. A function is called for the first of them, which shows its columns."""

    seed: int = 1
    reps: int = 1
    crn: bool = True
    mask: bool = False  # whether the call goes on after a row has failed
    token: Token | None = None
    is_default: bool = False  # whether the call has not asked for its repetitions


def resolve(
    model: Any,
    params: Mapping[str, Any],
    axes: Iterable[Any] = (),
    design: object = None,
    *,
    check: bool = True,
    single_for: str = "",
    exact: bool = False,
    first_rows: FirstRows | None = None,
) -> Plan:
    """Return the plan of a call with the arguments of ``dl.sweep``.

    With `check`, the core checks every row. `single_for` is the name of a call that takes one value for each
    parameter, such as "dl.run". With `exact`, the settings repeat earlier runs, and switch nothing on.
    """
    first_argument = model
    axes = list(axes)
    varied = _design.list_varied(axes, design) if is_code(model) else {}
    is_single = bool(single_for)
    model, given = _read_first_argument(model, dict(params), varied, has_plan=True, is_single=is_single)
    if axes or design is not None:
        axes, design = model.prepare_axes(axes, design)
    settings = _design.Settings(model, given, axes, design)
    presets = [origin for group in settings.groups for origin in of_preset.found_in(model.name, group)]

    model, presets_of_parts, brought = find_parts(model, settings.groups)
    given = _with_single_tuples(model, given)
    if single_for:
        given = check_one(model, given, single_for)
    settings.given = {str(name): value for name, value in given.items()}  # results keep plain names

    plan = _make_plan(model, settings, check, exact)
    plan.presets = presets + presets_of_parts
    chosen_places = {name.replace(".model.", ".").removesuffix(dotted.MEAN) for name in plan.chosen}
    plan.brought = brought - chosen_places
    plan.unchanged_in_preset = of_preset.list_unchanged(first_argument, params)
    if is_code(first_argument) and not hasattr(first_argument, "_as_model"):
        from distlab._inputs.user_code import own_first_run

        first_rows = first_rows or FirstRows()
        rows = own_first_run.list_rows(plan, first_rows)
        pairs = own_first_run.list_pairs(plan, first_rows) if first_rows.is_default else None
        plan.model = own_first_run.learn(cast("OwnModel", plan.model), rows, pairs)
    return plan


def _make_plan(model: Model, settings: _design.Settings, check: bool, exact: bool) -> Plan:
    """Write the settings into rows, and hand these to the core with the chosen parameters."""
    dims, rows, pool = _design.write_rows(model, settings)
    chosen = _design.list_chosen(model, settings.given, dims)
    if model._designs or model._inner:
        from distlab._inputs.parts.adopted import adopt_chosen

        adopt_chosen(model, rows, pool, dotted.parameters(model, chosen))
    if model._designs:
        from distlab._inputs.parts.design_models import with_shards_of

        model = with_shards_of(model, rows)
    bug = None
    if asked := os.environ.get("DISTLAB_MUTANT"):
        from distlab._inputs.mutant import plant

        bug = plant(model, rows, asked, "bug" in chosen)
    if model._policies:
        from distlab._inputs.parts.policy_calls import of_plan

        model = of_plan(model, rows, pool.arrays, dims, chosen, check)
    parameters = dotted.parameters(model, chosen)
    with_lengths = lengths.are_derived(model)
    settled = mechanisms.settle(model, rows, pool.arrays, parameters, exact=exact, with_lengths=with_lengths)
    given_pool = pool.arrays if settled.switched else []
    rows, pool.arrays = settled.rows, settled.pool
    if check:
        _design.check_rows(model, rows, pool)
    plan = Plan(model, dims, rows, pool.arrays, bug, settings.given)
    plan.is_exact = exact or _states_all(model, rows, parameters)
    plan.switched = settled.switched
    plan.given_pool = given_pool
    plan.idle = settled.idle
    plan.derived = settled.derived
    plan.capped = settled.capped
    plan.maps = pool.tables_of("links")
    if check:
        plan.check_maps()
    return plan


def _states_all(model: Model, rows: np.ndarray, parameters: Iterable[str]) -> bool:
    """Whether a call omits only what a shared word replaces, as ``dl.run(model, **run.params)`` does."""
    return model._list_replaced(rows).union(parameters).issuperset(model.fields.names)


def state_exactly(model: Any, keywords: Mapping[str, Any]) -> dict[str, Any]:
    """Return keywords for a plain call that has the run of these, but switches nothing on and is accepted."""
    plan = resolve(model, keywords, check=False, exact=True)
    own_names = {name: plan.model._own_name(name) for name in keywords}
    names = mechanisms.revise_names(plan.model, plan.rows, plan.pool, list(own_names.values()))
    used = {name: value for name, value in keywords.items() if own_names[name] in names}
    return used | {name: plan.model.field(name).default for name in names if name not in own_names.values()}


# The model


def is_code(value: object) -> bool:
    """Whether a value in the place of a model is a function or a cluster."""
    return not isinstance(value, (Model, type)) and (callable(value) or hasattr(value, "_as_model"))


def find_with(
    model: Any, given: dict[str, Any], varied: Mapping[str, Any] | None = None
) -> tuple[Model, dict[str, Any]]:
    """Return the model with its parts, and the keywords of a call, without writing any rows.

    A study needs them to decide on its points. Parameters of user code take types from `given` and `varied`.
    """
    found, given = _read_first_argument(model, given, varied or {})
    found, _, _ = find_parts(found, [given])
    return found, _with_single_tuples(found, given)


def _read_first_argument(
    model: Any,
    given: dict[str, Any],
    varied: Mapping[str, Any],
    *,
    has_plan: bool = False,
    is_single: bool = False,
) -> tuple[Model, dict[str, Any]]:
    """Return the model, and the keywords with those of a preset or a cluster.

    In these keywords, a dict is always an axis: one that describes a table or a model has been converted.
    """
    if isinstance(model, dict) and hasattr(model, "model"):
        found = find(model.model)
        given = found._without_replaced(of_preset.marked(model), given) | given
    elif hasattr(model, "_as_model"):
        found, given = model._as_model(given, varied)
    elif is_code(model):
        from distlab._inputs.user_code.own_function import model_of

        found = model_of(model, given, varied, has_plan=has_plan, is_single=is_single)
    else:
        found = find(model)
    given = found.prepare(given)
    if found._topology is not None:
        from distlab._inputs.parts import system

        given = system.convert_dicts(found._topology, given)
    elif found._hosts_design:
        from distlab._inputs.parts import designs

        given = designs.convert_dict(given)
    return found, {name: _as_table(found, name, value) for name, value in given.items()}


def _as_table(model: Model, name: str, value: object) -> object:
    """Return one fault, or a table from the `params` of a result, as a Table; any other value as it is."""
    if not isinstance(value, np.ndarray):
        return fault_as_plan(value)
    if value.ndim == 1 and value.dtype.names and name in model.fields and model.field(name).type == "table":
        from distlab._inputs.decoded_table import make_table

        return make_table(model.field(name), value)
    return value


def find_parts(
    model: Model, groups: Sequence[Mapping[str, object]]
) -> tuple[Model, list[of_preset.OfPreset], set[str]]:
    """Return the model with the components, designs and policies that these groups of values or axes name.

    Also returns the presets of products among these parts, and the settings that they bring to components.
    """
    host = model
    presets: list[of_preset.OfPreset] = []
    brought: set[str] = set()
    if model._topology is not None:
        from distlab._inputs.parts import system

        host, brought = system.of_call(model, groups)
        presets = system.presets_of(host, groups)
    elif model._hosts_design:
        from distlab._inputs.parts import designs

        host = designs.of_call(model, groups)
        presets = designs.list_presets(groups)
    return axis_values.with_policies(host, groups, model), presets, brought


# Single values


def _with_single_tuples(model: Model, given: dict[str, Any]) -> dict[str, Any]:
    """Return the keywords with each tuple that is one argument of a policy converted to text."""
    if not model._policies:
        return given
    from distlab._inputs.parts.policy_calls import with_single_tuples

    return with_single_tuples(model, given)


def check_one(model: Model, params: Mapping[str, Any], call: str) -> dict[str, Any]:
    """Check the parameters of a call that takes a single value for each, and convert its lists of names."""
    checked = {}
    for name, value in params.items():
        field = model.field(name)
        if _is_list_of_names(field, value):
            checked[name] = frozenset(value) if field.type == "flags" else "|".join(value) or None
        elif isinstance(value, Axis) or _params.is_axis(value):
            hint = plan_hint(value) or f"; use dl.sweep for several values{_OTHER_USES.get(field.type, '')}"
            raise TypeError(f"{name} must be a single value in {call}, not {short(value)}{hint}")
        else:
            checked[name] = value
    return checked


def _is_list_of_names(field: Field, value: object) -> bool:
    """Whether a list is a set of flags or names rows. It is then a single value, not an axis."""
    has_names = isinstance(value, (list, tuple)) and all(isinstance(item, str) for item in value)
    return has_names and field.type in ("flags", "list")
