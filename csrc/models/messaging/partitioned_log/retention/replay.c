/* See retention.h. Tables of the keys: one that a reader builds while the log changes, and one of what is
 * left at the end. Both are compared with the last record that was ever written for each key. */
#include "models/messaging/partitioned_log/retention/internal.h"

static uint32_t value_of(const dlab_retention *r, uint32_t record)
{
    return dlab_log_is_tombstone(r->log, record) ? 0 : record + 1;
}

/* Tables hold committed data only, whatever the isolation of the consumers is. */
static bool counts(const dlab_log_record *record)
{
    return !record->control && !(record->flags & (DLAB_TXN_ABORTED | DLAB_TXN_UNDECIDED));
}

/* Count the keys for which the table differs from offsets first .. end - 1, removed ones included. */
static void compare(dlab_retention *r, const dlab_log_view *v, int64_t first, int64_t end, int64_t *missing,
                    int64_t *undeleted)
{
    if (dlab_step(r->log->ctx, (uint64_t)(end - first) / 16)) return;
    r->pass++;
    for (int64_t k = end; k-- > first;) {
        const dlab_log_record *record = &r->log->records[v->slots[k].record];
        if (!counts(record) || dlab_retention_mark_seen(r, record->key)) continue;
        const uint32_t value = value_of(r, v->slots[k].record);
        if (r->table[record->key] != value) ++*(value != 0 ? missing : undeleted);
    }
}

static void count_keys(dlab_retention *r)
{
    r->pass++;
    for (const dlab_log_view *v = r->log->views; v < r->log->views + r->log->partitions; v++)
        for (int64_t k = v->start; k < v->end; k++) {
            const dlab_log_record *record = &r->log->records[v->slots[k].record];
            if (v->slots[k].hidden || !counts(record)) continue;
            r->m->records_per_key.num++;
            r->m->records_per_key.den += !dlab_retention_mark_seen(r, record->key);
        }
}

/* Each partition is checked separately, because after the topic has grown a key can be in two. */
void dlab_retention_audit(dlab_retention *r)
{
    int64_t wrong = 0;
    count_keys(r);
    for (uint32_t partition = 0; partition < r->log->partitions; partition++) {
        const dlab_log_view *v = &r->log->views[partition];
        for (int64_t k = v->start; k < v->end; k++) r->table[r->log->records[v->slots[k].record].key] = 0;
        for (int64_t k = v->start; k < v->end; k++) {
            const dlab_log_record *record = &r->log->records[v->slots[k].record];
            if (v->slots[k].hidden || !counts(record)) continue;
            r->table[record->key] = value_of(r, v->slots[k].record);
        }
        compare(r, v, v->start, v->end, &wrong, &wrong);
    }
    if (wrong > 0 && !r->damaged) dlab_log_break(r->log, DLAB_LOG_LAST_VALUE);
}

/* Read the next record of a partition; false: there is none before the last stable offset. */
static bool read_one(dlab_retention *r, dlab_log_storage *s, const dlab_log_view *v)
{
    if (s->position < v->start) s->position = v->start;
    for (; s->position < v->end; s->position++) {
        const dlab_log_slot slot = v->slots[s->position];
        const dlab_log_record *record = &r->log->records[slot.record];
        if (slot.hidden || (record->flags & DLAB_TXN_ABORTED)) continue;
        if (record->flags & DLAB_TXN_UNDECIDED) break;
        r->table[record->key] = value_of(r, slot.record);
        r->m->replayed++;
        r->log->progress++;
        if (dlab_recording(r->log->ctx)) dlab_retention_show_read(r, (uint32_t)(s - r->storage), s->position);
        s->position++;
        return true;
    }
    return false;
}

/* Read a record of the first partition among from .. end - 1 that has one. */
static bool read_among(dlab_retention *r, uint32_t from, uint32_t end)
{
    for (uint32_t k = from; (k = dlab_marks_next(r->unread, k, end)) < end; k++) {
        const dlab_log_view *v = &r->log->views[k];
        if (v->leader == DLAB_LOG_NONE) continue;
        if (read_one(r, &r->storage[k], v)) {
            r->next_partition = (k + 1) % r->log->partitions;
            return true;
        }
        if (r->storage[k].position >= v->end) dlab_marks_remove(r->unread, k);
    }
    return false;
}

int64_t dlab_retention_replay(dlab_retention *r)
{
    const dlab_topic *log = r->log;
    const double leader_wait = 0.1; /* s between requests for a partition without a leader */
    if (read_among(r, r->next_partition, log->partitions) || read_among(r, 0, r->next_partition))
        return dlab_ns(1 / r->p->replay_rate);
    (void)dlab_step(log->ctx, log->partitions / 128);
    for (uint32_t k = 0; k < log->partitions; k++)
        if (log->views[k].leader == DLAB_LOG_NONE) return dlab_ns(leader_wait);
    r->m->replay_time = dlab_seconds(dlab_log_now(log) - dlab_ns(r->p->replay_at));
    for (uint32_t k = 0; k < log->partitions; k++)
        compare(r, &log->views[k], 0, r->storage[k].position, &r->m->replay_missing, &r->m->replay_undeleted);
    return -1;
}
