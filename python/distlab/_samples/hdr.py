"""HdrHistogram files: interval logs of every version, the percentile table (`.hgrm`), and reports with one.

A line of the log is `[Tag=name,]start,length,max,base64`. The payload is big-endian: a cookie, the length,
and zlib data. Inflated, versions 1 and 2 have a cookie, payload length, normalizing offset, significant
digits, lowest and highest value (64 bits each) and the ratio to doubles; version 0 has a cookie, digits,
lowest, highest and total count. Then come the counts. Versions 0 and 1 write each cell as a number of 2, 4 or
8 bytes, told by the cookie. Version 2 writes ZigZag LEB128 of at most nine bytes (the ninth holds eight
bits), where a negative number is that many empty cells. A histogram of doubles is one of integers behind a
cookie, digits and range. Cells are written in the order of their values, so the normalizing offset, which
says where the writer kept them in memory, does not matter.

Cell i belongs to the values that share its leading digits: with s sub-buckets a doubling, cells 0 .. 2 s - 1
are linear, each later s cells are twice as wide as those before. Source: HdrHistogram's published format
(Tene; public domain); the reader was written here.
"""

from __future__ import annotations

import base64
import binascii
import math
import os
import re
import struct
import zlib
from typing import Any

import numpy as np

from distlab._base.aliases import IntArray
from distlab._base.checks import short
from distlab._base.files import COLOURS, LEGACY, open_text
from distlab._readers.header import EmptyError
from distlab._samples import percentiles
from distlab._samples.measured import Bins, unit_of

COMPRESSED = {0x1C849304: 2, 0x1C849302: 1, 0x1C849309: 0}  # cookie without its word size -> version
PLAIN = {0x1C849303: 2, 0x1C849301: 1, 0x1C849308: 0}
WORD = 0xF0  # bits of a cookie that say how many bytes a count has
DOUBLES = (0x0C72124E, 0x0C72124F)
HEADER, HEADER_0 = struct.Struct(">iiiiqqd"), struct.Struct(">iiqqq")
INFLATED_MAX = 64 * 2**20
LINES_MAX = 1_000_000
CELLS_MAX = 8_000_000
PERCENTILE_HEAD = re.compile(r'"?\s*Value(?:\((\w+)\))?"?[\s,]+"?Percentile"?[\s,]+"?TotalCount"?')


def bins(source: object, unit: str | None, tag: str | None) -> tuple[Bins, dict[str, Any]]:
    """(Bins, about) of a log, a percentile table or a report; the format is recognised from the lines."""
    name, lines = _lines(source)
    head = next((found for _, line in lines if (found := PERCENTILE_HEAD.match(line))), None)
    if head:
        if head[1] and unit not in (None, head[1]):
            raise ValueError(f"{name}: the table is in {head[1]}, but unit is {short(unit)}")
        return _percentiles(name, lines, head[1] or unit or "ms")
    return percentiles.report(name, lines) or _log(name, lines, unit, tag)


def _lines(source: object) -> tuple[str, list[tuple[int, str]]]:
    out = []
    with open_text(source, LEGACY) as (stream, path):
        name = os.path.basename(path) or "text"
        for number, line in enumerate(stream, 1):
            if number > LINES_MAX:
                raise ValueError(f"from_hdr: {name} has more than {LINES_MAX} lines")
            line = COLOURS.sub("", line).strip()
            if line:
                out.append((number, line))
    if not out:
        raise EmptyError(f"{name}: the file is empty, so it has no histogram")
    return name, out


# The interval log


def _log(
    name: str, lines: list[tuple[int, str]], unit: str | None, tag: str | None
) -> tuple[Bins, dict[str, Any]]:
    chosen = []
    tags: dict[str | None, int] = {}
    for number, line in lines:
        if line.startswith(("#", '"')):
            continue
        where, words = f"{name}: line {number}", line.split(",")
        label = words.pop(0)[4:] if words[0].startswith("Tag=") else None
        if len(words) != 4:
            raise ValueError(f"{where}: expected [Tag=name,]start,length,max,histogram, got {short(line)}")
        tags[label] = tags.get(label, 0) + 1
        chosen.append((where, label, words[3]))
    if not chosen:
        raise ValueError(f"{name}: expected an interval log or a percentile table, found no histogram")
    if tag is None and None in tags and len(tags) > 1:
        first = next(where for where, label, _ in chosen if label is not None)
        have = ", ".join(sorted(t for t in tags if t))
        raise ValueError(f'{first}: some intervals have a tag ({have}); pass a tag, or tag="" for none')
    tag = None if tag == "" and None in tags else _tag(name, tags, tag)
    cells: dict[tuple[int, int, float], dict[int, int]] = {}  # the shape of a histogram -> its cells
    used = 0
    for where, label, payload in chosen:
        if label != tag:
            continue
        shape, counts = decode(payload, where)
        own, used = cells.setdefault(shape, {}), used + 1
        for index, count in counts:
            own[index] = own.get(index, 0) + count
    sides = [edges(np.array(list(own), np.int64), shape) for shape, own in cells.items()]
    low, high = (np.concatenate(side) for side in zip(*sides, strict=True))
    many = np.concatenate([np.array(list(own.values()), np.float64) for own in cells.values()])
    order = np.argsort(high, kind="stable")
    if unit is None and any(ratio != 1 for _, _, ratio in cells):
        raise ValueError(
            f'{name}: nothing tells the unit of this histogram of doubles; pass unit="ms" or another unit'
        )
    unit = unit or "ns"
    si, factor = unit_of(unit)
    made = Bins(low[order] * factor, high[order] * factor, many[order])
    notes: tuple[str, ...] = (f"{used} interval{'s' if used != 1 else ''} merged", f"numbers read as {unit}")
    notes += (f"{min(digits for digits, _, _ in cells)} significant digits",)
    origin = name if tag is None else f"{name}, tag {tag}"
    return made, {"reader": "from_hdr", "origin": origin, "unit": si, "notes": notes}


def _tag(name: str, tags: dict[str | None, int], tag: str | None) -> str | None:
    """The tag to read: the given one, by default none, or the only tag of the log."""
    if tag is None and (None in tags or len(tags) == 1):
        return None if None in tags else next(iter(tags))
    if tag not in tags:
        have = ", ".join(sorted(t for t in tags if t)) or "none"
        raise ValueError(f"{name}: tag must be one of the tags of this log ({have}), not {short(tag)}")
    return tag


def decode(payload: str, where: str) -> tuple[tuple[int, int, float], list[tuple[int, int]]]:
    """((digits, lowest, ratio), [(cell, count)]) of one base64 word."""
    try:
        raw = base64.b64decode(payload.strip(), validate=True)
    except (binascii.Error, ValueError):
        raise ValueError(f"{where}: the histogram is not base64") from None
    if len(raw) < 8:
        raise ValueError(f"{where}: the histogram ends after {len(raw)} bytes")
    if struct.unpack(">i", raw[:4])[0] in DOUBLES:
        raw = raw[16:]
        if len(raw) < 8:
            raise ValueError(f"{where}: the histogram ends after {len(raw) + 16} bytes")
    cookie, length = struct.unpack(">ii", raw[:8])
    if cookie & ~WORD in PLAIN:
        return _header(raw, where)
    if cookie & ~WORD not in COMPRESSED:
        raise ValueError(
            f"{where}: expected a histogram (cookie 0x1c849314, or 0x1c8493.. of older versions), "
            f"got {cookie & 0xFFFFFFFF:#x}"
        )
    if length != len(raw) - 8:
        raise ValueError(
            f"{where}: the histogram has {len(raw) - 8} compressed bytes, but its header says {length}"
        )
    inflater = zlib.decompressobj()
    try:
        data = inflater.decompress(raw[8:], INFLATED_MAX)
    except zlib.error as error:
        raise ValueError(f"{where}: the histogram cannot be decompressed ({error})") from None
    if inflater.unconsumed_tail:
        raise ValueError(f"{where}: the histogram is larger than {INFLATED_MAX} bytes")
    return _header(data, where)


def _header(data: bytes, where: str) -> tuple[tuple[int, int, float], list[tuple[int, int]]]:
    cookie = struct.unpack(">i", data[:4])[0] if len(data) >= 4 else 0
    version = PLAIN.get(cookie & ~WORD)
    head = HEADER_0 if version == 0 else HEADER
    if len(data) < head.size:
        raise ValueError(f"{where}: the decompressed histogram ends after {len(data)} bytes")
    if version is None:
        raise ValueError(f"{where}: expected a histogram (cookie 0x1c8493..), got {cookie & 0xFFFFFFFF:#x}")
    payload, ratio = data[head.size :], 1.0
    if version == 0:
        _, digits, lowest, _, _ = HEADER_0.unpack_from(data)
    else:
        _, length, _, digits, lowest, _, ratio = HEADER.unpack_from(data)
        if length != len(payload):
            raise ValueError(f"{where}: the counts have {len(payload)} bytes, but the header says {length}")
    if not 0 <= digits <= 5 or lowest < 1 or not 0 < ratio < math.inf:
        raise ValueError(f"{where}: out of range: {digits} digits, lowest value {lowest}, ratio {ratio:g}")
    counts = _counts(payload, where) if version == 2 else _words(payload, (cookie & WORD) >> 4, where)
    return (digits, lowest.bit_length() - 1, ratio), counts


def _words(data: bytes, size: int, where: str) -> list[tuple[int, int]]:
    """The cells that are not empty, of versions 0 and 1."""
    if size not in (2, 4, 8) or len(data) % size:
        raise ValueError(f"{where}: {len(data)} bytes cannot hold counts of {size} bytes each")
    counts = np.frombuffer(data, f">i{size}")
    if (counts < 0).any():
        raise ValueError(f"{where}: the histogram has a negative count")
    return [(int(cell), int(counts[cell])) for cell in np.flatnonzero(counts)]


def _counts(data: bytes, where: str) -> list[tuple[int, int]]:
    """The cells that are not empty, in order."""
    out, cell, at = [], 0, 0
    while at < len(data):
        word, shift = 0, 0
        while True:
            if at >= len(data):
                raise ValueError(f"{where}: the last count is incomplete")
            byte = data[at]
            at += 1
            if shift == 56:
                word |= byte << 56
                break
            word |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                break
        value = (word >> 1) ^ -(word & 1)
        if value < 0:
            cell -= value
        else:
            if value:
                out.append((cell, value))
            cell += 1
        if cell > CELLS_MAX:
            raise ValueError(f"{where}: the histogram has more than {CELLS_MAX} cells")
    return out


def edges(cells: IntArray, shape: tuple[int, int, float]) -> tuple[np.ndarray, np.ndarray]:
    """Lower and upper edges of cells, in the recorded unit."""
    digits, unit_bits, ratio = shape
    half_bits = max(math.ceil(math.log2(2 * 10**digits)), 1) - 1
    half = 1 << half_bits
    bucket = (cells >> half_bits) - 1
    sub = np.where(bucket < 0, cells, (cells & (half - 1)) + half)
    width = np.exp2(np.maximum(bucket, 0) + unit_bits)
    low = sub * width
    return low * ratio, (low + width) * ratio


# The percentile table


def _percentiles(name: str, lines: list[tuple[int, str]], unit: str | None) -> tuple[Bins, dict[str, Any]]:
    """Read rows of value, percentile and cumulative count; the distribution is linear between them."""
    at: list[float] = []
    count: list[float] = []
    started, told = False, math.nan
    for number, line in lines:
        if PERCENTILE_HEAD.match(line):
            started = True
            continue
        if not started:
            continue
        if line.startswith("#"):
            found = re.search(r"Mean\s*=\s*([0-9.eE+-]+)", line)
            told = float(found[1]) if found else told
            continue
        words = line.replace(",", " ").split()
        try:
            value, _, total = (float(w) for w in words[:3])
        except ValueError:
            if at and not line[0].isdigit():
                more = next((k for k, text in lines if k > number and PERCENTILE_HEAD.match(text)), None)
                if more is not None:
                    message = f"{name}: line {more}: this is a second percentile table; keep only one"
                    raise ValueError(message) from None
                break  # text that a load generator prints after the table
            raise ValueError(
                f"{name}: line {number}: expected value, percentile and count, got {short(line)}"
            ) from None
        if at and (value < at[-1] or total < count[-1]):
            raise ValueError(f"{name}: line {number}: values and counts must not decrease: {short(line)}")
        at.append(value)
        count.append(total)
    if not at:
        raise ValueError(f"{name}: the percentile table has no rows")
    si, factor = unit_of(unit)
    high = np.array(at) * factor
    made = Bins(np.concatenate([high[:1], high[:-1]]), high, np.diff(count, prepend=0.0))
    notes = (f"numbers read as {unit}", "a percentile table is less precise than its histogram")
    return made, {"reader": "from_hdr", "origin": name, "unit": si, "notes": notes, "told": told * factor}
