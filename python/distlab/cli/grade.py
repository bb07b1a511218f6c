"""`distlab grade` grades the notebooks that a class has handed in."""

from __future__ import annotations

import hashlib
import secrets
import sys
import textwrap
from collections import defaultdict
from pathlib import Path

from distlab._base import browser, files
from distlab._base.checks import check_seed, real, size
from distlab._grading import confinement, grades, limits, page, table
from distlab.cli import lessons
from distlab.cli.terminal import EXIT_DONE, EXIT_INTERRUPTED, PROG, Mistake, Parser, _complain, write_rows

WIDTH = 100
NAMED_MAX = 5  # skipped files printed for each reason; the HTML page lists them all
# How an earlier output is recognised. A spreadsheet saves the table without these quotes.
MARKS = {".csv": r'^[^\n]*"learner",[^\n]*"name in the notebook",', ".html": '<p class="dl-topic">Grades · '}
DIGEST = "<!-- SHA-256 of the table: "  # ends the page, so that a later run can tell an edited table


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} grade",
        description="Grade handed-in lessons into one table, and show which task the class found hard.\n"
        "Learners' code reads only Python and a temporary folder, writes only there, and has no network.",
    )
    add = parser.add_argument
    add(
        "folder",
        metavar="FOLDER",
        help="with NAME/LESSON.ipynb, NAME_LESSON.ipynb or NAME.zip, also in folders for sections",
    )
    lessons.add_lessons_option(parser)
    lessons.add_class_list_option(parser)
    add("--output", metavar="NAME", default="grades", help="write NAME.csv and NAME.html (default: grades)")
    add("--seed", type=int, help="repeat a grading with its hidden seeds (default: new ones)")
    add("--seconds", type=float, default=60, help="processor time for one answer (default: 60)")
    add("--memory", default="1GiB", help="memory for one answer (default: 1GiB)")
    add("--trust-class", action="store_true", help="run learners' code unconfined, with all your rights")
    return parser


def _check_confinement(folder: Path) -> None:
    """Raise Mistake unless the learners' code can be kept from the teacher's files and from `folder`."""
    if obstacle := confinement.find_obstacle():
        raise Mistake(
            f"this system cannot confine the learners' code: {obstacle}. The code could read and change your "
            "files, and use the network. Grade on another system, or add --trust-class if you trust the class"
        )
    for path in confinement.list_readable_paths():
        if folder.resolve().is_relative_to(path):
            raise Mistake(
                f"the learners' code could read the other hand-ins, because {path} also holds libraries "
                "that it may import. Move them out of that folder"
            )


def _skipped_file_lines(gradebook: grades.Grades) -> list[str]:
    by_reason = defaultdict(list)
    for skipped in gradebook.left_out:
        by_reason[skipped.why].append(skipped.file)
    lines = []
    for reason, names in by_reason.items():
        more = f" and {len(names) - NAMED_MAX} more" if len(names) > NAMED_MAX else ""
        lines.append(table.legible(f"{', '.join(names[:NAMED_MAX])}{more}: {reason}"))
    return lines


def _ungraded_lines(gradebook: grades.Grades) -> list[str]:
    """Return a line for each task and reason, followed by the answers that it leaves without a grade."""
    answers = defaultdict(list)
    for column in gradebook.columns:
        for learner, grade in column.grades.items():
            if grade.result == grades.UNGRADED and grade.why != grades.INTERRUPTED:
                answer = grade.answer or "(no recorded answer)"
                answers[f"{column.title}: {table.reason(grade)}"].append(f"  {learner}: {answer}")
    return [line for heading, lines in answers.items() for line in (heading, *lines)]


def _print_grades(gradebook: grades.Grades) -> None:
    head, *rows = table.rows(gradebook)
    write_rows("table", list(map(str, head)), rows)
    print(f"\n{textwrap.fill(table.MEANING, WIDTH)}\n\nThe hardest task first:")
    for task in table.hardest_first(gradebook):
        print(f"  {task.column.title}: {task.counts[table.UNAIDED]} of {task.graded} right unaided")
        print(f"    graded on {task.column.basis}")
        for reason, count in task.mistakes:
            print(f"    {count} x {table.legible(reason)}")
    for lesson in filter(gradebook.votes, gradebook.guesses):
        print(
            f"The guess of {lesson}: {sum(gradebook.votes(lesson))} of {len(gradebook.votes(lesson))} right"
        )
    notes = [f"{name}, {note}" for name, note in gradebook.notes]
    ungraded = _ungraded_lines(gradebook) + _skipped_file_lines(gradebook)
    for title, lines in {"Not graded": ungraded, "Notes": notes}.items():
        if lines:
            print(f"\n{title}:", *map(table.legible, lines), sep="\n  ")


def _check_unedited(marks: Path, report: Path) -> None:
    """Refuse to replace a table that has changed since it was written together with this page."""
    if not (marks.is_file() and report.is_file()):
        return
    _, has_digest, digest = report.read_bytes().rpartition(DIGEST.encode())
    if has_digest and not digest.startswith(hashlib.sha256(marks.read_bytes()).hexdigest().encode()):
        raise Mistake(f"{marks} was edited after the last grading: move it, or choose another --output")


def command(argv: list[str]) -> int:
    """Grade a folder."""
    args = _parser().parse_args(argv)
    browser.refuse("distlab grade")
    seed = secrets.randbelow(10**9) if args.seed is None else check_seed(args.seed)
    answer_limits = limits.Limits(
        real("--seconds", args.seconds, 1, 86_400), size("--memory", args.memory), not args.trust_class
    )
    stem = files.check_path(args.output).removesuffix(".csv").removesuffix(".html")
    folder = Path(args.folder)
    roster = lessons.listed_class(args.class_list)
    for ending, mark in MARKS.items():
        files.reserve(stem + ending)
        files.check_ours(stem + ending, mark)
    _check_unedited(Path(f"{stem}.csv"), Path(f"{stem}.html"))
    gradebook = grades.prepared(
        folder, seed, answer_limits, lessons.own_lessons(args.lessons, [folder]), roster
    )
    if not gradebook.submissions:
        raise Mistake(
            f"nothing to grade in {args.folder}. {'; '.join(_skipped_file_lines(gradebook)) or 'It is empty'}"
        )
    if answer_limits.is_confined:
        _check_confinement(folder)
    if limits.unenforced():
        _complain(f"warning: {limits.unenforced()}", 0)
    try:
        grades.grade(gradebook, lambda words: print(table.legible(words), file=sys.stderr, flush=True))
    except KeyboardInterrupt:
        _complain("interrupted; what was graded so far is kept", 0)
    try:
        marks = table.as_csv(gradebook)
        report = f"{page.page(gradebook)}{DIGEST}{hashlib.sha256(marks.encode()).hexdigest()} -->\n"
        files.write_together({f"{stem}.csv": marks, f"{stem}.html": report})
    finally:  # print the grades even if a file cannot be written, as when a spreadsheet has it open
        _print_grades(gradebook)
    print(f"\nwrote {stem}.csv and {stem}.html; --seed {seed} repeats this grading")
    return EXIT_DONE if gradebook.is_complete else EXIT_INTERRUPTED
