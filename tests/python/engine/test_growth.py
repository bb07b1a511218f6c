"""A model that has grown opens what it stored before, and says what is new.

See tests/support/probe_growing.c.
"""

from __future__ import annotations

import math
import pickle
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
import growing
from distlab._outputs.layout import Origin
from growing import NAME, become

CLASSES = [{"weight": 2, "order": "last", "pause": "1s"}, {"weight": 3}]
GAINED = {"copies", "limit", "extra"}
NEW_COLUMNS = {
    "done",
    "late",
    "share",
    *(f"size_{part}" for part in ["mean", "p50", "p90", "p95", "p99", "p999", "max"]),
}


@pytest.fixture(autouse=True)
def released() -> Iterator[None]:
    """Every test begins with the first version, and leaves it."""
    become(1)
    yield
    become(1)


def run(**more: Any) -> dl.Run:
    how = {"order": "last", "marks": {"hot"}, "classes": dl.table(CLASSES), "keep": True, "seed": 3}
    return dl.run(NAME, **{**how, **more})


def sweep(**more: Any) -> dl.Sweep:
    how = {
        "order": ["first", "last"],
        "classes": {"some": dl.table(CLASSES), "none": None},
        "reps": 3,
        "seed": 3,
    }
    return dl.sweep(NAME, **{**how, "keep": {"load": 5, "jobs": None}, **more})


def bits(result: Any, names: Any) -> list[bytes]:
    return [np.ascontiguousarray(result.array[name]).tobytes() for name in names]


@pytest.mark.parametrize("way", ["file", "pickle"])
def test_a_run_of_a_model_that_grew(way: str, tmp_path: Path) -> None:
    old = run()
    stored = pickle.dumps(old) if way == "pickle" else old.save(tmp_path / "run.npz")
    columns, text = list(old.metrics), repr(old.params["order"])
    become(2)
    new = pickle.loads(stored) if way == "pickle" else dl.load(stored)
    assert bits(new, columns) == bits(old, columns) and repr(new.params["order"]) == text
    assert {name: new.params[name] for name in ("copies", "limit")} == {"copies": 1, "limit": None}
    assert set(new.unrecorded) == NEW_COLUMNS and all(math.isnan(new.metrics[name]) for name in NEW_COLUMNS)
    assert math.isnan(new.stats("done")["mean"]) and new.stats("done")["n"] == 0
    assert "end" not in new.tables["jobs"].dtype.names and new.tables["jobs"]["length"][0] > 0
    again = new.replay(keep=True)
    assert bits(again, columns) == bits(old, columns) and again.metrics.done == 20
    assert again.remarks == [] and again.unrecorded == () and "end" in again.tables["jobs"].dtype.names


def test_what_the_result_says(tmp_path: Path) -> None:
    path, other = run().save(tmp_path / "run.npz"), sweep().save(tmp_path / "sweep.npz")
    assert dl.load(path).remarks == [] and "Saved by" not in dl.load(path).summary()
    become(2)
    for result in (dl.load(path), dl.load(other)):
        (sentence,) = result.remarks
        assert sentence == (
            f"Saved by distlab {dl.__version__}, before lab.growing had the parameters copies, limit and "
            "extra (at the default here), the metrics done, late, size and share (not recorded), the column "
            "end of jobs (not recorded) and the column rest of load (not recorded)."
        )
        assert sentence in result.summary() and sentence in result._repr_html_()


@pytest.mark.parametrize("way", ["file", "pickle"])
def test_a_sweep_of_a_model_that_grew(way: str, tmp_path: Path) -> None:
    old = sweep()
    stored = pickle.dumps(old) if way == "pickle" else old.save(tmp_path / "sweep.npz")
    columns, total = old.model.columns.names, old.mean("total").tolist()
    before = bits(old, columns)
    become(2)
    new = pickle.loads(stored) if way == "pickle" else dl.load(stored)
    assert bits(new, columns) == before and set(new.unrecorded) == NEW_COLUMNS
    assert np.isnan(new.array["done"]).all() and np.isnan(new.mean("size")).all()
    assert np.isnan(new.quantile("size", 0.5)).all() and not new.stats("late")["n"].any()
    assert new.mean("total").tolist() == total
    assert list(new.series["load"]) == ["time", "load"] and new.params["copies"] == 1
    part = new.sel(order="last", classes="some")
    assert part.unrecorded == new.unrecorded and part.remarks == new.remarks
    for point in range(4):
        one = new.replay(point, 2)
        assert bits(one, columns) == [old.array[name].reshape(4, 3)[point, 2].tobytes() for name in columns]
    assert dl.compare(new, over="order").difference("total")["mean"].shape == (1, 2)


def test_a_point_of_both_versions_is_joined_by_the_columns_that_both_have(tmp_path: Path) -> None:
    path = sweep().save(tmp_path / "sweep.npz")
    become(2)
    old = dl.load(path)
    joined = dl.join(old, sweep(order=["last", "urgent"]))
    assert joined.shape == (3, 2) and joined.unrecorded == old.unrecorded
    assert joined.tables["jobs"].dtype.names == old.tables["jobs"].dtype.names
    assert len(joined.tables["jobs"]) == 1.5 * len(old.tables["jobs"])
    assert joined.data.series["load"].keys() == old.data.series["load"].keys()
    become(3)
    with pytest.raises(ValueError, match="different results"):
        dl.join(dl.load(path), sweep())


def test_a_join_does_not_change_what_its_parts_lack(tmp_path: Path) -> None:
    path = sweep().save(tmp_path / "old.npz")
    become(2)
    old, complete = dl.load(path), dl.load(sweep(order=["urgent"]).save(tmp_path / "complete.npz"))
    complete.data.origin = Origin(complete.model, "0.3.0", "a file")
    for parts in ((old, complete), (complete, old)):
        joined = dl.join(*parts)
        assert set(joined.unrecorded) == set(old.unrecorded) != set()
        assert joined.data.series["load"].keys() == old.data.series["load"].keys()
        assert not complete.unrecorded and complete.origin.version == "0.3.0"


def test_it_is_saved_as_it_was(tmp_path: Path) -> None:
    """Saving what was opened does not turn "not recorded" into zeros."""
    for name, result in (("run", run()), ("sweep", sweep())):
        become(1)
        path = result.save(tmp_path / name)
        become(2)
        new = dl.load(path)
        again = dl.load(new.save(tmp_path / f"{name} again"))
        assert again.remarks == new.remarks and again.unrecorded == new.unrecorded != ()
        assert again.provenance == new.provenance == result.provenance
        copied = pickle.loads(pickle.dumps(new))
        assert copied.remarks == new.remarks and copied.unrecorded == new.unrecorded


def test_studies_of_a_model_that_grew() -> None:
    """What was derived from results before; the new histogram comes first, and is not what they show."""
    swept = sweep()
    before = swept.mean("total").tolist()  # merged once: that must not be taken for today's columns
    compared = dl.compare(swept, over="order")
    asked = dl.whatif({"model": NAME}, {"last": {"order": "last"}}, reps=4)
    things = (swept, compared, asked, dl.enumerate(NAME))
    total = [
        compared.difference("total")["mean"].tolist(),
        asked.value("total", "last"),
        things[3].expect("total"),
    ]
    stored = [pickle.dumps(thing) for thing in things]
    become(2)
    assert dl.models()[NAME].main_column == "size_mean"
    again, compared, asked, every = (pickle.loads(one) for one in stored)
    assert again.mean("total").tolist() == before and again.main_column == "length_mean"
    assert [
        compared.difference("total")["mean"].tolist(),
        asked.value("total", "last"),
        every.expect("total"),
    ] == total
    assert np.isnan(compared.difference("done")["mean"]).all() and math.isnan(asked.value("done")[0])
    assert "length_mean" in compared.summary() and "Saved by" in compared.summary() and asked.summary()
    assert compared._repr_html_() and math.isnan(every.expect("done"))


def test_a_choice_in_the_middle_shifts_nothing(tmp_path: Path) -> None:
    """order=last was 1 and is 2, hot was the second mark and is the third; classes have orders too."""
    old, swept = run(), sweep()
    code = old.metrics.code
    path, other = old.save(tmp_path / "run.npz"), swept.save(tmp_path / "sweep.npz")
    become(2)
    new, axis = dl.load(path), dl.load(other)
    assert (new.params["order"], new.params["marks"]) == ("last", {"hot"})
    assert new.replay().metrics.code == code == 2 + 20 + 100 * 5 + 1000 * 3 + 1e6
    column = new.model.outputs["jobs"]["columns"][2]
    assert {column["choices"][k] for k in new.tables["jobs"]["order"]} == {"last"}
    assert {column["choices"][k] for k in axis.tables["jobs"]["order"]} == {"first", "last"}
    assert axis.replay({"order": "last", "classes": "none"}).params["order"] == "last"


@pytest.mark.may_warn("flat_axis")
def test_a_later_version_wrote_it(tmp_path: Path) -> None:
    """What it had at defaults, and metrics, are left out with a warning; what would mislead is an error."""
    become(2)
    path, other = run().save(tmp_path / "run.npz"), sweep().save(tmp_path / "sweep.npz")
    urgent = run(order="urgent").save(tmp_path / "urgent.npz")
    copies = sweep(copies=[1, 2]).save(tmp_path / "copies.npz")
    longer = run(classes=dl.table([{"bonus": 2}])).save(tmp_path / "longer.npz")
    warm = run(marks={"warm"}).save(tmp_path / "warm.npz")
    become(1)
    for name, here in ((path, run()), (other, sweep())):
        with pytest.warns(dl.DistlabWarning, match="does not know and leaves out"):
            old = dl.load(name)
        assert bits(old, here.model.columns.names) == bits(here, here.model.columns.names)
        assert "parameter copies (at its default)" in old.remarks[-1] and "metric done" in old.remarks[-1]
    for name, words in (
        (urgent, "with order = urgent"),
        (copies, "with the parameter copies"),
        (longer, "with the column bonus of classes"),
        (warm, "with marks = warm"),
    ):
        with pytest.raises(
            ValueError, match=f"{name} was saved by distlab .* {words}, which .* does not know"
        ):
            dl.load(name)


def test_the_model_is_what_it_says() -> None:
    """The stages differ as the other tests believe."""
    first, columns = run(), dl.models()[NAME].columns.names
    one = set(growing.become(1).fields.names)
    two = become(2)
    assert set(two.fields.names) - one == GAINED and set(two.columns.names) - set(columns) == NEW_COLUMNS
    assert bits(run(), columns) == bits(first, columns)
    become(3)
    assert bits(run(), ["code"]) == bits(first, ["code"]) and bits(run(), ["total"]) != bits(first, ["total"])
