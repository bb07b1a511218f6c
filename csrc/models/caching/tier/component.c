/* The caches as a component of a graph. The graph's users are the clients, and its callees, if there are any,
 * are the origin; `delay` applies to the messages to them, too.
 *
 * Callees return values without versions. So versions are numbered in the order in which the tier learns of
 * their values: by the reply to a write, or by a fetch. Of two writes that overlap, the callees may keep
 * either one, so neither makes a read of the other stale. A write whose call fails tells no cache, although
 * it may have taken effect. If the callees keep no data, a fetch gets what was written when it was sent. */
#include "engine/frame/account.h"
#include "models/caching/tier/internal.h"

static const double RATE_MAX = 1e7, DURATION_MIN = 1e-3, DURATION_MAX = 1e6; /* of the parameters */

int dlab_tier_fit(dlab_tier_params *p, const dlab_demand *demand, dlab_error *err)
{
    if (demand->cold && p->initial_cache == TIER_LOADED)
        return dlab_fail(err, DLAB_EINVAL, "initial_cache = loaded contradicts cold_start; leave one out");
    if (demand->cold) p->initial_cache = TIER_COLD;
    p->keys = demand->keys;
    if (p->keys > 1) p->zipf = demand->zipf;
    p->read_rate = fmin(demand->read_rate, RATE_MAX);
    p->write_rate = fmin(demand->write_rate, RATE_MAX);
    /* The demand's duration is an estimate, so only the run can tell whether an event comes too late. */
    const double last_event = fmax(p->purge_at, p->change != 0 ? p->change_at : -1);
    p->duration = fmin(fmax(fmax(demand->duration, last_event + 1), DURATION_MIN), DURATION_MAX);
    return DLAB_OK;
}

/* --- Time ----------------------------------------------------------------------------------------------- */

/* Move the clock to a time before which no event is left. */
static inline void catch_up(tier *t, int64_t time_ns)
{
    t->scheduler.now = time_ns;
    if (time_ns >= t->row_end_ns) dlab_tier_close_rows(t, time_ns);
    if (dlab_recording(t->ctx)) dlab_tier_show_expiries(t, time_ns);
}

static int64_t next_event(void *self) { return dlab_peek(&((tier *)self)->scheduler); }

/* The client gives up, and the work goes on. */
static void time_out(tier *t, const job *j)
{
    request *r = j->request;
    r->deadline = r->access->deadline;
    (void)dlab_port_reply(t->port, now(t), r->access, DLAB_ACCESS_UNKNOWN);
    r->access = NULL;
}

static int advance(void *self, int64_t until)
{
    tier *t = self;
    dlab_ctx *ctx = t->ctx;
    for (dlab_event e; !t->port->has_output && !ctx->err.code && dlab_next(&t->scheduler, until, &e);) {
        if (dlab_step(ctx, 1)) break;
        if (now(t) >= t->row_end_ns) dlab_tier_close_rows(t, now(t));
        if (e.kind == EVENT_TIMEOUT) time_out(t, event_job(&e));
        else dlab_tier_handle(t, &e);
    }
    return ctx->err.code;
}

static int start_measuring(void *self, int64_t time_ns)
{
    ((tier *)self)->warmup_ns = time_ns;
    return DLAB_OK;
}

/* --- Accesses ------------------------------------------------------------------------------------------- */

static int begin_access(void *self, int64_t time_ns, dlab_access *access)
{
    tier *t = self;
    const uint32_t variants = (uint32_t)t->p->variants;
    catch_up(t, time_ns);
    t->last_access_ns = time_ns;
    t->origin_writes = t->m->origin_write_rate;
    t->m->unsaved = t->unsaved;

    request *r = dlab_free_chain_pop(&t->spare_requests, next);
    if (r == NULL && (r = dlab_alloc(t->ctx, 1, sizeof *r)) == NULL) return t->ctx->err.code;
    *r = (request){ .access = access };
    job *j = dlab_tier_new_job(t, (job){ .kind = access->writes ? JOB_WRITE : JOB_READ,
                                         .request = r,
                                         .begun_ns = time_ns,
                                         .key = access->key,
                                         .item = access->key * variants,
                                         .client = access->user,
                                         .value = access->value });
    if (j == NULL) return t->ctx->err.code;
    if (variants > 1) j->item += (uint32_t)dlab_rng_below(&t->routes, variants);
    if (t->p->timeout > 0)
        r->timeout = dlab_tier_schedule(t, dlab_ns(t->p->timeout) + 1, EVENT_TIMEOUT, (uintptr_t)j);
    dlab_tier_begin(t, j);
    return t->ctx->err.code;
}

/* Its job is dropped where it would next begin work. */
static int cancel_access(void *self, int64_t time_ns, dlab_access *access)
{
    (void)self;
    access->deadline = time_ns;
    return DLAB_OK;
}

/* A read that has waited for another one's call fails as that one does. */
static int outcome_of(const tier *t, const job *j, bool good)
{
    if (good) return DLAB_ACCESS_DONE;
    const bool reached_callees = j->request->called || (t->has_callees && j->parent != NULL);
    return j->committed || reached_callees || !j->failed ? DLAB_ACCESS_UNKNOWN : DLAB_ACCESS_REFUSED;
}

void dlab_tier_reply(tier *t, job *j, bool good)
{
    request *r = j->request;
    if (r->access != NULL) {
        if (r->timeout.word != 0) (void)dlab_cancel(&t->scheduler, r->timeout);
        if (good && j->kind == JOB_READ) r->access->value = revision_of(t, j->version)->value;
        (void)dlab_port_reply(t->port, now(t), r->access, outcome_of(t, j, good));
    }
    /* Only the versions that were known when the write was sent are certainly older. */
    if (j->kind == JOB_WRITE && r->called && t->callees_keep_data) j->version = j->due;
    dlab_free_chain_push(&t->spare_requests, next, r);
}

static int64_t unsaved_writes(void *self) { return ((tier *)self)->unsaved; }

/* --- Callees as the origin ------------------------------------------------------------------------------ */

void dlab_tier_call(tier *t, job *j)
{
    const record *r = &t->records[j->key];
    const revision *flushed = j->kind == JOB_FLUSH ? revision_of(t, j->version) : NULL;
    const dlab_access access = { .key = j->key,
                                 .user = flushed != NULL ? flushed->client : j->client,
                                 .value = flushed != NULL ? flushed->value : j->value,
                                 .writes = !is_fetch(j) };
    if (is_fetch(j)) j->version = r->stored;
    if (j->kind == JOB_WRITE) {
        j->due = r->latest + 1;
        j->committed = true; /* as far as anybody can tell */
    }
    j->source_ns = now(t);
    if (j->request != NULL) j->request->called = true;
    if (dlab_recording(t->ctx)) dlab_tier_show_job(t, j, "work", "served");
    (void)dlab_port_call(t->port, now(t), &access, j->request != NULL ? j->request->access : NULL, j);
}

void dlab_tier_name_value(tier *t, const job *j)
{
    const size_t known = t->versions.count;
    if (j->value < known ||
        !dlab_rows_extend(&t->versions, j->value + 1 - known, t->ctx->arena.memory, &t->ctx->err))
        t->versions.rows[j->value] = j->version;
}

static uint32_t version_of(const tier *t, uint32_t value)
{
    return value < t->versions.count ? t->versions.rows[value] : 0;
}

/* A fetch can bring a value before its write is acknowledged, or one that was written past the caches. It can
 * also bring an old one, from a replica that lags. Leases do not help against that, and the age of the value
 * counts as time on its way to the cache. */
static void take_value(tier *t, job *j, uint32_t value)
{
    record *r = &t->records[j->key];
    const uint32_t expected = j->version;
    t->callees_keep_data = true;
    j->value = value;
    j->version = version_of(t, value);
    if (j->version == 0 && value != 0) {
        if (dlab_tier_commit(t, j) && r->buffered <= r->stored) r->stored = j->version;
        if (dlab_recording(t->ctx)) dlab_tier_show_row(t, j->key);
    } else if (j->version < expected) {
        t->guarantees_order &= t->p->version_check;
        j->source_ns = j->version == 0 ? r->replaced_ns : revision_of(t, j->version)->replaced_ns;
    }
}

static int call_ended(void *self, int64_t time_ns, void *cookie, const dlab_access *result)
{
    tier *t = self;
    job *j = cookie;
    catch_up(t, time_ns);
    j->failed = result->outcome != DLAB_ACCESS_DONE && result->outcome != DLAB_ACCESS_NO_VALUE;
    if (is_fetch(j) && result->outcome == DLAB_ACCESS_DONE) take_value(t, j, result->value);
    if (j->kind == JOB_WRITE && version_of(t, j->value) >= j->due) j->version = version_of(t, j->value);
    if (!t->ctx->err.code) dlab_tier_origin_done(t, j);
    return t->ctx->err.code;
}

/* --- The run -------------------------------------------------------------------------------------------- */

double dlab_tier_serve(tier *t)
{
    const bool buffers = t->p->pattern == TIER_WRITE_BEHIND;
    const dlab_server callbacks = { .self = t,
                                    .next = next_event,
                                    .advance = advance,
                                    .access = begin_access,
                                    .cancel = cancel_access,
                                    .resume = call_ended,
                                    .measure = start_measuring,
                                    .backlog = unsaved_writes,
                                    .reports_effects = true,
                                    .coalesces = buffers };
    t->warmup_ns = t->end_ns = DLAB_TIME_MAX;
    t->row_end_ns = dlab_ns(t->p->interval);
    if (t->ctx->err.code || dlab_port_serve(t->ctx, &callbacks)) return NAN;
    dlab_asked_at(t->ctx, "purge_at", t->p->purge_at, dlab_seconds(t->port->end));
    if (t->p->change != 0) dlab_asked_at(t->ctx, "change_at", t->p->change_at, dlab_seconds(t->port->end));

    t->end_ns = (t->port->end > now(t) ? t->port->end : now(t)) + 1;
    if (t->row_end_ns > t->end_ns) t->row_end_ns = t->end_ns;
    dlab_tier_close_rows(t, t->end_ns);
    if (dlab_recording(t->ctx)) dlab_tier_show_expiries(t, t->end_ns);

    /* As in a run alone, rates are those of the time in which requests arrive. */
    if (buffers) t->m->origin_write_rate = t->origin_writes;
    const int64_t until = t->last_access_ns > t->port->until ? t->last_access_ns : t->port->until;
    return dlab_seconds((until > t->warmup_ns ? until : t->end_ns) - t->warmup_ns);
}
