"""Results whose verdicts are codes with 0 for yes open with the same words, and are true only for yes."""

from __future__ import annotations

import pickle
import shutil
from pathlib import Path
from typing import Any
from urllib.parse import quote

import numpy as np
import pytest

import distlab as dl
from distlab._base.structs import packed
from distlab._stored.old_defaults import restore_setup
from making import ROOT
from stored_texts import open_link

FOLDER = ROOT / "tests/stored/verdict_codes"
WORDS = ["yes", "no", "unknown"]  # of the three points of each sweep; see make.py in that folder


def unpickle(name: str) -> Any:
    return pickle.loads((FOLDER / name).read_bytes())


@pytest.mark.may_warn("outdated")
@pytest.mark.parametrize("name", ["store.npz", "store.pickle", "store.sqlite"])
def test_a_sweep(name: str, tmp_path: Path) -> None:
    sweep = unpickle(name) if name.endswith("pickle") else dl.load(shutil.copy(FOLDER / name, tmp_path))
    sweep.save(tmp_path / "again.npz")
    for one in (sweep, dl.load(tmp_path / "again.npz")):
        assert one.frame("point")["linearizable_name"].tolist() == WORDS
        assert one["linearizable"].tolist() == one["is_linearizable"].tolist() == [1, 0, 0]
        assert not {"linearizable", "is_linearizable", "verdict_code"} & set(one.unrecorded)


def test_a_comparison() -> None:
    compared = unpickle("comparison.pickle")
    assert compared.difference("is_linearizable")["mean"].tolist() == [-1, -1]
    assert compared._b["verdict_code"].tolist() == [[1, 1], [2, 2]] and compared._a["linearizable"].all()


@pytest.mark.may_warn("outdated")  # no release wrote this file, so its component gets no former defaults
def test_a_system_and_its_component(tmp_path: Path) -> None:
    run = dl.load(FOLDER / "system.npz")
    run.save(tmp_path / "again.npz")
    for one in (run, dl.load(tmp_path / "again.npz")):
        assert one.is_linearizable == "unknown" and not one.is_linearizable
        assert one["db.linearizable"] == "yes" and one["db.linearizable"] and one.component("db").linearizable


def test_a_campaign_and_its_table() -> None:
    run = dl.load(FOLDER / "campaign.npz")
    assert run.verdict == "refuted" and not run.verdict and not run.is_confirmed
    assert run.tables["matrix"][["verdict", "verdict_code"]].tolist() == [(False, 2)]


def test_results_from_before_the_share_get_it() -> None:
    today = dl.load(FOLDER / "store.npz")
    old = np.zeros((3, 2), [("linearizable", np.int32)])
    old["linearizable"] = np.arange(3)[:, None]
    state = today.__getstate__()
    sweep, compared = object.__new__(dl.Sweep), object.__new__(dl.Comparison)
    sweep.__setstate__(state | {"data": state["data"] | {"metrics": old}})
    assert sweep.data.metrics["is_linearizable"][:, 0].tolist() == [(1, 1), (0, 1), (0, 0)]

    def as_before(columns: np.ndarray) -> np.ndarray:
        before = packed(columns, ["is_linearizable", "verdict_code"]).copy()
        before["linearizable"] = columns["verdict_code"]
        return before

    state = vars(unpickle("comparison.pickle")) | {"stored": {"version": "0.1.0"}, "_kept": None}
    a, b, *points = map(as_before, (state["_a"], state["_b"], *state["_points"]))
    compared.__setstate__(state | {"_a": a, "_b": b, "_points": tuple(points)})
    assert compared.difference("is_linearizable")["mean"].tolist() == [-1, -1]


def test_a_stored_zero_in_a_cell_still_means_no_limit() -> None:
    model, old, meant = "queueing.network", "servers=0; servers=10", "servers=none; servers=10"
    assert restore_setup(f"{model}(stations=({old}))", "0.5.0") == f"{model}(stations=({meant}))"
    assert open_link(f"#v=2&model={model}&.stations={quote(old)}")["set"]["stations"] == meant


def test_a_stored_zero_still_means_no_limit() -> None:
    assert restore_setup("queueing.station(capacity=0)", "0.5.0") == "queueing.station(capacity=none)"
    assert restore_setup("consensus.raft(clients=0)", "0.5.0").endswith(", clients=0)")
