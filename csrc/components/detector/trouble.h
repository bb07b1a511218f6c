/* Intermittent faults, such as pauses, cut links and gray failures. They are an alternating renewal process:
 * an exponential time without trouble, then trouble for a time drawn from a distribution. Two instances that
 * use the same random stream produce the same intervals. */
#ifndef DISTLAB_DETECTOR_TROUBLE_H
#define DISTLAB_DETECTOR_TROUBLE_H
#include <distlab/vocabulary.h>

/* Parameters of one kind of trouble. A model has a member for each kind: `pause` is then the length of a
 * pause and `pause_rate` how often one begins. */
typedef struct dlab_trouble_params {
    double rate; /* 1/s, counted over the time without trouble */
    dlab_distribution length;
} dlab_trouble_params;

/* The two fields for member m of struct S, with their group and descriptions. The rate is 0 by default;
 * `usual_rate` is its text if the call names only the length, or NULL. */
#define DLAB_TROUBLE(S, m, noun, heading, usual_rate, usual_length, rate_doc, length_doc)                \
    { .name = #m "_rate",                                                                                \
      .offset = offsetof(S, m.rate),                                                                     \
      .type = DLAB_DOUBLE,                                                                               \
      .unit = "1/s",                                                                                     \
      .max = 1000,                                                                                       \
      .high = 0.1,                                                                                       \
      .group = (heading),                                                                                \
      .on = (usual_rate),                                                                                \
      .label = noun " rate",                                                                             \
      .doc = (rate_doc) },                                                                               \
    {                                                                                                    \
        .name = #m, .offset = offsetof(S, m.length), .type = DLAB_DISTRIBUTION, .unit = "s", .max = 1e6, \
        .low = 0.01, .high = 600, .log_scale = true, .text = (usual_length), .when = #m "_rate",         \
        .label = noun " length", .doc = (length_doc)                                                     \
    }

typedef struct dlab_trouble {
    double rate;
    dlab_sampler length;
    dlab_rng rng;
    int64_t from, to; /* ns: the current interval of trouble, or the next one */
} dlab_trouble;

/* Open the process on the stream of this purpose and entity. With rate 0 there is never any trouble. */
int dlab_trouble_open(dlab_trouble *trouble, const dlab_trouble_params *params, dlab_purpose purpose,
                      uint64_t entity, dlab_ctx *ctx);

/* Is there trouble at this time? The times of successive calls must not decrease. */
bool dlab_trouble_at(dlab_trouble *trouble, int64_t at);

/* The time at which the answer of dlab_trouble_at changes next. Call that first, with the same `at`. */
int64_t dlab_trouble_change(const dlab_trouble *trouble, int64_t at);

#endif
