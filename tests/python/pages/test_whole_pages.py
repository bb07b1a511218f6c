"""Each kind of page that a command or method writes: axe-core finds nothing serious, and it fits a phone."""

from pathlib import Path

import pytest

import distlab as dl
from accessibility import pretend
from distlab import cli
from distlab._markup import reading
from page_review import faults, review

pytestmark = pytest.mark.browser
EXAMPLES = Path(__file__).resolve().parents[3] / "examples"
COMMANDS = {
    "scene": ["show", "consensus.raft", "--out"],
    "whatif": ["whatif", str(EXAMPLES / "whatif/checkout.toml"), "--reps", "3", "--html"],
    "gate": ["gate", str(EXAMPLES / "gate/orders.toml"), "--set", "ack=async", "--reps", "2", "--html"],
}
BRIGHTNESS = "return Number(getComputedStyle(document.body).backgroundColor.match(/\\d+/)[0])"


def history(*operations):
    """Operations of (process, f, value), one after the other."""
    return dl.History.from_events(
        {"process": process, "type": kind, "f": f, "value": value}
        for process, f, value in operations
        for kind in ("invoke", "ok")
    )


def write_others(folder):
    script = folder / "moves.txt"
    script.write_text("shed_load web\nwait 10s\ndiagnose past_stall db\n", encoding="utf-8")
    cli.main(["drill", "retry_storm", "--script", str(script), "--html", str(folder / "drill.html")])
    stale = history((0, "write", 1), (0, "write", 2), (1, "read", 2), (1, "read", 1))
    dl.check_linearizable(stale, "register").to_html(folder / "linearizable.html")
    dl.check_session(stale).to_html(folder / "session.html")
    skew = history(*((k, "txn", [["r", a, []], ["append", b, 1]]) for k, (a, b) in enumerate(("xy", "yx"))))
    dl.check_isolation(skew, "serializable").to_html(folder / "isolation.html")
    dl.run("consensus.paxos", keep="trace", seed=1).trace.diagram().save(folder / "diagram.html")


@pytest.mark.filterwarnings("ignore")  # of few repetitions
def test_no_page_has_a_serious_finding(driver, tmp_path):
    for name, words in COMMANDS.items():
        cli.main([*words, str(tmp_path / f"{name}.html")])
    write_others(tmp_path)
    pages = sorted(tmp_path.glob("*.html"))
    assert len(pages) == 8
    found = review(driver, tmp_path, pages)
    assert not found, found


def test_the_review_sees_what_is_wrong(driver, tmp_path):
    page = tmp_path / "page.html"
    text = '<details><summary>More</summary><p style="color:#222;width:500px">Dark words</p></details>'
    page.write_text(reading.report("Wrong", "", text), encoding="utf-8")
    found = faults(driver, page)
    assert [line.partition(":")[0] for line in found] == ["color-contrast", "sideways-scroll"]
    assert all(line.endswith("(dark at 390 px)") for line in found)


def test_only_code_that_scrolls_is_a_tab_stop(driver, tmp_path):
    page = tmp_path / "page.html"
    page.write_text(reading.document("Code", "", f"<pre>x</pre><pre>{'x' * 80}</pre>"), encoding="utf-8")
    stops = "requestAnimationFrame(() => requestAnimationFrame(() => arguments[0]("
    stops += "[...document.querySelectorAll('pre')].map((one) => one.getAttribute('tabindex')))))"
    pretend(driver, 390)
    driver.get(page.as_uri())
    assert driver.execute_async_script(stops) == [None, "0"]
    pretend(driver, 1200)
    assert driver.execute_async_script(stops) == [None, None]


@pytest.mark.parametrize("system_is_dark", [False, True])
def test_an_exported_lesson_follows_the_system_unless_it_has_a_theme(driver, tmp_path, system_is_dark):
    notebook = pytest.importorskip("nbformat.v4").new_notebook()
    pretend(driver, dark=system_is_dark)
    for theme, is_dark in (("auto", system_is_dark), ("light", False), ("dark", True)):
        (tmp_path / f"{theme}.html").write_text(dl.lesson.page(notebook, theme), encoding="utf-8")
        driver.get((tmp_path / f"{theme}.html").as_uri())
        assert (driver.execute_script(BRIGHTNESS) < 128) is is_dark, theme
    with pytest.warns(dl.DistlabWarning, match="in place of 'jupyterlab-theme-solarized-dark'"):
        assert dl.lesson.page(notebook, "jupyterlab-theme-solarized-dark") == dl.lesson.page(notebook, "dark")
