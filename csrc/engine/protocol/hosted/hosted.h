/* Hosted nodes: a protocol whose servers' steps are a callback. The host may be an interpreter, a foreign
 * program or plain C; it sees names and JSON text, and the world (trial.h) does the rest. Clients drive a
 * workload, and the key-value services are nodes like any other. To search schedules, see searched.h.
 *
 *     dlab_hosted *h = dlab_hosted_open(&host, &err);
 *     dlab_sweep sweep = { .model = dlab_hosted_model(h), .threads = 1, ... };
 *     if (dlab_sweep_run(&sweep, &err) == DLAB_OK) look at dlab_hosted_outcome_of(h) and the tables
 *     dlab_hosted_close(h);
 *
 * Nodes are numbered: the servers "n0" ..., the clients "c0" ..., then the services. What a workload
 * sets up, such as a topology, is configuration: a server gets these messages right after each start and
 * restart, without the network, and its replies go nowhere. As in Maelstrom, the messages come from an extra
 * client, whose number follows those of all nodes.
 *
 * The host keeps the state of its servers; the engine gets only what they persist. Each distinct byte string
 * is stored once, under a key that is the fingerprint of its content. It is freed when no message, disk,
 * timer or record of the trace refers to it any more.
 *
 * One thread at a time uses a dlab_hosted, for one run after another. */
#ifndef DISTLAB_PROTOCOL_HOSTED_HOSTED_H
#define DISTLAB_PROTOCOL_HOSTED_HOSTED_H
#include <distlab/core.h>
#include <distlab/host.h>
#include <distlab/model.h>

#include "engine/sim/assumptions.h"

#include "engine/protocol/workloads/cited_calls.h"

enum {
    /* The limit on a step's messages, timers, writes and notes together is the larger of these two. */
    DLAB_HOSTED_OUTPUTS_MAX = 1 << 14,
    DLAB_HOSTED_OUTPUTS_PER_SERVER = 8,
    DLAB_HOSTED_BYTES_MAX = 1 << 26, /* limit on one message body or state */
    DLAB_HOSTED_INVARIANTS_MAX = 200,
    DLAB_HOSTED_NAME_BYTES = 16 /* size of a node's name, with its terminating zero */
};

typedef struct dlab_hosted dlab_hosted;

/* Borrowed bytes; `at` is NULL if there are none. Those from a dlab_hosted are followed by a zero. */
typedef struct dlab_bytes {
    const char *at;
    size_t length;
} dlab_bytes;

typedef enum dlab_hosted_event {
    DLAB_HOSTED_START,   /* the first start */
    DLAB_HOSTED_RESTART, /* data: the last durable state; absent if the disk is empty or damaged */
    DLAB_HOSTED_MESSAGE, /* data: the body; `from` is the sender */
    DLAB_HOSTED_TIMER    /* data: its name */
} dlab_hosted_event;

typedef struct dlab_hosted_input {
    dlab_hosted_event event;
    uint32_t node, from;
    dlab_bytes data;
    int64_t now, wall; /* ns, as in dlab_input */
    dlab_rng *rng;     /* of this node */
    int64_t true_time; /* ns; lets a host keep pace with real time; nodes must not see it */
} dlab_hosted_input;

/* The servers, as an invariant sees them. */
typedef struct dlab_hosted_view {
    uint32_t servers;
    const bool *running;
} dlab_hosted_view;

/* The host's callbacks and settings. To fail, a callback calls dlab_hosted_fail and returns its result. The
 * run then ends with that error, and no callback is called again. */
typedef struct dlab_hosted_host {
    void *arg;
    int (*step)(void *arg, dlab_hosted *h, const dlab_hosted_input *in);
    /* The other members may be NULL. `begin` is called at the start of a run, before any step. */
    int (*begin)(void *arg, dlab_hosted *h, uint32_t servers);
    /* A server has crashed. */
    int (*crash)(void *arg, dlab_hosted *h, uint32_t node);
    /* Called after a server has taken a step or crashed. To report a violation, set *broken to an index of
     * `invariants`. */
    int (*check)(void *arg, dlab_hosted *h, const dlab_hosted_view *view, int *broken);
    const char *const *invariants; /* ended by NULL; they live as long as the dlab_hosted */
    /* What clients ask: the name of a workload (workload.h) and its options, a JSON object or NULL. Without a
     * workload there are no clients. They live as long as the dlab_hosted. */
    const char *workload, *options;
    bool as_maelstrom;            /* clients behave and are counted as in Maelstrom; see hosted_clients.c */
    dlab_assumptions assumptions; /* its `is_recovering` is filled in */
    /* Called at the end of a run, and again later if it sets *unsettled to the index of one of `invariants`
     * that does not hold yet. */
    int (*check_settled)(void *arg, dlab_hosted *h, int *unsettled);
    bool promises_majority; /* see engine/swarm/majority.h */
    /* Called at the end of a run. Write a clause if the servers have done too little for a verdict.
     * `has_handled`: they have got a message or a timer. */
    int (*describe_gap)(void *arg, dlab_hosted *h, bool has_handled, char *text, size_t size);
} dlab_hosted_host;

/* Open hosted nodes with a copy of `host`. Returns NULL and sets `err` on failure. */
dlab_hosted *dlab_hosted_open(const dlab_hosted_host *host, dlab_error *err);
void dlab_hosted_close(dlab_hosted *hosted);

/* The model's parameters, metrics and tables ("trace", "history", "series" and "results"). It runs only as
 * a component; see store.h. */
const dlab_model *dlab_hosted_descriptor(void);
/* A copy of the descriptor that runs with this host, on one thread. */
const dlab_model *dlab_hosted_model(dlab_hosted *hosted);

/* --- What a step may do. Actions take effect in the order of the calls. If a call returns a nonzero code,
 * the step must return that code. */

/* Send a JSON object in canonical form, which has a "type". */
int dlab_hosted_send(dlab_hosted *hosted, uint32_t to, const char *body, size_t length);
/* Like dlab_hosted_send, for a message that takes `size` bytes on the wire, headers included. */
int dlab_hosted_send_sized(dlab_hosted *hosted, uint32_t to, const char *body, size_t length, uint32_t size);

/* Keep the server's processor busy for `work_ns`. The step's later actions and the server's next input wait
 * until then. */
int dlab_hosted_work(dlab_hosted *hosted, int64_t work_ns);

/* Set the timer of this name to fire after `least` to `most` ns, replacing it if it is running. Timers whose
 * name begins with "_" are left out of the trace. A name that begins with "_timeout of " is the timeout of a
 * call, which is usually cancelled. The trace shows it only if it fires, and then without the "_". */
int dlab_hosted_set_timer(dlab_hosted *hosted, const char *name, size_t length, int64_t least, int64_t most);
int dlab_hosted_cancel_timer(dlab_hosted *hosted, const char *name, size_t length);

/* Atomically replace the contents of the server's disk with these bytes. The step's later actions wait until
 * they are durable. A server whose write fails crashes. */
int dlab_hosted_persist(dlab_hosted *hosted, const char *bytes, size_t length);

/* Add a note to the trace. */
int dlab_hosted_note(dlab_hosted *hosted, const char *text, size_t length);
/* Set the server's lane in the diagram. Faults with the target `leader` hit a server that shows "leader". */
int dlab_hosted_show(dlab_hosted *hosted, const char *lane, size_t length);

/* Say what the server has decided: a subject, a zero byte, and a value, both as text. If any server ever
 * gives the subject another value, the invariant "nodes_agree" is violated. Like a message, the statement
 * waits for the writes before it. */
int dlab_hosted_agree(dlab_hosted *hosted, const char *statement, size_t length);

/* End the run. Like a message, this waits for the writes and the work before it, and a crash in that time
 * undoes it. A component only warns that its host goes on. */
int dlab_hosted_stop(dlab_hosted *hosted);

/* The bytes that this server persisted last, even if they are not durable yet. A host needs them to update
 * only a part of the persisted state. */
dlab_bytes dlab_hosted_persisted(const dlab_hosted *hosted);

/* Record an error, unless there is one already. Returns the code of the first error. */
__attribute__((format(printf, 3, 4))) int dlab_hosted_fail(dlab_hosted *hosted, int code, const char *format,
                                                           ...);
/* The first error since the run began. */
const dlab_error *dlab_hosted_error(const dlab_hosted *hosted);

/* For `check` and `check_settled`: read the time and a server's clocks, in ns; false if no run is under way.
 * A check that does so is repeated after the next event of any kind, and not only after a server's step. */
typedef struct dlab_hosted_clocks {
    int64_t true_time, now, wall;
} dlab_hosted_clocks;
bool dlab_hosted_read_clocks(dlab_hosted *hosted, uint32_t server, dlab_hosted_clocks *clocks);

/* --- Names, from `begin` on */

/* The number of all nodes. */
uint32_t dlab_hosted_nodes(const dlab_hosted *hosted);
const char *dlab_hosted_name(const dlab_hosted *hosted, uint32_t node);
/* The node of a name, or DLAB_NO_NODE. */
uint32_t dlab_hosted_find(const dlab_hosted *hosted, const char *name, size_t length);

/* --- Results, valid until the next run begins */

/* The names behind the labels of the trace: types of messages, timers, notes, lanes. Its invariants are
 * those of the host, then those of the workload, then "nodes_agree". */
const dlab_trace_schema *dlab_hosted_schema(dlab_hosted *hosted);

/* The bytes stored under a key. Keys appear in the trace (`b` of a send, deliver, drop, duplicate or note)
 * and in the column `body` of the table "history". */
dlab_bytes dlab_hosted_bytes(const dlab_hosted *hosted, uint64_t key);

typedef struct dlab_hosted_outcome {
    int broken;                         /* the first invariant of the schema that was violated; -1: none */
    int32_t valid;                      /* DLAB_VERDICT_*: of the invariants and the workload together */
    const char *why;                    /* a sentence that explains the violation, or "" */
    dlab_cited_calls cited;             /* the requests that show it, if the workload found it */
    dlab_bytes results;                 /* JSON object: the workload's own figures */
    const struct dlab_history *history; /* complete; NULL: there is none */
    size_t peak_bytes;                  /* most memory that bodies, names and persisted states took at once */
    size_t subjects;                    /* number of subjects passed to dlab_hosted_agree */
    int64_t stopped_at_ns;              /* when dlab_hosted_stop ended the run, or DLAB_NEVER */
    const struct dlab_workload_run_verdict *verdict; /* for its tallies; NULL unless it is a simulation */
} dlab_hosted_outcome;

/* The name of the tally of the requests that were sent before the faults ended. */
#define DLAB_HOSTED_UNDER_FAULTS "request under faults"
const dlab_hosted_outcome *dlab_hosted_outcome_of(const dlab_hosted *hosted);

#endif
