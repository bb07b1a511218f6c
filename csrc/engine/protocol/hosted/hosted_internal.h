/* Shared by the source files of the hosted core.
 *
 * Internally, every message has kind 0 and carries the key of its body, and every timer of a server has the
 * key of its name as its ticket. Labels depend on the order in which names are met, so they are added to the
 * finished trace. */
#ifndef DISTLAB_PROTOCOL_HOSTED_HOSTED_INTERNAL_H
#define DISTLAB_PROTOCOL_HOSTED_HOSTED_INTERNAL_H
#include <distlab/trial.h>

#include "engine/containers/rows.h"
#include "engine/protocol/hosted/hosted.h"
#include "engine/protocol/hosted/pieces.h"
#include "engine/protocol/stores/stores.h"
#include "engine/protocol/workloads/workload.h"
#include "engine/protocol/open_load.h"
#include "engine/swarm/majority.h"

enum { TABLE_TRACE, TABLE_HISTORY, TABLE_SERIES, TABLE_RESULTS, TABLE_POOLS };
enum { ROLE_SERVER, ROLE_CLIENT, ROLE_SERVICE };
enum { TIMER_NAMED, TIMER_THINK, TIMER_WAIT, TIMER_COUNT };
enum {
    TIMER_TIMEOUT = TIMER_WAIT
}; /* of a server's call; reuses a clients' timer, which servers do not need */
enum { NOTE_TEXT, NOTE_WRITE, NOTE_STATEMENT, NOTE_STOP };
enum { LIST_MESSAGES, LIST_TIMERS, LIST_NOTES, LIST_LANES };
enum { BROKEN_NONE, BROKEN_INVARIANT, BROKEN_WORKLOAD };
enum { STORAGE_SYNC, STORAGE_ASYNC };
enum { INVARIANTS_MAX = 250 }; /* limit for the host and the workload together */

/* Payloads. A message carries the key of its body, and a NOTE_TEXT the key of its text. A NOTE_WRITE precedes
 * each write, with the key and the length of the bytes that go to disk. A NOTE_STATEMENT carries the key of
 * what a server says. A NOTE_STOP ends the run, and carries the key of its text for the trace. */
static inline uint64_t payload_key(const dlab_message *message) { return message->b; }
static inline uint64_t record_key(const dlab_record *record) { return record->b; }
static inline uint64_t row_key(const dlab_trace_row *row) { return (uint64_t)row->b; }
static inline uint32_t write_length(const dlab_message *note) { return note->a; }

static inline void note_text(dlab_outputs *out, const dlab_piece *text)
{
    dlab_remark(out, NOTE_TEXT, 0, text->key);
}

static inline void note_write(dlab_outputs *out, const dlab_piece *bytes)
{
    dlab_remark(out, NOTE_WRITE, bytes->length, bytes->key);
}

typedef struct hosted_params {
    int64_t nodes, clients;
    double client_rate, client_pace, op_timeout;
    dlab_disks disks;
    dlab_costs costs;
    dlab_trial_params trial;
    double sample_interval;
    int32_t storage; /* STORAGE_* */

    /* Only for a component (store.h). */
    int32_t node_class;
    dlab_phrase node_classes, node_extras;
    double value_size, retry_timeout;
    dlab_driver driver;
} hosted_params;

/* The number of clients of a run with a workload, also if the parameter is None. */
int64_t dlab_hosted_client_count(const hosted_params *params);

typedef struct hosted_metrics {
    int32_t verdict_code;
    int64_t violated;
    dlab_ratio availability, success_ratio;
    double throughput;
    dlab_histogram latency;
    int64_t operations, messages;
    dlab_ratio messages_per_op, server_messages_per_op;
    double bytes;
    int64_t handler_calls;
    double stable_latency_median, stable_latency_max;
    int64_t stuck;
    double broken_at;
    dlab_violations invariants;
    dlab_ratio is_valid;
    bool valid;
} hosted_metrics;

typedef struct history_row {
    double time;
    int64_t process, client, node;
    int32_t type;
    bool final;
    int64_t body;
} history_row;

typedef struct series_row {
    double time, throughput, availability, latency_mean, message_rate;
    int64_t running;
} series_row;

typedef struct results_row {
    dlab_string name;
    double value;
} results_row;

/* The state of a server, client or service. The 64-bit members are keys of interned byte strings (pieces.h),
 * or 0 for none. */
typedef struct hosted_node {
    uint64_t disk;      /* what is durable on the disk */
    uint64_t persisted; /* what was last handed to the disk */
    uint64_t state;     /* for a service, the number of its state; for a client, its open request */
    uint32_t lane;
    uint32_t sequence; /* of a client: requests so far */
} hosted_node;

/* A setup request of a client. The client's server gets it after each start. */
typedef struct hosted_request {
    uint32_t client;
    const dlab_piece *body;
} hosted_request;

/* What a simulation knows of a client. */
typedef struct hosted_client {
    int64_t since, process;
    int64_t waited_ns;     /* from when its open request was due until it was sent */
    uint32_t last_arrived; /* the highest id of its messages that have reached their server */
    bool final;            /* its open request belongs to the final phase */
    bool is_measured;      /* its open request was due between `warmup` and `duration` */
} hosted_client;

typedef struct hosted_tally {
    double ended, served, ok, latency; /* latency: the sum over the served requests, in s */
} hosted_tally;

/* A request that began between `warmup` and `duration`, and has ended. */
typedef struct hosted_sample {
    int64_t began_at_ns, latency_ns;
    bool served, ok;
    bool was_followed; /* the run went on for its sake */
} hosted_sample;

/* A simulation under way. */
typedef struct hosted_run {
    dlab_ctx *ctx;
    hosted_metrics *metrics;
    dlab_trial trial;
    hosted_client *clients;
    bool *running;            /* for each server, whether it was running at the last check */
    int64_t *restarted_at_ns; /* for each server, its first restart; INT64_MAX: there was none */
    bool has_tested_restart;  /* at the end: a restarted server has replied to a later request */
    bool has_asked_restarted; /* at the end: a server that clients address has restarted */
    bool stepped;             /* a server has taken a step since the last check */
    bool has_started_server;  /* a server has started or restarted since the last check */
    uint32_t finished;        /* clients that will ask no more */
    int64_t instant, repeats; /* the time of the last step of a server; steps at that time */
    size_t sweep_at;          /* total bytes of the pieces at which garbage is next collected */
    hosted_tally healed;      /* requests that began after the faults had ended */
    hosted_tally window;      /* requests for the next row of the series */
    int64_t window_start;
    uint64_t window_sent;
    int64_t longest_timer;   /* the longest timer that a server has set, in ns */
    int64_t longest_timeout; /* the same for timeouts of calls, which count only once they delay a server */
    bool has_long_timeout_fired; /* one that is longer than the time to settle */
    double duration;             /* s, as given; the parameter grows if following prolongs the faults */
    uint64_t open_requests;      /* measured ones that have been sent */
    uint64_t carried_in;         /* requests of the warm-up that were served in the measured time */
    dlab_open_load load;         /* used if there is a client_rate */
    int64_t next_turn;  /* as_maelstrom: the earliest time of an operation that no client has taken */
    int64_t follow_ups; /* as_maelstrom: requests that continued an operation */
    bool is_stopped;    /* a server has ended the run */
    int64_t stopped_at_ns;
    DLAB_TYPED_ROWS(hosted_sample) samples; /* in the order in which the requests ended */
    int unsettled; /* the invariant that had to hold in the end and does not; -1: none */
    dlab_majority_test majority;
    struct store_disk *disks; /* of the servers; NULL: their writes need no bookkeeping (store_disk.c) */
    dlab_core plain;          /* the core whose servers wait for their disks, and whose clients are its own */
} hosted_run;

/* The step of a server under way. */
typedef struct hosted_step {
    dlab_outputs *out; /* NULL if no step is in progress */
    hosted_node *self;
    uint32_t node;
} hosted_step;

/* What a server has said about a subject. */
typedef struct hosted_statement {
    const dlab_piece *value;
    uint32_t node;
} hosted_statement;

/* What the servers have said in this run. */
typedef struct hosted_agreement {
    /* Interned subjects and values, which are never garbage-collected. A subject's `remark` is 1 + its row in
     * `first`, or 0. */
    dlab_pieces texts;
    DLAB_TYPED_ROWS(hosted_statement) first; /* the first statement about each subject */
    bool is_newly_broken;                    /* there was a disagreement since the last check */
    char why[640];                           /* the first disagreement in a sentence, or "" */
} hosted_agreement;

/* The use of a pool by one server, or the sum over all servers. */
typedef struct hosted_pool_meter {
    const dlab_piece *name; /* its owner is 1 + the server, or 0 for the sum */
    size_t sum;             /* the row of the sum */
    int64_t busy, changed_at_ns, served, timeouts;
    double places, most_places; /* of all keys: in this incarnation; in any */
    double busy_ns, waited_ns;
} hosted_pool_meter;

typedef struct hosted_pools {
    dlab_pieces names; /* the `remark` of each is 1 + its row */
    DLAB_TYPED_ROWS(hosted_pool_meter) meters;
    int64_t from_ns, until_ns; /* the measured time */
} hosted_pools;

struct dlab_hosted {
    dlab_model model; /* must come first: a run casts its model to this struct */
    dlab_hosted_host host;
    double value_size; /* bytes of a value on the test bed; elsewhere 0 */
    dlab_memory memory;
    const dlab_node_workload *workload; /* NULL: there are no clients */
    const char *invariants[INVARIANTS_MAX + 2];
    int host_invariants;
    int agreement_invariant; /* the index of "nodes_agree" */

    /* The following members belong to one run. */
    dlab_error err;
    hosted_params p;
    uint32_t servers, clients;
    hosted_run *run;            /* NULL: none is under way */
    struct hosted_store *store; /* NULL unless it is a component (store.h) */
    dlab_core core;
    hosted_step step;
    dlab_buffer names; /* rows of DLAB_HOSTED_NAME_BYTES */
    dlab_pieces pieces;
    DLAB_TYPED_ROWS(dlab_label) lists[DLAB_PIECE_LISTS]; /* each ended by a NULL name */
    dlab_trace_schema schema;
    dlab_stores stores;
    dlab_workload_run workload_run;
    DLAB_TYPED_ROWS(hosted_request) setup;
    dlab_reader reader;
    dlab_json_out text, results;
    dlab_workload_run_verdict verdict;
    hosted_agreement agreement;
    hosted_pools pools;
    dlab_hosted_outcome outcome;
    char promise_why[640]; /* for the outcome, if a promise is broken */
};

static inline dlab_hosted *hosted_of(const dlab_core *core)
{
    return (dlab_hosted *)(uintptr_t)core->config; /* casting away const is safe: only one thread uses it */
}
static inline dlab_bytes bytes_of(const dlab_piece *piece)
{
    return piece != NULL ? (dlab_bytes){ piece->bytes, piece->length } : (dlab_bytes){ NULL, 0 };
}

/* A function below that returns an error code has also recorded the error in hosted->err. */

/* Discard the last run and prepare the next one. */
int dlab_hosted_begin(dlab_hosted *hosted, const hosted_params *params, hosted_run *run);
/* Intern bytes as a piece. Returns NULL after an error. */
dlab_piece *dlab_hosted_piece(dlab_hosted *hosted, uint32_t owner, const void *bytes, size_t length);
/* Record the code that a callback returned, and copy any error to the run's context. Returns its code. */
int dlab_hosted_propagate(dlab_hosted *hosted, int code);
/* Send a message with this body, and with the default size. */
void dlab_hosted_post(const dlab_hosted *hosted, dlab_outputs *out, uint32_t to, const dlab_piece *body);

/* store_values.c: the bytes that the values in a message add to its text on the test bed. */
double dlab_hosted_store_value_bytes(const dlab_hosted *hosted, const char *text);

/* Returns an error unless a step is in progress and has space for two more outputs and the core's own. */
int dlab_hosted_may_act(dlab_hosted *hosted);

/* hosted_agreement.c: compare the statement with this key, which a server makes now, with the first statement
 * about the same subject. */
int dlab_hosted_hear_statement(dlab_hosted *hosted, uint32_t node, uint64_t key);
/* Discard the statements of the last run. */
void dlab_hosted_forget_statements(dlab_hosted *hosted);

/* The core, without its `check` (hosted_step.c). */
dlab_core dlab_hosted_core(dlab_hosted *hosted);

/* Find the host's workload by its name (hosted_workload.c). */
int dlab_hosted_choose_workload(dlab_hosted *hosted, dlab_error *err);
/* Open hosted->workload_run, and list its setup requests. */
int dlab_hosted_open_workload(dlab_hosted *hosted);
/* Intern a copy of `body` whose msg_id is `sequence`. Returns NULL after an error. */
dlab_piece *dlab_hosted_with_msg_id(dlab_hosted *hosted, dlab_bytes body, uint32_t sequence);
/* Is the body of this key the reply to the request with this number? */
bool dlab_hosted_answers(dlab_hosted *hosted, uint64_t key, uint32_t sequence);
/* Fill in hosted->outcome. `broken` is the host's violated invariant or -1. The workload checks the history
 * if `checks`. */
int dlab_hosted_conclude(dlab_hosted *hosted, int broken, bool checks);
/* Could the workload's invariant have held if the nodes had had more time? */
bool dlab_hosted_is_about_progress(const char *invariant);
/* The index of an invariant of the workload in hosted->invariants. */
int dlab_hosted_invariant(const dlab_hosted *hosted, const char *name);

/* hosted_promises.c, in the order of a run. The second is the trial's hook `heal`. */
void dlab_hosted_state_assumptions(dlab_hosted *hosted);
int dlab_hosted_test_majority(void *hosted, dlab_world *world);
void dlab_hosted_await_settling(dlab_hosted *hosted, dlab_world *world);
/* Amend the outcome, and then the swarm's verdict, if a promise is broken and nothing worse. */
void dlab_hosted_conclude_promises(dlab_hosted *hosted, dlab_world *world);
void dlab_hosted_report_promises(const dlab_hosted *hosted, dlab_swarm_run *swarm);

/* hosted_reach.c: make the verdict of a simulation unknown if it has reached too little. */
int dlab_hosted_conclude_reach(dlab_hosted *hosted);

/* hosted_clients.c: the step of a client. */
int dlab_hosted_client_step(dlab_hosted *hosted, uint32_t node, hosted_node *self, const dlab_input *in,
                            dlab_outputs *out);
/* A server gets this message. Tell the workload if it is a copy of a client's request. */
void dlab_hosted_note_arrival(dlab_hosted *hosted, const dlab_message *message);

/* The trial's hook `open`: the measured requests that are under way, and 1 if some wait for a client. */
uint64_t dlab_hosted_open_requests(void *arg, const dlab_world *world);
/* Count these requests as failed, when following has given them up: only their timeout can end them. */
void dlab_hosted_fail_open_requests(dlab_hosted *hosted);
/* The trial's hooks `measured` and `heal`. */
void dlab_hosted_measured(void *arg, dlab_world *world, int64_t end);
int dlab_hosted_heal(void *arg, dlab_world *world);
/* Begin the open load, if there is a client_rate. The world is open. */
int dlab_hosted_begin_load(dlab_hosted *hosted, dlab_world *world);

/* Fill in the trial of a run that has begun (hosted_run.c). */
int dlab_hosted_prepare_trial(dlab_hosted *hosted);
/* The model's `run`. */
int dlab_hosted_run(const void *params, void *metrics, dlab_ctx *ctx);
/* Copy the error of the run's context to hosted->err. */
int dlab_hosted_take_error(dlab_hosted *hosted);
/* Charge `work` steps to the run's budget, and write the rows of the series that are due. */
int dlab_hosted_charge(dlab_hosted *hosted, uint64_t work);

/* The label of a name in a list, or -1 after an error (hosted_trace.c). */
int dlab_hosted_label_of(dlab_hosted *hosted, int list, const char *name, size_t length);
/* The hook `relabel` of the core. */
bool dlab_hosted_relabel(const dlab_core *core, dlab_record *record);
/* Write the trace of a simulation to its table. */
int dlab_hosted_emit_trace(dlab_hosted *hosted);

#endif
