/* Crashes and restarts of brokers, and the controller that tracks their sessions. A silent broker is fenced
 * when its session ends. A restarted broker cannot register before that, unless it was shut down cleanly. The
 * controller never fails, and every broker that can reach it learns its decisions at once. */
#include <math.h>

#include <distlab/disk.h>

#include "engine/sim/patience.h"
#include "models/messaging/partitioned_log/log/internal.h"

static const double SLOWEST = 1e12; /* overlapping faults multiply */

/* Up to this many brokers, a change of one makes all partitions and connections look again. */
enum { FEW_BROKERS = 32 };

/* Move *n to the first partition from there on that has a replica on a broker, or on any for NONE. Returns
 * whether there is one. */
static bool seek_partition(const cluster *c, uint32_t number, uint32_t *n)
{
    const uint32_t place =
        number == NONE ? 0 : (number + c->broker_count - *n % c->broker_count) % c->broker_count;
    if (place >= c->rules.replicas) *n += place - (c->rules.replicas - 1);
    return *n < c->log.partitions;
}

static void learn(cluster *c, partition *p, replica *r)
{
    const bool update = r->state.epoch != p->control.epoch;
    const uint32_t before = end_of(r);
    dlab_log_learn(&c->rules, &r->state, &p->control);
    if (end_of(r) < before) {
        c->m->records_truncated += before - end_of(r);
        note(c, DLAB_LOG_TRUNCATED, r->broker, p->number, end_of(r));
    }
    if (update) r->fetch = FETCH_IDLE;
    if (update && p->number == 0)
        dlab_log_trace(&c->log, DLAB_TRACE_STATE,
                       dlab_log_leads(&r->state) ? DLAB_LOG_LEADS : DLAB_LOG_FOLLOWS, r->broker,
                       r->state.epoch, 0);
    if (update && dlab_log_leads(&r->state)) {
        for (replica *f = p->replicas; f < p->replicas + c->rules.replicas; f++) {
            f->caught_up_at = f->fetched_at = now(c);
            f->leader_length = r->state.length;
        }
        dlab_log_monitor_leader(c, p, r);
    }
    dlab_log_monitor_replica(c, p, r);
}

static void resume_all(cluster *c)
{
    for (uint32_t n = 0; n < c->broker_count; n++) {
        dlab_log_serve(c, n);
        for (uint32_t i = 0; i < c->producer_count; i++) dlab_log_ready_at(c, connection_at(c, i, n), now(c));
    }
}

static void resume_if_active(cluster *c, connection *k)
{
    if (k->queues != NULL) dlab_log_ready_at(c, k, now(c));
}

/* A change of a broker concerns its own connections, the requests that wait for its partitions, and the
 * coordinator, which knows of new leaders at once. */
static void resume_affected(cluster *c, uint32_t number)
{
    dlab_log_serve(c, number);
    for (uint32_t n = 0; seek_partition(c, number, &n); n++)
        for (uint32_t i = 0; i < c->rules.replicas; i++)
            dlab_log_serve_waiting(c, &c->partitions[n].replicas[i]);
    for (uint32_t i = 0; i < c->producer_count; i++) resume_if_active(c, connection_at(c, i, number));
    for (uint32_t n = 0; n < c->broker_count; n++)
        resume_if_active(c, connection_at(c, c->producer_count - 1, n));
}

/* After any change of a broker, update the replicas, and let fetches, requests and producers continue. At the
 * start, the broker is NONE. */
static void propagate(cluster *c, uint32_t number)
{
    const bool few = c->broker_count <= FEW_BROKERS;
    charge(c, c->producer_count);
    dlab_log_spread_metadata(c);
    for (uint32_t n = 0; seek_partition(c, few ? NONE : number, &n); n++) {
        partition *p = &c->partitions[n];
        charge(c, 1);
        for (replica *r = p->replicas; r < p->replicas + c->rules.replicas; r++)
            if (is_reachable(&c->brokers[r->broker])) learn(c, p, r);
        dlab_log_refetch(c, p);
        dlab_log_monitor_control(c, p);
    }
    if (few) resume_all(c);
    else if (number != NONE) resume_affected(c, number);
}

static void set_fenced(cluster *c, uint32_t number, bool fenced)
{
    broker *b = &c->brokers[number];
    b->fenced = fenced;
    c->version.number++;
    c->version.fenced[number / 64] &= ~(UINT64_C(1) << number % 64);
    c->version.fenced[number / 64] |= (uint64_t)fenced << number % 64;
    if (fenced) note(c, DLAB_LOG_BROKER_FENCED, c->broker_count, number, 0);
    for (uint32_t n = 0; seek_partition(c, number, &n); n++) {
        partition *p = &c->partitions[n];
        const replica *r = replica_on(c, p, number);
        const uint32_t epoch = p->control.epoch;
        if (fenced) dlab_log_fence(&c->rules, &p->control, r->state.self);
        else dlab_log_unfence(&c->rules, &p->control, r->state.self, b->crashed);
        if (p->control.epoch == epoch) continue;
        dlab_log_elected(c, p);
        if (p->control.leader == NOBODY) continue;
        c->m->leader_changes++;
        c->m->unclean_elections += p->control.unclean;
        if (p->control.unclean) p->replicas[p->control.leader].damaged = true;
        note(c, DLAB_LOG_ELECTED, c->broker_count, p->number, p->control.epoch);
    }
    if (!fenced) b->restarting = b->crashed = false;
}

/* Seconds from a broker's last heartbeat until others lead its partitions. The controller changes every
 * partition that has a replica there, and the brokers apply those changes as one batch. */
static double time_to_fence(const cluster *c, uint32_t number)
{
    uint32_t replicas = 0;
    for (uint32_t n = 0; seek_partition(c, number, &n); n++) replicas++;
    return c->p.broker_session + c->p.failover_cost * replicas;
}

/* After a broker's state has changed, register it again if possible, and start or cancel its session
 * timeout. */
static void update_session(cluster *c, uint32_t number)
{
    broker *b = &c->brokers[number];
    if (b->fenced && !b->faults.crashes && !b->faults.pauses && !b->faults.isolations)
        set_fenced(c, number, false);
    const bool hangs = b->faults.crashes ? b->keep != DLAB_KEEP_WRITTEN : b->faults.pauses > 0;
    if (!hangs) b->silent_at = NEVER;
    else if (b->silent_at == NEVER) b->silent_at = now(c);
    const bool silent = !b->fenced && !is_reachable(b);
    if (silent && b->session.word == 0) {
        b->session = dlab_log_schedule(c, after(c, time_to_fence(c, number)), ON_SESSION_END, number, 0, 0);
    } else if (!silent && b->session.word != 0) {
        dlab_cancel(&c->log.scheduler, b->session);
        b->session.word = 0;
    }
    propagate(c, number);
}

void dlab_log_on_session_end(cluster *c, const dlab_event *e)
{
    c->brokers[e->node].session.word = 0;
    set_fenced(c, e->node, true);
    propagate(c, e->node);
    update_session(c, e->node);
}

static void lose_memory(cluster *c, replica *r, int32_t keep)
{
    dlab_log_write_back(r, now(c));
    uint32_t kept = keep == DLAB_KEEP_WRITTEN   ? r->state.length
                    : keep == DLAB_KEEP_NOTHING ? 0
                                                : r->state.flushed;
    if (keep == DLAB_KEEP_TORN) kept += (uint32_t)dlab_rng_below(&c->crash_rng, r->state.length - kept + 1);
    r->damaged |= kept < r->state.length;
    dlab_log_forget(&r->state, kept);
    if (r->checked > kept) r->checked = kept;
    if (keep != DLAB_KEEP_WRITTEN) dlab_log_write_back(r, NEVER);
}

/* Stop a broker. If only its process dies, the machine closes the connections; after a power loss they just
 * go silent. */
static void stop(cluster *c, uint32_t number, int32_t keep, bool planned)
{
    broker *b = &c->brokers[number];
    if (dlab_node_faults_count(&b->faults, DLAB_FAULT_CRASH, true))
        dlab_log_trace(&c->log, DLAB_TRACE_CRASH, 0, number, (uint32_t)keep, 0);
    if (planned && recording(c)) dlab_scene_shutdown(c->log.ctx->scene, now(c), number);
    if (planned && is_reachable(b)) set_fenced(c, number, true);
    for (uint32_t n = 0; seek_partition(c, number, &n); n++) {
        partition *p = &c->partitions[n];
        replica *r = replica_on(c, p, number);
        if (planned) dlab_log_write_back(r, NEVER);
        lose_memory(c, r, keep);
        if (recording(c)) dlab_log_show_replica(c, p, r, "crash");
    }
    for (uint32_t i = 0; !b->restarting && i < c->producer_count; i++) {
        if (keep == DLAB_KEEP_WRITTEN) dlab_log_hang_up(c, connection_at(c, i, number));
        else connection_at(c, i, number)->broken = true;
    }
    b->restarting = true;
    b->crashed |= !planned;
    b->free_at = 0;
    b->keep = keep;
}

static void start(cluster *c, uint32_t number)
{
    if (!dlab_node_faults_count(&c->brokers[number].faults, DLAB_FAULT_CRASH, false)) return;
    dlab_log_trace(&c->log, DLAB_TRACE_RESTART, DLAB_LOG_BROKER, number, (uint32_t)c->brokers[number].keep,
                   0);
    for (uint32_t i = 0; i < c->producer_count; i++)
        if (connection_at(c, i, number)->broken) dlab_log_hang_up(c, connection_at(c, i, number));
}

static void crash(cluster *c, uint32_t number, int32_t disk)
{
    const bool gentle = disk == DLAB_KEEP_SYNCED && c->p.crash_kind != DLAB_LOG_CRASH_POWER;
    stop(c, number, gentle ? DLAB_KEEP_WRITTEN : disk, gentle && c->p.crash_kind == DLAB_LOG_CRASH_CLEAN);
}

static int inject(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    cluster *c = self;
    const uint32_t number = fault->blow.victim;
    const int32_t kind = fault->blow.kind;
    broker *b = &c->brokers[number];
    if (kind != DLAB_FAULT_CRASH)
        dlab_log_trace(&c->log, begins ? DLAB_TRACE_FAULT : DLAB_TRACE_HEAL, (unsigned)kind, number,
                       fault->row, 0);
    if (kind == DLAB_FAULT_FLAPPING) {
        (void)dlab_node_faults_count(&b->faults, DLAB_FAULT_ISOLATE, begins);
    } else if (kind != DLAB_FAULT_CRASH) {
        (void)dlab_node_faults_apply(&b->faults, faults, fault, begins);
        b->faults.slow = fmin(b->faults.slow, SLOWEST);
        b->faults.disk_slow = fmin(b->faults.disk_slow, SLOWEST);
    } else if (begins) {
        crash(c, number, faults->rows[fault->row].disk);
    } else {
        start(c, number);
    }
    update_session(c, number);
    return c->log.ctx->err.code;
}

void dlab_log_on_power(cluster *c, const dlab_event *e)
{
    if (power_returns(e)) {
        start(c, e->node);
    } else {
        const int64_t back = dlab_later(dlab_sample_wait(&c->restart, &c->crash_rng), now(c));
        stop(c, e->node, DLAB_KEEP_SYNCED, false);
        c->log.resumes_ns = latest(c->log.resumes_ns, back);
        dlab_log_schedule(c, heals(c) && back > c->log.stop_ns ? c->log.stop_ns : back, ON_POWER, e->node, 1,
                          0);
    }
    update_session(c, e->node);
}

void dlab_log_on_fault(cluster *c, const dlab_event *e)
{
    const size_t process = fault_process(e);
    if (fault_ends(e)) (void)dlab_faults_end(&c->faults, process);
    else if (!follows_records(c) || now(c) < c->log.stop_ns || dlab_faults_continues(&c->faults, process))
        (void)dlab_faults_begin(&c->faults, process);
}

void dlab_log_on_stop(cluster *c, const dlab_event *e)
{
    (void)e;
    (void)dlab_faults_heal(&c->faults);
}

static int64_t host_now(void *self) { return now(self); }

static int host_at(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    cluster *c = self;
    dlab_log_schedule(c, time, ON_FAULT, node, process, ends);
    return c->log.ctx->err.code;
}

static uint32_t host_leader(void *self)
{
    const replica *leader = leader_of(((cluster *)self)->partitions);
    return leader == NULL ? DLAB_NO_NODE : leader->broker;
}

/* The followers of a plan are those of partition 0, like its leader. */
static bool host_follows(void *self, uint32_t node)
{
    const cluster *c = self;
    const broker *b = &c->brokers[node];
    for (const replica *r = c->partitions->replicas; r < c->partitions->replicas + c->rules.replicas; r++)
        if (r->broker == node) return b->faults.crashes == 0 && b->faults.pauses == 0 && !b->restarting;
    return false;
}

int dlab_log_brokers_open(cluster *c)
{
    const dlab_fault_host host = { .self = c,
                                   .ctx = c->log.ctx,
                                   .name = "the partitioned log",
                                   .nodes = c->broker_count,
                                   .kinds = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE |
                                            1u << DLAB_FAULT_ISOLATE | 1u << DLAB_FAULT_FLAPPING |
                                            1u << DLAB_FAULT_CLOG | 1u << DLAB_FAULT_SLOW |
                                            1u << DLAB_FAULT_DISK_SLOW,
                                   .now = host_now,
                                   .at = host_at,
                                   .strike = inject,
                                   .leader = host_leader,
                                   .follows = host_follows };
    const dlab_fault_rates rates = { .crash_rate = c->p.crash_rate, .restart = c->p.restart };
    dlab_fault_row rows[DLAB_FAULT_RATES];
    for (uint32_t n = 0; n < c->broker_count; n++) {
        c->brokers[n].faults = DLAB_NO_FAULTS;
        c->brokers[n].silent_at = NEVER;
        if (c->p.power_loss_at < c->p.duration && dlab_rng_unit(&c->crash_rng) < c->p.power_loss_share)
            dlab_log_schedule(c, dlab_ns(c->p.power_loss_at), ON_POWER, n, 0, 0);
    }
    propagate(c, NONE);
    if (heals(c)) dlab_log_schedule(c, c->log.stop_ns, ON_STOP, 0, 0, 0);
    if (failed(c)) return c->log.ctx->err.code;
    if (dlab_faults_open(&c->faults, c->p.faults, rows, dlab_fault_rate_rows(&rates, rows), &host))
        return host.ctx->err.code;
    for (size_t i = 0; i < c->faults.row_count; i++)
        if (c->faults.rows[i].peer >= 0)
            return dlab_fail(
                &host.ctx->err, DLAB_EINVAL,
                "row %zu of table 'faults' has a peer, but faults of the log affect whole brokers", i);
    return DLAB_OK;
}
