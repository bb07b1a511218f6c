"""Read the configurations of etcd, ZooKeeper, PostgreSQL, Patroni, MySQL, MariaDB, Redis and Cassandra."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping

from distlab._base.checks import naming
from distlab._real import durations
from distlab._real.configuration.reading import Entry, Reading, lines, text_at, unquoted, value_of
from distlab._real.product import SWITCHES, letters

FLAG = re.compile(r"(?<![^\s,])(?:--|ETCD_)([\w-]+)(?:(?:[=,]| +)(?!--)((?:(?!,--|,[A-Z_]+=)\S)+))?")
PATRONI = re.compile(r"(bootstrap\.dcs\.)?(?:postgresql\.(?:parameters|recovery_conf)\.)?")
GROUPS = {  # the groups of my.cnf that each server reads
    "MySQL": ("", "mysqld", "server"),
    "MariaDB": ("", "mysqld", "server", "mariadb", "mariadbd", "client-server", "galera"),
}
# Without quotes, postgresql.conf allows a unit only directly after a whole number, and no 1e3 (guc-file.l).
NEEDS_QUOTES = re.compile(r"\s*\w++[\s=]++(\d+[eE]\d|(\d*\.\d+|\d+\s)\s*(us|ms|s|min|h|d)\b)")
PATRONI_LOCAL_KEY = re.compile(r"scope$|(bootstrap|restapi)\.")  # only in Patroni's local file
# Patroni accepts these only in its cluster-wide configuration, not in the local file.
SHARED_ONLY = ("synchronous_mode", "synchronous_node_count")
# Matches an option by which etcd finds its peers, even inside a script that is otherwise not parsed.
PEERS = re.compile(
    r"(?i)(initial[-_]cluster|discovery([-_](srv|endpoints))?)[\"']?([ =:,]+[\"']?[^\s\"',]|$)"
)
RUNS_ETCD = re.compile(r"(^|/bin/)etcd([\s,]|$)")
ETCD_SERVER_KEYS = ("etcd", "name", "datadir", "listenclienturls", "advertiseclienturls", "listenpeerurls")
OTHER_VARIABLES = re.compile(r"\.(env_file|envFrom)\b")  # a container loads variables from elsewhere
# The timeout of Cassandra's driver within a block of application.conf, or under Spring's name.
DRIVER_TIMEOUT = re.compile(r"(spring\.(data\.)?cassandra\.)?request\.timeout|timeout")
NO_LIMIT = 10**10  # a number of keys: the model's largest capacity, used for "unlimited"
TICK_TIME = 3000  # ms, if a zoo.cfg has none; the preset's default is that of zoo_sample.cfg
ISOLATION = ("defaulttransactionisolation", "transactionisolation", "txisolation")


def _infer_cluster_size(reading: Reading, name: str, is_complete: bool) -> None:
    """Set the setting `name` to one server if a complete configuration names no peers.

    If the configuration is only an excerpt, add a note that the default size is simulated.
    """
    if not reading.is_whole or name in reading.taken | reading.own or "nodes" in reading.changed:
        return
    if is_complete and not reading.missing:
        reading.take([Entry(name, 1)])
        reading.remarks.append(f"The configuration lists no {name}, so one runs alone. For more, set {name}.")
    else:
        default = reading.product.setting(name).default
        reading.notes.append(
            f"The configuration does not tell the number of {name}, so {default} are simulated. "
            f"For a server that runs alone, set {name} to 1."
        )


def _note_ignored_spellings(reading: Reading, entries: list[Entry]) -> None:
    """Add a note for each setting whose spelling etcd or ZooKeeper would silently ignore."""
    for entry in entries:
        setting = reading.product.find(entry.key)
        if (
            setting
            and entry.line
            and entry.key != setting.name
            and letters(entry.key) == letters(setting.name)
        ):
            reading.notes.append(
                f"{entry.origin}: {entry.key} is taken for {setting.name}, but {reading.product.title} "
                "ignores this spelling."
            )


def _command_flags(entry: Entry) -> Iterator[Entry]:
    """Yield the flags and variables in a command from a manifest, a compose file or a systemd unit.

    If the command starts etcd, also yield a final entry with the key "etcd".
    """
    text, last_key_part = entry.text.removesuffix("\\").strip(), re.split("[./]", entry.key)[-1]
    if last_key_part in ("command", "args", "entrypoint", "environment", "ExecStart", "etcd") or (
        last_key_part.startswith("--") and entry.line
    ):
        flags = [
            entry._replace(key=match[1], value=match[2] or "true")
            for match in FLAG.finditer(f"{last_key_part} {text}")
        ]
        yield from flags or [entry]
        if RUNS_ETCD.search(text) or (last_key_part == "etcd" and flags):
            yield entry._replace(key="etcd", value="")
    else:
        yield entry._replace(key=last_key_part) if last_key_part.startswith(("ETCD_", "ETCDCTL_")) else entry


def _named_variables(entries: list[Entry]) -> Iterator[Entry]:
    """Yield the entries, joining each ETCD_ variable that Kubernetes splits into a name and a value."""
    names = {
        (candidate.scope, candidate.key): candidate.text
        for candidate in entries
        if candidate.text.startswith("ETCD_")
    }
    for entry in entries:
        item = re.fullmatch(r"(.*\benv\.\d+\.)(name|value)", entry.key)
        if not item or not (name := names.get((entry.scope, f"{item[1]}name"))):
            yield entry
        elif item[2] == "value":
            yield entry._replace(key=item[1] + name)


def _nanoseconds_as_duration(entry: Entry) -> Entry:
    """Rewrite a time of etcd's YAML as its flag has it. There it is a time.Duration (embed/config.go)."""
    with naming(f"{entry.origin}: {entry.key}"):
        return entry._replace(value=f"{durations.whole('nanoseconds', 0, durations.LONG_MAX)(entry.value)}ns")


def etcd(reading: Reading, entries: list[Entry]) -> None:
    """Read etcd's settings into `reading`, counting a member with several peer URLs only once."""
    members: dict[str, list[Entry]] = {}
    _note_ignored_spellings(
        reading, [entry for entry in entries if entry.key.islower() and entry.key[0] != "-"]
    )
    for original in _named_variables(entries):
        container = re.match(r"services\.[^.]+|.*containers\.\d+", original.key)
        scope = "".join(original.scope)
        member = f"{container[0]} ({scope})" if container else "" if scope.startswith("#") else scope
        for entry in _command_flags(original):
            key, text = letters(reading.product.shorten(entry.key)), unquoted(entry.text)
            if key == "initialcluster" and text and all("=" in part for part in text.split(",") if part):
                names = {part.partition("=")[0].strip() for part in text.split(",") if part}
                entry = entry._replace(key="members", value=len(names))
            elif key == "backendbatchinterval" and original.key == "backend-batch-interval" and entry.line:
                entry = _nanoseconds_as_duration(entry)
            elif key == "configfile":
                reading.missing.append((entry.origin, text))
            if text and reading.product.find(entry.key) and not (key == "endpoints" and ":" in text):
                members.setdefault(member, []).append(entry)
            else:
                reading.unused.append(entry)
    reading.take(members.pop("", []))
    reading.take_common("member", members)
    is_server = bool(members) or any(_is_of_etcd_server(reading, entry) for entry in reading.unused)
    _infer_cluster_size(reading, "members", is_server and not any(map(_may_name_peers, entries)))


def _is_of_etcd_server(reading: Reading, entry: Entry) -> bool:
    """Return whether an entry shows that the file is a complete etcd server configuration, not an excerpt."""
    return letters(reading.product.shorten(entry.key)) in ETCD_SERVER_KEYS


def _may_name_peers(entry: Entry) -> bool:
    """Whether an entry, or a file that it refers to, may make etcd join others."""
    line = f"{entry.key}={entry.text}"
    joins = re.search(r"(?i)initial[-_]cluster[-_]state\W+existing", line)
    return bool(joins or PEERS.search(line) or OTHER_VARIABLES.search(entry.key))


def zookeeper(reading: Reading, entries: list[Entry]) -> None:
    """Read zoo.cfg into `reading`. Observers do not vote, so they do not count as servers."""
    entries += [
        included
        for reference in entries
        if reference.key == "dynamicConfigFile"
        for included in reading.include(reference, reference.text)
    ]
    servers = {entry.key: entry for entry in entries if re.fullmatch(r"server\.\d+", entry.key)}
    voters = [entry for entry in servers.values() if not re.search(r"(?i):observer\b", entry.text)]
    _note_ignored_spellings(reading, entries)
    is_complete = any(entry.key in ("dataDir", "clientPort") for entry in entries)
    if is_complete or (reading.files and voters):
        reading.take([Entry("tickTime", TICK_TIME)])
    reading.take(entry for entry in entries if entry.key not in servers)
    reading.take(entry._replace(key="servers", value=len(voters)) for entry in voters[:1])
    reading.take(entry._replace(key="peerType") for entry in servers.values() if entry not in voters)
    _infer_cluster_size(reading, "servers", is_complete)


def _lines_with_includes(
    reading: Reading, text: str, path: str, endings: Mapping[str, str]
) -> Iterator[Entry]:
    """Yield a file's entries with includes expanded.

    `endings` maps each include directive to the text to append to its path, such as "/*.conf".
    """
    for entry in lines(reading, text, path):
        ending = endings.get(entry.key.lower())
        yield from [entry] if ending is None else reading.include(entry, entry.text.rstrip("/") + ending)


def redis_conf(reading: Reading, text: str, path: str) -> Iterator[Entry]:
    return _lines_with_includes(reading, text, path, {"include": ""})


def redis(reading: Reading, entries: list[Entry]) -> None:
    """Read Redis's settings into `reading`. Without maxmemory, the cache gets an unlimited capacity."""
    reading.take(entries)
    limit = reading.product.find("maxmemory")
    if not (limit and reading.is_whole) or "maxmemory" in reading.own:
        return
    if {"capacity", "memory"} & set(reading.changed):
        return
    if value_of(limit, reading.taken.get("maxmemory", Entry("maxmemory", 0))):
        return
    reading.parameters["capacity"] = NO_LIMIT
    has_policy = "maxmemory-policy" in reading.taken | reading.own
    messages = reading.notes if has_policy else reading.remarks
    messages.append("Without maxmemory, Redis has no limit and evicts nothing.")


def postgresql_conf(reading: Reading, text: str, path: str) -> Iterator[Entry]:
    """Yield the entries of postgresql.conf, followed by those that ALTER SYSTEM wrote."""
    endings = {"include": "", "include_if_exists": "", "include_dir": "/*.conf"}
    raw_lines = text.split("\n")
    for entry in _lines_with_includes(reading, text, path, endings):
        is_modelled_here = entry.path == path and reading.product.find(entry.key)
        if is_modelled_here and NEEDS_QUOTES.match(raw_lines[entry.line - 1]):
            raise ValueError(f"{entry.origin}: {entry.key}: expected quotes around {entry.text}")
        octal = re.fullmatch(r"(0[0-7]{1,11})( *[a-z]*)", entry.text)
        is_integer = not entry.key.lower().endswith("_cost")
        yield entry._replace(value=f"{int(octal[1], 8)}{octal[2]}") if octal and is_integer else entry
    altered = os.path.join(os.path.dirname(path), "postgresql.auto.conf")
    if os.path.basename(path) == "postgresql.conf" and os.path.isfile(altered):
        yield from reading.read(altered)


def _note_other_isolation_level(reading: Reading, entries: list[Entry]) -> None:
    """Add a note if the configured isolation level is not the preset's, which takes precedence."""
    for entry in [entry for entry in entries if letters(entry.key) in ISOLATION][-1:]:
        is_same = letters(reading.product.name).endswith(letters(entry.text))
        if reading.product.model == "transactions.engine" and not is_same:
            reading.notes.append(f"{entry.origin}: {entry.key} is not the level of this preset.")


def _sort_by_patroni_precedence(reading: Reading, entries: list[Entry]) -> list[Entry]:
    """Sort entries from lowest to highest precedence, dropping those that Patroni ignores.

    The order is postgresql.conf, bootstrap settings, current shared settings, local settings, ALTER SYSTEM.
    """
    local = {entry.scope for entry in entries if PATRONI_LOCAL_KEY.match(entry.key)}
    if not local and not any(entry.key.startswith("postgresql.") for entry in entries):
        return entries

    def rank(entry: Entry) -> int:
        if entry.key.startswith("bootstrap."):
            return 1
        if not (entry.line or entry.path) or entry.path.endswith("postgresql.auto.conf"):
            return 4
        if entry.scope in local:
            return 3
        return 2 if entry.scope or entry.key in SHARED_ONLY else 0

    ignored = [entry for entry in entries if entry.key in SHARED_ONLY and entry.scope in local]
    reading.notes += [
        f"{ignored_entry.origin}: in this file, Patroni ignores {ignored_entry.key} outside bootstrap.dcs."
        for ignored_entry in ignored
    ]
    return sorted((entry for entry in entries if entry not in ignored), key=rank)


def postgresql(reading: Reading, entries: list[Entry]) -> None:
    """Read the settings into `reading`, deriving the standbys from Patroni's synchronous mode if it is on."""
    entries = _sort_by_patroni_precedence(reading, entries)
    entries = [entry._replace(key=PATRONI.sub("", entry.key, count=1)) for entry in entries]
    latest = {entry.key: entry for entry in entries}
    mode = text_at(latest, "synchronous_mode").lower()
    if reading.product.find("synchronous_standby_names"):
        if mode == "quorum" or SWITCHES.get(mode):
            method, count = (
                "ANY" if mode == "quorum" else "FIRST",
                text_at(latest, "synchronous_node_count", "1"),
            )
            names = latest["synchronous_mode"]._replace(key="synchronous_standby_names")
            entries = [other for other in entries if other.key not in SHARED_ONLY]
            entries.append(names._replace(value=f"{method} {count} (*)"))
        if latest.keys() & {"scope", "loop_wait", "synchronous_mode"}:
            reading.notes.append("Patroni's failover, and its changes of synchronous standbys, are left out.")
    reading.take(entries)
    _note_other_isolation_level(reading, entries)
    standbys = reading.taken.get("synchronous_standby_names")
    if standbys and "*" in standbys.text and "synchronous_standby_names" not in reading.own:
        reading.assume("followers", "Any standby may confirm, and only as many as must do so are simulated")


def my_cnf(reading: Reading, text: str, path: str) -> Iterator[Entry]:
    group = ""
    for entry in _lines_with_includes(reading, text, path, {"!include": "", "!includedir": "/*.cnf"}):
        if entry.path != path:
            yield entry
        elif entry.key.startswith("["):
            group = (entry.key + entry.text).strip("[] ").lower()
        elif not entry.key.startswith(";"):
            yield entry._replace(key=f"{group}.{entry.key}" if group else entry.key)


def mysql(reading: Reading, entries: list[Entry]) -> None:
    """Read the server's groups of my.cnf into `reading`. Groups such as [mysqld2] are instances."""
    options = []
    for entry in entries:
        group, _, key = entry.key.rpartition(".")
        prefix, key = re.findall(r"(?si)(?:loose[-_])?(?:(skip|disable|enable)[-_](?=innodb))?(.*)", key)[0]
        value = "ON" if entry.value is None or not entry.text else entry.value
        if prefix.lower() in ("skip", "disable"):
            value = "OFF" if SWITCHES.get(str(value).lower()) else "ON"
        is_modelled = reading.product.find(key)
        options.append((group, entry, entry._replace(key=key, value=value if is_modelled else entry.value)))
    instance_groups = [group for group, _, _ in options if re.fullmatch(r"mysqld\d+", group)]
    instance_groups += [
        name
        for group, _, option in options
        if re.match(r"(mysqld|mariadbd?)[-.]", group) and reading.product.find(option.key)
        for name in ("mysqld", group)
    ]
    groups = (*GROUPS[reading.product.title], reading.choose("server group", dict.fromkeys(instance_groups)))
    server_options = [option for group, _, option in options if group in groups]
    reading.take(server_options)
    others = [entry for group, entry, _ in options if group not in groups and group not in instance_groups]
    reading.set_aside(entry for entry in others if not entry.scope)  # the groups of other programs in my.cnf
    reading.unused += [entry for entry in others if entry.scope]
    _note_other_isolation_level(reading, server_options)


def cassandra(reading: Reading, entries: list[Entry]) -> None:
    """Read Cassandra's settings into `reading`, and note a driver's timeout that lacks its full name."""
    reading.take(entries)
    for entry in reading.unused:
        if entry.line and DRIVER_TIMEOUT.fullmatch(entry.key):
            reading.misplaced["basic.request.timeout"] = f"{entry.shown} ({entry.origin})"
