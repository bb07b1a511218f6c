"""The form of the manual: each guide opens with a question and a picture, which its code draws."""

import json
import re

import pytest
from pygments.lexers import get_lexer_by_name
from pygments.token import Error

from generate import pictures
from manual_pages import DOCS, check_picture


def pages_left_to_draw():
    """`run_page` draws the pictures of a page, so the pages that a test passes to it need not run again."""
    tests = "".join(path.read_text(encoding="utf-8") for path in DOCS.parent.glob("tests/**/test_*.py"))
    drawn = {(DOCS / name).resolve() for name in re.findall(r'\brun_page\("(.+?)"', tests)}
    return [page for page in pictures.pages() if pictures.places(page) and page not in drawn]


@pytest.mark.parametrize("page", pages_left_to_draw(), ids=lambda page: page.stem)
def test_the_code_of_a_page_draws_its_pictures(page):
    with pictures.beside_the_examples():
        for name, value in pictures.of_blocks(page):
            check_picture(name, value)


@pytest.mark.parametrize("name", pictures.SCRIPTS)
def test_a_script_draws_its_picture(name):
    with pictures.beside_the_examples():
        check_picture(name, pictures.of_script(name))


def test_every_picture_is_shown_and_small():
    shown = {name for page in pictures.pages() for name in pictures.IMAGE.findall(page.read_text())}
    assert {path.stem for path in pictures.FOLDER.glob("*.*")} == shown
    for name in shown:
        assert (pictures.FOLDER / f"{name}.png").stat().st_size < 300_000, name


def test_each_guide_begins_with_a_question_and_a_picture():
    listed = (DOCS / "index.md").read_text().partition("\n## Reference")[0]
    guides = set(re.findall(r"^\| \[.+?\]\((\w+)\.md\)", listed, re.MULTILINE))
    opening = re.compile(r"# .+\n\n\*\*.+\?\*\*\n\n!\[.{30,}\]")
    others = {name for name in guides if not opening.match((DOCS / f"{name}.md").read_text())}
    assert others == {"install", "architecture", "real"}  # the title of the last one is its question


def test_a_release_names_at_most_fifteen_new_things():
    lists = re.findall(r"### New\n\n(.*?)\n\n", (DOCS.parent / "CHANGELOG.md").read_text(), re.DOTALL)
    assert max(len(re.findall(r"^ *- ", items, re.MULTILINE)) for items in lists) <= 15


def test_the_book_can_highlight_the_code_in_the_text_of_all_lessons():
    """Otherwise the whole book fails, and the tests build it with only one lesson."""
    fenced = re.compile(r"^```(\w+)\n(.*?)^```", re.MULTILINE | re.DOTALL)
    blocks = [
        (path.name, *block)
        for path in DOCS.parent.glob("notebooks/*/*.ipynb")
        for cell in json.loads(path.read_bytes())["cells"]
        for block in fenced.findall("".join(cell["source"]))
    ]
    assert blocks
    for name, language, code in blocks:
        assert Error not in dict(get_lexer_by_name(language).get_tokens(code)), name
