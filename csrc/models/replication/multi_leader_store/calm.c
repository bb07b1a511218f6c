/* See calm.h. Events are ordered by entries like the scheduler's, with the node in place of the slot. */
#include "models/replication/multi_leader_store/calm.h"

#include "engine/containers/heap.h"
#include "engine/sim/world_outputs.h"
#include "models/replication/multi_leader_store/internal.h"
#include "engine/containers/delay_queue.h"

#define NO_EVENT (~(dlab_entry)0)
_Static_assert(DLAB_NODES_MAX <= DLAB_SLOT_MASK, "an entry has space for a node");

static bool is_earlier(const dlab_entry *a, const dlab_entry *b) { return *a < *b; }
DLAB_DEFINE_HEAP(thinkers, dlab_entry, is_earlier);

enum { RING_MAX = 1 << 16 };

/* The body follows. */
typedef struct calm_message {
    dlab_due due;
    dlab_message message;
} calm_message;

/* Messages with the same delay. */
typedef struct calm_ring {
    dlab_delay_queue queue;
    uint32_t body, stride;
    int64_t delay_ns;
} calm_ring;

typedef struct calm_run {
    const dlab_multi_leader_store *c;
    dlab_world *w;
    int64_t until;
    dlab_entry in_world; /* the world's first event */
    dlab_entry *thinking;
    size_t thinking_count;
    calm_ring near, far; /* between a client and its site; between sites */
    dlab_input in;
} calm_run;

static dlab_entry first_of(const calm_ring *r) { return dlab_due_entry(r->queue.first); }

static bool is_cut_off(const dlab_world *w, uint32_t from, uint32_t to)
{
    return w->net.blocks != 0 && dlab_net_link(&w->net, from, to)->cut != 0;
}

static dlab_due due_of(int64_t time, uint64_t sequence, uint32_t node)
{
    return (dlab_due){ .time = (uint64_t)time, .word = sequence << DLAB_SLOT_BITS | node };
}

static dlab_entry order_of(int64_t time, uint64_t sequence, uint32_t node)
{
    return dlab_due_entry(due_of(time, sequence, node));
}

static void look_at_world(calm_run *x)
{
    dlab_scheduler *s = &x->w->scheduler;
    x->in_world = dlab_settle(s) ? s->entries[s->head] : NO_EVENT;
}

static __attribute__((noinline)) int leave_to_world(calm_run *x, uint32_t node, dlab_output *o)
{
    const int code = dlab_world_carry(x->w, node, &(dlab_outputs){ .at = o, .count = 1 }, 0);
    look_at_world(x);
    return code;
}

DLAB_ALWAYS_INLINE int send_in_ring(calm_run *x, calm_ring *r, uint32_t node, dlab_output *o, uint32_t length)
{
    dlab_world *w = x->w;
    const dlab_message *m = &o->message;
    const int64_t arrival = w->scheduler.now + r->delay_ns;
    if (arrival > x->until || dlab_delay_is_full(&r->queue)) return leave_to_world(x, node, o);
    calm_message *copy =
        dlab_delay_push(&r->queue, r->stride, due_of(arrival, ++w->scheduler.sequence, m->to));
    copy->message.from = (uint16_t)node;
    copy->message.kind = m->kind;
    copy->message.a = m->a;
    copy->message.b = m->b;
    copy->message.body = copy + 1;
    if (length > 0) memcpy(copy + 1, m->body, length);
    w->net.sent++;
    w->net.bytes += m->wire;
    return DLAB_OK;
}

/* Remove the first message. It stays in its slot until the next one is sent. */
DLAB_ALWAYS_INLINE const dlab_message *take_from_ring(calm_ring *r)
{
    const calm_message *first = dlab_delay_pop(&r->queue, r->stride);
    return &first->message;
}

/* Draw the time as the world would. */
static int start_thinking(calm_run *x, uint32_t node, dlab_output *o)
{
    dlab_scheduler *s = &x->w->scheduler;
    o->least += (int64_t)(dlab_rng_unit(&x->w->nodes[node].timer_rng) * (double)(o->most - o->least));
    o->most = o->least;
    if (o->least > x->until - s->now) return leave_to_world(x, node, o);
    thinkers_push(x->thinking, x->thinking_count++, order_of(s->now + o->least, ++s->sequence, node));
    return DLAB_OK;
}

static int carry_out(calm_run *x, uint32_t node, dlab_output *o)
{
    const dlab_world_setup *setup = x->w->setup;
    if (o->kind == DLAB_NOTE || o->kind == DLAB_APPLY) return setup->on_output(setup->arg, x->w, node, o);
    if (o->kind == DLAB_SEND) {
        const dlab_message *m = &o->message;
        if (m->kind < DLAB_MULTI_LEADER_STORE_CHANGES)
            return send_in_ring(x, &x->near, node, o, sizeof(multi_leader_header));
        if (m->length > x->far.body || is_cut_off(x->w, node, m->to)) return leave_to_world(x, node, o);
        return send_in_ring(x, &x->far, node, o, m->length);
    }
    if (o->timer == DLAB_MULTI_LEADER_STORE_TIMER_GIVE_UP) return DLAB_OK;
    return o->timer == DLAB_MULTI_LEADER_STORE_TIMER_THINK ? start_thinking(x, node, o)
                                                           : leave_to_world(x, node, o);
}

/* Handle the first of the events outside the world. */
static int take_input(calm_run *x, dlab_entry order)
{
    dlab_world *w = x->w;
    dlab_input *in = &x->in;
    dlab_outputs *out = &w->outputs;
    const uint32_t node = (uint32_t)(order & DLAB_SLOT_MASK);
    in->now = in->wall = dlab_time_of(order);
    if (dlab_step(w->ctx, 1)) return w->ctx->err.code;
    if (node >= x->c->sites && order != first_of(&x->near)) {
        (void)thinkers_pop(x->thinking, x->thinking_count--);
        in->kind = DLAB_ON_TIMER;
        in->rng = &w->nodes[node].rng;
        dlab_advance(&w->scheduler, in->now, DLAB_EVENT_TIMER, node);
    } else {
        const bool near = order == first_of(&x->near);
        in->kind = DLAB_ON_MESSAGE;
        in->message = take_from_ring(near ? &x->near : &x->far);
        dlab_advance(&w->scheduler, in->now, DLAB_EVENT_DELIVER, node);
        if (!near && is_cut_off(w, in->message->from, node)) {
            w->net.lost++;
            return DLAB_OK;
        }
        w->net.delivered++;
    }
    out->count = out->bytes_used = 0;
    w->core->step(w->core, node, dlab_world_state(w, node), in, out);
    if (DLAB_CHECK(&w->ctx->err, !out->overflow)) return w->ctx->err.code;
    for (dlab_output *o = out->at, *const end = o + out->count; o < end; o++)
        if (carry_out(x, node, o)) return w->ctx->err.code;
    return DLAB_OK;
}

/* Take over the think times that the clients have set at their start, which were the first events. */
static int take_over_clients(calm_run *x)
{
    dlab_output cancel = { .kind = DLAB_CANCEL_TIMER, .timer = DLAB_MULTI_LEADER_STORE_TIMER_THINK };
    for (uint32_t k = 0; k < x->c->clients.clients; k++) {
        const uint32_t node = x->c->sites + k;
        const int64_t time = x->w->nodes[node].timer_local[cancel.timer];
        if (time > x->until) continue;
        thinkers_push(x->thinking, x->thinking_count++, order_of(time, k + 1, node));
        if (leave_to_world(x, node, &cancel)) return x->w->ctx->err.code;
    }
    look_at_world(x);
    return DLAB_OK;
}

/* Open a ring for the link from site 0 to this node, with space for `count` bodies of this size. */
static int open_ring(calm_ring *r, dlab_world *w, uint32_t node, double count, size_t body)
{
    *r = (calm_ring){ .body = (uint32_t)body,
                      .stride = (uint32_t)(sizeof(calm_message) + body + 15) & ~15u,
                      .delay_ns = w->net.laws[dlab_net_link(&w->net, 0, node)->law].constant };
    uint32_t capacity = 1;
    while (capacity - 1 < count && capacity < RING_MAX) capacity *= 2;
    return dlab_delay_open(&r->queue, r->stride, capacity, &w->ctx->arena, &w->ctx->err);
}

int dlab_multi_leader_store_run_calm(const dlab_multi_leader_store *c, dlab_world *w, int64_t until,
                                     double far_messages)
{
    calm_run x = { .c = c, .w = w, .until = until, .in = { .timer = DLAB_MULTI_LEADER_STORE_TIMER_THINK } };
    const size_t one_change = sizeof(multi_leader_changes) + sizeof(uint64_t) + c->cell;
    x.thinking = dlab_alloc(w->ctx, c->clients.clients, sizeof *x.thinking);
    if (x.thinking == NULL ||
        open_ring(&x.near, w, c->sites, c->clients.clients, sizeof(multi_leader_header)) ||
        open_ring(&x.far, w, 1, 1.5 * far_messages + 32, one_change) || take_over_clients(&x))
        return w->ctx->err.code;
    for (;;) {
        dlab_entry next = first_of(&x.near) < first_of(&x.far) ? first_of(&x.near) : first_of(&x.far);
        if (x.thinking_count > 0 && x.thinking[0] < next) next = x.thinking[0];
        if (next < x.in_world) {
            if (take_input(&x, next)) return w->ctx->err.code;
        } else {
            if (dlab_world_step(w, until) <= 0) return w->ctx->err.code;
            look_at_world(&x);
        }
    }
}
