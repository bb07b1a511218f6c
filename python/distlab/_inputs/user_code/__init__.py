"""A function or a cluster of the user as a model: its parameters, results and code."""
