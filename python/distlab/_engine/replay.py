"""Repeat a run from its text: a recipe, or a setup with its key."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Any

from distlab import _core
from distlab._base import notices
from distlab._base.aliases import Traced
from distlab._base.checks import SEED_MAX, integer, short, unknown
from distlab._base.release import RELEASE, STAMP
from distlab._base.vocabulary import PARAMETERS
from distlab._diagnostics.collect import Diagnosis
from distlab._inputs import dotted, lengths, setup_text
from distlab._inputs.call import resolve
from distlab._inputs.choices import Choices
from distlab._inputs.design import Plan
from distlab._inputs.model import Model, find
from distlab._inputs.recipe import BUDGET_WORDS, WORDS, value_of, with_texts, words_of
from distlab._inputs.setup import read as read_setup
from distlab._outputs.run import Run, run_row
from distlab._stored import client_rate
from distlab._stored.old_defaults import Settings, restore_settings, restore_setup, write_row
from distlab._stored.releases import read_stamp

if TYPE_CHECKING:
    from distlab._core import Token

FileReader = Callable[[Model, dict[str, str]], tuple[dict[str, str], dict[str, Any]]]


@notices.recording()
def run_recipe(
    recipe: str | Iterable[str],
    *,
    read: FileReader | None = None,
    load: Callable[[str, dict[str, str]], tuple[Model, dict[str, str]]] | None = None,
    takes_calls: bool = False,
    **more: Any,
) -> Run:
    """Repeat the run of a recipe (text, or a list of words); more: keep, trace, token.

    ``read(model, texts)`` takes out the parameters that name files: it returns (other texts, their values).
    ``load(name, texts)`` returns the model and the texts of its own settings. Without it no file is run.
    With `takes_calls`, a line without a stamp, a repetition or a key is a call of today, and no recipe.
    """
    name, given = words_of(recipe)
    is_typed = takes_calls and given.keys().isdisjoint({STAMP, "rep", "key"})
    release = RELEASE if is_typed else read_stamp(given.pop(STAMP, None), "this line")
    if "(" in name:  # a setup, with the key of one run of an experiment
        if set(given) != {"key"}:
            raise ValueError(f"recipe: expected key=KEY after a setup, got {short(list(given))}")
        return run_setup(restore_setup(name, release), given["key"], **more)
    parameters = {word: text for word, text in given.items() if word not in WORDS}
    model, settings = load(name, parameters) if load else (find(name), {})
    given = settings | given
    if client_rate.means_pace(model, release):
        given = client_rate.rename(given)
    how = {word: given.pop(word) for word in WORDS if word in given and word not in model.fields}
    for word in given:
        if word not in model._settable and "." not in word:
            raise unknown(f"recipe: {model.name}: parameter", word, [*model.fields.names, *WORDS], PARAMETERS)
    plan = _plan_line(model, given, release, read, is_typed)
    model, row = plan.model, plan.rows.reshape(())
    diagnosis = Diagnosis(plan)
    place = (("seed", "1"), ("rep", "0"), ("point", "0"))
    seed, rep, point = (_whole(word, how.get(word, default)) for word, default in place)
    shared = how.get("crn", "true")
    if shared not in ("true", "false"):
        raise ValueError(f"recipe: crn must be true or false, not {short(shared)}")
    key = int(_core.row_keys(seed, 1, 1, shared == "true", point, rep).flat[0])
    key = _whole("key", how["key"], 16) if "key" in how else key
    decide = {"choices": Choices(how["choices"]) if "choices" in how else None, "record": False}
    budget = {limit: _whole(word, how[word]) for limit, word in BUDGET_WORDS.items() if word in how}
    options = {"keep": None, "trace": False, "token": None} | more
    result = run_row(
        model,
        row,
        plan.pool,
        key,
        seed,
        budget=budget,
        mutant=plan.mutant,
        at=(point, rep),
        decide=decide,
        **options,
    )
    result.data.take_choices(plan)
    diagnosis.finish(result)
    return result


def _plan_line(
    model: Model, given: dict[str, str], release: str, read: FileReader | None, is_typed: bool
) -> Plan:
    """Return the plan of a line's parameters, with the defaults of the release that wrote it."""
    _, from_files = read(with_texts(model, given), given) if read else (given, {})

    def read_values(settings: Settings) -> tuple[Model, dict[str, Any]]:
        whole = with_texts(model, dict(settings))
        values = {name: value_of(whole, name, text) for name, text in settings if name not in from_files}
        return whole, {name: from_files[name] for name, _ in settings if name in from_files} | values

    restored = restore_settings(
        model, list(given.items()), release, lambda settings: write_row(*read_values(settings))
    )
    return resolve(*read_values(restored), exact=not is_typed)


def run_setup(
    setup: str,
    key: str | bytes,
    /,
    *,
    keep: object = None,
    trace: Traced = False,
    budget: Mapping[str, object] | None = None,
    token: Token | None = None,
) -> Run:
    """Repeat one run of an experiment by itself, for example with its trace.

    Parameters
    ----------
    setup : str
        The subject with the design and the fault applied: ``dl.setup(subject, design, fault)``.
    key : str or bytes
        The key of the run, from the table ``matrix`` or ``evidence`` of ``lab.fault_campaign``.
    keep, trace, budget, token
        As for ``dl.run``.

    Returns
    -------
    Run
    """
    key = key.decode() if isinstance(key, bytes) else key
    for name, text in (("setup", setup), ("key", key)):
        if not isinstance(text, str):
            raise TypeError(f"{name} must be text, not {short(text)}")
    model, row, pool = read_setup(setup)
    if model._about.dependent:  # the row is as written, without the defaults that follow
        chosen = dotted.parameters(model, setup_text.parameters_in(setup))
        row, _ = lengths.derive(model, row, pool, chosen)
    return run_row(
        model,
        row,
        pool,
        _whole("key", key, 16),
        1,
        keep=keep,
        trace=trace,
        budget=budget,
        token=token,
        mutant=None,
        at=(0, 0),
    )


def _whole(name: str, text: str, base: int = 10) -> int:
    try:
        number = int(text, base)
    except ValueError:
        kind = "an integer" if base == 10 else "a hexadecimal number"
        raise ValueError(f"recipe: {name} must be {kind} from 0 to {SEED_MAX}, not {short(text)}") from None
    return integer(f"recipe: {name}", number, 0, SEED_MAX)
