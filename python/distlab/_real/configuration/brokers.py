"""Read the configurations of Kafka, in the same way as ``dl.whatif_kafka``, and of RabbitMQ."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping

from distlab._base.checks import naming
from distlab._readers.variables import KNOWN_VARIABLE
from distlab._real.configuration.reading import (
    Entry,
    Reading,
    how_to_set,
    items,
    model_default,
    numbered,
    text_at,
)
from distlab._real.product import count, letters, number
from distlab._real.products.kafka import APPLICATION_SETTINGS, Stated, spring
from distlab._real.products.kafka.files import Files

APPLICATION_NAMES = tuple(
    letters(name) for setting in APPLICATION_SETTINGS for name in (setting.name, *setting.aliases)
)
ROLE_PREFIX = re.compile(
    r"^(spring\.kafka\.|KAFKA_(CFG_)?)?((producer|consumer|topic|broker)\.)?(properties\.)?"
)
DEFINITIONS = ("load_definitions", "management.load_definitions", "definitions.local.path")
# If both a queue argument and a policy set one of these, the lower value applies.
LIMITS = ("message-ttl", "max-length", "delivery-limit", "consumer-timeout")
Item = Mapping[str, Entry]


def kafka(reading: Reading, sources: list[object], entries: list[Entry]) -> dict[str, bool]:
    """Read Kafka's files into `reading`, and return for each path whether nothing in it was understood."""
    files = Files(role_advice="begin each key with broker., topic., producer. or consumer.")
    spring_and_env_values = {
        item.key: item.value
        for item in entries
        if spring.is_spring(item.key) or KNOWN_VARIABLE.match(item.key)
    }
    for source in [*sources, spring_and_env_values] if spring_and_env_values else sources:
        files.read(source)
    for conflict, difference in files.rivals.items():
        if (name := reading.product.setting(conflict.setting).name) not in reading.own:
            raise ValueError(f"{difference}. {how_to_set(name)}")
    reading.take(Entry(name, Stated.of(stated)) for name, stated in files.given.items())
    used_names = set()
    for document in files.documents:
        reading.files += [] if document.kind == "dict" else [document.path]
        for key, value, line, _ in (entry for part in document.parts for entry in part.entries):
            if value and reading.product.find(name := ROLE_PREFIX.sub("", key)) in APPLICATION_SETTINGS:
                reading.take([Entry(name, value, document.path, line)])
                used_names.add(letters(name))
            elif value and "kafka" in key.lower() and letters(key).endswith(APPLICATION_NAMES):
                reading.unused.append(Entry(key, value, document.path, line))  # it has an unknown prefix
    for file, keys in files.not_modelled.items():
        reading.set_aside(
            Entry(key, "", file) for key in keys if letters(ROLE_PREFIX.sub("", key)) not in used_names
        )
    for doubt in files.doubts:
        if doubt.is_unread and (setting := reading.product.find(doubt.setting)):
            reading.misplaced[setting.name] = f"{setting.name} ({doubt.text.partition(': ')[0]})"
    for note in files.notes:
        if all(note != conflict.text for conflict in files.rivals) and note not in files.blanks.values():
            messages = reading.remarks if note in files.overrides else reading.notes
            messages.append(f"{note}.")
    reading.take(entry for entry in entries if entry.key not in spring_and_env_values)
    reading.is_whole |= bool(reading.files)
    if "broker" in files.roles and _has_several_partitions(files):
        brokers = model_default(reading, "brokers")
        reading.assume("brokers", f"The number of brokers is not read, so {brokers} are simulated")
    return {document.path: document in files.blanks for document in files.documents}


def _has_several_partitions(files: Files) -> bool:
    """Return whether the topic has several partitions. Only then does the number of brokers matter."""
    partitions = files.given.get("topic.partitions") or files.given.get("broker.num.partitions")
    return partitions is not None and partitions.text.strip() != "1"


def _entries_under(item: Item, prefix: str) -> dict[str, Entry]:
    """Return the entries whose keys start with `prefix`, keyed without that prefix and without "x-"."""
    stripped = (
        nested._replace(key=key.removeprefix(prefix))
        for key, nested in item.items()
        if key.startswith(prefix)
    )
    return {entry.key.removeprefix("x-"): entry for entry in stripped}


def _read_arguments(reading: Reading, queue: Item) -> dict[str, Entry]:
    """Return a queue's arguments. RabbitMQ ignores those whose names lack the prefix "x-"."""
    return _read_placed(reading, queue, "arguments.", r"x-.*", "in the arguments of a queue")


def _read_definition(reading: Reading, policy: Item) -> dict[str, Entry]:
    """Return a policy's settings, whose names do not have the prefix "x-"."""
    return _read_placed(reading, policy, "definition.", r"(?!x-).*", "in a policy")


def _read_placed(reading: Reading, item: Item, prefix: str, known: str, place: str) -> dict[str, Entry]:
    nested = [
        entry._replace(key=key.removeprefix(prefix)) for key, entry in item.items() if key.startswith(prefix)
    ]
    return {entry.key.removeprefix("x-"): entry for entry in reading.keep_placed(nested, known, place)}


def _applicable_policy(policies: list[dict[str, Entry]], queue: Item, kind: str) -> Item:
    """Return the matching policy with the highest priority; only that one applies."""
    matching: dict[float, list[Item]] = {}
    for policy in (policy for policy in policies if "pattern" in policy):
        try:
            matches = re.search(policy["pattern"].text, text_at(queue, "name"))
        except re.error:
            raise ValueError(f"{policy['pattern'].origin}: this pattern cannot be read") from None
        applies = text_at(policy, "apply-to", "all") in ("all", "queues", f"{kind}_queues")
        if matches and applies and text_at(policy, "vhost", "/") == text_at(queue, "vhost", "/"):
            with naming("priority"):
                matching.setdefault(number(-(2**63))(text_at(policy, "priority", "0")), []).append(policy)
    best = matching[max(matching)] if matching else [{}]
    if len(best) > 1:
        names = " and ".join(text_at(policy, "name") for policy in best)
        raise ValueError(f"the policies {names} match with the same priority, so RabbitMQ may apply either")
    return best[0]


def _limit_sort_key(entry: Entry) -> tuple[bool, int]:
    with naming(f"{entry.origin}: {entry.key}"):
        limit = count(-1)(entry.value)
    return limit < 0, limit


def _take_queue(reading: Reading, queue: Item, kind: str, policies: list[list[dict[str, Entry]]]) -> None:
    """Take a queue's settings into `reading`, merging its arguments with its policies.

    A queue argument overrides a policy, with two exceptions: for a limit the lower value applies, and for the
    overflow setting of a quorum queue the policy wins.
    """
    arguments = _read_arguments(reading, queue)
    kind = text_at(arguments, "queue-type", text_at(queue, "type", kind))
    if isinstance(requested_type := reading.own.get("x-queue-type"), str):
        kind = requested_type.lower()
    elif requested_type is not None and any(policies):
        reading.notes.append(f"The policies apply as to a {kind} queue, for each x-queue-type.")
    definitions = [_read_definition(reading, _applicable_policy(group, queue, kind)) for group in policies]
    for key, entry in (pair for definition in definitions for pair in definition.items()):
        if key == "delivery-limit" and kind == "classic":
            reading.notes.append(f"{entry.origin}: a classic queue ignores the policy's delivery-limit.")
        elif key not in arguments or (key == "overflow" and kind == "quorum"):
            arguments[key] = entry
        elif key in LIMITS:
            arguments[key] = min(arguments[key], entry, key=_limit_sort_key)
    reading.take([Entry("x-queue-type", kind), *arguments.values()])
    reading.unused += [
        other for key, other in queue.items() if not re.match(r"name|vhost|type|arguments\.", key)
    ]


def _unique_names(definitions: list[dict[str, Entry]]) -> list[str]:
    """Return a unique name for each queue or policy; one used in several virtual hosts becomes name@vhost."""
    pairs = [(text_at(item, "name", "without a name"), text_at(item, "vhost", "/")) for item in definitions]
    hosts = Counter(name for name, _ in set(pairs))
    return numbered([f"{name}@{host}" if hosts[name] > 1 else name for name, host in pairs])


def rabbitmq(reading: Reading, entries: list[Entry]) -> None:
    """Read rabbitmq.conf and definitions into `reading`.

    Simulate one queue or, if there is none, one policy.
    """
    already_read = set(reading.files)
    loaded = [
        included
        for candidate in entries
        if candidate.key in DEFINITIONS
        for included in reading.include(candidate, candidate.text)
    ]
    entries += [entry for entry in loaded if entry.path not in already_read]
    queues, policies = items(entries, r"queues\.\d+\."), items(entries, r"policies\.\d+\.")
    standalone_prefix = r"\d+\.|(?=(name|vhost|pattern|priority|apply-to)$|(definition|arguments)\.)"
    for item in (
        items(entries, standalone_prefix)
        if any(re.search(r"(definition|arguments)\.", candidate.key) for candidate in entries)
        else ()
    ):
        (policies if _entries_under(item, "definition.") else queues).append(item)
    parameters, hosts = items(list(entries), r"parameters\.\d+\."), items(entries, r"vhosts\.\d+\.")
    operators = [
        parameter | _entries_under(parameter, "value.")
        for parameter in parameters
        if text_at(parameter, "component") == "operator_policy"
    ]
    for entry in entries:
        if entry.key not in ("rabbit_version", "rabbitmq_version"):
            reading.take([entry])
        elif series := re.match(r"4\.\d+", entry.text):
            reading.take([entry._replace(key="version", value=series[0])])
        else:
            reading.notes.append("The definitions are not those of RabbitMQ 4, which the preset follows.")
    if not queues:
        for policy in [policy for policy in policies if text_at(policy, "apply-to") == "exchanges"]:
            policies.remove(policy)
            reading.remarks.append(f"The policy {text_at(policy, 'name')} is for exchanges, and is not used.")
    names = _unique_names(queues or policies)
    name = reading.choose("queue" if queues else "policy name", names)
    if name is not None and queues:
        queue, kind = queues[names.index(name)], text_at(reading.taken, "x-queue-type", "classic")
        for host in (host for host in hosts if text_at(host, "name") == text_at(queue, "vhost", "/")):
            default = text_at(host, "metadata.default_queue_type", text_at(host, "default_queue_type", kind))
            kind = kind if default == "undefined" else default
        _take_queue(reading, queue, kind, [policies, operators])
    elif name is not None:
        policy = policies[names.index(name)]
        if (target := text_at(policy, "apply-to")).endswith("_queues"):
            reading.take([Entry("x-queue-type", target.removesuffix("_queues"))])
        reading.take(_read_definition(reading, policy).values())
