"""What memberlist adds to the membership service: each rule alone, and the preset against the library."""

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("event: declared dead while they were cut off")
MODEL = "links.gossip_membership"
KINDS = next(c for c in dl.models()[MODEL].outputs["events"].columns if c.name == "kind").choices
PLAIN = {"simulate": "membership", "mode": "push", "fanout": 3, "crashes": 0, "warmup": 1}


def mean(column, model=MODEL, reps=30, **params):
    plain = PLAIN if isinstance(model, str) else {"warmup": 1}
    return dl.sweep(model, **plain | params, reps=reps, seed=1).mean(column)


def memberlist(**settings):
    return dl.preset("memberlist", settings=settings)


def wrong_views_at_end(model, seed, **params):
    return dl.run(model, **params, keep="views", seed=seed).tables["views"]["wrong_views"][-1]


def isolation(seconds):
    return f"kind=isolate, node=0, at=2, lasts={seconds}"


@pytest.mark.parametrize(("without_tcp", "real"), [(False, 0.0289), (True, 0.071)])
def test_as_many_probes_fail_as_in_the_library(without_tcp, real):
    """The real figures are those of memberlist 0.7.0 in virtual time, where TCP loses packets too."""
    preset = memberlist(members=12, DisableTcpPings=without_tcp)
    assert mean("failed_probes", preset, loss=0.2) == pytest.approx(real, rel=0.3)


def test_a_probe_over_tcp_follows_its_closed_form():
    """Half a second is left for TCP: enough for one handshake, and two attempts each at ping and ack.

    A lost handshake is repeated after 1 s, and a lost segment after 0.2 s and again after 0.6 s.
    """
    loss = 0.3
    udp_fails = 1 - (1 - loss) ** 2
    tcp_succeeds = (1 - loss) ** 2 * (1 - loss**2) ** 2
    setting = {"nodes": 12, "loss": loss, "indirect_probes": 0, "suspicion_mult": 100}
    without, with_tcp = mean("failed_probes", **setting, tcp_probe=[False, True], reps=60)
    assert without == pytest.approx(udp_fails, rel=0.03)
    assert with_tcp == pytest.approx(udp_fails * (1 - tcp_succeeds), rel=0.03)


def test_the_closed_form_is_not_claimed_for_other_probes():
    for change in ({"tcp_probe": True}, {"variant": "memberlist"}):
        swept = dl.sweep(MODEL, **PLAIN, nodes=8, loss=0.1, duration=5, **change, reps=2)
        assert np.isnan(swept.theory("failed_probes"))


def test_gossip_reaches_a_member_only_while_it_is_recently_dead():
    """Node 0 is declared dead by all, and returns. Nothing but gossip can tell it of its death."""
    alone = {"nodes": 5, "sync_interval": None, "rejoin_interval": None, "retransmit_mult": 50}
    setting = PLAIN | alone | {"faults": isolation(14), "duration": 40, "period": 1, "fanout": 1}
    for seed in range(5):
        never, briefly, long = (
            wrong_views_at_end(MODEL, seed, **setting, gossip_to_dead=time) for time in (0, 0.1, 30)
        )
        assert never > 0 and briefly > 0 and long == 0


def test_poor_health_slows_every_probe_but_in_memberlist_only_the_unanswered():
    """Node 0 hears nobody for a while. Its health then recovers by one step with each answered probe."""
    setting = {"nodes": 3, "lifeguard": True, "suspicion_mult": 1000, "sync_interval": None}
    setting |= {"faults": isolation(30), "variant": ["basic", "memberlist"]}
    sent = [mean("message_rate", **setting, duration=end) * 3 * end for end in (50, 60)]
    basic, as_memberlist = (sent[1] - sent[0]) / 10 / 3
    assert as_memberlist == pytest.approx(2, rel=0.02)  # a ping and an ack in each interval
    assert basic < 1.8


def test_an_exchange_over_tcp_outlasts_the_end_of_a_cut():
    """Attempts to rejoin are rare. With a long timeout, one that begins during the cut keeps trying."""
    setting = PLAIN | {"nodes": 2, "sync_interval": None, "rejoin_interval": 1000, "duration": 2000}
    setting |= {"faults": "kind=isolate, node=0, at=1, lasts=1000"}
    at_once, patient = mean("wrong_views", **setting, sync_timeout=[None, 2000], reps=40)
    assert patient < at_once - 0.02


def test_only_serf_heals_a_long_partition():
    cut = {"faults": dl.faults(dl.fault("partition", members=[0, 1, 2], at=2, lasts=120)), "duration": 300}
    for seed in range(3):
        assert wrong_views_at_end(memberlist(members=6), seed, **cut) == pytest.approx(0.6)
        assert wrong_views_at_end(memberlist(members=6, serf=True), seed, **cut) == 0


def test_a_forgotten_member_returns_without_refuting_its_death():
    for seconds, refutes in ((20, True), (100, False)):
        crash = f"kind=crash, node=0, at=2, lasts={seconds}"
        run = dl.run(memberlist(members=6), faults=crash, duration=150, keep=["events", "views"], seed=1)
        assert (KINDS.index("refutes") in run.table("events")["kind"]) == refutes
        assert run.tables["views"]["wrong_views"][-1] == run.violations == 0


def test_the_lists_agree_again_after_all_faults_at_once():
    plan = (
        "kind=pause, node=1, at=3, lasts=20; kind=crash, node=2, at=5, lasts=50; "
        "kind=pause, node=2, at=3, lasts=4; kind=degrade, node=3, at=2, lasts=40, amount=0.7; "
        "kind=isolate, node=4, at=10, lasts=60"
    )
    for seed in range(5):
        run = dl.run(memberlist(serf=True), faults=plan, joins=2, duration=400, keep="views", seed=seed)
        assert run.tables["views"]["wrong_views"][-1] == run.violations == 0


def test_lists_are_exchanged_less_often_in_a_large_cluster():
    """Without news, a node sends a ping and an ack a second, and two messages for each of its exchanges."""
    rates = mean("message_rate", memberlist(PushPullInterval="1s"), nodes=[32, 33, 65], duration=30, reps=2)
    assert rates == pytest.approx([2 + 2, 2 + 2 / 2, 2 + 2 / 3], rel=0.01)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("profile", ["lan", "wan", "local"])
def test_nothing_goes_wrong_by_default(profile):
    run = dl.run(memberlist(profile=profile))
    assert run.wrong_views == run.failed_probes == run.false_suspicions == 0


def test_a_setting_replaces_that_of_the_profile():
    preset = memberlist(profile="wan", gossip_nodes=2, PushPullInterval=0, GossipToTheDeadTime="1m30s")
    assert (preset["probe_interval"], preset["suspicion_mult"], preset["sync_timeout"]) == (5, 6, 30)
    assert (preset["fanout"], preset["sync_interval"], preset["gossip_to_dead"]) == (2, None, 90)


def test_settings_that_cannot_work_are_named():
    with pytest.raises(ValueError, match="ReconnectInterval has no effect without serf"):
        memberlist(ReconnectInterval="5s")
    with pytest.raises(ValueError, match=r"ProbeTimeout \(3 s\) must be at most ProbeInterval \(1 s\)"):
        memberlist(profile="wan", ProbeInterval="1s")
    with pytest.raises(ValueError, match="GossipInterval.*above 0"):
        memberlist(GossipInterval=0)


@pytest.mark.parametrize(
    "rule", [{"variant": "memberlist"}, {"tcp_probe": True}, {"gossip_to_dead": 1}, {"sync_timeout": 1}]
)
def test_a_search_refuses_the_rules_that_need_a_clock(rule):
    with pytest.raises(ValueError, match="a search has no clock"):
        dl.search_schedules(MODEL, **rule)
