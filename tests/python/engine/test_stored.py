"""What earlier releases stored opens, and says what it said: the files in tests/stored, written by 401b58d.

A model may have grown since: whatever a file said must still be said, and there may be more beside it.
"""

from __future__ import annotations

import json
import math
import pickle
import re
import shlex
import sys
import zipfile
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import pytest

import distlab as dl
from distlab._base.release import RELEASE
from distlab._engine.replay import run_recipe
from distlab._stored.releases import CHANGES

STORED = Path(__file__).resolve().parents[2] / "stored"
sys.path.insert(0, str(STORED))

import cases

import make

EXPECTED, LAYOUTS = (
    json.loads((STORED / name).read_text(encoding="utf-8").replace("client_rate", "client_pace"))  # renamed
    for name in ("expected.json", "layouts.json")
)
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")  # said to whoever made the calls
RESULTS = [(kind, name) for kind in ("runs", "sweeps") for name in EXPECTED[kind]]

# What was wrong in the stored results, by the names of columns and parts (see CHANGELOG.md). A leader that
# was cut off passed for one that serves; Raft's stored runs have its probe in the middle of heal_time.
CORRECTED = {
    "consensus.leader_election": "unavailability|downtime",
    "consensus.raft": "fingerprint|^/choices|/tables/|/series/|latency|throughput|messages|bytes|commits|"
    "back_offs|downtime|unavailability|stuck|violations|broken",
    "links.failure_detector": "/params/(margin|window)",  # None now stands for the values of the detector
}
# No detector noticed the faults in the plan of this run, so it lacks an election. The sweep has no plan.
CORRECTED_RUNS = {"consensus.leader_election": "fingerprint|messages|announcements|^(/tables)?/trace"}
SHARES_OF_YES = {
    "is_linearizable", "is_valid", "is_safe", "is_confirmed", "serializable", "strict_serializable",
    "gate_passed",
}  # fmt: skip


def is_corrected(name: str, place: str, kind: str = "sweeps") -> bool:
    if kind == "runs" and name in CORRECTED_RUNS and re.search(CORRECTED_RUNS[name], place.split(": ")[0]):
        return True
    if sys.maxsize < 2**32 and "peak_memory" in place.split(": ")[0]:  # stored with pointers of 64 bits
        return True
    return name in CORRECTED and re.search(CORRECTED[name], place.split(": ")[0]) is not None


def as_number(text: str) -> str:
    """A value on an axis with None, which was text and is a number."""
    try:
        return str(float("nan" if text == "off" else text))
    except ValueError:
        return text


def same_formula(old: Any, new: Any) -> bool:
    """Whether two values of a closed form agree: a better way to compute it may change the last digits."""
    try:
        return math.isclose(float(old), float(new), rel_tol=1e-13)
    except (TypeError, ValueError):
        return False


def map_cells(cells: Any, convert: Callable[[Any], Any]) -> Any:
    return [map_cells(cell, convert) for cell in cells] if isinstance(cells, list) else convert(cells)


def is_yes(code: str | int) -> str | bool:
    """The verdict of a code. A metric is the text of a float, and the cell of a table an integer."""
    return repr(float(code == "0.0")) if isinstance(code, str) else code == 0


def with_todays_verdicts(old: dict[str, Any], new: dict[str, Any]) -> dict[str, Any]:
    """The columns of a release, whose verdicts were codes with 0 for yes, and whose shares could be NaN."""
    old = dict(old)
    for name in old.keys() & SHARES_OF_YES:
        old[name] = map_cells(old[name], lambda cell: "0.0" if cell == "nan" else cell)
    if "verdict_code" in new and "verdict_code" not in old:
        for name in old.keys() & {"linearizable", "valid", "verdict"}:
            old["verdict_code"] = old[name]
            old[name] = map_cells(old[name], is_yes)
    if {"service", "name", "value"} <= old.keys():  # the table of components has a row for each metric
        old["name"] = map_cells(old["name"], partial(re.sub, "'(linearizable|valid)'", "'verdict_code'"))
    return old


def lost(old: Any, new: Any, place: str = "") -> list[str]:
    """Where new does not say what old said; a dict may have more keys."""
    if place.endswith("/recipe"):  # a model may put its parameters in another order, and a line has a stamp
        old, new = (sorted(set(shlex.split(line)) - {f"made-by={RELEASE}"}) for line in (old, new))
        # A line now states the values that were defaults then.
        stated = {f"{change.name}={change.before}" for change in CHANGES if change.model in new}
        new = [word for word in new if word in old or word not in stated]
    if isinstance(old, dict) and isinstance(new, dict):
        old = with_todays_verdicts(old, new)
        return [line for key in old for line in lost(old[key], new.get(key, "nothing"), f"{place}/{key}")]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [
            line for k, pair in enumerate(zip(old, new, strict=True)) for line in lost(*pair, f"{place}/{k}")
        ]
    if "/coords/" in place and isinstance(old, str) and new == as_number(old):
        return []
    return [] if old == new else [f"{place}: {old!r} became {new!r}"]


def again(said: Any) -> Any:
    """The same as it comes out of a JSON file."""
    return json.loads(json.dumps(said))


def without_hashes(said: Any) -> Any:
    """What is said but for the hash over every parameter there is: it changes when a model gains one."""
    if isinstance(said, dict):
        return {key: without_hashes(inner) for key, inner in said.items() if key != "params_sha256"}
    return [without_hashes(inner) for inner in said] if isinstance(said, list) else said


def test_a_difference_is_found() -> None:
    assert lost({"a": [1, {"b": "2"}]}, {"a": [1, {"b": "2", "c": 3}], "d": 4}) == []
    assert lost({"a": [1, {"b": "2"}]}, {"a": [1, {"b": "3"}]}) == ["/a/1/b: '2' became '3'"]
    assert lost({"a": [1]}, {"a": [1, 2]}) == ["/a: [1] became [1, 2]"]


@pytest.mark.parametrize(("kind", "name"), RESULTS)
@pytest.mark.former_defaults
def test_a_saved_result_says_what_it_said(kind: str, name: str) -> None:
    result = dl.load(STORED / kind / f"{name}.npz")
    assert lost(EXPECTED[kind][name], again(make.told(result))) == []


@pytest.mark.parametrize(("kind", "name"), RESULTS)
def test_a_row_of_it_runs_again_bit_for_bit(kind: str, name: str) -> None:
    result = dl.load(STORED / kind / f"{name}.npz")
    rows = [()] if kind == "runs" else [(p, r) for p in range(result.points) for r in range(result.reps)]
    failed = [] if kind == "runs" else [(f["point"], f["rep"]) for f in result.failures]
    for row in (row for row in rows if row not in failed):
        one = result.replay(*row)
        then = result.array if kind == "runs" else result.array.reshape(result.points, -1)[row]
        known = LAYOUTS["models"][result.model.name]
        released = {*known["columns"], *(metric["name"] for metric in known["metrics"])}
        compared = [name for name in then.dtype.names if name in released]
        compared = [column for column in compared if not is_corrected(name, column, kind)]
        assert compared
        for column in compared:
            now, before = one.array[column], then[column]
            assert now.tobytes() == before.tobytes() or (result.model.exact and same_formula(before, now))
        if is_corrected(name, "fingerprint", kind):
            continue
        if kind == "sweeps":
            assert (one.fingerprint or 0) == result.fingerprints.reshape(result.points, -1)[row]
        else:
            assert one.fingerprint == result.fingerprint


@pytest.mark.former_defaults
@pytest.mark.parametrize(("kind", "name"), RESULTS)
def test_the_same_call_gives_the_same_numbers(kind: str, name: str) -> None:
    """The released calls, run today: same seed, same numbers."""
    call = (cases.RUNS if kind == "runs" else cases.SWEEPS)[name]
    result = call()
    today = again(make.told(result))
    today["provenance"]["distlab"] = EXPECTED["version"]
    changed = lost(without_hashes(EXPECTED[kind][name]), today)
    if result.model.exact:
        changed = [line for line in changed if not same_formula(*re.findall(r"'([^']*)'", line))]
    assert [line for line in changed if not is_corrected(name, line, kind)] == []


@pytest.mark.parametrize("name", list(EXPECTED["runs"]))
def test_a_recipe_makes_the_same_run(name: str) -> None:
    """People keep these lines in notes and tickets."""
    then = EXPECTED["runs"][name]
    run = run_recipe(then["recipe"], keep=[*then["tables"], *then["series"]])
    changed = lost(then["metrics"], again(make.plain(run.array)))
    assert [line for line in changed if not is_corrected(name, line, "runs")] == []
    assert run.fingerprint == then["fingerprint"] or is_corrected(name, "fingerprint", "runs")


@pytest.mark.parametrize(("kind", "row"), [("runs", ()), ("sweeps", (0, 0))])
def test_repeating_a_result_that_was_corrected_gives_a_warning(kind: str, row: tuple[int, ...]) -> None:
    with pytest.warns(dl.DistlabWarning, match="the repeated run differs from the saved one"):
        dl.load(STORED / kind / "consensus.raft.npz").replay(*row)


def test_parts_and_copies_of_an_old_result_name_the_version_that_computed_it(tmp_path: Path) -> None:
    old = dl.load(STORED / "sweeps" / "queueing.station.npz")
    part = old.sel(**{old.dims[0]: old.coords[old.dims[0]][0]})
    part.save(tmp_path / "part.npz")
    for result in (part, dl.load(tmp_path / "part.npz"), pickle.loads(pickle.dumps(part))):
        assert result.provenance["distlab"] == EXPECTED["version"] != dl.__version__
    assert old.replay(0, 0).provenance["distlab"] == dl.__version__


@pytest.mark.parametrize("name", list(EXPECTED["pickles"]))
@pytest.mark.parametrize("protocol", make.PROTOCOLS)
def test_a_pickle_loads(name: str, protocol: int) -> None:
    with zipfile.ZipFile(STORED / "pickles.zip") as archive:
        thing = pickle.loads(archive.read(f"{name}.{protocol}"))
    then, now = without_hashes(EXPECTED["pickles"][name]), again(make.facts(thing))
    if name in ("empirical", "family"):  # lists of names, which may grow
        assert set(then) <= set(now)
    elif name in ("comparison", "whatif"):  # the estimates are stored; their limits are computed
        limits = ("/low/", "/high/") if name == "comparison" else ("/1: ", "/2: ")
        assert [line for line in lost(then, now) if not any(limit in line for limit in limits)] == []
        first = [now[0][key][0] for key in ("mean", "low", "high")] if name == "comparison" else now[0]
        value, low, high = map(float, first)
        assert -math.inf < low < value < high < math.inf
    else:
        assert lost(then, now) == []


@pytest.mark.parametrize("name", list(EXPECTED["histories"]))
def test_a_history_is_read(name: str) -> None:
    operations = [list(op) for op in dl.read_history(STORED / "histories" / name)]
    assert len(operations) >= 4 and again(make.plain(operations)) == EXPECTED["histories"][name]


# Names and numbers


def numbered(old: list[str], new: list[str]) -> None:
    """Names of choices keep their numbers; new ones come behind them."""
    assert new[: len(old)] == old


def test_choices_and_distributions_keep_their_numbers() -> None:
    today = again(make.layouts())
    numbered(LAYOUTS["distributions"], today["distributions"])
    numbered(LAYOUTS["choices"], today["choices"])


@pytest.mark.parametrize("name", list(LAYOUTS["models"]))
def test_a_model_keeps_its_names(name: str) -> None:
    """Released fields and columns stay, with their types; released choices keep their numbers."""
    then, now = LAYOUTS["models"][name], again(make.layout(dl.models()[name]))
    assert set(then["columns"]) <= set(now["columns"]) and set(then["bugs"]) <= set(now["bugs"])
    tables = [(then["params"], now["params"]), (then["metrics"], now["metrics"])]
    for part in ("inputs", "outputs"):
        tables += [(rows, now[part][table]) for table, rows in then[part].items()]
    changed_defaults = {(change.model, change.name) for change in CHANGES if change.before is not None}
    compared = 0
    for old_rows, new_rows in tables:
        there = {row["name"]: row for row in new_rows}
        for old in old_rows:
            new = there[old["name"]]
            if (old["type"], new["type"]) == ("choice", "bool"):  # a verdict; see _stored/verdicts.py
                new = there["verdict_code"]
            assert (new["type"], new.get("unit")) == (old["type"], old.get("unit"))
            assert new.get("default") == old.get("default") or (name, old["name"]) in changed_defaults
            if new.get("off") != old.get("off"):  # it may become optional, with a number that was refused
                assert old.get("off") is None and float(new["off"]) < float(old["min"])
            numbered(old.get("choices", []), new.get("choices", []))
            compared += 1
    assert compared > 20


@pytest.mark.parametrize("name", [name for name, about in LAYOUTS["models"].items() if about["trace"]])
def test_stored_traces_keep_their_meaning(name: str) -> None:
    """A trace has numbers for kinds of events and messages: names may be reworded, new ones come last."""
    now = again(make.layout(dl.models()[name]))["trace"]
    for part, rows in LAYOUTS["models"][name]["trace"].items():
        then, today = ([row[0] if isinstance(row, list) else row for row in r] for r in (rows, now[part]))
        moved = [word for k, word in enumerate(then) if word in today and today.index(word) != k]
        assert not moved and len(today) >= len(then), part
