"""Wikipedia, 2009: designs that pass and fail, and what the notebook says about the outage."""

import math

import distlab as dl
from distlab.lesson.labs import wikipedia_2009

REVALIDATE = {"cache.ttl": 75, "cache.stale_while_revalidate": 60}
REFRESH = {"cache.ttl": 100, "cache.pattern": "refresh_ahead", "cache.refresh_share": 0.48}
OLD_COPY = {"view.fallback": 0.3}
IGNORE_EDITS = {"cache.invalidate": "none"}


def keep_a_reserve(low_priority, busy, workers):
    return not low_priority or busy < 0.7 * workers


def limit(lab):
    return {"view.workers": lab.workers // 4, "view.queue": 2}


def remedies(lab):
    return {
        "a few parse, and the others get the old page": limit(lab) | OLD_COPY | REVALIDATE,
        "editors store the page": limit(lab) | {"cache.invalidate": "update"} | REFRESH,
        "parse on a timer, and reserve workers": IGNORE_EDITS | REVALIDATE | {"app.shed": keep_a_reserve},
    }


def failures(lab):
    return {
        "ten times the servers": {"app.workers": 10 * lab.workers},
        "refuse everything": {"app.shed": lambda: False},
        "coalescing instead of a limit": IGNORE_EDITS | REVALIDATE | {"cache.coalesce": True},
        "outwait the fault": limit(lab) | REVALIDATE | {"view.queue": 2000, "cache.coalesce": True},
        "a limit without an old page": limit(lab) | REVALIDATE,
        "never parse again": limit(lab) | IGNORE_EDITS,
    }


def claim_it_takes_readers_and_edits():
    """The same crowd is harmless if nobody edits.

    With edits, one article takes all workers again and again, and other pages fail too.
    """
    assert calm["success_ratio"] == 1
    for seed in range(5):
        run = dl.run(lab.model, **lab.system, keep="load", seed=seed)
        is_down = run.table("load")["success_ratio"] < 0.2
        assert run["high_success_ratio"] < 0.8 and (is_down[1:] & ~is_down[:-1]).sum() >= 3


def claim_a_parse_is_often_too_late():
    """If another edit arrives during a parse, the result is already out of date, and the cache refuses it."""
    # With workers for all, a view hits if a parse has begun and ended since the last edit.
    roomy = lab.design({"app.workers": 1000}).system | lab.traffic(2, 1 / 60, 50_000)
    run = dl.run(lab.model, **roomy, seed=1)
    assert run["cache.refused_fills"] > 0 and run["cache.stale_fraction"] == 0
    assert abs(run["cache.hit_ratio"] - math.exp(-(lab.parse_time + 1 / 2) / 60)) < 0.04


def claim_reported_remedy():
    """The trial with lost invalidations is ours, and these measures alone do not pass it."""
    assert design_task.grader(lab.design(limit(lab) | OLD_COPY)).failed_trials == ["Invalidations get lost"]


def oldest_answer(run):
    """From the cache's history. Until its next answer, the fallback repeats the last one."""
    rows = run.table("cache.history")
    edits, views = (rows[(rows["f"] == f) & (rows["type"] == kind)] for f, kind in ((1, 0), (0, 1)))
    replaced = dict(zip([0, *edits["value"]], [*edits["time"], math.inf], strict=True))
    until = views["time"][1:] if run["degraded"] else views["time"]
    return max(time - replaced[value] for time, value in zip(until, views["value"], strict=False))


def check_the_age_against_the_history():
    update = {"cache.invalidate": "update"}
    for changes, loss in (({}, 0), (limit(lab) | OLD_COPY, 0), (update, 0), (update | REFRESH, 1)):
        system = lab.design(changes).system | lab.at(lab.views) | {"cache.invalidate_loss": loss}
        run = dl.run(lab.model, **system, keep="cache.history", seed=1)
        # The bound assumes an edit at the very start of a parse, and leaves out the trip of the reply.
        assert -0.001 < lab.measured(run)["age"] - oldest_answer(run) < 0.5 / lab.edits
    assert lab.measured(calm)["age"] == 0


def check_the_threshold_by_littles_law():
    free = lab.workers - wikipedia_2009.OTHER_PAGES * wikipedia_2009.PAGE_TIME
    held = lab.parse_time + wikipedia_2009.PAGE_TIME + wikipedia_2009.VIEW_TIME
    assert abs(lab._tipping_point * held / free - 1) < lab.sought.tolerance


def edit_threshold():
    """Then add rates to this sweep."""
    served = edited(("[0.5, 10]", "[0.5, 2, 10]"), cell="crowds = ").crowds.mean("high_success_ratio")
    assert served[0] > 0.95 > served[-1]


def edit_design():
    """Try a design before you hand it in."""
    turn = edited('design=lab.design({"cache.coalesce": True})', cell="troubles = ")
    assert turn.mine["the outage"].high_success_ratio < 0.95 < turn.mine["no edits"].high_success_ratio
