/* See length_warnings.h. */
#include "engine/frame/length_warnings.h"

#include "engine/containers/text.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/load_model.h"
#include "engine/frame/timed_faults.h"

/* A start-up may fill this share of the measured time. */
static const double START_UP_SHARE = 0.05;

/* Is all of this fault surely over when the warm-up ends? One that fills the warm-up prepares a state, such
 * as a backlog, and a crowd of requests can outnumber those of the warm-up. */
static bool is_hidden(const dlab_timed_fault *fault, dlab_measured_time measured, bool is_counted)
{
    const double end = fault->time + fault->length;
    const bool recurs = fault->rate * (measured.until - measured.from) >= 1;
    if (recurs || fault->is_ramp || (fault->time == 0 && end == measured.from)) return false;
    if (is_counted) return fault->length > 0 && end < 0.9 * measured.from;
    return fault->time < measured.from && end <= measured.from;
}

bool dlab_is_start_up_measured(double start_up, double from, double until)
{
    return start_up - from > START_UP_SHARE * (until - from);
}

static void describe_hidden_fault(dlab_warning *warning, const dlab_timed_fault *fault, double from)
{
    dlab_appender text = dlab_warning_begin(warning, DLAB_WARNING_WARMUP, fault->parameter);
    if (fault->row >= 0) dlab_append(&text, "row %d of faults", fault->row);
    else dlab_append(&text, "%s", fault->is_profile ? "the pulse" : fault->parameter);
    dlab_append(&text, " comes too early: it begins at %g s", fault->time);
    dlab_append(&text, ", and is over when the warm-up ends at %.4g s", from);
}

typedef struct hidden_search {
    const dlab_model *model;
    dlab_situation situation;
    dlab_warnings *to;
    bool has_warned; /* once is enough, because a plan can have thousands of rows */
} hidden_search;

static void warn_if_hidden(void *search_, const dlab_timed_fault *fault)
{
    hidden_search *search = search_;
    const dlab_model *model = search->model;
    const void *row = search->situation.params;
    const dlab_pool *pool = search->situation.pool;
    if (search->has_warned) return;
    dlab_measured_time measured = { dlab_param_seconds(model, row, "warmup"),
                                    dlab_param_seconds(model, row, "duration"), "warmup" };
    if (model->measured != NULL) {
        measured = model->measured(row, pool);
        measured.from = dlab_load_time_of(dlab_plan_of(model, row, pool), pool, measured.from);
    }
    if (measured.until == 0) measured.until = INFINITY; /* the model chooses */
    if (!(measured.from < measured.until) || !is_hidden(fault, measured, model->measured != NULL)) return;
    if (!dlab_parameter_applies(model, &search->situation, measured.parameter)) return;
    dlab_warning warning;
    describe_hidden_fault(&warning, fault, measured.from);
    search->to->take(search->to->arg, &warning);
    search->has_warned = true;
}

void dlab_warn_of_hidden_fault(const dlab_model *model, const void *params, const dlab_pool *pool,
                               dlab_condition_cache *cache, dlab_warnings *to)
{
    hidden_search search = {
        model, { .params = params, .pool = pool, .strict = true, .cache = cache }, to, false
    };
    dlab_timed_faults_each(model, &search.situation, warn_if_hidden, &search);
}

void dlab_warn_of_short_run(const dlab_model *model, const void *params, const dlab_pool *pool,
                            dlab_warnings *to)
{
    if (model->time_scales == NULL || model->measured != NULL) return;
    const dlab_time_scales scales = model->time_scales(params, pool);
    const double warmup = dlab_param_seconds(model, params, "warmup");
    const double duration = dlab_param_seconds(model, params, "duration");
    if (warmup >= duration) return;
    /* A run without a warm-up is meant to show its start. */
    if (warmup > 0 && dlab_is_start_up_measured(scales.start_up, warmup, duration))
        dlab_warn_about(to, DLAB_WARNING_UNSETTLED, "warmup",
                        "the start-up takes about %.3g s and outlasts warmup = %g s, so the results include "
                        "it: raise warmup and duration",
                        scales.start_up, warmup);
    if (isfinite(scales.cycle) && scales.cycle > duration)
        dlab_warn_about(to, DLAB_WARNING_UNSETTLED, "duration",
                        "a cycle of the slowest timer takes about %.4g s, but the run ends at %g s, so the "
                        "results describe only the time before: raise duration",
                        scales.cycle, duration);
}
