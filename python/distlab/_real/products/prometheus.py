"""The settings of Prometheus, with the defaults of its `config/config.go`, and of Alertmanager's routes
(`dispatch/route.go`). A range excludes a sample at its very start, as in Prometheus 3."""

from __future__ import annotations

from typing import Any

import numpy as np

from distlab._base.checks import warn
from distlab._real import durations
from distlab._real.omissions import NOTABLE, Omission, given, result
from distlab._real.product import Product, Setting, Values


def _read_positive_duration(value: object) -> float:
    seconds = durations.prometheus(value)
    if seconds == 0:
        raise ValueError("expected a duration above 0")
    return seconds


def _derive_alerts(values: Values) -> dict[str, Any]:
    """Return the alerting parameters.

    Rules see no new data between scrapes, so the model checks at the scrape interval or the evaluation
    interval, whichever is longer.
    """
    if durations.SECONDS["m"] != values["evaluation_interval"] < values["scrape_interval"]:
        warn(
            "preset prometheus: the model checks once for each scrape, not at each evaluation_interval",
            code="left_out",
        )
    return {
        "interval": max(values["evaluation_interval"], values["scrape_interval"]),
        "for_duration": values["for"],
        "keep_firing": values["keep_firing_for"],
    } | {
        name: values[name] for name in ("scrape_interval", "group_wait", "group_interval", "repeat_interval")
    }


def _lacks_rows(stream: Any) -> bool:
    """Whether a service's stream has a gap: a time step above 1.5 times the median step."""
    rows = stream[np.argsort(stream["service"], kind="stable")]
    steps = np.diff(rows["time"])
    steps = steps[(np.diff(rows["service"]) == 0) & (steps > 0)]
    return bool(steps.size and steps.max() > 1.5 * np.median(steps))


def _derive_storage(values: Values) -> dict[str, Any]:
    return {
        "scrape_interval": values["scrape_interval"],
        "retention": values["storage.tsdb.retention.time"],
        "rate_window": values["range"],
        "rollout_rate": "5/d",
        "slow_servers": 1,
    }


SCRAPE_INTERVAL = Setting(
    "scrape_interval",
    "1m",
    _read_positive_duration,
    ("scrape_interval",),
    "1 min unless set. rate() needs two samples in its range.",
    ("global.scrape_interval",),
)

ALERTS = Product(
    "prometheus",
    "Prometheus",
    "observability.alert_policy",
    "prometheus",
    "Alerting rules on a ratio of two rate() expressions, and one route of Alertmanager.",
    _derive_alerts,
    (
        SCRAPE_INTERVAL,
        Setting(
            "evaluation_interval",
            "1m",
            _read_positive_duration,
            ("interval",),
            "Or the interval of the rule's group. The model checks at most once for each scrape.",
            ("global.evaluation_interval", "interval"),
        ),
        Setting(
            "for", "0s", durations.prometheus, ("for_duration",), "One negative check restarts the wait."
        ),
        Setting(
            "keep_firing_for",
            "0s",
            durations.prometheus,
            ("keep_firing",),
            "One positive check restarts the wait.",
        ),
        Setting("group_wait", "30s", durations.prometheus, ("group_wait",), "Of Alertmanager's route."),
        Setting(
            "group_interval", "5m", _read_positive_duration, ("group_interval",), "Of Alertmanager's route."
        ),
        Setting(
            "repeat_interval", "4h", _read_positive_duration, ("repeat_interval",), "Of Alertmanager's route."
        ),
    ),
    (
        Omission(
            "query_offset, and the offset of scrapes from evaluations, which can delay an alert by a scrape.",
            given("scrape_interval") * 0.5 > result("detection_time_mean") * NOTABLE,
            settings=("query_offset", "rule_query_offset"),
        ),
        Omission(
            "Failed scrapes, unless a stream has rows without a value for them, and counter resets; the "
            "preset prometheus_storage has both.",
            given("alert_on_absent") | given("stream", _lacks_rows),
            settings=("scrape_timeout",),
        ),
        Omission(
            "Alertmanager's group_by and silences: all alerts form one group. Alertmanager was not measured.",
            given("grouping") & given("dependents"),
            settings=("group_by",),
        ),
    ),
)

STORAGE = Product(
    "prometheus_storage",
    "Prometheus",
    "observability.metric_store",
    "prometheus",
    "Scrapes, the size of their samples, rate() and histogram_quantile().",
    _derive_storage,
    (
        SCRAPE_INTERVAL,
        Setting("storage.tsdb.retention.time", "15d", _read_positive_duration, ("retention",)),
        Setting(
            "range",
            "5m",
            _read_positive_duration,
            ("rate_window",),
            "Of a query, as in rate(x[5m]); it has no default.",
            in_product="(the range of a selector)",
        ),
    ),
    (
        Omission(
            "The index, the write-ahead log, and the header and checksum of each chunk.",
            ~given("bytes_per_sample") | (given("retention") * NOTABLE < given("block_duration")),
        ),
        Omission("storage.tsdb.retention.size.", settings=("storage.tsdb.retention.size",)),
        Omission(
            "The rate() of Prometheus 2, which counts a sample on the left edge of a range. The "
            "model follows 3.",
            ~(given("rate_window") > given("scrape_interval") * 2),
        ),
    ),
)

PRODUCTS: tuple[Product, ...] = (ALERTS, STORAGE)
