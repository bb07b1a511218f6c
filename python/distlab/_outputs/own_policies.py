"""The user's policies in a result: where one is on an axis, and which version of its code has run."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import notices, policy_text
from distlab._base.checks import naming
from distlab._inputs import dotted, identity
from distlab._inputs.parts import policy_arguments, policy_places
from distlab._policies import class_lookup, running
from distlab._policies.value import Policy, of_value

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep


def _find_policies_on_axis(sweep: Sweep, dim: str) -> dict[str, Policy]:
    """Return the user's policies on an axis, by their labels."""
    setting = dotted.policy_setting(sweep.model, dim) if dim in sweep.varied else None
    if setting is None:
        return {}
    step = int(np.prod(sweep.shape[sweep.dims.index(dim) + 1 :]))
    policies = {}
    for k, label in enumerate(sweep.coords[dim].tolist()):
        texts = dict(
            policy_places.stored(sweep.model, sweep.data.rows[k * step : k * step + 1], sweep.data.pool)
        )
        if text := texts.get(setting.place):
            policies[label] = Policy(text, setting.field.decision or "")
    return policies


def label(sweep: Sweep, dim: str, wanted: object) -> object:
    """Return the axis label of a policy that is given as an object or by name; any other value unchanged."""
    if isinstance(wanted, str) and wanted in sweep.coords[dim].tolist():
        return wanted
    if not (policies := _find_policies_on_axis(sweep, dim)):
        return wanted
    with naming(dim):
        if isinstance(wanted, str) and re.fullmatch(r"[^\W\d][\w@]*(\(.*\))?", wanted):
            name, digest, explicit_arguments, _ = policy_text.parse(wanted)
            policies = {key: policy for key, policy in policies.items() if digest in policy._parts.digest}
            all_arguments = explicit_arguments
        elif not isinstance(wanted, str) and (
            wanted_policy := of_value(wanted, next(iter(policies.values()))._decision or "")
        ):
            name, digest, all_arguments, _ = wanted_policy._parts
            explicit_arguments = {key: all_arguments[key] for key in wanted_policy._chosen()}
            wanted = str(wanted_policy)
        else:
            return wanted
    matches = [
        key
        for key, policy in policies.items()
        if policy.name == name and explicit_arguments.items() <= policy.arguments.items()
    ]
    matches = [key for key in matches if policies[key]._parts.digest == digest] or matches
    distinguishing = {
        (argument, value)
        for argument, value in all_arguments.items()
        if len({policies[key].arguments.get(argument) for key in matches}) > 1
    }
    matches = [key for key in matches if distinguishing <= policies[key].arguments.items()] or matches
    if len(matches) > 1:
        raise ValueError(f"{dim} has {name} more than once; choose one of {', '.join(map(repr, matches))}")
    return matches[0] if matches else wanted


def collect_digests(sweep: Sweep) -> dict[tuple[str, str], set[str]]:
    """Return the digests of the policies in a sweep, by the parameter that holds them and by their name."""
    digests: dict[tuple[str, str], set[str]] = {}
    for field in sweep.model.fields:
        if field.decision or field.type in ("table", "model", "phrase"):
            for name, digest in identity.list_policies(field, sweep.data.rows, sweep.data.pool):
                digests.setdefault((field.name, name), set()).add(policy_text.source_digest(digest))
    return digests


def edited(a: Sweep, b: Sweep) -> dict[str, tuple[str, str]]:
    """Return the policies whose code differs between two sweeps, by name, with the digests on each side."""
    digests_of_b = collect_digests(b)
    return {
        key[1]: (", ".join(sorted(digests)), ", ".join(sorted(digests_of_b[key])))
        for key, digests in collect_digests(a).items()
        if digests_of_b.get(key, digests) != digests
    }


def with_varied_arguments(sweep: Sweep) -> dict[str, str]:
    """Return {setting: policy text} for the policies that have an argument which the sweep varies.

    The text shows only the fixed arguments, as in {"retry": "Bucket(size=5)"}.
    """
    varied: dict[str, list[str]] = {}
    for name in sweep.varied:
        if dotted.policy_argument(sweep.model, name):
            varied.setdefault(name.rpartition(".")[0], []).append(name)
    text_by_setting = {}
    for place, names in varied.items():
        texts = set(policy_arguments.texts_at(sweep.model, names[0], sweep.data.rows, sweep.data.pool))
        keys = {name.rpartition(".")[2] for name in names}
        fixed_texts = {
            policy and policy_text.show(policy, only=policy_text.parse(policy).arguments.keys() - keys)
            for policy in texts
        }
        if len(fixed_texts) == 1 and (text := fixed_texts.pop()):
            text_by_setting[place] = text
    return text_by_setting


def check_joinable(parts: Sequence[Sweep]) -> None:
    """Raise ValueError if the parts ran two versions of a policy that no axis label tells apart."""
    versions_by_policy: dict[tuple[str, str], list[tuple[Sweep, set[str]]]] = {}
    for part in parts:
        for key, digests in collect_digests(part).items():
            for other, other_digests in versions_by_policy.setdefault(key, []):
                if digests != other_digests and not _labels_distinguish(part, other, *key):
                    raise ValueError(
                        f"join: the code of {key[1]} differs between the parts; repeat them with the same "
                        "code, or use dl.compare"
                    )
            versions_by_policy[key].append((part, digests))
    _check_labels(parts)


def _check_labels(parts: Sequence[Sweep]) -> None:
    """Raise ValueError if one axis label stands for different policies in two parts.

    That can happen because a label does not show an argument that a setting such as ``retry.credit`` has
    fixed.
    """
    text_by_label: dict[tuple[str, str], str] = {}
    for part in parts:
        varied = {n.rpartition(".")[2] for n in part.varied if dotted.policy_argument(part.model, n)}
        for dim in part.dims:
            for name, policy in _find_policies_on_axis(part, dim).items():
                text = policy_text.show(policy.text, only=policy.arguments.keys() - varied)
                if (first := text_by_label.setdefault((dim, name), text)) != text:
                    raise ValueError(f"join: {dim}={name} is {first} in one part and {text} in another")


def _labels_distinguish(a: Sweep, b: Sweep, parameter: str, name: str) -> bool:
    for setting, dim in a.varied.items():
        if dim in b.dims and parameter in dotted.parameters(a.model, [setting]):
            labels_a, labels_b = (set(sweep.coords[dim].tolist()) for sweep in (a, b))
            is_label = a.coords[dim].dtype.kind == "U" and not dotted.policy_argument(a.model, setting)
            uses_plain_name = (
                any(str(text).partition("(")[0] == name for text in labels) for labels in (labels_a, labels_b)
            )
            if is_label and not labels_a & labels_b and not all(uses_plain_name):
                return True
    return False


def explain_missing_class(model: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> str:
    """Return the error message if these rows need a policy class that this process lacks, otherwise ""."""
    try:
        with notices.recording(silent=True):
            running.classes_of(model, rows.reshape(-1), pool)
    except class_lookup.UnknownPolicy as error:
        return str(error)
    return ""


def _find_edited_digests(pool: Sequence[np.ndarray]) -> dict[str, str]:
    """Map each "name@digest" in the pool whose code has since been edited to "name@present digest"."""
    replacements = {}
    for text in {text.partition("(")[0]: text for text in policy_text.in_pool(pool)}.values():
        name, digest, arguments, _ = policy_text.parse(text)
        with suppress(class_lookup.UnknownPolicy):
            policy = class_lookup.candidates(name, digest, given=arguments)[0]
            if not class_lookup.is_unchanged(policy, digest):
                replacements[f"{name}@{digest}"] = f"{name}@{class_lookup.find_present_digest(policy)}"
    return replacements


def check_unchanged(call: str, sweep: Sweep) -> None:
    """Raise ValueError if the code of a policy has changed since the sweep ran."""
    edited_digests = _find_edited_digests(sweep.data.pool)
    for (_, name), digests in collect_digests(sweep).items():
        if any(head.startswith(f"{name}@{digest}") for head in edited_digests for digest in digests):
            raise ValueError(
                f"{call}: the code of {name} has changed since this sweep was made; restore it, or start a "
                "new sweep"
            )


def as_run(pool: Sequence[np.ndarray]) -> Sequence[np.ndarray]:
    """Return the pool with the digests of the policies' present code, for a replay after an edit."""
    for old, new in _find_edited_digests(pool).items():
        # Rows refer to positions in a text, so the new digest is cut or padded to the old length.
        pair = old.encode(), new[: len(old)].ljust(len(old), "0").encode()
        pool = [
            np.frombuffer(table.tobytes().replace(*pair), table.dtype) if table.itemsize == 1 else table
            for table in pool
        ]
    return pool
