"""Compares what the installed distlab computes with its record, or records it again.

    python tools/generate/fingerprints.py [MODEL ...]              lists differences; exit code 1 if any
    python tools/generate/fingerprints.py --record [MODEL ...]     `make fingerprints`

The record of a model is tests/models/FAMILY/NAME/fingerprints.tsv, with the lines that
tests/models/fingerprints.c prints. A recorded result may change
only if it was wrong, so --record refuses to change one unless the model has a row under "Unreleased" in
CHANGELOG.md, and its `results_version` has risen. New models, cases, metrics and tables need
neither. The version that was last recorded is in results_version.txt, unless it is 0.

A new column of a table changes that table's cells `hash` and `sum`. Do not raise the version for that, since
users would have to run their stored rows again. Instead, delete those cells before you record. The
combinations still check the old columns.

Next to fingerprints.tsv, combinations.txt holds runs that combine many settings; see
tests/properties/combinations. It is compared and recorded with the fingerprints, under the same rule.
"""

from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "properties"))

from combinations import record as combinations

import distlab as dl
from ports.compare import cases_of, compare

ROOT = Path(__file__).resolve().parents[2]
RECORD = ROOT / "tests" / "models"
CHANGELOG = "CHANGELOG.md"
UNRELEASED_HEADING = "Unreleased"


def build(folder: Path) -> Path:
    """Compile the program that prints the cases against the installed library, and return its path."""
    package, program = Path(dl.__file__).parent, folder / "fingerprints"
    sources = [ROOT / "tests/models/fingerprints.c", package / "lib/libdistlab.a"]
    flags = ["-std=gnu11", "-O2", "-ffp-contract=off", f"-I{package / 'include'}"]
    subprocess.run(
        [os.environ.get("CC", "cc"), *flags, *sources, "-lm", "-pthread", "-o", program], check=True
    )
    return program


def computed(program: Path, model: str) -> str:
    """Run the program for a model, and return its current fingerprint lines."""
    return subprocess.check_output([program, model], encoding="utf-8")


def path_of(model: str, folder: Path = RECORD) -> Path:
    """The file with the record of a model."""
    return folder.joinpath(*model.split("."), "fingerprints.tsv")


def recorded(model: str, folder: Path = RECORD) -> str:
    """The cases of a model as they were recorded; empty if they never were."""
    path = path_of(model, folder)
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    return "".join(f"{model}\t{line}\n" for line in lines)


def errors(output: str) -> list[str]:
    """Return a line for each case that ended in an error, and so has no results to compare."""
    return [
        f"{' '.join(case)}: {cells['error']}" for case, cells in cases_of(output).items() if "error" in cells
    ]


def explained(changelog: str) -> set[str]:
    """Return the models that the changelog lists as corrected in the next release.

    Only the first column of a table counts, because a description may mention models that did not change.
    """
    section = changelog.partition(f"\n## {UNRELEASED_HEADING}\n")[2].partition("\n## ")[0]
    first_cells = re.findall(r"^\|([^|\n]*)\|", section, re.MULTILINE)
    return set(re.findall(r"`([a-z]+\.[a-z_]+)`", " ".join(first_cells)))


def ask_for_explanation(model: str) -> str:
    """What to do before changed results can be recorded."""
    return (
        f"results of `{model}` changed: raise results_version in its descriptor, and give it a row in "
        f'{CHANGELOG}, under "## {UNRELEASED_HEADING}"'
    )


def record(model: str, output: str, changelog: str, folder: Path = RECORD) -> list[str]:
    """Rewrite a model's record if it differs by more than rounding. Return any reasons for refusing."""
    comparison = compare(recorded(model, folder), output)
    if failures := errors(output):
        return [*failures, "tests/models/fingerprint_cases.h has to say what else such a value needs"]
    if comparison.changed and model not in explained(changelog):
        return [str(comparison), ask_for_explanation(model)]
    if comparison.wrong:
        lines = [line.partition("\t")[2] + "\n" for line in output.splitlines()]
        path_of(model, folder).parent.mkdir(parents=True, exist_ok=True)
        path_of(model, folder).write_text("".join(lines), encoding="utf-8", newline="\n")
        print(
            f"{model}: recorded {len(comparison.changed)} changed cases "
            f"and {len(comparison.added)} with additions"
        )
    return []


def record_combinations(model: str, changelog: str, folder: Path = RECORD) -> list[str]:
    """Rewrite a model's combinations.txt. Return the reasons for refusing, if any."""
    if forbidden := combinations.renew(dl.Model(model), model in explained(changelog), folder):
        return [combinations.describe(forbidden), ask_for_explanation(model)]
    return []


def record_model(model: str, version: int, output: str, changelog: str, folder: Path = RECORD) -> list[str]:
    """Rewrite a model's two records and its results version. Return the reasons for refusing, if any."""
    path = path_of(model, folder).with_name("results_version.txt")
    recorded_version = int(path.read_text(encoding="utf-8")) if path.exists() else 0
    has_risen = version > recorded_version
    explanation = changelog if has_risen else ""
    complaints = record(model, output, explanation, folder) + record_combinations(model, explanation, folder)
    if has_risen and not complaints:
        path.write_text(f"{version}\n", encoding="utf-8", newline="\n")
    return complaints


def main() -> int:
    """Parse the arguments and compare or record."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--record", action="store_true", help="write the record again")
    parser.add_argument("models", nargs="*", metavar="MODEL", help="default: all")
    args = parser.parse_args()
    all_names = [model.name for model in dl.models()]
    if unknown := [name for name in args.models if name not in all_names]:
        parser.error(f"no such model: {', '.join(unknown)}")
    names, complaints = args.models or all_names, []
    changelog = (ROOT / CHANGELOG).read_text(encoding="utf-8")
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(os.cpu_count()) as pool:
        program = build(Path(folder))
        for name, output in zip(names, pool.map(lambda name: computed(program, name), names), strict=True):
            if args.record:
                complaints += record_model(name, dl.Model(name).results_version, output, changelog)
                continue
            if (comparison := compare(recorded(name), output)).wrong:
                complaints.append(str(comparison))
            if differences := combinations.find_differences(dl.Model(name)):
                complaints.append(combinations.describe(differences))
    print("\n".join(complaints) or f"the record of {len(names)} models is up to date")
    return int(bool(complaints))


if __name__ == "__main__":
    sys.exit(main())
