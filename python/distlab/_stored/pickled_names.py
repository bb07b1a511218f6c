"""Where the classes and functions that stored pickles name are today.

A pickle asks for ``distlab._run.Run``, and gets the `Run` of the first module listed for ``_run`` that has
one. Where a package has taken the name of a module, its ``__getattr__`` does the same.
Only modules with something that a result, a study's result, a distribution or a table can hold are listed.
"""

from __future__ import annotations

from importlib import import_module
from importlib.abc import Loader
from importlib.machinery import ModuleSpec
from types import ModuleType

# A module that is gone -> today's modules, with spaces between them.
HOMES = {
    # The first 0.1.0.
    "_choices": "_inputs.choices",
    "_common": "_base.checks",
    "_compare": "_outputs.compare",
    "_design": "_inputs.design",
    "_distribution": "_inputs.distribution",
    "_empirical": "_samples.empirical",
    "_enumerate": "_studies.enumerate",
    "_estimate": "_engine.estimate",
    "_measured": "_inputs.source _samples.measured",
    "_model": "_inputs.model _inputs.family",
    "_operation": "_histories.operation",
    "_params": "_inputs.params",
    "_results": "_outputs.results",
    "_run": "_outputs.run",
    "_solve": "_studies.solve.solution",
    "_table": "_inputs.table",
    "_trace": "_traces.trace",
    "_trace_data": "_traces.data",
    "_whatif": "_studies.whatif.study",
    "_whatif_assert": "_studies.whatif.assertion",
    "_whatif_base": "_studies.whatif.base_file",
    # The second 0.1.0.
    "_studies.avro_files": "_studies.avro.files _studies.avro.schema",
    "_studies.avro_resolve": "_studies.avro.resolve",
    "_studies.kafka": "_studies.kafka.study",
    "_studies.kafka_config": "_real.products.kafka.config",
    "_studies.kafka_failures": "_studies.kafka.failures",
    "_studies.kafka_files": "_real.products.kafka.files",
    "_studies.kafka_report": "_studies.kafka.report",
    "_studies.kafka_settings": "_real.products.kafka.settings",
    "_studies.miss_ratios": "_studies.caches.miss_ratios",
    "_studies.node_coverage": "_studies.search.node_coverage",
    "_studies.node_search": "_studies.search.node_search",
    "_studies.quorums": "_studies.quorums.systems",
    "_studies.schedule_search": "_studies.search.result",
    "_studies.schedules": "_studies.search.schedules",
    "_studies.schemas": "_studies.avro.compatibility",
    "_studies.search_coverage": "_studies.search.coverage",
    "_studies.solve": "_studies.solve.solution",
    "_studies.whatif": "_studies.whatif.study",
    "_studies.whatif_assert": "_studies.whatif.assertion",
    "_studies.whatif_base": "_studies.whatif.base_file",
    "_studies.whatif_graph": "_studies.whatif.service_graph",
    "_studies.whatif_services": "_studies.whatif.service_results",
    # 0.2.0 to 0.4.0.
    "_base.dotted": "_inputs.dotted",
    "_base.limits": "_outputs.limits",
    "_base.movement": "_outputs.movement",
    "_base.omitted": "_outputs.omitted",
    "_base.properties": "_readers.properties",
    "_base.records": "_readers.records",
    "_base.shipping": "_base.code_transfer",
    "_base.varied": "_outputs.varied",
    "_drills.terms": "_drills.playbook_values",
    "_inputs.written": "_stored.clusters",
    "_nodes.runner": "_stored.clusters",
    "_nodes.story": "_nodes.schedule_text",
    "_samples.amounts": "_readers.amounts",
    "_samples.logs": "_readers.logs _samples.log_table",
    "_samples.sheet": "_readers.sheet",
    "_studies.fit.doubts": "_studies.fit.identifiability",
    "_studies.fit.labelled": "_studies.fit.matched_table",
    "_studies.fit.local": "_studies.fit.least_squares",
    "_studies.kafka.files": "_real.products.kafka.files",
    # 0.5.0. A pickled function, and the values of its parameters, are opened when it runs again.
    "_inputs.components": "_inputs.parts.components",
    "_inputs.counters": "_inputs.parts.counters",
    "_inputs.own": "_inputs.user_code.own",
    "_inputs.own_definition": "_inputs.user_code.own_definition",
    "_inputs.own_first_run": "_inputs.user_code.own_first_run",
    "_inputs.own_function": "_inputs.user_code.own_function",
    "_inputs.own_labels": "_inputs.user_code.own_labels",
    "_inputs.own_result_keys": "_inputs.user_code.own_result_keys",
    "_inputs.own_signature": "_inputs.user_code.own_signature",
    "_inputs.own_transfer": "_inputs.user_code.own_transfer",
    "_inputs.own_values": "_inputs.user_code.own_values",
    "_inputs.policy_places": "_inputs.parts.policy_places",
    "_legacy": "",
    "_legacy.clusters": "",
    "_legacy.clusters.model": "_stored.clusters",
}
RENAMED = {"WrittenModel": "LabelledCluster", "FormerModel": "LabelledCluster", "Runner": "PickledCode"}


def make_spec(module: str) -> ModuleSpec | None:
    """Return the import specification of a module that is gone, or None if no pickle can name it."""
    if module.removeprefix("distlab.") not in HOMES:
        return None
    return ModuleSpec(module, _StandIn(), is_package=True)


def find_member(module: str, name: str) -> object:
    """Return the object that a pickle means by this module and name."""
    for home in HOMES[module.removeprefix("distlab.")].split():
        member = vars(import_module(f"distlab.{home}")).get(RENAMED.get(name, name))
        if member is not None:
            return member
    raise AttributeError(f"module {module!r} has no attribute {name!r}")


class _StandIn(Loader):
    """Makes an empty module that looks up its members with `find_member`."""

    def exec_module(self, module: ModuleType) -> None:
        vars(module)["__getattr__"] = lambda name: find_member(module.__name__, name)
