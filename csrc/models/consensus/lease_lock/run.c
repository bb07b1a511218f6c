/* See run.h. A client wants the lock again one think time after its last update. It reads the resource,
 * works, checks that it may still write, and is then paused before the write is sent (garbage collection, a
 * suspended machine, paging). It does not notice the pause.
 *
 * Few pauses outlast a long lease, so their count is imprecise. The model therefore also averages, over all
 * writes, the probability that the pause outlasts the remaining lease (conditional Monte Carlo): everything
 * up to the pause is simulated, and the pause is integrated out. */
#include <math.h>

#include "engine/base/assertion.h"
#include "models/consensus/lease_lock/run.h"
#include "engine/scene/scene.h"
#include "engine/sim/think.h"
#include "engine/containers/sort.h"

enum { EVENT_PAUSE = DLAB_EVENT_MODEL, EVENT_WAKE };

int dlab_lease_lock_driver_open(dlab_lease_lock_driver *driver, dlab_ctx *ctx)
{
    const dlab_lease_lock_driver_params *settings = driver->params;
    const uint32_t clients = driver->lock->clients;
    driver->ctx = ctx;
    driver->rngs = dlab_alloc(ctx, clients, sizeof *driver->rngs);
    driver->wanted_at = dlab_alloc(ctx, clients, sizeof *driver->wanted_at);
    driver->writes = dlab_alloc(ctx, clients, sizeof *driver->writes);
    driver->holding = dlab_alloc(ctx, clients, sizeof *driver->holding);
    driver->waits = dlab_alloc(ctx, clients, sizeof *driver->waits);
    if (ctx->err.code ||
        dlab_sampler_init(&driver->think_time, &settings->think_time, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init(&driver->hold, &settings->hold, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&driver->pause, &settings->pause, ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    for (uint32_t i = 0; i < clients; i++)
        dlab_stream(ctx, &driver->rngs[i], dlab_purpose_of("consensus.lease_lock.clients"), i);
    return DLAB_OK;
}

static dlab_rng *rng_of(dlab_lease_lock_driver *driver, uint32_t node)
{
    DLAB_ASSERT(node - driver->lock->stores < driver->lock->clients);
    return &driver->rngs[node - driver->lock->stores];
}

/* Record the lease that a store has granted. A store that names itself as owner has forgotten a lease in a
 * crash and is waiting for it to expire. In that case, keep the record of the forgotten lease. */
static void note_grant(dlab_lease_lock_driver *driver, uint32_t node, const dlab_lease_lock_store *store)
{
    if (store->owner != node + 1)
        driver->grants[node] = (dlab_lease_lock_grant){ store->owner, store->until };
}

/* If a store receives a renewal that was sent before a write's pause, extend the lease recorded for that
 * write. */
static void note_renewal(dlab_lease_lock_driver *driver, uint32_t store, const dlab_input *input)
{
    const dlab_message *message = input->message;
    if (input->kind != DLAB_ON_MESSAGE || message->kind != DLAB_LEASE_LOCK_MESSAGE_RENEW) return;
    dlab_lease_lock_write *write = &driver->writes[message->from - driver->lock->stores];
    const int64_t passed = input->now - write->at[store];
    if (write->open && lock_message_attempt(message) == write->attempt &&
        lock_renewal_round(message) <= write->round && passed < write->left[store])
        write->left[store] = passed + driver->lock->lease_ns;
}

/* Was this request scheduled before a crash of the client? A restart begins a new think time, so such a
 * request is ignored. So is one after the measurement. */
static bool is_stale_request(const dlab_lease_lock_driver *driver, uint32_t node)
{
    const uint32_t client = node - driver->lock->stores;
    return (driver->is_over && !driver->waits[client]) ||
           dlab_world_now(driver->world) < driver->wanted_at[client];
}

void dlab_lease_lock_driver_step(dlab_lease_lock_driver *driver, uint32_t node, void *state,
                                 const dlab_input *input, dlab_outputs *out)
{
    const uint32_t first_output = out->count;
    if (input->kind == DLAB_ON_REQUEST && is_stale_request(driver, node)) return;
    dlab_lease_lock_step(driver->lock, node, state, input, out);
    if (node < driver->lock->stores) {
        note_grant(driver, node, state);
        note_renewal(driver, node, input);
    }
    for (uint32_t k = first_output; k < out->count; k++) {
        dlab_output *output = &out->at[k];
        if (output->kind == DLAB_SET_TIMER && output->timer == DLAB_LEASE_LOCK_TIMER_WORK)
            output->least = output->most = dlab_sample_wait(&driver->hold, rng_of(driver, node));
    }
}

/* --- Pauses */

/* The remaining lease of a client at one store, in ns of the store's clock. With recovery=durable, a
 * crashed store will restart it in full. */
static int64_t remaining_lease(const dlab_lease_lock_driver *driver, const dlab_world *world, uint32_t store,
                               uint32_t node)
{
    const dlab_lease_lock_grant *grant = &driver->grants[store];
    const dlab_node *store_node = &world->nodes[store];
    if (grant->owner != node + 1) return 0;
    if (store_node->status == DLAB_NODE_DOWN &&
        driver->lock->params.recovery == DLAB_LEASE_LOCK_RECOVERY_DURABLE &&
        store_node->keep != DLAB_KEEP_NOTHING)
        return driver->lock->lease_ns;
    return grant->until - dlab_clock_mono(&store_node->clock, dlab_world_now(world));
}

static bool lasts_longer(const int64_t *a, const int64_t *b) { return *a > *b; }

DLAB_DEFINE_SORT(sort_leases, int64_t, lasts_longer);

/* Return how long, in true time, a client's lease stays valid at a majority of the stores; 0 if it has ended.
 * `remaining` holds the remaining lease on each store's clock. */
static int64_t majority_lease_left(const dlab_lease_lock_driver *driver, const dlab_world *world,
                                   const int64_t *remaining)
{
    int64_t left[DLAB_LEASE_LOCK_STORES_MAX];
    const int64_t now = dlab_world_now(world);
    for (uint32_t i = 0; i < driver->lock->stores; i++)
        left[i] = dlab_clock_after(&world->nodes[i].clock, now, remaining[i]) - now;
    sort_leases_insert(left, driver->lock->stores);
    return left[driver->lock->quorum - 1];
}

static bool lease_is_over(const dlab_lease_lock_driver *driver, const dlab_world *world, uint32_t node)
{
    int64_t remaining[DLAB_LEASE_LOCK_STORES_MAX];
    for (uint32_t i = 0; i < driver->lock->stores; i++)
        remaining[i] = remaining_lease(driver, world, i, node);
    return majority_lease_left(driver, world, remaining) == 0;
}

/* Add a write's probability of overrunning its lease to the metric. Call it when no renewal from before the
 * pause is in transit. */
static void add_overrun_risk(dlab_lease_lock_driver *driver, const dlab_world *world,
                             dlab_lease_lock_write *write)
{
    if (!write->open) return;
    const int64_t left = majority_lease_left(driver, world, write->left);
    write->open = false;
    driver->metrics->overrun_risk.den++;
    if (left == 0) driver->metrics->overrun_risk.num++;
    else if (driver->params->pause.kind >= 0)
        driver->metrics->overrun_risk.num +=
            dlab_distribution_tail(&driver->params->pause, driver->ctx->pool, dlab_seconds(left));
}

/* Just before a client's pause, record its remaining lease at each store. First add the risk of its previous
 * write to the metric. */
static void open_write(dlab_lease_lock_driver *driver, const dlab_world *world, uint32_t node)
{
    const dlab_lease_lock_client *client = dlab_world_state(world, node);
    dlab_lease_lock_write *write = &driver->writes[node - driver->lock->stores];
    add_overrun_risk(driver, world, write);
    *write = (dlab_lease_lock_write){ .attempt = client->attempt, .round = client->round, .open = true };
    for (uint32_t i = 0; i < driver->lock->stores; i++) {
        write->at[i] = dlab_clock_mono(&world->nodes[i].clock, dlab_world_now(world));
        write->left[i] = remaining_lease(driver, world, i, node);
    }
}

int dlab_lease_lock_driver_event(void *arg, dlab_world *world, const dlab_event *event)
{
    dlab_lease_lock_driver *driver = arg;
    if (event->kind == EVENT_WAKE) return dlab_world_wake(world, event->node);
    const int64_t at = dlab_world_later(world, dlab_sample_wait(&driver->pause, rng_of(driver, event->node)));
    if (dlab_recording(driver->ctx) && world->running[event->node] && at > dlab_world_now(world))
        dlab_scene_put(driver->ctx->scene, dlab_world_now(world), DLAB_PLACE("holds", event->node), 0,
                       "pause");
    return dlab_world_pause(world, event->node) || dlab_world_at(world, at, EVENT_WAKE, event->node, 0, 0)
               ? driver->ctx->err.code
               : DLAB_OK;
}

/* --- Measurements */

/* Add up the time until `now` in which two or more clients believe that they hold the lock. */
static void accumulate_overlap(dlab_lease_lock_driver *driver, int64_t now)
{
    while (driver->counted_until < now) {
        uint32_t believers = 0;
        int64_t next = now;
        for (uint32_t k = 0; k < driver->holding_count; k++) {
            const int64_t until = driver->holding[k].until;
            if (until <= driver->counted_until) continue;
            believers++;
            if (until < next) next = until;
        }
        if (believers > 1) driver->overlapped += next - driver->counted_until;
        driver->counted_until = next;
    }
}

/* The true time until which a client believes that it holds the lock. A paused client and the holder of a
 * session believe it indefinitely. */
static int64_t believes_until(const dlab_lease_lock_driver *driver, const dlab_world *world, uint32_t node)
{
    const dlab_lease_lock_client *client = dlab_world_state(world, node);
    const dlab_node *client_node = &world->nodes[node];
    const int64_t now = dlab_world_now(world);
    if (driver->lock->params.algorithm == DLAB_LEASE_LOCK_SESSION || client_node->status == DLAB_NODE_PAUSED)
        return DLAB_TIME_MAX;
    return dlab_clock_after(&client_node->clock, now,
                            client->lease_start + driver->lock->usable_lease_ns -
                                dlab_clock_mono(&client_node->clock, now));
}

static void begin_hold(dlab_lease_lock_driver *driver, int64_t now, uint32_t node)
{
    int64_t *wanted_at = &driver->wanted_at[node - driver->lock->stores];
    uint32_t rival = DLAB_NOBODY;
    accumulate_overlap(driver, now);
    for (uint32_t k = 0; k < driver->holding_count; k++)
        if (driver->holding[k].until > now) rival = driver->holding[k].node;
    if (dlab_recording(driver->ctx) && rival != DLAB_NOBODY)
        dlab_scene_event(driver->ctx->scene, now, node, rival, "overlaps");
    dlab_histogram_record(&driver->metrics->wait, now - *wanted_at);
    driver->metrics->holds++;
    driver->metrics->overlaps += rival != DLAB_NOBODY;
    driver->holding[driver->holding_count++] = (dlab_lease_lock_holder){ node, DLAB_TIME_MAX };
}

static void end_hold(dlab_lease_lock_driver *driver, int64_t now, uint32_t k)
{
    accumulate_overlap(driver, now);
    DLAB_ASSERT(k < driver->holding_count);
    driver->holding[k] = driver->holding[--driver->holding_count];
}

/* Update until when each holder believes that it has the lock: any event may renew a lease, pause a client or
 * wake it. A crashed client no longer counts as a holder. */
bool dlab_lease_lock_driver_after(void *arg, dlab_world *world)
{
    dlab_lease_lock_driver *driver = arg;
    if (driver->is_over) return false;
    if (driver->holding_count > 0) accumulate_overlap(driver, dlab_world_now(world));
    for (uint32_t k = driver->holding_count; k-- > 0;) {
        const uint32_t node = driver->holding[k].node;
        if (world->nodes[node].status == DLAB_NODE_DOWN) end_hold(driver, dlab_world_now(world), k);
        else driver->holding[k].until = believes_until(driver, world, node);
    }
    return false;
}

static int schedule_next_update(dlab_lease_lock_driver *driver, dlab_world *world, uint32_t node)
{
    dlab_rng *rng = rng_of(driver, node);
    const int64_t think = dlab_world_now(world) == 0
                              ? dlab_think_first(&driver->params->think_time, &driver->think_time, rng)
                              : dlab_sample_wait(&driver->think_time, rng);
    const int64_t at = dlab_world_later(world, think);
    for (uint32_t k = driver->holding_count; k-- > 0;)
        if (driver->holding[k].node == node) end_hold(driver, dlab_world_now(world), k);
    driver->world = world;
    driver->wanted_at[node - driver->lock->stores] = at;
    return dlab_world_request(world, node, at, 0, DLAB_LEASE_LOCK_REQUEST_UPDATE, 0, 0);
}

static void count_write(dlab_lease_lock_driver *driver, const dlab_world *world, uint32_t node)
{
    const bool late = lease_is_over(driver, world, node);
    driver->metrics->overruns.den++;
    driver->metrics->overruns.num += late;
    if (dlab_recording(driver->ctx))
        dlab_scene_value(driver->ctx->scene, dlab_world_now(world), node, "late", late);
}

/* Handle an output after the measurement. Holders still pause, because the others wait for that. */
static int follow_wait(dlab_lease_lock_driver *driver, dlab_world *world, uint32_t node, uint32_t what)
{
    const uint32_t client = node - driver->lock->stores;
    if (what == DLAB_LEASE_LOCK_APPLY_READY && driver->params->pause.kind >= 0)
        return dlab_world_at(world, dlab_world_now(world), EVENT_PAUSE, node, 0, 0);
    if (what != DLAB_LEASE_LOCK_APPLY_HOLDS && what != DLAB_LEASE_LOCK_APPLY_IDLE) return DLAB_OK;
    if (what == DLAB_LEASE_LOCK_APPLY_HOLDS && driver->waits[client]) {
        dlab_histogram_record(&driver->metrics->wait, dlab_world_now(world) - driver->wanted_at[client]);
        driver->metrics->unanswered.den++;
    }
    driver->waiting -= driver->waits[client];
    driver->waits[client] = false;
    return DLAB_OK;
}

int dlab_lease_lock_driver_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    dlab_lease_lock_driver *driver = arg;
    dlab_lease_lock_metrics *measured = driver->metrics;
    if (output->kind != DLAB_APPLY) return DLAB_OK;
    if (driver->is_over) return follow_wait(driver, world, node, output->message.kind);
    switch (output->message.kind) {
    case DLAB_LEASE_LOCK_APPLY_IDLE: return schedule_next_update(driver, world, node);
    case DLAB_LEASE_LOCK_APPLY_HOLDS: begin_hold(driver, dlab_world_now(world), node); break;
    case DLAB_LEASE_LOCK_APPLY_READY:
        open_write(driver, world, node);
        if (driver->params->pause.kind >= 0)
            return dlab_world_at(world, dlab_world_now(world), EVENT_PAUSE, node, 0, 0);
        break;
    case DLAB_LEASE_LOCK_APPLY_SENDS: count_write(driver, world, node); break;
    case DLAB_LEASE_LOCK_APPLY_LOSES: measured->given_up.num++; break;
    case DLAB_LEASE_LOCK_APPLY_ACCEPTS: driver->accepted++; break;
    case DLAB_LEASE_LOCK_APPLY_OVERWRITES: driver->overwritten++; break;
    case DLAB_LEASE_LOCK_APPLY_REJECTS: measured->rejected.num++; break;
    default: break;
    }
    return DLAB_OK;
}

/* The warning below needs at least this share of holds that are longer than the lease. */
static const double OUTLASTING_SHARE_MIN = 0.01;

/* Warn if work often outlasts a lease that is not renewed. Users expect corrupted writes from that, but the
 * model's clients check their lease and do not write. */
static void warn_of_checked_leases(const dlab_lease_lock_driver *driver)
{
    dlab_ctx *ctx = driver->ctx;
    const double outlasting_share =
        dlab_distribution_tail(&driver->params->hold, ctx->pool, driver->lock->params.lease);
    if (!isinf(driver->lock->params.renew) || outlasting_share < OUTLASTING_SHARE_MIN) return;
    dlab_happened(ctx, "hold", (uint64_t)driver->metrics->given_up.num,
                  "a client whose hold outlasts its lease notices that and does not write, so overlaps and "
                  "corrupted leave such holds out; for clients that do not check, give the work as pause");
}

static bool is_holding(const dlab_lease_lock_driver *driver, uint32_t node)
{
    for (uint32_t k = 0; k < driver->holding_count; k++)
        if (driver->holding[k].node == node) return true;
    return false;
}

/* Note the clients that want the lock when the measurement ends. */
static void note_open_waits(dlab_lease_lock_driver *driver, const dlab_world *world, int64_t end)
{
    for (uint32_t client = 0; client < driver->lock->clients; client++) {
        const uint32_t node = driver->lock->stores + client;
        driver->waits[client] = world->nodes[node].status != DLAB_NODE_DOWN &&
                                driver->wanted_at[client] <= end && !is_holding(driver, node);
        driver->waiting += driver->waits[client];
    }
}

uint64_t dlab_lease_lock_driver_waiting(void *arg, const dlab_world *world)
{
    (void)world;
    return ((const dlab_lease_lock_driver *)arg)->waiting;
}

void dlab_lease_lock_driver_end(dlab_lease_lock_driver *driver)
{
    driver->metrics->unanswered.num = driver->waiting;
    driver->metrics->unanswered.den += (double)driver->metrics->holds + driver->waiting;
}

void dlab_lease_lock_driver_measured(void *arg, dlab_world *world, int64_t now)
{
    dlab_lease_lock_driver *driver = arg;
    dlab_lease_lock_metrics *measured = driver->metrics;
    const double writes = (double)(driver->accepted + driver->overwritten);
    accumulate_overlap(driver, now);
    for (uint32_t i = 0; i < driver->lock->clients; i++) add_overrun_risk(driver, world, &driver->writes[i]);
    measured->overlap = dlab_seconds(driver->overlapped);
    measured->throughput = writes / dlab_seconds(now);
    measured->corrupted = (dlab_ratio){ (double)driver->overwritten, writes };
    measured->rejected.den = measured->rejected.num + writes;
    measured->given_up.den = (double)measured->holds;
    measured->messages = (int64_t)world->net.sent;
    warn_of_checked_leases(driver);
    note_open_waits(driver, world, now);
    driver->is_over = true;
}
