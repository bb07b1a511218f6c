"""Runs code that a page offers as a reader would: pasted into the first cell of an empty kernel."""

import ast
from typing import Any


def run_pasted(code: str, **names: Any) -> Any:
    """Return the value of the code's last expression. `names` are the reader's own definitions."""
    *statements, last = ast.parse(code).body
    assert isinstance(last, ast.Expr), "the code shows nothing"
    exec(compile(ast.Module(statements, []), "<pasted>", "exec"), names)  # noqa: S102 - our own code
    return eval(compile(ast.Expression(last.value), "<pasted>", "eval"), names)
