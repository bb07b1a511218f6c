"""Lets lower packages call public functions of higher ones, for methods such as `model()` and
`sweep.compare()`.

Imports point down only, so such a method gets the function here by its public name. `distlab/__init__.py`
sets `public`, which imports the function on first use, `study` and `moved`.
"""

from collections.abc import Callable
from typing import Any

public: Callable[[str], Any]
study: Callable[[str], Any]  # the module of a study that only a method of results offers, by its name
moved: Callable[[str], Callable[[str], object]]  # the `__getattr__` of a package that replaced a module
