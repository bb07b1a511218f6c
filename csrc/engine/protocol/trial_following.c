/* See trial_following.h. */
#include "engine/protocol/trial_following.h"

#include <string.h>

#include "engine/protocol/open_load.h"
#include "engine/sim/patience.h"
#include "engine/sim/world_internal.h"

/* A request's messages and retries are assumed to take at most this many mean delays. */
static const double DELAYS_PER_WAIT = 10;

/* --- Outputs */

int dlab_trial_mute(dlab_trial *trial, dlab_trial_muting *muting, uint32_t kept)
{
    dlab_world *world = &trial->world;
    dlab_ctx *ctx = world->ctx;
    const dlab_trace *trace = &world->trace;
    *muting = (dlab_trial_muting){ true, *trace, ctx->wanted, ctx->scene };
    ctx->wanted &= kept;
    ctx->scene = NULL;
    if (!dlab_tracing(trace)) return DLAB_OK;
    dlab_record *copy = dlab_alloc(ctx, trace->capacity, sizeof *copy);
    if (copy != NULL) world->trace.ring = memcpy(copy, trace->ring, dlab_trace_count(trace) * sizeof *copy);
    return ctx->err.code;
}

void dlab_trial_unmute(dlab_trial *trial, dlab_trial_muting *muting, bool keeps_trace)
{
    if (!muting->is_on) return;
    muting->is_on = false;
    trial->world.ctx->wanted = muting->wanted;
    trial->world.ctx->scene = muting->scene;
    if (!keeps_trace) trial->world.trace = muting->trace;
}

static bool takes_outcomes(const dlab_table *table)
{
    return table->columns == dlab_client_event_columns || (table->keys > 0 && !table->series);
}

int dlab_trial_mute_following(dlab_trial *trial, dlab_trial_muting *muting)
{
    const dlab_ctx *ctx = trial->world.ctx;
    uint32_t tables = 0;
    const dlab_table *outputs = ctx->wanted != 0 ? ctx->model->outputs : NULL;
    for (int table = 0; outputs != NULL && outputs[table].name != NULL; table++)
        if (dlab_wants(ctx, table) && takes_outcomes(&outputs[table])) tables |= 1u << table;
    return dlab_trial_mute(trial, muting, tables);
}

/* Until when the scene, the trace and the series show following. They do if it is part of a phase that the
 * user has asked for, and is not so long that it would crowd out the rest. */
static int64_t shown_until(const dlab_trial *trial)
{
    const dlab_trial_params *params = trial->params;
    if (trial->shows_following) return DLAB_NEVER;
    return params->heal_time > 0 ? dlab_ns(2 * params->duration + params->heal_time) : 0;
}

/* --- Open requests */

static bool is_measured(const dlab_client_watch *watch, uint32_t client)
{
    return watch->invoked[client] != DLAB_NEVER && dlab_client_watch_measures(watch, watch->invoked[client]);
}

bool dlab_trial_has_open_requests(dlab_trial *trial)
{
    if (trial->clients == NULL || trial->metrics == NULL) return false;
    if (trial->open_load != NULL && dlab_open_load_has_backlog(trial->open_load)) return true;
    /* No measured request begins any more, so each client is passed only once. */
    uint32_t *client = &trial->first_open_client;
    while (*client < trial->clients->clients && !is_measured(&trial->watch, *client)) ++*client;
    return *client < trial->clients->clients;
}

static int fail_open_requests(dlab_trial *trial)
{
    dlab_client_watch *watch = &trial->watch;
    if (!dlab_trial_has_open_requests(trial)) return DLAB_OK;
    for (uint32_t client = 0; client < trial->clients->clients; client++)
        watch->given_up += is_measured(watch, client);
    trial->first_open_client = trial->clients->clients;
    if (trial->open_load != NULL)
        watch->given_up += dlab_open_load_drop_backlog(trial->open_load, watch->from);
    watch->is_closed = true;
    return trial->world.ctx->err.code;
}

/* --- Following */

bool dlab_trial_is_disturbed(const dlab_trial *trial)
{
    const dlab_world *world = &trial->world;
    for (size_t k = 0; k < world->faults.count; k++)
        if (world->faults.processes[k].active) return true;
    for (uint32_t server = 0; server < trial->servers; server++)
        if (world->nodes[server].status != DLAB_NODE_UP) return true;
    return false;
}

typedef struct follower {
    dlab_trial *trial;
    uint64_t (*count_open)(dlab_trial *trial);
    bool ends_instant; /* only the events of the current time are left */
    bool is_over;      /* the model's `after` has ended the trial */
} follower;

static uint64_t count_open_work(dlab_trial *trial)
{
    const uint64_t own = trial->open != NULL ? trial->open(trial->arg, &trial->world) : 0;
    return own + dlab_trial_has_open_requests(trial);
}

static uint64_t count_lacking_copies(dlab_trial *trial) { return trial->lacking(trial->arg, &trial->world); }

static bool after_event(void *arg, dlab_world *world)
{
    follower *self = arg;
    dlab_trial *trial = self->trial;
    const bool asks = trial->after != NULL && (world->after_when == NULL || *world->after_when != 0);
    self->is_over = asks && trial->after(trial->arg, world);
    return self->is_over || (!self->ends_instant && self->count_open(trial) == 0);
}

/* The longest time, in s, for which a working system can end none of the open work. */
static double longest_wait(const dlab_trial *trial)
{
    const double delay = dlab_distribution_mean(&trial->params->network.delay, trial->world.ctx->pool);
    double wait = fmax(trial->longest_wait, trial->patience) + DELAYS_PER_WAIT * delay;
    if (trial->clients == NULL) return wait;
    wait += (trial->clients->servers + 1) * dlab_seconds(trial->clients->retry_ns);
    return fmax(wait, fmin(dlab_seconds(trial->clients->give_up_ns), DLAB_TRIAL_TIMEOUT_MAX));
}

static int follow(follower *self, dlab_trial_muting *muting)
{
    dlab_trial *trial = self->trial;
    dlab_world *world = &trial->world;
    const dlab_client_watch *watch = &trial->watch;
    const dlab_world_stop stop = { trial->params->stop_on_violation, after_event, self, NULL };
    dlab_following_terms terms = dlab_terms_of(dlab_world_now(world), longest_wait(trial), INFINITY);
    dlab_terms_allow_for_faults(&terms, &world->faults);
    dlab_following following = dlab_following_begin(terms);
    for (;;) {
        const uint64_t open = self->count_open(trial);
        if (open == 0) return 0;
        if (world->scheduler.now < following.until_ns)
            world->scheduler.now = following.until_ns; /* it was idle */
        if (!dlab_following_extend(&following, open, watch->succeeded + watch->given_up - open)) return 0;
        if (!muting->is_on && following.until_ns > shown_until(trial) &&
            dlab_trial_mute_following(trial, muting))
            return -1;
        const int end = dlab_world_steps(world, following.until_ns, stop);
        if (end < 0) return -1;
        /* A model's fast path may do in one event what otherwise takes several at the same time. */
        self->ends_instant = end > 0 && !self->is_over && !(stop.broken && world->broken >= 0);
        if (self->ends_instant && dlab_world_steps(world, dlab_world_now(world), stop) < 0) return -1;
        self->ends_instant = false;
        if (self->is_over || (stop.broken && world->broken >= 0)) return 1;
    }
}

int dlab_trial_follow_requests(dlab_trial *trial, dlab_trial_muting *muting)
{
    dlab_world *world = &trial->world;
    if (trial->only_checks || world->ctx->swarm != NULL || count_open_work(trial) == 0) return 0;
    const int64_t duration = dlab_ns(trial->params->duration);
    if (world->scheduler.now < duration) world->scheduler.now = duration; /* not the last event */
    dlab_faults_stop(&world->faults);
    trial->is_following = true;
    const int end = follow(&(follower){ .trial = trial, .count_open = count_open_work }, muting);
    trial->is_following = false;
    return end == 0 && fail_open_requests(trial) ? -1 : end;
}

int dlab_trial_follow_copies(dlab_trial *trial, dlab_trial_muting *muting)
{
    if (trial->lacking == NULL || trial->world.ctx->swarm != NULL) return 0;
    return follow(&(follower){ .trial = trial, .count_open = count_lacking_copies }, muting);
}
