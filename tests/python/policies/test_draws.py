"""A run reports whether its policy drew random numbers, which decides whether equal runs are exact."""

from __future__ import annotations

import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from random import Random

import numpy as np
import pytest

import distlab as dl

ROOT = Path(__file__).parents[3]
FLEET = "services.autoscaler"
SHORT = {"duration": 600, "reps": 2, "seed": 1}
IN_C = """
#include <distlab/policy.h>
typedef struct { double chance; } rare;
static double scale(dlab_policy *p, const void *inputs)
{
    const rare *self = p->state;
    return 30 + (self->chance > 0 && dlab_rng_unit(p->rng) < self->chance);
}
const dlab_policy_class rare_class = {
    .abi = DLAB_ABI, .name = "Rare", .decision = "autoscaler", .state_size = sizeof(rare),
    .arguments = DLAB_FIELDS(DLAB_FIELD(rare, chance, .max = 1)), .methods = { { "scale", scale } },
};
"""
pytestmark = pytest.mark.filterwarnings("ignore::distlab.SettlingWarning", "ignore:.*changed nothing")


def in_python(random: Random, chance: float = 0.0) -> int:
    return 30 + (chance > 0 and random.random() < chance)


@pytest.fixture(scope="module", params=["c", "python"])
def rare(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> dl.Policy:
    if request.param == "python":
        return dl.policy(in_python)
    library = tmp_path_factory.mktemp("policy") / "rare.so"
    command = ["cc", "-shared", "-fPIC", f"-I{ROOT / 'csrc/include'}", "-xc", "-", "-o", str(library)]
    subprocess.run(command, input=IN_C, text=True, check=True)
    return dl.policy(f"{library}:rare_class")


def exact(sweep: dl.Sweep) -> list[bool]:
    assert np.ptp(sweep.array["cost"]) == 0
    return (np.ptp(sweep.ci("cost"), axis=-1) == 0).tolist()


def test_only_points_without_draws_are_exact(rare: dl.Policy, tmp_path: Path) -> None:
    call = SHORT | {"autoscaler": rare, "autoscaler.chance": [0, 1e-9], "checkpoint": tmp_path / "a.sqlite"}
    made = dl.sweep(FLEET, **call)
    for sweep in (made, dl.load(made.save(tmp_path / "a.npz")), dl.sweep(FLEET, **call)):
        assert exact(sweep) == [True, False]
        assert sweep.array.dtype.names == dl.sweep(FLEET, **SHORT).array.dtype.names
    assert exact(made.sel(**{"autoscaler.chance": [1e-9]})) == [False]
    assert exact(dl.grow(made, **{"autoscaler.chance": 2e-9})) == [True, False, False]


@pytest.fixture
def stored_call() -> dict[str, object]:
    """The call behind stored/random_policy.*, in which the policy is rarely@34790c84d."""
    if sys.version_info[:2] != (3, 11):
        pytest.skip("optional: the stored digest is that of the bytecode of Python 3.11")
    names: dict[str, Callable[..., object] | str] = {"__name__": "stored"}
    source = "def rarely(random, extra=1):\n    return 30 + extra * (random.random() < 1e-9)\n"
    exec(source, names)  # noqa: S102
    limits = {"min_replicas": 2, "max_replicas": 100, "deadline": 1}
    return SHORT | limits | {"autoscaler": dl.policy(names["rarely"]), "autoscaler.extra": [1, 2]}


@pytest.mark.filterwarnings("error:.*has changed")
def test_a_file_with_a_digest_of_nine_characters_finds_its_policy(
    stored_call: dict[str, object], monkeypatch: pytest.MonkeyPatch
) -> None:
    stored = dl.load(ROOT / "tests/stored/random_policy.npz")
    assert exact(stored) == [False, False]
    assert stored.sel(**{"autoscaler.extra": 1}).replay().cost == stored.array["cost"][0, 0]
    assert stored.unrecorded == ("unanswered",)
    with monkeypatch.context() as patch:  # grow refuses a sweep that lacks a metric
        patch.setattr(dl.Sweep, "unrecorded", ())
        assert exact(dl.grow(stored, **{"autoscaler.extra": 3})) == [False] * 3
    assert exact(dl.join([stored, dl.sweep(FLEET, **stored_call | {"autoscaler.extra": [3]})])) == [False] * 3
    assert "Code of" not in str(dl.compare(stored, dl.sweep(FLEET, **stored_call)))


@pytest.mark.may_warn("outdated: did not record unanswered")
def test_such_a_checkpoint_is_continued(
    stored_call: dict[str, object], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(dl.services.autoscaler, "results_version", 0)  # that of the stored rows
    path = shutil.copy(ROOT / "tests/stored/random_policy.sqlite", tmp_path)
    for reps in (2, 3):
        assert exact(dl.sweep(FLEET, **stored_call | {"reps": reps}, checkpoint=path)) == [False, False]
