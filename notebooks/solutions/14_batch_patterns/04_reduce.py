"""The conclusions of L14.04. The tests run them with the notebook's variables."""

from functools import reduce

import numpy as np

from distlab.lesson.graders import partial_variance

MODEL = "batch.dag"
speedup = skewed.mean("reduce_speedup")
plain, combined = jobs["plain"], jobs["combiner"]


def claim_shuffle():
    """The shuffle brings all records of a key to one reducer, which folds them."""
    alone = dl.sweep(MODEL, records=1000, keys=1, reducers=10, reps=5, seed=2)
    assert alone.mean("busiest_records") == 1000 and alone.mean("wrong_keys") == 0


def claim_top_key():
    """A thousand reducers are only # times as fast as one

    The most popular key therefore limits the speed-up, however many reducers there are.
    """
    limit = sum(1 / rank for rank in range(1, log["keys"] + 1))
    assert round(limit, 1) == 12.1 and 0.95 * limit < speedup[5] < 1.01 * limit
    longer = dl.run(MODEL, **log | dict(records=10_000_000), zipf=1, reducers=10_000, seed=2)
    assert abs(longer.reduce_speedup / limit - 1) < 0.02 and even.mean("reduce_speedup")[5] > 500


def claim_last_doubling():
    """more reducers can at best about double the speed"""
    ten, many = dl.sweep(MODEL, records=50_000, zipf=1, reducers=[10, 300], reps=10, seed=2).mean(
        "reduce_speedup"
    )
    assert 9 < many < 10 and 1.5 < many / ten < 2.1


def claim_remedies():
    """A combiner or a salt divides the work of the top key.

    So change the job, and not the number of machines.
    """
    ten = dl.run(MODEL, **log, combiner=True, zipf=1, reducers=10, seed=1)
    assert ten.makespan_mean < 0.7 * plain.mean("makespan_mean")
    assert jobs["salt and tree"].mean("makespan_mean") < 0.7 * jobs["salt"].mean("makespan_mean")
    for job in jobs["salt"], combined:
        assert job.mean("busiest_records") < plain.mean("busiest_records") / 10
        assert job.mean("makespan_mean") < plain.mean("makespan_mean") / 3


def claim_partial_aggregates():
    """A mean of means is wrong.

    three levels fold a thousand results
    """
    small = dict(records=10_000, keys=100, zipf=1, combiner=True, reps=3, seed=2)
    kinds = dl.sweep(MODEL, **small, aggregate=["sum", "max", "count", "mean"], bug="reducer_as_combiner")
    assert (kinds.mean("wrong_keys") > 0).tolist() == [False, False, True, True]
    assert dl.run(MODEL, records=1000, reducers=1000, arity=10, seed=1).tree_depth == 3


def claim_cancellation():
    """The simplest right answer is numerically unstable

    it gives 0 in place of 2/3
    """

    class Sums:
        def start(self, value):
            return np.array([1, value, value**2])

        def combine(self, a, b):
            return a + b

        def finish(self, partial):
            _, mean, square = partial / partial[0]
            return mean, square - mean**2

    def variance(rule):
        return rule.finish(reduce(rule.combine, map(rule.start, [1e9 + 1, 1e9 + 2, 1e9 + 3])))[1]

    assert partial_variance.grader(Sums) and variance(Sums()) == 0


def check_records_of_the_top_page():
    check("records of the top page", "theory", skewed, column="top_key_records")


def check_sums():
    check("results that differ from a fold on one machine", 0, *jobs.values(), column="wrong_keys")


def check_combined_means():
    means = dl.sweep(MODEL, records=2000, keys=10, aggregate="mean", combiner=True, reps=5, seed=7)
    check("wrong means if the combiner sends sum and count", 0, means, column="wrong_keys")


def numbers():
    says("A thousand reducers are only # times as", speedup[5])
    says("as fast as one, and # times as", speedup[5] / speedup[2])
    says("The top page has # % of the", 100 * skewed.mean("top_key_records")[0] / log["records"])
    says("the shuffle only # times smaller,", plain.mean("shuffle_bytes") / combined.mean("shuffle_bytes"))
    says("the top page shrinks from # thousand records", plain.mean("top_key_records") / 1000)
    says("thousand records to #, one for", combined.mean("top_key_records"))


def makespans(*changes):
    return edited(*changes).mine.mean("makespan_mean")


def edit_1():
    without, folded = makespans()[-1], makespans("combiner=True")
    assert folded[0] > without > folded[1]
    says("Ten: # s against # s", folded[1], without)


def edit_2():
    hashed, balanced = makespans(), makespans('partitioner="balanced"')
    says("at ten reducers, # s instead of #.", balanced[1], hashed[1])
    assert (balanced[3:] > 0.9 * hashed[3:]).all()


def edit_3():
    limited = makespans("combiner=True, reducers=1000, combiner_keys=[3, 10, 30, 100, 1000]")
    assert limited[1] > makespans("reducers=[100, 1000]")[-1] / 2 > limited[2]
    says("which gives # s", limited[2])
