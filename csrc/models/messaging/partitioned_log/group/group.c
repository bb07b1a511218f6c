/* The steps of the coordinator and of the members; see group.h. */
#include <string.h>

#include "engine/containers/sort.h"
#include "models/messaging/partitioned_log/group/index.h"

static size_t cursors_in_state(const dlab_group *g)
{
    return g->index != NULL ? 0 : (size_t)g->rules.consumers * g->rules.partitions;
}

size_t dlab_group_bytes(const dlab_group *g)
{
    const size_t member = sizeof(dlab_group_member) + DLAB_GROUP_SESSIONS * sizeof(dlab_group_session);
    const size_t partition = sizeof(int64_t) + 2 * sizeof(uint16_t);
    const size_t rest = cursors_in_state(g) * sizeof(dlab_group_cursor) + sizeof(dlab_group_barrier);
    return (g->rules.consumers * member + g->rules.partitions * partition + rest + 7) / 8 * 8;
}

void dlab_group_bind(dlab_group *g, void *state)
{
    const size_t partitions = g->rules.partitions, consumers = g->rules.consumers;
    g->committed = state;
    g->cursors = (void *)(g->committed + partitions);
    g->target = (void *)(g->cursors + cursors_in_state(g));
    g->holder = g->target + partitions;
    g->members = (void *)(g->holder + partitions);
    g->sessions = (void *)(g->members + consumers);
    g->barrier = (void *)(g->sessions + DLAB_GROUP_SESSIONS * consumers);
}

static bool classic(const dlab_group *g) { return g->rules.protocol == DLAB_GROUP_CLASSIC; }
static uint32_t sessions(const dlab_group *g) { return DLAB_GROUP_SESSIONS * g->rules.consumers; }
static void changed(const dlab_group *g, uint32_t c) { g->report(g->listener, DLAB_GROUP_CHANGED, c, 0, 0); }

static bool has_session(const dlab_group *g, uint32_t c)
{
    return g->members[c].enrolled && g->sessions[g->members[c].session].open;
}

static bool owns(const dlab_group *g, uint32_t c, uint32_t p)
{
    return dlab_group_find(g, c, p) < g->members[c].owned;
}

/* The partitions of which a session may be the target or the holder, in ascending order. */
typedef struct partition_list {
    const uint16_t *next, *end;
} partition_list;

static partition_list partitions_of(const dlab_group *g, uint32_t session)
{
    static const uint16_t all[DLAB_GROUP_FEW_CURSORS] = {
        0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15
    };
    const dlab_group_index *x = g->index;
    if (x == NULL) return (partition_list){ all, all + g->rules.partitions };
    return (partition_list){ x->partitions + (session > 0 ? x->ends[session - 1] : 0),
                             x->partitions + x->ends[session] };
}

static bool take_next(partition_list *list, uint32_t *p)
{
    if (list->next == list->end) return false;
    *p = *list->next++;
    return true;
}

static bool granted(const dlab_group *g, uint32_t session, uint32_t p)
{
    return g->target[p] == session && g->holder[p] == session;
}

/* KIP-429 and KIP-848: a partition goes to its next owner only after the previous one has released it. */
static bool available(const dlab_group *g, uint32_t p)
{
    return g->holder[p] == DLAB_UNASSIGNED || g->rules.no_revoke;
}

static bool must_release(const dlab_group *g, uint32_t session)
{
    partition_list list = partitions_of(g, session);
    for (uint32_t p; take_next(&list, &p);)
        if (g->holder[p] == session && g->target[p] != session) return true;
    return false;
}

/* A member reports the partitions that it owns. The coordinator releases the others that it held. */
static void release(dlab_group *g, uint32_t c)
{
    partition_list list = partitions_of(g, g->members[c].session);
    for (uint32_t p; take_next(&list, &p);) {
        if (g->holder[p] != g->members[c].session || owns(g, c, p)) continue;
        g->holder[p] = DLAB_UNASSIGNED;
        if (!classic(g) && g->target[p] != DLAB_UNASSIGNED) changed(g, g->target[p] / DLAB_GROUP_SESSIONS);
    }
}

static inline bool has_lower_id(const double *ids, const uint16_t *a, const uint16_t *b)
{
    return ids[*a] < ids[*b];
}

DLAB_DEFINE_OWNED_SORT(sort_sessions, uint16_t, const double *, has_lower_id);

/* Kafka sorts static members by their instance ids, and others by member ids that end in a random UUID. */
static uint32_t compute_target(dlab_group *g)
{
    uint16_t open[DLAB_ASSIGN_MEMBERS_MAX], spare[DLAB_ASSIGN_MEMBERS_MAX / 2];
    uint32_t count = 0;
    open[0] = 0;
    for (uint32_t s = 0; s < sessions(g); s++)
        if (g->sessions[s].open) open[count++] = (uint16_t)s;
    if (g->ids != NULL) sort_sessions(g->ids, open, count, spare);
    dlab_assign(g->rules.assignor, open, count, g->target, g->rules.partitions);
    if (g->index != NULL) dlab_group_index_sessions(g);
    return count;
}

static bool all_joined(const dlab_group *g)
{
    if (g->barrier->gathering) return false;
    for (uint32_t i = 0, first = g->index != NULL ? g->index->awaited : 0; i < sessions(g); i++) {
        const uint32_t s = first + i < sessions(g) ? first + i : first + i - sessions(g);
        if (!g->sessions[s].open || g->sessions[s].joined) continue;
        if (g->index != NULL) g->index->awaited = s;
        return false;
    }
    return true;
}

/* A change of this consumer's session needs a new assignment. */
static void rebalance(dlab_group *g, uint32_t c)
{
    const bool waited = g->barrier->rebalancing;
    g->barrier->rebalancing = classic(g) && !all_joined(g);
    changed(g, waited && g->barrier->rebalancing ? c : DLAB_GROUP_EVERYBODY);
    if (g->barrier->rebalancing) return;
    const uint32_t members = compute_target(g);
    if (members > 0) g->report(g->listener, DLAB_GROUP_ASSIGNED, 0, 0, members);
    if (!classic(g)) return;
    for (uint32_t p = 0; p < g->rules.partitions; p++)
        if (available(g, p)) g->holder[p] = g->target[p];
    for (uint32_t s = 0; s < sessions(g); s++)
        if (g->sessions[s].open) g->sessions[s] = (dlab_group_session){ .open = true, .answered = true };
}

void dlab_group_gathered(dlab_group *g)
{
    g->barrier->gathering = false;
    rebalance(g, DLAB_GROUP_EVERYBODY);
}

void dlab_group_expire(dlab_group *g, uint32_t session)
{
    g->sessions[session] = (dlab_group_session){ .open = false };
    partition_list list = partitions_of(g, session);
    for (uint32_t p; take_next(&list, &p);) {
        if (g->holder[p] == session) g->holder[p] = DLAB_UNASSIGNED;
        if (g->target[p] == session) g->target[p] = DLAB_UNASSIGNED;
    }
    rebalance(g, session / DLAB_GROUP_SESSIONS);
}

bool dlab_group_abandoned(const dlab_group *g, uint32_t session)
{
    const dlab_group_member *m = &g->members[session / DLAB_GROUP_SESSIONS];
    return g->sessions[session].open && (!m->enrolled || m->silent || m->session != session);
}

bool dlab_group_has_update(const dlab_group *g, uint32_t c)
{
    const dlab_group_member *m = &g->members[c];
    const dlab_group_session *s = &g->sessions[m->session];
    if (!m->enrolled || m->silent) return false;
    if (!s->open) return true;
    if (classic(g)) return g->barrier->rebalancing && !s->joined && !m->rejoin;
    if (s->answered) return false;
    for (uint32_t i = 0; i < m->owned; i++)
        if (g->target[dlab_group_cursors(g, c)[i].partition] != m->session) return true;
    partition_list list = partitions_of(g, m->session);
    for (uint32_t p; take_next(&list, &p);) {
        const bool holds = g->holder[p] == m->session;
        if (g->target[p] == m->session ? (holds || available(g, p)) && !owns(g, c, p) : holds) return true;
    }
    return false;
}

void dlab_group_heartbeat(dlab_group *g, uint32_t c)
{
    dlab_group_member *m = &g->members[c];
    if (!dlab_group_has_update(g, c)) return;
    if (!has_session(g, c)) m->enrolled = false;
    else if (classic(g)) m->rejoin = true;
    else g->sessions[m->session].answered = true;
}

/* With the planted bug, another member can move the committed offset, so each commit has to set it again. */
static void mark_committed(const dlab_group *g, uint32_t c, uint32_t at)
{
    const dlab_group_cursor *k = &dlab_group_cursors(g, c)[at];
    if (dlab_group_has_marks(g, c) && !g->rules.no_revoke && k->position == k->fetched)
        dlab_group_unmark(g, c, DLAB_CURSOR_UNCOMMITTED, at);
}

bool dlab_group_uncommitted(const dlab_group *g, uint32_t c)
{
    const dlab_group_cursor *k = dlab_group_cursors(g, c);
    for (uint32_t i = 0; dlab_group_seek(g, c, DLAB_CURSOR_UNCOMMITTED, &i); i++) {
        if (k[i].saved != k[i].fetched) return true;
        mark_committed(g, c, i);
    }
    return false;
}

/* The coordinator checks session and generation, but not who owns the partitions. A classic member whose
 * assignment is still waiting for it has the previous generation. */
bool dlab_group_commit(dlab_group *g, uint32_t c)
{
    dlab_group_member *m = &g->members[c];
    m->enrolled = has_session(g, c);
    const bool accepted = m->enrolled && !(classic(g) && g->sessions[m->session].answered);
    g->report(g->listener, DLAB_GROUP_COMMITTED, c, 0, accepted);
    if (!accepted) return false;
    for (uint32_t i = 0; dlab_group_seek(g, c, DLAB_CURSOR_UNCOMMITTED, &i); i++) {
        dlab_group_cursor *k = &dlab_group_cursors(g, c)[i];
        const int64_t change = k->fetched - g->committed[k->partition];
        k->saved = g->committed[k->partition] = k->fetched;
        if (change != 0) g->report(g->listener, DLAB_GROUP_ADVANCED, c, k->partition, change);
        mark_committed(g, c, i);
    }
    return true;
}

static void drop(dlab_group *g, uint32_t c, dlab_group_update how, bool all)
{
    dlab_group_member *m = &g->members[c];
    dlab_group_cursor *k = dlab_group_cursors(g, c);
    uint16_t kept = 0;
    for (uint32_t i = 0; i < m->owned; i++) {
        if (!all && granted(g, m->session, k[i].partition)) {
            k[kept++] = k[i];
            continue;
        }
        if (g->index != NULL) g->index->readers[k[i].partition]--;
        g->report(g->listener, how, c, k[i].partition, k[i].position);
    }
    if (kept == m->owned) return;
    memset(k + kept, 0, (size_t)(m->owned - kept) * sizeof *k);
    m->owned = kept;
    dlab_group_mark_all(g, c);
}

/* A member commits before it gives partitions up, so an orderly handover repeats nothing. */
static void give_up(dlab_group *g, uint32_t c, bool all)
{
    if (g->members[c].enrolled && dlab_group_uncommitted(g, c)) dlab_group_commit(g, c);
    if (g->members[c].enrolled) drop(g, c, DLAB_GROUP_REVOKED, all);
    else drop(g, c, DLAB_GROUP_LOST, true);
}

static void report_readers(const dlab_group *g, uint32_t c, uint32_t p)
{
    if (g->index != NULL && g->index->readers[p]++ == 0) return;
    for (uint32_t other = 0; other < g->rules.consumers; other++)
        if (other != c && has_session(g, other) && owns(g, other, p))
            g->report(g->listener, DLAB_GROUP_SHARED, c, p, other);
}

/* Take the partitions that are granted. The old cursors move to the end, and are merged with the new ones. */
static void adopt(dlab_group *g, uint32_t c)
{
    dlab_group_member *m = &g->members[c];
    partition_list list = partitions_of(g, m->session), again = list;
    uint32_t added = 0;
    for (uint32_t p; take_next(&list, &p);) added += granted(g, m->session, p) && !owns(g, c, p);
    if (added == 0 || (g->index != NULL && !dlab_group_reserve(g, c, m->owned + added))) return;
    dlab_group_cursor *to = dlab_group_cursors(g, c), *old = to + added, *const end = old + m->owned;
    memmove(old, to, m->owned * sizeof *to);
    for (uint32_t p; take_next(&again, &p);) {
        while (old < end && old->partition < p) *to++ = *old++;
        if (!granted(g, m->session, p) || (old < end && old->partition == p)) continue;
        const int64_t offset = g->committed[p];
        report_readers(g, c, p);
        *to++ = (dlab_group_cursor){ offset, offset, offset, offset, p, 0 };
        g->report(g->listener, DLAB_GROUP_TAKEN, c, p, offset);
    }
    m->owned = (uint16_t)(m->owned + added);
    dlab_group_mark_all(g, c);
}

void dlab_group_begin(dlab_group *g, uint32_t consumers)
{
    for (uint32_t c = 0; c < consumers; c++) {
        const uint16_t session = (uint16_t)(DLAB_GROUP_SESSIONS * c);
        g->members[c] = (dlab_group_member){ .session = session, .running = true, .enrolled = true };
        g->sessions[session].open = true;
    }
    for (uint32_t p = 0; p < g->rules.partitions; p++) g->target[p] = g->holder[p] = DLAB_UNASSIGNED;
    compute_target(g);
    memcpy(g->holder, g->target, g->rules.partitions * sizeof *g->holder);
    for (uint32_t c = 0; c < consumers; c++) adopt(g, c);
}

static void prepare(dlab_group *g, uint32_t c)
{
    const bool eager = g->rules.assignor != DLAB_ASSIGN_COOPERATIVE && !g->rules.no_revoke;
    give_up(g, c, eager);
    g->members[c].step = DLAB_GROUP_JOIN;
}

static uint32_t next_session(const dlab_group *g, uint32_t c)
{
    for (uint32_t s = DLAB_GROUP_SESSIONS * c; s < DLAB_GROUP_SESSIONS * (c + 1); s++)
        if (g->rules.static_members || !g->sessions[s].open) return s;
    return DLAB_UNASSIGNED;
}

static bool empty(const dlab_group *g)
{
    for (uint32_t s = 0; s < sessions(g); s++)
        if (g->sessions[s].open) return false;
    return true;
}

static void join(dlab_group *g, uint32_t c)
{
    dlab_group_member *m = &g->members[c];
    const bool fresh = !has_session(g, c);
    if (fresh) {
        drop(g, c, DLAB_GROUP_LOST, true);
        m->session = (uint16_t)next_session(g, c);
        g->report(g->listener, DLAB_GROUP_ADMITTED, c, 0, m->session);
    }
    m->step = DLAB_GROUP_FETCH;
    m->enrolled = true;
    m->rejoin = false;
    dlab_group_session *s = &g->sessions[m->session];
    if (fresh && s->open && !g->barrier->rebalancing) { /* KIP-345: a known instance causes no rebalance. */
        s->answered = true;
        return;
    }
    if (classic(g) && !g->barrier->gathering && empty(g)) {
        g->barrier->gathering = true;
        g->report(g->listener, DLAB_GROUP_GATHERING, c, 0, 0);
    }
    *s = (dlab_group_session){ .open = true, .joined = classic(g), .answered = !classic(g) };
    release(g, c);
    rebalance(g, c);
}

static void synchronize(dlab_group *g, uint32_t c)
{
    dlab_group_member *m = &g->members[c];
    m->enrolled = has_session(g, c);
    if (!m->enrolled) return;
    g->sessions[m->session].answered = false;
    give_up(g, c, false);
    if (classic(g)) {
        m->rejoin |= must_release(g, m->session); /* KIP-429: the second round. */
    } else { /* KIP-848: the member acknowledges at once, and only then gets further partitions. */
        release(g, c);
        partition_list list = partitions_of(g, m->session);
        for (uint32_t p; take_next(&list, &p);)
            if (g->target[p] == m->session && available(g, p)) g->holder[p] = m->session;
        changed(g, c);
    }
    adopt(g, c);
}

static void end_batch(dlab_group *g, uint32_t c, bool rewind)
{
    dlab_group_member *m = &g->members[c];
    dlab_group_cursor *k = dlab_group_cursors(g, c);
    for (uint32_t i = 0; dlab_group_seek(g, c, DLAB_CURSOR_IN_BATCH, &i); i++) {
        if (rewind) k[i].position = k[i].fetched = k[i].begin;
        else k[i].begin = k[i].position;
        dlab_group_unmark(g, c, DLAB_CURSOR_IN_BATCH, i);
    }
    if (m->silent) changed(g, c);
    m->step = DLAB_GROUP_FETCH;
    m->at = 0;
    m->silent = false;
}

static void next_record(dlab_group *g, uint32_t c)
{
    dlab_group_member *m = &g->members[c];
    const dlab_group_cursor *k = dlab_group_cursors(g, c);
    while (m->at < m->owned && k[m->at].position == k[m->at].fetched)
        m->at = (uint16_t)dlab_group_marked(g, c, DLAB_CURSOR_IN_BATCH, m->at + 1u);
    if (m->at < m->owned) m->step = DLAB_GROUP_PROCESS;
    else if (g->rules.commit == DLAB_COMMIT_AFTER || g->rules.commit == DLAB_COMMIT_TXN)
        m->step = DLAB_GROUP_COMMIT;
    else end_batch(g, c, false);
}

static void process(dlab_group *g, uint32_t c)
{
    dlab_group_cursor *k = &dlab_group_cursors(g, c)[g->members[c].at];
    if (g->rules.commit != DLAB_COMMIT_TXN)
        g->report(g->listener, DLAB_GROUP_EFFECT, c, k->partition, k->position);
    k->position++;
    next_record(g, c);
}

void dlab_group_put_back(dlab_group *g, uint32_t c)
{
    dlab_group_cursor *k = &dlab_group_cursors(g, c)[g->members[c].at];
    k->fetched = k->position;
    next_record(g, c);
}

/* Commit the batch. If that is refused, the application seeks back to its start, unless it has already taken
 * effect. */
static void commit_batch(dlab_group *g, uint32_t c)
{
    const bool accepted = dlab_group_commit(g, c);
    const dlab_group_cursor *k = dlab_group_cursors(g, c);
    if (accepted && g->rules.commit == DLAB_COMMIT_TXN)
        for (uint32_t i = 0; dlab_group_seek(g, c, DLAB_CURSOR_IN_BATCH, &i); i++)
            for (int64_t offset = k[i].begin; offset < k[i].position; offset++)
                g->report(g->listener, DLAB_GROUP_EFFECT, c, k[i].partition, offset);
    if (accepted && g->rules.commit == DLAB_COMMIT_BEFORE) next_record(g, c);
    else end_batch(g, c, !accepted && g->rules.commit != DLAB_COMMIT_AFTER);
}

void dlab_group_crash(dlab_group *g, uint32_t c)
{
    drop(g, c, DLAB_GROUP_LOST, true);
    g->members[c] = (dlab_group_member){ .running = false };
    changed(g, c);
}

/* The application does not notice that it is overdue, and finishes its batch. */
void dlab_group_overdue(dlab_group *g, uint32_t c)
{
    dlab_group_member *m = &g->members[c];
    if (g->rules.static_members) {
        m->silent = true;
        changed(g, c);
        return;
    }
    if (has_session(g, c)) dlab_group_expire(g, m->session);
    m->enrolled = false;
}

static void shut_down(dlab_group *g, uint32_t c)
{
    give_up(g, c, true);
    if (!g->rules.static_members && has_session(g, c)) dlab_group_expire(g, g->members[c].session);
    dlab_group_crash(g, c);
}

dlab_group_step dlab_group_next(const dlab_group *g, uint32_t c)
{
    const dlab_group_member *m = &g->members[c];
    if (!m->running) return DLAB_GROUP_WAIT;
    if (m->step != DLAB_GROUP_FETCH) return (dlab_group_step)m->step;
    if (m->enrolled && g->sessions[m->session].answered) return DLAB_GROUP_SYNC;
    if (m->closing) return DLAB_GROUP_CLOSE;
    if (!m->enrolled) return next_session(g, c) == DLAB_UNASSIGNED ? DLAB_GROUP_WAIT : DLAB_GROUP_PREPARE;
    return m->rejoin ? DLAB_GROUP_PREPARE : DLAB_GROUP_FETCH;
}

void dlab_group_take(dlab_group *g, uint32_t c, dlab_group_step step)
{
    switch (step) {
    case DLAB_GROUP_FETCH:
        if (g->rules.commit == DLAB_COMMIT_BEFORE) g->members[c].step = DLAB_GROUP_COMMIT;
        else next_record(g, c);
        break;
    case DLAB_GROUP_PROCESS: process(g, c); break;
    case DLAB_GROUP_COMMIT: commit_batch(g, c); break;
    case DLAB_GROUP_PREPARE: prepare(g, c); break;
    case DLAB_GROUP_JOIN: join(g, c); break;
    case DLAB_GROUP_SYNC: synchronize(g, c); break;
    case DLAB_GROUP_CLOSE: shut_down(g, c); break;
    case DLAB_GROUP_WAIT: break;
    }
}
