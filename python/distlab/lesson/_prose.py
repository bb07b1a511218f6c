"""The texts of walks, guesses and tasks: Markdown, and {expressions} that are filled in."""

from __future__ import annotations

import ast
import contextlib
import re
from collections.abc import Callable, Iterator, Mapping
from contextvars import ContextVar

from distlab._markup.markup import escape
from distlab.lesson import _page

FIELD = re.compile(r"\{\{|\}\}|\{([^{}]+)\}")
# The variables of the notebook whose cells distlab itself is running, as in grading.
_own_variables: ContextVar[Mapping[str, object]] = ContextVar("variables")


def names() -> Mapping[str, object]:
    """The variables of the notebook."""
    return _own_variables.get(getattr(_page.shell(), "user_ns", {}))


@contextlib.contextmanager
def using_variables(variables: Mapping[str, object]) -> Iterator[None]:
    """Within this context, `names` returns these variables instead of those of the running IPython."""
    token = _own_variables.set(variables)
    try:
        yield
    finally:
        _own_variables.reset(token)


def _escaped(text: str) -> str:
    return escape(text, quote=False)


def fill(text: str, names: Mapping[str, object], quoted: Callable[[str], str] = _escaped) -> str:
    """Text with its {expressions} evaluated; `{{` and `}}` are braces."""

    def value(match: re.Match[str]) -> str:
        if match[1] is None:
            return match[0][0]
        code, format_spec = _split_format_spec(match[1])
        try:
            formatted = format(eval(code, dict(names)), format_spec)
        except Exception as error:  # noqa: BLE001, whatever the text asks for may go wrong
            raise ValueError(f"{{{match[1]}}}: {type(error).__name__}: {error}") from None
        return quoted(formatted)

    return FIELD.sub(value, text)


def _split_format_spec(field: str) -> tuple[str, str]:
    """Split a field into its expression and its format, at the last colon that leaves a valid expression."""
    colons = [k for k, char in enumerate(field) if char == ":"]
    for end in [len(field), *reversed(colons)]:
        try:
            ast.parse(field[:end].strip(), mode="eval")
        except SyntaxError:
            continue
        return field[:end].strip(), field[end + 1 :]
    raise ValueError(f"{{{field}}} is not an expression")


def markdown(text: str) -> str:
    """Markdown as HTML; where mistune is missing, paragraphs with light markup."""
    text = _page.joined(text)
    try:
        import mistune
    except ImportError:
        return _page.paragraphs(text)
    render = mistune.create_markdown(escape=False, plugins=["table"])
    return str(render(text))
