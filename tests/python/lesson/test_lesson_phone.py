"""Pictures and tables of a lesson's page on the screen of a phone."""

from io import BytesIO

import pytest
from PIL import Image

from distlab._markup import reading
from distlab.lesson import _export, _page

pytestmark = pytest.mark.browser
PHONE = {"width": 390, "height": 800, "deviceScaleFactor": 1, "mobile": False}
SCROLLING = """
const wider = (one) => one.scrollWidth > one.clientWidth;
return [...document.querySelectorAll("html, .dl, table")].filter(wider).map((one) => one.tagName);
"""


def scrolling(driver, folder, body):
    """The elements that scroll sideways on a page with this body."""
    path = folder / "page.html"
    path.write_text(reading.document("", reading.compact(_export.STYLE), _page.page(body)), encoding="utf-8")
    driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", PHONE)
    try:
        driver.get(path.as_uri())
        return driver.execute_script(SCROLLING)
    finally:
        driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})


def test_a_picture_is_shown_whole(driver, tmp_path):
    png = BytesIO()
    Image.new("RGB", (900, 400)).save(png, "PNG")
    assert scrolling(driver, tmp_path, _page.image(png.getvalue(), width=900)) == []


def test_a_wide_table_scrolls_without_the_text_around_it(driver, tmp_path):
    table = _page.table([["CustomerChanged"] * 6], ["event"] * 6)
    assert scrolling(driver, tmp_path, "<p>The subscriptions:</p>" + table) == ["TABLE"]
