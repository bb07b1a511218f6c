/* What trial.c and the files that make a trial a component (distlab/trial.h) share. */
#ifndef DISTLAB_PROTOCOL_TRIAL_COMPONENT_H
#define DISTLAB_PROTOCOL_TRIAL_COMPONENT_H
#include "engine/containers/ring.h"
#include "engine/protocol/server_choice.h"
#include "engine/protocol/trial_series.h"

/* How many writers (distlab/clients.h) a pool of connections can have, counting the unused writer 0. */
static inline uint32_t dlab_trial_writers_max(uint32_t connections)
{
    return connections < DLAB_LATE_WRITER ? 2 * DLAB_LATE_WRITER : DLAB_WRITERS_MAX;
}

/* How many it has until a connection has used up the numbers of its values. */
static inline uint32_t dlab_trial_writers(uint32_t connections) { return connections + 1; }

/* A write inside the protocol. */
typedef struct dlab_trial_write {
    uint32_t request; /* the request id of its access; 0: nobody wrote this value */
    uint16_t effects;
    bool reported; /* an effect or its loss has been reported */
} dlab_trial_write;

/* The writes of one writer, by their number. Nothing is popped: it is a ring so that it grows in the
 * arena. */
typedef DLAB_RING(dlab_trial_write) dlab_trial_writer;

typedef struct dlab_trial_connection {
    dlab_access *access;  /* NULL: it is idle */
    dlab_handle deadline; /* the event that abandons the access */
    int64_t began;        /* DLAB_NEVER: its client has yet to invoke the operation */
    struct dlab_trial_group *group;
    uint32_t client;
    /* For a standard client: the first server that it asked, and the writer number in its values. */
    uint32_t asked, writer;
} dlab_trial_connection;

/* The connections of one group of clients (engine/sim/sites.h). A graph has a single group, whatever the map:
 * any of its workers takes any request. */
typedef struct dlab_trial_group {
    DLAB_RING(uint32_t) idle;         /* in the order in which they became idle */
    DLAB_RING(dlab_access *) waiting; /* accesses that wait for a connection */

    /* The following members are used only with the standard clients. */
    uint32_t server;      /* the server to which the group currently sends */
    int64_t silent_since; /* When the oldest operation that `server` left unanswered began, or DLAB_NEVER */
} dlab_trial_group;

typedef struct dlab_trial_pool {
    /* The trial's own output hook. */
    int (*on_output)(void *arg, dlab_world *w, uint32_t node, const dlab_output *output);
    dlab_trial_reader *reader;             /* NULL: no series is wanted */
    struct dlab_replica_monitor *replicas; /* NULL: the host does not read their status */
    dlab_trial_connection *connections;
    uint32_t count;
    dlab_trial_group *groups;
    uint32_t group_count;
    bool from_sites;              /* as in dlab_demand */
    bool can_serve_waiting;       /* a connection has become idle in a group in which accesses wait */
    dlab_trial_connection **busy; /* an index by access; NULL until the first one is cancelled */
    size_t busy_capacity;
    int64_t last_reply;
    dlab_trial_writer *writers;
    uint32_t added_writers; /* beyond dlab_trial_writers */

    /* The following members are used only with the standard clients. */
    uint32_t next_writer;
    dlab_server_choice *choice;
    dlab_rng rng;
} dlab_trial_pool;

/* trial_component.c: serve the graph with an open world. Afterwards the world's clock stands at the end of
 * the run, and *busy_until is the time at which the load ended. */
int dlab_trial_serve(dlab_trial *trial, const dlab_trial_series *series, int64_t *busy_until);

/* trial_writes.c: record that the access with this request id writes this value. */
int dlab_trial_record_write(dlab_trial *trial, uint32_t value, uint32_t request);
/* The request id of the access that wrote this value, or UINT32_MAX if nobody wrote it. */
uint32_t dlab_trial_request_of(const dlab_trial *trial, uint64_t value);

/* trial_clients.c: stock clients as connections. `order` and `abandon` are as in dlab_trial_component. */
void dlab_trial_clients_open(dlab_trial *trial);
int dlab_trial_clients_order(dlab_trial *trial, uint32_t connection, const dlab_access *access);
int dlab_trial_clients_abandon(dlab_trial *trial, uint32_t client);
void dlab_trial_clients_learn(dlab_trial *trial, const dlab_trial_connection *used, const dlab_client *client,
                              bool gave_up);

/* The next two functions (trial_clients.c) also serve a trial that is not a component. */

/* Begin the server choice (server_choice.h) of the clients' rules, if they need one. */
int dlab_trial_clients_begin_choice(dlab_trial *trial);

/* Begin the open load of a trial that runs alone. Then pass it each note of a client, after the watch. */
int dlab_trial_clients_begin_load(dlab_trial *trial);
int dlab_trial_clients_follow_load(dlab_trial *trial, uint32_t node, const dlab_output *note);
/* Report a client's note to a server choice. Call this before the trial's watch gets the note. */
void dlab_trial_clients_report(const dlab_trial *trial, dlab_server_choice *choice, uint32_t node,
                               const dlab_output *note);

#endif
