/* Workloads for nodes that users write: what clients ask, and whether the replies are acceptable. Formats,
 * checks and result keys are those of Maelstrom (doc/workloads.md, doc/protocol.md).
 *
 * A workload knows nothing of networks and clocks. A dlab_workload_run is one use of it, by a driver:
 *
 *     open; for each phase, for each client: request, invoke, (send the body, wait), reply, and again; check
 *
 * In SETUP and FINAL, each client sends requests until `request` has no more for it. MAIN lasts as long as
 * the driver likes. FINAL comes after the faults have ended and the nodes have had time to settle. There are
 * at least as many clients as nodes, and client c talks to node c % nodes. Bodies have no msg_id: the driver
 * adds it and matches in_reply_to. Making a request is separate from invoking it, so that the explorer can
 * replay a path into a fresh run, with the requests of the workload's `alphabet`. */
#ifndef DISTLAB_PROTOCOL_WORKLOADS_WORKLOAD_H
#define DISTLAB_PROTOCOL_WORKLOADS_WORKLOAD_H
#include <distlab/history.h>
#include <distlab/random.h>

#include "engine/containers/rows.h"
#include "engine/protocol/workloads/body.h"
#include "engine/protocol/workloads/cited_calls.h"

enum { DLAB_WORKLOAD_SETUP, DLAB_WORKLOAD_MAIN, DLAB_WORKLOAD_FINAL };
enum { DLAB_WORKLOAD_RESULTS = 48, DLAB_WORKLOAD_WHY = 600 };

typedef struct dlab_workload_run dlab_workload_run;

/* One request and what became of it. */
typedef struct dlab_workload_run_call {
    int32_t client, node, phase;
    int32_t outcome;   /* DLAB_HISTORY_OK, _FAIL, _INFO; _INVOKE while it is open */
    int64_t call, ret; /* ns; ret is DLAB_NEVER while it is open */
    /* Positions among all calls and returns; `returned` is DLAB_NO_EVENT while the call is open. */
    uint32_t called, returned;
    int64_t error;    /* code of an error reply; -1: none */
    uint32_t request; /* id of the body's text in the run's history */
    uint32_t f;       /* the operation's name in the history; by default the request's type */
    dlab_value key, argument, result;
    bool hidden;     /* left out of the history and the counts; the default in SETUP */
    bool is_copied;  /* its node may get the request twice; see dlab_workload_run_note_copy */
    bool follows_up; /* set by the driver: counted as one operation with the client's previous call */
} dlab_workload_run_call;

/* How many requests of one sort were made, and how many succeeded. */
enum { DLAB_WORKLOAD_TALLIES = 24 };
typedef struct dlab_request_tally {
    char name[40];
    size_t tried, succeeded;
    size_t enough; /* so many tries without a success leave the verdict unknown; 0: no number does */
} dlab_request_tally;

typedef struct dlab_workload_run_verdict {
    bool valid;
    bool unknown;          /* nothing is wrong, but the evidence does not suffice (no final read, say) */
    bool needs_time;       /* what is wrong showed only in FINAL, so more time to settle might mend it */
    int64_t violations;    /* how many things are wrong */
    const char *invariant; /* the first that is violated, one of the workload's or "well_formed"; or NULL */
    char why[DLAB_WORKLOAD_WHY]; /* one sentence, if not valid or unknown */
    dlab_cited_calls cited;      /* the requests that show the first violation */
    dlab_request_tally tallies[DLAB_WORKLOAD_TALLIES];
    int32_t tally_count;
    int32_t count;
    struct {
        const char *name; /* Maelstrom's key, with "-" written as "_"; a static text */
        double value;     /* times in s */
    } results[DLAB_WORKLOAD_RESULTS];
} dlab_workload_run_verdict;

/* The share of the mix (dlab_request_mix) that a request belongs to. */
typedef enum dlab_request_kind {
    DLAB_REQUEST_READ,
    DLAB_REQUEST_UPDATE,
    DLAB_REQUEST_CAS,
    DLAB_REQUEST_IN_EVERY_MIX, /* no option leaves it out */
} dlab_request_kind;

typedef struct dlab_request_type {
    const char *name; /* the "type" of its body */
    dlab_request_kind kind;
} dlab_request_type;

/* The requests among which the clients of a search choose in MAIN. Concurrent requests multiply the states,
 * so an alphabet may restrict some requests to schedules in which each request waits for the previous one. */
typedef struct dlab_workload_run_alphabet {
    const dlab_request_type *types; /* of these requests; ends with a NULL name */
    const char *const *options;     /* the options that a search respects; ends with NULL; or NULL */
    /* Write every body that the client may send next, each followed by dlab_workload_run_end. `fresh` is a
     * number, from 0, that no other request of the schedule gets. The set of bodies may depend on the calls
     * so far, but not on their order. */
    void (*offer)(dlab_workload_run *run, int32_t client, int64_t fresh, dlab_json_out *out);
    /* Describe the alphabet by completing the sentence "A request is ...". */
    void (*describe)(const dlab_workload_run *run, dlab_json_out *out);
} dlab_workload_run_alphabet;

/* The fractions of the requests in MAIN that are reads and compare-and-sets. The rest are other updates. */
typedef struct dlab_request_mix {
    double read_fraction, cas_fraction;
} dlab_request_mix;

/* A workload. Its functions return a code, with the text in run->err. Only `request` and `check` are
 * required. */
typedef struct dlab_node_workload {
    const char *name, *doc;
    const char *const *options;    /* names that it reads from run->options; ends with NULL; or NULL */
    const char *const *invariants; /* names that `check` can give; ends with NULL */
    const char *const *results;    /* names of the results that `check` adds; ends with NULL; or NULL */
    size_t state_size;             /* size of run->state, which starts zeroed */
    bool final_reads;              /* it has requests in FINAL */
    dlab_request_mix mix;          /* the default mix; zero if the workload has no reads and updates */
    int (*open)(dlab_workload_run *run);
    void (*close)(dlab_workload_run *run); /* also after a failed open */
    /* Write the client's next body in canonical form; write nothing if it has none in this phase.
     * `sequence` counts the calls that this client has invoked in this phase. */
    int (*request)(dlab_workload_run *run, int32_t phase, int32_t client, int64_t sequence, dlab_rng *rng,
                   dlab_json_out *out);
    const dlab_workload_run_alphabet *alphabet;
    /* Write request number `sequence` of a client's fixed script for MAIN, or nothing after its end. The
     * script depends only on the arguments and the options. A search follows it if there is no alphabet. With
     * an alphabet, these requests are accepted only in a replay, because schedules stored by version 0.1
     * consist of them. */
    int (*example)(dlab_workload_run *run, int32_t client, int64_t sequence, dlab_json_out *out);
    /* Set the call's `f`, `key` and `argument` for the history. */
    int (*invoke)(dlab_workload_run *run, dlab_workload_run_call *call, dlab_json request);
    /* Called whenever a call ends. call->outcome is already set: OK for the type <request>_ok, FAIL for a
     * definite error, and INFO for another error or a time-out. After a time-out, `reply` is missing. Set
     * call->result, which by default is the argument, and change the outcome if needed. If a field is wrong,
     * call dlab_workload_run_malformed. */
    int (*reply)(dlab_workload_run *run, dlab_workload_run_call *call, dlab_json request, dlab_json reply);
    /* Check the complete history and add to the verdict. It must accept a run that ends at any point. */
    int (*check)(dlab_workload_run *run, dlab_workload_run_verdict *verdict);
    bool any_reply; /* a reply may have any type */
    /* Is the client's next request in MAIN, after a success, a part of the same operation in Maelstrom? */
    bool (*has_follow_up)(const dlab_workload_run *run, int32_t client);
} dlab_node_workload;

typedef struct dlab_workload_run_setup {
    int32_t nodes, clients;
    const char *options; /* a JSON object such as {"topology":"line"}, or NULL */
    /* Called periodically during long checks; a nonzero code ends them. May be NULL. */
    int (*step)(void *user, uint64_t work);
    void *user;
    /* Write unique values even where Maelstrom's workload reuses a few, which can hide a lost write. */
    bool writes_unique_values;
} dlab_workload_run_setup;

struct dlab_workload_run {
    const dlab_node_workload *workload;
    dlab_workload_run_setup setup;
    dlab_json options;
    dlab_request_mix mix;
    void *state;
    dlab_memory *memory;
    dlab_error *err;
    dlab_history history; /* a client gets a new process (its old one + clients) after an unknown outcome */
    DLAB_TYPED_ROWS(dlab_workload_run_call) calls; /* in call order */
    int64_t server_messages, client_messages;      /* messages sent; the driver sets them before the check */
    /* Private. */
    struct dlab_workload_run_client *clients;
    dlab_reader option_reader, request_reader, reply_reader;
    dlab_json_out out, scratch;
    uint32_t places;
    const char *reply_text;
    size_t reply_length;
    int64_t malformed;
    char malformed_why[DLAB_WORKLOAD_WHY];
};

/* All workloads (list.h), ending with NULL. */
extern const dlab_node_workload *const dlab_node_workloads[];
/* The workload of this name, or NULL with DLAB_ENAME. */
const dlab_node_workload *dlab_node_workload_find(const char *name, dlab_error *err);

/* For drivers. An open run must not be moved, and memory and err must outlive it. Close it even if open
 * failed. */
int dlab_workload_run_open(dlab_workload_run *run, const dlab_node_workload *workload,
                           const dlab_workload_run_setup *setup, dlab_memory *memory, dlab_error *err);
void dlab_workload_run_close(dlab_workload_run *run);

/* The next body of a client; *length is 0 if there is none. It is valid until the next body is requested. */
int dlab_workload_run_request(dlab_workload_run *run, int32_t phase, int32_t client, dlab_rng *rng,
                              const char **body, size_t *length);

/* Like dlab_workload_run_request, for the explorer: return request number `sequence` of a client in a phase,
 * regardless of what has been invoked. */
int dlab_workload_run_example(dlab_workload_run *run, int32_t phase, int32_t client, int64_t sequence,
                              const char **body, size_t *length);

/* The bodies of the alphabet that a client may send next, each followed by its DLAB_WORKLOAD_END_* character.
 * They are valid until the next body is requested. */
int dlab_workload_run_offer(dlab_workload_run *run, int32_t client, const char **bodies, size_t *length);
/* Describe the alphabet in words. The text is valid until the next body is requested. */
int dlab_workload_run_describe(dlab_workload_run *run, const char **words, size_t *length);

/* Record that a client sends this body. It must have no open call. `now` is in ns and must never decrease. */
int dlab_workload_run_invoke(dlab_workload_run *run, int32_t phase, int32_t client, int64_t now,
                             const char *body, size_t length);

/* Record the reply to the client's open call. A NULL body means that the client gave up. A malformed reply is
 * a result, not an error. *outcome (may be NULL) is DLAB_HISTORY_OK, _FAIL or _INFO. */
int dlab_workload_run_reply(dlab_workload_run *run, int32_t client, int64_t now, const char *body,
                            size_t length, int32_t *outcome);

/* Note that the network has duplicated a request of this client: its latest if `later` is 0, or the one after
 * which it has made so many others. A refusal answers only one copy, so it leaves the outcome unknown. If the
 * call has already ended, the check changes its outcome. */
void dlab_workload_run_note_copy(dlab_workload_run *run, int32_t client, int64_t later);

/* Was the client's last call a cas that was refused because the key is missing or has another value? That is
 * an answer of a working store. */
bool dlab_workload_run_was_mismatch(const dlab_workload_run *run, int32_t client);

/* Check the run, once, at its end. Open calls get an unknown outcome. The verdict always has all results:
 * first those of dlab_workload_run_results, then the workload's, with NaN where there is no value. */
int dlab_workload_run_check(dlab_workload_run *run, dlab_workload_run_verdict *verdict);
extern const char *const dlab_workload_run_results[];

/* For workloads. */
static inline dlab_workload_run_call *dlab_workload_run_calls(const dlab_workload_run *run)
{
    return run->calls.rows;
}

/* mix.c: set run->mix from the options. */
int dlab_workload_run_open_mix(dlab_workload_run *run);
/* Does the mix have requests of this kind? */
bool dlab_workload_run_sends(const dlab_workload_run *run, dlab_request_kind kind);
/* Draw the kind of a request, with one random number. */
dlab_request_kind dlab_workload_run_draw_kind(const dlab_workload_run *run, dlab_rng *rng);
/* Append a sentence for each kind of request that the options have left out. */
void dlab_workload_run_describe_mix(const dlab_workload_run *run, dlab_json_out *out);

/* For alphabets: end a body, and say whether it may be in a schedule in which requests overlap. */
enum { DLAB_WORKLOAD_END_OVERLAPS = '\n', DLAB_WORKLOAD_END_SEQUENTIAL = '\t' };
void dlab_workload_run_end(dlab_json_out *out, bool overlaps);

/* The number of keys in a search: the value of this option, at most DLAB_WORKLOAD_KEYS_MAX. Without the
 * option, there are DLAB_WORKLOAD_KEYS keys, and only requests for key 0 may overlap with others. */
enum { DLAB_WORKLOAD_KEYS = 2, DLAB_WORKLOAD_KEYS_MAX = 5 };
int64_t dlab_workload_run_keys(const dlab_workload_run *run, const char *option);
bool dlab_workload_run_key_overlaps(const dlab_workload_run *run, const char *option, int64_t key);

/* The keys in words, such as "0 or 1". */
const char *dlab_workload_run_key_words(int64_t keys);
/* Append a sentence about the keys whose requests do not overlap, if there are any. */
void dlab_workload_run_describe_keys(const dlab_workload_run *run, const char *option, dlab_json_out *out);

/* For a single request in SETUP or FINAL: should the client send it? Yes the first time, and again after each
 * failure, up to DLAB_WORKLOAD_TRIES times in all. */
enum { DLAB_WORKLOAD_TRIES = 32 };
bool dlab_workload_run_until_ok(const dlab_workload_run *run, int32_t phase, int32_t client,
                                int64_t sequence);

/* Call dlab_workload_run_unknown if some node has no successful call in FINAL. */
void dlab_workload_run_need_final_reads(const dlab_workload_run *run, dlab_workload_run_verdict *verdict);

/* Add a tally to the verdict, unless it has one of this name. Call dlab_workload_run_unknown if `enough`
 * requests were made and none succeeded: nodes that refuse one type would otherwise pass its checks. */
void dlab_workload_run_tally(dlab_workload_run_verdict *verdict, const char *name, size_t length,
                             size_t tried, size_t succeeded, size_t enough);
/* Tally the requests with this f, of which `tries` are enough. */
enum { DLAB_WORKLOAD_FEW = 5 }; /* fewer failures may be bad luck */
void dlab_workload_run_need_success(const dlab_workload_run *run, uint32_t function, size_t tries,
                                    dlab_workload_run_verdict *verdict);
/* Like dlab_workload_run_need_success with DLAB_WORKLOAD_FEW tries, for requests that the workload has
 * counted itself. `what` names them in the verdict. */
void dlab_workload_run_need_some(const char *what, size_t tried, size_t succeeded,
                                 dlab_workload_run_verdict *verdict);

/* Does this code of an error reply guarantee that the request had no effect? */
bool dlab_error_is_definite(int64_t code);
/* Does the call's error guarantee that, for every copy of its request? */
bool dlab_workload_run_has_failed(const dlab_workload_run_call *call);
/* Before the check: make the outcome unknown of each refused call whose copy came after the reply. */
void dlab_workload_run_allow_for_late_copies(dlab_workload_run *run);

/* Note that the reply being read is wrong, and make the outcome unknown; returns DLAB_OK. The text ends the
 * sentence `n1 answered REQUEST with REPLY, but ...`, for example `"value" must be an integer`. */
__attribute__((format(printf, 3, 4))) int
dlab_workload_run_malformed(dlab_workload_run *run, dlab_workload_run_call *call, const char *format, ...);

/* A JSON value as a value of the history. Objects and fractions become their canonical text. */
int dlab_workload_run_value(dlab_workload_run *run, dlab_json json, dlab_value *value);

/* Read an option: an integer in a range, or the index of one of `names` (ends with NULL). *value is unchanged
 * if the option is not given. */
int dlab_workload_run_option_int(dlab_workload_run *run, const char *name, int64_t least, int64_t most,
                                 int64_t *value);
int dlab_workload_run_option_choice(dlab_workload_run *run, const char *name, const char *const *names,
                                    int32_t *value);

/* Charge work to the driver, so that it can stop a long check. */
static inline int dlab_workload_run_step(dlab_workload_run *run, uint64_t work)
{
    return run->setup.step != NULL ? run->setup.step(run->setup.user, work) : DLAB_OK;
}

/* Set a result. */
void dlab_workload_run_result(dlab_workload_run_verdict *verdict, const char *name, double value);
/* Cite a call as evidence of the violation that is reported next. Only those of the first are kept. */
void dlab_workload_run_cite(dlab_workload_run_verdict *verdict, const dlab_workload_run_call *call);
/* Count one violation. The first one gives the verdict its invariant and its sentence. */
__attribute__((format(printf, 3, 4))) void dlab_workload_run_violation(dlab_workload_run_verdict *verdict,
                                                                       const char *invariant,
                                                                       const char *format, ...);
/* Record that the evidence does not suffice, unless the verdict already has a sentence. */
__attribute__((format(printf, 2, 3))) void dlab_workload_run_unknown(dlab_workload_run_verdict *verdict,
                                                                     const char *format, ...);

#endif
