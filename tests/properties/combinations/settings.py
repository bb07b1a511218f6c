"""Draws short settings for the parameters and choices of a model that no recorded case has yet."""

from __future__ import annotations

import random
from collections.abc import Iterator

from conditions import hints_of
from draw import Setting, draw, is_drawn

import distlab as dl
from combinations.outcome import REFUSALS, SEED, model_run
from distlab import _core

Option = tuple[str, str | None]  # a parameter, and its value if it is a choice

CASES_PER_OPTION = 3
ATTEMPTS_PER_OPTION = 40
COMPANIONS_MAX = 10  # other parameters that are drawn with an option
# Limits of a case. The first one in which the model's `quick` setting runs is used.
STEP_LIMITS = (30_000, 300_000, 3_000_000)


def _options_of(model: dl.Model) -> Iterator[Option]:
    for field in filter(is_drawn, model.fields):
        if field.type == "choice":
            yield from ((field.name, choice) for choice in field.choices if choice != field.default)
        else:
            yield field.name, None


def _has_option(setting: Setting, option: Option) -> bool:
    name, choice = option
    return name in setting and choice in (None, setting[name])


def _drop_unused(model: dl.Model, setting: Setting) -> Setting:
    """The setting without the parameters that do not apply in it; empty if it is refused."""
    try:
        run = model_run(model, SEED, setting)
        unused = _core.inapplicable(model.name, run.row.reshape(1), run.pool, tuple(setting))
    except REFUSALS:
        return {}
    unused_names = {name for name, *_ in unused}
    return {name: value for name, value in setting.items() if name not in unused_names}


def _runs_within(model: dl.Model, setting: Setting, steps_max: int) -> bool:
    try:
        model_run(model, SEED, setting)._simulate(steps_max=steps_max)
    except (*REFUSALS, dl.BudgetError):
        return False
    return True


def _draw_candidates(model: dl.Model, option: Option, starts: list[Setting]) -> Iterator[Setting]:
    """Seeded variations of the starts in which the option is set and applies."""
    name, choice = option
    rng = random.Random(f"{model.name} {name} {choice}")
    fields = list(filter(is_drawn, model.fields))
    for _ in range(ATTEMPTS_PER_OPTION):
        companions = rng.choices(fields, k=rng.randint(2, COMPANIONS_MAX))
        setting = rng.choice(starts) | {field.name: draw(field, rng) for field in companions}
        setting[name] = choice or draw(model.field(name), rng)
        setting.pop("keep", None)
        setting.pop("seed", None)
        setting = _drop_unused(model, setting)
        if name in setting:
            yield setting


def draw_for_untried_options(model: dl.Model, recorded: list[Setting]) -> list[Setting]:
    """New settings, which start from those in the model's conditions.toml, or else from its defaults."""
    hints = hints_of(model.name)
    quick = hints.get("quick", {})
    starts = [quick | setting for setting in [{}, *hints.get("setting", [])]]
    steps_max = next((limit for limit in STEP_LIMITS if _runs_within(model, quick, limit)), STEP_LIMITS[-1])
    added: list[Setting] = []
    for option in _options_of(model):
        if any(_has_option(setting, option) for setting in recorded):
            continue
        for candidate in _draw_candidates(model, option, starts):
            if sum(_has_option(setting, option) for setting in added) >= CASES_PER_OPTION:
                break
            if candidate not in added and _runs_within(model, candidate, steps_max):
                added.append(candidate)
    return added
