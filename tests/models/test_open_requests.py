"""A run says when its success_ratio depends on requests that were still open at its end."""

import re

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("event: still open when a run ended")
LOG = "messaging.partitioned_log"
SAGA, COMMIT = "transactions.saga", "transactions.atomic_commit"


def find_sentences(result):
    return [notice.sentence for notice in result.warnings if notice.subject == "success_ratio"]


def read_counts(result, treatment):
    """Return the numbers of open requests and of all requests that the warning gives."""
    (sentence,) = find_sentences(result)
    assert f"success_ratio {treatment}" in sentence
    return tuple(map(int, re.search(r"(\d+) of (\d+) \w+ were still open", sentence).groups()))


def test_the_log_names_its_pending_records():
    run = dl.run(LOG, faults="kind=crash, node=each, at=1", duration=2, heal_time=0)
    assert read_counts(run, "counts them as failures") == (run.records_pending, run.records_sent)


def test_sagas_that_are_under_way_are_named():
    run = dl.run(SAGA, faults="kind=pause, node=0, at=2")
    assert read_counts(run, "counts them as failures")[0] == run.unfinished


def test_undecided_transactions_are_named():
    run = dl.run(COMMIT, delay=1, timeout=100, drain_limit=0.001)
    still_open, transactions = read_counts(run, "counts them as failures")
    assert run.success_ratio == run.committed / transactions
    assert still_open == transactions - run.committed - run.aborts


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (LOG, {}),
        (SAGA, {}),
        (COMMIT, {}),
    ],
)
def test_requests_that_are_normally_in_flight_give_no_warning(model, settings):
    assert not find_sentences(dl.run(model, **settings))
