"""Fit the settings of a model to measurements: a load test or a time series."""
