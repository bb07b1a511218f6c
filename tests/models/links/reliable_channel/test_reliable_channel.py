"""Transfers over links that lose packets, against formulas and against every pattern of losses."""

import itertools

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._inputs.call import resolve
from distlab._inputs.model import find

MODEL = "links.reliable_channel"
FIXED = ("stop_and_wait", "go_back_n", "selective_repeat")


def test_stop_and_wait_has_the_efficiency_of_the_textbook():
    """(1 - p) / (1 + 2a): a is the delay over the time on the wire, and acknowledgements are not lost."""
    loss, rtt, bandwidth = 0.1, 0.004, 1.5e6  # a packet takes 1 ms: a = 2
    link = {"loss": loss, "ack_loss": 0, "rtt": rtt, "bandwidth": bandwidth, "handshake_rtts": 0}
    sweep = dl.sweep(MODEL, protocol="stop_and_wait", payload="3MB", reps=20, seed=1, **link)
    efficiency = sweep.mean("transfer_rate") * (1500 / 1460) / bandwidth
    assert efficiency == pytest.approx((1 - loss) / (1 + 2 * 2), rel=0.01)
    found = sweep.stats("transfer_rate")
    assert abs(found["mean"] - sweep.theory("transfer_rate")) < 4 * found["se"]
    assert sweep.mean("transmissions") == pytest.approx(1 / (1 - loss), rel=0.02)


@pytest.mark.parametrize("protocol", ["go_back_n", "selective_repeat"])
@pytest.mark.parametrize("window", [1, 7, 32, 200])
def test_without_losses_the_window_or_the_wire_sets_the_pace(protocol, window):
    """Packet i starts when the wire is free and packet i - window has been acknowledged."""
    packets, rtt, wire, ack = 500, 0.04, 1500 / 12.5e6, 40 / 12.5e6
    starts = []
    for i in range(packets):
        starts.append(0.04 if i == 0 else starts[-1] + wire)
        if i >= window:
            starts[i] = max(starts[i], starts[i - window] + wire + rtt + ack)
    run = dl.run(MODEL, protocol=protocol, send_window=window, loss=0, payload=packets * 1460)
    assert run.completion_time == pytest.approx(starts[-1] + wire + rtt + ack, abs=1e-6)
    assert run.transmissions == 1


def test_a_window_of_64_kib_wastes_a_fast_link():
    """A window per round trip: 6.6 Mb/s of 10 Gb/s at 80 ms."""
    link = {"rtt": "80ms", "bandwidth": 1.25e9, "loss": 0}
    run = dl.run(MODEL, protocol="selective_repeat", send_window=64, mss=1024, payload="50MB", **link)
    assert run.transfer_rate * 8 / 1e6 == pytest.approx(6.55, rel=0.01)
    assert run.transfer_rate_limit * 8 / 1e6 == pytest.approx(6.55, rel=0.001)


def test_aimd_has_the_goodput_of_mathis():
    """1.22 mss / (rtt sqrt(loss)): 1.43 Mb/s at 1 % and 100 ms. Random losses cost a little less."""
    link = {"rtt": "100ms", "ack_loss": 0, "bandwidth": None}
    loss = np.array([0.002, 0.005, 0.01])
    sweep = dl.sweep(MODEL, loss=loss, send_window=1000, payload="60MB", reps=5, seed=1, **link)
    assert sweep.mean("transfer_rate_limit")[2] * 8 / 1e6 == pytest.approx(1.43, abs=0.01)
    np.testing.assert_allclose(sweep.mean("transfer_rate") / sweep.mean("transfer_rate_limit"), 1, atol=0.15)
    np.testing.assert_allclose(sweep.mean("window_mean") * np.sqrt(loss), 1.31, rtol=0.1)  # Ott et al.


@pytest.mark.parametrize("protocol", [*FIXED, "aimd"])
def test_the_payload_arrives_intact_over_a_bad_link(protocol):
    link = {"loss": 0.2, "duplicate": 0.2, "reorder": 0.2}
    sweep = dl.sweep(MODEL, protocol=protocol, payload="200kB", reps=20, seed=1, **link)
    assert sweep.mean("violations") == 0
    assert np.isfinite(sweep.mean("completion_time"))


def test_half_of_the_sequence_numbers_are_enough_and_more_are_refused():
    fits = dl.sweep(
        MODEL, protocol="selective_repeat", sequence_bits=4, send_window=8, loss=0.2, reps=10, seed=1
    )
    assert fits.mean("violations") == 0
    with pytest.raises(ValueError, match="at most half of the numbers"):
        dl.run(MODEL, protocol="selective_repeat", sequence_bits=4, send_window=9)
    dl.run(MODEL, protocol="go_back_n", sequence_bits=4, send_window=15)
    with pytest.raises(ValueError, match="go_back_n"):
        dl.run(MODEL, protocol="go_back_n", sequence_bits=4, send_window=16)


def generals(messages, loss):
    """Smallest probability that one attacks alone, and the safe pairs of rules: by trying everything.

    Both rules are sets of numbers of received messages at which a general attacks.
    """
    best, safe = 1.0, 0
    heard = [(n // 2, (n + 1) // 2) for n in range(messages + 1)]
    chance = [loss * (1 - loss) ** n for n in range(messages)] + [(1 - loss) ** messages]
    rules = [list(itertools.product([False, True], repeat=most + 1)) for most in heard[-1]]
    for first, second in itertools.product(*rules):
        if not (first[-1] and second[-1]) or second[0]:
            continue
        alone = sum(p for (a, b), p in zip(heard, chance, strict=True) if first[a] != second[b])
        best, safe = min(best, alone), safe + (alone == 0)
    return best, safe


@pytest.mark.parametrize("messages", range(1, 9))
def test_no_number_of_messages_makes_two_generals_sure(messages):
    run = dl.run(MODEL, protocol="two_generals", exchange=messages, loss=0.3)
    assert (run.lone_attack, run.safe_rules) == pytest.approx(generals(messages, 0.3))
    assert run.lone_attack == pytest.approx(0.3 * 0.7 ** (messages - 1))
    assert run.safe_rules == 0


def test_a_trace_shows_packets_and_acknowledgements():
    run = dl.run(MODEL, protocol="stop_and_wait", payload=3000, loss=0, trace=True)
    text = run.trace.text()
    assert "data" in text
    assert "ack" in text


def test_a_link_that_loses_everything_is_refused():
    with pytest.raises(ValueError, match="never ends"):
        dl.run(MODEL, loss=1)
    with pytest.raises(ValueError, match="needs about 1e\\+14 transmissions"):
        dl.run(MODEL, loss=0.9999999, payload=1000)
    assert dl.run(MODEL, protocol="two_generals", loss=1).joint_attack == 0


def test_a_transfer_that_would_take_minutes_is_refused():
    with pytest.raises(ValueError, match="needs about 6.85e\\+08 .* use a smaller payload or less loss"):
        dl.run(MODEL, loss=0.999)
    with pytest.warns(dl.DistlabWarning, match="shorter than a round trip"):
        dl.run(MODEL, protocol="selective_repeat", timeout=1e-4, payload=14600)
    with pytest.raises(ValueError, match="a longer timeout or less loss"):
        dl.run(MODEL, protocol="selective_repeat", timeout=1e-6, rtt=10)
    assert dl.run(MODEL, loss=0.99, payload=14600).transmissions > 1000


@pytest.mark.parametrize(("protocol", "loss"), [("go_back_n", 0.5), ("go_back_n", 0.99), ("aimd", 0.9)])
def test_the_estimate_before_a_run_knows_the_protocol(protocol, loss):
    params = {"protocol": protocol, "loss": loss, "payload": 500 * 1460}
    rows = resolve(find(MODEL), params).rows.reshape(-1)
    expected = float(_core.steps(MODEL, rows)[0]) / 1000
    assert dl.run(MODEL, **params).transmissions == pytest.approx(expected, rel=0.3)
