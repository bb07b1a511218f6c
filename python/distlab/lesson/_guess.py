"""The guess of a lesson: a curve, an outcome, an order or a number."""

from __future__ import annotations

import difflib
import itertools
import json
import math
import re
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from numpy.typing import ArrayLike

from distlab._base import units
from distlab._markup.markup import escape
from distlab._pages import twin
from distlab._stored import answers
from distlab.lesson import _grade, _page, _panel, _record, _store, _typed
from distlab.lesson._curves import Curves
from distlab.lesson._range import Guess

if TYPE_CHECKING:
    from distlab._base.aliases import Axes, JsonObject
    from distlab._plots.scales import Scale
    from distlab.lesson._activities import Activities
    from distlab.lesson._panel_widget import Panel

NEAR = 0.1  # an option's number within this fraction of the measured one gives the answer away
SAME_WORDS = 0.9  # two options whose words are more similar than this look alike


def on_record(question: JsonObject) -> str:
    """Return an HTML note if the reader's next guess will not be the stored one, and otherwise ""."""
    remark = _store.remark(question) if _page.person() else ""
    return f"<p><small>{escape(remark)}</small></p>" if remark else ""


def _read_form(answer: _panel.Answer) -> tuple[Sequence[str], float | None, float | None]:
    """Return the options and the ends of the range that the values of a form hold."""
    low, high = (float(answer[name][0]) if name in answer else None for name in ("low", "high"))
    return answer.get("choice", answer.get("order", ())), low, high


class Poll:
    """A lesson's guess: it shows the question, takes the reader's answer, and draws it on the result."""

    def __init__(
        self,
        lesson: Activities,
        question: str,
        *,
        curves: Mapping[str, tuple[str, ArrayLike]] | None = None,
        outcomes: Mapping[str, str] | None = None,
        order: Mapping[str, str] | None = None,
        number: str = "",
        unit: str = "",
        at: float | None = None,
        x: tuple[str, Sequence[float] | Sequence[str]] | None = None,
        y: str = "",
        logx: bool = False,
        logy: bool = False,
    ) -> None:
        options_by_kind = {"curves": curves, "outcomes": outcomes, "order": order}
        kinds = [kind for kind, options in options_by_kind.items() if options]
        if len(kinds) > 1 or not (kinds or number):
            raise ValueError("a guess has one of curves=, outcomes= and order=, or number=, or both")
        if bool(curves) != bool(x and y):
            raise ValueError("curves=, x=(label, values) and y=label go together")
        self.lesson, self.question = lesson, question
        self.kind = kinds[0] if kinds else "number"
        self.number, self.unit, self.at = number, unit, at
        words = {key: curve[0] for key, curve in curves.items()} if curves else dict(outcomes or order or {})
        if not all(key.isidentifier() for key in words):
            raise ValueError(f"the keys of options must be names such as 'flat', got {list(words)}")
        self._written = list(words)
        self.options = {k: words[k] for k in _panel.shuffled(words, lesson.id, unlike=self.key.get("right"))}
        self.curves = Curves(x[1], {k: v[1] for k, v in curves.items()}, logx, logy) if curves and x else None
        self._axes: dict[str, Any] = {"x": x[0], "y": y, "logx": logx, "logy": logy} if x else {}
        self.committed: _panel.Answer | None = None
        self.record = _record.Record(lesson, _record.GUESS, "The first guess counts.")
        self.measured = math.nan  # the measured answer to `number`; NaN until a plot has supplied it
        self._has_result = False
        self.is_restored = False  # whether `committed` comes from an earlier kernel
        self._widget: Panel | None = None
        self._place: twin.Twin | None = None
        self._name = ""  # the expression that names this guess in the notebook

    def _ipython_display_(self) -> None:
        """Display nothing: `ask` has already shown it."""

    @property
    def key(self) -> JsonObject:
        """The guess's part of the answer key."""
        return dict(self.lesson.key.get("guess", {}))

    def resume(self, previous: Poll | None) -> None:
        """Keep the reader's guess if they have answered this question, in this kernel or an earlier one."""
        if previous is not None and previous.digest == self.digest:
            self.committed, self.is_restored = previous.committed, previous.is_restored
            self._take_over(previous)
        if self.committed is None and _page.attended():
            self.committed = self._read_recorded()
            self.is_restored = self.committed is not None

    @property
    def digest(self) -> str:
        """A text that changes with the question or its options. The record stores it beside the answer."""
        options = itertools.chain.from_iterable(sorted(self.options.items()))
        return str(_grade.secret(self.question, self.kind, self.number, self.unit, *options))

    def _read_recorded(self) -> _panel.Answer | None:
        """Return the recorded guess, if there is one that answers this question."""
        entry = self.record.entry if _record.is_on() else None
        recorded = answers.select_guess(entry, self.digest) if entry else None
        try:
            fits = recorded and self._check(*_read_form(recorded)).keys() == recorded.keys()
        except (ValueError, TypeError, LookupError):  # its options have changed, or the record is damaged
            return None
        return recorded if fits else None

    def _take_over(self, previous: Poll) -> None:
        """Copy further state from an earlier poll of the same question. Subclasses override this."""

    def _opened(self) -> None:
        """Show the outputs that were waiting for the guess. Subclasses override this."""

    def _nearest(self) -> str | None:
        """The curve that lies closest to the result, if they can be compared."""
        return None

    def _legend(self) -> str:
        if not self.curves:
            return "Put them in order" if self.kind == "order" else "Choose one"
        x, y = (self._axes[k] + (", logarithmic" if self._axes[f"log{k}"] else "") for k in "xy")
        return f"↑ {y} · → {x}"

    def _pictures(self) -> dict[str, str]:
        return {key: self.curves.picture(key, not self.number) for key in self.options} if self.curves else {}

    def _fields(self) -> str:
        fields = ""
        if self.kind == "order":
            fields = _panel.fieldset(self._legend(), _panel.order(self.options))
        elif self.options:
            fields = _panel.fieldset(self._legend(), _panel.choice("choice", self.options, self._pictures()))
        if not self.number:
            return fields
        ends = " ".join(
            f'<label>{word} <input type="text" name="{name}" inputmode="decimal" autocomplete="off"></label>'
            for word, name in (("from", "low"), ("to", "high"))
        )
        legend = f"{self.number}: give a range that you are 90 % sure of"
        return fields + _panel.fieldset(legend, f"{ends} {_page.inline(self.unit)}")

    def ask(self) -> None:
        """Show the question."""
        question = self.lesson.text(self.question)
        question += "" if self.committed else on_record(self._entry())
        html = _panel.card("Your guess", question + _panel.form(self._fields(), "Commit", "dl-poll"))
        facts = {"guess": f"distlab:{self.lesson.id}:{_grade.secret(self.question, *sorted(self.options))}"}
        if not _page.attended():
            _panel.show(html, facts)
            return
        self._name = twin.assigned() or _typed.path(self.lesson, "prediction")
        self._place = twin.Twin(_page.widgets() if _panel.has_widgets() else None)
        if self._place.tools:
            from distlab.lesson._panel_widget import Panel

            self._widget = Panel(html, facts | {"answer": self.committed}, self._take)
            self._place.fill([self._widget])
        self._show_typed()

    def _show_typed(self) -> None:
        """Show the question's fallback for front ends without widgets, with the call to type."""
        if self._place is None:
            return
        body = self.lesson.text(self.question)
        body += "" if self.committed else on_record(self._entry())
        if self.options:
            body += _typed.options(self._legend(), self.options, self._pictures())
        if self.committed is None:
            body += _typed.guess(self._name, self.kind, list(self.options), self.number, self.unit)
        else:
            body += _typed.committed(self.committed)
        self._place.show(_panel.block(_panel.card("Your guess", body), {}))

    def _take(self, answer: _panel.Answer) -> JsonObject:
        """Commit the answer sent by the panel's form, and return the guess that counts."""
        options, low, high = _read_form(answer)
        self.commit(*options, low=low, high=high)
        return {"committed": self.committed} | self.record.receipt()

    def _check(self, options: Sequence[str], low: float | None, high: float | None) -> _panel.Answer:
        """Return a guess as the values of the form, or raise ValueError if it does not fit the question."""
        count = {"order": len(self.options), "number": 0}.get(self.kind, 1)
        if len(options) != count or len(set(options) & set(self.options)) != count:
            raise ValueError(f"expected {count} of the options {list(self.options)}, got {list(options)}")
        answer = {"order" if self.kind == "order" else "choice": list(options)} if options else {}
        if self.number:
            if isinstance(low, str) or isinstance(high, str):
                raise TypeError(f"low and high must be numbers without a unit, got {low!r} and {high!r}")
            if low is None or high is None or not -math.inf < low <= high < math.inf:
                raise ValueError(f"expected a range with low <= high, got low={low}, high={high}")
            answer |= {"low": [str(low)], "high": [str(high)]}
        elif low is not None or high is not None:
            raise ValueError("this guess asks for no range")
        return answer

    def commit(self, *options: str, low: float | None = None, high: float | None = None) -> None:
        """Record a guess: the key of one option or all keys in order, and the range if one is asked for."""
        if self.committed is not None:
            _page.show(_page.box("You have committed already, and the first guess counts.", "blue"))
            return
        answer = self.committed = self._check(options, low, high)
        self._save()
        if self._widget is not None:
            self._widget.facts = json.dumps(json.loads(self._widget.facts) | {"answer": answer})
        self._show_typed()
        self._opened()

    def _entry(self) -> JsonObject:
        """Return the question as it is stored. The right answer is included only once it has been shown."""
        right = self.key.get("right", "") if self._has_result else ""
        return {
            "lesson": self.lesson.id,
            "question": self.question,
            "options": list(self.options) if self.kind != "order" else [],
            "right": right if isinstance(right, str) else ", ".join(right),
            "truth": self.measured if self.number and math.isfinite(self.measured) else None,
            "unit": self.unit,
        }

    def _save(self) -> None:
        if self.is_restored and not _store.has(self._entry()):
            return  # the notebook comes from another folder, and may be somebody else's
        if answer := self.committed:
            options, low, high = _read_form(answer)
            inside = low is not None and high is not None and low <= self.measured <= high
            choice = ", ".join(options)
            _store.save(self._entry() | {"choice": choice, "low": low, "high": high, "inside": inside})

    def axes(self) -> dict[str, Any]:
        """Return the question's axis labels and scales, which are the defaults of a plot with `guess=`."""
        return {f"{name}label" if name in ("x", "y") else name: value for name, value in self._axes.items()}

    def draw_on(self, ax: Axes, x: Scale, y: Scale | None, last: float) -> str:
        """Draw the reader's curve and range if the units fit, and return the guess in words."""
        if self.committed is None:
            return "Commit to a guess and draw this again, to see it here." if _page.person() else ""
        chosen = self.committed.get("choice", self.committed.get("order", []))
        words = [" → ".join(_page.plain(_page.inline(self.options[key])) for key in chosen)]
        x_factor = x.from_unit(units.split_label(self._axes["x"])[1]) if self.curves else 1.0
        if (
            self.curves
            and y
            and x_factor
            and (y_factor := y.from_unit(units.split_label(self._axes["y"])[1]))
        ):
            self.curves.draw(ax, chosen[0], x_factor, y_factor)
        if self.number:
            low, high = (float(self.committed[end][0]) for end in ("low", "high"))
            words.append(units.joined(f"{units.number(low)} to {units.number(high)}", self.unit))
            if y and x_factor and (y_factor := y.from_unit(self.unit)):
                Guess("", y_factor * low, y_factor * high).bar_at(
                    ax, last if self.at is None else x_factor * self.at
                )
        return "Your guess: " + "; ".join(filter(None, words))

    def _shot(self, png: bytes, alt: str, overlay: str) -> str:
        """Return HTML with the plot, the overlay of guessed curves, and a hidden legend for each option."""
        image = _page.image(png, alt)
        keys = "".join(
            f'<p class="yours if-mine" hidden data-option="{key}">{"<i></i>" if overlay else ""}'
            f"<b>Your guess:</b> {_page.inline(words)}</p>"
            for key, words in self.options.items()
        )
        return f'{keys}<div class="shot">{image}{overlay}</div>'

    def _replies(self) -> str:
        right = self.key.get("right")
        replies = {key: self.lesson.text(reply) for key, reply in self.key.get("replies", {}).items()}
        names = {key: f"<b>{_page.inline(words)}</b>" for key, words in self.options.items()}
        body = ""
        if self.number and not math.isnan(self.measured):
            value = units.joined(units.number(self.measured, 3), self.unit)
            body = f'<p class="measured">{_page.inline(f"{self.number}: **{value}**")}.<span></span></p>'
        if self.kind == "order" and right:
            items = "".join(
                f'<li data-option="{key}" data-place="{k}">{names[key]}<span class="place"></span>'
                f"{replies.get(key, '')}</li>"
                for k, key in enumerate(right, 1)
                if key in names
            )
            body += _panel.verdict(None, f"<p>The measured order:</p><ol>{items}</ol>")
        elif right:
            others = ""
            for key, name in names.items():
                reply_html = f"<p>{'✓' if key == right else '✗'} {name}</p>{replies.get(key, '')}"
                body += f'<div class="if-mine" hidden data-option="{key}">'
                body += f"{_panel.verdict(key == right, reply_html)}</div>"
                others += f'<div class="unless-mine" data-option="{key}">{reply_html}</div>'
            body += _page.fold("The other options", others)
        name = escape(self.lesson.id)
        return f'{body}<a class="aside" download="{name}-guess.json">Save your guess as a file</a>'

    def flaws(self) -> list[str]:
        """List the flaws that give the answer away or make the guess unfair. Tests allow none."""
        right = self.key.get("right")
        alike = self.curves.alike() if self.curves else []
        alike += [
            (a, b)
            for (a, first), (b, second) in itertools.combinations(self.options.items(), 2)
            if difflib.SequenceMatcher(None, first.lower().split(), second.lower().split()).ratio()
            > SAME_WORDS
        ]
        problems = [f"the options {a} and {b} look alike" for a, b in alike]
        for key, words in self.options.items() if self.number else ():
            numbers = re.findall(r"\d+(?:\.\d+)?", re.sub(r"(?<=\d)[,\s](?=\d{3})", "", words))
            numbers += ["0"] if re.search(r"\b(none|never|zero|nothing)\b", words.lower()) else []
            if any(abs(float(number) - self.measured) <= NEAR * abs(self.measured) for number in numbers):
                problems.append(f"the option {key} reveals the number")
        if self.curves and self.number and self.measured == 0:
            problems.append("a curve at 0 reveals the number")
        if set(self.key.get("replies", {})) != set(self.options):
            problems.append("the answer key needs one reply for each option")
        if self.kind == "order":
            problems += (
                ["the answer key lacks the order"] if sorted(right or ()) != sorted(self.options) else []
            )
            problems += (
                ["the notebook lists the options in the right order"] if right == self._written else []
            )
        elif self.options and right not in self.options:
            problems.append("the answer key lacks the right option")
        if (nearest := self._nearest()) not in (None, right):
            problems.append(f"the result lies closest to the curve {nearest}, not to {right}")
        return problems
