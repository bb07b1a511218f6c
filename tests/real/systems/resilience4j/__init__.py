"""resilience4j's CircuitBreaker and Retry against services.graph. Driver.java runs them in virtual time."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import numpy as np

import distlab as dl
from real import programs
from real.experiment import Experiment, Figure, System, Values, simulate
from real.lab import Lab, Process

REPS = 20
FEW_RUNS = "The prediction is itself a mean of 20 runs. With 200 on each side, the two are 4 % apart."
CALLS = {"arrival_rate": 10, "call_time": 1e-5, "jobs": 30_000, "error_probability": 0, "workers": 1000}
FIGURES = {
    "refused": Figure("Share of attempts that the breaker refuses", metric="refused", difference=FEW_RUNS),
    "permitted": Figure("Share of attempts that it lets through in an outage"),
    "success_ratio": Figure("Share of calls that succeed", metric="success_ratio"),
    "attempts_per_request": Figure("Attempts for each call", metric="attempts_per_request"),
    "breaker_openings": Figure(
        "Times that the breaker opens", metric="breaker_openings", difference=FEW_RUNS
    ),
}


def preset(hangs_at: str = "", hangs_for: str = "", **setting: Any) -> dl.Preset:
    settings = {"maxAttempts": 1} | {name: value for name, value in setting.items() if name not in CALLS}
    calls = {name: setting.get(name, default) for name, default in CALLS.items()}
    service = f"exponential({calls.pop('call_time')}s)"
    if hangs_for:
        calls["faults"] = dl.faults(dl.fault("pause", node=0, at=hangs_at, lasts=hangs_for))
    return dl.preset("resilience4j", settings=settings, service=service, warmup_fraction=0, **calls)


def figures(columns: Any, setting: dict[str, Any]) -> Values:
    """Those that the setting does not fix: in an outage no call succeeds, and one attempt is one attempt."""
    found = {name: columns[name] for name in ("refused", "breaker_openings")}
    if setting["error_probability"] == 1:
        found["permitted"] = 1 - columns["refused"]
    else:
        found["success_ratio"] = columns["success_ratio"]
    if setting.get("maxAttempts", 1) > 1:
        found["attempts_per_request"] = columns["attempts_per_request"]
    return found


def predict(**setting: Any) -> Values:
    return figures(simulate(preset(**setting), REPS), setting)


def start_driver(lab: Lab) -> Process:
    source = Path(__file__).with_name("Driver.java")
    command = (lab.program("java"), "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
    return lab.start("driver", *command, "-cp", programs.classpath("resilience4j"), source, **pipes)


def drive(lab: Lab, setting: dict[str, Any]) -> Values:
    """The columns of the model. The latency is that of the attempt which succeeds."""
    driver, given = lab.shared("driver", start_driver), CALLS | {"maxAttempts": 1} | setting
    counts = []
    for seed in np.random.default_rng(1).integers(2**48, size=REPS):
        print(*(f"{name}={value}" for name, value in given.items()), f"seed={seed}", file=driver.child.stdin)
        counts.append(driver.child.stdout.readline().split())
        if not counts[-1]:
            raise RuntimeError(f"the driver failed: {driver.log.read_text()[-2000:]}")
    attempts, refused, good, openings, waited_ns, recovery_ns = np.array(counts, float).T
    return {
        "refused": refused / attempts,
        "success_ratio": good / given["jobs"],
        "attempts_per_request": attempts / given["jobs"],
        "breaker_openings": openings,
        "latency_mean": waited_ns / good / 1e9,
        "recovery_time": recovery_ns / 1e9,
    }


def measure(lab: Lab, **setting: Any) -> Values:
    return figures(drive(lab, setting), setting)


def version(_: Lab) -> str:
    jar = next((programs.HOME / "resilience4j").glob("resilience4j-circuitbreaker-*.jar"))
    return jar.stem.rpartition("-")[2]


def experiment(text: str, *settings: dict[str, Any], new: tuple[dict[str, Any], ...] = ()) -> Experiment:
    return Experiment(
        text, "services.graph", FIGURES, measure, settings, new, preset, predict, clock=False, live=True
    )


def stressed(text: str, *wanted: Figure, **more: Any) -> Experiment:
    shown = {figure.metric: figure for figure in wanted}

    def measured(lab: Lab, **setting: Any) -> Values:
        return {name: values for name, values in drive(lab, setting).items() if name in shown}

    return Experiment(text, "services.graph", shown, measured, (), preset=preset, clock=False, **more)


REFUSED = Figure("Share of calls that the breaker refuses", None, "refused", worse="higher")
LATENCY = Figure("Mean latency of the calls that succeed", "s", "latency_mean", worse="higher")
SMALL = {"slidingWindowSize": 10, "minimumNumberOfCalls": 5, "waitDurationInOpenState": "5s"}
TIMED = {"slidingWindowType": "TIME_BASED"}
EAGER = {"minimumNumberOfCalls": 20, "waitDurationInOpenState": "10s"}
SLOW_CALLS = {
    "error_probability": 0.02,
    "call_time": 1.2,
    "arrival_rate": 25,
    "slowCallDurationThreshold": "2s",
    "slowCallRateThreshold": 30,
    "slidingWindowSize": 50,
    "minimumNumberOfCalls": 25,
    "waitDurationInOpenState": "15s",
}
GROWING_WAITS = TIMED | {
    "error_probability": 0.2,
    "arrival_rate": 40,
    "slidingWindowSize": 4,
    "minimumNumberOfCalls": 30,
    "failureRateThreshold": 28,
    "waitDurationInOpenState": "8s",
    "maxAttempts": 5,
    "waitDuration": "1s",
    "enableExponentialBackoff": True,
}
BY_SLOWNESS = TIMED | {
    "slidingWindowSize": 10,
    "minimumNumberOfCalls": 10,
    "slowCallRateThreshold": 50,
    "slowCallDurationThreshold": "2s",
}
OVERLOAD = BY_SLOWNESS | {"workers": 4, "call_time": 0.4, "arrival_rate": 25, "jobs": 10_000}
HANG = BY_SLOWNESS | {"workers": 8, "call_time": 0.4, "jobs": 3000, "hangs_at": "30s", "hangs_for": "60s"}

SYSTEM = System(
    "resilience4j",
    ("java", "resilience4j"),
    version,
    {
        "count_window": experiment(
            """30,000 calls arrive at random, 10 a second, and each fails with the same probability. A
            CircuitBreaker with a window of calls guards them, on a virtual clock. Calls take no time, unless
            call_time gives the mean of their exponential times in seconds.""",
            {"error_probability": 0.4},
            {"error_probability": 0.6},
            {"error_probability": 0.3, **SMALL, "permittedNumberOfCallsInHalfOpenState": 3},
            {"error_probability": 1, **SMALL},
            {"error_probability": 0.7, **SMALL},
            {"error_probability": 1, "slidingWindowSize": 4, "waitDurationInOpenState": "5s"},
            {"error_probability": 0.45, "failureRateThreshold": 55},
            {"error_probability": 0.03, "failureRateThreshold": 7},
            new=(SLOW_CALLS,),
        ),
        "time_window": experiment(
            "Calls arrive and fail at random. A CircuitBreaker with a window of seconds guards them.",
            {"error_probability": 0.35, **TIMED, "slidingWindowSize": 10, **EAGER},
            {"error_probability": 1, **TIMED, "slidingWindowSize": 60, "arrival_rate": 1.25, "jobs": 3000},
            {"error_probability": 0.45, **TIMED, "slidingWindowSize": 2, **EAGER, "arrival_rate": 7},
        ),
        "retry": experiment(
            "Calls arrive and fail at random. A Retry around the breaker repeats failed and refused ones.",
            {"error_probability": 0.4, "maxAttempts": 3},
            new=(GROWING_WAITS,),
        ),
        "overload": stressed(
            """Calls arrive 2.5 times as fast as the workers of a service finish them, and wait in its queue.
            None fails, but the breaker opens when too many have been slow.""",
            REFUSED,
            LATENCY,
            Figure("Times that the breaker opens", None, "breaker_openings", worse="higher"),
            new=[OVERLOAD | {"waitDurationInOpenState": wait} for wait in ("5s", "30s")],
            stress="saturation",
            asked="https://github.com/resilience4j/resilience4j/issues/1597",
        ),
        "hang": stressed(
            """A service that is half busy hangs for a minute, and then works off its queue. Callers wait
            without a limit, or report an error to the breaker after timeoutDuration.""",
            REFUSED,
            LATENCY,
            Figure("Time from the end of the hang until calls succeed", "s", "recovery_time", worse="higher"),
            new=[
                HANG | {"waitDurationInOpenState": "10s"},
                HANG | {"waitDurationInOpenState": "10s", "timeoutDuration": "15s"},
            ],
            stress="recovery",
            asked="https://github.com/resilience4j/resilience4j/issues/935",
        ),
    },
)
