"""Apache Pekko's failure detectors against links.failure_detector."""

from __future__ import annotations

import random
from typing import Any

from real.witnesses.witness import Faults, Figure, Settings, Witness, log_uniform

OBSERVERS = 3

# The manual's parameters for the defaults of these sections of Pekko's configuration.
PHI_SECTION = "pekko.cluster.failure-detector"
DEADLINE_SECTION = "pekko.cluster.multi-data-center.failure-detector"
DEFAULTS: dict[str, dict[str, Any]] = {
    PHI_SECTION: {
        "detector": "pekko",
        "heartbeat_interval": 1,
        "margin": 3,
        "phi": 8,
        "deviation_min": 0.1,
        "window": 1000,
    },
    DEADLINE_SECTION: {
        "detector": "fixed",
        "timer_from": "last_arrival",
        "heartbeat_interval": 3,
        "timeout": 13,
    },
}
PARAMETER_OF_SETTING = {
    "heartbeat-interval": "heartbeat_interval",
    "acceptable-heartbeat-pause": "margin",
    "threshold": "phi",
    "min-std-deviation": "deviation_min",
    "max-sample-size": "window",
}


def draw_distribution(rng: random.Random, scale: float) -> dict[str, Any]:
    """Draw the shape and arguments of a distribution whose values are of the order of `scale`."""
    arguments = {
        "uniform": {"low": 0, "high": 2 * scale},
        "exponential": {"mean": scale},
        "lognormal": {"median": scale, "sigma": log_uniform(rng, 0.3, 1.5)},
        "pareto": {"alpha": log_uniform(rng, 1.2, 3), "low": scale / 2, "high": 50 * scale},
    }
    shape = rng.choice(list(arguments))
    return {"shape": shape, "arguments": {name: round(x, 6) for name, x in arguments[shape].items()}}


def write_distribution(distribution: dict[str, Any]) -> str:
    arguments = ", ".join(f"{name}={value}" for name, value in distribution["arguments"].items())
    return f"{distribution['shape']}({arguments})"


def draw_overrides(rng: random.Random, section: str) -> Settings:
    """Draw the settings that a user changes. Pekko counts in whole milliseconds."""
    if rng.random() < 0.25:
        return {}
    interval = log_uniform(rng, 0.2, 5)
    overrides: Settings = {
        "heartbeat-interval": interval,
        "acceptable-heartbeat-pause": 0 if rng.random() < 0.2 else round(interval * rng.uniform(0.1, 4), 3),
    }
    if section == PHI_SECTION:
        overrides["threshold"] = log_uniform(rng, 2, 16)
        overrides["min-std-deviation"] = round(log_uniform(rng, 0.01, 0.5), 3)
        overrides["max-sample-size"] = round(log_uniform(rng, 10, 1000))
    return overrides


def draw_faults(rng: random.Random, kind: str, interval: float, duration: float) -> Faults:
    """Draw up to four faults of the observed process, each in its own part of the run."""
    count = rng.randint(1, 4)
    part = 0.8 * duration / count
    faults = []
    for number in range(count):
        at = 0.1 * duration + part * (number + rng.uniform(0, 0.4))
        longest = 30 * interval if kind == "crash" else part / 2
        lasts = log_uniform(rng, 2 * interval, min(longest, part / 2))
        fault = {"kind": kind, "node": 0, "at": round(at, 3), "lasts": lasts}
        if kind == "degrade":
            fault["amount"] = log_uniform(rng, 0.1, 0.8)
        if kind == "slow_link":
            fault["amount"] = log_uniform(rng, 3, 100)
        faults.append(fault)
    return faults


def draw(rng: random.Random, kind: str) -> tuple[Settings, Faults]:
    section = PHI_SECTION if rng.random() < 0.8 else DEADLINE_SECTION
    overrides = draw_overrides(rng, section)
    interval = overrides.get("heartbeat-interval", DEFAULTS[section]["heartbeat_interval"])
    duration = round(interval * log_uniform(rng, 200, 3000))
    delay_in_intervals = log_uniform(rng, 0.1, 2) if kind == "jitter" else log_uniform(rng, 0.002, 0.3)
    settings = {
        "section": section,
        "overrides": overrides,
        "observers": OBSERVERS,
        "duration": duration,
        "warmup": round(10 * interval, 3),
        "delay": draw_distribution(rng, interval * delay_in_intervals),
        "loss": log_uniform(rng, 0.02, 0.4) if kind == "loss" else rng.choice([0, 0.001, 0.01]),
    }
    if kind in ("pause", "link_cut"):
        settings[kind] = {
            "rate": log_uniform(rng, 0.003 / interval, 0.05 / interval),
            "length": draw_distribution(rng, interval * log_uniform(rng, 0.5, 10)),
        }
    is_planned = kind in ("crash", "degrade", "slow_link")
    return settings, draw_faults(rng, kind, interval, duration) if is_planned else []


def setup(settings: Settings) -> tuple[str, dict[str, Any]]:
    parameters = dict(DEFAULTS[settings["section"]])
    overrides = settings["overrides"]
    if settings["section"] == PHI_SECTION:
        parameters |= {PARAMETER_OF_SETTING[name]: value for name, value in overrides.items()}
    elif overrides:
        parameters["heartbeat_interval"] = overrides["heartbeat-interval"]
        parameters["timeout"] = overrides["heartbeat-interval"] + overrides["acceptable-heartbeat-pause"]

    parameters |= {name: settings[name] for name in ("observers", "duration", "warmup", "loss")}
    parameters |= {"delay": write_distribution(settings["delay"]), "pause_rate": 0}
    for trouble in ("pause", "link_cut"):
        if trouble in settings:
            parameters[f"{trouble}_rate"] = settings[trouble]["rate"]
            parameters[trouble] = write_distribution(settings[trouble]["length"])
    return "links.failure_detector", parameters


WITNESS = Witness(
    title="Apache Pekko",
    libraries={"org.apache.pekko:pekko-cluster_2.13": "1.2.1", "com.google.code.gson:gson": "2.15.0"},
    model="links.failure_detector",
    kinds=("jitter", "loss", "pause", "link_cut", "crash", "degrade", "slow_link"),
    figures={
        "detection_time_mean": Figure("Mean time to detect a crash"),
        "mistake_rate": Figure("Wrong suspicions per second and observer", floor=1e-4),
        "mistake_duration_mean": Figure("Mean length of a wrong suspicion"),
        "suspected": Figure(
            "Share of time that the live process is suspected", 1e-4, lambda runs: 1 - runs["accuracy"]
        ),
        "disagreement": Figure("Share of time that observers disagree", floor=1e-4),
    },
    scenarios=140,
    reps=30,
    draw=draw,
    setup=setup,
    harness="""Pekko's PhiAccrualFailureDetector and DeadlineFailureDetector decide, with a virtual clock.
        A quarter of the scenarios leave all settings at the defaults of Pekko's reference.conf.
        The heartbeats and the network are the harness's own. Not tried: the cluster around the detector,
        which asks for each heartbeat and looks at the verdict once a second.""",
    quirks=(
        """Today's scores hold for `detector=pekko`. `detector=phi` has no acceptable-heartbeat-pause, and
        learns from outages.""",
        "Until the first heartbeat arrives, Pekko trusts the process and the model suspects it.",
    ),
)
