"""The global names that a statement of a notebook binds, reads at once, uses later, and changes."""

import pytest

from distlab._grading import cells


@pytest.mark.parametrize(
    ("source", "binds", "reads", "uses", "changes"),
    [
        ("a = f(b)", "a", "b f", "", ""),
        ("a += b", "a", "a b", "", ""),
        ("del a, b[c]", "", "a b c", "", "b"),
        ("import a.b, c as d", "a d", "", "", ""),
        ("from a import *", "*", "", "", ""),
        ("a = [f(x) for x in b]", "a", "b", "f", ""),
        ("a = {x: {y for y in c} for x in b}", "a", "b", "c", ""),
        ("@d\ndef f(x=b):\n    y = x\n    return g(y)", "f", "b d", "g", ""),
        ("def f():\n    global a\n    a += 1\n    b.clear()", "f", "", "a b", "a b"),
        ("class A(B):\n    c = c\n    def f(self):\n        return d", "A", "B c", "d", ""),
        ("from __future__ import annotations\ndef f(x: A): pass", "f", "", "", ""),
    ],
)
def test_the_names_of_a_statement(source, binds, reads, uses, changes):
    statement = cells.statements([source], "cell")[0][-1]
    found = [statement.binds, statement.reads, statement.uses, statement.changes]
    assert [" ".join(sorted(names)) for names in found] == [binds, reads, uses, changes]
