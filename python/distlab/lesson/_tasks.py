"""The six kinds of task. Each has a grader, which simulates an answer and returns a `Finding`.

In a notebook, the kernel calls the grader. A static page stores the verdict for every answer that the form
can give, so it needs neither a kernel nor the simulator. Replies to particular answers and the worked
solution come from the answer key.
"""

from __future__ import annotations

import base64
import gzip
import itertools
import json
import math
import traceback
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from distlab._base import fast, notices, units
from distlab._base.checks import real, short
from distlab._base.stand_in import beside_code
from distlab._core import PolicyError
from distlab._nodes.stage import graded
from distlab.lesson import _finding, _page, _panel, _prose, _record, _typed
from distlab.lesson._finding import Evidence, Finding, Goal

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._stage.walk import Walk
    from distlab.lesson._activities import Activities

ANSWERS_MAX = 64  # possible answers to a task; a page without a kernel stores a verdict for each
EVENTS_MAX = 6
RUNS = "Your code runs"  # the name of the goal that is missed if the reader's code raises an exception
FOLLOWS = " The scene above follows the slider."
OPENED = {"worked solution": ["opened"]}  # what panel/panel.js sends in place of an answer
Grader = Callable[..., Finding]
Options = Sequence[Any] | Mapping[Any, str]  # values, or the words for each value


class Task:
    """A task while its lesson runs. `answer(...)` grades an answer, as the button of its form does."""

    kind = ""
    advice = "The last answer counts."

    def __init__(
        self, lesson: Activities, name: str, text: str, grader: Grader, hints: Sequence[str], given: Evidence
    ) -> None:
        self.lesson, self.name, self.text, self.grader, self.hints = lesson, name, text, grader, hints
        self.given = given
        self.key: JsonObject = lesson.key.get("tasks", {}).get(name, {})
        self.facts: JsonObject = {}
        self.record = _record.Record(lesson, name, self.advice)
        self._is_solved = False

    def _ipython_display_(self) -> None:
        """Display nothing: `ask` has already shown it."""

    def fields(self) -> str:
        """The fields of its form."""
        return ""

    def typed(self) -> str:
        """Return the HTML that replaces the form without widgets: the options, and the call to type."""
        return ""

    def answers(self) -> Iterator[tuple[Sequence[object], Any]]:
        """Yield (field values, answer) for each way to fill in the form."""
        return iter(())

    def replied(self) -> list[str]:
        """Return the names of the options for which the answer key may have a reply."""
        return []

    def _check(self, answer: Any) -> None:
        """Raise an error unless this has the form of an answer."""

    def _judged(self, answer: Any) -> Finding:
        """Check the answer's form, and call the grader."""
        self._check(answer)
        return self.grader(answer)

    def _reply(self, *keys: object) -> str:
        replies = self.key.get("replies", {})
        return "".join(self.lesson.text(replies[str(key)]) for key in keys if str(key) in replies)

    def solution(self) -> str:
        """The worked solution, folded; nothing without the answer key."""
        if "solution" not in self.key:
            return ""
        rule = self.key.get("answer", "").rstrip() if isinstance(self, RuleTask) else ""
        code = rule and _prose.markdown(f"```python\n{rule}\n```")
        fold = _page.fold("Worked solution", self.lesson.text(self.key["solution"]) + code)
        return f'<div class="worked">{fold}</div>'

    def show_solution(self) -> None:
        """Show the worked solution, as its fold below a verdict does."""
        if self.record.entry is None:
            raise ValueError("the worked solution opens after your first answer")
        self._take(OPENED)
        _panel.show(self.solution().replace("<details", "<details open", 1), {})

    def recorded(self, answer: Any, finding: Finding) -> tuple[object, str]:
        """Return the answer as data to record, and as text for the "Recorded" line."""
        return answer, short(answer)

    def restored(self, recorded: Any) -> object:
        """Convert recorded data back to an answer; the inverse of `recorded`."""
        return recorded

    def _finding(self, answer: object) -> Finding:
        # Hide warnings: wrong answers often provoke them, and the verdict explains the outcome.
        with fast.suspended(), notices.recording(silent=True):
            return self._judged(answer)

    def answer(self, answer: object = None, /, **choices: object) -> Finding:
        """Grade an answer. Tasks with several choices, such as a design or a fault, take keywords."""
        if answer is not None and choices:
            raise TypeError("give the answer either as one value or by keywords")
        finding = self._answered(choices or answer)
        if finding.ok is not None:
            self.record.place()
        if finding.solution and not self._is_solved:
            if _panel.has_widgets():
                finding.on_solution = self._take
                finding.solution_call = _typed.solution(self.lesson, self.name)
            else:
                self.record.solution("offered")
        return finding

    def _answered(self, answer: object) -> Finding:
        """Grade an answer, record it, and attach the worked solution to the finding."""
        finding = self._finding(answer)
        if finding.ok is not None:
            finding.solution = self.solution()
            self._is_solved = self._is_solved or finding.ok
            self.record.add(*self.recorded(answer, finding))
        return finding

    def _take(self, form_values: _panel.Answer) -> JsonObject:
        """Handle a panel's message: grade the submitted form, or record that the solution was opened."""
        if form_values == OPENED:
            if not self._is_solved:
                self.record.solution("opened")
            return {}
        values = [value for field in form_values.values() for value in field]
        chosen = next(answer for fields, answer in self.answers() if list(map(str, fields)) == values)
        return self._answered(chosen).judged() | self.record.receipt()

    def verdicts(self) -> JsonObject:
        """Grade every possible answer, for a static page. The result is Verdicts in panel/task.js."""
        findings = {" ".join(map(str, fields)): self._finding(answer) for fields, answer in self.answers()}
        runs = {id(finding.run): finding.run for finding in findings.values()}
        return {
            "verdicts": {
                key: [finding.html(), list(runs).index(id(finding.run))] for key, finding in findings.items()
            },
            "evidence": [_finding.shown(run) for run in runs.values()],
            "solution": self.solution(),
        }

    def ask(self) -> None:
        """Show the task."""
        fields, evidence = self.fields(), _finding.shown(self.given)
        task = self.facts | ({"given": evidence} if "scene" in evidence else {})
        # In fast mode the verdicts are not computed, unless a page of the book is being built.
        is_tested = _page.flag("DISTLAB_FAST") and not _page.flag("DISTLAB_BOOK") and not _page.person()
        if fields and not _page.attended() and not is_tested:
            packed = gzip.compress(json.dumps(self.verdicts()).encode(), mtime=0)
            task["verdicts"] = base64.b64encode(packed).decode()
        body = f'{self.lesson.text(self.text)}<div class="given">{evidence["html"]}</div>'
        body += "".join(_page.fold(f"Hint {k}", self.lesson.text(h)) for k, h in enumerate(self.hints, 1))
        typed = _panel.card(self.kind, body + self.typed())
        if fields:
            body += _panel.form(fields, "Check") + _finding.places()
        elif not _page.person():
            body += '<p class="aside">To have your code judged, open this lesson as a notebook.</p>'
            body += self.solution()
        self.lesson.panel(_panel.card(self.kind, body), lambda: {"task": task}, self._take, typed)
        if fields:
            self.record.place()


class RuleTask(Task):
    """The answer is a function or a `dl.Node`."""

    kind = "Write the rule"
    advice = "The code in the notebook counts."

    def recorded(self, answer: Any, finding: Finding) -> tuple[object, str]:
        """Record the source of the running cell, and the goals that the answer misses.

        The goals distinguish two attempts that differ only in a helper defined in another cell.
        """
        cells: Any = _prose.names().get("_ih") or [""]
        name = getattr(answer, "__name__", "rule")
        return {"cell": cells[-1], "missed": [goal.name for goal in finding.goals if not goal.ok]}, name

    def _judged(self, answer: Any) -> Finding:
        return grade_rule(self.grader, answer)


def stopped(error: Exception) -> Finding:
    """Return the finding for a run that an error ended.

    A policy's error names the method, the simulated time and the line in the reader's code.
    """
    what, *lines = str(error).splitlines()
    where = "".join(f"\n\n`{line.strip()}`" for line in lines if line.strip())
    return Finding(Goal(RUNS, False), note=f"The simulation stopped. {what}{where}")


@beside_code
def _inspect_answer_code(answer: Any) -> tuple[set[str], bool]:
    """The files of the reader's code, and whether it still raises `NotImplementedError`."""
    parts = vars(answer).values() if isinstance(answer, type) else [answer]
    codes = [part.__code__ for part in parts if hasattr(part, "__code__")]
    return {code.co_filename for code in codes}, any("NotImplementedError" in code.co_names for code in codes)


def grade_rule(grader: Grader, answer: Any) -> Finding:
    """Call the grader with the reader's code, which may not stop a run. All code is graded through here."""
    if not callable(answer):
        raise TypeError(f"expected your function or class, without calling it; got {short(answer)}")
    files, is_unfinished = _inspect_answer_code(answer)
    if is_unfinished:
        return Finding(note="Replace `raise NotImplementedError` with your rule, and run the cell again.")
    try:
        with graded():
            return grader(answer)
    except PolicyError as error:
        return stopped(error)
    except Exception as error:  # noqa: BLE001 - a mistake in the reader's code is a wrong answer
        reader_frames = [
            frame for frame in traceback.extract_tb(error.__traceback__) if frame.filename in files
        ]
        where = f"Line {reader_frames[-1].lineno} of your cell: " if reader_frames else ""
        return Finding(Goal(RUNS, False), note=f"{where}{type(error).__name__}: {error}")


def _check_count(count: int) -> None:
    if not 2 <= count <= ANSWERS_MAX:
        raise ValueError(f"a task offers 2 to {ANSWERS_MAX} answers, not {count}")


class DesignTask(Task):
    """The answer has one option of each choice."""

    kind = "Choose a design"
    sliders: tuple[str, ...] = ()

    def offer(self, choices: Mapping[str, tuple[str, Options]]) -> None:
        """Set the choices: for each keyword of the grader, a label and the options."""
        self.labels = {name: label for name, (label, _) in choices.items()}
        self.options: dict[str, dict[Any, str]] = {}
        for name, (_, offered) in choices.items():
            words = (
                dict(offered) if isinstance(offered, Mapping) else {value: str(value) for value in offered}
            )
            if isinstance(offered, Mapping) and all(isinstance(value, str) for value in offered):
                # Seeded by the option keys, so that choices with the same options show them in the same
                # order.
                order = _panel.shuffled(words, self.lesson.id, *sorted(words))
                words = {key: words[key] for key in order}
            self.options[name] = words
        _check_count(math.prod(map(len, self.options.values())))

    def fields(self) -> str:
        return "".join(
            _panel.fieldset(
                self.labels[name],
                _panel.slider(name, self.labels[name], list(options.values()))
                if name in self.sliders
                else _panel.choice(name, {str(k): words for k, words in enumerate(options.values())}),
            )
            for name, options in self.options.items()
        )

    def typed(self) -> str:
        first = {name: next(iter(options)) for name, options in self.options.items()}
        labels = {name: label.removesuffix(FOLLOWS) for name, label in self.labels.items()}
        return _typed.choices(labels, self.options, self.sliders) + _typed.answer(
            self.lesson, self.name, **first
        )

    def answers(self) -> Iterator[tuple[Sequence[object], Any]]:
        for chosen in itertools.product(*map(enumerate, self.options.values())):
            places, values = zip(*chosen, strict=True)
            yield places, dict(zip(self.options, values, strict=True))

    def recorded(self, answer: Any, finding: Finding) -> tuple[object, str]:
        chosen = {name: answer[name] for name in self.options}
        words = (self._words(name, value) for name, value in chosen.items())
        return chosen, "; ".join(map(_record.words_of, words))

    def _words(self, name: str, value: Any) -> str:
        return next((words for option, words in self.options[name].items() if option == value), str(value))

    def restored(self, recorded: Any) -> object:
        if not isinstance(recorded, Mapping):
            return recorded
        return {
            name: next(
                (option for option in self.options.get(name, ()) if _record.plain(option) == value), value
            )
            for name, value in recorded.items()
        }

    def replied(self) -> list[str]:
        return [f"{name}={value}" for name, options in self.options.items() for value in options]

    def _check(self, answer: Any) -> None:
        if not isinstance(answer, Mapping) or set(answer) != set(self.options):
            raise TypeError(f"expected the keywords {', '.join(self.options)}, got {short(answer)}")
        for name, options in self.options.items():
            if name in self.sliders and all(isinstance(value, int) for value in options):
                if real(name, answer[name], min(options), max(options)) % 1:
                    raise ValueError(f"{name} must be a whole number, got {answer[name]}")
            elif name in self.sliders:
                real(name, answer[name], min(options), max(options))
            elif answer[name] not in list(options):
                raise ValueError(f"{name} must be one of {list(options)}, got {short(answer[name])}")

    def _judged(self, answer: Any) -> Finding:
        self._check(answer)
        finding = self.grader(**answer)
        finding.reply = (
            "" if finding.ok else self._reply(*(f"{name}={value}" for name, value in answer.items()))
        )
        return finding


class FaultTask(DesignTask):
    """The answer is a time `at` and any further choices. The healthy run's scene follows the time slider."""

    kind = "Place the fault"
    sliders = ("at",)


class NumberTask(DesignTask):
    """The answer is a number."""

    kind = "Find a number"
    sliders = ("answer",)

    def recorded(self, answer: Any, finding: Finding) -> tuple[object, str]:
        return super().recorded(answer if isinstance(answer, Mapping) else {"answer": answer}, finding)

    def replied(self) -> list[str]:
        return []

    def _check(self, answer: Any) -> None:
        super()._check(answer if isinstance(answer, Mapping) else {"answer": answer})

    def _judged(self, answer: Any) -> Finding:
        self._check(answer)
        return self.grader(answer["answer"] if isinstance(answer, Mapping) else answer)


class EvidenceTask(Task):
    """The answer is the key of an option, or a list of keys."""

    kind = "Read the evidence"

    def offer(self, options: Mapping[str, str], several: bool) -> None:
        """Set the options. Short ones, such as the names of servers, are sorted instead of shuffled."""
        is_short = all(len(words.split()) <= 2 for words in options.values())
        order = sorted(options, key=options.__getitem__) if is_short else None
        self.options = {k: options[k] for k in order or _panel.shuffled(options, self.lesson.id, self.name)}
        self.several = several
        _check_count(2 ** len(options) if several else len(options))

    def fields(self) -> str:
        legend = "Choose all that apply" if self.several else "Choose one"
        return _panel.fieldset(legend, _panel.choice("choice", self.options, several=self.several))

    def typed(self) -> str:
        first = next(iter(self.options))
        listed = _typed.options("List all that apply" if self.several else "Choose one", self.options)
        return listed + _typed.answer(self.lesson, self.name, [first] if self.several else first)

    def answers(self) -> Iterator[tuple[Sequence[object], Any]]:
        for count in range(len(self.options) + 1) if self.several else [1]:
            for keys in itertools.combinations(self.options, count):
                yield keys, list(keys) if self.several else keys[0]

    def _keys(self, answer: Any) -> list[Any]:
        return list(answer) if self.several and isinstance(answer, (list, tuple, set)) else [answer]

    def recorded(self, answer: Any, finding: Finding) -> tuple[object, str]:
        keys = sorted(set(self._keys(answer)))
        words = "; ".join(_record.words_of(self.options[key]) for key in keys)
        return keys if self.several else answer, words or "none of them"

    def replied(self) -> list[str]:
        return list(self.options)

    def _check(self, answer: Any) -> None:
        if not all(key in list(self.options) for key in self._keys(answer)):
            raise ValueError(f"the options are {list(self.options)}, got {short(answer)}")

    def _judged(self, answer: Any) -> Finding:
        self._check(answer)
        keys = self._keys(answer)
        finding = self.grader(set(keys) if self.several else answer)
        mistaken = set(keys) ^ set(self.key.get("answer", keys)) if self.several else keys
        finding.reply = self._reply(*(key for key in self.options if key in mistaken))
        return finding


class OrderTask(Task):
    """The answer is a list of keys. The right order is that in which the events happen in a run."""

    kind = "Order the events"

    def __init__(
        self,
        lesson: Activities,
        name: str,
        text: str,
        walk: Walk,
        events: Mapping[str, tuple[str, str]],
        hints: Sequence[str],
    ) -> None:
        super().__init__(lesson, name, text, self._compare, hints, None)
        if not 3 <= len(events) <= EVENTS_MAX:
            raise ValueError(f"an order has 3 to {EVENTS_MAX} events, not {len(events)}")
        walk_events = {key: walk.find(cue) for key, (cue, _) in events.items()}
        self.times = {key: event.time for key, event in walk_events.items()}
        if len(set(self.times.values())) < len(events):
            raise ValueError(f"some of the events happen at the same time: {self.times}")
        order = sorted(events, key=self.times.__getitem__)
        if order == list(events):
            raise ValueError("the notebook must not list the events in the right order")
        self.options = {key: events[key][1] for key in _panel.shuffled(events, lesson.id, name, unlike=order)}
        self.walk, self._replies = walk, {key: self._reply(key) for key in events}
        for key in order:
            html = _page.inline(self.options[key])
            walk.add(walk_events[key], _page.plain(html), html)

    def fields(self) -> str:
        return _panel.fieldset("The first event goes on top", _panel.order(self.options))

    def typed(self) -> str:
        listed = _typed.options("List the events in the order in which they happen", self.options)
        return listed + _typed.answer(self.lesson, self.name, list(self.options))

    def answers(self) -> Iterator[tuple[Sequence[object], Any]]:
        return ((keys, list(keys)) for keys in itertools.permutations(self.options))

    def recorded(self, answer: Any, finding: Finding) -> tuple[object, str]:
        return answer, " → ".join(_record.words_of(self.options[key]) for key in answer)

    def replied(self) -> list[str]:
        return list(self.options)

    def _check(self, answer: Any) -> None:
        if not isinstance(answer, (list, tuple)) or sorted(map(str, answer)) != sorted(self.options):
            raise ValueError(f"expected a list of {list(self.options)} in your order, got {short(answer)}")

    def _compare(self, order: Sequence[str]) -> Finding:
        inverted_pairs = [
            pair for pair in itertools.combinations(order, 2) if self.times[pair[0]] > self.times[pair[1]]
        ]
        pair = inverted_pairs[0] if inverted_pairs else ()
        times = [Goal(self.options[key], f"at {time_text(self.times[key])}") for key in reversed(pair)]
        goal = Goal("Pairs in the wrong order", len(inverted_pairs), at_most=0)
        finding = Finding(goal, *times, run=self.walk)
        finding.reply = self._replies[pair[0]] if pair else ""
        return finding


def time_text(seconds: float) -> str:
    """Format a simulated time, in ms if it is below a second."""
    return units.quantity(seconds, "s", "ms" if 0 < seconds < 1 else "s", 5)
