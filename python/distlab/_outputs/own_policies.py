"""The user's policies in a result: where one is on an axis, and which version of its code has run."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import notices, policy_text
from distlab._base.checks import naming
from distlab._inputs import dotted, identity, policy_arguments, policy_places
from distlab._policies import known, running
from distlab._policies.value import Policy, of_value

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep


def _along(sweep: Sweep, dim: str) -> dict[str, Policy]:
    """The user's policies on an axis, by their labels."""
    setting = dotted.policy_setting(sweep.model, dim) if dim in sweep.varied else None
    if setting is None:
        return {}
    step, found = int(np.prod(sweep.shape[sweep.dims.index(dim) + 1 :])), {}
    for k, label in enumerate(sweep.coords[dim].tolist()):
        texts = dict(
            policy_places.stored(sweep.model, sweep.data.rows[k * step : k * step + 1], sweep.data.pool)
        )
        if text := texts.get(setting.place):
            found[label] = Policy(text, setting.field.decision or "")
    return found


def label(sweep: Sweep, dim: str, wanted: object) -> object:
    """The coordinate of a policy that is given as in a call, or by its name. Any other value stays."""
    if isinstance(wanted, str) and wanted in sweep.coords[dim].tolist():
        return wanted
    if not (there := _along(sweep, dim)):
        return wanted
    with naming(dim):
        if isinstance(wanted, str) and re.fullmatch(r"[^\W\d][\w@]*(\(.*\))?", wanted):
            name, digest, chosen, _ = policy_text.parse(wanted)
            there, every = {key: one for key, one in there.items() if digest in one._parts.digest}, chosen
        elif not isinstance(wanted, str) and (
            given := of_value(wanted, next(iter(there.values()))._decision or "")
        ):
            name, digest, every, _ = given._parts
            chosen, wanted = {key: every[key] for key in given._chosen()}, str(given)
        else:
            return wanted
    found = [
        key for key, one in there.items() if one.name == name and chosen.items() <= one.arguments.items()
    ]
    found = [key for key in found if there[key]._parts.digest == digest] or found
    telling = {(a, v) for a, v in every.items() if len({there[key].arguments.get(a) for key in found}) > 1}
    found = [key for key in found if telling <= there[key].arguments.items()] or found
    if len(found) > 1:
        raise ValueError(f"{dim} has {name} more than once; choose one of {', '.join(map(repr, found))}")
    return found[0] if found else wanted


def versions(sweep: Sweep) -> dict[tuple[str, str], set[str]]:
    """The digests of the policies in a sweep, by the parameter that holds them and by their name."""
    found: dict[tuple[str, str], set[str]] = {}
    for field in sweep.model.fields:
        if field.decision or field.type in ("table", "model", "phrase"):
            for name, digest in identity.list_policies(field, sweep.data.rows, sweep.data.pool):
                found.setdefault((field.name, name), set()).add(policy_text.source_digest(digest))
    return found


def edited(a: Sweep, b: Sweep) -> dict[str, tuple[str, str]]:
    """The policies whose code differs between two sweeps, by name, with the digests on each side."""
    other = versions(b)
    return {
        key[1]: (", ".join(sorted(digests)), ", ".join(sorted(other[key])))
        for key, digests in versions(a).items()
        if other.get(key, digests) != digests
    }


def with_varied_arguments(sweep: Sweep) -> dict[str, str]:
    """The policies of which only arguments vary, by their setting: "Bucket(size=5)" with the other ones."""
    varied: dict[str, list[str]] = {}
    for name in sweep.varied:
        if dotted.policy_argument(sweep.model, name):
            varied.setdefault(name.rpartition(".")[0], []).append(name)
    found = {}
    for place, names in varied.items():
        texts = set(policy_arguments.texts_at(sweep.model, names[0], sweep.data.rows, sweep.data.pool))
        keys = {name.rpartition(".")[2] for name in names}
        shown = {t and policy_text.show(t, only=policy_text.parse(t).arguments.keys() - keys) for t in texts}
        if len(shown) == 1 and (text := shown.pop()):
            found[place] = text
    return found


def check_joinable(parts: Sequence[Sweep]) -> None:
    """Refuse two versions of a class, unless the labels of an axis tell them apart."""
    seen: dict[tuple[str, str], list[tuple[Sweep, set[str]]]] = {}
    for part in parts:
        for key, digests in versions(part).items():
            for other, theirs in seen.setdefault(key, []):
                if digests != theirs and not _told_apart(part, other, *key):
                    raise ValueError(
                        f"join: the code of {key[1]} differs between the parts; repeat them with the same "
                        "code, or use dl.compare"
                    )
            seen[key].append((part, digests))
    _check_labels(parts)


def _check_labels(parts: Sequence[Sweep]) -> None:
    """A label does not show an argument that a setting such as ``retry.credit`` has fixed."""
    seen: dict[tuple[str, str], str] = {}
    for part in parts:
        varied = {n.rpartition(".")[2] for n in part.varied if dotted.policy_argument(part.model, n)}
        for dim in part.dims:
            for name, policy in _along(part, dim).items():
                text = policy_text.show(policy.text, only=policy.arguments.keys() - varied)
                if (first := seen.setdefault((dim, name), text)) != text:
                    raise ValueError(f"join: {dim}={name} is {first} in one part and {text} in another")


def _told_apart(a: Sweep, b: Sweep, parameter: str, name: str) -> bool:
    for setting, dim in a.varied.items():
        if dim in b.dims and parameter in dotted.parameters(a.model, [setting]):
            mine, theirs = (set(one.coords[dim].tolist()) for one in (a, b))
            is_label = a.coords[dim].dtype.kind == "U" and not dotted.policy_argument(a.model, setting)
            bare = (any(str(text).partition("(")[0] == name for text in each) for each in (mine, theirs))
            if is_label and not mine & theirs and not all(bare):
                return True
    return False


def missing(model: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> str:
    """The error that running these rows would give for a class that this process lacks; empty if none."""
    try:
        with notices.recording(silent=True):
            running.classes_of(model, rows.reshape(-1), pool)
    except known.UnknownPolicy as error:
        return str(error)
    return ""


def _renewed(pool: Sequence[np.ndarray]) -> dict[str, str]:
    """For each "name@digest" whose code is another in this process, the same with the digest of that."""
    found = {}
    for text in {text.partition("(")[0]: text for text in policy_text.in_pool(pool)}.values():
        name, digest, arguments, _ = policy_text.parse(text)
        with suppress(known.UnknownPolicy):
            policy = known.candidates(name, digest, given=arguments)[0]
            if not known.is_unchanged(policy, digest):
                found[f"{name}@{digest}"] = f"{name}@{known.find_present_digest(policy)}"
    return found


def check_unchanged(call: str, sweep: Sweep) -> None:
    """Refuse to add rows to a sweep with other code than it names."""
    changed = _renewed(sweep.data.pool)
    for (_, name), digests in versions(sweep).items():
        if any(head.startswith(f"{name}@{digest}") for head in changed for digest in digests):
            raise ValueError(
                f"{call}: the code of {name} has changed since this sweep was made; restore it, or start a "
                "new sweep"
            )


def as_run(pool: Sequence[np.ndarray]) -> Sequence[np.ndarray]:
    """The pool with the digests of the code that this process runs, for a replay after an edit."""
    for old, new in _renewed(pool).items():
        # Rows refer to positions in a text, so the digits for libraries are cut off or filled in.
        pair = old.encode(), new[: len(old)].ljust(len(old), "0").encode()
        pool = [np.frombuffer(t.tobytes().replace(*pair), t.dtype) if t.itemsize == 1 else t for t in pool]
    return pool
