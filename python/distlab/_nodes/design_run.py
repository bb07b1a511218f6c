"""What the core calls to run a cluster on the test bed or in a graph (csrc/binding/node_design.c)."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Generator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base import draws, policy_text, tracebacks
from distlab._base.aliases import Array, JsonObject
from distlab._base.checks import plural, warn
from distlab._base.late import public
from distlab._base.node_classes import REPORTS, YIELDING
from distlab._base.notices import about_own_code
from distlab._inputs import params, setup
from distlab._nodes import disk
from distlab._nodes.errors import NodeError
from distlab._nodes.parameters import GivenParams
from distlab._nodes.recorded import Declaration, Recorded, Unmeasured, find_declaration
from distlab._nodes.run import NodeCode, check_final_states
from distlab._nodes.stage import Stage
from distlab._nodes.trace import NodeTrace, resolve_bodies
from distlab._nodes.waiting_tasks import describe_waiting
from distlab._outputs.block import run_block
from distlab._outputs.job import job_of_row
from distlab._policies.reading import COUNTER_BYTES_MAX, NODE
from distlab._traces import data
from distlab._traces.of_nodes import open_stages

if TYPE_CHECKING:
    from distlab._inputs.user_code.own import OwnModel
    from distlab._nodes.cluster import Cluster
    from distlab._policies.reading import PolicyClass

USUAL_STATE = "leader"  # reads and writes go to a node in this state, unless its class overrides that


class _Finished(NodeCode):
    """The code of a run that simulates nothing, and turns recorded results into a cluster's columns."""

    def __init__(self, recorded: Recorded) -> None:
        self._recorded = recorded

    def at(self, model: OwnModel, row: Array, pool: Sequence[Array]) -> Recorded:
        return self._recorded

    def row(self, point: Recorded, key: int) -> Generator[Any, None, None]:
        yield None
        yield point.by_key()

    def session(self) -> contextlib.AbstractContextManager[None]:
        return contextlib.nullcontext()


class Guest:
    """The stage of one run under a host. The first of several shards reports what all have recorded."""

    def __init__(self, stage: Stage, name: str, declaration: Declaration) -> None:
        self.stage, self.name, self._declaration = stage, name, declaration
        self._stays_open = (stages := open_stages.get()) is not None  # until its trace has been read
        if stages is not None:
            stages.append(self)

    def finish(self, warmup: float, duration: float) -> tuple[str, list[tuple[str, float]]]:
        """Return why an invariant was violated, and the counters that carry the recorded results."""
        check_final_states(self.stage)
        results = self._declaration.results
        if not results:
            return self.stage.why, []
        for name in (name for name, declared in results.items() if declared.kind == "series"):
            warn(about_own_code(name, f"only a cluster that runs by itself keeps the series {name}"))
        model = self._declaration.make_model(_Finished(self.stage.recorded.measure(warmup, duration)))
        _, row, pool = self.stage.cluster.plan()
        block = run_block(job_of_row(model, row, pool, 0, None, False, None, None, None), (0, 1, 0, 1))
        values = _core.columns(model.key, block.metrics, block.buckets).flat[0]
        columns = [column for column in model.columns if column.metric in results]
        counters = [(column.name, float(values[column.name])) for column in columns]
        counters += [(column.name + REPORTS, 1) for column in columns if results[column.metric].kind != "sum"]
        return self.stage.why, counters

    def describe_waiting(self) -> str:
        """Return a sentence on the tasks that wait without a timeout, or "" if there are none."""
        return describe_waiting(self.stage.nodes)

    def leave(self) -> None:
        """The host's run has ended."""
        if not self._stays_open:
            self.close()

    def close(self) -> None:
        """End the nodes."""
        self.stage.close()

    def read_trace(self, rows: Array, about: JsonObject) -> NodeTrace:
        """Return the trace with these rows of the stage's run."""
        rows, schema = resolve_bodies(self.stage.host, rows, self.stage.names)
        names = data.Names(schema)
        # The host's clients keep notes for the core, which say nothing that their messages do not.
        is_client = rows["node"] >= len(self.stage.servers)
        is_internal = is_client & np.isin(rows["type"], [names.code["note"], names.code["request"]])
        rows = data.without_unused_nodes(rows[~is_internal], names)
        return NodeTrace(rows, schema, model=_core.HOSTED, about=about)


class DesignAdapter:
    """Gives the core the node classes of one call. Collects a run's NodeError in `errors`."""

    def __init__(self, classes: Mapping[str, PolicyClass], errors: list[BaseException]) -> None:
        self.classes, self.errors = classes, errors
        self._clusters: dict[tuple[str, str, str, int], Cluster] = {}
        self._recorded: Recorded | None = None  # of the latest first shard

    @staticmethod
    def list_columns(node_class: type) -> dict[str, str | None]:
        """Return the columns that a class's ``RESULTS`` add to its host, each with its unit."""
        declaration = find_declaration([node_class])
        columns = (
            column for column in declaration.make_model().columns if column.metric in declaration.results
        )
        units = {column.name: column.unit for column in columns}
        for name in (name for name in units if len((name + REPORTS).encode()) > COUNTER_BYTES_MAX):
            raise ValueError(f"{node_class.__name__}.RESULTS: {name} is too long for a column; shorten it")
        return units

    def for_core(self, key: str) -> tuple[object, ...]:
        """Return this adapter as an item of the core's argument `policies`."""
        return key, NODE, self

    def _make_cluster(self, text: str, listed: str, extras: str, nodes: int) -> Cluster:
        def find_code(class_text: str) -> Any:
            return self.classes[class_text.partition("(")[0]].code

        class_texts = policy_text.in_text(listed) or [text] * nodes
        if len(class_texts) != nodes:
            raise ValueError(
                f"the design lists {plural(len(class_texts), 'node')}, but the test bed has nodes={nodes}"
            )
        held = find_code(extras) if extras else None
        cluster: Cluster = public("Cluster")(
            [*map(find_code, class_texts)], invariants=held and held.INVARIANTS
        )
        cluster.params = (held.PARAMS if held else {}) | policy_text.parse(text).arguments
        return cluster

    def begin(
        self,
        text: str,
        fitted: tuple[Any, ...],
        key: int,
        name: str,
        joins: int,
        measured: tuple[float, float],
    ) -> tuple[Guest, _core.Host, str | None, str | None]:
        """Start a run. Return its Guest and Host, and the node states to which reads and writes are routed.

        `fitted` has the built-in parameters. `joins` is true for a shard after the first. `measured` is the
        measured time, whose end is NaN if the host does not know it yet.
        """
        draws.begin(key)
        model, row, pool = setup.unpack(*fitted)
        values = {field.name: params.decode(model, field, row, pool) for field in model.fields}
        code = (text, values["node_classes"] or "", values["node_extras"] or "", values["nodes"])
        if code not in self._clusters:
            self._clusters[code] = self._make_cluster(*code)
        cluster = self._clusters[code]
        kind = disk.choose_kind(set(params.changed(model, row, pool)), values["storage"], False)
        values = {
            name: value for name, value in values.items() if name not in YIELDING or name == "value_size"
        }
        if is_known := not math.isnan(measured[1]):
            values["warmup"], values["duration"] = measured
        declaration = find_declaration(cluster.nodes)
        stage = Stage(cluster, disk=kind, values=values, declaration=declaration)
        stage.params = GivenParams(values | cluster.params, list(cluster.params), is_design=True)
        if not joins or self._recorded is None:
            self._recorded = stage.recorded if is_known else Unmeasured(declaration)
        stage.recorded = self._recorded
        states = (getattr(cluster.nodes[0], name, USUAL_STATE) for name in ("reads_go_to", "writes_go_to"))
        return (
            Guest(stage, name, Declaration({}) if joins else declaration),
            stage.host,
            next(states),
            next(states),
        )

    def raised(self, error: Exception) -> str:
        """Return an exception's message.

        A NodeError is also stored in `errors`, with its traceback cut down to the user's frames.
        """
        if isinstance(error, NodeError):
            frames = tracebacks.user_frames(error.__traceback__)
            self.errors[:] = [error.with_traceback(tracebacks.traceback_of(frames))]
        return str(error).encode(errors="replace").decode()
