/* What the clients of a run (clients.h) tell about it: how many operations were answered and how fast, and
 * the history of what they asked and saw, which a checker judges.
 *
 * A client that gives up does not know whether its operation took effect: the outcome stays open to the end,
 * and the client goes on as another process (the rule of Jepsen's histories). */
#ifndef DISTLAB_CLIENT_WATCH_H
#define DISTLAB_CLIENT_WATCH_H
#include <distlab/clients.h>
#include <distlab/history.h>
#include <distlab/world.h>

/* A row of the output table `history`: one when an operation is invoked, one when it ends. */
typedef struct dlab_client_event {
    double time; /* s */
    int64_t process;
    int32_t type, f;              /* DLAB_HISTORY_*; 0 read, 1 write, 2 cas */
    int64_t key, value, expected; /* value: written, read or put in place; expected: of a cas; -1: none */
} dlab_client_event;
extern const dlab_field dlab_client_event_columns[];
#define DLAB_HISTORY_TABLE                                                                            \
    {                                                                                                 \
        .name = "history", .doc = "Operations of the clients, in the order in which they were seen.", \
        .columns = dlab_client_event_columns, .row_size = sizeof(dlab_client_event)                   \
    }

/* Metrics of stores whose replies carry versions (dlab_client_result), as a model holds them:
 * DLAB_GROUP(metrics, staleness, dlab_staleness_fields). */
typedef struct dlab_staleness {
    dlab_ratio stale_fraction;
    int64_t lost;
} dlab_staleness;
extern const dlab_field dlab_staleness_fields[];

/* What clients saw, each as a session (session.h), as a model holds it: DLAB_GROUP(metrics, seen,
 * dlab_seen_fields). Needs the history. */
typedef struct dlab_seen {
    dlab_ratio read_your_writes, monotonic_reads, monotonic_writes, writes_follow_reads, causal;
} dlab_seen;
extern const dlab_field dlab_seen_fields[];

/* What a client knows to be in a register; of equal versions the higher value counts. */
typedef struct dlab_client_version {
    uint64_t version, value;
} dlab_client_version;

/* How far a run has come, for a comparison with later. */
typedef struct dlab_client_progress {
    int64_t time;
    uint64_t served, abandoned; /* operations answered, or given up, warm-up included */
} dlab_client_progress;

typedef struct dlab_client_watch {
    /* Set before it is opened. */
    const dlab_client_rules *rules;
    int table;           /* output table of the history */
    bool keeps_history;  /* to be judged at the end */
    bool reads_are_easy; /* any server answers a read by itself: that is no sign of progress */
    int64_t from;        /* measure from this time on: ns */
    int64_t gap;         /* a silence longer than this is an outage: ns */
    /* Where one node speaks for several clients: the client (0 .. clients - 1) that a note is about, and its
     * operation. NULL: each client is a node whose state is a dlab_client. */
    const dlab_client *(*speaker)(void *arg, const dlab_world *w, uint32_t node, const dlab_output *note,
                                  uint32_t *client);
    void *speaker_arg;
    dlab_histogram *latency, *read_latency, *write_latency; /* any may be NULL */
    dlab_staleness *staleness;                              /* NULL: replies carry no versions */
    dlab_seen *seen;                                        /* NULL: nobody asks */
    int32_t version_order; /* DLAB_VERSION_ORDER_* of session.h: which of two values `seen` takes as older */

    dlab_ctx *ctx;
    dlab_history history;
    int64_t *invoked, *process; /* of each client: when its operation began, DLAB_NEVER: it has none; who it
                                   is now */
    dlab_client_version *known, *least; /* by key: the newest acknowledged; by client: that when it asked */
    dlab_client_progress so_far;
    uint64_t answered;           /* operations that were completed between `from` and `until` */
    uint64_t given_up;           /* operations that were due then, and have failed */
    int64_t last_answer, outage; /* ns */
    int64_t until;               /* measure up to this time: ns; DLAB_NEVER until somebody knows better */
    uint32_t *open;              /* of each client: its operation in the history, plus one; 0: it has none */
    uint32_t waiting;            /* clients with an operation under way */
    uint64_t succeeded;          /* operations that were due between `from` and `until`, and were completed */
    bool is_closed;              /* those that were still open have been counted as failed */
} dlab_client_watch;

/* Does the outcome of an operation that was due at this time count? */
static inline bool dlab_client_watch_measures(const dlab_client_watch *watch, int64_t due)
{
    return due >= watch->from && due <= watch->until && !watch->is_closed;
}

/* Begin, and give the memory back. */
int dlab_client_watch_open(dlab_client_watch *watch, dlab_ctx *ctx);
void dlab_client_watch_close(dlab_client_watch *watch);

/* A client of the world has noted this. */
int dlab_client_watch_note(dlab_client_watch *watch, const dlab_world *w, uint32_t node,
                           const dlab_output *o);

/* The same for a model that knows the client (0 .. clients - 1) of a note, and describes its operation in
 * `s`. The last is for an operation that is invoked and answered at `now`, with no event in between. */
int dlab_client_watch_invoked(dlab_client_watch *watch, int64_t now, uint32_t client, const dlab_client *s);
int dlab_client_watch_answered(dlab_client_watch *watch, int64_t now, uint32_t client, const dlab_client *s);
int dlab_client_watch_gave_up(dlab_client_watch *watch, int64_t now, uint32_t client, const dlab_client *s);
int dlab_client_watch_instant(dlab_client_watch *watch, int64_t now, uint32_t client, const dlab_client *s);

/* How far it has come; and has nobody been served since, although clients gave up or have waited for half of
 * that time? */
dlab_client_progress dlab_client_watch_progress(const dlab_client_watch *watch, const dlab_world *w);
bool dlab_client_watch_in_vain(const dlab_client_watch *watch, const dlab_world *w,
                               const dlab_client_progress *before);

/* The end of the run: is what clients saw linearizable, each register by itself? Registers begin at 0.
 * *verdict: DLAB_VERDICT_*, unknown when no history was kept. */
int dlab_client_watch_judge(dlab_client_watch *watch, const dlab_world *w, int32_t *verdict);

/* Fill `seen` from a complete history; judge does it where somebody asks. */
int dlab_client_watch_see(dlab_client_watch *watch);

#endif
