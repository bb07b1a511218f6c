"""A fit agrees with the whole load test. The files come from `served`, whose truth is known."""

import math
import pickle
import tracemalloc
from functools import cache

import pytest

import distlab as dl
import served
from distlab._samples.load_tools import cells, k6, recognise
from distlab._samples.load_tools.result import LoadTest
from distlab._studies.fit import study
from served import CAPACITY, SERVICE, WORKERS

GRAPH = "services.graph"
VARY = {"service": ("10ms", "200ms")}
QUICK = {"reps": 8, "hold_out": False, "threads": 1}
TABLE = {"rate": [20, 40], "mean (ms)": [41, 44]}


def fitted(source, vary=VARY, **given):
    return dl.fit(GRAPH, source, vary=vary, **QUICK | given)


def prepared(source, vary=VARY, columns=None, **given):
    """The space and the observations of a fit, before its search."""
    return study._read(GRAPH, vary, given, source, columns, None)


def understood(text):
    return LoadTest(recognise.read(text))


@cache
def overloaded(**options):
    return served.as_k6(served.send_at_rates([20, 50, 130], seconds=20, **options))


@cache
def calm(errors=0.0):
    return served.as_k6(served.send_at_rates([20, 40, 60], seconds=20, errors=errors))


@pytest.mark.parametrize("options", [{}, {"errors": 0.2}, {"timeout": 3}])
def test_a_backlog_tells_the_capacity(options):
    test = understood(overloaded(**options))
    assert test.capacity == pytest.approx(CAPACITY * (1 - options.get("errors", 0)), rel=0.07)
    assert test.breakdown_load == pytest.approx(130, rel=0.07)


def test_a_calm_test_has_no_capacity():
    test = understood(calm())
    assert math.isnan(test.capacity) and math.isnan(test.breakdown_load)


@pytest.mark.parametrize("timeout", [None, 3])
def test_the_capacity_decides_the_number_of_workers(timeout):
    fit = fitted(overloaded(timeout=timeout), VARY | {"workers": (1, 32)}, timeout=timeout)
    assert fit.fits and fit.intervals["workers"] == (WORKERS, WORKERS)
    assert fit.values["service.mean"] == pytest.approx(SERVICE, rel=0.05)
    assert "The model warns" not in str(fit)


@pytest.mark.parametrize("columns", [None, {"goodput": None}])
def test_a_model_that_is_calm_where_the_test_was_not_is_rejected(columns):
    fit = fitted(overloaded(), workers=16, columns=columns, jobs=1000)
    assert not fit.fits and "the system had a backlog" in fit.notes[0]
    assert "fit workers too" in " ".join(fit.notes)
    assert ("goodput" in fit.errors) == (columns is None)
    assert "The test broke down" in str(fit.predict(arrival_rate=140))
    assert "The test broke down" not in str(fit.predict(arrival_rate=50))


def test_the_pictures_show_the_breakdown():
    fit = pickle.loads(pickle.dumps(fitted(overloaded(), workers=WORKERS, jobs=1000)))
    for picture, label in ((fit.plot(), "the test broke down"), (fit.load_test.plot(), "capacity")):
        assert label in picture.figure.axes[0].get_legend_handles_labels()[1] and not picture.clashes()


def test_rows_to_hold_out_are_the_steps():
    data = prepared(overloaded(), workers=WORKERS)[1]
    for rows in ([-1], [False, True]):
        assert set(data.row[~study._mask_fitted_values(data, rows)]) == {1}


def test_a_dashboard_rejects_a_calm_model_too():
    panel = served.as_panel(served.send_at_rates([20, 50, 130], seconds=50), "Request rate")
    given = {"interarrival": "constant(1)", "jobs": 2000}
    assert [fitted(panel, workers=workers, **given).fits for workers in (WORKERS, 16)] == [True, False]


@pytest.mark.parametrize("tool", ["jmeter", "locust"])
def test_no_model_fits_a_server_that_hung(tool):
    requests = served.send_as_users(20, hangs_after=20)
    text = served.as_jmeter(requests) if tool == "jmeter" else served.as_locust(requests, [20] * 150)
    fit = fitted(text, workers=WORKERS)
    assert not fit.fits and "no replies" in fit.notes[0] and fit.load_test.breakdown_load == 20


def test_a_few_requests_that_never_return_are_no_hang():
    requests = served.send_as_users(20)
    requests[-200::20] = [request._replace(latency=60, succeeded=False) for request in requests[-200::20]]
    assert math.isnan(understood(served.as_jmeter(requests)).breakdown_load)


def test_an_outage_at_a_load_that_was_carried_later_is_a_disturbance():
    requests = served.send_at_rates([20, 40, 60])
    requests = [request._replace(succeeded=not 40 < request.sent < 50) for request in requests]
    with pytest.warns(dl.DistlabWarning, match="only failures .* disturbance"):
        assert math.isnan(understood(served.as_k6(requests)).breakdown_load)


@pytest.mark.parametrize("stall", [(130, 136), (162, 168), (165, 169)])
def test_a_short_stall_is_a_disturbance_and_tells_no_capacity(stall):
    text = served.as_k6(served.send_at_rates([10, 20, 50], seconds=60, stall=stall))
    with pytest.warns(dl.DistlabWarning, match="disturbance"):
        test = understood(text)
    assert math.isnan(test.capacity) and math.isnan(test.breakdown_load)
    assert test.steps["rate"] == pytest.approx([10, 20, 50], rel=0.03)
    assert test.steps["latency_mean"] == pytest.approx(SERVICE, rel=0.15)


def test_a_stall_that_lets_a_few_replies_through_tells_no_capacity():
    requests = served.send_at_rates([10, 20, 50], seconds=60, stall=(162, 168))
    requests[-800::25] = [request._replace(latency=SERVICE) for request in requests[-800::25]]
    with pytest.warns(dl.DistlabWarning, match="a backlog .* disturbance"):
        test = understood(served.as_k6(requests))
    assert math.isnan(test.capacity) and test.steps["rate"][-1] == pytest.approx(50, rel=0.03)


@pytest.mark.parametrize("is_cut_off", [False, True])
@pytest.mark.parametrize(("rate", "stall"), [(80, (170, 173)), (80, (150, 160)), (90, (165, 167))])
def test_a_stall_that_is_still_draining_at_the_end_is_a_disturbance(rate, stall, is_cut_off):
    requests = served.send_at_rates([10, 20, rate], seconds=60, stall=stall)
    if is_cut_off:
        requests = [request for request in requests if request.sent + request.latency < 180]
    with pytest.warns(dl.DistlabWarning, match="disturbance"):
        test = understood(served.as_k6(requests))
    assert math.isnan(test.capacity) and math.isnan(test.breakdown_load)


@pytest.mark.parametrize("rate", [105, 130])
def test_a_stall_does_not_excuse_a_load_above_the_capacity(rate):
    test = understood(served.as_k6(served.send_at_rates([10, 20, rate], seconds=60, stall=(121, 131))))
    assert test.breakdown_load > CAPACITY and "cannot tell" not in test.notes[-1]


def test_a_stall_that_outlasts_the_test_is_undecided():
    test = understood(served.as_k6(served.send_at_rates([10, 20, 50], seconds=60, stall=(176, 190))))
    assert math.isnan(test.capacity) and test.breakdown_load == pytest.approx(50, rel=0.07)
    assert "cannot tell a breakdown from a passing stall" in test.notes[-1]


@pytest.mark.parametrize("users", [4, 20])
@pytest.mark.parametrize("hang", [{"stall": (30, 150)}, {"hangs_after": 30}], ids=["late", "failed"])
def test_threads_that_all_wait_at_the_end_show_a_hang(users, hang):
    test = understood(served.as_jmeter(served.send_as_users(users, **hang)))
    assert test.closed and test.breakdown_load == users and "no replies" in test.notes[-1]
    assert test.steps["latency_mean"] == pytest.approx([SERVICE], rel=0.15)


def test_threads_that_get_stuck_without_a_row_give_a_warning():
    requests = [request for request in served.send_as_users(20) if request.sent < 30 or request.user < 5]
    with pytest.warns(dl.DistlabWarning, match="15 threads stop sending.* cannot tell"):
        understood(served.as_jmeter(requests))


def test_threads_that_finish_are_not_stuck():
    requests = served.send_as_users(20, seconds=30) + served.send_as_users(5, begin=30)
    notes = " ".join(understood(served.as_jmeter(requests)).notes)
    assert "stop sending" not in notes and "hung" not in notes


def test_a_file_that_ends_with_all_threads_running_says_that_it_cannot_show_a_hang():
    requests = [request for request in served.send_as_users(20, hangs_after=30) if request.succeeded]
    assert "ends with all 20 threads running" in understood(served.as_jmeter(requests)).notes[0]


def test_a_stall_within_a_backlog_does_not_lower_the_capacity():
    test = understood(served.as_k6(served.send_at_rates([20, 50, 130], stall=(75, 81))))
    assert test.capacity == pytest.approx(CAPACITY, rel=0.07)


def test_a_hang_that_ends_is_a_breakdown_of_a_closed_load():
    requests = served.send_as_users(5) + served.send_as_users(20, begin=60, stall=(65, 120))
    requests += served.send_as_users(5, begin=120)
    test = understood(served.as_locust(requests, [5] * 60 + [20] * 60 + [5] * 60))
    assert test.closed and test.breakdown_load == 20 and "no replies" in test.notes[-1]


def test_pauses_between_bursts_are_no_hang():
    server = served.Server(seed=1)
    requests = [server.serve(second) for second in range(0, 200, 10) for _ in range(200)]
    assert "no replies" not in str(understood(served.as_locust(requests, [200] * 200)))


def test_timeouts_while_a_backlog_drains_do_not_lower_the_capacity():
    test = understood(served.as_k6(served.send_at_rates([20, 50, 160, 20, 20], timeout=10)))
    assert test.capacity == pytest.approx(CAPACITY, rel=0.07)


def test_the_law_warns_of_a_breakdown():
    with pytest.warns(dl.DistlabWarning, match="The test broke down"):
        dl.fit_scalability(served.as_k6(served.send_at_rates([20, 40, 60, 130], seconds=15)))


@pytest.mark.parametrize("errors", [0.004, 0.03, 0.3])
def test_a_generator_makes_one_attempt_and_has_the_errors_of_the_file(errors):
    fit = fitted(calm(errors), workers=WORKERS)
    assert fit.fits and fit.values["service.mean"] == pytest.approx(SERVICE, rel=0.07)
    run = dl.run(GRAPH, **fit.settings, arrival_rate=60, jobs=20_000)
    standard_error = math.sqrt(errors / 1200)
    assert 1 - run["success_ratio"] == pytest.approx(errors, abs=3 * standard_error)
    assert run["attempts_per_request"] == 1 and run["success_ratio"] < 1


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({}, {}),
        ({"max_attempts": 2, "timeout": 5, "queue": 7}, {"max_attempts": 2, "timeout": 5, "queue": 7}),
        ({"loss": 0.01}, {}),
    ],
)
def test_the_model_has_only_the_limits_of_the_call(given, expected):
    space, data = prepared(TABLE, **given)
    limits = {name: space.fixed[name] for name in ("max_attempts", "timeout", "queue") if name in space.fixed}
    assert limits == expected
    assert "workers is 16" in data.notes[-1] and ("timeout is off" in data.notes[-1]) != ("timeout" in given)


def test_the_settings_have_only_what_was_given_or_fitted():
    settings = fitted(TABLE, workers=WORKERS, queue=50, jobs=500).settings
    assert set(settings) == {"workers", "queue", "jobs", "service"}


def test_what_is_fitted_given_or_left_out_is_not_implied():
    assert "timeout" not in prepared(TABLE, VARY | {"timeout": (1, 2)})[0].fixed
    assert "queue" not in prepared(TABLE | {"queue": [5, 9]})[0].fixed
    assert "error_probability" in prepared(calm(0.3))[0].names
    assert "error_probability" not in prepared(calm(0.3), error_probability=0)[0].names
    assert "error_probability" not in prepared(calm(0.3), columns={"success_ratio": None})[0].names


def test_failures_that_come_with_the_load_are_not_errors():
    table = {"rate": [20, 40, 60, 90], "mean (ms)": [41, 42, 47, 120], "error %": [0, 0, 5, 40]}
    fit = fitted(table, workers=WORKERS, jobs=1000)
    assert not fit.fits and "error_probability" not in fit.settings
    assert "give or fit queue or timeout" in " ".join(fit.notes)


@pytest.mark.parametrize("pause", [10, 300, 86_400])
def test_appended_runs_keep_their_users_and_rates(pause):
    users = [20, 5, 40]
    runs = [served.send_as_users(count, begin=k * (60 + pause)) for k, count in enumerate(users)]
    text = served.as_jmeter([request for run in runs for request in run])
    test = understood(text)
    assert test.closed and test.steps["users"] == pytest.approx(users) and "3 runs" in test.notes[0]
    assert test.steps["rate"] == pytest.approx([len(run) / 60 for run in runs], rel=0.03)
    assert test.think_time == pytest.approx(served.THINK, rel=0.05)


def test_the_law_finds_no_peak_in_the_pauses_between_runs():
    runs = [served.send_as_users(users, begin=360 * k) for k, users in enumerate([2, 5, 10, 20, 30])]
    law = dl.fit_scalability(served.as_jmeter([request for run in runs for request in run]))
    assert law.node_throughput.value == pytest.approx(1 / (served.THINK + SERVICE), rel=0.1)
    assert law.coherency.low == 0
    assert law.load_test.plot().figure.axes[-1].get_xlim()[1] < 310


def test_users_who_think_for_long_make_one_run():
    slowly = [request._replace(sent=30 * request.sent) for request in served.send_as_users(1, seconds=200)]
    assert not recognise.read(served.as_jmeter(slowly)).later_runs


def test_idle_time_of_locust_is_no_slow_start_and_no_outage():
    requests = served.send_as_users(20, begin=30)
    requests = [r._replace(succeeded=False) if 32 < r.sent < 37 else r for r in requests]
    requests = [r._replace(latency=r.latency + 0.5) if r.sent < 31 else r for r in requests]
    with pytest.warns(dl.DistlabWarning, match="disturbance"):
        test = understood(served.as_locust(requests, [0] * 30 + [20] * 61 + [0] * 40))
    assert (test._reasons[:29] == "no load").all() and (test._reasons[-38:] == "no load").all()
    assert math.isnan(test.breakdown_load)


@pytest.mark.parametrize(
    "given", [{}, {"interarrival": "constant(1)"}, {"load": "open"}, {"load": "open", "clients": 5}]
)
def test_a_panel_without_a_known_rate_is_refused(given):
    query = "sum(rate(http_requests_total[1m]))"
    panel = served.as_panel(served.send_at_rates([15, 30, 45, 60, 75]), query)
    with pytest.raises(ValueError, match="nothing gives the load") as refusal:
        prepared(panel, **given)
    assert f"columns={ {query: 'arrival_rate'} }" in str(refusal.value)
    assert prepared(panel, columns={query: "arrival_rate"})[1].load_test.steps["rate"].max() > 70


@pytest.mark.parametrize("reader", [fitted, dl.fit_scalability])
@pytest.mark.parametrize(
    ("source", "message"),
    [
        (["rate.csv", "latency.csv"], "expected one file, got a list.* joined by time"),
        ("Name,Request Count,Median Response Time,Requests/s\nAggregated,0,0,0.0\n", "without requests"),
        (served.as_locust([], [0, 1, 1]), "without requests"),
        ('{"data": [{"traceID": "a", "spans": []}], "offset": 0}\n', "a trace does not tell the load"),
    ],
    ids=["list", "summary", "history", "trace"],
)
def test_what_is_no_load_test_is_refused(reader, source, message):
    with pytest.raises(ValueError, match=message):
        reader(source)


@pytest.mark.parametrize("write", [served.as_jmeter, served.as_k6])
def test_a_row_takes_at_most_a_hundred_bytes(write, monkeypatch, tmp_path):
    """With small blocks, what does not grow with the file is small. The limit of rows then takes 2 GB."""
    requests = served.send_at_rates([80], seconds=400)
    path = tmp_path / "test.csv"
    path.write_text(write([request._replace(user=k) for k, request in enumerate(requests)]))
    whole = understood(path).steps
    monkeypatch.setattr(cells, "BLOCK", 2**15)
    monkeypatch.setattr(k6, "BLOCK", 2**17)
    tracemalloc.start()
    try:
        in_blocks = understood(path).steps
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak / len(requests) * cells.ROWS_MAX < 2e9
    assert in_blocks["latency_p90"] == pytest.approx(whole["latency_p90"])
