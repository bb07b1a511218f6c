"""Parts of a sweep join to what a single call gives, bit for bit, and a saved sweep grows."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl

DISTRIBUTIONS = {
    "plain": "5ms",
    "measured": dl.empirical(np.tile([0.001, 0.002, 0.009], 400)),
    "long": "lognormal(5ms, 1)",
}
RATES, KEEP = [50, 60, 70, 80], {"queue_length": np.linspace(0, 5, 7), "jobs": None}


def part(rates: Any = RATES, servers: Any = (1, 2), **more: Any) -> dl.Sweep:
    call = {"jobs": 200, "reps": 3, "seed": 5, "service": DISTRIBUTIONS, "keep": KEEP} | more
    return dl.sweep("queueing.station", arrival_rate=rates, servers=list(servers), **call)


def assert_equal(a: dl.Sweep, b: dl.Sweep) -> None:
    assert a.dims == b.dims and a.provenance == b.provenance
    assert a.array.tobytes() == b.array.tobytes()
    assert np.array_equal(a.quantile("latency", [0.1, 0.9]), b.quantile("latency", [0.1, 0.9]))
    assert np.array_equal(a.fingerprints, b.fingerprints)
    assert a.tables["jobs"].tobytes() == b.tables["jobs"].tobytes()
    for column, values in a.series["queue_length"].items():
        assert np.array_equal(values, b.series["queue_length"][column], equal_nan=True)


def test_parts_join_to_the_whole(tmp_path: Path) -> None:
    whole = part()
    joined = dl.join(part([80, 60]), part([70], [2]), part([50, 70], [1]), part([50], [2]))
    assert_equal(joined, whole)
    again = dl.load(joined.save(tmp_path / "joined.npz"))
    assert_equal(again, whole)
    place = {"arrival_rate": 70, "servers": 2, "service": "measured"}
    assert again.replay(place, 1)["latency_p99"] == whole.sel(**place).array["latency_p99"][1]


def test_a_saved_sweep_grows(tmp_path: Path) -> None:
    saved = dl.load(part([50, 70], [2]).save(tmp_path / "part.npz"))
    assert_equal(dl.grow(saved, arrival_rate=[80, 60], servers=1), part())


def test_an_axis_with_a_function_grows() -> None:
    def load(values: Any) -> Any:
        return dl.axis("load", values, lambda x: {"arrival_rate": 100 * x, "servers": 1})

    call: Any = {"jobs": 100, "reps": 2}
    grown = dl.grow(dl.sweep("queueing.station", load([0.5, 0.7]), **call), load=load([0.6]))
    whole = dl.sweep("queueing.station", load([0.5, 0.6, 0.7]), **call)
    assert grown.array.tobytes() == whole.array.tobytes()
    assert grown.aux["arrival_rate"][1].tolist() == whole.aux["arrival_rate"][1].tolist()
    with pytest.raises(ValueError, match="load sets arrival_rate, servers: give dl.axis"):
        dl.grow(whole, load=[0.8])


def test_slices_of_a_design_join() -> None:
    points = [{"arrival_rate": a, "servers": c} for a in (50, 60, 70) for c in (1, 2)]
    call: Any = {"jobs": 100, "reps": 2}
    joined = dl.join([dl.sweep("queueing.station", design=points[k::2], **call) for k in (0, 1)])
    whole = dl.sweep("queueing.station", design=points[0::2] + points[1::2], **call)
    assert joined.array.tobytes() == whole.array.tobytes() and joined.provenance == whole.provenance
    assert joined.aux["servers"][1].tolist() == whole.aux["servers"][1].tolist()


def test_copies_in_a_grid_count_once() -> None:
    assert_equal(dl.join(part([50, 60, 70]), part([70, 80])), part())
    assert_equal(dl.grow(part([50, 60, 70]), arrival_rate=[70, 80]), part())


def test_copies_in_a_design_count_once() -> None:
    points = [{"arrival_rate": a, "service": s} for a in (50, 60) for s in DISTRIBUTIONS.values()]

    def some(*numbers: int) -> dl.Sweep:
        return dl.sweep("queueing.station", design=[points[k] for k in numbers], jobs=200, reps=3, keep=KEEP)

    joined = dl.join(some(0, 1, 2), some(4, 3, 1), some(3), some(5, 0))
    assert_equal(joined, some(0, 1, 2, 4, 3, 5))
    assert_equal(dl.join(some(0, 0, 2), some(1, 3)), some(0, 0, 2, 1, 3))  # as in a single call


def test_copies_do_not_narrow_the_intervals_of_a_failure_region() -> None:
    drawn = dl.sample("queueing.station", vary={"arrival_rate": (10, 95)}, points=128, jobs=1000, reps=1)
    once = dl.failure_region(drawn, "wait < 10ms")
    thrice = dl.failure_region([drawn] * 3, "wait < 10ms")
    joined = dl.failure_region(dl.join(drawn, drawn), "wait < 10ms")
    assert once.density is not None and thrice.density == joined.density == once.density
    assert str(thrice) == str(once)


def test_the_recipe_for_slurm_survives_a_repeated_part(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    page = (Path(__file__).parents[3] / "docs" / "scaling_out.md").read_text()
    job, combine = re.findall(r"```python\n(.*?)```", page[page.index("## Batch systems") :], re.DOTALL)[:2]
    model = "queueing.station"
    names: dict[str, Any] = {"dl": dl, "os": os, "model": model}
    monkeypatch.chdir(tmp_path)

    def sbatch(*array: int) -> None:
        for k in array:
            for name, value in {"ID": k, "COUNT": len(array), "MIN": array[0], "MAX": array[-1]}.items():
                monkeypatch.setenv(f"SLURM_ARRAY_TASK_{name}", str(value))
            exec(job.replace("reps=20", "reps=2, jobs=100"), names)  # noqa: S102 - the code of our own page

    sbatch(*range(8))
    for lost in tmp_path.glob("part3.*"):
        lost.unlink()
    sbatch(3)
    exec(combine, names)  # noqa: S102
    design = [point for k in range(8) for point in names["points"][k::8]]
    assert names["sweep"].array.tobytes() == dl.sweep(model, design=design, reps=2, jobs=100).array.tobytes()
    with pytest.raises(AssertionError, match="--array=0-7"):
        sbatch(8)


def test_what_does_not_fit_is_refused() -> None:
    small: Any = {"service": "5ms", "keep": None}
    one = part([50], **small)
    for other, words in (
        (part([60], seed=6, **small), "differ in their seed: 5, 6"),
        (part([60], seed=0, **small), "differ in their seed: 5, 0"),
        (part([60], crn=False, **small), "differ in their value of crn: True, False"),
        (part([60], reps=2, **small), "number of repetitions: 3, 2"),
        (part([60], **(small | {"service": "6ms"})), "different values of service"),
        (part([60], [1], **small), "1 of 4 points are missing, the first at arrival_rate=60, servers=2"),
        (part([50, 60], crn=False, **small), "value of crn"),
        (dl.sweep("queueing.analytic", arrival_rate=[1]), "differ in their model"),
    ):
        with pytest.raises(ValueError, match=words):
            dl.join(one, other)
    with pytest.raises(ValueError, match="same random numbers although crn=False"):
        dl.join(part([50], crn=False, **small), part([60], crn=False, **small))
    with pytest.raises(TypeError, match="each part must be a Sweep, not 3"):
        dl.join(one, 3)  # type: ignore[arg-type]
    with pytest.raises(KeyError, match="did you mean 'arrival_rate'"):
        dl.grow(one, arival_rate=[70])


def test_xarray_joins_parts_with_its_defaults() -> None:
    xarray = pytest.importorskip("xarray", reason="optional: xarray is not installed")
    parts = [part(rates, service="5ms", keep=None).dataset for rates in ([50, 60], [70, 80])]
    whole = part(service="5ms", keep=None).dataset
    for joined in (xarray.combine_by_coords(parts), xarray.concat(parts, "arrival_rate")):
        assert joined["latency_p99"].equals(whole["latency_p99"])
        assert joined.attrs == whole.attrs
