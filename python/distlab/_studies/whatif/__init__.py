"""What-if comparisons: a base and its variants, assertions on them, and the report."""

from distlab._base.late import moved

__getattr__ = moved(__name__)  # stored pickles refer to this package as a single module
