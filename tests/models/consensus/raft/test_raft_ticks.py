"""etcd's election timeout, counted in ticks and kept for a term, against measurements of etcd 3.4."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = [pytest.mark.former_defaults, pytest.mark.may_warn("left_out")]


def new_leaders(pauses: int, lasts: float, gap: float, reps: int, **settings: Any) -> np.ndarray:
    plan = dl.faults(*[dl.fault("pause", node="leader", at=6 + gap * k, lasts=lasts) for k in range(pauses)])
    idle = {"clients": 0, "warmup": 5, "duration": 8 + gap * pauses, "heal_time": 0, "faults": plan}
    runs = dl.sweep(dl.preset("etcd"), **idle | settings, reps=reps, threads=1, progress=False)
    return runs.array["leaders"].ravel() - 1


def test_one_pause_in_a_fresh_term() -> None:
    """Real clusters elected after 72 of 116 pauses. The difference has a standard error of 0.05."""
    assert new_leaders(1, 1.3, 0, reps=400).mean() == pytest.approx(72 / 116, abs=0.1)


def test_a_cluster_finds_a_term_that_outlasts_the_pauses() -> None:
    """Four real clusters had 5, 2, 2 and 0 new leaders in 40 pauses: 2.25, with a standard error of 1."""
    assert new_leaders(40, 1.3, 2.53, reps=60).mean() == pytest.approx(2.25, abs=1)
    assert new_leaders(40, 1.3, 2.53, reps=5, timeout_restart="new_term").min() > 10


def test_the_timeout_is_a_whole_number_of_ticks_of_which_the_first_is_cut_short() -> None:
    """A lone server elects itself at its first timeout: after 10 to 19 ticks of 0.1 s."""
    runs = dl.sweep(
        dl.preset("etcd", settings={"members": 1}), clients=0, fsync=0, warmup=0, duration=3, heal_time=0,
        reps=400, threads=1, progress=False,
    )  # fmt: skip
    waits = 3 * runs.array["leaderless"]
    assert 0.9 < waits.min() < 0.92 and 1.88 < waits.max() <= 1.9
    assert waits.mean() == pytest.approx(1.4, abs=0.045)  # three standard errors
