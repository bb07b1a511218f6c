"""Quorum systems written as expressions, and the search for the one with the highest capacity."""

from distlab._base.late import moved

__getattr__ = moved(__name__)  # older pickles name a module of this name
