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
 * A worker can crash before each step; the broker then delivers the command again. dlab_inbox_step is the
 * whole handler. The simulation and the search of all schedules both call it. */
#ifndef DISTLAB_MESSAGING_IDEMPOTENT_CONSUMER_IDEMPOTENT_CONSUMER_H
#define DISTLAB_MESSAGING_IDEMPOTENT_CONSUMER_IDEMPOTENT_CONSUMER_H
#include <distlab/vocabulary.h>

#define DLAB_INBOX_OPERATIONS(X) \
    X(INBOX_ADD, "add")          \
    X(INBOX_SET, "set")          \
    X(INBOX_CAS, "cas")          \
    X(INBOX_UPSERT, "upsert") X(INBOX_ADD_IF_NEWER, "add_if_newer") X(INBOX_FETCH, "fetch")
#define DLAB_INBOX_STORES(X)  \
    X(INBOX_NO_STORE, "none") \
    X(INBOX_TABLE, "table") X(INBOX_WINDOW, "window") X(INBOX_BLOOM, "bloom") X(INBOX_CUCKOO, "cuckoo")
#define DLAB_INBOX_GUARDS(X)            \
    X(INBOX_TRANSACTION, "transaction") \
    X(INBOX_CHECK_THEN_ACT, "check_then_act") X(INBOX_RECORD_FIRST, "record_first") X(INBOX_LEASE, "lease")
#define DLAB_INBOX_INVARIANTS(X) X(INBOX_AT_MOST_ONCE, "at_most_once") X(INBOX_NOTHING_LOST, "nothing_lost")

/* What a step did: its name in a table, and in a schedule. */
#define DLAB_INBOX_RESULTS(X)                                                        \
    X(INBOX_FETCHED, "fetch", "reads the balance at the source")                     \
    X(INBOX_NOT_FOUND, "look_up", "does not find the key")                           \
    X(INBOX_CLAIMED, "claim", "claims the key")                                      \
    X(INBOX_BLOCKED, "wait", "waits for the key")                                    \
    X(INBOX_SKIPPED, "skip", "finds the key and skips the command")                  \
    X(INBOX_REJECTED, "reject", "finds the key with another payload and reports it") \
    X(INBOX_APPLIED, "apply", "applies the command")                                 \
    X(INBOX_COMMITTED, "commit", "commits key and effect")                           \
    X(INBOX_IGNORED, "ignore", "ignores the command because of its version")         \
    X(INBOX_RECORDED, "record", "records the key")                                   \
    X(INBOX_ACKNOWLEDGED, "acknowledge", "acknowledges")                             \
    X(INBOX_CRASHED, "crash", "crashes")

enum { DLAB_INBOX_OPERATIONS(DLAB_CODE) };
enum { DLAB_INBOX_STORES(DLAB_CODE) };
enum { DLAB_INBOX_GUARDS(DLAB_CODE) };
enum { DLAB_INBOX_RESULTS(DLAB_CODE) };
enum { INBOX_UNBROKEN, DLAB_INBOX_INVARIANTS(DLAB_CODE) };
enum {
    INBOX_READ = 1,
    INBOX_CHECK = 2,
    INBOX_CLAIM = 4,
    INBOX_APPLY = 8,
    INBOX_RECORD = 16
};                                           /* parts of a step */
enum { INBOX_FREE, INBOX_HELD, INBOX_DONE }; /* states of a key */
enum { INBOX_DIGEST_BYTES = 16, INBOX_GENERATIONS_MAX = 16, INBOX_DEFAULT_WINDOW = 86400 };

typedef struct dlab_inbox_params {
    int32_t operation, store, guard;
    bool external_effect, compare_payload;
    double lease, dedup_window, key_bytes, filter_error;
    int64_t filter_keys, generations, commands, accounts, crashes_max;
    double arrival_rate, duplicate, concurrent_share, reorder, key_reuse, crash_probability;
    dlab_distribution delay, duplicate_delay, reorder_delay, service, store_delay;
} dlab_inbox_params;

typedef struct dlab_inbox_metrics {
    dlab_ratio missed_duplicates, false_drops, wrong_accounts, newer_reads;
    int64_t deliveries, double_effects, lost, mismatches, evicted_keys, balance, ledger_error;
    double memory;
    dlab_histogram added_latency;
    dlab_violations invariants;
} dlab_inbox_metrics;

typedef struct dlab_inbox_row {
    double time;
    int64_t command, delivery, account;
    int32_t step;
    int64_t balance;
} dlab_inbox_row;

extern const dlab_field dlab_inbox_fields[], dlab_inbox_metric_fields[], dlab_inbox_columns[];

typedef struct dlab_inbox_key {
    uint32_t state, payload;
} dlab_inbox_key;
typedef struct dlab_inbox_account {
    uint32_t balance, version; /* the version is the highest one applied */
    uint32_t source;           /* the balance at the producer */
} dlab_inbox_account;
typedef struct dlab_inbox_command {
    uint32_t payload, version;
    uint8_t deliveries, passes, effects, rejected; /* the ledger: no decision of the handler depends on it */
} dlab_inbox_command;
typedef struct dlab_inbox_worker {
    uint32_t position, fetched; /* zero when a delivery begins */
} dlab_inbox_worker;

/* All that one step can touch. */
typedef struct dlab_inbox_turn {
    dlab_inbox_worker *worker;
    dlab_inbox_command *command;
    dlab_inbox_key *key;
    dlab_inbox_account *account;
} dlab_inbox_turn;

/* The parts of the worker's next step; 0: it acknowledges. */
unsigned dlab_inbox_next(const dlab_inbox_params *p, const dlab_inbox_worker *worker);

/* Take that step, or crash instead, and return the result. A step that is blocked changes nothing. */
int dlab_inbox_step(const dlab_inbox_params *p, dlab_inbox_turn t, bool crashes);

/* Has the command had no effect, without an error and without a later balance that includes it? */
bool dlab_inbox_lost(const dlab_inbox_params *p, const dlab_inbox_command *c, const dlab_inbox_account *a);

/* Simulate design p and hold it to the promises of `intended`. Output table 0 gets a row for each step. */
int dlab_inbox_run(const dlab_inbox_params *p, const dlab_inbox_params *intended, dlab_inbox_metrics *m,
                   dlab_ctx *ctx);

/* The design as a machine for an explorer. */
int dlab_inbox_target(const dlab_inbox_params *p, struct dlab_target *out, dlab_arena *arena,
                      dlab_error *err);

/* Closed forms for these columns; NaN where none holds. */
#define DLAB_INBOX_LAWS "missed_duplicates", "false_drops", "balance", "newer_reads"
int dlab_inbox_law(const dlab_inbox_params *p, double *values, dlab_ctx *ctx);

static inline bool dlab_inbox_filters(const dlab_inbox_params *p)
{
    return p->store == INBOX_BLOOM || p->store == INBOX_CUCKOO;
}

#endif
