"""Reads C as far as the tests of style need it: tokens, brackets and the beginnings of statements."""

import re
from collections.abc import Iterator
from typing import NamedTuple

DIRECTIVE = r"^[ \t]*#(?:\\\n|/\*.*?\*/|[^\n])*"
WORD = r"""/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|\d[\w.]*|\w+|[^\s\\]"""
TOKEN = re.compile(WORD, re.DOTALL)
TOKEN_OR_DIRECTIVE = re.compile(f"{DIRECTIVE}|{WORD}", re.DOTALL | re.MULTILINE)
CONTROL = ("if", "for", "while", "switch")
BEFORE_EXPRESSION = ("return", "else", "do", "if", "while", "switch")


class Token(NamedTuple):
    """A token, or an opening bracket with everything up to its closing one."""

    text: str
    offset: int
    inner: list["Token"]


def names(text: str) -> set[str]:
    """The identifiers and keywords, without what is in comments and strings."""
    return {word for word in set(TOKEN.findall(text)) if word.isidentifier()}


def nested(text: str, start: int = 0, end: int | None = None) -> list[Token]:
    """The tokens, nested by brackets. A directive is a token "#" that holds its own."""
    levels: list[list[Token]] = [[]]
    for found in (TOKEN if end else TOKEN_OR_DIRECTIVE).finditer(text, start, end or len(text)):
        word = found[0].lstrip()
        if word.startswith(("/*", "//")):
            continue
        if word in (")", "]", "}"):
            levels = levels[:-1] or levels
        elif word[0] == "#" and not end:
            levels[-1].append(Token("#", found.start(), nested(text, *found.span())))
        else:
            levels[-1].append(Token(word, found.start(), []))
            if word in ("(", "[", "{"):
                levels.append(levels[-1][-1].inner)
    return levels[0]


def is_block(before: list[str]) -> bool:
    """Does a brace hold statements, if these tokens of its own statement precede it?"""
    if not before:
        return True
    called = before[-1] == "(" and len(before) > 1 and before[-2].isidentifier() and before[-2] != "return"
    return called and "=" not in before


def has_statements(token: Token) -> bool:
    return any(inner.text == ";" or has_statements(inner) for inner in token.inner)


def is_declaration(words: list[str]) -> bool:
    """A declaration begins with two names, perhaps with stars between them."""
    first, second, *_ = [word for word in words if word != "*"] + ["", ""]
    if first == "_Alignas":
        return True
    return words[0] == first != "return" and first.isidentifier() and second.isidentifier()


def commas_in_brackets(token: Token, before: str) -> Iterator[int]:
    """Commas separate the items of a call or an initializer. In other parentheses they are operators."""
    called = before in ("(", "[") or (before.isidentifier() and before not in BEFORE_EXPRESSION)
    previous = ""
    for inner in token.inner if before != "__attribute__" else ():
        if inner.text == "(" and previous == "," and before.isupper():
            previous = "("  # a macro can take a list in parentheses as one argument
        if inner.text == "," and token.text == "(" and not called:
            yield inner.offset
        elif inner.inner:
            yield from commas_in_brackets(inner, previous)
        previous = inner.text


def comma_operators(tokens: list[Token], in_function: bool = False) -> Iterator[int]:
    """The offsets of the comma operators, apart from those between the parentheses of `for`."""
    words: list[str] = []  # of the statement so far
    for token in tokens:
        if token.text == "#":
            yield from comma_operators(token.inner)
            continue
        if token.text == "{" and is_block(words) and (has_statements(token) or not token.inner):
            yield from comma_operators(token.inner, in_function=True)
            words = []
            continue
        if token.inner:
            yield from commas_in_brackets(token, words[-1] if words else "")
        elif token.text == "," and in_function and words and not is_declaration(words):
            yield token.offset
        label = token.text == ":" and (len(words) == 1 or words[:1] == ["case"])
        head = token.text == "(" and len(words) == 1 and words[0] in CONTROL
        words = [] if label or head or token.text in (";", "else", "do") else [*words, token.text]


def lines_with_comma_operator(text: str) -> list[int]:
    return sorted({text.count("\n", 0, offset) + 1 for offset in comma_operators(nested(text))})
