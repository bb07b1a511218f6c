"""Results that no call has diagnosed: those stored by version 0.3.0, and replays of single rows."""

import lzma
import pickle
from pathlib import Path

import pytest

import distlab as dl

STORED = Path(__file__).resolve().parents[2] / "stored" / "warned_0_3_0"


def list_codes(result):
    return [(notice.code, notice.points) for notice in result.warnings]


@pytest.mark.parametrize("form", ["file", "pickle"])
def test_a_result_of_0_3_0_tells_of_overload_and_keeps_its_sentences(form):
    if form == "file":
        sweep, run = (dl.load(STORED / name) for name in ("sweep.npz", "run.npz"))
    else:
        sweep, run = pickle.loads(lzma.decompress((STORED / "both.pickle.xz").read_bytes()))
    assert list_codes(sweep) == [("overload", (1,)), ("other", ())]
    assert list_codes(run) == [("overload", ()), ("other", ())]
    assert "comes too late" in run.remarks[1]
    assert sweep.array[1, 0].tobytes() == run.array.tobytes()
    with pytest.warns(dl.DistlabWarning, match="differs from the saved one: queue_length_mean"):
        again = run.replay()
    # Under overload, that release included the time after the last arrival in these means.
    differing = [name for name in run.array.dtype.names if again.array[name] != run.array[name]]
    assert set(differing) - set(run.unrecorded) == {"queue_length_mean", "in_system_mean"}


@pytest.mark.filterwarnings("error")
def test_a_replay_has_the_warnings_of_its_own_row_and_raises_none():
    # 300 jobs arrive within about 30 s at the first point, and are served within about 3 s at the second.
    settings = {"jobs": 300, "faults": "kind=crash, node=0, at=15s, lasts=10ms"}
    with pytest.warns(dl.DistlabWarning):
        sweep = dl.sweep("queueing.station", arrival_rate=[10, 150], reps=2, **settings)
    assert list_codes(sweep) == [("overload", (1,))]
    assert list_codes(sweep.replay(0)) == []
    assert list_codes(sweep.replay(1)) == [("overload", ()), ("unreached", ())]


def test_the_run_of_a_setup_has_its_warnings():
    run = dl.run_setup("queueing.station(arrival_rate=150, jobs=300)", "1")
    assert list_codes(run) == [("overload", ())]
