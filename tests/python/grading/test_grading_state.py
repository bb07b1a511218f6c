"""What the judge and a learner's process tell each other, and the grades that follow. No process starts."""

import io
import random
import signal
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab._base.editions import Edition
from distlab._grading import answers, grades, guess_answers, labs, limits, mirrors, nodes, values
from distlab._grading.grades import Column, Grade
from distlab._grading.handed_in import Submission
from distlab._grading.link import Broken, Link
from distlab._grading.rules import RIGHT, UNANSWERED, WRONG
from distlab._grading.trusted_notebook import Match
from distlab.lesson import OpenLesson

LIMITS = limits.Limits(2, 10**9)


def half(**state):
    return nodes.Half(SimpleNamespace(**state), in_search=False)


def test_a_twin_follows_random_changes_and_gets_none_twice():
    rng = random.Random(1)
    own, twin = half(), half()
    for _ in range(400):
        state = vars(own.node)
        name = rng.choice("abc")
        if rng.random() < 0.2:
            state.pop(name, None)
        else:
            items = state.setdefault(name, list(range(nodes.LONG)))
            place = rng.randrange(len(items) + 1)
            items[place : place + rng.randrange(3)] = [rng.randrange(3)] * rng.randrange(3)
        twin.apply(own.changes())
        assert list(vars(twin.node).items()) == list(state.items())
        assert (own.changes(), twin.changes()) == (None, None)
        own, twin = rng.sample([own, twin], 2)


def test_only_the_end_of_a_long_list_is_sent():
    for length, kept in [(nodes.LONG - 1, 0), (nodes.LONG, nodes.LONG - 1)]:
        own = half()
        own._change("log", [0] * length)
        assert own._change("log", [0] * (length - 1) + [1])[1] == kept


def test_an_object_that_is_no_plain_data_is_sent_even_if_it_looks_unchanged():
    for value in (object(), [*range(nodes.LONG), object()]):
        own = half(value=value)
        own.changes()
        assert own.changes() is not None
        own.is_idle = True
        assert own.changes() is None


def test_only_an_attribute_that_the_twin_lacks_is_blamed_on_the_node():
    own, twin = half(), half()
    link = SimpleNamespace(ask=lambda _, changes, call: twin.answer(changes, call))
    assert own.ask(link, "twin", lambda: 7) == 7
    for call, is_of_node in [(lambda: twin.node.term, True), (lambda: link.term, False)]:
        with pytest.raises(AttributeError) as caught:
            own.ask(link, "twin", call)
        assert (caught.value.obj is own.node) == is_of_node
    with pytest.raises(ZeroDivisionError):
        own.ask(link, "twin", lambda: 1 / 0)


class DirectLink:
    """Both ends of a link in one process."""

    def __init__(self):
        self.services = {}

    def ask(self, what, /, *args, **named):
        return self.services[what](*args, **named)

    def run(self, function, *args):
        return function(*args)

    def alias(self, value, stand_in):
        """Objects need no numbers here."""


class Counter(dl.Node):
    step = 1

    def on_start(self):
        self.total = 0
        self.heard = []
        self.set_timer("tick", 0.1)

    def on_timer(self, name):
        self.total += self.amount()
        self.persist("total")
        self.send(self.peers[0], "count", total=self.total)
        self.set_timer(name, 0.1)

    def amount(self):
        return self.step

    def on_count(self, message):
        self.heard.append([message.src, message["total"]])


@pytest.mark.parametrize("members", [{}, {"step": 3}, {"amount": lambda node: node.step + node.total}])
def test_twins_end_like_the_nodes_that_they_stand_for(members):
    link = DirectLink()
    nodes.Twins(link)
    finals = []
    for kind in (Counter, nodes.Nodes(link, Counter, dl.Node).kind):
        assert kind.step == 1
        graded = type("Graded", (kind,), members) if members else kind
        crash = "kind=crash, node=0, at=0.25, lasts=0.1"
        finals.append(
            dl.Cluster(nodes=[graded] * 2, faults=crash, duration=0.6, heal_time=0).run(seed=1).nodes
        )
    assert finals[0]["n0"]["total"] >= 4
    assert finals[1] == finals[0]


def test_a_twin_may_call_only_what_is_offered():
    for name in ("lower", np.str_("upper")):
        with pytest.raises(AttributeError, match="cannot call"):
            nodes._offered("text", name, ["upper"])


def test_each_end_of_a_link_numbers_its_own_objects():
    for is_trusted, theirs, refused in [(True, 0, (1, -2)), (False, 1, (0, -1))]:
        link = Link(io.BytesIO(), io.BytesIO(), is_trusted=is_trusted)
        borrowed = link._keep(link._theirs(theirs), object())
        lent = SimpleNamespace(shown=1, _hidden=2)
        number = link._lend(lent)
        assert list(map(link.is_borrowed, (borrowed, lent, object(), Ellipsis))) == [
            True,
            False,
            False,
            False,
        ]
        assert [link._shows_own(number, name) for name in ("shown", "_hidden", "other")] == [
            True,
            not is_trusted,
            False,
        ]
        assert not link.has_own(object(), "shown")
        for number in refused:
            with pytest.raises(ValueError, match="cannot give"):
                link._theirs(number)


def test_the_judge_offers_only_public_attributes_of_what_it_has_lent():
    link = Link(io.BytesIO(), io.BytesIO(), is_trusted=True)
    lent = SimpleNamespace(shown=1, _hidden=2)
    link._lend(lent)
    borrowed = link._keep(0, SimpleNamespace(shown=1))
    assert link._call("get", (lent, "shown"), ()) == 1
    for use in [(lent, "_hidden"), (lent, np.str_("shown")), (borrowed, "shown"), (link, "reader")]:
        with pytest.raises(AttributeError, match="no public attribute"):
            link._call("get", use, ())
    link.failure = EOFError()
    for use in (lambda: link.ask("seconds"), lambda: link.has_own(borrowed, "shown")):
        with pytest.raises(Broken):
            use()
    assert link.writer.getvalue() == b""


def test_a_rebuilt_exception_has_the_text_and_the_frames_of_the_original():
    frames = (("<cell>", "outer", 3), ("<cell>", "inner", 9))
    for text in ("given", "another"):
        error = mirrors.exception(ValueError, ("given",), text, frames)
        assert (str(error), mirrors.frames_of(error)) == (text, frames)
        assert (type(error) is ValueError) == (text == "given")


def test_a_shared_array_follows_only_a_change_of_values_or_shape():
    array = np.zeros(6)
    values._fill_array(array, values._of_array(np.ones((2, 3))))
    assert array.tolist() == [[1, 1, 1]] * 2
    for own, other in [(array, np.ones(5)), (array, np.ones((2, 3), np.int64)), (array.T, np.ones(6))]:
        with pytest.raises(values.ArrayChanged):
            values._fill_array(own, values._of_array(other))


def test_only_a_failing_definition_stops_an_answer():
    answer = (f"{answers.ANSWER} = 7", True)
    assert answers._defined([("1 / 0", False), answer], {}) == 7
    with pytest.raises(ZeroDivisionError):
        answers._defined([("x = 1 / 0", True), answer], {})


@pytest.mark.desktop
def test_a_lost_process_is_explained_by_its_link_or_its_exit_code(monkeypatch):
    monkeypatch.setattr(signal, "SIGXCPU", 24, raising=False)
    for failure, code, allowed, expected in [
        (EOFError(), 0, LIMITS, ("error", "exit code 0")),
        (OSError(), 3, LIMITS, ("error", "exit code 3")),
        (EOFError(), -9, LIMITS, ("error", "signal 9")),
        (EOFError(), -24, LIMITS, ("too slow", None)),
        (EOFError(), -24, None, ("error", "signal 24")),
        (EOFError(), 112, LIMITS, ("out of memory", None)),
        (MemoryError(), 0, LIMITS, ("out of memory", None)),
        (ValueError(), 112, LIMITS, ("error", "ValueError")),
    ]:
        learner = limits.Learner()
        learner.limits = allowed
        learner.link = SimpleNamespace(failure=failure, writer=io.BytesIO())
        learner._wait = [code].pop
        result = learner.lost()
        assert (result["result"], result.get("detail")) == expected


def test_limits_depend_on_the_system(monkeypatch):
    for platform, clock, words in [
        ("linux", 40, ""),
        ("darwin", 40, "on this system"),
        ("win32", 32, "on Windows"),
    ]:
        monkeypatch.setattr(limits, "sys", SimpleNamespace(platform=platform))
        assert (LIMITS.clock, limits.unenforced().partition(",")[0]) == (clock, words)


def submission(learner, **records):
    return Submission((), "lesson", (), records, "", "", "", None, learner)


def record(first, last, **more):
    return {"first": first, "last": last, "attempts": 2, "opened": 0, "offered": 0, "learner": ""} | more


def test_a_solution_counts_if_it_was_seen_before_the_last_answer():
    for seen, first, solution, unaided in [
        ({"opened": 1}, Grade(WRONG), "opened", False),
        ({"opened": 2}, Grade(WRONG), "", False),
        ({"opened": 1}, Grade(RIGHT), "", True),
        ({"opened": 2, "offered": 1}, None, "opened", False),
        ({"offered": 2}, None, "offered", True),
    ]:
        grade = grades._combined(record(0, 0, **seen), Grade(RIGHT), first)
        assert (grade.solution, grade.unaided) == (solution, unaided)


def test_an_answer_is_right_at_its_first_or_its_last_attempt():
    given = {"a": (WRONG, RIGHT), "b": (RIGHT, WRONG), "c": (WRONG, WRONG), "d": (WRONG, "nonsense")}
    work = [*(submission(name, task=record(*pair)) for name, pair in given.items()), submission("e")]
    column = Column("lesson", "task", "", "")
    grades._grade_recorded(column, work, lambda result: grades._grade_from_report({"result": result}))
    assert [grade.result for grade in column.grades.values()] == [RIGHT, RIGHT, WRONG, "error", UNANSWERED]
    assert [name for name, grade in column.grades.items() if grade.unaided] == ["b"]


def test_a_failing_edition_leaves_the_others_graded(monkeypatch):
    def grade_edition(known, work, begun):
        learner = work[0].learner
        if learner != "unloaded":
            begun.add(learner)
        if learner == "halfway":
            known.columns[0].grades[learner] = Grade(grades.UNGRADED, grades.INTERRUPTED)
        if learner != "unasked":
            raise ImportError("no library")

    monkeypatch.setattr(grades, "_grade_edition", grade_edition)
    monkeypatch.setattr(grades.edition_tasks, "failure", lambda _, error: str(error))
    known = grades.Grades(1, LIMITS, [], [], [Column("a", "task", "", ""), Column("b", "task", "", "")])
    reasons = {"halfway": "no library", "unasked": "", "unloaded": "no library"}
    for name in reasons:
        match = Match(Edition({}, (name,)), {})
        known.submissions.append(Submission((name,), "a", (), {}, "", "", name, match, name))
    grades.grade(known)
    assert {name: grade.why for name, grade in known.columns[0].grades.items()} == reasons
    assert known.columns[0].grade("unasked").result == grades.NOT_ASKED
    assert known.columns[1].grades == {}
    assert known.left_out == [("unloaded", "no library", "unloaded")]


def test_the_numbers_of_a_laboratory_belong_to_the_learner_whom_the_name_fits():
    names = {"Ann Lee": "lee, ann", "Bob": "Ann Lee", "Cy": "?", "Di": "Eve", "Fay": "fay"}
    assert [labs.refusal(learner, names, []) for learner in names] == [
        "",
        labs.BORROWED,
        labs.EXAMPLE,
        "",
        "",
    ]
    assert labs.refusal("Di", names, ["Di", "Eve"]) == labs.BORROWED
    assert labs.refusal("Di", names, ["Eve"]) == ""
    assert labs.refusal("Di", {"Di": "x", "Cy": "x"}, []) == ""
    doubts = [labs.note_suspect_name(learner, names).partition("which ")[2] for learner in names]
    assert doubts == ["Bob also used", "Ann Lee also used", "", "is unlike their name", ""]
    last = {"name": "Ann", "value": 2}
    for first, value in [({"name": "Ann", "value": 1}, 1), ({"name": "Bob", "value": 1}, 2), (1, 2)]:
        counted = labs.counted(SimpleNamespace(name="task"), submission("Ann", task=record(first, last)))
        assert counted.records["task"]["first"]["value"] == value


def test_a_stored_guess_gets_the_answer_only_to_its_own_question():
    poll = OpenLesson("queues", 1).guess("Which?", order={"a": "One", "b": "Two"}, right=["b", "a"])
    stored = {"question": "Which?", "choice": "a, b"}
    assert guess_answers._answer(poll, stored) == {"right": "b, a"}
    answer = guess_answers._answer(poll, stored | {"question": None})
    assert answer == {"right": "b, a", "options": [], "unit": ""}
    assert guess_answers._answer(None, stored) is None
    for change in ({"question": "Why?"}, {"choice": "a, c"}, {"options": ["c"]}):
        assert guess_answers._answer(poll, stored | change) is None
    for guess, truth, contradicts in [
        ({}, 100, False),
        ({"truth": 96, "right": "a"}, 100, False),
        ({"truth": 94}, 100, True),
        ({"truth": 94}, None, False),
        ({"right": "b"}, 100, True),
    ]:
        assert guess_answers.contradicts(guess, {"right": "a", "truth": truth}) is contradicts
