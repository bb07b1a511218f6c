"""The conclusions of L15.02. The tests run them with the notebook's variables."""

shipments = crashing.mean("consumed") + crashing.mean("reprocessed")
done = polls.mean("records_sent") - polls.mean("final_lag")


def claim_crash_loop():
    """shipments for the same # orders, and never reaches the others

    Each restart repeats the work since the last commit

    Each round takes about 48 s
    """
    assert (crashing.mean("records_sent") == 100).all() and (crashing.mean("consumed") == 40).all()
    rough = night | dict(heal_time=6000, service="exponential(100ms)", delay="exponential(1ms)", reps=5)
    rows = dl.sweep(LOG, **rough, commit="after", uncaught_errors=True).array
    assert (rows["final_lag"] == 100).all() and (rows["consumed"] < 100).all()
    assert (rows["reprocessed"] >= rows["consumed"] * (rows["consumer_crashes"] - 1)).all()
    assert (abs(6000 / rows["consumer_crashes"] - 48) < 3).all()


def claim_partition_stops():
    """An uncaught error in a record stops its partition.

    More consumers do not free it
    """
    given = dict(partitions=4, arrival_rate=5, duration=400, heal_time=0, commit="after", reps=3, seed=2)
    bad = dict(group_plan="time=20s, change=poison, target=0", uncaught_errors=True)
    rows = dl.sweep(LOG, **given, **bad, consumers=[2, 4, 8]).array
    assert (rows["consumer_crashes"] > 4).all() and (rows["consumed"] < 0.82 * rows["records_sent"]).all()


def claim_session():
    """waits for the session timeout of # s"""
    quick = dl.sweep(LOG, **night, commit="after", uncaught_errors=True, session_timeout=6)
    assert (quick.mean("reprocessed") > 3 * crashing.mean("reprocessed")).all()


def claim_each_record():
    """Committing each record's own offset would stop the repeats, though not the loop."""
    runs = dl.sweep(LOG, **night, commit="after", uncaught_errors=True, poll_records=1)
    assert not runs.mean("reprocessed").any() and runs.mean("consumer_crashes")[-1] > 10


def claim_remedies():
    """A commit before the work ends that loop by losing the rest of the batch.

    With a dead-letter topic, it ships each good order once.
    """
    assert (early.mean("records_skipped") == 60).all() and (early.mean("consumer_crashes") == 1).all()
    assert (caught.mean("consumed") == 99).all() and (caught.mean("dead_letters") == 1).all()
    assert not caught.mean("reprocessed").any()


def claim_outside():
    """A broker's transaction does not keep an outside system from getting a call twice"""
    given = dict(scenario="processor", commit="txn", isolation="read_committed", input_records=500, reps=5)
    given |= dict(poll_records=10, consumer_crash_rate=5, consumer_restart=0.01, delay="exponential(1ms)")
    inside, outside = dl.sweep(LOG, **given, sink=["topic", "email"], seed=1).mean("effects_repeated")
    assert inside == 0 < outside and parcels.effects_repeated == 2


def claim_slow_batch():
    """If it is too slow every time, the consumer never gets past it."""
    sizes = [10, 30, 100, 200, 300, 400, 430, 500]
    assert [bool(n) for n in done] == [10 + 0.7 * size <= 300 for size in sizes]
    longer = dl.run(LOG, **single, **backlog | dict(heal_time="10h"), **work, seed=2)
    assert longer.final_lag == longer.records_sent and longer.consumed == 500 < longer.reprocessed


def claim_safe_loop():
    """So commit after the work, and set unreadable records aside."""
    safe = pipeline | {"log.commit": "after", "log.max_deliveries": 1, "consumer.store": "table"}
    for seed in range(4):
        whole = dl.run(dl.preset("order_pipeline"), **safe, warmup_fraction=0, seed=seed)
        assert whole["effects_lost"] == whole["log.dead_letters"] > 0
        assert whole["effects_duplicated"] == whole["effects_pending"] == whole["log.good_dead_letters"] == 0


def check_each_crash_ships_forty():
    crashes = crashing.mean("consumer_crashes")[-1]
    check("shipments, against crashes × 40", 40 * crashes, shipments[-1], tolerance=0)


def check_nothing_is_lost():
    check("orders lost with a commit after the work", 0, crashing, column="records_skipped")


def numbers():
    says("the consumer sends # shipments for the same # orders", shipments[-1], crashing.mean("consumed")[-1])
    says("commits nothing and repeats # shipments", polls.mean("reprocessed")[-1])


def edit_1():
    mine = edited('consumers=2, commit=["after", "auto", "before"]').mine
    after, automatic, before = mine.mean("reprocessed")
    assert after == before == 0 and list(mine.mean("records_skipped")) == [0, 0, 1]
    says("cause about # repeats", automatic)


def edit_2():
    mine = edited('consumers=2, commit=["after", "auto", "before"], session_timeout=[6, 45]').mine
    says("crashes # times instead of #,", *mine.sel(commit="after").mean("consumer_crashes"))
    says("it repeats about # orders", mine.sel(commit="auto", session_timeout=6).mean("reprocessed"))


def edit_3():
    healthy = ('group_plan="time=20s, change=poison, target=0",', ""), (" uncaught_errors=True,", "")
    mine = edited(*healthy, 'dependency_outage="30s", consumers=2, max_deliveries=[1, 5, 40]').mine
    one, five, forty = mine.mean("good_dead_letters")
    says("sets about # good orders", one, to=10)
    says("five about #,", five)
    assert forty == 0


def edit_own_settings():
    """To try your own Kafka settings"""
    with open("consumer.properties", "w") as file:
        file.write("enable.auto.commit=false\nmax.poll.records=100\n")
    report = dl.whatif_kafka(
        "consumer.properties", process_time="0.7s", arrival_rate=1, failures=["consumer_crash"]
    )
    assert "max.poll.records" in str(report)
