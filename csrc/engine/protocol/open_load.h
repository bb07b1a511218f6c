/* An open load: requests fall due as a Poisson process, whatever happens to earlier ones, and idle clients
 * send them.
 *
 * Clients that stand at the same place form a group, which gets its share of the rate. So clients that are
 * cut off do not pass their requests to the others. A request waits if all clients of its group are busy.
 * Waiting requests cost no memory, because the time of a request is drawn only when the one before is sent.
 *
 * There are no events of its own: in each group, one idle client has its timer set for the next request. */
#ifndef DISTLAB_PROTOCOL_OPEN_LOAD_H
#define DISTLAB_PROTOCOL_OPEN_LOAD_H
#include <distlab/history.h>
#include <distlab/world.h>

typedef struct dlab_open_load {
    /* Set before it begins. */
    dlab_world *world;
    uint32_t first_client, clients; /* a node, and a count */
    uint32_t timer;                 /* the timer at which a client sends a request */
    double rate;                    /* 1/s of all groups together */
    uint32_t period;                /* client k belongs to group k % period, unless there is a `beside` */
    const uint16_t *beside;         /* the group of each client, below `period`; may be NULL */
    bool reuses_clients;            /* take the client that was busy last, as a pool does; else any */
    int64_t measured_until;         /* ns; a request that is due later is dropped if it finds no client */
    int64_t until;                  /* ns; then the timers of all idle clients fire. DLAB_NEVER: no end */

    struct dlab_load_group *groups;
    dlab_rng rng;
    uint32_t measured_groups; /* the groups whose next request is due by `measured_until` */
    bool is_over;             /* may be set later: no client is chosen any more */
} dlab_open_load;

/* The number of clients with which a request hardly ever waits, even if all requests time out. */
static inline double dlab_open_load_clients(double rate, double timeout)
{
    return ceil(rate * timeout + 4 * sqrt(rate * timeout)) + 1;
}

/* Begin in an open world, in which no client has sent a request yet. */
int dlab_open_load_begin(dlab_open_load *load);

/* Is this the client that sends its group's next request? */
bool dlab_open_load_has_chosen(const dlab_open_load *load, uint32_t client);

/* Is a request that is due by `measured_until` yet to be sent? The first asks about all clients, the second
 * about the group of one. */
static inline bool dlab_open_load_has_backlog(const dlab_open_load *load)
{
    return load->measured_groups > 0;
}
bool dlab_open_load_has_backlog_at(const dlab_open_load *load, uint32_t client);

/* Drop those requests, and return how many of them were due at `from` or later. Errors are in the context. */
uint64_t dlab_open_load_drop_backlog(dlab_open_load *load, int64_t from);

/* The chosen client sends its request now. *waited_ns is the time since the request was due. */
int dlab_open_load_take(dlab_open_load *load, uint32_t client, int64_t *waited_ns);

/* A client's request has ended. */
int dlab_open_load_release(dlab_open_load *load, uint32_t client);

#endif
