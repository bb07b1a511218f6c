"""The site's notebooks on a server that is as plain as GitHub Pages, and what a learner does with them."""

import contextlib
import http.server
import threading
from pathlib import Path

import nbformat

from jupyter_driving import css, one, until

PREFIX = "/some/class/"
PANEL = "jupyterapp.shell.currentWidget"


class Files(http.server.SimpleHTTPRequestHandler):
    def translate_path(self, path):
        self.directory = str(self.server.folder)
        is_served = path.startswith(PREFIX) and not any(word in path for word in self.server.withheld)
        found = super().translate_path(path.removeprefix(PREFIX) if is_served else "missing")
        self.server.asked.add(Path(found))
        return found

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serving(folder):
    """A server with its `address`, the files `asked` for, and parts of names that are `withheld`."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Files) as server:
        server.socket.listen(64)
        server.folder, server.asked, server.withheld = folder, set(), []
        server.address = f"http://127.0.0.1:{server.server_port}{PREFIX}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def says(driver, words):
    """Wait until the bar says this. Any other failure that it reports ends the wait."""

    def is_said():
        script = (
            "const line = document.getElementById('dl-status'); return [line?.innerText, line?.className]"
        )
        text, kind = driver.execute_script(script)
        assert kind != "failed" or words in text, text
        return words in (text or "")

    until(is_said, text=words)


def press(driver, name):
    one(driver, f"#dl-actions:not([hidden]) #dl-{name}:not([hidden])").click()


def shown(driver):
    """The notebook as it is on the page."""
    one(driver, "#dl-actions:not([hidden])")
    return nbformat.reads(driver.execute_script(f"return {PANEL}.model.toString()"), 4)


def run_all(driver, then="Ready."):
    press(driver, "run")
    says(driver, then)
    assert not css(driver, ".jp-Dialog")
    return shown(driver)


def download(driver, folder):
    folder.mkdir(parents=True)
    driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(folder)})
    press(driver, "download")
    return until(lambda: [path for path in folder.glob("*.ipynb") if path.stat().st_size], text="the file")[0]
