"""Checks of measured against expected values, verdicts, and hidden seeds."""

from __future__ import annotations

import hashlib
import math
from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import units
from distlab.lesson import _page
from distlab.lesson._record import learner as learner  # noqa: PLC0414

if TYPE_CHECKING:
    from numpy.typing import ArrayLike

Z_LIMIT = 3.0  # standard errors; a sound simulator exceeds it in 3 of 1000 checks
EXACT = 1e-9  # relative: what rounding may change


class Check:
    """One claim: expected, measured, and the verdict of a z-test or a tolerance."""

    def __init__(
        self,
        name: str,
        expected: ArrayLike,
        measured: ArrayLike,
        se: ArrayLike | None = None,
        tolerance: float | None = None,
        unit: str = "",
        scale: float = 1.0,
        limit: float | None = None,
    ) -> None:
        if (se is None) == (tolerance is None):
            raise ValueError(
                f"check {name!r} needs either se= (a z-test) or tolerance= (a relative difference)"
            )
        self.name, self.unit, self.scale = name, unit, scale
        self.expected, self.measured = (
            np.atleast_1d(np.asarray(v, dtype=float)) for v in (expected, measured)
        )
        self.expected, self.measured = np.broadcast_arrays(self.expected, self.measured)
        gap = np.abs(self.measured - self.expected)
        if se is not None:
            error = np.broadcast_to(np.asarray(se, dtype=float), gap.shape)
            self.limit = z_limit(gap.size) if limit is None else limit
            with np.errstate(divide="ignore", invalid="ignore"):
                self.distance = np.where(gap == 0, 0.0, gap / error)
            self.kind = "standard errors"
        else:
            self.limit = float(tolerance or 0.0)
            self.distance = gap / np.maximum(np.abs(self.expected), 1e-300)
            self.kind = "relative"
        self.expected, self.measured, self.distance = (
            values.reshape(-1) for values in (self.expected, self.measured, self.distance)
        )
        finite = np.isfinite(self.measured) & np.isfinite(self.expected) & np.isfinite(self.distance)
        self.worst = int(np.argmax(np.where(finite, self.distance, math.inf)))
        self.ok = bool(finite.all() and (self.distance <= self.limit).all())

    def body(self, remark: str = "") -> str:
        """The badge."""
        k = self.worst
        pair = " · ".join(
            f"{word} <b>{self._number(values[k])}</b>"
            for word, values in (("expected", self.expected), ("measured", self.measured))
        )
        many = f" (the worst of {self.distance.size})" if self.distance.size > 1 else ""
        far = self.distance[k]
        errors = "standard error" if f"{far:.2g}" == "1" else "standard errors"
        gap = (
            f"{far:.2g} {errors} apart, allowed {self.limit:.2g}"
            if self.kind != "relative"
            else f"{far:.2%} apart, allowed {self.limit:.2%}"
        )
        mark, colour = ("✓ holds", "green") if self.ok else ("✗ fails", "red")
        text = f'<span class="dl-head">{mark}</span> · {_page.inline(self.name)}: {pair}{many}'
        gap += remark and f". {remark}"
        exact = self.ok and self.limit <= EXACT and self.kind == "relative"
        return _page.box(text if exact else f'{text}<br><span class="dl-small">{gap}</span>', colour)

    def _number(self, value: float) -> str:
        text = units.number(value * self.scale)
        return f"{text} {self.unit}" if self.unit else text

    def _ipython_display_(self) -> None:
        """Display nothing: the lesson has already shown the badge."""

    def __repr__(self) -> str:
        return f"<Check {self.name!r} {'holds' if self.ok else 'fails'}>"


def z_limit(count: int) -> float:
    """Standard errors allowed for each of `count` points: the Šidák correction of Z_LIMIT."""
    from statistics import NormalDist

    both = 2 * (1 - NormalDist().cdf(Z_LIMIT))
    return NormalDist().inv_cdf(1 - (1 - (1 - both) ** (1 / count)) / 2)


class Verdict:
    """The grade of one answer; `.ok` is None for a question left open."""

    def __init__(self, ok: bool | None, sentences: Sequence[tuple[bool, str]] = (), note: str = "") -> None:
        self.ok, self.sentences, self.note = ok, list(sentences), note

    def body(self) -> str:
        """The badge, one line for each condition."""
        if self.ok is None:
            return _page.box(_page.inline(self.note or "Not answered yet."))
        lines = "".join(f"<br>{'✓' if ok else '✗'} {_page.inline(text)}" for ok, text in self.sentences)
        head = "✓ That works." if self.ok else "✗ Not yet."
        tail = f"<br>{_page.inline(self.note)}" if self.note else ""
        return _page.box(f'<span class="dl-head">{head}</span>{lines}{tail}', "green" if self.ok else "red")

    def __bool__(self) -> bool:
        return bool(self.ok)

    def _repr_html_(self) -> str:
        return _page.page(self.body())

    def __repr__(self) -> str:
        return _page.plain(self.body())


def secret(*parts: str) -> int:
    """A number that follows from names and cannot be guessed from looking at the page."""
    digest = hashlib.sha256("/".join(("distlab", *parts)).encode()).digest()
    return int.from_bytes(digest[:6], "big")
