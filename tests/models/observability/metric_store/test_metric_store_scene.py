"""The scene of a store of metrics against the run's counts and its table of the head."""

import pytest

from staging import Staged, example, variations

NAME = "observability.metric_store"


def test_each_label_set_has_one_row_and_memory_follows_the_head():
    for staged in variations(NAME, 4, fixed={"jobs": 120, "scrapes": 2, "duration": 120}):
        run = staged.run(keep=["head"])
        rows = {item.key: item.name for item in staged.items if item.place == "sets"}
        assert len(rows) == len(set(rows.values())) == run.seen_label_sets > 1, staged
        assert len(rows) + sum(event.kind == "repeats" for event in staged.events) == 120, staged
        for row in run.tables["head"][1::20]:
            assert staged.state(-1, "memory", row["time"] + 1e-6) == pytest.approx(row["memory"], abs=0.5), (
                staged
            )


def test_the_caption_about_memory_comes_when_it_is_full():
    staged = Staged(NAME, 1, example(NAME))
    assert 0 <= staged.moments("full")[0].time - staged.run().time_to_full <= 120 / 240


def test_the_histograms_add_up_and_hold_the_true_quantile():
    staged = Staged(NAME, 1, example(NAME) | {"servers": 3, "quantile": 0.9})
    total, *servers = ([b for _, b in sorted(staged.held("buckets", k, 120).items())] for k in range(4))
    assert [b.value for b in total] == [sum(b.value for b in same) for same in zip(*servers, strict=True)]
    assert sum(b.value for b in total) == 120
    k = next(k for k in range(len(total)) if sum(b.value for b in total[: k + 1]) >= 108)
    assert total[k - 1].bound < 1e9 * staged.run().true_quantile <= total[k].bound


def test_a_repeated_label_set_is_the_marked_one():
    staged = Staged(NAME, 1, example(NAME))
    repeats = [event for event in staged.events if event.kind == "repeats"]
    assert len(repeats) > 10
    for event in repeats:
        for place in ("all", "sets"):
            held = staged.held(place, -1, event.time)
            assert {key for key, item in held.items() if item.marked} == {event.row} & set(held)


def test_label_sets_that_the_bug_confuses_are_not_told_as_equal():
    staged = Staged(NAME, 1, example(NAME) | {"bug": "label_values_added"})
    assert "add up to the same" in staged.moments("repeats")[0].caption
    assert f"the bug counts {staged.run().seen_label_sets:.0f} " in staged.scene.moments[-1].caption
