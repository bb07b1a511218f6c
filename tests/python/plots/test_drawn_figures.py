"""What each kind of plot puts into its figure: titles, scales, ticks, lines, marks and footnotes."""

import distlab as dl
import transcripts

SHOP = "name=web, calls=db|cache, workers=8; name=db, workers=2; name=cache, optional=true"
PAUSE = "kind=pause, node=db, at=2s, lasts=2s"


def station(*axes, **changes):
    return dl.sweep("queueing.station", *axes, **{"jobs": 300, "reps": 4, "threads": 1} | changes)


def exact(**changes):
    return dl.sweep("queueing.analytic", threads=1, **changes)


def shop(**changes):
    settings = {"topology": SHOP, "arrival_rate": 25, "jobs": 200, "reps": 3, "threads": 1}
    if changes.keys() & {"faults", "error_probability", "timeout"}:
        settings |= {"timeout": "1s", "max_attempts": 3}
    return dl.sweep("services.graph", **settings | changes)


def raft(**changes):
    settings = {
        "nodes": 3,
        "duration": 2,
        "warmup": 0,
        "faults": "kind=crash, node=leader, at=1s, lasts=0.5s",
    }
    return dl.run("consensus.raft", **settings | changes)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
