/* Queues and stacks into which every value is put once can be checked without a search. A put is an enqueue
 * or a push, and a take is a dequeue or a pop. */
#ifndef DISTLAB_CHECKERS_LINEARIZABILITY_QUEUE_H
#define DISTLAB_CHECKERS_LINEARIZABILITY_QUEUE_H
#include "engine/checkers/linearizability/search.h"

/* Two places after the end of the history. A call of unknown outcome returns at OPEN. A value that is never
 * taken counts as taken by a call at OPEN that returns at LEFT. */
#define DLAB_PLACE_OPEN (DLAB_NONE - 1)
#define DLAB_PLACE_LEFT DLAB_NONE

/* One value, with the places of its put and its take. */
typedef struct dlab_item {
    uint32_t put, take; /* acts; take is DLAB_NONE if the value is never taken */
    uint32_t put_called, put_returned, take_called, take_returned;
    uint32_t part; /* how many of the moments at which the object is empty precede it */
    bool lost;     /* taken by an operation of unknown outcome, which is chosen at the end (stacks) */
} dlab_item;

/* A queue or a stack with all its items. */
typedef struct dlab_queue_or_stack {
    const dlab_problem *p;
    dlab_arena *arena;
    dlab_error *err;
    bool queue;
    dlab_item *items; /* in the order of the answers to their puts */
    uint32_t count;
    uint32_t *of;     /* for each act: its item, or DLAB_NONE */
    uint32_t *spares; /* takes of unknown outcome that have no item yet, in call order */
    uint32_t spare_count, unknown_takes;
    /* The takes that found the object empty, in call order. Each takes effect right after its place in
     * `moments`. */
    uint32_t *empties, *moments;
    uint32_t empty_count;
} dlab_queue_or_stack;

/* An iterator over the calls and returns of a problem, in history order. */
typedef struct dlab_walk {
    const dlab_problem *p;
    uint32_t called, optional, returned; /* how many events of each sort have been passed */
    uint32_t act, place;
    bool calls;
} dlab_walk;

/* Move to the next event. Returns false at the end. */
bool dlab_walk_next(dlab_walk *walk);

/* Record that this act takes the item. Its return counts as unknown. */
void dlab_item_assign_take(dlab_queue_or_stack *object, uint32_t item, uint32_t act);

/* Decide a problem without a search (queue.c). Returns false if the method does not apply or is inconclusive.
 * If the verdict is yes, `order` receives a legal order; it has space for every act, or is NULL. */
bool dlab_queue_or_stack_decide(const dlab_problem *problem, dlab_arena *arena, int32_t *verdict,
                                uint32_t *order, uint32_t *order_count, dlab_error *err);

/* Insert the lost items into a legal order of all other acts (lost.c). Returns false if this attempt
 * fails. */
bool dlab_stack_insert_lost(dlab_queue_or_stack *object, uint32_t **order, uint32_t *count);

/* Decide a stack whose `moments` are known (stack.c). The verdict UNKNOWN means that a search is needed. */
int32_t dlab_stack_decide(dlab_queue_or_stack *object, uint32_t *order, uint32_t *order_count);

#endif
