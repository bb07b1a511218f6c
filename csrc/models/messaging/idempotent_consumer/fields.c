/* Parameters, metrics and output columns of the idempotent consumer. See idempotent_consumer.h. */
#include "models/messaging/idempotent_consumer/idempotent_consumer.h"

typedef dlab_idempotent_consumer_params fields_params;
typedef dlab_idempotent_consumer_metrics fields_metrics;

const dlab_field dlab_idempotent_consumer_fields[] = {
    DLAB_FIELD(
        fields_params, operation, .choices = DLAB_NAMES(DLAB_IDEMPOTENT_CONSUMER_OPERATIONS),
        .group = "Handler",
        .doc = "How a command changes its account: add 1, set the balance, set it if the version is the next "
               "(cas) or higher (upsert), add 1 if the version is higher, or fetch the balance from the "
               "source."),
    DLAB_FIELD(
        fields_params, guard, .is_assumption = true, .choices = DLAB_NAMES(DLAB_IDEMPOTENT_CONSUMER_GUARDS),
        .label = "Deduplication guard",
        .doc = "When the key is recorded: in one transaction with the effect, after a lookup and the effect, "
               "before the effect, or after the effect under a lease."),
    DLAB_FIELD(fields_params, external_effect, .max = 1,
               .doc = "Whether the effect is outside the database, so that a transaction cannot undo it."),
    DLAB_FIELD(fields_params, lease, .unit = "s", .dflt = 30, .min = 1e-6, .max = 1e6, .low = 0.001,
               .high = 60, .log_scale = true, .label = "Lease duration",
               .doc = "Time until a claim expires; a duplicate that meets it waits until then."),
    DLAB_FIELD(fields_params, compare_payload, .max = 1, .label = "Payload comparison",
               .doc = "Whether a 16-byte digest is stored with each key, so that a reused key is an error."),
    DLAB_FIELD(fields_params, service, DLAB_TIME, .text = "10ms", .low = 1e-3, .high = 1,
               .label = "Service time", .doc = "Time to apply a command."),
    DLAB_FIELD(fields_params, store_delay, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 0.1,
               .label = "Time per store call",
               .doc = "Time of one call to the store of keys, or to the source."),
    DLAB_FIELD(
        fields_params, store, .is_assumption = true, .choices = DLAB_NAMES(DLAB_IDEMPOTENT_CONSUMER_STORES),
        .dflt = CONSUMER_TABLE, .group = "Store of keys", .label = "Key store", .on = "window",
        .doc = "Where keys are kept: nowhere, in a table, in a table for dedup_window, or in filters."),
    DLAB_FIELD(fields_params, dedup_window, .unit = "s", .dflt = 86400, .min = 1e-3, .max = 1e8, .low = 60,
               .high = 604800, .log_scale = true, .label = "Deduplication window",
               .doc = "Time until a key expires; for filters, time until a new one is begun."),
    DLAB_FIELD(fields_params, key_bytes, DLAB_BYTES, .dflt = 16, .low = 8, .high = 128, .label = "Key size",
               .doc = "Size of a key in a table, including any overhead."),
    DLAB_FIELD(fields_params, filter_error, .dflt = 0.01, .min = 1e-12, .max = 0.5, .low = 1e-4, .high = 0.1,
               .log_scale = true, .label = "Target false-positive rate",
               .doc = "False-positive probability for which each filter is sized."),
    DLAB_FIELD(fields_params, filter_keys, .dflt = 10000, .min = 1, .max = 1e8, .low = 1000, .high = 1e5,
               .log_scale = true, .label = "Keys per filter",
               .doc = "Number of keys for which each filter is sized."),
    DLAB_FIELD(fields_params, generations, .dflt = 1, .min = 1, .max = CONSUMER_GENERATIONS_MAX, .low = 1,
               .high = 4, .label = "Filter generations",
               .doc = "Number of filters kept; with 1, all keys are forgotten at the end of each window."),
    DLAB_FIELD(fields_params, commands, .dflt = 10000, .min = 1, .max = 5e6, .low = 1000, .high = 30000,
               .log_scale = true, .group = "Commands",
               .doc = "Number of commands, each a deposit of 1; at most 4 in a search of schedules."),
    DLAB_FIELD(fields_params, arrival_rate, .unit = "1/s", .dflt = 1000, .min = 0.01, .max = 1e6, .low = 1,
               .high = 1e4, .log_scale = true, .doc = "Commands per second, evenly spaced."),
    DLAB_FIELD(fields_params, accounts, .dflt = 100, .min = 1, .max = 1e6, .low = 1, .high = 1e4,
               .log_scale = true, .doc = "Number of accounts; each command picks one uniformly."),
    DLAB_FIELD(fields_params, key_reuse, DLAB_SHARE, .low = 0, .high = 0.1,
               .label = "Commands that reuse a key",
               .doc = "Probability that a command reuses the previous key; no key is used more than twice."),
    DLAB_FIELD(fields_params, delay, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 0.1, .group = "Delivery",
               .label = "Delivery delay", .doc = "Time from sending a command to its first delivery."),
    DLAB_FIELD(fields_params, duplicate, .is_assumption = true, DLAB_SHARE, .dflt = 0.01, .low = 0,
               .high = 0.2, .label = "Commands delivered twice",
               .doc = "Probability that a command is delivered twice."),
    DLAB_FIELD(fields_params, concurrent_share, DLAB_SHARE, .dflt = 0.1, .label = "Concurrent duplicates",
               .doc = "Share of duplicates that reach another worker at the same time as the original."),
    DLAB_FIELD(fields_params, duplicate_delay, .is_assumption = true, .unit = "s", .max = 1e7,
               .text = "lognormal(median=30s, sigma=2)", .low = 1e-3, .high = 3600, .log_scale = true,
               .doc = "Time from the original to any other duplicate, and from a crash to the redelivery."),
    DLAB_FIELD(fields_params, reorder, DLAB_SHARE, .low = 0, .high = 0.5, .label = "Reordered commands",
               .doc = "Probability that a command is held back, so that later ones overtake it."),
    DLAB_FIELD(fields_params, reorder_delay, DLAB_TIME, .text = "exponential(1s)", .low = 0.01, .high = 10,
               .doc = "Time for which such a command is held back."),
    DLAB_FIELD(fields_params, crash_probability, DLAB_SHARE, .low = 0, .high = 0.1,
               .label = "Crash probability per step",
               .doc = "Probability that a worker crashes before a step, including the acknowledgement."),
    DLAB_FIELD(fields_params, crashes_max, .dflt = 3, .max = 100, .low = 0, .high = 5,
               .label = "Crash limit per command",
               .doc = "Largest number of crashes for one command; further crashes in faults only delay it."),
    DLAB_FIELD(fields_params, faults,
               DLAB_PLAN_FIELD(
                   "Crashes, pauses and slowness of the two instances of the consumer, nodes 0 and 1. They "
                   "take turns with the commands, and a duplicate goes to the other one. A crash interrupts "
                   "all deliveries of its instance. No fault begins after the last command.")),
    DLAB_FIELD(fields_params, interval, DLAB_INTERVAL, .dflt = 0.2, .low = 0.01, .high = 60,
               .group = "Series"),
    DLAB_END,
};

DLAB_DEFINE_VIOLATION_FIELDS(DLAB_IDEMPOTENT_CONSUMER_INVARIANTS);

const dlab_field dlab_idempotent_consumer_metric_fields[] = {
    DLAB_FIELD(fields_metrics, missed_duplicates, DLAB_MEASURED_SHARE,
               .doc = "Share of repeated deliveries that run the operation again."),
    DLAB_FIELD(fields_metrics, false_drops, DLAB_MEASURED_SHARE, .label = "New commands wrongly dropped",
               .doc = "Share of new commands that the store mistakes for duplicates."),
    DLAB_FIELD(fields_metrics, double_effects, DLAB_COUNTED, .label = "Duplicate effects",
               .doc = "Changes of a balance by a command that had already changed it."),
    DLAB_FIELD(fields_metrics, lost, DLAB_COUNTED, .label = "Lost commands",
               .doc = "Number of commands acknowledged without an effect, an error or a later balance that "
                      "includes them."),
    DLAB_FIELD(fields_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of commands that are never acknowledged, because an instance is down for good."),
    DLAB_FIELD(fields_metrics, mismatches, DLAB_COUNTED, .label = "Payload mismatches",
               .doc = "Commands rejected because their key was stored with another payload."),
    DLAB_FIELD(fields_metrics, balance, DLAB_COUNTED, .label = "Sum of final balances",
               .doc = "Sum of the final balances; it should equal commands."),
    DLAB_FIELD(fields_metrics, ledger_error, DLAB_COUNTED, .label = "Total error of balances",
               .doc = "Sum of the absolute differences between final balances and those at the source."),
    DLAB_FIELD(fields_metrics, wrong_accounts, DLAB_MEASURED_SHARE, .label = "Accounts with a wrong balance",
               .doc = "Share of accounts whose final balance differs from that at the source."),
    DLAB_FIELD(fields_metrics, newer_reads, DLAB_MEASURED_SHARE, .label = "Fetches of a newer balance",
               .doc = "Share of fetches that return a newer balance than that of their command."),
    DLAB_FIELD(fields_metrics, memory, .extreme = DLAB_LARGEST, .unit = "byte", .max = INFINITY,
               .label = "Peak size of the key store", .doc = "Largest size of the store of keys."),
    DLAB_FIELD(fields_metrics, evicted_keys, DLAB_COUNTED, .doc = "Keys that a full cuckoo filter has lost."),
    DLAB_FIELD(fields_metrics, added_latency, DLAB_MEASURED_TIME,
               .doc = "Time that a delivery waits for the store, the source or a claimed key."),
    DLAB_FIELD(fields_metrics, deliveries, DLAB_COUNTED,
               .doc = "Number of deliveries, including repeated ones."),
    DLAB_GROUP(fields_metrics, invariants, violation_fields),
    DLAB_END,
};

const dlab_field dlab_idempotent_consumer_columns[] = {
    DLAB_FIELD(dlab_idempotent_consumer_row, time, .unit = "s", .max = INFINITY, .doc = "End of the step."),
    DLAB_FIELD(dlab_idempotent_consumer_row, command, DLAB_COUNTED, .doc = "Number of the command, from 0."),
    DLAB_FIELD(dlab_idempotent_consumer_row, delivery, DLAB_COUNTED,
               .doc = "Number of its delivery, from 0."),
    DLAB_FIELD(dlab_idempotent_consumer_row, account, DLAB_COUNTED, .doc = "Its account."),
    DLAB_FIELD(dlab_idempotent_consumer_row, step, .choices = DLAB_NAMES(DLAB_IDEMPOTENT_CONSUMER_RESULTS),
               .doc = "What the worker did."),
    DLAB_FIELD(dlab_idempotent_consumer_row, balance, DLAB_COUNTED,
               .doc = "Balance of the account afterwards."),
    DLAB_END,
};

#define SAMPLE(...) DLAB_FIELD(dlab_idempotent_consumer_sample, __VA_ARGS__)
const dlab_field dlab_idempotent_consumer_sample_columns[] = {
    SAMPLE(time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START, .doc = "Start of the interval."),
    SAMPLE(offered, DLAB_MEASURED_RATE, .label = "Offered load", .doc = "Commands sent per second."),
    SAMPLE(throughput, DLAB_MEASURED_RATE, .doc = "Deliveries acknowledged per second."),
    SAMPLE(skip_rate, DLAB_MEASURED_RATE, .label = "Skipped deliveries",
           .doc = "Deliveries per second that find their key and are skipped."),
    SAMPLE(queue_length, DLAB_COUNTED, .label = "Deliveries in flight", .timing = DLAB_AT_END,
           .doc = "Deliveries that are on their way or in progress at the end of the interval."),
    SAMPLE(double_effects, DLAB_COUNTED, .label = "Duplicate effects so far", .timing = DLAB_AT_END,
           .doc = "Repeated changes of a balance so far."),
    SAMPLE(nodes_up, DLAB_COUNTED, .label = "Instances up", .timing = DLAB_AT_END,
           .doc = "Running instances at the end of the interval."),
    DLAB_END,
};
