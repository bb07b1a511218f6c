"""`make check` finds the tests and linters of a changed file."""

import pytest

import concerns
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
