"""Plots of results, drawn on `matplotlib.figure.Figure` without pyplot.

Every function returns a `Picture`, which notebooks display, or the axes that were given as `ax=`. All plots
have units on both axes, confidence intervals with a footnote that explains them, and closed forms where they
are known. The footnote also mentions missing points.
"""

from distlab._base.style import Picture
from distlab._plots.chart import plot as plot_sweep
from distlab._plots.comparison import plot_compare
from distlab._plots.converge import plot_convergence
from distlab._plots.cumulative import plot_distribution
from distlab._plots.one import plot_run

__all__ = ["Picture", "plot_compare", "plot_convergence", "plot_distribution", "plot_run", "plot_sweep"]
