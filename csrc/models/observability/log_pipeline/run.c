/* One host: its requests, the sampler, the agent, and what the store makes of the lines. See
 * log_pipeline.h. */
#include <distlab/real.h>

#include "engine/frame/following.h"
#include "engine/frame/load_changes.h"
#include "models/observability/log_pipeline/agent.h"
#include "engine/containers/bisect.h"
#include "engine/containers/pool.h"

typedef struct key {
    double below; /* total weight of this key and the more frequent ones */
    int64_t second, used;
} key;

typedef struct host {
    const dlab_log_pipeline_params *p;
    dlab_log_pipeline_metrics *m;
    dlab_ctx *ctx;
    dlab_log_agent agent;
    dlab_log_batch *spare;
    key *keys;
    dlab_log_pipeline_second *seconds; /* NULL: not wanted */
    int64_t second, second_count, received;
    bool by_line;
    dlab_rng arrivals, sampler, content;
    dlab_fault_cursor faults;
} host;

/* Advance the agent through the faults that begin or end until this time. */
static int advance_agent(host *h, double time)
{
    for (dlab_fault_change change;
         h->faults.due != INT64_MAX && dlab_cursor_next(&h->faults, dlab_ns(time), &change);) {
        /* A fault ends just before a retry at the same time, which therefore succeeds. */
        const double at = fmin(time, dlab_seconds(change.time));
        dlab_log_agent_advance(&h->agent, change.begins ? at : nextafter(at, 0));
        h->agent.now = fmax(h->agent.now, at);
        dlab_log_agent_apply_fault(&h->agent, change.node, dlab_cursor_state(&h->faults, change.node));
    }
    dlab_log_agent_advance(&h->agent, time);
    return h->ctx->err.code;
}

static int64_t some_of(dlab_rng *rng, int64_t n, double p)
{
    return n == 0 || p <= 0 ? 0 : p >= 1 ? n : dlab_rng_binomial(rng, n, p);
}

static key *draw_key(host *h)
{
    const int64_t last = h->p->log_keys - 1;
    const double u = dlab_rng_unit(&h->arrivals) * h->keys[last].below;
    return &h->keys[DLAB_FIRST_WHERE(int64_t, k, 0, last, u < h->keys[k].below)];
}

/* The number of a request's lines that the sampler keeps. */
static int64_t sample(host *h, const dlab_log_pipeline_request *r, key *k)
{
    const dlab_log_pipeline_params *p = h->p;
    if (k->second != (int64_t)r->time) *k = (key){ .below = k->below, .second = (int64_t)r->time };
    if (p->sample_by == LOG_PIPELINE_BY_KEY && k->used++ < p->key_quota) return r->written;
    if (p->sample_by == LOG_PIPELINE_BY_RESULT && r->failed) return r->written;
    if (h->by_line) return some_of(&h->sampler, r->written, p->keep_share);
    return dlab_rng_unit(&h->sampler) < p->keep_share ? r->written : 0;
}

/* The store parses the lines that arrived, and a detector redacts personal data in those it accepts. */
static void store(host *h, dlab_log_pipeline_request *r)
{
    const dlab_log_pipeline_params *p = h->p;
    dlab_log_pipeline_metrics *m = h->m;
    const bool rejected = r->drifted && p->schema_enforced;
    const int64_t stored = rejected ? 0 : r->delivered;
    h->received += r->delivered;
    dlab_ratio_add(&m->parse_failures, rejected, (double)r->delivered);
    dlab_ratio_add(&m->silent_misses, r->drifted && !rejected, (double)r->delivered);

    r->planted = some_of(&h->content, stored, p->pii_share);
    r->leaked = some_of(&h->content, r->planted, 1 - p->detector_recall);
    m->pii_planted += r->planted;
    m->pii_leaked += r->leaked;
    m->leak_share.num += (double)r->leaked;
    m->leak_share.den += (double)stored;
    dlab_ratio_add(&m->detector_precision, 1, (double)(r->planted - r->leaked));
    dlab_ratio_add(&m->detector_precision, 0,
                   (double)some_of(&h->content, stored - r->planted, 1 - p->detector_specificity));
}

/* Score a request whose lines have arrived or are lost, or wait for good. */
static int settle(host *h, dlab_log_batch *b)
{
    dlab_log_pipeline_request *r = &b->request;
    dlab_log_pipeline_metrics *m = h->m;
    store(h, r);
    if (dlab_recording(h->ctx)) dlab_log_pipeline_show_text(&h->agent, b);
    if (b->incident) {
        m->incident_loss.num += (double)r->lost;
        m->incident_loss.den += (double)r->kept;
    }
    const bool missing = r->delivered < r->written || r->drifted;
    if (r->failed) dlab_ratio_add(&m->errors_found, !missing, 1);
    dlab_ratio_add(&m->failed_share, r->failed, 1);
    dlab_ratio_add(&m->found_failed_share, r->failed && !missing, 1);
    if (h->seconds != NULL) {
        dlab_log_pipeline_second *s = &h->seconds[(int64_t)r->time];
        s->written += (double)r->kept;
        s->delivered += (double)r->delivered;
        s->lost += (double)r->lost;
    }
    return dlab_wants(h->ctx, LOG_PIPELINE_REQUEST_LOG) ? dlab_emit(h->ctx, LOG_PIPELINE_REQUEST_LOG, r)
                                                        : DLAB_OK;
}

/* Advance the agent to this time. It stops at every whole second even without a timeline, so that results do
 * not depend on the tables. */
static int advance(host *h, double time)
{
    for (bool more = true; more;) {
        more = (double)(h->second + 1) <= time;
        if (advance_agent(h, more ? (double)(h->second + 1) : time)) return h->ctx->err.code;
        if (h->seconds != NULL && h->second < h->second_count) {
            h->seconds[h->second].buffered = (double)h->agent.buffered;
            h->seconds[h->second].unread = (double)h->agent.unread;
        }
        h->second += more;
        for (dlab_log_batch *b; (b = dlab_log_agent_finished(&h->agent)) != NULL;) {
            if (settle(h, b)) return h->ctx->err.code;
            dlab_free_chain_push(&h->spare, next, b);
        }
        if (dlab_step(h->ctx, 1)) return h->ctx->err.code;
    }
    return DLAB_OK;
}

/* Allocate more batches if none is free. */
static int restock(host *h)
{
    enum { BATCHES = 512 };
    if (h->spare != NULL) return DLAB_OK;
    dlab_log_batch *batches = dlab_arena_alloc_spaced(&h->ctx->arena, BATCHES, sizeof *batches, &h->ctx->err);
    if (batches == NULL) return h->ctx->err.code;
    for (int i = BATCHES - 1; i >= 0; i--) dlab_free_chain_push(&h->spare, next, dlab_spaced_at(batches, i));
    return DLAB_OK;
}

static int request(host *h, const dlab_log_pipeline_phase *phase, double time)
{
    const dlab_log_pipeline_params *p = h->p;
    dlab_log_pipeline_metrics *m = h->m;
    if (advance(h, time) || restock(h)) return h->ctx->err.code;
    dlab_log_batch *b = dlab_free_chain_pop(&h->spare, next);
    *b = (dlab_log_batch){ .request.time = time, .incident = phase->incident };

    dlab_log_pipeline_request *r = &b->request;
    const double luck = dlab_rng_unit(&h->arrivals);
    r->drifted = dlab_rng_unit(&h->arrivals) < p->schema_drift;
    r->failed =
        luck < (r->drifted && p->drifted_error_ratio >= 0 ? p->drifted_error_ratio : phase->error_ratio);
    r->written = p->request_lines + (r->failed ? p->error_lines : 0);
    key *k = draw_key(h);
    r->kept = sample(h, r, k);
    const bool whole = r->kept == r->written;
    m->lines_written += r->written;
    m->lines_sampled_out += r->written - r->kept;
    if (k == &h->keys[p->log_keys - 1]) dlab_ratio_add(&m->rare_key_kept, whole, 1);
    if (r->failed) {
        m->failed_requests++;
        dlab_ratio_add(&m->errors_whole, whole, 1);
        dlab_ratio_add(&m->errors_partial, r->kept > 0 && !whole, 1);
    }
    if (dlab_recording(h->ctx)) dlab_log_pipeline_show_request(&h->agent, b);
    dlab_log_agent_write(&h->agent, b);
    if (dlab_recording(h->ctx)) {
        dlab_log_pipeline_show_batch(&h->agent, b);
        dlab_log_pipeline_show_counts(&h->agent);
    }
    return DLAB_OK;
}

/* Go on until each line has arrived or is lost. No fault begins meanwhile. */
static int follow_lines(host *h, double length)
{
    dlab_log_agent *agent = &h->agent;
    dlab_log_pipeline_params calm = *h->p;
    if (calm.backend_down_at >= length) calm.backend_down_at = INFINITY;
    agent->p = &calm;
    dlab_following following = dlab_following_begin(
        (dlab_following_terms){ .arrivals_end_ns = dlab_ns(length), .longest_wait = INFINITY });
    while (!h->ctx->err.code) {
        const uint64_t waiting = (uint64_t)(agent->buffered + agent->unread);
        if (!dlab_following_extend(&following, waiting, waiting) || dlab_step(h->ctx, 1)) break;
        (void)advance_agent(h, dlab_seconds(following.until_ns));
    }
    agent->p = h->p;
    return h->ctx->err.code;
}

static int finish(host *h)
{
    dlab_log_pipeline_metrics *m = h->m;
    for (dlab_log_batch *b = h->agent.head; b != NULL; b = b->next)
        if (settle(h, b)) return h->ctx->err.code;
    const int64_t kept = m->lines_written - m->lines_sampled_out;
    const int64_t lost = m->lines_dropped + m->lines_rotated + m->lines_abandoned;
    m->lines_pending = h->agent.buffered + h->agent.unread;
    m->kept_line_share = (dlab_ratio){ (double)kept, (double)m->lines_written };
    m->lost_line_share = (dlab_ratio){ (double)lost, (double)kept };
    m->error_captured = (dlab_ratio){ m->errors_whole.num > 0, 1 };
    /* The store counts what it receives, the agent what it sends and loses. */
    if (m->lines_sent != h->received || kept != h->received + lost + m->lines_pending)
        dlab_break(&m->invariants, LOG_PIPELINE_CONSERVATION);
    for (int64_t s = 0; h->seconds != NULL && s < h->second_count; s++) {
        h->seconds[s].time = (double)s;
        if (dlab_emit(h->ctx, LOG_PIPELINE_TIMELINE, &h->seconds[s])) return h->ctx->err.code;
    }
    return dlab_log_pipeline_price(h->p, &m->bill, h->ctx);
}

static int simulate(host *h, double length)
{
    const dlab_node_group names[] = { { "agent", 1 }, { "store", 1 }, { NULL, 0 } };
    const dlab_timeline_plan plan = { .faults = h->p->faults,
                                      .nodes = LOG_PIPELINE_NODES,
                                      .kinds = DLAB_KINDS_CRASH | 1u << DLAB_FAULT_SLOW,
                                      .names = names,
                                      .calm_from = dlab_timeline_until(length) };
    dlab_load_end(h->ctx, length);
    if (dlab_recording(h->ctx)) dlab_log_pipeline_show_open(&h->agent, length);
    if (dlab_cursor_open_plan(&h->faults, &plan, h->ctx)) return h->ctx->err.code;
    for (size_t i = 0; i < dlab_log_pipeline_phases(h->p); i++) {
        const dlab_log_pipeline_phase phase = dlab_log_pipeline_phase_at(h->p, h->ctx->pool, i);
        if (dlab_recording(h->ctx)) dlab_log_pipeline_show_phase(&h->agent, &phase);
        for (double time = phase.begin; phase.rate > 0;) {
            time += dlab_load_wait(h->ctx, time, dlab_rng_exponential(&h->arrivals) / phase.rate);
            if (time >= phase.end) break;
            if (request(h, &phase, time)) return h->ctx->err.code;
        }
    }
    return advance(h, length) || follow_lines(h, length) ? h->ctx->err.code : finish(h);
}

int dlab_log_pipeline_run(const dlab_log_pipeline_params *p, dlab_log_pipeline_bugs bugs,
                          dlab_log_pipeline_metrics *m, dlab_ctx *ctx)
{
    const double length = dlab_log_pipeline_length(p, ctx->pool);
    host h = { .p = p, .m = m, .ctx = ctx, .second_count = (int64_t)ceil(length) };
    h.agent = (dlab_log_agent){ .p = p,
                                .m = m,
                                .scene = ctx->scene,
                                .drops_count_as_sent = bugs.drops_count_as_sent,
                                .nodes = { DLAB_HEALTHY_NODE, DLAB_HEALTHY_NODE } };
    h.by_line = p->sample_by == LOG_PIPELINE_BY_LINE || bugs.samples_lines;
    dlab_stream(ctx, &h.arrivals, dlab_purpose_of("observability.logs.requests"), 0);
    dlab_stream(ctx, &h.sampler, dlab_purpose_of("observability.logs.sampler"), 0);
    dlab_stream(ctx, &h.content, dlab_purpose_of("observability.logs.personal_data"), 0);
    if ((h.keys = dlab_alloc(ctx, (size_t)p->log_keys, sizeof(key))) == NULL) return ctx->err.code;
    for (int64_t k = 0; k < p->log_keys; k++)
        h.keys[k].below = (k > 0 ? h.keys[k - 1].below : 0) + dlab_pow((double)(k + 1), -p->zipf);
    if (dlab_wants(ctx, LOG_PIPELINE_TIMELINE) &&
        (h.seconds = dlab_alloc(ctx, (size_t)h.second_count, sizeof(dlab_log_pipeline_second))) == NULL)
        return ctx->err.code;

    return simulate(&h, length);
}
