"""The conclusions of L11.03. The tests run them with the notebook's variables."""

CLOCKS = "clocks.logical"
alarms = 100 * pruned.mean("false_concurrency")


def claim_exact():
    """With all 20 entries, every pair is judged correctly.

    One vector is then smaller than another exactly if its event happened before the other.

    Two events are concurrent if each vector is ahead in some entry.
    """
    rough = services | dict(delay="exponential(30ms)", reps=5, scheme=["vector", "lamport"])
    both = dl.sweep(CLOCKS, **rough)
    by_vectors, by_counters = both.mean("missed_concurrency")
    assert by_vectors == 0 and by_counters > 0.9
    assert not both.mean("false_concurrency").any() and not both.mean("reversed").any()
    assert alarms[-1] == 0


def claim_pruning():
    """of the pairs of cause and effect look concurrent

    a short test shows little of it, and longer runs are worse

    Pruning makes causes look concurrent. As long as each process keeps its own entry, it hides no concurrent
    pair.
    """
    assert alarms[1] > 80 and alarms[4] > 20 and not pruned.mean("missed_concurrency").any()
    rough = dict(events=4000, delay="exponential(10ms)", reps=2, vector="pruned", vector_entries=[5, 19])
    longer = dl.sweep(CLOCKS, **services | rough)
    assert (100 * longer.mean("false_concurrency") > alarms[[1, 4]]).all()
    assert not longer.mean("missed_concurrency").any()
    brief = dl.sweep(CLOCKS, **services | dict(events=200, reps=5, vector="pruned", vector_entries=5))
    assert brief.mean("false_concurrency") < 0.3


def claim_cost():
    """the price is a counter for each process, on every message.

    sending only the changes costs even more

    The method pays off if there are many services and each has few partners
    """
    assert list(full.mean("bytes_per_message")) == [8 * count for count in sizes["processes"]]
    assert (changes.mean("bytes_per_message") > full.mean("bytes_per_message")).all()
    longer = sizes | dict(processes=32, events=8000, reps=1, scheme="vector", vector="changes", peers=1)
    assert ring.mean("bytes_per_message")[-1] < 8 * 20 / 2
    assert dl.sweep(CLOCKS, **longer).mean("bytes_per_message") < 8 * 32 / 2


def claim_examples():
    """The Lamport timestamps of the last pair look just like those of cause and effect."""
    tables = dl.run(CLOCKS, **three, keep=["events", "vectors"]).tables
    vectors = [[0, 0, 0] for _ in tables["events"]]
    for entry in tables["vectors"]:
        vectors[entry["event"]][entry["process"]] = entry["count"]
    quoted = [0, 0, 2], [3, 4, 2], [3, 3, 2], [1, 0, 0], [0, 2, 4]
    assert [tables["events"]["lamport"][vectors.index(vector)] for vector in quoted] == [2, 6, 5, 1, 5]


def check_full_vectors_are_exact():
    check("runs in which full vectors misjudge a pair", 0, full, column="violations")


def numbers():
    says("With 5 of 20 entries, # % of", alarms[1])
    says("a single entry already spoils # %. No", alarms[4])


def edit_1():
    mine = edited("peers=1, events=[2000, 8000]").mine.sel(vector_entries=15)
    says("# % false conflicts after 2000 events, and # % after", *100 * mine.mean("false_concurrency"))


def edit_2():
    no_entries = "vector_entries=[5, 15],", ""
    plot = 'mine.plot(x="events", y="bytes_per_message")'
    mine = edited(no_entries, 'vector="changes", peers=[1, 2, 3, 5]', then=plot).mine
    *_, three, five = mine.sel(events=2000).mean("bytes_per_message")
    says("take # bytes in a run of 2000 events; with three, #.", five, three)
    long = edited(no_entries, 'vector="changes", peers=3, events=[2000, 10_000]').mine
    says("already cost about # bytes", long.mean("bytes_per_message")[1], to=10)


def edit_3():
    removed = ("vector_entries=[5, 15],", ""), (' vector="pruned",', "")
    plot = 'mine.plot(x="events", y="missed_concurrency")'
    mine = edited(*removed, 'scheme=["lamport", "vector"]', then=plot).mine
    lamport, vector = mine.sel(events=2000).mean("missed_concurrency")
    says("Nearly all: # % of", 100 * lamport)
    assert vector == 0
