"""The swarm raises no alarm on any correct protocol that the project has, with 20 seeds each.

Each call is small, so this finds only frequent alarms. benchmarks/swarm_bugs.py makes whole calls.
The examples in C have their test in tests/package/test_testing.py.
"""

import ast
import importlib
import json
import re
import runpy
import sys
from pathlib import Path

import pytest

import distlab as dl
from distlab.lesson.graders import node_runs

pytestmark = pytest.mark.may_warn("guarantee", "setting")

ROOT = Path(__file__).parents[3]
SEEDS = range(1, 21)
NODE_STEPS, MODEL_STEPS = 8_000, 40_000
BENCHMARK = runpy.run_path(str(ROOT / "benchmarks" / "swarm_bugs.py"))


def assert_no_alarm(target, steps, **settings):
    """Search with each seed. A pass counts only if at least half of the runs could be checked."""
    runs = undecided = 0
    for seed in SEEDS:
        result = dl.search_schedules(
            target, strategy="swarm", seed=seed, shrink=False, budget={"steps": steps}, threads=1, **settings
        )
        assert not result.broken, f"seed {seed}: {result.verdict}"
        runs += result.runs
        undecided += result.undecided
    assert runs >= 2 * len(SEEDS), "the calls ended before they made a run with faults"
    assert 2 * undecided <= runs, f"{undecided} of {runs} runs are undecided"


def correct_cases(cases):
    return [pytest.param(case, id=case.name) for case in cases if not case.is_wrong]


@pytest.mark.parametrize("case", correct_cases(BENCHMARK["exercise_cases"]()))
def test_the_solution_of_an_exercise(case):
    assert_no_alarm(case.target, NODE_STEPS)


@pytest.mark.parametrize("case", correct_cases(BENCHMARK["model_cases"]()))
def test_a_built_in_model(case):
    assert_no_alarm(case.target, MODEL_STEPS, **case.features)


def published_bugs():
    """The package of published bugs lies beside the benchmarks, which are no package."""
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(ROOT / "benchmarks")
        return importlib.import_module("published_bugs").list_bugs()


@pytest.mark.parametrize("bug", published_bugs(), ids=lambda bug: bug.name)
def test_the_mend_of_a_published_bug(bug):
    assert_no_alarm(bug.make(True), NODE_STEPS)


def test_the_raft_library_with_its_journal():
    pytest.importorskip("pysyncobj.syncobj", reason="optional: pysyncobj is not installed")
    server = runpy.run_path(str(ROOT / "examples" / "raft_library.py"))["WithJournal"]
    assert_no_alarm(dl.Cluster([server] * 3, workload="lin-kv"), NODE_STEPS, duplicate=0)


def lessons_with_a_swarm():
    """The notebooks with a task whose grader ends with a swarm."""
    graders = Path(node_runs.__file__).parent.glob("*.py")
    names = {path.stem for path in graders if "check_by_swarm(" in path.read_text(encoding="utf-8")}
    pattern = re.compile(rf"grader=[^\n]*\b({'|'.join(sorted(names))})\.grader")
    for path in sorted(ROOT.glob("notebooks/[0-9]*/*.ipynb")):
        if match := pattern.search(path.read_text(encoding="utf-8")):
            yield pytest.param(path, match[1], id=match[1])


def read_key(path, module):
    """Return the grader and the right answer of a task. Only the lesson's imports and definitions are run."""
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    code = "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code")
    lesson = ast.parse(re.sub(r"(?m)^%.*", "", code))
    kinds = (ast.Import, ast.ImportFrom, ast.ClassDef, ast.FunctionDef)
    definitions = ast.Module([node for node in lesson.body if isinstance(node, kinds)], [])
    names = {}
    exec(compile(definitions, path.name, "exec"), names)  # noqa: S102
    for call in ast.walk(lesson):
        keywords = {keyword.arg: keyword.value for keyword in getattr(call, "keywords", [])}
        if "grader" in keywords and module in ast.unparse(keywords["grader"]):
            answer = eval(ast.unparse(keywords["answer_key"]), names)["answer"]
            exec(answer, names)  # noqa: S102
            return eval(ast.unparse(keywords["grader"]), names), names[ast.parse(answer).body[-1].name]
    raise AssertionError(f"{path.name} has no task with the grader {module}")


@pytest.mark.parametrize(("path", "module"), list(lessons_with_a_swarm()))
def test_the_key_of_a_lesson(path, module, monkeypatch):
    grader, answer = read_key(path, module)
    clusters = []

    def check_and_note(cluster, *arguments, **keywords):
        clusters.append(cluster)
        return node_runs.check_by_swarm(cluster, *arguments, **keywords)

    monkeypatch.setattr(sys.modules[f"distlab.lesson.graders.{module}"], "check_by_swarm", check_and_note)
    finding = grader(answer)
    assert finding.ok, finding
    assert_no_alarm(clusters[0], NODE_STEPS)
