"""The conclusions of L05.07. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import sticky_assignor

LOG = "messaging.partitioned_log"
by_range, in_turn, by_sticky = joins.sel(consumers=10).mean("partitions_moved")
PROTOCOLS = {
    "Eager": dict(assignor="sticky", group_protocol="classic"),
    "Cooperative": dict(assignor="cooperative_sticky", group_protocol="classic"),
    "Server-side": dict(assignor="sticky", group_protocol="server_side"),
}
every = dl.axis("protocol", PROTOCOLS, dict)
(pause,), (again,) = (
    [row for row in dl.measurements("kafka", "group", figure, change="crash") if len(row.setting) == 1]
    for figure in ("longest_pause", "reprocessed")
)


def claim_moves():
    """Only sticky moves no more than the newcomer's share

    A sticky assignor moves as few partitions as possible
    """
    assert by_sticky == 9 and 30 < by_range < 40 and in_turn > 90
    for count in joins.coords["consumers"].tolist():
        members = [str(k) for k in range(count + 1)]
        fewest = (
            sticky_assignor.fewest_moves(members, [members[k % count] for k in range(100)])
            if count < 20
            else None
        )
        moved = joins.sel(consumers=count, assignor="sticky").mean("partitions_moved")
        assert moved == 100 // (count + 1) and fewest in (None, moved)


def claim_protocols():
    """The eager group stops all three

    A cooperative rebalance stops only the partition that moves, but here for longer
    """
    rough = dl.sweep(LOG, every, **third, delay="exponential(20ms)", reps=50, seed=2)
    assert rough.mean("partitions_revoked").tolist() == [3, 1, 1]
    eager, cooperative, _ = rough.mean("longest_pause")
    assert cooperative > eager + 1


def claim_slow_member():
    """its pause can then be as long as the cooperative one"""
    slow = dict(consumers=10, partitions=100, service="exponential(5s)", poll_records=1, arrival_rate=2)
    runs = dl.sweep(LOG, every, **third | slow | dict(duration=120, change_at=20), reps=20, seed=2)
    eager, cooperative, _ = runs.mean("longest_pause")
    assert eager > 10 and eager > 0.8 * cooperative


def claim_cap():
    """Consumers beyond the number of partitions add nothing"""
    rates = sizes.mean("consumer_throughput")
    assert (rates[:5] < rates[1:6]).all() and abs(rates[5:] - rates[5]).max() < 1
    assert abs(rates[5] - 600) < 5


def claim_handover():
    """A clean handover repeats nothing

    its partitions wait for about a session timeout, and everything since the last commit is processed again
    """
    longer = TRIO | dict(duration=60, heal_time=10, reps=15, seed=2)
    clean = dl.sweep(LOG, **longer, group_change="leave")
    assert clean.mean("reprocessed") == clean.mean("records_skipped") == 0 < clean.mean("partitions_moved")
    crashed = dl.sweep(LOG, **longer | CRASH | dict(session_timeout=45))
    assert crashed.mean("reprocessed") > 0 == crashed.mean("records_skipped")
    assert abs(crashed.mean("longest_pause") - 45) < 3 and abs(pause.real - 45) < 3


def claim_static():
    """Nothing moves if a static member is back before its session ends"""
    moved = dl.sweep(LOG, **static, consumer_restart=[40, 50], reps=5, seed=1).mean("partitions_moved")
    assert moved[0] == 0 < moved[1]


def claim_other_assignors():
    """as few partitions as possible may change their owner"""

    def from_richest_to_poorest(members, owners):
        for partition, name in enumerate(owners):
            if name not in members:
                owners[partition] = min(members, key=owners.count)
        while True:
            poor, *_, rich = sorted(members * 2, key=owners.count)
            if owners.count(rich) - owners.count(poor) < 2:
                return tuple(owners)
            owners[owners.index(rich)] = poor

    assert sticky_assignor.grader(from_richest_to_poorest).ok


def check_moves_by_formula():
    check("partitions moved, against the dashed lines", "theory", joins, column="partitions_moved")


def check_one_owner():
    protocols = dl.sweep(LOG, every, **third, reps=20, seed=1)
    check("partitions with two owners, in all three protocols", 0, protocols, column="violations")


def numbers():
    says("one joins ten, range moves # partitions on", by_range)
    says("on average, and round robin #. Only sticky", in_turn)
    says("more than the newcomer's share, #. The diamonds", by_sticky)
    says("left such partitions unread for # s. At", pause.real)
    says("the topic, it then repeated # records on", again.real)


def edit_1():
    def crossing(seconds):
        mine = edited(f"heartbeat_interval={seconds}").mine
        eager, cooperative = mine.mean("pause_time")
        return np.interp(0, eager - cooperative, mine.coords["assign_cost"])

    says("cross near # s, # s and # s", *map(crossing, (1, 3, 10)))


def edit_2():
    eager, cooperative = edited(('y="pause_time"', 'y="longest_pause"')).mine.mean("longest_pause")
    assert np.allclose(cooperative - eager, 3, atol=0.3)


def edit_3():
    crash = 'group_change="crash", consumer_restart=None'
    usual, shorter = (edited(crash, *more).mine.mean("pause_time") for more in ([], ["session_timeout=10"]))
    says("it saves # s on the average", (usual - shorter).mean())
    says("the protocol at most # s", (usual[0] - usual[1]).max())


def edit_4():
    restart = 'group_change="restart", consumer_restart=30'
    usual = edited(restart).mine.mean("longest_pause")
    kept = edited(restart, "static_members=True", warns=["flat_axis"]).mine.mean("longest_pause")
    says("from # to # s to at least # s", usual.min(), usual.max(), kept.min())
