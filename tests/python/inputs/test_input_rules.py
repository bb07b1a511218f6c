"""Parameters, axes, tables and recipes: what is accepted, what it becomes, and what is refused."""

import pickle

import numpy as np

import distlab as dl
import transcripts
from distlab import _core
from distlab._inputs import literal, mutant, phrase, recipe
from distlab._inputs.call import resolve
from distlab._inputs.model import find
from distlab._inputs.parts import policy_arguments

STATION, GRAPH = "queueing.station", "services.graph"
as_code, as_text, words_of = literal.literal, phrase.written, recipe.words_of


def copied(value):
    return pickle.loads(pickle.dumps(value))


def planned(*axes, model=STATION, points=None, **given):
    """The coordinates of a sweep, and what differs from the defaults at each point, without range checks."""
    plan = resolve(find(model), given, axes, points, check=False)
    rows = plan.rows.reshape(-1)
    settings = [recipe.settings_of(plan.model, rows[k, ...], plan.pool) for k in range(plan.points)]
    return (plan.coords, *settings) if plan.dims else settings[0]


def service(**cells):
    return planned(model=GRAPH, topology=dl.table([cells]))["topology"]


def recipe_of(key=None, crn=True, **given):
    """The recipe of repetition 3 at point 2."""
    plan = resolve(find(STATION), given)
    key = key or _core.row_keys(7, 1, 1, crn, 2, 3).flat[0]
    return recipe.recipe(plan.model, plan.rows, plan.pool, key, 7, (2, 3))


def argument(name, text, model=STATION):
    return as_code(recipe.value_of(find(model), name, text))


def policies_at(names, given):
    """For each name, the policy to which it belongs at each point, without the digest of its code."""
    plan = resolve(find(GRAPH), given)
    found = {}
    for name in names:
        texts = policy_arguments.texts_at(plan.model, name, plan.rows.reshape(-1), plan.pool)
        found[name] = [text and text[: text.index("@")] + text[text.index("(") :] for text in texts]
    return found


def planted(asked, model=STATION, is_given=False):
    row = np.array(find(model).defaults())
    return mutant.plant(find(model), row, asked, is_given), row["bug"]


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
