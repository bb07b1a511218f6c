"""A rolling restart that the end of the run cuts short."""

import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("error")

LOG = "messaging.partitioned_log"
ROLL = {"consumers": 6, "partitions": 6, "arrival_rate": 5, "group_change": "rolling_restart"}


@pytest.mark.parametrize("assignor", ["range", "cooperative_sticky"])
def test_the_named_duration_covers_all_consumers(assignor: str) -> None:
    with pytest.warns(dl.DistlabWarning, match="restarted 2 of 6 consumers: raise duration to 174 s"):
        dl.run(LOG, **ROLL, assignor=assignor, change_at=10, duration=60)
    enough, long = (dl.run(LOG, **ROLL, assignor=assignor, change_at=10, duration=t) for t in (174, 400))
    assert enough["partitions_moved"] == long["partitions_moved"]


def test_the_consumers_are_those_that_the_autoscaler_has_left() -> None:
    scaled = {"autoscaler": "target", "min_replicas": 2, "target_lag": 1000, "scale_down_window": 10}
    with pytest.warns(dl.DistlabWarning, match="restarted 1 of 2 consumers"):
        dl.run(LOG, **ROLL, **scaled, change_at=100, duration=120)


def test_the_lines_of_find_complete_the_restart() -> None:
    hits = dl.find("rolling restart", kind="parameter")
    assert {"group_change", "roll_interval"} <= set(hits.names)
    for hit in hits:
        assert "rolling_restart" in hit.line
        eval(hit.line)
