"""The conclusions of L04.07. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import ring_lookup

busiest = rings.mean("load_max")
by_modulo, by_ring = (growth.sel(algorithm=name).mean("moved") for name in ("modulo", "ring"))
SMALL = caches | dict(keys=10_000)


def claim_points():
    """With one point each, the busiest server has # times the mean load

    It takes four times as many virtual nodes to halve the standard deviation of the loads
    """
    assert busiest[0] > 4.5 and 1.8 < busiest[3] < 2.1 and 1.2 < busiest[-1] < 1.35
    assert abs(rings.mean("load_cv") * np.sqrt([1, 2, 5, 10, 20, 50, 100]) - 1).max() < 0.08


def claim_join():
    """When a server joins, keys move only to that server

    The larger the cluster, the less a ring moves, and the more modulo does.

    With one point, a new server relieves one neighbour
    """
    assert (np.diff(by_modulo) > 0).all() and (np.diff(by_ring) < 0).all() and by_modulo[-1] > 0.97
    for seed in (814, *range(20)):
        keys = dl.run(RING, **join.params, seed=seed, keep="lookups").tables["lookups"]
        moving = keys[keys["node"] != keys["node_after"]]
        assert set(moving["node_after"]) <= {3} and len(set(moving["node"])) <= 1
        assert seed != 814 or set(moving["node"]) == {1}


def claim_other_rules():
    """The other three move as few keys as the ring and are more even

    all of these move about 1 % of the keys

    When D joins, both rules move keys only to D. When A leaves, rendezvous hashing moves only A's keys
    """
    ring, *others = rules.mean("load_max")
    assert max(others) < ring - 0.1 and abs(rules.mean("moved") - 0.01).max() < 0.002
    for keys in (pets, range(100)):
        for place in (rendezvous, jump):
            assert {place(key, "ABCD") for key in keys if place(key, "ABCD") != place(key, "ABC")} == {"D"}
            left = {place(key, "ABCD") for key in keys if place(key, "ABCD") != place(key, "BCD")}
            assert left == {"A"} if place is rendezvous else left - {"A"}


def claim_heirs():
    """one neighbour inherits all the keys of a failed server. With many points, the survivors share them"""
    assert failure.load_max_after == 3 / 2
    for seed in range(10):
        cluster = SMALL | dict(nodes=10, change=-1, keep="nodes", seed=seed)
        one, many = (dl.run(RING, **cluster, vnodes=v).tables["nodes"]["received"] for v in (1, 100))
        assert (one > 0).sum() == 1 and many.max() < many.sum() / 3


def claim_popular():
    """Virtual nodes cannot spread the load of one popular key"""
    assert mine.sel(zipf=1).mean("load_max").min() > 4


def claim_copies():
    """More points make a loss of data more likely

    a new server relieves only its own rack
    """
    stores = dl.sweep(RING, nodes=50, vnodes=[4, 64], keys=50_000, replicas=3, failures=3, reps=2, seed=3)
    few, many = stores.mean("copyset_loss")
    assert many > 5 * few
    racks = dl.run(RING, nodes=6, zones=3, replicas=3, keys=5000, keep="nodes", seed=1).tables["nodes"]
    assert set(racks["node"][racks["dropped"] > 0]) == {0, 3}


def claim_lookup():
    """skip the points of servers that already have one"""
    placed = dl.run(RING, nodes=5, vnodes=4, replicas=3, keys=200, keep=["points", "lookups"], seed=1).tables
    points = placed["points"][placed["points"]["after"] == 0]
    ring = [(int(point["hash"], 16), int(point["node"])) for point in points]
    for row in placed["lookups"]:
        assert ring_lookup.Case(int(row["hash"], 16), ring, 3).servers()[row["copy"]] == row["node"]


def claim_size_of_cluster():
    """A larger cluster has more chances to contain an unlucky server."""
    for sweep in (engine, built):
        assert (sweep.sel(nodes=100).mean("load_max") > sweep.sel(nodes=10).mean("load_max")).all()


def check_busiest_server():
    check("load of the busiest server", "theory", rings, column="load_max")


def check_keys_moved():
    joins = dl.sweep(RING, **SMALL, nodes=100, reps=20, seed=2)
    check("share of the keys that a join moves on a ring, 1/101", "theory", joins, column="moved")


def check_own_function():
    """The function and the engine differ by chance only: by at most four standard errors."""
    runs = [sweep.array["load_max"] for sweep in (engine, built)]
    variance = sum(values.var(axis=-1, ddof=1) / values.shape[-1] for values in runs)
    expected, measured = (values.mean(axis=-1) for values in runs)
    check("the lesson's function against the engine", expected, measured, se=variance**0.5, limit=4)


def numbers():
    says("each, the busiest server has # times the", busiest[0])
    says("points still leave it with # times the", busiest[3])
    says("mean, and a hundred with # times.", busiest[-1])
    says("with 50 servers, it moves # % of the keys", 100 * by_modulo[-1])


def edit_nearest_point():
    """give each key to the nearest point in either direction"""
    lookup = "loads[owners[points[index]]] += 1"
    nearer = "index -= (position - points[index - 1]) % 2**64 < (points[index] - position) % 2**64"
    turn = edited((lookup, f"{nearer}\n        {lookup}"), cell="def hash_ring")
    for nodes in 10, 100:
        clockwise = turn.engine.sel(nodes=nodes).mean("load_max")  # with 1, 2, 5 and 20 points
        assert abs(clockwise - turn.built.sel(nodes=nodes, vnodes=1).mean("load_max")).argmin() == 1


def edit_1():
    even, *skewed = edited("zipf=[0, 0.6, 0.7]").mine.mean("load_max").T
    assert even[2] > 1.5 > even[3] and skewed[0].min() < 1.5 < skewed[1].min()


def edit_2():
    capped = 'zipf=0, vnodes=10, algorithm="bounded", load_factor=[1.01, 1.25, 2]'
    moved = 100 * edited(capped, ("load_max", "moved")).mine.mean("moved")
    says("moves # % of the keys with a cap of 2, and # % with", moved[-1], moved[0])


def edit_3():
    copies = "zipf=0, replicas=3, failures=3", ("load_max", "copyset_loss")
    random, chosen = edited(*copies).mine, edited(*copies, 'algorithm="chosen"').mine
    says("from # % at 4 points to # % at 256", *100 * random.mean("copyset_loss")[[1, -1]])
    says("server has # and # times", chosen.mean("load_max")[1], random.mean("load_max")[-1])


def edit_4():
    for name, count in ("servers.csv", 6), ("planned.csv", 9):
        with open(name, "w") as file:
            file.write("name,weight,zone\n" + "".join(f"db{k},1,rack{k % 3}\n" for k in range(count)))
    files = "nodes=50", 'cluster=dl.table("servers.csv"), cluster_after=dl.table("planned.csv")'
    plots = 'display(mine.plot(y="stored_max_after"), mine.plot(y="copies_moved"))'
    even = edited(files, "zipf=0, replicas=3", then=plots).mine.sel(vnodes=256)
    assert 1 < even.mean("stored_max_after") < 1.15 and abs(even.mean("copies_moved") - 1 / 3) < 0.03
