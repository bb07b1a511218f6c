/* See dimmer.h. */
#include <distlab/dimmer.h>

#include <distlab/vocabulary.h>

static const char *const dimmer_kinds[] = { DLAB_DIMMERS(DLAB_NAME_) NULL };

const dlab_field dlab_dimmer_fields[] = {
    DLAB_FIELD(dlab_dimmer, dimmer, .choices = dimmer_kinds, .group = "Brownout", .label = "Brownout dimmer",
               .doc = "What decides whether a call gets its optional work: a fixed probability, its wait in "
                      "the queue, or the utilisation of the workers."),
    DLAB_FIELD(dlab_dimmer, optional_share, DLAB_SHARE, .dflt = 0.5, .when = "dimmer != none",
               .label = "Optional work", .doc = "Share of the work of a call that the dimmer can leave out."),
    DLAB_FIELD(dlab_dimmer, dimmer_level, DLAB_SHARE, .when = "dimmer = fixed",
               .label = "Calls served in full", .doc = "Share of calls served in full."),
    DLAB_FIELD(dlab_dimmer, dimmer_wait, DLAB_TIMER, .dflt = 0.2, .low = 0.01, .high = 1,
               .when = "dimmer = wait", .label = "Wait limit of the dimmer",
               .doc = "Wait in the queue above which no call is served in full."),
    DLAB_FIELD(dlab_dimmer, dimmer_target, .dflt = 0.9, .min = 0.01, .max = 0.999, .low = 0.5, .high = 0.99,
               .when = "dimmer = utilisation", .label = "Target utilisation of the dimmer",
               .doc = "Utilisation that the dimmer aims at."),
    DLAB_FIELD(dlab_dimmer, dimmer_gain, .dflt = 1, .min = 1e-3, .max = 1e3, .low = 0.1, .high = 10,
               .log_scale = true, .when = "dimmer = utilisation",
               .doc = "Change in the share of calls served in full, per update and unit of distance from "
                      "dimmer_target."),
    DLAB_FIELD(dlab_dimmer, dimmer_interval, DLAB_TIMER, .dflt = 0.5, .low = 0.05, .high = 10,
               .when = "dimmer = utilisation", .label = "Time between dimmer updates",
               .doc = "Time between updates."),
    DLAB_END,
};

void dlab_brownout_open(dlab_brownout *b, const dlab_dimmer *rule)
{
    const int64_t interval = dlab_ns(rule->dimmer_interval);
    *b = (dlab_brownout){ .rule = rule,
                          .level = rule->dimmer == DLAB_DIMMER_FIXED ? rule->dimmer_level : 1,
                          .interval = interval,
                          .end = rule->dimmer == DLAB_DIMMER_UTILISATION ? interval : INT64_MAX };
}

static void set_level(dlab_brownout *b, double level) { b->level = level < 0 ? 0 : level > 1 ? 1 : level; }

/* Apply the update for the interval that has ended, and then, in one step, those for any whole intervals
 * since, in which the utilisation was constant. */
static void dimmer_catch_up(dlab_brownout *b, int64_t now)
{
    if (now < b->end) return;
    const double gain = b->rule->dimmer_gain, target = b->rule->dimmer_target;
    const double utilisation = (b->area + b->busy * (double)(b->end - b->since)) / (double)b->interval;
    const int64_t unchanged = (now - b->end) / b->interval;
    set_level(b, b->level + gain * (target - utilisation));
    set_level(b, b->level + (double)unchanged * gain * (target - b->busy));
    b->since = b->end + unchanged * b->interval;
    b->end = b->since + b->interval;
    b->area = 0;
}

void dlab_brownout_busy(dlab_brownout *b, int64_t now, double share)
{
    dimmer_catch_up(b, now);
    b->area += b->busy * (double)(now - b->since);
    b->since = now;
    b->busy = share;
}

bool dlab_brownout_full(dlab_brownout *b, int64_t now, int64_t waited, dlab_rng *rng)
{
    dimmer_catch_up(b, now);
    if (b->rule->dimmer == DLAB_DIMMER_WAIT) set_level(b, 1 - (double)waited * 1e-9 / b->rule->dimmer_wait);
    return b->level == 1 || dlab_rng_unit(rng) < b->level;
}
