"""Simulate standard failures with given Kafka settings and with advised ones, and count what each loses."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import IO, Any

import numpy as np

from distlab._base import notices
from distlab._base.aliases import FilePath, Quantity
from distlab._base.checks import DEFAULT_SEED, check_seed, integer, one_of, real, seconds
from distlab._base.notices import Notice
from distlab._base.reachable_code import digest_value
from distlab._diagnostics.studies import keeps_warnings
from distlab._engine.sweep import sweep
from distlab._inputs.call import state_exactly
from distlab._inputs.model import find
from distlab._real.products.kafka.config import JAVA, LIBRDKAFKA, MODEL, Config, Doubt
from distlab._real.products.kafka.files import Files, changed
from distlab._real.products.kafka.settings import OVERRIDDEN_BY
from distlab._studies.kafka.failures import (
    LENGTHS,
    broker_failures,
    consumer_failures,
    parse_failures,
    remedies,
)
from distlab._studies.kafka.report import SYMPTOMS, Advice, Counts, KafkaWhatIf
from distlab._studies.whatif import steady
from distlab._studies.whatif.judged import BASE
from distlab._studies.whatif.study import Variants, named_variants

Source = FilePath | bytes | IO[str] | IO[bytes] | Mapping[str, object]  # a str may be the text itself

HEAL_TIME = 180
# The columns of the report, as sums of the model's metrics.
SUMS = {
    "sent": ("records_sent",),
    "lost": ("records_lost", "records_skipped", "reset_skipped"),
    "duplicated": ("records_duplicated", "reprocessed"),
    "reordered": ("records_reordered",),
    "refused": ("records_refused",),
    "unknown": ("records_unknown", "records_pending"),
    "offline": ("records_offline",),
    "longest_write": ("latency_max",),
}


class Trials:
    """Runs settings through failures with common random numbers, each combination once."""

    def __init__(
        self,
        files: Files,
        workload: dict[str, Any],
        call: dict[str, Any],
        lengths: Mapping[str, float] = LENGTHS,
    ) -> None:
        self.workload, self.call = workload, call
        self.failures = broker_failures(workload["brokers"], lengths)
        if "consumer" in files.roles:
            self.failures |= consumer_failures(workload["consumers"], lengths)
        self._done: dict[str, Counts] = {}
        self._backlogged: set[str] = set()  # the keys of runs in which writes take ever longer

    def parameters(self, config: Config, failure: str) -> dict[str, Any]:
        """All that the model needs for one failure."""
        case = self.failures[failure]
        rate = self.workload["arrival_rate"] * case.load
        common = {"consumers": 0, "heal_time": HEAL_TIME, "arrival_rate": rate}
        return state_exactly(MODEL, config.parameters | self.workload | common | case.parameters)

    def counts(self, config: Config, failure: str) -> Counts:
        """The value of each column in each repetition."""
        parameters = self.parameters(config, failure)
        key = digest_value(parameters)
        if key not in self._done:
            # Silence the model's warnings: they use its parameter names, and the report's notes use Kafka's.
            with notices.recording(silent=True):
                swept = sweep(MODEL, **parameters, **self.call)
            if failure == "none":  # only a run without a failure is expected to reach a steady state
                steady.examine(swept, self.call["threads"])
                if any(drift.name == "latency" and drift.direction > 0 for drift in swept.data.unsettled):
                    self._backlogged.add(key)
            rows = swept.array.reshape(-1)
            totals = {
                name: np.sum([rows[m] for m in parts], axis=0, dtype=float) for name, parts in SUMS.items()
            }
            if parameters["consumers"]:
                totals["offline"] += rows["unconsumed"]
            self._done[key] = totals
        return self._done[key]

    def falls_behind(self, config: Config) -> bool:
        """Whether the runs without a failure, if they were made, show that writes take ever longer."""
        return digest_value(self.parameters(config, "none")) in self._backlogged

    def advice(self, config: Config, failure: str) -> Iterator[Advice]:
        """Yield advice for each symptom: apply all remedies, then remove each one that is not needed."""
        before = self._means(config, failure, {})
        of_consumers = "consumers" in self.failures[failure].parameters
        for symptom in (name for name in SYMPTOMS if before[name] > 0):
            changes = remedies(symptom, config.parameters, of_consumers)
            if self.workload["brokers"] < 3:
                changes.pop("replication.factor", None)
            best = self._means(config, failure, changes)[symptom]
            if best > before[symptom] / 2:
                changes = {}
            for name in list(changes):
                fewer = {key: value for key, value in changes.items() if key != name}
                if self._means(config, failure, fewer)[symptom] <= best:
                    changes = fewer
            yield Advice(failure, symptom, changes, before, self._means(config, failure, changes))

    def _means(self, config: Config, failure: str, changes: dict[str, str]) -> dict[str, float]:
        try:
            config = Config(config.given | changed(changes, "advice"))
        except ValueError:  # Kafka would refuse this combination
            return dict.fromkeys(SUMS, np.inf)
        counts = self.counts(config, failure)
        longest = float(np.fmax.reduce(counts["longest_write"]))
        return {name: float(values.mean()) for name, values in counts.items()} | {"longest_write": longest}


@keeps_warnings
def whatif_kafka(
    *files: Source,
    broker: Source | Sequence[Source] | None = None,
    topic: Source | Sequence[Source] | None = None,
    producer: Source | Sequence[Source] | None = None,
    consumer: Source | Sequence[Source] | None = None,
    client: str | None = None,
    overrides: Mapping[str, object] | None = None,
    variants: Variants | None = None,
    failures: Sequence[str] | Mapping[str, Quantity] | None = None,
    asserts: Sequence[str] = (),
    advice: bool = True,
    brokers: int | None = None,
    consumers: int = 2,
    producers: int = 1,
    arrival_rate: float = 100,
    record_size: float = 1000,
    process_time: Quantity | None = None,
    reps: int = 10,
    seed: int | None = DEFAULT_SEED,
    confidence: float = 0.95,
    threads: int | None = None,
    progress: bool | Callable[[int, int], object] | None = None,
) -> KafkaWhatIf:
    """Count the records that Kafka settings lose, duplicate, reorder and refuse under standard failures.

    Parameters
    ----------
    *files : path, text, bytes or open file
        Properties, YAML, JSON, variables or a log. Its name, or else its keys, tell whose settings it holds.
    broker, topic, producer, consumer : like a file, or a dict, or a list of these
        Settings whose role is stated. Whatever is not set has the default of Kafka 4.1.
    client : "java" or "librdkafka", optional
        Whose names and defaults the clients have, if their files do not tell.
    overrides : dict, optional
        Settings that replace those of the files, such as ``{"replication.factor": 3}``.
    variants : dict, list of dict, or dict label -> dict, optional
        Changes to compare with the files, such as ``{"acks": "all"}``.
    failures : list of str, or dict name -> length, optional
        Names of the failures to run, by default all; see "Kafka failures" in the manual.
        "isolation=60s" also sets how long that failure lasts.
    asserts : list of str
        Such as "disk_loss.lost <= 0", or "duplicated <= base" for the sum over all failures. In
        "longest_write", a "refused" or "unknown" write is infinitely slow, unless asserts bound these.
    advice : bool
        Whether to search for the settings that help.
    brokers, consumers, producers, arrival_rate, record_size, process_time
        What the files do not say. By default there are 3 brokers, or as many as replicas if that is more,
        and a consumer needs "0.1ms" to process a record.
    reps, seed, confidence, threads, progress
        As in ``dl.sweep``.

    Returns a KafkaWhatIf. Settings that Kafka would reject raise a ValueError with file and line.
    """
    sources_by_role = {
        None: files,
        "broker": broker,
        "topic": topic,
        "producer": producer,
        "consumer": consumer,
    }
    configs = _configs(parsed_files := _read(sources_by_role, client), overrides, variants)
    workload = _workload(configs, brokers, consumers, arrival_rate, record_size, process_time) | _producers(
        producers
    )
    _check_size(parsed_files, workload["record_size"])
    call = {"reps": integer("reps", reps, 2, 100_000), "seed": check_seed(seed), "confidence": confidence}
    lengths = parse_failures(failures or [])
    if process_time is not None or consumer_failures(consumers).keys() & lengths:
        parsed_files.roles.add("consumer")
    trials = Trials(
        parsed_files, workload, call | {"threads": threads, "progress": progress}, LENGTHS | lengths
    )
    names = list(lengths or trials.failures)
    claims = _listed(asserts)
    report = KafkaWhatIf(parsed_files, configs, trials, names, claims, advice)
    if parsed_files.is_java_guessed and any(answer.verdict != "undecided" for answer in report.verdicts):
        # If librdkafka would refuse these settings, the client must be Java, and there is nothing to compare.
        with contextlib.suppress(ValueError):
            other = parsed_files.as_client(LIBRDKAFKA)
            configs = _configs(other, overrides, variants)
            _confirm_client(report, KafkaWhatIf(other, configs, trials, names, claims, False))
    of_runs = report._list_notes_on_runs()
    notices.record(Notice("event" if note in of_runs else "input", note) for note in report.warnings)
    return report


def _confirm_client(report: KafkaWhatIf, other: KafkaWhatIf) -> None:
    """Mark as undecided each verdict that differs in `other`, the report with librdkafka's defaults."""
    for k, (answer, theirs) in enumerate(zip(report.verdicts, other.verdicts, strict=True)):
        if answer.verdict not in (theirs.verdict, "undecided"):
            report._doubt(k)
            report.warnings.append(
                f"{answer.text!r} is undecided because the files do not tell their client, and librdkafka's "
                "defaults give another verdict than Java's; state the client (--client java or librdkafka)"
            )


def _read(stated: Mapping[str | None, object], client: str | None) -> Files:
    files = Files(None if client is None else one_of("client", client, (JAVA, LIBRDKAFKA)))
    for role, sources in stated.items():
        for source in sources if isinstance(sources, (list, tuple)) else [] if sources is None else [sources]:
            files.read(source, role)
    return files


def _check_size(files: Files, size: float) -> None:
    """Add a note and a caveat for each size limit that a record exceeds. The model has no such limits."""
    for limit, setting in files.size_limits:
        if limit < size:
            files.notes.append(f"{setting} would refuse records of {size:g} bytes; this is not simulated")
            files.doubts.append(Doubt(files.notes[-1]))


def _listed(texts: Sequence[str]) -> list[str]:
    return [texts] if isinstance(texts, str) else list(texts)


def _configs(
    files: Files, overrides: Mapping[str, object] | None, variants: Variants | None
) -> dict[str, Config]:
    """The settings of the base and of each variant."""
    configs = {BASE: Config(files.given | changed(overrides or {}, "override"))}
    for label, changes in named_variants(variants or {}).items():
        variant_settings = changed(changes, "variant")
        config = configs[label] = Config(configs[BASE].given | variant_settings)
        hidden = [name for name in variant_settings if OVERRIDDEN_BY.get(name) in config.given]
        config.notes += [f"{name} has no effect, because {OVERRIDDEN_BY[name]} is set" for name in hidden]
    files.roles.update(name.partition(".")[0] for c in configs.values() for name in c.given if c.stated(name))
    return configs


def _field_max(name: str) -> int:
    return int(find(MODEL).field(name).max)


def _producers(count: int) -> dict[str, int]:
    """Return the parameters for several producers. Each gets as many keys as a single producer has."""
    count = integer("producers", count, 1, _field_max("producers"))
    return {"producers": count, "keys": count * int(find(MODEL).field("keys").default)} if count > 1 else {}


def _workload(
    configs: dict[str, Config],
    brokers: int | None,
    consumers: int,
    rate: Quantity,
    size: Quantity,
    time: Quantity | None,
) -> dict[str, Any]:
    replicas = max(config.parameters["replication_factor"] for config in configs.values())
    brokers = max(3, replicas) if brokers is None else integer("brokers", brokers, 1, _field_max("brokers"))
    if brokers < replicas:
        raise ValueError(f"a replication factor of {replicas} needs at least as many brokers, got {brokers}")
    service = (
        {} if time is None else {"service": real("process_time", seconds("process_time", time), 1e-9, 1e5)}
    )
    return service | {
        "brokers": brokers,
        "consumers": integer("consumers", consumers, 1, _field_max("consumers")),
        "arrival_rate": real("arrival_rate", rate, 1, 100_000),
        "record_size": real("record_size", size, 1, 1e7),
    }
