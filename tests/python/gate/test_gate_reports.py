"""The lines that the gate draws up for a system, its verdicts, and how it reports them."""

from functools import partial

import distlab as dl
import transcripts

STATION = "queueing.station(jobs=300, arrival_rate=30)"
LINES = {
    "sale": {"fault": "arrival_rate*=2", "bound": "wait < 8ms", "severity": "blocker"},
    "limit": {"fault": "capacity=2", "bound": "loss < 50%", "severity": "major", "claim": "Most jobs stay"},
    "close": {"fault": "discipline=lifo", "bound": "wait <= base", "severity": "minor"},
}
gate = partial(dl.readiness_gate, reps=4, threads=1)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
