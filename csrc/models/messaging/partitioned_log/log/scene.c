/* What a scene shows of the cluster: the log of partition 0 on each broker, what producers were told, and the
 * partitions as consumers see them.
 *
 * An acknowledged record is missing while the leader of its partition lacks it, and lost once no replica has
 * it. At the end of a run, both together are what accounting.c counts as lost. */
#include <inttypes.h>
#include <stdio.h>

#include "engine/containers/text.h"
#include "engine/sim/trace_scene.h"
#include "models/messaging/partitioned_log/log/internal.h"

enum { UNTOLD, SAVED, MISSING, LOST };
enum { WORDS_MAX = 64, PARTITIONS_NAMED = 3, BROKERS_LINKED = 7 };

static dlab_scene *scene_of(const cluster *c) { return c->log.ctx->scene; }

static dlab_place view_of(uint32_t number)
{
    return DLAB_PLACE("partition", dlab_log_partition_actor(number));
}

/* NULL after an error. */
static batch_fate *fate_of(cluster *c, uint32_t id)
{
    dlab_ctx *ctx = c->log.ctx;
    for (uint32_t next = (uint32_t)c->fates.count; next < c->batches.count; next++) {
        partition *p = &c->partitions[batch_at(c, next)->partition];
        if (dlab_rows_push(&c->fates, ctx->arena.memory, &ctx->err, (batch_fate){ .later = NONE }))
            return NULL;
        *(p->first_fate == NONE ? &p->first_fate : &c->fates.rows[p->last_fate].later) = next;
        p->last_fate = next;
    }
    return &c->fates.rows[id];
}

static void show_told(const cluster *c, const batch *b, const char *kind)
{
    const dlab_place told = DLAB_PLACE("told", DLAB_NOBODY);
    for (uint32_t i = b->first; i != NONE; i = c->log.records[i].next) {
        dlab_scene_put(scene_of(c), now(c), told, i, "%s", kind);
        dlab_scene_remove(scene_of(c), now(c), told, (int64_t)i - DLAB_LOG_SHOWN, DLAB_ITEM_LEFT);
    }
}

/* Compare the acknowledgement of a batch, if it has one, with the logs. */
static void show_acknowledged(cluster *c, uint32_t id)
{
    static const char *const kinds[] = { [SAVED] = "saved", [MISSING] = "missing", [LOST] = "lost" };
    batch_fate *f = fate_of(c, id);
    if (f == NULL || !f->acknowledged) return;
    const batch *b = batch_at(c, id);
    const replica *leader = c->partitions[b->partition].recorded_leader;
    bool held = false;
    for (uint32_t i = 0; i < c->rules.replicas; i++) held |= f->copies[i] > 0;
    const bool safe = f->in_transit || (leader != NULL ? f->copies[leader->state.self] > 0 : held);
    const uint8_t verdict = safe ? SAVED : held ? MISSING : LOST;
    if (verdict == f->verdict) return;
    c->endangered += ((verdict > SAVED) - (f->verdict > SAVED)) * (int64_t)b->count;
    f->verdict = verdict;
    show_told(c, b, kinds[verdict]);
    dlab_scene_value(scene_of(c), now(c), DLAB_NOBODY, "endangered", (double)c->endangered);
}

void dlab_log_show_outcome(cluster *c, uint32_t id, uint8_t outcome)
{
    batch_fate *f = fate_of(c, id);
    if (f == NULL) return;
    f->acknowledged = outcome == DLAB_LOG_ACKNOWLEDGED;
    f->in_transit = c->p.acks == DLAB_LOG_ACKS_NONE;
    if (f->acknowledged) show_acknowledged(c, id);
    else show_told(c, batch_at(c, id), outcome == DLAB_LOG_REFUSED ? "refused" : "unknown");
    dlab_scene_value(scene_of(c), now(c), DLAB_NOBODY, "acknowledged", (double)c->m->records_acknowledged);
}

void dlab_log_show_served(cluster *c, const connection *k, size_t end)
{
    for (uint32_t i = k->served; c->p.acks == DLAB_LOG_ACKS_NONE && i < end; i++) {
        const uint32_t id = request_part_at(k, i)->entry.batch;
        batch_fate *f = fate_of(c, id);
        if (f != NULL) f->in_transit = false;
        show_acknowledged(c, id);
    }
}

void dlab_log_show_reset(cluster *c, const connection *k)
{
    for (uint32_t i = k->answered; i < k->request_parts.count; i++)
        dlab_scene_receive(scene_of(c), now(c), request_part_at(k, i)->message, DLAB_LOST);
    dlab_log_show_served(c, k, k->request_parts.count);
}

void dlab_log_show_abandoned(cluster *c, const partition *p, const dlab_event *e)
{
    const replica *r = &p->replicas[fetch_follower(e)];
    const bool cut =
        c->brokers[r->broker].faults.isolations ||
        (r->state.leader != NOBODY && c->brokers[p->replicas[r->state.leader].broker].faults.isolations);
    dlab_scene_receive(scene_of(c), now(c), fetch_message_id(e), cut ? DLAB_LOST : DLAB_DISCARDED);
}

/* Some records, to be named in a caption. */
typedef struct selection {
    uint32_t count, least, most;
} selection;

static void include(const cluster *c, selection *s, uint32_t id)
{
    const batch *b = batch_at(c, id);
    if (s->count == 0 || b->first < s->least) s->least = b->first;
    if (s->count == 0 || b->last > s->most) s->most = b->last;
    s->count += b->count;
}

static const char *words_for(selection s, char *text)
{
    if (s.count == 1) (void)snprintf(text, WORDS_MAX, "record %u", s.least);
    else if (s.most - s.least + 1 != s.count) (void)snprintf(text, WORDS_MAX, "%u records", s.count);
    else (void)snprintf(text, WORDS_MAX, "records %u %s %u", s.least, s.count == 2 ? "and" : "to", s.most);
    return text;
}

/* Put the entries from `first` on into the broker's log, as far as they are within its shown end. */
static void show_entries(const cluster *c, const replica *r, uint32_t first)
{
    const dlab_place log = DLAB_PLACE("log", r->broker);
    const dlab_log_view *v = &c->log.views[0];
    const int64_t least = latest((int64_t)end_of(r) - DLAB_LOG_SHOWN, v->start);
    dlab_scene_remove_range(scene_of(c), now(c), log, INT64_MIN, least - 1, DLAB_ITEM_LEFT);
    for (uint32_t k = r->state.length; k > first && entries(r)[k - 1].end > least; k--) {
        const dlab_log_entry *e = &entries(r)[k - 1];
        int64_t offset = e->end - e->records;
        for (uint32_t i = batch_at(c, e->batch)->first; i != NONE; i = c->log.records[i].next, offset++)
            if (offset >= least)
                dlab_scene_put(scene_of(c), now(c), log, offset, "%s record=%u epoch=%u",
                               c->log.records[i].control ? "marker" : "entry", i, e->epoch);
    }
}

/* Entries that a replica has cut off are still in its array, because nothing was appended since. */
void dlab_log_show_replica(cluster *c, partition *p, replica *r, const char *cause)
{
    const uint32_t before = r->recorded, length = r->state.length;
    selection cut = { 0 };
    char text[WORDS_MAX];
    for (uint32_t k = before < length ? before : length; k < before || k < length; k++) {
        const uint32_t id = entries(r)[k].batch;
        batch_fate *f = fate_of(c, id);
        if (f == NULL) return;
        f->copies[r->state.self] = (uint8_t)(f->copies[r->state.self] + (k < length ? 1 : -1));
        if (k >= length) include(c, &cut, id);
        show_acknowledged(c, id);
    }
    r->recorded = length;
    if (cut.count > 0)
        dlab_scene_event(scene_of(c), now(c), r->broker, DLAB_NOBODY,
                         "deletes partition=%u cause=%s which=%s", p->number, cause, words_for(cut, text));
    if (p->number != 0) return;
    if (cut.count > 0)
        dlab_scene_remove_range(scene_of(c), now(c), DLAB_PLACE("log", r->broker), end_of(r), INT64_MAX,
                                DLAB_ITEM_LOST);
    if (length != before) show_entries(c, r, length > before ? before : 0);
    dlab_scene_value(scene_of(c), now(c), r->broker, "watermark",
                     dlab_log_offset(entries(r), r->state.watermark));
}

static void show_leadership(const cluster *c, uint32_t number)
{
    char text[WORDS_MAX];
    dlab_appender to = dlab_appender_of(text, sizeof text);
    const uint32_t count = c->brokers[number].recorded_leads;
    for (const partition *p = c->partitions;
         count <= PARTITIONS_NAMED && p < c->partitions + c->log.partitions; p++)
        if (p->recorded_leader != NULL && p->recorded_leader->broker == number)
            dlab_append(&to, " P%u", p->number);
    if (count > PARTITIONS_NAMED) (void)snprintf(text, sizeof text, " %u partitions", count);
    dlab_scene_state(scene_of(c), now(c), number, "duty=leads%s", count > 0 ? text : " nothing");
}

static void show_election(cluster *c, partition *p)
{
    const replica *before = p->recorded_leader, *leader = p->recorded_leader = leader_of(p);
    selection missing = { 0 };
    char text[WORDS_MAX];
    if (before != NULL) c->brokers[before->broker].recorded_leads--;
    if (leader != NULL) c->brokers[leader->broker].recorded_leads++;
    if (before != NULL) show_leadership(c, before->broker);
    if (leader != NULL) show_leadership(c, leader->broker);
    for (uint32_t id = p->first_fate; id != NONE; id = c->fates.rows[id].later) {
        show_acknowledged(c, id);
        if (c->fates.rows[id].verdict > SAVED) include(c, &missing, id);
    }
    if (leader != NULL && now(c) > 0)
        dlab_scene_event(scene_of(c), now(c), leader->broker, DLAB_NOBODY,
                         "takes over partition=%u unclean=%u missing=%u which=%s", p->number,
                         p->control.unclean, missing.count, words_for(missing, text));
}

void dlab_log_show_control(cluster *c, partition *p)
{
    if (leader_of(p) != p->recorded_leader) show_election(c, p);
    if (p->number != 0) return;
    dlab_scene_state(scene_of(c), now(c), DLAB_NOBODY, "isr=%u offline=%d", p->isr_size,
                     p->control.leader == NOBODY);
    for (uint32_t i = 0; i < c->rules.replicas; i++)
        dlab_scene_state(scene_of(c), now(c), p->replicas[i].broker, "in_sync=%d fenced=%d",
                         dlab_log_set_has(p->control.isr, i), dlab_log_set_has(p->control.fenced, i));
}

/* The fields of a message: the first record of its batch, or the number of records that a follower gets. */
static void describe_message(const cluster *c, const dlab_record *r, char *text)
{
    if (r->label <= DLAB_LOG_REFUSAL) {
        const batch *b = batch_at(c, (uint32_t)r->b);
        (void)snprintf(text, WORDS_MAX, " record=%u records=%u marker=%d", b->first, b->count,
                       is_coordinator(c, b->producer));
    } else if (r->label == DLAB_LOG_COPY) {
        (void)snprintf(text, WORDS_MAX, " records=%" PRIu64,
                       r->b - end_of(replica_on(c, &c->partitions[r->a], r->peer)));
    }
}

void dlab_log_show_record(cluster *c, const dlab_record *record)
{
    dlab_record r = *record;
    char more[WORDS_MAX] = "";
    if (r.type == DLAB_TRACE_SEND && r.label > DLAB_LOG_DIVERGED) return; /* see dlab_log_trace_message */
    if (r.type == DLAB_TRACE_SEND) describe_message(c, &r, more);
    if (r.type == DLAB_TRACE_NOTE) {
        if (r.label <= DLAB_LOG_BROKER_FENCED || r.label == DLAB_LOG_POLLED || r.label == DLAB_LOG_PROCESSED)
            return; /* items and states show these */
        if (r.node == dlab_log_coordinator_node(&c->log)) r.node = DLAB_NO_NODE;
    }
    dlab_scene_of_record(scene_of(c), &dlab_log_schema, &r, more);
}

void dlab_log_show_cluster(cluster *c)
{
    for (uint32_t n = 0; n < c->broker_count && c->broker_count <= BROKERS_LINKED; n++) {
        dlab_scene_link(scene_of(c), 0, dlab_log_producer_node(&c->log, 0), n, "connection");
        for (uint32_t k = 0; k < n; k++) dlab_scene_link(scene_of(c), 0, k, n, "connection");
    }
    if (c->log.partitions > 1) dlab_log_show_partitions(&c->log);
}

void dlab_log_show_partitions(dlab_topic *log)
{
    if (!dlab_recording(log->ctx) || log->shows_partitions) return;
    log->shows_partitions = true;
    for (uint32_t n = 0; n < log->partitions; n++)
        dlab_scene_actor(log->ctx->scene, dlab_log_partition_actor(n), DLAB_NOBODY, "partition");
}

void dlab_log_show_slot(dlab_topic *log, uint32_t number, int64_t offset, const char *kind)
{
    const uint32_t record = log->views[number].slots[offset].record;
    if (offset >= log->views[number].start)
        dlab_scene_put(log->ctx->scene, dlab_log_now(log), view_of(number), offset,
                       "%s record=%u record_key=%u tombstone=%d", kind, record, log->records[record].key,
                       dlab_log_is_tombstone(log, record));
}

void dlab_log_show_view(cluster *c, const partition *p, int64_t before)
{
    const int64_t end = c->log.views[p->number].end;
    if (end < before)
        dlab_scene_remove_range(scene_of(c), now(c), view_of(p->number), end, INT64_MAX, DLAB_ITEM_LOST);
    for (int64_t offset = before; offset < end; offset++) {
        dlab_log_show_slot(&c->log, p->number, offset, "stored");
        if (!c->log.shows_readers)
            dlab_scene_remove(scene_of(c), now(c), view_of(p->number), offset - DLAB_LOG_SHOWN,
                              DLAB_ITEM_LEFT);
    }
}

void dlab_log_show_removal(dlab_topic *log, uint32_t number, int64_t first, int64_t end)
{
    const cluster *c = cluster_of(log);
    for (int64_t offset = first; offset < end; offset++) {
        dlab_scene_remove(scene_of(c), now(c), view_of(number), offset, DLAB_ITEM_LEFT);
        dlab_scene_remove(scene_of(c), now(c), DLAB_PLACE("disk", dlab_log_partition_actor(number)), offset,
                          DLAB_ITEM_LEFT);
        for (uint32_t i = 0; number == 0 && i < c->rules.replicas; i++)
            dlab_scene_remove(scene_of(c), now(c), DLAB_PLACE("log", c->partitions->replicas[i].broker),
                              offset, DLAB_ITEM_LEFT);
    }
}
