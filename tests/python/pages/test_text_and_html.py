"""One report as text and as HTML."""

from distlab._markup import markup
from distlab._markup.report import Report, Table, numeric


def test_both_forms_have_every_part_and_html_escapes_it() -> None:
    report = Report("<0>")
    report.paragraphs("<1>", "")
    report.section("<2>")
    report.table(Table(["<3>", "<4>"], [["<5>", "<6>\n<7>"]], [numeric]))
    report.notes("<8>")
    report.gap()
    assert report.text() == "<0>\n<1>\n\n<2>\n  <3>  <4>\n  <5>  <6>\n       <7>\n  <8>"
    html = report.html()
    assert all(f"&lt;{k}&gt;" in html and f"<{k}>" not in html for k in range(9))
    assert "<th class=n>" in html and "<td class=n>" in html and "<br>" in html


def test_a_notebook_counts_the_rows_that_it_leaves_out() -> None:
    rows = [[f"row {k}"] for k in range(1000)]
    short, whole = Report(), Report()
    short.table(Table(["name"], rows, shorten=True, foot=[["total"]]))
    whole.table(Table(["name"], rows))
    assert len(short.html()) <= markup.BYTES_MAX
    assert "and 970 more" in short.html() and "total" in short.html()
    assert "row 999" in short.text() and "row 999" in whole.html()
