"""The waterfall of a request whose times can be worked out by hand."""

import numpy as np
import pytest
from matplotlib.figure import Figure

import distlab as dl

ONE = {"jobs": 1, "span_sampling": 1, "keep": "spans", "max_attempts": 1}
RETRIED = """name=web, calls=db|mail, service=10ms; name=mail, service=100ms;
    name=db, workers=1, service=50ms, timeout=30ms, max_attempts=2, backoff=5ms, jitter=none, optional=true"""


def test_a_retry_waits_behind_the_abandoned_attempt():
    ax = dl.plots.waterfall(dl.run("services.graph", topology=RETRIED, **ONE), ax=Figure().add_subplot())
    rows = [text.get_text().rstrip() for text in ax.get_yticklabels()]
    assert rows == ["client", "  web", "    db", "    db, retry 1", "    mail"]
    bars = {c.get_label(): [tuple(np.round(bar.get_bbox().intervalx, 6)) for bar in c] for c in ax.containers}
    assert bars == {
        "in the queue": [(45, 60)],
        "in progress": [(0, 175), (10, 40), (60, 75), (75, 175)],
        "after the caller left": [(40, 60), (75, 110)],
    }
    assert [text.get_text() for text in ax.texts] == ["timeout", "timeout"]


def test_requests_are_chosen_by_name():
    from distlab._plots.waterfall import rows_of

    many = {"jobs": 60, "error_probability": 0.8, "max_attempts": 3, "replicas": 2, "hedge_after": "20ms"}
    run = dl.run("services.graph", **ONE | many)
    spans = run.tables["spans"]
    (_, slowest), (_, failed), (_, seventh) = (rows_of(run, pick)[0] for pick in ("slowest", "failed", 7))
    assert slowest["end"] - slowest["start"] == np.nanmax(spans["end"] - spans["start"])
    assert failed["status"] != 0 and seventh["trace"] == 7
    assert len(rows_of(run, "largest")) == np.bincount(spans["trace"]).max()
    assert any(span["hedge"] for _, span in rows_of(run, "hedged"))


@pytest.mark.parametrize(("cancel", "text"), [(True, "cancelled"), (False, "abandoned")])
def test_the_hedged_call_of_the_lesson(cancel, text):
    """L06.08 needs a seed whose first hedge wins, and whose stall fits on an axis of 65 ms."""
    store = {
        "service": "mixture(0.99: lognormal(median=10ms, sigma=0.5), 0.01: exponential(100ms))",
        "replicas": 20, "workers": 1, "hedge_after": "30ms", "arrival_rate": 1, "jobs": 50, "seed": 20,
    }  # fmt: skip
    run = dl.run("services.graph", **ONE | store, hedge_cancel=cancel)
    (label,) = dl.plots.waterfall(run, ax=Figure().add_subplot(), request="hedged").texts
    end, row = label.get_position()
    assert (label.get_text(), row) == (text, 1) and (end < 50 if cancel else 60 < end < 65)


def test_a_large_request_is_cut_and_says_so():
    run = dl.run("services.graph", topology="name=web, calls=db; name=db, fanout=60", **ONE)
    assert "First 40 of 62 spans" in dl.plots.waterfall(run, ax=Figure().add_subplot()).get_xlabel()


def test_mistakes():
    with pytest.raises(ValueError, match='keep="spans"'):
        dl.plots.waterfall(dl.run("services.graph", jobs=1))
    with pytest.raises(ValueError, match="no such request among the 1 that were traced"):
        dl.plots.waterfall(dl.run("services.graph", **ONE), request="failed")
