"""An example of an isolation anomaly: its transactions, and the dependencies between them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple, overload

from distlab import _core
from distlab._base.aliases import Axes
from distlab._histories.history import History
from distlab._histories.isolation_names import name_of, with_transaction_names
from distlab._histories.operation import Operation, value_text

if TYPE_CHECKING:
    from distlab._base.style import Picture

NO_TRANSACTION = 2**32 - 1
NICKNAMES = {
    "G0": "dirty write", "G1a": "aborted read", "G1b": "intermediate read",
    "G-single": "such as read skew", "G-nonadjacent": "such as a long fork", "G2-item": "such as write skew",
    "G2": "write skew with a phantom", "G-single-realtime": "such as a stale read",
    "G1c": "circular information flow", "G-single-process": "such as missing one's own write",
}  # fmt: skip


class Dependency(NamedTuple):
    """Why one transaction must come before another.

    kind is "ww" (the second overwrote the first), "wr" (it read from it), "rw" or "predicate_rw" (the first
    missed a write of the second), "process" or "realtime".
    """

    kind: str
    before: Operation
    after: Operation
    key: object
    text: str

    @property
    def label(self) -> str:
        """The kind and the key."""
        return self.kind if self.key is None else f"{self.kind} on key {value_text(self.key, 20)}"


class Anomaly:
    """A kind of anomaly in a history, with one case of it.

    Attributes
    ----------
    name, meaning : str
        Its name in the literature, such as "G2-item", and its definition.
    count : int
        Number of cases found; a lower bound for cycles.
    transactions : list of Operation
        The transactions of the case.
    cycle : list of Dependency
        The dependencies between them; empty if the anomaly is no cycle.
    text : str
        What happened, in a few sentences.
    assumed : bool
        Whether the history leaves the order of some writes open. Then every order breaks the level, and this
        case shows what goes wrong with one of them.
    """

    def __init__(self, history: History, case: dict[str, Any], count: int) -> None:
        self.history, self.count, self.assumed = history, count, case["assumed"]
        _, self.name, self.meaning = _core.anomalies()[case["anomaly"]]
        self.text = with_transaction_names(history, case["text"])
        self.cycle = [
            Dependency(
                kind,
                history[before],
                history[after],
                history.value(key),
                with_transaction_names(history, text),
            )
            for kind, before, after, key, text in case["edges"]
        ]
        participants = [history[k] for k in sorted(set(case["parties"]) - {NO_TRANSACTION})]
        self.transactions = [edge.before for edge in self.cycle] or participants

    @property
    def title(self) -> str:
        """The formal name, followed by the informal one in brackets if there is one."""
        return f"{self.name} ({NICKNAMES[self.name]})" if self.name in NICKNAMES else self.name

    def __repr__(self) -> str:
        names = ", ".join(name_of(self.history, op.index) for op in self.transactions[:5])
        return f"<distlab anomaly: {self.name} of {names}{', …' if len(self.transactions) > 5 else ''}>"

    def explain(self) -> str:
        """The transactions of the case, and what is wrong with them."""
        from distlab._histories.isolation_page import case_lines

        return "\n".join(case_lines(self))

    def _repr_html_(self) -> str:
        from distlab._histories.isolation_page import anomaly_html

        return anomaly_html(self)

    @overload
    def plot(self, ax: None = None) -> Picture: ...
    @overload
    def plot(self, ax: Axes) -> Axes: ...
    def plot(self, ax: Axes | None = None) -> Picture | Axes:
        """Plot the transactions and the dependencies between them."""
        from distlab._histories.cycle import plot_cycle

        return plot_cycle(self, ax)
