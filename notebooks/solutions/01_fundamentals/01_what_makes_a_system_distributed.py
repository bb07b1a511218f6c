"""The conclusions of L01.01. The tests run them with the notebook's variables."""

RPC, CHARGED = "links.rpc_ambiguity", "executed_given_timeout"
charged = 100 * waits.mean(CHARGED)
STEADY = dict(service="exponential(20ms)", crash_before=0, crash_after=0, calls=10_000, reps=5, seed=2)


def claim_three_timeouts():
    """A lost request, a lost reply and a late reply all look the same to the caller."""
    scene = lesson.walks[0]
    assert all(scene.find(f"outcome=timeout * key={order}") for order in (1, 2, 3))
    executed = [any(f"executes call={order}" in event.text for event in scene.events) for order in (1, 2, 3)]
    assert executed == [False, True, True]


def claim_unknown():
    """Waiting longer does not tell you what happened.

    A timeout is an unknown outcome, however long you wait.

    A better network has fewer timeouts, but each of them is just as uncertain.
    """
    assert charged[0] > 90 and (charged > 40).all()
    usual = dl.sweep(RPC, **STEADY, timeout=[1, 1000], request_loss=0.01, reply_loss=0.01)
    assert (abs(usual.mean(CHARGED) - 99 / 199) < 0.05).all()
    better = dl.sweep(RPC, **STEADY | dict(reps=20), timeout=1, request_loss=0.002, reply_loss=0.002)
    assert abs(better.mean(CHARGED) - 0.5) < 0.06 and better.mean("timeout_ratio") < 0.005


def claim_directions():
    """It is one half only because both directions lose equally many messages."""
    uneven = dl.sweep(RPC, **STEADY, timeout=1, request_loss=0.01, reply_loss=0.1)
    assert abs(uneven.mean(CHARGED) - 0.099 / 0.109) < 0.02


def claim_keys():
    """A retry can do the work twice. With an idempotency key, the work is done at most once."""
    assert twice.executions_max == 2 and once.executions_max == 1
    rough = dict(request_loss=0.2, reply_loss=0.2, delay="lognormal(median=50ms, sigma=2)", crash_after=0.05)
    runs = dl.sweep(RPC, **rough, crash_before=0.001, timeout=2, retries=5, dedup=["none", "key"], reps=10, seed=2)
    without, with_keys = runs.mean("duplicated")
    assert with_keys == 0 < without


def claim_brokers():
    """A queue or a log bridges an outage of the receiver, but needs keys just as a call does."""
    never, doubled = (10_000 * media.sel(dedup="without keys").mean(name) for name in ("lost", "duplicated"))
    keyed = media.sel(dedup="with keys").mean("duplicated")
    assert never[0] > 50 and (never[1:] < 1).all()
    assert (doubled > 50).all() and not keyed.any()


def check_share():
    check("the share of charged cards, by formula", "theory", waits, column=CHARGED)


def check_keys():
    check("orders charged twice with a key", 0, media.sel(dedup="with keys"), column="duplicated")


def numbers():
    says("With a timeout of 30 ms, # % of", charged[0])
    says("With a whole second, # % still do", charged[-1])


def edit_1():
    assert list(edited().mine.mean("duplicated") == 0) == [False, False, False, True, True]
    assert edited("max_attempts=9").mine.mean("duplicated").all()


def edit_2():
    for share in edited("dedup_durable=False").mine.mean("duplicated")[-2:]:
        says("about # % pay twice", 100 * share)


def edit_3():
    plot = '"duplicated"', '"timeout_ratio"'
    mine = edited(plot, 'dedup_ttl="16s"', "max_attempts=[4, 7, 8]", then='mine.plot(y="latency_p99")').mine
    assert list(mine.mean("timeout_ratio") < 0.001) == [False, False, True]
    says("the p99 from # to # s", *mine.mean("latency_p99")[[0, -1]])
