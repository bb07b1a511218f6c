/* Faults. Every fault at a step is a coin of the chooser, and none is tossed once `fault_limit` is reached.
 * That keeps an enumeration finite, although a process repeats its steps after each crash.
 *
 * The fault plan does not depend on the run. A step waits until the nodes that it needs are running. */
#include "models/messaging/outbox_relay/internal.h"

static bool toss(pipeline *s, unsigned coin, double probability)
{
    if (probability <= 0 || s->faults == s->p->fault_limit) return false;
    const bool happens =
        dlab_coin(s->ctx->chooser, &s->coins, dlab_coin_name(coin, s->tosses++), probability);
    s->faults += happens;
    return happens;
}

static bool may_crash(const pipeline *s, uint32_t role)
{
    return (s->p->crashing >> role & 1u) != 0 && !(s->calls && role == OUTBOX_SINK);
}

static APART dlab_node_state state_of(const pipeline *s, uint32_t node)
{
    return node < s->fault_nodes ? dlab_timeline_state(s->timeline, node, now(s)) : DLAB_HEALTHY_NODE;
}

bool dlab_outbox_crashes(pipeline *s, uint32_t role)
{
    return may_crash(s, role) && toss(s, COIN_CRASH, s->p->step_crash);
}

int64_t dlab_outbox_lifetime(const pipeline *s, uint32_t role, dlab_rng *rng)
{
    if (!may_crash(s, role) || s->p->crash_rate <= 0) return DLAB_TIME_MAX;
    return bounded_ns(dlab_rng_exponential(rng) / s->p->crash_rate);
}

void dlab_outbox_crashed(pipeline *s, uint32_t node, uint32_t step)
{
    s->m->crashes++;
    if (s->m->crash_point == STEP_NONE) s->m->crash_point = (int32_t)step;
    dlab_outbox_trace(s, (dlab_trace_row){ .type = DLAB_TRACE_CRASH, .node = node, .peer = -1 });
}

double dlab_outbox_slowness(const pipeline *s, uint32_t node)
{
    return s->timeline != NULL ? fmin(state_of(s, node).slow, 1e12) : 1;
}

int64_t dlab_outbox_delay(pipeline *s, uint32_t node, const dlab_sampler *time)
{
    const uint32_t store = time == &s->broker_delay ? s->broker_node : DATABASE_NODE;
    const double node_slowness = dlab_outbox_slowness(s, node);
    const double slow = fmax(node_slowness, dlab_outbox_slowness(s, store));
    const int64_t drawn = draw(s, time), usual = slow == 1 ? drawn : bounded_ns(dlab_seconds(drawn) * slow);
    return toss(s, COIN_STALL, s->p->step_stall) ? dlab_later(usual, dlab_ns(s->p->stall_time)) : usual;
}

attempt dlab_outbox_attempt(pipeline *s)
{
    const bool stored = !dlab_timeline_state(s->timeline, s->broker_node, now(s)).crashed &&
                        !toss(s, COIN_REFUSE, s->p->broker_error);
    const attempt a = { stored, stored && !toss(s, COIN_LOSE_REPLY, s->p->reply_loss) };
    s->m->failed_requests += !a.acknowledged;
    return a;
}

/* The time for which a step waits for a node. With `fails`, it does not wait for one that has crashed. */
static int64_t wait_for(const pipeline *s, uint32_t node, bool fails)
{
    if (fails && state_of(s, node).crashed) return 0;
    if (s->component != NULL) return dlab_outbox_wait_for_change(s, state_of(s, node));
    return dlab_timeline_done(s->timeline, node, now(s), 0) - now(s);
}

static int64_t wait_for_stores(const pipeline *s, uint32_t step)
{
    const bool publishes = step == STEP_PUBLISH || step == STEP_FORWARD || step == STEP_COPY;
    const bool queries = step == STEP_UPDATE || step == STEP_COMMIT || step == STEP_FETCH ||
                         step == STEP_MARK || step == STEP_COPY;
    const int64_t database = queries ? wait_for(s, DATABASE_NODE, false) : 0;
    if (database > 0) return database;
    const bool broker = publishes || (step >= STEP_RELAY_OFFSET && step < STEP_COUNT);
    return broker ? wait_for(s, s->broker_node, publishes) : 0;
}

APART bool dlab_outbox_postpones(pipeline *s, const dlab_event *e)
{
    if (e->kind == EVENT_ARRIVAL || e->kind == EVENT_CRASH || e->kind == EVENT_OUTAGE) return false;
    reader *r = e->kind == EVENT_BEGIN || e->kind <= STEP_REPLY ? NULL : &s->readers[e->node];
    int64_t wait_ns =
        wait_for(s, r != NULL ? r->node : writer_node(s, (int32_t)e->node), e->kind <= STEP_REPLY);
    if (wait_ns == 0) wait_ns = wait_for_stores(s, e->kind);
    if (wait_ns == 0) return false;
    if (wait_ns == DLAB_TIME_MAX && r == NULL && s->component != NULL) {
        dlab_outbox_writer_give_up(s, (int32_t)e->node);
        return true;
    }
    const dlab_handle later = schedule(s, wait_ns, e->kind, e->node, event_message_id(e));
    if (r != NULL)
        *(e->kind == STEP_RELAY_OFFSET || e->kind == STEP_SINK_OFFSET ? &r->flush : &r->work) = later;
    return true;
}
