"""The file tests/models/FAMILY/NAME/combinations.txt: reads it, compares with it, and renews it.

Its first line names the columns that the checksums cover. Each further line is a case: a setting in JSON, a
tab, and the numbers of its Outcome. To add a case, append a line with only its setting.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from conditions import MODELS, call
from draw import Setting

import distlab as dl
from combinations.checksum import agree
from combinations.outcome import (
    NEIGHBOURS,
    SEARCH,
    SEED,
    Columns,
    Outcome,
    columns_of,
    observe,
    parameters_of,
)
from combinations.settings import draw_for_untried_options

RESULTS = ("metrics", "tables", "theory")  # a change of these needs a row in the changelog
PARTS = (*RESULTS, "scene", "messages", "estimates")
SHOWN_MAX = 5


class Case(NamedTuple):
    """One line of the record."""

    setting: Setting
    outcome: Outcome | None  # None: not recorded yet


class Difference(NamedTuple):
    """Something that is not as recorded."""

    text: str
    changes_results: bool


def path_of(model: dl.Model, folder: Path = MODELS) -> Path:
    """The file with the record of a model."""
    return folder.joinpath(*model.name.split("."), "combinations.txt")


def read(path: Path) -> tuple[Columns, list[Case]]:
    """The columns and the cases in a file."""
    head, *lines = path.read_text(encoding="utf-8").splitlines()
    cases = []
    for line in filter(None, lines):
        setting, _, numbers = line.partition("\t")
        outcome = Outcome(*map(int, numbers.split())) if numbers else None
        cases.append(Case(json.loads(setting), outcome))
    return Columns(**json.loads(head)), cases


def write(path: Path, columns: Columns, cases: list[Case]) -> None:
    """Replace the file."""
    lines = [json.dumps(columns._asdict(), separators=(",", ":"))]
    for setting, outcome in cases:
        numbers = " ".join(map(str, outcome or ()))
        lines.append(json.dumps(setting, separators=(",", ":")) + "\t" + numbers)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("\n".join(lines) + "\n", encoding="utf-8", newline="\n")


def _qualified_names(columns: Columns) -> set[str]:
    groups = [("metrics", columns.metrics), ("theory", columns.theory), *columns.tables.items()]
    return {f"{group}.{name}" for group, names in groups for name in names}


def _changed_parts(before: Outcome, after: Outcome) -> list[str]:
    return [part for part in PARTS if not agree(getattr(before, part), getattr(after, part))]


def _describe_case(model: dl.Model, setting: Setting) -> str:
    """The call with which a reader can look at a case."""
    arguments = parameters_of(setting) | {"seed": setting.get("seed", SEED)}
    if SEARCH in setting:
        return call(model, arguments | setting[SEARCH]).replace("dl.run", "dl.search_schedules", 1)
    if NEIGHBOURS in setting:
        return f"{call(model, arguments)} with one of {setting[NEIGHBOURS]}"
    return call(model, arguments | {"keep": True})


def _compare_case(model: dl.Model, case: Case, columns: Columns) -> Iterator[Difference]:
    reproduction = _describe_case(model, case.setting)
    if case.outcome is None:
        yield Difference(f"not recorded yet: {reproduction}", False)
        return
    try:
        today = observe(model, case.setting, columns, case.outcome.theory_mask)
    except Exception as error:
        error.add_note(reproduction)
        raise
    if today.is_refusal != case.outcome.is_refusal:
        verdict = "refused" if today.is_refusal else "accepted"
        yield Difference(f"is now {verdict}: {reproduction}", today.is_refusal)
    elif parts := _changed_parts(case.outcome, today):
        changes_results = any(part in RESULTS for part in parts)
        yield Difference(f"different {', '.join(parts)}: {reproduction}", changes_results)


def find_differences(model: dl.Model, folder: Path = MODELS) -> list[Difference]:
    """Run all recorded cases of a model."""
    path = path_of(model, folder)
    if not path.exists():
        return [Difference(f"{model.name} has no {path.name}", False)]
    columns, cases = read(path)
    if lost := _qualified_names(columns) - _qualified_names(columns_of(model)):
        return [Difference(f"{model.name} has lost {', '.join(sorted(lost))}", True)]
    return [difference for case in cases for difference in _compare_case(model, case, columns)]


def describe(differences: list[Difference]) -> str:
    """A report that shows the shortest calls, changed results first."""
    ranked = sorted(differences, key=lambda found: (not found.changes_results, len(found.text)))
    shown = [difference.text for difference in ranked[:SHOWN_MAX]]
    return "\n  ".join([f"differences from the recorded combinations: {len(differences)}", *shown])


def renew(model: dl.Model, may_change_results: bool, folder: Path = MODELS) -> list[Difference]:
    """Record the model again, with its new columns and options; or return the changes that forbid it."""
    differences = find_differences(model, folder)
    forbidden = [difference for difference in differences if difference.changes_results]
    if forbidden and not may_change_results:
        return forbidden
    path = path_of(model, folder)
    columns = columns_of(model)
    old_columns, cases = read(path) if path.exists() else (None, [])
    simulated = [setting for setting, _ in cases if SEARCH not in setting and NEIGHBOURS not in setting]
    added = draw_for_untried_options(model, simulated)
    if differences or added or columns != old_columns:
        cases += [Case(setting, None) for setting in added]
        write(path, columns, [_renew_case(model, case, columns) for case in cases])
        print(f"{model.name}: recorded {len(cases)} combinations, of which {len(added)} are new")
    return []


def _renew_case(model: dl.Model, case: Case, columns: Columns) -> Case:
    """The case with today's outcome. Rounding alone leaves its line as it is."""
    today = observe(model, case.setting, columns)
    before = case.outcome
    if before and before.theory_mask == today.theory_mask and not _changed_parts(before, today):
        return case
    return Case(case.setting, today)
