"""Log lines, stamped writes and requests for ids are followed to their outcome."""

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("overload", "unsettled")

LOGS, IDS = "observability.log_pipeline", "clocks.id_generator"
# All requests fail, and the agent keeps their lines for as long as the store is down.
FAILING = {"duration": 10, "error_ratio": 1, "error_lines": 0, "rotate_size": None, "flush_retries": None}


def test_lines_arrive_when_the_store_returns() -> None:
    run = dl.run(LOGS, **FAILING, faults="kind=crash, node=store, at=5, lasts=1000")
    assert (run.lines_sent, run.lines_pending, run.errors_found) == (run.lines_written, 0, 1)


def test_a_query_misses_the_lines_that_wait_for_good() -> None:
    run = dl.run(LOGS, **FAILING, faults="kind=crash, node=store, at=5")
    assert run.lines_pending / run.lines_written == pytest.approx(0.5, abs=0.1)
    assert run.errors_found == pytest.approx(run.lines_sent / run.lines_written, abs=0.01)


def test_lines_are_lost_after_the_last_request() -> None:
    """Their only retry fails 20 s later."""
    impatient = FAILING | {"flush_retries": 1, "flush_retry_wait": 20}
    run = dl.run(LOGS, **impatient, backend_down_at=5, backend_down_for=1000)
    assert run.lines_abandoned > 0 and run.lines_abandoned + run.lines_sent == run.lines_written


def test_the_last_stamped_write_is_in_the_latency_but_not_in_the_throughput() -> None:
    run = dl.run("clocks.physical", write_gap="1s", replication="30s", warmup=0, duration=10)
    assert (run.latency_max, run.throughput) == (pytest.approx(30, rel=0.01), 0)


@pytest.mark.parametrize("lasts", [None, 20])
def test_ids_are_counted_until_the_last_request(lasts: float | None) -> None:
    pause = dl.faults(dl.fault("pause", node="each", at=2, lasts=lasts))
    run = dl.run(IDS, ids=400, arrival_rate=100, faults=pause, keep=["events", "series"], seed=1)
    issued = run.table("events")["time"]
    assert run.unanswered == (400 - len(issued)) / 400 and (run.unanswered == 0) == (lasts is not None)
    assert run.table("series")["time"][-1] < 5
    if lasts is not None:
        assert run.throughput == pytest.approx(np.sum(issued < 2) / 4, rel=4 / 400**0.5)
