"""How scripts and the core get into a page."""

import pytest

import distlab as dl
from distlab._live import parts
from distlab._pages import cores
from distlab._stage import page, script
from distlab._studies.explore.live import Live

RAFT = "consensus.raft"
COUNT_BASE_64 = """<script>
const encode = btoa;
Object.assign(window, { encoded: 0, btoa: (text) => (encoded++, encode(text)) });
</script>"""
CLICK = """
const [figure, scene] = [".dl-live", ".distlab-scene"].map((selector) => document.querySelector(selector));
const until = (holds) => new Promise(function look(go) { holds() ? go() : setTimeout(look, 10, go); });
until(() => figure.dataset.ready && scene.player).then(async () => {
  const { player } = scene;
  player.$(".targets button").click();
  await until(() => player.session.scene !== player.session.first);
  arguments[0](encoded);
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
@pytest.mark.skipif(not cores.available(), reason="optional: no core for pages, see make page-core")
def test_a_core_in_the_page_becomes_base_64_only_for_stored_scenes(driver, tmp_path):
    figure = Live(RAFT, nodes=[3, 5], duration=1, reps=2).page()
    body = figure + page.block(dl.show(RAFT)._payload(has_core=True))
    path = tmp_path / "page.html"
    path.write_text(f'<meta charset="utf-8">{COUNT_BASE_64}{body}{parts.figures(body)}', encoding="utf-8")
    driver.get(path.as_uri())
    assert driver.execute_async_script(CLICK) == 0
    assert driver.execute_script("return distlabCore") == cores.core_text(RAFT)
