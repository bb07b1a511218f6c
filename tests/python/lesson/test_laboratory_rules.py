"""The numbers, rules, prices and trials of each laboratory. Nothing is simulated."""

import importlib
import random

import transcripts


def laboratory(module, name):
    return getattr(importlib.import_module(f"distlab.lesson.labs.{module}"), name)("Ann Lee")


def trials(lab, system):
    settings = {trial.name: trial.settings for trial in lab._trials(system, random.Random(1))}
    return transcripts.digest([system, settings])


def designs(lab):
    """For each setting, the costs of its extremes and choices, and a digest of their trials."""
    lines = []
    for name, change in lab.changeable().items():
        costs = []
        outcomes = []
        for value in dict.fromkeys([change.low, change.high, *change.choices, -1]):
            try:
                design = lab.design({name: value})
            except (ValueError, TypeError) as error:
                outcomes.append(str(error))
            else:
                costs.append(f"{value} costs {design.cost:.4g}")
                outcomes.append(trials(lab, design.system))
        lines.append(f"{name}: {', '.join(costs)} ({transcripts.digest(outcomes)})")
    return "\n".join(lines)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
