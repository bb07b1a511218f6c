"""Structured warnings. Programs should test a notice's `code` and `subject`, never its sentence.

docs/reference/warnings.md explains each code and gives its remedy.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, Literal, NamedTuple

Code = Literal[
    "overload",  # the load exceeds a capacity, so there is no steady state
    "unsettled",  # the runs have not reached a steady state
    "guarantee",  # the settings are outside those for which an invariant is promised
    "warmup",  # a fault or another event falls into the warm-up
    "unreached",  # a fault, crash point or service was never exercised in any run
    "missed",  # a fault had no target in some runs, but took effect in others
    "unused",  # a setting does not apply; only searches and calls with all parameters do not refuse it
    "setting",  # anything else that a model says about its parameters
    "event",  # something happened in a run, such as reaching a limit
    "flat_axis",  # all results along an axis are equal
    "left_out",  # a run depends on a feature that the preset does not model
    "precision",  # an interval is wider than was asked for
    "own_code",  # a possible problem in the user's policies or nodes
    "outdated",  # stored rows come from other code
    "input",  # a part of a file was left out, or the data do not show something
    "other",  # from another library, or from a file that stores no codes
]
WITHOUT_EFFECT: tuple[Code, ...] = ("unused", "unreached", "missed", "flat_axis")
OF_MODEL: tuple[Code, ...] = ("overload", "warmup", "setting", "event")
# The subject of warnings about a checkpoint file. A sweep does not store such warnings, because a resumed
# result must equal a fresh one. A study has one file per sweep, and gives only the first warning per code.
CHECKPOINT = ("checkpoint",)
# Codes of warnings about a call's arguments rather than its points. A study passes these on from all the
# sweeps that it runs.
OF_ARGUMENTS: tuple[Code, ...] = ("input", "own_code", "outdated", "other")

# The coarser words that `Notice.kind` gives, and that lessons can expect.
Kind = Literal[
    "unused",
    "unreached",
    "flat_axis",
    "model",
    "unsettled",
    "guarantee",
    "left_out",
    "copies",
    "other",
]
_KINDS: dict[str, str] = {
    "missed": "unreached",
    **dict.fromkeys(OF_MODEL, "model"),
    **dict.fromkeys(("precision", "own_code", "outdated", "input"), "other"),
    **dict.fromkeys(("display", "study"), "other"),  # only in stored results
}


class Notice(NamedTuple):
    """One statement of a warning."""

    code: Code
    sentence: str
    names: tuple[str, ...] = ()  # the parameters, cells, services or metrics concerned
    rows: tuple[int, ...] = ()  # row numbers in the table `names[0]`, or in the preset's list of omissions
    source: str = ""  # what issued it, usually a model
    points: tuple[int, ...] = ()  # the sweep points concerned, ascending; empty for the whole result

    @property
    def subject(self) -> str:
        """What the warning is about."""
        return ", ".join(self.names)

    @property
    def kind(self) -> str:
        """The group of the notice's code ("unreached", "model" or "other"), or else the code itself."""
        return _KINDS.get(self.code, self.code)


def restore_notices(records: Iterable[Sequence[Any]]) -> tuple[Notice, ...]:
    """Return the notices whose members were stored as JSON. Members that a later version adds are ignored."""
    return tuple(
        Notice(code, sentence, tuple(names), tuple(rows), source, tuple(points))
        for code, sentence, names, rows, source, points, *_ in records
    )


def group_by_subject(notices: Iterable[Notice]) -> list[list[Notice]]:
    """Group notices that differ only in their sentence and points. Each group is sorted by first point."""
    groups: dict[object, list[Notice]] = {}
    for notice in dict.fromkeys(notices):
        key = (notice.code, notice.names, notice.rows, notice.source) if notice.points else notice
        groups.setdefault(key, []).append(notice)
    return [sorted(group, key=lambda notice: notice.points[:1]) for group in groups.values()]


def summarise(notices: Iterable[Notice]) -> list[Notice]:
    """Shorten each group of similar notices to its first point, adding "(at point 3 and 5 more)".

    The notices returned have the points of their whole group. They are for showing, not for storing.
    """
    summaries = []
    for group in group_by_subject(notices):
        points = tuple(sorted({point for notice in group for point in notice.points}))
        more = f" and {len(points) - 1} more" if len(points) > 1 else ""
        place = f" (at point {points[0]}{more})" if points else ""
        for notice in group:
            if notice.points[:1] == points[:1]:
                summaries.append(notice._replace(sentence=notice.sentence + place, points=points))
    return summaries


def sentences_of(notices: Sequence[Notice]) -> str:
    """The text of a warning without its source."""
    return "; ".join(notice.sentence for notice in notices)


def text(notices: Sequence[Notice]) -> str:
    """The text of a warning."""
    return f"{notices[0].source}: {sentences_of(notices)}" if notices[0].source else sentences_of(notices)


def about_own_code(subject: str, sentence: str) -> Notice:
    """The notice about a policy, a node or a parameter of the user."""
    return Notice("own_code", sentence, (subject,))


def does_not_apply(names: Sequence[str], condition: str, source: str) -> Notice:
    """Return the notice that the settings `names` have no effect because `condition` is false."""
    from distlab._base.word_lists import join_words

    effect = "have no effect: they apply" if len(names) > 1 else "has no effect: it applies"
    sentence = f"{join_words(names)} {effect} only if {condition}"
    return Notice("unused", sentence, tuple(names), source=source)


_is_expected: Callable[[Notice], bool] | None = None


def hide(is_expected: Callable[[Notice], bool] | None) -> None:
    """From now on, store the notices that a lesson expects, but neither raise nor show them."""
    global _is_expected
    _is_expected = is_expected


def is_hidden(notice: Notice) -> bool:
    """Return whether the running lesson expects this notice."""
    return _is_expected is not None and _is_expected(notice)


class _Call(NamedTuple):
    """A public call that has not ended; see `recording`."""

    notices: list[Notice]
    is_study: bool
    is_silent: bool


# The public calls that this thread is in, from the outermost to the innermost.
_calls: ContextVar[tuple[_Call, ...]] = ContextVar("calls", default=())


@contextmanager
def recording(*, study: bool = False, silent: bool = False) -> Iterator[list[Notice]]:
    """Treat a block as one public call, and yield the list to which its warnings are appended.

    Public calls nested in the block do not raise their warnings, but store them in their results.
    A `study` adopts their warnings with the codes OF_ARGUMENTS, and gives no warning twice.
    A `silent` block raises nothing, and no study adopts anything from it.
    """
    call = _Call([], study, silent)
    token = _calls.set((*_calls.get(), call))
    try:
        yield call.notices
    finally:
        _calls.reset(token)


def record(notices: Iterable[Notice]) -> list[Notice]:
    """Append notices to those of the current call, without raising them. Return those to be raised."""
    forwarded = list(notices)
    for depth, call in enumerate(reversed(_calls.get())):
        if depth > 0:
            adopted = OF_ARGUMENTS if call.is_study else ()
            forwarded = [notice._replace(points=()) for notice in forwarded if notice.code in adopted]
        if call.is_study and forwarded:
            already_recorded = set(call.notices)
            forwarded = [notice for notice in forwarded if notice not in already_recorded]
            checkpoint_codes = {notice.code for notice in already_recorded if notice.names == CHECKPOINT}
            forwarded = [
                notice
                for notice in forwarded
                if notice.names != CHECKPOINT or notice.code not in checkpoint_codes
            ]
        call.notices.extend(forwarded)
        if call.is_silent:
            return []
    return forwarded


def recorded() -> tuple[Notice, ...]:
    """Return the notices recorded so far in the current public call, without duplicates."""
    return tuple(dict.fromkeys(_calls.get()[-1].notices))
