"""The scene of the CRDTs against the run's table `content` and its metrics, and the past of the trace."""

from string import ascii_lowercase

import pytest

import distlab as dl
from staging import Staged, example, variations, with_rows

NAME = "replication.crdt_replica"
PRODUCTS = ["tea", "jam", "mug", "pen", "ink"]


def last_frame(staged):
    """The texts that are drawn at the end, by place, replica and key."""
    found = {}
    for item in staged.drawn(staged.end)["items"]:
        found.setdefault((item["place"], item["owner"]), {})[item["key"]] = item["text"]
    return found


@pytest.mark.parametrize("kind", ["g_set", "two_phase_set", "or_set", "rga", "mv_register", "lww_register"])
def test_the_last_frame_shows_the_content_and_the_entries_of_the_run(kind):
    for staged in variations(NAME, 2, fixed={"type": kind, "keys": 5, "ops": 11, "replicas": 3}):
        run, frame = staged.run(keep=["content"]), last_frame(staged)
        names = ascii_lowercase if kind == "rga" else PRODUCTS
        content = [names[element] for element in run.tables["content"]["element"]]
        shown = [text for _, text in sorted(frame.get(("value", 0), {}).items())]
        if kind.endswith("register"):
            assert [text[:3] for _, text in sorted(frame["entries", 0].items())] == content, staged
        else:
            assert shown == (content if kind == "rga" else sorted(set(content), key=names.index)), staged
        assert sum(len(frame.get(("entries", k), {})) for k in range(3)) == round(3 * run.entries) > 0, staged


def test_the_drawn_counts_of_a_stock_add_up_to_what_a_replica_sees():
    totals = {}
    for kind in ("pn_counter", "bounded_counter"):
        staged = Staged(NAME, 1, example(NAME) | {"type": kind, "stock": 4, "remove_fraction": 1})
        sold = sum(item.down - item.up for item in staged.held("counts", 0, staged.end).values())
        totals[kind] = staged.state(0, "total", staged.end)
        assert totals[kind] == 4 - sold == -staged.run().oversold
    assert totals["pn_counter"] < 0 == totals["bounded_counter"]


def test_replicas_show_the_same_set_whenever_they_are_said_to_agree():
    compared = 0
    for staged in variations(NAME, 4, fixed={"type": "or_set", "bug": "none", "ops": 11}):
        for row in (row for row in staged.states if row.name == "agree" and row.value == 1):
            sets = {frozenset(staged.held("value", actor.actor, row.time)) for actor in staged.actors}
            assert len(sets) == 1, staged
            compared += 1
    assert compared > 8


def test_the_first_crash_leaves_the_earlier_rows_of_the_trace_as_they_were():
    def past(**faults):
        rows = dl.run(NAME, seed=1, ops=60, keep=["trace"], **faults).tables["trace"]
        return rows[rows["time"] < 1].tolist()

    assert len(past()) > 100
    assert past() == past(faults="kind=crash, node=1, at=1, lasts=0.3, by_hand=true")


def test_a_click_at_the_end_of_the_example_still_has_an_effect():
    end = dl.show(NAME).window[1]
    staged = Staged(
        NAME, 2440, with_rows(example(NAME), f"kind=crash, node=0, at={end}, lasts=1, by_hand=true")
    )
    assert [fault.time for fault in staged.faults if fault.kind == "crash"] == [pytest.approx(end)]


def test_a_removal_is_said_to_spare_unseen_tags_only_without_the_bug():
    for bug in ("none", "untagged_remove"):
        (moment,) = Staged(NAME, 2440, example(NAME) | {"bug": bug}).moments("removes")
        assert ("only the entries that it has seen" in moment.caption) == (bug == "none")
