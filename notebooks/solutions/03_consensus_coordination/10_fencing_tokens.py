"""The conclusions of L03.10. The tests run them with the notebook's variables."""

from distlab.lesson.graders import fenced_storage

asking, plain, fencing = (checks.sel(fencing=name) for name in designs)


def claim_asking():
    """loses about as many updates as not asking

    A check by the client cannot prevent lost updates
    """
    off, client = plain.mean("corrupted"), asking.mean("corrupted")
    assert (client > 0).all() and abs(client - off).max() < 0.04
    assert asked.broken == "no_lost_update"


def claim_fencing():
    """no update is lost, whatever the lease

    A resource that checks tokens on reads and writes loses no update

    it finds none in all # states
    """
    assert fenced.holds and not fencing.mean("corrupted").any()
    rough = dict(pause="exponential(5s)", resource_delay="lognormal(median=50ms, sigma=2)", loss=0.05)
    runs = dl.sweep(LOCK, **pair | rough, duration=5000, reps=20, seed=2)
    assert runs.mean("corrupted") == 0 < runs.mean("rejected")


def claim_real_server():
    """With tokens, the real clients lost no update."""
    assert dl.measurements("redis", "lock", "corrupted", px=400, fencing=True)[0].real == 0


def claim_deposed():
    """Two leaders can still exist at once, but the old one is rejected"""
    deposed = dl.run(LOCK, **leaders, faults=dl.faults(cut))
    assert deposed.overlaps == 1 and deposed.corrupted == 0 < deposed.rejected
    cuts = dl.faults(dl.fault("partial", node="leader", peer=0, every=10, lasts=8))
    many = leaders | dict(faults=cuts, duration=500, reps=20, fencing=["off", "resource"])
    without, with_tokens = dl.sweep(LOCK, **many).mean("corrupted")
    assert with_tokens == 0 < without


def claim_counter():
    """If a token is given out twice, updates can be lost again."""
    restart = dl.faults(cut, dl.fault("crash", node=0, at=1.6, lasts=0.3))
    assert dl.run(LOCK, **leaders, faults=restart, recovery="delayed").corrupted > 0
    assert dl.search_schedules(LOCK, **small, crashes=1, fencing="resource", recovery="durable").holds


def claim_retry():
    """the delayed first copy can erase a later write with the same"""

    class Fenced(dl.Node):
        def on_start(self):
            self.lines, self.highest = [], 0

        def on_message(self, message):
            if message["token"] >= self.highest:
                self.highest = message["token"]
                if message.type == "write":
                    self.lines = message["lines"]
                self.reply(message, message.type + "_ok", lines=self.lines)

    class Retrying(fenced_storage.Worker):
        def on_read_ok(self, message):
            fenced_storage.Worker.on_read_ok(self, message)
            if self.updates == 0:
                self.send("n0", "write", file=self.file, token=self.token, lines=self.sent)

        def on_write_ok(self, message):
            if message["lines"] == self.sent:  # not the reply to an earlier copy
                fenced_storage.Worker.on_write_ok(self, message)

    for first, broken in (fenced_storage.Worker, False), (Retrying, True):
        cluster = dl.Cluster(
            nodes=[Fenced, first, fenced_storage.Worker],
            invariants=[fenced_storage.no_lost_update],
            grants={"n1": ("a", 1), "n2": ("a", 2)},
        )
        found = dl.search_schedules(cluster, strategy="breadth_first")
        assert found.broken == "no_lost_update" if broken else found.holds


def check_the_file_loses_nothing():
    check("lost updates if the file checks", 0, fencing, column="violations")


def numbers():
    says("Without tokens, # % of the real", 100 * redis[0].real)
    says("finds a lost update in # steps.", len(asked.schedule))
    says("it finds none in all # states.", fenced.states)


def edit_1():
    often, rarely = edited(then='mine.plot(y="rejected")').mine, edited(('"5s"', '"50s"')).mine
    assert often.mean("rejected")[0] > 10 * often.mean("rejected")[-2]
    for mine, best in (often, {0.4, 0.8}), (rarely, {0.8, 1.6}):
        assert set(mine.coords["lease"][mine.mean("throughput").argsort()[-2:]]) == best


def edit_2():
    redlock, plot = 'faults=None, algorithm="redlock"', 'mine.plot(y="corrupted")'
    assert not edited(redlock, then=plot, warns=["setting"]).mine.mean("corrupted").any()
    erased = edited(redlock, "loss=0.05", then=plot, warns=["setting"]).mine.mean("corrupted")
    says("up to # % of the writes erase", 100 * erased.max())


def edit_3():
    crash = 'faults=dl.faults(dl.fault("crash", node=0, at="100s", lasts="1s"))'
    over_time = "lease=0.8", ("plot(", 'plot(x="time", ')
    broken = edited(crash, 'recovery="empty"', *over_time, warns=["setting"]).mine.mean("throughput")
    healthy = edited("faults=None", "lease=0.8").mine.mean("throughput")
    says("About # s, although", 200 * (1 - broken / healthy), to=5)


def edit_4():
    with open("gc.csv", "w") as file:
        file.write("pause_ms\n" + "20\n" * 90 + "600\n" * 10)
    pauses = 'pause=dl.empirical.from_csv("gc.csv", "pause_ms", unit="ms")'
    rejected = edited(pauses, then='mine.plot(y="rejected")', warns=["input"]).mine.mean("rejected")
    assert list(rejected < 0.01) == [False, False, False, True, True, True]
