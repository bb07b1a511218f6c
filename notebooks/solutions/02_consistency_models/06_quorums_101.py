"""The conclusions of L02.06. The tests run them with the notebook's variables."""

import warnings

from distlab.lesson.graders import quorum_sizes

STORE = dl.preset("unretried_quorums")
SIZES = [(n, r, w) for n in (3, 4) for r in range(1, n + 1) for w in range(1, n + 1)]
unlike, missed = (shares for _, shares in flawed.values())
wait = [1000 * float(runs.mean("read_latency_mean")) for runs in repaired.values()]
failed, stale = 1 - split.mean("success_ratio"), split.mean("stale_fraction")


def claim_overlap():
    """no read misses a completed write"""
    assert missed[2] == missed[1] == 0 < missed[0]
    assert all((quorum_sizes.stale_percent(n, r, w) == 0) == (r + w > n) for n, r, w in SIZES if n == 3)


def claim_availability():
    """Reads survive the loss of N − R servers, and writes the loss of N − W"""
    for n, r, w in SIZES:
        for down in 1, 2:
            assert quorum_sizes.works(n, r, down, reading=True) == (down <= n - r)
            assert quorum_sizes.works(n, w, down, reading=False) == (down <= n - w)


def claim_going_back():
    """Yes, a slow message is enough.

    Overlap alone is not linearizable

    Even a write to all replicas reaches them one at a time.

    With constant, equal delays it never happens
    """
    assert unlike[1] > 50 and unlike[2] == 0
    overlapping = quorums.sel(r=2).array
    assert ((overlapping["is_linearizable"] == 0) & (overlapping["stale_fraction"] == 0)).any()
    assert mine.sel(r=2, w=3).mean("is_linearizable") < 0.5
    even = seat | dict(delay="1ms", reps=3, seed=8)
    assert dl.sweep(STORE, **even, read_repair="none").mean("is_linearizable") == 1


def claim_repair():
    """A repair must come before the reply.

    With majorities, such a repair is enough
    """
    rough = seat | dict(reps=6, seed=6, loss=0.02, replica_timeout=0.05, op_timeout=0.2)
    after, before = dl.sweep(STORE, **rough, read_repair=["async", "blocking"]).mean("is_linearizable")
    assert after < before == 1 and wait[0] < wait[2] < wait[3]


def claim_clocks():
    """can put writes in the wrong order, so that a completed write is lost"""
    off = seat | dict(reps=4, seed=7, write_back=True, skew=0.05)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.GuaranteeWarning)  # the skew voids it on purpose
        runs = dl.sweep(STORE, **off, timestamps=["clock", "quorum"])
    assert runs.array["lost"][0].min() > 0 and list(runs.mean("is_linearizable")) == [0, 1]


def claim_sloppy():
    """A sloppy quorum answers more often, but gives up the overlap

    With stand-ins none do
    """
    assert failed[0] > 0.1 and failed[1] == 0 and stale[0] == 0 < stale[1]


def claim_latency():
    """the last replica costs the most"""
    five = dict(nodes=5, n=5, w=3, coordinator="client", delay="lognormal(median=1ms, p99=20ms)", reps=4)
    runs = dl.sweep(STORE, **five, r=[1, 2, 3, 4, 5], read_from_all=True, check_history=False, seed=9)
    took = runs.mean("read_latency_mean")
    steps = took[1:] - took[:-1]
    assert steps.min() > 0 and steps[-1] > 2 * steps[:-1].max()


def check_overlap_leaves_no_stale_read():
    pairs = [mine.sel(r=r, w=w) for n, r, w in SIZES if n == 3 < r + w]
    check("stale reads if R + W > N", 0, [float(one.mean("stale_fraction")) for one in pairs], tolerance=0)


def check_write_back_is_linearizable():
    one_asked = dl.sweep(STORE, **seat, r=1, w=3, write_back=True, reps=4, seed=4)
    check("violations with write-back", 0, repaired["write-back"], one_asked, column="violations")


def check_built_by_hand():
    """The shares agree within the chance of 40 and of 200 runs."""
    ours, theirs = by_hand.mean("is_valid"), built_in.mean("is_linearizable")
    pooled = (40 * ours + 200 * theirs) / 240
    error = (pooled * (1 - pooled) * (1 / 40 + 1 / 200)) ** 0.5
    check("the reader's nodes against the built-in store", theirs, ours, se=error)
    assert ours[0] < ours[1] < ours[2] == 1


def numbers():
    shares = by_hand.sel(r=2).mean("is_valid"), built_in.sel(r=2).mean("is_linearizable")
    says("# % of your runs are linearizable, and # % of", *(100 * share for share in shares))
    says("Yet # % of these busy runs", unlike[1])
    says("the mean read goes from # ms to # ms", wait[0], wait[2])
    says("takes a second round trip, # ms in", wait[3])
    says("With a strict quorum, # % of", 100 * failed[0])
    says("none do, but # % of the reads", 100 * stale[1])


def edit_write_back():
    """Which added line in `on_read` makes"""
    reply = 'self.reply(message, "read_ok", value=value)'
    store = 'await self.gather(self.node_ids, "store", key=key, copy=[timestamp, value], need=self.params.w)'
    valid = edited((reply, f"{store}\n        {reply}"), cell="class Replica").by_hand.mean("is_valid")
    assert valid[0] < 1 and valid[1] == valid[2] == 1


def linearizable_pairs(*changes, warns=()):
    mine = edited(*changes, warns=warns).mine
    return {(r, w) for r in (1, 2, 3) for w in (1, 2, 3) if mine.sel(r=r, w=w).mean("is_linearizable") == 1}


def overlapping_pairs():
    return {(r, w) for r in (1, 2, 3) for w in (1, 2, 3) if r + w > 3}


def edit_1():
    assert linearizable_pairs('read_repair="blocking"') == overlapping_pairs() - {(1, 3)}
    assert linearizable_pairs('read_repair="blocking"', "write_back=True") == overlapping_pairs()


def edit_2():
    steady = "p99=100ms", "p99=5ms"
    assert (2, 2) in linearizable_pairs(steady)
    busy = edited(steady, "client_pace=5000", "r=[2, 3]", "w=[2, 3]").mine
    assert round(10 * busy.sel(r=2, w=2).mean("is_linearizable")) == 3


def edit_3():
    assert not linearizable_pairs('write_back=True, skew="50ms"', warns=["guarantee"])
    assert linearizable_pairs('write_back=True, timestamps="quorum"') == overlapping_pairs()


def edit_4():
    with open("delays.csv", "w") as file:
        file.write("ms\n" + "1\n" * 9 + "5\n")
    delays = 'delay=dl.empirical.from_csv("delays.csv", "ms", unit="ms")'
    plain, written_back = (
        edited(delays, *more, then='mine.plot(y="read_latency_mean")', warns=["input"])
        .mine.sel(r=2, w=2)
        .mean("read_latency_mean")
        for more in ([], ["write_back=True"])
    )
    assert 1.5 * plain < written_back < 2.1 * plain


def edit_own_store():
    """To test a real store"""
    with dl.Recorder("history.jsonl") as recorder:
        with recorder.operation(0, "write", key="seat", value="taken"):
            pass
        with recorder.operation(1, "read", key="seat") as op:
            op.ok("taken")
    assert dl.check_linearizable(dl.read_history("history.jsonl")).valid
