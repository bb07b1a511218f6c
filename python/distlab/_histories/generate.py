"""Generate random histories for tests."""

from __future__ import annotations

from collections.abc import Iterable

from distlab import _core
from distlab._base.checks import DEFAULT_SEED, check_seed, integer, one_of, real, short
from distlab._histories.history import History
from distlab._histories.isolation_names import anomaly_number, level_name, levels

TRANSACTIONS = ("txn_list_append", "txn_rw_register")  # in the order of the core
STEPS = (1, 4)


def generate_history(
    kind: str,
    *,
    ops: int = 1000,
    clients: int = 5,
    keys: int = 1,
    values: int = 0,
    read_fraction: float = 0.5,
    crash_rate: float = 0.0,
    bug_rate: float = 0.0,
    think: float = 1.0,
    seed: int = DEFAULT_SEED,
    level: str | None = None,
    steps: tuple[int, int] | None = None,
    abort_rate: float = 0.0,
    anomalies: str | Iterable[str] = (),
) -> History:
    """Generate a random history for tests. It is linearizable unless ``bug_rate`` is positive.

    Parameters
    ----------
    kind : str
        Kind of object: register, cas_register, multi_register, key_value, set, queue, stack, counter, mutex
        or list_append; or transactions for `check_isolation`: txn_list_append or txn_rw_register.
    ops, clients, keys : int
        Number of operations, concurrent clients, and objects.
    values : int
        Number of distinct values written. 0: every value is written once.
    read_fraction, crash_rate, bug_rate : float
        Share of operations that only read, that get no answer, and that violate the specification.
    think : float
        Mean time between two operations of a client, relative to the mean duration of an operation (1 ms).
    seed : int
        Seed of the random numbers.
    level : str, optional
        For transactions: the isolation level that the store keeps, by default "strict_serializable".
    steps : pair of int, optional
        For transactions: the smallest and the largest number of steps, by default (1, 4).
    abort_rate : float
        For transactions: share that abort without a conflict.
    anomalies : str or list of str
        For transactions: anomalies of which one case each is added, such as "G2-item".
    """
    if not isinstance(kind, str):
        raise TypeError(f"kind must be text, not {short(kind)}")
    kind = kind.replace("-", "_")
    sizes = (
        check_seed(seed),
        integer("ops", ops, 0, 10**8),
        integer("clients", clients, 1, 10_000),
        integer("keys", keys, 1, 10**7),
    )
    reads, crashes = real("read_fraction", read_fraction, 0, 1), real("crash_rate", crash_rate, 0, 1)
    if kind.startswith("txn"):
        _unused(kind, values=values != 0, bug_rate=bug_rate != 0, think=think != 1)
        return _transactions(kind, sizes, reads, crashes, level, steps, abort_rate, anomalies)
    _unused(
        kind,
        level=level is not None,
        steps=steps is not None,
        abort_rate=abort_rate != 0,
        anomalies=bool(anomalies),
    )
    values, bugs = integer("values", values, 0, 2**40), real("bug_rate", bug_rate, 0, 1)
    core, _ = _core.history_generate(kind, *sizes, values, reads, crashes, bugs, real("think", think, 0, 1e6))
    return History(core)


def _transactions(
    kind: str,
    sizes: tuple[int, int, int, int],
    read_fraction: float,
    crash_rate: float,
    level: str | None,
    steps: tuple[int, int] | None,
    abort_rate: float,
    anomalies: str | Iterable[str],
) -> History:
    """A history of transactions. sizes: the seed and the numbers of operations, clients and keys."""
    if steps is not None and not (isinstance(steps, (tuple, list)) and len(steps) == 2):
        raise TypeError(f"steps must be a pair such as (1, 4), not {short(steps)}")
    least = integer("steps[0]", (steps or STEPS)[0], 1, 1000)
    planted = {anomaly_number(name) for name in ([anomalies] if isinstance(anomalies, str) else anomalies)}
    core = _core.history_transactions(
        TRANSACTIONS.index(one_of("kind", kind, TRANSACTIONS)),
        levels()[level_name("strict_serializable" if level is None else level)].number,
        *sizes,
        least,
        integer("steps[1]", (steps or STEPS)[1], least, 1000),
        0,
        read_fraction,
        0.0,
        real("abort_rate", abort_rate, 0, 1),
        crash_rate,
        sum(1 << k for k in planted),
    )
    return History(core)


def _unused(kind: str, **given: bool) -> None:
    for name, there in given.items():
        if there:
            raise ValueError(f"{name} has no effect on histories of the kind {short(kind)}; leave it out")
