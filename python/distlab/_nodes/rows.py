"""Check, run and replay the rows of a cluster's sweep."""

from __future__ import annotations

import contextlib
import contextvars
import functools
import pickle
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab import _core
from distlab._base import code_transfer, draws, repeatable
from distlab._base.aliases import Array, JsonObject
from distlab._base.checks import warn
from distlab._base.notices import about_own_code
from distlab._engine import processes
from distlab._inputs import distribution, params, recipe
from distlab._inputs.design import Axis
from distlab._inputs.model import hosted
from distlab._inputs.table import table
from distlab._inputs.user_code.own import OwnModel
from distlab._nodes import call_values, isolation, program, promises
from distlab._nodes.call_values import CLASSES, Splitter
from distlab._nodes.disk import Disk
from distlab._nodes.recorded import Declaration
from distlab._nodes.run import ClusterRun, NodeCode, check_final_states, disk_for, run_key
from distlab._nodes.stage import Stage
from distlab._policies import interrupt

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster
    from distlab._outputs.job import Job
    from distlab._outputs.results import Sweep

OF_ONE_RUN = ("trace", "history")  # tables that refer to messages, which only a single run holds
SET_ORDER = (
    "the nodes depend on the order of a set of texts, which differs between Python processes; iterate over "
    "sorted(...) of it. The row was repeated in a worker, where the order is fixed"
)
NOT_THE_SAME = (
    "the repeated run differs from the row of the sweep. Nodes must take time from self.now and random "
    "numbers from self.random, and keep their state in self, not in their class or in global variables"
)
NEW_RUN = "this is a new run: a sweep does not record what programs send, and they did something else"

# The token and the progress function of the block that this thread runs. Programs ask them while they wait.
_watchers: contextvars.ContextVar[tuple[_core.Token | None, Callable[[int, int], object] | None]] = (
    contextvars.ContextVar("distlab watchers")
)


class _Prepared(NamedTuple):
    """What all runs of a point share."""

    cluster: Cluster
    values: dict[str, Any]
    disk: type[Disk]


class Nodes(NodeCode):
    """The code of a cluster's model. `nodes` has the classes and programs of all points."""

    def __init__(
        self, cluster: Cluster, nodes: Sequence[object], declaration: Declaration, splitter: Splitter
    ) -> None:
        self.cluster = cluster
        self.reached = [call_values.find_classes(cluster.nodes), cluster.invariants]
        self.reached += promises.list_functions(cluster)
        self.repeats = all(isinstance(node, type) for node in nodes)
        self._classes = list(dict.fromkeys(node for node in nodes if isinstance(node, type)))
        self._declaration = declaration
        self._splitter = splitter

    def cluster_at(self, model: OwnModel, row: Array, pool: Sequence[Array]) -> Cluster:
        """The cluster of one point."""
        for name in model.labelled:
            if (label := model.read(name, row, pool)) not in model.objects[name]:
                argument = "nodes" if name == CLASSES else name
                raise ValueError(f"replay: this row has {argument}={label}; use a cluster that has the same")
        keywords = model.keywords(row, pool)
        settings = {*self.cluster.settings, *params.changed(model, row, pool)} & {*hosted().fields.names}
        settings -= model.parameters.keys()
        keywords |= {name: _decode_setting(model, name, row, pool) for name in settings}
        keywords["nodes"] = call_values.list_nodes(keywords.pop(CLASSES), int(row["nodes"]))
        return self.cluster._with_only(keywords, model.parameters)

    # Before the first row.

    def prepare_axes(self, axes: Sequence[Any], design: Any) -> tuple[Sequence[Any], Any]:
        """Split the compound arguments in the axes and the design."""
        if isinstance(design, (list, tuple)) and all(isinstance(point, dict) for point in design):
            design = list(map(self._splitter.split, design))
        return [self._split_axis(axis) for axis in axes], design

    def _split_axis(self, axis: object) -> object:
        if not isinstance(axis, Axis) or (axis.fn is None and not self._splitter.changes(axis.name)):
            return axis
        points = call_values.evaluate(None, axis)
        split = [self._splitter.split(point) if isinstance(point, dict) else point for point in points]
        return call_values.axis_of_points(axis, split)

    def prepare_keep(self, keep: object) -> object:
        """Leave out what a sweep cannot keep."""
        if keep is True:
            series = (name for name, (_, kind) in self._declaration.results.items() if kind == "series")
            return [*(name for name in hosted().outputs.names if name not in OF_ONE_RUN), *series]
        for name in [keep] if isinstance(keep, str) else keep if isinstance(keep, Iterable) else ():
            if name in OF_ONE_RUN:
                raise ValueError(
                    f"keep: a sweep of a cluster cannot keep the {name}; "
                    "use sweep.replay(point, rep, trace=True)"
                )
        return keep

    def check(self, job: Job, dims: Sequence[str]) -> None:
        """Refuse a point whose nodes, workload or invariants are wrong. The core checks all the rest."""
        assert isinstance(job.model, OwnModel)
        if job.mask:
            return
        names = ["nodes", *job.model.labelled]
        for row in {tuple(row[name].tobytes() for name in names): row for row in job.rows}.values():
            self.cluster_at(job.model, row, job.pool)

    # Running.

    def run_rows(self, model: OwnModel, rows: Array, keys: Array, **options: Any) -> JsonObject:
        """Run a block, which its token and its progress function can stop even while a program waits."""
        before = _watchers.set((options.get("token"), options.get("progress")))
        try:
            with program.unwrapping_errors():
                work = functools.partial(super().run_rows, model, rows, keys, **options)
                return interrupt.run(work, interrupt.look_at(options.get("token"), model.name))
        finally:
            _watchers.reset(before)

    @contextlib.contextmanager
    def session(self) -> Iterator[None]:
        """Let distributions draw from the rows, and warn of nodes that cannot be repeated."""
        with draws.of_run(), repeatable.watching_nodes(self._classes), isolation.isolated():
            yield

    def at(self, model: OwnModel, row: Array, pool: Sequence[Array]) -> _Prepared:
        """What all runs of a point share."""
        cluster = self.cluster_at(model, row, pool)
        return _Prepared(cluster, cluster.values(), disk_for(cluster, False))

    def row(self, point: _Prepared, key: int) -> Generator[Any, None, None]:
        """Yield the Host of a new stage, and after the simulation what its nodes have recorded."""
        draws.begin(key)
        stage = Stage(point.cluster, disk=point.disk, values=point.values, declaration=self._declaration)
        try:
            if self.repeats:
                yield stage.host
            else:
                with program.session(point.cluster, *_watchers.get(), None):
                    yield stage.host
            check_final_states(stage)
            yield stage.recorded.by_key()
        finally:
            stage.close()

    # Replaying.

    def replay(self, sweep: Sweep, point: int, rep: int, **options: Any) -> ClusterRun:
        """Repeat a row as a ClusterRun. If it differs from the sweep's row, try it in a worker."""
        model = sweep.model
        assert isinstance(model, OwnModel)
        row = sweep.data.rows[point]
        key = int(sweep.data.keys[point, rep])
        options |= {"seed": sweep.seed, "at": (point, rep), "kept": (*sweep.tables, *sweep.data.series)}
        run = self._repeat(model, row, sweep.data.pool, key, options)
        stored_fingerprint = int(sweep.data.fingerprints[point, rep]) or None
        if stored_fingerprint in (None, run.fingerprint) or model.list_edits():
            return run
        if not self.repeats and run._recording is not None:
            warn(about_own_code("nodes", NEW_RUN))
            return run
        if _can_send(model):
            with processes.Workers(1) as workers:
                task = (model, row, sweep.data.pool, key, options | {"token": None})
                worker_run: ClusterRun = pickle.loads(workers.submit(_repeat_in_worker, *task).result())
            if worker_run.fingerprint == stored_fingerprint:
                warn(about_own_code("nodes", SET_ORDER))
                worker_run.cluster = run.cluster
                return worker_run
        warn(about_own_code("nodes", NOT_THE_SAME))
        return run

    def _repeat(
        self, model: OwnModel, row: Array, pool: Sequence[Array], key: int, options: dict[str, Any]
    ) -> ClusterRun:
        return run_key(self.cluster_at(model, row, pool), key, declaration=self._declaration, **options)


def _decode_setting(model: OwnModel, name: str, row: Array, pool: Sequence[Array]) -> object:
    """A built-in parameter of a row, as a Cluster takes it."""
    field = model.field(name)
    if field.type != "table":
        return params.decode(model, field, row, pool)
    first, count = int(row[name]["first"]), int(row[name]["count"])
    if not count:
        return None
    lines = []
    for line in pool[int(row[name]["table"])][first : first + count]:
        cells = recipe._cells(field.table, line, pool)
        distributions = [column for column, cell in cells.items() if isinstance(cell, dict)]
        lines.append(cells | {column: distribution.from_row(line[column], pool) for column in distributions})
    return table(lines)


def _can_send(model: OwnModel) -> bool:
    if not processes.may_start():
        return False
    try:
        code_transfer.pack((model.own_code, model.objects))
    except code_transfer.CannotSend:
        return False
    return True


def _repeat_in_worker(
    model: OwnModel, row: Array, pool: Sequence[Array], key: int, options: dict[str, Any]
) -> bytes:
    assert isinstance(model.own_code, Nodes)
    run = model.own_code._repeat(model, row, pool, key, options)
    run.cluster = None  # the caller has it, and it may not be possible to pickle it
    return pickle.dumps(run)  # the pool's cloudpickle would overwrite the caller's classes with their copies
