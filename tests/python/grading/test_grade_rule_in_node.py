"""A grader whose own nodes call the learner's function, which is in another process."""

import pytest

import distlab as dl
from distlab._grading import rules
from distlab.lesson import Finding, Goal
from distlab.lesson.graders.seeds import varied


def grader(rule):
    seen = []

    class Caller(dl.Node):
        def on_start(self):
            seen.append(rule(self.params.retry_timeout))

    dl.Cluster([Caller], retry_timeout=2, duration=0.1).run(seed=varied(1))
    return Finding(Goal("Doubles", seen == [4]))


def test_a_node_can_call_the_answer_on_every_seed():
    """A cluster reads the code of its nodes and of the functions that they call, and caches what it finds."""
    rule = rules.Rule(grader, "task", "task.answer(f)", [])
    found = rules.grade_code(rule, ["def f(x): return 2 * x"], [1, 2, 3])
    assert found["result"] == "right", found


def test_a_proxy_that_a_grader_keeps_is_refused_on_the_next_seed():
    kept = []

    def keeping(rule):
        if kept:
            assert kept[0] != rule
            with pytest.raises(ReferenceError, match="earlier run"):
                kept[0](1)
            with pytest.raises(ReferenceError, match="earlier run"):
                _ = kept[0].__name__
        kept.append(rule)
        return Finding(Goal("Doubles", rule(varied(1)) == 2 * varied(1)))

    rule = rules.Rule(keeping, "task", "task.answer(f)", [])
    found = rules.grade_code(rule, ["def f(x): return 2 * x"], [1, 2])
    assert found["result"] == "right", found
    assert len(kept) == 2
