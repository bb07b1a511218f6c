/* What segments, the cleaner and the replay share. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_RETENTION_INTERNAL_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_RETENTION_INTERNAL_H
#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "models/messaging/partitioned_log/log/marks.h"
#include "models/messaging/partitioned_log/retention/retention.h"
#include "models/messaging/partitioned_log/transaction/transaction.h"

enum { DLAB_RETENTION_HIDDEN = 4 }; /* of a slot: removed by compaction */
enum { DLAB_SEGMENTS_SHOWN = 192 };

typedef struct dlab_log_segment {
    int64_t base, end, records;  /* offsets base .. end - 1, of which this many hold a record */
    int64_t first_ns, newest_ns; /* timestamps */
} dlab_log_segment;

/* A record that the cleaner has seen and kept. */
typedef struct dlab_survivor {
    int64_t offset;
    int64_t expires_ns; /* INT64_MAX unless it is a tombstone */
    size_t segment;
} dlab_survivor;

/* The segments of one partition, and how far the cleaner and the replay have come. */
typedef struct dlab_log_storage {
    DLAB_TYPED_ROWS(dlab_log_segment) segments;
    DLAB_TYPED_ROWS(dlab_survivor) survivors;
    size_t first, dirty; /* the first segment that is retained, and the first that was never cleaned */
    int64_t end;         /* offsets below this are in segments */
    int64_t records, dirty_records;
    int64_t oldest;     /* no record is retained below this offset */
    int64_t expires_ns; /* of the next tombstone */
    int64_t position;   /* of the replay */
} dlab_log_storage;

typedef struct dlab_retention {
    dlab_topic *log;
    const dlab_retention_params *p;
    dlab_retention_metrics *m;
    dlab_log_storage *storage; /* one for each partition */
    uint32_t number, next_partition;
    uint64_t pass;
    uint64_t *unread;       /* the set of partitions that the replay may not have read to their ends */
    uint64_t *seen;         /* for each key, the last pass over the log that saw it */
    uint32_t *table;        /* for each key, 1 + the record that the replay has for it; 0: none */
    bool damaged;           /* records below a watermark were lost */
    dlab_log_segment shown; /* for a scene: the active segment of partition 0; without records: none */
    uint32_t shown_count;   /* and how many have begun */
    int64_t shown_bases[DLAB_SEGMENTS_SHOWN]; /* a ring: where the latest ones begin */
} dlab_retention;

/* Segment k of a partition. */
static inline dlab_log_segment *dlab_log_segment_at(const dlab_log_storage *s, size_t k)
{
    return &s->segments.rows[k];
}

/* Does a record with this timestamp begin a new segment, because the active one is full or too old? */
static inline bool dlab_retention_rolls(const dlab_retention *r, const dlab_log_segment *active,
                                        int64_t created_ns)
{
    return (double)(active->records + 1) > r->p->segment_bytes / r->log->p->record_size ||
           created_ns - active->first_ns > dlab_ns(r->p->segment_time);
}

/* Mark a key as seen in the current pass, and return whether it already was. */
static inline bool dlab_retention_mark_seen(dlab_retention *r, uint32_t key)
{
    const bool before = r->seen[key] == r->pass;
    r->seen[key] = r->pass;
    return before;
}

/* Compact a partition if enough of it is dirty, or a tombstone has expired. */
void dlab_retention_compact(dlab_retention *r, uint32_t partition);

/* Count the keys that are left, and check that compaction has changed the value of none. */
void dlab_retention_audit(dlab_retention *r);

/* Let the replay read one record. The result is the time until it reads again, ns; -1: it has caught up. */
int64_t dlab_retention_replay(dlab_retention *r);

/* For a scene (scene.c). The end of a partition has moved from `before`; its start has moved; the replay has
 * read the record at this offset. */
void dlab_retention_show_end(dlab_retention *r, uint32_t partition, int64_t before);
void dlab_retention_show_start(dlab_retention *r, uint32_t partition);
void dlab_retention_show_read(const dlab_retention *r, uint32_t partition, int64_t offset);

#endif
