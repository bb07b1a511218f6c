"""The conclusions of L05.08. The tests run them with the notebook's variables."""

from pathlib import Path

from distlab.lesson.graders import reordered_orders

LOG = "messaging.partitioned_log"


def claim_partitions():
    """in order within a partition, but not across partitions

    c5 and c6 are processed before b2
    """
    done = [event.fields["record"] for event in lesson.walks[0].events if "puts processed" in event.text]
    assert done == [0, 1, 5, 6, 2, 3, 4]
    for seed in range(20):
        assert not any(line.late for line in reordered_orders.log({"retry", "growth"}, seed))


def claim_retries():
    """of the batches are overtaken: those that were retried

    a retry can reorder records as soon as two batches are in flight
    """
    longer = busy | dict(duration=30, reps=2, seed=2, delay="exponential(5ms)")
    for runs in errors, dl.sweep(LOG, **longer, idempotence=False, produce_errors=0.01):
        overtaken, retried = runs.mean("batches_overtaken"), runs.mean("batches_retried")
        assert overtaken[0] == 0 and (abs(overtaken[1:] / retried[1:] - 1) < 0.05).all()
    assert plain.records_reordered == 1


def claim_conditions():
    """A quiet producer rarely has a second batch in flight

    This needs `acks=all` and at most five batches in flight
    """
    five = busy | dict(max_in_flight=5, reps=3, produce_errors=0.01)
    quiet = dl.sweep(LOG, **five | dict(arrival_rate=10, duration=300), idempotence=False)
    assert quiet.mean("batches_overtaken") < quiet.mean("batches_retried") / 10
    assert dl.sweep(LOG, **five, acks="leader").mean("records_reordered") > 0


def claim_idempotence():
    """Packet loss reorders nothing, and neither do errors with idempotence

    An idempotent producer keeps its order
    """
    assert not packets.mean("records_reordered").any() and not numbered.mean("records_reordered").any()
    rough = dict(partitions=1, consumers=0, delay="exponential(5ms)", produce_errors=0.05, disconnects=0.02)
    runs = dl.sweep(LOG, **rough, idempotence=[False, True], duration=30, reps=5, seed=2)
    for column in "records_reordered", "records_duplicated":
        assert runs.mean(column)[1] == 0 < runs.mean(column)[0]
    assert careful.records_reordered == 0 and careful.records_stored == 4


def claim_other_causes():
    """Adding partitions can reorder the records of a key

    the bug becomes rare, but it does not go away

    Process different keys in parallel, and each key in sequence

    Even doubling moves half of them
    """
    assert (abs(grown.mean("keys_remapped") - [12 / 13, 3 / 4, 2 / 3, 1 / 2]) < 0.02).all()
    one, *_, many = pool.mean("inversions")
    assert one > 10 * many > 0
    by_key = dict(sessions=10, consumers=4, arrival_rate=20, prefetch=1, poison=0)
    assert dl.sweep("messaging.queue", **by_key, reps=5, seed=1).mean("inversions") == 0
    assert any(line.late for line in reordered_orders.log({"retry"}))
    assert [(line.order, line.change) for line in reordered_orders.log() if line.late] == [("a", 2), ("c", 2)]


def check_idempotent_order():
    check("records that the idempotent producer reorders", 0, numbered, column="records_reordered")


def numbers():
    says("two or more in flight, about # % of", 100 * errors.mean("batches_overtaken")[-1])
    says("With one key, # % of", 100 * pool.mean("inversions")[0])


def edit_1():
    rates = edited("batch_bytes=[16_384, 24_000]").mine.sel(max_in_flight=1).mean("throughput")
    says("carries # records a second", rates[0])
    assert rates[1] > 480


def edit_2():
    def overtaken(*changes):
        return edited(('y="throughput"', 'y="batches_overtaken"'), *changes).mine.mean("batches_overtaken")[
            -1
        ]

    usual = overtaken()
    assert 7 < usual / overtaken("arrival_rate=2, duration=2000") < 15
    assert overtaken("arrival_rate=2, duration=2000", 'delay="1ms"') < usual / 50


def edit_3():
    broken = ("produce_errors=0.01", "disconnects=0.01")
    one = edited(broken).mine.sel(max_in_flight=1)
    five = edited(broken, "idempotence=True").mine.sel(max_in_flight=5)
    assert (
        one.mean("batches_overtaken") == five.mean("records_duplicated") == 0 < one.mean("records_duplicated")
    )
    assert 0.2 < one.mean("throughput") / five.mean("throughput") < 0.3


def edit_own_settings():
    """To see what your own producer reorders"""
    Path("server.properties").write_text("default.replication.factor=3\n")
    Path("producer.properties").write_text("enable.idempotence=false\n")
    study = 'print(dl.whatif_kafka("server.properties", "producer.properties"))'
    assert "enable.idempotence=true" in edited(then=study).output
