"""The conclusions of L03.01. The tests run them with the notebook's variables."""

everything = dl.sweep("consensus.binary", method="exact", reps=1)
sabotaged, by_chance = (votes.sel(adversary=name) for name in ("saboteur", "random order"))


def many(reps=20, **settings):
    return dl.sweep("consensus.binary", **settings, reps=reps, seed=2, progress=False)


def claim_the_saboteur_wins():
    """The saboteur keeps every run undecided, without a crash or a lost message.

    Late messages alone can keep a deterministic protocol from ever deciding
    """
    assert sabotaged.mean("decided").max() == 0 and by_chance.mean("decided")[3] > 0.97
    assert many(5, processes=3, ones=2, adversary="bivalent", rounds_max=2000).mean("decided") == 0
    assert everything.mean("endless") == 1


def claim_order_matters():
    """cannot wait for every message, so the order of arrival can change the outcome"""
    assert 0 < by_chance.mean("decided_1")[-1] < 1
    assert many(1, method="exact", crashes_tolerated=0).mean("bivalent_inputs") == 0
    assert many(crashes_tolerated=0, crashed=1).mean("decided") == 0


def claim_safety():
    """no order of messages makes our processes decide differently"""
    assert everything.mean("violations") == 0


def claim_remedies():
    """Coins restore progress, and so do growing timeouts once the network is stable.

    With a fixed timeout below the limit, they still never decide.

    when a process really has crashed, the others wait for it in every phase
    """
    assert coins.mean("decided").min() == 1
    assert list(patient.sel(timeout_growth="fixed").mean("decided")) == [0, 0, 0, 0, 1, 1]
    late = dict(adversary="bivalent", gst=1, delay_max="10ms")
    assert list(many(5, **late, timeout=["9ms", "11ms"]).mean("decided")) == [0, 1]
    assert many(**late, timeout=["0.1ms", "2ms"], timeout_growth="doubling").mean("decided").min() == 1
    assert many(crashed=1, timeout="1s", gst=0).mean("latency_mean") >= 2


def claim_common_coin():
    """A common coin takes about two, whatever the size."""
    assert abs(coins.sel(protocol="a common coin").mean("coin_rounds") - 2).max() < 0.3


def claim_majority():
    """without a majority nothing is decided"""
    assert list(many(crashed=[1, 2]).mean("decided")) == [1, 0]


def claim_the_game_can_be_won():
    """Can you get back to 0 1 1 in six moves?"""
    game.restart()
    for move in game.winning():
        game.go(move)
    assert len(game.path) == 7 and game.says[game.here] == "0 1 1"


def check_no_dead_end():
    check("bivalent states in which every next message settles it", 0, everything, column="dead_ends")


def check_agreement():
    check("runs in which two processes decided differently", 0, votes, coins, column="violations")


def check_rounds_of_coins():
    separate = coins.sel(protocol="a coin for each process")
    check("rounds until n coins are all equal", [4, 8, 16, 32, 64], separate, column="coin_rounds")


def numbers():
    says("In random order, only # % are", 100 * (1 - by_chance.mean("decided")[3]))


def claim_start():
    """This needs a start with both values, and with 1 in the majority."""
    starts = dl.sweep(
        "consensus.binary", processes=5, ones=range(6), adversary="bivalent", rounds_max=20, reps=20, seed=1
    )
    assert list(starts.mean("decided")) == [1, 1, 1, 0, 0, 1]


def edit_1():
    rounds = edited("ones=None", "crashed=[0, 1, 2]").mine.sel(adversary="saboteur").mean("rounds_mean")
    says("the saboteur: #, # and # rounds", *rounds)


def edit_2():
    nine = edited("ones=None", "nodes=[3, 5, 7, 9]").mine.sel(nodes=9)
    says("take # rounds in random order", nine.sel(adversary="random order").mean("rounds_mean"))
    says("about # against the saboteur", nine.sel(adversary="saboteur").mean("rounds_mean"), to=10)


def edit_3():
    mine = edited('bug="decides_on_minority"', then='mine.plot(y="violations")').mine
    broken = 100 * mine.sel(adversary="random order").mean("violations")[1:-1]
    says("agreement in # to # % of the runs", broken.min(), broken.max())
    assert not mine.sel(adversary="saboteur").mean("violations").any()
