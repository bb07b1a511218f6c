/* The servers of a world as machines (see <distlab/costs.h>): what their processors, network cards and disks
 * have done. The cards are in world_cards.h. */
#ifndef DISTLAB_SIM_MACHINES_H
#define DISTLAB_SIM_MACHINES_H
#include <distlab/world.h>

#include "engine/containers/ring.h"

/* The work of a resource that does one thing at a time. */
typedef struct dlab_meter {
    int64_t free_at;  /* when all accepted work is done */
    int64_t total_ns; /* total duration of all accepted work */
} dlab_meter;

/* The accepted work that still lies in the future. */
static inline int64_t dlab_meter_backlog(const dlab_meter *meter, int64_t now)
{
    return meter->free_at > now ? meter->free_at - now : 0;
}

/* Accept work, and return the time at which it is done. */
static inline int64_t dlab_meter_add(dlab_meter *meter, int64_t now, int64_t work_ns)
{
    const int64_t start = now + dlab_meter_backlog(meter, now);
    meter->free_at = dlab_later(start, work_ns);
    meter->total_ns += meter->free_at - start;
    return meter->free_at;
}

typedef enum dlab_direction { DLAB_SENDING, DLAB_RECEIVING, DLAB_DIRECTIONS } dlab_direction;

/* What the replicas on one machine share. Each reserves its time in the order of asking. */
typedef struct dlab_hardware {
    dlab_meter processor;
    dlab_meter disk;   /* the time that its writes need at the disk's full bandwidth */
    dlab_meter fsyncs; /* the time that the disk is busy */
    dlab_meter wires[DLAB_DIRECTIONS];
    int64_t unused_ns;      /* of the receiving wire: idle time since the last long message */
    dlab_fsync_queue log;   /* if the replicas have one log */
    int64_t device_free_at; /* if their logs take turns */
    int64_t *workers;       /* a heap of the times at which each is free; NULL: there are none */
    uint32_t worker_count;
    int64_t work_ns; /* that the workers have accepted */
    dlab_rng work_rng;
} dlab_hardware;

/* The machine crashes: the work that it has accepted is not done. */
void dlab_hardware_halt(dlab_hardware *hardware, int64_t now);

/* A replica's messages for one direction of a network card. */
typedef struct dlab_card {
    dlab_meter *wire;
    struct dlab_flow
        *flows;         /* one for each server, then one for all clients; NULL: nothing has ever waited */
    uint32_t next_flow; /* the flow whose turn is next */
    uint32_t waiting;   /* messages in all flows */
    double waiting_ns;  /* the time that they still need on the wire */
} dlab_card;

typedef struct dlab_machine_state {
    dlab_hardware *hardware;
    DLAB_RING(dlab_event) paused_answers; /* whose work has ended during a pause */
    dlab_card card[DLAB_DIRECTIONS];
    int64_t work_ends; /* the end of all that the node has given the workers in its incarnation `work_life` */
    uint32_t work_life;
    int64_t write_ends; /* the end of the latest write that the node has waited for */
    uint32_t taken_in;  /* inputs at the head of the inbox whose processing time is spent (overlap.h) */
} dlab_machine_state;

/* Can a node handle this message, or this timer if the message is NULL, while it waits for a write? */
typedef bool dlab_runs_beside(const dlab_core *core, const dlab_message *message, uint32_t timer);

/* Will a server whose wall clock shows this time drop the message unread? */
typedef bool dlab_is_expired(const dlab_message *message, int64_t wall);

typedef struct dlab_machines {
    double ns_per_byte;  /* transfer time of the network cards; 0: unlimited bandwidth */
    int64_t turn_ns;     /* the longest time for which a card serves one flow while others wait */
    uint32_t queue_max;  /* messages that may wait for a processor, or for one direction of a card */
    bool has_overflowed; /* a message has met a full queue */
    unsigned char *body; /* space for the body of one message */
    dlab_runs_beside *runs_beside; /* NULL: the machines do not overlap */
    dlab_is_expired *is_expired;   /* NULL: every message takes its processing time */
    const dlab_distribution *processing;
    dlab_machine_state at[];
} dlab_machines;

/* Give the servers the costs of the world's setup. The nodes and their disks are open. */
int dlab_world_open_machines(dlab_world *world);

/* Let the machines of an open world spend no processing time on expired messages. The node's step still gets
 * such a message, and drops it. */
static inline void dlab_world_skip_expired(dlab_world *world, dlab_is_expired *is_expired)
{
    if (world->machines != NULL) world->machines->is_expired = is_expired;
}

/* In such a world: is the first input in this inbox, which is not empty, a message that has expired? */
bool dlab_world_is_next_expired(dlab_world *world, uint32_t node);

/* Fill `usage` with the work that a machine has done up to `now`, which must not be before the last event.
 * Returns false if there is no such machine. The caller zeroes `usage`, and it stays zero in a world without
 * `costs`. */
bool dlab_world_usage(const dlab_world *world, int64_t now, uint32_t machine, dlab_usage *usage);

/* Count a write that the machine's disk has just accepted and completes at `done_at`. */
void dlab_world_count_write(dlab_world *world, uint32_t machine, const dlab_output *write, int64_t done_at);

/* A server crashes: its messages leave the card, and its machine halts unless that is shared. */
void dlab_world_halt_machine(dlab_world *world, uint32_t machine);

/* Warn, once in a run, that a queue of this machine is full and loses messages. */
void dlab_world_note_overflow(dlab_world *world, uint32_t machine, const char *resource);

/* The longest time in s that any card, or any disk with fsync_bytes, needs for the work that waits at
 * `now`. */
typedef struct dlab_machine_backlog {
    double card, disk;
} dlab_machine_backlog;
dlab_machine_backlog dlab_world_backlog(const dlab_world *world, int64_t now);

/* Empty the cards, and remove their limits and those of the disks. Returns whether there were any. */
bool dlab_world_lift_limits(dlab_world *world);

static inline bool dlab_world_is_machine(const dlab_world *world, uint32_t node)
{
    return world->machines != NULL && node < world->fault_nodes;
}

static inline dlab_hardware *dlab_hardware_of(const dlab_world *world, uint32_t machine)
{
    return world->machines->at[machine].hardware;
}

#endif
