"""Read prometheus.yml, rule files and Alertmanager's route, and translate simple alert expressions."""

from __future__ import annotations

import math
import re
from typing import Any, NamedTuple

from distlab._real.configuration.reading import Entry, Reading, items, numbered, text_at
from distlab._real.products.prometheus import SCRAPE_INTERVAL

# The settings that `global` in prometheus.yml and Alertmanager's `route` can have.
SECTIONS = {"global": "scrape_interval|evaluation_interval", "route": "group_wait|(group|repeat)_interval"}
BUDGET = 0.001  # the error budget of the model's default objective
EXPRESSION_MAX = 600  # characters, without labels and names
NUMBER = r"(?:\d+\.?\d*|\.\d+)(?:e-?\d)?"
FACTOR = rf"\(*(?:\(1-{NUMBER}\)|{NUMBER})\)*"
RATIO = re.compile(r"(100\*)?(1-)?\[(\w+)\](?:/\[\3\]|!)(\*100)?")
COMPLEMENT = re.compile(r"\(*\[\w+\](?:\)*/\(*\[\w+\]|!)\)*")  # what may follow "1-"
# These substitutions reduce a PromQL expression to its structure. In the result, [5m] is a rate over 5
# minutes, and [5m]! is an error ratio from a recording rule.
REDUCTIONS = (
    (r""""(?:\\.|[^"\\])*+"|'[^']*'|#[^\n]*""", ""),
    (r"\{[^{}]*\}|\b(?:by|without|on|ignoring)\s*\([^()]*\)", " "),
    (r"\b(?:rate|increase)\s*\(\s*[\w:]*\s*\[(\w+)\]\s*\)", r"[\1]"),
    (r"(?<![\w:])(?=[\w:]*(?:error|burn))[\w:]*(?:ratio_rate|burnrate)(\d+[smhdw])\b", r"[\1]!"),
    (r"\bmax\s*(?=\(\s*\[\w+\]!)", ""),
    (r"\band\b", "&"),
    (r"\bor\b", "|"),
    (r"\bsum\b|\s+", ""),
)


class Comparison(NamedTuple):
    """The condition "the error ratio over `window` exceeds `threshold`", with its error `budget`."""

    window: float
    threshold: float
    budget: float


def _split_operands(text: str, operator: str) -> list[str]:
    """Split a text at an operator outside parentheses, after removing any that enclose the whole text."""
    depth, parts, is_enclosed = 0, [""], text.startswith("(") and text.endswith(")")
    for k, letter in enumerate(text):
        depth += (letter == "(") - (letter == ")")
        is_enclosed &= depth > 0 or k == len(text) - 1
        if letter == operator and not depth:
            parts.append("")
        else:
            parts[-1] += letter
    return _split_operands(text[1:-1], operator) if is_enclosed else parts


def _is_complement(text: str) -> bool:
    """Whether an expression has the form 1 - ratio, possibly multiplied by a factor as a whole."""
    terms = _split_operands(text, "-")
    if len(terms) == 2:
        return terms[0] == "1" and bool(COMPLEMENT.fullmatch(terms[1]))
    factors = _split_operands(text, "*")
    return len(factors) == 2 and any(map(_is_complement, factors))


def _parse_comparison(text: str) -> Comparison | None:
    left, *right = _split_operands(text.replace(">=", ">"), ">")
    ratio = RATIO.fullmatch(re.sub("[()]", "", left))
    if not ratio or len(right) != 1 or not re.fullmatch(rf"{FACTOR}(?:\*{FACTOR})?", right[0]):
        return None
    if ratio[2] and not _is_complement(left):
        return None
    written = re.findall(rf"(\(1-)?({NUMBER})", right[0])
    factors = [round(1 - float(number), 12) if rest else float(number) for rest, number in written]
    scale = 100 if ratio[1] or ratio[4] else 1
    threshold, budget = math.prod(factors) / scale, min(factors) / scale if len(factors) == 2 else BUDGET
    window = SCRAPE_INTERVAL.value(ratio[3])
    return Comparison(window, threshold, budget) if 0 <= threshold < 1 and budget > 0 else None


def condition(expression: str) -> dict[str, Any]:
    """Translate an alert expression into model parameters, or return {} if its form is not supported.

    Supported are one comparison with a threshold, and one or two pairs of burn-rate windows.
    """
    text = expression
    for pattern, replacement in REDUCTIONS:
        text = re.sub(pattern, replacement, text)
    if len(text) > EXPRESSION_MAX or re.search(r"_sum\b", expression):  # _sum gives a mean, not a ratio
        return {}
    # A ratio of rate() and increase() is off by a factor of the window length.
    if len(set(re.findall(r"\b(rate|increase)\s*\(", expression))) > 1:
        return {}
    terms = [list(map(_parse_comparison, _split_operands(term, "&"))) for term in _split_operands(text, "|")]
    if len(terms) > 2 or any(len(term) > 2 or None in term for term in terms):
        return {}
    pairs = sorted(sorted(filter(None, term), reverse=True) for term in terms)
    fast, slow = pairs[0][0], pairs[-1][0]
    is_total = re.search(r"\bsum\b", expression) and not re.search(r"\b(by|without)\s*\(", expression)
    scope = {"alert_scope": "total"} if is_total else {}
    if pairs == [[fast]]:
        return {"policy": "threshold", "threshold": fast.threshold, "alert_window": fast.window} | scope
    # Equal windows mean two different ratios, not a long and a short window.
    if any(len(pair) == 2 and pair[0].window == pair[1].window for pair in pairs):
        return {}
    window_ratios = {pair[-1].window / pair[0].window for pair in pairs}
    if len(window_ratios) > 1 or any(pair[0].threshold != pair[-1].threshold for pair in pairs):
        return {}
    parameters = {
        "policy": "burn_rate",
        "slo": round(1 - fast.budget, 12),
        "short_share": window_ratios.pop(),
    }
    for name, comparison in (("fast", fast), ("slow", slow)):
        parameters |= {
            f"{name}_burn": round(comparison.threshold / fast.budget, 9),
            f"{name}_window": comparison.window,
        }
    return parameters | scope


def _extract_alert(reading: Reading, entries: list[Entry]) -> list[Entry]:
    """Remove all rules from `entries`, and return the settings of the chosen alert's group and of the alert.

    The alert's condition is added to `reading.parameters`.
    """
    alerts = []
    groups = [list(group.values()) for group in items(entries, r"(spec\.)?groups\.\d+\.")]
    for group in (*groups, entries):
        rules = items(group, r"(rules\.)?\d+\.|(?=(alert|expr)$)")
        alerts += [([] if group is entries else group, rule) for rule in rules if "record" not in rule]
    names = numbered([text_at(rule, "alert", "without a name") for _, rule in alerts])
    name = reading.choose("alert", names)
    if name is None:
        reading.assume("policy", "The configuration has no alert, so the model's burn rates are simulated")
        return []
    group, rule = alerts[names.index(name)]
    group = [
        group_entry
        for group_entry in group
        if group_entry.key != "interval" or not re.fullmatch("0[a-z]*", group_entry.text)
    ]  # Prometheus treats an interval of 0 as not set
    reading.parameters |= condition(text_at(rule, "expr"))
    if not reading.parameters and "policy" not in reading.changed:
        reading.notes.append(
            "The expr is not used: the model follows only a ratio of errors above a threshold, and burn "
            "rates. Describe the condition with the parameters policy, threshold and alert_window."
        )
    placed = [
        *reading.keep_placed(group, "interval", "in a group of rules"),
        *reading.keep_placed(rule.values(), "for|keep_firing_for", "in a rule"),
    ]
    return [entry for entry in placed if entry.key not in ("name", "alert", "expr")]


def prometheus(reading: Reading, entries: list[Entry]) -> None:
    """Read the files into `reading`. A group's interval and a job's scrape_interval override global ones."""
    has_alerts = reading.product.find("for")
    for entry in list(entries):
        if entry.key == "scrape_config_files" or (entry.key == "rule_files" and has_alerts):
            entries.remove(entry)
            already_read = set(reading.files)
            included = (
                included_entry
                for name in entry.text.split(",")
                if name
                for included_entry in reading.include(entry, name)
            )
            entries += [
                included_entry for included_entry in included if included_entry.path not in already_read
            ]
    jobs = items(entries, r"scrape_configs\.\d+\.")
    alert = _extract_alert(reading, entries) if has_alerts else []
    for entry in entries:
        section, _, key = entry.key.partition(".")
        if key and section in SECTIONS:
            reading.take(reading.keep_placed([entry._replace(key=key)], SECTIONS[section], f"in {section}"))
        else:
            reading.take([entry])
    reading.take(alert)
    names = numbered([text_at(job, "job_name") for job in jobs])
    placed = [reading.keep_placed(job.values(), "scrape_interval", "in a job") for job in jobs]
    reading.take_common("job", dict(zip(names, placed, strict=True)))
