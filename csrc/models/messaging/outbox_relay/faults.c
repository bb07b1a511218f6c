/* Faults. Every fault at a step is a coin of the chooser, and none is tossed once `fault_limit` is reached.
 * That keeps an enumeration finite, although a process repeats its steps after each crash. */
#include "models/messaging/outbox_relay/internal.h"

static bool toss(pipeline *s, unsigned coin, double probability)
{
    if (probability <= 0 || s->faults == s->p->fault_limit) return false;
    const bool happens =
        dlab_coin(s->ctx->chooser, &s->coins, dlab_coin_name(coin, s->tosses++), probability);
    s->faults += happens;
    return happens;
}

static bool may_crash(const pipeline *s, uint32_t role) { return (s->p->crashing >> role & 1u) != 0; }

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

int64_t dlab_outbox_delay(pipeline *s, const dlab_sampler *time)
{
    const int64_t usual = draw(s, time);
    return toss(s, COIN_STALL, s->p->step_stall) ? dlab_later(usual, dlab_ns(s->p->stall_time)) : usual;
}

attempt dlab_outbox_attempt(pipeline *s)
{
    if (toss(s, COIN_REFUSE, s->p->broker_error)) return (attempt){ false, false };
    return (attempt){ true, !toss(s, COIN_LOSE_REPLY, s->p->reply_loss) };
}
