"""The scene of a capacity plan against the run's runways and its table of the forecast."""

import numpy as np
import pytest

from staging import Staged, example, variations

NAME = "queueing.capacity_plan"
NOBODY = -1


def test_the_futures_turn_red_at_their_runways_and_the_forecast_is_that_of_the_table():
    crossings = 0
    for staged in variations(NAME, 5, fixed={"futures": 12, "peak_rate": 1e4}):
        run = staged.run(keep=["forecast"])
        red = [[row.time for row in staged.items if row.kind == "future" and row.key == k and row.short]
               for k in range(12)]  # fmt: skip
        runways = [min(times, default=staged.end) for times in red]
        assert np.mean(runways) == pytest.approx(run.runway_mean, abs=1), staged
        crossings += sum(0 < runway < staged.end for runway in runways)
        limit = staged.state(NOBODY, "limit", 0)
        for row in run.tables["forecast"][::6]:
            median = staged.state(NOBODY, "median", row["time"] + 1e-3)
            assert median * run.safe_rate == pytest.approx(row["peak_median"] * limit), staged
    assert crossings > 10


def test_an_order_on_the_last_day_arrives_as_the_forecast_reaches_the_limit():
    staged = Staged(NAME, 1, example(NAME))
    (order,), (early,) = staged.moments("order"), staged.moments("early")
    assert early.time - order.time == pytest.approx(42 * 86400)
    before, after = (staged.state(NOBODY, "planned", early.time + days * 86400) for days in (-1, 4))
    assert before < staged.state(NOBODY, "limit", 0) < after
    for moment, forecast in ((early, "planned"), (*staged.moments("likely"), "median")):
        assert staged.state(NOBODY, forecast, moment.time) == pytest.approx(staged.state(NOBODY, "limit", 0))


def test_a_pool_that_is_too_small_from_the_start_says_so():
    small, usual = (Staged(NAME, 1, example(NAME) | {"servers": n}).scene.moments for n in (2, 240))
    assert "work for about 100 servers. The pool has 2," in small[0].caption
    assert "overdue" in small[0].caption and "overdue" not in usual[0].caption
    assert "from the first day on" in small[-1].caption and "from the first day on" not in usual[-1].caption
