"""The conclusions of L12.09. The tests run them with the notebook's variables."""

STORE = "sharding.partitioned_store"
by_id, by_customer = (growth.sel(data_model=name) for name in ("documents by id", "rows by customer"))
gather, copy = (feeds.sel(layout=name) for name in ("gather each page", "copy each post"))
hops = grid.sel(query="what else did they buy?", data_model="graph").mean("lookup_width")


def calls(query):
    """The calls of each data model for a query, or "scan"."""
    found = grid.sel(query=query)
    pairs = zip(found.mean("lookup_width"), found.mean("orders_read"), strict=True)
    return ["scan" if read >= market["keys"] else round(width) for width, read in pairs]


def claim_shards():
    """each of 32 shards is still # % busy

    More shards do not reduce the calls that each gets from a query that goes to all.
    """
    documents = dict(query="customer", data_model="document", shards=32)
    longer = dl.sweep(STORE, **market, **documents, duration=50, reps=2, seed=2)
    assert (abs(by_id.mean("offered_max") - 0.6) < 0.02).all()
    assert abs(longer.mean("offered_max") - 0.6) < 0.02
    busiest = by_customer.mean("offered_max")
    assert (busiest[1:] < 0.65 * busiest[:-1]).all() and busiest[-1] < 0.03


def claim_rule():
    """A query that names a partition key calls one shard. Any other calls them all

    can hold the same orders, but make different queries cheap

    Values avoid a scan only for a query by id, and these rows only for a query by customer.
    """
    assert calls("an order, by id") == [1, 1, "scan", "scan"]
    assert calls("Ann's orders") == ["scan", 32, 1, 1]
    assert calls("who bought this?") == ["scan", 32, "scan", 1]
    assert calls("what else did they buy?")[:3] == ["scan", 64, "scan"]


def claim_bestseller():
    """a product has about twelve buyers. For a bestseller, it would call every shard."""
    assert 12 < hops < 14
    popular = market | dict(products=100, shards=32, duration=0.05, data_model="graph")
    assert dl.run(STORE, **popular, query="also_bought", seed=1).lookup_width > 1000


def claim_copies():
    """Copying needs fewer calls only while pages outnumber posts.

    Copies make further queries cheap, and writes pay for them.
    """
    saved = gather.mean("calls_per_request") - copy.mean("calls_per_request")
    assert (saved[:2] > 50).all() and abs(saved[2]) < 15 and (saved[3:] < -50).all()
    assert (copy.mean("read_width") == 1).all() and (copy.mean("write_amplification") == 201).all()


def check_shards_called():
    check("shards called for a customer's documents", [4, 8, 16, 32], by_id, column="lookup_width")


def numbers():
    says("of 32 shards is still # % busy", 100 * by_id.mean("offered_max")[-1])
    says("the busiest falls to # %", 100 * by_customer.mean("offered_max")[-1])
    says("takes only # calls", hops)


def edit_1():
    crash = 'faults=dl.faults(dl.fault("crash", node=0, at=0))'
    mine = edited(crash, ('y="latency_mean"', 'y="success_ratio"')).mine
    assert not mine.sel(data_model="document").mean("success_ratio").any()
    says(
        "but only # % of the graph's",
        100 - 100 * mine.sel(data_model="graph", nodes=32).mean("success_ratio"),
    )


def edit_2():
    mine = edited(
        'query="also_bought", nodes=32, products=[4000, 1000]', ('y="latency_mean"', 'y="lookup_width"')
    ).mine
    documents, graph = (mine.sel(data_model=one).mean("lookup_width") for one in ("document", "graph"))
    assert list(graph > documents) == [False, True]
