"""The cheapest settings that meet goals, and the Pareto front of a trade-off."""
