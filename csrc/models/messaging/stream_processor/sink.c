/* The sink of the stream job, and the tallies with which its contents are compared with the batch runs. A
 * tally identifies its result by a 64-bit hash. */
#include "engine/containers/index.h"
#include "engine/frame/too_large.h"
#include "models/messaging/stream_processor/internal.h"

static uint64_t mix(uint64_t hash, uint64_t word) { return dlab_hash_mix(hash ^ word); }

/* The lowest bit of a fingerprint is always set, so that none is 0. */
static uint64_t hash_of(uint64_t fingerprint) { return fingerprint >> 1; }

#define TALLY_IS_USED(tally) ((tally)->fingerprint != 0)
#define TALLY_MATCHES(owner, tally, key) ((tally)->fingerprint == (key))
#define TALLY_HASH(owner, tally) hash_of((tally)->fingerprint)
DLAB_DEFINE_INDEX(tally_index, dlab_stream_tally, void *, uint64_t, TALLY_IS_USED, TALLY_MATCHES, TALLY_HASH);

/* Make space for the buffered updates. Returns false after an error. */
static bool reserve(dlab_stream_job *j)
{
    if (4 * (j->tally_count + j->update_count) <= 3 * j->tally_capacity) return true;
    if (j->status != DLAB_OK) return false;
    const size_t capacity = j->tally_capacity > 0 ? 2 * j->tally_capacity : 1024;
    dlab_stream_tally *larger =
        tally_index_resize(NULL, j->tallies, j->tally_capacity, capacity, j->ctx->arena.memory, &j->ctx->err);
    if (larger == NULL) return dlab_stream_succeeds(j, j->ctx->err.code);
    j->tallies = larger;
    j->tally_capacity = capacity;
    return true;
}

/* The index is at most three quarters full. While it grows, the old one of half the size exists as well. */
void dlab_stream_admit_pairs(dlab_stream_job *j, double pairs)
{
    double slots = 1024;
    while (3 * slots < 4 * pairs) slots *= 2;
    if (j->status == DLAB_OK)
        j->status =
            dlab_refuse_too_large(j->ctx, 1.5 * slots * sizeof(dlab_stream_tally), pairs, "joined pairs",
                                  "use more keys, or lower zipf, event_rate, duration or join_window");
}

void dlab_stream_apply_updates(dlab_stream_job *j)
{
    const size_t count = reserve(j) ? j->update_count : 0;
    for (const dlab_stream_tally_update *b = j->updates; b < j->updates + count; b++) {
        dlab_stream_tally *tally =
            tally_index_find(NULL, j->tallies, j->tally_capacity, hash_of(b->fingerprint), b->fingerprint);
        j->tally_count += tally->fingerprint == 0;
        tally->fingerprint = b->fingerprint;
        for (int account = 0; account < STREAM_ACCOUNTS; account++)
            tally->count[account] += b->accounts >> account & 1 ? b->times : 0;
    }
    j->update_count = 0;
}

/* A large index does not fit into the processor's cache, so updates are buffered while their tallies are
 * prefetched. */
void dlab_stream_account(dlab_stream_job *j, unsigned accounts, dlab_stream_result r, int32_t times)
{
    const uint64_t owner = mix(1, (uint64_t)r.key << 32 | r.task);
    const uint64_t fingerprint =
        mix(mix(mix(owner, (uint64_t)r.start), (uint64_t)r.end), (uint64_t)r.value) | 1u;
    if (j->tally_capacity > 0)
        __builtin_prefetch(&j->tallies[hash_of(fingerprint) & (j->tally_capacity - 1)]);
    j->updates[j->update_count++] = (dlab_stream_tally_update){ fingerprint, accounts, times };
    if (j->update_count == sizeof j->updates / sizeof j->updates[0]) dlab_stream_apply_updates(j);
    for (; accounts != 0 && dlab_stream_charge(j, 1); accounts &= accounts - 1) {
        const int account = __builtin_ctz(accounts);
        j->total[account] += times * (double)(j->p->operation == STREAM_TABLE_JOIN ? 1 : r.value);
        if (j->p->operation == STREAM_FUNNEL)
            for (int64_t step = 0; step < r.value; step++) j->reached[account][step] += times;
    }
}

/* Apply a change at the sink. A replay gives its changes the same sequence numbers as the first pass, and an
 * idempotent sink skips numbers that it has seen. */
static void deliver(dlab_stream_job *j, const dlab_stream_change *c)
{
    const dlab_stream_result r = c->result;
    const bool first = c->sequence > j->written;
    if (first) {
        j->written = c->sequence;
        j->m->results += c->sign > 0;
        j->m->retractions += c->sign < 0;
        if (c->since != STREAM_NEVER)
            dlab_histogram_record(&j->m->latency, j->now > c->since ? j->now - c->since : 0);
    } else if (j->p->sink == STREAM_IDEMPOTENT) {
        return;
    } else {
        j->m->duplicates++;
    }
    if (dlab_recording(j->ctx)) dlab_stream_show_change(j, c, first);
    dlab_stream_account(j, 1u << STREAM_IN_SINK | (unsigned)first << STREAM_IN_ONCE, r, c->sign);
    if (!dlab_wants(j->ctx, STREAM_RESULT_TABLE) || j->status != DLAB_OK) return;
    const dlab_stream_result_row row = {
        dlab_seconds(j->now), dlab_seconds(r.start), dlab_seconds(r.end), r.key, r.task, r.value, c->sign
    };
    j->status = dlab_emit(j->ctx, STREAM_RESULT_TABLE, &row);
}

void dlab_stream_write(dlab_stream_job *j, dlab_stream_result result, int32_t sign, int64_t since)
{
    const dlab_stream_change change = { result, since, ++j->at.sequence, sign };
    if (j->p->sink != STREAM_TRANSACTIONAL) deliver(j, &change);
    else if (STREAM_RESERVE(j, j->pending, 1)) j->pending.rows[j->pending.count++] = change;
}

void dlab_stream_commit(dlab_stream_job *j)
{
    for (size_t k = 0; k < j->pending.count && j->status == DLAB_OK; k++) deliver(j, &j->pending.rows[k]);
    j->pending.count = 0;
}
