"""messaging.schema_evolution: fastavro on real records, the specification, all orders, closed forms."""

import io
import itertools
import math

import numpy as np
import pytest
from real.witnesses.avro.schemas import VALUES, versions_of

import distlab as dl

MODEL = "messaging.schema_evolution"
QUIET = {"arrival_rate": 1e-6}
MODES = [
    "none",
    "backward",
    "forward",
    "full",
    "backward_transitive",
    "forward_transitive",
    "full_transitive",
]
FIRSTS = ["either", "consumers", "producers", "neither", "varies"]
OUTCOMES = ["right", "wrong", "undecodable"]
# Who upgrades first for records to decode, and for their values to be right.
FIRST = {
    "add_field": "producers producers",
    "add_field_with_default": "either either",
    "remove_field": "consumers consumers",
    "remove_field_with_default": "either either",
    "add_default": "either either",
    "remove_default": "either either",
    "change_default": "either either",
    "promote": "consumers consumers",
    "promote_to_float": "consumers neither",
    "demote": "producers producers",
    "swap_string_bytes": "either either",
    "change_type": "neither neither",
    "change_shape": "neither neither",
    "resize_fixed": "neither neither",
    "rename": "neither neither",
    "rename_with_alias": "consumers consumers",
    "rename_with_default": "either neither",
    "rename_with_alias_and_default": "either consumers",
    "add_symbol": "consumers consumers",
    "add_symbol_with_default": "either consumers",
    "remove_symbol": "producers producers",
    "remove_symbol_with_default": "either producers",
    "add_enum_default": "either either",
    "reorder_symbols": "either either",
    "make_optional": "consumers consumers",
    "make_required": "producers producers",
    "add_branch": "consumers consumers",
    "remove_branch": "producers producers",
    "reorder_branches": "either either",
    "change_meaning": "either neither",
    "reorder_fields": "either either",
    "rename_record": "neither neither",
    "rename_record_with_alias": "consumers consumers",
}


def steps(*kinds):
    return dl.table([kind if isinstance(kind, dict) else {"schema_change": kind} for kind in kinds])


def first(run):
    return f"{FIRSTS[int(run.first_to_decode)]} {FIRSTS[int(run.first_to_be_right)]}"


def content(value, reader=None):
    """Bytes as text, and a float with the 32 bits that its type has; fastavro keeps 64."""
    if isinstance(value, (tuple, list, dict)) and value:
        return content(value["k"] if isinstance(value, dict) else value[-1], reader)
    if isinstance(value, float) and value > 1000 and reader is not None:
        narrow = next(t for t in reader["types"].split() if t in (b"float", b"double")) == b"float"
        return float(np.float32(value)) if narrow else value
    return value.decode() if isinstance(value, bytes) else value


def is_right(versions, w, r, slot, written, read):
    ours, theirs = versions[r][1][slot], versions[w][1].get(slot)
    known = (ours["avro"]["name"], *ours["avro"]["aliases"])
    if theirs and (theirs["identity"] == ours["identity"] or theirs["avro"]["name"] in known):
        value = content(written[theirs["avro"]["name"]])
        same_kind = theirs["shape"] == ours["shape"] and (
            value is None or theirs["meaning"] == ours["meaning"]
        )
        return same_kind and value == content(read, ours)
    between = (versions[v][1].get(slot) for v in [*range(w, r, 1 if r > w else -1), r])
    closest = next(f for f in between if f and f["identity"] == ours["identity"] and f["default_value"])
    return closest["avro"]["default"] == content(read)


def by_fastavro(versions, parsed, w, r):
    fastavro = pytest.importorskip("fastavro")
    fields, worst = versions[w][1].values(), "right"
    for k in range(max(len(f["values"]) for f in fields)):
        written = {f["avro"]["name"]: f["values"][k % len(f["values"])] for f in fields}
        wire = io.BytesIO()
        fastavro.schemaless_writer(wire, parsed[w], written)
        try:
            read = fastavro.schemaless_reader(io.BytesIO(wire.getvalue()), parsed[w], parsed[r])
        except fastavro.read.SchemaResolutionError:
            return "undecodable"
        if not all(
            is_right(versions, w, r, s, written, read[f["avro"]["name"]]) for s, f in versions[r][1].items()
        ):
            worst = "wrong"
    return worst


def random_run(seed):
    changes = {"schema_change": "random", "versions": 5, "changes_per_version": 1 + seed % 2 * (seed % 5)}
    return dl.run(MODEL, mode="none", **changes, **QUIET, seed=seed, keep=["pairs", "schemas"])


def test_the_rules_equal_fastavro_on_random_pairs():
    fastavro = pytest.importorskip("fastavro")
    seen = {outcome: set() for outcome in OUTCOMES}
    for seed in range(150):
        run = random_run(seed)
        versions = versions_of(run)
        parsed = {v: fastavro.parse_schema(schema) for v, (schema, _) in versions.items()}
        for w, r, outcome, *_ in run.tables["pairs"].tolist():
            assert OUTCOMES[outcome] == by_fastavro(versions, parsed, w, r), (seed, w, r)
            seen[OUTCOMES[outcome]].add(hash(repr((versions[w][0], versions[r][0]))))
    assert sum(map(len, seen.values())) > 2000 and min(map(len, seen.values())) > 200


def test_check_schemas_finds_the_same_undecodable_pairs():
    pytest.importorskip("fastavro")
    for seed in range(200, 250):
        run = random_run(seed)
        problems = dl.check_schemas([schema for schema, _ in versions_of(run).values()]).problems
        failing = [p for p in problems if p.outcome == "undecodable"]
        expected = {(w, r) for w, r, outcome, *_ in run.tables["pairs"].tolist() if outcome == 2}
        assert {(p.writer, p.reader) for p in failing} == expected
        assert all(p.error for p in failing) and not any("fastavro" in p.reason for p in problems)


def test_promotions_are_those_of_the_specification():
    allowed = {"int long", "int float", "int double", "long float", "long double", "float double"}
    allowed |= {"string bytes", "bytes string"}
    for old, new in itertools.permutations([*VALUES, "enum", "fixed"], 2):
        rows = [{"schema_change": "add_field", "type": old}, {"schema_change": "change_type", "type": new}]
        run = dl.run(MODEL, changes=steps(*rows), **QUIET, mode="none", keep="releases")
        assert (run.tables["releases"]["first_to_decode"][2] < 2) == (f"{old} {new}" in allowed)


@pytest.mark.parametrize("kind", FIRST)
@pytest.mark.may_warn("flat_axis")
def test_who_upgrades_first_and_which_modes_accept(kind):
    run = dl.run(MODEL, schema_change=kind, mode="none", **QUIET)
    assert first(run) == FIRST[kind]
    who = FIRST[kind].split()[0]
    assert run.safe_orders == {"either": math.comb(15, 5), "neither": 0}.get(who, 1)
    rejected = dl.sweep(MODEL, schema_change=kind, mode=MODES, **QUIET, reps=1).mean("rejected_versions")
    backward, forward = who in ("either", "consumers"), who in ("either", "producers")
    assert list(rejected == 0) == [True, *[backward, forward, backward and forward] * 2]


@pytest.mark.parametrize("kind", ["add_field", "remove_field", "add_field_with_default", "rename"])
def test_safe_orders_by_listing_every_order(kind):
    run = dl.run(MODEL, schema_change=kind, mode="none", producers=3, consumers=4, **QUIET, keep="pairs")
    broken = {(w, r) for w, r, outcome, *_ in run.tables["pairs"].tolist() if outcome == 2}

    def is_safe(order):
        version = [1] * 7
        for instance in order:
            version[instance] = 2
            if broken & set(itertools.product(version[:3], version[3:])):
                return False
        return True

    safe = sum(map(is_safe, itertools.permutations(range(7))))
    assert safe / math.factorial(7) == pytest.approx(run.safe_orders / run.orders)


@pytest.mark.parametrize("mode", MODES[1:])
def test_the_allowed_order_never_fails_and_the_other_does(mode):
    work = {"mode": mode, "schema_change": "random", "versions": 10, "release_interval": 7200, "reps": 30}
    orders = ["consumers_first", "producers_first", "random"]
    found = dl.sweep(MODEL, upgrade_order=orders, **work, retention=None, seed=1)
    safe = {"backward": [True, False, False], "forward": [False, True, False], "full": [True] * 3}
    assert list(found.mean("undecodable") == 0) == safe[mode.split("_")[0]]
    assert not found.mean("violations").any()
    if mode in ("backward_transitive", "full_transitive"):
        assert not found.mean("replay_undecodable").any()


CHAIN = steps("add_field_with_default", "remove_default")


def test_a_chain_breaks_on_retained_records_unless_the_check_is_transitive():
    kept, expired = (dl.run(MODEL, changes=CHAIN, retention=days * 86400, seed=1) for days in (7, 1))
    assert kept.replay_undecodable > 0 == kept.undecodable == kept.rejected_versions
    assert expired.replay_undecodable == 0 < expired.replayed
    strict, bug = (
        dl.run(MODEL, changes=CHAIN, mode="backward_transitive", bug=bug)
        for bug in ("none", "non_transitive_check")
    )
    assert (strict.rejected_versions, strict.violations) == (1, 0)
    assert (bug.rejected_versions, bug.violations) == (0, 1)


@pytest.mark.parametrize(
    "changes",
    [steps("add_field_with_default", "change_default"), steps("remove_field_with_default", "reuse_name")],
)
def test_the_strictest_mode_accepts_silently_wrong_values(changes):
    run = dl.run(MODEL, changes=changes, mode="full_transitive", seed=1)
    assert run.replay_wrong_values > 0 == run.rejected_versions == run.replay_undecodable


def test_where_java_differs():
    union = steps(
        {"schema_change": "add_branch", "field": "id", "type": "double"},
        {"schema_change": "reorder_branches", "together": True},
    )
    for changes, expected in [
        (union, ["consumers neither", "consumers consumers"]),
        (steps("rename_record"), ["neither neither", "either either"]),
        (
            steps("rename_record", {"schema_change": "rename_with_alias", "together": True}),
            ["neither neither"] * 2,
        ),
    ]:
        runs = [
            dl.run(MODEL, changes=changes, mode="none", decoder=d, **QUIET) for d in ("specification", "java")
        ]
        assert list(map(first, runs)) == expected
    assert dl.run(MODEL, schema_change="rename_record", decoder="java", **QUIET).rejected_versions == 1


@pytest.mark.parametrize(
    "params",
    [
        {"upgrade_order": "producers_first"},
        {"schema_change": "add_symbol", "upgrade_lead": 600},
        {"schema_change": "add_field", "upgrade_order": "producers_first", "consumer_delay": 5000},
        {
            "changes": steps("promote_to_float", "add_symbol_with_default", "make_required"),
            "consumer_delay": 20000,
        },
        {"changes": CHAIN, "retention": 20000},
    ],
)
def test_the_simulation_agrees_with_the_overlaps_of_versions(params):
    work = {"mode": "none", "release_interval": 10000, **params}
    found, theory = dl.sweep(MODEL, **work, reps=200, seed=1).array.ravel(), dl.run(MODEL, **work).theory
    columns = ["undecodable", "wrong_values", "replay_undecodable"]
    assert any(theory[column] > 0 for column in columns)
    for column in columns:
        assert abs(found[column].mean() - theory[column]) <= 4 * found[column].std() / math.sqrt(200)


def test_the_wrong_order_fails_for_the_mean_time_between_upgrades():
    run = dl.run(MODEL, upgrade_order="producers_first", keep="progress")
    assert run.theory["undecodable"] == pytest.approx(0.02 * 10 * 3600)
    last = run.tables["progress"][-1]
    assert (last["new_producers"], last["new_consumers"], last["undecodable"]) == (5, 10, run.undecodable)


def test_a_cache_hides_an_outage_except_during_a_release():
    assert dl.run(MODEL).registry_lookups == 5 * 2 + 10 * 3  # a new consumer sees both versions
    bare = dl.run(MODEL, registry_cache=False)
    assert bare.registry_lookups == 11 * bare.messages
    early = {"registry_outage": 3600, "registry_outage_at": 40000}
    assert dl.run(MODEL, **early).failed_lookups == 0
    assert dl.run(MODEL, **early, registry_cache=False).failed_lookups > 0
    assert dl.run(MODEL, registry_outage=3600).failed_lookups > 0


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"changes": "schema_change=add_symbol, field=id"}, "does not fit this field"),
        ({"changes": "schema_change=rename, type=int"}, "takes no type"),
        ({"changes": steps(*["change_meaning"] * 40)}, "32 versions"),
        ({"schema_change": "reuse_name"}, "removed field"),
        ({"rollout": 50000}, "release_interval"),
        ({"consumer_delay": 100, "retention": 10}, "retention"),
    ],
)
def test_what_does_not_fit_is_refused(params, words):
    with pytest.raises(ValueError, match=words):
        dl.run(MODEL, **params)


@pytest.mark.parametrize(
    "params", [{"schema_change": "rename", "versions": 3}, {"upgrade_order": "random", "upgrade_lead": 5}]
)
def test_a_setting_without_effect_is_refused(params):
    with pytest.raises(ValueError, match="no effect"):
        dl.run(MODEL, **params)
