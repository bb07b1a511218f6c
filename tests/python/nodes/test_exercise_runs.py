"""Short runs and searches of the exercises' nodes, and what is reported about them."""

import transcripts
from distlab import exercises


def cluster(exercise, index, **changes):
    return exercises.cluster(getattr(exercises, exercise).CASES[index], **changes)


def verdict(exercise, name, duration=1.5, **changes):
    """The verdict on a run of a class, and a digest of its results. A short run can miss a mistake."""
    cases = {case[0].__name__: case for case in getattr(exercises, exercise).CASES}
    run = exercises.cluster(cases[name], duration=duration, **changes).run(seed=1)
    return f"{run.verdict} ({transcripts.digest(run.summary())})"


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
