"""The conclusions of L07.06. The tests run them with the notebook's variables."""

from distlab.lesson import walk

SAGA = "transactions.saga"
FAILING = dl.preset("failing_sagas")
errors, subtracted = undo.mean("imbalance").T
rarely, often = (per_million for _, per_million in parked.values())


def claim_restoring():
    """Restoring erases the reservations of other orders.

    Restoring an old value erases what others wrote in between.
    """
    assert library.imbalance == 1 and (errors[1:] > errors[:-1]).all()
    plan = "step_time=50ms, step_failure=0; step_time=exponential(2s), step_failure=0.05"
    long = dict(plan=plan, keys=1, compensation_failure=0, sagas=10_000, reps=5, seed=2)
    error = dl.sweep(FAILING, **long, update="restore", arrival_rate=0.5).mean("imbalance")
    assert 0.75 < error / (500 * 0.5 * 2.05) < 1


def claim_estimate():
    """It is already too high at two orders a second"""
    assert errors[-1] < 0.9 * 50 * 2 * 2.05


def claim_subtracting():
    """Subtracting leaves it right at any load.

    Subtraction does not depend on other sagas or on the sequence, but it is not idempotent.
    """
    rough = dict(keys=1, step_failure=0.1, delay="exponential(1s)", duplicate=0.1)
    for rate in 1, 1000:
        assert not any(dl.run(FAILING, **rough, arrival_rate=rate, seed=seed).imbalance for seed in range(5))
    assert [row["subtract"] == ["holds"] for row in verdicts.values()] == [True] * 3 + [False] * 2


def claim_restoring_alone():
    """Restoring is safe only in the table's first row."""
    assert [row["restore"] == ["holds"] for row in verdicts.values()] == [True] + [False] * 4


def claim_memory():
    """a compensation can arrive twice, without its step, or before it"""
    hasty = dict(timeout=1, retries=0, loss=0.02, delay="exponential(400ms)", compensation_failure=0)
    forgetful, careful = dl.sweep(FAILING, **hasty, idempotent=[False, True], reps=5, seed=2).mean("torn")
    assert careful == 0 < forgetful
    arrivals = {}
    shown = dl.run(FAILING, **hasty | dict(loss=0.1), sagas=150, seed=2).show(window=(0, 100))
    for event in walk(shown).events:
        if event.text.split()[1:3] in (["receives", "do"], ["receives", "undo"]):
            arrivals.setdefault((event.fields["saga"], event.fields["step"]), []).append(
                event.text.split()[2]
            )
    assert all(case in arrivals.values() for case in (["do", "undo", "undo"], ["undo"], ["undo", "do"]))


def claim_pivot():
    """After the pivot, steps are repeated instead of compensated."""
    late = dl.sweep(FAILING, plan="step_failure=0; step_failure=0; step_failure=0.5", pivot=2, reps=5, seed=2)
    assert late.mean("success_ratio") == 1


def claim_parked():
    """Retries make parked sagas rare, but any limit on retries leaves some.

    each retry divides the parked sagas by about 20
    """
    assert rarely[-1] > 0 and all(18 < rarely[n] / rarely[n + 1] < 21 for n in range(4))
    simulated = dl.sweep(
        FAILING, compensation_failure=0.5, compensation_retries=3, sagas=10_000, reps=10, seed=2
    )
    assert abs(simulated.mean("stuck_fraction") * 1e6 / often[3] - 1) < 0.1


def check_subtraction_is_exact():
    assert not subtracted.any()


def check_repeated_messages():
    copies = dl.sweep(FAILING, duplicate=0.2, step_failure=0.1, sagas=300, reps=5, seed=1)
    check("sagas with wrong effects when messages arrive twice", 0, copies, column="torn")


def numbers():
    says("the count ends # items off", errors[-1])
    says("With three retries, # sagas a day", rarely[3])
    says("half of the attempts fail, # do", often[3], to=100)


def edit_1():
    mine = edited('isolation="semantic_lock"', "retries=3").mine
    assert not mine.mean("imbalance").any()
    says(
        "only # % of the orders succeed. Ten products give # %, and thirty give # %",
        *100 * mine.mean("success_ratio")[[0, 2, 3]],
    )


def edit_2():
    swap = ("    ]),", "    ][::-1]),")
    assert not edited(swap).mine.mean("imbalance").any()
    errors = edited(swap, ("step_failure=0)", "step_failure=0.05)")).mine.mean("imbalance")
    says("the error is back, at about #", errors[0], to=10)


def edit_3():
    five = 'plan=dl.table(5 * [dict(step_time="50ms", step_failure=0.1)])'
    pivots = ('keys=[1, 3, 10, 30, 100],  # products\n    update="restore",', "pivot=[1, 2, 3, 4, 5],")
    plot = (
        'x="keys", y="imbalance", xlabel="Products", ylabel="Error of all counts (items)"',
        'y="stuck_fraction"',
    )
    stuck = edited(pivots, plot, five, "compensation_failure=0.5, compensation_retries=3").mine.mean(
        "stuck_fraction"
    )
    says("against # % with the last", 100 * stuck[-1])
    assert stuck[0] == 0
