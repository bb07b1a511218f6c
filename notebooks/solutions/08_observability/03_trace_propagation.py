"""The conclusions of L08.03. The tests run them with the notebook's variables."""

import re

from distlab.lesson.graders import child_header

TRACING = "observability.trace_pipeline"
silent, restart = split.sel(old_library="sends no header"), split.sel(old_library="starts its own trace")
follow, own = coins.sel(sampling="follow the flag"), coins.sel(sampling="own coin")


def claim_hops():
    """At each hop, `traceparent` keeps its trace id and gets a new parent id."""
    events = lesson.walks[0].listing()
    sent = re.findall(r"version=(00)- trace=(\w{32})- parent=(\w{16})- flags=(\w\w)", events)
    assert len({header[1] for header in sent[:3]}) == 1 and len({header[2] for header in sent}) == 6
    assert [header[3] for header in sent] == ["01"] * 3 + ["00"] * 3


def claim_gaps():
    """Three old services split each request into # traces. A library that ignores the incoming header, but
    sends one of its own, adds only one trace for each service.

    A service without a valid header starts a new trace, so one gap cuts off everything behind it.
    """
    assert silent.mean("fragments")[3] == 7 and list(restart.mean("fragments")) == [1, 2, 3, 4, 5, 6]
    gap = dict(depth=5, old_services=1, old_first=1, old_library="silent", propagate=1, sample_rate=1)
    spans = dl.run(TRACING, **gap, jobs=5, keep="spans", seed=1).tables["spans"]
    assert set(spans["service"][spans["trace"] != spans["request"]]) == {2, 3, 4}


def claim_flag():
    """Services must share one sampling decision, or few traces are complete.

    Both store half of all spans.
    """
    assert abs(follow.mean("complete_ratio") - 0.5).max() < 0.03
    assert abs(own.mean("complete_ratio")[4] - 0.5**7) < 0.004
    assert abs(own.mean("stored_bytes") / follow.mean("stored_bytes") - 1).max() < 0.06


def claim_queue():
    """A queue is a hop too: the context has to travel in the message.

    At a rate of 10 %, both halves are kept for only 1 % of the requests.
    """
    job = dict(depth=1, async_share=1, propagate=1, sample_rate=0.1, jobs=50_000, seed=1)
    lost, carried = (dl.run(TRACING, **job, async_propagate=share) for share in (0, 1))
    assert lost.intact_ratio == 0 and carried.intact_ratio == 1
    assert abs(lost.kept_ratio * (lost.fragments - 1) - 0.01) < 0.002


def claim_levels():
    """2 + 4 + 8 + 16 = 30 services. A few of the eight on the third level"""
    tree = dict(depth=4, fanout=2, propagate=1, sample_rate=1, jobs=1, keep="spans", seed=1)
    spans = dl.run(TRACING, **tree).tables["spans"]
    level, found = spans[spans["parent"] == 0], []
    for _ in range(4):
        level = spans[[parent in level["span"] for parent in spans["parent"]]]
        found.append(sorted(level["service"]))
    assert list(map(len, found)) == [2, 4, 8, 16] and found[2] == list(range(6, 14))


def check_two_traces_for_each_gap():
    check("traces of a request", [1, 3, 5, 7, 9, 11], silent, column="fragments")


def check_headers_follow_the_standard():
    cases = len(child_header.CASES)
    check("headers that the model judges as the W3C does", cases, child_header.agreements(), tolerance=0)


def numbers():
    says("services split each request into # traces. A", silent.mean("fragments")[3])
    says("coins say yes for only # % of", 100 * own.mean("complete_ratio")[4])


def edit_1():
    mine = edited('old_library="clear_flag"', then='mine.plot(y="stored_bytes")').mine
    assert (mine.mean("fragments") == 1).all()
    stored = mine.mean("stored_bytes") / edited(*NONE_OLD).mine.mean("stored_bytes")
    assert 0.5 < stored[0] < 0.6 and stored[-1] == 1


def edit_2():
    tenth, always = (edited("sample_rate=0.1", *more).mine for more in ([], ['restart_policy="always"']))
    assert 0.2 < tenth.mean("kept_ratio")[0] < 0.3
    assert always.mean("stored_bytes")[0] > 5 * tenth.mean("stored_bytes")[0]


def edit_3():
    def complete(*changes):
        rates = "sample_rate=0.5, inner_sample_rate=[0.1, 0.3, 0.5]"
        mine = edited(*NONE_OLD, rates, *changes, then='mine.plot(y="complete_ratio")').mine
        return 100 * mine.mean("complete_ratio")

    says("requests give #, # and # %", *complete('sampling="consistent"'))
    assert (abs(complete('sampling="consistent"', "jobs=3000") - [10, 30, 50]) < 2).all()
    assert not complete('sampling="independent"').any()


def edit_own_header():
    """To see whether a header from your own logs is valid"""
    for parent, valid in ("2b9f41c07de3a865", 1), (16 * "0", 0):
        header = f"00-5d1c7e0a93b84f26a1c09e7b3f2d6a48-{parent}-01"
        call = f'dl.run("observability.trace_pipeline", traceparent="{header}", jobs=1)'
        assert edited(then=f"verdict = {call}.header_accepted").verdict == valid


NONE_OLD = (
    ('old_first={"level 1": 0, "level 2": 2, "level 3": 6, "level 4": 14},', ""),
    ('old_services=1, old_library="silent",', ""),
)
