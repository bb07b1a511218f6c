"""distlab: a laboratory for distributed systems.

After ``import distlab as dl``, ``dl.find("retry storm")`` searches for a subject, ``dl.models()`` lists the
models, ``dl.run`` runs a model once, ``dl.sweep`` runs it over a grid of parameters, and
``help(dl.queueing.station)`` describes one model.

Importing distlab loads only NumPy and the C core. Functions, families of models, signatures and docstrings
are created on first use.
"""

import sys
from functools import partial

from . import _core
from ._base import late
from ._core import BrokenInvariantError, BudgetError, Cancelled, Token, UnknownNameError

__version__ = _core.VERSION

_MODULES = {
    "_base.checks": "DistlabWarning GuaranteeWarning SettlingWarning",
    "_inputs.model": "Model Catalogue models register",
    "_inputs.design": "Axis axis",
    "_inputs.distribution": "Distribution distribution",
    "_inputs.named_distributions": "constant uniform exponential hyperexponential gamma "
    "erlang normal lognormal weibull pareto bimodal mixture",
    "_inputs.table": "Table table",
    "_inputs.network": "topology fault faults",
    "_inputs.presets": "Preset preset",
    "_real.measurements": "Measurements measurements",
    "_real.records": "Measurement",
    "_inputs.setup": "setup changes",
    "_inputs.choices": "Choices",
    "_find.hits": "Hit Hits",
    "_find.search": "find",
    "_samples.empirical": "empirical",
    "_samples.scalability": "Estimate ScalabilityFit fit_scalability",
    "_samples.arrivals": "arrivals",
    "_samples.requests": "read_requests",
    "_stage.scene": "Scene",
    "_traces.trace": "Trace",
    "_outputs.run": "Run",
    "_outputs.results": "Sweep",
    "_outputs.compare": "Comparison compare",
    "_outputs.join": "join",
    "_engine.run": "run run_setup",
    "_engine.sweep": "sweep",
    "_stage.show": "show",
    "_engine.load": "load",
    "_engine.grow": "grow",
    "_engine.estimate": "estimate",
    "_nodes.node": "Node",
    "_nodes.message": "Message",
    "_nodes.errors": "NodeError",
    "_nodes.cluster": "Cluster",
    "_nodes.run": "ClusterRun",
    "_nodes.program": "Program",
    "_nodes.maelstrom": "ProgramError",
    "_histories.generate": "generate_history",
    "_histories.history": "History read_history",
    "_histories.isolation": "IsolationVerdict check_isolation",
    "_histories.recorder": "Recorder",
    "_histories.sessions": "SessionVerdict check_session",
    "_histories.verdict": "Verdict check_linearizable check_sequential",
    "_gate.gate": "readiness_gate",
    "_gate.report": "ReadinessGate",
    "_studies.anomaly_matrix": "AnomalyMatrix anomaly_matrix",
    "_studies.enumerate": "Enumeration enumerate",
    "_studies.caches.miss_ratios": "MissRatios miss_ratios",
    "_studies.solve.solution": "Solution solve",
    "_studies.space.sample": "sample",
    "_studies.sensitivity.study": "sensitivity",
    "_studies.sensitivity.result": "Sensitivity",
    "_studies.region.result": "FailureRegion failure_region",
    "_studies.optimise.study": "optimise",
    "_studies.optimise.result": "Optimum",
    "_studies.optimise.front": "ParetoFront",
    "_studies.fit.study": "fit",
    "_studies.fit.result": "Fit",
    "_studies.whatif.study": "WhatIf whatif",
    "_studies.kafka.study": "whatif_kafka",
    "_studies.kafka.report": "KafkaWhatIf",
    "_studies.avro.compatibility": "SchemaReport check_schemas",
    "_studies.explore.explorer": "Explorer explore",
    "_studies.search.result": "ScheduleSearch",
    "_studies.search.schedules": "search_schedules",
    "_studies.quorums.systems": "Quorums QuorumStrategy quorums",
    "_studies.quorums.search": "search_quorums",
    "_drills.drill": "Drill",
    "_drills.report": "DrillReport",
    "_drills.score": "PolicyScore score_policy",
    "_drills.checklist": "DrillChecklist drill_checklist",
}
_HOME = {name: module for module, names in _MODULES.items() for name in names.split()}
_SUBMODULES = ["exercises", "formulas", "lesson", "plots"]

__all__ = [
    "AnomalyMatrix",
    "Axis",
    "BrokenInvariantError",
    "BudgetError",
    "Cancelled",
    "Catalogue",
    "Choices",
    "Cluster",
    "ClusterRun",
    "Comparison",
    "DistlabWarning",
    "Distribution",
    "Drill",
    "DrillChecklist",
    "DrillReport",
    "Enumeration",
    "Estimate",
    "Explorer",
    "FailureRegion",
    "Fit",
    "GuaranteeWarning",
    "History",
    "Hit",
    "Hits",
    "IsolationVerdict",
    "KafkaWhatIf",
    "Measurement",
    "Measurements",
    "Message",
    "MissRatios",
    "Model",
    "Node",
    "NodeError",
    "Optimum",
    "ParetoFront",
    "PolicyScore",
    "Preset",
    "Program",
    "ProgramError",
    "QuorumStrategy",
    "Quorums",
    "ReadinessGate",
    "Recorder",
    "Run",
    "ScalabilityFit",
    "Scene",
    "ScheduleSearch",
    "SchemaReport",
    "Sensitivity",
    "SessionVerdict",
    "SettlingWarning",
    "Solution",
    "Sweep",
    "Table",
    "Token",
    "Trace",
    "UnknownNameError",
    "Verdict",
    "WhatIf",
    "__version__",
    "anomaly_matrix",
    "arrivals",
    "axis",
    "bimodal",
    "changes",
    "check_isolation",
    "check_linearizable",
    "check_schemas",
    "check_sequential",
    "check_session",
    "compare",
    "constant",
    "distribution",
    "drill_checklist",
    "empirical",
    "enumerate",
    "erlang",
    "estimate",
    "explore",
    "exponential",
    "failure_region",
    "fault",
    "faults",
    "find",
    "fit",
    "fit_scalability",
    "formulas",
    "gamma",
    "generate_history",
    "grow",
    "hyperexponential",
    "join",
    "lesson",
    "load",
    "lognormal",
    "measurements",
    "miss_ratios",
    "mixture",
    "models",
    "normal",
    "optimise",
    "pareto",
    "plots",
    "preset",
    "quorums",
    "read_history",
    "read_requests",
    "readiness_gate",
    "register",
    "run",
    "run_setup",
    "sample",
    "score_policy",
    "search_quorums",
    "search_schedules",
    "sensitivity",
    "setup",
    "show",
    "solve",
    "sweep",
    "table",
    "topology",
    "uniform",
    "weibull",
    "whatif",
    "whatif_kafka",
]  # fmt: skip


def _families():
    return sorted({name.partition(".")[0] for name in _core.models()})


def __getattr__(name):
    from importlib import import_module

    if name in _HOME:
        value = getattr(import_module(f"{__name__}.{_HOME[name]}"), name)
    elif name in _SUBMODULES:
        value = import_module(f"{__name__}.{name}")
    elif not name.startswith("_") and name in _families():
        value = import_module(f"{__name__}._inputs.model").Family(name)
    else:
        known = [*__all__, *_families()]
        near = None if name.startswith("_") else _core.nearest(name, known)
        hint = f"; did you mean {near!r}?" if near else ""
        raise AttributeError(f"module 'distlab' has no attribute {name!r}{hint}")
    globals()[name] = value
    return value


def __dir__():
    return sorted({*__all__, *_families()})


late.public = partial(getattr, sys.modules[__name__])


class _Moved:
    """Finds modules by the names they had in earlier releases, which old pickles contain."""

    @staticmethod
    def find_spec(name, path=None, target=None):
        if not name.startswith(f"{__name__}._"):
            return None
        from ._moved import spec

        return spec(name)

    @staticmethod
    def attributes(package):
        from ._moved import Earlier

        return Earlier(package.removeprefix(f"{__name__}.")).find_in_package


sys.meta_path.append(_Moved)
late.moved = _Moved.attributes
