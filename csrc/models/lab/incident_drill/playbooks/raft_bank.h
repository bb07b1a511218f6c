/* The system of the playbooks split_brain and quorum_loss: a bank on five servers that run the core of
 * consensus.raft, with its users, its monitoring, and what an operator can do to it.
 *
 * A user deposits or withdraws at the nearest server that runs, which forwards the request to the leader it
 * knows. A withdrawal is refused if the balance is too low. A write is lost if it was acknowledged and the
 * log that the cluster ends with, executed from its beginning, does not carry it out. That is the log of the
 * leader that still answers users. If several do, or none, the log that loses least counts.
 *
 * Scale: 5 requests a second, heartbeats every 0.5 s, election timeouts of 1 to 2 s, no snapshots. */
#ifndef DISTLAB_LAB_INCIDENT_DRILL_PLAYBOOKS_RAFT_BANK_H
#define DISTLAB_LAB_INCIDENT_DRILL_PLAYBOOKS_RAFT_BANK_H
#include <distlab/world.h>

#include "components/raft/raft.h"
#include "models/lab/incident_drill/playbook.h"

enum { DLAB_BANK_SERVERS = 5, DLAB_BANK_ALL = (1 << DLAB_BANK_SERVERS) - 1 };
enum { DLAB_BANK_PAGED = 60, DLAB_BANK_DURATION = 180, DLAB_BANK_INTERVAL = 4 }; /* s */
enum { DLAB_BANK_STEPS = 25000, DLAB_BANK_SCRIPT_MAX = 12 };

/* Positions in the lists below. */
enum {
    DLAB_BANK_FAILED,
    DLAB_BANK_UP,
    DLAB_BANK_LEADING,
    DLAB_BANK_TERM,
    DLAB_BANK_COMMIT,
    DLAB_BANK_LAST,
    DLAB_BANK_VOTERS
};
enum {
    DLAB_BANK_SAYS_SYSTEM,
    DLAB_BANK_SAYS_ELECTED,
    DLAB_BANK_SAYS_LEADS,
    DLAB_BANK_SAYS_STEPS_DOWN,
    DLAB_BANK_SAYS_NO_LEADER,
    DLAB_BANK_SAYS_STARTS,
    DLAB_BANK_SAYS_TRUNCATES,
    DLAB_BANK_SAYS_RUNS,
    DLAB_BANK_SAYS_STOPPED,
    DLAB_BANK_SAYS_EMPTY,
    DLAB_BANK_SAYS_COMPARED
};
extern const dlab_drill_place dlab_bank_places[];
extern const dlab_drill_signal dlab_bank_signals[];
extern const dlab_drill_sentence dlab_bank_sentences[];

/* What can happen to the cluster, by accident or by a move; `servers` is a set. */
typedef enum dlab_bank_deed {
    DLAB_BANK_STOP,     /* the processes end, the disks stay */
    DLAB_BANK_DESTROY,  /* the disks are gone too */
    DLAB_BANK_START,    /* with whatever their disks hold */
    DLAB_BANK_CUT,      /* these are cut off from the others, instead of any earlier cut; none: repaired */
    DLAB_BANK_HIDE,     /* likewise, and the monitoring is with the others */
    DLAB_BANK_STARVE,   /* these get no entries from the first leader */
    DLAB_BANK_FEED,     /* they do again */
    DLAB_BANK_TRANSFER, /* the first leader hands over to this one */
    DLAB_BANK_FORCE,    /* this one makes itself the only voter */
    DLAB_BANK_REBUILD,  /* likewise, and the running servers that it reaches are emptied and join it */
    DLAB_BANK_DISCARD,  /* the network is repaired, and all others are emptied and join this one */
    DLAB_BANK_MERGE,    /* likewise, and their writes are repeated if they commute with those of this one */
    DLAB_BANK_REPLAY,   /* likewise, and all their writes are repeated in order */
    DLAB_BANK_INSPECT,  /* a probe: process and disk of this one */
    DLAB_BANK_COMPARE   /* a probe: the committed entries of this one against those of each other */
} dlab_bank_deed;

typedef struct dlab_bank_step {
    double time;
    dlab_bank_deed deed;
    uint32_t servers;
} dlab_bank_step;

/* What a playbook draws: its `state`. */
typedef struct dlab_bank_incident {
    bool check_quorum;
    uint32_t leader;   /* the first one */
    uint32_t busy;     /* the server near which more users live */
    double busy_share; /* of the users, on top of its fifth of the rest */
    dlab_bank_step script[DLAB_BANK_SCRIPT_MAX];
    size_t count;
} dlab_bank_incident;

/* Draw who leads and where the users are. */
void dlab_bank_draw(dlab_bank_incident *incident, dlab_rng *rng);

/* Draw a server that is not in `except`, as a set. */
static inline uint32_t dlab_bank_other(dlab_rng *rng, uint32_t except)
{
    return 1u << dlab_drill_pick(rng, DLAB_BANK_ALL & ~except);
}

/* One more step of the incident. */
void dlab_bank_plan(dlab_bank_incident *incident, double time, dlab_bank_deed deed, uint32_t servers);

/* simulate() of a playbook whose action k does deeds[k] to its target. Without a target, START is for all
 * servers. */
int dlab_bank_simulate(dlab_drill *drill, const dlab_bank_deed *deeds);

/* The evidence: the trace of the world, without timers, disks, and messages that arrived. */
typedef struct dlab_bank_trace {
    dlab_record *records;
    size_t count;
} dlab_bank_trace;

/* --- Between raft_bank.c and raft_bank_repair.c */

enum { DLAB_BANK_ACCOUNTS = 64, DLAB_BANK_REQUESTS_MAX = 1536 };

typedef struct dlab_bank_request {
    double time;
    uint16_t account;
    int16_t amount;    /* below 0: a withdrawal */
    bool hidden;       /* from the monitoring */
    bool answered;     /* in time */
    bool misled;       /* by one of two leaders that both acknowledge writes */
    bool acknowledged; /* answered, and not refused */
} dlab_bank_request;

/* The replicated state. */
typedef struct dlab_bank_accounts {
    int32_t change[DLAB_BANK_ACCOUNTS]; /* of each balance since the beginning */
    bool done[DLAB_BANK_REQUESTS_MAX];
} dlab_bank_accounts;

typedef struct dlab_bank {
    dlab_raft raft; /* first: the core's config is the bank */
    dlab_core core, plain;
    dlab_world world;
    dlab_drill *drill;
    const dlab_bank_incident *incident;
    dlab_rng users;
    dlab_bank_request requests[DLAB_BANK_REQUESTS_MAX];
    uint32_t request_count, counted, sequence;
    uint32_t side, hidden;
    uint32_t corrupt; /* servers that have removed entries which they had applied */
    double elected_at[DLAB_BANK_SERVERS], acknowledged_at[DLAB_BANK_SERVERS];
    uint32_t keeper, joining; /* of a rebuild: the server whose log is kept, and those still to join it */
    uint32_t repeats[DLAB_BANK_REQUESTS_MAX], repeat_count; /* requests to repeat when they have joined */
    dlab_bank_trace *trace;
} dlab_bank;

enum {
    DLAB_BANK_EVENT_USER = DLAB_EVENT_MODEL,
    DLAB_BANK_EVENT_SAMPLE,
    DLAB_BANK_EVENT_STEP,
    DLAB_BANK_EVENT_JOIN
};

/* Whether a server runs, and its volatile state. */
static inline bool dlab_bank_runs(const dlab_bank *b, uint32_t i) { return b->world.running[i]; }
static inline const dlab_raft_live *dlab_bank_live(const dlab_bank *b, uint32_t i)
{
    return dlab_raft_live_of(&b->raft, dlab_world_state(&b->world, i));
}
static inline bool dlab_bank_leads(const dlab_bank *b, uint32_t i)
{
    return dlab_bank_runs(b, i) && dlab_bank_live(b, i)->role == DLAB_RAFT_ROLE_LEADER;
}

/* Carry out a request on some books; false: it is refused. */
bool dlab_bank_execute(const dlab_bank *b, dlab_bank_accounts *accounts, uint32_t request);

/* Hand a request to a server, in the session of the users near `home` or (DLAB_BANK_SERVERS) the operator. */
int dlab_bank_submit(dlab_bank *b, uint32_t server, uint32_t home, uint32_t request);

/* Do a deed now; go on with a rebuild; count the losses at the end. */
int dlab_bank_do(dlab_bank *b, dlab_bank_deed deed, uint32_t servers);
int dlab_bank_join(dlab_bank *b);
void dlab_bank_audit(const dlab_bank *b);

#endif
