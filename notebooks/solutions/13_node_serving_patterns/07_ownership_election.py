"""What L13.07 concludes. The tests run this in the notebook's own namespace; no page shows it."""

ANSWERS = {}

# Without a margin for the drift, an owner that is cut off stops too late.
tight = dl.sweep("consensus.leader_election", **THREE, **MANY, **cut | dict(lease_margin=0))
assert tight.mean("overlap") > 0
