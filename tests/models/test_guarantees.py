"""The help, the warning and the run agree on when a model guarantees an invariant."""

import warnings

import pytest

import distlab as dl
from distlab import _core
from distlab._inputs.call import resolve

RAFT = {"duration": 2, "heal_time": 0, "warmup": 0.5}
SSI = {"isolation": "ssi", "shards": 4, "timestamps": "clock", "keys": 200, "transaction_count": 300}
ABD = {"write_back": True, "duration": 2, "heal_time": 0}


def voided(call, model, **params):
    """The result, and the warnings about guarantees."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        result = call(model, seed=1, **params)
    return result, [one.message for one in caught if one.category is dl.GuaranteeWarning]


@pytest.mark.parametrize(
    ("model", "params", "words"),
    [
        (
            "consensus.raft",
            RAFT | {"misdirect": 0.1, "crash_rate": 0.3},
            "if misdirect is 0 or crash_rate is 0",
        ),
        (
            "consensus.raft",
            RAFT | {"fsync_lie": 0.1, "leader_crash": 1},
            "fsync_lie is 0 or leader_crash is None",
        ),
        ("consensus.raft", RAFT | {"faults": "kind=crash, node=0, at=1, disk=lost"}, "whose disk is lost"),
        ("consensus.raft", RAFT | {"read_mode": "lease", "drift": 10**5}, "'linearizable': .* lease_margin"),
        (
            "consensus.paxos",
            RAFT | {"protocol": "multi", "crash_rate": 1, "crash_disk": "lost"},
            "'agreement'",
        ),
        ("transactions.engine", SSI | {"skew": 0.01}, "'isolation': .* skew is 0$"),
        ("replication.leaderless_quorum_kv", ABD | {"skew": 0.01}, "timestamps is quorum or skew is 0"),
        ("replication.leaderless_quorum_kv", ABD | {"fsync_lie": 0.5, "crash_rate": 1}, "fsync_lie is 0"),
    ],
)
def test_a_broken_assumption_is_named(model, params, words):
    with pytest.warns(dl.GuaranteeWarning, match=words) as caught:
        dl.run(model, seed=1, **params)
    assert [n.kind for one in caught if one.category is dl.GuaranteeWarning for n in one.message.notices] == [
        "guarantee"
    ]


@pytest.mark.parametrize(
    ("model", "params"),
    [
        ("consensus.raft", RAFT | {"crash_rate": 1, "crash_disk": "torn"}),
        ("consensus.raft", RAFT | {"misdirect": 0.1}),  # no server reads its disk again
        ("consensus.raft", RAFT | {"crash_rate": 1, "crash_disk": "lost", "bug": "vote_not_persisted"}),
        ("transactions.engine", SSI | {"skew": 0.01, "timestamps": "hybrid"}),
        ("transactions.engine", SSI | {"skew": 0.01, "isolation": "two_phase_locking"}),
        ("replication.leaderless_quorum_kv", ABD | {"skew": 0.01, "write_back": False}),  # nothing to void
        ("replication.leaderless_quorum_kv", ABD | {"fsync_lie": 0.5, "fsync": 0.001, "keep": "trace"}),
        ("transactions.atomic_commit", {"protocol": "three_phase", "transaction_count": 10}),
    ],
)
@pytest.mark.exact_rows  # one setting has a skew that nothing reads
def test_a_design_without_the_guarantee_and_a_planted_bug_get_no_warning(model, params):
    assert not voided(dl.run, model, **params)[1]


@pytest.mark.exact_rows  # one setting has a skew that nothing reads
def test_the_warning_comes_exactly_where_ssi_is_not_serializable():
    for more in ({}, {"skew": 0.01}, {"skew": 0.01, "timestamps": "hybrid"}, {"skew": 0.01, "shards": 1}):
        sweep, said = voided(dl.sweep, "transactions.engine", **SSI | more, reps=4, progress=False)
        assert bool(said) == (not sweep.array["serializable"].all()), more


def test_one_point_of_a_sweep_is_enough_and_another_warning_does_not_hide_it():
    params = RAFT | {"crash_rate": 1, "heartbeat_interval": 0.2, "misdirect": [0, 0.1]}
    _, said = voided(dl.sweep, "consensus.raft", **params, reps=1, progress=False)
    assert len(said) == 1 and str(said[0]).endswith("(at point 1)")


def test_a_system_names_the_component():
    topology = "name=web, calls=db; name=db, model=(consensus.raft())"
    faults = "kind=crash, node=db.0, at=1, lasts=1, disk=lost"
    _, said = voided(dl.run, "services.graph", topology=topology, faults=faults, jobs=200)
    assert len(said) == 1 and "db: these settings void the guarantee 'election safety'" in str(said[0])


@pytest.mark.parametrize("model", dl.models(), ids=lambda model: model.name)
def test_the_help_has_every_invariant_and_condition(model):
    if "broken" in model.metrics and "violations" in model.metrics:
        assert set(model.metrics["broken"]["choices"][1:]) <= set(model.guarantees.names)
    text = "".join(model.docstring().split())
    for one in model.guarantees:
        assert all("".join(words.split()) in text for words in (one.name, *one.needs, *one.assumes))


@pytest.mark.parametrize(("interval", "promised"), [(5, True), (38, False)])
def test_the_leaderless_store_promises_progress_only_if_it_pings_in_time(interval, promised):
    model = dl.models()["replication.leaderless_quorum_kv"]
    setting = {"faults": "kind=isolate, target=each, rate=1, lasts=1", "handoff_interval": interval}
    assert dl.sweep(model, **setting, reps=10, seed=1).array["stuck"].any() != promised
    plan = resolve(model, setting)
    assert ("progress" in _core.guaranteed(model.name, plan.rows, plan.pool)) == promised
