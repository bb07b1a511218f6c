"""`distlab grade` grades the notebooks that a class has handed in."""

from __future__ import annotations

import secrets
import sys
import textwrap
from collections import defaultdict
from pathlib import Path

from distlab._base import browser, files
from distlab._base.checks import check_seed, need, real, size
from distlab._grading import grades, limits, page, table
from distlab.cli import lessons
from distlab.cli.terminal import EXIT_DONE, EXIT_INTERRUPTED, PROG, Mistake, Parser, _complain, write_rows

WIDTH = 100
NAMED_MAX = 5  # files for each reason; the page names all


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} grade",
        description="Grade handed-in lessons into one table, and show which task the class found hard.\n"
        "Learners' code runs with limits on time and memory, but with your rights: this is no sandbox.",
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
    return parser


def _left_out(found: grades.Grades) -> list[str]:
    by_reason = defaultdict(list)
    for one in found.left_out:
        by_reason[one.why].append(one.file)
    lines = []
    for why, names in by_reason.items():
        more = f" and {len(names) - NAMED_MAX} more" if len(names) > NAMED_MAX else ""
        lines.append(table.legible(f"{', '.join(names[:NAMED_MAX])}{more}: {why}"))
    return lines


def _print(found: grades.Grades) -> None:
    head, *rows = table.rows(found)
    write_rows("table", list(map(str, head)), rows)
    print(f"\n{textwrap.fill(table.MEANING, WIDTH)}\n\nThe hardest task first:")
    for one in table.hardest_first(found):
        print(f"  {one.column.title}: {one.counts[table.UNAIDED]} of {one.graded} right unaided")
        print(f"    graded on {one.column.basis}")
        for why, count in one.mistakes:
            print(f"    {count} x {table.legible(why)}")
    for lesson in filter(found.votes, found.guesses):
        print(f"The guess of {lesson}: {sum(found.votes(lesson))} of {len(found.votes(lesson))} right")
    ungraded = [
        f"{column.title} of {name}: {table.reason(grade)}"
        for column in found.columns
        for name, grade in column.grades.items()
        if grade.result == grades.UNGRADED and grade.why not in (grades.INTERRUPTED, grades.OTHER_TASK)
    ]
    notes = [f"{name}, {note}" for name, note in found.notes]
    for title, lines in {"Not graded": ungraded + _left_out(found), "Notes": notes}.items():
        if lines:
            print(f"\n{title}:", *map(table.legible, lines), sep="\n  ")


def command(argv: list[str]) -> int:
    """Grade a folder."""
    args = _parser().parse_args(argv)
    browser.refuse("distlab grade")
    seed = secrets.randbelow(10**9) if args.seed is None else check_seed(args.seed)
    allowed = limits.Limits(real("--seconds", args.seconds, 1, 86_400), size("--memory", args.memory))
    stem = files.check_path(args.output).removesuffix(".csv").removesuffix(".html")
    files.check_folder(stem)
    need("cloudpickle", "notebooks")
    folder = Path(args.folder)
    listed = lessons.listed_class(args.class_list)
    if listed and Path(f"{stem}.csv").exists() and args.class_list.samefile(f"{stem}.csv"):
        raise Mistake(f"the grades would overwrite the class list {args.class_list}: choose another --output")
    found = grades.prepared(folder, seed, allowed, lessons.own_lessons(args.lessons, [folder]), listed)
    if not found.submissions:
        raise Mistake(f"nothing to grade in {args.folder}. {'; '.join(_left_out(found)) or 'It is empty'}")
    if limits.unenforced():
        _complain(f"warning: {limits.unenforced()}", 0)
    try:
        grades.grade(found, lambda words: print(words, file=sys.stderr, flush=True))
    except KeyboardInterrupt:
        _complain("interrupted; what was graded so far is kept", 0)
    try:
        files.write_text(f"{stem}.html", [page.page(found)])
        files.write_text(f"{stem}.csv", [table.as_csv(found)])
    finally:  # a file that a spreadsheet holds open does not cost the grades
        _print(found)
    print(f"\nwrote {stem}.csv and {stem}.html; --seed {seed} repeats this grading")
    return EXIT_DONE if found.is_complete else EXIT_INTERRUPTED
