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
