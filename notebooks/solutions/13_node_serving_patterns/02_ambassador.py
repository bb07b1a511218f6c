"""What L13.02 concludes. The tests run this in the notebook's own namespace; no page shows it."""

ANSWERS = {}

# The factor of three comes from the calls that depend on each other.
assert 2.5 < by_call.mean("needed_duration")[4] / by_user.mean("needed_duration")[4] < 3.5
independent = dl.sweep(MODEL, split=0.5, sticky=[True, False], carryover=0, reps=2, **TEST)
assert len(set(independent.mean("needed_duration").round())) == 1
assert planned.replay(0, 0).params["alpha"] == 0.05
