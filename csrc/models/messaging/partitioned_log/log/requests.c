/* How a broker serves produce requests. Like Kafka, it reads the next request of a connection only when it
 * has answered the previous one. So several requests in flight hide the network delay, but not the time of
 * replication. */
#include "models/messaging/partitioned_log/log/internal.h"

static partition *partition_of(const cluster *c, const request_part *x)
{
    return &c->partitions[batch_at(c, x->entry.batch)->partition];
}

static bool happens(cluster *c, double probability)
{
    if (probability == 0 || (now(c) >= c->log.stop_ns && !follows_records(c))) return false;
    return dlab_rng_unit(&c->error_rng) < probability;
}

static void send_back(cluster *c, connection *k, uint32_t kind)
{
    k->reply_at = latest(k->reply_at, now(c) + dlab_log_draw_delay(c, &c->delay, &c->client_rng,
                                                                   c->brokers[k->broker].faults.slow));
    schedule_for(c, k, k->reply_at, kind);
}

void dlab_log_hang_up(cluster *c, connection *k)
{
    k->broken = true;
    send_back(c, k, ON_RESET);
}

static bool admitted(cluster *c, uint32_t record)
{
    for (uint32_t i = 0; i < c->part_count; i++)
        if (c->parts[i].admit != NULL && !c->parts[i].admit(c->parts[i].self, record)) return false;
    return true;
}

static dlab_log_answer store(cluster *c, const connection *k, request_part *x)
{
    partition *p = partition_of(c, x);
    replica *r = replica_on(c, p, k->broker);
    batch_queue *l = batch_at(c, x->entry.batch)->queue;
    if (happens(c, c->p.produce_errors)) return DLAB_LOG_TRY_AGAIN;
    const dlab_log_answer answer = dlab_log_check_batch(&c->rules, &r->state, entries(r), &x->entry,
                                                        acks_of(c, k->producer), l->appended, &x->position);
    x->epoch = r->state.epoch;
    c->m->isr_refusals += answer == DLAB_LOG_TOO_FEW_REPLICAS;
    if (answer != DLAB_LOG_IS_NEW && answer != DLAB_LOG_OUT_OF_SEQUENCE) return answer;
    /* Check the producer's epoch before reporting a sequence gap, because retrying a fenced batch cannot
     * succeed. */
    if (!admitted(c, batch_at(c, x->entry.batch)->first)) return DLAB_LOG_NOT_ADMITTED;
    if (answer != DLAB_LOG_IS_NEW) return answer;
    if (x->position > l->appended) l->appended = x->position;
    dlab_log_write(c, p, r, &x->entry);
    return DLAB_LOG_IS_WAITING;
}

static void store_request(cluster *c, connection *k)
{
    const bool breaks = happens(c, c->p.disconnects), before = breaks && happens(c, 0.5);
    for (uint32_t i = k->served; !before && i < request_part_at(k, k->served)->request_end; i++)
        request_part_at(k, i)->answer = store(c, k, request_part_at(k, i));
    if (recording(c)) dlab_log_show_served(c, k, request_part_at(k, k->served)->request_end);
    k->serving = SERVING_WAIT;
    if (breaks) dlab_log_hang_up(c, k);
}

/* Requests share the broker's processor. A batch counts as appended only after the time of its flush. */
static void begin_request(cluster *c, connection *k)
{
    broker *b = &c->brokers[k->broker];
    int64_t done = b->free_at =
        dlab_later(span(c->p.request_cost * b->faults.slow), latest(b->free_at, now(c)));
    for (uint32_t i = k->served;
         c->p.flush == DLAB_LOG_FLUSH_MESSAGES && i < request_part_at(k, k->served)->request_end; i++) {
        const request_part *x = request_part_at(k, i);
        const replica *r = replica_on(c, partition_of(c, x), k->broker);
        done = dlab_later(dlab_log_disk_time(c, r, end_of(r) + x->entry.records), done);
    }
    k->serving = SERVING_WORK;
    if (done > now(c)) schedule_for(c, k, done, ON_WORKED);
    else store_request(c, k);
}

/* Reply to the current request if all its partitions have an answer, and return whether they have. */
static bool answer_request(cluster *c, connection *k)
{
    const uint32_t end = request_part_at(k, k->served)->request_end;
    const int32_t acks = acks_of(c, k->producer);
    list_leave(&k->waiting);
    for (; k->decided < end; k->decided++) {
        request_part *x = request_part_at(k, k->decided);
        if (x->answer != DLAB_LOG_IS_WAITING) continue;
        replica *r = replica_on(c, partition_of(c, x), k->broker);
        x->answer = dlab_log_verdict(&c->rules, &r->state, acks, x->epoch, x->position);
        if (x->answer != DLAB_LOG_IS_WAITING) continue;
        list_enter(&r->waiting, &k->waiting);
        return false;
    }
    for (uint32_t i = k->served; tracing(c) && acks != DLAB_LOG_ACKS_NONE && i < end; i++) {
        request_part *x = request_part_at(k, i);
        x->message = dlab_log_message(
            c, DLAB_TRACE_SEND, x->answer == DLAB_LOG_IS_WRITTEN ? DLAB_LOG_ACK : DLAB_LOG_REFUSAL, k->broker,
            dlab_log_producer_node(&c->log, k->producer), 0, partition_of(c, x)->number, x->entry.batch);
    }
    /* Without acknowledgements, a broker reports an error by closing the connection. */
    bool closes = false;
    for (uint32_t i = k->served; acks == DLAB_LOG_ACKS_NONE && i < end; i++)
        closes |= request_part_at(k, i)->answer != DLAB_LOG_IS_WRITTEN;
    k->served = end;
    k->serving = SERVING_NOTHING;
    if (acks == DLAB_LOG_ACKS_NONE) k->answered = end;
    else send_back(c, k, ON_REPLY);
    if (closes) dlab_log_hang_up(c, k);
    return true;
}

static void serve(cluster *c, connection *k)
{
    while (k->served < k->arrived && !k->broken && is_running(&c->brokers[k->broker]) && !failed(c)) {
        if (k->serving == SERVING_NOTHING) begin_request(c, k);
        else if (k->serving == SERVING_WORK || !answer_request(c, k)) return;
    }
}

void dlab_log_serve(cluster *c, uint32_t number)
{
    for (uint32_t i = 0; i < c->producer_count; i++) serve(c, connection_at(c, i, number));
}

void dlab_log_serve_waiting(cluster *c, const replica *r)
{
    uint32_t count = 0;
    for (list_place *at = r->waiting; at != NULL; at = at->next)
        c->selected[count++] = OWNER(connection, waiting, at)->producer;
    dlab_log_sort(&c->log, c->selected, count);
    for (uint32_t i = 0; i < count; i++) serve(c, connection_at(c, (uint32_t)c->selected[i], r->broker));
}

void dlab_log_on_request(cluster *c, const dlab_event *e)
{
    connection *k = &c->connections[e->node];
    if (connection_generation(e) != k->generation) return;
    const uint32_t end = request_part_at(k, k->arrived)->request_end,
                   from = dlab_log_producer_node(&c->log, k->producer);
    for (uint32_t i = k->arrived; tracing(c) && i < end; i++) {
        const request_part *x = request_part_at(k, i);
        if (k->broken)
            dlab_log_message(c, DLAB_TRACE_DROP, DLAB_LOG_PRODUCE, from, k->broker, x->message,
                             c->brokers[k->broker].faults.crashes ? DLAB_DROP_DOWN : DLAB_DROP_REFUSED,
                             x->entry.batch);
        else
            dlab_log_message(c, DLAB_TRACE_DELIVER, DLAB_LOG_PRODUCE, k->broker, from, x->message,
                             partition_of(c, x)->number, x->entry.batch);
    }
    if (k->broken && recording(c)) dlab_log_show_served(c, k, end);
    k->arrived = end;
    serve(c, k);
}

void dlab_log_on_worked(cluster *c, const dlab_event *e)
{
    connection *k = &c->connections[e->node];
    if (connection_generation(e) != k->generation || k->broken) return;
    if (is_running(&c->brokers[k->broker])) store_request(c, k);
    else k->serving = SERVING_NOTHING; /* the request starts again after the pause */
    serve(c, k);
}
