"""The conclusions of L02.10. The tests run them with the notebook's variables."""

measured = dl.measurements("prometheus", "burn_rate", "fires")
real = [row for row in measured if set(row.setting) == {"severity", "minutes"}]
tenth = alerts.sel(incident_severity=0.1).mean("detection_time_mean")


def claim_cost():
    """One stall of ten minutes spends # % of the budget. The fifth night breaks the objective

    ten minutes in which all answers are old cost almost a quarter of a month's budget

    Even a bound of five minutes forgives only the start of each stall.

    the cost grows in proportion to the length of the stall
    """
    assert 4 * guess.measured < 100 < 5 * guess.measured and stalls.mean("success_ratio").min() == 1
    for length, tight, loose in zip(minutes, spent(0.5), spent(300), strict=True):
        assert abs(tight - 100 * length / 43.2) < 1.5 and abs(loose - 100 * max(0, length - 5) / 43.2) < 1.5


def claim_alert():
    """An alert on the burn rate comes sooner when more reads are bad.

    would wake somebody every night

    the report is over before the alert fires
    """
    times = alerts.mean("detection_time_mean")
    assert (times[:-1] > times[1:]).all()
    report = prometheus | dict(incident_duration="10min")
    quiet, loud = (dl.run(report, incident_severity=share).detection_time_mean for share in (0.05, 0.1))
    assert loud == tenth < 600 and not quiet > 0


def claim_weights():
    """Sending fewer reads to a stalled follower saves the budget in proportion."""
    assert abs(10 * moved.budget_spent - 10 / 43.2) < 1e-6 and 30 * moved.budget_spent < 1


def claim_blind_spots():
    """The objective for age sees the stalled followers, but neither the quick reloads nor the leader

    Every user has seen their old page, and the budget is untouched.
    """
    old, own, lost = zip(*seen.values(), strict=True)
    assert old[0] > 0.3 and old[1] == old[2] == 0
    assert own[1] > 0.9 and lost[2] > 0.1 and lost[0] == lost[1] == 0
    assert reloads.read_your_writes == 1 and reloads.staleness_max < 0.1


def claim_small_budget():
    """It has room for two more bad reads"""
    old = [event for event in lesson.walks[0].events if "has old_answers" in event.text]
    assert old[-1].text.endswith("=6")


def check_cost_of_ten_minutes():
    noise = 100 * (read_rate * 600 / stalls.reps) ** 0.5 / budget
    check("cost of ten minutes", 100 * 10 / 43.2, guess.measured, se=noise, unit="%")


def check_followers_are_weighted_by_their_reads():
    check("cost of a night with one stalled follower", 0.1 * 10 / 43.2, moved.budget_spent, tolerance=1e-9)


def check_against_prometheus():
    assert len(real) == 4
    for one in real:
        simulated = alerts.sel(incident_severity=one.setting["severity"]).mean("detection_time_mean")
        assert abs(simulated - one.real) < 1e-9


def numbers():
    says("stall of ten minutes spends # % of", guess.measured)
    says("A night now costs # %, so", 100 * moved.budget_spent)
    says("so thirty nights fit, with # % left", 100 - 3000 * moved.budget_spent)
    says("it fires after # minutes", tenth / 60)


def total_stall(*changes):
    """The percentage of the budget that is gone when the alert reports that all reads are bad."""
    return 100 * edited(*changes).mine.mean("budget_at_page")[-1]


def edit_1():
    says(
        "spends # % of the budget before the alert, instead of # %",
        total_stall('for_duration="10min"'),
        total_stall(),
    )


def edit_2():
    says("the first minute costs # %", total_stall("slo=0.9999"))
    assert total_stall("slo=0.99999") > 200


def edit_3():
    smaller = ("[0.01,", "[0.003, 0.007, 0.008, 0.01,"), ('"budget_at_page"', '"alerted"')
    assert list(edited(*smaller).mine.mean("alerted")[:4]) == [0, 0, 1, 1]
