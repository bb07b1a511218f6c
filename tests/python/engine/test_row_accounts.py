"""The account and the trends of each row, against brute force: every row is also run alone."""

import json

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._outputs import account
from distlab._outputs.account import TREND, Account, Entry, Trends

pytestmark = pytest.mark.may_warn(
    "event: still open when a run ended",
    "event: took no commands",
    "missed",
    "overload",
    "unreached",
    "unsettled",
)

CRASH = "kind=crash, node=0, lasts=1ms"
POINTS, REPS = 3, 8
WHOLE = (0, POINTS, 0, REPS)
RAFT = {"duration": 1, "warmup": 0, "heal_time": 0}
CASES = {
    "late": (
        "services.graph",
        {"jobs": [80, 100, 120], "faults": "; ".join(f"{CRASH}, at={time}" for time in (1.3, 9, 1.6))},
    ),
    "missed": (
        "consensus.raft",
        RAFT
        | {"election_timeout": [0.1, 0.3, 1], "faults": "kind=crash, node=leader, at=0.36", "clients": 0},
    ),
    "counted": ("consensus.raft", RAFT | {"uncommitted_bytes": [1, 1e6, 100], "clients": 4, "duration": 0.5}),
    "drifting": ("queueing.station", {"arrival_rate": [50, 99, 130], "jobs": 2000}),
}


class Grid:
    """The rows of a small sweep, of which the core can run any rectangle."""

    def __init__(self, model, settings):
        self.model = model
        self.data = dl.sweep(model, **settings, reps=REPS, threads=1).data

    def run(self, where, threads=1):
        p0, p1, r0, r1 = where
        keys = self.data.keys[p0:p1, r0:r1].flatten()
        return _core.sweep(self.model, self.data.rows[p0:p1], keys, pool=self.data.pool, threads=threads)

    def run_alone(self, point, rep):
        return self.run((point, point + 1, rep, rep + 1))


@pytest.fixture(params=["late", "missed", "counted"])
def grid(request):
    return Grid(*CASES[request.param])


def draw_selections():
    """Points and repetitions in any order, some of them twice, with their places in a new sweep."""
    rng = np.random.default_rng(1)
    for _ in range(30):
        shape = (int(rng.integers(1, 5)), int(rng.integers(1, 7)))
        sources = np.broadcast_arrays(rng.choice(POINTS, (shape[0], 1)), rng.choice(REPS, shape[1]))
        yield shape, sources, np.indices(shape)


def store_and_read(kept):
    parts, words = kept.to_plain()
    return type(kept).from_plain(json.loads(json.dumps(parts)), np.frombuffer(words.tobytes(), np.uint64))


def find_reasons(entries_at):
    """{(point, subject, asked): the entry to tell}, straight from the entries of single runs."""
    asked = [entry for entries in entries_at.values() for entry in entries if entry.asked]
    never = {(e.name, e.item) for e in asked} - {(e.name, e.item) for e in asked if e.times}
    reasons = {}
    for (point, _), entries in sorted(entries_at.items()):
        for entry in entries:
            if entry.asked == ((entry.name, entry.item) in never):
                reasons.setdefault((point, entry.name, entry.asked), entry)
    return reasons


@pytest.mark.former_defaults
def test_any_selection_of_rows_warns_like_its_single_runs(grid):
    alone = {at: [*map(Entry._make, grid.run_alone(*at)["account"])] for at in np.ndindex(POINTS, REPS)}
    blocks = [(1, POINTS, 3, REPS), (0, 1, 3, REPS), (0, POINTS, 0, 3)]
    stored = [store_and_read(Account.from_core(grid.run(at)["row_accounts"], at)) for at in blocks]
    sentences = set()
    for shape, sources, targets in draw_selections():
        reasons = find_reasons({at: alone[sources[0][at], sources[1][at]] for at in np.ndindex(shape)})
        selected = Account.join(block.take(sources, targets) for block in stored)
        for notice in account.notices(selected, grid.model, shape):
            sentences.add(notice.sentence)
            asked = notice.code == "unreached"
            entries = [reasons.pop((k, notice.subject, asked)) for k in notice.points or range(shape[0])]
            for entry in entries if notice.points else entries[:1]:
                count = f" ({entry.times} times" if entry.times > 1 else ""
                assert notice.sentence.startswith(entry.text + count)
        assert not reasons
    assert len(sentences) > 2


def test_the_parts_do_not_depend_on_the_threads(grid):
    (parts, words), (other_parts, other_words) = (
        Account.from_core(grid.run(WHOLE, threads)["row_accounts"], WHOLE).to_plain() for threads in (1, 3)
    )
    assert parts == other_parts and np.array_equal(words, other_words)


@pytest.mark.former_defaults
def test_the_entries_of_a_block_warn_as_before_and_never_falsely(grid):
    def list_claims(kept, shape):
        return {
            (notice.kind, notice.subject, row, point)
            for notice in account.notices(kept, grid.model, shape)
            for row in notice.rows or [None]
            for point in notice.points or range(shape[0])
        }

    out = grid.run(WHOLE)
    exact = Account.from_core(out["row_accounts"], WHOLE)
    old = store_and_read(Account.from_entries(out["account"], WHOLE))
    topics, old_topics = ({claim[:3] for claim in list_claims(kept, (POINTS, REPS))} for kept in (exact, old))
    assert topics and topics == old_topics

    early = np.indices((POINTS, 4))
    fresh = (early[0], early[1] + 4)
    for stored in (old, Account.from_entries(None, WHOLE)):
        mixed = Account.join([stored.take(early, early), exact.take(fresh, fresh)])
        for shape, *places in draw_selections():
            assert list_claims(mixed.take(*places), shape) <= list_claims(exact.take(*places), shape)


def test_many_late_faults_cost_a_row_only_a_few_bytes():
    plan = "; ".join(f"{CRASH}, at={100 + k}" for k in range(200))
    kept = dl.sweep("services.graph", jobs=20, faults=plan, reps=20).data.account
    assert len(set(kept.rows["outline"])) == 1 and max(map(len, kept.details)) < 40


def test_trends_belong_to_their_rows():
    grid = Grid(*CASES["drifting"])
    alone = {at: Trends(*grid.run_alone(*at)["trends"]) for at in np.ndindex(POINTS, REPS)}
    stored = store_and_read(Trends(*grid.run(WHOLE, threads=3)["trends"]))
    assert account.unsettled([stored])
    for shape, sources, targets in draw_selections():
        single = [alone[sources[0][at], sources[1][at]].moved(*at) for at in np.ndindex(shape)]
        selected = stored.take(sources, targets)
        assert np.array_equal(selected.to_plain()[1], Trends.join(single).to_plain()[1])
        assert account.unsettled([selected]) == account.unsettled(single[::-1])


def test_trends_without_repetitions_count_only_together():
    words, reps, names = Grid(*CASES["drifting"]).run(WHOLE)["trends"]
    old = Trends.from_block(words, names, WHOLE)
    every, fewer = np.indices((POINTS, REPS)), np.indices((POINTS, REPS - 1))
    assert account.unsettled([old.take(every, every)]) == account.unsettled([Trends(words, reps, names)])
    assert not account.unsettled([old.take(fewer, fewer)])


def test_runs_with_equal_means_are_judged_alike_in_any_order():
    records = np.zeros(6, TREND)
    records["early"] = records["late"] = 1
    records["shortfall"] = np.linspace(0.1, 0.6, 6)
    forward, backward = (
        _core.unsettled(ordered.copy().view(np.uint64), {0: "wait"}) for ordered in (records, records[::-1])
    )
    assert forward and forward == backward
