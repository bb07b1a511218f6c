"""Read the configurations of HAProxy (sections 2 and 4 of its manual) and of nginx."""

from __future__ import annotations

import re
from collections.abc import Iterator

from distlab._real import durations
from distlab._real.configuration.reading import (
    DEPTH_MAX,
    Entry,
    Reading,
    lines,
    listed,
    model_default,
    numbered,
    text_at,
    unquoted,
)

SECTION = re.compile(
    "global|defaults|frontend|backend|listen|peers|resolvers|userlist|mailers|program|cache|ring|http-errors"
    "|fcgi-app|log-forward|log-profile|crt-store|traces|acme"
)
# The options of a server that take no argument.
OPTION_WITHOUT_ARGUMENT = re.compile(
    r"check|backup|disabled|enabled|ssl|ssl-reuse|tfo|stick|non-stick|agent-check|allow-0rtt|tls-tickets"
    r"|strict-maxconn|check-(ssl|send-proxy|via-socks4|reuse-pool)|(no-|force-|send-proxy).*"
)
SERVER_OPTIONS = ("check", "inter", "fastinter", "downinter", "fall", "rise", "weight", "backup")
WORD = re.compile(r"""(?:\\.|"(?:\\.|[^"\\])*+"|'[^']*'|\S)++""")
OBSOLETE_KEYWORDS = {
    "contimeout": "timeout connect",
    "srvtimeout": "timeout server",
    "redispatch": "option redispatch",
}
PROTOCOL_CHECK = re.compile(r"option (\w+-check|smtpchk|ssl-hello-chk)")
TOKEN = re.compile(
    r"""#[^\n]*|"(?:\\.|[^"\\])*+"|'(?:\\.|[^'\\])*+'|[;{}\n]|(?:\\.|\$\{\w+\}|[^\s;{}])++""", re.DOTALL
)
LUA = re.compile(r"""(?:--)?\[(=*)\[(?s:.*?)\]\1\]|--.*|"(?:\\.|[^"\\])*+"|'(?:\\.|[^'\\])*+'|[{}]""")
METHODS = ("least_conn", "random", "hash", "ip_hash", "least_time")
Block = tuple[str, ...]  # an nginx block, as the path of blocks from the outermost one
LAYER_4_NOTE = "The configuration balances TCP connections, and the preset HTTP requests."


def _take_servers(reading: Reading, servers: list[tuple[str, dict[str, Entry]]]) -> None:
    """Take the number of active servers, and the options that they share, into `reading`."""
    active = []
    for name, options in servers:
        idle = [options[key] for key in ("backup", "down", "disabled") if key in options]
        reading.unused += idle
        if not idle and text_at(options, "weight") != "0":
            active.append((name, options))
    if len({text_at(options, "weight", "1") for _, options in active}) > 1:
        reading.notes.append("The servers have different weights; the model gives all the same.")
        for _, options in active:
            options.pop("weight", None)
    names = numbered([name for name, _ in active])
    reading.take_common(
        "server",
        {label: server_options.values() for label, (_, server_options) in zip(names, active, strict=True)},
    )
    if active:
        reading.parameters["servers"] = len(active)
    else:
        simulated = model_default(reading, "servers")
        reading.assume("servers", f"The configuration has no active server, so {simulated} are simulated")
    if any("track" in options for _, options in active):
        reading.notes.append("track is not followed; give the settings of the tracked check in a dict.")


def _with_full_keyword(entry: Entry) -> Entry:
    """Key a line by its full keyword, such as "timeout server".

    The request of an HTTP check is dropped, because it may hold a password.
    """
    match = re.fullmatch(
        r"(no\s+|default\s+)?(option|timeout)\s+([\w-]+)\s*=?\s*(.*)", f"{entry.key} {entry.text}"
    )
    if not match:
        return entry._replace(key=OBSOLETE_KEYWORDS.get(entry.key, entry.key))
    is_request = match[3] == "httpchk" and match[4] not in ("off", "false")
    value = "off" if match[1] else "on" if is_request else match[4] or "on"
    return entry._replace(key=f"{match[2]} {match[3]}", value=value)


def _server_options(entry: Entry, words: list[str], inherited: dict[str, Entry]) -> dict[str, Entry]:
    options, remaining_words = dict(inherited), words[::-1]
    while remaining_words:
        word = remaining_words.pop()
        takes_no_argument = (
            OPTION_WITHOUT_ARGUMENT.fullmatch(word)
            or not remaining_words
            or (remaining_words[-1] in SERVER_OPTIONS and word != "cookie")
        )
        options[word] = entry._replace(
            key=word, value="" if takes_no_argument else unquoted(remaining_words.pop())
        )
        if word in ("no-check", "no-backup", "enabled"):
            options.pop("disabled" if word == "enabled" else word[3:], None)
            del options[word]
    return options | ({"check": options["check"]._replace(value="on")} if "check" in options else {})


def _collect_backends(reading: Reading, entries: list[Entry]) -> tuple[dict[str, list[Entry]], list[Entry]]:
    """Return each backend's lines, preceded by those of its defaults, and the last defaults section.

    A new defaults section inherits nothing unless it has `from`.
    """
    latest_defaults: list[Entry] = []
    named_defaults: dict[str, list[Entry]] = {}
    backends, current, if_depth = [], latest_defaults, 0
    for entry in map(_with_full_keyword, entries):
        words = entry.text.split()
        if_depth += (entry.key == ".if") - (entry.key == ".endif")
        if if_depth and (reading.product.find(entry.key) or re.search("server|defaults", entry.key)):
            raise ValueError(f"{entry.origin}: .if is not evaluated; keep only the lines that apply")
        if not SECTION.fullmatch(entry.key):
            current.append(entry)
            continue
        parent = words[-1] if words[-2:-1] == ["from"] else None
        if parent and parent not in named_defaults:
            raise ValueError(f"{entry.origin}: there is no section defaults {parent}")
        name = words[0] if words else ""
        if entry.key == "defaults":
            current = latest_defaults = named_defaults[name] = list(named_defaults[parent]) if parent else []
        elif entry.key in ("backend", "listen"):
            current = list(named_defaults[parent] if parent else latest_defaults)
            backends.append((name, current))
        else:
            current = reading.unused
    serving = [
        (label, directives)
        for label, directives in backends
        if any(directive.key in ("server", "server-template") for directive in directives)
    ]
    selected = serving or backends
    return dict(
        zip(numbered([name for name, _ in selected]), (directives for _, directives in selected), strict=True)
    ), latest_defaults


def _note_ignored_parts_of_times(reading: Reading) -> None:
    """Add a note for each time such as 1m30s, of which HAProxy reads only the first number and unit."""
    values = {name: entry.value for name, entry in reading.taken.items()} | reading.own
    for name, value in values.items():
        match = re.fullmatch(durations.HAPROXY, str(value))
        if match and match[3] and reading.product.setting(name).read is durations.haproxy:
            reading.notes.append(f"HAProxy reads {name} {value} as {match[1]}{match[2]}.")


def haproxy(reading: Reading, entries: list[Entry]) -> None:
    """Read the chosen backend into `reading`. A server inherits the default-server lines before it."""
    backends, defaults = _collect_backends(reading, entries)
    name = reading.choose("backend", backends)
    default_server_options: dict[str, Entry] = {}
    servers, mode = [], "tcp"
    for entry in defaults if name is None else backends[name]:
        words = WORD.findall(entry.text)
        if entry.key == "default-server":
            default_server_options = _server_options(entry, words, default_server_options)
        elif entry.key == "server" and words:
            servers.append((words[0], _server_options(entry, words[2:], default_server_options)))
        elif entry.key == "server-template" and (
            span := re.fullmatch(r"(?:(\d{1,4})-)?(\d{1,4})", "".join(words[1:2]))
        ):
            numbers = range(int(span[1] or 1), int(span[2]) + 1)
            servers += [
                (f"{words[0]}{k}", _server_options(entry, words[3:], default_server_options)) for k in numbers
            ]
        elif entry.key == "mode":
            mode = entry.text
        else:
            reading.take([entry])
        if PROTOCOL_CHECK.fullmatch(entry.key):
            reading.taken.pop("option httpchk", None)  # the last kind of check wins
            reading.notes.append(
                f"{entry.key} is left out; for checks that await a reply, set option httpchk."
            )
    reading.take(() if servers else default_server_options.values())
    if name is None and not reading.taken:
        reading.lacks = "backend"
    else:
        _take_servers(reading, servers)
    _note_ignored_parts_of_times(reading)
    if name is not None and mode != "http":
        reading.notes.append(LAYER_4_NOTE)


def _end_of_lua(text: str, start: int) -> int:
    """Return the index of the brace that closes a Lua block, skipping Lua's comments and strings."""
    depth = 1
    for token in LUA.finditer(text, start):
        depth += (token[0] == "{") - (token[0] == "}")
        if not depth:
            return token.start()
    return len(text)


def nginx_conf(reading: Reading, text: str, path: str) -> Iterator[Entry]:
    """Yield the directives of an nginx file, each with its enclosing blocks as its scope.

    Includes are relative to the folder of the main file.
    """
    if not re.search("[;{]", text):
        yield from lines(reading, text, path)
        return
    words: list[str] = []
    blocks: list[str] = []
    line, end = 1, 0
    while token := TOKEN.search(text, end):
        word, end = token[0], token.end()
        if word == "{" and "".join(words[:1]).endswith("_by_lua_block"):
            yield Entry(words[0], "", path, line)
            end = _end_of_lua(text, end)
        line += text.count("\n", token.start(), end)
        if word not in (";", "{", "}"):
            words += [] if word[0] in "#\n" else [unquoted(word)]
            continue
        entry = Entry("".join(words[:1]), " ".join(words[1:]), path, line, tuple(blocks))
        if len(blocks) > DEPTH_MAX or (word == "}" and (not blocks or words)):
            raise ValueError(f"{entry.origin}: unexpected {word}; check the semicolons and braces before it")
        if word == "{":
            blocks.append(f"{entry.key} {entry.text} #{len(reading.files)}.{token.start()}")
        elif word == "}":
            blocks.pop()
        elif any(re.match("(map|geo|types|split_clients|charset_map) ", block) for block in blocks):
            pass  # these blocks hold data instead of directives, and the data may be secret
        elif entry.key == "include":
            for included in reading.include(entry, entry.text, reading.open[0]):
                yield included._replace(scope=entry.scope + included.scope)
        elif words:
            yield entry
        words = []
    if words or blocks:
        raise ValueError(f"{Entry('', '', path, line).origin}: the file ends where ; or }} is expected")


def _parse_arguments(entry: Entry, skipped: int) -> dict[str, Entry]:
    pairs = (word.partition("=") for word in entry.text.removesuffix(";").split()[skipped:])
    return {key: entry._replace(key=key, value=value or "on") for key, _, value in pairs}


def _blocks(entry: Entry) -> Block:
    """Return the blocks around a directive, leaving out `http`: a file in conf.d is inside it implicitly."""
    return tuple(block for block in entry.scope if not block.startswith(("http ", "#")))


def _in_stream(entry: Entry) -> bool:
    return any(block.startswith("stream ") for block in entry.scope)


def _group_by_block(entries: list[Entry]) -> dict[Block, list[Entry]]:
    """The directives of each block."""
    by_block: dict[Block, list[Entry]] = {}
    for entry in entries:
        by_block.setdefault(_blocks(entry), []).append(entry)
    return by_block


def _list_enclosing_directives(by_block: dict[Block, list[Entry]], use: Entry) -> list[Entry]:
    """Return the directives of all blocks that enclose the directive `use`, outermost first."""
    blocks = _blocks(use)
    around = (entry for depth in range(len(blocks) + 1) for entry in by_block.get(blocks[:depth], ()))
    return [entry for entry in around if _in_stream(entry) == _in_stream(use)]


def _note_workers(reading: Reading, upstream: list[Entry], others: list[Entry]) -> None:
    """Add a note if several workers count failures separately, because the upstream has no zone."""
    workers = [entry.text for entry in others if entry.key == "worker_processes"]
    has_zone = any(entry.key == "zone" for entry in upstream)
    if workers and workers[-1] != "1" and not has_zone and "balancers" not in reading.changed:
        reading.notes.append(
            "The upstream has no zone, so each of the worker_processes counts failures on its own; "
            "the model counts them together."
        )


def _accumulate_next_upstream(entries: list[Entry]) -> Iterator[Entry]:
    """Yield the entries, with each proxy_next_upstream extended by the earlier ones in its block."""
    cases: dict[object, list[str]] = {}
    for entry in entries:
        if entry.key == "proxy_next_upstream":
            block_cases = cases.setdefault(entry.scope or entry.path, [])
            block_cases.append(entry.text)
            entry = entry._replace(value=" ".join(block_cases))
        yield entry


def _label_by_origin(uses: list[Entry]) -> Iterator[tuple[str, Entry]]:
    return zip(numbered([use.origin for use in uses]), uses, strict=True)


def nginx(reading: Reading, entries: list[Entry]) -> None:
    """Read the chosen upstream into `reading`, with the directives in effect where proxy_pass names it."""
    upstreams: dict[str, list[Entry]] = {}
    passes: dict[str, list[Entry]] = {}
    others = []
    for entry in entries:
        if entry.scope and entry.scope[-1].startswith("upstream "):
            upstreams.setdefault(_upstream_label(entry, entry.scope[-1].split()[1]), []).append(entry)
        elif entry.key == "proxy_pass":
            host = re.findall(r"(?:\w+://)?(?:[^/]*@)?(\$?[^/$?]*)", entry.text)[0]
            passes.setdefault(_upstream_label(entry, host), []).append(entry)
        elif entry.key in METHODS:
            upstreams.setdefault("without a name", []).append(entry)
        else:
            others.append(entry)
    for group in upstreams:  # host names are case-insensitive
        for host in [host for host in passes if host != group and host.lower() == group.lower()]:
            passes.setdefault(group, []).extend(passes.pop(host))
    name = reading.choose("upstream", passes if reading.instance in passes else upstreams or passes) or ""
    if reading.instance is None and (other_hosts := [host for host in passes if host != name]):
        reading.notes.append(
            f"Other targets of proxy_pass, which instance can choose: {listed(other_hosts)}."
        )
    upstream_entries, uses = upstreams.get(name, []), passes.get(name, [])
    for entry in (entry for entry in upstream_entries if entry.key != "server"):
        method = f"{entry.key} {entry.text}".removesuffix(" true").strip()
        reading.take([entry._replace(key="method", value=method) if entry.key in METHODS else entry])
    servers = [
        ("".join(server.text.split()[:1]), _parse_arguments(server, 1))
        for server in upstream_entries
        if server.key == "server"
    ]
    if uses and not servers and not re.search("[.:]|^localhost$", name):
        reading.notes.append(f"No upstream block defines {name}, so it is taken for a single server.")
    modelled = [entry for entry in _accumulate_next_upstream(others) if reading.product.find(entry.key)]
    if not name and all(map(_blocks, modelled)):
        reading.lacks = "upstream or proxy_pass"
    else:
        _take_servers(reading, servers or ([(name, {})] if uses else []))
    if len(servers) < 2 and "servers" in reading.parameters:
        reading.take([Entry("max_fails", 0)])  # nginx never takes the only server out
    elif servers:
        _note_workers(reading, upstream_entries, others)
    reading.unused += [entry for entry in others if not reading.product.find(entry.key)]
    if any(map(_in_stream, uses)):
        reading.notes.append(LAYER_4_NOTE)
    if not uses and (servers or any(map(_blocks, modelled))) and not reading.lacks:
        reading.notes.append("No proxy_pass names the upstream, so no directive of a location is used.")
    by_block = _group_by_block(modelled)
    places = _label_by_origin(uses or [Entry("", "")])
    reading.take_common(
        "location", {location: _list_enclosing_directives(by_block, use) for location, use in places}
    )


def _upstream_label(entry: Entry, name: str) -> str:
    return f"stream/{name}" if _in_stream(entry) else name


def nginx_limit_req(reading: Reading, entries: list[Entry]) -> None:
    """Read the chosen zone, and the limit_req directives that name it, into `reading`."""
    rates: dict[str, list[Entry]] = {}
    uses: dict[str, list[Entry]] = {}
    for entry in entries:
        options = _parse_arguments(entry, int(entry.key == "limit_req_zone"))
        zone = text_at(options, "zone").partition(":")[0]
        if entry.key == "limit_req_zone":
            rates[zone] = [option for key, option in options.items() if key != "zone"]
        elif entry.key == "limit_req":
            uses.setdefault(zone, []).append(entry)
        else:
            reading.take([entry])
        if entry.key == "limit_req_dry_run" and entry.text == "on":
            reading.notes.append(f"{entry.origin}: nginx limits nothing in a dry run; the model does.")
    name = reading.choose("zone", rates | uses)
    if name is None:
        reading.lacks = "" if reading.taken else "limit_req_zone or limit_req"
        return
    if name not in rates and "rate" not in reading.own:
        raise ValueError(f"no limit_req_zone gives the rate of the zone {name}; add its file to the settings")
    if name not in uses:
        reading.notes.append(f"No limit_req names the zone {name}, so nginx limits nothing; the model does.")
    blocks = set(map(_blocks, uses.get(name, [])))
    if other_zones := [
        zone
        for zone, zone_entries in uses.items()
        if zone != name and blocks & set(map(_blocks, zone_entries))
    ]:
        reading.notes.append(f"Other zones limit the same requests, and are left out: {listed(other_zones)}.")
    reading.take(rates.get(name, []))
    places = {
        location: _parse_arguments(use, 0).values() for location, use in _label_by_origin(uses.get(name, []))
    }
    reading.take_common(
        "location",
        {
            location: [argument for argument in zone_entries if argument.key != "zone"]
            for location, zone_entries in places.items()
        },
    )
