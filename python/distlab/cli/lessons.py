"""`distlab notebooks` copies the lessons; `distlab guesses` draws the guesses of a class."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from distlab._base.files import check_ours, reserve, text_of
from distlab._grading import trusted_notebook
from distlab._stored import answers
from distlab.cli import copies, start_page
from distlab.cli.terminal import EXIT_DONE, PROG, Mistake, Parser, _complain

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._base.editions import Edition
    from distlab._grading.class_list import ClassList

GUESSES = "guesses.png"
PICTURE_MARK = "tEXtSoftware\0distlab"


def notebooks(argv: list[str]) -> int:
    """Copy the lessons into a directory."""
    parser = Parser(
        prog=f"{PROG} notebooks",
        description="Copy the lessons into a directory. Files that you changed are kept unless --force is "
        "given.",
    )
    parser.add_argument("directory", metavar="DIR", help="where the copies go")
    help_text = (
        "tour, weeks such as week3 or algorithms3, chapters such as 6, ids such as L06.03 (default: all)"
    )
    parser.add_argument("only", metavar="LESSON", nargs="*", default=[], help=help_text)
    parser.add_argument("--force", action="store_true", help="overwrite changed files")
    audience = parser.add_mutually_exclusive_group()
    audience.add_argument(
        "--student", action="store_true", help="to hand out: with a place for the student's name"
    )
    audience.add_argument(
        "--answers", action="store_true", help="for teachers: every task answered, and notes on each chapter"
    )
    args = parser.parse_intermixed_args(argv)
    kind = "student" if args.student else "answers" if args.answers else "learner"
    print("\n".join(copies.copy_notebooks(args.directory, args.force, kind=kind, only=args.only)))
    return EXIT_DONE


def guesses(argv: list[str]) -> int:
    """Draw the guesses of many learners in one picture."""
    parser = Parser(
        prog=f"{PROG} guesses",
        description="Draw the guesses of a class: the option that each learner chose, and every interval "
        "beside the measured answer. Learners hand in their notebooks, the file that the page of a lesson "
        "offers, or .distlab/predictions.json.",
    )
    parser.add_argument("files", metavar="FILE", nargs="+", help=".json files, or folders as for `grade`")
    parser.add_argument("--lesson", help="which lesson, where the files hold several")
    parser.add_argument("--output", metavar="PICTURE", help=f".png, .svg or .pdf (default {GUESSES})")
    add_lessons_option(parser)
    add_class_list_option(parser)
    args = parser.parse_args(argv)
    if args.output is None:
        args.output = GUESSES
        check_ours(GUESSES, PICTURE_MARK)
    reserve(args.output)
    paths = [Path(name) for name in args.files]
    teacher_lessons = own_lessons(args.lessons, paths)
    entries = gathered(paths, teacher_lessons, listed_class(args.class_list))
    lessons = sorted({str(entry["lesson"]) for entry in entries})
    if args.lesson is None and len(lessons) > 1:
        raise Mistake(f"the files hold guesses for {', '.join(lessons)}: choose one with --lesson")
    lesson_guesses = [e for e in entries if args.lesson in (None, e["lesson"])]
    if not lesson_guesses:
        raise Mistake(
            f"no guess for lesson {args.lesson}; there are guesses for {', '.join(lessons) or 'none'}"
        )
    from distlab.lesson import classroom

    drawn_guesses = _select_commonest([entry for entry in lesson_guesses if not _is_from_notebook(entry)])
    drawn_guesses += _select_commonest([entry for entry in lesson_guesses if _is_from_notebook(entry)])
    picture, count = classroom(_with_answer(drawn_guesses, teacher_lessons)), len(drawn_guesses)
    print(f"wrote {picture.save(args.output)}: {count} {'guess' if count == 1 else 'guesses'}")
    if count < len(lesson_guesses):
        print(
            f"left out {len(lesson_guesses) - count} of {len(lesson_guesses)}: "
            "from another version of the lesson"
        )
    return EXIT_DONE


def add_lessons_option(parser: Parser) -> None:
    """Add the option --lessons, which names the teacher's own notebooks."""
    about = "your own or changed lessons, a notebook or a folder; their keys count in place of distlab's"
    parser.add_argument("--lessons", metavar="PATH", type=Path, action="append", default=[], help=about)


def add_class_list_option(parser: Parser) -> None:
    """Add the option --class-list, which names a CSV file of students."""
    about = "the students' names and ids, as a gradebook or a spreadsheet saves them"
    parser.add_argument("--class-list", metavar="CSV", type=Path, help=about)


def listed_class(path: Path | None) -> ClassList | None:
    """Read the file of --class-list, if given, and warn about lines that name no student."""
    from distlab._grading import class_list

    roster = class_list.read(path) if path else None
    if roster and roster.skipped:
        _complain(f"warning: {path}: lines that add no student: {', '.join(map(str, roster.skipped))}", 0)
    return roster


def own_lessons(paths: Sequence[Path], handed_in: Sequence[Path]) -> list[Edition]:
    """Read the teacher's lessons named by --lessons, and warn about notebooks without an edition."""
    teacher_lessons, others = trusted_notebook.read(paths, handed_in)
    if others := [file for file in others if file.name != start_page.FILE]:
        more = f" and {len(others) - 1} more" if others[1:] else ""
        _complain(f"warning: --lessons leaves out notebooks without edition=: {others[0]}{more}", 0)
    return teacher_lessons


def _select_commonest(entries: list[JsonObject]) -> list[JsonObject]:
    """Return the guesses at the version of the question that most learners had."""
    versions = [
        entry.get("asked") if _is_from_notebook(entry) else answers.identify_question(entry)
        for entry in entries
    ]
    commonest = dict(Counter(versions).most_common(1))
    return [entry for entry, version in zip(entries, versions, strict=True) if version in commonest]


def _with_answer(entries: list[JsonObject], teacher_lessons: Sequence[Edition] = ()) -> list[JsonObject]:
    """Add the answer from a trusted notebook to each guess, printing a note if that is not possible."""
    from distlab._grading import guess_answers

    has_number = any(entry["low"] is not None for entry in entries)
    if answer := guess_answers.find_answer(entries[0], has_number, teacher_lessons):
        if conflict_count := sum(guess_answers.contradicts(entry, answer) for entry in entries):
            print(
                f"{conflict_count} of the files have another answer than the lesson; "
                f"{trusted_notebook.ADVICE}"
            )
        return [entry | answer for entry in entries]
    if any(entry.get("right") or entry.get("truth") is not None for entry in entries):
        print(f"the answer is the one in the learners' files; to use yours, {trusted_notebook.ADVICE}")
    else:
        print(
            f"drawn without the answer: no known lesson has this guess and its key; {trusted_notebook.ADVICE}"
        )
    return entries


def _is_from_notebook(entry: JsonObject) -> bool:
    return entry.get("question", "") is None


def _guesses_in_notebooks(
    folder: Path, teacher_lessons: Sequence[Edition], roster: ClassList | None
) -> list[JsonObject]:
    """Return the first guess in each notebook that `distlab grade` would accept, and print what is skipped.

    A notebook does not record the text of the question, so "question" is None. "edition" is the digest of
    the trusted notebook whose key applies, or "" if there is none.
    """
    from distlab._grading import handed_in
    from distlab._grading.table import legible
    from distlab.lesson._record import GUESS

    (submissions, left_out, people), entries = handed_in.collect(folder, teacher_lessons, roster), []
    for person in people:
        for note in person.notes:
            print(legible(f"{person.name}, {note}"))
    unusable_files = [hand_in.file for hand_in in left_out if hand_in.learner]
    for hand_in in (hand_in for hand_in in submissions if GUESS in hand_in.records):
        is_judged = hand_in.match.has_guess
        asked = trusted_notebook.identify_guess(hand_in.edition.code if is_judged else hand_in.cells)
        try:
            first = hand_in.records[GUESS]["first"]
            entry: JsonObject = {"lesson": hand_in.lesson, "question": None, "options": []}
            entry |= {"edition": hand_in.edition.digest if is_judged else "", "asked": (is_judged, asked)}
            entry |= {end: first.get(end, [None])[0] for end in ("low", "high")}
            entries.append(
                _normalise_guess(entry | {"choice": ", ".join(first.get("choice", first.get("order", ())))})
            )
        except (ValueError, LookupError, TypeError, AttributeError):
            unusable_files.append(hand_in.file)
    if entries and unusable_files:
        print(
            f"left out {len(unusable_files)} of the notebooks: other hand-ins of a learner, or damaged files"
        )
    return entries


def _normalise_guess(entry: JsonObject) -> JsonObject:
    """Return a stored guess with its types checked. The range may be missing if an option was chosen."""
    has_range = entry["low"] is not None or not entry["choice"]
    ends = {end: float(entry[end]) if has_range else None for end in ("low", "high")}
    return {**entry, **ends, "lesson": str(entry["lesson"]), "choice": str(entry["choice"])}


def gathered(
    paths: list[Path], teacher_lessons: Sequence[Edition] = (), listed: ClassList | None = None
) -> list[JsonObject]:
    """Return all guesses in these JSON files and folders of notebooks. `listed` is the class list, if any."""
    entries: list[JsonObject] = []
    seen_paths: set[Path] = set()

    def is_new(path: Path) -> bool:
        if path.resolve() in seen_paths:
            print(f"{path} is given more than once, and counts once")
            return False
        seen_paths.add(path.resolve())
        return True

    for path in paths:
        if path.is_dir() and not is_new(path):
            continue
        files = sorted(path.rglob("*.json")) if path.is_dir() else [path]
        if path.is_dir():
            # Skip the metadata files that macOS adds.
            files = [file for file in files if not file.name.startswith("._")]
            if notebook_guesses := _guesses_in_notebooks(path, teacher_lessons, listed):
                if files:
                    print(f"left out the .json files in {path}: they may repeat its notebooks' guesses")
                entries += notebook_guesses
                continue
            if not files:
                raise Mistake(f"{path} has no .json file in it, and no notebook with a guess")
        if listed:
            raise Mistake(f"--class-list needs a folder of notebooks: the guesses in {path} have no names")
        for file in filter(is_new, files):
            try:
                predictions = json.loads(text_of(file)[0])["predictions"]
                entries += map(_normalise_guess, predictions)
            except OSError as error:
                raise Mistake(f"{file} cannot be read: {error.strerror or error}") from None
            except (ValueError, KeyError, TypeError):
                raise Mistake(
                    f"{file} is not a file of guesses: expected what a lesson's page saves"
                ) from None
    return entries
