"""clocks.logical: timestamps against the transitive closure of the trace, and every small computation."""

import itertools

import numpy as np
import pytest

import distlab as dl

MODEL = "clocks.logical"
ERRORS = 4  # standard errors between a simulation and the truth


def closure(trace):
    """past[b, a]: did event a happen before event b? From messages and the order at each process alone."""
    rows = trace.array
    past = np.zeros((len(rows), len(rows)), bool)
    latest, sent = {}, {}
    for k, row in enumerate(rows):
        kind = trace.names.types[row["type"]]
        if kind == "drop":
            continue
        causes = [latest[row["node"]]] if row["node"] in latest else []
        if kind == "deliver":
            causes.append(sent[row["id"]])
        for cause in causes:
            past[k] |= past[cause]
            past[k, cause] = True
        latest[row["node"]] = k
        if kind == "send":
            sent[row["id"]] = k
    return past


@pytest.mark.parametrize("gap", [1, 7, 1000])
def test_pairs_at_a_gap_are_those_of_the_closure(gap):
    run = dl.run(MODEL, processes=6, stamp_gap=gap, seed=3, trace=True, keep="events")
    stamps = run.tables["events"]["lamport"]
    pairs = closure(run.trace)[np.subtract.outer(stamps, stamps) == gap]
    assert run.causal_at_gap == pytest.approx(pairs.mean() if pairs.size else np.nan, nan_ok=True)


def test_an_entry_of_a_vector_counts_the_known_events_of_its_process():
    run = dl.run(MODEL, scheme="vector", seed=3, trace=True, keep=["events", "vectors"])
    at, entries = run.tables["events"]["process"], run.tables["vectors"]
    vectors = np.zeros((len(at), 4), int)
    vectors[entries["event"], entries["process"]] = entries["count"]
    known = closure(run.trace) | np.eye(len(at), dtype=bool)
    assert (vectors == known @ np.eye(4, dtype=int)[at]).all()


def judged(past, before):
    """The metrics of the model, from two matrices: who happened before whom, and who says so."""
    pairs = np.tril(np.ones_like(past), -1)
    ordered, concurrent, causal = (before | before.T) & pairs, ~past & pairs, past & pairs
    return {
        "false_order": (ordered & concurrent).sum() / ordered.sum(),
        "missed_concurrency": (ordered & concurrent).sum() / concurrent.sum(),
        "false_concurrency": (causal & ~ordered).sum() / causal.sum(),
        "reversed": (causal & before.T).sum() / causal.sum(),
        "concurrent": concurrent.sum() / pairs.sum(),
    }


@pytest.mark.parametrize("receive", ["first", "on_arrival", "any_time"])
@pytest.mark.parametrize("scheme", ["lamport", "hlc", "wall", "vector"])
def test_pairs_are_judged_by_the_transitive_closure_of_the_trace(scheme, receive):
    run = dl.run(MODEL, scheme=scheme, receive=receive, delay="exponential(5ms)", seed=3, trace=True,
                 keep="events")  # fmt: skip
    events, past = run.tables["events"], closure(run.trace)
    if scheme == "vector":
        clocks = run.trace.clocks()
        below = (clocks[:, None] <= clocks[None]).all(-1)
        before = (below & ~below.T).T
    else:
        stamps = events[{"lamport": "lamport", "hlc": "hlc", "wall": "wall"}[scheme]].astype(float)
        if scheme == "hlc":
            stamps = np.round(stamps / 1e-3) + events["hlc_counter"] / 1e4
        before = stamps[None] < stamps[:, None]
    for name, value in judged(past, before).items():
        assert run.metrics[name] == pytest.approx(value, abs=1e-12), name
    assert (events["causes"] == past.sum(1)).all()
    assert run.violations == 0


def test_hybrid_clocks_are_the_latest_wall_clock_that_is_known():
    """Kulkarni et al. (2014): the physical part is the largest reading in the past, and the counter the
    longest chain of events that share it."""
    run = dl.run(MODEL, event_rate=2000, skew="20ms", jump="50ms", seed=5, trace=True, keep="events")
    events, past = run.tables["events"], closure(run.trace)
    wall, hlc = (np.round(events[name] / 1e-3) for name in ("wall", "hlc"))
    chain = np.zeros(len(events))
    for k in range(len(events)):
        known = past[k].copy()
        known[k] = True
        assert hlc[k] == wall[known].max()
        same = past[k] & (hlc == hlc[k])
        chain[k] = 1 + chain[same].max() if same.any() else 0
    assert (events["hlc_counter"] == chain).all()
    assert 0 < run.hlc_lead_max <= run.clock_difference_max + 1.001e-3


@pytest.mark.parametrize("scheme", ["lamport", "vector"])
@pytest.mark.parametrize(("processes", "events", "ways"), [(2, 5, 2544), (3, 4, 9585)])
def test_no_small_computation_breaks_a_clock(scheme, processes, events, ways):
    scope = {"processes": processes, "events": events, "clients": 0, "receive": "any_time", "delay": "0ms"}
    every = dl.enumerate(MODEL, scheme=scheme, **scope)
    assert len(every) == ways
    assert every.metrics["violations"].max() == 0
    bug = {"lamport": "no_increment_on_receive", "vector": "vector_overwritten_not_merged"}[scheme]
    assert dl.enumerate(MODEL, scheme=scheme, bug=bug, **scope).metrics["violations"].max() > 0


def test_a_vector_without_all_entries_misses_causes():
    scope = {
        "processes": 3,
        "events": 4,
        "clients": 0,
        "receive": "any_time",
        "delay": "0ms",
        "scheme": "vector",
    }
    every = dl.enumerate(MODEL, vector="pruned", vector_entries=2, **scope)
    assert np.nanmax(every.metrics["false_concurrency"]) > 0
    assert np.nanmax(every.metrics["false_order"]) == 0
    assert np.nanmax(dl.enumerate(MODEL, vector="pruned", vector_entries=3, **scope).metrics["missed"
                     "_concurrency"]) == 0  # fmt: skip


def has_crown(past):
    """Are there three pairs of events with a[i] before b[j] exactly when i and j differ?"""
    a, b = np.nonzero(~past & ~past.T & ~np.eye(len(past), dtype=bool))
    fit = (past[b[:, None], a[None]] & past[b[None], a[:, None]]).astype(np.float32)
    return bool(((fit @ fit) * fit).any())


def test_computations_of_three_processes_need_three_entries():
    """Charron-Bost (1991). A crown of three pairs cannot be written with two numbers an event (Dushnik
    and Miller 1941), whatever these are. With two processes there is none."""
    crowns = {2: 0, 3: 0}
    for processes, seed in itertools.product(crowns, range(10)):
        run = dl.run(MODEL, processes=processes, events=40, send_fraction=1, receive="any_time", seed=seed,
                     trace=True)  # fmt: skip
        crowns[processes] += has_crown(closure(run.trace))
    assert crowns[2] == 0
    assert crowns[3] > 0


def test_shares_of_concurrent_pairs():
    """Against an independent simulation that counts steps instead of time (about 1 %)."""
    for receive, expected in (("first", [0.53, 0.94]), ("on_arrival", [0.44, 0.91])):
        sweep = dl.sweep(MODEL, processes=[8, 32], receive=receive, delay="0ms", clients=0, reps=200, seed=1)
        assert sweep.stats("false_order")["mean"] == pytest.approx(expected, abs=0.012)


def test_counters_of_hybrid_clocks():
    """Against an independent simulation: 8 processes, 8 events a tick, clocks off by 1, 10 and 100 ticks."""
    sweep = dl.sweep(MODEL, skew=["1ms", "10ms", "100ms"], processes=8, events=2000, event_rate=1000,
                     delay="0ms", reps=20, seed=1)  # fmt: skip
    assert sweep.mean("hlc_counter_max", per_run=True) == pytest.approx([6, 22, 49], rel=0.15)


def test_lamport_clocks_without_messages_meet_theory():
    sweep = dl.sweep(MODEL, send_fraction=0, processes=[1, 2, 8, 32], reps=200, seed=1)
    stats, theory = sweep.stats("false_order"), sweep.theory("false_order")
    assert np.all(np.abs(stats["mean"] - theory) <= ERRORS * stats["se"] + 1e-12)
    # Two events at two processes: half of the cases have one each, with equal timestamps.
    assert dl.run(MODEL, send_fraction=0, processes=2, events=2).theory["false_order"] == 0


def test_sizes_of_vectors():
    scope = {"scheme": "vector", "processes": 1000, "events": 500, "clients": 0}
    size = {
        form: dl.run(MODEL, vector=form, **scope).bytes_per_message for form in ("full", "sparse", "pruned")
    }
    assert size["full"] == 8000
    assert size["sparse"] < 200
    assert size["pruned"] <= 160
    whole, part = (
        dl.run(MODEL, scheme="vector", processes=20, peers=2, events=5000, clients=0, vector=form)
        for form in ("sparse", "changes")
    )
    assert part.violations == whole.violations == 0  # as exact as the whole vector
    assert part.bytes_per_message < 0.7 * whole.bytes_per_message


def test_changes_need_messages_in_order():
    with pytest.warns(UserWarning, match="overtake"):
        run = dl.run(MODEL, scheme="vector", vector="changes", delay="exponential(100ms)", events=2000)
    assert run.false_concurrency > 0


@pytest.mark.parametrize(("policy", "siblings", "lost"), [
    ("vv", 1, 0.5), ("vv_shared", 2, 0), ("vv_clients", 2, 0), ("dvv", 2, 0),
])  # fmt: skip
def test_two_clients_write_without_knowing_of_each_other(policy, siblings, lost):
    """Both read, both write, one reads again: it finds both writes, unless the vector has hidden one."""
    every = dl.enumerate(MODEL, processes=1, clients=2, events=5, siblings_policy=policy, send_fraction=0)
    blind = every.metrics[every.metrics["siblings_max"] >= 1]
    assert blind["siblings_max"].max() == siblings
    assert np.nanmax(blind["lost_writes"]) == pytest.approx(lost)


@pytest.mark.may_warn("unsettled")
def test_dotted_version_vectors_keep_exactly_what_is_concurrent():
    scope = {"processes": 2, "clients": 3, "events": 6, "delay": "0ms", "send_fraction": 0.5}
    assert dl.enumerate(MODEL, siblings_policy="dvv", **scope).metrics["violations"].max() == 0
    sweep = dl.sweep(MODEL, siblings_policy=["vv", "vv_shared", "vv_clients", "dvv"], clients=20, events=1000,
                     reps=10)  # fmt: skip
    lost, stale, siblings, size = (
        sweep.stats(name)["mean"]
        for name in ("lost_writes", "false_siblings", "siblings_mean", "context_bytes")
    )
    assert lost[0] > 0.3
    assert (lost[1:] == 0).all()
    assert stale[1] > 0.5
    assert (stale[[0, 2, 3]] == 0).all()
    assert siblings[1] > 5 * siblings[3]
    assert siblings[2] == siblings[3]
    assert size[2] > 3 * size[3]
    assert sweep.stats("violations")["mean"].max() == 0


def test_a_clock_that_jumps_drags_all_others_unless_they_refuse_it():
    scope = {"jump": "10s", "events": 1000, "event_rate": 1000, "keep": "processes"}
    dragged = dl.run(MODEL, **scope)
    assert (dragged.tables["processes"]["hlc_lead"][1:] > 9).all()
    guarded = dl.run(MODEL, max_offset="500ms", trace=True, **scope)
    table = guarded.tables["processes"]
    assert table["refused"][0] > 0
    assert (table["refused"][1:] == 0).all()
    assert table["hlc_lead"].max() < 0.5
    assert guarded.refused > 0
    assert "refused" in guarded.trace.text(kinds="drop")


def test_snapshots_by_wall_clock_lack_causes():
    sweep = dl.sweep(MODEL, scheme=["wall", "hlc", "lamport"], skew=["1us", "50ms"], reps=20)
    broken = sweep.stats("broken_snapshots")["mean"]
    assert broken[0, 1] > 0.2 > broken[0, 0]
    assert (broken[1:] == 0).all()


def test_what_is_out_of_range_is_refused():
    with pytest.raises(ValueError, match="processes"):
        dl.run(MODEL, processes=0)
    with pytest.raises(dl.BudgetError, match="more than"):
        dl.run(MODEL, scheme="vector", processes=10_000, events=20_000)
