"""docs/reference/python.md: the public names by subject, with their signatures and docstrings."""

from __future__ import annotations

import functools
import inspect
import operator
import re
from collections.abc import Iterator
from typing import Any

import distlab
from distlab._base.style import Picture
from distlab._inputs.model_hooks import Hooks
from generate import markdown

HEAD = """\
<!-- Generated from the docstrings by tools/generate: do not edit. -->
# Python interface

After `import distlab as dl`, these are the names in `dl`. Most work needs only the core. The type of a result
follows the function that returns it. `help(dl.sweep)` shows the same text in Python.

All arguments after the name of a model are keyword arguments. The [models](models.md) and the
[commands](commands.md) have their own pages."""
# The page orders names as `help(dl)` does, except that the names in each value come right after their key.
FOLLOWERS = {
    "find": "Hits Hit",
    "models": "Catalogue Model",
    "preset": "Preset",
    "run": "Run Trace",
    "sweep": "Sweep",
    "plot": "Picture",
    "show": "Scene LinkedView",
    "explore": "Explorer",
    "compare": "Comparison",
    "axis": "Axis",
    "table": "Table",
    "empirical": "Distribution",
    "whatif": "WhatIf",
    "solve": "Solution",
    "sensitivity": "Sensitivity",
    "optimise": "Optimum ParetoFront",
    "failure_region": "FailureRegion",
    "readiness_gate": "ReadinessGate",
    "fit": "Fit",
    "fit_scalability": "ScalabilityFit Estimate",
    "miss_ratios": "MissRatios",
    "measurements": "Measurements Measurement",
    "whatif_kafka": "KafkaWhatIf",
    "check_schemas": "SchemaReport",
    "quorums": "Quorums QuorumStrategy",
    "Drill": "DrillReport",
    "score_policy": "PolicyScore",
    "drill_checklist": "DrillChecklist",
    "check_linearizable": "Verdict",
    "check_session": "SessionVerdict",
    "check_isolation": "IsolationVerdict",
    "anomaly_matrix": "AnomalyMatrix",
    "search_schedules": "ScheduleSearch",
    "enumerate": "Enumeration",
    "rare": "RareEvent",
    "policy": "Policy",
    "Cluster": "ClusterRun",
    "Program": "exercises",
    "PolicyError": "DistlabWarning",
}
RESULTS = {name for names in FOLLOWERS.values() for name in names.split()}
TYPES = {name for name in (*distlab.__all__, *RESULTS) if name[0].isupper()}
CITED = re.compile(r":\w+:`(\w+)`|(?<=- )`([\w ]+)`|(?:(?<=Returns a )|(?<=Returns an ))(\w+)")
WIDTH = 96  # of a signature
PROPERTIES = (property, functools.cached_property)


def value_of(name: str) -> Any:
    return Picture if name == "Picture" else operator.attrgetter(name)(distlab)


def groups() -> dict[str, dict[str, list[str]]]:
    """The names by group and subject."""
    names_by_group: dict[str, dict[str, list[str]]] = {}
    for group, topics in distlab._GROUPS.items():
        for topic, names in topics.items():
            for name in (name for name in names.split() if name not in RESULTS):
                topic_names = names_by_group.setdefault(group, {}).setdefault(topic, [])
                topic_names += [name, *FOLLOWERS.get(name, "").split()]
    return names_by_group


def heading(name: str) -> str:
    """Return a name's heading. Anchors ignore case, so `Run` gets "(class)" added to differ from `run`."""
    return f"{name} (class)" if name != name.lower() and name.lower() in distlab.__all__ else name


def link(name: str) -> str:
    return f"[`{name}`](#{markdown.slug(heading(name))})"


def _doc(value: object) -> str:
    return inspect.cleandoc(value.__doc__ or "")


def _described(value: object) -> str:
    """Return a docstring as Markdown, with links to the functions it cites and the types it returns."""

    def linked(match: re.Match[str]) -> str:
        if match[1]:
            return link(match[1] if match[1] in distlab.__all__ else match[1].lower())  # an object's class
        names = (match[2] or match[3]).split(" or ")
        return " or ".join(map(link, names)) if TYPES.issuperset(names) else match[0]

    return CITED.sub(linked, markdown.docstring(_doc(value).replace(":meth:", "")))


def _default(value: object) -> str:
    if isinstance(value, (str, int, float, tuple)) or value is None:
        return repr(value).replace("'", '"')
    return "..."


def arguments(function: Any) -> list[str]:
    """Return a function's parameters as text, with defaults but without types, which the docstring gives."""
    parameters = [p for p in inspect.signature(function).parameters.values() if p.name not in ("self", "cls")]
    bare_parameters = [
        p.replace(annotation=p.empty, default=p.empty) for p in parameters if not p.name.startswith("_")
    ]
    defaults = {p.name: f"={_default(p.default)}" for p in parameters if p.default is not p.empty}
    return [
        word + defaults.get(word, "") for word in str(inspect.Signature(bare_parameters))[1:-1].split(", ")
    ]


def signature(name: str, function: Any) -> str:
    words = arguments(function)
    if len(call := f"dl.{name}({', '.join(words)})") > WIDTH:
        lines = ["   "]
        for word in words:
            if len(lines[-1] + word) > WIDTH:
                lines.append("   ")
            lines[-1] += f" {word},"
        call = "\n".join([f"dl.{name}(", *lines, ")"])
    return markdown.fenced(call, "python")


def members(kind: type) -> dict[str, Any]:
    """The public methods and properties of a class, then those that it inherits within the package."""
    by_name: dict[str, Any] = {}
    for base in (base for base in kind.__mro__ if base.__module__.startswith("distlab")):
        if base is Hooks:  # only the engine calls these
            continue
        for name, member in vars(base).items():
            is_code = inspect.isroutine(member) or inspect.isgetsetdescriptor(member)
            if not name.startswith("_") and (is_code or isinstance(member, PROPERTIES)):
                by_name.setdefault(name, getattr(kind, name))
    return by_name


def _member(name: str, member: Any) -> str:
    label = f"{name}({', '.join(arguments(member))})" if callable(member) else name
    return markdown.item(f"**`{label}`**", _described(member).replace("**Parameters**\n\n", ""))


def _members(kind: type) -> Iterator[str]:
    """Yield Markdown for the members, except those under Attributes or inherited from a public class."""
    base = next((base for base in kind.__mro__[1:] if base.__name__ in distlab.__all__), object)
    attributes = ", ".join(re.findall(r"^([\w, ]+) : .*\n ", _doc(kind), re.MULTILINE)).split(", ")
    items = [
        _member(name, member)
        for name, member in sorted(members(kind).items())
        if member is not getattr(base, name, None) and (callable(member) or name not in attributes)
    ]
    if base is not object:
        yield f"It is a subclass of {link(base.__name__)}."
    if items:
        yield from ("**Methods and properties**", "\n".join(items))


def _returned(function: Any) -> str:
    """Return a sentence with links to a function's return types, or "" if its docstring covers them."""
    words = re.findall(r"\b[A-Z]\w+", str(inspect.signature(function).return_annotation))
    links = [link(word) for word in words if word in TYPES]
    return f"Returns {' or '.join(links)}." if links and "Returns" not in _doc(function) else ""


def _module(name: str) -> Iterator[str]:
    """Yield Markdown for the public names of a module."""
    module = value_of(name)
    values = {
        f"{name}.{member}": getattr(module, member) for member in vars(module).get("__all__") or dir(module)
    }
    modules = {member: value for member, value in values.items() if inspect.ismodule(value)}
    if name == "policies":
        yield "[Policies](policies.md) has the methods, inputs and examples of each decision."
    elif modules:
        rows = [
            (f"`{member}`", markdown.inline(_doc(value).split("\n\n")[0]))
            for member, value in modules.items()
        ]
        yield markdown.table(["module", "description"], rows)
    callables = sorted((member for member, value in values.items() if callable(value)), key=str.swapcase)
    if constants := [f"`{member}`" for member in values if member not in modules and member not in callables]:
        yield f"Constants: {', '.join(constants)}."
    yield ", ".join(map(link, callables))
    for member in callables:
        yield from section(member, "####")


def section(name: str, level: str = "###") -> Iterator[str]:
    """The paragraphs on one name."""
    value = value_of(name)
    yield f"{level} {heading(name)}"
    if not inspect.isclass(value):
        yield signature(name, value) if callable(value) else ""
    elif name not in RESULTS and inspect.isfunction(value.__init__) and not issubclass(value, Exception):
        yield signature(name, value.__init__)
    yield _described(value)
    if inspect.ismodule(value):
        yield from _module(name)
    elif inspect.isroutine(value):
        yield _returned(value)
    else:
        yield from _members(value if inspect.isclass(value) else type(value))


def text() -> str:
    """The whole page."""
    contents, body = [], []
    for group, topics in groups().items():
        rows = []
        for topic, names in topics.items():
            rows.append([f"[{topic}](#{markdown.slug(topic)})", ", ".join(map(link, names))])
            body += [f"## {topic}", *(part for name in names for part in section(name))]
        contents.append(markdown.table([group, "names"], rows))
    return "\n\n".join(filter(None, [HEAD, *contents, *body])) + "\n"
