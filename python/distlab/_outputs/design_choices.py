"""The words by which labels tell the designs of a test bed apart, such as "lease reads" or "can lose writes".

A metric whose descriptor has `phrases` states a choice of the design. Such metrics are stored with a result,
and have the same meaning for every store. Labels name only the choices in which designs differ,
and the parameters that tell designs of one store apart.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs.dotted import DESIGN
from distlab._inputs.model import Model
from distlab._outputs import design_parameters
from distlab._outputs.design_parameters import Difference

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

UNSTATED = "unstated"  # the value of a trait about which a design says nothing
NOTHING_STATED = "choices unstated"
IN_PART = "at some points"
READ_PATH = "read_path"
PARAMETERS_WIDTH = 40  # characters of parameters in a label; the table lists them all
POINTS_READ = 8  # of each design, to find its parameters


def list_choices(model: Model) -> list[Field]:
    """Return the metrics that state a design's choices."""
    return [metric for metric in model.metrics if metric.phrases]


def _list_relevant_choices(results: Sequence[Run | Sweep]) -> list[Field]:
    """Return the choices that labels may name. How a design reads is irrelevant without reads."""
    has_reads = any(np.any(result.data.rows["read_fraction"] > 0) for result in results)
    return [metric for metric in list_choices(results[0].model) if has_reads or metric.name != READ_PATH]


def _read_choice(result: Run | Sweep, metric: Field) -> Array:
    """Return a choice at each point. It is NaN if it is unstated or unrecorded, or if all runs failed."""
    runs = result.data.metrics[metric.name].astype(float)
    if metric.name in result.unrecorded:
        runs = runs * np.nan
    if UNSTATED in metric.choices:
        runs = np.where(runs == metric.choices.index(UNSTATED), np.nan, runs)
    if result.data.failures:
        runs = np.where(result.data.is_failed, np.nan, runs)
    return np.asarray(np.fmax.reduce(runs.reshape(result.data.rows.size, -1), axis=1))


def _differs(designs: Sequence[Array]) -> bool:
    """Return whether the designs have stated different values at some point."""
    if len({values.size for values in designs}) > 1:  # their points do not correspond
        return len({frozenset(values[~np.isnan(values)].tolist()) for values in designs} - {frozenset()}) > 1
    return bool(np.any(np.fmin.reduce(designs) < np.fmax.reduce(designs)))


def _write_phrase(metric: Field, values: Array) -> str:
    """Return the words for the values that a choice has at the points of one design."""
    stated = np.unique(values[~np.isnan(values)]).tolist()
    if not stated:
        return ""
    if not metric.choices:
        numbers = f"{stated[0]:g}" if len(stated) == 1 else f"{stated[0]:g} to {stated[-1]:g}"
        return metric.phrases[0].replace("{}", numbers)
    phrases = [metric.phrases[int(code)] for code in stated]
    if len(set(phrases)) == 1:
        return phrases[0]
    text = " or ".join(filter(None, phrases))
    return text if all(phrases) else f"{text} {IN_PART}"


def _is_in_label(label: str, model: Model, metric: Field, phrase: str) -> bool:
    """Return whether a label has the phrase already, or the value of the parameter that asks for it."""
    texts = [phrase]
    if metric.name in model.fields and phrase in metric.phrases:
        texts.append(metric.choices[metric.phrases.index(phrase)])
    return any(_has_words(label, text) for text in texts)


def _has_words(label: str, text: str) -> bool:
    """Return whether a label has this text as whole words, however these are joined."""
    pattern = "[-_ ]?".join(map(re.escape, re.sub("[-_ ]", "", text)))
    return bool(re.search(rf"(?<!\w){pattern}(?!\w)", label, re.IGNORECASE))


def _says_parameter(label: str, difference: Difference) -> bool:
    """Return whether a label has a parameter's name or choice, or denies it, as "no batches" does."""
    name, value, _ = difference
    if value == "False":
        is_said = any(f"no {word}" in label.lower() for word in name.split("_"))
    else:
        is_said = value.isidentifier() and _has_words(label, value)
    return is_said or _has_words(label, name)


def _name_parameters(label: str, differences: Sequence[Difference], has_choice: bool) -> list[str]:
    """Return the differing parameters that a design has set and its label lacks, or a hint if they are long.

    If the label names a choice and only one parameter is set, they are taken to say the same.
    """
    chosen = [difference for difference in differences if difference.is_chosen]
    texts = [str(difference) for difference in chosen if not _says_parameter(label, difference)]
    if has_choice and len(chosen) == 1:
        return []
    if len(", ".join(texts)) <= PARAMETERS_WIDTH:
        return texts
    return ["other settings"]


def _read_parameters(result: Run | Sweep, points: Array) -> design_parameters.Parameters:
    positions = np.unique(np.linspace(0, points.size - 1, POINTS_READ).astype(int))
    return design_parameters.read(result, points.ravel()[positions].tolist())


def _add_phrases(
    model: Model,
    labels: Sequence[str],
    choices: dict[str, Sequence[Array]],
    parameters: Sequence[design_parameters.Parameters],
) -> list[str]:
    """Append what differs to labels. `choices` has, for each metric, the values of each design."""
    differences = design_parameters.find_differences(parameters)
    differing = [model.metrics[name] for name, designs in choices.items() if _differs(designs)]
    full_labels = []
    for position, label in enumerate(labels):
        phrases = [(metric, _write_phrase(metric, choices[metric.name][position])) for metric in differing]
        words = [text for metric, text in phrases if text and not _is_in_label(label, model, metric, text)]
        # Without a remark, such a design would seem to have all that goes without saying.
        others = (designs for name, designs in choices.items() if name != "storage")  # even nodes state that
        if differing and all(np.isnan(designs[position]).all() for designs in others):
            words.append(f"other {NOTHING_STATED}" if words else NOTHING_STATED)
        has_choice = any(text and _is_in_label(label, model, metric, text) for metric, text in phrases)
        if differences:
            unnamed = [own for own in differences[position] if own.name not in choices]
            words += _name_parameters(" ".join([label, *words]), unnamed, has_choice)
        full_labels.append(f"{label} ({', '.join(words)})" if words else label)
    return full_labels


def _varies_design(sweep: Sweep, dim: str) -> bool:
    """Return whether a dimension has the designs or, if there is only one, changes its choices."""
    design_dim = sweep.varied.get(DESIGN)
    if design_dim in sweep.dims and len(sweep.coords[design_dim]) > 1:
        return dim == design_dim
    choice_names = {metric.name for metric in list_choices(sweep.model)}
    settings = (name for name, along in sweep.varied.items() if along == dim)
    return any(name in choice_names or name.startswith(f"{DESIGN}.") for name in settings)


def label_dimension(sweep: Sweep, dim: str, labels: Sequence[str]) -> list[str]:
    """Return the labels of a dimension's values, with the choices in which their designs differ."""
    if not (labels and sweep.model._designs and _varies_design(sweep, dim)):
        return list(labels)
    choices: dict[str, Sequence[Array]] = {}
    for metric in _list_relevant_choices([sweep]):
        values = np.moveaxis(_read_choice(sweep, metric).reshape(sweep.shape), sweep.dims.index(dim), 0)
        choices[metric.name] = list(values.reshape(len(labels), -1))
    # Along any other dimension, the labels are the parameter's values already.
    points = np.moveaxis(np.arange(sweep.points).reshape(sweep.shape), sweep.dims.index(dim), 0)
    parameters = [_read_parameters(sweep, own) for own in points] if dim == sweep.varied.get(DESIGN) else []
    if parameters:
        labels = list(map(design_parameters.add_units, labels, parameters))
    return _add_phrases(sweep.model, labels, choices, parameters)


def label_results(results: Sequence[Run | Sweep], labels: Sequence[str]) -> list[str]:
    """Return the labels of several results with one design each, with the choices in which these differ."""
    if len(results) < 2 or not all(result.model._designs for result in results):
        return list(labels)
    if any(DESIGN in getattr(result, "varied", ()) for result in results):
        return list(labels)
    model = results[0].model
    choices: dict[str, Sequence[Array]] = {
        metric.name: [_read_choice(result, metric) for result in results]
        for metric in _list_relevant_choices(results)
    }
    parameters = [_read_parameters(result, np.arange(result.data.rows.size)) for result in results]
    return _add_phrases(model, labels, choices, parameters)
