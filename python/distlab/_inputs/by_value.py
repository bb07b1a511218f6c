"""Digests of parameters by value: the encoding behind the module `identity`.

A table is hashed as its number of rows, the names of its columns in alphabetical order, and its cells as
64-bit words. A column that has its default in every row is left out. A number is its bits, a choice is its
name, and a cell that refers to the pool is the digest of what it refers to. A point is a table of one row.

Checkpoints store these digests, so a change to the encoding needs a new format of checkpoints.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base import policy_text
from distlab._base.aliases import Array
from distlab._base.descriptors import OWN, Field
from distlab._inputs import params, setup
from distlab._inputs.model import Model
from distlab._inputs.setup_text import parameters_in

WORD = np.dtype("<u8")
DIGEST = np.dtype("V16")
TABLES_AT_ONCE = 1024  # limits the memory for copies of their rows

_EMPIRICAL = _core.DISTRIBUTION_NAMES.index("empirical")
_MIXTURE = _core.DISTRIBUTION_NAMES.index("mixture")
_POLICY_HEAD = re.compile(rf"\b(\w+)@({policy_text.DIGEST}(?:[0-9a-f]{{4}})?)d?(?=\()")
_DOTTED_WORD = re.compile(r"\b[A-Za-z_][\w.]*")

Pool = Sequence[Array]
Reference = Sequence[int]  # a table of the pool, the first row, and the number of rows


class Cells(NamedTuple):
    """Encoded values.

    `words` has one row of 64-bit words per value. `code` has one text per value, which lists the models and
    policies that the value runs as "model NAME;" and "policy NAME@DIGEST;". `code` is None if no value runs a
    model or policy.
    """

    words: Array
    code: Array | None = None

    def take(self, positions: Array) -> Cells:
        """Return the values at these positions."""
        return Cells(self.words[positions], None if self.code is None else self.code[positions])


class Column(NamedTuple):
    """The cells of a column, and for each whether it differs from the default."""

    cells: Cells
    is_set: Array


def hash_each(contents: Iterable[bytes]) -> Array:
    """Return the digests of byte strings, as rows of two words."""
    digests = b"".join([hashlib.blake2b(content, digest_size=16).digest() for content in contents])
    return np.frombuffer(digests, WORD).reshape(-1, 2)


def encode_texts(texts: Iterable[str], code: Sequence[str] = ()) -> Cells:
    """Encode values that are given as canonical texts, each with the code that it runs."""
    words = hash_each(text.encode(errors="surrogatepass") for text in texts)
    return Cells(words, np.array(code, object) if any(code) else None)


def find_distinct_references(references: Array) -> tuple[list[Reference], Array]:
    """Return the distinct references of a column, and the position of each cell among them."""
    numbers = np.stack([references[name] for name in ("table", "first", "count")], axis=1)
    numbers[references["count"] == 0] = 0
    order = np.lexsort(numbers.T[::-1])
    numbers = numbers[order]
    is_new = np.ones(len(numbers), bool)
    is_new[1:] = (numbers[1:] != numbers[:-1]).any(axis=1)
    positions = np.empty(len(numbers), np.intp)
    positions[order] = np.cumsum(is_new) - 1
    return numbers[is_new].tolist(), positions


def read_bytes(reference: Reference, pool: Pool) -> bytes:
    """Return the bytes of the pool rows to which a reference points."""
    table, first, count = reference
    return pool[table][first : first + count].tobytes() if count else b""


# Points and tables


def encode_points(
    model: Model, rows: Array, pool: Pool, encoded: Mapping[str, Column] | None = None
) -> Cells:
    """Return the digest and the code of each point.

    `encoded` has columns that the caller has already encoded.
    """
    columns = dict(encoded or {})
    default_pool = params.Pool()
    default = params.base_row(model, default_pool)
    fields = [field for field in model.fields if field.name not in columns]
    columns |= _encode_columns(fields, rows, pool, default, default_pool.arrays)
    return _hash_tables(columns, np.ones(len(rows), np.intp))


def _encode_columns(
    fields: Iterable[Field], rows: Array, pool: Pool, default: Array, default_pool: Pool
) -> dict[str, Column]:
    """Encode the columns of some rows. Skip a column if its raw bytes equal the default in every row."""
    default = default.reshape(1)
    raw = np.ascontiguousarray(rows).view(np.uint8).reshape(len(rows), -1)
    varies = np.bitwise_or.reduce(raw) != np.bitwise_and.reduce(raw)
    varying_bytes = varies.tobytes()
    first_row = raw[0].tobytes()
    default_row = default.tobytes()
    columns = {}
    for field in fields:
        span = _find_span(rows, field.name)
        is_constant = not any(varying_bytes[span])
        # Two kinds of field must be encoded even if their bytes equal the default's. A distribution can refer
        # to a pool, and the default has a different pool. A model contributes to the code identity even if it
        # is the default.
        needs_reading = field.type == "model" or (field.type == "distribution" and bool(default_pool))
        starts_with_default = first_row[span] == default_row[_find_span(default, field.name)]
        if is_constant and starts_with_default and not needs_reading:
            continue
        if is_constant:
            cells = encode_cells(field, rows[field.name][:1], pool).take(np.zeros(len(rows), np.intp))
        else:
            cells = encode_cells(field, rows[field.name], pool)
        default_words = encode_cells(field, default[field.name], default_pool).words
        columns[field.name] = Column(cells, (cells.words != default_words).any(axis=1))
    return columns


def _find_span(rows: Array, name: str) -> slice:
    """Return the bytes of a row that hold this field."""
    assert rows.dtype.fields is not None
    dtype, offset = rows.dtype.fields[name][:2]
    return slice(offset, offset + dtype.itemsize)


def _hash_tables(columns: Mapping[str, Column], lengths: Array) -> Cells:
    """Return the digest and code of each table.

    Table i consists of the next `lengths[i]` > 0 rows of `columns`.
    """
    names = sorted(columns)
    starts = np.cumsum(lengths) - lengths
    is_used = np.zeros((len(lengths), len(names)), bool)
    code = None
    for position, name in enumerate(names):
        cells, is_set = columns[name]
        is_used[:, position] = np.logical_or.reduceat(is_set, starts)
        if cells.code is not None:
            column_code = np.add.reduceat(cells.code, starts)
            code = column_code if code is None else code + column_code

    sizes = np.stack([lengths, is_used.sum(axis=1)], axis=1).astype(WORD)
    headings = np.hstack([sizes, np.broadcast_to(encode_texts(names).words[:, 0], is_used.shape)])
    is_in_heading = np.hstack([np.ones(sizes.shape, bool), is_used])
    heads = _split_words(headings[is_in_heading], is_in_heading.sum(axis=1))
    if not names:
        return Cells(hash_each(heads))

    words = [columns[name].cells.words for name in names]
    is_word_used = np.repeat(is_used, [column.shape[1] for column in words], axis=1)
    used_words = np.hstack(words)[np.repeat(is_word_used, lengths, axis=0)]
    bodies = _split_words(used_words, is_word_used.sum(axis=1) * lengths)
    return Cells(hash_each(map(bytes.__add__, heads, bodies)), code)


def _split_words(words: Array, lengths: Array) -> list[bytes]:
    """Cut words into consecutive byte strings with these numbers of words."""
    content = words.tobytes()
    ends = (np.cumsum(lengths) * WORD.itemsize).tolist()
    return [content[start:end] for start, end in zip([0, *ends], ends, strict=False)]


def _encode_tables(field: Field, references: Sequence[Reference], pool: Pool) -> Cells:
    """Return the digest and code of each referenced table. An empty reference has the digest zero."""
    schema = field.table
    words = np.zeros((len(references), 2), WORD)
    code = np.full(len(references), "", object)
    lengths = np.array([count for _, _, count in references], np.intp)
    filled = np.flatnonzero(lengths)
    for start in range(0, len(filled), TABLES_AT_ONCE):
        batch = filled[start : start + TABLES_AT_ONCE]
        content = b"".join([read_bytes(references[position], pool) for position in batch.tolist()])
        rows = np.frombuffer(content, schema.dtype)
        tables = _hash_tables(_encode_columns(schema.columns, rows, pool, schema.empty, ()), lengths[batch])
        words[batch] = tables.words
        if tables.code is not None:
            code[batch] = tables.code
    return Cells(words, code if any(code) else None)


# Cells


def encode_cells(field: Field, values: Array, pool: Pool) -> Cells:
    """Encode the stored values of a parameter, or of a column of a table."""
    if field.type == "double":
        return Cells(_encode_doubles(values))
    if field.type in ("int", "bool"):
        return Cells(values.astype("<i8").view(WORD).reshape(-1, 1))
    if field.type == "distribution":
        return Cells(_encode_distributions(values, pool))
    if field.type == "name":
        return Cells(_hash_repeated(values.tolist()))
    if field.type in ("choice", "flags"):
        numbers, positions = np.unique(values, return_inverse=True)
        described = [_describe_choice(field, number, pool) for number in numbers.tolist()]
        texts, code = zip(*described, strict=True)
        return encode_texts(texts, code).take(positions)
    references, positions = find_distinct_references(values)
    return _encode_referenced(field, references, pool).take(positions)


def _encode_referenced(field: Field, references: Sequence[Reference], pool: Pool) -> Cells:
    """Encode tables, lists of names, setups or other texts of the pool."""
    if field.type == "table":
        return _encode_tables(field, references, pool)
    if field.type == "list":
        lists = [
            b"\0".join(pool[table][first : first + count].tolist()) if count else b""
            for table, first, count in references
        ]
        return Cells(_hash_repeated(lists))
    texts = [read_bytes(reference, pool)[:-1].decode() or field.default or "" for reference in references]
    distinct: dict[str, int] = {}
    positions = np.array([distinct.setdefault(text, len(distinct)) for text in texts])
    encode = (
        _encode_setups
        if field.type == "model" or field.holds_model or field.holds_design
        else _encode_phrases
    )
    cells = encode(list(distinct))
    return (_append_set_names(cells, list(distinct)) if field.holds_design else cells).take(positions)


def _append_set_names(designs: Cells, texts: Sequence[str]) -> Cells:
    """Append a digest of the names that each design sets.

    A test bed treats a parameter that is set to its default differently from one that is not set.
    """
    set_names = encode_texts(" ".join(sorted(set(parameters_in(text)))) for text in texts)
    return Cells(np.hstack([designs.words, set_names.words]), designs.code)


def _hash_repeated(contents: Iterable[bytes]) -> Array:
    """Return the digests of byte strings of which many are equal."""
    distinct: dict[bytes, int] = {}
    positions = [distinct.setdefault(content, len(distinct)) for content in contents]
    return hash_each(distinct)[positions]


def _encode_doubles(values: Array) -> Array:
    """Return the bits of numbers. All NaNs are one value, because their bits differ between processors."""
    words: Array = values.astype("<f8").view(WORD)
    words[np.isnan(values)] = 0x7FF8 << 48
    return words.reshape(len(values), -1)


def _describe_choice(field: Field, number: int, pool: Pool) -> tuple[str, str]:
    """Return the canonical text of a stored choice or set of flags, and its text for `Cells.code`.

    The second text is empty unless the choice is a user's policy.
    """
    if field.type == "flags" and number != params.BLANKS["flags"]:
        return "|".join(sorted(params.flag_names(field, number))), ""
    if field.decision and number >= OWN:
        name, digest, arguments, _ = policy_text.parse(params.choice_text(field, number, pool))
        return policy_text.format(name, "", dict(sorted(arguments.items())), {}), f"policy {name}@{digest};"
    if 0 <= number < len(field.choices):
        return field.choices[number], ""
    return f"#{number}", ""  # blank, or off


def _encode_distributions(records: Array, pool: Pool) -> Array:
    """The kind, the parameters and the shift of each distribution, and a digest of its samples or parts."""
    kinds = records["kind"]
    names = [*_core.DISTRIBUTION_NAMES, "blank", "off"]  # the last two are stored as -2 and -1
    contents = np.zeros((len(records), 2), WORD)
    for kind in (_EMPIRICAL, _MIXTURE):
        is_of_kind = kinds == kind
        if is_of_kind.any():
            references, positions = find_distinct_references(records[is_of_kind])
            if kind == _MIXTURE:
                digests = _hash_mixtures(references, pool)
            else:
                digests = hash_each(read_bytes(reference, pool) for reference in references)
            contents[is_of_kind] = digests[positions]
    numbers = np.hstack([_encode_doubles(records["p"]), _encode_doubles(records["shift"])])
    numbers[kinds < 0] = 0
    return np.hstack([encode_texts(names).words[kinds, :1], numbers, contents])


def _hash_mixtures(references: Sequence[Reference], pool: Pool) -> Array:
    """Return the digest of the weights and distributions of each mixture."""
    parts = np.frombuffer(b"".join(read_bytes(reference, pool) for reference in references), _core.PART_DTYPE)
    words = np.hstack([_encode_doubles(parts["weight"]), _encode_distributions(parts["distribution"], pool)])
    lengths = np.array([count for _, _, count in references])
    return hash_each(_split_words(words, lengths * words.shape[1]))


def _encode_phrases(texts: Sequence[str]) -> Cells:
    """Encode texts as written. The policies and models that a text names are recorded as its code."""
    models = set(_core.models())
    code = []
    for text in texts:
        code_names = [f"policy {name}@{digest};" for name, digest in _POLICY_HEAD.findall(text)]
        code_names += [f"model {word};" for word in _DOTTED_WORD.findall(text) if word in models]
        code.append("".join(code_names))
    return encode_texts((_POLICY_HEAD.sub(r"\1", text) for text in texts), code)


def _name_kept_defaults(model: Model, text: str, row: Array, pool: Pool) -> bytes:
    """Return the names that a setup sets to their defaults, where that can change its runs."""
    names = setup.list_kept_defaults(model, text, ())
    changed = params.changed(model, row, pool, set(model.fields.names) - set(names)) if names else ()
    return " ".join(sorted(name for name in names if name not in changed)).encode()


def _encode_setups(texts: Sequence[str]) -> Cells:
    """Encode setups (a model with its parameters) by value, ignoring the order and spelling in the text."""
    words = np.zeros((len(texts), 2), WORD)
    code = np.full(len(texts), "", object)
    # Setups with the same model and the same tables are encoded together.
    groups: dict[tuple[object, ...], dict[int, bytes]] = {}
    for position, text in enumerate(texts):
        if not text:
            continue
        try:
            name, row, tables = _core.setup(text)
        # Hash an invalid setup as plain text: with errors="mask", a sweep can contain such a point.
        except (ValueError, TypeError, KeyError):
            refused = _encode_phrases([text])
            words[position] = refused.words[0]
            code[position] = "" if refused.code is None else refused.code[0]
        else:
            groups.setdefault((name, *tables), {})[position] = row.tobytes()
    for group in groups.values():
        positions = list(group)
        model, _, pool = setup.read(texts[positions[0]])
        rows = np.frombuffer(b"".join(group.values()), model.params_dtype)
        points = encode_points(model, rows, pool)
        words[positions] = hash_each(
            model.name.encode() + digest.tobytes() + _name_kept_defaults(model, texts[position], row, pool)
            for position, row, digest in zip(positions, rows, points.words, strict=True)
        )
        code[positions] = f"model {model.name};"
        if points.code is not None:
            code[positions] += points.code
    return Cells(words, code if any(code) else None)
