"""Convert finished tasks to bytes for a checkpoint, and back.

The head of a task is JSON: the names and shapes of its arrays, the failed rows, the account of the runs and
the names of their trends, the layout of its structs, and `plain` if the body is not compressed. The body
contains the bytes of the arrays. A layout describes the position of each field and the names behind the
numbers of choices, so that a later version can read them.
"""

from __future__ import annotations

import hashlib
import json
import zlib
from typing import Any

import numpy as np

from distlab._base.aliases import Json
from distlab._inputs.model import Model
from distlab._outputs import block as _block
from distlab._outputs import layout
from distlab._outputs.account import Account, Trends
from distlab._outputs.archive import LEVEL
from distlab._outputs.layout import Origin

# zlib takes about 3 ms for this much. For larger bodies it would add a fifth to the time of short rows.
COMPRESSED_BYTES_MAX = 1 << 17


def layout_text(structs: dict[str, Any], names: dict[str, Any]) -> tuple[str, str]:
    """(hash, JSON) of a layout. structs: {"metrics": dtype, "outputs": {name: dtype}}; names: see numbers."""
    outputs = {name: _described(dtype) for name, dtype in structs["outputs"].items()}
    text = json.dumps({"metrics": _described(structs["metrics"]), "outputs": outputs, "names": names})
    return _hash(text), text


def layout_today(model: Model) -> tuple[str, str]:
    """(hash, JSON) of the current layout of a model's rows."""
    outputs = {output.name: output.dtype for output in model.outputs}
    names = {"outputs": layout.numbers(model)["outputs"]}
    return layout_text({"metrics": model.metrics_dtype, "outputs": outputs}, names)


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def _described(dtype: np.dtype) -> Json:
    """A dtype as JSON: text, [dtype, shape], or {"size": bytes, "fields": [[name, dtype, offset]]}."""
    if dtype.subdtype is not None:
        return [_described(dtype.subdtype[0]), list(dtype.shape)]
    if dtype.names is None or dtype.fields is None:
        return dtype.str
    fields = [[name, _described(dtype[name]), dtype.fields[name][1]] for name in dtype.names]
    return {"size": dtype.itemsize, "fields": fields}


def _dtype(told: Any) -> np.dtype:
    """The dtype that `_described` converted."""
    if isinstance(told, str):
        return np.dtype(told)
    if isinstance(told, list):
        return np.dtype((_dtype(told[0]), tuple(told[1])))
    names, kinds, offsets = zip(*told["fields"], strict=True)
    made = {"names": names, "formats": [*map(_dtype, kinds)], "offsets": offsets, "itemsize": told["size"]}
    return np.dtype(made)  # type: ignore[call-overload]


def pack(block: _block.Block, mark: str) -> tuple[str, bytes]:
    """(head, body) of a block whose structs have the layout with this hash."""
    plain = _block.to_plain(block)
    arrays = [(name, plain[name]) for name in ("metrics", "fingerprints", "buckets")]
    arrays += [(name, plain[name][1]) for name in ("account", "trends")]
    for name, (rows, offsets) in plain["outputs"].items():
        arrays += [(f"rows/{name}", rows), (f"offsets/{name}", offsets)]
    for name, columns in plain["series"].items():
        arrays += [(f"series/{name}/{column}", values) for column, values in columns.items()]
    arrays += [(f"counts/{name}", values) for name, values in plain["counts"].items()]
    head = {"arrays": [[name, list(a.shape)] for name, a in arrays], "failures": plain["failures"]}
    head |= {"row_accounts": plain["account"][0], "row_trends": plain["trends"][0]}
    body = b"".join(a.tobytes() for _, a in arrays)
    if len(body) > COMPRESSED_BYTES_MAX:
        return json.dumps(head | {"layout": mark, "plain": True}), body
    return json.dumps(head | {"layout": mark}), zlib.compress(body, LEVEL)


class Reader:
    """Reads tasks of any layout; missing fields are noted in the Origin.

    layouts: {hash: JSON}; first: the hash of the layout of tasks that name none, as in format 1.
    """

    def __init__(self, origin: Origin, layouts: dict[str, str], first: str | None) -> None:
        self.origin, self.first = origin, first
        self.layouts = {mark: json.loads(text) for mark, text in layouts.items() if _hash(text) == mark}
        self._dtypes: dict[tuple[str, str], np.dtype] = {}

    def read(self, where: tuple[int, int, int, int], head: str, body: bytes) -> _block.Block:
        """The block of a task, with its structs in the current layout."""
        told, at = json.loads(head), 0
        data = bytearray(body if told.get("plain") else zlib.decompress(body))
        mark = told.get("layout", self.first)
        self.origin.reads(self.layouts[mark]["names"])
        plain: dict[str, Any] = {"where": where, "outputs": {}, "series": {}, "counts": {}}
        for name, shape in told["arrays"]:
            kind, _, rest = name.partition("/")
            dtype = self._dtype(mark, kind, rest)
            count = int(np.prod(shape))
            array = np.frombuffer(data, dtype, count, at).reshape(shape)
            at += count * dtype.itemsize
            if kind == "rows":
                plain["outputs"].setdefault(rest, [None, None])[0] = self.origin.output(rest, array)
            elif kind == "offsets":
                plain["outputs"].setdefault(rest, [None, None])[1] = array
            elif kind == "counts":
                plain["counts"][rest] = array.copy()
            elif kind == "series":
                output, _, column = rest.partition("/")
                plain["series"].setdefault(output, {})[column] = array
            else:
                plain[kind] = self.origin.recorded(array) if kind == "metrics" else array
        plain["fingerprints"] = plain["fingerprints"].copy()  # or they would keep all of the data alive
        plain["outputs"] = {name: tuple(pair) for name, pair in plain["outputs"].items()}
        plain["series"] = {name: self.origin.series(name, part) for name, part in plain["series"].items()}
        plain["failures"] = [tuple(failure) for failure in told["failures"]]
        if "row_accounts" in told:
            plain["account"] = told["row_accounts"], plain["account"]
            plain["trends"] = told["row_trends"], plain["trends"]
        else:
            words = plain.get("trends", Trends().words)
            plain["account"] = Account.from_entries(told.get("account"), where).to_plain()
            plain["trends"] = Trends.from_block(words, told.get("trend_names", ()), where).to_plain()
        return _block.from_plain(plain)

    def _dtype(self, mark: str, kind: str, name: str) -> np.dtype:
        if kind not in ("metrics", "rows"):
            return np.dtype(np.float64 if kind in ("series", "counts") else np.uint64)
        if (mark, name) not in self._dtypes:
            about = self.layouts[mark]
            self._dtypes[mark, name] = _dtype(about["outputs"][name] if name else about["metrics"])
        return self._dtypes[mark, name]
