"""Records that still linger when the arrivals stop are no failures."""

import distlab as dl


def test_a_long_linger_time_fails_no_record():
    sweep = dl.sweep("messaging.partitioned_log", linger="5s", arrival_rate=2, duration=20, reps=5)
    assert sweep.mean("records_pending") == 0
    assert sweep.mean("success_ratio") == 1
