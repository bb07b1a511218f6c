"""<distlab/models/FAMILY.h>: the parameter and metric structs of the models as a C program sees them."""

from __future__ import annotations

import math
import re
from typing import Any

import numpy as np

from distlab._base.descriptors import Field, ModelDescriptor

HEAD = """\
/* The models of this build as C structs. Generated from the descriptors by tools/generate: do not edit.
 *
 * Every struct has the memory layout of the model's own: fill one with dlab_params_default, change what you
 * like and give it to a dlab_sweep. Units are SI; "off" is the number that switches a parameter off. */
#ifndef DISTLAB_MODELS_H
#define DISTLAB_MODELS_H
"""
FAMILY = """\
/* The models of the family "{family}" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_{guard}_H
#define DISTLAB_MODELS_{guard}_H
#include <distlab/sweep.h>

/* clang-format off */
"""
# descriptor type -> (C type, alignment); sizes are those of the dtype
MEMBERS = {
    "double": ("double", 8),
    "int": ("int64_t", 8),
    "bool": ("bool", 1),
    "choice": ("int32_t", 4),
    "flags": ("uint32_t", 4),
    "distribution": ("dlab_distribution", 8),
    "table": ("dlab_ref", 4),
    "ratio": ("dlab_ratio", 8),
    "estimate": ("dlab_estimate", 8),
    "histogram": ("dlab_histogram", 8),
    "name": ("dlab_name", 1),
    "list": ("dlab_list", 4),
    "phrase": ("dlab_phrase", 4),
    "model": ("dlab_model_ref", 4),
    "text": ("dlab_string", 1),
}
LINE = 110


def index(families: list[str]) -> str:
    """Return the text of <distlab/models.h>, which includes the headers of all families."""
    return HEAD + "".join(f"#include <distlab/models/{family}.h>\n" for family in families) + "\n#endif\n"


def text(family: str, models: list[ModelDescriptor]) -> str:
    """The header of one family."""
    head = FAMILY.format(family=family, guard=family.upper())
    return head + "".join(_model(m) for m in models) + "\n#endif\n"


def symbol(name: str) -> str:
    """queueing.station -> dlab_queueing_station."""
    return "dlab_" + name.replace(".", "_")


def _model(model: ModelDescriptor) -> str:
    name = symbol(model.name)
    parts = [f"\n/* {model.name}: {_comment(model.title)} */\n"]
    parts += [_enum(name, f) for f in model.params if f.type in ("choice", "flags")]
    parts.append(_struct(f"{name}_params", model.params, model.params_dtype))
    parts.append(_struct(f"{name}_metrics", model.metrics, model.metrics_dtype))
    for output in model.outputs or ():
        parts.append(_struct(f"{name}_{output.name}_row", output.columns, output.dtype))
    for field in model.params:
        if field.type == "table":
            table = field.table
            parts.append(_struct(f"{name}_{field.name}_cell", table.columns, table.dtype))
    parts.append(f"extern const dlab_model {name};\n")
    return "".join(parts)


def _comment(words: Any) -> str:
    return str(words).replace("*/", "* /")


def _enum(name: str, field: Field) -> str:
    """Return a C enum for a field: consecutive constants for choices, or bits for flags."""
    bits = field.type == "flags"
    lines, line = [], "   "
    for i, choice in enumerate(field.choices):
        word = "".join(c if c.isalnum() else "_" for c in f"{name}_{field.name}_{choice}").upper()
        item = f" {word} = {f'1 << {i}' if bits else i},"
        if len(line) + len(item) > LINE:
            lines.append(line)
            line = "   "
        line += item
    return "enum {\n" + "\n".join([*lines, line]) + "\n};\n"


def _number(value: float) -> str:
    return f"{value:g}"


def _note(field: Field) -> str:
    """Unit, range and meaning of a member, as a comment."""
    facts = [field.unit] if field.unit else []
    low = 1 if field.is_queue else field.min  # in the C struct, a queue length of 0 means "off"
    high = field.max
    ranged = field.type not in ("bool", "choice", "flags", "table")
    if ranged and low is not None and high is not None and not math.isnan(low + high) and low < high:
        facts.append(f"{_number(low)} .. {_number(high)}")
    if field.optional and field.off is not None and field.type in ("double", "int"):
        facts.append(f"{_number(field.off)}: off")
    if field.is_queue:
        facts.append("DLAB_NO_QUEUE: no waiting room")
    about = f"[{', '.join(facts)}] " if facts else ""
    doc = field.doc or ""
    if field.is_queue:  # text and Python write 0 for what the struct holds as DLAB_NO_QUEUE
        doc = re.sub(r" 0: [^.]*\.", "", doc)
    return _comment(about + doc)


def _wrapped(note: str) -> str:
    import textwrap

    lines = textwrap.wrap(note, LINE - 10) or [""]
    return "    /* " + "\n     * ".join(lines) + " */\n"


def _struct(name: str, fields: list[Field], dtype: np.dtype[Any]) -> str:
    """One struct with its members in the order of memory, and an assertion of its size.

    tests/package/test_generated.py checks the offsets of the members.
    """
    fields_by_name = {f.name: f for f in fields}
    assert dtype.names is not None and dtype.fields is not None
    offsets_and_names = sorted((dtype.fields[n][1], n) for n in dtype.names)
    lines, end, padding_count = [f"typedef struct {name} {{\n"], 0, 0
    max_align = 1
    for offset, member in offsets_and_names:
        kind, align = MEMBERS[fields_by_name[member].type]
        if dtype[member] == np.int8:
            kind = "int8_t"  # a bool that may be blank (-1)
        max_align = max(max_align, align)
        aligned_offset = -(-end // align) * align
        if aligned_offset > offset:
            raise ValueError(
                f"{name}.{member} lies at {offset}, before {aligned_offset}: overlapping members"
            )
        if aligned_offset < offset:
            lines.append(f"    unsigned char padding_{padding_count}[{offset - end}];\n")
            padding_count += 1
        lines += [_wrapped(_note(fields_by_name[member])), f"    {kind} {member};\n"]
        end = offset + dtype.fields[member][0].itemsize
    if -(-end // max_align) * max_align < dtype.itemsize:
        lines.append(f"    unsigned char padding_{padding_count}[{dtype.itemsize - end}];\n")
    lines.append(f"}} {name};\n")
    lines.append(f'_Static_assert(sizeof({name}) == {dtype.itemsize}, "{name}");\n')
    return "".join(lines)
