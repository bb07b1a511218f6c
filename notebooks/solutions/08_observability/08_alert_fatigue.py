"""The conclusions of L08.08. The tests run them with the notebook's variables."""

from pathlib import Path

import numpy as np

from distlab.lesson.graders import burn_alert

ALERTS = "observability.alert_policy"
precision, recall = 100 * waits.mean("page_precision"), 100 * waits.mean("recall")
offered = offers.sel(specificity=0.99)
outage = dict(incident, incident_severity=1, incident_duration="10min")
total = dl.sweep(ALERTS, **outage)


def claim_walk():
    """the share of its pages that are real: here one of two"""
    assert (evening.pages, evening.page_precision, evening.recall) == (2, 0.5, 1)


def claim_base_rate():
    """Without a wait, only # % of the pages are real

    99 % of those in an incident are positive, and 99 % of the others are negative

    When incidents are rare, even an accurate alert is usually wrong.
    """
    assert waits.mean("true_positive_rate")[0] > 0.99 and 0.008 < waits.mean("false_positive_rate")[0] < 0.011
    assert precision[0] < 5 and precision[2] < 35 and precision[3] > 60
    noisy = dl.sweep(ALERTS, **api | dict(signal="errors"), policy="threshold", reps=4, seed=2)
    assert noisy.mean("page_precision") < 0.05


def claim_waiting():
    """Waiting removes short blips, but it delays every page and misses short incidents.

    The wait works only because long blips are rare here; if their lengths have a heavy tail, most pages can
    stay false.

    A wait can miss an outage that comes and goes.
    """
    assert np.all(np.diff(waits.mean("false_pages_per_day")[:5]) < 0) and np.all(np.diff(recall) < 0)
    assert waiting.mean("detection_time_mean").min() > 600
    heavy = api | dict(blip_duration="lognormal(mean=2min, scv=4)", policy="threshold", for_duration="10min")
    assert dl.sweep(ALERTS, **heavy, reps=8, seed=2).mean("page_precision") < 0.45
    assert missed.pages == 0 and missed.budget_spent > 0.4


def claim_burn_rate():
    """A rule on the burn rate pages sooner when more requests fail, and its short windows clear the alert
    within half an hour of the repair.

    In that time, a total outage spends a quarter of the month's budget. The burn rate also catches the crash
    loop
    """
    assert np.all(np.diff(burning.mean("detection_time_mean")) < 0)
    assert burning.mean("detection_time_mean")[2] > waiting.mean("detection_time_mean")[2]
    assert total.mean("reset_time_mean") < 31 * 60
    assert 0.23 < waiting.mean("budget_at_page")[-1] < 0.27
    assert dl.run(ALERTS, **loop, policy="burn_rate").pages == 1


def claim_detector():
    """The more reliable the service, the more specific its alerts must be.

    A wait removes such mistakes if checks err independently.

    and then many outlast the wait

    only about one positive check in ten is right

    both give a healthy service more chances to page
    """
    assert 0.06 < offered.mean("check_precision")[1] < 0.13
    assert np.all(np.diff(offered.mean("check_precision")) > 0)
    assert offers.sel(specificity=0.9999, base_rate=0.001).mean("check_precision") > 0.85
    healthy = dict(policy="classifier", services=1, grouping=False, incident_rate=0, duration="60d")
    brief, lasting = (
        dl.sweep(ALERTS, **healthy, mistake_time=time, for_duration=[0, 300], reps=3, seed=2).mean("pages")
        for time in (0, "10min")
    )
    assert brief[1] < brief[0] / 1000 and lasting[1] > lasting[0] / 2
    often, rarely = dl.sweep(ALERTS, **healthy, interval=[30, 60], reps=1).mean("pages")
    noisy = healthy | dict(policy="threshold", traffic=1, error_ratio=0.002)
    low, high = dl.sweep(ALERTS, **noisy, threshold=[0.01, 0.03], reps=1).mean("pages")
    assert often > 1.5 * rarely and low > 1.5 * high


def claim_replay():
    """The rule with a wait still pages for the longer blip, and reports the outage late."""
    _, waited, burnt = (
        dl.run(ALERTS, stream=history, **rule, keep="page_log").table("page_log")["time"]
        for rule in rules.values()
    )
    assert len(waited) == 2 and len(burnt) == 1 and waited[1] > burnt[0] + 300


def claim_grouping():
    """grouping turns 50 pages into 1"""
    storm = dl.sweep(ALERTS, **outage | dict(services=50), dependents=49, grouping=[False, True])
    assert list(storm.mean("pages")) == [50, 1]


def check_precision_by_bayes_rule():
    check("precision of a check", "theory", offered.sel(base_rate=0.001), column="check_precision")


def check_the_alert_clears_with_its_short_window():
    check("time until the alert clears after a total outage", "theory", total, column="reset_time_mean")


def numbers():
    says("Without a wait, only # % of", precision[0])
    says("and you get # false ones", waits.mean("false_pages_per_day")[0])
    says("five minutes, # % are real, and with ten minutes, # %", *precision[2:4])
    says("At ten minutes, # % of the incidents", 100 - recall[3])
    says("Nobody was paged, although # % of", 100 * missed.budget_spent)
    says("reports a total outage after # minute, plus", burning.mean("detection_time_mean")[-1] / 60)
    says("The threshold needs # minutes", waiting.mean("detection_time_mean")[-1] / 60)
    good_times = burn_alert.ratios_of(burn_alert.CASES["All fail for 20 minutes"])[: burn_alert.START]
    says("about # % of the requests fail even in good times", 100 * sum(good_times) / len(good_times))


def edit_own_data():
    """Replace `history` by"""
    rows = (f"{60 * minute},{0.5 * (400 <= minute < 405)}\n" for minute in range(800))
    Path("errors.csv").write_text("time,value\n" + "".join(rows))
    printed = edited('history=dl.table("errors.csv")', cell="history = ").output
    assert printed.count("pages at minutes [40") == 2 and "wait: pages at minutes []" in printed


def edit_1():
    def reported(*changes):
        return edited("incident_severity=1", *changes).mine.mean("recall")

    waiting = 'policy="threshold", threshold=0.01, for_duration="10min"'
    assert reported(waiting).max() < 0.9 and reported().min() == 1
    assert reported(waiting, 'incident_duration="8min"').max() < 0.1
    assert reported(waiting, 'incident_duration="11min"').min() == 1


def edit_2():
    incidents = 'incident_rate=1 / (7 * 86400), incident_duration="exponential(20min)", incident_severity=0.1'
    spent = edited((incidents, "incident_rate=0"), ("[1, 2, 4]", "[4, 5, 6, 7]")).mine.mean("budget_spent")
    assert spent[0] < 1 < spent[2]


def edit_3():
    real = edited('blip_duration="exponential(2min)"', "traffic=[0.01, 0.1, 1, 100]").mine.mean(
        "page_precision"
    )
    assert 0.28 < real[0] < 0.38 and real[1] > 0.85 * real[3]


def edit_4():
    usual, longer = (
        edited("incident_severity=1", *more).mine.mean("reset_time_mean") / 3600
        for more in ([], ["short_share=1"])
    )
    assert np.allclose(usual, 0.5, atol=0.1) and (longer > 5).all() and (longer < 6).all()
