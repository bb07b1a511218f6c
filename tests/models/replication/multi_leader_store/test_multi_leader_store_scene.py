"""The scene of the multi-leader store against the run's table `sites` and its count of conflicts."""

from staging import Staged, example, variations

NAME = "replication.multi_leader_store"


def test_the_drawn_values_and_vectors_agree_with_the_table_of_sites():
    divergent = 0
    for resolution in ("lww", "merge", "counter"):
        fixed = {"keys": 1, "sites": 3, "resolution": resolution, "sample_interval": 0.173}
        for staged in variations(NAME, 2, fixed=fixed):
            rows = staged.run(keep=["sites"]).tables["sites"]
            for row in rows[rows["time"] < staged.end][1::5]:
                items = staged.drawn(float(row["time"]))["items"]
                texts = {(item["place"], item["owner"], item["key"]): item["text"] for item in items}
                values = {texts.get(("copies", site, 0)) for site in range(3)}
                vectors = [staged.held("vector", site, float(row["time"])) for site in range(3)]
                known = [[vector[writer].writes for vector in vectors] for writer in range(3)]
                assert (len(values) > 1) == row["divergent"], staged
                assert sum(max(counts) - count for counts in known for count in counts) == row["waiting"], (
                    staged
                )
                divergent += row["divergent"]
    assert divergent > 5


def test_after_a_conflict_the_site_shows_what_the_caption_says():
    conflicts = 0
    for seed in range(1, 5):
        for resolution in ("lww", "siblings", "merge"):
            staged = Staged(
                NAME, seed, example(NAME) | {"resolution": resolution, "keys": 3, "write_rate": 0.6}
            )
            events = [event for event in staged.events if event.kind == "conflict"]
            assert len({event.key for event in events}) == staged.run().conflict_keys, staged
            for event in events:
                shown = set(staged.held("copies", event.actor, event.time)[event.key].label.split("|"))
                assert (
                    shown >= {event.one, event.other} if resolution == "siblings" else shown == {event.winner}
                )
                conflicts += 1
    assert conflicts > 10


def test_the_example_tells_of_the_product_that_it_draws():
    staged = Staged(NAME, 1484, example(NAME))
    told = [moment.caption for name in ("copy", "unheard", "conflict") for moment in staged.moments(name)]
    assert len(told) == 4 and all("tea" in caption for caption in told)


def test_a_tie_is_not_said_to_be_decided_by_timestamps():
    staged = Staged(NAME, 1484, example(NAME) | {"bug": "ties_by_arrival", "timestamp_step": 5})
    assert "timestamp" not in staged.moments("conflict")[0].caption


def test_a_reply_is_labelled_with_the_value_that_its_site_shows():
    replies = 0
    for resolution in ("lww", "counter"):
        staged = Staged(NAME, 1, example(NAME) | {"keys": 1, "read_rate": 1, "resolution": resolution})
        for reply in (message for message in staged.messages if message.kind == "result"):
            shown = staged.held("copies", reply.source, reply.time).get(0)
            assert getattr(reply, "label", None) == (shown and shown.label), staged
            replies += 1
    assert replies > 20


def test_the_writes_that_are_listed_as_lost_are_those_that_the_run_counts():
    lost = 0
    for seed in range(30):
        staged = Staged(NAME, seed, example(NAME) | {"keys": 1 + seed % 2, "skew": seed % 3})
        run, listed = staged.run(), staged.held("writes", -1, staged.end).values()
        if len(listed) == run.writes:
            assert sum(write.discarded for write in listed) == run.lost, staged
            lost += run.lost
    assert lost > 10
