"""The rule of L06.03, which the decisions of a reader's circuit breaker must follow."""

from __future__ import annotations

WINDOW, FAILURES, WAIT = 10, 5, 5.0
SHOWN = 14  # lines of the log before a mistake


class Rule:
    """The reference breaker, which can also explain each of its decisions."""

    def __init__(self) -> None:
        self.state, self.until = "closed", 0.0
        self.window: list[bool] = []

    def allow(self, now: float) -> bool:
        """Whether a call is sent."""
        if self.state == "open" and now >= self.until:
            self.state = "half-open"
            return True
        return self.state == "closed"

    def record(self, now: float, ok: bool) -> None:
        """Record a call's outcome, which may open or close the breaker."""
        if self.state == "closed":
            self.window = [*self.window, ok][-WINDOW:]
            if len(self.window) == WINDOW and self.window.count(False) >= FAILURES:
                self.state, self.until = "open", now + WAIT
        elif self.state == "half-open":
            self.state, self.window, self.until = "closed" if ok else "open", [], now + WAIT

    def reason(self, allowed: bool) -> str:
        """Why the last call was allowed or refused."""
        if self.state == "closed":
            held = f"{len(self.window)} outcomes since it began or last closed"
            held = f"{WINDOW} outcomes" if len(self.window) == WINDOW else f"only {held}"
            return f"It should be closed: its window holds {held}; {self.window.count(False)} are failures."
        if self.state == "open":
            return f"It should be open from {self.until - WAIT:.2f} s until {self.until:.2f} s."
        if allowed:
            return f"The wait ended at {self.until:.2f} s, so this call should be the trial."
        return "It should be half-open, and its one trial call has not ended yet."
