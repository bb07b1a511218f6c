"""The scene of the regions against the run's latencies and lost writes."""

import statistics

import pytest

from staging import Staged, example, variations

NAME = "replication.multi_region"


def listed(staged, state, time):
    return {write.price for write in staged.held("writes", -1, time).values() if write.now == state}


def test_the_recorded_latencies_and_losses_are_those_of_the_run():
    compared = 0
    for staged in variations(NAME, 5, fixed={"warmup": 0, "clients": 6, "client_pace": 3}):
        run, saved = staged.run(), [event.latency for event in staged.events if event.kind == "saved"]
        if staged.whole and saved:
            assert statistics.mean(saved) == pytest.approx(run.write_latency_mean, rel=1e-6), staged
            if staged.params["pattern"] != "active_active":
                assert staged.state(-1, "gone", staged.end) == run.lost, staged
            compared += 1
    assert compared >= 3


def test_a_failover_loses_the_writes_that_were_drawn_as_not_sent():
    lost = 0
    for seed in range(1, 5):
        staged = Staged(NAME, seed, example(NAME))
        time = staged.moments("takes over")[0].time
        unsent = listed(staged, "lost", time)
        assert unsent == listed(staged, "alone", time - 1e-6), staged
        elsewhere = {item.price for item in staged.items if item.place == "copies" and item.owner != 0}
        assert len(unsent) == staged.run().lost and not unsent & elsewhere, staged
        lost += len(unsent)
    assert lost > 0


def test_users_stand_with_their_region_under_its_name():
    staged = Staged(NAME, 1, example(NAME))
    names = [staged.state(actor.actor, "name", 0) for actor in staged.actors if actor.kind != "controller"]
    assert names == ["Virginia", "Ireland", "Tokyo", *["Virginia"] * 2, *["Ireland"] * 2, *["Tokyo"] * 2]


def test_unsent_writes_stay_in_sight_and_survive_an_outage_without_a_failover():
    staged = Staged(NAME, 1, example(NAME) | {"outage": "1s"})
    unsent = listed(staged, "alone", 4)
    assert len(unsent) == 2 and staged.run().lost == 0
    assert unsent <= {item.price for item in staged.items if item.place == "writes" and item.now == "copied"}


def test_a_home_that_gets_more_keys_is_said_to_take_over():
    (moment, *_) = Staged(NAME, 1, example(NAME) | {"pattern": "home_per_key"}).moments("takes over")
    assert moment.caption.startswith("Ireland takes over as the home of more products.")


def test_the_ending_does_not_deny_the_writes_that_conflicts_overwrite():
    staged = Staged(NAME, 1, example(NAME) | {"pattern": "active_active"})
    assert staged.run().conflicts > 0 == staged.run().lost
    assert "lost" not in staged.scene.moments[-1].caption


@pytest.mark.parametrize("regions", [4, 6])
def test_no_name_of_a_region_is_cut(regions):
    scene = Staged(NAME, 1, example(NAME) | {"regions": regions, "clients": 12}).scene
    for narrow in (False, True):
        assert "…" not in scene.still(1, narrow=narrow).svg


def test_a_user_enters_at_another_region_once_the_dns_answer_has_expired():
    staged = Staged(NAME, 1, example(NAME))
    moved = next(event for event in staged.events if event.kind == "reroutes")
    entries = [staged.state(moved.actor, "entry", time) for time in (0, moved.time - 1e-6, moved.time)]
    assert entries == ["Virginia", "Virginia", "Ireland"]


def test_a_home_that_is_cut_off_is_not_said_to_take_writes_once_another_does():
    staged = Staged(NAME, 1, example(NAME) | {"outage_kind": "isolated"})
    for time, home in ((1, "Virginia"), (staged.moments("takes over")[0].time, "Ireland")):
        assert [a["name"] for a in staged.drawn(time)["actors"] if a["label"] == "takes writes"] == [home]
