"""The conclusions of L12.04. The tests run them with the notebook's variables."""

BALANCER = "services.load_balancer"
deep, shallow = both.sel(health_check="deep check"), both.sel(health_check="shallow check")
opened = dl.sweep(
    BALANCER, **site, health_check="deep", panic_threshold=0.5, dependency_share=0.2, reps=8, seed=3
)


def claim_deep():
    """With the deep check, # % of the requests fail.

    A deep check of a shared dependency takes out every server at once, unless the balancer fails open.
    """
    assert not deep.mean("success_ratio").any() and (deep.mean("unrouted") == 1).all()
    assert (
        abs(opened.mean("success_ratio") - 0.8) < 0.02 and abs(shallow.mean("success_ratio")[1] - 0.8) < 0.02
    )


def claim_active():
    """An active check takes a server out after several failed probes. Until then, its requests fail.

    A server that hangs is noticed later than one that crashes
    """
    for seed in range(5):
        one = dl.run(BALANCER, **small | dict(seed=seed), faults=crash, keep="events")
        requests = one.table("events")
        errors = requests["time"][requests["success"] == 0]
        assert 4 <= one.time_to_eject <= 6 and errors.size and errors.max() < 3 + one.time_to_eject
    crashes, hangs = (noticed.sel(fault=kind).mean("time_to_eject") for kind in ("crash", "pause"))
    assert abs(crashes[2] - real[0].real) < 1 and abs(hangs[2] - real[1].real) < 1
    assert (hangs > crashes + 1).all()


def claim_false_alarms():
    """Each further failure that you demand makes false alarms rarer, and leaves a dead server in for longer."""
    lossy = dict(health_check="shallow", probe_loss=0.3, offered_load=0.01, duration=200, reps=3, seed=1)
    one, two, three = dl.sweep(BALANCER, **lossy, health_failures=[1, 2, 3]).mean("false_ejections")
    assert one > two > three
    times = noticed.sel(fault="crash").mean("time_to_eject")
    assert (times[1:] > times[:-1] + 1).all()


def claim_passive():
    """A passive check finds a server that passes its probes but fails real requests.

    which is none of eight servers
    """
    for seed in range(5):
        setting = small | dict(seed=seed, faults=broken)
        assert dl.run(BALANCER, **setting).ejections == 0 < dl.run(BALANCER, **setting, **passive).ejections
    eight = dict(servers=8, failing_servers=1, offered_load=0.1, outlier_detection="both", warmup=0, reps=2)
    assert dl.sweep(BALANCER, **eight, always_eject_one_host=[False, True]).mean("ejections").tolist() == [
        0,
        1,
    ]


def claim_cascade():
    """Probes that wait behind requests can turn high load into a cascading failure.

    Failing open softens the cascade. Answering probes ahead of the queue prevents it.
    """
    long = ten | dict(probe_loss=1e-9, duration=3000, offered_load=0.9, reps=2, seed=5)
    waits, opens, skips = (dl.sweep(BALANCER, **long, **one).mean("success_ratio") for one in setups.values())
    assert waits < 0.5 and 0.7 < opens < 0.95 and skips > 0.995


def claim_onset():
    """At 80 % load, that can take more than these ten minutes."""
    waiting = ten | setups["probes wait"] | dict(duration=[600, 4000], offered_load=0.8, reps=4, seed=4)
    short, long = dl.sweep(BALANCER, **waiting).mean("success_ratio")
    assert short > 0.99 and long < 0.95


def claim_few_requests():
    """Envoy compares only servers that get 100 requests in 10 s, and the bookseller's servers get 30."""
    lost = dict(service=site["service"], offered_load=site["offered_load"], warmup=0, duration=100, reps=3)
    lost |= dict(failing_servers=1, failing_probability=0.2, outlier_detection="success_rate", seed=6)
    made = dl.sweep(BALANCER, **lost, outlier_requests=[100, 20])
    assert made.mean("ejections")[0] == 0 < made.mean("ejections")[1]
    assert abs(made.mean("goodput")[0] * 10 / 20 - 30) < 2


def check_shallow_check():
    check(
        "a shallow check keeps 80 % of the requests",
        0.8,
        shallow.sel(dependency_share=0.2),
        column="success_ratio",
    )


def check_failing_open():
    check("so does a deep check that fails open", 0.8, opened, column="success_ratio")


def numbers():
    failed = [100 * (1 - one.mean("success_ratio")[1]) for one in (deep, shallow)]
    says("With the deep check, # % of the requests fail. With the shallow one, # % do.", *failed)
    waiting = rushes.sel(setup="probes wait", offered_load=0.9)
    says("load, with probes that wait, # % of", 100 * (1 - waiting.mean("success_ratio")))


def failed_requests(*changes):
    """In per cent at each load: if the balancer never fails open, and if it does."""
    mine = edited(*changes).mine
    return (
        100 - 100 * mine.sel(panic_threshold=one).mean("success_ratio")
        for one in ("never fail open", "fail open")
    )


def edit_1():
    never, opening = failed_requests("queue=None")
    assert list(opening < never) == [False, False, True, True, True]
    says("and # % fail, against # % with", never[2], opening[2])


def edit_2():
    (_, once), (never, retried) = failed_requests(), failed_requests("max_attempts=3")
    says("fall from # % to # %", once[0], retried[0])
    assert (abs(retried - never)[-2:] < 2).all()


def edit_3():
    no_faults = 'faults=dl.faults(*(dl.fault("crash", node=n, at="1s") for n in range(12))),', ""
    probes = "probe_loss=0.3, health_failures=[1, 2, 3, 5], offered_load=0.2, panic_threshold=0"
    ejections = edited(no_faults, probes, ('y="success_ratio"', 'y="false_ejections"')).mine.mean(
        "false_ejections"
    )
    says("There are about #, #,", *ejections[:2], to=10)
    says("# and # false ejections", *ejections[2:])


def edit_latency_of_own_rule():
    """Plot `latency_mean` too."""
    yours = edited(cell="yours = dl.sweep(", then='yours.plot(y="latency_mean")').yours
    own, usual = (yours.sel(balancer=one).mean("success_ratio") for one in ("yours", "round robin"))
    assert (abs(own - usual) < 0.01).all()


def edit_sweep_an_argument():
    """An argument `x` of `__init__` can be swept"""
    own = (
        "class Mine(Balancer):\n"
        "    def __init__(self, x=1): super().__init__(); self.x = x\n"
        "    def choose(self, servers): return sorted(servers, key=self.errors.__getitem__)[: -self.x]\n"
    )
    changes = (
        ("yours = ", own + "yours = "),
        (": Balancer,", ": Mine,"),
        ("seed=1,", 'seed=1, **{"balancer.x": [1, 2]}'),
    )
    yours = edited(*changes, "failing_servers=2", cell="yours = dl.sweep(").yours
    one, two = yours.sel(balancer="yours").mean("success_ratio")
    assert two > one + 0.03
