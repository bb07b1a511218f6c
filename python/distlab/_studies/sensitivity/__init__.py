"""Which settings matter: a ranking by their shares of the variance of a column."""
