/* See monitor.h. Follows each user's operations, to measure latency, downtime and recovery time. */
#include "models/replication/multi_region/monitor.h"

#include <distlab/vocabulary.h>

#include "engine/protocol/trial_following.h"
#include "engine/sim/cut_short.h"
#include "engine/sim/reach.h"
#include "models/replication/multi_region/internal.h"

#define METRIC(m, ...) DLAB_FIELD(dlab_multi_region_metrics, m, __VA_ARGS__)
const dlab_field dlab_multi_region_metric_fields[] = {
    METRIC(write_latency, .unit = "s", .display = "ms", .max = INFINITY, .doc = "Latency of writes."),
    METRIC(stale_fraction, DLAB_MEASURED_SHARE, .label = "Stale reads",
           .doc = "Fraction of reads that missed a write that had been acknowledged, to any client, before "
                  "they began. Reads without such a write do not count."),
    METRIC(lost, DLAB_COUNTED, .label = "Lost writes",
           .doc = "Number of acknowledged writes that were gone after a failover (the recovery point). With "
                  "active_active: those that only the lost region had when its outage began."),
    METRIC(conflicts, DLAB_COUNTED, .label = "Conflicting writes",
           .doc =
               "Writes that met a write of another region to the same key, where neither knew of the other. "
               "Each counts once."),
    METRIC(recovery_time, .unit = "s", .max = INFINITY,
           .doc =
               "Time from the loss of a region until an affected user is served again (the recovery time). "
               "Users who are not served until the end count with the time so far."),
    METRIC(downtime, .unit = "s", .max = INFINITY, .label = "Mean downtime per user",
           .doc = "Time without service after the loss of a region, for an average user: operations fail, or "
                  "need retries for more than 2 s."),
    METRIC(availability, .max = 1, .label = "Long-term availability",
           .doc =
               "Fraction of time in which an average user is served over the years, if regions are lost as "
               "region_mttf says."),
    METRIC(
        overload, DLAB_MEASURED_SHARE, .label = "Operations refused in overload",
        .doc =
            "Fraction of operations that a region refused, at least once, because it was at its capacity."),
    DLAB_END,
};

#define USERS(m, ...) DLAB_FIELD(dlab_multi_region_users_row, m, __VA_ARGS__)
static const dlab_field users_columns[] = {
    USERS(region, .table = &dlab_multi_region_geography_table, .max = DLAB_MULTI_REGION_REGIONS_MAX,
          .doc = "Where the users are."),
    USERS(read_latency, DLAB_MEASURED_TIME, .doc = "Latency of their reads."),
    USERS(write_latency, DLAB_MEASURED_TIME, .doc = "Latency of their writes."),
    USERS(success_ratio, DLAB_MEASURED_SHARE, .label = "Successful operations",
          .doc = "Fraction of their operations that were completed."),
    USERS(downtime, .unit = "s", .max = INFINITY, .may_be_nan = true,
          .doc = "Time without service after the loss of a region."),
    DLAB_END,
};
#define NOW(m, ...) DLAB_FIELD(dlab_multi_region_timeline_row, m, __VA_ARGS__)
static const dlab_field timeline_columns[] = {
    NOW(time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START, .doc = "Beginning of the interval."),
    NOW(region, .table = &dlab_multi_region_geography_table, .max = DLAB_MULTI_REGION_REGIONS_MAX,
        .doc = "Where the users are."),
    NOW(success_ratio, DLAB_MEASURED_SHARE, .label = "Successful operations",
        .doc = "Fraction of their operations that were completed."),
    NOW(served, DLAB_MEASURED_RATE, .label = "Throughput", .doc = "Completed operations per second."),
    NOW(latency, DLAB_MEASURED_TIME, .doc = "Latency of these operations."),
    DLAB_END,
};
const dlab_table dlab_multi_region_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_HISTORY_TABLE,
    { .name = "users",
      .doc = "What the users of each region get.",
      .columns = users_columns,
      .row_size = sizeof(dlab_multi_region_users_row),
      .keys = 1 },
    { .name = "timeline",
      .doc = "The users of each region over time.",
      .columns = timeline_columns,
      .row_size = sizeof(dlab_multi_region_timeline_row),
      .series = true,
      .keys = 1 },
    { .name = NULL },
};

int dlab_multi_region_monitor_open(dlab_multi_region_monitor *monitor, dlab_ctx *ctx)
{
    const uint32_t regions = monitor->store->regions;
    monitor->ctx = ctx;
    monitor->records = ctx->wanted != 0 || ctx->scene != NULL;
    monitor->users = dlab_alloc(ctx, monitor->store->clients.clients + 1, sizeof *monitor->users);
    if (dlab_recording(ctx) && dlab_multi_region_open_scene(monitor)) return ctx->err.code;
    if (monitor->users == NULL || dlab_open_rows(ctx, DLAB_MULTI_REGION_USERS_TABLE, monitor->rows, regions))
        return ctx->err.code;
    return dlab_intervals_open(&monitor->intervals, ctx, DLAB_MULTI_REGION_TIMELINE_TABLE, monitor->interval,
                               monitor->now, regions);
}

/* --- Users */

enum { LONG_WAIT_NS = 2000000000 }; /* the default op_timeout */

/* The time from the start of a failed operation to the start of the next one counts as downtime. */
static void begin_operation(dlab_multi_region_monitor *monitor, dlab_multi_region_user_state *user,
                            int64_t now)
{
    const int64_t since = user->begun > monitor->lost_at ? user->begun : monitor->lost_at;
    if (user->failed && now > since) user->down += now - since;
    user->begun = now;
    user->refused = false;
}

/* Count a long wait as downtime. With a long op_timeout, an outage shows as such a wait, not as failed
 * operations. */
static void count_long_wait(dlab_multi_region_monitor *monitor, dlab_multi_region_user_state *user,
                            int64_t now, bool answered)
{
    const int64_t since = user->begun > monitor->lost_at ? user->begun : monitor->lost_at;
    if (now - since <= LONG_WAIT_NS) return;
    user->down += now - since;
    user->failed = false;
    if (!user->hit || user->kinds != 0 || user->again == 0) user->again = answered ? now : 0;
    user->hit = true;
}

/* A user has recovered at the first success after their last failure. Reads and writes are tracked
 * separately: while writes fail, a successful read is no recovery. Failures after the recovery have other
 * causes and are ignored. */
static void end_operation(dlab_multi_region_monitor *monitor, dlab_multi_region_user_state *user,
                          uint32_t kind, bool failed)
{
    user->failed = failed;
    if (user->begun < monitor->lost_at || (user->hit && user->kinds == 0)) return;
    if (failed) {
        user->hit = true;
        user->kinds |= (uint8_t)(1u << kind);
        user->again = 0;
    } else if (user->hit) {
        user->kinds &= (uint8_t) ~(1u << kind);
        if (user->again == 0) user->again = user->begun;
    }
}

static bool has_failed(const dlab_client *client, uint32_t note)
{
    return note == DLAB_MULTI_REGION_NOTE_GAVE_UP || client->failed;
}

/* Add an operation to the output tables and the scene. */
static void record(dlab_multi_region_monitor *monitor, const dlab_world *world, uint32_t node, bool failed)
{
    const uint32_t client = node - monitor->store->first_client;
    const dlab_client *client_state = dlab_world_state(world, node);
    const int64_t now = dlab_world_now(world);
    const uint32_t region = dlab_multi_region_place_of(monitor->store, client);
    const int64_t due = monitor->trial->watch.invoked[client], latency = now - due;
    const bool reads = client_state->kind == DLAB_CLIENT_READ;
    if (dlab_recording(monitor->ctx)) dlab_multi_region_show_operation(monitor, world, node, latency, failed);
    if (dlab_wants(monitor->ctx, DLAB_MULTI_REGION_TIMELINE_TABLE)) {
        dlab_ratio_add(&monitor->now[region].success_ratio, !failed, 1);
        monitor->now[region].served.num += !failed;
        if (!failed) dlab_histogram_record(&monitor->now[region].latency, latency);
    }
    if (!dlab_wants(monitor->ctx, DLAB_MULTI_REGION_USERS_TABLE) ||
        !dlab_client_watch_measures(&monitor->trial->watch, due))
        return;
    dlab_ratio_add(&monitor->rows[region].success_ratio, !failed, 1);
    if (!failed)
        dlab_histogram_record(
            reads ? &monitor->rows[region].read_latency : &monitor->rows[region].write_latency, latency);
}

static inline void follow_user(dlab_multi_region_monitor *monitor, const dlab_world *world, uint32_t node,
                               uint32_t note)
{
    dlab_multi_region_user_state *user = &monitor->users[node - monitor->store->first_client];
    const int64_t now = dlab_world_now(world);
    if (monitor->is_over && !user->waits) return;
    if (note == DLAB_MULTI_REGION_NOTE_INVOKE) {
        begin_operation(monitor, user, now);
        user->waits = true;
        monitor->metrics->overload.den += now >= monitor->from;
        return;
    }
    const dlab_client *client = dlab_world_state(world, node);
    const bool failed = has_failed(client, note);
    const int64_t retry = monitor->store->clients.retry_ns;
    user->waits = false;
    if (retry > 0 && !failed && now - user->begun > retry) count_long_wait(monitor, user, now, true);
    end_operation(monitor, user, client->kind, failed);
    if (monitor->is_over) begin_operation(monitor, user, now);
}

/* Track a user's operation like follow_user, and also record it in the tables and the scene. */
static __attribute__((noinline)) int record_user(dlab_multi_region_monitor *monitor, const dlab_world *world,
                                                 uint32_t node, uint32_t note)
{
    while (!monitor->is_over && dlab_world_now(world) >= monitor->intervals.end)
        if (dlab_intervals_next(&monitor->intervals)) return monitor->ctx->err.code;
    if (note != DLAB_MULTI_REGION_NOTE_INVOKE)
        record(monitor, world, node, has_failed(dlab_world_state(world, node), note));
    follow_user(monitor, world, node, note);
    return DLAB_OK;
}

int dlab_multi_region_monitor_output(void *monitor, dlab_world *world, uint32_t node,
                                     const dlab_output *output)
{
    dlab_multi_region_monitor *self = monitor;
    if (output->kind == DLAB_NOTE && node >= self->store->first_client) {
        if (self->records) return record_user(self, world, node, output->message.kind);
        follow_user(self, world, node, output->message.kind);
        return DLAB_OK;
    }
    self->failed_failovers +=
        output->kind == DLAB_NOTE && output->message.kind == DLAB_MULTI_REGION_NOTE_STUCK;
    if (output->kind == DLAB_NOTE && output->message.kind == DLAB_MULTI_REGION_NOTE_EARLY)
        dlab_happened(self->ctx, "async_lag", 1,
                      "a region sent a change before async_lag had passed, because %u were waiting, far more "
                      "than the load leads to; too few reads are stale and too few writes are lost",
                      self->store->ring_size);
    if (output->kind != DLAB_APPLY) return DLAB_OK;
    if (output->message.kind == DLAB_MULTI_REGION_CONFLICTS)
        self->metrics->conflicts += conflicting_writes(&output->message);
    if (output->message.kind == DLAB_MULTI_REGION_OVERLOADED && !self->is_over) {
        dlab_multi_region_user_state *user = &self->users[message_client(&output->message)];
        self->metrics->overload.num += !user->refused && user->begun >= self->from;
        user->refused = true;
    }
    return DLAB_OK;
}

/* Just before the region is lost, count the writes that it has not sent. This is only for active_active;
 * where keys have homes, the invariant checks count the lost writes. */
int dlab_multi_region_monitor_event(void *monitor, dlab_world *world, const dlab_event *event)
{
    dlab_multi_region_monitor *self = monitor;
    (void)event;
    if (self->store->p.pattern == DLAB_MULTI_REGION_ACTIVE_ACTIVE)
        self->metrics->lost += dlab_multi_region_unsent(self->store, dlab_world_state(world, self->lost));
    return DLAB_OK;
}

/* Do the keys of some home still wait for operators to move them? */
static bool awaits_operators(const dlab_multi_region *store, const dlab_world *world)
{
    const multi_region_control *control = dlab_world_state(world, store->regions);
    const bool per_key = store->p.pattern == DLAB_MULTI_REGION_HOME_PER_KEY;
    for (uint32_t home = 0; home < store->regions; home++)
        if ((per_key || home == store->p.home) && control->stuck >> control->map.acting[home] & 1)
            return control->map.up != 0;
    return false;
}

/* Is a region out of reach, although the controller has not noticed it yet? */
static bool awaits_detection(const dlab_multi_region_monitor *monitor, const dlab_world *world)
{
    const uint32_t controller = monitor->store->regions;
    const multi_region_control *control = dlab_world_state(world, controller);
    for (uint32_t region = 0; region < monitor->store->regions; region++)
        if (control->map.up >> region & 1 &&
            (!world->running[region] || !dlab_net_connects(&world->net, region, controller)))
            return world->running[controller];
    return false;
}

uint64_t dlab_multi_region_monitor_failing_over(void *monitor, const dlab_world *world)
{
    dlab_multi_region_monitor *self = monitor;
    const int64_t now = dlab_world_now(world);
    if (!dlab_multi_region_has_homes(self->store)) return 0;
    if (awaits_detection(self, world) || awaits_operators(self->store, world))
        self->moving_until = now + self->store->detect_ns;
    if (now >= self->moving_until) return 0;
    /* Operators can take far longer than the run, and the users' reads would be most of the work. */
    if (!self->has_stopped_users && !dlab_trial_has_open_requests(self->trial)) {
        dlab_trial_clients_stop(self->trial);
        self->has_stopped_users = true;
    }
    return 1;
}

void dlab_multi_region_monitor_measured(void *arg, dlab_world *world, int64_t end)
{
    dlab_multi_region_monitor *monitor = arg;
    (void)end;
    monitor->is_over = true;
    monitor->over_at = dlab_world_now(world);
    dlab_cut_short(monitor->ctx,
                   awaits_operators(monitor->store, world) && !dlab_in_recurring_fault(&world->faults),
                   "before a manual failover", "downtime and recovery_time");
    (void)dlab_intervals_close(&monitor->intervals, monitor->over_at); /* an error stays in the context */
}

/* A user counts until the end of the measurement, or of the operation that was then in progress. */
static void count_downtime(dlab_multi_region_monitor *monitor)
{
    const uint32_t clients = monitor->store->clients.clients;
    double down = 0, by_region[DLAB_MULTI_REGION_REGIONS_MAX] = { 0 };
    for (uint32_t k = 0; k < clients; k++) {
        dlab_multi_region_user_state *user = &monitor->users[k];
        const int64_t now = user->begun > monitor->over_at ? user->begun : monitor->over_at;
        if (user->waits) count_long_wait(monitor, user, now, false);
        begin_operation(monitor, user, now);
        down += dlab_seconds(user->down);
        by_region[dlab_multi_region_place_of(monitor->store, k)] += dlab_seconds(user->down);
        const int64_t again = user->again != 0 ? user->again : now;
        if (user->hit) dlab_histogram_record(&monitor->metrics->recovery_time, again - monitor->lost_at);
    }
    monitor->metrics->downtime = clients > 0 ? down / clients : 0;
    monitor->metrics->availability =
        (dlab_ratio){ monitor->between, monitor->between + monitor->metrics->downtime };
    for (uint32_t i = 0; i < monitor->store->regions; i++)
        monitor->rows[i].downtime = (dlab_ratio){ by_region[i], monitor->store->users[i] };
}

int dlab_multi_region_monitor_end(dlab_multi_region_monitor *monitor, dlab_world *world)
{
    count_downtime(monitor);
    monitor->metrics->lost += dlab_multi_region_lost(world->ghost);
    for (uint32_t i = 0;
         dlab_wants(monitor->ctx, DLAB_MULTI_REGION_USERS_TABLE) && i < monitor->store->regions; i++)
        if (dlab_emit(monitor->ctx, DLAB_MULTI_REGION_USERS_TABLE, &monitor->rows[i]))
            return monitor->ctx->err.code;
    return DLAB_OK;
}
