/* Faults as a table: rows that say when, what, to whom and for how long; explicit (`time`) or drawn
 * (`rate`). A drawn row is an alternating renewal process: time to the next fault is exponential with the
 * rate, counted from the end of the last; the share of time without the fault is MTBF / (MTBF + MTTR).
 * With both, the first comes at `time`. Draws come from stream (FAULT, row << 16 | node), two words for each
 * fault; when, whom and how long are drawn from streams seeded by these words, so that a change of one moves
 * none of the others. Faults overlap: cuts and crashes are counted, factors multiply, shares add up as
 * independent losses, and what is left after the last one has ended is exactly what was there before. */
#ifndef DISTLAB_FAULTS_H
#define DISTLAB_FAULTS_H
#include <distlab/core.h>
#include <distlab/model.h>

struct dlab_faults;

/* X(CODE, name): what `node`, `peer`, `members` and `amount` mean:
 *   crash: power fails, restart after the duration with the disk as `disk` says.
 *   pause: the node stops (garbage collection, a suspended machine) and later goes on where it was.
 *   slow: its processing and its disk take `amount` times as long.
 *   partition: `members` on one side, everybody else on the other; members blank: a random minority, the
 *   node in it if there is one.
 *   isolate: the node against everybody else. one_way: nothing from node to peer (peer blank: to anybody).
 *   partial: node and peer cannot talk (peer blank: one drawn), everybody else can.
 *   bridge: two halves that only `node` can reach; members blank: half of the others in order of ids.
 *   majority_ring: nodes on a ring in order of ids; each hears a majority around it, no two the same (as
 *   Jepsen's majorities-ring).
 *   flapping: like isolate, cut and healed again every `amount` seconds.
 *   clog: messages from node to peer are held until it ends. slow_link: node to peer takes `amount` times as
 *   long. degrade: node to peer loses a share `amount` more. Peer blank: to all others.
 *   gray: the node loses a share `amount` of the messages of kind `message` it sends. Peer blank: to anybody.
 *   clock_jump: the wall clock jumps by `amount` s. clock_drift: the rate is `amount` ppm for the duration.
 *   disk_full, disk_error: every write is refused, or fails. disk_slow: fsync takes `amount` times as long.
 *   disk_rot: a bit flips in each of `amount` sectors.
 *   repair: the faults of the node end now, whichever row began them; with a peer, those of their link.
 *   load: the arrival rate is `amount` times as high. It has no node, and a fixed time and duration. No host
 *   carries it out: the arrivals follow it, see dlab_load_rule in model.h. */
#define DLAB_FAULTS(X)                \
    X(CRASH, "crash")                 \
    X(PAUSE, "pause")                 \
    X(SLOW, "slow")                   \
    X(PARTITION, "partition")         \
    X(ISOLATE, "isolate")             \
    X(ONE_WAY, "one_way")             \
    X(PARTIAL, "partial")             \
    X(BRIDGE, "bridge")               \
    X(MAJORITY_RING, "majority_ring") \
    X(FLAPPING, "flapping")           \
    X(CLOG, "clog")                   \
    X(SLOW_LINK, "slow_link")         \
    X(DEGRADE, "degrade")             \
    X(GRAY, "gray")                   \
    X(CLOCK_JUMP, "clock_jump")       \
    X(CLOCK_DRIFT, "clock_drift")     \
    X(DISK_FULL, "disk_full")         \
    X(DISK_ERROR, "disk_error")       \
    X(DISK_SLOW, "disk_slow")         \
    X(DISK_ROT, "disk_rot")           \
    X(REPAIR, "repair")               \
    X(LOAD, "load")

enum {
#define X(code, name) DLAB_FAULT_##code,
    DLAB_FAULTS(X)
#undef X
};

/* Whom a row strikes: the node it names, one drawn for each fault, each node by a process of its own,
 * whoever leads at that moment (nobody when nobody does), or one drawn from those that are up and do not
 * lead. */
#define DLAB_TARGETS(X) \
    X(NODE, "node") X(RANDOM, "random") X(EACH, "each") X(LEADER, "leader") X(FOLLOWER, "follower")
enum {
#define X(code, name) DLAB_TARGET_##code,
    DLAB_TARGETS(X)
#undef X
};

enum { DLAB_FAULT_ROWS_MAX = 10000 };

/* One row of the table `faults`; blank cells: -1, amount INFINITY (a table not yet read: NaN, INT64_MIN).
 *
 * As text, `at` stands for time and `lasts` for duration. `node`, `peer` and `members` also take names and
 * the roles leader and follower: "kind=crash, node=db, at=5s, lasts=2s", "kind=partition,
 * members=leader|follower, at=1s". */
typedef struct dlab_fault_row {
    double time; /* s; blank: drawn with `rate` */
    double rate; /* 1/s, in the time without the fault; blank: once, at `time` */
    int32_t kind, target;
    int64_t node;               /* blank: the target says */
    int64_t peer;               /* blank: all others */
    int64_t members;            /* bit i: node i (of the first 62); blank: see above */
    dlab_distribution duration; /* s; off: until the run ends */
    double amount;
    int64_t message; /* kind of message that a gray node loses; blank: all */
    int32_t disk;    /* what a crash leaves: DLAB_KEEPS */
    /* Instead of node, peer and members. In the rows of an open plan, only roles remain here. */
    dlab_phrase node_name, peer_name, member_names;
    bool by_hand; /* it is not counted in `row` of the others' streams, so it changes none of their draws */
} dlab_fault_row;

extern const dlab_table dlab_faults_table;

/* A field of type table reference that a model holds: DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD). */
#define DLAB_FAULTS_FIELD                                                                        \
    .table = &dlab_faults_table,                                                                 \
    .doc = "What goes wrong and when: rows of kind, time or rate, target and duration; none by " \
           "default.",                                                                           \
    .group = "Faults"

/* Faults that strike at a rate, without a plan, as a model holds them: DLAB_GROUP(params, rates,
 * dlab_fault_rate_fields). Each server crashes and pauses by itself; partitions strike all of them. */
typedef struct dlab_fault_rates {
    double crash_rate, partition_rate, pause_rate; /* 1/s */
    dlab_distribution restart, partition, pause;   /* how long each lasts, s */
    int32_t crash_disk;                            /* DLAB_KEEP_* */
} dlab_fault_rates;
extern const dlab_field dlab_fault_rate_fields[];

/* The same as rows of a plan, of which there are at most DLAB_FAULT_RATES: one for each rate above 0. Returns
 * how many. */
enum { DLAB_FAULT_RATES = 3 };
size_t dlab_fault_rate_rows(const dlab_fault_rates *rates, dlab_fault_row *rows);

enum { DLAB_SIDE_NODES = 1024 };

/* What a fault strikes: decided once, when it begins. */
typedef struct dlab_blow {
    int32_t kind;
    uint32_t nodes, victim, peer;        /* DLAB_NO_NODE: none, all others */
    uint64_t side[DLAB_SIDE_NODES / 64]; /* of a partition or bridge: a bit for each member */
    uint64_t *wide_side; /* stands for `side` if there are more than DLAB_SIDE_NODES nodes; NULL otherwise */
    /* Of a fault of shared machines: that fault, and the machine of each node. They decide the links. */
    const struct dlab_blow *of_machines;
    const uint8_t *machine_of;
} dlab_blow;

/* One process: a row of the plan, for one node when its target is each. */
typedef struct dlab_fault {
    uint32_t row, node;    /* node: DLAB_NO_NODE unless the row or its target each names it */
    bool active, striking; /* striking: its effects are there now (of a flapping one, every other time) */
    int64_t toggle_at;     /* when a flapping one changes; -1: not flapping */
    uint64_t order;        /* the how many-th fault of the run it is */
    dlab_rng rng;
    uint64_t words[2]; /* of this fault */
    dlab_blow blow;
    int64_t ends_at; /* ns; INT64_MAX: never */
    bool repaired;   /* a fault of it has ended early, so that the host may still call for that end */
} dlab_fault;

#define DLAB_FAULTS_OF_DISKS                                                                 \
    (1u << DLAB_FAULT_DISK_FULL | 1u << DLAB_FAULT_DISK_ERROR | 1u << DLAB_FAULT_DISK_SLOW | \
     1u << DLAB_FAULT_DISK_ROT)

/* Who carries a plan out. A world does so for protocols; a model that runs on a scheduler alone (services,
 * workers, caches) gives three functions and says which kinds it knows. */
typedef struct dlab_fault_host {
    void *self; /* handed to each function */
    dlab_ctx *ctx;
    const char *name; /* for errors */
    uint32_t nodes;   /* faults strike 0 .. nodes - 1 */
    uint32_t kinds;   /* what can happen here, 1u << DLAB_FAULT_* each */
    int64_t (*now)(void *self);
    /* Call dlab_faults_begin, or dlab_faults_end where it ends, with this process at this time. */
    int (*at)(void *self, int64_t time, bool ends, uint32_t node, size_t process);
    /* The effects of a fault begin or end: fault->blow says what it strikes, its row how hard. */
    int (*strike)(void *self, struct dlab_faults *faults, const dlab_fault *fault, bool begins);
    uint32_t (*leader)(void *self); /* DLAB_NO_NODE: nobody leads now; NULL: there are no leaders */
    /* Can a fault of a follower strike this node, unless it leads? NULL: if the plan has neither crashed nor
     * paused it. */
    bool (*follows)(void *self, uint32_t node);
    /* The name of a node, or NULL. Neighbours may share one, as the replicas of a service do. A row with that
     * name becomes a row for each of them, and "name.2" is the third. NULL: nodes have no names. */
    const char *(*node_name)(void *self, uint32_t node);
    /* For each of the rows `more`, its number in the parameter `faults`; NULL: they are the model's own. */
    const uint32_t *more_numbers;
    bool works_ahead; /* it begins faults before the run gets there, and calls dlab_faults_reached then */
    /* The name of an assumption that this fault would break now, or NULL; optional. */
    const char *(*objection)(void *self, int32_t kind, uint32_t node);
} dlab_fault_host;

typedef struct dlab_faults {
    dlab_fault_host host;
    const dlab_fault_row *rows;
    size_t row_count;
    dlab_sampler *durations; /* of the rows */
    dlab_fault *processes;
    size_t count, made; /* processes; those made so far */
    uint64_t begun;     /* faults so far */
    int64_t *rates;     /* per node: the clock's ppb before a clock_drift; NULL: there never was one */
    bool healed;
    const struct dlab_fault_roles *roles; /* for each row; NULL: no row has names */
    struct dlab_fault_origin *origins;    /* for each row: what the account of the run knows it as */
    int64_t leader_lost; /* ns: when a row took the leader away for good, until there is a new one; else 0 */
} dlab_faults;

/* Rules for one row, and for the rows of a plan, against a world of `nodes` nodes (node and peer exist,
 * amount fits kind). What a row refuses whatever the world, it refuses for DLAB_NODES_MAX. */
int dlab_fault_check(const dlab_fault_row *row, uint32_t nodes, dlab_error *err);
int dlab_faults_check(const dlab_fault_row *rows, size_t count, uint32_t nodes, dlab_error *err);

/* The same for the rows a parameter refers to: for the check() of a model. */
int dlab_faults_check_plan(dlab_ref plan, uint32_t nodes, const dlab_pool *pool, dlab_error *err);

/* Does a plan have rows of any of these kinds, 1u << DLAB_FAULT_* each? What a model promises, warns of or
 * knows in closed form may depend on it. */
bool dlab_faults_has(dlab_ref plan, const dlab_pool *pool, uint32_t kinds);

/* Does a crash of the plan lose a disk? */
bool dlab_faults_lose_disks(dlab_ref plan, const dlab_pool *pool);

/* Read a plan and schedule the first fault of each process; `more` are rows of the model's own, if any.
 * The plan's rows enter the account of the run: the call warns of one that strikes in no run, unless that is
 * by chance. */
int dlab_faults_open(dlab_faults *f, dlab_ref plan, const dlab_fault_row *more, size_t more_count,
                     const dlab_fault_host *host);

/* Process k begins its fault now, or ends it: the host calls them when it was asked to. A fault that flaps
 * begins again and again, with numbers from f->count on. */
int dlab_faults_begin(dlab_faults *f, size_t k);
int dlab_faults_end(dlab_faults *f, size_t k);

/* Begin nothing more. The faults under way last as long as their rows say. */
void dlab_faults_stop(dlab_faults *f);

/* End everything now and begin nothing more: the second phase of a run, which demands progress. */
int dlab_faults_heal(dlab_faults *f);

/* Say when the run ends, in ns, so that the warning about a row that comes too late can tell. */
void dlab_faults_close(const dlab_faults *f, int64_t end);

/* For a host that works ahead: the run has got to a fault of process k. */
void dlab_faults_reached(dlab_faults *f, size_t k);

/* A new leader has taken over. The call warns if a row took the old one away for good in the warm-up, and
 * that has ended by now. Only the run can know that a numbered node was the leader. */
void dlab_faults_failed_over(dlab_faults *f);

/* The amounts of all faults of this kind under way at a node, multiplied: how many times slower it is. */
double dlab_faults_factor(const dlab_faults *f, int32_t kind, uint32_t node);

#endif
