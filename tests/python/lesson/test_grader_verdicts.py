"""Graders accept the answer of their key, reject its wrong answers, and say why. No kernel is started.

Answers that take long to judge, or that use the hash of a text, are left to the tests of whole lessons.
"""

import ast

import transcripts
from distlab._base import editions
from distlab._grading import cells, edition_tasks
from distlab.lesson import _tasks
from distlab.lesson.graders import seeds
from wrong_answers import read_wrong_answers


class ReturnsNonsense(ast.NodeTransformer):
    def visit_Return(self, node):
        return ast.Return(ast.Constant("nonsense"))


class Task:
    """The first task of a lesson."""

    def __init__(self, name):
        self.lesson = edition_tasks.TrustedLesson(editions.installed(name)[0], cells.KINDS)
        self.task = next(iter(self.lesson.tasks.values()))
        self.wrong_answers = read_wrong_answers(self.lesson.entry["path"])[self.task.name]

    def define(self, code):
        """Run an answer's code with what it needs of the notebook, and return its last definition."""
        notebook = self.lesson._statements
        answer, _ = cells.statements([code], "answer")
        places = range(len(notebook), len(notebook) + len(answer))
        scope = dict(self.lesson.names)
        for statement in cells.needed([*notebook, *answer], places, scope):
            exec(statement.code, scope)  # noqa: S102
        return scope[answer[-1].node.name]

    def judge(self, answer, is_right):
        """Assert the verdict on an answer, and return its reasons."""
        if isinstance(self.task, _tasks.RuleTask):
            answer = self.define(answer)
        finding = self.task._finding(answer)
        assert finding.ok is is_right, finding
        assert "NameError" not in finding.note
        marks = {True: "met", False: "missed", None: "noted"}
        lines = [f"{marks[goal.ok]}: {goal.name}: {goal.measured} ({goal.wanted})" for goal in finding.goals]
        lines.append(finding.note)
        if finding.run is not None:
            evidence = getattr(finding.run, "steps", finding.run)
            lines.append(f"evidence: {type(finding.run).__name__}, {transcripts.digest(evidence)}")
        return "\n".join(filter(None, lines))

    def right(self):
        return self.judge(self.task.key["answer"], True)

    def wrong(self, index):
        return self.judge(self.wrong_answers[index], False)

    def nonsense(self):
        """Judge the key's code with a text in place of all that it returns."""
        return self.judge(ast.unparse(ReturnsNonsense().visit(ast.parse(self.task.key["answer"]))), False)

    def right_on_hidden_cases(self):
        seeds.use(1)
        try:
            return self.right()
        finally:
            seeds.use(0)


@transcripts.each_case(__file__)
def test_verdicts(case):
    transcripts.check(case, globals())
