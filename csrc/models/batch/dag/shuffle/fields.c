/* The parameters and metrics of a map-reduce job, and its stages. */
#include "models/batch/dag/shuffle/shuffle.h"

typedef dlab_shuffle_params params;
typedef dlab_shuffle_metrics metrics;

#define TASKS .min = 1, .max = SHUFFLE_TASKS_MAX, .low = 1, .high = 1000, .log_scale = true

const dlab_field dlab_shuffle_fields[] = {
    DLAB_FIELD(params, records, DLAB_OFF(0), .min = 1, .max = 1e10, .low = 1e4, .high = 1e7,
               .log_scale = true, .group = "Map and reduce", .label = "Input records",
               .doc = "Number of input records of a map-reduce job, whose mappers, reducers and merge tasks "
                      "replace `tasks`. None: no such job."),
    DLAB_FIELD(params, keys, .dflt = 10000, .min = 1, .max = 1e7, .low = 10, .high = 1e6, .log_scale = true,
               .doc = "Number of keys from which a record draws one."),
    DLAB_FIELD(params, zipf, DLAB_ZIPF, .label = "Key skew (Zipf exponent)",
               .doc = "Zipf exponent of the popularity of the keys; 0: all alike."),
    DLAB_FIELD(params, record_size, DLAB_BYTES, .dflt = 100, .low = 10, .high = 10000,
               .doc = "Size of a record that a mapper sends to a reducer."),
    DLAB_FIELD(params, aggregate, .choices = DLAB_NAMES(DLAB_AGGREGATES), .label = "Aggregate function",
               .doc = "What the job computes from the values of each key, and of all keys together."),
    DLAB_FIELD(params, mappers, TASKS, .dflt = 100, .doc = "Number of tasks that share the input equally."),
    DLAB_FIELD(params, reducers, TASKS, .dflt = 10, .doc = "Number of tasks that share the keys."),
    DLAB_FIELD(params, combiner, .doc = "Whether a mapper folds its records of a key before it sends them."),
    DLAB_FIELD(params, combiner_keys, DLAB_OFF(0), .min = 1, .max = 1e7, .low = 10, .high = 1e5,
               .log_scale = true, .when = "combiner", .label = "Key limit of a combiner",
               .doc = "Number of keys that a combiner holds before it sends them all. None: no limit."),
    DLAB_FIELD(params, partitioner, .choices = DLAB_NAMES(DLAB_PARTITIONERS),
               .doc =
                   "How a key finds its reducer: by a hash, or (balanced) in the order of popularity, each "
                   "going to the reducer that expects the fewest records."),
    DLAB_FIELD(params, hot_keys, DLAB_OFF(0), .min = 1, .max = 1e4, .low = 1, .high = 100, .log_scale = true,
               .when = "salt > 1", .label = "Salted keys",
               .doc = "Number of the most popular keys that are salted. None: no key is."),
    DLAB_FIELD(params, salt, .dflt = 1, .min = 1, .max = 1000, .low = 1, .high = 100, .log_scale = true,
               .when = "hot_keys", .label = "Pieces per salted key",
               .doc = "Number of pieces into which each of the hot_keys is cut. Merge tasks join them."),
    DLAB_FIELD(params, arity, DLAB_OFF(0), .min = 2, .max = SHUFFLE_TASKS_MAX, .low = 2, .high = 100,
               .log_scale = true, .when = "reducers > 1", .label = "Inputs per merge task",
               .doc =
                   "Number of inputs of a merge task in the tree above the reducers. None: one task merges "
                   "the results of all reducers."),
    DLAB_FIELD(params, map_time, DLAB_TIME, .dflt = 1e-4, .low = 1e-6, .high = 1e-2,
               .label = "Map time per record", .doc = "Time that a mapper needs for a record."),
    DLAB_FIELD(params, reduce_time, DLAB_TIME, .dflt = 1e-4, .low = 1e-6, .high = 1e-2,
               .label = "Reduce time per record",
               .doc = "Time that a reducer or a merge task needs to fetch and fold a record."),
    DLAB_FIELD(params, merge_time, DLAB_TIME, .dflt = 1e-3, .low = 1e-4, .high = 1, .when = "reducers > 1",
               .label = "Merge time per input",
               .doc = "Further time that a merge task needs for each of its inputs."),
    DLAB_FIELD(params, task_overhead, DLAB_TIME, .dflt = 0.05, .low = 1e-3, .high = 10,
               .label = "Task start-up time",
               .doc = "Time that a mapper, a reducer or a merge task needs to start."),
    DLAB_END,
};

#define MEASURED .max = INFINITY, .may_be_nan = true

const dlab_field dlab_shuffle_metric_fields[] = {
    DLAB_FIELD(metrics, shuffle_bytes, .unit = "byte", MEASURED, .group = "Map and reduce",
               .label = "Shuffled data", .doc = "Bytes that the mappers send to the reducers."),
    DLAB_FIELD(metrics, top_key_records, MEASURED, .label = "Shuffled records of the top key",
               .doc = "Records of the most popular key that reach the reducers."),
    DLAB_FIELD(metrics, busiest_records, MEASURED, .label = "Records at the busiest reducer",
               .doc = "Records that reach the busiest reducer."),
    DLAB_FIELD(metrics, imbalance, MEASURED, .label = "Busiest reducer (× mean load)",
               .doc = "Records of the busiest reducer, divided by the mean."),
    DLAB_FIELD(metrics, reduce_speedup, MEASURED, .label = "Speed-up, one worker per reducer",
               .doc = "Records of all reducers, divided by those of the busiest: the speed-up of this stage "
                      "if each reducer has its own worker. It does not depend on `workers`."),
    DLAB_FIELD(metrics, tree_depth, MEASURED, .label = "Depth of the merge tree",
               .doc = "Number of levels of merge tasks."),
    DLAB_FIELD(metrics, wrong_keys, DLAB_COUNTED, .label = "Wrong results",
               .doc =
                   "Number of results that differ from a sequential fold, or are not written exactly once. "
                   "There is one for each key, and one for all keys together."),
    DLAB_END,
};

dlab_shuffle_plan dlab_shuffle_plan_of(const params *p)
{
    dlab_shuffle_plan plan = { .stages = 2,
                               .first = { 0, p->mappers, p->mappers + p->reducers },
                               .arity = p->arity > 0 ? p->arity : p->reducers };
    for (int64_t width = p->reducers; width > 1; plan.stages++) {
        width = (width + plan.arity - 1) / plan.arity;
        plan.first[plan.stages + 1] = plan.first[plan.stages] + width;
    }
    return plan;
}
