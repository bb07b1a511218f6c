/* The incident of the playbook region_outage, on the core of replication.multi_region.
 *
 * Each region is the home of its own users' keys. The controller takes a silent region out of the DNS by
 * itself, but only the player moves data. Metrics of a region reach the player over the link to the
 * controller, so they are missing when that link is. Users reach every region over the internet, which works.
 */
#include <math.h>

#include <distlab/world.h>

#include "models/lab/incident_drill/playbooks/region_outage.h"
#include "models/replication/multi_region/state.h"

enum { EVENT_SAMPLE = DLAB_EVENT_MODEL, EVENT_FAULT, EVENT_REPAIR, EVENT_MOVE };

/* The number of the interval that an EVENT_SAMPLE ends, and the index of the move of an EVENT_MOVE. */
static inline uint32_t event_interval(const dlab_event *e) { return (uint32_t)e->a; }
static inline size_t event_move(const dlab_event *e) { return (size_t)e->a; }

/* The region that a note of the controller is about, and the region to which NOTE_MOVES sends its keys. */
static inline int32_t note_region(const dlab_message *m) { return (int32_t)m->a; }
static inline int32_t note_destination(const dlab_message *m) { return (int32_t)m->b; }

enum { USERS = 12, RATE = 3, KEYS = 48 }; /* users and their operations per second, of each region */
static const double write_fraction = 0.4, more_capacity = 2, eager_retry = 0.4, patient_retry = 1.5;

typedef struct tally { /* of one region in one interval */
    uint32_t done, failed, refused, writes;
} tally;

typedef struct run {
    dlab_drill *drill;
    outage_state *state;
    dlab_multi_region store;
    tally tallies[OUTAGE_REGIONS];
    double gray[OUTAGE_REGIONS]; /* the share of its messages that a region loses */
    bool cut_off[OUTAGE_REGIONS];
    /* For the recount: all acknowledged writes, and those of each key that its present home builds on. */
    uint32_t acknowledged, kept[KEYS], acting[OUTAGE_REGIONS];
} run;

/* --- Users, and the controller's log */

static void take_apply(run *r, const dlab_world *w, uint32_t node, const dlab_message *m)
{
    const dlab_multi_region *c = &r->store;
    if (m->kind == DLAB_MULTI_REGION_OVERLOADED) {
        r->tallies[node].refused++;
    } else if (m->kind == DLAB_MULTI_REGION_ACKNOWLEDGES) {
        r->tallies[node].writes++;
        r->acknowledged++;
        r->kept[message_key(m)] += r->acting[dlab_multi_region_home(c, message_key(m))] == node;
    } else if (m->kind == DLAB_MULTI_REGION_TAKES) {
        r->acting[takeover_home(m)] = node;
        for (uint32_t key = takeover_home(m); key < KEYS; key += c->regions)
            r->kept[key] = multi_region_cell_at(dlab_world_state(w, node), key)->updates;
    }
}

static void write_log(run *r, double time, const dlab_message *m)
{
    const int32_t says = m->kind == DLAB_MULTI_REGION_NOTE_DOWN    ? OUTAGE_SAYS_DOWN
                         : m->kind == DLAB_MULTI_REGION_NOTE_UP    ? OUTAGE_SAYS_UP
                         : m->kind == DLAB_MULTI_REGION_NOTE_STUCK ? OUTAGE_SAYS_STUCK
                                                                   : OUTAGE_SAYS_MOVES;
    const int32_t peer = says == OUTAGE_SAYS_MOVES ? note_destination(m) : DLAB_DRILL_NONE;
    dlab_drill_log(r->drill, time, says, note_region(m), peer, 0, 0);
}

static int on_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o)
{
    run *r = arg;
    const dlab_multi_region *c = &r->store;
    if (o->kind == DLAB_APPLY) {
        take_apply(r, w, node, &o->message);
    } else if (node == c->control) {
        write_log(r, dlab_seconds(dlab_world_now(w)), &o->message);
    } else if (o->message.kind != DLAB_MULTI_REGION_NOTE_INVOKE) {
        const dlab_client *s = dlab_world_state(w, node);
        tally *t = &r->tallies[dlab_multi_region_place_of(c, node - c->first_client)];
        t->done++;
        t->failed += o->message.kind == DLAB_MULTI_REGION_NOTE_GAVE_UP || s->failed;
    }
    return DLAB_OK;
}

/* --- Telemetry */

static void sample_node(run *r, const dlab_world *w, uint32_t k, uint32_t node)
{
    const dlab_multi_region *c = &r->store;
    const tally *t = &r->tallies[node];
    const uint32_t next = (node + 1) % c->regions;
    const multi_region_control *control = dlab_world_state(w, c->control);
    const double time = k * OUTAGE_INTERVAL,
                 sent = multi_region_region_of(c, dlab_world_state(w, node))->sent;
    const int32_t place = (int32_t)node;
    const outage_sample sample = {
        .runs = w->running[node],
        .up = control->map.up >> node & 1,
        .missed = fmax(0, sent - multi_region_region_of(c, dlab_world_state(w, next))->received[node]),
        .unheard = time - dlab_seconds(control->heard[node])
    };
    const double loss = !sample.runs || r->cut_off[node] ? 1 : r->gray[node];
    uint32_t connected = 0;
    for (uint32_t i = 0; i < c->clients.clients; i++)
        connected += dlab_multi_region_entry(c, dlab_world_state(w, c->first_client + i)) == node;
    r->state->seen.samples[k][node] = sample;
    r->state->ping_loss[k][node] = loss;
    if (t->done > 0) dlab_drill_measure(r->drill, time, OUTAGE_FAILED, place, (double)t->failed / t->done);
    dlab_drill_measure(r->drill, time, OUTAGE_HEALTHY, place, sample.up);
    dlab_drill_measure(r->drill, time, OUTAGE_PING_LOSS, place, loss);
    dlab_drill_measure(r->drill, time, OUTAGE_CONNECTED, place, connected);
    if (!sample.runs || dlab_net_link(&w->net, node, c->control)->cut) return;
    dlab_drill_measure(r->drill, time, OUTAGE_REFUSED, place, (double)t->refused / OUTAGE_INTERVAL);
    dlab_drill_measure(r->drill, time, OUTAGE_WRITES, place, (double)t->writes / OUTAGE_INTERVAL);
}

static int sample(run *r, dlab_world *w, uint32_t k)
{
    const double time = k * OUTAGE_INTERVAL;
    double done = 0, failed = 0;
    for (uint32_t i = 0; i < r->store.regions; i++) {
        sample_node(r, w, k, i);
        done += r->tallies[i].done;
        failed += r->tallies[i].failed;
        r->tallies[i] = (tally){ .done = 0 };
    }
    dlab_drill_count(r->drill, time, done, failed);
    if (k == OUTAGE_SAMPLES) return DLAB_OK;
    return dlab_world_at(w, dlab_ns(time + OUTAGE_INTERVAL), EVENT_SAMPLE, 0, k + 1, 0);
}

/* --- The fault, and what the player does */

/* Cut (+1) or repair (-1) the links of the region to the controller and to the regions from `first` on. */
static void cut(run *r, dlab_world *w, uint32_t first, int by)
{
    const uint32_t node = (uint32_t)r->drill->place;
    r->cut_off[node] = first == 0 && by > 0;
    for (uint32_t other = first; other <= r->store.control; other++) {
        if (other == node) continue;
        dlab_net_cut(&w->net, node, other, by);
        dlab_net_cut(&w->net, other, node, by);
    }
}

static int inject(run *r, dlab_world *w)
{
    const uint32_t node = (uint32_t)r->drill->place;
    switch (r->drill->cause) {
    case OUTAGE_POWER_LOSS: return dlab_world_crash(w, node, DLAB_KEEP_SYNCED);
    case OUTAGE_GRAY_FAILURE:
        r->gray[node] = r->state->gray_loss;
        return dlab_net_gray(&w->net, node, (dlab_gray){ -1, DLAB_NO_NODE, r->state->gray_loss }, 1);
    case OUTAGE_FALSE_ALARM: cut(r, w, r->store.control, 1); return DLAB_OK;
    default:
        cut(r, w, 0, 1);
        return dlab_world_at(w, dlab_world_later(w, dlab_ns(r->state->repair)), EVENT_REPAIR, 0, 0, 0);
    }
}

static int order(const run *r, dlab_world *w, uint32_t kind, int32_t region)
{
    return dlab_world_request(w, r->store.control, dlab_world_now(w), 0, kind, (uint32_t)region, 0);
}

static int carry_out(run *r, dlab_world *w, const dlab_drill_move *move)
{
    dlab_multi_region *c = &r->store;
    switch (move->action) {
    case OUTAGE_FAIL_OVER: return order(r, w, DLAB_MULTI_REGION_FAIL_OVER, move->target);
    case OUTAGE_FAIL_BACK: return order(r, w, DLAB_MULTI_REGION_FAIL_BACK, move->target);
    case OUTAGE_SLOW_RETRIES: c->clients.retry_ns = dlab_ns(patient_retry); break;
    case OUTAGE_ADD_CAPACITY:
        for (uint32_t i = 0; i < c->regions; i++) c->capacity[i] *= more_capacity;
        break;
    case OUTAGE_RESTART_CLIENTS: c->p.ttl_ignored = 0; return order(r, w, DLAB_MULTI_REGION_ANNOUNCE, 0);
    default: break;
    }
    return DLAB_OK;
}

static int on_event(void *arg, dlab_world *w, const dlab_event *e)
{
    run *r = arg;
    switch (e->kind) {
    case EVENT_SAMPLE: return sample(r, w, event_interval(e));
    case EVENT_FAULT: return inject(r, w);
    case EVENT_REPAIR: cut(r, w, 0, -1); return DLAB_OK;
    default: return carry_out(r, w, &r->drill->moves[event_move(e)]);
    }
}

/* --- A run */

static int open_store(run *r, dlab_error *err)
{
    const outage_state *s = r->state;
    const uint32_t regions = s->seen.regions;
    const dlab_clients users = { .clients = USERS * regions,
                                 .keys = KEYS,
                                 .client_pace = RATE * regions,
                                 .read_fraction = 1 - write_fraction,
                                 .op_timeout = 3 };
    dlab_multi_region *c = &r->store;
    c->p = (dlab_multi_region_params){ .regions = regions,
                                       .rtt_scale = 1,
                                       .pattern = DLAB_MULTI_REGION_HOME_PER_KEY,
                                       .async_lag = s->async_lag,
                                       .locality = 0.9,
                                       .detect = 30,
                                       .manual_failover = 1e6,
                                       .failback_delay = 15,
                                       .dns_ttl = 30,
                                       .ttl_ignored = s->ttl_ignored,
                                       .reroute = DLAB_MULTI_REGION_REROUTE_SPREAD };
    c->clients = dlab_client_rules_of(&users, 1);
    c->clients.retry_ns = dlab_ns(eager_retry);
    for (uint32_t i = 0; i < regions; i++) {
        c->capacity[i] = RATE / s->seen.utilisation;
        r->acting[i] = i;
    }
    dlab_drill_log(r->drill, 0, OUTAGE_SAYS_SETUP, DLAB_DRILL_NONE, DLAB_DRILL_NONE, regions,
                   s->seen.utilisation);
    dlab_drill_log(r->drill, 0, OUTAGE_SAYS_RULES, DLAB_DRILL_NONE, DLAB_DRILL_NONE, s->async_lag,
                   c->p.dns_ttl);
    return dlab_multi_region_open(c, NULL, 0, users.client_pace * write_fraction, err);
}

static int begin(run *r, dlab_world *w)
{
    const dlab_drill *d = r->drill;
    if (dlab_multi_region_lay_links(&r->store, &w->net)) return w->ctx->err.code;
    for (size_t k = 0; k < d->move_count; k++) /* after the sample of the same time */
        if (dlab_world_at(w, dlab_ns(d->moves[k].done) + 1, EVENT_MOVE, 0, k, 0)) return w->ctx->err.code;
    if (dlab_world_at(w, dlab_ns(OUTAGE_INTERVAL), EVENT_SAMPLE, 0, 1, 0)) return w->ctx->err.code;
    return dlab_world_at(w, dlab_ns(d->start), EVENT_FAULT, 0, 0, 0);
}

int dlab_region_outage_simulate(dlab_drill *drill)
{
    dlab_ctx *ctx = drill->ctx;
    run *r = dlab_alloc(ctx, 1, sizeof *r);
    if (r == NULL) return ctx->err.code;
    r->drill = drill;
    r->state = drill->state;
    if (open_store(r, &ctx->err)) return ctx->err.code;
    const dlab_core core = dlab_multi_region_core(&r->store);
    const dlab_network network = { .delay = { .kind = DLAB_DIST_CONSTANT, .p = { 5e-4 } },
                                   .bandwidth = INFINITY,
                                   .link_queue = INFINITY,
                                   .ordering = DLAB_ORDERING_FIFO };
    const dlab_world_setup setup = { .core = &core,
                                     .network = &network,
                                     .check = true,
                                     .trace_table = -1,
                                     .arg = r,
                                     .on_output = on_output,
                                     .on_event = on_event,
                                     .parks_timers = true,
                                     .sparse_links = true };
    dlab_world w;
    if (dlab_world_open(&w, &setup, ctx) == DLAB_OK && begin(r, &w) == DLAB_OK)
        (void)dlab_world_run(&w, dlab_ns(drill->playbook->duration), false);
    if (ctx->err.code == DLAB_OK) {
        drill->lost = dlab_multi_region_lost(w.ghost);
        drill->recounted = r->acknowledged;
        for (uint32_t key = 0; key < KEYS; key++) drill->recounted -= r->kept[key];
        drill->evidence = &r->state->seen;
    }
    dlab_world_close(&w);
    return ctx->err.code;
}
