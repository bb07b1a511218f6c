"""Whole pages as a reader meets them: light on a wide screen and dark on a phone, with every fold open."""

import collections

from accessibility import overhang, pretend, serious

SCREENS = {"light at 1200 px": (1200, False), "dark at 390 px": (390, True)}
# Scenes and panels mount after the page has loaded, and bring folds of their own.
# A panel simulates again when its code is unfolded, and is faded until it has the answer.
UNFOLD = """const done = arguments[0];
const frame = () => new Promise(requestAnimationFrame);
const all = (root) => [...root.querySelectorAll("*")].flatMap((one) =>
  one.shadowRoot ? [one, ...all(one.shadowRoot)] : [one]);
(async () => {
  const hosts = [...document.querySelectorAll(
    "div.distlab-scene, div.distlab-panel, main:empty:has(~ #scene), main:has(~ #scene) > .scene")];
  while (hosts.some((host) => !host.shadowRoot?.firstChild)) await frame();
  for (const one of all(document)) if (one.matches("details:not([name])")) one.open = true;
  for (let k = 0; k < 3; k++) await frame();
  const isFaded = (one) => one.matches("[data-busy][data-outdated]");
  while (all(document).some(isFaded)) await new Promise((wake) => setTimeout(wake, 100));
})().then(done);"""
FOCUSED = """let at = document.activeElement;
while (at.shadowRoot?.activeElement) at = at.shadowRoot.activeElement;
return at.matches(arguments[0]);"""


def faults(driver, path):
    """A line for each serious finding on a page, which begins with the name of the rule."""
    found = []
    driver.set_script_timeout(60)
    for screen, (width, dark) in SCREENS.items():
        pretend(driver, width, dark, still=True)
        driver.get(path.as_uri())
        driver.execute_async_script(UNFOLD)
        wider = overhang(driver)
        lines = [*serious(driver), *([f"sideways-scroll: {wider} px"] if wider else [])]
        found += [f"{line} ({screen})" for line in lines]
    driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})
    driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": []})
    return found


def review(driver, folder, paths):
    """The findings on these pages, grouped by rule, with the first of each page; empty if there are none."""
    rules = collections.defaultdict(lambda: collections.defaultdict(list))
    for path in paths:
        name, found = path.relative_to(folder), faults(driver, path)
        for line in found:
            rule, _, rest = line.partition(": ")
            rules[rule][name].append(" ".join(rest.split()))
        print(name, *sorted({line.partition(":")[0] for line in found}), flush=True)
    return "".join(
        f"\n{rule}, on {len(pages)} of {len(paths)} pages\n"
        + "".join(f"  {name} ({len(lines)}): {lines[0]}\n" for name, lines in pages.items())
        for rule, pages in rules.items()
    )


def press(driver, keys):
    """Type into whatever has the focus."""
    from selenium.webdriver import ActionChains

    ActionChains(driver, duration=0).send_keys(keys).perform()


def tab_to(driver, selector, most=80):
    """Press Tab until the focus is on such an element; returns the number of presses."""
    for count in range(1, most + 1):
        press(driver, "\t")
        if driver.execute_script(FOCUSED, selector):
            return count
    raise AssertionError(f"{most} presses of Tab do not reach {selector}")


def wait_for_charts(driver):
    """A chart notices a new width in the next frame, and is drawn anew in the one after it."""
    frames = "(async () => { for (let k = 0; k < 3; k++) await new Promise(requestAnimationFrame); })()"
    driver.execute_script(f"return {frames}")


def wait(driver, condition):
    """Until this expression of JavaScript is true."""
    from selenium.webdriver.support.ui import WebDriverWait

    WebDriverWait(driver, 60, 0.03).until(lambda _: driver.execute_script(f"return !!({condition})"))
