"""One module writes the structure of HTML, and a user's text stays text."""

import re
from pathlib import Path

from distlab._base import html_text
from distlab._markup import markup

PACKAGE = Path(markup.__file__).parents[1]
STRUCTURE = re.compile(r"(?i)<(table|tr|td|th|style|html|!doctype)[ >{]")
ESCAPING = re.compile(r"(?i)html\.escape|from html import|&amp;")


def test_no_other_module_writes_tables_pages_styles_or_escapes():
    sources = {path: path.read_text("utf-8") for path in sorted(PACKAGE.rglob("*.py"))}
    assert [path for path, text in sources.items() if STRUCTURE.search(text)] == [Path(markup.__file__)]
    assert [path for path, text in sources.items() if ESCAPING.search(text)] == [Path(html_text.__file__)]


def test_text_stays_text():
    assert markup.escape("<b>&\"'") == "&lt;b&gt;&amp;&quot;&#x27;"
    assert markup.escape("<'>", quote=False) == "&lt;'&gt;"
    assert markup.escape("a&&&", 3) == "a&amp;…"  # cut first, so that no entity is cut in two
    assert html_text.single_quoted("<p title='&'>") == "<p title=&#39;&amp;&#39;>"
    assert markup.prose("Use `<a>`.") == "Use <code>&lt;a&gt;</code>"
    assert "<title>&lt;/title&gt;</title>" in markup.document("</title>", "", "")


def test_tables():
    assert markup.table(["a"], []) == ""
    assert markup.table(["a"], [[markup.Number("1")]]) == (
        "<table><thead><tr><th>a</th></tr></thead><tbody><tr><td class=n>1</td></tr></tbody></table>"
    )
    rows = [[markup.with_class(markup.Number("1"), "big")], ["2"]]
    assert markup.page_table((), rows, ["red", ""], thead=False) == (
        '<table><tr class=red><td class="n big">1</td></tr><tr><td>2</td></tr></table>'
    )


def test_a_page():
    assert markup.document("T", "p{margin:0}", "<p>x</p>") == (
        '<!doctype html><html lang="en"><head><meta charset="utf-8"><title>T</title>'
        "<style>p{margin:0}</style></head><body><p>x</p></body></html>"
    )
    assert "viewport" in markup.document("T", "", "", responsive=True)


def test_a_block_takes_the_first_level_that_fits():
    assert markup.fit(lambda size: "x" * size, [markup.BYTES_MAX + 1, 5, 1]) == "xxxxx"
