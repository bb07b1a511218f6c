"""What the core calls to run a class of nodes on the test bed (csrc/binding/node_design.c)."""

from __future__ import annotations

from collections.abc import Mapping
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base import draws, policy_text, tracebacks
from distlab._base.aliases import Array, JsonObject
from distlab._base.checks import plural, warn
from distlab._base.notices import about_own_code
from distlab._nodes.disk import GroupCommitDisk, UnreadDisk
from distlab._nodes.errors import NodeError
from distlab._nodes.parameters import GivenParams
from distlab._nodes.stage import Stage
from distlab._nodes.trace import NodeTrace, resolve_bodies
from distlab._policies.reading import NODE
from distlab._traces import data
from distlab._traces.of_nodes import open_stages

if TYPE_CHECKING:
    from distlab._policies.reading import PolicyClass

USUAL_STATE = "leader"  # reads and writes go to a node in this state, unless its class overrides that


class DesignStage(Stage):
    """The stage of a design's run. The core closes it when the run ends."""

    _warned: frozenset[str] = frozenset()

    def close(self) -> None:
        """End the nodes, unless the trace of the run is yet to be read."""
        stages = open_stages.get()
        if stages is None:
            super().close()
        else:
            stages.append(self)

    def record(self, name: str, value: float) -> None:
        """Check the call, and warn once that the test bed does not keep the value."""
        self.recorded.check(name, value)
        self._warn_once("the test bed has the same columns for all designs, so it drops what nodes record")

    def stop(self) -> None:
        """Warn once that the run goes on."""
        self._warn_once("the test bed runs all designs for the same time, so it goes on after self.stop()")

    def _warn_once(self, sentence: str) -> None:
        if sentence not in self._warned:
            self._warned |= {sentence}
            warn(about_own_code(self.classes[0].__name__, f"{sentence}; use dl.Cluster for that"))

    def read_trace(self, rows: Array, about: JsonObject) -> NodeTrace:
        """Return the trace with these rows of the stage's run."""
        rows, schema = resolve_bodies(self.host, rows, self.names)
        names = data.Names(schema)
        # The test bed's clients keep notes for the core, which say nothing that their messages do not.
        is_client = rows["node"] >= len(self.servers)
        is_internal = is_client & np.isin(rows["type"], [names.code["note"], names.code["request"]])
        rows = data.without_unused_nodes(rows[~is_internal], names)
        return NodeTrace(rows, schema, model=_core.HOSTED_STORE, about=about)


class DesignAdapter:
    """Gives the core the node classes of a design for one call. Collects a run's NodeError in `errors`."""

    def __init__(self, classes: Mapping[str, PolicyClass], errors: list[BaseException]) -> None:
        self.classes, self.errors = classes, errors

    def for_core(self, key: str) -> tuple[object, ...]:
        """Return this adapter as an item of the core's argument `policies`."""
        return key, NODE, self

    def begin(
        self, text: str, listed: str, nodes: int, value_size: float, may_restart: int, key: int
    ) -> tuple[_core.Host, str | None, str | None]:
        """Start a run. Return its Host, and the node states to which reads and writes are routed."""
        draws.begin(key)
        class_texts = policy_text.in_text(listed) or [text] * nodes
        if len(class_texts) != nodes:
            raise ValueError(
                f"the design lists {plural(len(class_texts), 'node')}, but the test bed has nodes={nodes}"
            )
        classes = [self.classes[class_text.partition("(")[0]].code for class_text in class_texts]
        node_params = policy_text.parse(text).arguments
        cluster: Any = SimpleNamespace(
            nodes=classes,
            params=node_params,
            invariants=(),
            promises={},
            options={},
            exam=lambda: (None, None),
            _as_maelstrom=False,
        )
        values = {"nodes": nodes, "value_size": value_size}
        stage = DesignStage(cluster, disk=GroupCommitDisk if may_restart else UnreadDisk, values=values)
        stage.params = GivenParams(values | node_params, list(node_params), is_design=True)
        reads_go_to = getattr(classes[0], "reads_go_to", USUAL_STATE)
        return stage.host, reads_go_to, getattr(classes[0], "writes_go_to", USUAL_STATE)

    def raised(self, error: Exception) -> str:
        """Return an exception's message.

        A NodeError is also stored in `errors`, with its traceback cut down to the user's frames.
        """
        if isinstance(error, NodeError):
            frames = tracebacks.user_frames(error.__traceback__)
            self.errors[:] = [error.with_traceback(tracebacks.traceback_of(frames))]
        return str(error).encode(errors="replace").decode()
