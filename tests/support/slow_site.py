"""A first visit to a site whose server holds back one file until the test releases it."""

import contextlib
import functools
import http.server
import shutil
import threading

import pytest

from jupyter_driving import SECONDS, chromium


class SlowFiles(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        name = self.path.removeprefix("/")
        self.server.requested.append(name)
        if name == self.server.late_file:
            self.server.released.wait()
        super().do_GET()

    def end_headers(self):
        self.send_header("Cache-Control", "max-age=3600")
        super().end_headers()

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def first_visit(folder, late_file):
    """Yield a browser with an empty cache, and the server. `server.released.set()` sends the late file."""
    if not shutil.which("chromedriver"):
        pytest.skip("optional: no chromium")
    handler = functools.partial(SlowFiles, directory=folder)
    with chromium() as browser, http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        browser.set_page_load_timeout(SECONDS)
        server.address = f"http://127.0.0.1:{server.server_port}"
        server.late_file = late_file
        server.requested = []
        server.released = threading.Event()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield browser, server
        finally:
            server.released.set()
            server.shutdown()
