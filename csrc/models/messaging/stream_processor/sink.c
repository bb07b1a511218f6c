/* The sink of the stream job, and the books in which its content is compared with the batch runs. A result
 * stands in the books as a hash of 64 bits. */
#include "engine/base/words.h"
#include "engine/frame/too_large.h"
#include "models/messaging/stream_processor/internal.h"

static uint64_t mix(uint64_t hash, uint64_t word) { return dlab_hash_mix(hash ^ word); }

static size_t slot_of(uint64_t print, size_t capacity) { return (size_t)(print >> 1) & (capacity - 1); }

static dlab_stream_tally *find(dlab_stream_tally *table, size_t capacity, uint64_t print)
{
    size_t k = slot_of(print, capacity);
    while (table[k].print != 0 && table[k].print != print) k = (k + 1) & (capacity - 1);
    return &table[k];
}

static bool reserve(dlab_stream_job *j)
{
    if (4 * (j->tallies.count + j->booked) <= 3 * j->tallies.capacity) return true;
    size_t capacity = 0;
    bool owned = false;
    const size_t need = j->tallies.capacity > 0 ? 2 * j->tallies.capacity : 1024;
    dlab_stream_tally *table = dlab_stream_grow(j, NULL, &capacity, &owned, need, sizeof *table);
    if (table == NULL) return false;
    for (size_t k = 0; k < j->tallies.capacity; k++)
        if (j->tallies.at[k].print != 0) *find(table, capacity, j->tallies.at[k].print) = j->tallies.at[k];
    STREAM_FREE(j, j->tallies);
    j->tallies.at = table;
    j->tallies.capacity = capacity;
    j->tallies.owned = owned;
    return true;
}

/* A table is at most three quarters full, and exists beside the one of half its size while it is filled. */
void dlab_stream_admit_pairs(dlab_stream_job *j, double pairs)
{
    double slots = 1024;
    while (3 * slots < 4 * pairs) slots *= 2;
    if (j->status == DLAB_OK)
        j->status =
            dlab_refuse_too_large(j->ctx, 1.5 * slots * sizeof(dlab_stream_tally), pairs, "joined pairs",
                                  "use more keys, or lower zipf, event_rate, duration or join_window");
}

void dlab_stream_settle(dlab_stream_job *j)
{
    const size_t count = reserve(j) ? j->booked : 0;
    for (const dlab_stream_booking *b = j->bookings; b < j->bookings + count; b++) {
        dlab_stream_tally *tally = find(j->tallies.at, j->tallies.capacity, b->print);
        j->tallies.count += tally->print == 0;
        tally->print = b->print;
        for (int account = 0; account < STREAM_ACCOUNTS; account++)
            tally->count[account] += b->accounts >> account & 1 ? b->times : 0;
    }
    j->booked = 0;
}

/* A large table is not in the cache, so bookings wait until their tallies have been fetched. */
void dlab_stream_account(dlab_stream_job *j, unsigned accounts, dlab_stream_result r, int32_t times)
{
    const uint64_t owner = mix(1, (uint64_t)r.key << 32 | r.task);
    const uint64_t print = mix(mix(mix(owner, (uint64_t)r.start), (uint64_t)r.end), (uint64_t)r.value) | 1u;
    if (j->tallies.capacity > 0) __builtin_prefetch(&j->tallies.at[slot_of(print, j->tallies.capacity)]);
    j->bookings[j->booked++] = (dlab_stream_booking){ print, accounts, times };
    if (j->booked == sizeof j->bookings / sizeof j->bookings[0]) dlab_stream_settle(j);
    for (; accounts != 0 && dlab_stream_work(j, 1); accounts &= accounts - 1) {
        const int account = __builtin_ctz(accounts);
        j->total[account] += times * (double)(j->p->operation == STREAM_TABLE_JOIN ? 1 : r.value);
        if (j->p->operation == STREAM_FUNNEL)
            for (int64_t step = 0; step < r.value; step++) j->reached[account][step] += times;
    }
}

/* A replay numbers its changes as the first pass did. An idempotent sink skips numbers it has seen. */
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
    else if (STREAM_CAPACITY(j, j->pending, j->pending.count + 1)) j->pending.at[j->pending.count++] = change;
}

void dlab_stream_commit(dlab_stream_job *j)
{
    for (size_t k = 0; k < j->pending.count && j->status == DLAB_OK; k++) deliver(j, &j->pending.at[k]);
    j->pending.count = 0;
}
