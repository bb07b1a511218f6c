/* See initial_logs.h. How logs come to disagree, as in figure 7 of the paper: "f could occur if that server
 * was the leader for term 2, added several entries to its log, then crashed before committing any of them; it
 * restarted quickly, became leader for term 3, and added a few more".
 *
 * Here the last voter (the stray server) and a rival were leaders alternately. All servers share one entry
 * of term 1. The stray server led terms 2, 4 .. 2n and the rival led terms 3, 5 .. 2n + 1. Neither replicated
 * its entries, so the others had no reason to refuse either a vote. At the end of the last term the rival
 * replicated its log to all but the stray server, and the cluster went down before anything was committed.
 * So no acknowledged entry is in conflict, and the first leader finds a follower whose log diverges after
 * the first entry. Alternating terms are the worst case for backtracking by term. */
#include "components/raft/initial_logs.h"
#include "components/raft/internal.h"

const dlab_field dlab_raft_initial_logs_fields[] = {
    DLAB_FIELD(
        dlab_raft_initial_logs, divergence, .dflt = 0, .min = 0, .max = 1 << 16, .low = 0, .high = 10000,
        .label = "Divergent entries at the start",
        .doc = "Entries that the last voter alone has at the start: it led, wrote them and reached nobody."),
    DLAB_FIELD(dlab_raft_initial_logs, divergent_terms, .dflt = 1, .min = 1, .max = 1 << 16, .low = 1,
               .high = 64, .log_scale = true, .when = "divergence or rival_entries > 0",
               .label = "Terms with divergent entries",
               .doc = "Terms in which it wrote them, as many in each."),
    DLAB_FIELD(
        dlab_raft_initial_logs, rival_entries, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = 1 << 16, .low = 0,
        .high = 10000, .when = "divergence or rival_entries > 0", .label = "Rival entries of other voters",
        .doc = "Entries that all other voters have in their place, of terms in between. None: as many."),
    DLAB_END,
};

static int64_t rival_entries(const dlab_raft_initial_logs *p)
{
    return p->rival_entries < 0 ? p->divergence : p->rival_entries;
}

static int64_t longest(const dlab_raft_initial_logs *p)
{
    return rival_entries(p) > p->divergence ? rival_entries(p) : p->divergence;
}

int dlab_raft_initial_logs_check(const dlab_raft_initial_logs *p, int64_t voters, int64_t log_capacity,
                                 dlab_error *err)
{
    const int64_t most = longest(p);
    if (most == 0) return DLAB_OK;
    if (voters < 3)
        return dlab_fail(
            err, DLAB_EINVAL,
            "divergence and rival_entries need nodes >= 3 (nodes = %lld): a server of two cannot "
            "lead and reach nobody",
            (long long)voters);
    if (p->divergence > 0 && p->divergent_terms > p->divergence)
        return dlab_fail(err, DLAB_EINVAL, "divergent_terms = %lld must be at most divergence = %lld",
                         (long long)p->divergent_terms, (long long)p->divergence);
    if (most + 16 > log_capacity)
        return dlab_fail(err, DLAB_EINVAL,
                         "logs of %lld entries at the start (divergence, rival_entries) need log_capacity of "
                         "at least %lld",
                         (long long)most, (long long)most + 16);
    return DLAB_OK;
}

/* Append `count` entries, spread over `terms` terms that are two apart and end with term `last`. */
static void write_terms(raft *r, uint32_t count, uint32_t terms, uint32_t last)
{
    dlab_raft_entry e = { .kind = DLAB_RAFT_OP_NOOP,
                          .client = DLAB_NO_NODE,
                          .wire = (uint32_t)r->p->command_bytes };
    if (terms > count) terms = count;
    for (uint32_t k = 0; k < count; k++) {
        e.term = last - 2 * (terms - 1 - (uint32_t)((uint64_t)k * terms / count));
        dlab_raft_put(r, &e);
    }
}

void dlab_raft_write_initial_log(raft *r)
{
    const dlab_raft *c = r->c;
    const dlab_raft_initial_logs *initial_logs = &r->p->initial_logs;
    const uint32_t terms = (uint32_t)initial_logs->divergent_terms, last = 2 * terms + 1;
    const uint32_t bit = raft_bit(r->me);
    const uint32_t stray = UINT32_C(1) << (31 - __builtin_clz(c->members.voters));
    const dlab_raft_entry first = {
        .kind = DLAB_RAFT_OP_NOOP, .client = DLAB_NO_NODE, .wire = (uint32_t)r->p->command_bytes, .term = 1
    };
    if (longest(initial_logs) == 0) return;
    if ((c->members.voters & bit) == 0) return;
    dlab_raft_put(r, &first);
    if (bit == stray) write_terms(r, (uint32_t)initial_logs->divergence, terms, last - 1);
    else write_terms(r, (uint32_t)rival_entries(initial_logs), terms, last);
    dlab_raft_set_hard(r, last, 0);
}

void dlab_raft_start_established(raft *r)
{
    dlab_raft_live *v = r->live;
    const dlab_raft_entry first = {
        .kind = DLAB_RAFT_OP_NOOP, .client = DLAB_NO_NODE, .wire = 16, .term = 1
    };
    dlab_raft_set_hard(r, 1, 1);
    if (r->me == 0) dlab_raft_take_office(r);
    else dlab_raft_become_follower(r, 1, 1);
    dlab_raft_put(r, &first);
    v->stable = v->commit = v->applied = v->agreed = v->agreed_term = 1;
    v->heard_at = r->in->now;
    v->dirty_hard = false;
    v->dirty_to = 0;
    for (uint32_t i = 1; r->me == 0 && i < r->c->servers; i++)
        if ((v->members.voters & raft_bit(i)) != 0)
            v->peers[i] =
                (dlab_raft_peer){ .match = 1, .next = 2, .state = DLAB_RAFT_REPLICATE, .active = true };
}
