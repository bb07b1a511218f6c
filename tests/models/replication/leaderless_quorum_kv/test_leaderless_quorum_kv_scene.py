"""The scene of the leaderless store against the run's table `replicas` and the overlap of quorums."""

import pytest

from staging import Staged, example, variations

NAME = "replication.leaderless_quorum_kv"
SEED = 374
FIXED = {"keys": 3, "nodes": 4, "n": 3, "conflict": "lww", "delete_fraction": 0, "sample_interval": 0.173}


def test_the_drawn_copies_differ_where_the_table_says_so():
    divergent = 0
    for staged in variations(NAME, 5, fixed=FIXED):
        rows = staged.run(keep=["replicas"]).tables["replicas"]
        for row in rows[rows["time"] < staged.end][1::4]:
            time = float(row["time"])
            drawn = staged.drawn(time)
            running = {a["number"] for a in drawn["actors"] if a["status"] != "down" and not a["merged"]}
            texts = {(i["owner"], i["key"]): i["text"] for i in drawn["items"] if i["place"] == "copies"}
            replicas = {key: {(key + k) % 4 for k in range(3)} & running for key in range(3)}
            differ = sum(len({texts.get((s, key)) for s in held}) > 1 for key, held in replicas.items())
            assert differ == row["divergent"], staged
            assert sum(staged.state(server, "hints", time) for server in running) == row["hints"], staged
            divergent += differ
    assert divergent > 5


def test_a_read_is_stale_only_if_its_set_can_miss_the_write_set():
    stale = {1: 0, 2: 0}
    for seed in range(38, 44):
        for r in stale:
            staged = Staged(NAME, seed, example(NAME) | {"r": r})
            for place, size in (("write set", 2), ("read set", r)):
                for time in {item.time for item in staged.items if item.place == place}:
                    members = staged.held(place, -1, time).values()
                    assert (len(members), sum(m.part != "none" for m in members)) == (3, size), staged
            events = [event for event in staged.events if event.kind == "stale"]
            assert bool(events) == (staged.run().stale_fraction > 0), staged
            assert all(event.label != event.missed for event in events), staged
            stale[r] += len(events)
    assert stale[1] > 0 and stale[2] == 0


def test_the_ending_does_not_deny_a_stale_read_of_the_warm_up():
    assert Staged(NAME, SEED, example(NAME)).moments("stale")[0].time < 5.5
    ending = Staged(NAME, SEED, example(NAME) | {"warmup": 5.5}).scene.moments[-1].caption
    assert ending.startswith("No read was stale in the run after its warm-up")


@pytest.mark.former_defaults
def test_a_stale_read_is_blamed_on_the_quorums_only_if_they_need_not_overlap():
    for more, blamed in (({"r": 1}, True), ({"r": 1, "w": 3, "bug": "hint_counts_as_write"}, False)):
        moments = Staged(NAME, 40, example(NAME) | {"keys": 2, "client_pace": 5} | more).moments("stale")
        assert {"r + w ≤ n" in moment.caption for moment in moments} == {blamed}


def test_a_delete_reads_as_a_noun():
    (moment,) = Staged(NAME, SEED, example(NAME) | {"delete_fraction": 0.5}).moments("read")
    assert moment.caption.endswith("finds a delete.")


@pytest.mark.former_defaults
def test_the_example_draws_a_stale_read_as_two_sets_that_do_not_meet():
    staged = Staged(NAME, SEED, example(NAME))
    time = staged.moments("stale")[0].time
    wrote, read = (
        {key for key, item in staged.held(place, -1, time).items() if item.part != "none"}
        for place in ("write set", "read set")
    )
    old = {item["owner"] for item in staged.drawn(time)["items"] if item["text"].startswith("old")}
    assert (wrote, read, old) == ({0, 1}, {2}, {2})
    svg = staged.scene.still(time).svg
    assert [svg.count(words) for words in (">last write<", ">last read<", "stale!<")] == [2, 1, 1]


@pytest.mark.former_defaults
def test_the_listed_answers_are_those_of_the_history_and_each_value_has_its_own_price():
    staged = Staged(NAME, 1, example(NAME) | {"clients": 30, "client_pace": 60, "keys": 2})
    names = {(message.value, message.price) for message in staged.messages if message.kind == "write"}
    assert len(names) == len(dict(names)) == len({price for _, price in names}) > 50
    told = [item.outcome for item in staged.items if item.place == "replies"]
    answered = staged.run(keep=["history"]).tables["history"]["type"] == 1
    assert sum(outcome not in ("refused", "timeout") for outcome in told) == answered.sum()
    assert told.count("outdated") == sum(event.kind == "stale" for event in staged.events) > 0


@pytest.mark.former_defaults
def test_among_many_keys_a_quorum_of_servers_shows_the_write_that_was_just_saved():
    staged = Staged(NAME, 1, example(NAME) | {"keys": 1000, "nodes": 5})
    saved = [item for item in staged.items if item.place == "replies" and item.outcome == "saved"]
    for write in saved:
        copies = [staged.held("copies", server, write.time).get(write.product) for server in range(5)]
        assert sum(copy is not None and copy.price == write.price for copy in copies) >= 2
    assert len(saved) > 3
