"""The conclusions of L08.02. The tests run them with the notebook's variables."""

TRACING = "observability.trace_pipeline"
today, library = chains.sel(propagate="today"), chains.sel(propagate="shared library")


def claim_whole():
    """With one id that is made at the edge, passed on and logged everywhere, one search finds all lines of a
    request.

    One service that loses the id hides everything behind it, and small losses multiply along a chain.
    """
    for seed in range(5):
        for old, behind in ((0, set()), (1, {1, 2})):
            fault = dict(old_services=1, old_first=1) if old else {}
            spans = dl.run(TRACING, **orders, **fault, seed=seed, keep="spans").tables["spans"]
            assert set(spans["service"][spans["trace"] != spans["request"]]) == behind


def claim_product():
    """With 98 %, a search finds the whole chain for # % of the requests with 10 calls, and for only # % of
    those with 30.

    To find 99 % of the chains of ten calls whole, each call needs 99.9 %.
    """
    assert abs(today.mean("intact_ratio")[[1, 3]] - [0.817, 0.545]).max() < 0.02
    assert abs(library.mean("intact_ratio")[1] - 0.99) < 0.004


def claim_collisions():
    """Short random ids collide long before the possible values run out.

    With 32 bits, two requests share an id about once a day.
    """
    many = dl.sweep(TRACING, id_bits=32, jobs=100_000, depth=1, propagate=1, reps=40, seed=2)
    assert 0.7 < many.mean("id_collisions") < 1.7 and 0.5 < days.mean("id_collisions")[-1] < 2


def claim_thread_pool():
    """The second log line has lost the id, because the pool's thread has a context of its own."""
    if sys.platform == "emscripten":  # the cell says that it cannot run
        return
    request_id.set("7f3a9c")
    with ThreadPoolExecutor() as threads:
        assert threads.submit(request_id.get).result() == "none"
        assert threads.submit(contextvars.copy_context().run, request_id.get).result() == "7f3a9c"


def check_probabilities_multiply():
    check("0.98 to the power of the calls", "theory", today, column="intact_ratio")


def numbers():
    says("finds the whole chain for # % of", 100 * today.mean("intact_ratio")[1])
    says("10 calls, and for only # % of", 100 * today.mean("intact_ratio")[3])


def edit_1():
    usual, direct, queued = (
        100 * edited(*change).mine.mean("intact_ratio")[-1]
        for change in ([], ["propagate=1"], ["async_propagate=0.99"])
    )
    says("rises from about # % to about # %", usual, queued, to=10)
    assert 0 < direct - usual < 2


def edit_2():
    largest = edited("fanout=[1, 2, 3], propagate=1, async_propagate=0.99").mine.sel(depth=5, fanout=3)
    says("With # of them", largest.mean("hops"))
    says("find only about # % whole", 100 * largest.mean("intact_ratio"), to=10)


def edit_3():
    mine = edited(
        "id_bits=24, depth=1, fanout=1, jobs=[25_000, 50_000, 100_000]", then='mine.plot(y="id_collisions")'
    ).mine
    says("grow from about # to # to #", *mine.mean("id_collisions"), to=10)
