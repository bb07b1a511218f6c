"""Files that load generators wrote against 4 workers with exponential service times of 40 ms.

The way to the server and back adds 1 to 2 ms. tests/real/systems/load_test/generators.py has the loads.
"""

import gzip
import heapq
import io
import json
import random
import re
from functools import cache
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

import distlab as dl
from distlab import cli
from distlab._samples.load_tools import recognise, timeline
from distlab._samples.load_tools.result import LoadTest
from distlab._studies.fit import reading
from distlab._studies.space.space import Space

pytestmark = pytest.mark.may_warn(
    "input: connections were often idle", "input: nothing was measured above", "input: sends a request every"
)
FILES = Path(__file__).resolve().parents[2] / "real/systems/load_test/files"
MODEL, VARY, METRIC = "services.graph", {"service.mean": ("10ms", "100ms")}, "http_request_duration_seconds"
KNOWN = {"workers": 4, "queue": None, "timeout": None}
OPEN = ["k6_ramp.csv", "k6_stairs.json", "k6_overload.csv", "prometheus_counters.json"]
THINKING = {"k6_users.csv": 0.2, "jmeter.jtl": 0.2, "jmeter_nested.jtl": 0.4 / 3}
THINKING |= {"locust_stats_history.csv": 0.2, "locust_full_stats_history.csv": 0.2}
RATES, SUMMARIES = ["prometheus_rates.json", "grafana.csv"], ["locust_stats.csv", "jmeter_aggregate.csv"]
LOOPS = ["wrk.txt", "ab.txt", "pgbench.txt"]


@cache
def text(name):
    return gzip.decompress((FILES / f"{name}.gz").read_bytes()).decode()


def read(source, columns=None, **params):
    return reading.read(Space(MODEL, VARY, params), source, columns)


@cache
def understood(name):
    return read(FILES / f"{name}.gz")[0].load_test


def fitted(source, **more):
    return dl.fit(MODEL, source, vary=VARY, reps=8, hold_out=False, threads=1, **KNOWN, **more)


def simulated(rates):
    """That server under random arrivals, with a rate for each second."""
    rng, free, ends = np.random.default_rng(1), [0.0] * 4, []
    seconds = np.repeat(np.arange(len(rates)), rng.poisson(rates))
    start = np.sort(seconds + rng.random(len(seconds)))
    for at, work in zip(start.tolist(), rng.exponential(0.04, len(start)).tolist(), strict=True):
        ends.append(max(at, free[0]) + work)
        heapq.heapreplace(free, ends[-1])
    return timeline.of_requests("test", "a simulation", start, ends - start, np.zeros(len(start), bool))


@pytest.mark.parametrize("name", [*OPEN, *THINKING, *RATES, *SUMMARIES, *LOOPS])
def test_the_fit_finds_the_service_time(name):
    fit = fitted(FILES / f"{name}.gz", **({"interarrival": "constant(1)"} if name in RATES else {}))
    assert fit.fits and fit.values["service.mean"] == pytest.approx(0.0415, rel=0.1)
    assert fit.load == ("clients" if name in (*THINKING, *LOOPS) else "arrival_rate")
    assert name not in OPEN or fit.settings["interarrival"] == "constant(1)"
    assert name not in THINKING or fit.load_test.think_time == pytest.approx(THINKING[name], rel=0.05)


def test_stairs_are_found_and_a_backlog_is_left_out():
    assert understood("k6_stairs.json").steps["rate"] == pytest.approx([20, 45, 70], rel=0.02)
    assert understood("k6_users.csv").steps["users"] == pytest.approx([3, 8, 16, 32], rel=0.02)
    assert understood("k6_overload.csv").steps["rate"] == pytest.approx([30, 60, 30], rel=0.02)
    assert re.search("dropped .* iterations.* with a backlog", " ".join(understood("k6_overload.csv").notes))


def test_a_ramp_past_the_capacity_and_down_again():
    test = LoadTest(simulated(np.interp(np.arange(300), [0, 150, 300], [5, 125, 5])))
    assert test.even is False and test.steps["rate"].max() < 100 and test.steps["latency_mean"].max() < 0.2
    assert test.steps["start"].max() > 200


def test_waves_are_sorted_by_load_and_a_steady_load_is_one_step():
    rates = LoadTest(simulated(np.tile(np.repeat([10, 60], 10), 30))).steps["rate"]
    assert rates.min() < 15 and rates.max() > 55
    assert LoadTest(simulated(np.full(100, 80))).steps["rate"] == pytest.approx([80], rel=0.03)
    with pytest.raises(ValueError, match="no part of it is a steady state.* a backlog"):
        LoadTest(simulated(np.full(40, 150)))


def test_users_whose_rate_a_timer_sets_are_an_open_load():
    line = simulated(np.repeat([20, 40, 70], 30))
    line.users, line.closed = np.full(len(line.count), 50.0), True
    assert LoadTest(line).steps["rate"] == pytest.approx([20, 40, 70], rel=0.1)


def test_only_current_percentiles_of_locust_count():
    assert "latency_p90" not in understood("locust_stats_history.csv").steps
    assert "latency_p90" in understood("locust_full_stats_history.csv").steps


def test_the_call_overrides_assumptions_but_not_the_measured_load():
    history = text("locust_full_stats_history.csv")
    assert "arrival_rate" in read(history, load="open")[0].conditions
    assert "think_time" not in read(history, think_time=0.2)[1]
    assert "latency_p90" not in read(history, {"latency_p90": None})[0].columns
    assert 'interarrival="constant(1)"' in " ".join(read(text("grafana.csv"))[0].notes)
    with pytest.raises(ValueError, match="clients changes during this test"):
        read(history, clients=5)


def test_other_forms_of_a_file_give_the_same_steps():
    frame = pd.read_csv(io.StringIO(text("jmeter.jtl")))
    older = re.sub(r'(?m)^\{("metric":"\w+"),(.*)\}$', r"{\2,\1}", text("k6_stairs.json"))
    for name, source in [
        ("jmeter.jtl", frame.assign(Latency=1, timeStamp=frame.timeStamp + frame.elapsed)),
        ("jmeter.jtl", io.StringIO(text("jmeter.jtl") + "17987")),
        ("k6_stairs.json", older.encode()),
        ("k6_ramp.csv", text("k6_ramp.csv").replace(",", ";").replace("\n", "\r\n").encode("utf-16")),
    ]:
        assert read(source)[0].load_test.steps["latency_mean"] == pytest.approx(
            understood(name).steps["latency_mean"]
        )


def test_failed_requests_have_no_latency():
    failing = re.sub(r"(?m)^(http_req_duration,\d+,\d{3}\..*?),true,", r"\1,false,", text("k6_ramp.csv"))
    steps = read(failing.encode())[0].load_test.steps
    assert np.nanmax(steps["latency_p99"]) < 0.1 and 0.85 < steps["success_ratio"].mean() < 0.95


def test_rows_of_a_summary_ran_together_or_in_turn():
    report = "Label,# Samples,Average,Throughput\na,600,41,10\nb,3000,45,50\nTOTAL,3600,44,%d\n"
    assert read(report % 60)[0].conditions["arrival_rate"].tolist() == [60]
    assert read(report.replace("TOTAL", "Gesamt") % 60)[0].rows == 1
    assert read(report % 30)[0].conditions["arrival_rate"].tolist() == [10, 50]
    with pytest.raises(ValueError, match="neither all together nor in turn"):
        read(report % 45)


@pytest.mark.parametrize(
    "name",
    ["k6_summary.json", "k6_summary.txt", "hey.txt", "hey.csv", "ab.tsv", "ab_percentiles.csv", "pgbench.log",
     "jmeter_console.txt", "prometheus_p99.json"],
)  # fmt: skip
@pytest.mark.parametrize("reader", [read, dl.fit_scalability])
def test_other_files_are_refused_by_name(reader, name):
    with pytest.raises(ValueError, match=rf"(?i)this is [\w ]*\b{re.split('[_.]', name)[0]}\b"):
        reader(FILES / f"{name}.gz")


@pytest.mark.parametrize(
    ("tool", "lines"),
    [
        ("vegeta", "Requests      [total, rate, throughput]  600, 20.03, 20.01"),
        ("wrk2", "  1 threads and 4 connections\n  Thread calibration: mean lat.: 41.000ms"),
        ("wrk2", "  1 threads and 4 connections\n    Req/Sec       -nan      -nan   0.00      0.00%"),
        ("Gatling", "=====\n---- Global Information -----"),
        ("Gatling", "RUN\tshop.Visit\tvisit\t1700000000000\t \t3.9.5"),
        ("Artillery", "Summary report @ 10:00:00\n  Scenarios launched:  600"),
        ("Artillery", "http.response_time:\n  min: ..... 1"),
        ("sysbench", "sysbench 1.0.20\n\nRunning the test with following options:"),
        ("YCSB", "[OVERALL], RunTime(ms), 30000"),
        ("JMeter's XML", '<?xml version="1.0"?>\n<testResults version="1.2">'),
        ("JMeter's summary", "INFO o.a.j.r.Summariser: summary +    600 in 00:00:30 =   20.0/s"),
    ],
)
def test_reports_are_known_by_a_line(tool, lines):
    with pytest.raises(ValueError, match=f"this is (from )?{tool}"):
        read(lines + "\n")


def test_tables_of_steps_are_not_taken_for_files_of_tools():
    rows = "".join(f"{k},{8 * k},{1000 / (98 - 8 * k)}\n" for k in range(1, 13))
    for head in (
        "Time,rate,mean_ms",
        "Time,users,throughput",
        "RUN,rate,mean_ms",
        "sysbench 1.0\nrun,threads,tps",
    ):
        assert read(f"{head}\n{rows}".replace(",", "\t"))[0].rows == 12


def test_the_two_medians_of_locust_may_differ():
    frame = pd.read_csv(io.StringIO(text("locust_stats.csv")))
    frame["50%"] += 1
    for columns in (None, {"50%": None}, {"Median Response Time": None}):
        assert "latency_p50" in read(frame, columns)[0].columns


def test_users_do_not_think_while_they_wait_for_a_failure():
    frame = pd.read_csv(io.StringIO(text("jmeter.jtl")))
    test = read(frame.assign(success=frame.elapsed < 150))[0].load_test
    assert test.think_time == pytest.approx(understood("jmeter.jtl").think_time)


def test_an_outage_is_left_out():
    line = recognise.read(text("locust_stats_history.csv"))
    line.count[-8:] = line.failed[-8:] = 2000
    test = LoadTest(line)
    assert test.closed and test.steps["rate"].max() < 110 and "only failures" in test.notes[1]
    assert "failed" in test.plot().figure.axes[0].get_legend_handles_labels()[1]


@pytest.mark.parametrize(
    ("cycle", "doubt"), [(1, "whatever the latency"), (0.05, "parallel requests"), (20, "fewer than 3")]
)
def test_users_unlike_those_of_the_model_get_a_warning(cycle, doubt):
    users = np.repeat([100.0, 200, 300], 30)
    line = timeline.Timeline("a", "b", np.arange(90.0), np.ones(90), users / cycle, {}, users=users)
    line.values["latency_mean"] = users / 1000
    with pytest.warns(dl.DistlabWarning, match=doubt):
        LoadTest(line, closed=True)


def test_idle_connections_of_wrk_get_a_warning():
    with pytest.warns(dl.DistlabWarning, match="often idle"):
        read(text("wrk.txt").replace("6 connections", "60 connections"))


def test_setup_scenarios_and_batches_of_k6():
    rows = ["metric_name,timestamp,metric_value,scenario", "http_req_duration,1700000005,900,"]
    for k in range(300):
        at = 1700000000 + k // 10
        rows += [f"http_req_duration,{at},40,{'ab'[k % 2]}"] * 2 + [f"iterations,{at},1,{'ab'[k % 2]}"]
    test = read("\n".join([*rows, ""]))[0].load_test
    assert test.steps["latency_mean"] == pytest.approx([0.04])
    assert re.search("setup.*at the same time.*http.batch", test.notes[0])


@pytest.mark.parametrize("factor", [5, 4])  # with extrapolation, and as whole numbers
def test_increase_is_not_read_as_rate_in_silence(factor):
    answer = json.loads(text("prometheus_rates.json"))
    for one in answer["data"]["result"]:
        one["values"] = [(at, round(4 * float(value)) * factor / 4) for at, value in one["values"]]
    with pytest.warns(dl.DistlabWarning, match=r"increase\(\)"):
        read(json.dumps(answer).encode())
    assert "increase()" in dl.empirical.from_prometheus(json.dumps(answer), METRIC).summary()
    assert "increase()" not in str(understood("prometheus_rates.json"))


def test_the_rate_of_a_panel_is_neither_a_default_nor_zero():
    panel = text("grafana.csv")
    renamed = "\ufeffsep=,\r\n" + panel.replace("Request rate", "shop").replace("\n", "\r\n")
    with pytest.raises(ValueError, match="columns={'shop': 'arrival_rate'}"):
        read(renamed.encode())
    assert read(renamed.encode(), {"shop": "arrival_rate"})[0].load_test
    gap = read(panel.replace("45 req/s", "", 1))[0].load_test
    assert "without a rate" in gap.notes[0] and gap._timeline.rate.min() > 0
    with pytest.raises(ValueError, match="with units in their cells or titles"):
        dl.fit_scalability(re.sub(" req/s| ms", "", panel))


def test_the_advice_of_a_refusal_works():
    assert read("clients,throughput,mean_ms\n2,50,40\n8,99,80\n", think_time=0)[1] == {"load": "closed"}
    title = f"histogram_quantile(0.99, sum by (le) (rate({METRIC}_bucket[5m])))"
    data = {"rate": [10, 20], title: ["1ms", "2ms"]}
    with pytest.raises(ValueError, match=re.escape(f"columns={ {title: 'latency_p99'} }")):
        read(data)
    assert list(read(data, {title: "latency_p99"})[0].columns) == ["latency_p99"]


def test_scalability_takes_users_or_requests_in_progress():
    assert dl.fit_scalability(text("locust_stats_history.csv")).nodes == pytest.approx([4, 10, 18, 32])
    runs = "".join(text("wrk.txt").replace("6 connections", f"{n} connections") for n in (6, 8, 12))
    assert dl.fit_scalability(runs).nodes.tolist() == [6, 8, 12]
    for name in ("k6_stairs.json", *RATES):
        assert dl.fit_scalability(FILES / f"{name}.gz").node_throughput.value == pytest.approx(25, rel=0.15)


def test_a_range_of_prometheus_counts_as_a_whole():
    for name in ("prometheus_rates.json", "prometheus_counters.json"):
        found = dl.empirical.from_prometheus(text(name), METRIC)
        assert found.source.count == pytest.approx(27 * (15 + 30 + 45 + 60 + 75), rel=0.05)
    restarted = {"1": [1, 2, 5], "2": [100, 110, 7], "+Inf": [100, 110, 7]}
    series = [
        {"metric": {"__name__": "x_seconds_bucket", "le": le}, "values": list(enumerate(counts))}
        for le, counts in restarted.items()
    ]
    found = dl.empirical.from_prometheus(json.dumps({"data": {"result": series}}), "x_seconds")
    assert found.source.count == 17 and found.quantile(6 / 17) == pytest.approx(1, abs=0.001)


def test_from_csv_refuses_mixed_metrics():
    head = text("k6_ramp.csv")[:9000].rpartition("\n")[0]
    with pytest.raises(ValueError, match="where={'metric_name': 'http_req_duration'}"):
        dl.empirical.from_csv(head, "metric_value", unit="ms")


def test_the_command_draws_the_steps(tmp_path, capsys):
    words = ["--vary", "service=10ms:100ms", "workers=4", "--reps", "8", "--plot-steps", tmp_path / "a.svg"]
    assert cli.main(["fit", MODEL, *map(str, [FILES / "k6_overload.csv.gz", *words])]) == 0
    assert "--plot-steps" in capsys.readouterr().out and "a backlog" in (tmp_path / "a.svg").read_text()


@pytest.mark.filterwarnings("error::RuntimeWarning")
@pytest.mark.parametrize("name", [*OPEN, *THINKING, RATES[0], *SUMMARIES, *LOOPS])
def test_a_damaged_file_is_read_or_refused_with_its_name(name, rounds=12):
    rng = random.Random(name)
    lines = [line for line in text(name).split("\n", 1500)[:1500] if not re.search("http_req_[^d]", line)]
    whole = re.split(r'([,:\n"])', "\n".join(lines[:250]))
    for _ in range(rounds):
        parts = whole[: rng.choice([None, None, rng.randrange(len(whole))])] or [""]
        for k in rng.choices(range(len(parts)), k=rng.choice([1, 3, 20])):
            parts[k] = rng.choice(["", "0", "-1", "nan", "1e999", "1e18", "x", '"', "\n", "\0", "[]", "é"])
        try:
            found = recognise.read("".join(parts).encode())
            assert not isinstance(found, timeline.Timeline) or (LoadTest(found).steps["rate"] > 0).all()
        except ValueError as error:
            assert str(error).startswith("text: ")


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize(
    ("gap", "sleep", "digits", "sign"),
    [(0, 0, 0, "add up to more"), (0, 1, 6, "began with"), (0, 1, 0, None), (0.004, 0, 6, None)],
)
def test_batches_get_a_warning_if_the_file_shows_them(gap, sleep, digits, sign, newline, recwarn):
    rows = ["metric_name,timestamp,metric_value"]
    for at in 1.7e9 + np.arange(100) / 2:
        rows += [f"http_req_duration,{at + k * gap:.{digits}f},4" for k in range(3)]
        rows += [f"iteration_duration,{at:.0f},{4 + 1000 * (2 * gap + sleep)}", f"iterations,{at:.0f},1"]
    note = recognise.read(newline.join([*rows, ""]).encode()).notes[-1]
    assert (sign or "does not tell") in note
    assert any("http.batch" in str(one.message) for one in recwarn) == bool(sign)


def test_a_summary_with_users_is_read_although_its_total_does_not_add_up():
    report = "Label,# Samples,Average,Throughput,Users\na,600,41,10,1\nb,3000,45,50,5\nTOTAL,3600,44,45,\n"
    with pytest.warns(dl.DistlabWarning, match="overlapped"):
        assert read(report)[0].conditions["clients"].tolist() == [1, 5]


def test_undefined_cells_of_grafana_are_blank():
    panels = [re.sub(r"4\d\.\d ms", word, text("grafana.csv"), count=2) for word in ("undefined", "")]
    assert "undefined" in panels[0]
    np.testing.assert_array_equal(*(read(panel)[0].value for panel in panels))
    assert len({dl.fit_scalability(panel).node_throughput.value for panel in panels}) == 1


@pytest.mark.parametrize(("lost", "fits"), [(0, True), (0.3, False)])
@pytest.mark.parametrize("queue", [None, 1])  # without a limit, the share has no noise
def test_one_disturbed_step_is_rejected_with_few_repetitions(queue, lost, fits):
    rates = np.linspace(2, 12, 16)
    known = {"workers": 1, "queue": queue, "timeout": None, "jobs": 500}
    shares = [
        dl.run(MODEL, arrival_rate=r, service="exponential(20ms)", **known).success_ratio for r in rates
    ]
    data = {"arrival_rate": rates, "success_ratio": [*shares[:-1], shares[-1] - lost]}
    assert dl.fit(MODEL, data, vary=VARY, reps=8, hold_out=False, **known).fits == fits
