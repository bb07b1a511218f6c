/* See processor.h. Parameters and metrics of the processor. */
#include "models/messaging/partitioned_log/processor/processor.h"

#define PARAM(...) DLAB_FIELD(dlab_processor_params, __VA_ARGS__)
#define METRIC(...) DLAB_FIELD(dlab_processor_metrics, __VA_ARGS__)
#define POINTS(code, name, ...) "during_" name, "after_" name,

const char *const dlab_processor_crash_points[] = {
    "none", DLAB_LOG_PROCESSOR_REQUESTS(POINTS) "during_database_commit", "after_database_commit", NULL
};

const dlab_field dlab_processor_fields[] = {
    PARAM(sink, .choices = DLAB_NAMES(DLAB_PROCESSOR_SINKS), .label = "Sink type",
          .doc = "Where the processor writes: a topic, a mail server, a store that ignores repeats, or a "
                 "database whose own transaction commits before the broker's, commits after it, or also "
                 "stores the offset. With commit = before, the broker's commit always comes first."),
    PARAM(input_records, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 1e4, .log_scale = true,
          .doc = "Number of records that wait for the processor."),
    PARAM(crash_point, .choices = dlab_processor_crash_points,
          .doc =
              "Where the processor crashes, once: while a request is under way, or after its reply. It does "
              "not crash at a request that it never makes, such as a database's commit with another sink."),
    PARAM(crash_record, .max = 1e6, .high = 10, .label = "Offset of the crash",
          .doc = "Offset of the record or batch to which crash_point applies."),
    PARAM(zombie, .label = "Zombie processor",
          .doc = "At crash_point the processor hangs for hang_for instead, and a standby takes over "
                 "after consumer_restart. In a search, the takeover is an operation."),
    DLAB_END,
};

const dlab_field dlab_processor_metric_fields[] = {
    METRIC(effects, DLAB_COUNTED, .group = "Processor", .label = "Records that took effect",
           .doc = "Number of input records that took effect in the sink."),
    METRIC(effects_lost, DLAB_COUNTED, .doc = "Number of input records that were passed without an effect."),
    METRIC(effects_repeated, DLAB_COUNTED, .doc = "Number of effects beyond the first of each input record."),
    METRIC(interruptions, DLAB_COUNTED, .label = "Processor crashes and hangs",
           .doc = "Number of times that the processor crashed or hung."),
    METRIC(effect_rate, DLAB_MEASURED_RATE, .label = "Processor throughput",
           .doc = "Input records that took effect per second, while there was input."),
    DLAB_END,
};

int dlab_processor_check(const dlab_processor_params *p, bool used, dlab_error *err)
{
    if (!used && (p->sink != DLAB_PROCESSOR_TOPIC || p->crash_point != 0 || p->zombie))
        return dlab_fail(err, DLAB_EINVAL, "sink, crash_point and zombie need scenario = processor");
    if (p->crash_record >= p->input_records)
        return dlab_fail(err, DLAB_EINVAL, "crash_record = %d must be below input_records = %d",
                         (int)p->crash_record, (int)p->input_records);
    return DLAB_OK;
}
