"""The generated pages of the Python interface and of the commands."""

import inspect
import re

import pytest

import distlab as dl
from distlab import cli
from generate import addresses, commands, markdown, python_api


def test_every_public_name_has_one_section_to_which_the_contents_link():
    text = python_api.text()
    found, contents = addresses.headings(text), text.partition("\n## ")[0]
    links = dict(re.findall(r"\[`(\w+)`\]\(#(.+?)\)", contents))
    assert set(links) >= {*dl.__all__, *dl._SUBMODULES} - {"__version__"}
    assert [found[slug].title.removesuffix(" (class)") for slug in links.values()] == list(links)
    assert not [slug for slug in found if re.search(r"-\d$", slug)]
    assert {"lesson.start", "plots.lines", "exercises.cluster"} <= {one.title for one in found.values()}
    assert not re.search(r":(func|meth|class):| at 0x", text)


@pytest.mark.parametrize("name", ["Run", "Enumeration", "Sweep", "Comparison", "Catalogue"])
def test_the_python_page_has_every_member_also_inherited_ones(name):
    text = "\n".join(python_api.section(name))
    for base in re.findall(r"subclass of \[`(\w+)", text):
        text += "\n".join(python_api.section(base))
    listed = ", ".join(re.findall(r"^- \**`([\w, ]+)", text, re.MULTILINE)).split(", ")
    every = {n: getattr(getattr(dl, name), n) for n in dir(getattr(dl, name)) if n[0] != "_"}
    ours = [n for n, m in every.items() if isinstance(m, property) or inspect.isfunction(m)]
    assert sorted(python_api.members(getattr(dl, name))) == sorted(ours) and set(ours) <= set(listed)


def test_no_help_text_sends_a_user_of_pip_to_the_checkout():
    """These two pages hold all that `help` and `--help` print."""
    for text in (python_api.text(), commands.text()):
        body = text.partition("\n## ")[2]
        assert re.findall(r"\b(?:docs|tests|tools)/\S+|`make [a-z-]+", body) == []


def test_a_docstring_becomes_markdown():
    doc = "Of <n>.\n\nParameters\n----------\n*a : int\n    One.\n\n    ``*b``\n\nThen:\n\n>>> f()"
    expected = (
        "Of \\<n>.\n\n**Parameters**\n\n- `*a` (int): One.\n\n  `*b`\n\nThen:\n\n```pycon\n>>> f()\n```"
    )
    assert markdown.docstring(doc) == expected


def test_a_command_has_every_option_of_its_help(capsys):
    for words in [*zip(cli.COMMANDS), *commands.SECOND_FORMS.items()]:
        assert cli.main([*words, "--help"]) == cli.EXIT_DONE
        options = set(re.findall(r"^  (--[\w-]+)", capsys.readouterr().out, re.MULTILINE))
        text = "\n".join(commands.section(*words))
        assert options == set(re.findall(r"^\| `(--[\w-]+)", text, re.MULTILINE)), words
        assert "|  |" not in text, f"an argument of {words} has no help"


def test_the_commands_do_not_depend_on_the_terminal(monkeypatch):
    usual = commands.text()
    monkeypatch.setenv("COLUMNS", "30")
    monkeypatch.setenv("FORCE_COLOR", "1")
    assert commands.text() == usual
