"""Avro schemas from users' files: checked, with full names, and with the named types of other files."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable, Mapping
from itertools import pairwise
from pathlib import Path
from types import ModuleType
from typing import IO, Any, TypeGuard

from distlab._base.aliases import FilePath, JsonObject
from distlab._base.checks import need, short, warn
from distlab._base.files import LEGACY, is_text, text_of

PRIMITIVES = ("null", "boolean", "int", "long", "float", "double", "bytes", "string")
NAMED = ("record", "enum", "fixed")
JSON_TYPES: dict[str, tuple[type, ...]] = {  # of a default; the other types have a string
    "null": (type(None),),
    "boolean": (bool,),
    "int": (int,),
    "long": (int,),
    "float": (int, float, str),  # "NaN"
    "double": (int, float, str),
    "array": (list,),
    "map": (dict,),
    "record": (dict,),
}
CHARACTERS_MAX = 2**24
FIXED_MAX = 2**20
NAME = re.compile(r"[^\W\d]\w*(\.[^\W\d]\w*)*")
STRING_OR_COMMENT = re.compile(r'"(?:[^"\\\n]|\\.)*"?|//[^\n]*|/\*.*?(?:\*/|\Z)', re.DOTALL)

AvroType = str | list["AvroType"] | JsonObject  # a name, the branches of a union, or a definition
Definition = tuple[JsonObject, str]  # of a named type, and its namespace
Source = FilePath | bytes | IO[str] | IO[bytes] | Mapping[str, object] | list[Any]  # a str may be JSON text


class Schema:
    """One version. In `root` a named type is defined once and then appears by its full name.

    Logical types are kept as text under the key `logical`, so that fastavro passes the stored values through.
    """

    def __init__(self, source: object, label: str, shared: Mapping[str, Definition]) -> None:
        fastavro = need("fastavro", "avro")
        data, path = load(source, label)
        self.name = path or label
        self.named: dict[str, JsonObject] = {}
        self._shared, self._folder = shared, Path(path).parent if path else None
        try:
            self.root = self._type(data, "", "the schema")
        except ValueError as error:
            raise ValueError(f"{self.name}: {error}") from None
        try:
            self.parsed = fastavro.parse_schema(self.root)
        except (fastavro.schema.SchemaParseException, ValueError, TypeError) as error:
            raise ValueError(
                f"{self.name}: fastavro rejects {self._culprit(fastavro)}: {str(error)[:200]}"
            ) from None
        for name, node in self.named.items():
            for field in node.get("fields", ()):
                if "default" in field and not self._fits(field["default"], field["type"]):
                    raise ValueError(
                        f"{self.name}: {name}.{field['name']}: the default {short(field['default'])} "
                        "is not a value of the field's type"
                    )

    def _fits(self, value: Any, type_: AvroType) -> bool:
        """Whether this JSON can be a default. fastavro does not look into named types, arrays and maps."""
        node = self.node(type_)
        kind = node["type"]
        if kind == "union":
            return any(self._fits(value, branch) for branch in node["branches"])
        if kind == "enum":
            return value in node["symbols"]
        if type(value) not in JSON_TYPES.get(kind, (str,)):
            return False
        if kind == "record":
            return all(
                self._fits(value[f["name"]], f["type"]) if f["name"] in value else "default" in f
                for f in node["fields"]
            )
        if kind == "map":
            return all(self._fits(item, node["values"]) for item in value.values())
        return kind != "array" or all(self._fits(item, node["items"]) for item in value)

    def _culprit(self, fastavro: ModuleType) -> str:
        """The innermost field that fastavro rejects on its own; its errors do not name one."""
        for name, node in reversed(self.named.items()):
            for field in node.get("fields", ()):
                try:
                    fastavro.parse_schema({**node, "fields": [field]}, dict(self.named))
                except (fastavro.schema.SchemaParseException, ValueError, TypeError):
                    return f"{name}.{field['name']}"
        return "the schema"

    def node(self, type_: AvroType) -> JsonObject:
        """Any type as a dictionary; a union has the type "union" and its "branches"."""
        if isinstance(type_, list):
            return {"type": "union", "branches": type_}
        return type_ if isinstance(type_, dict) else self.named.get(type_) or {"type": type_}

    def branch_name(self, type_: AvroType) -> str:
        """What tells a branch of a union from the others."""
        node = self.node(type_)
        return str(node.get("name", node["type"]))

    def _type(self, data: object, space: str, where: str) -> AvroType:
        if isinstance(data, str):
            return data if data in PRIMITIVES else self._reference(data, space, where)
        if isinstance(data, list):
            branches = [self._type(branch, space, where) for branch in data]
            if not branches or any(isinstance(branch, list) for branch in branches):
                raise ValueError(f"{where}: a union needs branches, and none of them may be a union")
            _distinct(map(self.branch_name, branches), f"{where}: the union has the branch")
            return branches
        if not isinstance(data, Mapping):
            hint = ': write "null" in quotes' if data is None else ""
            raise ValueError(f"{where}: expected an Avro type, got {short(data)}{hint}")  # noqa: TRY004
        kind = _member(data, "type", str, where)
        if kind in NAMED or kind == "error":
            return self._define(data, "record" if kind == "error" else kind, space, where)
        if kind in ("array", "map"):
            key = "items" if kind == "array" else "values"
            return {"type": kind, key: self._type(_member(data, key, object, where), space, where)}
        if kind == "object":
            raise ValueError(f"{where}: this looks like JSON Schema; only Avro schemas are read")
        if kind in PRIMITIVES and "logicalType" in data:
            return {"type": kind, **_logical(data)}
        return self._type(kind, space, where)

    def _define(self, data: Mapping[str, Any], kind: str, space: str, where: str) -> JsonObject:
        name = _full_name(data, space, where)
        if name in self.named:
            raise ValueError(f"{where}: the type {name} is defined twice; use its name the second time")
        space, _, last = name.rpartition(".")
        node: JsonObject = {
            "type": kind,
            "name": name,
            "namespace": space,
            "aliases": _aliases(data, last),
        }
        self.named[name] = node
        if kind == "fixed":
            node |= {"size": _member(data, "size", int, last), **_logical(data)}
            if not 0 <= data["size"] <= FIXED_MAX:
                raise ValueError(f"{last}: size must be from 0 to {FIXED_MAX}, got {data['size']}")
        elif kind == "enum":
            node["symbols"] = _member(data, "symbols", list, last)
            if not data["symbols"]:
                raise ValueError(f"{last}: an enum needs symbols")
            node |= {"default": data["default"]} if "default" in data else {}
        else:
            fields = [self._field(field, space, last) for field in _member(data, "fields", list, last)]
            _distinct((field["name"] for field in fields), f"{last}: the record has the field")
            node["fields"] = fields
        return node

    def _field(self, data: JsonObject, space: str, record: str) -> JsonObject:
        name = _member(data, "name", str, f"a field of {record}")
        if not NAME.fullmatch(name) or "." in name:
            raise ValueError(f"{record}: {short(name)} is not a valid name for a field")
        where = f"{record}.{name}"
        type_ = self._type(_member(data, "type", object, where), space, where)
        if "logicalType" in data and not (isinstance(type_, dict) and "logical" in type_):
            warn(f'{self.name}: {where}: Avro ignores "logicalType" on a field: put it inside "type"')
        default = {"default": data["default"]} if "default" in data else {}
        return {"name": name, "type": type_, "aliases": _aliases(data, where), **default}

    def _reference(self, name: str, space: str, where: str) -> AvroType:
        names = [f"{space}.{name}", name] if space and "." not in name else [name]
        for full in names if NAME.fullmatch(name) else []:
            if full in self.named:
                return full
            found = self._beside(full) or self._shared.get(full)
            if found:
                return self._type(found[0], found[1], where)
        hint = f'write {{"type": {{"type": "{name}", ...}}}}'
        if name not in (*NAMED, "array", "map"):
            hint = "define it first, or give its file as a reference"
        raise ValueError(f"{where}: unknown type {short(name)}: {hint}")

    def _beside(self, full: str) -> Definition | None:
        for stem in (full, full.rpartition(".")[2]):
            if self._folder is not None and (self._folder / f"{stem}.avsc").is_file():
                return definitions([self._folder / f"{stem}.avsc"]).get(full)
        return None


def _member(data: object, key: str, kind: type, where: str) -> Any:
    if not isinstance(data, Mapping) or key not in data:
        raise ValueError(f'{where}: expected an object with "{key}", got {short(data)}')
    if not isinstance(data[key], kind):
        wanted = {str: "a string", list: "a list", int: "an integer"}[kind]
        raise ValueError(f'{where}: "{key}" must be {wanted}, got {short(data[key])}')  # noqa: TRY004
    return data[key]


def _distinct(names: Iterable[str], text: str) -> None:
    seen: set[str] = set()
    for name in names:
        if name in seen:
            raise ValueError(f"{text} {name} twice")
        seen.add(name)


def _aliases(data: Mapping[str, object], where: str) -> list[str]:
    return [str(name) for name in _member(data, "aliases", list, where)] if "aliases" in data else []


def _full_name(data: Mapping[str, object], space: str, where: str) -> str:
    name = _member(data, "name", str, where)
    if not NAME.fullmatch(name) or name in PRIMITIVES:
        raise ValueError(f"{where}: {short(name)} is not a valid name for a type")
    if "namespace" in data:
        space = "" if data["namespace"] is None else _member(data, "namespace", str, name)
    return f"{space}.{name}" if space and "." not in name else str(name)


def _logical(data: Mapping[str, object]) -> dict[str, str]:
    if data.get("logicalType") == "decimal":
        return {"logical": f"decimal({data.get('precision')}, {data.get('scale', 0)})"}
    return {"logical": str(data["logicalType"])} if "logicalType" in data else {}


def _blank_comment(found: re.Match[str]) -> str:
    return found[0] if found[0][0] == '"' else re.sub(r"[^\n]", " ", found[0])


def load(source: object, label: str) -> tuple[Any, str]:
    """The JSON of a schema and its path. Comments are skipped, and a registry's reply is unwrapped."""
    data, path = source, ""
    if not isinstance(source, (Mapping, list)):
        text, path = text_of(source, errors=LEGACY, most=CHARACTERS_MAX)
        if text.startswith("Obj\x01"):
            raise ValueError(f"{path or label}: this is an Avro data file; save its schema as JSON first")
        try:
            data = json.loads(STRING_OR_COMMENT.sub(_blank_comment, text), strict=False)
        except json.JSONDecodeError as error:
            place = f"line {error.lineno}, column {error.colno}"
            raise ValueError(f"{path or label}: {place}: expected a schema in JSON: {error.msg}") from None
    if isinstance(data, Mapping) and "type" not in data and isinstance(data.get("schema"), str):
        if data.get("schemaType", "AVRO") != "AVRO":
            raise ValueError(f"{path or label}: only Avro schemas are read, got {short(data['schemaType'])}")
        data = load(data["schema"] + "\n", path or label)[0]
    return data, path


def definitions(sources: Iterable[Source]) -> dict[str, Definition]:
    """The named types at the top of these schemas, with their namespaces, by full name."""
    found = {}
    for source in sources:
        data, path = load(source, "a reference")
        for item in data if isinstance(data, list) else [data]:
            name = _full_name(item, "", path or "a reference")
            found[name] = item, name.rpartition(".")[0]
    return found


def _numbers(path: FilePath) -> list[int]:
    return [int(part) for part in re.findall(r"\d+", os.fspath(path))]


def _used_types(data: object) -> set[str]:
    """The types that this JSON uses by name, without their namespaces."""
    if isinstance(data, Mapping):
        data = [data.get(key) for key in ("type", "items", "values", "fields")]
    if isinstance(data, list):
        return set().union(*map(_used_types, data))
    return {data.rpartition(".")[2]} if isinstance(data, str) else set()


def _versions(files: list[Path]) -> list[Path]:
    """The versions among a folder's files, in order. `Address.avsc` is none if only others use Address."""
    data = {path: load(path, "")[0] for path in files}
    used: set[str] = set()
    for item in data.values():
        own = item.get("name") if isinstance(item, Mapping) else None
        used |= _used_types(item) - {str(own).rpartition(".")[2]} - set(PRIMITIVES)
    found = sorted((path for path in files if path.stem.rpartition(".")[2] not in used), key=_numbers)
    for first, second in pairwise(found):
        if _numbers(first) == _numbers(second):
            raise ValueError(
                f"{first.parent}: no number in their names says whether {first.name} or {second.name} is "
                "older: list the versions, oldest first"
            )
    return found


def _is_path(source: object) -> TypeGuard[FilePath]:
    return isinstance(source, (str, os.PathLike)) and not is_text(source)


def listed(sources: Iterable[Source], *, versions: bool) -> list[Source]:
    """The sources, with each folder replaced by its .avsc files, or by the versions among them."""
    found: list[Source] = []
    for source in sources:
        if _is_path(source) and os.path.isdir(source):
            files = [p for p in Path(source).iterdir() if p.suffix.lower() == ".avsc" and p.name[0] != "."]
            if not files:
                raise ValueError(f"{os.fspath(source)} has no .avsc files")
            found += _versions(sorted(files)) if versions else sorted(files)
        else:
            found.append(source)
    return found


def warn_of_order(sources: list[Source]) -> None:
    """Warn of files in alphabetical order, as from a shell's pattern, which puts v10 before v2."""
    names = [os.fspath(source) for source in sources if _is_path(source)]
    if names == sorted(names) != sorted(names, key=_numbers):
        warn("the files are in the order of the alphabet, not of their numbers: name their folder instead")
