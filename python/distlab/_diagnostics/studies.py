"""How a study gives and keeps its warnings.

A study tries overloaded points on purpose, so its runs are silent. The study picks those of the runs'
warnings that concern its answer, and issues them again. Warnings about the study's arguments always reach the
user, whichever run they come from.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Collection, Iterable
from typing import Any, ParamSpec, TypeVar

from distlab import _core
from distlab._base import notices, on_screen
from distlab._base.checks import refuse, warn
from distlab._base.notices import Code, Notice
from distlab._outputs.rows import Rows
from distlab._outputs.warned import format_sentences

FAILED_RUNS = "errors"  # the subject of the warning that counts the runs which ended with an error
# Notices with these codes are merged into one Python warning for each kind, as `dl.run` merges them.
MERGED_CODES: tuple[Code, ...] = ("overload", "warmup", "setting", "unsettled", "guarantee", "unused")


class HasWarnings(on_screen.Displayed):
    """Base class of a study's result. The empty default serves old pickles that lack `warnings`."""

    warnings: tuple[Notice, ...] = ()

    def __getstate__(self) -> dict[str, Any]:
        return vars(self) | {"pickled_by": _core.VERSION}

    def __setstate__(self, state: dict[str, Any]) -> None:
        writer = state.pop("pickled_by", None)
        vars(self).update(state)
        if writer != _core.VERSION:
            from distlab._stored.studies import upgrade_study

            upgrade_study(self, writer)


class HasNotices(on_screen.Displayed):
    """Base class of a study's result whose `warnings` are strings. `notices` has them as Notice objects."""

    notices: tuple[Notice, ...] = ()


Arguments = ParamSpec("Arguments")
Result = TypeVar("Result", bound=HasWarnings | HasNotices | Rows)


def keeps_warnings(study: Callable[Arguments, Result]) -> Callable[Arguments, Result]:
    """Decorate a study so that the warnings recorded while it runs are stored in its result."""

    @functools.wraps(study)
    def call(*args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
        with notices.recording(study=True):
            result = study(*args, **kwargs)
            holder = result.data if isinstance(result, Rows) else result
            attribute = "notices" if isinstance(result, HasNotices) else "warnings"
            vars(holder)[attribute] = notices.recorded()  # vars() also works on a frozen dataclass
        return result

    return call


def add_warnings(result: HasWarnings | Rows, earlier: Iterable[Notice]) -> None:
    """Prepend to a result's warnings those issued before the study began, while its arguments were read."""
    holder = result.data if isinstance(result, Rows) else result
    vars(holder)["warnings"] = tuple(dict.fromkeys([*earlier, *result.warnings]))


def pass_on(warnings: Iterable[Notice]) -> None:
    """Issue stored warnings again in the current call. A study skips those that it has already recorded."""
    groups: dict[object, list[Notice]] = {}
    for notice in warnings:
        # A study records warnings about its arguments without points. Drop the points here too, so that the
        # notice is recognised as a duplicate.
        if notice.code in notices.OF_ARGUMENTS:
            notice = notice._replace(points=())
        topic = notice.kind if notice.code in MERGED_CODES else (notice.code, notice.names, notice.rows)
        groups.setdefault((topic, notice.source), []).append(notice)
    for group in groups.values():
        if group[0].code == "unused":
            refuse(*group)
        else:
            warn(*group)


def format_warnings(warnings: Iterable[Notice], explained: Collection[Code] = ()) -> list[str]:
    """Return a line of a report for each warning, except for the codes that the report has `explained`."""
    return format_sentences([notice for notice in warnings if notice.code not in explained], "Warning: ")
