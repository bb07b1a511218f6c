/* One run of the store: its beginning, its events and its end. See partitioned_store.h. */
#include "components/fault_timeline/speeds.h"
#include "engine/frame/final_load.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/overload.h"
#include "models/sharding/partitioned_store/internal.h"

static void plan_arrival(store *s)
{
    const double drawn = dlab_rng_exponential(&s->arrivals) / s->p->arrival_rate;
    const double wait = dlab_load_wait(s->ctx, dlab_seconds(s->scheduler.now), drawn);
    if (wait < dlab_seconds(s->until - s->scheduler.now))
        plan_event(s, s->scheduler.now + dlab_ns(wait), EVENT_ARRIVAL, 0);
}

static void plan_tick(store *s)
{
    const int64_t next = s->scheduler.now + dlab_ns(s->p->interval);
    if (s->scheduler.now < s->until) plan_event(s, next < s->until ? next : s->until, EVENT_TICK, 0);
}

static int begin(store *s)
{
    const dlab_partitioned_store_params *p = s->p;
    dlab_ctx *ctx = s->ctx;
    dlab_stream(ctx, &s->arrivals, DLAB_PURPOSE_ARRIVAL, 0);
    dlab_stream(ctx, &s->service, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &s->stalls, DLAB_PURPOSE_PAUSE, 0);
    dlab_stream(ctx, &s->samples, DLAB_PURPOSE_DETECTOR, 0);
    dlab_stream(ctx, &s->choices, dlab_purpose_of("sharding.store.choices"), 0);
    dlab_stream(ctx, &s->pace, dlab_purpose_of("sharding.store.pace"), 0);
    s->hash_seed = dlab_rng_u64(&s->choices);
    s->shards = dlab_alloc(ctx, s->shard_count, sizeof *s->shards);
    s->cached = dlab_alloc(ctx, (size_t)p->cache_size + 1, sizeof *s->cached);
    s->fetched = dlab_alloc(ctx, (size_t)p->clients * (p->scheme == STORE_DIRECTORY ? s->blocks : 1),
                            sizeof *s->fetched);
    if (p->data_model != STORE_NO_ORDERS && p->query == STORE_BY_BUYERS)
        s->bought = dlab_alloc(ctx, (size_t)p->customers, sizeof *s->bought);
    const dlab_timeline_plan plan = {
        .faults = p->faults, .nodes = s->shard_count, .kinds = DLAB_KINDS_NODE, .calm_from = s->until
    };
    if (ctx->err.code || dlab_timeline_open(&s->faults, &plan, ctx) ||
        dlab_zipf_init(&s->zipf, p->keys, p->zipf, &ctx->err) || dlab_partitioned_store_open_map(s))
        return ctx->err.code;
    if (p->layout == STORE_DOCUMENT || p->layout == STORE_WIDE_COLUMN)
        s->followers = p->zipf > 0 ? (double)(p->keys * p->fanout) * dlab_partitioned_store_top(p, 1)
                                   : (double)p->fanout;
    s->m->migration_time = NAN;
    if (dlab_recording(ctx)) dlab_partitioned_store_show_open(s);
    if (p->change != 0) plan_event(s, dlab_ns(p->change_at), EVENT_CHANGE, 0);
    plan_arrival(s);
    plan_tick(s);
    return ctx->err.code;
}

static void handle(store *s, const dlab_event *e)
{
    switch (e->kind) {
    case EVENT_ARRIVAL:
        dlab_partitioned_store_arrive(s);
        plan_arrival(s);
        break;
    case EVENT_TICK:
        dlab_partitioned_store_tick(s);
        plan_tick(s);
        break;
    case EVENT_BATCH: dlab_partitioned_store_batch(s, e->node); break;
    case EVENT_CUTOVER: dlab_partitioned_store_cut_over(s, e->node); break;
    case EVENT_CHANGE: (void)dlab_partitioned_store_rebalance(s); break;
    default: dlab_partitioned_store_resume(s, e);
    }
}

/* The arrival rate at the end of the run, divided by its mean over the measured time. */
static double find_final_growth(const store *s)
{
    const dlab_partitioned_store_params *p = s->p;
    if (s->ctx->load == NULL) return 1;
    const double unchanged_time = dlab_load_unchanged_time(p->faults, s->ctx->pool, p->duration) -
                                  dlab_load_unchanged_time(p->faults, s->ctx->pool, p->warmup);
    return dlab_final_load_factor(s->ctx, p->duration) * (p->duration - p->warmup) / unchanged_time;
}

/* Whether each shard gets the same share of the calls throughout the run. */
static bool has_steady_shares(const dlab_partitioned_store_params *p)
{
    const bool has_moving_hot_spot = p->hot_period > 0 && p->hot_period < p->duration;
    return !dlab_partitioned_store_changes(p) && !p->sequential && !has_moving_hot_spot;
}

/* Warn if a slow fault that lasts until the run ends overloads a shard. The number of a shard's calls has
 * noise, so this takes the least that is plausible. */
static void warn_of_slowed_shard(store *s)
{
    const dlab_partitioned_store_params *p = s->p;
    if (p->faults.count == 0 || !has_steady_shares(p)) return;
    const double capacity = p->node_rate * (p->duration - p->warmup) / find_final_growth(s); /* in calls */
    dlab_queue_load queue = { .subject = "faults" };
    double measured = 0;
    for (uint32_t i = 0; i < s->shard_count; i++) {
        const double calls = (double)s->shards[i].measured;
        const double fewest_calls = calls - 2 * sqrt(calls);
        if (fewest_calls <= 0) continue;
        const dlab_timeline_node node = { .number = i, .count = s->shard_count };
        const double speed = dlab_timeline_final_speed_of(p->faults, node, p->duration, s->ctx->pool);
        if (speed >= 1 || fewest_calls / (capacity * speed) <= queue.utilisation) continue;
        queue.utilisation = fewest_calls / (capacity * speed);
        measured = calls / (capacity * speed);
    }
    dlab_account_for_load(s->ctx, &queue, DLAB_LASTING_SLOWNESS, "a shard", measured);
}

/* Warn if the queue of the busiest shard, with this number of calls, does not settle. Its load is known only
 * with noise, so this takes the least that is plausible. Runs of few calls are for looking at single ones. */
static void warn_of_start(store *s, double calls)
{
    const dlab_partitioned_store_params *p = s->p;
    const double even = p->cache_size > 0 ? 0 : p->arrival_rate / ((double)p->shards * p->node_rate);
    if (calls < 1000 || !has_steady_shares(p)) return;
    const double offered = s->m->offered_max * find_final_growth(s);
    const double load =
        fmax(even * dlab_final_load_factor(s->ctx, p->duration), offered * (1 - 2 / sqrt(calls)));
    const dlab_queue_load queue = {
        .subject = "arrival_rate",
        .utilisation = load,
        .start = { load, 2, calls * p->warmup / (p->duration - p->warmup), calls },
        .run_jobs = p->faults.count == 0 ? calls : 0, /* `start` assumes no faults */
        .length = "warmup and duration"
    };
    dlab_account_for_load(
        s->ctx, &queue,
        "the busiest shard gets %.3g times the work that it can do, so latency grows with duration", offered);
}

static void finish(store *s)
{
    double most = 0, sum = 0;
    for (uint32_t i = 0; i < s->shard_count; i++) {
        most = fmax(most, (double)s->shards[i].measured);
        sum += (double)s->shards[i].measured;
    }
    s->m->unanswered.den = s->m->success_ratio.den;
    s->m->load_max = sum > 0 ? most * s->shard_count / sum : 1;
    s->m->offered_max = most / (s->p->node_rate * (s->p->duration - s->p->warmup));
    warn_of_start(s, most);
    warn_of_slowed_shard(s);
    if (s->rows != NULL) dlab_partitioned_store_audit(s, 0, s->positions, true);
}

int dlab_partitioned_store_run(const dlab_partitioned_store_params *p, dlab_partitioned_store_bugs bugs,
                               dlab_partitioned_store_metrics *m, dlab_ctx *ctx)
{
    store s = { .p = p,
                .bugs = bugs,
                .m = m,
                .ctx = ctx,
                .from = dlab_ns(p->warmup),
                .until = dlab_ns(p->duration),
                .epoch = -1,
                .positions = (uint32_t)dlab_partitioned_store_positions(p, ctx->pool),
                .next_key = (uint32_t)p->keys,
                .blocks = (uint32_t)(p->shards * p->chunks),
                .active = (uint32_t)p->shards,
                .shard_count = (uint32_t)(p->shards + (p->change > 0 ? p->change : 0)) };
    if (!dlab_scheduler_open(&s.scheduler, ctx->arena.memory, &ctx->err)) (void)begin(&s);
    for (dlab_event e; !ctx->err.code && !dlab_step(ctx, 1) && dlab_next(&s.scheduler, INT64_MAX - 1, &e);)
        handle(&s, &e);
    if (!ctx->err.code) finish(&s);
    ctx->fingerprint = s.scheduler.fingerprint;
    dlab_scheduler_close(&s.scheduler);
    dlab_rows_free(&s.chunks, ctx->arena.memory);
    dlab_rows_free(&s.requests, ctx->arena.memory);
    return ctx->err.code;
}
