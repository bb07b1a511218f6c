/* See faults_queue.h. */
#include "engine/sim/faults_queue.h"

int64_t dlab_fault_queue_now(void *self) { return ((const dlab_fault_queue *)self)->now; }

int dlab_fault_queue_add(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    dlab_fault_queue *q = self;
    const size_t count = q->pending.count;
    (void)node;
    if (count == q->pending.capacity) {
        dlab_heap_entry *larger = dlab_rows_enlarge(q->pending.rows, count, 2 * count + 1, sizeof *larger,
                                                    &q->ctx->arena, &q->ctx->err);
        if (larger == NULL) return q->ctx->err.code;
        q->pending.rows = larger;
        q->pending.capacity = 2 * count + 1;
    }
    const dlab_heap_entry entry = { .key = time,
                                    .tie = q->ties_by_process ? (uint32_t)process : q->sequence++,
                                    .id = (uint32_t)(2 * process + ends) };
    dlab_heap_push(q->pending.rows, q->pending.count++, entry);
    return DLAB_OK;
}

dlab_heap_entry dlab_fault_queue_pop(dlab_fault_queue *q)
{
    q->now = q->pending.rows[0].key;
    return dlab_heap_pop(q->pending.rows, q->pending.count--);
}

int dlab_fault_entry_apply(dlab_heap_entry entry, dlab_faults *faults)
{
    const size_t process = dlab_fault_entry_process(entry);
    return entry.id % 2 != 0 ? dlab_faults_end(faults, process) : dlab_faults_begin(faults, process);
}
