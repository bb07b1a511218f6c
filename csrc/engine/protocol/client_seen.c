/* Measures the session guarantees that the clients of a run got, with the session checker. */
#include <distlab/client_watch.h>
#include <distlab/session.h>
#include <distlab/vocabulary.h>

#define SEEN(m, text) DLAB_FIELD(dlab_seen, m, DLAB_MEASURED_SHARE, .doc = "Fraction of reads " text)
const dlab_field dlab_seen_fields[] = {
    SEEN(read_your_writes, "that missed an earlier write of the same client."),
    SEEN(monotonic_reads, "that returned an older value than an earlier read of the same client."),
    SEEN(monotonic_writes,
         "that missed a write although the client had seen a later one of the same writer."),
    SEEN(writes_follow_reads,
         "that missed what the writer of a value had read, although the client had seen that value."),
    SEEN(causal, "that returned a value although something they depend on had replaced it."),
    DLAB_END,
};

/* Charge the checker's work to the run. */
static bool charge(void *ctx, uint64_t operations) { return dlab_step(ctx, operations / 8 + 1) != DLAB_OK; }

int dlab_client_watch_see(dlab_client_watch *x)
{
    static const int guarantees[] = { DLAB_GUARANTEE_READ_YOUR_WRITES, DLAB_GUARANTEE_MONOTONIC_READS,
                                      DLAB_GUARANTEE_MONOTONIC_WRITES, DLAB_GUARANTEE_WRITES_FOLLOW_READS,
                                      DLAB_GUARANTEE_CAUSAL };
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
    for (size_t i = 0; i < r.count; i++) {
        if (r.asked[i] == 0 || dlab_history_at(&x->history, i)->call < x->from ||
            dlab_history_at(&x->history, i)->ret > x->until)
            continue;
        for (size_t k = 0; k < sizeof guarantees / sizeof *guarantees; k++)
            if ((r.asked[i] >> guarantees[k] & 1) != 0)
                dlab_ratio_add(shares[k], r.broken[i] >> guarantees[k] & 1, 1);
    }
    dlab_session_result_free(&r);
    return DLAB_OK;
}
