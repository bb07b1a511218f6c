/* A consumer has one fetch at each broker (AbstractFetch.prepareFetchRequests). It ends with a record of a
 * partition that it asks for, even a revoked one, or after fetch_wait. Only the next fetch can ask for a new
 * partition. Fetches that delay nothing are not events. */
#include "models/messaging/partitioned_log/group/internal.h"

/* Pass over the fetches that have ended without records. */
static void skip_empty(const group_run *w, pending_fetch *f)
{
    const int64_t now = dlab_log_now(w->log), wait = dlab_ns(w->p->fetch_wait);
    if (f->end_ns <= now) f->end_ns = now + wait - (f->partitions > 0 ? (now - f->end_ns) % wait : 0);
}

void dlab_consumers_move_fetch(group_run *w, uint32_t p, bool assigned)
{
    partition_progress *r = &w->progress[p];
    const uint32_t leader = w->log->views[p].leader;
    pending_fetch *f =
        r->owned && leader != DLAB_LOG_NONE ? &w->fetches[r->owner * w->log->p->brokers + leader] : NULL;
    if (f == r->fetch) return;
    if (r->fetch != NULL) {
        skip_empty(w, r->fetch);
        r->fetch->partitions--;
        r->former = awaits_fetch(w, r) ? NULL : r->fetch;
        r->former_ns = r->fetch->end_ns;
    }
    r->fetch = f;
    r->awaited_ns = 0;
    if (f == NULL) return;
    skip_empty(w, f);
    f->partitions++;
    f->consumer = r->owner;
    const int64_t left = f->end_ns - dlab_log_now(w->log);
    const bool asks = left == dlab_ns(w->p->fetch_wait) || (f == r->former && f->end_ns == r->former_ns);
    if (asks || !assigned) return; /* a new leader is noticed here only with its first record */
    f->awaited = true;
    r->awaited_ns = f->end_ns;
    note(w, DLAB_LOG_FETCH_PENDING, r->owner, p, leader);
    after(w, left, WAKE, r->owner, 0);
}

static void end_fetch(group_run *w, pending_fetch *f)
{
    f->end_ns = f->partitions > 0 ? dlab_log_now(w->log) + dlab_ns(w->p->fetch_wait) : 0;
    if (f->awaited) after(w, 0, WAKE, f->consumer, 0);
    f->awaited = false;
}

void dlab_consumers_end_fetches(group_run *w, uint32_t p)
{
    const partition_progress *r = &w->progress[p];
    dlab_consumers_move_fetch(w, p, false);
    if (r->former != NULL && r->former->end_ns == r->former_ns && r->former_ns > dlab_log_now(w->log))
        end_fetch(w, r->former);
    if (r->fetch != NULL && !awaits_fetch(w, r)) end_fetch(w, r->fetch);
}
