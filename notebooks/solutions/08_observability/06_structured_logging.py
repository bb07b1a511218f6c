"""The conclusions of L08.06. The tests run them with the notebook's variables."""

import json

from distlab.lesson.graders import recorded

LOGS = "observability.log_pipeline"
usual = bursts.sel(agent_buffer="usual buffer")
by_line, by_request, all_failures = (
    samplers.sel(sample_by=name) for name in ("by line", "by request", "by request, all failures")
)


def claim_dashboard():
    """The worse it gets, the better the dashboard looks. At the end, five times as many requests fail, and it
    shows # %.

    A query misses every line whose field was renamed, so a bad release can look like an improvement.

    No line is lost, and nothing reports an error.

    The dashboard then falls just the same
    """
    for enforced in (False, True):
        longer = release | dict(schema_enforced=enforced, duration=900)
        runs = dl.sweep(LOGS, schema_drift=shares, **longer, reps=2, seed=5)
        found, failed = runs.mean("found_failed_share"), runs.mean("failed_share")
        assert (found[1:] < found[:-1]).all() and found[-1] == 0 and (failed[1:] > failed[:-1]).all()
        assert 4.5 < failed[-1] / failed[0] < 5.5
        assert runs.mean("lost_line_share").max() == 0
        assert runs.mean("parse_failures")[-1] == enforced


def claim_fields():
    """A structured line has named fields, and its request id connects it with the other lines of its
    request.
    """
    params = checkout | dict(incident_start="none")
    seed = params.pop("seed")
    lines = [json.loads(text) for text in recorded.names(LOGS, params, seed, "line")]
    assert dict(time=5.46, level="ERROR", request_id="1dc848", msg="payment failed") in lines
    ids = [line["request_id"] for line in lines]
    requests = dl.run(LOGS, **checkout, keep="request_log").table("request_log")
    assert [ids.count(one) for one in dict.fromkeys(ids)] == list(requests["delivered"])


def claim_overflow():
    """Failures that write more than the agent can send fill its buffer, and a long incident then loses the
    excess.

    Four times the buffer delays the loss by less than a minute.

    It loses none if the agent can send the burst, or a buffer on disk holds it.
    """
    assert usual.mean("incident_loss")[0] == 0 and usual.mean("incident_loss")[3:].min() > 0.5
    long = dl.run(LOGS, incident_start=10, incident_length=800, duration=900, agent_bandwidth=4e6, seed=1)
    assert abs(long.incident_loss - (1 - 4 / 5.5)) < 0.03
    for seed in range(3):
        burst = dict(incident_start=10, incident_length=160, duration=200, seed=seed)
        lost = [
            dl.run(LOGS, **burst, agent_buffer=size, keep="timeline").table("timeline")["lost"]
            for size in ("64MiB", "256MiB")
        ]
        assert 30 < (lost[1] > 0).argmax() - (lost[0] > 0).argmax() < 60
        assert dl.run(LOGS, **burst, agent_bandwidth=7e6).incident_loss == 0
        assert dl.run(LOGS, **burst, agent_buffer="1GiB").incident_loss == 0


def claim_sampling():
    """Sampling by request keeps requests whole, and sampling by line does not.

    Keeping all failures saves the most failed requests, # %, but it keeps the burst too
    """
    assert by_request.mean("errors_partial") == 0 == by_request.mean("incident_loss")
    assert by_line.mean("errors_whole") == 0
    assert all_failures.mean("errors_found") > 2 * by_request.mean("errors_found")
    assert all_failures.mean("incident_loss") > 0.5


def claim_leaks():
    """a filter that finds 99 % of those lets # through every day"""
    hour = dl.run(LOGS, incident_start=None, duration=3600, seed=1)
    assert 0.5 < hour.pii_leaked * 24 * 200 / hour.leaks_per_day < 1.5 and hour.leaks_per_day > 1e5


def check_the_query_finds_only_the_old_release():
    check("requests found", [0.01 * (1 - share) for share in shares], rollout, column="found_failed_share")


def check_every_line_is_accounted_for():
    check("runs in which lines are unaccounted for", 0, usual, column="violations")


def numbers():
    says("requests fail, and it shows # %.", 100 * rollout.mean("found_failed_share")[-1])
    says("incident of 80 s loses # % of", 100 * usual.mean("incident_loss")[3])
    says("saves the most failed requests, # %", 100 * float(all_failures.mean("errors_found")))
    day = dl.run(LOGS, incident_start=None, duration=1)
    says("200 hosts write # billion lines", day.bytes_per_day / 500 / 1e9)
    says("99 % of those lets # through every", day.leaks_per_day)
    says("a price. A day's lines take # TB, and", day.bytes_per_day / 1e12)
    says("them at 1 GB/s takes # hours. An", day.query_time / 3600)


def edit_1():
    stored = 100 * edited().mine.mean("errors_found")
    says("where # % of the failures", stored.max())
    assert stored[2] < 31 < stored[3]
    says("the limit is # %", 100 * edited("incident_length=300").mine.mean("errors_found").max())


def edit_2():
    lost = edited("keep_share=1, error_lines=[50, 70]").mine.mean("incident_loss")
    assert lost[0] == 0 < lost[1]


def edit_3():
    def survives(*more):
        calm = ("incident_start=10, incident_length=80", "incident_start=None")
        outage = "keep_share=1, backend_down_at=10, backend_down_for=[5, 30, 60, 120, 200]"
        return list(edited(calm, outage, 'y="lost_line_share"', *more).mine.mean("lost_line_share") == 0)

    assert survives() == [True, False, False, False, False]
    assert survives("flush_retries=None") == [True, True, True, True, False]
