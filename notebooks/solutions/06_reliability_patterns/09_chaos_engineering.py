"""The conclusions of L06.09. The tests run them with the notebook's variables."""

import math

CAMPAIGN = "lab.fault_campaign"
cost, minutes, power = mild.mean("harmed"), mild.mean("elapsed") / 60, 100 * timed.mean("refuted")


def claim_first_experiment():
    """Three requests have now failed there, and none in the control group.

    by comparing a group that meets a fault with one that does not
    """
    events = lesson.walk(trial).listing().split("\n")
    failed = [float(event.split()[0]) for event in events if "Router sends error" in event]
    assert sum(time < chaos_plan.ABORTED_AT for time in failed) == 3
    given_up = [event for event in events if "gives up" in event or "puts abandoned" in event]
    assert given_up and not any("Control" in event for event in given_up)


def claim_cost():
    """Finding the mild harm costs about # failed requests at any blast radius.

    A small blast radius and a fast abort limit the cost of a bad surprise.

    They do not make it cheaper to measure a mild harm.
    """
    assert mild.mean("refuted").min() > 0.9 and cost.max() < 1.5 * cost.min()
    assert minutes[0] > 12 * minutes[-1]
    surprise = outage.mean("harmed")
    assert abs(surprise / [200 * radius * 30 for radius in radii] - 1).max() < 0.03


def claim_short():
    """A short experiment is usually inconclusive about a mild harm

    Nearly all the others are inconclusive.
    """
    short = dl.sweep(CAMPAIGN, **plan, fault=slow, blast_radius=0.05, duration=60, reps=300, seed=4)
    holds, inconclusive = ((short.array["verdict_code"] == code).mean() for code in (0, 1))
    assert holds < 0.03 and inconclusive > 0.8 and power[-1] > 75


def claim_scale():
    """A fault that does little harm to a tenth of the traffic can exhaust a shared resource"""
    for seed in range(1, 4):
        none, tenth, everybody = (chaos_plan.shared_workers(r, seed).success_ratio for r in (0, 0.1, 1))
        assert none - tenth < 0.02 and everybody < 0.1


def claim_ranking():
    """Retries already hide the commonest fault. The two rarest faults cost the most"""
    loss = ranked.mean("yearly_loss")
    assert loss[2:].min() > 2 * loss[:2].max()


def claim_known_weakness():
    """you already know that the shop would fail"""
    assert ranked.mean("treated")[2:].max() < 0.5 and ranked.mean("treated")[:2].min() > 0.99


def check_effect():
    fixed = dl.sweep(CAMPAIGN, **plan, fault=slow, runs=250, reps=60, seed=2)
    check("change of the success ratio", math.exp(-4.8) - math.exp(-4), fixed, column="effect")


def check_false_alarms():
    coin = plan | dict(subject=dl.setup(shop, topology="name=Shop, error_probability=0.2"))
    same = dl.sweep(CAMPAIGN, **coin, runs=30, reps=400, seed=1)
    check("false alarms without a fault", 0.05, same, column="significant")


def numbers():
    says("costs about # failed requests", cost.mean(), to=10)
    says("takes # minutes at 1 %, and # at 20 %", minutes[0], minutes[-1])
    says("# failed requests instead of #", *outage.mean("harmed")[[0, -1]])
    says("only # % of the experiments find the harm", power[0])
    says("After ten minutes, # %", power[-2])
    says("# % of all pages are still served", 100 * widened.sel(low_priority_share=0.1).mean("success_ratio"))


def edit_1():
    usual, strict = (100 * edited(*change).mine.mean("significant") for change in ([], ["bonferroni=True"]))
    says("false alarms fall from # % to # %", usual[-1], strict[-1])
    assert strict.max() < 6


def edit_2():
    mild_harm, severe = (
        edited("bonferroni=True", fault, then='mine.plot(y="harmed")').mine.sel(looks=[1, 20])
        for fault in ('fault="error_probability=0.08"', 'fault="error_probability=0.3"')
    )
    says("falls from # % with one look to # %", *100 * mild_harm.mean("significant"))
    says("the harm only from # requests to #", *mild_harm.mean("harmed"))
    says("the harm falls from # requests to #", *severe.mean("harmed"))
    assert (severe.mean("significant") == 1).all()


def edit_3():
    harm = 'fault="error_probability=0.08", looks=1'
    twice, four_times = edited(harm, "leakage=0.5, runs=[40, 80]").mine.mean("significant")
    assert twice + 0.1 < four_times and abs(four_times - edited(harm).mine.mean("significant")) < 0.05
