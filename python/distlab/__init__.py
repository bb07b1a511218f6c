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

__version__ = _core.VERSION

_MODULES = {
    "_core": "BrokenInvariantError BudgetError Cancelled PolicyError Token UnknownNameError",
    "_base.checks": "DistlabWarning GuaranteeWarning SettlingWarning",
    "_inputs.model": "Model Catalogue models register",
    "_inputs.design": "Axis axis",
    "_inputs.distribution": "Distribution distribution",
    "_inputs.named_distributions": "constant uniform exponential hyperexponential gamma "
    "erlang normal lognormal weibull pareto bimodal mixture",
    "_policies.value": "Policy policy",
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
    "_stage.linked": "LinkedView",
    "_stage.scene": "Scene",
    "_traces.trace": "Trace",
    "_outputs.run": "Run",
    "_outputs.results": "Sweep",
    "_outputs.compare": "Comparison compare",
    "_outputs.join": "join",
    "_plots.chart": "plot",
    "_engine.replay": "run_setup",
    "_engine.run": "run",
    "_engine.sweep": "sweep",
    "_stage.show": "show",
    "_engine.load": "load",
    "_engine.grow": "grow",
    "_engine.estimate": "estimate",
    "_nodes.node": "Node",
    "_nodes.message": "Message",
    "_base.node_error": "FunctionError",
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
    "_studies.rare.study": "rare",
    "_studies.rare.result": "RareEvent",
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
    "_studies.explore.call": "explore",
    "_studies.explore.explorer": "Explorer",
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
_SUBMODULES = ["exercises", "formulas", "lesson", "plots", "policies"]

# The public names, in the order of `help`, of the reference and of completion.
_GROUPS = {
    "Core": {
        "Searching": "find models preset",
        "Running": "run sweep plot show explore compare load",
        "Values": "axis table fault faults topology setup",
        "Distributions": "constant uniform exponential lognormal pareto mixture empirical",
        "Results": "Run Sweep Comparison Scene Trace Model DistlabWarning",
    },
    "Studies": {
        "Questions": "whatif solve sensitivity optimise sample failure_region rare readiness_gate",
        "Your measurements": "fit fit_scalability arrivals read_requests miss_ratios measurements",
        "Single subjects": "whatif_kafka check_schemas quorums search_quorums formulas",
        "Incidents": "Drill score_policy drill_checklist",
        "Large sweeps": "estimate grow join Token",
        "Special pictures": "plots",
        "Models as parameters": "changes run_setup",
        "More distributions": "normal gamma erlang weibull hyperexponential bimodal distribution",
    },
    "Checkers": {
        "Histories and checks": "read_history Recorder History generate_history check_linearizable "
        "check_sequential check_session check_isolation anomaly_matrix",
        "Schedules": "search_schedules enumerate Choices",
    },
    "Extending": {
        "Your policy": "policies policy",
        "Your protocol": "Node Message Cluster Program",
        "Your model or lesson": "register lesson",
    },
    "Types": {
        "Returned by the core": "Axis Catalogue Distribution Explorer Hit Hits LinkedView Policy Preset "
        "Table",
        "Returned by studies": "WhatIf Solution Sensitivity Optimum ParetoFront FailureRegion ReadinessGate "
        "RareEvent Fit ScalabilityFit Estimate MissRatios Measurement Measurements KafkaWhatIf SchemaReport "
        "Quorums QuorumStrategy DrillReport PolicyScore DrillChecklist",
        "Returned by checks": "Verdict SessionVerdict IsolationVerdict AnomalyMatrix ScheduleSearch "
        "Enumeration ClusterRun",
        "Errors": "UnknownNameError BudgetError Cancelled BrokenInvariantError NodeError ProgramError "
        "PolicyError FunctionError GuaranteeWarning SettlingWarning",
    },
}
__all__ = [name for topics in _GROUPS.values() for names in topics.values() for name in names.split()]
__all__ += ["__version__"]


def _overview() -> str:
    """The groups of names, for the docstring."""
    lines = []
    for group, topics in _GROUPS.items():
        lines += ["", group, "-" * len(group)]
        for topic, names in topics.items():
            lines.append(f"{topic:22}")
            for name in names.split():
                if len(lines[-1] + name) > 95:
                    lines.append(" " * 22)
                lines[-1] += f" {name}"
    return "\n".join(lines)


__doc__ = (__doc__ or "") + _overview()


def _families():
    return sorted({name.partition(".")[0] for name in _core.models()})


def _show_in_script(kind, error, trace, show=sys.excepthook):
    from ._base.short_tracebacks import shortened

    with shortened(error) as short:
        show(kind, error, short or trace)


def _join_shell():
    """Give IPython our completions and short tracebacks.

    A shell can start after the import, so this is called again whenever a name is looked for.
    """
    if hasattr(sys.modules.get("IPython"), "get_ipython"):
        from ._base import short_tracebacks
        from ._find import completion

        completion.install(sys.modules[__name__], lambda: [*__all__[:-1], "exercises", *_families()])
        short_tracebacks.install(sys.modules["IPython"].get_ipython())


def __getattr__(name):
    from importlib import import_module

    _join_shell()
    if name in _HOME:
        value = getattr(import_module(f"{__name__}.{_HOME[name]}"), name)
    elif name in _SUBMODULES:
        value = import_module(f"{__name__}.{name}")
    elif not name.startswith("_") and name in _families():
        value = import_module(f"{__name__}._inputs.family").Family(name)
    else:
        known = [*__all__, *_families()]
        near = None if name.startswith("_") else _core.nearest(name, known)
        hint = f"; did you mean {near!r}?" if near else ""
        raise AttributeError(f"module 'distlab' has no attribute {name!r}{hint}")
    globals()[name] = value
    return value


def __dir__():
    _join_shell()
    return sorted({*__all__, *_families()})


def _import_study(name):
    from importlib import import_module

    return import_module(f"{__name__}._studies.{name}.study")


late.public = partial(getattr, sys.modules[__name__])
late.study = _import_study


class _Moved:
    """Finds the modules that stored pickles name, and that have moved since."""

    @staticmethod
    def find_spec(name, path=None, target=None):
        if not name.startswith(f"{__name__}._"):
            return None
        from ._stored.pickled_names import make_spec

        return make_spec(name)

    @staticmethod
    def attributes(package):
        def find(name):
            if name.startswith("__") or _Moved.is_module(package, name):
                raise AttributeError(f"module {package!r} has no attribute {name!r}")
            from ._stored.pickled_names import find_member

            return find_member(package, name)

        return find

    @staticmethod
    def is_module(package, name):
        """`from package import module` asks for an attribute first."""
        from importlib.machinery import PathFinder

        return bool(PathFinder.find_spec(f"{package}.{name}", vars(sys.modules[package]).get("__path__", [])))


sys.meta_path.append(_Moved)
late.moved = _Moved.attributes

if sys.platform == "emscripten":
    from ._base import browser as _browser

    _browser.load_libraries_on_import()

sys.excepthook = _show_in_script
_join_shell()
