"""The conclusions of L01.03. The tests run them with the notebook's variables."""

import numpy as np

DETECTOR = "links.failure_detector"
watch = dict(heartbeat_interval="1s", timeout="1.5s", delay="300ms", loss=0, pause_rate=0, warmup=0)
pause = dl.faults(dl.fault("pause", node=0, at="3.5s", lasts="4s"))
daily, noticed = 86_400 * pausing.mean("mistake_rate"), crashes.mean("detection_time_mean")


def claim_silence():
    """A pause or a cut link looks the same as a crash for as long as it lasts."""
    faults = [dl.fault(kind, node=0, at=3.5, lasts=6) for kind in ("crash", "pause", "isolate")]
    runs = [
        dl.run(DETECTOR, **watch, faults=dl.faults(one), duration=20, keep=["suspicions"]) for one in faults
    ]
    crash, *others = (one.tables["suspicions"][["start", "end"]].tolist() for one in runs)
    assert crash[0][0] < 9.5 and all(other[0] == crash[0] for other in others)


def claim_timeout():
    """A longer timeout makes false suspicions rarer, but does not end them.

    A longer timeout gives fewer false suspicions, and notices a real crash later.

    with 10 s still several a week

    What remains are the pauses.
    """
    assert (np.diff(daily) < 0).all() and (np.diff(noticed) > 0).all()
    days = pair | dict(duration="24h", reps=40, seed=2, timeout=10)
    paused, never_paused = dl.sweep(DETECTOR, **days, pause_rate=[1 / 3600, 0]).mean("mistake_rate")
    assert never_paused == 0 and 2 < 7 * 86_400 * paused < 8
    assert np.allclose(noticed, np.array(pair["timeout"]) + 0.5, atol=0.06)


def claim_opinions():
    """Monitors can disagree, and they can all be wrong together.

    A vote among monitors helps against one bad link, but not against a pause
    """
    many = watch | dict(observers=3, warmup=2, duration=60, reps=5)
    cut = dl.sweep(DETECTOR, **many, faults=dl.faults(dl.fault("partial", node=2, peer=0, at=10, lasts=10)))
    assert cut.mean("suspected_by_all") == 0 < cut.mean("disagreement")
    paused = dl.sweep(DETECTOR, **many, faults=pause)
    assert paused.mean("disagreement") == 0 < paused.mean("suspected_by_all")


def claim_gray():
    """In a gray failure, the heartbeats go on while the users get no service."""
    gray = dl.sweep(DETECTOR, **watch, client_observers=1, gray_rate=0.01, gray="60s", reps=5)
    assert gray.mean("gray_hidden") > 0.9


def check_without_pauses():
    steady = dl.sweep(DETECTOR, **pair | dict(timeout=[0.2, 0.5, 1.5]), pause_rate=0, duration="24h", reps=20)
    check("false suspicions without pauses, by formula", "theory", steady, column="mistake_rate")


def numbers():
    says("there are about # a day", daily[0], to=100)
    says("takes # s instead of # s", noticed[-1], noticed[0])


def edit_1():
    intervals = 'heartbeat_interval=["200ms", "400ms", "500ms"]'
    label = 'ylabel="Mistakes (per hour)"'
    hourly = 3600 * edited(intervals, ("logy=True", f"logy=True, {label}")).mine.mean("mistake_rate")
    assert hourly[0] < 0.1 and round(hourly[1]) == 1 and hourly[2] > 2
    pausing = edited(intervals, "pause_rate=1 / 600").mine
    says("about # false suspicions an hour", 3600 * pausing.mean("mistake_rate")[0])


def edit_2():
    agreement = "observers=[1, 3]", ('"mistake_rate"', '"suspected_by_all"')
    one, three = edited(*agreement).mine.mean("suspected_by_all").T
    assert (three < one / 50).all()
    one, three = edited(*agreement, "pause_rate=1 / 600").mine.mean("suspected_by_all").T
    assert three[0] > 0.8 * one[0]


def edit_3():
    fixed = edited().mine
    phi = edited(('timeout="1.5s"', 'detector="phi"'), then='mine.plot(y="detection_time_mean")').mine
    assert list(phi.mean("mistake_rate") < fixed.mean("mistake_rate")) == [False, False, False, True, True]
    assert (phi.mean("detection_time_mean") > fixed.mean("detection_time_mean"))[-2:].all()


def edit_own_pauses():
    """If you have a log of your garbage collector's pauses"""
    with open("gc.csv", "w") as file:
        file.write("pause\n20\n5000\n")
    pauses = 'pause=dl.empirical.from_csv("gc.csv", "pause", unit="ms")'
    assert 2 < 3600 * edited(pauses, "pause_rate=1 / 600", warns=["input"]).mine.mean("mistake_rate")[0] < 6
