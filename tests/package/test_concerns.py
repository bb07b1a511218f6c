"""`make check` finds the tests and linters of a changed file."""

import re
import subprocess
import sys

import pytest

import concerns
import quotations
from making import ROOT

LESSON = "02_consistency_models/06_quorums_101"


@pytest.mark.parametrize(
    ("changed", "prefix", "subject"),
    [
        ("csrc/models/consensus/raft/model.c", "models/consensus/raft/", None),
        ("csrc/models/consensus/raft/model.c", "models/test_fingerprints.py", "consensus.raft"),
        ("csrc/models/consensus/raft/model.c", "notebooks/", "01_strong_consistency.ipynb"),
        ("csrc/models/consensus/raft/model.c", "python/test_layers.py", None),
        ("tests/models/clocks/logical/reference.toml", "models/test_", "clocks.logical"),
        ("csrc/components/retry/retry.c", "models/services/graph/test_graph_policies.py", None),
        ("csrc/engine/history/deleted.c", "python/histories/", None),
        ("csrc/include/distlab/memory.h", "engine/base/", None),
        ("csrc/include/distlab/memory.h", "models/test_fingerprints.py", None),
        ("python/distlab/_plots/chart.py", "python/plots/", None),
        ("python/distlab/_plots/chart.py", "python/test_stubs.py::test_source", None),
        ("python/distlab/_stage/player/cards.js", "python/test_tidy_javascript.py", None),
        ("python/distlab/formulas.py", "python/test_formulas.py", None),
        (f"notebooks/{LESSON}.ipynb", "notebooks/", "06_quorums_101.ipynb"),
        (f"notebooks/solutions/{LESSON}.py", "notebooks/", "06_quorums_101.ipynb"),
        ("tests/support/probe.py", "binding/test_core.py", None),
        ("tests/support/starve.h", "models/test_registry.c", None),
        ("tests/components/raft/scripts/new.txt", "components/raft/test_", None),
        ("docs/tutorial.md", "docs/test_tutorial.py", None),
    ],
)
def test_a_change_concerns(changed, prefix, subject):
    found = {(concern.prefix, concern.subject) for concern in concerns.of_file(changed)}
    assert (f"tests/{prefix}", subject) in found


def test_a_model_does_not_concern_another():
    found = str(list(concerns.of_file("csrc/models/consensus/raft/model.c")))
    assert "consensus/paxos" not in found and "consensus.paxos" not in found


def test_the_tables_name_what_exists():
    paths = list(concerns.OTHER_TESTS)
    paths += [f"tests/{prefix}" for prefixes in concerns.OTHER_TESTS.values() for prefix in prefixes]
    for linters in (*concerns.LINTERS.values(), concerns.PACKAGE_LINTERS):
        paths += [f"tests/python/{name.partition('::')[0]}" for name in linters]
    assert [path for path in paths if not any(ROOT.glob(f"{path}*"))] == []


@pytest.mark.parametrize(
    ("changed", "prefix"),
    [
        ("csrc/components/balancer/balancer.c", "components/balancer/"),
        ("csrc/engine/history/deleted.c", "models/test_fingerprints.py"),
        ("csrc/engine/base/ziggurat.c", "engine/base/"),
        ("python/distlab/formulas.py", "python/test_formulas.py"),
        ("python/distlab/_real/report.py", "real/"),
        ("tests/components/raft/scripts/new.txt", "components/raft/test_"),
        ("docs/tutorial.md", "docs/test_tutorial.py"),
    ],
)
def test_a_file_has_its_own_tests(changed, prefix):
    assert concerns.Concern(concerns.OWN, f"tests/{prefix}") in concerns.of_file(changed)


@pytest.mark.parametrize(
    "name", ["docs/reference/models/services.md", "python/distlab/_signatures/gone.pyi", "docs/real.svg"]
)
def test_a_generated_file_concerns_only_the_test_for_staleness(name):
    assert [concern.prefix for concern in concerns.of_file(name)] == [concerns.STALENESS]


@pytest.mark.tier("ci")
def test_exactly_the_generated_files_are_marked():
    code = "from generate.__main__ import targets; print(*targets())"
    code = f"import sys; sys.path.insert(0, 'tools'); {code}"
    written = subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True).split()
    tracked = subprocess.check_output(["git", "ls-files"], cwd=ROOT, text=True).splitlines()
    expected = set(written)
    for name in tracked:
        if (ROOT / name).is_file() and not name.startswith("tools/generate/"):  # these hold the templates
            with (ROOT / name).open("rb") as file:
                if re.search(rb"[.:;] [Dd]o not edit", file.read(400)):
                    expected.add(name)
    assert concerns.generated([*tracked, *written]) == expected, "see linguist-generated in .gitattributes"


def test_a_reworded_text_finds_the_tests_that_quote_it():
    before = ['fail("%s must be a whole number", name); x = "stays as it is"', '    """Of the queue."""']
    after = ['fail("%s must be an even number", name);', 'y = "stays as it is"']
    tests = [("part", 'match="a whole number"'), ("moved", '"stays as it is"'), ("doc", '"Of the queue"')]
    assert quotations.quoting(quotations.lost_phrases(before, after), tests) == {"part"}


def test_everyday_words_find_no_test():
    lost = quotations.lost_phrases(['f"{part} of the {whole}"'], [])
    tests = [(str(number), "one of the few") for number in range(quotations.MAX_QUOTING_TESTS + 1)]
    assert not quotations.quoting(lost, tests) and quotations.quoting(lost, tests[1:])


# Collects as `make check` does, but for a change that is only described, and with no budget at all.
PRETENDING = """
import sys, pytest
sys.path[:0] = ["tests/support", "tools/make"]
import changes
changes.LEFT_OUT, lost_text, *files = sys.argv[1:]
changes.BUDGET = -1
changes.changed_files = lambda root, commit: files
changes.texts_before = lambda root, commit, names: [lost_text, *((root / name).read_text() for name in names)]
sys.exit(pytest.main(["-q", "--collect-only", "--tier", "all", "--changed-since", "HEAD"]))
"""
GENERATED_FOR_SERVICES = [
    "csrc/include/distlab/models/services.h",
    "docs/reference/models/services.md",
    "python/distlab/_signatures/services.pyi",
]
FINGERPRINTS = "tests/models/test_fingerprints.py::test_results_are_those_of_the_record"
COMBINATIONS = "tests/models/test_combinations.py::test_combined_settings_give_the_recorded_results"


def select(tmp_path, files, lost_text=""):
    """Return the ids of the tests that a check of these files runs, in order, and of those it leaves out."""
    left_out = tmp_path / "left-out.txt"
    command = [sys.executable, "-c", PRETENDING, left_out, lost_text, *files]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return re.findall(r"^tests/\S+::.*", done.stdout, re.MULTILINE), left_out.read_text().splitlines()


def below(prefix, node_ids):
    return [node_id for node_id in node_ids if node_id.startswith(prefix)]


@pytest.mark.tier("ci")
def test_a_new_metric_runs_the_tests_of_its_model(tmp_path):
    folder = "tests/models/services/rate_limiter/"
    files = ["csrc/models/services/rate_limiter/model.c", f"{folder}fingerprints.tsv"]
    chosen, left_out = select(tmp_path, [*files, *GENERATED_FOR_SERVICES])
    assert below(folder, chosen) and not below(folder, left_out)
    assert {f"{FINGERPRINTS}[services.rate_limiter]", concerns.STALENESS} <= set(chosen)
    assert not below("tests/models/services/graph/", chosen + left_out)


@pytest.mark.tier("ci")
def test_a_new_balancer_runs_its_own_tests_and_those_of_its_users_first(tmp_path):
    files = ["csrc/components/balancer/balancer.c", "csrc/include/distlab/balancer.h"]
    chosen, left_out = select(tmp_path, [*files, *GENERATED_FOR_SERVICES])
    first_linter = chosen.index(below("tests/python/test_", chosen)[0])
    own = chosen[:first_linter]
    assert "tests/components/balancer/test_balancer.c::optimised" in own
    for model in ("services.load_balancer", "services.graph"):
        assert {f"{FINGERPRINTS}[{model}]", f"{COMBINATIONS}[{model}]"} <= set(own)
        assert any(model in node_id for node_id in below(concerns.CONDITIONS, own))
    assert "tests/python/test_tidy.py::test_c_is_formatted" in chosen
    assert "tests/python/test_stubs.py::test_source" not in chosen
    assert "tests/components/balancer/test_balancer.c::sanitized" in left_out
    assert f"{COMBINATIONS}[clocks.logical]" in left_out


@pytest.mark.tier(3)
@pytest.mark.parametrize("lost_text", ['"over repetitions"', 'f"{shape}: {level} % interval {how}"'])
def test_a_word_in_a_footnote_runs_the_tests_that_quote_it(tmp_path, lost_text):
    chosen, left_out = select(tmp_path, ["python/distlab/_plots/footnote.py"], lost_text)
    assert "tests/intervals/test_interval_ranges.py::test_a_plot_of_outcomes_claims_no_t_interval" in chosen
    assert below("tests/python/plots/test_drawn_figures.py", chosen)
    assert not below("tests/python/plots/", left_out)
    assert "tests/python/test_stubs.py::test_source" in chosen
    assert below("tests/python/studies/", left_out)
