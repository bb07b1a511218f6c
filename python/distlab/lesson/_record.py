"""A learner's answers, kept in the outputs of their notebook, where `distlab grade` reads them.

Each question has one output, a line that begins with "Recorded". Its metadata holds the answers, never a
verdict. The output is updated through its display id, so an answer given in a widget is saved with the
notebook too. The answers are also written to a "side file" next to the file of guesses, from which they are
restored after a kernel restart. Each edition of a lesson has its own side file, because its questions may
differ.

A notebook that arrives with answers from elsewhere gets a private side file when its lesson starts, so that
those answers never leak into another notebook in the folder. The first answer to a question is given a random
`id`, which distinguishes a later state of the same record from somebody else's record.
"""

from __future__ import annotations

import json
import os
import time
import uuid
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import quote

from distlab import _core
from distlab._base import browser, editions, front_end
from distlab._base.checks import warn
from distlab._base.files import write_text
from distlab._markup.markup import escape, style
from distlab._stored import answers
from distlab.lesson import _page, _saved, _store

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab.lesson._activities import Activities
    from distlab.lesson._guess import Poll

KEY = "distlab/answer"  # in the metadata of an output
GUESS = "(guess)"  # the task name under which the guess is recorded
WORDS_MAX = 300
LOST = "This answer is not in the notebook yet. Run this cell again before you save."
# The entries by (edition, learner, task), cached for the life of the kernel.
_kept: dict[tuple[str, str, str], JsonObject] = {}
_sides: dict[str, str] = {}  # by edition: the name of its side file, if the notebook has its own


def learner() -> str:
    """The learner's name, which varies the order of options and the numbers of laboratories; may be empty."""
    return os.environ.get("DISTLAB_LEARNER", "").strip()


def is_on() -> bool:
    """Are answers recorded? Not for the book, and not in tests of the lessons."""
    if _page.shell() is None or _page.flag("DISTLAB_BOOK"):
        return False
    return _page.person() or not _page.flag("DISTLAB_FAST")


def plain(value: object) -> Any:
    """Return a value as it would be after a round trip through JSON. What JSON cannot hold becomes text."""

    def to_json(part: object) -> object:
        if isinstance(part, (set, frozenset)):
            return sorted(part, key=repr)
        return part.tolist() if hasattr(part, "tolist") else repr(part)

    try:
        return json.loads(json.dumps(value, default=to_json), parse_constant=str)
    except (TypeError, ValueError):
        return repr(value)


def is_entry(candidate: object) -> bool:
    """Return whether `candidate` has the keys and types of an entry that `Record` stores."""
    kinds = {"lesson": str, "task": str, "learner": str, "version": str, "words": str, "attempts": int}
    kinds |= {"time": int, "opened": int, "offered": int, "first": object, "last": object}
    if not isinstance(candidate, dict) or not candidate.keys() >= kinds.keys():
        return False
    return (
        all(isinstance(candidate[name], kind) for name, kind in kinds.items()) and candidate["attempts"] > 0
    )


def _edition_of(lesson: Activities) -> str:
    return f"{quote(lesson.id, safe='')}@{lesson.edition}"


def _side_file(name: str) -> Path | None:
    guesses = _store.place()
    return guesses and guesses.with_name(f"{guesses.stem}.{name}.answers")


def _read_side_file(path: Path | None) -> list[JsonObject]:
    """The entries of a side file; an unreadable file counts as empty."""
    try:
        return list(filter(is_entry, json.loads(path.read_bytes()))) if path else []
    except (OSError, ValueError, TypeError):
        return []


def _key_of(entry: JsonObject) -> tuple[str, str, str]:
    return entry["lesson"], entry["learner"], entry["task"]


def _write(path: Path | None, entries: list[JsonObject]) -> bool:
    """Replace a side file, and return whether that worked. A read-only folder must not stop a lesson."""
    if path is None:
        return False
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        write_text(path, [json.dumps(entries, indent=1)])
    except OSError:
        return False
    return True


def _is_same_record(first: JsonObject, second: JsonObject) -> bool:
    """Return whether two entries are states of the same record."""
    if _key_of(first) != _key_of(second):
        return False
    if "id" in first or "id" in second:
        return first.get("id") == second.get("id")
    return answers.agree_without_ids(first, second)


def _share_an_id(known: list[JsonObject], from_notebook: list[JsonObject]) -> bool:
    return any("id" in entry and _is_same_record(entry, other) for entry in known for other in from_notebook)


def _is_same_work(known: list[JsonObject], from_notebook: list[JsonObject]) -> bool:
    """Return whether both lists are one person's answers.

    A shared id proves it. Otherwise the lists must share a question, and agree on all that they share.
    """
    matches = [
        _is_same_record(entry, other)
        for entry in known
        for other in from_notebook
        if _key_of(entry) == _key_of(other)
    ]
    return _share_an_id(known, from_notebook) or (bool(matches) and all(matches))


def _merge_entries(entries: Iterable[JsonObject]) -> list[JsonObject]:
    """Return one entry for each question: the last record, in its latest state.

    Merging never lowers that record's count of attempts, or forgets that its solution was opened.
    """
    latest: dict[tuple[str, str, str], JsonObject] = {}
    for entry in entries:
        previous = latest.get(_key_of(entry), entry)
        states = [previous, entry] if _is_same_record(previous, entry) else [entry]
        solution_events = {how: states[0][how] or entry[how] for how in ("opened", "offered")}
        latest[_key_of(entry)] = (
            max(states, key=lambda state: (state["attempts"], state["time"])) | solution_events
        )
    return list(latest.values())


def _answers_in_notebook(lesson: Activities, notebook: Path, side: Path) -> list[JsonObject]:
    """The answers to this edition in a saved notebook, the oldest first."""
    entries: list[Any] = _saved.in_outputs(notebook, KEY)
    if not all(map(is_entry, entries)):
        warn(f"{notebook.name} has a damaged answer; answer again where the line 'Recorded' is missing")
    entries = [entry for entry in entries if is_entry(entry) and entry["lesson"] == lesson.id]

    def read_other_editions() -> list[JsonObject]:
        others = (path for path in side.parent.glob("*.answers") if not path.name.startswith(f"{side.stem}."))
        return [entry for path in others for entry in _read_side_file(path)]

    entries = answers.select_edition(entries, lesson.edition, read_other_editions)
    return sorted(entries, key=lambda entry: entry["time"])


def resume(lesson: Activities) -> None:
    """Load the answers in the saved notebook, before a save drops those whose cells have not run again."""
    edition = _edition_of(lesson)
    if not (is_on() and (shared := _side_file(edition)) and (notebook := _saved.file())):
        return
    is_beside = os.path.realpath(shared.parent.parent) == os.path.realpath(notebook.parent)
    # Prefer the bare file name, which survives a move of the folder.
    name = notebook.name if is_beside else str(notebook)
    from_notebook = _answers_in_notebook(lesson, notebook, shared)
    own_side_name = f"{edition}.{editions.digest(name)}"
    saved_entries = _merge_entries(from_notebook)
    for side in (own_side_name, edition):
        known = _read_side_file(_side_file(side))
        if known and (not from_notebook or _is_same_work(known, saved_entries)):
            break
    else:
        known = []
    entries = _merge_entries([*known, *from_notebook])
    is_stale = bool(known) and side != _sides.get(edition, edition)
    gained = [entry["task"] for entry in entries if entry not in saved_entries]
    # Without a shared id, the records may match only by chance.
    if from_notebook and gained and not _share_an_id(known, from_notebook):
        warn(
            f"{notebook.name} takes over answers that were given in this folder: {', '.join(gained)}. "
            "Nothing records whose they are. If the notebook is somebody else's, "
            "close it without saving, and open it in an empty folder"
        )
    elif entries != known:
        side, is_stale = own_side_name, _write(_side_file(own_side_name), entries)
    if entries != known and learner() not in (names := [entry["learner"] for entry in entries]):
        warn(
            f"this notebook had answers with DISTLAB_LEARNER={names[0]!r}, but it is now {learner()!r}; "
            "if they are yours, set that name in os.environ and run all cells again"
        )
    _sides[edition] = side
    for slot in [slot for slot in _kept if is_stale and slot[0] == edition]:
        del _kept[slot]
    for entry in entries:
        _kept.setdefault((edition, entry["learner"], entry["task"]), entry)


def keep_saved_answers() -> None:
    """Put the answers of the saved notebook into an invisible output of the running cell.

    "Run all" clears all outputs. If this cell then fails, a save would leave the notebook without answers.
    """
    if not (is_on() and (notebook := _saved.file())):
        return
    from IPython.display import display

    entries = {json.dumps(entry): entry for entry in _saved.in_outputs(notebook, KEY)}
    for entry in entries.values():
        display({"text/plain": ""}, metadata=browser.for_page({KEY: entry}), raw=True)


def _message_type(message: JsonObject) -> str | None:
    """Return the type of a Jupyter message. Only ipykernel copies it from the header to the top level."""
    return message.get("header", message).get("msg_type")


class Record:
    """The first and the last answer to one question, and the number of attempts.

    In its entry, `opened` is the number of attempts after which the learner opened the worked solution of a
    task that they had not solved, or 0. `offered` is the number of attempts after which the solution was
    displayed in a front end that cannot report whether it was opened, or 0.
    """

    def __init__(self, lesson: Activities, task: str, advice: str = "The last answer counts.") -> None:
        """Prepare the record of one task. Nothing is displayed until `place` is called."""
        self.key, self.advice = (lesson.id, learner(), task), advice
        self._edition, self._number = _edition_of(lesson), lesson.edition
        self._slot = (self._edition, learner(), task)
        self._ids: list[str] = []

    @property
    def _file(self) -> Path | None:
        return _side_file(_sides.get(self._edition, self._edition))

    @property
    def entry(self) -> JsonObject | None:
        """The stored entry for this question, from memory or else from the side file; None without one."""
        if self._slot not in _kept:
            _kept.update(
                (self._slot, stored) for stored in _read_side_file(self._file) if _key_of(stored) == self.key
            )
        return _kept.get(self._slot)

    def place(self) -> None:
        """Display the "Recorded" line in the running cell. The line is empty until there is an answer."""
        if is_on():
            self._ids.append(uuid.uuid4().hex)
            self._show(self._ids[-1], update=False)

    def repeat(self) -> None:
        """Display the "Recorded" line again if the answer was given by running a cell.

        The original line may be stale, and no widget is there to warn of that.
        """
        kernel = getattr(_page.shell(), "kernel", None)
        if kernel is not None and _message_type(kernel.get_parent()) == "execute_request":
            self.place()

    def add(self, answer: object, words: str, question: str = "") -> None:
        """Record an answer. The same answer twice in a row is one attempt, so that cells can run again.

        A guess gives the digest of its `question`. The entry keeps the guess at each wording, because the
        reader can undo an edit, and another notebook in the folder can still have the earlier wording.
        """
        if not is_on():
            return
        answer, (lesson, learner_name, task) = plain(answer), self.key
        first_attempt = {"id": uuid.uuid4().hex, "edition": self._number, "first": answer}
        entry: JsonObject = self.entry or first_attempt | {"attempts": 0, "opened": 0, "offered": 0}
        more = {"guesses": answers.list_guesses(entry) | {question: answer}} if question else {}
        if not entry["attempts"] or entry["last"] != answer or not more.items() <= entry.items():
            identity = {"lesson": lesson, "task": task, "learner": learner_name, "version": _core.VERSION}
            last = {"last": answer, "words": words[:WORDS_MAX], "time": int(time.time())}
            self._keep(entry | identity | last | more | {"attempts": entry["attempts"] + 1})

    def solution(self, how: str) -> None:
        """Record that the worked solution is "opened" or "offered"."""
        if is_on() and (entry := self.entry) and not entry[how]:
            self._keep(entry | {how: entry["attempts"]})

    def _keep(self, entry: JsonObject) -> None:
        """Store the entry in memory and in the side file, and update its "Recorded" lines."""
        _kept[self._slot] = entry
        for display_id in () if front_end.at_prompt() else self._ids:
            self._show(display_id, update=True)
        _write(
            self._file,
            [*(stored for stored in _read_side_file(self._file) if _key_of(stored) != self.key), entry],
        )

    @property
    def _mark(self) -> str:
        """The CSS class that the "Recorded" line has only while it shows the latest attempt."""
        return f"dl-attempt-{self.entry['attempts']}" if self.entry else ""

    def receipt(self) -> JsonObject:
        """Return what a panel needs to check that the "Recorded" line was updated (Receipt in panel.js).

        After a reload of the page, Jupyter no longer updates old outputs, and only the page can detect that.
        """
        return {"recorded": {"mark": self._mark, "lost": LOST}} if self._ids and self.entry else {}

    def warning(self) -> str:
        """Return an HTML box that is visible only while the "Recorded" line is out of date."""
        if not self.receipt():
            return ""
        name = f"lost-{self._ids[0]}"
        rule = f"#{name}{{display:none}}.jp-Cell:not(:has(.{self._mark})) #{name}{{display:block}}"
        return f'{style(rule)}<div id="{name}" role="alert">{_page.page(_page.box(LOST, "red"))}</div>'

    @property
    def line(self) -> str:
        """The text of the "Recorded" line; empty before the first answer."""
        if (entry := self.entry) is None:
            return ""
        facts = [f"attempt {entry['attempts']}"] if entry["attempts"] > 1 else []
        facts += ["solution opened"] if entry["opened"] else []
        aside = f" ({', '.join(facts)})" if facts else ""
        return f"Recorded: {entry['words']}{aside}. {self.advice}"

    def _show(self, display_id: str, update: bool) -> None:
        from IPython.display import display

        line, entry = self.line, self.entry
        html = line and _page.page(f'<p class="dl-small {self._mark}" role="status">{escape(line)}</p>')
        data = {"text/html": html, "text/plain": line}
        metadata = {KEY: entry} if entry else {}
        display(data, metadata=browser.for_page(metadata), raw=True, display_id=display_id, update=update)


def of_guess(poll: Poll) -> Callable[[], None]:
    """Display the "Recorded" line of a guess, and return a function that records the committed guess."""
    poll.record.place()

    def record_guess() -> None:
        # The guess of an earlier release stays as it was recorded.
        is_old = poll.is_restored and not answers.list_guesses(poll.record.entry or {})
        if (answer := poll.committed) and not is_old:
            words = [words_of(poll.options[key]) for key in answer.get("choice", answer.get("order", ()))]
            if "low" in answer:
                words.append(f"{float(answer['low'][0]):g} to {float(answer['high'][0]):g} {poll.unit}")
            poll.record.add(answer, "; ".join(words).strip(), question=poll.digest)

    return record_guess


def words_of(markup: str) -> str:
    """An option without its markup and its full stop."""
    return _page.plain(_page.inline(markup)).removesuffix(".")
