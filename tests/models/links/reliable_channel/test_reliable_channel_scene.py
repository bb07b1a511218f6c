"""The scene of a transfer against its messages and metrics, and the generals against their odds."""

import pytest

from staging import Staged, example, variations

NAME = "links.reliable_channel"


@pytest.mark.parametrize("protocol", ["stop_and_wait", "go_back_n", "selective_repeat", "aimd"])
def test_each_end_shows_only_what_can_have_reached_it(protocol):
    fixed = {"protocol": protocol, "payload": 14000, "mss": 1000, "sequence_bits": 32, "bug": "none"}
    compared = 0
    for staged in (s for s in variations(NAME, 3, fixed=fixed) if s.whole):
        run = staged.run()
        assert staged.state(0, "transmissions", staged.end) == round(14 * run.transmissions), staged
        for row in (row for row in staged.items if row.kind in ("acknowledged", "early", "delivered")):
            arrivals = [
                m.end
                for m in staged.messages
                if m.kind == "data" and m.fate == "arrived" and m.number == row.key
            ]
            assert min(arrivals) <= row.time, staged
            compared += 1
    assert compared > 50


def test_go_back_n_repeats_the_window_and_selective_repeat_one_packet():
    for protocol, again in (("go_back_n", [5, 6, 7, 8, 9]), ("selective_repeat", [5])):
        staged = Staged(NAME, 7, example(NAME) | {"protocol": protocol})
        (timeout,) = staged.moments("timeout")
        assert "packet 5 " in timeout.caption
        assert (
            sorted(m.number for m in staged.messages if m.kind == "data" and m.time == timeout.time) == again
        )


@pytest.mark.parametrize("messages", [1, 4])
def test_the_cases_with_a_lone_general_have_the_probability_of_the_run(messages):
    staged = Staged(NAME, 1, {"protocol": "two_generals", "exchange": messages, "loss": 0.2})
    cases = staged.held("cases", -1, staged.end)
    alone = [0.8**n * (0.2 if n < messages else 1) for n, case in cases.items() if case.attackers == 1]
    assert len(cases) == messages + 1 and sum(alone) == pytest.approx(staged.run().lone_attack)
    assert staged.drawn(staged.end)["problems"] == []


def test_the_caption_names_the_packets_that_go_back_n_repeats():
    (moment,) = Staged(NAME, 7, example(NAME)).moments("again")
    assert moment.caption.startswith("Packet 5 ") and moment.caption.endswith("up to 9.")


def test_a_sequence_number_that_wraps_is_not_called_the_number_of_the_packet():
    staged = Staged(NAME, 7, example(NAME) | {"sequence_bits": 2, "send_window": 3})
    assert staged.moments("lost")[0].caption.startswith("A packet with the sequence number 1 ")


def test_a_packet_is_not_called_lost_before_its_receiver_has_crashed():
    staged = Staged(NAME, 7, example(NAME) | {"loss": 0, "faults": "kind=crash, node=1, at=0.3s, lasts=0.6s"})
    assert min(moment.time for moment in staged.moments("lost")) > 0.3


def test_the_end_says_so_if_the_transfer_fails_or_no_general_is_ever_alone():
    for more, words in (
        ({"faults": "kind=crash, node=1, at=0.7s", "send_window": 1}, "never completed"),
        ({"protocol": "two_generals", "loss": 0}, "never occurs"),
    ):
        assert words in Staged(NAME, 7, example(NAME) | more).scene.moments[-1].caption
