"""The progress of a sweep, shown as a bar or passed to a function.

By default a bar appears only in a notebook or terminal, and only if the first second shows that the sweep
will take more than ten seconds.
"""

import sys
import time
from typing import Any

from distlab._base.checks import short

LOOK_AFTER = 1.0
WORTH_IT = 10.0
REDRAW_AFTER = 0.25
NO_OUTPUT = {"text/html": "", "text/plain": ""}


class Progress:
    """The progress of all blocks of a sweep. Context manager; ``block()`` returns the callback of a block."""

    def __init__(self, wanted):
        if not (wanted is None or isinstance(wanted, bool) or callable(wanted)):
            raise TypeError(
                f"progress must be True, False, None or a function of (done, total), not {short(wanted)}"
            )
        self.wanted, self.total, self.done, self.base = wanted, 0, 0, 0
        self._bar, self._start, self._made = None, time.monotonic(), False
        self.found = 0  # rows from the checkpoint, which do not count for the speed

    def __enter__(self):
        return self

    def __exit__(self, *exc):
        if self._bar is not None:
            self._bar.close()

    def more(self, rows):
        """Add rows to the total."""
        self.total += rows
        if self._bar is not None:
            self._bar.total = self.total

    def ahead(self, rows):
        """Keep the total above the next rows, for a search that does not know how many it needs."""
        if (needed := self.done + rows) > self.total:
            self.more(needed + needed // 2 - self.total)

    def finish(self):
        """Tell a function that the rows so far were all."""
        if callable(self.wanted) and self.total > self.done:
            self.wanted(self.done, self.done)

    def block(self):
        """The callback of the next block, or None if progress is switched off."""
        self.base = self.done
        return None if self.wanted is False else self._update

    def find(self, rows):
        """Count rows of the current block that are in the checkpoint; call it after ``block``."""
        self.found += rows
        if rows and self.wanted is not False:
            self._update(rows, None)

    def block_done(self, rows):
        """Mark the current block as complete."""
        self.done = self.base
        if self.wanted is not False:
            self._update(rows, rows)
        self.done = self.base + rows

    def _update(self, done, _total):
        new = self.base + done
        if callable(self.wanted):
            if new != self.done or new == self.total:
                self.done = new
                self.wanted(new, self.total)
            return
        if not self._made:
            self._consider(new)
        if self._bar is not None:
            self._bar.update(new - self._bar.n)
        self.done = new

    def _consider(self, done):
        spent = time.monotonic() - self._start
        if self.wanted is None:
            if spent < LOOK_AFTER or done >= self.total:
                return
            left = self.total - self.found
            if spent * left / max(done - self.found, 0.5) < WORTH_IT or not _visible():
                return
        self._made = True
        self._bar = _open_bar(self.total, done)


def _open_bar(total: int, done: int) -> Any:
    import tqdm

    class Bar(tqdm.tqdm):
        monitor_interval = 0  # no thread of its own, which a browser could not start

    return Bar(
        total=total,
        initial=done,
        unit="run",
        leave=False,
        miniters=1,
        mininterval=REDRAW_AFTER,
        smoothing=0,
        file=_CellOutput() if _in_notebook() else sys.stderr,
    )


class _CellOutput:
    """A file whose last line is an output of the cell. A saved notebook would keep tqdm's own widget."""

    encoding = "utf-8"

    def __init__(self) -> None:
        from IPython.display import display

        self._output = display(NO_OUTPUT, raw=True, display_id=True)

    def write(self, text: str) -> None:
        if text.startswith("\r"):
            line = text[1:].rstrip()
            self._output.update({"text/plain": line} if line else NO_OUTPUT, raw=True)

    def flush(self) -> None:
        """Do nothing. tqdm 4.60 calls this if the user has a bar open too."""


def _in_notebook() -> bool:
    from distlab._base import browser, front_end

    kernel = getattr(front_end.shell(), "kernel", None)
    return browser.in_jupyterlite() or (kernel is not None and "ipykernel" in sys.modules)


def _visible():
    return "ipykernel" in sys.modules or _in_notebook() or sys.stderr.isatty()
