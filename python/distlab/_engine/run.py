"""Run a model once: ``dl.run``."""

from __future__ import annotations

from contextlib import AbstractContextManager

from distlab import _core
from distlab._base import draws, notices
from distlab._base.checks import DEFAULT_SEED, boolean, check_seed, short, warn
from distlab._diagnostics.collect import Diagnosis
from distlab._inputs.call import FirstRows, resolve
from distlab._inputs.whole_call import names_all_unknown
from distlab._outputs.block import run_block
from distlab._outputs.job import job_of_row
from distlab._outputs.run import Run, run_of_block


@names_all_unknown()
def run(
    model,
    /,
    *,
    seed=DEFAULT_SEED,
    keep=None,
    trace=False,
    budget=None,
    token=None,
    record=False,
    choices=None,
    ask=None,
    **params,
):
    """Run a model once.

    Parameters
    ----------
    model : str, Model, Preset, Cluster or callable
        Name of the model. ``dl.models()`` lists all models. For a function, see ``dl.sweep``.
    seed : int from 0 to 2**64 - 1, or None
        Seed of the random numbers. The same seed gives the same run, which is also repetition 0 of a sweep
        with this seed. None: a random seed. Inside a run of your code, the default follows from that run.
    keep : True, str or list of str, optional
        Output tables to keep in the result. True: all of the model's own. "db.trace": one of a component.
    trace : bool or (begin, end)
        Whether to keep the events in ``run.trace``, to show them as text or as a space-time diagram. True
        keeps the last 65 536 of a long run; a window such as ``(0, "3s")`` keeps all of that time.
    budget : dict, optional
        Limits of the run: {"steps": number, "memory": bytes or text such as "2GiB"}. By default the number of
        steps is not limited. Very frequent faults, or an ``ask`` that lets no time pass, can then keep a run
        going until it is interrupted.
    token : Token, optional
        ``token.cancel()``, called in another thread, stops the run within 100 ms.
    record : bool
        Whether to record the choices of the run in ``run.choices``.
    choices : Choices, list of str or str, optional
        Choices to repeat. One that is not possible at its turn is skipped, and random events that are not in
        the list do not happen.
    ask : callable, optional
        Function that makes the choices. It receives descriptions of the options (list of str) and returns the
        index of one; option 0 is the normal course of events. If it returns None, the run ends with its
        results so far, or with Cancelled if the model cannot end early. If it raises an exception, the run
        ends with it.
    **params
        Parameters of the model: numbers in SI units, text with a unit ("10ms"), None to switch off, names of
        choices, sets of flags, distributions (text, ``dl.lognormal(...)`` or a number for a constant), and
        tables (``dl.table(...)`` or text such as "kind=crash, node=1, time=5s; kind=pause, ...").
        ``**{"db.workers": 2}`` sets a cell in the row called db; ``"service.mean"`` scales a distribution.
        If that row is a component, ``"db.election_timeout"`` sets a parameter of its model.

    Returns a Run. Raises UnknownNameError (a KeyError), TypeError or ValueError for a wrong argument,
    BudgetError if the budget is exhausted, Cancelled if the token was cancelled, and FunctionError if a
    function fails.
    """
    if hasattr(model, "_run_cluster"):
        how = {"keep": keep, "trace": trace, "budget": budget, "token": token, "record": record}
        return model._run_cluster(seed=seed, choices=choices, ask=ask, **how, **params)
    with notices.recording(), _reading_policies_once():
        seed, decide = check_seed(seed), check_decide(choices, record, ask)
        plan = resolve(model, params, single_for="dl.run", first_rows=FirstRows(seed))
        row, key = plan.rows.reshape(()), int(_core.row_keys(seed, 1, 1, True).flat[0])
        model = plan.model
        if model.exact:
            draws.give_back(seed)
        job = job_of_row(model, row, plan.pool, key, keep, trace, budget, token, decide)
        diagnosis = Diagnosis(plan)
        result = run_of_block(Run, job, run_block(job, (0, 1, 0, 1)), row, seed, plan.mutant, (0, 0), decide)
        result.data.take_choices(plan)
        _check_series(result, keep)
        diagnosis.finish(result)
    return result


def _reading_policies_once() -> AbstractContextManager[None]:
    """Within this block, a policy's code is read once until it runs."""
    from distlab._base import once  # a sweep, which imports this module, does not need it

    return once.scope()


def _check_series(result: Run, keep: object) -> None:
    """Some models have a course over time only with certain settings, which the table's description names."""
    names = keep if isinstance(keep, (list, tuple, dict)) else [keep]
    if "series" not in names:
        return
    table = result.model.outputs[result.model._roles["series"]]
    if not len(result.tables[table.name]):
        sentence = f"the series is empty with these settings. {table.name}: {table.doc}"
        warn(notices.Notice("input", sentence, ("keep",), source=result.model.name))


def check_decide(choices, record, ask):
    """Check the arguments choices, record and ask of a run."""
    if ask is not None and not callable(ask):
        raise TypeError(f"ask must be a function that takes a list and returns an index, not {short(ask)}")
    if choices is not None and ask is not None:
        raise TypeError("give either choices or ask, not both")
    if choices is not None:
        from distlab._inputs.choices import Choices

        choices = Choices(choices)
        if choices.incomplete:
            warn("choices: the list is incomplete; after its end, no random events such as faults happen")
    return {"choices": choices, "record": boolean("record", record), "ask": ask}
