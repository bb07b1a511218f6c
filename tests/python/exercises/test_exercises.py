"""Every exercise: its solutions survive their faults, and each mistake is caught for its own reason."""

import inspect

import pytest

import distlab as dl
from distlab import exercises

CASES = [
    pytest.param(case, id=f"{name}-{k}-{case[0].__name__}")
    for name in exercises.names()
    for k, case in enumerate(getattr(exercises, name).CASES)
]
CORRECT = [case for case in CASES if case.values[0][2] is None]
WRONG = [case for case in CASES if case.values[0][2] is not None]


@pytest.mark.parametrize("case", CORRECT)
def test_a_solution_is_valid(case: exercises.Case) -> None:
    cluster = exercises.cluster(case)
    for seed in (1, 2, 3):
        run = cluster.run(seed=seed)
        assert run.valid is True, f"seed {seed}: {run.verdict}"


@pytest.mark.parametrize("case", WRONG)
@pytest.mark.tier("ci")
def test_a_mistake_is_caught_for_its_reason(case: exercises.Case) -> None:
    cluster, caught = exercises.cluster(case), 0
    for seed in range(1, 9):
        run = cluster.run(seed=seed)
        if run.valid is False:
            assert run.broken == case[2] and run.why, f"seed {seed}: {run.verdict}"
            caught += 1
        if caught and seed >= 3:
            break
    assert caught


@pytest.mark.parametrize("name", exercises.names())
def test_an_exercise_has_a_task_a_solution_and_mistakes(name: str) -> None:
    module = getattr(exercises, name)
    correct = {node for node, _, broken in module.CASES if broken is None}
    wrong = {node for node, _, broken in module.CASES if broken is not None}
    assert len(module.__doc__.splitlines()) > 2 and correct and len(wrong) >= 2
    for node in correct | wrong:
        assert issubclass(node, dl.Node) and inspect.getmodule(node) is module and node.__doc__


def test_the_package_lists_its_exercises() -> None:
    assert {"echo", "broadcast"} <= set(exercises.names()) <= set(dir(exercises))
    with pytest.raises(AttributeError, match="the exercises are .*broadcast"):
        _ = exercises.broadcats
    assert len(exercises.cluster(exercises.echo.CASES[0], nodes=5).nodes) == 5
