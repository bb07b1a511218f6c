/* The broker and the sink. The broker has one partition for each task, chosen by key. A task applies its
 * records in order and stores its offset at intervals, so a crash repeats what came after that offset. */
#include "models/messaging/outbox_relay/internal.h"

void dlab_outbox_flush_later(pipeline *s, reader *r)
{
    if (r->flush.word != 0) return;
    const int64_t at = next_tick(now(s), r->offset_phase_ns, dlab_ns(s->p->offset_interval));
    const uint32_t step = r->role == OUTBOX_RELAY ? STEP_RELAY_OFFSET : STEP_SINK_OFFSET;
    r->flush = schedule(s, at - now(s), step, (uint32_t)(r - s->readers), 0);
}

void dlab_outbox_sink_continue(pipeline *s, reader *r)
{
    if (r->down || r->work.word != 0 || r->next == r->records.count) return;
    const uint32_t bulk = r->records.rows[r->next].bulk;
    schedule_work(s, r,
                  bounded_ns(s->p->sink_time * (bulk > 0 ? bulk : 1) * dlab_outbox_slowness(s, r->node)),
                  STEP_APPLY, 0);
}

void dlab_outbox_append(pipeline *s, int64_t task, record item)
{
    reader *r = &s->readers[s->relays + task];
    if (dlab_step(s->ctx, 1) || dlab_rows_push(&r->records, s->ctx->arena.memory, &s->ctx->err, item)) return;
    if (recording(s)) dlab_outbox_show_append(s, r);
    dlab_outbox_sink_continue(s, r);
}

void dlab_outbox_publish(pipeline *s, int32_t number, bool garbled)
{
    change *c = &s->changes[number];
    const bool first = c->copies++ == 0;
    s->progress += first;
    /* A writer that publishes first has no id from the database yet, so it uses its own number as the
     * version. */
    const uint32_t version = s->p->pattern == OUTBOX_BROKER_FIRST ? (uint32_t)number : c->id;
    if (first) c->published_ns = now(s);
    s->m->duplicates += !first;
    s->m->misread += garbled;
    if (recording(s)) dlab_outbox_show_change(s, number);
    dlab_outbox_append(s, c->key % s->p->tasks,
                       (record){ c->key, version, 0, number, first, garbled, false });
}

static void apply_bulk(pipeline *s, reader *r, const record *item)
{
    if (item->key >= r->chunks_applied) {
        r->chunks_applied = item->key + 1;
        s->progress++;
        s->m->divergent_keys -= item->bulk;
    } else if (s->p->sink == OUTBOX_APPEND) {
        s->m->sink_duplicates += item->bulk;
    }
}

static void apply(pipeline *s, const reader *task, const record *item)
{
    change *c = &s->changes[item->change];
    row *r = &s->rows[item->key];
    bool *applied = item->change == VALUE_ORIGINAL ? &r->original_applied : &c->applied;
    const bool again = *applied, older = item->version < r->sink_version;
    *applied = true;
    s->progress += !again;
    dlab_outbox_trace_instant(s, STEP_APPLY, s->broker_node, task->node, item->key, item->change);
    if (!again && c->position != 0) dlab_histogram_record(&s->m->sink_latency, now(s) - c->committed_ns);

    if (c->deletes && !s->p->tombstones) return;
    if ((s->p->sink == OUTBOX_INBOX && again) || (s->p->sink == OUTBOX_VERSIONED && older)) {
        if (recording(s)) dlab_outbox_show_apply(s, task, item, "ignores");
        return;
    }
    s->m->sink_duplicates += s->p->sink == OUTBOX_APPEND && again;
    if (s->component != NULL && (!again || s->p->sink == OUTBOX_APPEND)) dlab_outbox_applied(s, item->change);
    s->m->regressions += older;
    r->sink_version = item->version;
    set_value(s, r, &r->sink, c->deletes ? VALUE_ABSENT : item->garbled ? VALUE_GARBLED : item->change);
    if (recording(s))
        dlab_outbox_show_apply(s, task, item, older ? "goes back" : again ? "repeats" : "applies");
}

void dlab_outbox_sink_step(pipeline *s, reader *r, uint32_t step)
{
    if (step == STEP_SINK_OFFSET) {
        r->stored = r->next;
        dlab_outbox_trace_instant(s, step, r->node, s->broker_node, (int64_t)r->stored, 0);
        return;
    }
    const record *item = &r->records.rows[r->next++];
    if (item->bulk > 0) apply_bulk(s, r, item);
    else apply(s, r, item);
    dlab_outbox_flush_later(s, r);
    dlab_outbox_sink_continue(s, r);
}
