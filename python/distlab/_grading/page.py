"""The grades as a page: which tasks the class found hard and why, then each learner, then all other files."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

from distlab import _core
from distlab._base.checks import plural
from distlab._grading import limits, table
from distlab._grading.grades import UNGRADED, Grade, Grades
from distlab._grading.table import GROUPS, UNAIDED, Difficulty
from distlab._markup import look, markup
from distlab._markup.markup import Number

STYLES = dict(zip(GROUPS, ("unaided", "aided", "wrong", "broken", "open"), strict=True))


def _escape_text(value: str) -> str:
    return f"<bdi>{markup.escape(table.legible(value))}</bdi>"


def _task_item(grades: Grades, difficulty: Difficulty) -> str:
    column = difficulty.column
    counts = [(group, difficulty.counts[group]) for group in GROUPS if difficulty.counts[group]]
    bar = "".join(
        f'<span class="{STYLES[group]}" style="flex:{count}" title="{group}">{count}</span>'
        for group, count in counts
    )
    words = "; ".join(f"{group}: {count}" for group, count in counts)
    facts = [column.kind, *([f"{column.answers} possible answers"] if column.answers else [])]
    mistakes = "".join(f"<li><b>{count}×</b> {_escape_text(why)}</li>" for why, count in difficulty.mistakes)
    cases = f"Graded on {column.basis}."
    heading = "Most common failures" if column.is_code else "Most common wrong first answers"
    return (
        f'<li><div><p class="dl-topic">{markup.escape(column.title)}</p>'
        f"<h3>{markup.escape(column.topic)}</h3>"
        f'<p class="soft">{" · ".join(facts)}<br>{cases}{_guess_summary(grades, column.lesson)}</p>'
        f'</div><div><div class="bar" role="img" aria-label="{words}">{bar}</div>'
        + (f'<p class="soft">{heading}</p><ul class="mistakes">{mistakes}</ul>' if mistakes else "")
        + "</div></li>"
    )


def _guess_summary(grades: Grades, lesson: str) -> str:
    votes = grades.votes(lesson)
    return f"<br>The lesson’s guess: {sum(votes)} of {len(votes)} were right." if votes else ""


def _small(*lines: str) -> str:
    return "".join(f"<small>{_escape_text(line)}</small>" for line in lines if line)


def _cell(grade: Grade) -> str:
    is_new = grade.answer not in ("", grade.why)  # the reason for a wrong choice is that choice
    answer = f"<small><q>{_escape_text(grade.answer)}</q></small>" if is_new else ""
    details = answer + _small(table.aside(grade), table.reason(grade))
    if grade.recorded:
        lines = "\n".join(map(_escape_text, grade.recorded.splitlines()))
        details += f"<details><summary>As recorded</summary><pre>{lines}</pre></details>"
    style = "ungraded" if grade.result == UNGRADED else STYLES.get(table.group_of(grade), "")
    return f'<i class="{style}"></i>{grade.result}{details}'


def _scrolling_table(label: str, head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    region = f'class="dl-paper scrolls" role="region" aria-label="{label}" tabindex="0"'
    return f"<h2>{label}</h2><div {region}>{markup.page_table(head, rows)}</div>"


def _learners_table(grades: Grades) -> str:
    guesses = {title: words for title, words in table.guess_columns(grades).items() if words}
    counts = (Number(title.capitalize()) for title in table.totals(grades, ""))
    head = ["Learner", *counts, *map(_escape_text, [*(column.title for column in grades.columns), *guesses])]
    origins = table.origins(grades)
    rows = [
        [
            f"<b>{_escape_text(name)}</b>" + _small(grades.ids.get(name, ""), origins.get(name, "")),
            *map(Number, table.totals(grades, name).values()),
            *(_cell(column.grade(name)) for column in grades.columns),
            *(_escape_text(words.get(name, "")) for words in guesses.values()),
        ]
        for name in grades.learners
    ]
    return _scrolling_table("Learners", head, rows)


def _notes_table(grades: Grades) -> str:
    """Return the notes as a separate table; as a last column of the grades they would be off the screen."""
    notes = {name: grades.notes_on(name) for name in grades.learners}
    rows = [
        [f"<b>{_escape_text(name)}</b>", "<br>".join(map(_escape_text, learner_notes))]
        for name, learner_notes in notes.items()
        if learner_notes
    ]
    return _scrolling_table("Notes", ["Learner", "What to check"], rows) if rows else ""


def _skipped_files_section(grades: Grades) -> str:
    files = defaultdict(list)
    for skipped in grades.left_out:
        files[skipped.why].append(skipped.file)
    folds = "".join(
        f"<details><summary>{_escape_text(why[:1].upper() + why[1:])} ({len(names)})</summary>"
        f"<ul>{''.join(f'<li>{_escape_text(name)}</li>' for name in names)}</ul></details>"
        for why, names in files.items()
    )
    return f"<h2>Files that are not graded</h2>{folds}" if folds else ""


def _ungraded_notice(grades: Grades) -> str:
    results = [grade.result for column in grades.columns for grade in column.grades.values()]
    if not (count := results.count(UNGRADED)):
        return ""
    return (
        f'<p class="lead"><b>Not graded: {count} of the results.</b> They count as neither right nor wrong. '
        "The table of learners has each answer, and the reason.</p>"
    )


def page(grades: Grades) -> str:
    """The whole page. It needs no network."""
    tasks = table.hardest_first(grades)
    title = "No task is graded"
    if tasks:
        topic = tasks[0].column.topic
        which = f"The hardest task was in “{topic}”" if len(tasks) > 1 else topic
        title = f"{which}: {tasks[0].counts[UNAIDED]} of {tasks[0].graded} solved it unaided"
    facts = f"{plural(len(grades.learners), 'learner')} · {plural(len(grades.columns), 'task')}"
    legend = "".join(f'<li><i class="{style}"></i>{group}</li>' for group, style in STYLES.items())
    allowed = f"{grades.limits.seconds:g} s and {grades.limits.memory / 2**20:.0f} MiB"
    body = [
        f'<p class="dl-topic">Grades · {facts}</p><h1>{markup.escape(title)}</h1>',
        ""
        if grades.is_complete
        else "<p><b>Grading was interrupted, so some answers are not graded.</b></p>",
        _ungraded_notice(grades),
        f'<p class="soft lead">{table.MEANING}</p>',
        f'<h2>Tasks, the hardest first</h2><ul class="legend">{legend}</ul>'
        f'<ol class="dl-paper tasks">{"".join(_task_item(grades, task) for task in tasks)}</ol>'
        if tasks
        else "",
        _learners_table(grades),
        _notes_table(grades),
        _skipped_files_section(grades),
        f'<p class="soft end">Graded by distlab {_core.VERSION} with <code>--seed {grades.seed}</code>. ',
        f"Limits for each answer: {'; '.join(filter(None, (allowed, limits.unenforced())))}.</p>",
    ]
    css = Path(__file__).with_name("page.css").read_text(encoding="utf-8")
    return look.document("Grades", css, f"{look.bar()}<main>{''.join(body)}</main>")
