"""How scripts and the core get into a page."""

import base64

import pytest

import distlab as dl
from distlab._live import parts
from distlab._pages import cores
from distlab._stage import page, script
from distlab._studies.explore.live import Live

RAFT = "consensus.raft"
CLICK = """
const [figure, scene] = [".dl-live", ".distlab-scene"].map((selector) => document.querySelector(selector));
const until = (holds) => new Promise(function look(go) { holds() ? go() : setTimeout(look, 10, go); });
until(() => figure.dataset.ready && scene.player).then(async () => {
  const { player } = scene;
  player.$(".targets button").click();
  await until(() => player.session.scene !== player.session.first);
  arguments[0](player.session.changes.clicks.length);
});
"""


def test_a_bundle_has_each_module_once_and_keeps_a_mark_in_a_string(tmp_path):
    modules = {
        "base": '/* A mark. */\nexport const MARK = "/*data*/"; // of a template\n',
        "first": 'import { MARK } from "./base.js";\n\n  const first = /** @type {string} */ (MARK);\n',
        "second": 'import { MARK } from "./base.js";\n/**\n * Twice.\n */\nconst second = MARK + MARK;\n',
    }
    for name, text in modules.items():
        (tmp_path / f"{name}.js").write_text(text)
    assert script.bundle(("first", "second"), tmp_path).splitlines() == [
        'const MARK = "/*data*/";',
        "const first =  (MARK);",
        "const second = MARK + MARK;",
    ]


@pytest.mark.browser
@pytest.mark.page_core
def test_one_core_serves_figures_scenes_and_the_stored_scenes_of_earlier_releases(driver, tmp_path):
    figure = Live(RAFT, nodes=[3, 5], duration=1, reps=2).page()
    body = figure + page.block(dl.show(RAFT)._payload(has_core=True))
    path = tmp_path / "page.html"
    path.write_text(f'<meta charset="utf-8">{body}{parts.figures(body)}', encoding="utf-8")
    driver.get(path.as_uri())
    assert driver.execute_async_script(CLICK) == 1
    assert base64.b64decode(driver.execute_script("return distlabCore")) == cores.CORE.read_bytes()
