"""A chosen length that is short against a model's timers warns, and the warning says how long they take."""

import re

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("unsettled")

RAFT = "consensus.raft"


def timer_warnings(result):
    return [notice for notice in result.warnings if notice.code == "unsettled" and "takes" in notice.sentence]


def read_default_lengths(model):
    """A call that states these keeps them."""
    fields = dl.Model(model).fields
    return {name: fields[name].default for name in ("duration", "warmup") if name in fields}


def read_time(notice):
    return float(re.search(r"takes about ([\d.]+) s", notice.sentence)[1])


@pytest.mark.former_defaults
def test_the_first_election_costs_the_time_that_the_warning_names():
    sweep = dl.sweep(RAFT, election_timeout=["150ms", "1s", "7.5s"], reps=2, **read_default_lengths(RAFT))
    (notice,) = timer_warnings(sweep)
    assert notice.points == (2,)
    share = (read_time(notice) - 1) / 9  # of the time from the warm-up of 1 s to the end at 10 s
    assert sweep["throughput"][2] / sweep["throughput"][0] == pytest.approx(1 - share, abs=0.05)

    longer = dl.run(RAFT, election_timeout="7.5s")
    assert not longer.warnings and longer["success_ratio"] == 1
    assert longer["throughput"] == pytest.approx(sweep["throughput"][0], rel=0.1)


def test_a_start_up_that_is_asked_for_or_left_out_is_no_surprise():
    assert not timer_warnings(dl.run(RAFT, election_timeout=3, cold_start=True, warmup=0))
    design = dl.setup(RAFT, election_timeout=3)
    assert not dl.run("lab.testbed", model=design, duration=2, arrival_rate=50).warnings


@pytest.mark.parametrize(
    ("model", "timer", "seconds", "small"),
    [
        ("links.partition_probe", "probe_interval", 40, {}),
        ("services.autoscaler", "startup_time", 3000, {}),
        ("services.autoscaler", "scale_period", 3000, {}),
        ("clocks.physical", "sync_interval", 4000, {"nodes": 2}),
    ],
)
def test_a_cycle_that_outlasts_the_run(model, timer, seconds, small):
    assert not timer_warnings(dl.run(model, **small))
    assert not timer_warnings(dl.run(model, **small, **{timer: seconds}))
    chosen = dl.run(model, **small, **{timer: seconds}, **read_default_lengths(model))
    (notice,) = timer_warnings(chosen)
    assert not timer_warnings(dl.run(model, **small, **{timer: seconds}, duration=1.1 * read_time(notice)))
