/* One run: a transfer over the link, or the rules of the two generals. See model.c. */
#include <math.h>

#include <distlab/intervals.h>

#include "engine/scene/scene.h"
#include "engine/sim/world_internal.h"
#include "models/links/reliable_channel/internal.h"

static void compute_limits(const params *p, metrics *m)
{
    const double mss = (double)p->mss, window = (double)window_of(p);
    double rate = fmin(1 / wire(p, mss), window / round_trip(p));
    m->window_limit = sqrt(1.5 / p->loss);
    if (p->protocol == DLAB_RELIABLE_CHANNEL_AIMD) rate = fmin(rate, m->window_limit / p->rtt);
    m->transfer_rate_limit = rate * mss;
}

static void run_generals(const params *p, metrics *m, const dlab_ctx *ctx)
{
    const dlab_generals g = dlab_generals_try((int)p->exchange, p->loss);
    if (dlab_recording(ctx)) dlab_generals_show(ctx->scene, &g, (int)p->exchange);
    m->lone_attack = g.disagreement;
    m->joint_attack = g.attack;
    m->safe_rules = (double)g.safe_rules;
    m->completion_time = m->transfer_rate_limit = m->window_limit = NAN;
}

/* With faults, a transfer is given up when the window has not moved for this multiple of the timeout. */
enum { PATIENCE = 10000 };

typedef struct progress {
    int64_t end;                    /* ns; -1: the transfer is not complete */
    int64_t patience, given_up;     /* ns; INT64_MAX: it is never given up */
    uint64_t delivered, sent, base; /* the first since the last look; the others are the sender's then */
    dlab_intervals series;
    series_row row;
} progress;

static int note_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    progress *so_far = arg;
    (void)node;
    if (o->kind == DLAB_REPLY) so_far->end = dlab_world_now(w);
    so_far->delivered += o->kind == DLAB_APPLY;
    return DLAB_OK;
}

/* Look at what the last event has changed. */
static int watch(progress *so_far, const dlab_world *w)
{
    const dlab_reliable_channel_sender *s = dlab_world_state(w, DLAB_RELIABLE_CHANNEL_SENDER);
    series_row *row = &so_far->row;
    if (s->base > so_far->base && so_far->given_up != INT64_MAX)
        so_far->given_up = dlab_world_later(w, so_far->patience);
    while (dlab_world_now(w) >= so_far->series.end)
        if (dlab_intervals_next(&so_far->series)) return w->ctx->err.code;
    row->throughput.num += (double)so_far->delivered;
    row->send_rate.num += (double)(s->sent - so_far->sent);
    row->window = s->size;
    row->in_flight = (int64_t)(s->next - s->base);
    row->nodes_up = (w->nodes[0].status == DLAB_NODE_UP) + (w->nodes[1].status == DLAB_NODE_UP);
    so_far->delivered = 0;
    so_far->sent = s->sent;
    so_far->base = s->base;
    return DLAB_OK;
}

static int run_world(const params *p, dlab_world *w, progress *so_far)
{
    const bool watched = p->faults.count > 0 || dlab_wants(w->ctx, SERIES_TABLE);
    so_far->patience = dlab_ns(fmin(PATIENCE * fmax(timeout_of(p), round_trip(p)), 1e9));
    so_far->given_up = p->faults.count > 0 ? so_far->patience : INT64_MAX;
    if (watched && dlab_intervals_open(&so_far->series, w->ctx, SERIES_TABLE, p->interval, &so_far->row, 1))
        return w->ctx->err.code;
    while (so_far->end < 0) {
        const int taken = dlab_world_step(w, so_far->given_up);
        if (taken == 0) break; /* given up, or a chooser has left no event to take */
        if (taken < 0 || (watched && watch(so_far, w))) return w->ctx->err.code;
    }
    return watched ? dlab_intervals_close(&so_far->series, dlab_world_now(w)) : DLAB_OK;
}

/* Report congestion collapse. Retransmissions that are made faster than the link sends them delay later
 * packets, which are then retransmitted even more. */
static int refuse_collapse(const params *p, dlab_error *err)
{
    *err = (dlab_error){ .code = DLAB_OK };
    return dlab_fail(err, DLAB_ERANGE,
                     "links.reliable_channel: congestion collapse: with timeout = %.4g s, repeated packets "
                     "pile up, and the link needs %.4g s to send a window once: raise timeout or bandwidth",
                     timeout_of(p), repetition_time(p));
}

static int transfer(const params *p, dlab_reliable_channel *channel, metrics *m, dlab_ctx *ctx)
{
    progress so_far = { .end = -1 };
    dlab_core core = dlab_reliable_channel_core(channel);
    dlab_world w;
    const dlab_network network = { .delay = { .kind = DLAB_DIST_CONSTANT, .p = { p->rtt / 2 } },
                                   .loss = p->loss,
                                   .duplicate = p->duplicate,
                                   .reorder = p->reorder,
                                   .bandwidth = p->bandwidth,
                                   .link_queue = INFINITY };
    const dlab_world_setup setup = { .core = &core,
                                     .network = &network,
                                     .faults = p->faults,
                                     .check = true,
                                     .arg = &so_far,
                                     .on_output = note_output,
                                     .parks_timers = true };
    int code = dlab_world_open(&w, &setup, ctx);
    if (code == DLAB_OK && p->ack_loss >= 0) code = dlab_net_set_loss(&w.net, 1, 0, p->ack_loss);
    if (code == DLAB_OK)
        code = dlab_world_request(&w, 0, 0, DLAB_RELIABLE_CHANNEL_TICKET, DLAB_RELIABLE_CHANNEL_TRANSFER,
                                  channel->packets, 0);
    if (code == DLAB_OK) code = run_world(p, &w, &so_far);
    if (code == DLAB_ELIMIT && w.flight_count == DLAB_FLIGHTS_MAX) code = refuse_collapse(p, &ctx->err);
    if (code == DLAB_OK) {
        const dlab_reliable_channel_sender *s = dlab_world_state(&w, 0);
        const int64_t end = so_far.end;
        const double time = (double)(end < 0 ? dlab_world_now(&w) : end) * 1e-9;
        m->transfer_rate = (dlab_ratio){ end < 0 ? 0 : p->payload, time };
        const double busy = end < 0 || isinf(p->bandwidth) ? 0 : p->payload / p->bandwidth;
        m->utilisation = (dlab_ratio){ fmin(busy, time), time }; /* a bug can end a transfer too early */
        m->completion_time = end < 0 ? NAN : time;
        m->transmissions = (dlab_ratio){ (double)s->sent, channel->packets };
        m->window_mean = (dlab_ratio){ s->size_time, time };
        m->violations = (int64_t)w.broken_count;
        code = dlab_world_finish(&w);
    }
    dlab_world_close(&w);
    return code;
}

int dlab_links_reliable_channel_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    m->lone_attack = m->joint_attack = m->safe_rules = NAN;
    if (p->protocol == DLAB_RELIABLE_CHANNEL_TWO_GENERALS) {
        run_generals(p, m, ctx);
        return dlab_step(ctx, 10);
    }
    const double packets = packets_of(p);
    dlab_reliable_channel channel = {
        .protocol = p->protocol,
        .packets = (uint32_t)packets,
        .window = (uint32_t)window_of(p),
        .mss = (uint32_t)p->mss,
        .last = (uint32_t)(p->payload - (packets - 1) * (double)p->mss),
        .numbers = UINT64_C(1) << (p->protocol == DLAB_RELIABLE_CHANNEL_AIMD ? 32 : p->sequence_bits),
        .handshake = dlab_ns((double)p->handshake_rtts * p->rtt),
        .timeout = dlab_ns(timeout_of(p)),
        .repeated_ack_counts = p->bug == BUG_DUPLICATE_ACK_ADVANCES,
        .durable = dlab_faults_has(p->faults, ctx->pool, 1u << DLAB_FAULT_CRASH)
    };
    if (p->bug == BUG_WINDOW_OVER_HALF && p->protocol == DLAB_RELIABLE_CHANNEL_SELECTIVE_REPEAT)
        channel.numbers = channel.window + 1;
    compute_limits(p, m);
    return transfer(p, &channel, m, ctx);
}
