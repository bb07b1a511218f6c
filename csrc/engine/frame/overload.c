/* See overload.h. */
#include "engine/frame/overload.h"

#include <math.h>
#include <string.h>

#include "engine/frame/backlog_trend.h"
#include "engine/frame/warning.h"

static const double LOAD_ROUNDING = 1e-6; /* a utilisation this close to 1 counts as 1 */
static const double TOLERATED_BIAS = 0.1;
static const double JUDGED_JOBS_MIN = 1000;
#define EMPTY_START "a queue that starts empty"

bool dlab_is_overloaded(const dlab_queue_load *load)
{
    return load->utilisation > (load->is_regular ? 1 + LOAD_ROUNDING : 1 - LOAD_ROUNDING);
}

bool dlab_is_unsettled(const dlab_queue_load *load)
{
    if (load->run_jobs < JUDGED_JOBS_MIN || dlab_is_overloaded(load)) return false;
    /* Over all time, the shortfall adds up to half the relaxation time. That bound is quicker to compute. */
    if (dlab_empty_start_relaxation(load->start) / 2 < TOLERATED_BIAS * load->start.measured) return false;
    return dlab_empty_start_bias(load->start) > TOLERATED_BIAS;
}

double dlab_scv_within_run(const dlab_distribution *times, const dlab_pool *pool, double jobs)
{
    enum { STEPS_MAX = 128 };
    const double growth = 1.25;
    const double scv = dlab_distribution_scv(times, pool);
    if (!(scv > 1)) return scv;

    /* An upper sum for the integral of 2 x P(X > x), which is the second moment. The unit is the mean. */
    const double mean = dlab_distribution_mean(times, pool);
    double second_moment = 1;
    double time = 1;
    for (int step = 0; step < STEPS_MAX && time < jobs / DLAB_BACKLOG_PARTS; step++) {
        const double tail = dlab_distribution_tail(times, pool, time * mean);
        second_moment += (growth * growth - 1) * time * time * tail;
        time *= growth;
    }
    return fmin(scv, second_moment - 1);
}

__attribute__((format(printf, 3, 0))) static bool check_load(dlab_warnings *to, const dlab_queue_load *load,
                                                             const char *format, va_list arguments)
{
    if (!dlab_is_overloaded(load)) return dlab_warn_if_unsettled(to, load);
    dlab_warn_v(to, DLAB_WARNING_OVERLOAD, load->subject, format, arguments);
    return true;
}

bool dlab_warn_of_load(dlab_warnings *to, const dlab_queue_load *load, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const bool has_warned = check_load(to, load, format, arguments);
    va_end(arguments);
    return has_warned;
}

/* Marks the list of warnings that asks only for relaxation times. */
static void ignore_warning(void *share, const dlab_warning *warning)
{
    (void)share;
    (void)warning;
}

void dlab_note_filling(dlab_warnings *to, double filling, double measured)
{
    if (to->take != ignore_warning || !(measured > 0)) return;
    double *share = to->arg;
    *share = fmax(*share, filling / measured);
}

void dlab_note_queue(dlab_warnings *to, const dlab_queue_load *load)
{
    if (load->start.utilisation < 1 - LOAD_ROUNDING)
        dlab_note_filling(to, dlab_empty_start_relaxation(load->start), load->start.measured);
}

double dlab_relaxation_share(const dlab_model *model, const void *params, const dlab_pool *pool)
{
    double share = 0;
    if (model->warn_all != NULL) model->warn_all(params, pool, &(dlab_warnings){ ignore_warning, &share });
    return share;
}

bool dlab_warn_if_unsettled(dlab_warnings *to, const dlab_queue_load *load)
{
    dlab_note_queue(to, load);
    if (!dlab_is_unsettled(load)) return false;
    dlab_warn_about(to, DLAB_WARNING_UNSETTLED, load->subject,
                    "%sat a utilisation of %.3g, " EMPTY_START " does not settle in this run, and "
                    "waits are about %.0f %% too short: raise %s",
                    load->prefix != NULL ? load->prefix : "", load->start.utilisation,
                    100 * dlab_empty_start_bias(load->start), load->length);
    return true;
}

bool dlab_is_about_empty_start(const dlab_warning *warning)
{
    return warning->code == DLAB_WARNING_UNSETTLED && strstr(warning->text, EMPTY_START) != NULL;
}

void dlab_warn_if_filling(dlab_warnings *to, const dlab_queue_load *load, double arrival_rate,
                          double final_length)
{
    if (load->run_jobs < JUDGED_JOBS_MIN || isinf(final_length)) return;
    /* The excess load fills the queue. If that is small, chance does it sooner, as in a random walk. */
    const double filling_jobs =
        fmin(final_length * load->utilisation / (load->utilisation - 1), final_length * final_length);
    if (filling_jobs <= load->start.warmup + TOLERATED_BIAS * load->start.measured) return;
    dlab_note_filling(to, filling_jobs, load->start.measured);
    dlab_warn_about(to, DLAB_WARNING_UNSETTLED, load->subject,
                    "at %.0f %% load the queue is still filling after the warm-up, for about %.3g s in all, "
                    "so waits and losses are too low: raise %s",
                    100 * load->utilisation, filling_jobs / arrival_rate, load->length);
}

static void note_overload(void *is_overloaded, const dlab_warning *warning)
{
    if (warning->code == DLAB_WARNING_OVERLOAD) *(bool *)is_overloaded = true;
}

bool dlab_warns_of_overload(void (*warn)(const void *params, const dlab_pool *pool, dlab_warnings *to),
                            const void *params, const dlab_pool *pool)
{
    bool is_overloaded = false;
    warn(params, pool, &(dlab_warnings){ note_overload, &is_overloaded });
    return is_overloaded;
}

static void enter_in_account(void *ctx, const dlab_warning *warning)
{
    char subject[2 * DLAB_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof subject, "%s:%s", warning->subject, dlab_warning_code_name(warning->code));
    dlab_happened(ctx, subject, 1, "%s", warning->text);
}

void dlab_account_for_load(dlab_ctx *ctx, const dlab_queue_load *load, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)check_load(&(dlab_warnings){ enter_in_account, ctx }, load, format, arguments);
    va_end(arguments);
}
