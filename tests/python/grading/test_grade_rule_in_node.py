"""A grader whose own nodes call the learner's function, which is in another process."""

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
