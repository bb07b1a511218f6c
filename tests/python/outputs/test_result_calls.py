"""Growing, joining, comparing and exporting small results, and what these calls refuse."""

import pickle

import distlab as dl
import transcripts


def swept(*axes, **settings):
    """Jobs that arrive every second and take a quarter of a second, unless the settings differ."""
    regular = {"jobs": 4, "arrival_rate": 1, "interarrival": "constant(1s)", "service": "constant(250ms)"}
    return dl.sweep("queueing.station", *axes, **regular | {"reps": 2} | settings)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals() | {"pickle": pickle})
