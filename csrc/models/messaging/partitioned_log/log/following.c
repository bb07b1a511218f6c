/* Without heal_time, a run goes on after `duration` until every record has its outcome: its producer has an
 * answer, the replicas agree on it, and the parts have done their work. No fault begins in that time, and
 * those under way last as long as the call says. */
#include <math.h>

#include "engine/sim/patience.h"
#include "models/messaging/partitioned_log/log/internal.h"

int64_t dlab_log_unsettled_offsets(const cluster *c, const partition *p)
{
    const int64_t readable = c->log.views[p->number].end;
    const replica *leader = leader_of(p);
    if (leader != NULL) return latest(end_of(leader) - readable, readable - end_of(leader));
    int64_t most = 0;
    for (const replica *r = p->replicas; r < p->replicas + c->rules.replicas; r++)
        most = latest(most, end_of(r) - readable);
    return most;
}

int64_t dlab_log_count_unserved(cluster *c)
{
    int64_t sum = 0;
    for (list_place *at = c->sending, *next; at != NULL; at = next) {
        const connection *k = OWNER(connection, sending, at);
        next = at->next;
        if (k->served == k->request_parts.count) list_leave(at);
        for (uint32_t i = k->served; !k->broken && i < k->request_parts.count; i++)
            sum += request_part_at(k, i)->entry.records;
    }
    return sum;
}

static int64_t count_settled(const dlab_log_metrics *m)
{
    return m->records_acknowledged + m->records_refused + m->records_unknown;
}

/* Does a partition lack its leader, or agreement on its records? The search resumes at *next, because the
 * partition that was open the last time usually still is. */
static bool has_open_partition(const cluster *c, uint32_t *next)
{
    for (uint32_t i = 0; i < c->log.partitions; i++) {
        if (c->log.views[*next].leader == NONE || dlab_log_unsettled_offsets(c, &c->partitions[*next]) > 0)
            return true;
        *next = (*next + 1) % c->log.partitions;
    }
    return false;
}

/* This is asked after every instant, so the cheap questions come first. */
static bool has_open_work(cluster *c, uint32_t *next_partition)
{
    if (c->m->records_sent > count_settled(c->m)) return true;
    for (const dlab_log_part *part = c->parts + c->part_count; part-- > c->parts;)
        if (part->is_busy(part->self)) return true;
    for (const broker *b = c->brokers; b < c->brokers + c->broker_count; b++)
        if (b->session.word != 0) return true;
    return has_open_partition(c, next_partition) || dlab_log_count_unserved(c) > 0;
}

static uint64_t count_progress(const cluster *c)
{
    const dlab_log_metrics *m = c->m;
    return c->log.progress + (uint64_t)(count_settled(m) + m->watermark_delay.count + m->leader_changes);
}

static dlab_following_terms terms_of(const cluster *c)
{
    const dlab_log_params *p = &c->p;
    const dlab_pool *pool = c->log.ctx->pool;
    double wait = fmax(p->delivery_timeout, p->broker_session + p->failover_cost * (double)p->partitions);
    wait = fmax(wait, fmax(dlab_long_draw(&p->delay, pool), dlab_long_draw(&p->replica_delay, pool)));
    wait = fmax(wait, fmax(p->linger, c->log.longest_wait));
    /* Clients can stay at a former leader until they renew their metadata. */
    if (c->faults.begun > 0) wait = fmax(wait, fmax(p->metadata_max_age, 2 * p->replica_lag_max));
    dlab_following_terms terms = dlab_terms_of(c->log.stop_ns, wait, INFINITY);
    terms.faults_end_ns = c->log.resumes_ns;
    dlab_terms_allow_for_faults(&terms, &c->faults);
    return terms;
}

void dlab_log_follow(cluster *c)
{
    const bool uninterrupted = false;
    uint32_t next_partition = 0;
    dlab_log_advance(c, c->log.stop_ns, &uninterrupted);
    dlab_log_sample(c, INT64_MAX);
    bool is_open = has_open_work(c, &next_partition);
    uint64_t progress = count_progress(c);
    int64_t end_ns =
        c->log.stop_ns; /* the time in which nothing progresses any more is not part of the run */
    dlab_following following = dlab_following_begin(terms_of(c));
    while (!failed(c) && dlab_following_extend(&following, is_open, progress))
        for (int64_t time;
             is_open && !failed(c) && (time = dlab_peek(&c->log.scheduler)) <= following.until_ns;) {
            dlab_log_advance(c, time, &uninterrupted);
            is_open = has_open_work(c, &next_partition);
            if (!is_open || count_progress(c) != progress) end_ns = time;
            progress = count_progress(c);
        }
    c->log.end_ns = end_ns;
    dlab_faults_close(&c->faults, c->log.stop_ns);
}
