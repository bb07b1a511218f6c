/* Small systems to explore, by name: machines written by hand, and protocols of the simulator. */
#ifndef DISTLAB_LAB_SCHEDULE_EXPLORER_TARGETS_H
#define DISTLAB_LAB_SCHEDULE_EXPLORER_TARGETS_H
#include <distlab/cluster.h>
#include <distlab/model.h>

#include "models/lab/schedule_explorer/specs/machines.h"
#include "components/raft/bugs.h"

/* X(CODE, name, default number of processes) */
#define DLAB_SYSTEMS(X)                        \
    X(TWO_PHASE_COMMIT, "two_phase_commit", 5) \
    X(PAXOS, "paxos", 3)                       \
    X(PHILOSOPHERS, "philosophers", 5)         \
    X(TOKEN_RING, "token_ring", 4)             \
    X(BOUNDED_BUFFER, "bounded_buffer", 3)     \
    X(THREADS, "threads", 3)                   \
    X(RAFT, "raft", 3)
enum {
#define X(code, name, processes) DLAB_SYSTEM_##code,
    DLAB_SYSTEMS(X)
#undef X
};

/* The planted bugs of all systems. Each name belongs to one system. */
#define DLAB_SYSTEM_BUGS(X)        \
    DLAB_PAXOS_PLANTED(X)          \
    DLAB_PHILOSOPHERS_PLANTED(X)   \
    DLAB_TOKEN_RING_PLANTED(X)     \
    DLAB_BOUNDED_BUFFER_PLANTED(X) \
    DLAB_THREADS_PLANTED(X)        \
    DLAB_RAFT_PLANTED(X)

/* Parameters, as a model holds them: DLAB_GROUP(params, system, dlab_system_choice_fields). */
typedef struct dlab_system_choice {
    int32_t system, system_bug;
    int64_t processes, steps, constraints, ballots, capacity, head_start;
} dlab_system_choice;
extern const dlab_field dlab_system_choice_fields[];

/* Check that the parameters fit the system. */
int dlab_system_choice_check(const dlab_system_choice *choice, dlab_error *err);

/* Build the system: a machine, or a protocol that dlab_cluster_open turns into one. It lives as long as the
 * arena. */
int dlab_system_open(const dlab_system_choice *choice, dlab_target *out, dlab_arena *arena, dlab_error *err);

#endif
