"""SIGINT for tests that send it.

A script that starts a suite in the background (``make test &``) has it ignore SIGINT, and every child
inherits that: what such a test waits for would never happen. These tests carry the marker ``interrupt``.
With it they begin with the signal ignored wherever the suite runs, and listen to it again with `heard`.
"""

import contextlib
import signal


@contextlib.contextmanager
def heard():
    """Within this block SIGINT raises KeyboardInterrupt, here and in Python programs that are started."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, before)
