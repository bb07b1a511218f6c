"""The exact course of small searches: the states and schedules that each strategy tries, and what it finds.

A search that skips or repeats work mostly keeps its verdict, so only these counts show such a change.
"""

import warnings

import distlab as dl
import transcripts
from distlab import exercises


def search_quietly(target, **settings):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)
        return dl.search_schedules(target, threads=1, memory="64MB", **settings)


def counts(found):
    text = f"{found.strategy}: {found.states} states of {found.generated}, depth {found.longest}"
    if found.runs:
        text += f", {found.failures} of {found.runs} runs fail"
    if found.holds is not False:
        return f"{text}; {'holds' if found.holds else found.limit}"
    steps = f"{len(found.steps)} of {found.found_length} steps"
    return f"{text}; breaks {found.broken!r} in {steps} ({transcripts.digest(found.script)})"


def search(target, **settings):
    return counts(search_quietly(target, **settings))


def each_strategy(target, **settings):
    for strategy in ("breadth_first", "depth_first"):
        print(search(target, strategy=strategy, states_max=300, **settings))
    for strategy in ("random", "pct", "delay_bounded", "causal", "guided", "lineage"):
        print(search(target, strategy=strategy, runs_max=25, steps_max=40, **settings))


def search_nodes(exercise, index, **scope):
    cluster = exercises.cluster(getattr(exercises, exercise).CASES[index])
    print(search(cluster, states_max=60, **scope))
    found = search_quietly(cluster, strategy="causal", runs_max=4, shrink=False, **scope)
    print(counts(found), found.tried, found.requests, sep="\n")


def offered_transactions(**options):
    cluster = exercises.cluster(exercises.transactions.CASES[0], **options)
    found = search_quietly(cluster, steps_max=2, operations=1)
    print(counts(found), found.requests, sep="\n")


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
