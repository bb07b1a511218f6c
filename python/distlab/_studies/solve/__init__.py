"""Root finding: the value of a parameter at which a model reaches a target."""

from distlab._base.late import moved

__getattr__ = moved(__name__)  # stored pickles refer to this package as a single module
