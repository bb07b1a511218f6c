"""A search claims only what it searched: it names what it ignores, and pct reaches every schedule."""

from __future__ import annotations

import warnings
from typing import Any

import pytest

import distlab as dl
from distlab import _core
from distlab._studies.search import effects, schedules
from distlab._studies.search.settings import SCOPE, USED_BY, settings_of_a_search

MODELS = [target for target in schedules.targets() if "." in target]
LOG = "messaging.partitioned_log"
VARIANTS = [
    *((target, {}) for target in MODELS),
    (LOG, {"explored": "group"}),
    (LOG, {"scenario": "processor", "zombie": True}),
]
ENTRIES = {"timeouts": 1, "operations": 2, "crashes": 1, "duplicates": 1, "partitions": 1, "in_flight": 1}
FEW = {"states_max": 200, "threads": 1}


def search(target: str, **settings: Any) -> tuple[Any, str]:
    """The result, and the text of its warnings."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        found = dl.search_schedules(target, **settings)
    return found, " ".join(str(warning.message) for warning in caught)


def counts(target: str, **settings: Any) -> tuple[int, ...]:
    """What the core reports, without any of the code that decides what is ignored."""
    wanted = schedules._read_request(
        target, settings.pop("bug", None), settings.pop("strategy", None), settings
    )
    found = schedules._search(wanted, {}, {"key": 1, "threads": 1})
    return found["states"], found["generated"], found["runs"], found["failures"], len(found["steps"])


@pytest.mark.parametrize(("target", "variant"), VARIANTS, ids=str)
def test_a_target_lists_the_entries_of_the_scope_that_it_reads_and_names_the_others(target, variant):
    found, _ = search(target, **FEW, **variant)
    assert found.requests and (found.holds is False or found.requests in found.verdict)
    walks = {"strategy": "random", "runs_max": 200, "steps_max": 40, "all_failures": True, "shrink": False}
    walks |= variant | {"timeouts": 2} | ({"guard": "lease"} if "idempotent" in target else {})
    for name, value in ENTRIES.items():
        values = {"operations": (1, 2), "in_flight": (1, 16), "timeouts": (0, 3)}.get(name, (0, value))
        read = len({counts(target, **walks | {name: v}) for v in values}) == 2
        assert name in found.tried or not read, name
        if read:
            continue
        given, warning = search(target, **FEW, **variant, **{name: value})
        assert name in given.ignored and name not in given.tried
        assert name in warning and name in given.verdict.partition("Ignored: ")[2]


@pytest.mark.parametrize("target", MODELS)
def test_every_parameter_changes_the_search_or_is_named(target):
    """Each number is moved to an end of its usual range, and the states of the first levels are counted."""
    known, levels = settings_of_a_search(), {"steps_max": 3, "threads": 1}
    usual, named = search(target, **levels)[0], 0
    for field in schedules.model_of(target).fields:
        name = field["name"]
        if name in known or field["type"] != "double":
            continue
        value = field["low"] if field["high"] == field["default"] else field["high"]
        try:
            found, warning = search(target, **levels, **{name: value})
        except ValueError:
            continue
        if usual.scope.get(name) == str(value):
            continue
        if (found.states, found.generated) != (usual.states, usual.generated):
            assert name not in found.ignored
        elif name in found.ignored:
            assert name in warning and name in found.verdict and name in found.scope
            named += 1
        else:
            deeper = {"strategy": "random", "runs_max": 300, "steps_max": 40, "all_failures": True}
            assert counts(target, **deeper, **{name: value}) != counts(target, **deeper), name
    assert named > 0


@pytest.mark.parametrize(
    ("target", "settings", "ignored"),
    [
        ("consensus.raft", {"timeouts": 1, "election_timeout": 1, "loss": 0.1}, "election_timeout loss"),
        ("consensus.raft", {"timeouts": 1, "pre_vote": True, "ticks_apart": 1}, "ticks_apart"),
        ("consensus.raft", {"timeouts": 1, "crashes": 1, "torn_writes": True}, "torn_writes"),
        ("consensus.raft", {"timeouts": 1, "crashes": 1, "crash_rate": 1}, "crash_rate"),
        ("consensus.binary", {"crashes": 1, "gst": 5}, "crashes gst"),
        ("links.gossip_membership", {"operations": 2, "loss": 0.2, "partitions": 1}, "partitions loss"),
        ("replication.crdt_replica", {"operations": 2, "type": "rga"}, ""),
        ("transactions.atomic_commit", {"operations": 2, "crashes": 0, "timeouts": 0}, "operations beyond 1"),
        (LOG, {"explored": "group", "timeouts": 0, "crashes": 0, "min_insync": 1}, "min_insync"),
        ("consensus.paxos", {"operations": 1, "phase1_quorum": 2, "phase2_quorum": 2}, ""),
        ("paxos", {"steps": 3, "ballots": 1}, "steps"),
        ("threads", {"depth": 2, "runs_max": 5, "seed": 2}, "depth runs_max seed"),
        ("threads", {"strategy": "pct", "depth": 2, "states_max": 5, "threads": 2}, "states_max threads"),
    ],
)  # fmt: skip
def test_what_is_ignored_is_named_and_nothing_else(target, settings, ignored):
    found, warning = search(target, **settings)
    assert " ".join(found.ignored) == ignored
    assert all(name in warning and name in found.verdict for name in found.ignored)
    assert ("ignores" in warning) == bool(ignored)


@pytest.mark.parametrize("strategy", settings_of_a_search()["strategy"]["choices"])
def test_the_table_of_options_says_which_strategy_reads_which(strategy):
    options = {"runs_max": 1, "all_failures": True, "depth": 1, "delays": 0, "states_max": 1}
    options |= {"sleep_sets": True}
    for name, value in options.items():
        bug = {"bug": "order", "constraints": 1} if name == "all_failures" else {}
        usual = {"strategy": strategy, "steps": 9, "runs_max": 100, "shrink": False} | bug
        read = counts("threads", **usual | {name: value}) != counts("threads", **usual)
        assert read == (strategy in USED_BY[name]), name
    groups = {name: field["group"] for name, field in settings_of_a_search().items()}
    always = {name for name, group in groups.items() if group != SCOPE} - set(USED_BY)
    assert always == {"strategy", "steps_max", "symmetry", "liveness"}


def test_the_scope_keeps_a_setting_without_effect_and_the_summary_names_it_once():
    found, _ = search("consensus.binary", crashes=1, gst=5)
    assert (found.scope["crashes"], found.scope["gst"]) == ("1", "5")
    assert found.summary().count("gst") == 1


def test_a_scope_that_does_not_reach_a_planted_bug_says_so():
    found, _ = search("consensus.raft", bug="truncate_on_delayed_append", timeouts=0)
    assert not found.broken and "bug (this search does not reach the planted bug)" in found.verdict


def test_a_search_that_is_too_long_to_repeat_keeps_its_whole_scope(monkeypatch):
    monkeypatch.setattr(effects, "REPEATED_MAX", 0)
    found, warning = search("consensus.raft", timeouts=1, crashes=1, torn_writes=True)
    assert "the others were not compared" in warning and found.tried["torn_writes"] == "true"


@pytest.mark.parametrize("between", [False, True])
def test_ctrl_c_during_the_comparison_keeps_the_answer_and_names_what_is_undecided(monkeypatch, between):
    real, token = schedules._search, dl.Token()

    def interrupted(wanted, changes, core_options):
        if changes and between:
            raise KeyboardInterrupt
        if changes:
            token.cancel()
        return real(wanted, changes, core_options)

    monkeypatch.setattr(schedules, "_search", interrupted)
    found, _ = search("consensus.raft", timeouts=1, loss=0.1, token=token)
    assert found.holds and not found.ignored
    assert found.verdict.endswith("before it was known which settings have an effect: timeouts, loss.")


def test_a_small_system_states_its_size_and_that_progress_is_checked_on_request():
    found, _ = search("philosophers", bug="polite", processes=3)
    assert found.holds and found.verdict.endswith("processes 3. Progress is checked only with liveness=True.")
    assert search("philosophers", bug="polite", processes=3, liveness=True)[0].holds is False
    assert search("threads")[0].verdict.endswith("Size of the system: processes 3, steps 5.")


@pytest.mark.parametrize("target", ["caching.tier", LOG])
def test_a_target_that_shares_only_its_rules_says_so(target):
    assert "shares only the rules" in dl.search_schedules(target, **FEW).verdict


def test_the_verdict_states_the_scope_with_its_defaults():
    found = dl.search_schedules("consensus.raft", timeouts=1)
    assert found.verdict.startswith(
        "Nothing found: No invariant is violated in any schedule of this scope. That is a proof for this "
        "scope. Scope: timeouts 1, operations 0, crashes 0,"
    )
    assert "nodes 3" in found.verdict and "This scope has no operations." in found.verdict


@pytest.mark.parametrize("strategy", ["delay_bounded", "guided", "lineage"])
def test_a_strategy_says_what_it_cannot_reach_and_estimates_no_share(strategy):
    found = dl.search_schedules("two_phase_commit", strategy=strategy, runs_max=20, steps_max=3)
    assert "reach" in found.verdict and "cut off after 3 steps" in found.verdict
    assert "share of schedules" not in found.summary()


@pytest.mark.parametrize("target", MODELS)
def test_pct_finds_each_planted_bug_that_random_finds(target):
    """Each that random finds within 300 schedules, so that chance does not decide."""
    for bug, recipe in _core.explorable(target)[1].items():
        settings = {
            k: v for k, v in schedules._parse_assignments(recipe).items() if k not in ("strategy", "runs_max")
        }
        settings |= {"bug": bug, "shrink": False}
        if "=" not in bug and counts(target, **settings, strategy="random", runs_max=300)[3] > 0:
            assert counts(target, **settings, strategy="pct")[3] > 0, bug


@pytest.mark.parametrize(
    ("target", "settings"),
    [
        ("caching.tier", {"lease": 10, "operations": 2, "crashes": 1}),
        ("messaging.idempotent_consumer", {"commands": 1}),
        ("consensus.binary", {"processes": 2, "protocol": "ben_or", "steps_max": 9}),
        ("replication.crdt_replica", {"operations": 2}),
        ("links.gossip_membership", {"nodes": 2, "operations": 2, "timeouts": 1}),
    ],
)
def test_pct_meets_every_state_of_a_small_target(target, settings):
    every = counts(target, **{k: v for k, v in settings.items() if k != "steps_max"})[0]
    settings = settings | ({"steps_max": 60} if "steps_max" in settings else {})
    assert counts(target, **settings, strategy="pct", runs_max=30_000)[0] == every


@pytest.mark.parametrize(
    ("settings", "named"),
    [
        ({"liveness": True}, "liveness"),
        ({"system": "raft", "liveness": True}, "liveness"),
        ({"system": "raft", "strategy": "depth_first", "sleep_sets": True}, "sleep_sets"),
        ({"strategy": "depth_first", "sleep_sets": True, "symmetry": True}, "sleep_sets"),
        ({"system": "paxos", "processes": 16}, "processes"),
        ({"system": "threads", "system_bug": "order", "steps": 1}, "steps"),
    ],
)
def test_a_refusal_of_the_explorer_names_the_parameter(settings, named):
    with pytest.raises(ValueError, match=named):
        dl.run("lab.schedule_explorer", **settings)


def test_the_explorer_refuses_a_scope_that_its_system_does_not_have():
    with pytest.raises(ValueError, match="crashes and tick have no effect: .* system is raft"):
        dl.run("lab.schedule_explorer", system="two_phase_commit", processes=2, crashes=1, tick=0.1)


def test_a_search_names_the_switch_of_a_parameter_only_if_the_parameter_changes_nothing():
    words = "one_round_trip has no effect: it applies only if protocol is cas"
    found = dl.search_schedules("consensus.paxos", bug="forget_promise")
    protocol = found.scope.get("protocol", dl.Model("consensus.paxos").field("protocol").default)
    asked = {"bug": "forget_promise", "one_round_trip": True, "protocol": protocol}
    for schedule in (None, found.schedule):
        with pytest.warns(dl.DistlabWarning) as said:
            dl.search_schedules("consensus.paxos", **asked, schedule=schedule)
        assert any(words in str(warning.message) for warning in said)
    with warnings.catch_warnings(action="error"):  # without a fault plan, recovery applies only in a search
        assert dl.search_schedules("consensus.lease_lock", recovery="empty", crashes=1).states > 0


def test_a_verdict_names_no_size_of_a_variant_that_was_not_searched():
    small = {"operations": 1, "timeouts": 0}
    single = dl.search_schedules("consensus.lease_lock", **small)
    assert "Made small with clients 2, renew none." in single.verdict and "stores" not in single.scope
    assert "stores 3" in dl.search_schedules("consensus.lease_lock", **small, algorithm="redlock").verdict


def test_a_bug_that_no_schedule_shows_is_refused() -> None:
    with pytest.raises(ValueError, match="no schedule shows flush_reset_on_write; simulate it"):
        dl.search_schedules("caching.tier", bug="flush_reset_on_write")
