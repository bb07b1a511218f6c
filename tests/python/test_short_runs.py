"""A chosen length that is short against a model's timers warns, and the warning names one that suffices."""

import re

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("unsettled")

RAFT = "consensus.raft"


def timer_warnings(result, timer):
    return [notice for notice in result.warnings if (notice.code, notice.subject) == ("unsettled", timer)]


def read_default_lengths(model):
    """A call that states these keeps them."""
    fields = dl.Model(model).fields
    return {name: fields[name].default for name in ("duration", "warmup") if name in fields}


def read_remedy(notice):
    return {name: float(value) for name, value in re.findall(r"(warmup|duration)=([\d.]+)", notice.sentence)}


@pytest.mark.former_defaults
def test_the_first_election_costs_the_share_that_the_warning_names():
    sweep = dl.sweep(RAFT, election_timeout=["150ms", "1s", "7.5s"], reps=2, **read_default_lengths(RAFT))
    (notice,) = timer_warnings(sweep, "election_timeout")
    assert notice.points == (2,)
    share = int(re.search(r"(\d+) %", notice.sentence)[1]) / 100
    assert sweep["throughput"][2] / sweep["throughput"][0] == pytest.approx(1 - share, abs=0.05)

    longer = dl.run(RAFT, election_timeout="7.5s", **read_remedy(notice))
    assert not longer.warnings and longer["success_ratio"] == 1
    assert longer["throughput"] == pytest.approx(sweep["throughput"][0], rel=0.1)


def test_a_start_up_that_is_asked_for_or_left_out_is_no_surprise():
    assert not timer_warnings(dl.run(RAFT, election_timeout=3, warmup=0), "election_timeout")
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
    assert not timer_warnings(dl.run(model, **small), timer)
    assert not timer_warnings(dl.run(model, **small, **{timer: seconds}), timer)
    chosen = dl.run(model, **small, **{timer: seconds}, **read_default_lengths(model))
    (notice,) = timer_warnings(chosen, timer)
    assert not timer_warnings(dl.run(model, **small, **{timer: seconds}, **read_remedy(notice)), timer)
