"""quorum.system: published figures, zones and witnesses by hand, latency by simulation, the load by another
solver and by the bound of Naor and Wool, and what is refused."""

import itertools
import math

import numpy as np
import pytest

import distlab as dl

MODEL = "quorum.system"
YEAR = 365 * 86400


def ask(**params):
    return dl.run(MODEL, **params)


def own(*quorums):
    return dl.table([{"members": "|".join(members)} for members in quorums])


@pytest.mark.parametrize(("nodes", "availability"), [(3, 0.999702), (4, 0.99940797), (5, 0.9999901494)])
def test_a_fourth_member_makes_a_cluster_less_available(nodes, availability):
    assert ask(nodes=nodes).availability == pytest.approx(availability, abs=1e-10)


@pytest.mark.parametrize("system", ["majority", "grid", "tree", "hierarchical"])
def test_closed_forms_agree_for_every_size(system):
    sweep = dl.sweep(MODEL, system=system, nodes=range(1, 13), node_availability=[0.7, 0.99])
    known = 0
    for column in sweep.model.theory_columns:
        value, expected = np.asarray(sweep.mean(column), float), np.asarray(sweep.theory(column))
        there = ~np.isnan(expected)
        np.testing.assert_allclose(value[there], expected[there], rtol=1e-8, err_msg=column)
        known += there.sum()
    assert known > 40


def test_the_larger_zone_decides_for_five_perfect_nodes():
    run = ask(nodes=5, node_availability=1, zones=2, zone_availability=0.999)
    assert run.downtime_per_year / 3600 == pytest.approx(8.76)
    assert run.zone_resilience == 0
    assert ask(nodes=5, zones=3).zone_resilience == 1


def test_a_zone_of_its_own_for_each_node():
    split = dl.table([{"zone": zone} for zone in (4, 0, 4, 1, 0)])
    run = ask(nodes=5, members=split, node_availability=1, zone_availability=0.9)
    up = sum(
        math.prod(0.9 if z else 0.1 for z in zones)
        for zones in itertools.product([0, 1], repeat=3)
        if 2 * zones[0] + 2 * zones[1] + zones[2] >= 3
    )
    assert run.availability == pytest.approx(up)


def test_nodes_that_are_down_bring_the_edge_closer():
    """Five servers with a mean time to failure of 1000 hours, none repaired within the hour."""
    losses = [1 - ask(node_availability=math.exp(-1e-3), nodes_down=down).availability for down in range(3)]
    assert losses == pytest.approx([1e-8, 6e-6, 3e-3], rel=0.01)


def replicas_shared(nodes, witnesses, up):
    """The fewest full replicas that hold the last write among those of the nodes that are up."""
    needs, full = nodes // 2 + 1, set(range(nodes - witnesses))
    writes = [set(w) for w in itertools.combinations(range(nodes), needs) if full & set(w)]
    return min(len(up & w & full) for w in writes)


@pytest.mark.parametrize(
    ("nodes", "witnesses"), [(3, 0), (3, 1), (3, 2), (4, 1), (5, 1), (5, 2), (5, 4), (7, 3)]
)
def test_a_read_may_meet_the_last_write_only_at_a_witness(nodes, witnesses):
    """Write to a and c, read from b and c, where c is a witness: b is old, and c says so."""
    run = ask(nodes=nodes, witnesses=witnesses, node_availability=0.9)
    full, finds, always = set(range(nodes - witnesses)), 0, True
    for size in range(nodes // 2 + 1, nodes + 1):
        for up in map(set, itertools.combinations(range(nodes), size)):
            found = replicas_shared(nodes, witnesses, up) > 0
            finds += found * 0.9**size * 0.1 ** (nodes - size)
            always &= found or not up & full
    assert run.reads_meet_writes == 1
    assert run.reads_find_last_write == always
    assert run.read_availability_min == pytest.approx(finds)
    assert run.read_availability_min <= run.read_availability + 1e-12


def test_what_is_left_when_nodes_are_down():
    """Five nodes without two are three of which all are needed; without three, nothing works."""
    runs = [ask(nodes_down=down) for down in range(6)]
    assert [run.resilience for run in runs] == [2, 1, 0, -1, -1, -1]
    assert [run.load for run in runs] == pytest.approx([3 / 5, 3 / 4, 1, 0, 0, 0])
    assert [run.capacity for run in runs] == pytest.approx([1000 * 5 / 3, 1000 * 4 / 3, 1000, 0, 0, 0])
    assert [run.availability > 0 for run in runs] == [run.resilience >= 0 for run in runs]
    assert ask(system="hierarchical", nodes=9, nodes_down=2).zone_resilience == 0


def test_a_witness_votes_at_a_lower_price():
    run = ask(nodes=3, witnesses=1, witness_price=0.2)
    assert (run.availability, run.cost) == (pytest.approx(0.999702), 2.2)
    assert ask(nodes=3, witnesses=2, node_availability=0.9).availability == pytest.approx(0.9 * 0.99)


def test_reads_and_writes_of_their_own_size():
    sweep = dl.sweep(MODEL, nodes=5, read_quorum=[1, 2, 3, 4, 5], write_quorum=[1, 2, 3, 4, 5])
    r, w = np.mgrid[1:6, 1:6]
    meet, exclude = (np.asarray(sweep.mean(name)) for name in ("reads_meet_writes", "writes_meet_writes"))
    np.testing.assert_array_equal(meet == 1, r + w > 5)
    np.testing.assert_array_equal(exclude == 1, 2 * w > 5)


def test_latency_is_that_of_the_first_quorum_of_replies():
    quorums = ["ab", "cde", "ace"]
    rows = [{"reply_time": f"exponential({ms}ms)"} for ms in (1, 5, 2, 9, 4)]
    run = ask(quorums=own(*quorums), members=dl.table(rows), node_availability=0.9)
    rng = np.random.default_rng(1)
    reply = rng.exponential([1e-3, 5e-3, 2e-3, 9e-3, 4e-3], (400_000, 5))
    reply[rng.random(reply.shape) > 0.9] = np.inf
    first = np.min([reply[:, ["abcde".index(n) for n in q]].max(axis=1) for q in quorums], axis=0)
    first = first[np.isfinite(first)]
    assert run.read_availability == pytest.approx(len(first) / len(reply), abs=0.003)
    assert [run.read_latency_p50, run.read_latency_p99] == pytest.approx(
        np.quantile(first, [0.5, 0.99]), rel=0.02
    )


def random_system(rng, nodes):
    """Quorums that all meet: sets of more than half of the nodes, and some that just meet these."""
    sets = [rng.permutation(nodes)[: nodes // 2 + 1 + rng.integers(2)] for _ in range(rng.integers(1, 12))]
    return ["".join(sorted("abcdefghi"[i] for i in s)) for s in sets]


def test_the_load_of_a_grid_falls_with_the_root_of_its_size():
    """A write asks 2 k - 1 of k * k nodes, so the load is below 2 / k; that of a majority stays above 1/2."""
    for k in (2, 3, 4):
        size = {"nodes": k * k, "read_fraction": 0}
        assert ask(system="grid", rows=k, **size).load == pytest.approx((2 * k - 1) / k**2)
        assert ask(**size).load > 0.5


def test_a_grid_is_as_square_as_possible():
    """Half of the operations are reads of one node in k, the others ask 2 k - 1 of k * k."""
    square = dl.sweep(MODEL, system="grid", nodes=[4, 9, 16]).mean("load")
    assert square == pytest.approx([0.5 / k + 0.5 * (2 * k - 1) / k**2 for k in (2, 3, 4)])
    for nodes in range(2, 18):
        best = min(ask(system="grid", nodes=nodes, rows=rows).load for rows in range(1, nodes + 1))
        assert best <= ask(system="grid", nodes=nodes).load < 1.15 * best


def test_no_system_beats_the_bound_of_naor_and_wool():
    """The load is at least 1 / c and c / n for a smallest quorum of c nodes."""
    rng = np.random.default_rng(2)
    for _ in range(60):
        nodes = int(rng.integers(3, 10))
        run = ask(nodes=nodes, quorums=own(*random_system(rng, nodes)))
        smallest = run.write_quorum_size
        assert run.load >= max(1 / smallest, smallest / nodes) - 1e-9


def test_the_load_of_another_solver():
    optimize = pytest.importorskip("scipy.optimize")
    rng = np.random.default_rng(3)
    for _ in range(30):
        nodes = int(rng.integers(3, 10))
        capacity = rng.uniform(100, 1000, nodes)
        quorums = random_system(rng, nodes)
        rows = dl.table([{"read_capacity": c, "write_capacity": c} for c in capacity])
        run = ask(nodes=nodes, quorums=own(*quorums), members=rows)
        member = np.array([["abcdefghi"[i] in q for q in quorums] for i in range(nodes)], float)
        best = optimize.linprog(-np.ones(len(quorums)), member / capacity[:, None], np.ones(nodes))
        assert run.capacity == pytest.approx(-best.fun)


def test_the_output_says_how_often_to_use_each_quorum():
    run = dl.run(MODEL, keep=True, system="tree", nodes=3, read_fraction=1)
    table = run.tables["quorums"]
    reads = table[table["operation"] == list(run.model.field("system")["choices"]).index("grid")]
    assert len(reads) == 3
    assert reads["share"].sum() == pytest.approx(1)


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"nodes": 3, "witnesses": 3}, "no full replica"),
        ({"nodes": 3, "nodes_down": 4}, "nodes_down = 4 is above nodes = 3"),
        ({"nodes": 3, "write_quorum": 4}, "above the number of votes, 3"),
        ({"nodes": 3, "quorums": own("abf")}, "row 0 has node f, but nodes = 3: they are called a to c"),
        ({"nodes": 1, "first_votes": 0}, "no node has a vote"),
        ({"quorums": dl.table([{"members": "a", "operation": "read"}])}, "no row is for writes"),
    ],
)
def test_what_cannot_be_is_refused(params, words):
    with pytest.raises(ValueError, match=words):
        ask(**params)


def test_a_share_near_one_is_not_printed_as_one():
    run = ask(nodes=5)
    assert "availability = 0.9999901" in repr(run)
    assert "0.9999901" in run.summary()
    assert "availability = 1" in repr(ask(nodes=5, node_availability=1))


@pytest.mark.parametrize("text", ["a*b + c*d", "a", "b*d", "majority(a, b, c, d, e)"])
def test_only_nodes_in_a_quorum_have_a_price(text):
    quorums = dl.quorums(text)
    members = {node for quorum in quorums.reads + quorums.writes for node in quorum}
    assert ask(quorums=quorums).cost == len(members)


def test_one_zone_for_all_is_warned_about():
    with pytest.warns(dl.DistlabWarning, match="one zone"):
        ask(zones=1, zone_availability=0.999)


ZONES_FAIL = {"zone_availability": 0.99, "node_availability": 1}


@pytest.mark.parametrize("pairs", [("ab", "bc", "ac"), ("ab", "bg", "ag")])
def test_zones_divide_the_nodes_that_the_quorums_name(pairs):
    """Three nodes in three zones survive the loss of one."""
    run = ask(quorums=own(*pairs), zones=3, **ZONES_FAIL)
    assert run.availability == pytest.approx(3 * 0.99**2 - 2 * 0.99**3)
    assert run.zone_resilience == 1


def test_the_order_of_nodes_does_not_decide_which_share_a_zone():
    pairs = dl.quorums("a*b + c*d")
    with pytest.raises(ValueError, match="give each its zone"):
        ask(quorums=pairs, zones=2, **ZONES_FAIL)
    together = ask(quorums=pairs, members="zone=0; zone=0; zone=1; zone=1", **ZONES_FAIL)
    apart = ask(quorums=pairs, members="zone=0; zone=1; zone=0; zone=1", **ZONES_FAIL)
    assert together.read_availability == pytest.approx(1 - 0.01**2)
    assert apart.read_availability == pytest.approx(0.99**2)
    alike = ask(quorums=dl.quorums("majority(a, b, c, d)"), zones=2, **ZONES_FAIL)
    assert alike.read_availability == pytest.approx(0.99**2)
