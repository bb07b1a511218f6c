"""The ways to name a policy and its arguments, in calls and in results."""

import distlab as dl
import transcripts


class Doorman:
    counters = ("asked",)

    def __init__(self, most=2, wait="250ms", tags=("a",), anything=None, code: str = "5s"):
        self.most = most
        self.asked = 0

    def admit(self, in_flight):
        self.asked += 1
        return in_flight < self.most


def variant(**attributes):
    """Another version of a class that is called Porter."""
    return type("Porter", (Doorman,), attributes)


def swept(shed, **settings):
    return dl.sweep("queueing.station", jobs=8, arrival_rate=300, capacity=9, reps=2, shed=shed, **settings)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
