"""A headless Firefox that takes the same steps as Chromium. It opens only files and pages of 127.0.0.1."""

import os
import shutil

import pytest
from selenium import webdriver

from making import ROOT, make

TURNED_OFF = (
    # telemetry
    "datareporting.healthreport.uploadEnabled", "datareporting.policy.dataSubmissionEnabled",
    "datareporting.usage.uploadEnabled", "toolkit.telemetry.unified", "app.normandy.enabled",
    # updates
    "app.update.auto", "browser.search.update", "extensions.update.enabled",
    "extensions.systemAddon.update.enabled", "media.gmp-manager.updateEnabled",
    # other connections in the background
    "browser.region.update.enabled", "browser.safebrowsing.update.enabled", "dom.push.connection.enabled",
    "network.captive-portal-service.enabled", "network.connectivity-service.enabled",
    # processes that cost seconds, and that no page sees
    "browser.newtabpage.enabled", "browser.newtab.preload", "dom.ipc.processPrelaunch.enabled",
    "fission.autostart",
)  # fmt: skip
PREFERENCES = dict.fromkeys(TURNED_OFF, False) | {
    "network.dns.disabled": True,
    "network.trr.mode": 5,  # no DNS over HTTPS either
    "network.proxy.type": 0,  # and no proxy of the system
}
# Firefox would end rather than connect to a public address.
ENVIRONMENT = {"MOZ_DISABLE_NONLOCAL_CONNECTIONS": "1", "MOZ_CRASHREPORTER_DISABLE": "1"}
LEVELS = {"error": "SEVERE", "warn": "WARNING"}


def geckodriver():
    if installed := shutil.which("geckodriver"):
        return installed
    if not (shutil.which("micromamba") or shutil.which("cargo")):
        pytest.skip("needs geckodriver, or micromamba or Cargo to get it")
    done = make("firefox-driver")
    assert done.returncode == 0, done.stdout + done.stderr
    return str(ROOT / "build/geckodriver/bin/geckodriver")


class Firefox(webdriver.Firefox):
    def __init__(self):
        program = shutil.which("firefox-esr") or shutil.which("firefox")
        if program is None:
            pytest.skip("needs Firefox (on Debian: firefox-esr)")
        options = webdriver.FirefoxOptions()
        options.binary_location = program
        options.enable_bidi = True
        options.add_argument("--headless")
        options.preferences.update(PREFERENCES)
        flags = ["--allow-system-access"]  # for the preferences of `pretend`
        service = webdriver.FirefoxService(geckodriver(), service_args=flags, env=os.environ | ENVIRONMENT)
        super().__init__(service=service, options=options)
        self.entries = []
        self.script.add_console_message_handler(self.entries.append)
        self.script.add_javascript_error_handler(self.entries.append)

    def get_log(self, _kind):
        """Messages of the console and uncaught errors since the last call, as Chromium gives them."""
        taken = [self.entries.pop(0) for _ in range(len(self.entries))]
        return [{"level": LEVELS.get(entry.level, "INFO"), "message": entry.text} for entry in taken]

    def pretend(self, size, dark, still):
        self.browsing_context.set_viewport(context=self.current_window_handle, viewport=size)
        with self.context(self.CONTEXT_CHROME):
            for name, value in (("ui.systemUsesDarkTheme", dark), ("ui.prefersReducedMotion", still)):
                self.execute_script("Services.prefs.setIntPref(...arguments)", name, int(value))
