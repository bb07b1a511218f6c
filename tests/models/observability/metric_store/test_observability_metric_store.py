"""observability.metric_store against products, brute force, examples by hand and the exact sort."""

import itertools
import struct

import numpy as np
import pytest

import distlab as dl
from distlab import cli

STORE = "observability.metric_store"
SMALL = {"jobs": 10, "scrapes": 2}
CHURN = {"rollout_rate": "5/d"}
HOUR = 3600


def run(**params):
    size = {"jobs": SMALL["jobs"]} if "counter_samples" in params else SMALL
    result = dl.run(STORE, **size | params)
    assert result.violations == 0 or "bug" in params
    return result


def labels(*values):
    return dl.table({"values": list(values)})


def samples(times, values):
    return dl.table({"time": np.array(times, float), "value": np.array(values, float)})


def test_labels_multiply_and_a_classic_histogram_multiplies_again():
    counter, classic, native = (run(rollout_rate=0, metric_type=t) for t in ("counter", "classic", "native"))
    assert counter.active_series == native.active_series == 10 * 50 * 20 * 6
    assert counter.memory == 60_000 * 4096 and classic.active_series == 840_000
    assert native.memory == 60_000 * (4096 + 8 * native.native_buckets)
    assert run(users=10**6).series_bound == pytest.approx(6e10)
    assert run(pods=1500).series_bound == 180_000


def test_occupancy():
    million = run(labels=labels(10**6), arrival_rate=1000, duration=1000)
    assert round(million.active_series) == 632_121


@pytest.mark.parametrize("top_k", [None, 30])
def test_skewed_occupancy_is_the_sum_over_all_users(top_k):
    share = np.arange(1, 100_001) ** -1.1
    share /= share.sum()
    if top_k:
        share = np.append(share[:top_k], share[top_k:].sum())
    got = run(labels=labels(50), users=100_000, zipf=1.1, top_k=top_k, arrival_rate=100, duration=1000)
    assert got.active_series == pytest.approx(50 * (1 - (1 - share / 50) ** 1e5).sum(), rel=5e-4)


def test_churn_against_a_store_that_keeps_every_series():
    rng, last_seen, living = np.random.default_rng(1), {}, set()
    head = run(labels=labels(20_000), arrival_rate=5, rollout_rate=1 / 5040, duration="12h").table("head")
    counts = []
    for time in range(180, 12 * HOUR + 1, 180):
        living |= {((time - 1) // 5040, k) for k in rng.integers(20_000, size=900).tolist()}
        counts.append(len(living) + len(last_seen))
        if time % 5040 == 0:
            last_seen, living = last_seen | dict.fromkeys(living, time), set()
        if time >= 3 * HOUR and time % (2 * HOUR) == HOUR:
            last_seen = {series: at for series, at in last_seen.items() if at > time - HOUR}
    assert (head["active_series"] + head["dead_series"])[1:] == pytest.approx(counts, rel=0.02)


def test_dead_series_use_up_the_limit():
    got = run(series_limit=100_000, **CHURN)
    assert got.head_series == 100_000 and got.dropped_series == pytest.approx(20_000)
    assert run(series_limit=100_000, rollout_rate=0).dropped_series == 0


def test_time_to_full_inverts_the_occupancy():
    got = run(users=1000, memory_limit="16GiB", rollout_rate=0)
    assert got.time_to_full == pytest.approx(-6e7 * np.log1p(-(2**22) / 6e7) / 1000, rel=1e-6)
    assert np.isnan(run(memory_limit="16GiB").time_to_full)


def test_cost_and_roll_ups_by_hand():
    got = run(rollout_rate=0, arrival_rate=1e7, rollup="5min")
    disk = 1.37 * 86400 * (4000 * 15 + 200 * 365)
    assert (got.ingest_rate, got.disk_bytes) == pytest.approx((4000, disk))
    assert got.monthly_cost == pytest.approx(300 + disk / 1e10)
    assert (got.query_time, got.rollup_query_time) == pytest.approx((0.6 + 0.72, 0.6 + 0.036))
    times = np.arange(0, 1500, 15)
    burst = run(counter_samples=samples(times, times + 2970 * (times > 700)), rollup="5min")
    assert (burst.peak_rate, burst.rollup_peak_rate) == pytest.approx((1 + 2970 / 15, 1 + 2970 / 300))


def test_a_query_reads_only_what_is_kept():
    kept, year = (
        run(**CHURN, query_range=days, rollup="1h", rollup_retention="30d") for days in ("15d", "365d")
    )
    assert year.query_time == kept.query_time
    assert year.rollup_query_time == pytest.approx(2 * kept.rollup_query_time, rel=0.01)


def test_settings_that_come_to_nothing_are_warned_of_or_refused():
    with pytest.warns(UserWarning, match="rate_window"):
        run(rate_window="3h", scrapes=480)
    with pytest.raises(ValueError, match="rollup_retention has no effect"):
        run(rollup_retention="30d")


@pytest.mark.parametrize(
    ("times", "values", "increase"),
    [
        ([15, 30, 45, 60], [100, 130, 160, 190], 90 * 60 / 45),
        ([15, 30, 45, 60], [100, 130, 10, 40], 70 * 60 / 45),  # a reset: 30 + 10 + 30
        ([15, 30, 45, 60], [10, 40, 70, 100], 90 * 50 / 45),  # it was 0 five seconds before
        ([45, 60], [100, 130], 30 * 22.5 / 15),  # far from the edge: half a step
        ([0, 60], [100, 130], np.nan),  # the window is open on the left
    ],
)
def test_rate_by_hand(times, values, increase):
    rates = run(counter_samples=samples(times, values)).table("scraped")["rate"]
    assert 60 * rates[-1] == pytest.approx(increase, nan_ok=True)


def test_a_reset_loses_what_was_counted_since_the_last_scrape():
    got = run(scrapes=5000, reset_rate=1 / 600, counter_rate=100, seed=1)
    assert got.rate_error == pytest.approx(-15 / 600 / 2, abs=0.004)
    assert abs(got.naive_rate) < 10
    assert run(scrapes=100, scrape_interval=60).rate_missing == 1
    lossy = run(scrapes=4000, scrape_loss=0.5)
    assert lossy.rate_missing == pytest.approx(5 / 16, abs=0.02)


def gorilla_bytes(times, values):
    """Section 4.1 of the paper, counted on strings of bits."""
    bits, window = 16 + 128, None
    for change in np.diff(np.diff(np.round(1e3 * times)), prepend=0):
        widths = [
            cost for n, cost in ((14, 16), (17, 20), (20, 24)) if -(2 ** (n - 1)) < change <= 2 ** (n - 1)
        ]
        bits += 1 if change == 0 else min(widths, default=68)
    words = struct.unpack(f"{len(values)}Q", struct.pack(f"{len(values)}d", *values))
    for flipped in (f"{a ^ b:064b}" for a, b in itertools.pairwise(words)):
        first, end = min(flipped.find("1"), 31), flipped.rfind("1") + 1
        if first < 0:
            bits += 1
        elif window and window[0] <= first and end <= window[1]:
            bits += 2 + window[1] - window[0]
        else:
            bits, window = bits + 13 + end - first, (first, end)
    return -(-bits // 8)


def test_gorilla():
    still = run(counter_samples=samples(15 * np.arange(120), [7] * 120))
    assert 120 * still.encoded_bytes == pytest.approx(np.ceil((144 + 20 + 118 + 119) / 8))
    rng = np.random.default_rng(2)
    for power in range(8):
        times = np.cumsum(rng.integers(1, 10 ** (power + 1), 120)) / 1e3
        values = np.round(rng.lognormal(3, power, 120), 2 * power)
        got = run(counter_samples=samples(times, values), scrape_interval=1e4)
        assert 120 * got.encoded_bytes == pytest.approx(gorilla_bytes(times, values))
    scraped = run(scrapes=120, servers=1, scrape_jitter="20ms", bytes_per_sample=None)
    rows = scraped.table("scraped")
    assert 120 * scraped.encoded_bytes == pytest.approx(gorilla_bytes(rows["time"], rows["value"]))
    assert scraped.disk_bytes == pytest.approx(scraped.encoded_bytes * scraped.ingest_rate * 15 * 86400)


@pytest.mark.parametrize("bits", [6, 8])
def test_hyperloglog_has_its_standard_error(bits):
    runs = dl.sweep(STORE, jobs=8000, scrapes=2, users=10**9, hll_precision=bits, reps=300, seed=1)
    errors = runs.array["hll_error"] / (1.04 / 2 ** (bits / 2))
    assert errors.std() == pytest.approx(1, abs=0.13) and abs(errors.mean()) < 0.3


def test_the_guards_find_label_sets_and_heavy_users():
    got = run(jobs=50_000, users=10_000, zipf=1.5, top_k=200, seed=1)
    assert got.seen_label_sets == pytest.approx(got.theory["seen_label_sets"], rel=0.01)
    assert abs(got.hll_error) < 3 * 1.04 / 128
    share = np.arange(1, 10_001) ** -1.5
    assert 0.9 < got.top_k_share < share[:200].sum() / share.sum() + 0.005
    assert run(jobs=5000, users=50, top_k=50).top_k_recall == 1


def test_averaged_and_merged_quantiles_of_the_known_example():
    got = run(slow_servers=1, jobs=400_000, seed=1)
    assert got.averaged_quantile == pytest.approx(0.019 * np.log(100), rel=0.03)
    assert got.true_quantile == pytest.approx(0.1 * np.log(10), rel=0.03)
    assert got.native_quantile == pytest.approx(got.true_quantile, rel=0.005)


def test_latencies_of_a_graph_against_the_exact_sort():
    spans = dl.run("services.graph", topology="name=web, replicas=4", jobs=4000, seed=1).table("spans")
    spans = spans[(spans["replica"] >= 0) & np.isfinite(spans["end"])]
    server, took = spans["replica"], spans["end"] - spans["start"]
    got = run(request_latencies=dl.table({"server": server, "latency": took}))
    own = [np.quantile(took[server == k], 0.99, method="inverted_cdf") for k in range(4)]
    assert got.true_quantile == pytest.approx(np.quantile(took, 0.99, method="inverted_cdf"), abs=1e-9)
    assert (got.averaged_quantile, got.max_quantile) == pytest.approx((np.mean(own), max(own)), abs=1e-9)
    assert got.weighted_quantile == pytest.approx(np.average(own, weights=np.bincount(server)), abs=1e-9)
    bounds = [0, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]
    assert got.classic_quantile == pytest.approx(
        np.interp(0.99, [np.mean(took <= b) for b in bounds], bounds)
    )


def test_servers_with_other_bounds_by_hand():
    rows = dl.table({"server": [0, 0, 1, 1], "latency": [0.5, 0.5, 0.5, 0.5]})
    case = {"request_latencies": rows, "bounds": dl.table({"bound": [1, 2]}), "quantile": 0.75}
    assert run(**case).classic_quantile == pytest.approx(0.75)
    # le=1 has 2 of 4 requests, le=2 has all; with the factor 1.5, no bound has more than 2
    assert run(**case, drifted_servers=1, drift_factor=2).classic_quantile == pytest.approx(1.5)
    assert run(**case, drifted_servers=1, drift_factor=1.5).classic_quantile == pytest.approx(3)


def test_planted_bugs():
    reset = samples([15, 30, 45, 60, 75], [100, 130, 160, 10, 40])
    assert (
        run(counter_samples=reset, bug="reset_is_negative_rate").shown_rate
        < 0
        < run(counter_samples=reset).shown_rate
    )
    wrong = run(slow_servers=1, jobs=20_000, bug="histograms_averaged")
    assert wrong.violations == 1 and wrong.native_quantile < wrong.true_quantile / 2
    assert run(labels=labels(10), users=10, jobs=5000, bug="label_values_added").seen_label_sets == 19


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"pods": 10}, "500 combinations"),
        ({"labels": labels(10**12, 10**12)}, "at most 1e19"),
        ({"counter_samples": samples([2, 1], [0, 0])}, "must ascend"),
        ({"scrape_jitter": 10}, "half of scrape_interval"),
        ({"slow_servers": 11}, "at most servers"),
    ],
)
def test_what_is_refused(params, words):
    with pytest.raises(ValueError, match=words):
        run(**params)


@pytest.mark.parametrize("command", ["run", "replay"])
def test_labels_from_a_file_on_the_command_line(command, tmp_path, capsys):
    (tmp_path / "labels.csv").write_text("name,values,target\nzone,3,true\npath,41,false\n")
    assert cli.main([command, STORE, f"labels=@{tmp_path / 'labels.csv'}", "pods=7"]) == 0
    assert ["active_series", "287"] in [line.split()[:2] for line in capsys.readouterr().out.splitlines()]


@pytest.mark.parametrize("service", ["100ms", "uniform(90ms, 110ms)"])
def test_expected_quantile_between_fast_and_slow_requests(service):
    """Exactly one request in a hundred is slow, so the 99th percentile is the slowest of the fast ones."""
    pool = {"servers": 100, "slow_servers": 1, "jobs": 10000}
    run = dl.run("observability.metric_store", service=service, quantile=0.99, **pool)
    assert run.theory["true_quantile"] == pytest.approx(run.true_quantile, rel=1e-3)
