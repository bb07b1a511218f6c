/* See queues.h. */
#include "engine/containers/index.h"
#include "engine/containers/sort.h"
#include "models/messaging/partitioned_log/log/internal.h"

enum { FIRST_SLOTS = 64 };

typedef batch_queue *queue_slot;

static inline uint64_t key_of(uint32_t producer, uint32_t number) { return producer << 16 | number; }

static inline bool has_key(const void *owner, const queue_slot *slot, uint64_t key)
{
    (void)owner;
    return key_of((*slot)->producer, (*slot)->partition) == key;
}

static inline uint64_t hash_of(const void *owner, const queue_slot *slot)
{
    (void)owner;
    return dlab_hash_mix(key_of((*slot)->producer, (*slot)->partition));
}

DLAB_DEFINE_INDEX(queue_index, queue_slot, const void *, uint64_t, DLAB_NONZERO, has_key, hash_of);

batch_queue *dlab_log_find_queue(const cluster *c, uint32_t producer, uint32_t number)
{
    const uint64_t key = key_of(producer, number);
    return c->queue_count == 0 ? NULL
                               : *queue_index_find(NULL, c->queues, c->queue_slots, dlab_hash_mix(key), key);
}

static __attribute__((noinline)) batch_queue *create_queue(cluster *c, uint32_t producer, uint32_t number)
{
    dlab_ctx *ctx = c->log.ctx;
    if (c->queue_count >= c->queue_slots / 2) {
        const size_t slots = c->queue_slots > 0 ? 2 * c->queue_slots : FIRST_SLOTS;
        queue_slot *larger =
            queue_index_resize(NULL, c->queues, c->queue_slots, slots, ctx->arena.memory, &ctx->err);
        if (larger == NULL) return NULL;
        c->queues = larger;
        c->queue_slots = slots;
    }
    batch_queue *l = dlab_alloc(ctx, 1, sizeof *l);
    if (l == NULL) return NULL;
    *l = (batch_queue){ .oldest = NONE,
                        .fresh = NONE,
                        .newest = NONE,
                        .retry = NONE,
                        .identity = is_coordinator(c, producer) || dlab_log_idempotent(&c->p),
                        .leader = dlab_log_leader_in(c, number, c->metadata[producer].known.number),
                        .number = c->queue_count++,
                        .producer = (uint16_t)producer,
                        .partition = (uint16_t)number };
    return *queue_index_vacancy(c->queues, c->queue_slots, hash_of(NULL, &l)) = l;
}

batch_queue *dlab_log_queue(cluster *c, uint32_t producer, uint32_t number)
{
    batch_queue *l = dlab_log_find_queue(c, producer, number);
    return l != NULL ? l : create_queue(c, producer, number);
}

uint32_t dlab_log_pair(dlab_topic *log, uint32_t producer, uint32_t number)
{
    const batch_queue *l = dlab_log_queue(cluster_of(log), producer, number);
    return l != NULL ? l->number : NONE;
}

void dlab_log_redirect(cluster *c, batch_queue *l)
{
    const uint32_t to = destination(c, l);
    list_leave(&l->at_connection);
    if (to != NONE && l->at_producer.from != NULL)
        list_enter(&connection_at(c, l->producer, to)->queues, &l->at_connection);
}

void dlab_log_activate(cluster *c, batch_queue *l)
{
    producer_state *x = &c->producers[l->producer];
    if (l->restarts != x->restarts) {
        if (l->identity != 0) l->identity += x->restarts - l->restarts;
        l->sequence = 0;
        l->restarts = x->restarts;
    }
    list_enter(&x->queues, &l->at_producer);
    dlab_log_redirect(c, l);
}

static inline bool is_less(const uint64_t *a, const uint64_t *b) { return *a < *b; }

DLAB_DEFINE_SORT(sort_numbers, uint64_t, is_less);

void dlab_log_sort(dlab_topic *log, uint64_t *numbers, size_t count)
{
    if (count > 1) sort_numbers(numbers, count, cluster_of(log)->spare);
}

uint32_t dlab_log_select_active(cluster *c, uint32_t producer)
{
    uint32_t count = 0;
    for (list_place *at = c->producers[producer].queues; at != NULL; at = at->next)
        c->selected[count++] = OWNER(batch_queue, at_producer, at)->partition;
    dlab_log_sort(&c->log, c->selected, count);
    charge(c, count / 8);
    return count;
}
