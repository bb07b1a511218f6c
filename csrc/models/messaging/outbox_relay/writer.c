/* A writer and the database. The patterns differ only in the order of the writer's steps. An update locks its
 * row until the commit, and takes the id of its event when it gets the lock. So ids follow the order of
 * commits within a key, but not between keys. Each request has its own process, whose crash rolls its
 * transaction back. */
#include "components/call_graph/port_scene.h"
#include "models/messaging/outbox_relay/internal.h"

static const uint8_t programs[][4] = {
    [OUTBOX_DATABASE_FIRST] = { STEP_UPDATE, STEP_COMMIT, STEP_PUBLISH, STEP_REPLY },
    [OUTBOX_BROKER_FIRST] = { STEP_PUBLISH, STEP_UPDATE, STEP_COMMIT, STEP_REPLY },
    [OUTBOX_IN_TRANSACTION] = { STEP_UPDATE, STEP_PUBLISH, STEP_COMMIT, STEP_REPLY },
    [OUTBOX_POLLING] = { STEP_UPDATE, STEP_COMMIT, STEP_REPLY },
    [OUTBOX_LOG_TAILING] = { STEP_UPDATE, STEP_COMMIT, STEP_REPLY },
};

/* Trace the request of a step: its sending if `message` is 0, and otherwise its arrival. */
static uint32_t writer_trace(pipeline *s, int32_t number, uint32_t step, uint32_t message)
{
    const uint32_t writer = writer_node(s, number),
                   store = step == STEP_PUBLISH ? s->broker_node : DATABASE_NODE;
    return dlab_outbox_trace(s, (dlab_trace_row){ 0, message ? DLAB_TRACE_DELIVER : DLAB_TRACE_SEND, step,
                                                  message ? store : writer, message ? writer : store, message,
                                                  s->changes[number].key, number });
}

static void writer_request(pipeline *s, int32_t number, int64_t wait_ns)
{
    const int32_t pattern = s->bugs.publishes_early && s->relays > 0 ? OUTBOX_IN_TRANSACTION : s->p->pattern;
    const uint32_t step = programs[pattern][s->changes[number].done];
    uint32_t message = 0;
    if (dlab_retry_is_own(s->retries) && step == STEP_PUBLISH)
        dlab_retry_call_begin(s->retries, (size_t)number, 0, s->changes[number].failures + 1,
                              dlab_later(now(s), wait_ns));
    if (step != STEP_REPLY) {
        const dlab_sampler *time = step == STEP_UPDATE   ? &s->database_delay
                                   : step == STEP_COMMIT ? &s->transaction_time
                                                         : &s->broker_delay;
        wait_ns = dlab_later(wait_ns, dlab_outbox_delay(s, writer_node(s, number), time));
        message = writer_trace(s, number, step, 0);
    }
    schedule(s, wait_ns, step, (uint32_t)number, message);
}

static void advance(pipeline *s, int32_t number)
{
    s->changes[number].done++;
    writer_request(s, number, 0);
}

static void grant(pipeline *s, row *r, int32_t number)
{
    r->holder = number;
    if (s->changes[number].position == 0) s->changes[number].id = ++s->ids;
    if (recording(s) && s->changes[number].position == 0) dlab_outbox_show_draft(s, number);
    advance(s, number);
}

static void update(pipeline *s, int32_t number)
{
    row *r = &s->rows[s->changes[number].key];
    s->changes[number].waiter = 0;
    if (r->holder == 0) grant(s, r, number);
    else s->changes[r->last_waiter].waiter = number;
    r->last_waiter = number;
}

static void unlock(pipeline *s, int32_t number)
{
    const change *c = &s->changes[number];
    row *r = &s->rows[c->key];
    if (r->holder != number) return;
    r->holder = 0;
    if (recording(s) && c->position == 0) dlab_outbox_show_rollback(s, number);
    if (c->waiter != 0) grant(s, r, c->waiter);
}

static void commit(pipeline *s, int32_t number)
{
    change *c = &s->changes[number];
    row *r = &s->rows[c->key];
    if (c->position == 0) { /* the database recognises a request that the client repeats */
        c->position = (uint32_t)++s->m->committed;
        c->committed_ns = now(s);
        c->previous = r->latest;
        r->latest = number;
        set_value(s, r, &r->source, c->deletes ? VALUE_ABSENT : number);
        if (recording(s)) dlab_outbox_show_change(s, number);
        if (s->relays > 0) dlab_outbox_relay_offer(s, number);
        if (s->component != NULL) dlab_outbox_committed(s, number);
    }
    advance(s, number);
    unlock(s, number);
}

APART void dlab_outbox_writer_give_up(pipeline *s, int32_t number)
{
    dlab_retry_call_drop(s->retries, (size_t)number);
    unlock(s, number);
    if (s->component != NULL) dlab_outbox_writer_ended(s, number);
    if (s->p->client_retry) schedule(s, dlab_ns(s->p->retry_delay), EVENT_BEGIN, (uint32_t)number, 0);
    else s->changes[number].ahead = false;
}

static __attribute__((noinline)) int64_t ask_policy(pipeline *s, int32_t number, bool acknowledged)
{
    const int32_t error = acknowledged ? DLAB_RETRY_NO_ERROR : DLAB_RETRY_ERROR;
    dlab_retry_inputs inputs = dlab_retry_call_inputs(s->retries, (size_t)number, error, now(s));
    if (s->component != NULL) inputs.time_left = dlab_outbox_time_left(s, number);
    return dlab_retry_call_ask(s->retries, (size_t)number, &inputs, NULL);
}

void dlab_outbox_writer_published(pipeline *s, int32_t number, bool acknowledged)
{
    int64_t wait_ns =
        !acknowledged && s->changes[number].failures++ < s->p->retries ? dlab_ns(s->p->retry_delay) : -1;
    if (dlab_retry_is_own(s->retries)) wait_ns = ask_policy(s, number, acknowledged);
    if (acknowledged) {
        advance(s, number);
    } else if (wait_ns >= 0) {
        writer_request(s, number, wait_ns);
    } else {
        if (recording(s)) dlab_outbox_show_failure(s, number, 0, false);
        dlab_outbox_writer_give_up(s, number);
    }
}

static void publish(pipeline *s, int32_t number)
{
    if (s->calls) {
        dlab_outbox_call_for_writer(s, number);
        return;
    }
    const attempt a = dlab_outbox_attempt(s);
    if (a.stored) dlab_outbox_publish(s, number, false);
    dlab_outbox_writer_published(s, number, a.acknowledged);
}

void dlab_outbox_writer_begin(pipeline *s, int32_t number)
{
    change *c = &s->changes[number];
    c->done = c->failures = 0;
    c->ahead = s->relays == 0;
    c->dies_ns = dlab_later(now(s), dlab_outbox_lifetime(s, OUTBOX_WRITER, &s->coins));
    /* The plan of a component has no end, so component.c looks for crashes only when they have happened. */
    const int64_t planned = dlab_timeline_next_crash(s->component == NULL ? s->timeline : NULL,
                                                     writer_node(s, number), now(s), c->dies_ns);
    if (planned <= c->dies_ns) c->dies_ns = planned - 1;
    writer_request(s, number, 0);
}

void dlab_outbox_writer_step(pipeline *s, int32_t number, uint32_t step, uint32_t message)
{
    if (now(s) > s->changes[number].dies_ns || dlab_outbox_crashes(s, OUTBOX_WRITER)) {
        const uint32_t node = writer_node(s, number);
        dlab_outbox_crashed(s, node, step);
        if (s->changes[number].dies_ns >= 0) dlab_port_show_crash(s->ctx->port, now(s), "writer");
        dlab_outbox_trace(
            s,
            (dlab_trace_row){ .type = DLAB_TRACE_RESTART, .label = OUTBOX_WRITER, .node = node, .peer = -1 });
        if (recording(s)) dlab_outbox_show_failure(s, number, message, true);
        dlab_outbox_writer_give_up(s, number);
        return;
    }
    if (message != 0) writer_trace(s, number, step, message);
    if (step == STEP_UPDATE) update(s, number);
    else if (step == STEP_COMMIT) commit(s, number);
    else if (step == STEP_PUBLISH) publish(s, number);
    else if (s->component != NULL) dlab_outbox_writer_ended(s, number);
}
