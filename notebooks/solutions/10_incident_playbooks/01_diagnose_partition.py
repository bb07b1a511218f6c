"""The conclusions of L10.01. The tests run them with the notebook's variables."""

from distlab.lesson.graders import who_can_lead

PROBES = "links.partition_probe"
CLUSTER = dict(nodes=5, clients=5, duration=5, warmup=0, heal_time=0, sample_interval=1, keep="servers")


def claim_vantage_points():
    """One monitor reports # % of the faults, however often it probes.

    It takes four monitors to report them all.

    A monitor sees only the links of its own node. Only more vantage points cover more links.

    To see every link, you need a monitor on all nodes but one.
    """
    found = spread.mean("cuts_found")
    assert found[2] < 0.95 and found[3] > 0.999 and all(found[:3] < found[1:4])
    assert abs(faster.mean("cuts_found") - found[0]) < 1e-9
    fewer, enough = dl.sweep(PROBES, **every_fault | dict(nodes=9), vantage_points=[7, 8]).mean("cuts_found")
    assert fewer < 0.99 and enough > 0.999


def claim_missed():
    """Small probes miss a black hole

    a rule of three losses in a row misses outages shorter than two probe intervals

    Against flapping, more frequent probes do help

    Even slow flapping shows only half of the time
    """
    flaps = faults["fast flapping"] | cluster | dict(trials=100, reps=3, seed=2)
    seldom, often = dl.sweep(PROBES, **flaps, probe_interval=[1.1, 0.2]).mean("cuts_found")
    assert seldom < 0.01 and often > 0.5
    found = {name: made.mean("cuts_found") for name, made in hard.items()}
    assert found["black hole"] < 0.01 and found["fast flapping"] < 0.05
    assert 0.4 < found["slow flapping"] < 0.6
    assert found["cut link"] > 0.99 and found["black hole, large probes"] > 0.99


def claim_both_directions():
    """A leader needs links in both directions to a majority, counting itself."""
    dead = {frozenset(pair) for pair in who_can_lead.DEAD}
    for server in range(5):
        reached = sum(frozenset((server, peer)) not in dead for peer in range(5))
        for seed in range(4):
            assert (who_can_lead.commits_as_leader(server, seed) > 0) == (reached >= 3)


def claim_pre_vote():
    """one that no longer hears the leader cannot depose it alone"""
    dead = dl.faults(*(dl.fault("one_way", node=a, peer=b, at=2) for a, b in who_can_lead.DEAD))
    plan = dict(changes="time=1, ask=transfer to, node=4", faults=dead, check_quorum=False)
    for pre_vote in (True, False):
        rows = dl.run(
            dl.preset("blocking_raft"), **CLUSTER, **plan, pre_vote=pre_vote, seed=1
        ).table("servers")
        terms = rows["term"][(rows["server"] == 4) & (rows["time"] >= 2)]
        assert (terms[-1] == terms[0]) == pre_vote


def claim_two_leaders():
    """it may still call itself leader, but its commit index stands still"""
    alone = dl.faults(dl.fault("isolate", node="leader", at="2s"))
    for seed in range(10):
        one = dl.run(dl.preset("blocking_raft"), **CLUSTER, check_quorum=False, faults=alone, seed=seed)
        before, after = (one.table("servers")[one.table("servers")["time"] == t] for t in (3, 5))
        deposed, elected = sorted(after[after["role"] == 3], key=lambda row: row["term"])
        assert deposed["commit"] == before["commit"][deposed["server"]]
        assert elected["commit"] > before["commit"][elected["server"]] and one.violations == 0


def check_faults_located():
    seen = [1 - (5 - v) * (4 - v) / 20 for v in range(1, 6)]
    check("faults located exactly, by the formula", seen, spread, column="recovered")


def numbers():
    says("One monitor reports # % of", 100 * spread.mean("cuts_found")[0])


def edit_1():
    for nodes, monitors in (9, [2, 3]), (30, [8, 9]):
        fewer, enough = edited(f"nodes={nodes}, vantage_points={monitors}, trials=400").mine.mean(
            "cuts_found"
        )
        assert fewer < 0.5 < enough


def edit_2():
    mine = edited("vantage_points=9, probe_loss=0.2, probes_per_verdict=[2, 3]").mine
    two, three = 100 * mine.mean("false_cut")
    assert two > 1 > three
    says("give # % false reports, after # s", three, mine.mean("time_to_verdict_mean")[1])


def edit_3():
    mine = edited('vantage_points=9, kind="flapping", flap_period="20s", probe_interval=[1, 2]').mine
    often, seldom = mine.mean("cuts_found")
    assert often > 0.74 > seldom
