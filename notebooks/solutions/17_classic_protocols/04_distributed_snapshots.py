"""The conclusions of L17.04. The tests run them with the notebook's variables."""

import ast

RATE = 3 * 10 / 0.01  # € per second: three branches each send 10 € every 10 ms


def totals(design, seeds, **network):
    """The total that each run counts, on a network with random delays of 30 ms on average."""
    bank = dl.Cluster(
        [design] * 3,
        delay="uniform(0ms, 60ms)",
        count_at=0.1,
        duration=0.35,
        heal_time=0,
        stop_on_violation=False,
        **network,
    )
    return [sum(bank.run(seed=seed).nodes["n0"]["parts"]) for seed in range(seeds)]


def claim_in_flight():
    """The missing money grows in proportion to the delay.

    Even with perfect clocks, the balances miss what is in flight: the rate times the delay.
    """
    for delay, money in zip(*counts["balances at one instant"], strict=True):
        assert abs(money - RATE * delay / 1000) < 15
    shortfalls = [3000 - total for total in totals(Branch, 40)]
    assert min(shortfalls) >= 0 and abs(sum(shortfalls) / 40 - RATE * 0.03) < 12
    assert found.broken == "nodes_agree"


def claim_markers():
    """The snapshot with markers is exact in every run.

    Markers on FIFO channels count each transfer exactly once, and no branch has to stop.
    """
    assert set(counts["Chandy and Lamport"][1]) == {0}
    assert set(totals(ChandyLamport, 40, ordering="fifo")) == {3000}


def claim_overtaking():
    """Without FIFO channels, the total can be too high or too low."""
    counted = totals(ChandyLamport, 40)
    assert min(counted) < 3000 < max(counted) and overtaken.broken == "nodes_agree"


def check_littles_law():
    measured = counts["balances at one instant"][1][-1]
    check("money in flight", RATE * delays[-1] / 1000, measured, tolerance=0.05)


def numbers():
    says("the balances are # € short", counts["balances at one instant"][1][-1], to=10)


def printed_totals(*changes):
    lines = edited(*changes).output.strip().split("\n")
    return {name: ast.literal_eval(sums) for name, _, sums in (line.partition(" ") for line in lines)}


def edit_1():
    right, low, high = printed_totals().values()
    assert set(right) == {300} and min(low) < max(low) <= 300 <= min(high) < max(high)


def edit_2():
    unordered = ('ordering="fifo",', ""), "duration=1"
    sums = printed_totals(*unordered)["Bank"]
    assert round(sum(total != 300 for total in sums) / len(sums), 1) == 0.9
    assert set(printed_totals(*unordered, 'delay="2ms"')["Bank"]) == {300}


def edit_3():
    whole = printed_totals("duration=1")["Bank"]
    lossy = printed_totals("duration=1", ("heal_time=0", "heal_time=0, loss=0.01"))["Bank"]
    assert len(lossy) < len(whole) and lossy[-1] < lossy[0] <= 300
