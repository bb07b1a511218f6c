"""A pulse or a recording that does not do what its parameters suggest gets a warning."""

import warnings

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._inputs.call import resolve
from distlab._stored.old_defaults import restore_setup

SCALER, STATION = "services.autoscaler", "queueing.station"
RECORDING = "time=0; time=1; time=1.5; time=6"  # three gaps in 6 s
MODELS = [dl.Model(name) for name in _core.models()]
WITH_PROFILE = [model.name for model in MODELS if "burst_share" in model.fields and "profile" in model.fields]
WITH_RECORDING = [model.name for model in MODELS if "arrival_times" in model.fields]


def run_quietly(model, **setting):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return dl.run(model, **setting, seed=1)


def sentences_about(subject, model, **setting):
    run = run_quietly(model, **setting)
    return " ".join(warning.sentence for warning in run.warnings if warning.subject == subject)


@pytest.mark.parametrize("model", WITH_PROFILE)
def test_a_pulse_says_that_it_comes_once_or_never(model):
    pulse = {"profile": "pulse", "duration": 12}
    assert "a single pulse" in sentences_about("period", model, **pulse, period=2)
    assert "a single pulse" not in sentences_about("period", model, **pulse, period=11)
    assert "comes too late" in sentences_about("profile", model, **pulse, period=100)


def test_the_advice_for_repeated_pulses_repeats_them():
    with pytest.warns(dl.DistlabWarning, match="a single pulse"):
        once = dl.run(SCALER, peak_factor=3, period=100, burst_share=0.5, duration=400)
    rows = "; ".join(f"kind=load, amount=3, at={start}, lasts=50" for start in range(50, 400, 100))
    repeated = run_quietly(SCALER, profile="steady", faults=rows, duration=400)
    assert once.offered == pytest.approx(1000 * (350 + 3 * 50) / 400)
    assert repeated.offered == pytest.approx(1000 * (200 + 3 * 200) / 400)


def test_a_pulse_that_nobody_asked_for_does_not_warn():
    assert not sentences_about("profile", SCALER, duration=60)


@pytest.mark.parametrize("model", WITH_PROFILE)
@pytest.mark.parametrize("setting", [{"period": 7}, {"peak_factor": 1.5}, {"burst_share": 0.25}])
def test_a_steady_load_refuses_the_parameters_of_other_profiles(model, setting):
    with pytest.raises(ValueError, match=f"{next(iter(setting))} has no effect"):
        dl.run(model, **setting, profile="steady", duration=12)


@pytest.mark.parametrize("model", WITH_RECORDING)
def test_a_recording_keeps_its_pace_unless_the_call_has_a_rate(model):
    given = {"arrival_times": RECORDING, "duration": 12}
    assert resolve(model, given).rows["arrival_rate"] == 0.5
    assert resolve(model, given | {"arrival_rate": 2}).rows["arrival_rate"] == 2
    assert not sentences_about("arrival_times", model, **given)


@pytest.mark.parametrize("recording", ["time=0; time=1e-8", dl.arrivals([0, 1e-8])], ids=["text", "log"])
def test_a_recording_whose_rate_is_out_of_range_is_refused(recording):
    with pytest.raises(ValueError, match="arrival_rate = 1.* is outside"):
        resolve(STATION, {"arrival_times": recording})


def test_each_recording_of_a_sweep_has_its_own_pace():
    even = ["time=0; time=1; time=2", "time=0; time=0.25; time=0.5"]
    sweep = dl.sweep(
        STATION, arrival_times=dict(zip("ab", even, strict=True)), service="10ms", jobs=1000, reps=1
    )
    assert sweep.mean("throughput").tolist() == pytest.approx([1, 4], rel=0.01)


@pytest.mark.parametrize(
    ("model", "rate"), [(STATION, "arrival_rate"), ("services.load_balancer", "offered_load")]
)
def test_a_stored_recording_keeps_the_rate_of_its_release(model, rate):
    restored = restore_setup(f"{model}(arrival_times=({RECORDING}))", "0.5.0")
    assert f"{rate}={dl.models()[model].field(rate).default}" in restored


def test_a_recording_says_that_the_default_length_repeats_it():
    recorded = dl.arrivals(np.arange(1000) / 50)
    assert "repeats about 100 times" in sentences_about("arrival_times", STATION, **recorded)
    assert not sentences_about("arrival_times", STATION, **recorded, duration=20)
