/* Helpers that disk.c, disk_faults.c and the world share. */
#ifndef DISTLAB_SIM_DISK_INLINE_H
#define DISTLAB_SIM_DISK_INLINE_H
#include <distlab/disk.h>

#include "engine/containers/ring.h"

/* The k-th oldest write in the disk's ring buffer. */
static inline dlab_disk_write *dlab_disk_at(const dlab_disk *d, uint32_t k)
{
    return &d->writes[dlab_ring_slot(d->first, k, d->capacity)];
}

/* The first and the last sector that `length` > 0 bytes at `offset` touch. */
typedef struct dlab_sectors {
    size_t first, last;
} dlab_sectors;
static inline dlab_sectors dlab_disk_sectors(const dlab_disk *d, size_t offset, size_t length)
{
    const size_t sector = (size_t)d->p->sector;
    return (dlab_sectors){ offset / sector, (offset + length - 1) / sector };
}

/* As dlab_disk_put, for a write that takes `weight` bytes of an fsync's capacity. */
int dlab_disk_put_sized(dlab_disk *d, int64_t now, uint32_t offset, const void *bytes, uint32_t length,
                        uint32_t weight, uint64_t ticket, int64_t *done, dlab_ctx *ctx);

/* Does the disk's last write wait for an fsync of a shared log that has not begun yet? */
static inline bool dlab_disk_is_queued(const dlab_disk *d, int64_t now)
{
    const dlab_fsync_queue *queue = d->shared_queue;
    return queue != NULL && queue->batch_until != 0 && now < queue->busy_until &&
           d->last_fsync == queue->fsyncs;
}

/* Sync a file other than the log, and return the time at which that ends. */
int64_t dlab_disk_sync_other_file(dlab_disk *d, int64_t now);

/* Copy the first `length` bytes of a write to the disk image. */
void dlab_disk_store(dlab_disk *d, const dlab_disk_write *w, uint32_t length);

/* The offset at which a misdirected write lands; `offset` itself if the fault atlas allows no other. */
uint32_t dlab_disk_stray(dlab_disk *d, uint32_t offset, uint32_t length);

/* The name of a random decision about this disk. `what` distinguishes the decisions of one event: for a
 * write, it is the number of writes that were pending when it was issued. */
static inline dlab_choice dlab_disk_coin(const dlab_disk *d, unsigned decides, uint64_t what)
{
    return dlab_coin_name(decides, what << 16 | (d->node & 0xffffu));
}

#endif
