"""What the search of a cluster has tried, and which settings of the cluster it has ignored."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, NamedTuple

from distlab._base.word_lists import join_words
from distlab._nodes.reach import Tally
from distlab._studies.search.settings import setting_text, settings_of_a_search

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster

SCOPE_ENTRIES = ("operations", "timeouts", "crashes", "duplicates", "partitions", "in_flight")
FAULTS = {"crashes": "a crash", "duplicates": "a duplicated message", "partitions": "a partition"}
KEY_OPTIONS = ("key_count", "keys")
REASONS = {  # why a built-in parameter has no effect, by its name or else by its group
    **dict.fromkeys(("crash_rate", "restart"), "set crashes instead"),
    **dict.fromkeys(("partition_rate", "partition"), "set partitions instead"),
    **dict.fromkeys(("pause_rate", "pause"), "any node may be slow at any time"),
    "duplicate": "set duplicates instead",
    "faults": "set crashes and partitions instead",
    "check_history": "every history is checked",
    "stop_on_violation": "a schedule ends at its first violation",
    **dict.fromkeys(("corrupt", "checksum"), "no message is corrupted"),
    **dict.fromkeys(("crash_disk", "Disks"), "disks are instant and never fail"),
    "links": "only the ordering and the loss between numbered nodes count",
    "Network": "every delay, order and loss of messages is tried",
    "Clocks": "a clock moves only when a timer of its node fires",
}
NO_TIME = "a search has steps, not time"


class Requests(NamedTuple):
    """The core's report on the clients of a search; see dlab_searched_requests in searched.h."""

    words: str | None
    by_type: dict[
        str, tuple[int, int, int]
    ]  # the nodes that got one and that served one, as bits; is it a read
    final: int
    unchecked: int
    most: int
    answered: int
    options: list[str]
    keys_max: int


def _format_nodes(bits: int, last: str = "and") -> str:
    ids = [f"n{k}" for k in range(bits.bit_length()) if bits >> k & 1]
    return f"n0 to {ids[-1]}" if len(ids) > 3 and len(ids) == bits.bit_length() else join_words(ids, last)


def _format_count(count: int, noun: str) -> str:
    return f"{count} {noun}{'' if count == 1 else 's'}"


def own_requests(cluster: Cluster) -> tuple[int, int]:
    """Return the numbers of ordinary and of final requests if the workload is a list; otherwise (-1, 0)."""
    if not isinstance(cluster.workload, list):
        return -1, 0
    final = sum(bool(isinstance(e, dict) and "type" not in e and e.get("final")) for e in cluster.workload)
    return len(cluster.workload) - final, final


def scope_tried(cluster: Cluster, texts: Mapping[str, str]) -> dict[str, str]:
    """The entries of the scope that apply to this cluster, defaults included."""
    search_fields = settings_of_a_search()
    names = SCOPE_ENTRIES[cluster.workload is None :]
    return {name: texts.get(name, setting_text(search_fields[name].default)) for name in names}


def untried(cluster: Cluster, tried: Mapping[str, str], keywords: Collection[str]) -> str:
    """Return a sentence on what the default scope leaves out; empty if the user has set all such entries."""
    missing = [words for name, words in FAULTS.items() if name not in keywords]
    if isinstance(cluster.workload, str) and "operations" not in keywords:
        missing.insert(0, f"more than {tried['operations']} requests")
    return f"The default scope is small: no schedule had {join_words(missing, 'or')}." if missing else ""


def list_kept_settings(settings: Mapping[str, object]) -> list[str]:
    """Return the names of those settings of the network that restrict what a search tries."""
    has_loss_effect = settings.get("loss") == 0 or settings.get("ordering") == "fifo"
    return ["ordering", "loss"] if has_loss_effect else ["ordering"]


def ignored_settings(cluster: Cluster, report: Requests, operations: int) -> dict[str, str]:
    """The settings of the cluster that the search does not follow, each with the reason."""
    groups = {field.name: field.group or "" for field in cluster.model.fields}
    kept = ["clients", *list_kept_settings(cluster.values())]
    ignored = {
        name: REASONS.get(name) or REASONS.get(groups[name], NO_TIME)
        for name, value in cluster.settings.items()
        if name not in kept and value is not None
    }
    if cluster.workload is None and cluster.settings.get("clients"):
        ignored["clients"] = "there is no workload"
    for name, value in cluster.options.items():
        if report.words is not None and name not in report.options:
            ignored[name] = "used only by the clients of a simulation"
        elif name in KEY_OPTIONS and value > report.keys_max:
            ignored[f"{name} beyond {report.keys_max}"] = "a search has no more keys"
    request_count, _ = own_requests(cluster)
    if 0 <= request_count < operations:
        ignored[f"operations beyond {request_count}"] = "your list has no more requests"
    return ignored


def requests_in_words(cluster: Cluster, report: Requests, clients: int) -> str:
    """Which requests were sent, how many, by whom and to which nodes."""
    if cluster.workload is None:
        return ""
    finals = f" Final reads went to {_format_nodes(report.final)}." if report.final else ""
    if report.words is None:
        return f"Up to {report.most} of your requests were sent in one schedule.{finals}"
    targets = 0
    for sent, _, _ in report.by_type.values():
        targets |= sent
    if not targets:
        return "No request was sent."
    return (
        f"{_format_count(clients, 'client')}, each with one node and one request at a time, sent up to "
        f"{_format_count(report.most, 'request')} in one schedule to {_format_nodes(targets)}. A request is "
        f"{report.words}.{finals}"
    )


def _gaps_of_a_list(cluster: Cluster, report: Requests, operations: int) -> list[str]:
    request_count, final = own_requests(cluster)
    if operations < request_count:
        return [f"Only {operations} of your requests were sent in one schedule, and no final one."]
    if report.answered < request_count:
        finals = ", so no final one was sent" if final else ""
        return [f"At most {report.answered} of your requests were answered in one schedule{finals}."]
    return []


def _gaps_of_a_workload(cluster: Cluster, report: Requests) -> list[str]:
    everywhere = (1 << len(cluster.nodes)) - 1
    unsent: dict[int, list[str]] = {}
    failed: dict[int, list[str]] = {}
    for name, (sent, succeeded, _) in report.by_type.items():
        unsent.setdefault(everywhere & ~sent, []).append(name)
        failed.setdefault(sent & ~succeeded, []).append(name)
    return [
        f"No {join_words(names, 'or')} {what} {_format_nodes(nodes, 'or')} in any schedule."
        for what, groups in (("was sent to", unsent), ("succeeded at", failed))
        for nodes, names in groups.items()
        if nodes
    ]


def tally_requests(report: Requests) -> list[Tally]:
    """The requests of a search.

    A small scope may not let every type succeed, such as a cas. So one read and one update are enough.
    """
    if report.words is None:  # a list of own requests may expect nothing but errors
        return [Tally("request", 1, report.answered, 1)] if report.most else []
    served = {is_read for _, succeeded, is_read in report.by_type.values() if succeeded}
    return [
        Tally(name, 1, succeeded, is_read not in served)
        for name, (sent, succeeded, is_read) in report.by_type.items()
        if sent
    ]


def gaps(cluster: Cluster, report: Requests, operations: int) -> list[str]:
    """Return sentences on requests that were never sent or served, for a search that found no violation."""
    if cluster.workload is None:
        return []
    if report.words is None:
        sentences = _gaps_of_a_list(cluster, report, operations)
    else:
        sentences = _gaps_of_a_workload(cluster, report)
    if report.unchecked:
        sentences.append(
            f"In some schedules no final read was served by {_format_nodes(report.unchecked, 'or')}."
        )
    return sentences
