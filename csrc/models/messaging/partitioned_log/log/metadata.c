/* What clients know of the leaders, after Metadata and NetworkClient of Kafka's Java client.
 *
 * A producer knows the leaders at time 0. It asks a broker again when a connection closes, when a broker says
 * that it does not lead, while batches wait for a leader that is unknown or accepts no connection, and when
 * its metadata is metadata_max_age old. A broker answers with what it last heard from the controller, so a
 * leader that is cut off gives its clients no reason to leave. Requests that are due to age alone are
 * simulated only while there is something to learn. */
#include "engine/containers/bisect.h"
#include "models/messaging/partitioned_log/log/internal.h"

void dlab_log_elected(cluster *c, partition *p)
{
    dlab_ctx *ctx = c->log.ctx;
    const election row = { c->version.number, leadership_of(p), p->number, p->elected };
    if (dlab_rows_push(&c->elections, ctx->arena.memory, &ctx->err, row)) return;
    p->elected = (uint32_t)c->elections.count - 1;
    batch_queue *markers = dlab_log_find_queue(c, c->producer_count - 1, p->number);
    if (markers != NULL) dlab_log_redirect(c, markers);
}

leadership dlab_log_leader_in(const cluster *c, uint32_t number, uint64_t known)
{
    const election *row = &c->elections.rows[c->partitions[number].elected];
    while (row->version > known) row = &c->elections.rows[row->previous];
    return row->leader;
}

/* What a broker last heard from the controller about a partition. */
static leadership leader_heard(const cluster *c, const broker *b, uint32_t number)
{
    return dlab_log_leader_in(c, number, b->known.number);
}

static void remind(cluster *c, uint32_t producer, int64_t time)
{
    metadata *m = &c->metadata[producer];
    if (time >= m->timer_at) return;
    m->timer_at = time;
    dlab_log_schedule(c, time, ON_METADATA, producer, 0, 0);
}

void dlab_log_want_metadata(cluster *c, uint32_t producer)
{
    if (is_coordinator(c, producer) || c->metadata[producer].wanted) return;
    c->metadata[producer].wanted = true;
    remind(c, producer, now(c));
}

void dlab_log_spread_metadata(cluster *c)
{
    for (broker *b = c->brokers; b < c->brokers + c->broker_count; b++)
        if (is_reachable(b)) b->known = c->version;
    for (uint32_t i = 0; i < c->p.producers; i++)
        if (c->metadata[i].known.number != c->version.number || c->metadata[i].asked != NONE)
            remind(c, i, now(c));
}

/* A producer takes a broker's word for a partition, unless it knows a later epoch (KIP-320). Without a queue
 * for the partition, it knows an earlier one. */
static bool adopt_leader(cluster *c, const connection *k, uint32_t number, batch_queue *l)
{
    const leadership told = leader_heard(c, &c->brokers[k->broker], number);
    if (l != NULL) {
        if (told.epoch <= l->leader.epoch) return false;
        l->leader = told;
        dlab_log_redirect(c, l);
    }
    if (told.broker != NONE)
        note(c, DLAB_LOG_LEADER_FOUND, dlab_log_producer_node(&c->log, k->producer), number, told.broker);
    return true;
}

void dlab_log_take_hint(cluster *c, const connection *k, batch_queue *l)
{
    const uint32_t named = leader_heard(c, &c->brokers[k->broker], l->partition).broker;
    if (is_coordinator(c, k->producer) || named == k->broker) return;
    if (named != NONE && adopt_leader(c, k, l->partition, l)) dlab_log_wake_queue(c, l);
    dlab_log_want_metadata(c, k->producer);
}

void dlab_log_count_reply(cluster *c, const connection *k)
{
    metadata *m = &c->metadata[k->producer];
    if (m->asked == k->broker && m->ahead > 0 && --m->ahead == 0) remind(c, k->producer, now(c));
}

/* The wait before the next request grows while requests bring nothing new (KIP-580). */
static void back_off(cluster *c, metadata *m, bool progress)
{
    m->futile = progress ? 0 : m->futile + (m->futile < UINT32_MAX);
    m->allowed_at = after(c, dlab_log_backoff(c, m->futile > 0 ? m->futile : 1, &c->metadata_rng));
    m->asked = NONE;
}

void dlab_log_count_disconnect(cluster *c, const connection *k)
{
    metadata *m = &c->metadata[k->producer];
    if (m->asked == k->broker) {
        back_off(c, m, false);
        remind(c, k->producer, now(c));
    }
    if (k->open) dlab_log_want_metadata(c, k->producer);
}

/* leastLoadedNode: the open connection with the fewest requests in flight, or else the broker that was tried
 * longest ago. Brokers that the producer believes to be fenced come last. NULL if none can be asked. */
static connection *least_loaded(cluster *c, uint32_t producer)
{
    const uint32_t first = (uint32_t)dlab_rng_below(&c->metadata_rng, c->broker_count);
    const uint64_t *fenced = c->metadata[producer].known.fenced;
    connection *best = NULL;
    int best_class = 0;
    int64_t best_load = 0;
    for (uint32_t i = 0; i < c->broker_count; i++) {
        connection *k = connection_at(c, producer, (first + i) % c->broker_count);
        if (k->open ? k->in_flight >= c->p.max_in_flight : !is_running(&c->brokers[k->broker])) continue;
        const int class = 2 * (int)(fenced[k->broker / 64] >> k->broker % 64 & 1) + !k->open;
        const int64_t load = k->open ? k->in_flight : k->closed_at;
        if (best != NULL && (class > best_class || (class == best_class && load >= best_load))) continue;
        best = k;
        best_class = class;
        best_load = load;
    }
    return best;
}

static void ask(cluster *c, uint32_t producer)
{
    metadata *m = &c->metadata[producer];
    connection *k = least_loaded(c, producer);
    m->wanted = true;
    if (k == NULL) {
        back_off(c, m, false);
        remind(c, producer, m->allowed_at);
        return;
    }
    k->open = true;
    m->asked = k->broker;
    m->ahead = k->in_flight;
    m->timeout_at = after(c, c->p.request_timeout);
    m->reply_at = now(c);
    for (int leg = 0; leg < 2; leg++)
        m->reply_at += dlab_log_draw_delay(c, &c->delay, &c->metadata_rng, c->brokers[k->broker].faults.slow);
    remind(c, producer, m->reply_at < m->timeout_at ? m->reply_at : m->timeout_at);
}

/* Fill `selected` with the partitions that have had an election after one version and up to another. */
static uint32_t select_elected(cluster *c, uint64_t known, uint64_t heard)
{
    const election *rows = c->elections.rows;
    uint32_t count = 0;
    for (size_t i = DLAB_FIRST_WHERE(size_t, k, 0, c->elections.count, rows[k].version > known);
         i < c->elections.count && rows[i].version <= heard; i++)
        if (rows[rows[i].previous].version <= known) c->selected[count++] = rows[i].partition;
    dlab_log_sort(&c->log, c->selected, count);
    charge(c, count / 8);
    return count;
}

static void take_metadata(cluster *c, const connection *k)
{
    metadata *m = &c->metadata[k->producer];
    const broker *b = &c->brokers[k->broker];
    bool progress = false;
    for (uint32_t i = 0, count = select_elected(c, m->known.number, b->known.number); i < count; i++) {
        const uint32_t number = (uint32_t)c->selected[i];
        progress |= adopt_leader(c, k, number, dlab_log_find_queue(c, k->producer, number));
    }
    if (b->known.number > m->known.number) m->known = b->known;
    back_off(c, m, progress);
    m->renewed_at = now(c);
    m->wanted = false;
    for (uint32_t i = 0, count = dlab_log_select_active(c, k->producer); i < count; i++)
        dlab_log_wake_queue(c, dlab_log_find_queue(c, k->producer, (uint32_t)c->selected[i]));
}

/* The reply needs a running broker, and waits behind the replies to earlier requests on its connection. */
static void await_metadata(cluster *c, uint32_t producer)
{
    const metadata *m = &c->metadata[producer];
    connection *k = connection_at(c, producer, m->asked);
    const bool travels = now(c) < m->reply_at;
    if (!travels && m->ahead == 0 && !k->broken && is_running(&c->brokers[k->broker])) take_metadata(c, k);
    else if (now(c) >= m->timeout_at) dlab_log_reconnect(c, k);
    else remind(c, producer, travels && m->reply_at < m->timeout_at ? m->reply_at : m->timeout_at);
}

/* The first time from now on at which metadata that is renewed regularly since `renewed_at` is too old. */
static int64_t next_expiry(const cluster *c, int64_t renewed_at)
{
    const int64_t age = dlab_ns(c->p.metadata_max_age), passed = latest(now(c) - renewed_at, 1);
    return renewed_at + (passed + age - 1) / age * age;
}

void dlab_log_on_metadata(cluster *c, const dlab_event *e)
{
    metadata *m = &c->metadata[e->node];
    if (m->timer_at != e->time) return;
    m->timer_at = NEVER;
    if (m->asked != NONE) await_metadata(c, e->node);
    if (m->asked != NONE || (!m->wanted && m->known.number == c->version.number)) return;
    const int64_t due = m->wanted ? now(c) : next_expiry(c, m->renewed_at);
    m->wanted |= due == now(c);
    if (latest(due, m->allowed_at) > now(c)) remind(c, e->node, latest(due, m->allowed_at));
    else ask(c, e->node);
}

/* Consumers always have a fetch under way. A former leader that runs or whose machine runs ends it at once,
 * unless it is cut off and believes that it still leads. A silent one lets it time out. */
static int64_t readers_leave_at(const cluster *c, const partition *p)
{
    const broker *b = &c->brokers[p->read_from];
    if (b->silent_at == NEVER && (b->restarting || is_reachable(b))) return now(c);
    if (b->silent_at == NEVER && leader_heard(c, b, p->number).broker != p->read_from) return now(c);
    const int64_t expiry = next_expiry(c, 0);
    if (b->silent_at == NEVER) return expiry;
    const int64_t timeout = b->silent_at + dlab_ns(c->p.request_timeout);
    return timeout < expiry ? timeout : expiry;
}

bool dlab_log_misleads_readers(cluster *c, partition *p, uint32_t leader)
{
    if (leader == p->read_from) return false;
    const int64_t time = readers_leave_at(c, p);
    if (time <= now(c)) p->read_from = leader;
    else if (time != p->readers_at) dlab_log_schedule(c, time, ON_READERS, p->number, 0, 0);
    p->readers_at = time;
    return time > now(c);
}

void dlab_log_on_readers(cluster *c, const dlab_event *e)
{
    dlab_log_monitor_control(c, &c->partitions[e->node]);
}

int dlab_log_metadata_open(cluster *c)
{
    dlab_ctx *ctx = c->log.ctx;
    c->metadata = dlab_alloc(ctx, c->producer_count, sizeof *c->metadata);
    if (failed(c)) return ctx->err.code;
    for (uint32_t i = 0; i < c->producer_count; i++)
        c->metadata[i] = (metadata){ .asked = NONE, .timer_at = NEVER };
    for (partition *p = c->partitions; p < c->partitions + c->log.partitions && !failed(c); p++) {
        p->read_from = leadership_of(p).broker;
        p->elected = NONE;
        dlab_log_elected(c, p);
    }
    return ctx->err.code;
}
