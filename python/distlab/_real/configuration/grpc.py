"""The rules by which a gRPC channel reads its service config.

They follow grpc-proto's service_config.proto and grpc-go's service_config.go. As in grpc-go, the case of a
key does not matter.
"""

from __future__ import annotations

import re

from distlab._base.checks import short
from distlab._real.configuration.reading import Entry, Reading, items, text_at

OUTLIER_DETECTION = ("outlier_detection_experimental", "outlier_detection")
DEFAULT_METHOD = "default"  # the instance for a name without a service, which matches all methods
# The preset's omissions name these sections as a whole. Their keys are not the preset's settings.
LEFT_OUT = re.compile(r"(?i)(hedgingPolicy|failurePercentageEjection)\.")
# The paths at which gRPC reads the preset's settings. It ignores the same names anywhere else.
# Go's Backoff is no part of a service config, so it has no other place than the top.
AT_THE_TOP = (
    r"loadBalancing(Policy|Config)|retryThrottling\.(maxTokens|tokenRatio)|(Backoff\.)?(Base|Max)Delay"
)
IN_A_METHOD = r"timeout|retryPolicy\.\w+"
IN_LEAST_REQUEST = "choiceCount"
IN_OUTLIER_DETECTION = r"interval|baseEjectionTime|maxEjectionPercent|successRateEjection(\.\w*)?"
IN_SUCCESS_RATE = "stdevFactor|requestVolume"
# A key that only a whole service config has. Other files may list settings by their names alone.
OF_A_SERVICE_CONFIG = re.compile(r"(?i)(methodConfig|loadBalancingConfig)\.\d+\.")
Section = dict[str, Entry]


def grpc(reading: Reading, entries: list[Entry]) -> None:
    """Read the channel's settings and those of the chosen method into `reading`."""
    configs = {entry.scope for entry in entries if OF_A_SERVICE_CONFIG.match(entry.key)}
    methods = items(entries, r"(?i)methodConfig\.\d+\.")
    balancing = [entry for entry in entries if re.match(r"(?i)loadBalancingConfig\.\d+\.", entry.key)]
    for entry in entries:
        if entry in balancing or entry.key.endswith("."):
            continue
        is_in_config = entry.scope in configs
        reading.take(reading.keep_placed([entry], AT_THE_TOP, "at the top") if is_in_config else [entry])
    for scope in dict.fromkeys(entry.scope for entry in balancing):  # it overrides loadBalancingPolicy
        in_file = [entry for entry in balancing if entry.scope == scope]
        _take_policy(reading, _find_first_policy(in_file, "loadBalancingConfig"))
    if method := _choose_method(reading, methods):
        _take_method(reading, method)


def _find_first_policy(entries: list[Entry], key: str) -> Section:
    """Remove a list of policies from `entries`, and return its first one. The others are only fallbacks."""
    return next(iter(items(entries, rf"(?i){key}\.\d+\.")), {})


def _take_policy(reading: Reading, policy: Section) -> None:
    """Take a load balancing policy, whose keys all begin with its name."""
    if not policy:
        return
    first = next(iter(policy.values()))
    names = {key.partition(".")[0] for key in policy}
    if len(names) > 1 or "" in names:
        raise ValueError(f"{first.origin}: each load balancing policy must be an object with one key")
    name = names.pop()
    options = [entry._replace(key=key.partition(".")[2]) for key, entry in policy.items()]
    if name not in OUTLIER_DETECTION:
        reading.take([first._replace(key="loadBalancingConfig", value=name)])
    elif child := _find_first_policy(options, "childPolicy"):
        _take_policy(reading, child)
    else:
        raise ValueError(f"{first.origin}: {name} needs a childPolicy")
    known = IN_OUTLIER_DETECTION if name in OUTLIER_DETECTION else IN_LEAST_REQUEST
    for entry in reading.keep_placed(options, known, f"in {name}"):
        section, dot, key = entry.key.partition(".")
        if dot and section.lower() == "successrateejection":
            reading.take([entry._replace(key=section, value=True)])
            for inner in reading.keep_placed([entry._replace(key=key)], IN_SUCCESS_RATE, f"in {section}"):
                _take_option(reading, inner)
        else:
            _take_option(reading, entry)


def _take_option(reading: Reading, entry: Entry) -> None:
    """Take an entry of a policy or method, unless it only marks an empty object."""
    if section := LEFT_OUT.match(entry.key):
        reading.unused.append(entry._replace(key=section[1]))
    elif entry.key and not entry.key.endswith("."):
        reading.take([entry])


def _choose_method(reading: Reading, methods: list[Section]) -> Section | None:
    """Return the entry of methodConfig to simulate, without its names. A later file overrides a name."""
    by_name: dict[str, Section] = {}
    seen = set()
    for method in methods:
        entries = [entry._replace(key=key.lower()) for key, entry in method.items()]
        first = entries[0]
        names = [_name_method(name) for name in items(entries, r"name\.\d+\.")]
        if not names:
            reading.notes.append(f"{first.origin}: gRPC skips an entry of methodConfig that has no name.")
        options = {key: entry for key, entry in method.items() if not re.match(r"(?i)name\.\d+\.", key)}
        for name in names:
            if (first.scope, name) in seen:
                raise ValueError(f"{first.origin}: methodConfig names {short(name)} more than once")
            seen.add((first.scope, name))
            by_name[name] = options
    if reading.instance is None and len(set(map(id, by_name.values()))) == 1:
        by_name = dict([next(iter(by_name.items()))])  # one entry for several methods leaves no choice
    chosen = reading.choose("method", by_name)
    return None if chosen is None else by_name[chosen]


def _name_method(name: Section) -> str:
    """Return "service/method", "service" for all its methods, or DEFAULT_METHOD."""
    service, method = text_at(name, "service"), text_at(name, "method")
    if method and not service:
        raise ValueError(f"{name['method'].origin}: a name in methodConfig has a method, but no service")
    return f"{service}/{method}" if method else service or DEFAULT_METHOD


def _take_method(reading: Reading, method: Section) -> None:
    retry_keys = {
        key.lower(): entry for key, entry in method.items() if key.lower().startswith("retrypolicy.")
    }
    if retry_keys and not text_at(retry_keys, "retrypolicy.retryablestatuscodes"):
        origin = next(iter(retry_keys.values())).origin
        raise ValueError(f"{origin}: retryPolicy also needs retryableStatusCodes, or gRPC does not accept it")
    for entry in reading.keep_placed(method.values(), IN_A_METHOD, "in a method"):
        _take_option(reading, entry)
