/* Measures the session guarantees that the clients of a run got, with the session checker. */
#include <distlab/client_watch.h>
#include <distlab/session.h>
#include <distlab/vocabulary.h>

#include "engine/containers/bisect.h"

#define SEEN(m, label_, text) \
    DLAB_FIELD(dlab_seen, m, DLAB_MEASURED_SHARE, .label = label_, .doc = "Fraction of reads " text)
const dlab_field dlab_seen_fields[] = {
    SEEN(read_your_writes, "Read-your-writes violations", "that missed an earlier write of the same client."),
    SEEN(monotonic_reads, "Monotonic-read violations",
         "that returned an older value than an earlier read of the same client."),
    SEEN(monotonic_writes, "Monotonic-write violations",
         "that missed a write although the client had seen a later one of the same writer."),
    SEEN(writes_follow_reads, "Writes-follow-reads violations",
         "that missed what the writer of a value had read, although the client had seen that value."),
    SEEN(causal, "Causality violations",
         "that returned a value although something they depend on had replaced it."),
    DLAB_END,
};

/* Charge the checker's work to the run. */
static bool charge(void *ctx, uint64_t operations) { return dlab_step(ctx, operations / 8 + 1) != DLAB_OK; }

enum { SHARES = 5, SETS = 1 << SHARES };
_Static_assert(DLAB_SESSION_GUARANTEES == 15, "the session guarantees are the first four");

/* A set of guarantees, with a bit for each member of dlab_seen. */
static unsigned set_of(uint32_t guarantees)
{
    return (guarantees & DLAB_SESSION_GUARANTEES) | (guarantees >> DLAB_GUARANTEE_CAUSAL & 1) << (SHARES - 1);
}

int dlab_client_watch_see(dlab_client_watch *x)
{
    dlab_seen *m = x->seen;
    dlab_ratio *const shares[] = { &m->read_your_writes, &m->monotonic_reads, &m->monotonic_writes,
                                   &m->writes_follow_reads, &m->causal };
    const dlab_session_options options = { .guarantees =
                                               DLAB_SESSION_GUARANTEES | 1u << DLAB_GUARANTEE_CAUSAL,
                                           .version_order = x->version_order,
                                           .initial = dlab_int(0),
                                           .clients = x->rules->clients,
                                           .skip_ambiguous = true,
                                           .poll = charge,
                                           .poll_arg = x->ctx,
                                           .verdicts_only = true };
    dlab_session_result r;
    if (dlab_check_sessions(&x->history, &options, x->ctx->arena.memory, &r, &x->ctx->err))
        return x->ctx->err.code;
    /* Reads are first counted by the set of guarantees that say something about them. */
    uint64_t asked[SETS] = { 0 }, broken[SETS] = { 0 };
    const dlab_history *h = &x->history;
    const size_t first = DLAB_FIRST_WHERE(size_t, k, 0, r.count, dlab_history_at(h, k)->call >= x->from);
    for (size_t i = first; i < r.count; i++) {
        /* Only reads that have returned are checked. */
        const bool measured = h->last_time <= x->until || dlab_history_at(h, i)->ret <= x->until;
        asked[set_of(r.asked[i])] += measured;
        if (r.broken[i] != 0) broken[set_of(r.asked[i] & r.broken[i])] += measured;
    }
    for (unsigned set = 1; set < SETS; set++)
        for (unsigned k = 0; k < SHARES; k++) {
            if ((set >> k & 1) == 0) continue;
            shares[k]->num += (double)broken[set];
            shares[k]->den += (double)asked[set];
        }
    dlab_session_result_free(&r);
    return DLAB_OK;
}
