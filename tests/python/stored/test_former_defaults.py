"""The settings that restore the figures of 0.5.0 are accepted, and switch no other mechanism on."""

import ast
import re
from pathlib import Path

import pytest

from distlab._diagnostics.collect import refuse_idle
from distlab._inputs.call import resolve
from distlab.lesson._corrections import CORRECTIONS

GUIDE = Path(__file__).parents[3] / "CHANGELOG.md"
HEADING = "### Defaults that changed since 0.5.0"


def read_keywords(text):
    call = ast.parse(f"f({text})", mode="eval").body
    return {keyword.arg: ast.literal_eval(keyword.value) for keyword in call.keywords}


def read_advice(cell):
    """Yield the settings of an old call, and those into which this cell of the table turns them."""
    always = {}
    for clause in cell.split("; "):
        spans = re.findall("`(.*?)`", clause)
        if clause.startswith("with "):
            assert len(spans) > 1, f"name a setting of the mechanism: {clause}"
            for condition in spans[:-1]:
                yield read_keywords(condition), always | read_keywords(spans[-1]) | read_keywords(condition)
        elif clause.startswith("in each row of a topology"):
            yield {"topology": "name=web"}, always | {"topology": f"name=web, {spans[0]}"}
        elif " in place of " in clause:
            yield {spans[1]: 10}, {spans[0]: 10}
        else:
            always = read_keywords(spans[0])
            yield {}, always


def read_table():
    """Yield the model, the old settings and the new ones, for each advice in the table."""
    section = GUIDE.read_text(encoding="utf-8").partition(HEADING)[2].partition("\n#")[0]
    for models, _, cell in re.findall(r"(?m)^\| (`.*) \| (.*) \| (.*) \|$", section):
        for model in re.findall("`(.*?)`", models):
            if not model.startswith("dl."):  # a class, not a model
                yield from ((model, *advice) for advice in read_advice(cell))


def read_corrections():
    """Yield the same for the settings that a lesson's notice adds to every call."""
    for texts in CORRECTIONS.values():
        for text in texts.values():
            for found in re.finditer("The defaults of `([^`]*)`[^`]* give that model `([^`]*)`[.,]", text):
                yield found[1], {}, read_keywords(found[2])


@pytest.mark.parametrize(("read", "least_count"), [(read_table, 35), (read_corrections, 15)])
def test_the_former_defaults_are_accepted_and_switch_nothing_else_on(read, least_count):
    advice = list(read())
    assert len(advice) >= least_count
    for model, old_call, new_call in advice:
        plan = resolve(model, new_call)
        refuse_idle(plan)
        switched = [name for name in resolve(model, old_call).switched if name not in new_call]
        assert plan.switched == switched, (model, new_call)
