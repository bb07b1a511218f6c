"""What axe-core finds on the page of a browser, and the two widths and themes at which pages are tried."""

import functools
import shutil

import pytest

from making import ROOT, make

RUN = """const [within, done] = arguments;
axe.run(within ?? document, {resultTypes: ["violations"]}).then((found) => done(found.violations));"""


@functools.cache
def axe():
    if shutil.which("npm") is None:
        pytest.skip("npm is not installed")
    done = make("javascript-tools")
    assert done.returncode == 0, done.stdout + done.stderr
    return (ROOT / "build/javascript/node_modules/axe-core/axe.min.js").read_text(encoding="utf-8")


def serious(driver, within=None):
    """A line for each serious or critical finding on the page, or within a selector."""
    if not driver.execute_script("return 'axe' in globalThis"):
        driver.execute_script(axe())
    driver.set_script_timeout(300)
    return [
        f"{rule['id']}: {node['target']} {node['html'][:120]} {node.get('failureSummary', '')[-200:]}"
        for rule in driver.execute_async_script(RUN, within)
        for node in rule["nodes"]
        if node["impact"] in ("serious", "critical")
    ]


def pretend(driver, width=1200, dark=False, still=False):
    """Give the browser a screen of this width, a dark system theme, or a reader who wants no motion."""
    size = {"width": width, "height": 844 if width < 600 else 800}
    if driver.name == "firefox":
        driver.pretend(size, dark, still)
        return
    screen = size | {"deviceScaleFactor": 1, "mobile": False}
    driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", screen)
    features = [
        {"name": "prefers-color-scheme", "value": "dark" if dark else "light"},
        {"name": "prefers-reduced-motion", "value": "reduce" if still else "no-preference"},
    ]
    driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})


def overhang(driver):
    """The pixels by which the page is wider than its screen."""
    return driver.execute_script("const e = document.documentElement; return e.scrollWidth - e.clientWidth")
