"""The scene of id generators against the run's table of ids and its metrics."""

import pytest

from staging import Staged, example, variations

NAME = "clocks.id_generator"
SCHEMES = [
    "snowflake",
    "ulid",
    "ulid_monotonic",
    "uuid4",
    "uuid7",
    "uuid7_monotonic",
    "uuid7_fraction",
    "sequence",
    "random",
]


@pytest.mark.parametrize("scheme", SCHEMES)
def test_the_latest_ids_stand_in_the_order_of_their_ranks(scheme):
    for staged in variations(NAME, 2, fixed={"scheme": scheme, "ids": 60}):
        run = staged.run(keep=["ids"])
        ids = run.tables["ids"]
        for time in ids["time"][9::10].tolist():
            held = staged.held("ids", -1, time)
            shown = sorted(held, key=lambda key: (float(held[key].sorts), key))
            assert len(shown) == 10 and shown == sorted(held, key=lambda key: ids["rank"][key - 1]), staged
            assert all(str(ids["id"][key - 1]).rstrip("'").endswith(held[key].name) for key in held), staged
        late = [sample for sample in staged.samples if sample.name == "late"]
        assert len(late) == round(run.inversions * len(ids)), staged


def test_duplicates_have_the_same_three_fields():
    staged = Staged(NAME, 1, example(NAME) | {"worker_ids": "same", "ids": 200})
    fields = {
        item.key: (item.stamp, item.worker, item.sequence) for item in staged.items if item.kind == "id"
    }
    told = [message for message in staged.messages if message.order == "duplicate"]
    assert all(fields[message.number] == fields[message.other] for message in told)
    assert len(told) == staged.run().duplicates == len(fields) - len(set(fields.values())) > 0


def test_a_stopped_generator_is_not_said_to_make_ids_again():
    faults = example(NAME)["faults"] + "; kind=crash, node=1, at=0.23s, lasts=0.1s"
    staged = Staged(NAME, 1, example(NAME) | {"faults": faults})
    (moment,) = (m for m in staged.scene.moments if "was waiting at G1" in m.caption)
    assert not [m for m in staged.moments("resumes") if 0.23 <= m.time < 0.33]
    made = [row.generator for row in staged.table("ids") if row.time == pytest.approx(0.23)]
    assert moment.time == pytest.approx(0.23) and set(made) == {2}
    assert not [m for m in staged.messages if m.source == 1 and 0.23 <= m.time < 0.33]


def test_a_clock_that_is_set_back_is_told_when_its_offset_falls():
    staged = Staged(NAME, 1, example(NAME) | {"faults": "none", "rollback": 0.05})
    told = [event for event in staged.events if event.kind == "is set back"]
    for event in told:
        before, after = (staged.state(event.actor, "offset", event.time + d) for d in (-1e-9, 0))
        assert before - after == pytest.approx(0.05)
    assert len(told) == len(staged.moments("set back")) > 0


def test_an_earlier_timestamp_is_blamed_only_if_the_id_has_one():
    staged = Staged(NAME, 1, example(NAME) | {"ids": 200, "faults": "none"})
    stamps = {item.key: item.stamp for item in staged.items if item.kind == "id"}
    late = [m for m in staged.messages if m.order == "late"]
    assert all(m.earlier == (stamps[m.number] < stamps[m.other]) for m in late)
    assert {m.earlier for m in late} == {0, 1}


@pytest.mark.parametrize("scheme", ["ulid", "ulid_monotonic"])
def test_the_two_fields_of_a_ulid_make_up_its_text(scheme):
    staged = Staged(NAME, 1, example(NAME) | {"scheme": scheme, "tick": 0.001})
    shown = [item for item in staged.items if item.kind == "id"]
    ids = staged.run(keep=["ids"]).tables["ids"]
    assert [item.head + item.name for item in shown] == [text.decode() for text in ids["id"]]
    assert [item.made for item in shown] == [f"{1000 * time:.2f} ms" for time in ids["time"]]


def test_a_phone_shows_whole_uuids():
    staged = Staged(NAME, 1, {"scheme": "uuid4", "ids": 8, "generators": 3})
    svg = staged.scene.still(staged.end, narrow=True).svg
    assert sum(len(row.name) == 36 and f">{row.name}<" in svg for row in staged.items) == 8
