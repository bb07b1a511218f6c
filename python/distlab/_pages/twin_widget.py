"""HTML as an anywidget: it is drawn only where the other anywidgets are."""

from __future__ import annotations

import anywidget
import traitlets


class AnyHtml(anywidget.AnyWidget):
    """Shows its `value`, which never changes."""

    _esm = 'export default { render({ model, el }) { el.innerHTML = model.get("value"); } };'
    value = traitlets.Unicode().tag(sync=True)
