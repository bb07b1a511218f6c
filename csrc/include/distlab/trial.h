/* A trial: one run of a protocol in the failing world, and the judgement on it.
 *
 * For `duration` faults strike while clients ask, and the core's invariants are looked at after every event.
 * The requests that were due by then are followed to their outcome, under the faults that are still under
 * way. Then all faults end, and for `heal_time` the protocol must make progress: a run that stays
 * stuck violates an invariant like one that loses data (two phases, as tigerbeetle's simulator runs them). A
 * checker judges the history that clients saw in both. A protocol whose timers need more than heal_time gets
 * that time afterwards, and so does a probe (`shake`). Neither is in any metric or output table, nor in the
 * trace unless it ends in a violation. A model hands over its core and says what it promises:
 *
 *     dlab_trial trial = { .params = &p->trial, .core = &core, .servers = 3, .clients = &rules, ... };
 *     int code = dlab_trial_run(&trial, ctx);
 *     if (code == DLAB_OK) measure(&trial, m);       the world is still open
 *     return dlab_trial_close(&trial, code);
 *
 * Its output tables begin with DLAB_TRACE_TABLE and, if it has clients, DLAB_HISTORY_TABLE.
 *
 * A trial with clients can be a component of a graph (component.h). The model needs only an adapter:
 *
 *     static int fit(void *params_, const dlab_demand *demand, dlab_error *err)
 *     {
 *         params *p = params_;
 *         return dlab_trial_fit(&p->trial, &p->clients, SERVERS, demand, err);
 *     }
 *     static const dlab_adapter adapter = {
 *         .replaced = DLAB_TRIAL_REPLACED, .takes_reads = true, .fit = fit
 *     };
 *
 * Its clients then carry the graph's accesses, one client for each worker of its row. Invariants and the
 * history are checked as ever, but a violation does not end the run, and there is no heal_time. */
#ifndef DISTLAB_TRIAL_H
#define DISTLAB_TRIAL_H
#include <distlab/check.h>
#include <distlab/client_watch.h>
#include <distlab/component.h>
#include <distlab/vocabulary.h>

/* What is around a protocol, as a model holds it: DLAB_GROUP(params, trial, dlab_trial_fields). */
typedef struct dlab_trial_params {
    dlab_network network;
    dlab_clocks clocks;
    dlab_fault_rates rates;
    dlab_ref faults;                    /* a plan */
    double duration, warmup, heal_time; /* s */
    bool stop_on_violation, check_history;
} dlab_trial_params;
extern const dlab_field dlab_trial_fields[];

/* Do links and faults name nodes that exist? For the check() of a model: `nodes` are all, `servers` those
 * that faults may strike. */
int dlab_trial_check(const dlab_trial_params *p, int64_t servers, int64_t nodes, const dlab_pool *pool,
                     dlab_error *err);

/* What these settings allow a protocol to promise, and its closed form to assume. Do disks keep everything
 * that they have acknowledged? disks NULL: none of them lies or rots. */
bool dlab_trial_keeps_disks(const dlab_trial_params *p, const dlab_disks *disks, const dlab_pool *pool);

/* Do servers crash? */
bool dlab_trial_has_crashes(const dlab_trial_params *p, const dlab_pool *pool);

/* Are there no faults at all, and do messages take their delay and nothing else? */
bool dlab_trial_is_quiet(const dlab_trial_params *p);

/* Are wall clocks right, for whoever reads them? A step that a pause interrupts sees the old time. */
bool dlab_trial_knows_time(const dlab_trial_params *p, const dlab_pool *pool);

/* When measurement ends, in s: with duration, or with heal_time if the warm-up takes all of duration. */
double dlab_trial_measured_until(const dlab_trial_params *p);

/* True, with a warning in `text`, if for that reason faults go unmeasured. For the warn() of a model. */
bool dlab_trial_warn(const dlab_trial_params *p, char *text, size_t size);

/* Metrics of a trial with clients, likewise. Beside them a model splices the fields of a dlab_violations. */
typedef struct dlab_trial_metrics {
    double throughput;
    dlab_histogram latency, read_latency;
    dlab_ratio success_ratio;
    int64_t messages, stuck;
    double bytes, broken_at;
    bool linearizable;
    dlab_ratio is_linearizable;
    int32_t verdict_code; /* DLAB_VERDICT_* */
} dlab_trial_metrics;
extern const dlab_field dlab_trial_metric_fields[];

/* The metrics of a trial that belong into its adapter's `unmeasured`. */
#define DLAB_TRIAL_UNMEASURED "linearizable verdict_code stuck"

/* The parameters of a trial and its clients that a graph replaces, and the function that sets them. */
#define DLAB_TRIAL_REPLACED \
    "clients client_rate client_pace keys read_fraction duration warmup heal_time stop_on_violation"
int dlab_trial_fit(dlab_trial_params *p, dlab_clients *clients, int64_t servers, const dlab_demand *demand,
                   dlab_error *err);

/* For the adapter of a model with a dlab_driver: report the driver among its traits. */
void dlab_driver_state(const dlab_driver *driver, dlab_traits *traits);

/* What a model does only as a component; each may be NULL. They get the trial's `arg`. */
typedef struct dlab_trial_component {
    /* Measurement begins at this time instead of at warmup. It is DLAB_NEVER in a first call, before
     * `begin`. */
    void (*measure_from)(void *arg, dlab_world *w, int64_t from);
    /* These two are for other clients than those of clients.h. Make one invoke this access now, with a value
     * below 2^31 that was never written. Its number, modulo the demand's connections, must be
     * `connection`. */
    int (*order)(void *arg, dlab_world *w, uint32_t connection, const dlab_access *access);
    int (*abandon)(void *arg, dlab_world *w, uint32_t client); /* make it give up its operation now */
    /* Add the work that the model times by itself to what the world has counted for a machine. */
    void (*usage)(void *arg, int64_t now, uint32_t machine, dlab_usage *usage);
    /* How a built-in store's steps show its elections and its log. NULL: servers in the lanes "leader" and
     * "candidate" show the elections, and nothing is known of a log. */
    const struct dlab_replica_probe *probe;
    /* Are enough servers running and connected for a write of this key? NULL: the store does not say. */
    bool (*takes_write)(void *arg, dlab_world *w, uint32_t key);
    /* One of its calls through the port has ended; required if it makes any. */
    int (*resume)(void *arg, dlab_world *w, void *cookie, const dlab_access *result);
} dlab_trial_component;

enum { DLAB_TRIAL_PLANNED_MAX = 4 };

typedef struct dlab_trial {
    const dlab_trial_params *params;
    const dlab_core *core;
    uint32_t servers;       /* faults strike nodes 0 .. servers - 1, and the links between them */
    const uint16_t *beside; /* where the other nodes stand, see world.h; NULL: they reach all servers */
    const dlab_fault_row *planned; /* faults of the model's own, at most DLAB_TRIAL_PLANNED_MAX */
    size_t planned_count;
    const dlab_disks *disks;             /* NULL: writes are durable at once */
    const dlab_distribution *processing; /* s a node takes for an input; NULL: none */
    const dlab_client_rules *clients;    /* NULL: there are none of these */
    /* The invariants that a history which is not linearizable, and a run that stays stuck, violate; -1: not
     * promised. As 0 is also a member that was left out, it names the first invariant only if that has the
     * word "linearizable" or "progress" in its name, or if the core has no check and the other member is not
     * 0. If it remains in doubt, a run that would violate it ends with an error. */
    int linearizable, progress;
    dlab_trial_metrics *metrics; /* NULL: nobody asks */
    dlab_violations *violations; /* likewise */

    /* What the model does in between; each may be NULL. */
    void *arg;
    int (*begin)(void *arg, dlab_world *w); /* the world is open, nothing has happened yet */
    int (*on_output)(void *arg, dlab_world *w, uint32_t node, const dlab_output *output); /* see world.h */
    int (*on_event)(void *arg, dlab_world *w, const dlab_event *event);
    bool (*after)(void *arg, dlab_world *w); /* after every event; true: the trial is over */
    int (*heal)(void *arg, dlab_world *w);   /* faults end: so must the model's own */
    int (*shake)(void *arg, dlab_world *w);  /* after heal_time: one more fault to cope with */
    uint64_t (*done)(void *arg,
                     const dlab_world *w); /* what the protocol got done, besides serving clients */

    dlab_world_setup setup;
    dlab_world world;
    dlab_client_watch watch; /* gap, reads_are_easy, write_latency and staleness may be set before */
    bool parks_timers;       /* for the setup, see world.h */

    /* May be set before, too. */
    double patience; /* s after which the servers' timers have surely led to progress; clients add theirs */
    /* Measurement ends at `end` (ns; the clock stands at the last event before): so must the model's own. */
    void (*measured)(void *arg, dlab_world *w, int64_t end);
    dlab_lease_roles leases; /* for the setup, see world.h */

    dlab_trial_component component;
    struct dlab_trial_pool *pool; /* the connections of a component */
    /* May be set before, except in a component: on_output tells the watch about all notes. */
    bool feeds_watch;
    bool sparse_links;                /* for the setup, see world.h */
    const dlab_costs *costs;          /* of the servers, in place of `processing`; NULL: none */
    uint32_t services;                /* for the setup, see world.h */
    struct dlab_open_load *open_load; /* the trial's own; NULL: the load is closed */

    /* May be set before. Both are asked after every event, and the run goes on while they are above 0.
     * `open` counts what the model follows beside the clients' requests, such as a failover under way.
     * `lacking` counts the copies that replicas still lack after heal_time. */
    uint64_t (*open)(void *arg, const dlab_world *w);
    uint64_t (*lacking)(void *arg, const dlab_world *w);
    double longest_wait;  /* s for which these counts can stand still in a working system */
    bool shows_following; /* the scene, the trace and the series always show that time */
    bool heals_last;      /* heal_time begins after following, even if no fault is under way */
    bool only_checks;     /* nobody reads latency or success_ratio, so no request is followed */

    bool is_following;          /* the measurement has ended, and its requests are being followed */
    uint32_t first_open_client; /* the clients before it have no measured request left */
} dlab_trial;

/* From the beginning to the judgement; DLAB_OK, or the error in the context. */
int dlab_trial_run(dlab_trial *trial, dlab_ctx *ctx);

/* In a component, a write takes effect when it is acknowledged or read, unless the model has reported
 * otherwise with one of these, which take the value that the client wrote: it takes effect once more; it
 * takes effect unless anything was reported before; it is lost. The last may follow dlab_trial_run. Alone
 * they do nothing. */
void dlab_trial_effect(dlab_trial *trial, uint64_t value);
void dlab_trial_first_effect(dlab_trial *trial, uint64_t value);
void dlab_trial_undo(dlab_trial *trial, uint64_t value);

/* Hand over the trace if all is well, and give the memory back: the code, or that of an error on the way. */
int dlab_trial_close(dlab_trial *trial, int code);

#endif
