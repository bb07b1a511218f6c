"""The scene of tracing against the run's stored spans, and the past of those spans after faults by hand."""

from collections import Counter

import numpy as np
import pytest

import distlab as dl
from staging import Staged, example, variations

NAME = "observability.trace_pipeline"
CLIENT, BOTH = 0, 2  # in the column `side`
BUSY = {
    "topology": "name=web, calls=cart, workers=50, timeout=2s, max_attempts=3, queue=128;"
    " name=cart, calls=db, workers=50, timeout=1s, max_attempts=3, queue=128;"
    " name=db, workers=50, service=exponential(100ms), timeout=500ms, max_attempts=2, queue=128",
    "arrival_rate": 100, "jobs": 400, "propagate": 0.8, "sample_rate": 0.5, "async_share": 0.3,
    "clock_skew": 0,
}  # fmt: skip


@pytest.mark.parametrize("sampling", ["head", "independent", "tail"])
@pytest.mark.parametrize("topology", [example(NAME)["topology"], None], ids=["graph", "synthetic"])
def test_the_back_end_shows_the_stored_spans(sampling, topology):
    compared = 0
    fixed = {"sampling": sampling, "sample_rate": 0.7, "jobs": 12, "topology": topology, "depth": 3}
    for staged in variations(NAME, 2, fixed=fixed, clicks=2 if topology else 0):
        rows = staged.run(keep=["spans"]).tables["spans"]
        stored = Counter()
        for row in rows:
            stored[row["request"], row["trace"]] += 2 if row["side"] == BOTH else 1
        shown = [t for t in staged.held("traces", -1, staged.end).values() if t.kind == "stored"]
        assert sorted((t.request, t.foreign, t.spans) for t in shown) == sorted(
            (request, trace != request, spans) for (request, trace), spans in stored.items()
        ), staged
        recorded = {item.key for item in staged.items if item.kind == "span"}
        assert set(rows["span"][rows["side"] != CLIENT]) <= recorded, staged
        compared += len(shown)
    assert compared > 5


@pytest.mark.parametrize("sampling", ["head", "independent", "adaptive", "tail"])
def test_faults_by_hand_leave_the_spans_of_earlier_requests_as_they_were(sampling):
    params = BUSY | {"sampling": sampling}
    params |= {"decision_wait": 0.05, "export_interval": 0.01} if sampling == "tail" else {}

    def earlier(faults, time, requests=None):
        """The rows of the requests that were over, and decided, before a time."""
        rows = dl.run(NAME, seed=1, keep=["spans"], faults="; ".join(faults) or None, **params).tables[
            "spans"
        ]
        if requests is None:
            everything = params | {"sampling": "head", "sample_rate": 1, "decision_wait": 30}
            all_ = dl.run(
                NAME, seed=1, keep=["spans"], faults="; ".join(faults) or None, **everything
            ).tables["spans"]
            ends = np.fmax(all_["end"], all_["finished"])
            requests = np.setdiff1d(
                all_["request"], all_["request"][~(ends < time - 0.1 * (sampling == "tail"))]
            )
        return requests, repr(rows[np.isin(rows["request"], requests)].tolist())

    faults = []
    for row, time in (
        ("kind=crash, node=2, lasts=1s", 2),
        ("kind=repair, node=2", 2.6),
        ("kind=pause, node=1, lasts=1s", 1),
    ):
        requests, before = earlier(faults, time)
        faults.append(f"{row}, at={time}, by_hand=true")
        assert len(requests) > 50
        assert earlier(faults, time, requests)[1] == before


def test_contexts_travel_with_the_same_probabilities_after_a_fault_by_hand():
    faults = "kind=slow, node=1, amount=1.01, at=1ms, lasts=1ms, by_hand=true"
    run = dl.run(
        NAME,
        seed=1,
        faults=faults,
        **BUSY | {"jobs": 4000, "id_bits": 64, "topology": "name=a, calls=b, workers=50; name=b, workers=50"},
    )
    assert run.intact_ratio == pytest.approx(0.8**2, abs=0.03)
    assert run.complete_ratio == pytest.approx(0.5 * 0.8**2, abs=0.03)
    assert run.id_collisions == 0


def test_many_faults_by_hand_fit_into_the_memory_of_a_few():
    faults = "; ".join(f"kind=crash, node=2, at={k / 20}, lasts=10ms, by_hand=true" for k in range(1, 61))
    run = dl.run(NAME, seed=1, faults=faults, budget={"memory": 6e6}, **BUSY)
    assert 0 < run.intact_ratio < 1


def test_a_broken_trace_names_the_id_with_which_its_request_began():
    staged = Staged(NAME, 1, example(NAME) | {"propagate": 0.5, "sample_rate": 1})
    ids = [event.id for event in staged.events if event.kind == "begins"]
    broken = [item for item in staged.items if item.place == "traces" and item.foreign]
    assert broken and all(item.origin == ids[item.request - 1] != item.id for item in broken)


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_a_service_that_is_not_running_is_not_told_to_read_headers(kind):
    staged = Staged(
        NAME, 1, example(NAME) | {"propagate": 0, "faults": f"kind={kind}, node=1, at=1, lasts=9"}
    )
    captions = [moment.caption for moment in staged.moments("restarts")]
    assert captions and not any("to cart" in caption for caption in captions)


@pytest.mark.parametrize("sampling", ["head", "tail"])
def test_no_span_of_a_service_ends_while_it_is_down(sampling):
    params = BUSY | {"sampling": sampling, "sample_rate": 1, "faults": "kind=crash, node=1, at=1, lasts=1"}
    staged = Staged(NAME, 1, params)
    rows = staged.run(keep=["spans"]).tables["spans"]
    served = rows[(rows["service"] == 1) & (rows["side"] != CLIENT) & (rows["caller"] == 0)]
    called = rows[(rows["caller"] == 1) & np.isin(rows["side"], (CLIENT, BOTH))]
    for ends in (served["finished"], called["end"]):
        assert ends.min() < 1 and ends.max() > 2 and not ((ends >= 1) & (ends < 2)).any()
    refused = rows[(rows["service"] == 1) & (rows["start"] > 1) & (rows["start"] < 1.9)]
    assert len(refused) > 50 and set(refused["side"]) == {CLIENT}
    assert {event.time for event in staged.events if event.kind == "loses span"} == {1}
    assert any("open at cart is lost" in moment.caption for moment in staged.scene.moments)


def test_a_short_run_lists_spans_log_lines_and_headers_that_fit_its_table():
    staged = Staged(NAME, 1, example(NAME) | {"propagate": 0.6, "sample_rate": 1, "jobs": 6})
    rows = staged.run(keep=["spans"]).tables["spans"]
    records, log, headers = (staged.held(place, -1, staged.end) for place in ("records", "log", "headers"))
    assert {header.accepted for header in headers.values()} == {0, 1}
    for row in rows[(rows["side"] != CLIENT) & (rows["attempt"] > 0)]:
        span, header = records[row["span"]], headers[row["span"]]
        assert span.lasted == pytest.approx(row["finished"] - row["arrived"], rel=1e-5)
        assert log[2 * row["span"]].id == log[2 * row["span"] + 1].id == span.id
        assert header.accepted == (row["parent"] != 0) == (not span.root)
        if header.accepted:
            assert (span.id, span.parent) == (records[row["parent"]].id, records[row["parent"]].own)
            sent = f"{header.version}{header.trace}{header.parent}{int(header.flags):02}"
            assert sent[31:40] == f"{span.id[1:]}-{span.own[1:]}"
            assert dl.run(NAME, traceparent=sent, jobs=1).header_accepted == 1
