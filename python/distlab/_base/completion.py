"""In IPython and Jupyter, the Tab key after `dl.` lists the core first. Python itself always sorts `dir`."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from importlib.util import find_spec
from types import ModuleType
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from IPython.core.completer import CompletionContext, SimpleMatcherResult


def install(package: ModuleType, names: Callable[[], Sequence[str]]) -> None:
    """Complete the attributes of the package in the order of `names`, if a shell is running."""
    from IPython.core import completer, getipython

    shell = getipython.get_ipython()
    if shell is None or not hasattr(completer, "context_matcher"):  # IPython has it since 8.6
        return

    @completer.context_matcher(priority=100, identifier="distlab")
    def matcher(context: CompletionContext) -> SimpleMatcherResult:
        typed = re.search(r"(?<![\w.])(\w+)\.(\w*)$", context.text_until_cursor)
        if typed is None or shell.user_ns.get(typed[1]) is not package:
            return {"completions": [], "suppress": False}
        matching = [name for name in names() if name.startswith(typed[2])]
        found = [completer.SimpleCompletion(name, type=_kind(package, name)) for name in matching]
        return {"completions": found, "matched_fragment": typed[2], "ordered": True, "suppress": bool(found)}

    shell.Completer.custom_matchers.append(matcher)


def _kind(package: ModuleType, name: str) -> str:
    """The word beside a name in the list, found without importing anything. Families count as modules."""
    if name[0].isupper():
        return "class"
    is_module = name not in package.__all__ or find_spec(f"{package.__name__}.{name}") is not None
    return "module" if is_module else "function"
