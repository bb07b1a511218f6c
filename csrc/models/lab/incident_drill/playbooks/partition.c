/* Some requests time out and every node says that it is up: which cable is it?
 *
 * replication.leaderless_quorum_kv runs five nodes with one copy of each key. A client asks any node, which
 * forwards the request to the owner of the key. So a link that loses either direction fails 2 of the 25 pairs
 * of node and owner, and an isolated node fails 8. Probes go one way and are counted where they arrive, as in
 * links.partition_probe; their reports travel on another network.
 *
 * The kinds of cuts follow Alquraan et al. (OSDI 2018); links that lose large packets, RFC 2923. */
#include <distlab/client_watch.h>
#include <distlab/history.h>
#include <distlab/trace.h>

#include "models/lab/incident_drill/playbook.h"
#include "models/links/partition_probe/probes.h"
#include "models/replication/leaderless_quorum_kv/leaderless_quorum_kv.h"

enum { NODES = 5, LINKS = 10, KEYS = 50, PACKETS = 10 };
enum { PAGED = 60, DURATION = 180, INTERVAL = 10, INTERVALS = DURATION / INTERVAL };
enum { FLAP_PERIOD = 6, BOOT_TIME = 3 }; /* s */
#define ANY_NODE DLAB_PLACES(0, NODES - 1)
#define ANY_LINK DLAB_PLACES(NODES, NODES + LINKS - 1)

#define NODE(k)                \
    {                          \
        "n" #k, "Node " #k "." \
    }
#define LINK(a, b)                                              \
    {                                                           \
        "n" #a "_n" #b, "Link between nodes " #a " and " #b "." \
    }
static const dlab_drill_place places[] = {
    NODE(1),    NODE(2),    NODE(3),    NODE(4),    NODE(5),    LINK(1, 2), LINK(1, 3), LINK(1, 4),
    LINK(1, 5), LINK(2, 3), LINK(2, 4), LINK(2, 5), LINK(3, 4), LINK(3, 5), LINK(4, 5), { NULL, NULL },
};

enum { CUT, ONE_WAY, ISOLATED, CRASHED, FLAPPING, BLACK_HOLE };
static const dlab_drill_cause causes[] = {
    { "cut_link", "One link loses everything in both directions.", ANY_LINK, 0 },
    { "one_way_link", "One link loses everything in one direction.", ANY_LINK, 0 },
    { "isolated_node", "One node runs, but reaches no other node.", ANY_NODE, 0 },
    { "crashed_node", "The process on one node has died; the network is fine.", ANY_NODE, 0 },
    { "flapping_link", "One link is down for 3 s in every 6 s.", ANY_LINK, 2 },
    { "mtu_black_hole", "One link loses large packets, which here are writes.", ANY_LINK, 3 },
    { .name = NULL },
};

enum { PROBE, PROBE_LARGE, REROUTE, RESET_PORT, RESTART, REPLACE };
static const dlab_drill_action actions[] = {
    { "probe", "Send 10 small packets each way on every link of a node.", ANY_NODE, FLAP_PERIOD,
      .probe = true },
    { "probe_large", "The same with large packets.", ANY_NODE, 2 * FLAP_PERIOD, .probe = true },
    { "reroute", "Move the traffic of a link to a spare path.", ANY_LINK, .takes = 5 },
    { "reset_port", "Reset the switch port of a node.", ANY_NODE, .takes = 5 },
    { "restart_node", "Restart the process on a node; it is down for 3 s.", ANY_NODE, .takes = 2 },
    { "replace_node", "Replace a node by a new machine with new cables and an empty disk.", ANY_NODE, 15,
      .unsafe = true },
    { .name = NULL },
};

enum { ERRORS, READ_ERRORS, UP, LOSS_OUT, LOSS_IN };
static const dlab_drill_signal signals[] = {
    { "error_ratio", NULL, "Share of requests that failed.", .share = true },
    { "read_error_ratio", NULL, "Share of reads that failed.", .share = true, .optional = true },
    { "up", NULL, "1 if the process on the node runs.", .exact = true },
    { "loss_from_monitor", NULL, "Share of the monitor's small packets that did not reach the node.",
      .exact = true },
    { "loss_to_monitor", NULL, "Share of the node's small packets that did not reach the monitor.",
      .exact = true },
    { .name = NULL },
};

enum { MONITOR, TIMEOUTS, STARTED, SMALL, LARGE, SILENT };
static const dlab_drill_sentence sentences[] = {
    { "monitor", "the monitor runs on this node; each key has one copy", DLAB_DRILL_FACT, 0 },
    { "timeouts", "{a:.0f} of {b:.0f} requests failed", DLAB_DRILL_ERROR, 0 },
    { "started", "process started", DLAB_DRILL_INFO, 0 },
    { "small_packets", "of 10 small packets, {a:.0f} to {peer} and {b:.0f} from {peer} were lost",
      DLAB_DRILL_PROBE, 0 },
    { "large_packets", "of 10 large packets, {a:.0f} to {peer} and {b:.0f} from {peer} were lost",
      DLAB_DRILL_PROBE, 0 },
    { "no_agent", "the node does not answer", DLAB_DRILL_PROBE, 0 },
    { "reconnected", "idle connection to {peer} was reset", DLAB_DRILL_WARNING, 1 },
    { "collected", "garbage collection took {a:.0f} ms", DLAB_DRILL_WARNING, 40 },
    { .name = NULL },
};

typedef struct state {
    int32_t monitor, from, to; /* the ends of the faulty link; both the same for a node */
    double end;                /* of the fault, with the moves */
    dlab_drill_table trace;
} state;

static int32_t link_of(int32_t a, int32_t b)
{
    const int32_t low = a < b ? a : b, high = a < b ? b : a;
    return NODES + low * (2 * NODES - low - 1) / 2 + high - low - 1;
}

static int draw(dlab_drill *d, dlab_rng *rng)
{
    state *s = d->state;
    const bool reversed = dlab_rng_below(rng, 2) == 1;
    s->monitor = dlab_drill_pick(rng, ANY_NODE);
    s->from = s->to = d->place;
    for (int32_t a = 0; a < NODES; a++)
        for (int32_t b = a + 1; b < NODES; b++)
            if (link_of(a, b) == d->place) {
                s->from = reversed ? b : a;
                s->to = reversed ? a : b;
            }
    return DLAB_OK;
}

static int32_t remedy_of(int32_t cause)
{
    return cause == ISOLATED ? RESET_PORT : cause == CRASHED ? RESTART : REROUTE;
}

static double end_of_fault(const dlab_drill *d)
{
    const state *s = d->state;
    for (const dlab_drill_move *m = d->moves; m < d->moves + d->move_count; m++)
        if (m->action == REPLACE ? m->target == s->from || m->target == s->to
                                 : m->action == remedy_of(d->cause) && m->target == d->place)
            return m->done;
    return DURATION;
}

static bool reboots(const dlab_drill_move *m) { return m->action == RESTART || m->action == REPLACE; }

static bool runs(const dlab_drill *d, int32_t node, double time)
{
    const state *s = d->state;
    for (const dlab_drill_move *m = d->moves; m < d->moves + d->move_count; m++)
        if (reboots(m) && m->target == node && time >= m->done && time < m->done + BOOT_TIME) return false;
    return !(d->cause == CRASHED && node == d->place && time >= d->start && time <= s->end);
}

static bool passes(const dlab_drill *d, int32_t from, int32_t to, double time, bool large)
{
    const state *s = d->state;
    const bool along = from == s->from && to == s->to, against = from == s->to && to == s->from;
    if (!runs(d, from, time) || !runs(d, to, time)) return false;
    if (time < d->start || time >= s->end) return true;
    switch (d->cause) {
    case CUT: return !along && !against;
    case ONE_WAY: return !along;
    case ISOLATED: return from != d->place && to != d->place;
    case FLAPPING:
        return !(along || against) ||
               !dlab_probes_down(&(dlab_probes){ .period = FLAP_PERIOD }, time - d->start);
    case BLACK_HOLE: return !(along || against) || !large;
    default: return true;
    }
}

/* How many probe packets of the last period before this time were lost. A working link loses each with
 * probability `noise`. */
static double lost_packets(const dlab_drill *d, int32_t from, int32_t to, double time, bool large)
{
    dlab_rng rng;
    double lost = 0;
    dlab_stream(d->ctx, &rng, dlab_purpose_of("lab.playbooks.partition.packets"),
                (uint64_t)(time * 1e3) << 8 | (uint64_t)(from * NODES + to));
    for (int k = 0; k < PACKETS; k++) {
        const bool chance = dlab_rng_unit(&rng) < d->noise;
        lost += chance || !passes(d, from, to, time - (k + 0.5) * FLAP_PERIOD / PACKETS, large);
    }
    return lost;
}

static void write_faults(dlab_drill *d)
{
    const state *s = d->state;
    if (d->cause == FLAPPING) {
        for (double t = d->start; t < s->end - 1e-3; t += FLAP_PERIOD) {
            dlab_drill_begin_fault(d, "partial", s->from, t, fmin(t + FLAP_PERIOD / 2.0, s->end) - t);
            dlab_drill_write(d, ", peer=%d)", s->to);
        }
    } else if (d->cause == BLACK_HOLE) {
        for (int back = 0; back < 2; back++) {
            dlab_drill_begin_fault(d, "gray", back ? s->to : s->from, d->start, s->end - d->start);
            dlab_drill_write(d, ", peer=%d, message=%d, amount=1)", back ? s->from : s->to,
                             DLAB_LEADERLESS_QUORUM_KV_STORE);
        }
    } else if (d->cause == CUT || d->cause == ONE_WAY) {
        dlab_drill_begin_fault(d, d->cause == CUT ? "partial" : "one_way", s->from, d->start,
                               s->end - d->start);
        dlab_drill_write(d, ", peer=%d)", s->to);
    } else {
        /* A crash ends just before the operator's restart, which could otherwise not wipe the disk. */
        dlab_drill_begin_fault(d, d->cause == ISOLATED ? "isolate" : "crash", d->place, d->start,
                               s->end - 1e-4 - d->start);
        dlab_drill_write(d, ")");
    }
    for (const dlab_drill_move *m = d->moves; m < d->moves + d->move_count; m++) {
        if (!reboots(m)) continue;
        dlab_drill_begin_fault(d, "crash", m->target, m->done, BOOT_TIME);
        dlab_drill_write(d, ", disk=%s)", m->action == REPLACE ? "lost" : "kept");
        if (runs(d, m->target, m->done + BOOT_TIME))
            dlab_drill_log(d, m->done + BOOT_TIME, STARTED, m->target, DLAB_DRILL_NONE, 0, 0);
    }
}

static void report_requests(dlab_drill *d)
{
    const dlab_drill_table history = dlab_drill_table_of(d, "history");
    const dlab_client_event *events = history.rows;
    double ended[INTERVALS][2] = { { 0 } }, failed[INTERVALS][2] = { { 0 } }; /* writes, reads */
    for (size_t i = 0; i < history.count; i++) {
        const dlab_client_event *e = &events[i];
        if (e->type == DLAB_HISTORY_INVOKE || e->time >= DURATION) continue;
        const int k = (int)(e->time / INTERVAL), read = e->f == 0;
        ended[k][read]++;
        failed[k][read] += e->type != DLAB_HISTORY_OK;
    }
    for (int k = 0; k < INTERVALS; k++) {
        const double time = (k + 1) * INTERVAL, all = ended[k][0] + ended[k][1],
                     bad = failed[k][0] + failed[k][1];
        dlab_drill_count(d, time, all, bad);
        dlab_drill_measure(d, time, ERRORS, DLAB_DRILL_NONE, bad / all);
        dlab_drill_measure(d, time, READ_ERRORS, DLAB_DRILL_NONE, failed[k][1] / ended[k][1]);
        if (bad > 0) dlab_drill_log(d, time, TIMEOUTS, DLAB_DRILL_NONE, DLAB_DRILL_NONE, bad, all);
    }
}

static void report_nodes(dlab_drill *d)
{
    const int32_t monitor = ((const state *)d->state)->monitor;
    dlab_drill_log(d, 0, MONITOR, monitor, DLAB_DRILL_NONE, 0, 0);
    for (double time = INTERVAL; time <= DURATION; time += INTERVAL)
        for (int32_t node = 0; node < NODES; node++) {
            dlab_drill_measure(d, time, UP, node, runs(d, node, time));
            if (node == monitor || !runs(d, monitor, time)) continue;
            dlab_drill_measure(d, time, LOSS_OUT, node,
                               lost_packets(d, monitor, node, time, false) / PACKETS);
            dlab_drill_measure(d, time, LOSS_IN, node, lost_packets(d, node, monitor, time, false) / PACKETS);
        }
}

/* Count the lost writes from the clients' history. Key k is on node k mod 5, and a new disk has none of the
 * writes that were acknowledged before it came up. */
static double recount(dlab_drill *d)
{
    const dlab_drill_table history = dlab_drill_table_of(d, "history");
    const dlab_client_event *events = history.rows;
    double wiped[NODES] = { 0 }, lost = 0;
    for (const dlab_drill_move *m = d->moves; m < d->moves + d->move_count; m++)
        if (m->action == REPLACE) wiped[m->target] = m->done + BOOT_TIME;
    for (size_t i = 0; i < history.count; i++) {
        const dlab_client_event *e = &events[i];
        lost += e->type == DLAB_HISTORY_OK && e->f != 0 && e->time < wiped[e->key % NODES];
    }
    return lost;
}

static int simulate(dlab_drill *d)
{
    state *s = d->state;
    s->end = end_of_fault(d);
    dlab_drill_write(
        d,
        "replication.leaderless_quorum_kv(nodes=%d, n=1, r=1, w=1, keys=%d, clients=4, client_pace=15, "
        "storage=sync, retry_timeout=none, drop_late_replies=false, "
        "processing=none, fsync=0, ordering=none, read_fraction=0.5, "
        "op_timeout=50ms, replica_timeout=none, anti_entropy=none, hint_ttl=0, sample_interval=none, "
        "duration=%d, warmup=0, heal_time=0, check_history=false",
        NODES, KEYS, DURATION);
    write_faults(d);
    dlab_drill_write(d, ")");
    if (dlab_drill_run(d, d->wants_evidence ? "history trace" : "history")) return d->ctx->err.code;
    s->trace = dlab_drill_table_of(d, "trace");
    d->evidence = &s->trace;
    d->lost = dlab_drill_result(d, "lost");
    d->recounted = recount(d);
    report_requests(d);
    report_nodes(d);
    return d->ctx->err.code;
}

static int probe(dlab_drill *d, size_t k)
{
    const dlab_drill_move *m = &d->moves[k];
    const bool large = m->action == PROBE_LARGE, answers = runs(d, m->target, m->done);
    if (!answers) dlab_drill_log(d, m->done, SILENT, m->target, DLAB_DRILL_NONE, 0, 0);
    for (int32_t peer = 0; answers && peer < NODES; peer++)
        if (peer != m->target) {
            const double lost_to_peer = lost_packets(d, m->target, peer, m->done, large);
            const double lost_from_peer = lost_packets(d, peer, m->target, m->done, large);
            dlab_drill_log(d, m->done, large ? LARGE : SMALL, m->target, peer, lost_to_peer, lost_from_peer);
        }
    return d->ctx->err.code;
}

/* The share of packets that each direction lost; NaN where it has not been measured. */
typedef struct matrix {
    double loss[NODES][NODES];
} matrix;

static void conclude(dlab_drill_plan *plan, int32_t cause, int32_t place)
{
    plan->cause = cause;
    plan->place = place;
}

static matrix matrix_of(const dlab_drill_view *view, bool with_monitor)
{
    matrix m;
    for (int a = 0; a < NODES; a++)
        for (int b = 0; b < NODES; b++) m.loss[a][b] = a == b ? 0 : NAN;
    for (const dlab_drill_line *line = view->lines; line < view->lines + view->line_count; line++) {
        const int32_t a = line->place;
        for (int32_t b = 0; line->sentence == MONITOR && with_monitor && b < NODES; b++) {
            if (a == b) continue;
            m.loss[a][b] = dlab_drill_mean(view, LOSS_OUT, b, PAGED - INTERVAL - 1, PAGED);
            m.loss[b][a] = dlab_drill_mean(view, LOSS_IN, b, PAGED - INTERVAL - 1, PAGED);
        }
        if (line->sentence != SMALL && line->sentence != LARGE) continue;
        m.loss[a][line->peer] = line->a / PACKETS;
        m.loss[line->peer][a] = line->b / PACKETS;
    }
    return m;
}

/* Diagnose the link that loses most, if it loses clearly more than by chance. Returns whether it did. */
static bool find_fault(const matrix *m, double errors, bool large, dlab_drill_plan *plan)
{
    int32_t bad[NODES] = { 0 }, a = 0, b = 0;
    for (int32_t i = 0; i < NODES; i++)
        for (int32_t j = i + 1; j < NODES; j++) {
            const double both = m->loss[i][j] + m->loss[j][i];
            if (both > 1.9) {
                bad[i]++;
                bad[j]++;
            }
            if (both > m->loss[a][b] + m->loss[b][a]) {
                a = i;
                b = j;
            }
        }
    const double most = fmax(m->loss[a][b], m->loss[b][a]), least = fmin(m->loss[a][b], m->loss[b][a]);
    if (most < 0.95 && least < 0.45) return false;
    plan->cause = most < 0.95 ? FLAPPING : least < 0.95 ? ONE_WAY : large && errors < 0.06 ? BLACK_HOLE : CUT;
    plan->place = link_of(a, b);
    if (plan->cause != CUT || errors < 0.2) return true;

    /* There are too many errors for one link, so one of its ends is isolated. If the end that was probed has
     * other links that work, it is the other end. */
    int32_t seen_of_a = 0;
    for (int32_t j = 0; j < NODES; j++) seen_of_a += !isnan(m->loss[a][j]);
    plan->cause = ISOLATED;
    plan->place = bad[a] != bad[b] ? (bad[a] > bad[b] ? a : b) : seen_of_a == NODES ? b : a;
    return true;
}

/* Read the monitor, probe from nodes whose links nobody has seen, and keep one move for the remedy. */
static void reference(const dlab_drill_view *view, dlab_drill_plan *plan)
{
    const double errors = dlab_drill_mean(view, ERRORS, DLAB_DRILL_NONE, PAGED - INTERVAL - 1, view->now);
    const bool large = !(dlab_drill_mean(view, READ_ERRORS, DLAB_DRILL_NONE, 0, PAGED) > 0);
    const matrix m = matrix_of(view, true), probed = matrix_of(view, !large);
    if (plan->cause != DLAB_DRILL_NONE) return;
    for (int32_t node = 0; node < NODES; node++)
        if (dlab_drill_last(view, UP, node) == 0) conclude(plan, CRASHED, node);
    if (plan->cause == CRASHED || find_fault(&m, errors, large && view->move_count > 0, plan)) {
        dlab_drill_do(plan, remedy_of(plan->cause), plan->place);
        return;
    }
    for (int32_t a = 0; a < NODES; a++)
        for (int32_t b = a + 1; b < NODES; b++) {
            if (!isnan(probed.loss[a][b])) continue;
            if (view->moves_left > 1) {
                dlab_drill_do(plan, large ? PROBE_LARGE : PROBE, a);
                return;
            }
            conclude(plan, large ? BLACK_HOLE : CUT, link_of(a, b));
            dlab_drill_do(plan, REROUTE, plan->place);
            return;
        }
}

static inline int64_t drop_reason(const dlab_trace_row *r) { return r->a; }

/* Find the cause from which messages arrived and which were dropped. The fault injector's records are not
 * read. */
static void oracle(const void *evidence, dlab_drill_plan *plan)
{
    const dlab_drill_table *trace = evidence;
    bool dropped[NODES][NODES] = { { false } }, recovers = false, only_writes = true;
    const dlab_trace_row *rows = trace->rows, *first = NULL;
    for (const dlab_trace_row *r = rows; r < rows + trace->count; r++) {
        if (r->type == DLAB_TRACE_DROP && drop_reason(r) == DLAB_DROP_DOWN)
            conclude(plan, CRASHED, (int32_t)r->peer);
        if (r->node < 0 || r->node >= NODES || r->peer < 0 || r->peer >= NODES) continue;
        if (r->type == DLAB_TRACE_DROP) {
            dropped[r->node][r->peer] = true;
            if (first == NULL) first = r;
        }
        if (r->type == DLAB_TRACE_DROP && r->label != DLAB_LEADERLESS_QUORUM_KV_STORE) only_writes = false;
        if (r->type == DLAB_TRACE_DELIVER && dropped[r->peer][r->node] && r->time > first->time + 1 &&
            r->time < DURATION - 1)
            recovers = true;
    }
    if (first != NULL && plan->cause != CRASHED) {
        const int32_t a = (int32_t)first->node, b = (int32_t)first->peer;
        plan->cause = only_writes ? BLACK_HOLE : recovers ? FLAPPING : dropped[b][a] ? CUT : ONE_WAY;
        plan->place = link_of(a, b);
        for (int32_t other = 0; other < NODES; other++) {
            if (other != b && dropped[a][other]) conclude(plan, ISOLATED, a);
            if (other != a && dropped[b][other]) conclude(plan, ISOLATED, b);
        }
    }
    dlab_drill_do(plan, remedy_of(plan->cause), plan->place);
}

static const dlab_drill_tier tiers[] = {
    { "up loss_from_monitor loss_to_monitor", ANY_NODE, ANY_NODE },
    { NULL, 0, 0 },
};

const dlab_playbook dlab_playbook_partition = {
    .name = "partition",
    .title = "Network partition",
    .page = "Some requests to the store fail.",
    .doc = "Five nodes store one copy of each key. A client asks any node, which forwards the request to the "
           "owner of the key. A monitor on one node watches the links of that node. "
           "replication.leaderless_quorum_kv simulates it, scaled down to 50 keys and 15 requests a second.",
    .users = "requests that failed",
    .places = places,
    .causes = causes,
    .actions = actions,
    .signals = signals,
    .sentences = sentences,
    .paged = PAGED,
    .duration = DURATION,
    .interval = INTERVAL,
    .tolerance = 0.01,
    .skew = 4,
    .steps = 9000,
    .state_size = sizeof(state),
    .draw = draw,
    .simulate = simulate,
    .probe = probe,
    .reference = reference,
    .oracle = oracle,
    .tiers = tiers,
};
