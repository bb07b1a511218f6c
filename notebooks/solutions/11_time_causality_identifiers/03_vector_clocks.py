"""What L11.03 concludes. The tests run this in the notebook's own namespace; no page shows it."""

ANSWERS = {}

# The share depends on the length of the log.
lengths = SERVERS | dict(events=[100, 1000, 3000], vector="pruned", vector_entries=19, reps=2)
missed = list(dl.sweep("clocks.logical", **lengths).mean("false_concurrency"))
assert missed[0] < 0.05 and missed[1] + 0.2 < missed[2], missed
