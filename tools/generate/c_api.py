"""The reference of the C library, from the comments of its headers.

docs/reference/c_api.md prints the headers that most programs need. It and c_model_api.md list the others.

A header is parsed into its top-level items: comments, preprocessor lines and declarations. A comment
describes the declarations that follow it, up to the next blank line or comment. A trailing comment on the
line of a declaration describes only that declaration.
"""

from __future__ import annotations

import re
import textwrap
from dataclasses import dataclass, field
from pathlib import Path

NOTICE = "<!-- Generated from the headers by tools/generate: do not edit. -->"
FOR_USERS = """\
# C functions

These are the functions and types with which a program runs models, tests its own code, checks histories and
computes closed forms. [Plain C](../plain_c.md) is the introduction.
[The headers for writing a model](c_model_api.md) have a page of their own.

`#include <distlab/distlab.h>` includes all headers but `<distlab/test.h>`. Among them is
`<distlab/models.h>`, which declares the [models](models.md) and their structs."""
FOR_AUTHORS = """\
# C headers for writing a model

This page says which header declares what; the headers explain each declaration. Begin with
[Add a model](../add_a_model.md) or [Write a protocol](../write_a_protocol.md).
A program that only runs models needs the [C functions](c_api.md)."""
PRINTED = "study test check history quorum closed_forms expect statistics warning error version"
FURTHER = "sweep row rare policy search history_text isolation session distribution histogram scalability"
LEFT_OUT = "distlab models"
PARTS_FOR_AUTHORS = {  # all other headers follow under REST
    "Models": "model field vocabulary shared_words guarantee random memory scheduler intervals faults "
    "workload keys setup levels component decision",
    "Protocols": "core trial clients client_watch world network disk clock costs trace checksum",
    "Searches through schedules": "explorer machine cluster enumerate chooser swarm model_swarm",
    "Mechanisms of services": "retry breaker bulkhead admission codel dimmer limiter balancer health scaler "
    "guard eviction queue_order",
}
REST = "Mathematics and other headers"
SOURCE = "../../csrc/include/distlab"  # the folder of the headers, seen from the pages
TYPE = re.compile(
    r"typedef .*?(?:\(\*(dlab_\w+)\)\(.*\)| (dlab_\w+)\(.*\));|struct (dlab_\w+) \{.*", re.DOTALL
)
LISTED = re.compile(r"#define X\(.*\) (?:(DLAB_\w+)##)?\w+,\n\s*(DLAB_\w+)\(X\)\n#undef X\n(?: {4}(?= {4}))?")
ITEM = re.compile(r"(?P<comment>/\*.*?\*/)|(?P<macro>#(?:\\\n|[^\n])*)|(?P<blank>\n[ \t]*\n)|\s+", re.DOTALL)
FUNCTION = re.compile(r"[^=]*?\b(dlab_\w+)\s*\(.*\)", re.DOTALL)
NO_FUNCTION = ("typedef", "enum", "struct", "extern", "_Static_assert", "__extension__ typedef", "union")


@dataclass
class Group:
    """Declarations that share a comment."""

    comment: str
    signatures: list[str] = field(default_factory=list)
    names: list[str] = field(default_factory=list)


def targets(include: Path) -> dict[str, str]:
    """Return {path in the repository: text} for both pages."""
    headers = {path.stem: read(path.read_text(encoding="utf-8")) for path in sorted(include.glob("*.h"))}
    printed = PRINTED.split()
    contents = [
        f"- [`distlab/{name}.h`](#distlab{name}h): {_first_sentence(headers[name][0])}" for name in printed
    ]
    contents.append("- [Further headers](#further-headers), for less common tasks.")
    for_users = [NOTICE, FOR_USERS, "\n".join(contents)]
    for_users += [format_header(name, *headers[name]) for name in printed]
    for_users += ["## Further headers", *(_summarise(name, *headers[name]) for name in FURTHER.split())]

    assigned = " ".join([PRINTED, FURTHER, LEFT_OUT, *PARTS_FOR_AUTHORS.values()]).split()
    parts = {title: names.split() for title, names in PARTS_FOR_AUTHORS.items()}
    parts[REST] = [name for name in headers if name not in assigned]
    for_authors = [NOTICE, FOR_AUTHORS]
    for title, names in parts.items():
        for_authors += [f"## {title}", *(_summarise(name, *headers[name]) for name in names)]
    return {
        "docs/reference/c_api.md": "\n\n".join(for_users) + "\n",
        "docs/reference/c_model_api.md": "\n\n".join(for_authors) + "\n",
    }


def read(source: str) -> tuple[str, list[Group]]:
    """Return a header's opening comment, and its groups of functions, types and macros."""
    source = re.sub(r"#ifdef __cplusplus\n.*?#endif\n", "", source, flags=re.DOTALL)
    introduction = ""
    groups: list[Group] = []
    current = Group("")
    position = 0
    last_end = -1  # where the last declaration ended
    while position < len(source):
        item = ITEM.match(source, position)
        if item is None:
            end = _statement_end(source, position)
            _add(current, source[position:end], groups, source)
            position = last_end = end
            continue
        if item["comment"] and last_end >= 0 and "\n" not in source[last_end : item.start()]:
            _add_note(current, _plain(item["comment"]))
        elif item["comment"] and item["comment"].startswith("/* ---"):
            current = Group("")  # a heading inside of the file
        elif item["comment"]:
            introduction = introduction or _plain(item["comment"])
            current = Group(_plain(item["comment"])) if item.start() > 0 else Group("")
        elif item["macro"]:
            _add_macro(current, item["macro"], groups)
        elif item["blank"]:
            current = Group("")
        position = item.end()
    return introduction, groups


def _statement_end(source: str, at: int) -> int:
    """Return the offset just past the statement's semicolon or function body."""
    depth, i = 0, at
    while i < len(source):
        if source.startswith("/*", i):
            i = source.index("*/", i) + 2
            continue
        c = source[i]
        depth += (c in "({[") - (c in ")}]")
        ends_function = c == "}" and source[at : source.index("{", at)].rstrip().endswith(")")
        if depth == 0 and (c == ";" or ends_function):
            return i + 1
        i += 1
    return i


def _add(group: Group, statement: str, groups: list[Group], source: str) -> None:
    if statement.startswith("enum {"):
        _add_constants(group, statement, groups, source)
        return
    named = re.fullmatch(r"typedef (?:struct|enum|union).*\} (dlab_\w+);", statement, re.DOTALL)
    if match := named or TYPE.fullmatch(statement):
        _put(group, _expanded(statement, source), next(filter(None, match.groups())), groups)
        return
    code = re.sub(r"/\*.*?\*/", "", statement, flags=re.DOTALL)
    code = " ".join(code.partition("{")[0].replace("static inline ", "").rstrip("; \n").split())
    code = re.sub(r"__attribute__\(\(.*?\)\)\)? ", "", code)
    if "__asm__" in code:  # such a declaration only sets the symbol name of the definition that follows
        return
    match = FUNCTION.fullmatch(code)
    if match is None or code.startswith(NO_FUNCTION):
        return
    _put(group, "\n".join(textwrap.wrap(code + ";", 100, subsequent_indent="    ")), match[1], groups)


def _add_constants(group: Group, statement: str, groups: list[Group], source: str) -> None:
    """Add an enum that has no name. It is listed under its first constant."""
    code = _expanded(statement, source)
    if first := re.search(r"\bDLAB_\w+", code):
        _put(group, code, first[0] + ("" if code.count("DLAB_") == 1 else ", ..."), groups)


def _expanded(statement: str, source: str) -> str:
    """Expand an enum that is built from an X-macro list of X(CODE, "name", ...) into its constants."""

    def constants(match: re.Match[str]) -> str:
        rows = re.search(rf"#define {match[2]}\(X\)((?:\\\n|[^\n])*)", source)
        assert rows is not None, match[2]
        prefix = match[1] or ""
        entries = re.findall(r'\bX\((\w+)(?:, *("[^"]*"))?', rows[1])
        return "".join(f"    {prefix}{code},{f' /* {name} */' if name else ''}\n" for code, name in entries)

    return LISTED.sub(constants, statement)


def _add_macro(group: Group, macro: str, groups: list[Group]) -> None:
    """Add a macro if it has a comment. X-macro lists are internal, and are left out."""
    constant = re.match(r"#define (DLAB_\w+) ", macro)
    if constant and (group.comment or "/*" in macro):
        _put(group, macro, constant[1], groups)
    function_macro = re.match(r"#define (DLAB_\w+)\(([^)]*)\)", macro)
    if function_macro and group.comment and function_macro[2] != "X":
        _put(group, function_macro[0].removeprefix("#define "), function_macro[1], groups)


def _put(group: Group, signature: str, name: str, groups: list[Group]) -> None:
    if not group.signatures:
        groups.append(group)
    group.signatures.append(signature)
    group.names.append(name)


def _add_note(group: Group, note: str) -> None:
    if group.signatures and note:
        group.signatures[-1] += f" /* {note} */"


def _plain(comment: str) -> str:
    """The text of a comment, without its stars."""
    lines = comment.removeprefix("/*").removesuffix("*/").split("\n")
    return "\n".join(
        [lines[0].strip(), *(re.sub(r"^\s*\* ?", "", line).rstrip() for line in lines[1:])]
    ).strip()


def _first_sentence(story: str) -> str:
    return _escape(re.split(r"(?<=[a-zC)][.?])\s", " ".join(story.split()) + " ")[0])


def _escape(prose: str) -> str:
    """Escape Markdown's special characters, and format dlab_ names as code."""
    prose = prose.replace("<", "&lt;").replace("*", "\\*")
    return re.sub(r"(?<![\w`])((?:dlab|DLAB)_\w+)", r"`\1`", prose)


def _prose(comment: str) -> str:
    """Convert a comment to Markdown paragraphs. Indented lines become code blocks."""
    blocks: list[str] = []
    for paragraph in re.split(r"\n\s*\n", comment):
        lines = paragraph.split("\n")
        is_code = [line.startswith("  ") for line in lines]
        start = 0
        for i in range(1, len(lines) + 1):
            if i < len(lines) and is_code[i] == is_code[start]:
                continue
            part = lines[start:i]
            blocks.append(_fence(part) if is_code[start] else _escape(" ".join(part)))
            start = i
    return "\n\n".join(part for part in blocks if part.strip())


def _fence(lines: list[str]) -> str:
    return "```text\n" + textwrap.dedent("\n".join(lines)) + "\n```"


def format_header(name: str, story: str, groups: list[Group]) -> str:
    """Return a section with all declarations of a header and their comments."""
    parts = [f"## distlab/{name}.h", _prose(story)]
    for group in groups:
        names = ", ".join(f"`{n}`" for n in group.names)
        code = "\n".join(group.signatures)
        parts += [f"### {names}", f"```c\n{code}\n```", _prose(group.comment)]
    return "\n\n".join(filter(None, parts))


def _summarise(name: str, story: str, groups: list[Group]) -> str:
    """Return a section with a header's subject, a link to it, and the names that it declares."""
    names = dict.fromkeys(declared.removesuffix(", ...") for group in groups for declared in group.names)
    listed = ", ".join(f"`{declared}`" for declared in names)
    link = f"[The header]({SOURCE}/{name}.h)"
    return f"### distlab/{name}.h\n\n{_first_sentence(story)}\n\n{link} declares {listed}."
