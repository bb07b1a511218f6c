"""Quorum systems written as expressions, and the search for the one with the highest capacity."""

from distlab._base.late import moved

__getattr__ = moved(__name__)  # stored pickles refer to this package as a single module
