"""Finds expressions in C that draw random numbers twice, in an order that the compiler may choose.

C leaves open the order of the arguments of a call, of the items of an initializer, and of most operands.
"""

import re
from collections.abc import Iterator, Mapping

from c_tokens import CONTROL, Token, has_statements, nested

FIRST_DRAW = "dlab_rng_u64"  # every other function that draws ends in this one
ORDERING_OPERATORS = re.compile(r"&&|\|\|")


def read_tokens(text: str) -> list[Token]:
    """Return the tokens, with "?" for each operator that evaluates its left side first."""
    return nested(ORDERING_OPERATORS.sub("? ", text))


def called_names(tokens: list[Token]) -> Iterator[str]:
    previous = ""
    for token in tokens:
        if token.text == "(" and previous.isidentifier():
            yield previous
        if token.inner:
            yield from called_names(token.inner)
        previous = token.text


def calls_by_function(tokens: list[Token]) -> dict[str, set[str]]:
    return {
        name.text: set(called_names(body.inner))
        for name, parameters, body in zip(tokens, tokens[1:], tokens[2:], strict=False)
        if (parameters.text, body.text) == ("(", "{")
    }


def drawing_functions(calls: Mapping[str, set[str]], known: set[str]) -> set[str]:
    """Return the known functions and those that call one, however indirectly."""
    drawing = set(known)
    while more := {name for name, called in calls.items() if name not in drawing and called & drawing}:
        drawing |= more
    return drawing


def unordered_draws(tokens: list[Token], drawing: set[str], has_items: bool = False) -> Iterator[int]:
    """Yield the offset of each operand that draws beside an earlier one.

    With `has_items`, the commas separate arguments or initializers, and so give no order.
    """
    has_item_drawn = has_earlier_item_drawn = has_operand_drawn = False
    previous = ""
    for token in tokens:
        is_block = token.text == "#" or (token.text == "{" and has_statements(token))
        is_head = token.text == "(" and previous in CONTROL
        if token.inner:
            yield from unordered_draws(token.inner, drawing, has_items=not (is_block or is_head))
        if is_block or is_head or token.text in (";", "?", ":", ","):
            has_earlier_item_drawn |= has_items and has_item_drawn and token.text == ","
            has_operand_drawn = False
        elif (token.text == "(" and previous in drawing) or drawing.intersection(called_names(token.inner)):
            if has_operand_drawn or has_earlier_item_drawn:
                yield token.offset
            has_item_drawn = has_operand_drawn = True
        previous = token.text


def drawing_functions_by_file(tokens_by_file: Mapping[str, list[Token]]) -> dict[str, set[str]]:
    """Return the functions that draw, as each file sees them: its own hide those of the same name."""
    calls_by_file = {name: calls_by_function(tokens) for name, tokens in tokens_by_file.items()}
    shared: set[str] = set()
    while True:
        by_file = {
            name: drawing_functions(calls, (shared - calls.keys()) | {FIRST_DRAW})
            for name, calls in calls_by_file.items()
        }
        exported = {
            function
            for name, drawing in by_file.items()
            for function in drawing & calls_by_file[name].keys()
            if name.endswith(".h") or function.startswith("dlab_")
        }
        if exported <= shared:
            return by_file
        shared |= exported


def lines_with_unordered_draws(texts: Mapping[str, str]) -> Iterator[str]:
    """Yield "name:line" for these files. Calls through pointers are not followed."""
    tokens_by_file = {name: read_tokens(text) for name, text in texts.items()}
    for name, drawing in drawing_functions_by_file(tokens_by_file).items():
        offsets = unordered_draws(tokens_by_file[name], drawing)
        for line in sorted({texts[name].count("\n", 0, offset) + 1 for offset in offsets}):
            yield f"{name}:{line}"
