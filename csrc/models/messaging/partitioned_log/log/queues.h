/* The queues of producers. A producer has a queue only for the partitions that it has written to. A queue is
 * active while it has unsettled batches, and only active queues are ever searched. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_QUEUES_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_QUEUES_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A place in an unordered list, whose head is a pointer to the first place. `from` is NULL outside a list. */
typedef struct list_place {
    struct list_place *next, **from;
} list_place;

#define OWNER(type, member, place) ((type *)(void *)((char *)(place)-offsetof(type, member)))

static inline void list_enter(list_place **head, list_place *place)
{
    *place = (list_place){ *head, head };
    if (*head != NULL) (*head)->from = &place->next;
    *head = place;
}

static inline void list_leave(list_place *place)
{
    if (place->from == NULL) return;
    *place->from = place->next;
    if (place->next != NULL) place->next->from = place->from;
    place->from = NULL;
}

/* The leader of a partition as somebody knows it. `broker` is DLAB_LOG_NONE if there is no leader. */
typedef struct leadership {
    uint32_t broker, epoch;
} leadership;

/* The batches of one producer for one partition, oldest first. */
typedef struct batch_queue {
    uint32_t oldest, fresh, newest, retry; /* first unsettled, first unsent, last, top of the stack */
    uint32_t in_flight, retrying, identity, sequence;
    leadership leader;
    list_place at_producer, at_connection; /* while it is active; the latter needs a known leader */
    uint32_t number;                       /* queues are numbered in the order of their creation */
    uint32_t restarts;                     /* of its producer, as far as `identity` reflects them */
    uint32_t appended;                     /* no replica has one of its batches beyond this many entries */
    uint32_t highest;                      /* for the accounting: its newest batch in the log so far */
    uint16_t producer, partition;
    bool timed;
} batch_queue;

struct cluster;

/* The queue of a producer for a partition, or NULL if there is none. */
batch_queue *dlab_log_find_queue(const struct cluster *c, uint32_t producer, uint32_t number);
/* The same, but a missing queue is created. NULL after an error. */
batch_queue *dlab_log_queue(struct cluster *c, uint32_t producer, uint32_t number);

/* Call when a queue gets a batch while it has none, and when its last batch is settled. */
void dlab_log_activate(struct cluster *c, batch_queue *l);
static inline void deactivate(batch_queue *l)
{
    list_leave(&l->at_producer);
    list_leave(&l->at_connection);
}

/* Call when the broker to which a queue sends may have changed. */
void dlab_log_redirect(struct cluster *c, batch_queue *l);

/* Fill the cluster's `selected` with the partitions of a producer's active queues, in ascending order, and
 * return their number. */
uint32_t dlab_log_select_active(struct cluster *c, uint32_t producer);

#endif
