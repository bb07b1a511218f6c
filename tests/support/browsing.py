"""The fixtures `driver` (Chromium) and `firefox`: browsers that open files and reach no network."""

import shutil

import pytest

# Parts of Chromium's own window, and a process held in reserve: they cost seconds, and no page sees them.
UNUSED = (
    "WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,PreloadTopChromeWebUI,InitialWebUI,"
    "WebUIReloadButton,SpareRendererForSitePerProcess"
)
FLAGS = [
    "headless", "no-sandbox", "disable-gpu", "disable-quic", "no-first-run", "disable-dev-shm-usage",
    "disable-background-networking", "disable-component-update", "disable-sync", "window-size=1100,800",
    "host-resolver-rules=MAP * ~NOTFOUND", f"disable-features={UNUSED}",
]  # fmt: skip


def start_chromium():
    pytest.importorskip("selenium", reason="optional: selenium is not installed")
    from selenium import webdriver
    from selenium.webdriver.chrome.service import Service

    browser = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
    helper = shutil.which("chromedriver")
    if not browser or not helper:
        pytest.skip("optional: no chromium")
    options = webdriver.ChromeOptions()
    options.binary_location = browser
    for flag in FLAGS:
        options.add_argument(f"--{flag}")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return webdriver.Chrome(service=Service(helper), options=options)


@pytest.fixture(scope="module")
def driver():
    with start_chromium() as browser:
        yield browser


@pytest.fixture(scope="module")
def firefox():
    pytest.importorskip("selenium")
    from firefox_driving import Firefox

    with Firefox() as browser:
        yield browser
