"""Miss ratios of several eviction policies and cache sizes, all on the same requests."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab._base import units
from distlab._base.aliases import Axes
from distlab._base.checks import DEFAULT_SEED, boolean, check_seed, one_of, real, short, warn
from distlab._base.notices import Notice
from distlab._diagnostics.studies import HasWarnings, format_warnings, keeps_warnings, pass_on
from distlab._engine.run import run
from distlab._inputs import params as parameters
from distlab._inputs.call import check_one, resolve
from distlab._inputs.model import find
from distlab._inputs.table import Table
from distlab._markup import report
from distlab._policies.value import Policy, labels, of_value
from distlab._samples.requests import read_requests
from distlab._studies.caches import libcachesim

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._outputs.run import Run

MODEL = "caching.eviction"
POLICIES = ("lru", "fifo", "sieve", "s3_fifo", "min")
POINTS = 10
SAMPLED = ("sampled_lru", "sampled_lfu")
OF_POLICIES = {"lru_samples": SAMPLED, "lfu_log_factor": SAMPLED[1:], "lfu_decay_time": SAMPLED[1:]}


@dataclass(frozen=True, repr=False, eq=False)
class MissRatios(HasWarnings):
    """The result of :func:`miss_ratios`.

    Attributes
    ----------
    capacities : array
        The sizes of the cache, in `unit`.
    unit : str
        "keys" or "bytes".
    miss_ratio, byte_miss_ratio : dict
        For each policy, the share of the requests and of the requested bytes that miss at each capacity.
    curve : structured array
        `capacity`, `miss_ratio` and `byte_miss_ratio` of LRU without expiry, at every size where they change.
    requests, keys : int
        The number of requests and of different keys, including the warm-up.
    ttl : float or None
        The time to live in seconds.
    source : str
        What was read: the kind of file, the columns taken, the rows and their time span.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    capacities: np.ndarray
    unit: str
    miss_ratio: dict[str, np.ndarray]
    byte_miss_ratio: dict[str, np.ndarray]
    curve: np.ndarray
    requests: int
    keys: int
    ttl: float | None
    source: str = ""

    def capacity_for(self, hit_ratio: float) -> int:
        """The smallest LRU cache that reaches a hit ratio."""
        wanted = real("hit_ratio", hit_ratio, 0, 1)
        if self.ttl is not None:
            raise ValueError("the curve of all capacities holds without expiry only: leave out ttl")
        enough = np.flatnonzero(self.curve["miss_ratio"] <= 1 - wanted + 1e-12)
        if not enough.size:
            raise ValueError(
                f"no cache reaches a hit ratio of {wanted:g}: {self.curve['miss_ratio'][-1]:.1%} of the "
                "requests are the first for their key"
            )
        return int(self.curve["capacity"][enough[0]])

    def summary(self) -> str:
        """The miss ratios as a table of text."""
        return self._report().text()

    def _report(self) -> report.Report:
        rows = [
            [str(capacity), *(f"{100 * ratios[k]:.2f}" for ratios in self.miss_ratio.values())]
            for k, capacity in enumerate(self.capacities)
        ]
        page = report.Report()
        page.notes(f"read {self.source}" if self.source else "")
        page.paragraphs(
            f"{self.requests} requests for {self.keys} keys; first requests, which miss in any cache: "
            f"{100 * self.curve['miss_ratio'][-1]:.2f} %",
            "miss ratio (%) by capacity:",
        )
        head = [self.unit, *self.miss_ratio]
        page.table(report.Table(head, rows, [report.numeric for _ in head], width=300))
        page.notes(*format_warnings(self.warnings))
        return page

    @overload
    def plot(self, ax: None = None, *, y: str = "miss_ratio", slide: bool = False) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, y: str = "miss_ratio", slide: bool = False) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, y: str = "miss_ratio", slide: bool = False) -> Picture | Axes:
        """Draw one line for each policy.

        Parameters
        ----------
        ax : matplotlib axes, optional
            Where to draw; by default a new Picture is returned.
        y : str
            "miss_ratio" or "byte_miss_ratio".
        slide : bool
            Make the figure 16:9, with large letters.
        """
        from distlab._plots import chart

        ratios = getattr(self, one_of("y", y, ("miss_ratio", "byte_miss_ratio")))
        lines = {name: (self.capacities, 100 * values) for name, values in ratios.items()}
        xlabel = f"Capacity ({self.unit})"
        ylabel = f"{units.title(y)} (%)"
        return chart.plot(lines, ax=ax, xlabel=xlabel, ylabel=ylabel, logx=True, logy=False, slide=slide)

    def __repr__(self) -> str:
        return self.summary()

    def _repr_html_(self) -> str:
        return self._report().html()


@keeps_warnings
def miss_ratios(
    source: object = None,
    /,
    *,
    policies: object = POLICIES,
    capacities: Iterable[float | str] | None = None,
    in_bytes: bool = False,
    seed: int = DEFAULT_SEED,
    **params: Any,
) -> MissRatios:
    """Compare eviction policies and cache sizes on your own requests, or on drawn ones.

    Parameters
    ----------
    source : path, sequence of keys, DataFrame or Table, optional
        What :func:`read_requests` takes or returns. Without it, the requests are drawn.
    policies : list
        Those of ``caching.eviction``, and your own (``help(dl.policies.eviction)``). With the extra
        ``caches`` also slru, arc, 2q, w_tinylfu, lirs, gdsf, lhd, lecar and hyperbolic, which the package
        libcachesim simulates.
    capacities : list, optional
        Sizes of the cache. By default ten, up to the size at which LRU stops improving.
    in_bytes : bool
        Whether capacities are bytes, such as "64MB", instead of keys.
    seed : int
        Seed of drawn requests and of random eviction.
    **params
        Other parameters of ``caching.eviction``, such as ``ttl``, ``warmup_fraction`` or ``zipf``.

    Returns
    -------
    MissRatios
    """
    chosen = _policies(policies, params)
    names = list(chosen)
    axis = "memory" if boolean("in_bytes", in_bytes) else "capacity"
    sizes = None if capacities is None else _capacities(capacities, axis)
    if source is not None:
        params["requests"] = _packed(source := source if isinstance(source, Table) else read_requests(source))
        _check_columns(params, in_bytes, names)
    tuning = {name: params.pop(name) for name in OF_POLICIES if name in params}
    model = find(MODEL)
    check_one(model, {name: params[name] for name in params if name in model.fields}, "dl.miss_ratios")
    if sizes is not None:  # all caches see the same requests, which must fill the largest
        plan = resolve(MODEL, params | {axis: sizes[-1]})
        defaults = model.defaults()
        derived = (name for name in ("request_count", "warmup_fraction") if plan.rows[name] != defaults[name])
        params = {name: plan.rows[name].item() for name in derived} | params
    seed = check_seed(seed)  # all runs need the same one
    reference_run = run(MODEL, seed=seed, keep=["curve", "stream"], **{axis: 1}, **params)
    curve = reference_run.tables["curve"]
    stream = reference_run.tables["stream"]
    if sizes is None:
        sizes = _usual_capacities(curve, stream, in_bytes)
    by_policy = _run_libcachesim(names, sizes, reference_run, in_bytes)
    for name in (name for name in names if name not in by_policy):
        policy_parameters = params | {key: value for key, value in tuning.items() if name in OF_POLICIES[key]}
        ratios: list[tuple[float, float]] = []
        for capacity in sizes:
            result = run(MODEL, seed=seed, policy=chosen[name], **{axis: capacity}, **policy_parameters)
            # A policy may never have to evict in a larger cache. So the warning that it was never called is
            # passed on only for the first, smallest capacity.
            pass_on(notice for notice in result.warnings if notice.kind != "unreached" or not ratios)
            ratios.append((result.miss_ratio, 1 - result.byte_hit_ratio))
        by_policy[name] = np.array(ratios)
    return MissRatios(
        capacities=np.array(sizes),
        unit="bytes" if in_bytes else "keys",
        miss_ratio={name: by_policy[name][:, 0] for name in names},
        byte_miss_ratio={name: by_policy[name][:, 1] for name in names},
        curve=curve,
        requests=len(stream),
        keys=int(np.count_nonzero(np.bincount(stream["key"].astype(np.intp)))),
        ttl=reference_run.params["ttl"],
        source=getattr(source, "source", ""),
    )


def _policies(policies: object, params: dict[str, Any]) -> dict[str, str | Policy]:
    """Check that the policies can run with these parameters, and return them by label."""
    for name, instead in (("policy", "policies"), ("capacity", "capacities"), ("memory", "in_bytes")):
        if name in params:
            raise TypeError(f"miss_ratios varies {name}: use {instead}")
    for name in params:
        if name.startswith("policy."):
            raise TypeError(f"miss_ratios varies policy, so it takes no {name}: use dl.policy() in policies")
    names = _labelled(
        policies if not isinstance(policies, str) and isinstance(policies, Iterable) else [policies]
    )
    if not names:
        raise ValueError("policies is empty: name at least one")
    for name, users in OF_POLICIES.items():
        if name in params and not set(users) & set(names):
            raise ValueError(f"{name} has no effect without the policy {' or '.join(users)}")
    of_libcachesim = [name for name in names if name in libcachesim.POLICIES]
    if of_libcachesim and params.get("ttl") is not None:
        raise ValueError(f"{of_libcachesim[0]} comes from libcachesim and cannot be combined with ttl")
    if of_libcachesim:
        libcachesim.require()
    return names


def _labelled(requested: Iterable[object]) -> dict[str, str | Policy]:
    field = find(MODEL).field("policy")
    known = [*field.choices, *libcachesim.POLICIES]
    policies = [
        (None if policy in known else of_value(policy, "eviction")) or one_of("policies", policy, known)
        for policy in requested
    ]
    label_of_policy = labels(
        field | {"choices": known}, [policy for policy in policies if isinstance(policy, Policy)]
    )
    return {label_of_policy[policy] if isinstance(policy, Policy) else policy: policy for policy in policies}


def _packed(table: Table) -> Table:
    """The table with its numbers in arrays, so that the runs need not read it cell by cell."""
    arrays: dict[str, Any] = {name: np.asarray(cells) for name, cells in table.columns.items()}
    is_numeric = all(cells.dtype.kind in ("i" if name == "key" else "if") for name, cells in arrays.items())
    return Table(arrays, table.count, table.label) if is_numeric else table


def _check_columns(params: dict[str, Any], in_bytes: bool, policies: list[str]) -> None:
    """Raise if the requests lack sizes or times that are needed."""
    columns = params["requests"].columns
    if in_bytes and "size" not in columns and params.get("object_size") is None:
        raise ValueError("capacities in bytes need requests with sizes: say which column has the size")
    needing_times = (
        ["ttl"] if params.get("ttl") is not None else [name for name in policies if name in SAMPLED]
    )
    if needing_times and "time" not in columns and "arrival_rate" not in params:
        raise ValueError(
            f"the requests have no times, which {needing_times[0]} needs: "
            "say which column has the time, or give arrival_rate"
        )


def _usual_capacities(curve: np.ndarray, stream: np.ndarray, in_bytes: bool) -> list[int]:
    """Return default capacities: round, evenly spaced in the logarithm, up to where LRU stops improving."""
    largest = max(int(curve["capacity"][-1]), 1)
    smallest = max(largest / 1000, int(stream["size"].max()) if in_bytes else min(20, largest / 10), 1)
    rough = np.geomspace(min(smallest, largest), largest, POINTS)
    return sorted(
        {max(1, int(float(f"{size:.2g}"))) for size in rough[:-1] if size < 0.9 * largest} | {largest}
    )


def _capacities(capacities: Iterable[float | str], axis: str) -> list[int]:
    model = find(MODEL)
    field = model.field(axis)
    requested = (
        [capacities] if isinstance(capacities, str) or not isinstance(capacities, Iterable) else capacities
    )
    sizes = [parameters.convert(model, field, size) for size in requested]
    if not sizes or not all(1 <= size <= field.max for size in sizes):
        raise ValueError(f"capacities must be sizes from 1 to {field.max:g}, not {short(capacities)}")
    return sorted({int(size) for size in sizes})


def _run_libcachesim(
    names: list[str], sizes: list[int], reference_run: Run, in_bytes: bool
) -> dict[str, np.ndarray]:
    """Rows of (miss ratio, byte miss ratio) for the policies of libcachesim."""
    names = [name for name in names if name in libcachesim.POLICIES]
    if not names:
        return {}
    stream = reference_run.tables["stream"]
    params = reference_run.params
    share = params.get("warmup_fraction")
    if params["warmup"] is not None:
        share = float(
            reference_run.model._derive(np.asarray(reference_run.data.row), reference_run.data.pool)[
                "warmup_fraction"
            ]
        )
    if share is None:
        share = 0.2 if params["requests"] is None else 0
    requests = libcachesim.records(stream["key"], stream["size"] if in_bytes else 1)
    jobs = [(libcachesim.POLICIES[name], size) for name in names for size in sizes]
    ratios = libcachesim.miss_ratios(requests, int(share * len(stream)), jobs)
    curve = reference_run.tables["curve"]
    hits_from = curve["capacity"][1] if len(curve) > 1 else math.inf  # the smallest LRU cache with a hit
    has_no_hits = (ratios[:, 0] == 1) & (np.array([size for _, size in jobs]) >= hits_from)
    ratios[has_no_hits] = math.nan
    if has_no_hits.any():
        name, size = jobs[int(np.flatnonzero(has_no_hits)[-1])]
        sentence = f"{name} of libcachesim has no hit with capacity {size} (too small?), so it is NaN"
        warn(Notice("other", sentence, (name,)))
    if not in_bytes and stream["size"].max() > 1:
        ratios[:, 1] = math.nan  # the library was told that all objects have the same size
    return dict(zip(names, ratios.reshape(len(names), len(sizes), 2), strict=True))
