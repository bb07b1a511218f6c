"""Counts the lines to which the limits on the size of files and functions apply.

A line does not count if it holds only a comment or a docstring. Blank lines outside of these count.
"""

import ast
from functools import cache

from pygments.lexers import CLexer, CssLexer, JavascriptLexer, PythonLexer
from pygments.token import Comment

LEXERS = {".c": CLexer, ".h": CLexer, ".py": PythonLexer, ".js": JavascriptLexer, ".css": CssLexer}
# Pygments also calls the directives of C comments, so its other kinds of comment count as code.
COMMENTS = (Comment, Comment.Single, Comment.Multiline)
DOCUMENTED_NODES = (ast.Module, ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)


def find_comment_lines(text: str, suffix: str) -> set[int]:
    """Return the numbers, from 1, of the lines that have a comment and no code."""
    with_comment: set[int] = set()
    with_code: set[int] = set()
    line_number = 1
    for kind, token in LEXERS[suffix](stripnl=False).get_tokens(text):
        for number, part in enumerate(token.removesuffix("\n").split("\n"), line_number):
            if kind in COMMENTS:
                with_comment.add(number)
            elif part.strip():
                with_code.add(number)
        line_number += token.count("\n")
    return with_comment - with_code


def find_docstring_lines(text: str) -> set[int]:
    """Return the numbers, from 1, of the lines of Python that have a docstring and no code."""
    lines = text.encode().split(b"\n")  # ast counts columns in bytes
    numbers: set[int] = set()
    for node in ast.walk(ast.parse(text)):
        if not isinstance(node, DOCUMENTED_NODES) or ast.get_docstring(node) is None:
            continue
        docstring = node.body[0]
        last_line = docstring.end_lineno or docstring.lineno
        numbers.update(range(docstring.lineno, last_line + 1))
        if lines[docstring.lineno - 1][: docstring.col_offset].strip():
            numbers.discard(docstring.lineno)
        numbers.difference_update(statement.lineno for statement in node.body[1:])
    return numbers


@cache
def find_uncounted_lines(text: str, suffix: str) -> frozenset[int]:
    """Return the numbers, from 1, of the lines that hold only a comment or a docstring."""
    numbers = find_comment_lines(text, suffix)
    if suffix == ".py":
        numbers |= find_docstring_lines(text)
    return frozenset(numbers)


def count_excess_lines(text: str, suffix: str, line_numbers: range, limit: int) -> int:
    """Return by how many lines this part of a file exceeds the limit, or 0."""
    if len(line_numbers) <= limit:
        return 0  # spares nearly all files the slow lexer
    counted = set(line_numbers) - find_uncounted_lines(text, suffix)
    return max(0, len(counted) - limit)
