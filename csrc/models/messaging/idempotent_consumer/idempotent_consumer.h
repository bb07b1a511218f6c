/* A consumer that may receive a command twice, late, or at two of its workers at once.
 *
 * Every command deposits 1 into an account. It has an idempotency key and a version: its position among the
 * commands of that account, which is also the right balance after it. Three choices make a design: the
 * operation that changes the account, the store that remembers keys, and the guard, which is the order of the
 * atomic steps of a worker. Commas separate the steps, and an acknowledgement follows the last:
 *
 *   transaction     insert the key under a unique constraint, commit key and effect together (an inbox)
 *   check_then_act  look the key up, apply, record the key
 *   record_first    record the key unless it exists, apply
 *   lease           claim the key for a limited time, apply, record the key
 *
 * A worker can crash before each step; the broker then delivers the command again.
 * dlab_idempotent_consumer_step is the whole handler. The simulation and the search of all schedules both
 * call it. */
#ifndef DISTLAB_MESSAGING_IDEMPOTENT_CONSUMER_IDEMPOTENT_CONSUMER_H
#define DISTLAB_MESSAGING_IDEMPOTENT_CONSUMER_IDEMPOTENT_CONSUMER_H
#include <distlab/component.h>
#include <distlab/vocabulary.h>

#include "components/fault_timeline/fault_timeline.h"

#define DLAB_IDEMPOTENT_CONSUMER_OPERATIONS(X) \
    X(CONSUMER_ADD, "add")                     \
    X(CONSUMER_SET, "set")                     \
    X(CONSUMER_CAS, "cas")                     \
    X(CONSUMER_UPSERT, "upsert") X(CONSUMER_ADD_IF_NEWER, "add_if_newer") X(CONSUMER_FETCH, "fetch")
#define DLAB_IDEMPOTENT_CONSUMER_STORES(X) \
    X(CONSUMER_NO_STORE, "none")           \
    X(CONSUMER_TABLE, "table")             \
    X(CONSUMER_WINDOW, "window") X(CONSUMER_BLOOM, "bloom") X(CONSUMER_CUCKOO, "cuckoo")
#define DLAB_IDEMPOTENT_CONSUMER_GUARDS(X)       \
    X(CONSUMER_TRANSACTION, "transaction")       \
    X(CONSUMER_CHECK_THEN_ACT, "check_then_act") \
    X(CONSUMER_RECORD_FIRST, "record_first") X(CONSUMER_LEASE, "lease")
#define DLAB_IDEMPOTENT_CONSUMER_INVARIANTS(X) \
    X(CONSUMER_AT_MOST_ONCE, "at_most_once") X(CONSUMER_NOTHING_LOST, "nothing_lost")

/* The result of a step, with its name in a table and its description in a schedule. */
#define DLAB_IDEMPOTENT_CONSUMER_RESULTS(X)                                             \
    X(CONSUMER_FETCHED, "fetch", "reads the balance at the source")                     \
    X(CONSUMER_NOT_FOUND, "look_up", "does not find the key")                           \
    X(CONSUMER_CLAIMED, "claim", "claims the key")                                      \
    X(CONSUMER_BLOCKED, "wait", "waits for the key")                                    \
    X(CONSUMER_SKIPPED, "skip", "finds the key and skips the command")                  \
    X(CONSUMER_REJECTED, "reject", "finds the key with another payload and reports it") \
    X(CONSUMER_APPLIED, "apply", "applies the command")                                 \
    X(CONSUMER_COMMITTED, "commit", "commits key and effect")                           \
    X(CONSUMER_IGNORED, "ignore", "ignores the command because of its version")         \
    X(CONSUMER_RECORDED, "record", "records the key")                                   \
    X(CONSUMER_ACKNOWLEDGED, "acknowledge", "acknowledges")                             \
    X(CONSUMER_CRASHED, "crash", "crashes")

enum { DLAB_IDEMPOTENT_CONSUMER_OPERATIONS(DLAB_CODE) };
enum { DLAB_IDEMPOTENT_CONSUMER_STORES(DLAB_CODE) };
enum { DLAB_IDEMPOTENT_CONSUMER_GUARDS(DLAB_CODE) };
enum { DLAB_IDEMPOTENT_CONSUMER_RESULTS(DLAB_CODE) };
enum { CONSUMER_UNBROKEN, DLAB_IDEMPOTENT_CONSUMER_INVARIANTS(DLAB_CODE) };
enum { CONSUMER_STEPS_TABLE, CONSUMER_SERIES_TABLE };

/* The parts of a step. */
enum { CONSUMER_READ = 1, CONSUMER_CHECK = 2, CONSUMER_CLAIM = 4, CONSUMER_APPLY = 8, CONSUMER_RECORD = 16 };
/* The states of a key. */
enum { CONSUMER_FREE, CONSUMER_HELD, CONSUMER_DONE };
enum { CONSUMER_DIGEST_BYTES = 16, CONSUMER_GENERATIONS_MAX = 16, CONSUMER_NODES = 2 };

typedef struct dlab_idempotent_consumer_params {
    int32_t operation, store, guard;
    bool external_effect, compare_payload;
    double lease, dedup_window, key_bytes, filter_error;
    int64_t filter_keys, generations, commands, accounts, crashes_max;
    double arrival_rate, duplicate, concurrent_share, reorder, key_reuse, crash_probability;
    dlab_distribution delay, duplicate_delay, reorder_delay, service, store_delay;
    dlab_ref faults;
    double interval;
} dlab_idempotent_consumer_params;

typedef struct dlab_idempotent_consumer_metrics {
    dlab_ratio missed_duplicates, false_drops, wrong_accounts, newer_reads, unanswered;
    int64_t deliveries, double_effects, lost, mismatches, evicted_keys, balance, ledger_error;
    double memory;
    dlab_histogram added_latency;
    dlab_violations invariants;
} dlab_idempotent_consumer_metrics;

typedef struct dlab_idempotent_consumer_row {
    double time;
    int64_t command, delivery, account;
    int32_t step;
    int64_t balance;
} dlab_idempotent_consumer_row;

typedef struct dlab_idempotent_consumer_sample {
    double time;
    dlab_ratio offered, throughput, skip_rate;
    int64_t queue_length, double_effects, nodes_up;
} dlab_idempotent_consumer_sample;

extern const dlab_field dlab_idempotent_consumer_fields[], dlab_idempotent_consumer_metric_fields[],
    dlab_idempotent_consumer_columns[], dlab_idempotent_consumer_sample_columns[];

/* Its parameters begin with dlab_idempotent_consumer_params. */
extern const dlab_adapter dlab_idempotent_consumer_adapter;

typedef struct dlab_idempotent_consumer_key {
    uint32_t state, payload;
} dlab_idempotent_consumer_key;
typedef struct dlab_idempotent_consumer_account {
    uint32_t balance, version; /* the version is the highest one applied */
    uint32_t source;           /* the balance at the producer */
} dlab_idempotent_consumer_account;
typedef struct dlab_idempotent_consumer_command {
    uint32_t payload, version;
    uint8_t deliveries, passes, effects, rejected; /* only for the audit; the handler never reads them */
} dlab_idempotent_consumer_command;
typedef struct dlab_idempotent_consumer_worker {
    uint32_t position, fetched; /* zero when a delivery begins */
} dlab_idempotent_consumer_worker;

/* Everything that one step can read or change. */
typedef struct dlab_idempotent_consumer_step_context {
    dlab_idempotent_consumer_worker *worker;
    dlab_idempotent_consumer_command *command;
    dlab_idempotent_consumer_key *key;
    dlab_idempotent_consumer_account *account;
} dlab_idempotent_consumer_step_context;

/* The parts of the worker's next step; 0: it acknowledges. */
unsigned dlab_idempotent_consumer_next(const dlab_idempotent_consumer_params *p,
                                       const dlab_idempotent_consumer_worker *worker);

/* Take that step, or crash instead, and return the result. A step that is blocked changes nothing. */
int dlab_idempotent_consumer_step(const dlab_idempotent_consumer_params *p,
                                  dlab_idempotent_consumer_step_context t, bool crashes);

/* Is the command lost? It is if it had no effect, was not reported as an error, and no later balance includes
 * it. */
bool dlab_idempotent_consumer_lost(const dlab_idempotent_consumer_params *p,
                                   const dlab_idempotent_consumer_command *c,
                                   const dlab_idempotent_consumer_account *a);

/* Simulate the design `p`, and check the invariants that the design `intended` guarantees. */
int dlab_idempotent_consumer_run(const dlab_idempotent_consumer_params *p,
                                 const dlab_idempotent_consumer_params *intended,
                                 dlab_idempotent_consumer_metrics *m, dlab_ctx *ctx);

/* The design as a machine for an explorer. */
int dlab_idempotent_consumer_target(const dlab_idempotent_consumer_params *p, struct dlab_target *out,
                                    dlab_arena *arena, dlab_error *err);

/* Closed forms for these columns; NaN where none holds. */
#define DLAB_IDEMPOTENT_CONSUMER_THEORY_COLUMNS "missed_duplicates", "false_drops", "balance", "newer_reads"
int dlab_idempotent_consumer_theory(const dlab_idempotent_consumer_params *p, double *values, dlab_ctx *ctx);

static inline bool dlab_idempotent_consumer_has_filters(const dlab_idempotent_consumer_params *p)
{
    return p->store == CONSUMER_BLOOM || p->store == CONSUMER_CUCKOO;
}

#endif
