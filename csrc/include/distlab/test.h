/* Test your own C code under faults. Describe a node by callbacks, and make one call:
 *
 *     const dlab_test test = { .name = "election", .start = start, .receive = receive, .timer = timer };
 *     assert(dlab_test_search(&test, "strategy=swarm").passed);
 *     assert(dlab_test_search(&test, "crashes=1").passed);
 *
 * A violation is printed with a short schedule and a line that replays it. docs/test_your_c_code.md is the
 * guide. This header stands alone, also in C++. A process runs one test at a time. */
#ifndef DISTLAB_TEST_H
#define DISTLAB_TEST_H
/* Without its assertions every test would pass, so they stay on in a release build. */
#undef NDEBUG
#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#ifdef __cplusplus
extern "C" {
#endif

#pragma GCC visibility push(default) /* code under test may be a shared library */

#define DLAB_MS INT64_C(1000000) /* times are in ns */

enum { DLAB_TEST_NODES_MAX = 64, DLAB_TEST_CLIENTS_MAX = 16, DLAB_TEST_KEYS_MAX = 64 };
enum { DLAB_TEST_TIMERS_MAX = 13, DLAB_TEST_KINDS_MAX = 1024 };
enum { DLAB_TEST_READ, DLAB_TEST_WRITE, DLAB_TEST_CAS };

/* An operation on a register, which holds 0 at first. It may be copied into messages and onto the disk. */
typedef struct dlab_test_request {
    uint32_t client, sequence; /* clients count from 0, and the operations of each from 1 */
    uint32_t kind, key;
    uint32_t value, expected; /* a compare-and-set stores `value` if the register holds `expected` */
    uint32_t redirects;
} dlab_test_request;

/* The code under test. It needs `name`, and `start` or `request`. Callbacks of a node get its state. */
typedef struct dlab_test {
    const char *name;
    uint32_t nodes;     /* number of nodes; 0 means 3 */
    size_t state_bytes; /* size of a node's state, which is zeroed at each start; 0 means 4096 */
    /* Names of the kinds of messages and of the timers, in the order of their numbers: "ask, grant". */
    const char *messages, *timers;
    void (*start)(void *state); /* at the beginning, and after each crash */
    void (*receive)(void *state, uint32_t from, uint32_t kind, const void *body, size_t size);
    void (*timer)(void *state, uint32_t timer);
    /* If this is set, the test has clients. What they see must be linearizable, and after the faults they
     * must get answers. An operation is delivered at most once, to one node, unless that node redirects
     * it. */
    void (*request)(void *state, const dlab_test_request *request);
    bool cas; /* clients also ask for compare-and-sets */
    /* Check the invariants. It is called after every step. A node that is down has the state NULL. */
    void (*check)(const void *const *states);
    /* Check what must eventually hold after the faults of a run have ended, such as convergence. */
    void (*settled)(const void *const *states);
    /* The content of a message for a printed schedule, such as "term 2". */
    void (*describe)(uint32_t kind, const void *body, size_t size, char *text, size_t capacity);
    size_t message_max, heap_bytes, disk_bytes; /* 0: 4 KiB, 16 MiB, 16 MiB */
    const char *scene; /* a violation is written to this .json file, for `distlab show` */
    FILE *out;         /* NULL: stdout */
    /* Random faults and searches leave at most this many nodes down or recovering at once; 0: any number. A
     * node is recovering while its role is "recovering"; see dlab_node_show. */
    uint32_t down_max;
    uint64_t never_fail; /* a bit for each node that they never crash or pause: 1 << 0 for node 0 */
    /* "majority": some client is served while a majority of the nodes is up and connected, even if other
     * faults last. Only a swarm checks it. */
    const char *progress;
} dlab_test;

typedef enum dlab_test_verdict {
    DLAB_TEST_PASSED,
    DLAB_TEST_VIOLATED,
    DLAB_TEST_INCOMPLETE, /* no violation, but a limit was reached or too little was answered */
    DLAB_TEST_ERROR       /* a mistake in the test or its settings, or code that does not repeat itself */
} dlab_test_verdict;

typedef struct dlab_test_result {
    dlab_test_verdict verdict;
    bool passed;             /* the verdict is DLAB_TEST_PASSED */
    uint64_t runs, failures; /* failures: runs with a violation */
    uint64_t states;         /* of a search, except a swarm */
    uint64_t steps;          /* of the printed schedule */
    char text[400];          /* the violation, the limit or the error */
    char replay[4096];       /* for dlab_test_replay */
} dlab_test_result;

/* Make many seeded runs under faults. Settings replace the defaults: "runs=500, loss=0.1"; NULL: none. */
dlab_test_result dlab_test_runs(const dlab_test *test, const char *settings);

/* Look for a schedule that fails. "strategy=swarm" makes runs that draw their own load and faults. Without a
 * strategy, it tries every schedule within bounds such as "timeouts=2, crashes=1". */
dlab_test_result dlab_test_search(const dlab_test *test, const char *settings);

/* Play and print one schedule. If the environment variable DISTLAB_REPLAY names a test, dlab_test_runs and
 * dlab_test_search only replay that schedule. */
dlab_test_result dlab_test_replay(const dlab_test *test, const char *replay);

/* The number of the node whose callback is running, from 0; and the number of nodes. */
uint32_t dlab_node_id(void);
uint32_t dlab_node_count(void);

/* Send a copy of these bytes. It may arrive late, twice or never. */
void dlab_node_send(uint32_t to, uint32_t kind, const void *body, size_t size);

/* Send a copy of these bytes to all other nodes. */
void dlab_node_broadcast(uint32_t kind, const void *body, size_t size);

/* Send a copy of these bytes to all nodes, including this one. */
void dlab_node_send_all(uint32_t kind, const void *body, size_t size);

/* Set a timer to fire once, after a time from `least` to `most` ns. This replaces the timer if it is already
 * running. dlab_node_cancel_timer stops it. */
void dlab_node_set_timer(uint32_t timer, int64_t least, int64_t most);
void dlab_node_cancel_timer(uint32_t timer);

/* The node's monotonic clock, in ns; 0 outside of a node. */
int64_t dlab_node_now(void);

/* The node's wall clock, in ns from the start. It shows the same as the monotonic clock, except in a swarm,
 * which lets it jump once it has been read. */
int64_t dlab_node_wall(void);

/* Random numbers from the run: 64 bits, or 0 .. RAND_MAX. Outside of a node, dlab_node_rand calls rand(). */
uint64_t dlab_node_random(void);
int dlab_node_rand(void);

/* The node's heap, which a crash empties. Outside of a node these use the heap of the C library. */
void *dlab_node_malloc(size_t size);
void *dlab_node_calloc(size_t count, size_t size);
void *dlab_node_realloc(void *block, size_t size);
char *dlab_node_strdup(const char *text);
void dlab_node_free(void *block);

/* The node's disk, which is zero at first. A crash loses what was not synced, and can come during a sync.
 * With crash_disk=torn, the first of those writes may survive, the last of them in part. */
void dlab_node_read(size_t offset, void *bytes, size_t size);
void dlab_node_write(size_t offset, const void *bytes, size_t size);
void dlab_node_sync(void);

/* Answer a client, from any node, with the value that a read or a compare-and-set has found. For a write,
 * any value will do. */
void dlab_node_reply(const dlab_test_request *request, uint32_t value);

/* Carry out an operation on DLAB_TEST_KEYS_MAX registers, and return the value for dlab_node_reply. */
uint32_t dlab_node_apply(const dlab_test_request *request, uint32_t *registers);

/* Tell a client to ask another node. If `node` is this node or not a valid number, such as -1, the client
 * asks the node after this one. */
void dlab_node_redirect(const dlab_test_request *request, int node);

/* It is a violation if any nodes ever give two values for one topic and key: ("leader", term, id). */
void dlab_node_agree(const char *topic, uint64_t key, uint64_t value);

/* Report a violation, as a failed assert does. */
__attribute__((noreturn, format(printf, 1, 2))) void dlab_node_fail(const char *format, ...);

/* Add a line to a printed schedule. */
__attribute__((format(printf, 1, 2))) void dlab_node_note(const char *format, ...);

/* Say what the node is now, for schedules and scenes. A fault aimed at the leader strikes a node whose role
 * is "leader", and a swarm aims faults at each change. */
void dlab_node_show(const char *role);

/* What a failed assert calls: in a node it is a violation, and elsewhere it aborts as usual. */
__attribute__((noreturn)) void dlab_node_assert_failed(const char *condition, const char *file, unsigned line,
                                                       const char *function);

#if defined(__linux__) && !defined(DLAB_TEST_KEEP_ASSERT)
/* The __assert_fail of glibc and musl. A definition in the program takes precedence over theirs. */
__attribute__((weak, noreturn)) void dlab_assert_fail(const char *, const char *, unsigned,
                                                      const char *) __asm__("__assert_fail");
void dlab_assert_fail(const char *condition, const char *file, unsigned line, const char *function)
{
    dlab_node_assert_failed(condition, file, line, function);
}
#endif

#pragma GCC visibility pop
#ifdef __cplusplus
}
#endif

/* Compile C sources with `-DDLAB_TEST_REPLACE_LIBC -include distlab/test.h`, and they use the node's heap,
 * random numbers and clocks without a change. time, gettimeofday and CLOCK_REALTIME then read the node's
 * wall clock, and all other clocks its monotonic clock. Both count from a fixed date. */
#if defined(DLAB_TEST_REPLACE_LIBC) && !defined(__cplusplus)
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>
#define DLAB_TEST_EPOCH_NS (INT64_C(1700000000000) * DLAB_MS)

/* In place of clock_gettime, with DLAB_TEST_REPLACE_LIBC. */
static inline int dlab_libc_read_clock(bool is_wall, struct timespec *to)
{
    const int64_t ns = DLAB_TEST_EPOCH_NS + (is_wall ? dlab_node_wall() : dlab_node_now());
    *to = (struct timespec){ .tv_sec = (time_t)(ns / 1000000000), .tv_nsec = (long)(ns % 1000000000) };
    return 0;
}

/* The same for the monotonic clock. */
static inline int dlab_libc_clock_gettime(struct timespec *to) { return dlab_libc_read_clock(false, to); }

/* In place of gettimeofday. */
static inline int dlab_libc_gettimeofday(struct timeval *to)
{
    struct timespec now;
    (void)dlab_libc_read_clock(true, &now);
    *to = (struct timeval){ .tv_sec = now.tv_sec, .tv_usec = (int)(now.tv_nsec / 1000) };
    return 0;
}

/* In place of time. */
static inline time_t dlab_libc_time(time_t *to)
{
    struct timespec now;
    (void)dlab_libc_read_clock(true, &now);
    if (to != NULL) *to = now.tv_sec;
    return now.tv_sec;
}

#undef strdup
#define malloc dlab_node_malloc
#define calloc dlab_node_calloc
#define realloc dlab_node_realloc
#define strdup dlab_node_strdup
#define free dlab_node_free
#define rand dlab_node_rand
#define random() ((long)(dlab_node_random() >> 33))
#define clock_gettime(clock, to) dlab_libc_read_clock((clock) == CLOCK_REALTIME, to)
#define gettimeofday(to, zone) ((void)(zone), dlab_libc_gettimeofday(to))
#define time(to) dlab_libc_time(to)
#endif
#endif
