"""The conclusions of L02.03. The tests run them with the notebook's variables."""

STORE = "replication.causal_store"
QUICK = chat | dict(duration=10, reps=4, seed=5)
plain, causal = races.sel(mode="shown on arrival"), races.sel(mode="causal")
arrival, listed, numbered = 1000 * costs.sel(ordering="any order").mean("visibility_mean")
queued, _, queued_numbers = 1000 * costs.sel(ordering="in order").mean("visibility_mean")


def claim_overtaking():
    """answers often overtake their questions

    When delays vary, a write can arrive before its cause, although it was written later.

    With constant, equal delays it would never happen

    is not cured by TCP
    """
    assert 0.13 < plain.mean("overtaken")[1] < 0.17
    assert dl.sweep(STORE, **QUICK | dict(delay="100ms"), mode="eventual").mean("overtaken") == 0
    assert dl.sweep(STORE, **QUICK, mode="eventual", ordering="fifo").mean("overtaken") > 0.01


def claim_causal():
    """so no answer appears before its question"""
    rough = dict(delay="lognormal(median=60ms, p99=1s)", loss=0.05, replies=3, sites=4, arrival_rate=20)
    runs = dl.sweep(STORE, **QUICK | rough, dependency=["full", "vector"])
    assert not any(one.mean(name).any() for one in (runs, causal) for name in ("overtaken", "violations"))


def claim_reads():
    """Dependencies must include what the writer has read"""
    assert broken.overtaken > 0 and dl.sweep(STORE, **QUICK, dependency="own").mean("overtaken") > 0.1


def claim_orders():
    """Concurrent writes may appear in different orders at different sites

    The three sites have three different orders
    """
    orders = {}
    for event in lesson.walks[0].events:
        site, verb, *_ = event.text.split()
        if site != "caption" and verb in ("posts", "shows"):
            orders.setdefault(site, []).append(event.fields["label"])
    assert len({tuple(order) for order in orders.values()}) == 3
    assert all(order.index(f"Q{k}") < order.index(f"A{k}") for order in orders.values() for k in (1, 2))


def claim_price():
    """every site keeps serving its users during a partition

    The price is that posts from other sites appear later
    """
    alone = dl.sweep(STORE, **QUICK, faults=dl.faults(dl.fault("isolate", node=2, at="3s", lasts="5s")))
    assert alone.mean("success_ratio") == 1 and alone.mean("violations") == 0
    assert arrival < listed < 1.25 * arrival and numbered > 2 * arrival


def claim_page():
    """Read both as of one moment, or read the answer first"""
    one_by_one = dl.sweep(STORE, **QUICK, page="passing", read_gap="20ms")
    snapshot = dl.sweep(STORE, **QUICK, page="passing", mode="transactions")
    backwards = dl.sweep(STORE, **QUICK, page="notified", read_gap="20ms")
    assert snapshot.mean("orphans") == backwards.mean("orphans") == 0 < one_by_one.mean("orphans")


def claim_in_order():
    """On links that deliver in order, posts already queue behind every slow one."""
    assert queued > 2 * arrival and abs(queued_numbers / queued - 1) < 0.1


def claim_even_delays():
    """With steady, equal delays, answers hardly ever come first"""
    assert dl.sweep(STORE, **QUICK | delays(10), think_time=0, mode="eventual").mean("overtaken") < 0.001


def check_overtaking_formula():
    check("answers shown too early, against the formula", "theory", plain, column="overtaken")


def check_causal_store_keeps_order():
    check("answers shown too early by the causal store", 0, causal, column="violations")


def numbers():
    says("overtake their questions: # % of them", 100 * plain.mean("overtaken")[1])
    says("the list adds only # ms", listed - arrival)
    says("The vector adds # ms in", numbered - arrival)
    says("They take # ms if they are shown on arrival, and # ms with", queued, queued_numbers)


def edit_1():
    whole, lossy = (
        1000 * edited(loss).mine.sel(arrival_rate=100).mean("visibility_mean")
        for loss in ("loss=0", "loss=0.01")
    )
    says("list goes from # ms to # ms", whole[0], lossy[0])
    says("the vector from # ms to # ms", whole[1], lossy[1])


def edit_2():
    plot = '"visibility_mean"', '"dependency_bytes"'
    as_list, as_vector = edited(plot, "arrival_rate=100", "reads=[2, 10, 30, 60]").mine.mean(
        "dependency_bytes"
    )
    assert as_list[1] < as_vector[1] and as_list[3] > as_vector[3]
    for size in as_list[2], as_vector[2]:
        says("both take # bytes", size)


def edit_3():
    plot = '"visibility_mean"', '"success_ratio"'
    cut = 'faults=dl.faults(dl.fault("isolate", node=2, at="3s", lasts="5s"))'
    assert (edited(plot, cut).mine.mean("success_ratio") == 1).all()
    moving = edited(plot, cut, 'next_writer="traveller"').mine.mean("success_ratio")
    says("about # % of the operations fail", 100 - 100 * moving.mean())


def edit_4():
    plot = '"visibility_mean"', '"orphans"'
    apart = edited(plot, 'page="passing"', 'read_gap="20ms"').mine.sel(arrival_rate=100)
    says("# % with the list and # % with the vector", *100 * apart.mean("orphans"))
    assert not edited(plot, 'page="passing"', 'mode="transactions"').mine.mean("orphans").any()
