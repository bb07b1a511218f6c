"""The conclusions of L08.05. The tests run them with the notebook's variables."""

from distlab.lesson.graders import label_budget

STORE = "observability.metric_store"
usual, busier = (
    explosion.sel(arrival_rate=name).mean("time_to_full") for name in ("today's traffic", "busier")
)


def claim_traffic():
    """The store is full after # minutes, with ten thousand users or a million. Twice the traffic halves the
    time. A test of ten minutes passes either way.

    With an id as a label, nearly every request can add a series, and the traffic sets the time until the
    memory is full.
    """
    assert abs(usual[-2] / usual[-1] - 1) < 0.01 and abs(usual[-1] / (2**34 / 4096 / 1000) - 1) < 0.01
    assert abs(busier / usual - 0.5).max() < 0.01 and busier.min() > 600
    assert dl.run(STORE, users=1_000_000, jobs=50_000, seed=3).seen_label_sets > 49_900


def claim_few_users():
    """Only with fewer than 70 users would all combinations fit."""
    few = dl.sweep(STORE, users=[69, 70], memory_limit="16GiB", rollout_rate=0, reps=1)
    fits, too_many = 4096 * few.mean("series_bound")
    assert fits < 2**34 < too_many


def claim_product():
    """Each combination of label values that has occurred is a series, so a new label multiplies the possible
    series.

    fewer than half of the combinations have occurred
    """
    for count in (2, 30):
        assert dl.run(STORE, **counter | dict(jobs=10_000), users=count, seed=2).seen_label_sets == 6 * count
    assert small.seen_label_sets == 6 and broken.seen_label_sets < 90


def claim_census():
    """To find the label that is responsible, count the series that would remain without each one."""
    for seed in range(5):
        labels = label_budget.census(counter | dict(users=30), seed)
        assert labels["user"].without == 6 and min(labels["route"].without, labels["status"].without) > 30


def claim_costs():
    """Size the store for the series of the last three hours, not for the active ones.

    a label with 50 values takes almost 50 times the disk space
    """
    assert churn.mean("active_series").max() <= 60_000 < churn.mean("head_series")[4] / 3
    plain, labelled = dl.sweep(STORE, rollout_rate=0, users=[1, 50], reps=1).mean("disk_bytes")
    assert 45 < labelled / plain < 50


def check_series_among_a_million_combinations():
    drawn = dl.sweep(STORE, labels="name=route, values=1000", users=1000, jobs=50_000, reps=6, seed=2)
    check("series that 50,000 requests make", "theory", drawn, column="seen_label_sets")


def numbers():
    says("The store is full after # minutes, with", usual[-1] / 60)
    says("series take # MB", churn.mean("memory")[0] / 1e6)
    says("the counter needs # MB instead of # MB", *churn.mean("memory")[[4, 0]] / 1e6)
    says("two counts, for the # series at the end", broken.seen_label_sets)
    for name, label in label_budget.census(counter | dict(users=30), seed=1).items():
        says(f"| {name} | # | # |", label.values, label.without)
    says("needs # series for each", label_budget.width())
    says("route: 50 × 20 × # series. After", label_budget.width())


def fits(*changes):
    return list(edited(*changes).mine.mean("memory") < 16 * 2**30)


def edit_1():
    assert fits("users=[33, 37]") == [True, False]
    assert fits('metric_type="classic"', "users=[2, 3]") == [True, False]
    assert fits('metric_type="native"', "users=[26, 30]") == [True, False]


def edit_2():
    seconds = edited("users=1_000_000, zipf=[0, 0.8, 1.2, 1.5]").mine.mean("time_to_full")
    says("full after #, #, # and # minutes", *seconds / 60)


def edit_3():
    mine = edited("users=1_000_000, zipf=1.2, top_k=[10, 30, 100]").mine
    assert list(mine.mean("memory") < 16 * 2**30) == [True, True, False]
    says("and make # % of the requests", 100 * mine.mean("top_k_share")[1])
