"""The scene of binary consensus against the run's trace, and the past of a run with faults by hand."""

import random
import re

import pytest

import distlab as dl
from staging import Staged, example, variations, with_rows

MODEL = "consensus.binary"


def test_the_drawn_decisions_are_those_of_the_metrics_and_rest_on_enough_proposals():
    compared = 0
    for staged in variations(MODEL, 10, fixed={"bug": "none", "method": "simulation", "protocol": "ben_or"}):
        run = staged.run()
        decisions = [row for row in staged.states if row.name == "decided" and row.value == 1]
        assert bool(decisions) == bool(run.decided), staged
        if decisions:
            assert decisions[0].time == pytest.approx(run.latency_mean, abs=2e-9), staged
        tolerated = staged.params.get("crashes_tolerated")
        for row in decisions:
            steps = staged.held("steps", row.actor, row.time)
            tally = re.findall(r"(?:(\d+)×)?([01?])", steps[2].name)
            values = [int(value) for count, value in tally if value != "?" for _ in range(int(count or 1))]
            assert (steps[3].kind, steps[3].value) == ("decides", run.decided_1), staged
            assert set(values) == {run.decided_1} == {staged.state(row.actor, "value", row.time)}, staged
            assert len(values) > (tolerated if isinstance(tolerated, int) else (len(staged.actors) - 1) // 2)
            compared += 1
    assert compared > 10


def test_the_adversary_returns_the_processes_to_the_same_values():
    staged = Staged(MODEL, 1, example(MODEL))
    for moment in staged.moments("again"):
        assert sorted(staged.state(actor, "value", moment.time) for actor in range(3)) == [0, 1, 1]
        assert "1 zero and 2 ones" in moment.caption
    reports = {(m.source, m.round, m.value) for m in staged.messages if m.kind == "report"}
    assert reports == {(r.owner, r.key, r.value) for r in staged.items if r.place == "rounds" and r.key <= 6}
    assert len(staged.moments("again")) == 3 and staged.run().decided == 0


def steps_before(staged, time):
    states = [(r.time, r.actor, r.name, r.value) for r in staged.states if r.time < time]
    arrivals = [(r.time, r.source, r.target, r.end, r.kind, r.value) for r in staged.messages if r.end < time]
    return sorted(states, key=repr), sorted(arrivals)


@pytest.mark.parametrize("protocol", ["voting", "ben_or", "common_coin"])
def test_a_second_click_changes_no_earlier_coin_or_delay(protocol):
    rng, changed = random.Random(protocol), 0
    for seed in range(12):
        before = Staged(MODEL, seed, {"protocol": protocol, "processes": 5, "rounds_max": 8})
        for time in sorted(round(rng.uniform(0.002, 0.04), 6) for _ in range(2)):
            row = f"kind=crash, node={rng.randrange(5)}, at={time}, lasts=20ms, by_hand=true"
            after = Staged(MODEL, seed, with_rows(before.params, row))
            assert steps_before(before, time) == steps_before(after, time), after
            changed += steps_before(before, 1) != steps_before(after, 1)
            before = after
    assert changed > 12


@pytest.mark.parametrize(
    ("processes", "earlier", "time"),
    [
        (3, "pause, node=1, at=0.009271, lasts=30ms; crash, node=2, at=0.017525, lasts=5ms", 0.036785),
        (4, "crash, node=2, at=0.016121, lasts=12ms", 0.027826),
    ],
)
def test_the_adversary_holds_back_the_same_messages_before_a_later_click(processes, earlier, time):
    rows = [f"kind={row}, by_hand=true" for row in earlier.split("; ")]
    params = with_rows(example(MODEL) | {"processes": processes}, *rows)
    click = f"kind=crash, node={processes - 2}, at={time}, lasts=30ms, by_hand=true"
    before, after = (
        sorted((r.time, r.source, r.target, r.held) for r in Staged(MODEL, 1, p).messages if r.time < time)
        for p in (params, with_rows(params, click))
    )
    assert before == after and len(before) > 20


def test_a_repair_ends_a_crash_that_has_no_duration():
    crashes = "kind=crash, node=0, at=1ms; kind=crash, node=1, at=1ms"
    assert dl.run(MODEL, protocol="ben_or", faults=crashes).decided == 0
    run = dl.run(MODEL, protocol="ben_or", faults=f"{crashes}; kind=repair, node=1, at=1s, by_hand=true")
    assert run.decided == 1 and run.latency_mean > 1


def test_the_trace_keeps_a_window():
    whole = dl.run(MODEL, keep="trace", **example(MODEL)).tables["trace"]
    part = dl.run(MODEL, keep="trace", trace=(0.012, 0.028), **example(MODEL)).tables["trace"]
    inside = whole[(whole["time"] >= 0.012) & (whole["time"] <= 0.028)]
    assert len(inside) > 10 and part.tolist() == inside.tolist()
