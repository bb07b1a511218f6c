"""The settings of PostgreSQL's streaming replication, as chapter 19 of its manual has them."""

from __future__ import annotations

import math
import re
from typing import Any, NamedTuple

from distlab._base.checks import short
from distlab._real import durations
from distlab._real.omissions import CUTS, Omission, chosen, fault, given, result, setting
from distlab._real.product import SWITCHES, Product, Setting, Values, word

LEVELS = {
    "off": "memory",
    "local": "local",
    "remote_write": "received",
    "on": "flushed",
    "remote_apply": "applied",
}
WAL_BLOCK_SIZE = 8192
FLUSH_AFTER = 1 << 20  # bytes; the default of wal_writer_flush_after
IDLE_ROUNDS = 50  # idle rounds after which the WAL writer hibernates
STREAMING_DELAY = 30  # s; the default of max_standby_streaming_delay
NAME = r'(?:"(?:[^"]|"")+"|[\w$]+|\*)'
NAMES = rf"{NAME}(?:\s*,\s*{NAME})*"
COUNTED = re.compile(rf"(?:(first|any)\s+)?(\d{{1,9}})\s*\(\s*({NAMES})\s*\)", re.IGNORECASE)


class Standbys(NamedTuple):
    """A parsed synchronous_standby_names: the method, the confirmations needed and the standbys listed."""

    ack: str
    waited_for: int
    listed: int
    eligible: float = math.inf  # how many standbys can confirm


def _read_standbys(value: object) -> Standbys:
    text = str(value).strip()
    text = text[1:-1].strip() if len(text) > 1 and text[0] == text[-1] == "'" else text
    if text in ("", '""'):
        return Standbys("async", 1, 1)
    match = COUNTED.fullmatch(text)
    method, count, listed = (match[1] or "first", int(match[2]), match[3]) if match else ("first", 1, text)
    if not isinstance(value, str) or not re.fullmatch(NAMES, listed) or count == 0:
        hint = ". A name with a hyphen or a dot needs double quotes" if re.search("[-.]", text) else ""
        raise ValueError(
            f"expected text such as 'a, b', 'FIRST 1 (a, b)' or 'ANY 2 (*)', not {short(value)}{hint}"
        )
    names = re.findall(NAME, listed)
    if count > len(names) and "*" not in names:
        raise ValueError(f"{short(value)} waits for {count} standbys and lists {len(names)}: nothing commits")
    return Standbys(method.lower(), count, max(count, len(names)), math.inf if "*" in names else len(names))


def _read_commit_level(value: object) -> str:
    """Read synchronous_commit, which also takes the other spellings of on and off."""
    return word(*LEVELS)(SWITCHES.get(str(value).strip(" '\"").casefold(), value))


def _derive_replication(values: Values) -> dict[str, Any]:
    standbys, level = values["synchronous_standby_names"], values["synchronous_commit"]
    if not 0.001 <= values["wal_writer_delay"] <= 10:
        raise ValueError(f"wal_writer_delay must be from 1 ms to 10 s, not {values['wal_writer_delay']:g} s")
    if values["wal_retrieve_retry_interval"] < 0.001:
        raise ValueError("wal_retrieve_retry_interval must be at least 1 ms")
    return {
        "followers": standbys.listed,
        "ack": standbys.ack,
        "ack_count": standbys.waited_for,
        "ack_level": LEVELS[level],
        "ship_level": "flushed",
        "flush_interval": values["wal_writer_delay"],
        "flush_page": WAL_BLOCK_SIZE if level == "off" else None,
        "fsync_spread": 0.01,
        "apply_workers": 1,
        "apply_delay": values["recovery_min_apply_delay"] or None,
        "failover": "manual",
        "reconnect_interval": values["wal_retrieve_retry_interval"],
    }


def _can_hit_standby(row: dict[str, Any]) -> bool:
    """Whether a fault can hit a standby."""
    return bool(row["node"] != 0 if row["target"] == "node" else row["target"] != "leader")


def _has_duration(row: dict[str, Any]) -> bool:
    return row["duration"] is not None


WAITS = ~chosen("ack", "async") & chosen("ack_level", "received", "flushed", "applied")
AT_RANDOM = given("pause_rate") | given("partition_rate")
STANDBY_FAILS = fault("crash", "pause", *CUTS, where=_can_hit_standby) | AT_RANDOM | given("crash_rate")
PRIMARY_ALONE = fault(*CUTS) & ~fault("crash")
LINK_RETURNS = fault(*CUTS, where=_has_duration) | given("partition_rate")
PRIMARY_RETURNS = fault("crash", where=lambda row: _has_duration(row) and not _can_hit_standby(row)) | given(
    "crash_rate"
)
FLUSHED = given("write_rate") * given("flush_interval")  # writes flushed in each round of the WAL writer

STANDBY = Product(
    "postgresql_standby",
    "PostgreSQL",
    "replication.leader_follower_store",
    "postgresql_standby",
    "A PostgreSQL primary with the standbys that it lists, or with one. An operator promotes a standby.",
    _derive_replication,
    (
        Setting(
            "synchronous_commit",
            "on",
            _read_commit_level,
            ("ack_level", "flush_page"),
            "Waits for a standby only if synchronous_standby_names lists one.",
        ),
        Setting(
            "synchronous_standby_names",
            "",
            _read_standbys,
            ("ack", "ack_count", "followers"),
            "Empty by default: no write waits for a copy.",
        ),
        Setting(
            "wal_writer_delay",
            "200ms",
            durations.postgresql(1, 10_000),
            ("flush_interval",),
            "With synchronous_commit = off, a standby gets a commit only when the WAL writer flushes it.",
        ),
        Setting(
            "recovery_min_apply_delay",
            0,
            durations.postgresql(),
            ("apply_delay",),
            "Of all standbys. With remote_apply, every commit waits this long: keep op_timeout above it.",
        ),
        Setting(
            "wal_retrieve_retry_interval",
            "5s",
            durations.postgresql(1),
            ("reconnect_interval",),
            "A standby that is refused waits this long, and so do the commits that need it.",
        ),
    ),
    (
        Omission(
            "Early flushes with synchronous_commit = off: after wal_writer_flush_after, or a long idle time.",
            chosen("ack_level", "memory")
            & ((FLUSHED * given("write_size") > FLUSH_AFTER) | (FLUSHED * IDLE_ROUNDS < 1)),
            settings=("wal_writer_flush_after",),
        ),
        Omission(
            "FIRST passes over a silent standby after wal_sender_timeout; the model takes failover_timeout.",
            WAITS
            & chosen("ack", "first")
            & (given("followers") > given("ack_count"))
            & (fault("pause", *CUTS, where=_can_hit_standby) | AT_RANDOM),
            settings=("wal_sender_timeout",),
        ),
        Omission(
            "A commit in PostgreSQL waits for standbys without limit; the model's gives up after op_timeout.",
            WAITS
            & (STANDBY_FAILS | PRIMARY_ALONE | given("apply_delay") | given("replay_lock"))
            & (result("success_ratio") < 1),
        ),
        Omission(
            "TCP's backoff after a silent cut. If the cut closes the connection, give cuts_disconnect=True.",
            LINK_RETURNS & ~given("cuts_disconnect"),
        ),
        Omission(
            "A standby reconnects only when it has replayed all that it has; the model's does not wait.",
            (LINK_RETURNS | PRIMARY_RETURNS)
            & (given("apply_delay") | given("replay_lock") | given("long_txn")),
        ),
        Omission(
            "Standbys that synchronous_standby_names does not list: all followers of the model can confirm.",
            WAITS & (given("followers") > setting("synchronous_standby_names", lambda s: s.eligible)),
        ),
        Omission(
            "Queries that are cancelled after max_standby_streaming_delay, replication slots, and cascades.",
            given("replay_lock") > STREAMING_DELAY,
            settings=("max_standby_streaming_delay", "primary_slot_name", "max_slot_wal_keep_size"),
        ),
    ),
)

PRODUCTS: tuple[Product, ...] = (STANDBY,)
