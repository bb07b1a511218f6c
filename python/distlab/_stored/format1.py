"""Checkpoints of format 1, which distlab 0.1.0 wrote, and the information that they lack.

Such a file contains the parameters as text (long ones as hashes) and the rows as the bytes of C structs, but
neither the parameters themselves nor the layout of the structs. The parameters come from repeating the call
that made the file, and this module contains the layouts of version 0.1.0.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._base.structs import fitted, packed
from distlab._inputs import params
from distlab._inputs.model import Model

if TYPE_CHECKING:
    from distlab._outputs.data import ResultData

FORMAT = 1
NEEDS_CALL = (
    "has format 1, which does not contain the parameters; repeat the call of dl.sweep that made it to "
    "convert it"
)
TEXT_SHOWN = 60
ABOUT_THE_BUILD = ("version", "build", "layout")  # entries of a file that do not describe the sweep
# A file calls the pace "client_rate", and has no name for the rate of an open load.
FORMER_NAMES = {"client_pace": "client_rate", "client_rate": "client_rate of an open load"}
HISTOGRAM = np.dtype(
    [("count", "<i8"), ("min", "<i8"), ("max", "<i8"), ("sum", "<u8", (2,)), ("squares", "<u8", (3,)),
     ("first", "<u4"), ("used", "<u4"), ("at", "<u8")], align=True
)  # fmt: skip
DISTRIBUTION = np.dtype(
    [("kind", "<i4"), ("table", "<u4"), ("first", "<u4"), ("count", "<u4"), ("p", "<f8", (4,)),
     ("shift", "<f8")], align=True,
)  # fmt: skip
ESTIMATE = np.dtype([("mean", "<f8"), ("se", "<f8"), ("n", "<i8")], align=True)
RATIO = np.dtype([("num", "<f8"), ("den", "<f8")], align=True)
TYPES = {"histogram": HISTOGRAM, "dist": DISTRIBUTION, "estimate": ESTIMATE, "ratio": RATIO}
TRACE = "time:f8 type:i4 label:i8 node:i8 peer:i8 id:i8 a:i8 b:i8"

# For each model, the hash of its layout as written in files, and the struct members in the order in memory.
LAYOUTS = """
check.linearizability 707b3ba05c53a9b6
  metrics linearizable:ratio undecided:ratio false_alarms:ratio missed:ratio states:i8 dead_states:i8
    peak_memory:i8 open_ops:i8 planted:i8 window_ops:f8 shrunk_ops:f8
  output history operation:i8 process:i8 function:i4 key:i8 argument:f8 result:f8 call:f8 answer:f8
    outcome:i4 place:i8 role:i4
consensus.leader_election a219a02ad8aec8b1
  metrics messages:i8 election_messages:i8 announcements:i8 unavailability:f8 overlap:f8
    downtime:histogram churn:i8 agreed:ratio violations:i8
  input faults time:f8 rate:f8 kind:i4 target:i4 node:i8 peer:i8 members:i8 duration:dist amount:f8
    message:i8 disk:i4
consensus.raft 534960eac703204c
  metrics throughput:f8 latency:histogram read_latency:histogram commit_latency:histogram
    success_ratio:ratio unavailability:f8 downtime:histogram repair_time:f8 back_offs:i8
    divergent_entries:i8 leaders:i8 terms:i8 commits:i8 messages:i8 bytes:f8 lost:i8 stale_reads:i8
    violations:i8 stuck:i8 linearizable:i4 broken:i4 broken_at:f8
  output history time:f8 process:i8 type:i4 f:i4 key:i8 value:i8 expected:i8
  output cluster time:f8 term:i8 leader:i8 commit:i8 lag:i8 running:i8
  output servers time:f8 server:i8 term:i8 role:i4 commit:i8 applied:i8 last:i8 match:i8 next:i8
  input links from:i8 to:i8 delay:dist loss:f8 duplicate:f8 reorder:f8 corrupt:f8 bandwidth:f8
    link_queue:f8 ordering:i4
  input faults time:f8 rate:f8 kind:i4 target:i4 node:i8 peer:i8 members:i8 duration:dist amount:f8
    message:i8 disk:i4
  input changes time:f8 ask:i4 node:i8 voters:i8
links.failure_detector 5361c884bedf28c4
  metrics detection_time:histogram false_suspicion:ratio mistake_rate:ratio mistake_duration:histogram
    accuracy:ratio disagreement:ratio suspected_by_all:ratio gray_hidden:ratio messages:i8
  output beats observer:i8 number:i8 sent:f8 arrived:f8
  output suspicions observer:i8 start:f8 end:f8
links.partition_probe 14824d17681b01c5
  metrics verdict_accuracy:ratio false_cut:ratio missed_cut:ratio cuts_found:ratio coverage:ratio
    recovered:ratio diagnosed:ratio time_to_verdict:histogram components:ratio connected:ratio
    transitive:ratio majority:ratio leader:ratio quorum_nodes:ratio clients_served:ratio link_sets:i8
  output matrix cut:i8 from:i8 to:i8 reachable:? verdict:i4
  output cuts cut:i8 missing:i8 components:i8 largest:i8 quorum_nodes:i8 leader:i8 served:i8 transitive:?
    majority:? shape:i4 diagnosis:i4
links.rpc_ambiguity 855efa7ce26375fd
  metrics executed_given_timeout:ratio executed_given_error:ratio executions:histogram lost:ratio
    duplicated:ratio success_ratio:ratio error_ratio:ratio timeout_ratio:ratio attempts:histogram
    latency:histogram messages:i8 set_aside:i8 violations:i8
  output calls id:i8 start:f8 end:f8 outcome:i4 attempts:i8 executions:i8
  input faults time:f8 rate:f8 kind:i4 target:i4 node:i8 peer:i8 members:i8 duration:dist amount:f8
    message:i8 disk:i4
queueing.analytic 4837ab3d52bb250e
  metrics latency_mean:f8 latency_p50:f8 latency_p90:f8 latency_p95:f8 latency_p99:f8 latency_p999:f8
    wait:f8 wait_p50:f8 wait_p90:f8 wait_p95:f8 wait_p99:f8 wait_p999:f8 wait_probability:f8
    wait_within:f8 latency_within:f8 utilisation:f8 offered_load:f8 offered:f8 throughput:f8 goodput:f8
    success_ratio:f8 loss:f8 abandonment:f8 queue_length_mean:f8 in_system_mean:f8 state_probability:f8
    latency_of_size:f8 wait_bound:f8 wait_probability_limit:f8 load_at_target:f8 servers_at_target:f8
    in_system_after:f8 empty_after:f8 busy_period_mean:f8 in_system_variance_rate:f8 run_time:f8
  output states n:i8 probability:f8
  output class_latency priority:i8 arrival_rate:f8 utilisation:f8 wait:f8 latency:f8
  input classes share:f8 service_rate:f8 scv_service:f8
queueing.station ed76e1e490c540e9
  metrics latency:histogram wait:estimate wait_probability:ratio utilisation:ratio offered:ratio
    throughput:ratio goodput:ratio success_ratio:ratio loss:ratio abandonment:ratio drop_ratio:ratio
    queue_length_mean:ratio in_system_mean:ratio
  output jobs job:i8 priority:i8 arrival:f8 start:f8 departure:f8 outcome:i4
  output queue_length time:f8 queue_length:i8 in_system:i8
  input classes share:f8 service:dist
"""


def short(text: str) -> str:
    """A text as this format stores it: a long one is shortened and followed by its hash."""
    digest = hashlib.sha256(text.encode()).hexdigest()[:16]
    return text if len(text) <= TEXT_SHOWN else f"{text[: TEXT_SHOWN - 30]}... (sha256 {digest})"


def _parsed() -> dict[str, dict[str, Any]]:
    """{model: {"hash": text, "metrics": dtype, "outputs": {name: dtype}, "inputs": {name: dtype}}}."""
    models: dict[str, dict[str, Any]] = {}
    for line in LAYOUTS.replace("\n    ", " ").strip().split("\n"):
        words = line.split()
        if not line.startswith(" "):
            name, digest = words
            models[name] = {"hash": digest, "outputs": {"trace": _struct(TRACE.split())}, "inputs": {}}
        elif words[0] == "metrics":
            models[name]["metrics"] = _struct(words[1:])
        else:
            models[name][words[0] + "s"][words[1]] = _struct(words[2:])
    return models


def _struct(words: list[str]) -> np.dtype:
    pairs = (word.split(":") for word in words)
    return np.dtype([(name, TYPES.get(kind, kind)) for name, kind in pairs], align=True)


def _today(model: Model) -> dict[str, Any]:
    """The current layout of a model, with the hash that version 0.1.0 would compute."""
    text: list[Any] = [repr(model.params_dtype), repr(model.metrics_dtype)]
    text += [[output.name, repr(output.dtype)] for output in model.outputs]
    return {
        "hash": short(repr(text)),
        "metrics": model.metrics_dtype,
        "outputs": {output.name: output.dtype for output in model.outputs},
        "inputs": {field.name: field.table.dtype for field in model.fields if field.type == "table"},
    }


def layout_of(model: Model, told: str) -> dict[str, Any] | None:
    """The layout of the rows in a file, found by its hash, or None for the layout of an unknown build."""
    for known in (_parsed().get(model.name), _today(model)):
        if known is not None and known["hash"] in told:
            return known
    return None


def identity(plan: ResultData, crn: bool, call: dict[str, Any], there: dict[str, str]) -> dict[str, str]:
    """Everything that determines a sweep, as {name: text} like in a file."""
    model, rows, pool = plan.model, plan.rows, plan.pool
    out = {
        "model": model.name, "seed": str(plan.seed), "crn": str(crn), "points": str(len(rows)),
        "keep": short(repr(call["keep"])),
        "budget steps": str(call["steps"]), "budget memory": str(call["memory"]),
    }  # fmt: skip
    known = layout_of(model, there["layout"]) or _today(model)
    default = np.array(_core.defaults(model.key)).reshape(1)
    none: list[Array] = []
    for field in model.fields:
        text = _text(model, field, rows, pool, known["inputs"])
        name = FORMER_NAMES.get(field.name, field.name)
        if model.name == "consensus.raft" and name == "clients" and text == "-1":
            text = "10"  # the number that None stands for
        if f"parameter {name}" not in there and text == _text(model, field, default, none, {}):
            continue  # a parameter that the model did not have then
        out[f"parameter {name}"] = short(text)
    return out


def _text(model: Model, field: Field, rows: np.ndarray, pool: Sequence[Array], inputs: dict[str, Any]) -> str:
    """One parameter at all points as version 0.1.0 wrote it; tables have the columns of that version."""
    if field.type != "table":
        return _values_text(model, field, rows, pool)
    dtype, texts = inputs.get(field.name, field.table.dtype), {}
    refs = [tuple(ref) for ref in rows[field.name].tolist()]
    for table, first, count in set(refs):
        cells = pool[table][first : first + count] if count else None
        texts[table, first, count] = "None" if cells is None else _cells(field, cells, dtype)
    every = [texts[ref] for ref in refs]
    return every[0] if len(texts) == 1 else repr(every)


def _values_text(model: Model, field: Field, rows: np.ndarray, pool: Sequence[Array]) -> str:
    """One parameter that is no table: a single value if it is the same at all points, or else a list."""
    column = rows[field.name]
    if field.type not in ("distribution", "phrase", "model"):
        return repr(column[0].item() if np.all(column == column[0]) else column.tolist())
    texts = [params.written(model, field, row, pool) for row in rows]
    return texts[0] if len({cell.tobytes() for cell in column}) == 1 else repr(texts)


def _cells(field: Field, rows: np.ndarray, dtype: np.dtype) -> str:
    """The rows of a table as text of version 0.1.0, followed by new columns that are not blank."""
    old = fitted(rows, dtype)
    known: tuple[str, ...] = dtype.names or ()
    for name in known:
        if "kind" in (dtype[name].names or ()):
            old[name]["kind"] = np.maximum(old[name]["kind"], -1)  # blank and off were the same then
    blank = packed(np.array(field.table.empty))
    new = [name for name in rows.dtype.names or () if name not in known]
    said = [name for name in new if (packed(rows)[name] != blank[name]).any()]
    return repr(old.tolist()) + "".join(f" {name}={rows[name].tolist()!r}" for name in said)
