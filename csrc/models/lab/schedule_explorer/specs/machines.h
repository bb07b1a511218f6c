/* State machines written by hand: small systems whose number of states is known. Each takes a configuration,
 * which must live as long as the machine. It is correct unless `bug` names one of the defects in its PLANTED
 * list. */
#ifndef DISTLAB_LAB_SCHEDULE_EXPLORER_SPECS_MACHINES_H
#define DISTLAB_LAB_SCHEDULE_EXPLORER_SPECS_MACHINES_H
#include <distlab/machine.h>

/* Two-phase commit with this number of resource managers. */
enum { DLAB_MANAGERS_MAX = 8 };
typedef struct dlab_two_phase {
    uint32_t managers;
} dlab_two_phase;
dlab_machine dlab_two_phase_machine(const dlab_two_phase *config);

/* Single-decree Paxos. Goal: a value is chosen. */
#define DLAB_PAXOS_PLANTED(X)                                                                     \
    X(PROMISE_FORGOTTEN, "promise_forgotten", "An acceptor votes in a ballot below its promise.") \
    X(VOTES_IGNORED, "votes_ignored", "A leader proposes any value, whatever was voted for.")     \
    X(QUORUMS_APART, "quorums_apart", "Half of the acceptors are a quorum, so two need not meet.")
#define DLAB_PAXOS_BUGS(X) X(NONE, "none", "Paxos as it should be.") DLAB_PAXOS_PLANTED(X)
enum {
#define X(code, name, doc) DLAB_PAXOS_BUG_##code,
    DLAB_PAXOS_BUGS(X)
#undef X
};
enum { DLAB_ACCEPTORS_MAX = 5, DLAB_BALLOTS_MAX = 4, DLAB_VALUES_MAX = 3 };
typedef struct dlab_paxos {
    uint32_t acceptors, values, ballots;
    int32_t bug;
} dlab_paxos;
dlab_machine dlab_paxos_machine(const dlab_paxos *config);

/* Dining philosophers; every second one takes the right fork first. Goal: somebody eats. */
#define DLAB_PHILOSOPHERS_PLANTED(X)                                                      \
    X(LEFT_FIRST, "left_first", "Every philosopher takes the left fork first and waits.") \
    X(POLITE, "polite", "As left_first, but whoever finds the right fork taken puts the left one back.")
#define DLAB_PHILOSOPHERS_BUGS(X) \
    X(NONE, "none", "Not all philosophers take their forks in the same order.") DLAB_PHILOSOPHERS_PLANTED(X)
enum {
#define X(code, name, doc) DLAB_PHILOSOPHERS_BUG_##code,
    DLAB_PHILOSOPHERS_BUGS(X)
#undef X
};
enum { DLAB_PHILOSOPHERS_MAX = 16 };
typedef struct dlab_philosophers {
    uint32_t philosophers;
    bool one_apart; /* only the first philosopher takes the right fork first */
    uint32_t who;   /* the goal: 0: somebody eats; k: the k-th philosopher eats */
    int32_t bug;
} dlab_philosophers;
dlab_machine dlab_philosophers_machine(const dlab_philosophers *config);

/* Dijkstra's detection of termination on a ring. Goal: once all nodes are passive, node 0 knows it. */
#define DLAB_TOKEN_RING_PLANTED(X)                                                                        \
    X(STAYS_WHITE, "stays_white", "A node stays white when it activates one the token has yet to leave.") \
    X(STAYS_BLACK, "stays_black", "A black node stays black when it passes the token on.")
#define DLAB_TOKEN_RING_BUGS(X) X(NONE, "none", "The detection as it should be.") DLAB_TOKEN_RING_PLANTED(X)
enum {
#define X(code, name, doc) DLAB_TOKEN_RING_BUG_##code,
    DLAB_TOKEN_RING_BUGS(X)
#undef X
};
enum { DLAB_RING_NODES_MAX = 8 };
typedef struct dlab_token_ring {
    uint32_t nodes;
    bool any_start; /* the first action chooses any state with a black token; else all start active */
    int32_t bug;
} dlab_token_ring;
dlab_machine dlab_token_ring_machine(const dlab_token_ring *config);

/* Producers and consumers that share a buffer. */
#define DLAB_BOUNDED_BUFFER_PLANTED(X) \
    X(SINGLE_NOTIFY, "single_notify", "All threads wait in one set, and any one of it wakes.")
#define DLAB_BOUNDED_BUFFER_BUGS(X) \
    X(NONE, "none", "Producers wake consumers, and consumers producers.") DLAB_BOUNDED_BUFFER_PLANTED(X)
enum {
#define X(code, name, doc) DLAB_BOUNDED_BUFFER_BUG_##code,
    DLAB_BOUNDED_BUFFER_BUGS(X)
#undef X
};
enum { DLAB_BUFFER_THREADS_MAX = 8, DLAB_BUFFER_CAPACITY_MAX = 255 };
typedef struct dlab_bounded_buffer {
    uint32_t producers, consumers, capacity;
    bool wake_all; /* one set of waiting threads, and all of them wake */
    int32_t bug;
} dlab_bounded_buffer;
dlab_machine dlab_bounded_buffer_machine(const dlab_bounded_buffer *config);

/* Threads that take a number of steps each, in any order. */
#define DLAB_THREADS_PLANTED(X) \
    X(ORDER, "order", "The invariant fails if `depth` steps each follow the step before them in `events`.")
#define DLAB_THREADS_BUGS(X) X(NONE, "none", "Every order of steps is right.") DLAB_THREADS_PLANTED(X)
enum {
#define X(code, name, doc) DLAB_THREADS_BUG_##code,
    DLAB_THREADS_BUGS(X)
#undef X
};
enum { DLAB_THREADS_MAX = 8, DLAB_THREAD_STEPS_MAX = 255, DLAB_THREADS_DEPTH_MAX = 4 };
typedef struct dlab_threads {
    uint32_t threads, steps;
    int32_t bug;
    uint32_t depth; /* of the bug: how many ordering constraints it needs */
    struct {
        uint32_t thread, step; /* threads from 0, steps from 1; neighbours are of different threads */
    } events[DLAB_THREADS_DEPTH_MAX + 1];
} dlab_threads;
dlab_machine dlab_threads_machine(const dlab_threads *config);

#endif
