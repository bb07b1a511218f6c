"""What L10.03 concludes. The tests run this in the notebook's own namespace; no page shows it."""

ANSWERS = {}

# Length may decide because no survivor has seen a second term.
for seed in range(12):
    incident = dl.Drill("quorum_loss", seed=seed)
    terms = set(incident.recent("term", "4s").values())
    assert terms == {1}, (seed, terms)
