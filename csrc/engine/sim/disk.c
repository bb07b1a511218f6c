/* See disk.h. Pending writes are kept in one ring buffer and their bytes in another. What an honest fsync
 * completes is always a prefix of the ring, so what is volatile is always a suffix; a write leaves the ring
 * when it is both durable (or failed) and reported. Crashes and damage are in disk_faults.c. */
#include <string.h>

#include "engine/sim/disk_inline.h"

enum { WRITES_FIRST = 16, BYTES_FIRST = 4096 };

const dlab_field dlab_disk_fields[] = {
    DLAB_FIELD(dlab_disks, fsync, .unit = "s", .display = "ms", .text = "1ms", .min = 0, .max = 1e3,
               .low = 1e-5, .high = 0.1, .log_scale = true, .group = "Disks", .label = "Time per fsync",
               .doc = "Time an fsync takes; one runs at a time."),
    DLAB_FIELD(dlab_disks, fsync_spread, DLAB_FSYNC_SPREAD),
    DLAB_FIELD(dlab_disks, fsync_lie, .min = 0, .max = 1, .low = 0, .high = 0.1,
               .label = "Falsely confirmed fsyncs",
               .doc = "Probability that an fsync reports success while its bytes stay volatile until a "
                      "later honest one."),
    DLAB_FIELD(dlab_disks, write_error, .min = 0, .max = 1, .low = 0, .high = 0.1,
               .label = "Failed disk writes",
               .doc = "Probability that a write fails, reports it and leaves the disk as it was."),
    DLAB_FIELD(dlab_disks, misdirect, .min = 0, .max = 1, .low = 0, .high = 0.1,
               .label = "Misdirected disk writes",
               .doc = "Probability that a write lands one or more sectors off and reports success."),
    DLAB_FIELD(dlab_disks, crash_corrupt, .min = 0, .max = 1, .low = 0, .high = 1,
               .label = "Crashes that corrupt the disk",
               .doc = "Probability that a power failure flips a bit in a sector written since the last."),
    DLAB_FIELD(dlab_disks, group_commit, .dflt = 1,
               .doc = "Writes issued while an fsync runs share the next one; else each waits for its own."),
    DLAB_FIELD(dlab_disks, disk_capacity, .unit = "byte", .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 1,
               .max = 1e15, .low = 1e4, .high = 1e9, .log_scale = true,
               .doc = "Bytes that may be written to a disk in all; more is refused as full. None: no limit."),
    DLAB_FIELD(dlab_disks, sector, .unit = "byte", .dflt = 4096, .min = 8, .max = 1 << 20, .low = 64,
               .high = 65536, .log_scale = true, .label = "Sector size",
               .doc = "What the disk writes whole; a torn write ends between two of these."),
    DLAB_FIELD(
        dlab_disks, recoverable, .dflt = 1, .label = "Recoverable damage only",
        .doc = "Damage (misdirect, crash_corrupt, rot) leaves a majority of the servers an intact copy of "
               "every sector. A protocol that relies on each server's disk, such as Raft, can still violate "
               "its invariants."),
    DLAB_END,
};

int dlab_disk_open(dlab_disk *d, const dlab_disks *p, const dlab_atlas *atlas, size_t size, uint32_t node,
                   dlab_ctx *ctx)
{
    if (size > DLAB_DISK_BYTES_MAX)
        return dlab_fail(&ctx->err, DLAB_ELIMIT, "a disk of %zu bytes; %d are the most", size,
                         DLAB_DISK_BYTES_MAX);
    const size_t sector = (size_t)p->sector;
    *d = (dlab_disk){ .p = p,
                      .atlas = atlas,
                      .chooser = ctx->chooser,
                      .node = node,
                      .size = size,
                      .sectors = (size + sector - 1) / sector,
                      .slow = 1,
                      .fsync_bytes = INFINITY };
    dlab_stream(ctx, &d->rng, DLAB_PURPOSE_DISK, node);
    dlab_stream(ctx, &d->faults, DLAB_PURPOSE_DISK, UINT64_C(1) << 32 | node);
    if (dlab_sampler_init(&d->fsync, &p->fsync, ctx->pool, 0, &ctx->arena, &ctx->err)) return ctx->err.code;
    d->image = dlab_alloc(ctx, size, 1);
    if (d->image == NULL) return ctx->err.code;
    d->touched = dlab_alloc(ctx, d->sectors / 8 + 1, 1);
    return d->touched == NULL ? ctx->err.code : DLAB_OK;
}

/* Copy bytes into the ring buffer at position `begin`, in two pieces if they wrap around. */
static void into_ring(unsigned char *ring, size_t capacity, uint64_t begin, const unsigned char *from,
                      size_t length)
{
    const size_t at = (size_t)begin & (capacity - 1), left = capacity - at;
    const size_t piece = length < left ? length : left;
    memcpy(ring + at, from, piece);
    if (length > piece) memcpy(ring, from + piece, length - piece);
}

void dlab_disk_store(dlab_disk *d, const dlab_disk_write *w, uint32_t length)
{
    if (length == 0) return;
    dlab_ring_unwrap(d->image + w->offset, d->bytes, dlab_ring_slot((size_t)w->begin, 0, d->bytes_capacity),
                     length, d->bytes_capacity, 1);
}

/* Remove the oldest write from the ring buffer. */
static void remove_oldest(dlab_disk *d)
{
    d->bytes_used -= dlab_disk_at(d, 0)->length;
    d->first = (uint32_t)dlab_ring_slot(d->first, 1, d->capacity);
    d->count--;
    if (d->durable > 0) d->durable--;
    d->reported--;
}

/* Free space by storing the oldest write, which a lying fsync left volatile. False if no write has been
 * reported yet. */
static bool evict_oldest(dlab_disk *d, dlab_ctx *ctx)
{
    if (d->reported == 0) return false;
    dlab_happened(ctx, "fsync_lie", 1,
                  "a disk keeps at most %d writes or %d MiB volatile, and stored its oldest write although "
                  "fsync had lied, so a crash loses too little: lower fsync_lie, or shorten the run",
                  DLAB_DISK_WRITES_MAX, DLAB_DISK_BYTES_MAX >> 20);
    dlab_disk_store(d, dlab_disk_at(d, 0), dlab_disk_at(d, 0)->length);
    remove_oldest(d);
    return true;
}

/* A disk with fsync_bytes has a backlog when it is overloaded, which only the budget of memory limits. */
static bool can_fall_behind(const dlab_disk *d) { return isfinite(d->fsync_bytes); }

static int reserve_write(dlab_disk *d, dlab_ctx *ctx)
{
    if (d->count < d->capacity) return DLAB_OK;
    if (d->capacity >= DLAB_DISK_WRITES_MAX) {
        if (evict_oldest(d, ctx)) return DLAB_OK;
        if (!can_fall_behind(d))
            return dlab_fail(&ctx->err, DLAB_ELIMIT,
                             "%u writes wait for the disk of node %u; that is the most", d->count, d->node);
    }
    const uint32_t capacity = d->capacity == 0 ? WRITES_FIRST : 2 * d->capacity;
    dlab_disk_write *writes = dlab_alloc(ctx, capacity, sizeof(dlab_disk_write));
    if (writes == NULL) return ctx->err.code;
    dlab_ring_unwrap(writes, d->writes, d->first, d->count, d->capacity, sizeof *writes);
    d->writes = writes;
    d->first = 0;
    d->capacity = capacity;
    return DLAB_OK;
}

static int reserve_bytes(dlab_disk *d, uint32_t length, dlab_ctx *ctx)
{
    size_t capacity = d->bytes_capacity == 0 ? BYTES_FIRST : d->bytes_capacity;
    while (capacity < DLAB_DISK_BYTES_MAX && capacity - d->bytes_used < length) capacity *= 2;
    while (capacity - d->bytes_used < length) {
        if (evict_oldest(d, ctx)) continue;
        if (!can_fall_behind(d))
            return dlab_fail(&ctx->err, DLAB_ELIMIT,
                             "%zu bytes wait for the disk of node %u and %u more come; %d are the most",
                             d->bytes_used, d->node, length, DLAB_DISK_BYTES_MAX);
        capacity *= 2;
    }
    if (capacity == d->bytes_capacity) return DLAB_OK;
    unsigned char *ring = dlab_alloc(ctx, capacity, 1);
    if (ring == NULL) return ctx->err.code;
    for (uint64_t begin = d->bytes_end - d->bytes_used; begin < d->bytes_end;) {
        const size_t at = (size_t)begin & (d->bytes_capacity - 1), left = d->bytes_capacity - at;
        const size_t more = (size_t)(d->bytes_end - begin), piece = more < left ? more : left;
        into_ring(ring, capacity, begin, d->bytes + at, piece);
        begin += piece;
    }
    d->bytes = ring;
    d->bytes_capacity = capacity;
    return DLAB_OK;
}

static double draw_latency(dlab_disk *d)
{
    const double latency = (double)dlab_sample_ns(&d->fsync, &d->rng) * d->slow;
    if (d->p->fsync_spread == 0) return latency;
    return latency * (1 + d->p->fsync_spread * (2 * dlab_rng_unit(&d->rng) - 1));
}

/* The end of work that could begin at `start`. A device that syncs one log at a time may delay it. */
static int64_t use_device(dlab_disk *d, int64_t start, double ns)
{
    if (d->device_free_at != NULL && *d->device_free_at > start) start = *d->device_free_at;
    const int64_t end = ns < (double)(DLAB_TIME_MAX - start) ? start + (int64_t)ns : DLAB_TIME_MAX;
    if (d->device_free_at != NULL) *d->device_free_at = end;
    return end;
}

int64_t dlab_disk_sync_other_file(dlab_disk *d, int64_t now) { return use_device(d, now, draw_latency(d)); }

static dlab_fsync_queue *queue_of(dlab_disk *d)
{
    return d->shared_queue != NULL ? d->shared_queue : &d->queue;
}

/* Begin `count` fsyncs of the same latency in a row at `start`, and return the time at which they end. */
static int64_t fsync_from(dlab_disk *d, dlab_fsync_queue *queue, int64_t start, double count)
{
    const double each = draw_latency(d), latency = each * count;
    if (each > 0) queue->latency_ns = each;
    queue->bytes_before = queue->last_bytes;
    queue->last_bytes = 0;
    queue->fsyncs++;
    d->all_fsyncs += count;
    queue->lie =
        dlab_coin(d->chooser, &d->faults, dlab_disk_coin(d, DLAB_COIN_FSYNC_LIE, d->count), d->p->fsync_lie);
    return use_device(d, start, latency <= 0 ? 0 : latency + 0.5);
}

static void begin_due_batch(dlab_fsync_queue *queue, int64_t now)
{
    if (queue->batch_until == 0 || now < queue->busy_until) return;
    queue->busy_until = queue->batch_until;
    queue->batch_until = 0;
}

/* The end of the fsync that a write issued now waits for. */
static int64_t join_fsync(dlab_disk *d, dlab_fsync_queue *queue, int64_t now)
{
    begin_due_batch(queue, now);
    if (now >= queue->busy_until) return queue->busy_until = fsync_from(d, queue, now, 1);
    if (!d->p->group_commit) return queue->busy_until = fsync_from(d, queue, queue->busy_until, 1);
    if (queue->batch_until == 0) queue->batch_until = fsync_from(d, queue, queue->busy_until, 1);
    return queue->batch_until;
}

/* The time at which a write of this weight is durable. What does not fit into its fsync takes further ones,
 * and later writes can join the last of these. */
static int64_t fill_fsyncs(dlab_disk *d, dlab_fsync_queue *queue, int64_t now, uint32_t weight)
{
    const int64_t first_end = join_fsync(d, queue, now);
    queue->last_bytes += weight;
    if (queue->last_bytes <= d->fsync_bytes) return first_end;
    const double rest = queue->last_bytes - d->fsync_bytes, full = ceil(rest / d->fsync_bytes) - 1;
    queue->busy_until = full > 0 ? fsync_from(d, queue, first_end, full) : first_end;
    queue->batch_until = 0;
    const int64_t last_end = join_fsync(d, queue, now);
    queue->last_bytes = rest - full * d->fsync_bytes;
    return last_end;
}

/* A store gathers what arrives during an fsync, and hands it over when it learns of the end. A shared log has
 * begun its next fsync by then, whereas a real one would have had these writes in time. So they join that
 * fsync if they fit. Returns whether this write does. */
static bool join_running_fsync(dlab_disk *d, dlab_fsync_queue *queue, int64_t now, uint32_t weight)
{
    begin_due_batch(queue, now);
    const bool has_batch = queue->batch_until != 0;
    const uint64_t running = queue->fsyncs - has_batch;
    double *bytes = has_batch ? &queue->bytes_before : &queue->last_bytes;
    const bool is_next = running == d->last_fsync + 1 || running == d->last_fsync;
    if (now >= queue->busy_until || !is_next || *bytes + weight > d->fsync_bytes) return false;
    *bytes += weight;
    d->last_fsync = running;
    return true;
}

/* The time at which a write that is issued now is durable. */
static int64_t plan_write(dlab_disk *d, dlab_fsync_queue *queue, int64_t now, uint32_t weight)
{
    if (d->hands_over && d->p->group_commit && join_running_fsync(d, queue, now, weight))
        return queue->busy_until;
    const int64_t done = fill_fsyncs(d, queue, now, weight);
    d->last_fsync = queue->fsyncs;
    return done;
}

/* Decide the status of a write. A misdirected write changes *offset. */
static uint8_t attempt(dlab_disk *d, uint32_t *offset, uint32_t length)
{
    const dlab_disks *p = d->p;
    if (d->full || d->written + length > p->disk_capacity) return DLAB_DISK_FULL;
    if (d->failing ||
        dlab_coin(d->chooser, &d->faults, dlab_disk_coin(d, DLAB_COIN_WRITE_ERROR, d->count), p->write_error))
        return DLAB_DISK_ERROR;
    if (length > 0 &&
        dlab_coin(d->chooser, &d->faults, dlab_disk_coin(d, DLAB_COIN_MISDIRECT, d->count), p->misdirect))
        *offset = dlab_disk_stray(d, *offset, length);
    return DLAB_DISK_OK;
}

int dlab_disk_put(dlab_disk *d, int64_t now, uint32_t offset, const void *bytes, uint32_t length,
                  uint64_t ticket, int64_t *done, dlab_ctx *ctx)
{
    return dlab_disk_put_sized(d, now, offset, bytes, length, length, ticket, done, ctx);
}

int dlab_disk_put_sized(dlab_disk *d, int64_t now, uint32_t offset, const void *bytes, uint32_t length,
                        uint32_t weight, uint64_t ticket, int64_t *done, dlab_ctx *ctx)
{
    if (offset > d->size || length > d->size - offset)
        return dlab_fail(&ctx->err, DLAB_EINVAL,
                         "node %u writes %u bytes at %u, outside its disk of %zu bytes", d->node, length,
                         offset, d->size);
    if (reserve_write(d, ctx)) return ctx->err.code;
    const uint8_t status = attempt(d, &offset, length);
    if (status != DLAB_DISK_OK) length = 0;
    if (reserve_bytes(d, length, ctx)) return ctx->err.code;
    /* A full disk is reported at once; a write error is reported when the fsync ends. */
    dlab_fsync_queue *queue = queue_of(d);
    *done = status == DLAB_DISK_FULL ? now : plan_write(d, queue, now, weight);
    d->latency_ns = queue->latency_ns;
    *dlab_disk_at(d, d->count) = (dlab_disk_write){ .ticket = ticket,
                                                    .done = *done,
                                                    .fsync = d->last_fsync,
                                                    .begin = d->bytes_end,
                                                    .offset = offset,
                                                    .length = length,
                                                    .status = status,
                                                    .lie = queue->lie };
    d->count++;
    if (length == 0) return DLAB_OK;
    into_ring(d->bytes, d->bytes_capacity, d->bytes_end, bytes, length);
    d->bytes_end += length;
    d->bytes_used += length;
    d->written += length;
    const dlab_sectors s = dlab_disk_sectors(d, offset, length);
    for (size_t k = s.first; k <= s.last; k++) d->touched[k / 8] |= (unsigned char)(1u << k % 8);
    return DLAB_OK;
}

/* An honest fsync has completed: everything up to its last write is durable. */
static void make_durable(dlab_disk *d, uint64_t fsync)
{
    for (; d->durable < d->count && dlab_disk_at(d, d->durable)->fsync <= fsync; d->durable++)
        dlab_disk_store(d, dlab_disk_at(d, d->durable), dlab_disk_at(d, d->durable)->length);
}

int dlab_disk_done(dlab_disk *d, int64_t now, uint64_t ticket)
{
    for (uint32_t k = d->reported; k < d->count; k++) {
        dlab_disk_write *w = dlab_disk_at(d, k);
        if (w->reported || w->ticket != ticket || w->done > now) continue;
        const int status = w->status;
        w->reported = true;
        if (status == DLAB_DISK_OK && !w->lie) make_durable(d, w->fsync);
        while (d->reported < d->count && dlab_disk_at(d, d->reported)->reported) d->reported++;
        while (d->reported > 0 && (d->durable > 0 || dlab_disk_at(d, 0)->status != DLAB_DISK_OK))
            remove_oldest(d);
        return status;
    }
    return -1;
}
