"""Which tests a changed file concerns. Most follow from the folders of tests/, which mirror the source."""

import functools
import re
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePosixPath
from typing import NamedTuple

import model_tests
import quotations

ROOT = Path(__file__).resolve().parents[2]
# Tests are chosen in this order. A file's own tests and its linters always run, the others if there is time.
OWN, LINT, NEAR, RELATED = range(4)

STALENESS = "tests/package/test_generated.py::test_nothing_is_stale"
# `make fingerprints` writes these files of a model, and RECORDED_RESULTS compare with them.
RECORDS = ("fingerprints.tsv", "combinations.txt", "results_version.txt")
RECORDED_RESULTS = ["tests/models/test_fingerprints.py", "tests/models/test_combinations.py"]
CONDITIONS = "tests/models/test_conditions.py"
# The modules of these packages serve one subject each, so they do not own the package's tests.
COLLECTIONS = ("lesson", "exercises", "policies")
C_LINTERS = ["test_tidy.py", "test_layers.py", "test_tidy_words.py"]
LINTERS = {
    ".c": C_LINTERS,
    ".h": C_LINTERS,
    ".py": ["test_tidy.py"],
    ".css": ["test_tidy.py"],
    ".js": ["test_tidy.py", "test_tidy_javascript.py"],
    ".mjs": ["test_tidy_javascript.py"],
}
PACKAGE_LINTERS = ["test_tidy_python.py", "test_tidy_words.py", "test_stubs.py::test_source"]
# Tests that the mirror does not give, by the beginning of the changed file's path.
OTHER_TESTS = {
    "csrc/app/": ["binding/", "python/engine/", "package/test_testing.py", "package/test_plain_c.py"],
    "csrc/binding/": ["python/engine/", "python/nodes/", "python/policies/", "python/histories/"],
    "csrc/engine/base/": ["binding/", "intervals/", "python/inputs/"],
    "csrc/engine/checkers/": ["models/check/", "python/histories/"],
    "csrc/engine/explorer/": ["models/lab/schedule_explorer/", "python/studies/test_search_schedules.py"],
    "csrc/engine/frame/": ["binding/", "python/inputs/", "python/engine/"],
    "csrc/engine/history/": ["python/histories/"],
    "csrc/engine/protocol/": ["python/nodes/"],
    "csrc/engine/scene/": ["python/stage/", "models/test_scene"],
    "csrc/engine/sim/": ["python/traces/", "python/nodes/", "python/inputs/", "models/test_"],
    "csrc/include/": ["package/test_prototypes.py"],
    "python/distlab/__init__": ["python/test_surface.py", "python/test_pickled_names.py"],
    "python/distlab/_stored/": [
        "python/engine/",
        "python/test_pickled_names.py",
        "python/nodes/test_labelled_sweeps.py",
        "python/grading/test_stored_hand_ins.py",
        "python/lesson/test_stored_copies.py",
    ],
    "python/distlab/_markup/": ["python/pages/"],
    "python/distlab/_readers/": ["python/samples/", "python/inputs/", "python/histories/", "real/"],
    "python/distlab/_real/": ["real/"],
    "notebooks/": [
        "notebooks/test_curriculum.py",
        "notebooks/test_chapters.py",
        "notebooks/test_excerpts.py",
        "notebooks/test_syllabus.py",
    ],
    "page/": ["python/live/"],
    "site/": ["docs/"],
    "docs/": ["docs/test_manual.py", "docs/test_addresses.py", "docs/test_reference_pages.py"],
    "benchmarks/": ["package/test_benchmarks.py"],
    "tools/browser/": ["package/test_browser_build.py", "webassembly/"],
    "tools/generate/": ["package/test_generated.py"],
    "tools/lessons/": ["notebooks/test_lesson_tools.py"],
    "tools/make/": ["package/"],
    "tests/properties/": [
        "models/test_combinations.py",
        "models/test_conditions.py",
        "models/test_properties.py",
    ],
    "tests/conftest.py": ["package/test_tiers.py"],
    "tests/constraints.txt": ["package/test_fresh_machine.py"],
    "tests/costs.tsv": ["package/test_tiers.py"],
    "tests/support/": ["package/test_tiers.py"],
    "tests/support/changes.py": ["package/test_concerns.py"],
    "tests/support/c_programs.py": ["package/test_c_runner.py"],
    ".gitattributes": ["package/test_concerns.py"],
    ".github/": ["package/test_workflows.py"],
    "Makefile": ["package/"],
    "setup.py": ["package/"],
}


class Concern(NamedTuple):
    """The tests whose ids begin with `prefix`. With a subject, only the cases of that model or notebook."""

    priority: int
    prefix: str
    subject: str | None = None


@functools.cache
def texts(pattern: str) -> dict[str, str]:
    """Return the text of each file that matches, by its path in the repository."""
    paths = sorted(ROOT.glob(pattern))
    return {path.relative_to(ROOT).as_posix(): path.read_text(encoding="utf-8") for path in paths}


@functools.cache
def sources_of_tests() -> list[tuple[str, str]]:
    """Return each test's id and text. Shared code and a recorded session have the id of the file."""
    sources = list(texts("tests/**/test_*.c").items())
    for file, text in texts("tests/**/test_*.session").items():
        sources.append((file.replace(".session", ".py"), text))
    for file, text in texts("tests/**/test_*.py").items():
        for definition in text.split("\n\n\n"):
            function = re.search(r"^def (test_\w+)", definition, re.MULTILINE)
            sources.append((f"{file}::{function[1]}" if function else file, definition))
    return sources


def generated(names: Iterable[str]) -> set[str]:
    """Return those of the files that .gitattributes marks as generated."""
    command = ["git", "check-attr", "-z", "--stdin", "linguist-generated"]
    fields = subprocess.check_output(command, input="\0".join(names), cwd=ROOT, text=True).split("\0")
    return {name for name, state in zip(fields[::3], fields[2::3], strict=False) if state == "set"}


def of_results(model: str) -> Iterator[Concern]:
    yield from (Concern(OWN, file, model) for file in [*RECORDED_RESULTS, CONDITIONS])


def of_model(model: str) -> Iterator[Concern]:
    yield from of_results(model)
    yield Concern(OWN, f"tests/models/{model.replace('.', '/')}/")
    yield Concern(NEAR, "tests/models/test_", model)
    for path, text in texts("notebooks/[0-9]*/*.toml").items():
        if f'"{model}"' in text:
            yield from of_notebook(PurePosixPath(path).stem, RELATED)


def of_notebook(stem: str, priority: int) -> Iterator[Concern]:
    yield Concern(priority, "tests/notebooks/", f"{stem}.ipynb")
    if stem.startswith("project_"):
        yield Concern(priority, "tests/notebooks/test_project.py")


@functools.cache
def components_by_model() -> dict[str, set[str]]:
    return {model: model_tests.components(model) for model in model_tests.models()}


def of_component(component: str) -> Iterator[Concern]:
    yield Concern(OWN, f"tests/components/{component}/")
    for path in ROOT.glob(f"tests/components/*/test_*_and_{component}.*"):
        yield Concern(OWN, path.relative_to(ROOT).as_posix())
    for model, components in components_by_model().items():
        if component in components:
            yield from of_results(model)
            yield Concern(NEAR, f"tests/models/{model.replace('.', '/')}/")
            yield from (Concern(RELATED, file) for file in model_tests.tests(model))
            yield Concern(RELATED, "tests/models/test_", model)


def of_shared_core(path: PurePosixPath) -> Iterator[Concern]:
    """Yield the tests of C code that any model may use."""
    layer = path.parts[1]
    yield from (Concern(OWN if layer == "engine" else NEAR, file) for file in RECORDED_RESULTS)
    if layer == "include":
        for source in ROOT.glob(f"csrc/[ace]*/**/{path.stem}.c"):
            yield from of_source(source.relative_to(ROOT).as_posix())
    elif layer == "components":
        yield from of_component(path.parts[2])
    elif layer == "engine":
        yield Concern(OWN, f"tests/engine/{path.parts[2]}/")
    else:
        yield Concern(OWN, f"tests/{layer}/")


def of_python_package(path: PurePosixPath) -> Iterator[Concern]:
    if path.suffix in (".py", ".pyi"):
        yield from (Concern(LINT, f"tests/python/{name}") for name in PACKAGE_LINTERS)
    package = PurePosixPath(path.parts[2]).stem.lstrip("_")
    yield Concern(NEAR if package in COLLECTIONS else OWN, f"tests/python/{package}/")
    if package in ("lesson", "plots", "stage"):  # every lesson uses these
        yield from of_notebook("01_run_sweep_plot", OWN)
    if package == "plots":  # tests reach this package through methods of results, and do not import it
        yield from (Concern(RELATED, test) for test, text in sources_of_tests() if ".plot" in text)
    if package in COLLECTIONS:
        imports = re.compile(rf"distlab\.{package}\b.*\b{re.escape(path.stem)}\b")
        for file, text in texts("tests/**/test_*.py").items():
            if imports.search(text):
                yield Concern(OWN, file)
        for notebook, text in texts("notebooks/[0-9]*/*.ipynb").items():
            if imports.search(text):
                yield from of_notebook(PurePosixPath(notebook).stem, OWN)


def by_mention(path: PurePosixPath) -> Iterator[Concern]:
    """Yield the files of tests that are named after a file, import it or contain its name."""
    stem = re.escape(path.stem)
    pattern = rf"\b{re.escape(path.name)}\b"
    if path.suffix == ".py":
        pattern += rf"|^ *(from|import) .*\b{stem}\b"
    if path.suffix == ".md":
        pattern += f'|"{stem}"'
    for file, text in (texts("tests/**/test_*.py") | texts("tests/**/test_*.c")).items():
        is_namesake = f"_{path.stem}." in file or f"_{path.stem}_" in file
        if is_namesake or (path.stem in text and re.search(pattern, text, re.MULTILINE)):
            runs_the_page = path.suffix == ".md" and file.startswith("tests/docs/")
            is_own = runs_the_page or file.endswith(f"/test_{path.name}")
            yield Concern(OWN if is_own else RELATED, file)


def by_place(path: PurePosixPath) -> Iterator[Concern]:
    """Yield the tests that follow from the folder and the name of a file."""
    name = path.as_posix()
    if name.startswith("tests/") and path.name.startswith("test_"):
        yield Concern(OWN, name.replace(".session", ".py"))
    elif folder := re.match(r"(?:csrc|tests)/models/(\w+)/(\w+)/", name):
        model = f"{folder[1]}.{folder[2]}"
        yield from of_results(model) if path.name in RECORDS else of_model(model)
        return
    elif name.startswith("notebooks/") and len(path.parts) > 2:
        yield from of_notebook(path.stem, OWN)
    elif name.startswith("csrc/"):
        yield from of_shared_core(path)
    elif name.startswith("python/distlab/"):
        yield from of_python_package(path)
    elif name.startswith("tests/") and len(path.parts) > 2:
        folders = (folder for folder in path.parents if any((ROOT / folder).glob("test_*")))
        if nearest := next(folders, None):
            yield Concern(NEAR, f"{nearest}/test_")
    if path.suffix:  # a name such as "run" is in nearly every file
        yield from by_mention(path)


def has_tests(concern: Concern) -> bool:
    return any(ROOT.glob(concern.prefix.partition("::")[0] + "*"))


def of_source(name: str) -> set[Concern]:
    """Return what a change of a hand-written file concerns. The name is its path in the repository."""
    path = PurePosixPath(name)
    found = set(by_place(path))
    for beginning, prefixes in OTHER_TESTS.items():
        if name.startswith(beginning):
            found.update(Concern(NEAR, f"tests/{prefix}") for prefix in prefixes)
    if not any(concern.priority == OWN and has_tests(concern) for concern in found):
        # No test is named after this file or its folder, so the nearest ones are its own.
        found |= {concern._replace(priority=OWN) for concern in found if concern.priority == NEAR}
    found.update(Concern(LINT, f"tests/python/{linter}") for linter in LINTERS.get(path.suffix, ()))
    if name.startswith(("csrc/", "python/", "docs/", "notebooks/")):
        found.add(Concern(LINT, STALENESS))
    return found


def of_file(name: str) -> set[Concern]:
    """Return what a change of any file concerns. Generated C that is compiled can change results."""
    if generated([name]) and not name.endswith(".c"):
        return {Concern(OWN, STALENESS)}
    return of_source(name)


def of_rewording(before: list[str], after: list[str]) -> set[Concern]:
    """Return the tests that quote a text which the changed sources had before, and have lost."""
    lost = quotations.lost_phrases(before, after)
    if not lost:
        return set()
    return {Concern(OWN, test) for test in quotations.quoting(lost, sources_of_tests())}


def with_texts(names: list[str]) -> list[str]:
    """Return those of the files that may hold messages and labels of the product."""
    sources = [name for name in names if re.fullmatch(r"(csrc|python)/.*\.(c|h|py|js|toml)", name)]
    return sorted(set(sources) - generated(sources))
