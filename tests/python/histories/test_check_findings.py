"""All that the checkers find in generated histories: witnesses, explanations, counts and the work done.

The tests in C compare verdicts with brute force. These digests show when anything beside a verdict changes.
"""

import itertools

import numpy as np

import distlab as dl
import transcripts

MARKS = {True: "+", False: "-", None: "?"}


def portable(details):
    """Return the details as plain data, without the sizes that depend on the platform."""
    if isinstance(details, dict):
        return {name: portable(value) for name, value in details.items() if "bytes" not in name}
    if isinstance(details, np.ndarray):
        return details.tolist()
    if isinstance(details, (list, tuple)):
        return [portable(value) for value in details]
    return details


def summary(verdicts):
    """One mark for each verdict, and a digest of their details."""
    marks = "".join(MARKS[verdict.valid] for verdict in verdicts)
    return f"{marks} {transcripts.digest(repr([portable(verdict.details) for verdict in verdicts]))}"


def histories(kind, **settings):
    shapes = itertools.product((12, 50), (1, 3), (0, 0.2), (2, 5))
    return [
        dl.generate_history(kind, ops=ops, keys=keys, crash_rate=lost, clients=clients, seed=seed, **settings)
        for seed, (ops, keys, lost, clients) in enumerate(shapes)
    ]


def orders(kind):
    for values, bug_rate in itertools.product((0, 3), (0, 0.2)):
        generated = histories(kind, values=values, bug_rate=bug_rate)
        linearizable = [history.check_linearizable(kind, states=1000) for history in generated]
        sequential = [history.check_sequential(kind, states=1000) for history in generated[:10]]
        assert bug_rate or all(verdict.valid is not False for verdict in linearizable + sequential)
        print(f"{values=} {bug_rate=}: {summary(linearizable)}; sequential: {summary(sequential)}")


def sessions(kind, version_order):
    options = {"version_order": version_order, "staleness_bound": "2ms"}
    for bug_rate, versions_bound in ((0.1, None), (0.6, 1)):
        generated = histories(kind, bug_rate=bug_rate)
        print(
            summary([dl.check_session(each, versions_bound=versions_bound, **options) for each in generated])
        )


def isolation(kind, level):
    generated = histories(kind, level=level, abort_rate=0.1)
    verdicts = [history.check_isolation("strict_serializable") for history in generated]
    assert all(verdict.levels[level] for verdict in verdicts)
    return summary(verdicts)


def planted(anomaly):
    verdict = dl.generate_history("txn_list_append", ops=6, anomalies=anomaly).check_isolation()
    return f"{list(verdict.anomalies)}, keeps {verdict.strongest} {summary([verdict])}"


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
