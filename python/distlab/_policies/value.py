"""Convert a user's policy, given as a class, function, instance or text, to a parameter value."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from functools import cached_property

from distlab._base import notices, policy_text
from distlab._base.checks import naming, nearest, short, suggestion, unknown
from distlab._base.descriptors import Field, accepted
from distlab._base.policy_text import Parts, Value
from distlab._base.stand_in import beside_code
from distlab._base.user_signature import signature_of
from distlab._base.vocabulary import PARAMETERS
from distlab._policies import arguments as _arguments
from distlab._policies import class_lookup, in_files, parameters, reading, signatures
from distlab._policies.arguments import Kind
from distlab._policies.decisions import decisions
from distlab._policies.reading import PolicyClass
from distlab._policies.signatures import Code

TEXT_MAX = 100_000
Made = tuple[Code | PolicyClass, dict[str, object]]


class Policy:
    """Your own policy with its arguments, made by :func:`policy` or found in ``run.params``.

    Attributes
    ----------
    name : str
        Name of the class or function.
    arguments : dict
        All arguments, in SI units.
    text : str
        The policy as results store it, with a digest of its source.
    """

    def __init__(self, text: str, decision: str | None, made_of: Made | None = None) -> None:
        if len(text) > TEXT_MAX:
            raise ValueError(f"the arguments of {short(text, 40)} take more than {TEXT_MAX} characters")
        self.text = text
        self._decision = decision
        # The original code and arguments. They are kept because a function can fit several decisions, and is
        # read again for the parameter that it is given to.
        self._made_of = made_of

    @cached_property
    def _parts(self) -> Parts:
        return policy_text.parse(self.text)

    @property
    def name(self) -> str:
        """Name of the class or function."""
        return self._parts.name

    @property
    def arguments(self) -> dict[str, Value]:
        """All arguments, in SI units."""
        return dict(self._parts.arguments)

    def _class(self) -> PolicyClass | None:
        """Return the policy's class, or None unless this process has the version with the same digest."""
        policy_class = class_lookup.peek(self.name, self._parts.digest, self._decision)
        return (
            policy_class
            if policy_class is not None and class_lookup.had_source(policy_class, self._parts.digest)
            else None
        )

    @cached_property
    def _kinds(self) -> dict[str, Kind]:
        """What each argument accepts. If the class is not available, this is inferred from the values."""
        _, _, values, units = self._parts
        if (policy_class := self._class()) is None:
            return {name: Kind(value, units.get(name)) for name, value in values.items()}
        kinds = {name: _arguments.kind_of(argument) for name, argument in policy_class.arguments.items()}
        return {name: kind._replace(unit=kind.unit or units.get(name)) for name, kind in kinds.items()}

    def _with(self, changes: Mapping[str, object]) -> Policy:
        """The same policy with other values of some arguments."""
        values = self.arguments
        units = dict[str, str | None](self._parts.units)
        for name, value in changes.items():
            if name not in self._kinds:
                raise unknown(f"{self.name}: argument", name, self._kinds)
            with naming(f"{self.name}: {name}"):
                values[name], units[name] = _arguments.converted(value, self._kinds[name])
        ordered = {name: values[name] for name in self._kinds if name in values}
        return Policy(policy_text.format(self.name, self._parts.digest, ordered, units), self._decision)

    def _chosen(self) -> list[str]:
        """Return the names of the arguments that differ from their defaults.

        Return all names if the policy's class is not available.
        """
        policy_class = self._class()
        defaults = _arguments.complete(policy_class, {}).arguments if policy_class else {}
        return [name for name, value in self._parts.arguments.items() if defaults.get(name, ...) != value]

    def __eq__(self, other: object) -> bool:
        return self.text == other.text if isinstance(other, Policy) else NotImplemented

    def __hash__(self) -> int:
        return hash(self.text)

    def __str__(self) -> str:
        return policy_text.show(self.text)

    def __repr__(self) -> str:
        return f"<distlab policy {self}>"

    def __reduce__(self) -> tuple[object, ...]:
        return Policy, (self.text, self._decision, self._made_of)


def policy(code: object, /, **arguments: object) -> Policy:
    """Give arguments to your own policy, or make it known by its name, as a saved result needs it.

    ``help(dl.policies)`` shows how to write one. A class or function can also be passed to a model directly.

    Parameters
    ----------
    code : class, function, Policy or str
        The policy, or its name. It can be in a file, which is run: "mine.py:Bucket", or
        "libmine.so:bucket_class" for a ``dlab_policy_class`` in a compiled library.
    **arguments
        Arguments of its constructor: numbers, text with a unit ("100ms", which arrives as 0.1), True, False,
        None, other text, or tuples of these. Each run makes its own instances from them.

    Returns
    -------
    Policy
        A value for a parameter such as ``retry`` or ``balancer``.

    Examples
    --------
    >>> def patient(attempt, wait="100ms"):
    ...     return wait if attempt < 3 else None
    >>> dl.run("services.graph", retry=dl.policy(patient, wait="20ms"), error_probability=0.1)
    """
    if isinstance(code, str) and code.rpartition(":")[0].endswith(".c"):
        raise ValueError(f'{code}: compile the file into a library first, as in "libmine.so:bucket_class"')
    if isinstance(code, str) and not in_files.parts_of(code):
        parts = policy_text.parse(code)
        code = _of_text(
            code.strip(), class_lookup.candidates(parts.name, parts.digest, None, parts.arguments)[0].decision
        )
    if isinstance(code, Policy) and code._made_of is None:
        return code._with(arguments)
    code, given = _split_code_and_arguments(in_files.load(code) if isinstance(code, str) else code)
    given = given | arguments
    classes = [reading.remember(candidate) for candidate in _readings(code, given)]
    best = next(
        (candidate for candidate in classes if given.keys() <= candidate.arguments.keys()), classes[0]
    )
    return Policy(_of_class(best, given).text, best.decision, (code, given))


@beside_code
def _readings(code: Code | PolicyClass, given: Collection[str]) -> list[PolicyClass]:
    """Return the code as a policy for each decision that it fits.

    If it fits none, raise the error for the decision that was most likely meant.
    """
    if isinstance(code, PolicyClass):
        return [code]
    if isinstance(code, type) and not signatures.has_method(code, "__call__"):
        candidate_decisions = signatures.decisions_of(code)
    else:
        names = signature_of(code.__call__ if isinstance(code, type) else code).parameters.keys()
        candidate_decisions = sorted(
            decisions(), key=lambda candidate: -len(names & decisions()[candidate][1].inputs)
        )
    methods = ", ".join(dict.fromkeys(candidate[1].name for candidate in decisions().values()))
    policies, errors = [], []
    for decision in candidate_decisions:
        try:
            policies.append(reading.checked(code, decision, given))
        except TypeError as error:
            errors.append(error)
    if policies:
        return policies
    raise (
        errors[0] if errors else TypeError(f"{code.__name__} needs a method that decides, such as {methods}")
    )


def _split_code_and_arguments(value: object) -> Made:
    if isinstance(value, Policy) and value._made_of is not None:
        return value._made_of
    if not reading.is_policy(value):
        raise TypeError(f"expected a class or function as help(dl.policies) describes, got {short(value)}")
    return reading.split(value)


def _of_class(policy_class: PolicyClass, given: Mapping[str, object]) -> Policy:
    return Policy(policy_text.format(*_arguments.complete(policy_class, given)), policy_class.decision)


def is_policy(value: object) -> bool:
    """Whether a value is a policy in any form but text."""
    return isinstance(value, Policy) or reading.is_policy(value)


def decisions_of(value: object) -> list[str]:
    """The decisions that a value can make; none if it is not a policy."""
    with suppress(TypeError, ValueError), notices.recording(silent=True):
        if isinstance(value, str):
            return [
                policy_class.decision
                for policy_class in class_lookup.candidates(policy_text.parse(value).name, None)
            ]
        if isinstance(value, Policy) and value._made_of is None:
            return [value._decision] if value._decision else []
        return [policy_class.decision for policy_class in _readings(*_split_code_and_arguments(value))]
    return []


def of_value(value: object, decision: str) -> Policy | None:
    """A value as a policy for a decision; None if it is neither a policy nor the text of one."""
    if isinstance(value, Policy) and value._made_of is None:
        if value._decision != decision and (policy_class := value._class()):
            reading.read(policy_class, decision, value.arguments)
        value = value.text
    if isinstance(value, str):
        return _of_text(value.strip(), decision)
    if not is_policy(value):
        return None
    code, given = _split_code_and_arguments(value)
    return _of_class(reading.read(code, decision, given), given)


def _of_text(text: str, decision: str) -> Policy | None:
    """Return the policy that a text names, or None. No file is ever run for this.

    A text with a digest is complete, so it gives a policy even if its class is missing.
    """
    if not (text.isidentifier() or re.match(r"\w+\s*[@(]", text)):
        return None
    parts = policy_text.parse(text)
    given = _arguments.as_given(parts)
    if not parts.digest and (variable := in_files.variable(parts.name)) is not None:
        code, preset_arguments = _split_code_and_arguments(variable)
        return _of_class(reading.read(code, decision, preset_arguments | given), preset_arguments | given)
    try:
        policy_class = class_lookup.candidates(parts.name, parts.digest or None, decision, given)[0]
    except class_lookup.UnknownPolicy:
        if parts.digest:
            return Policy(policy_text.format(*parts), decision)
        if text == parts.name and not any(class_lookup._defined(text)):
            return None
        raise
    if policy_class.digest == parts.digest:
        return _of_class(policy_class, given)
    class_lookup.warn_if_changed(policy_class, parts.digest)
    return _of_class(
        reading.read(policy_class if policy_class.compiled else policy_class.code, decision, given), given
    )


def of_field(model: str, fields: Sequence[Field], field: Field, value: object) -> Policy | None:
    """Convert a policy parameter's value to a Policy. Return None if it can only be a built-in choice."""
    if isinstance(value, str) and (value.strip() in field.choices or _is_choice_in_capitals(value, field)):
        return None
    if isinstance(value, str) and in_files.parts_of(value):
        raise ValueError(
            f"{field.name}: a setting never runs a file; give dl.policy({value!r}), or on the command line "
            "--policy FILE and the policy's name"
        )
    if field.decision == "retry" and re.fullmatch(r"\d+|True|False|None|none|off", str(value)):
        hint = suggestion("retry", [other.name for other in fields if other.name != "retry"], PARAMETERS)
        raise TypeError(f"{field.name} must be {accepted(field)}, not {short(value)}{hint}")
    try:
        result = of_value(value, field.decision or "")
        if result is None and isinstance(value, str) and _is_like_a_class(value, field):
            class_lookup.find(value, None, field.decision)  # its error says how to make a class known
    except (TypeError, class_lookup.UnknownPolicy) as error:
        raise type(error)(f"{error}{misplaced(model, fields, field, value)}") from None
    return result


def _is_choice_in_capitals(word: str, field: Field) -> bool:
    """Whether a word such as "LRU" means a built-in choice rather than the example of that name."""
    is_choice = word.lower() in (choice.replace("_", "") for choice in field.choices)
    return is_choice and word not in reading.USED and not any(class_lookup._defined(word))


def _is_like_a_class(word: str, field: Field) -> bool:
    is_misspelt_choice = nearest(word.lower(), [*field.choices, "none", "off"])
    is_likely = word[:1].isupper() or in_files.offered or nearest(word, reading.USED)
    return word.isidentifier() and bool(is_likely) and not is_misspelt_choice


def misplaced(model: str, fields: Sequence[Field], field: Field, value: object) -> str:
    """Return text to append to an error if `value` is a policy for a different parameter, or else ""."""
    possible = decisions_of(value)
    fits = not possible or field.decision in possible
    return "" if fits else f"; {parameters.advice(model, fields, possible)}"


def of_setting(name: str, value: object) -> Policy:
    """Convert a value to a Policy when only the setting's name is known, as in a list of changes."""
    fields = parameters.called(name)
    result = of_value(value, fields[0].decision or "") if fields else None
    if result is None:
        names = ", ".join(sorted({field.name for _, field in parameters.every()}))
        raise TypeError(f"{name} takes no policy; the parameters that do are {names}")
    return result


def completed(text: str) -> str:
    """Expand each policy name in a setup or list of changes, as in "retry=Bucket", to its full text."""
    pieces = list[str]()
    position = 0
    for match in re.finditer(r"\b(\w+)\s*=\s*([^\W\d]\w*)\s*(?=(\()|[,;)]|$)", text):
        if match.start() < position:
            continue
        fields = parameters.called(match[1])
        if fields and (match[3] or not any(match[2] in field.choices for field in fields)):
            end = policy_text.closing(text, match.end()) if match[3] else match.end()
            if resolved := _of_text(text[match.start(2) : end].strip(), fields[0].decision or ""):
                pieces = [*pieces, text[position : match.start(2)], resolved.text]
                position = end
    return "".join([*pieces, text[position:]])


def labels(field: Field, policies: list[Policy]) -> dict[Policy, str]:
    """Return a short axis label for each policy.

    It shows the arguments that differ from their defaults in any policy of the same name.
    """
    by_name: dict[str, list[Policy]] = {}
    for namesake in dict.fromkeys(policies):
        by_name.setdefault(namesake.name, []).append(namesake)
    label_by_policy = {}
    for namesakes in by_name.values():
        shown_arguments = {name for namesake in namesakes for name in namesake._chosen()}
        has_several_versions = (
            len({policy_text.source_digest(namesake._parts.digest) for namesake in namesakes}) > 1
        )
        for namesake in namesakes:
            label = policy_text.show(namesake.text, digest=has_several_versions, only=shown_arguments)
            label_by_policy[namesake] = f"{label}()" if label in field.choices else label
    return label_by_policy
