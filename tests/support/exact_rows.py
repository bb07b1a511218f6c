"""Runs exactly the rows that a test names: no setting switches its mechanism on, and none is refused as idle.

This is for tests of the models themselves, such as the proof that a parameter changes nothing where its
condition fails. Use the context manager, or the mark `exact_rows`.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from unittest import mock

from distlab._inputs import call


@contextmanager
def exact_rows() -> Iterator[None]:
    make_plan = call._make_plan

    def make_exact_plan(model, settings, check, _exact):
        return make_plan(model, settings, check, True)

    with mock.patch.object(call, "_make_plan", make_exact_plan):
        yield
