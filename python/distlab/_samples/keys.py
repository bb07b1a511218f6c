"""Derive the cache key of each row of a log; for an HTTP request it is the host, path and query.

Only GET and HEAD requests are taken from a web server's log. All rows are taken from a table, with a warning
if some are writes.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import plural, warn
from distlab._readers import frames
from distlab._readers.logs import Column, Log
from distlab._samples.log_fields import URLS

if TYPE_CHECKING:
    from pandas import DataFrame, Series

KEYS = ("key", "obj_id", "object_id", "object", "cache_key")
HOSTS = ("vhost", "cs(Host)", "cs-host", "request.host", "http_host", "ClientRequestHost", "url.domain",
         "req.headers.host", "request.headers.host")  # fmt: skip
# Fields that may name the requested site, but may instead name the client or the machine.
MAYBE_HOSTS = ("host", "authority", "server_name", "domain", "x-host-header")
QUERIES = ("cs-uri-query", "query_string", "args", "url.query")
METHODS = ("method", "request.method", "cs-method", "ClientRequestMethod", "httpRequest.requestMethod",
           "http.request.method", "http_method", "req.method")  # fmt: skip
READS = {"get", "gets", "head", "read", "get_lease"}
WRITES = {"set", "add", "replace", "cas", "append", "prepend", "delete", "del", "incr", "decr", "set_lease",
          "write", "put", "post", "patch", "options"}  # fmt: skip
CACHED_METHODS = ("GET", "HEAD", "")  # blank: the log does not say
REQUEST_LINE = re.compile(r"([A-Z]+) (\S+)(?: HTTP/[\d.]+)?")
ADDRESS = re.compile(r"[\d.]+|[\da-fA-F]*:[\da-fA-F.]*:[\da-fA-F:.]*")

Where = Mapping[Any, object] | None


class Keys:
    """Finds the fields of the key, numbers the keys, and warns of the writes and hosts that they ignore."""

    def __init__(self, log: Log, column: Column, where: Where) -> None:
        def first(names: Iterable[str]) -> int | None:
            return next((k for k in log.places(names) if log.values(k)), None)

        self.log, self.table = log, not log.kind.endswith(("log", "JSON lines"))
        if column is not None:
            parts = column.split("+") if isinstance(column, str) and column not in log.names else [column]
            self.parts = [log.place(part) for part in parts]
        else:
            self.parts = log.places((*KEYS, *URLS, "request"))[:1]
        if not self.parts:
            raise ValueError(
                f"{log.name}: say which column has the keys, or give a pattern, or turn header off if each "
                f"line is one key ({log.listed()})"
            )
        key_column = self.parts[0]
        # Whether the field is a request line such as "GET /a HTTP/1.1".
        self.lined = column is None and key_column in log.places(["request"])
        keys_are_paths = len(self.parts) == 1 and (self.lined or key_column in log.places(URLS))
        keys_are_paths = keys_are_paths and not any("://" in value[:8] for value in log.values(key_column))
        hosts = [
            k
            for k in log.places((*HOSTS, *MAYBE_HOSTS))
            if keys_are_paths and (log.values(k) or not self.table)
        ]
        self.host = next((k for k in hosts if column is None and self._is_host(k)), None)
        self.other = next((k for k in hosts if k != self.host and not self._is_client(k)), None)
        may_lack_query = keys_are_paths and column is None and not self.lined
        self.query = next(iter(log.places(QUERIES)), None) if may_lack_query else None
        filtered_columns = [log.place(name) for name in where or ()]
        operations = (k for k in range(len(log.names)) if k not in self.parts and self._is_operation(k))
        method = None if self.table else first(METHODS)
        self.method = None if method in filtered_columns else method
        self.any_method = self.lined and method in filtered_columns
        self.operation = next(operations, None) if method is None else None
        self.operation = None if self.operation in filtered_columns else self.operation
        self.used = (*self.parts, self.host, self.other, self.query, self.method, self.operation)
        self._has_hosts = False

    def _is_host(self, place: int) -> bool:
        values = self.log.values(place)
        return place in self.log.places(HOSTS) or not (self.table or not values or self._is_client(place))

    def _is_client(self, place: int) -> bool:
        values = self.log.values(place)
        return 2 * sum(bool(ADDRESS.fullmatch(value)) for value in values) > len(values)

    def _is_operation(self, place: int) -> bool:
        values = {value.lower() for value in self.log.values(place)}
        return bool(values) and values <= READS | WRITES

    def select(self, frame: DataFrame) -> DataFrame:
        """Return the rows that are requests for a key. A request line is replaced by its URL."""
        place = self.parts[0]
        methods = None if self.method is None else frame[self.method]
        if self.lined:
            requests, frame = frame[place], frame.copy()
            frame[place] = frames.rewrite(requests, lambda text: _split_request(text)[1])
            methods = None if self.any_method else frames.rewrite(requests, lambda t: _split_request(t)[0])
        has_key = (frame[place] != "").to_numpy() | (len(self.parts) > 1)
        if not has_key.all() and (self.table or self.log.kind == "log"):
            raise ValueError(f"{self.log.name}: line {frame.index[has_key.argmin()]}: the key is empty")
        is_request = has_key
        if methods is not None:
            is_request = has_key & frames.apply(methods, lambda text: text.strip().upper() in CACHED_METHODS)
        for line, is_other in zip(frame.index[~is_request].tolist(), has_key[~is_request], strict=True):
            self.log.leave(line, f"without {'a GET or HEAD request' if is_other else self.log.names[place]}")
        return frame if is_request.all() else frame[is_request]

    def number(self, frame: DataFrame) -> Array:
        """Return the key of each selected row. Keys are numbered from 0, in order of appearance."""
        parts = [frame[place] for place in self.parts]
        if self.query is not None:
            paths, queries = parts[0].astype(object), frame[self.query].astype(object)
            is_whole = queries.isin(["", "-"]) | paths.str.contains("?", regex=False)
            parts[0] = paths.where(is_whole, paths + "?" + queries)
        host_count = 1
        if self.host is not None:
            hosts = frames.rewrite(frame[self.host], _normalise_host)
            parts.append(hosts)
            host_count, self._has_hosts = hosts.nunique(), bool((hosts != "").any())
        self._warn_of_writes(frame)
        self._warn_of_other_hosts(frame, host_count)
        return _number_rows(parts)

    def describe(self) -> str:
        """Return the names of the key's fields."""
        places = (self.host if self._has_hosts else None, *self.parts, self.query)
        return " + ".join(self.log.names[k] for k in places if k is not None)

    def _warn_of_writes(self, frame: DataFrame) -> None:
        if self.operation is None:
            return
        operations = frame[self.operation]
        writes = operations[frames.apply(operations, lambda text: text.lower() in WRITES)]
        if len(writes):
            column = self.log.names[self.operation].removeprefix("column ")
            warn(
                f"{self.log.name}: line {writes.index[0]}: {writes.iloc[0]!r} and other writes count as "
                f"reads ({plural(len(writes), 'row')}); select the reads with where, in column {column}"
            )

    def _warn_of_other_hosts(self, frame: DataFrame, host_count: int) -> None:
        """Warn if a column of hosts that is not part of the key has more values than the key has hosts."""
        if self.other is None:
            return
        _, hosts = frames.distinct(frames.rewrite(frame[self.other], str.lower))
        if len(hosts) > host_count:
            other, key = self.log.names[self.other], self.log.names[self.parts[0]]
            warn(
                f"{self.log.name}: line {hosts[1][0]}: {other!r} has {len(hosts)} values and is not part of "
                f"the key; if they are sites, give the key {other}+{key}"
            )


def _normalise_host(text: str) -> str:
    return text.lower().removesuffix(":443").removesuffix(":80")


def _split_request(text: str) -> tuple[str, str]:
    """Return the method and the URL of a request line, or blanks."""
    match = REQUEST_LINE.fullmatch(text)
    return (match[1], match[2]) if match else ("", "")


def _number_rows(columns: list[Series]) -> Array:
    """Number the distinct rows of some columns from 0, in order of appearance."""
    import pandas as pd

    numbers = frames.factorize(columns[0])[0].astype(np.int64)
    for column in columns[1:]:
        numbers = pd.factorize(numbers * len(column) + frames.factorize(column)[0])[0].astype(np.int64)
    return numbers
