"""New locations of modules that have moved since an earlier release.

Pickled results, distributions and functions refer to the old names: ``distlab._run.Run`` is looked up in the
modules listed here for ``_run``. Where a package has taken the name of a module, its ``__getattr__`` does the
same.
"""

import sys
from importlib import import_module
from importlib.machinery import ModuleSpec

HOMES = {
    "_block": ["_outputs.block"],
    "_checkpoint": ["_engine.checkpoint"],
    "_choices": ["_inputs.choices"],
    "_cli_check": ["cli.check"],
    "_cli_export": ["cli.export"],
    "_cli_replay": ["cli.replay"],
    "_cli_run": ["cli.run", "cli.options", "cli.values", "cli.sweep_table"],
    "_cli_whatif": ["cli.whatif"],
    "_common": ["_base.checks", "_base.files"],
    "_compare": ["_outputs.compare"],
    "_design": ["_inputs.design", "_base.grid"],
    "_diagram": ["_traces.diagram"],
    "_distribution": ["_inputs.distribution", "_inputs.named_distributions"],
    "_doctor": ["cli.doctor", "cli.copies"],
    "_empirical": ["_samples.empirical"],
    "_enumerate": ["_studies.enumerate"],
    "_estimate": ["_engine.estimate"],
    "_executor": ["_engine.executor"],
    "_explore": ["_studies.explore.explorer", "_studies.explore.call"],
    "_explore_controls": ["_studies.explore.parameter_controls"],
    "_explore_view": ["_studies.explore.views"],
    "_export": ["_outputs.export"],
    "_history": ["_histories.history", "_histories.generate"],
    "_html": ["_pages.results", "_pages.comparison", "_pages.models", "_outputs.main_columns"],
    "_html_history": ["_histories.page"],
    "_latest": ["_studies.explore.latest"],
    "_literal": ["_inputs.literal"],
    "_measured": ["_samples.measured", "_inputs.source", "_pages.results"],
    "_model": ["_inputs.model", "_inputs.help_text", "_inputs.family"],
    "_network": ["_inputs.network"],
    "_new_model": ["cli.new_model"],
    "_operation": ["_histories.operation"],
    "_params": ["_inputs.params", "_inputs.axis_values", "_inputs.mutant"],
    "_plot": ["_plots.pictures"],
    "_plot_converge": ["_plots.converge"],
    "_plot_history": ["_histories.plot"],
    "_plot_one": ["_plots.one", "_plots.cumulative", "_plots.comparison"],
    "_plot_plan": ["_plots.plan"],
    "_plot_sweep": ["_plots.pictures"],
    "_plots.sweep": ["_plots.pictures"],
    "_plot_trace": ["_traces.plot"],
    "_plot_whatif": ["_studies.whatif.plot"],
    "_progress": ["_engine.progress"],
    "_provenance": ["_inputs.provenance"],
    "_read_hdr": ["_samples.hdr"],
    "_read_prometheus": ["_samples.prometheus"],
    "_recipe": ["_inputs.recipe", "_engine.replay"],
    "_recorder": ["_histories.recorder"],
    "_results": ["_outputs.results", "_outputs.run", "_outputs.summary"],
    "_run": ["_outputs.run", "_outputs.job", "_engine.run", "_inputs.params"],
    "_save": ["_outputs.save", "_outputs.read", "_engine.load"],
    "_solve": ["_studies.solve.solution"],
    "_spark": ["_pages.spark"],
    "_stop": ["_engine.stop"],
    "_style": ["_base.style"],
    "_sweep": ["_engine.sweep", "_outputs.job"],
    "_table": ["_inputs.table"],
    "_timeline": ["_histories.timeline"],
    "_trace": ["_traces.trace"],
    "_trace_data": ["_traces.data"],
    "_trace_export": ["_traces.export"],
    "_units": ["_base.units"],
    "_verdict": ["_histories.verdict"],
    "_whatif": ["_studies.whatif.study"],
    "_whatif_assert": ["_studies.whatif.assertion"],
    "_whatif_base": ["_studies.whatif.base_file", "_studies.whatif.key_lines"],
    "_whatif_page": ["_studies.whatif.page"],
    "_inputs.laws": ["_inputs.named_distributions"],
    "_studies.avro_files": ["_studies.avro.files", "_studies.avro.schema"],
    "_studies.avro_records": ["_studies.avro.records"],
    "_studies.avro_resolve": ["_studies.avro.resolve"],
    "_studies.explore": ["_studies.explore.explorer", "_studies.explore.call"],
    "_studies.explore_controls": ["_studies.explore.parameter_controls"],
    "_studies.explore_view": ["_studies.explore.views"],
    "_studies.kafka": ["_studies.kafka.study"],
    "_studies.kafka_config": ["_real.products.kafka.config"],
    "_studies.kafka_failures": ["_studies.kafka.failures"],
    "_studies.kafka_files": ["_real.products.kafka.files"],
    "_studies.kafka.files": ["_real.products.kafka.files"],
    "_studies.kafka_report": ["_studies.kafka.report"],
    "_studies.kafka_settings": ["_real.products.kafka.settings"],
    "_studies.latest": ["_studies.explore.latest"],
    "_studies.libcachesim": ["_studies.caches.libcachesim"],
    "_studies.live": ["_studies.explore.live"],
    "_studies.miss_ratios": ["_studies.caches.miss_ratios"],
    "_studies.node_coverage": ["_studies.search.node_coverage"],
    "_studies.node_search": ["_studies.search.node_search"],
    "_studies.quorum_search": ["_studies.quorums.search"],
    "_studies.quorums": ["_studies.quorums.systems"],
    "_studies.schedule_search": ["_studies.search.result"],
    "_studies.schedules": ["_studies.search.schedules"],
    "_studies.schemas": ["_studies.avro.compatibility"],
    "_studies.search": ["_studies.solve.stochastic"],
    "_studies.search_coverage": ["_studies.search.coverage"],
    "_studies.search_effects": ["_studies.search.effects"],
    "_studies.search_settings": ["_studies.search.settings"],
    "_studies.solve": ["_studies.solve.solution"],
    "_studies.whatif": ["_studies.whatif.study"],
    "_studies.whatif_assert": ["_studies.whatif.assertion"],
    "_studies.whatif_base": ["_studies.whatif.base_file"],
    "_studies.whatif_graph": ["_studies.whatif.service_graph"],
    "_studies.whatif_page": ["_studies.whatif.page"],
    "_studies.whatif_plot": ["_studies.whatif.plot"],
    "_studies.whatif_services": ["_studies.whatif.service_results"],
    "_base.tables": ["_readers.tables"],
    "_base.header": ["_readers.header"],
    "_base.records": ["_readers.records"],
    "_base.lines": ["_readers.lines"],
    "_base.decimals": ["_readers.decimals"],
    "_base.properties": ["_readers.properties"],
    "_plots.fitted_load": ["_studies.fit.load_plot"],
    "_plots.fitted_series": ["_studies.fit.series_plot"],
    "_plots.optimum": ["_studies.optimise.plot"],
    "_plots.pareto": ["_studies.optimise.front_plot"],
    "_plots.ranking": ["_studies.sensitivity.plot"],
    "_plots.region": ["_studies.region.plot"],
    "_plots.solution": ["_studies.solve.plot"],
    "_plots.state_graph": ["_studies.search.state_graph"],
    "_pages.markup": ["_markup.markup"],
    "_pages.look": ["_markup.look"],
    "_pages.reading": ["_markup.reading"],
    "_base.cells": ["_outputs.cells"],
    "_base.limits": ["_outputs.limits"],
    "_base.movement": ["_outputs.movement"],
    "_base.varied": ["_outputs.varied"],
    "_base.names": ["_outputs.span_names"],
    "_plots.harm": ["_outputs.main_columns"],
    "_engine.show": ["_stage.show"],
    "_histories.simulated": ["_outputs.history"],
    "_samples.amounts": ["_readers.amounts"],
    "_samples.sheet": ["_readers.sheet"],
    "_samples.logs": ["_readers.logs", "_samples.log_table"],
    "_inputs.written": [],
    "_nodes.runner": [],
    "_legacy.clusters": [],
    "_legacy.clusters.model": ["_stored.clusters"],
    "_base.dotted": ["_inputs.parts.dotted"],
    "_base.editions": ["_legacy.held_cells"],
    "_base.held_cells": ["_legacy.held_cells"],
    "_base.omitted": ["_outputs.omitted"],
    "lesson": ["_legacy.lesson._lesson", "_legacy.lesson._predict"],
    "lesson._grade": ["_legacy.lesson._exercise"],
    "lesson._prose": ["_legacy.lesson._magic"],
    "_studies.space.shapes": ["_inputs.parts.shapes"],
}

OWN_MODULES = ("own", "own_function", "own_labels", "own_signature", "own_transfer")

# Modules that have moved as a whole.
WHOLE = {
    f"lesson._{name}": f"_legacy.lesson._{name}"
    for name in (
        "drawings", "gate", "held", "knob", "lesson", "links", "predict", "question", "report", "system",
        "task",
    )
} | {
    f"lesson.graders.{name}": f"_legacy.lesson.graders.{name}"
    for name in (
        "eviction_rule", "full_queue", "safe_retries", "server_list", "server_pick", "storm_moves",
        "ticket_sales", "token_buckets",
    )
} | {
    "_inputs.components": "_inputs.parts.components",
    **{f"_inputs.{name}": f"_inputs.user_code.{name}" for name in OWN_MODULES},
    "_inputs.counters": "_inputs.parts.counters",
    "_inputs.policy_places": "_inputs.parts.policy_places",
    "_base.shipping": "_base.code_transfer",
    "_drills.signs": "_drills.symptoms",
    "_drills.terms": "_drills.playbook_values",
    "_find.copies": "_find.lesson_links",
    "_find.offers": "_find.tab_candidates",
    "_find.switches": "_find.enabling_settings",
    "_gate.pooled": "_gate.repetitions",
    "_grading.guessed": "_grading.guess_answers",
    "_grading.installed": "_grading.edition_tasks",
    "_grading.starting": "_grading.clean_processes",
    "_grading.trusted": "_grading.trusted_notebook",
    "_nodes.explored": "_nodes.search_stage",
    "_nodes.story": "_nodes.schedule_text",
    "_outputs.copies": "_outputs.shared_points",
    "_plots.companions": "_plots.failure_panels",
    "_plots.compared": "_plots.overlays",
    "_plots.grouped": "_plots.grouped_bars",
    "_plots.idle": "_plots.flat_sweep",
    "_plots.painted": "_plots.panel_values",
    "_plots.real": "_plots.real_points",
    "_plots.sampled": "_plots.sample_panels",
    "_plots.sides": "_plots.comparison_words",
    "_plots.special": "_plots.shared_layouts",
    "_plots.story": "_plots.run_titles",
    "_policies.known": "_policies.class_lookup",
    "_readers.sieve": "_readers.data_rows",
    "_stage.held": "_stage.embedded_runs",
    "_stage.plain": "_stage.default_design",
    "_studies.fit.doubts": "_studies.fit.identifiability",
    "_studies.fit.ends": "_studies.fit.limit_checks",
    "_studies.fit.given": "_studies.fit.given_parameters",
    "_studies.fit.labelled": "_studies.fit.matched_table",
    "_studies.fit.local": "_studies.fit.least_squares",
    "_studies.fit.stepped": "_studies.fit.load_steps",
    "_studies.space.described": "_studies.space.factor_axes",
    "_traces.reigns": "_traces.leadership",
}  # fmt: skip

RENAMED = {
    "_inputs.written.WrittenModel": "_stored.clusters.LabelledCluster",
    "_legacy.clusters.model.FormerModel": "_stored.clusters.LabelledCluster",
    "_nodes.runner.Runner": "_stored.clusters.PickledCode",
    "_checkpoint._dtype": "_engine.tasks._dtype",
    "_checkpoint._pack": "_engine.tasks.pack",
    "_checkpoint._path": "_engine.checkpoint_file.check_path",
    "_checkpoint._short": "_engine.format1.short",
    "_checkpoint._sum": "_engine.checkpoint_file.sum_of",
    "_cli_run._check_files": "cli.options.check_files",
    "_cli_run._given": "cli.options.given_texts",
    "_cli_run._integer": "cli.options.integer",
    "_cli_run._item": "cli.sweep_table._printable_coordinate",
    "_cli_run._model_options": "cli.options.add_parameters",
    "_cli_run._real": "cli.options.real",
    "_design._design_dim": "_inputs.design._design_values",
    "_design._fill": "_inputs.axis_values.fill_rows",
    "_design._mapped_dim": "_inputs.design._mapped",
    "_plot_history._bar": "_histories.plot.draw_bar",
    "_read_prometheus._number": "_samples.prometheus.number",
    "_network._delay": "_inputs.sites.make_delay",
    "_run.check_warnings": "_diagnostics.collect.check_warnings",
    "_run._summary": "_outputs.summary.of_run",
    "_design._index": "_base.grid.index",
    "_explore_view.live_bundle": "_legacy.functions.live_bundle",
    "_distribution._check_unit": "_inputs.distribution.check_unit",
    "_distribution._numbers": "_inputs.distribution.as_numbers",
    "_distribution._shifted": "_inputs.distribution.shifted",
    "_history._dtype": "_histories.history.operation_dtype",
    "_design._coordinate": "_inputs.axis_values.coordinates",
    "_design._distinct": "_inputs.axis_values.distinct",
    "_history._json": "_histories.event_lines._json",
    "_history._event_line": "_histories.event_lines.event_line",
    "_whatif_page.fragment": "_studies.whatif.report.fragment",
    "_whatif_page._signed": "_markup.report.signed",
    "_html._changed": "_pages.results.changed_html",
    "_html.enumeration_html": "_studies.enumerate.enumeration_html",
    "_literal._law": "_inputs.literal._distribution",
    "_measured._judge": "_samples.measured._check_source",
    "_measured.html": "_pages.results.source_html",
    "_model._default": "_inputs.help_text.default_of",
    "_model._docstring": "_inputs.help_text.docstring",
    "_recipe._law": "_inputs.recipe._distribution_entry",
    "_recipe._law_from": "_inputs.recipe._distribution_from",
    "_results._select": "_outputs.parts.indices",
    "_results._summary": "_outputs.summary.summary",
    "_save._packed": "_outputs.layout.packed",
    "_save._path": "_base.files.check_path",
    "_stop.Watch": "_engine.stop.StopMonitor",
    "_trace_export._write": "_base.files.write_text",
    "_whatif_assert.judge": "_studies.whatif.assertion.position",
}


def spec(name):
    """The import specification of a module's earlier name, or None if no module had that name."""
    old = name.removeprefix("distlab.")
    return ModuleSpec(name, Earlier(old), is_package=True) if old in HOMES or old in WHOLE else None


class Earlier:
    """Loads an old module whose attributes are looked up in their new locations."""

    def __init__(self, old):
        self.old = old

    def create_module(self, spec):
        return None

    def exec_module(self, module):
        if self.old in WHOLE:
            sys.modules[module.__name__] = import_module(f"distlab.{WHOLE[self.old]}")
        else:
            module.__getattr__ = self.find

    def find(self, name):
        """The object that was called ``distlab.OLD.name``."""
        home, _, now = RENAMED.get(f"{self.old}.{name}", "").rpartition(".")
        for place in [home] if home else HOMES[self.old]:
            found = vars(import_module(f"distlab.{place}")).get(now or name)
            if found is not None:
                return found
        raise AttributeError(f"module 'distlab.{self.old}' has no attribute {name!r}")
