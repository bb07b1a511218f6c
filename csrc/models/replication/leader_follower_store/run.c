/* See run.h. Sessions arrive regardless of earlier ones (an open load), and each draws a key.
 *
 * Where servers do not elect a leader, a supervisor promotes the old leader when it restarts, and an operator
 * promotes the follower with the most advanced log. Both see the true state of every server, so a partition
 * does not mislead them. */
#include <math.h>

#include "engine/base/distribution_internal.h"
#include "engine/scene/scene.h"
#include "models/replication/leader_follower_store/calm.h"
#include "models/replication/leader_follower_store/costs.h"
#include "models/replication/leader_follower_store/internal.h"
#include "models/replication/leader_follower_store/sample.h"

enum { EVENT_ARRIVALS = DLAB_EVENT_MODEL, EVENT_SAMPLE, EVENT_SUPERVISE, EVENT_BULK_WRITE, EVENT_MEASURE };
_Static_assert((int)EVENT_MEASURE < LEADER_FOLLOWER_EVENT_CONNECTIONS, "each event has its own code");
enum { ARRIVALS_AT_ONCE = 256 };
enum { TRACE_TABLE = 0 };

/* --- Capacities */

dlab_leader_follower_store_size
dlab_leader_follower_store_driver_size(const dlab_leader_follower_store_driver_params *settings,
                                       const dlab_leader_follower_store_params *store, double seconds,
                                       dlab_load_growth growth, const dlab_pool *pool)
{
    const double peak = settings->profile == DLAB_PROFILE_STEADY ? 1 : settings->peak_factor;
    const double most =
        settings->profile == DLAB_PROFILE_BURSTS || settings->profile == DLAB_PROFILE_DIURNAL ? 3 : peak;
    const double writes = settings->write_rate * seconds * fmin(peak, most) * growth.mean;
    const double idle = dlab_distribution_mean(&store->think_time, pool) +
                        (double)store->reads * dlab_distribution_mean(&store->read_gap, pool);
    const double further_reads = fmin(fmax((double)store->reads - 1, 0) * store->op_timeout, seconds);
    const double lasts = 2 * store->op_timeout + further_reads + 2 * idle;
    const double sessions = (settings->write_rate + settings->read_rate) * peak * growth.peak * lasts /
                            (double)settings->applications;
    /* In a short run one long burst, up to 15 times the mean length, decides the number of writes. */
    const double bursting = fmin(seconds, settings->burst_share * (seconds + 15 * settings->period));
    const double burst = settings->profile == DLAB_PROFILE_BURSTS
                             ? settings->write_rate * growth.mean * (seconds + peak * bursting)
                             : 0;
    return (dlab_leader_follower_store_size){ .applications = (uint32_t)settings->applications,
                                              .writes = fmax(writes + 6 * sqrt(writes) + 1000,
                                                             fmin(burst + 6 * sqrt(burst) + 1000,
                                                                  DLAB_LEADER_FOLLOWER_STORE_LOG_MAX)),
                                              .sessions = sessions + 6 * sqrt(sessions) + 50 };
}

void dlab_leader_follower_store_set_window(dlab_leader_follower_store *store, double write_rate,
                                           dlab_network network, double extra_delay, const dlab_pool *pool)
{
    const dlab_link_row *rows = network.links.count > 0 ? pool->tables[network.links.table].rows : NULL;
    double delay = dlab_distribution_quantile(&network.delay, pool, 0.999);
    double bandwidth = isfinite(network.bandwidth) ? network.bandwidth : 0;
    for (size_t k = network.links.first; k < network.links.first + network.links.count; k++) {
        if (rows[k].delay.kind >= 0)
            delay = fmax(delay, dlab_distribution_quantile(&rows[k].delay, pool, 0.999));
        if (isfinite(rows[k].bandwidth)) bandwidth = fmax(bandwidth, rows[k].bandwidth);
    }
    const double rate = fmax(bandwidth / fmax((double)store->params.write_size, 1), write_rate);
    const double all = INT32_MAX;
    store->window = (uint32_t)(bandwidth > 0 ? fmin(4 * (delay + extra_delay) * rate, all) : all);
}

dlab_workload
dlab_leader_follower_store_driver_workload(const dlab_leader_follower_store_driver_params *settings)
{
    return (dlab_workload){ .load = DLAB_LOAD_OPEN,
                            .profile = settings->profile,
                            .arrival_rate = settings->write_rate + settings->read_rate,
                            .interarrival = { .kind = DLAB_DIST_EXPONENTIAL, .p = { 1 } },
                            .peak_factor = settings->peak_factor,
                            .period = settings->period,
                            .burst_share = settings->burst_share };
}

int dlab_leader_follower_store_driver_check(const dlab_leader_follower_store_driver_params *settings,
                                            const dlab_leader_follower_store_params *store, double seconds,
                                            const dlab_pool *pool, dlab_error *err)
{
    const dlab_workload workload = dlab_leader_follower_store_driver_workload(settings);
    if (dlab_workload_check(&workload, pool, err)) return err->code;
    const dlab_load_growth unchanged = { 1, 1 }; /* the framework repeats this check for a changed load */
    if (dlab_leader_follower_store_driver_size(settings, store, seconds, unchanged, pool).writes >
        DLAB_LEADER_FOLLOWER_STORE_LOG_MAX)
        return dlab_fail(err, DLAB_EINVAL,
                         "write_rate = %g in %g s makes about %.3g writes; a run holds at most %d",
                         settings->write_rate, seconds, settings->write_rate * seconds,
                         DLAB_LEADER_FOLLOWER_STORE_LOG_MAX);
    /* Estimate the open sessions by Little's law. Use the median pauses, because the long pauses that raise a
     * mean may outlast the run. */
    const double think = store->reads > 0 ? dlab_distribution_quantile(&store->think_time, pool, 0.5) : 0;
    const double gaps =
        fmax((double)store->reads - 1, 0) * dlab_distribution_quantile(&store->read_gap, pool, 0.5);
    const double open =
        settings->write_rate * fmin(think + gaps, seconds) + settings->read_rate * fmin(gaps, seconds);
    if (open <= (double)settings->applications * DLAB_LEADER_FOLLOWER_STORE_SESSIONS_MAX) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL,
                     "write_rate, read_rate, think_time and read_gap keep about %.3g sessions open, but "
                     "applications = %lld hold at most %d each",
                     open, (long long)settings->applications, DLAB_LEADER_FOLLOWER_STORE_SESSIONS_MAX);
}

/* --- Skipping the features that a run cannot use */

#define TIME_MARGIN 1e-5 /* s; larger than any rounding error in times */

/* Is every heartbeat answered in time? */
static bool keeps_leader(const dlab_leader_follower_store_params *settings, const dlab_trial_params *trial,
                         const dlab_pool *pool)
{
    const double round_trip =
        2 * dlab_distribution_high(&trial->network.delay, pool) * settings->slow_follower;
    return dlab_trial_is_quiet(trial) && dlab_clocks_agree(&trial->clocks) &&
           settings->heartbeat_interval + round_trip + TIME_MARGIN * settings->slow_follower <
               settings->failover_timeout;
}

/* Does a server that keeps its role answer every operation at once? */
static bool answers_at_once(const dlab_leader_follower_store *store)
{
    return store->durable_at_once && store->read_time == NULL &&
           !leader_follower_waits_for_followers(store) &&
           store->params.read_routing != DLAB_LEADER_FOLLOWER_STORE_READ_TOKEN &&
           store->params.read_routing != DLAB_LEADER_FOLLOWER_STORE_READ_BOUNDED;
}

void dlab_leader_follower_store_skip_unused(dlab_leader_follower_store *store, const dlab_trial_params *trial,
                                            const dlab_distribution *client_delay, const dlab_costs *costs,
                                            const dlab_ctx *ctx)
{
    if (ctx->chooser != NULL || dlab_recording(ctx) || dlab_wants(ctx, TRACE_TABLE)) return;
    store->skips_disk = store->durable_at_once && !dlab_trial_has_crashes(trial, ctx->pool);
    store->keeps_leader =
        keeps_leader(&store->params, trial, ctx->pool) && !dlab_leader_follower_store_inputs_wait(costs);
    store->skips_timeouts =
        store->keeps_leader && !store->pooled && !store->own_connections && store->resend_ns == 0 &&
        answers_at_once(store) &&
        2 * dlab_distribution_high(client_delay, ctx->pool) + TIME_MARGIN < store->params.op_timeout;
    if (!store->skips_timeouts) return;
    store->pending = store->waits = 1; /* no operation waits at a server */
    dlab_leader_follower_store_set_capacity(store, store->capacity);
}

int dlab_leader_follower_store_driver_open(dlab_leader_follower_store_driver *driver, dlab_ctx *ctx)
{
    const dlab_leader_follower_store_driver_params *settings = driver->params;
    const uint32_t capacity = driver->store->capacity;
    const double rate = settings->write_rate + settings->read_rate;
    driver->ctx = ctx;
    driver->writes = dlab_alloc(ctx, capacity, sizeof *driver->writes);
    driver->true_log = dlab_alloc(ctx, capacity, sizeof *driver->true_log);
    driver->accepted = dlab_alloc(ctx, capacity, sizeof *driver->accepted);
    driver->speaking = dlab_alloc(ctx, 1, sizeof *driver->speaking);
    driver->epoch = driver->store->servers;
    driver->leaderless = -1;
    driver->fell_back_at = -1;
    dlab_leader_follower_store_outage_open(&driver->outage, driver->store, driver->from);
    driver->workload = dlab_leader_follower_store_driver_workload(settings);
    dlab_stream(ctx, &driver->rng, dlab_purpose_of("replication.leader_follower.sessions"), 0);
    return ctx->err.code || rate == 0 ? ctx->err.code
                                      : dlab_arrivals_open(&driver->arrivals, &driver->workload, ctx);
}

/* --- Sessions */

/* Start a session at time `at`. Each value is written only once, so it identifies its write. */
static int begin_session(dlab_leader_follower_store_driver *driver, dlab_world *world, int64_t at)
{
    const dlab_leader_follower_store_driver_params *settings = driver->params;
    const dlab_leader_follower_store *store = driver->store;
    const bool writes =
        dlab_rng_unit(&driver->rng) * (settings->write_rate + settings->read_rate) < settings->write_rate;
    const uint32_t key = (uint32_t)dlab_rng_below(&driver->rng, (uint64_t)store->params.keys);
    const uint32_t application = store->servers + (uint32_t)dlab_rng_below(&driver->rng, store->applications);
    if (writes && driver->values + 2 >= store->capacity)
        return dlab_fail(&driver->ctx->err, DLAB_ELIMIT, "more than %u writes in one run", store->capacity);
    const uint32_t value = writes ? ++driver->values : 0;
    if (driver->calm != NULL &&
        dlab_leader_follower_store_calm_schedule(driver->calm, at, application, key, value))
        return DLAB_OK;
    return dlab_world_request(
        world, application, at, 0,
        writes ? DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE : DLAB_LEADER_FOLLOWER_STORE_BEGIN_READ, key, value);
}

/* Schedule the next batch of sessions, and an event at the last arrival that schedules another batch. */
static int plan_sessions(dlab_leader_follower_store_driver *driver, dlab_world *world)
{
    int64_t gaps[ARRIVALS_AT_ONCE];
    if (driver->workload.arrival_rate == 0) return DLAB_OK;
    if (dlab_arrivals_fill(&driver->arrivals, driver->ctx, gaps, ARRIVALS_AT_ONCE))
        return driver->ctx->err.code;
    for (int k = 0; k < ARRIVALS_AT_ONCE; k++) {
        driver->arrives_at = dlab_later(gaps[k], driver->arrives_at);
        if (driver->arrives_at > driver->until) return DLAB_OK;
        if (begin_session(driver, world, driver->arrives_at)) return driver->ctx->err.code;
    }
    return dlab_world_at(world, driver->arrives_at, EVENT_ARRIVALS, 0, 0, 0);
}

int dlab_leader_follower_store_driver_heal(dlab_leader_follower_store_driver *driver, dlab_world *world,
                                           int64_t heal_time)
{
    driver->healed_at = driver->arrives_at = dlab_world_now(world);
    driver->until = driver->healed_at + heal_time;
    return plan_sessions(driver, world);
}

const dlab_client *dlab_leader_follower_store_driver_speaker(void *arg, const dlab_world *world,
                                                             uint32_t node, const dlab_output *note,
                                                             uint32_t *client)
{
    dlab_leader_follower_store_driver *driver = arg;
    const leader_follower_application *app = dlab_world_state(world, node);
    const leader_follower_session *session = &app->sessions[note_session(&note->message)];
    *client = leader_follower_client(driver->store, node, note_session(&note->message));
    /* In the history, each session is a separate process, so take a new process number at a session's first
     * operation. A component calls this twice for each note; the test of `invoked` keeps the number from
     * advancing twice. */
    if (note->message.kind == DLAB_LEADER_FOLLOWER_STORE_INVOKES && session->count == 1 &&
        driver->watch->invoked[*client] == DLAB_NEVER)
        driver->watch->process[*client] += driver->rules->clients;
    const uint32_t kind = session->kind;
    *driver->speaking = (dlab_client){ .sequence = session->sequence,
                                       .server = session->server,
                                       .kind = kind,
                                       .key = session->key,
                                       .value = kind == DLAB_CLIENT_WRITE ? session->value : 0,
                                       .failed = session->failed,
                                       .answer = session->answer,
                                       .version = session->version };
    return driver->speaking;
}

/* --- The driver's events */

static uint32_t leader_of(const dlab_world *world)
{
    dlab_view view;
    dlab_world_view((dlab_world *)(uintptr_t)world, &view);
    return world->core->leader(world->core, &view);
}

int dlab_leader_follower_store_read_operations(dlab_leader_follower_store_driver *driver, int64_t now,
                                               bool is_last)
{
    if (driver->over || !dlab_wants(driver->ctx, DLAB_LEADER_FOLLOWER_STORE_OPERATIONS_TABLE)) return DLAB_OK;
    const leader_follower_operations reading = { .throughput.num = (double)driver->watch->so_far.served };
    if (dlab_readings_take(&driver->operations, now, &reading)) return driver->ctx->err.code;
    return is_last ? dlab_readings_close(&driver->operations, now) : DLAB_OK;
}

/* Record how far each follower lags, and schedule the next sample. */
static int sample(dlab_leader_follower_store_driver *driver, dlab_world *world)
{
    const dlab_leader_follower_store *store = driver->store;
    const int64_t now = dlab_world_now(world);
    const void *leader = dlab_world_state(world, driver->leader);
    for (uint32_t i = 0; i < store->copies; i++) {
        if (i == driver->leader) continue;
        const leader_follower_live *live = leader_follower_live_of(store, dlab_world_state(world, i));
        /* A crash clears a server's memory, so one that is down counts with what it had applied before. */
        const bool is_down = world->nodes[i].status == DLAB_NODE_DOWN;
        const uint32_t applied = is_down ? driver->applied[i] : live->applied;
        const uint32_t shown = dlab_leader_follower_store_shown_by(driver, world, i, applied);
        const int64_t behind = (int64_t)driver->end - shown;
        const int64_t age = dlab_leader_follower_store_age_of(driver, now, shown);
        const dlab_leader_follower_store_sample row = {
            .time = dlab_seconds(now),
            .follower = i,
            .lag = dlab_seconds(age),
            .bytes = fmax(0, (double)behind) * store->params.write_size,
            .written = driver->end,
            .sent = leader_follower_peers_of(store, leader)[i].sent,
            .received = live->end,
            .flushed = live->flushed,
            .applied = live->applied
        };
        if (now >= driver->from && !driver->over) dlab_histogram_record(&driver->metrics->backlog, behind);
        if (dlab_recording(driver->ctx)) dlab_scene_sample(driver->ctx->scene, now, i, "lag", row.lag);
        if (dlab_emit(driver->ctx, DLAB_LEADER_FOLLOWER_STORE_LAG_TABLE, &row)) return driver->ctx->err.code;
    }
    if (dlab_leader_follower_store_read_operations(driver, now, false)) return driver->ctx->err.code;
    return dlab_world_at(world, dlab_world_later(world, dlab_ns(driver->params->sample_interval)),
                         EVENT_SAMPLE, 0, 0, 0);
}

/* The running server with the most advanced log; with the planted bug, the least advanced. */
static uint32_t most_advanced(const dlab_leader_follower_store_driver *driver, const dlab_world *world)
{
    const dlab_leader_follower_store *store = driver->store;
    uint32_t found = DLAB_NO_NODE;
    uint64_t best = 0;
    for (uint32_t i = 0; i < store->copies; i++) {
        const void *state = dlab_world_state(world, i);
        const uint32_t end = leader_follower_live_of(store, state)->end;
        const uint64_t last =
            dlab_leader_follower_store_version(leader_follower_log_of(state)[end].epoch, end);
        const bool better = store->bugs.promotes_laggard ? last < best : last > best;
        if (!world->running[i] || (found != DLAB_NO_NODE && !better)) continue;
        found = i;
        best = last;
    }
    return found;
}

/* Return the newest epoch that any server knows or has led. A leader that has lost its disk must begin a
 * higher one, or followers would mistake their old entries for its new ones. */
static uint32_t newest_epoch(const dlab_leader_follower_store_driver *driver, const dlab_world *world)
{
    uint32_t newest = driver->epoch;
    for (uint32_t i = 0; i < driver->store->servers; i++) {
        const leader_follower_hard *hard = dlab_world_state(world, i);
        if (hard->epoch > newest) newest = hard->epoch;
    }
    return newest;
}

static int supervise(dlab_leader_follower_store_driver *driver, dlab_world *world)
{
    const dlab_leader_follower_store *store = driver->store;
    const int64_t now = dlab_world_now(world);
    uint32_t chosen = DLAB_NO_NODE;
    if (leader_of(world) != DLAB_NO_NODE) driver->leaderless = -1;
    else if (driver->leaderless < 0) driver->leaderless = now;
    if (driver->leaderless >= 0 && world->running[driver->leader]) chosen = driver->leader;
    else if (driver->leaderless >= 0 &&
             store->params.failover == DLAB_LEADER_FOLLOWER_STORE_FAILOVER_MANUAL &&
             now - driver->leaderless >= store->failover_ns)
        chosen = most_advanced(driver, world);
    if (chosen != DLAB_NO_NODE &&
        dlab_world_request(world, chosen, now, 0, DLAB_LEADER_FOLLOWER_STORE_PROMOTE,
                           newest_epoch(driver, world), 0))
        return driver->ctx->err.code;
    return dlab_world_at(world, dlab_world_later(world, store->beat_ns), EVENT_SUPERVISE, 0, 0, 0);
}

static int write_in_bulk(dlab_leader_follower_store_driver *driver, dlab_world *world)
{
    const uint32_t leader = leader_of(world);
    if (leader == DLAB_NO_NODE || driver->values + 2 >= driver->store->capacity) return DLAB_OK;
    return dlab_world_request(world, leader, dlab_world_now(world), 0, DLAB_LEADER_FOLLOWER_STORE_BULK_WRITE,
                              0, ++driver->values);
}

static int64_t busy_of(const dlab_leader_follower_store_driver *driver, const dlab_world *world, uint32_t i)
{
    return leader_follower_live_of(driver->store, dlab_world_state(world, i))->busy;
}

static void begin_to_measure(dlab_leader_follower_store_driver *driver, const dlab_world *world)
{
    driver->measuring = true;
    for (uint32_t i = 0; i < driver->store->copies; i++) driver->busy[i] = busy_of(driver, world, i);
}

void dlab_leader_follower_store_driver_measure_from(void *arg, dlab_world *world, int64_t from)
{
    dlab_leader_follower_store_driver *driver = arg;
    driver->from = driver->outage.from = from;
    if (from != DLAB_NEVER) begin_to_measure(driver, world);
}

int dlab_leader_follower_store_driver_event(void *arg, dlab_world *world, const dlab_event *event)
{
    dlab_leader_follower_store_driver *driver = arg;
    switch (event->kind) {
    case EVENT_ARRIVALS: return plan_sessions(driver, world);
    case EVENT_SAMPLE: return sample(driver, world);
    case EVENT_SUPERVISE: return supervise(driver, world);
    case EVENT_BULK_WRITE: return write_in_bulk(driver, world);
    case LEADER_FOLLOWER_EVENT_CONNECTIONS:
        return dlab_leader_follower_store_update_connections(driver, world);
    default: begin_to_measure(driver, world); return DLAB_OK;
    }
}

/* Slow down the last follower if the settings say so, and schedule the first events. */
int dlab_leader_follower_store_driver_begin(void *arg, dlab_world *world)
{
    dlab_leader_follower_store_driver *driver = arg;
    const dlab_leader_follower_store *store = driver->store;
    const uint32_t last = store->copies - 1;
    const double slow = store->params.slow_follower;
    for (uint32_t i = 0; slow > 1 && last > 0 && i < store->copies; i++)
        if (i != last &&
            (dlab_net_slow(&world->net, i, last, slow) || dlab_net_slow(&world->net, last, i, slow)))
            return driver->ctx->err.code;
    if (slow > 1 && last > 0 && world->disks != NULL) world->disks[last].slow = slow;
    if (dlab_wants(driver->ctx, DLAB_LEADER_FOLLOWER_STORE_OPERATIONS_TABLE) &&
        dlab_readings_open(&driver->operations, driver->ctx, DLAB_LEADER_FOLLOWER_STORE_OPERATIONS_TABLE,
                           driver->params->sample_interval, 0))
        return driver->ctx->err.code;
    if (plan_sessions(driver, world) ||
        (driver->from != DLAB_NEVER && dlab_world_at(world, driver->from, EVENT_MEASURE, 0, 0, 0)) ||
        sample(driver, world))
        return driver->ctx->err.code;
    if (store->params.long_txn > 0 && dlab_world_at(world, store->stall_ns, EVENT_BULK_WRITE, 0, 0, 0))
        return driver->ctx->err.code;
    return store->params.failover < DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE ? supervise(driver, world)
                                                                              : DLAB_OK;
}

/* Return the length of the prefix that `log` shares with the true log. Two logs are equal up to their last
 * common write, so search backwards for it. Compare epochs too, because different leaders can put a resent
 * write at the same position. Skip the entries that begin an epoch: they all have the value 0. */
uint32_t dlab_leader_follower_store_common_prefix(const dlab_leader_follower_store_driver *driver,
                                                  const leader_follower_entry *log, uint32_t end)
{
    for (uint32_t position = end < driver->end ? end : driver->end; position > 0; position--) {
        const uint32_t value = log[position].value;
        if (value != 0 && driver->true_log[position] == value &&
            driver->writes[value].epoch == log[position].epoch)
            return position;
    }
    return 0;
}

/* The trial's `done` hook. If requests are rare, none may come after a failover. So a store that can take
 * writes again counts as recovered, unless an operation has failed since. */
uint64_t dlab_leader_follower_store_driver_recovered(void *arg, const dlab_world *world)
{
    const dlab_leader_follower_store_driver *driver = arg;
    const int64_t since =
        driver->outage.down_until > driver->healed_at ? driver->outage.down_until : driver->healed_at;
    return world->faults.begun > 0 && dlab_world_now(world) > driver->healed_at &&
           driver->outage.service != DLAB_LEADER_FOLLOWER_STORE_DOWN && driver->failed_begun <= since;
}
