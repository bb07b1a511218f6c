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

/* Convert a mask of guarantees to a compact one, with a bit for each member of dlab_seen. */
static unsigned set_of(uint32_t guarantees)
{
    return (guarantees & DLAB_SESSION_GUARANTEES) | (guarantees >> DLAB_GUARANTEE_CAUSAL & 1) << (SHARES - 1);
}

int dlab_client_watch_see(dlab_client_watch *monitor)
{
    dlab_seen *seen = monitor->seen;
    dlab_ratio *const shares[] = { &seen->read_your_writes, &seen->monotonic_reads, &seen->monotonic_writes,
                                   &seen->writes_follow_reads, &seen->causal };
    const dlab_session_options options = { .guarantees =
                                               DLAB_SESSION_GUARANTEES | 1u << DLAB_GUARANTEE_CAUSAL,
                                           .version_order = monitor->version_order,
                                           .initial = dlab_int(0),
                                           .clients = monitor->rules->clients,
                                           .skip_ambiguous = true,
                                           .poll = charge,
                                           .poll_arg = monitor->ctx,
                                           .verdicts_only = true };
    dlab_session_result result;
    if (dlab_check_sessions(&monitor->history, &options, monitor->ctx->arena.memory, &result,
                            &monitor->ctx->err))
        return monitor->ctx->err.code;
    /* First count the reads by the set of guarantees that apply to them. */
    uint64_t asked[SETS] = { 0 }, broken[SETS] = { 0 };
    const dlab_history *history = &monitor->history;
    const size_t first =
        DLAB_FIRST_WHERE(size_t, k, 0, result.count, dlab_history_at(history, k)->call >= monitor->from);
    for (size_t i = first; i < result.count; i++) {
        /* Only reads that have returned are checked. */
        const bool measured = dlab_history_at(history, i)->call <= monitor->until;
        asked[set_of(result.asked[i])] += measured;
        if (result.broken[i] != 0) broken[set_of(result.asked[i] & result.broken[i])] += measured;
    }
    for (unsigned set = 1; set < SETS; set++)
        for (unsigned k = 0; k < SHARES; k++) {
            if ((set >> k & 1) == 0) continue;
            shares[k]->num += (double)broken[set];
            shares[k]->den += (double)asked[set];
        }
    dlab_session_result_free(&result);
    return DLAB_OK;
}
