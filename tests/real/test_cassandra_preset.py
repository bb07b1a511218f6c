"""The preset cassandra: what its settings become, and which values it refuses."""

import pytest

import distlab as dl


def preset(**settings):
    return dl.preset("cassandra", settings=settings)


@pytest.mark.parametrize(
    ("replicas", "level", "replies"), [(3, "LOCAL_ONE", 1), (4, "QUORUM", 3), (5, "quorum", 3), (5, "ALL", 5)]
)
def test_consistency_levels(replicas, level, replies):
    chosen = preset(nodes=5, replication_factor=replicas, consistency=level, write_consistency="TWO")
    assert (chosen["n"], chosen["r"], chosen["w"]) == (replicas, replies, 2)


def test_a_silent_node_is_noticed_as_late_as_in_a_real_cluster():
    """Six runs of Cassandra 5.0.9 took 18 to 20 s from a cut to the first refusal."""
    assert 18 < preset()["failure_timeout"] < 20


def test_mechanisms_can_be_switched_off():
    plain = preset(
        speculative_retry="NONE", dynamic_snitch=False, hinted_handoff_enabled=False, commitlog_sync="batch"
    )
    assert (plain["hedge_quantile"], plain["latency_tolerance"]) == (None, None)
    assert (plain["hint_ttl"], plain["flush_interval"]) == (0, 0)
    assert preset(speculative_retry="95PERCENTILE", max_hint_window="30m")["hint_ttl"] == 1800


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        ({"replication_factor": 2, "consistency": "THREE"}, "needs more than replication_factor"),
        ({"speculative_retry": "50ms"}, "expected NONE or a percentile"),
        ({"phi_convict_threshold": 4}, "from 5 to 16"),
        ({"commitlog_sync_period": 0}, "must be above 0"),
    ],
)
def test_refused_values(settings, error):
    with pytest.raises(ValueError, match=error):
        preset(**settings)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize(
    ("repair", "digests", "round_trips"), [("NONE", True, 3), ("BLOCKING", True, 4), ("NONE", False, 2)]
)
def test_a_read_that_finds_a_difference_asks_again_for_the_data(repair, digests, round_trips):
    """The round trips are those of the client, the digests, the data, and a blocking repair."""
    ring = preset(consistency="ALL", write_consistency="ONE", read_repair=repair, speculative_retry="NONE")
    changes = {} if digests else {"digest_reads": False}
    run = dl.run(ring, delay="10ms", keys=1, seed=1, **changes)
    assert run["read_latency_max"] == pytest.approx(round_trips * 0.02, rel=0.02)
    assert run["is_linearizable"] == 1 or repair == "NONE"
    unchanged = dl.run(ring, delay="10ms", keys=1, read_fraction=1, seed=1, **changes)
    assert unchanged["read_latency_max"] == pytest.approx(0.04, rel=0.02)
