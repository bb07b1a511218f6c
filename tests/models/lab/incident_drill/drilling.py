"""One drill with given moves, for the tests of the playbooks."""

import distlab as dl

DRILL = "lab.incident_drill"


def play(playbook, seed, *moves, keep=()):
    """One drill with these moves, each "action" or "action target"."""
    rows = [dict(zip(("action", "target"), move.split(), strict=False)) for move in moves]
    given = {"moves": dl.table(rows)} if rows else {}
    run = dl.run(DRILL, playbook=playbook, policy="given", seed=seed, keep=keep, **given)
    assert run.violations == 0
    return run
