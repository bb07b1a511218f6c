/* See leader_follower_store.h. Reads at a server: they may wait for the position that their token names, and
 * then for a worker. Both queues grow as needed, so they lie outside the server's state, which only counts
 * them. In a search, one read can wait, inside the state. */
#include <stdlib.h>

#include "engine/containers/heap.h"
#include "engine/containers/ring.h"
#include "engine/containers/rows.h"
#include "models/replication/leader_follower_store/internal.h"

enum { HELD_FIRST = 16 };

typedef struct leader_follower_held {
    dlab_ctx *ctx;
    leader_follower_wait *waits, *jobs; /* a heap by `need`; a ring */
    uint32_t wait_capacity, job_capacity;
    uint64_t arrivals;
    /* A token can be gone before its position is replayed, but only after a truncation or an entry of a later
     * epoch: the log's generation when all were checked, and the lowest epoch of those beyond its end. */
    uint32_t generation, least_epoch;
} leader_follower_held;

#define NEEDS_LESS(a, b) ((a)->need != (b)->need ? (a)->need < (b)->need : (a)->arrival < (b)->arrival)
DLAB_DEFINE_HEAP(by_need, leader_follower_wait, NEEDS_LESS);

int dlab_leader_follower_store_hold_reads(dlab_leader_follower_store *c, dlab_ctx *ctx)
{
    c->held = dlab_alloc(ctx, c->servers, sizeof *c->held);
    for (uint32_t i = 0; c->held != NULL && i < c->servers; i++) c->held[i].ctx = ctx;
    return ctx->err.code;
}

static leader_follower_wait *waiting_reads(const step_context *t)
{
    return t->store->by_hand ? leader_follower_part(t, t->store->waits_offset)
                             : t->store->held[t->node].waits;
}

static inline void answer_read(const step_context *t, const leader_follower_wait *r)
{
    const uint32_t position = leader_follower_keys(t)[r->key];
    const leader_follower_entry *e = &t->log[position];
    const bool written = position > 0;
    const leader_follower_header header = { .session = r->session,
                                            .sequence = r->sequence,
                                            .epoch = t->hard->epoch,
                                            .leader = t->live->leader,
                                            .of = written ? e->epoch : 0,
                                            .applied = t->store->by_hand ? 0 : t->live->applied };
    dlab_send(t->out, r->node, DLAB_LEADER_FOLLOWER_STORE_VALUE, written ? e->value : 0, position, &header,
              sizeof header);
}

/* Answer a read at once, or queue it for a worker if reads take time. */
static void serve(const step_context *t, const leader_follower_wait *r)
{
    leader_follower_live *v = t->live;
    if (t->store->read_time == NULL) {
        answer_read(t, r);
        return;
    }
    leader_follower_held *h = &t->store->held[t->node];
    if (v->jobs == h->job_capacity) {
        const uint32_t capacity = v->jobs > 0 ? 2 * v->jobs : HELD_FIRST;
        leader_follower_wait *more = dlab_alloc(h->ctx, capacity, sizeof *more);
        if (more == NULL) return;
        dlab_ring_unwrap(more, h->jobs, v->first_job, v->jobs, h->job_capacity, sizeof *more);
        h->jobs = more;
        h->job_capacity = capacity;
        v->first_job = 0;
    }
    h->jobs[dlab_ring_slot(v->first_job, v->jobs++, h->job_capacity)] = *r;
}

enum { IS_THERE, COMES_LATER, IS_GONE };

/* Is the entry that the read's token names visible here? It is gone if a newer leader's entry has replaced
 * it. */
static int token_status(const step_context *t, const leader_follower_wait *r)
{
    const leader_follower_live *v = t->live;
    if (r->need == 0) return IS_THERE;
    const bool known = r->need <= v->end;
    const uint32_t epoch = known ? t->log[r->need].epoch : 0;
    if (known && r->epoch != 0 && epoch > r->epoch) return IS_GONE;
    return v->applied >= r->need && (r->epoch == 0 || epoch == r->epoch) ? IS_THERE : COMES_LATER;
}

static void report_gone(const step_context *t, const leader_follower_wait *r)
{
    const leader_follower_header header = {
        .session = r->session, .sequence = r->sequence, .epoch = t->hard->epoch, .leader = t->live->leader
    };
    dlab_send(t->out, r->node, DLAB_LEADER_FOLLOWER_STORE_GONE, 0, r->need, &header, sizeof header);
}

/* Put a read into the heap, which has space for it. */
static void keep_waiting(const step_context *t, const leader_follower_wait *r)
{
    leader_follower_wait *waits = waiting_reads(t);
    by_need_push(waits, t->live->waits++, *r);
    t->live->least_need = waits[0].need;
    if (t->store->by_hand || r->need <= t->live->end || r->epoch == 0) return;
    leader_follower_held *h = &t->store->held[t->node];
    if (r->epoch < h->least_epoch) h->least_epoch = r->epoch;
}

static void count_as_checked(const step_context *t, leader_follower_held *h)
{
    h->generation = t->live->generation;
    h->least_epoch = UINT32_MAX;
}

static void wait_for(const step_context *t, leader_follower_wait r)
{
    if (!t->store->by_hand) {
        leader_follower_held *h = &t->store->held[t->node];
        const uint32_t count = t->live->waits;
        if (count == h->wait_capacity) {
            const uint32_t capacity = count > 0 ? 2 * count : HELD_FIRST;
            void *more = dlab_rows_enlarge(h->waits, count, capacity, sizeof r, &h->ctx->arena, &h->ctx->err);
            if (more == NULL) return;
            h->waits = more;
            h->wait_capacity = capacity;
        }
        r.arrival = h->arrivals++;
        if (count == 0) count_as_checked(t, h);
    }
    keep_waiting(t, &r);
}

/* Its token is checked again, because the log may have been truncated meanwhile. */
void dlab_leader_follower_store_finish_read(const step_context *t, const leader_follower_wait *r)
{
    const int found = token_status(t, r);
    if (found == IS_THERE) answer_read(t, r);
    else if (found == IS_GONE) report_gone(t, r);
    else wait_for(t, *r);
}

static int by_arrival(const void *a, const void *b)
{
    const uint64_t x = ((const leader_follower_wait *)a)->arrival,
                   y = ((const leader_follower_wait *)b)->arrival;
    return (x > y) - (x < y);
}

/* Take the reads that may be ready or gone out of the heap. They stay behind it in its array. */
static void take_candidates(const step_context *t)
{
    leader_follower_live *v = t->live;
    leader_follower_wait *waits = waiting_reads(t);
    leader_follower_held *h = t->store->by_hand ? NULL : &t->store->held[t->node];
    if (h != NULL && h->generation == v->generation && h->least_epoch >= t->log[v->end].epoch) {
        /* One more than a step can answer, so that the rest is postponed. */
        const uint32_t most = t->store->read_time == NULL ? 2 * t->store->waits + 1 : UINT32_MAX;
        for (uint32_t k = 0; k < most && v->waits > 0 && waits[0].need <= v->applied; k++) {
            const leader_follower_wait r = by_need_pop(waits, v->waits);
            waits[--v->waits] = r;
        }
        return;
    }
    v->waits = 0;
    if (h != NULL) count_as_checked(t, h);
}

void dlab_leader_follower_store_wake_reads(const step_context *t)
{
    leader_follower_live *v = t->live;
    if (v->applied < v->least_need) return;
    leader_follower_wait *waits = waiting_reads(t);
    const uint32_t count = v->waits;
    bool more = false;
    take_candidates(t);
    if (count - v->waits > 1) qsort(waits + v->waits, count - v->waits, sizeof *waits, by_arrival);
    for (uint32_t k = v->waits; k < count; k++) {
        const leader_follower_wait r = waits[k];
        const int found = token_status(t, &r);
        const bool postponed =
            found != COMES_LATER && !t->store->by_hand && t->out->count >= 2 * t->store->waits;
        if (found == COMES_LATER || postponed) keep_waiting(t, &r);
        else if (found == IS_THERE) serve(t, &r);
        else report_gone(t, &r);
        if (postponed && found == IS_GONE) t->store->held[t->node].least_epoch = 0;
        more |= postponed;
    }
    memset(&waits[v->waits], 0, (count - v->waits) * sizeof *waits);
    v->least_need = more ? 0 : v->waits > 0 ? waits[0].need : UINT32_MAX;
    if (more) dlab_set_timer(t->out, DLAB_LEADER_FOLLOWER_STORE_WAKE, 0, 0);
}

/* Is this server's data fresh enough for the read? */
static bool may_read(const step_context *t, const leader_follower_header *header)
{
    const leader_follower_live *v = t->live;
    const bool leads =
        v->role == DLAB_LEADER_FOLLOWER_STORE_LEADING &&
        (!dlab_leader_follower_store_needs_lease(t->store) || dlab_leader_follower_store_has_lease(t));
    if (header->fresh == LEADER_FOLLOWER_OF_LEADER) return leads && v->acked >= v->began;
    if (header->fresh == LEADER_FOLLOWER_BOUNDED)
        return leads || t->in->wall - v->fresh <= t->store->stale_ns;
    return true;
}

void dlab_leader_follower_store_take_read(const step_context *t)
{
    const dlab_message *m = t->in->message;
    const leader_follower_header *header = m->body;
    leader_follower_live *v = t->live;
    leader_follower_wait r = { .node = m->from,
                               .session = header->session,
                               .sequence = header->sequence,
                               .key = message_key(m),
                               .need = message_position(m),
                               .epoch = header->of };
    if (t->store->bugs.ignores_old_tokens && r.epoch < t->hard->epoch) r.need = r.epoch = 0;
    if (!may_read(t, header)) {
        dlab_leader_follower_store_refuse(t, m->from, header);
        return;
    }
    const int found = token_status(t, &r);
    if (found == IS_GONE) {
        report_gone(t, &r);
    } else if (found == IS_THERE) {
        serve(t, &r);
        if (t->store->read_time != NULL) dlab_leader_follower_store_replay(t);
    } else if (t->store->by_hand && v->waits > 0) {
        dlab_leader_follower_store_refuse(t, m->from, header);
    } else {
        wait_for(t, r);
    }
}

leader_follower_wait dlab_leader_follower_store_next_read(const step_context *t)
{
    const leader_follower_held *h = &t->store->held[t->node];
    const leader_follower_wait r = h->jobs[t->live->first_job];
    t->live->first_job = (uint32_t)dlab_ring_slot(t->live->first_job, 1, h->job_capacity);
    t->live->jobs--;
    return r;
}
