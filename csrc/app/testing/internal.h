/* What the files behind <distlab/test.h> share. A tester holds the memory and the disk of each node at fixed
 * addresses, and gives a node one step at a time. Three drivers choose the steps: the world (run.c), the
 * explorer (search_target.c), and a schedule (play.c), which repeats and shortens every violation. */
#ifndef DISTLAB_APP_TESTING_INTERNAL_H
#define DISTLAB_APP_TESTING_INTERNAL_H
#define DLAB_TEST_KEEP_ASSERT
#include <distlab/test.h>

#include <setjmp.h>

#include <distlab/clients.h>

#include "engine/sim/assumptions.h"
#include "engine/containers/rows.h"
#include "engine/explorer/visited.h"

enum { SIZE_CLASSES = 128, DISK_BLOCK = 256, WORDS_MAX = 32, WORD_BYTES = 48, TEXT_BYTES = 256 };
enum { SECTOR_MAX = 1 << 20 };
enum { FIRST_TIMER = DLAB_CLIENT_GIVE_UP + 1 }; /* a core numbers the clients' timers first */
enum { KIND_REQUEST = DLAB_TEST_KINDS_MAX, KIND_REPLY, KIND_REDIRECT };
enum { VIOLATED, NOT_LINEARIZABLE, NO_PROGRESS }; /* the invariants of the core */

#define OUTSIDE_STATE                                                                                 \
    "The nodes depend on something outside of the test, such as a global variable, rand(), the real " \
    "time, memory from malloc(), or bytes without a value"
#define SECTOR_FIELD \
    .unit = "byte", .dflt = 512, .min = 8, .max = SECTOR_MAX, .doc = "What the disk writes whole."
#define CAUSE_HISTORY "the history is not linearizable"

/* What a crash loses. The user's state and the heap follow it, see memory.c. */
typedef struct node_memory {
    uint32_t used;               /* bytes, from the start of this struct */
    uint32_t free[SIZE_CLASSES]; /* the offset of the first free block of each size; 0: none */
    uint32_t armed, role;        /* a bit for each timer; 1 + the index of a word */
    int64_t due[DLAB_TEST_TIMERS_MAX];
} node_memory;

/* What a crash keeps. The synced bytes of the disk follow it. */
typedef struct node_past {
    int64_t clock;
    uint64_t draws;                           /* random numbers since the clock last moved */
    uint32_t attempts[DLAB_TEST_CLIENTS_MAX]; /* the latest request of each client, to drop its copies */
} node_past;

typedef struct test_node {
    bool up, has_started;
    unsigned char *mapped;
    node_memory *memory;
    node_past *past;
    unsigned char *written, *is_dirty; /* the disk as the node reads it; a flag for each block */
    size_t disk_used;                  /* both images are zero from here on */
    DLAB_TYPED_ROWS(uint32_t) dirty;
    /* If writes can tear: those since the last sync in their order, cut at the ends of sectors (disk.c). */
    DLAB_TYPED_ROWS(unsigned char) journal;
    uint32_t pieces;
} test_node;

/* A play opens by starting all nodes, except those that the first steps call absent. */
typedef enum step_kind {
    STEP_START,
    STEP_MESSAGE,
    STEP_TIMER,
    STEP_REQUEST,
    STEP_CRASH,
    STEP_ABSENT
} step_kind;
/* The number of a crash step. CRASH_TEARS + k keeps the first k + 1 pieces of the journal. */
enum { CRASH_KEEPS_SYNCED, CRASH_LOSES_DISK, CRASH_TEARS };
typedef struct test_step {
    step_kind kind;
    uint32_t node;
    uint32_t number;      /* of a timer; of a message, in the order of sending; of a crash, CRASH_* */
    uint32_t crash_point; /* the node crashes at this one of the step, counted from 1; 0: at none */
    int64_t now;
    dlab_test_request request;
} test_step;

typedef struct test_message {
    uint32_t from, to, kind, length;
    uint32_t earlier; /* 1 + the number of the one before it on its link */
    bool arrived;
    size_t offset; /* in `bodies` */
} test_message;

/* Without `messages`, steps name messages by their numbers in the play. With them, a step takes the most
 * similar message, so that the schedule survives the deletion of earlier steps. */
typedef struct test_schedule {
    DLAB_TYPED_ROWS(test_step) steps;
    DLAB_TYPED_ROWS(test_message) messages;
    DLAB_TYPED_ROWS(unsigned char) bodies;
} test_schedule;

typedef struct test_fact {
    uint64_t key, topic, value; /* topic: 1 + the index of a word */
} test_fact;

typedef struct test_violation {
    uint64_t kind; /* equal for violations with the same cause; 0: none */
    char text[DLAB_ERROR_TEXT];
} test_violation;

/* What the network of a run could do, and so what a shortened schedule may do. */
typedef struct test_network {
    bool duplicates, fifo, loses;
} test_network;

#ifdef _WIN32
typedef jmp_buf test_exit;
#else
typedef sigjmp_buf test_exit;
#endif

typedef struct dlab_tester {
    dlab_test test; /* with its defaults */
    dlab_memory memory;
    dlab_arena arena;
    dlab_error err;
    dlab_test_result result;
    const char **kinds, **timers;
    uint32_t kind_count, timer_count;
    char words[WORDS_MAX][WORD_BYTES]; /* topics and roles */
    dlab_assumptions assumptions;
    unsigned char never_fail[DLAB_TEST_NODES_MAX];
    uint32_t word_count, state_end, heap_start; /* offsets from the node_memory */
    test_node nodes[DLAB_TEST_NODES_MAX];
    dlab_outputs outputs; /* of a play */
    struct test_signals *signals;

    /* Of a run or a play. */
    uint64_t key;
    bool timeless;        /* a node's clock moves only when one of its timers fires */
    bool searching;       /* facts are outputs, messages have no numbers, and the driver calls `check` */
    bool clockless;       /* a search leaves clocks out of its states until a node reads one */
    uint32_t sector;      /* bytes that the disk writes whole; 0: writes never tear */
    bool guessed_message; /* a step of the play may have got another message than it names */
    test_network network;
    test_fact *facts; /* a hash table */
    size_t fact_count, fact_capacity;
    test_violation violation;
    uint32_t sent, opening;             /* messages so far; the steps that start the nodes */
    uint64_t steps, behaviour, content; /* fingerprints of the outputs, without and with their bytes */
    test_schedule *record;              /* NULL: steps are not kept */

    /* Of a step. */
    test_step step;
    test_node *node; /* NULL in the callbacks that belong to no node */
    dlab_message message;
    unsigned char *body, *described; /* aligned copies of a message, for the callbacks */
    dlab_outputs *out;
    bool inside, has_acted; /* in a callback; it has done something that outlasts a crash */
    bool has_written;       /* to the disk, or synced it */
    uint32_t crash_points;
    double crash_chance; /* at each of them */
    bool syncs_tear;     /* in a run, a crash during a sync keeps a random part of the writes */
    dlab_chooser *chooser;
    dlab_rng *crash_rng;
    test_exit exit;
    const volatile uintptr_t *frame_mark; /* on the stack below the callback, see guard.c */
    void *signal_stack;

    /* For the report. */
    int64_t wall_offset;  /* ns by which the wall clock of the step under way is ahead; only in a swarm */
    bool read_wall_clock; /* in that step */
    bool read_clock, drew_numbers, sent_message, sent_pointer, telling;
    uint64_t crashes, facts_seen, told_from, told_until;
    FILE *scene;
    uint64_t scene_events;
    bool has_handled;         /* a node has got a message, a timer or a request */
    uint32_t asked, answered; /* a bit for each kind of operation */
} dlab_tester;

static inline void *state_of(const test_node *n)
{
    return (char *)n->memory + (sizeof *n->memory + 15) / 16 * 16;
}
static inline unsigned char *synced_of(const test_node *n) { return (unsigned char *)(n->past + 1); }
static inline bool has_ended(const dlab_tester *t)
{
    return t->violation.kind != 0 || t->err.code != DLAB_OK;
}

static inline bool has_valid_client_and_kind(const dlab_test_request *r)
{
    return r->client < DLAB_TEST_CLIENTS_MAX && r->kind <= DLAB_TEST_CAS;
}

static inline void add_to_behaviour(dlab_tester *t, uint64_t a, uint64_t b)
{
    t->behaviour = dlab_fingerprint_mix(dlab_fingerprint_mix(t->behaviour + a + 1) + b);
}

/* --- tester.c */

/* Open a tester, let `work` fill its result, and close it. */
dlab_test_result dlab_tester_with(const dlab_test *test, const char *text,
                                  void (*work)(dlab_tester *t, const char *text));
/* Print a warning for each of these settings that has no effect. */
int dlab_tester_warn_of_unused(dlab_tester *t, const dlab_model *model, const void *settings,
                               const dlab_pool *pool);
/* Forget the last run. */
void dlab_tester_reset(dlab_tester *t, uint64_t key);
/* promises.c: check what the test assumes and promises, and set `assumptions`. */
int dlab_tester_read_promises(dlab_tester *t);
bool dlab_tester_is_recovering(const dlab_tester *t, uint32_t node);
/* Do the assumptions let this node crash now? Not for a search, which has only one node in memory. */
bool dlab_tester_may_crash(const dlab_tester *t, uint32_t node);

/* The index of a topic or role; it leaves the callback if there are too many. */
uint32_t dlab_tester_word(dlab_tester *t, const char *word);

/* --- guard.c */

int dlab_tester_guard(dlab_tester *t);
void dlab_tester_unguard(dlab_tester *t);
/* Run the user's code in `body`. It returns early after a violation, an error or a crash point. */
void dlab_tester_call(dlab_tester *t, void (*body)(dlab_tester *t));
__attribute__((noreturn)) void dlab_tester_leave(dlab_tester *t);
/* Leave the callback with an error. */
__attribute__((noreturn, format(printf, 2, 3))) void dlab_tester_refuse(dlab_tester *t, const char *format,
                                                                        ...);
/* The tester whose node is calling this function. With NULL for its name, the result may be NULL. */
dlab_tester *dlab_tester_of_node(const char *function);
__attribute__((format(printf, 3, 4))) void dlab_tester_violate(dlab_tester *t, const char *cause,
                                                               const char *format, ...);

/* --- memory.c, disk.c, facts.c */

int dlab_tester_open_nodes(dlab_tester *t);
void dlab_tester_close_nodes(dlab_tester *t);
size_t dlab_tester_heap_used(const dlab_tester *t, const test_node *n);
void dlab_tester_clear_memory(const dlab_tester *t, test_node *n);
/* Set the error if a node has written beyond its state; if this address lies beyond one. */
void dlab_tester_check_state(dlab_tester *t, const test_node *n);
bool dlab_tester_refuse_gap(dlab_tester *t, const void *address);
void dlab_tester_forget_facts(dlab_tester *t);
void dlab_tester_clear_disk(test_node *n);
void dlab_tester_forget_writes(test_node *n);
/* Leave on the disk what a crash of this CRASH_* kind keeps. */
void dlab_tester_crash_disk(const dlab_tester *t, test_node *n, uint32_t kind);
/* At the end of a callback: the crash points that keep a part of the writes which are not synced. */
void dlab_tester_tear_after_step(dlab_tester *t);
/* Note that these bytes of `written` may differ from the synced ones. */
int dlab_tester_mark_dirty(dlab_tester *t, test_node *n, size_t offset, size_t size);

/* --- node.c */

/* Take a step; `message` is that of a STEP_MESSAGE, with a = 1 if it is known to be a copy. A node that meets
 * a crash point is down afterwards. */
void dlab_tester_step(dlab_tester *t, const test_step *step, const dlab_message *message, dlab_outputs *out);
void dlab_tester_check(dlab_tester *t, bool settled);
/* Leave the callback unless the step has space for one more output with these bytes. */
void dlab_tester_check_space(dlab_tester *t, size_t bytes);

/* --- core.c */

/* The nodes and their clients as a protocol core. `serve` takes the inputs of the nodes. */
typedef struct test_core {
    dlab_core core;
    dlab_client_rules clients;
    dlab_tester *tester;
    void *driver;
    void (*serve)(const struct test_core *c, void *state, const test_step *step, const dlab_input *in,
                  dlab_outputs *out);
} test_core;
void dlab_tester_core(test_core *c, size_t state_bytes);
dlab_test_request dlab_tester_request_of(const dlab_message *m);
/* Has the node had this request before? It is noted. */
bool dlab_tester_is_copy(const dlab_tester *t, const test_step *step);
/* The payloads of a reply. */
static inline uint32_t reply_sequence(const dlab_message *m) { return m->a; }
static inline uint32_t reply_value(const dlab_message *m) { return (uint32_t)m->b; }

/* --- play.c, shrink.c */

/* The steps first .. end - 1 of a schedule, and one more, are left out. */
typedef struct test_gap {
    size_t first, end, other;
} test_gap;
#define NO_GAP ((test_gap){ 0, 0, SIZE_MAX })

/* Play a schedule from the start until a violation. The steps that were possible go to `played`. */
void dlab_tester_play(dlab_tester *t, const test_schedule *schedule, test_gap gap, test_schedule *played);
int dlab_tester_add_message(dlab_tester *t, test_schedule *s, const dlab_message *m, const void *body);
void dlab_tester_free_schedule(dlab_tester *t, test_schedule *s);
/* Replace a schedule by a shorter one with this kind of violation. False: it does not have that violation. */
bool dlab_tester_shrink(dlab_tester *t, test_schedule *s, uint64_t kind);

/* --- replay.c, runs.c */

/* Write the result's `replay`. False: the schedule is too long for it. */
bool dlab_tester_write_replay(dlab_tester *t, const test_schedule *s);
/* If DISTLAB_REPLAY names this test, its value; else NULL, with a remark if it names another. */
const char *dlab_tester_wanted_replay(const dlab_test *test);
/* Repeat the run that the text after "run." names. */
void dlab_tester_replay_run(dlab_tester *t, const char *text);

/* --- swarm.c */

/* Do these settings of a search say strategy=swarm? An unknown strategy sets the error. */
bool dlab_tester_wants_swarm(dlab_tester *t, const char *text);
/* Search with a swarm, and fill the result. */
void dlab_tester_swarm(dlab_tester *t, const char *text);
/* Repeat the run that the text after "swarm." names. */
void dlab_tester_replay_swarm(dlab_tester *t, const char *text);

/* --- report.c */

__attribute__((format(printf, 2, 3))) void dlab_tester_print(const dlab_tester *t, const char *format, ...);
/* Between these, steps are printed as they are taken: the last ones up to `until`, or all with UINT64_MAX. */
void dlab_tester_begin_telling(dlab_tester *t, uint64_t until);
void dlab_tester_end_telling(dlab_tester *t);
/* Play and print a schedule, and fill the result. */
void dlab_tester_tell_schedule(dlab_tester *t, const test_schedule *s, bool whole);
/* Do so for a schedule that dlab_tester_shrink has made from a run. */
void dlab_tester_tell_shortened(dlab_tester *t, const test_schedule *s);
void dlab_tester_tell_step(dlab_tester *t);
void dlab_tester_tell_send(dlab_tester *t, const dlab_message *m);
/* Something that the node does in its step. `event` is its name in a scene, or NULL. */
__attribute__((format(printf, 3, 4))) void dlab_tester_tell(dlab_tester *t, const char *event,
                                                            const char *format, ...);
void dlab_tester_print_replay(const dlab_tester *t);
void dlab_tester_describe_request(const dlab_test_request *r, char *text, size_t size);

#endif
