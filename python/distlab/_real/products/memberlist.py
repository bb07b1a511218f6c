"""The settings of HashiCorp's memberlist 0.7 and Serf 0.11, with the defaults of their `config.go`."""

from __future__ import annotations

from typing import Any

from distlab._real import durations
from distlab._real.omissions import Omission, given
from distlab._real.product import (
    Product,
    Reader,
    Setting,
    Values,
    count,
    note_idle,
    switch,
    word,
)

LAN = {
    "ProbeInterval": "1s",
    "ProbeTimeout": "500ms",
    "IndirectChecks": 3,
    "SuspicionMult": 4,
    "RetransmitMult": 4,
    "GossipInterval": "200ms",
    "GossipNodes": 3,
    "GossipToTheDeadTime": "30s",
    "PushPullInterval": "30s",
    "TCPTimeout": "10s",
}
WAN = LAN | {
    "ProbeInterval": "5s",
    "ProbeTimeout": "3s",
    "SuspicionMult": 6,
    "GossipInterval": "500ms",
    "GossipNodes": 4,
    "GossipToTheDeadTime": "60s",
    "PushPullInterval": "60s",
    "TCPTimeout": "30s",
}
LOCAL = LAN | {
    "ProbeTimeout": "200ms",
    "IndirectChecks": 1,
    "SuspicionMult": 3,
    "RetransmitMult": 2,
    "GossipInterval": "100ms",
    "GossipToTheDeadTime": "15s",
    "PushPullInterval": "15s",
    "TCPTimeout": "1s",
}
PROFILES = {"lan": LAN, "wan": WAN, "local": LOCAL}
RECONNECT_INTERVAL = "30s"
SUSPICION_MULT_MAX = 8  # memberlist awaits SuspicionMult - 2 confirmations; the model counts at most 6


def _positive_duration(value: object) -> float:
    seconds = durations.go(value)
    if seconds == 0:
        raise ValueError("expected a time above 0")
    return seconds


def _gossip_interval(value: object) -> float:
    seconds = durations.go(value)
    if seconds == 0:
        raise ValueError("expected a time above 0; to come close to no gossip, give one longer than the run")
    return seconds


def _profile_setting(name: str, read: Reader, parameter: str, note: str = "") -> Setting:
    """Make a setting whose default depends on the profile."""
    defaults = ", ".join(f"{profile} {values[name]}" for profile, values in PROFILES.items())
    return Setting(name, None, read, (parameter,), f"By profile: {defaults}. {note}".strip())


PROFILE_SETTINGS = (
    _profile_setting("ProbeInterval", _positive_duration, "probe_interval"),
    _profile_setting("ProbeTimeout", _positive_duration, "probe_timeout"),
    _profile_setting("IndirectChecks", count(0, 20), "indirect_probes"),
    _profile_setting("SuspicionMult", count(1, 1000), "suspicion_mult"),
    _profile_setting("RetransmitMult", count(1, 50), "retransmit_mult"),
    _profile_setting("GossipInterval", _gossip_interval, "period"),
    _profile_setting("GossipNodes", count(1, 100), "fanout"),
    _profile_setting(
        "GossipToTheDeadTime", durations.go, "gossip_to_dead", "After that, a dead member is forgotten."
    ),
    _profile_setting(
        "PushPullInterval", durations.go, "sync_interval", "It grows above 32 members; 0 means never."
    ),
    _profile_setting("TCPTimeout", _positive_duration, "sync_timeout"),
)


def _derive_cluster(values: Values) -> dict[str, Any]:
    if not values["serf"] and values["ReconnectInterval"] != durations.go(RECONNECT_INTERVAL):
        note_idle("ReconnectInterval", "without serf")

    parameters: dict[str, Any] = {}
    for setting in PROFILE_SETTINGS:
        value = values[setting.name]
        if value is None:
            value = setting.value(PROFILES[values["profile"]][setting.name])
        parameters[setting.parameters[0]] = value
    if parameters["probe_timeout"] > parameters["probe_interval"]:
        raise ValueError(
            f"ProbeTimeout ({parameters['probe_timeout']:g} s) must be at most ProbeInterval "
            f"({parameters['probe_interval']:g} s) in the model, although memberlist accepts more"
        )

    return parameters | {
        "simulate": "membership",
        "variant": "memberlist",
        "mode": "push",
        "lifeguard": True,
        "nodes": values["members"],
        "tcp_probe": not values["DisableTcpPings"],
        "sync_interval": parameters["sync_interval"] or None,
        "rejoin_interval": values["ReconnectInterval"] if values["serf"] else None,
        "crashes": 0,
        "warmup": 0,  # the cluster has formed when the run begins
    }


PRODUCTS: tuple[Product, ...] = (
    Product(
        "memberlist",
        "memberlist",
        "links.gossip_membership",
        None,
        "A cluster of HashiCorp's memberlist, alone or under Serf as in Consul: who is held alive or dead.",
        _derive_cluster,
        (
            Setting(
                "members",
                10,
                count(2, 100_000),
                ("nodes",),
                "The number of nodes in the cluster.",
                in_product="(NumMembers)",
            ),
            Setting(
                "profile",
                "lan",
                word(*PROFILES),
                tuple(setting.parameters[0] for setting in PROFILE_SETTINGS),
                "The defaults of the other settings. It does not set rtt, which belongs to your network.",
                in_product="(DefaultLANConfig, DefaultWANConfig or DefaultLocalConfig)",
            ),
            *PROFILE_SETTINGS,
            Setting("DisableTcpPings", "false", switch, ("tcp_probe",)),
            Setting(
                "serf",
                "false",
                switch,
                ("rejoin_interval",),
                "Whether it runs under Serf, as in Consul and Nomad. Only Serf tries dead members again, so "
                "without it a long partition never heals.",
                in_product="(serf.Create)",
            ),
            Setting(
                "ReconnectInterval", RECONNECT_INTERVAL, _positive_duration, ("rejoin_interval",), "Of Serf."
            ),
        ),
        (
            Omission(
                "Other limits for Lifeguard than the defaults: a probe takes up to 8 intervals, and a "
                "suspicion up to 6 times its shortest length.",
                settings=("AwarenessMaxMultiplier", "SuspicionMaxTimeoutMult"),
            ),
            Omission(
                "memberlist waits for SuspicionMult - 2 confirmations of a suspicion, and the model for at "
                "most 6.",
                given("suspicion_mult") > SUSPICION_MULT_MAX,
            ),
            Omission(
                "The size of packets and queues: a message of the model holds 16 updates.",
                settings=("UDPBufferSize", "HandoffQueueDepth", "EnableCompression"),
            ),
            Omission(
                "Members that leave on purpose or change their address, and that Serf gives up on a dead "
                "member after a day.",
                settings=("DeadNodeReclaimTime", "ReconnectTimeout", "TombstoneTimeout"),
            ),
        ),
    ),
)
