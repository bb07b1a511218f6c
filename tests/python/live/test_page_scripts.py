"""How scripts and the core get into a page."""

from distlab._stage import script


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
