"""Fallbacks for front ends without widgets: they list the options, and the Python call that answers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from distlab._pages import twin
from distlab.lesson import _page, _panel

LISTED_MAX = 12  # a slider with more values than this is shown abbreviated
RUN = "Run this in a new cell"


def path(lesson: object, part: str) -> str:
    """Return the Python expression by which the notebook reaches `part` of its lesson."""
    return f"{twin.name_of(lesson) or 'lesson'}.{part}"


def options(legend: str, words: Mapping[Any, str], pictures: Mapping[str, str] | None = None) -> str:
    """Return HTML that lists the options, each preceded by the value to type for it."""
    items = "".join(
        f"<div><span>{twin.values(key)} {'' if text == str(key) else _page.inline(text)}</span>"
        f"{pictures[key] if pictures else ''}</div>"
        for key, text in words.items()
    )
    style = "curves" if pictures else "short" if max(map(len, words.values())) <= _panel.SHORT else ""
    return _panel.fieldset(legend, f'<div class="options {style}">{items}</div>')


def guess(name: str, kind: str, keys: Sequence[str], number: str, unit: str) -> str:
    """Return HTML with the call that commits a guess."""
    placeholders = [
        {"order": "your order", "number": ""}.get(kind, "your choice"),
        "your range" if number else "",
    ]
    ends = {"low": 1, "high": 2} if number else {}
    line = twin.call(f"{name}.commit", *(keys if kind == "order" else keys[:1]), **ends)
    range_prompt = f"{number}: give a range that you are 90 % sure of{f', in {unit}' if unit else ''}."
    sentence = f"{RUN}, with {' and '.join(filter(None, placeholders))}. It opens the plot below."
    sentence = f"{_page.inline(range_prompt)} {sentence}" if number else sentence
    rerun_hint = '<p class="aside">If cells below stay closed, run them again.</p>'
    return twin.to_type(sentence, line) + rerun_hint


def committed(answer: _panel.Answer) -> str:
    """Return the HTML that confirms a committed guess."""
    chosen = twin.values(*answer.get("choice", answer.get("order", ())))
    ends = " to ".join(f"{float(answer[end][0]):g}" for end in ("low", "high") if end in answer)
    return f"<p>Committed: {'; '.join(filter(None, [chosen, ends]))}. The plot below is open.</p>"


def answer(lesson: object, name: str, /, *args: object, **choices: object) -> str:
    """The call that answers a task."""
    function = path(lesson, f'tasks["{name}"].answer')
    return twin.to_type(f"{RUN}, with your answer:", twin.call(function, *args, **choices))


def solution(lesson: object, name: str) -> str:
    """The call that shows the worked solution of a task."""
    line = path(lesson, f'tasks["{name}"].show_solution()')
    return _page.fold("Worked solution", twin.to_type(f"{RUN}:", line))


def choices(
    labels: Mapping[str, str], offered: Mapping[str, Mapping[Any, str]], sliders: Sequence[str]
) -> str:
    """Return HTML that lists the options of each of a task's choices, headed by the keyword to type."""
    fields = ""
    for name, words in offered.items():
        legend = f"`{name}`: {labels[name]}"
        if name in sliders and len(words) > LISTED_MAX:
            low, high = min(words), max(words)
            ends = [f"{twin.values(end)} ({_page.inline(words[end])})" for end in (low, high)]
            fields += _panel.fieldset(legend, f"<p>From {ends[0]} to {ends[1]}</p>")
        else:
            fields += options(legend, words)
    return fields


def moves(name: str, lines: Sequence[str]) -> str:
    """Return HTML with the calls that continue the game `name`. `lines` are the calls without "name."."""
    if not name:
        return twin.unnamed("game")
    return twin.to_type("Run one of these lines in a new cell:", *(f"{name}.{line}" for line in lines))
