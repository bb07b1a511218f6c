"""The conclusions of L05.06. The tests run them with the notebook's variables."""

from pathlib import Path

from distlab.lesson.graders import topic_settings

LOG = "messaging.partitioned_log"
KAFKA = dl.preset("kafka", settings={"partitions": 3, "replication.factor": 3})


def claim_offsets():
    """one committed offset for each partition, and its lag is what lies beyond

    P1 has a lag of three
    """
    events = [
        event.text for event in lesson.walks[1].events if event.time <= lesson.walks[1].steps[-1]["time"]
    ]
    assert [text for text in events if text.startswith("P1 has committed")][-1].endswith("=3")
    assert sum(text.startswith("P1 puts stored") for text in events) == 6
    assert [text for text in events if text.startswith("has lag")][-1] == "has lag=3"


def claim_minimum():
    """A short stall loses nothing, and a long one loses the whole partition

    waits for the in-sync replicas, which can be the leader alone

    With `min.insync.replicas=2`, neither loses any

    acknowledged records survive the loss of one disk
    """
    lost = nights.mean("records_lost")
    assert not lost[:3].any() and not lost[:, 1].any() and (lost[3:, 0] > 100).all() and real[1].real == 0
    rough = dict(arrival_rate=10, consumers=0, heal_time=180, replica_delay="exponential(20ms)")
    for seed in range(3):
        run = dl.run(KAFKA, **rough, **night(55), seed=seed, keep="records")
        rows = run.table("records")
        assert run.records_lost == ((rows["partition"] == 0) & (rows["sent"] < 59.9)).sum()
    assert dl.sweep(KAFKA, **rough, **night(550), min_insync=2, reps=5, seed=2).mean("records_lost") == 0


def claim_conditions():
    """protects no acknowledged record

    the model loses records in the story's night even with `min.insync.replicas=2`
    """
    bad = dict(**night(55), min_insync=2, arrival_rate=10, consumers=0, heal_time=180, reps=5, seed=3)
    assert dl.sweep(KAFKA, **bad, acks="leader").mean("records_lost") > 100
    remembered, forgotten = dl.sweep(KAFKA, **bad, elr=[True, False]).mean("records_lost")
    assert remembered == 0 < forgotten


def claim_latency():
    """a write takes at least one more round trip

    Consumers gain nothing from a lower setting
    """
    every, leader = waits.sel(acks="acks=all"), waits.sel(acks="acks=1")
    for k, delay in enumerate(waits.coords["replica_delay"]):
        assert every.mean("latency_mean")[k] >= leader.mean("latency_mean")[k] + 1.999 * delay
    assert (abs(leader.mean("watermark_delay_p50") / every.mean("watermark_delay_p50") - 1) < 0.02).all()


def claim_power():
    """A power cut on all replicas loses what came since the last flush"""
    for minimum in 2, 3:
        cut = dict(**power, power_loss_at=15.5, min_insync=minimum, reps=10, seed=1)
        cached, flushed = dl.sweep(LOG, **cut, flush=["page_cache", "messages"]).mean("records_lost")
        assert abs(cached - 155) < 15 and flushed == 0


def claim_unclean():
    """An unclean election brings a partition back sooner, at the price of acknowledged records"""
    both = dl.sweep(LOG, **hasty, unclean=[False, True], duration=12, reps=10, seed=1)
    assert both.mean("records_lost").tolist() == [0, 3]
    assert both.mean("writable")[0] < both.mean("writable")[1]


def claim_formulas():
    """copies of a record acknowledged with acks=all ≥ min.insync.replicas"""
    for replicas in 3, 4, 5:
        for minimum in 1, 2, 3, 4:
            found = topic_settings.grader(replicas, minimum, "all", "clean")
            assert found.ok == (replicas > minimum >= 3), (replicas, minimum)


def check_random_crashes():
    crashes = dict(crash_rate=0.5, restart=0.5, crash_kind="process", broker_session=0.3)
    storm = dl.sweep(LOG, **crashes, replica_delay="50ms", min_insync=2, consumers=0, reps=8, seed=1)
    check("guarantees broken when brokers crash at random", 0, storm, column="violations")


def numbers():
    says("one loses the whole partition: # records after", nights.mean("records_lost")[4, 0])
    says("(the diamonds) lost #. With", real[0].real)
    crash = dl.measurements("kafka", "broker_crash", "longest_write", acks="all")[0]
    says("Kafka, the longest write took # s. A", crash.real)


def edit_1():
    assert not edited().mine.sel(fault=[4, 8]).mean("records_lost").any()
    lost = edited("broker_session=2").mine.sel(fault=4, acks="acks=1").mean("records_lost")
    says("fault of 4 s loses about # records", lost, to=10)


def edit_2():
    waits = edited(then='mine.plot(y="latency_max")').mine.sel(acks="acks=all").mean("latency_max")
    assert (abs(waits - [4, 8, 12, 20, 30, 30]) < 1).all()


def edit_3():
    def slowest(*changes):
        turn = edited(('"isolate", node=0', '"clog", node=1'), *changes, then='mine.plot(y="latency_max")')
        return turn.mine.sel(acks="acks=all").mean("latency_max")

    says("# s instead of up to # s", slowest("replica_lag_max=2").max(), slowest().max())
    assert (abs(slowest("replica_lag_max=2", "min_insync=3") - [4, 8, 12, 20, 40, 60]) < 1).all()


def edit_own_settings():
    """To put your own settings through a set of standard failures"""
    Path("server.properties").write_text("default.replication.factor=3\nmin.insync.replicas=2\n")
    Path("producer.properties").write_text("acks=1\n")
    study = 'print(dl.whatif_kafka("server.properties", "producer.properties"))'
    assert "acks=all" in edited(then=study).output
