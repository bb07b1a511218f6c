"""The conclusions of L10.10. The tests run them with the notebook's variables."""

from distlab.lesson.graders import gate_settings

STORE = "replication.leader_follower_store"


def claim_ticks():
    """Of the three lines, only the one for retries passes.

    A system with every box ticked can fail a gate

    To test a box, inject a fault and compare the result with a bound.
    """
    again = dl.readiness_gate(site, {"ticked": ticked}, only=lines, designs=["ticked"], seed=2)
    for verdicts in (three.verdicts("ticked"), again.verdicts("ticked")):
        assert [verdicts[line] for line in lines] == ["pass", "fail", "fail"]
    assert len(gate.verdicts("ticked")) == 20
    assert (
        one_line.verdicts() == {"failover": "pass"}
        and one_line.replay("failover")["lost"] == 0 < evidence["lost"]
    )


def claim_one_number():
    """All six settings of the wait for a follower tick the same box."""
    longer = dl.readiness_gate(site, {"longer": {"orders": "ack=any, ack_timeout=1.5s"}}, only=["failover"])
    assert longer.verdicts("longer") == {"failover": "pass"}


def claim_gaps():
    """Some lines fail because the list has no box for them: nobody asked about timeouts, or about an empty
    cache."""
    for design in ("base", "ticked"):
        assert {gate.verdicts(design)[line] for line in ("replica_hang", "cold_cache")} == {"fail"}


def claim_both_ways():
    """the boxes mend some lines and break others"""
    without_boxes, with_boxes = (set(gate.open_lines(design)) for design in ("base", "ticked"))
    assert without_boxes - with_boxes and with_boxes - without_boxes


def claim_wait():
    """Only a wait that outlasts the cut saves the writes, and a longer cut would beat that too."""
    lost = losses.mean("lost")
    assert lost[:4].min() > 10 and lost[4:].max() == 0
    longer = "kind=isolate, node=0, time=3s, duration=2s; kind=crash, node=0, time=5s"
    beaten = dl.run(
        STORE, apply_time="exponential(0.9ms)",
        ack="any", ack_timeout=1.5, write_rate=20, faults=longer, duration=22, seed=1
    )
    assert beaten["lost"]


def claim_trade():
    """A mechanism can pass one line and fail another

    the breaker that fails recovery is what passes retry_storm
    """
    open_loop = {"services": "replicas=3, max_attempts=3"}
    assert gate.verdicts("ticked")["retry_storm"] == "pass"
    assert dl.readiness_gate(site, {"open": open_loop}, only=["retry_storm"]).verdicts("open") == {
        "retry_storm": "fail"
    }
    with_breaker, without = (
        dl.readiness_gate({"services": gate_settings.services(4, 0.03, "always", wait)}, reps=4).verdicts()
        for wait in (60, 0)
    )
    assert (with_breaker["retry_storm"], with_breaker["recovery"]) == ("pass", "fail")
    assert (without["retry_storm"], without["recovery"]) == ("fail", "pass")


def claim_alerts():
    """The alert on the database pages when nobody is harmed, and stays silent when the reviews hang.

    An alert on one cause misses outages with other causes.
    """
    seen = [[one for (one,) in row.values()] for row in noticed.values()]
    assert seen == [["false alarm", "silent"], ["misses it", "pages"], ["pages", "pages"]]
    assert gate.replay("transient_errors", "ticked").success_ratio > 0.995
    assert gate.replay("optional_hang", "ticked").success_ratio < 0.5


def check_the_writes_lost_with_a_short_wait():
    check("writes lost with a wait of 500 ms", 20, losses.sel(ack_timeout=0.5), column="lost")


def check_a_majority_loses_nothing():
    runs = dl.sweep(
        STORE, apply_time="exponential(0.9ms)",
        ack="majority", write_rate=20, faults=cut, duration=22, reps=20, seed=1
    )
    check("writes lost when a majority must confirm", 0, runs, column="lost")


def numbers():
    says("the site passes # of 20", 20 - len(gate.open_lines("ticked")))
    says("With none, it passes #:", 20 - len(gate.open_lines("base")))


def failing_lines(*changes):
    return {line for line, verdict in edited(*changes).mine.verdicts().items() if verdict != "pass"}


def edit_1():
    failing = [failing_lines(f"breaker_wait={wait}") for wait in (0.1, 1, 7, 10)]
    assert failing == [{"retry_storm"}, set(), set(), {"recovery"}]


def edit_2():
    assert ["sale" in failing_lines(("*=3", f"*={factor}")) for factor in (4, 5)] == [False, True]


def edit_3():
    two = ('"recovery", "sale"]', '"recovery", "sale", "transient_errors"]'), "max_attempts=2"
    assert "transient_errors" not in failing_lines(*two)
    assert "retry_storm" in failing_lines(*two, (', breaker="calls", breaker_wait="60s"', ""))
