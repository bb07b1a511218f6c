"""One report as text and as HTML."""

import html
import re

import pytest

import distlab as dl
from distlab._markup import markup
from distlab._markup.report import Report, Table, numeric


def test_both_forms_have_every_part_and_html_escapes_it() -> None:
    report = Report("<0>")
    report.paragraphs("<1>", "")
    report.section("<2>")
    report.table(Table(["<3>", "<4>"], [["<5>", "<6>\n<7>"]], [numeric]))
    report.notes("<8>")
    report.listing(" <9>")
    report.gap()
    assert report.text() == "<0>\n<1>\n\n<2>\n  <3>  <4>\n  <5>  <6>\n       <7>\n  <8>\n   <9>"
    page = report.html()
    assert all(f"&lt;{k}&gt;" in page and f"<{k}>" not in page for k in range(10))
    assert "<th class=n>" in page and "<td class=n>" in page and "<br>" in page


def test_a_notebook_counts_the_rows_that_it_leaves_out() -> None:
    rows = [[f"row {k}"] for k in range(1000)]
    short, whole = Report(), Report()
    short.table(Table(["name"], rows, shorten=True, foot=[["total"]]))
    whole.table(Table(["name"], rows))
    assert len(short.html()) <= markup.BYTES_MAX
    assert "and 970 more" in short.html() and "total" in short.html()
    assert "row 999" in short.text() and "row 999" in whole.html()


RESULTS = {
    "miss_ratios": lambda: dl.miss_ratios(list("abcabdabeab" * 20)),
    "fit_scalability": lambda: dl.fit_scalability("n,throughput\n1,100\n2,190\n4,340\n8,560\n"),
    "search_schedules": lambda: dl.search_schedules(
        "consensus.raft", bug="vote_not_persisted", scope={"crashes": 1}
    ),
}


@pytest.mark.parametrize("name", RESULTS)
def test_a_notebook_shows_the_words_of_the_summary_with_a_table(name: str) -> None:
    result = RESULTS[name]()
    page = result._repr_html_()
    assert "<table>" in page
    assert html.unescape(re.sub(r"<style>.*?</style>|<[^>]*>", " ", page)).split() == result.summary().split()
