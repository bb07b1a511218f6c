/* Identifiers from many generators, and what they do to an index. Requests arrive at random; each goes to
 * one of the generators, which reads its own clock and makes an id in the real layout of its scheme:
 *
 * snowflake     63 bits: ticks since Twitter's epoch, worker, sequence (twitter-archive/snowflake, release
 *               snowflake-2010). When its clock is behind its last id, or the sequence of a tick is used up,
 *               the generator waits for the clock or runs ahead of it.
 * ulid          48 bits of Unix time in ms and 80 random bits (ulid/spec). ulid_monotonic adds 1 to its last
 *               id until the clock has moved on.
 * uuid4, uuid7  RFC 9562, sections 5.4 and 5.7. uuid7_monotonic has a counter of 42 bits behind the time
 *               (section 6.2, method 1), divided as in CPython 3.14. uuid7_fraction has 12 more bits of time
 *               (method 3), which grow with every id of a generator, as in PostgreSQL 18.
 * sequence      numbers of a database; generators fetch `sequence_cache` of them at a time.
 * random        `id_bits` random bits, such as a trace id.
 *
 * The ids then go into a B-tree in the order in which they were issued (pages.c). */
#ifndef DISTLAB_CLOCKS_ID_GENERATOR_ID_GENERATOR_H
#define DISTLAB_CLOCKS_ID_GENERATOR_ID_GENERATOR_H
#include <distlab/clock.h>
#include <distlab/vocabulary.h>

#include "components/fault_timeline/fault_timeline.h"
#include "engine/scene/scene.h"

#define DLAB_ID_SCHEMES(X)                        \
    X(DLAB_ID_SNOWFLAKE, "snowflake")             \
    X(DLAB_ID_ULID, "ulid")                       \
    X(DLAB_ID_ULID_MONOTONIC, "ulid_monotonic")   \
    X(DLAB_ID_UUID4, "uuid4")                     \
    X(DLAB_ID_UUID7, "uuid7")                     \
    X(DLAB_ID_UUID7_MONOTONIC, "uuid7_monotonic") \
    X(DLAB_ID_SEQUENCE, "sequence")               \
    X(DLAB_ID_RANDOM, "random")                   \
    X(DLAB_ID_UUID7_FRACTION, "uuid7_fraction")
#define DLAB_ID_WORKERS(X)          \
    X(DLAB_WORKER_UNIQUE, "unique") \
    X(DLAB_WORKER_RANDOM, "random") \
    X(DLAB_WORKER_SAME, "same")
#define DLAB_ID_BLOCKED(X) X(DLAB_ID_WAITS, "wait") X(DLAB_ID_RUNS_AHEAD, "run_ahead")

enum { DLAB_ID_SCHEMES(DLAB_CODE) };
enum { DLAB_ID_WORKERS(DLAB_CODE) };
enum { DLAB_ID_BLOCKED(DLAB_CODE) };

enum { DLAB_ID_GENERATOR_MAX = 1000000000, DLAB_ID_GENERATORS_MAX = 10000, DLAB_PAGE_FANOUT_MAX = 10000 };

/* Parameters, as a model holds them: DLAB_GROUP(params, ids, dlab_id_fields). */
typedef struct dlab_id_params {
    int32_t scheme;
    int64_t ids;
    double arrival_rate;
    int64_t generators;
    int32_t worker_ids;
    int64_t worker_bits, sequence_bits;
    double tick;
    int32_t when_exhausted;
    int64_t sequence_cache;
    double rtt;
    int64_t id_bits;
    dlab_clocks clocks;
    double rollback;
    int64_t rows;
    int64_t page_fanout, cache_pages;
    double fill_factor;
    int64_t flush_inserts;
    int64_t lifetime_ids;
    double risk;
    dlab_ref faults;
    double interval;
} dlab_id_params;
extern const dlab_field dlab_id_fields[];

/* Refuse parameters that contradict each other. */
int dlab_id_generator_check(const dlab_id_params *p, const dlab_pool *pool, dlab_error *err);

typedef struct dlab_id {
    uint64_t high, low;
} dlab_id;

/* An id that was issued, and when: ns of true time. */
typedef struct dlab_issued {
    dlab_id id;
    int64_t time;
    uint32_t generator;
    uint32_t rank; /* its place among all ids of the run, sorted */
} dlab_issued;

typedef struct dlab_id_metrics {
    int64_t duplicates;
    dlab_ratio collision, first_duplicate, inversions;
    dlab_histogram lookback, latency;
    dlab_ratio unanswered;
    dlab_ratio delayed, tick_overflow, throughput, pages_dirtied, pages_read, page_splits, page_fill;
    double lifetime_collision, ids_at_risk, time_left;
    int64_t exhausted;
} dlab_id_metrics;
extern const dlab_field dlab_id_metric_fields[];

/* The planted bugs of a Snowflake generator. */
typedef struct dlab_id_bugs {
    bool rollback_restarts, sequence_wraps;
} dlab_id_bugs;

/* Issue all ids, in the order of their times; NULL with the error set. If all generators stop for good,
 * p->ids is lowered to the number that they have issued. */
dlab_issued *dlab_id_generator_issue(dlab_id_params *p, dlab_id_bugs planted, dlab_fault_timeline *timeline,
                                     dlab_id_metrics *out, dlab_ctx *ctx);

/* Rank the ids; count duplicates and ids that sort before earlier ones. */
int dlab_id_generator_order(dlab_issued *ids, size_t count, dlab_id_metrics *out, dlab_ctx *ctx);

/* Insert the ids into the index. page[i], if wanted, is the leaf page that has id i. */
int dlab_id_generator_insert(const dlab_id_params *p, const dlab_issued *ids, dlab_id_metrics *out,
                             uint32_t *page, dlab_ctx *ctx);

/* Closed forms in the order of the columns; NaN where none holds. */
#define DLAB_ID_THEORY_COLUMNS                                                                 \
    "duplicates", "collision", "first_duplicate", "inversions", "tick_overflow", "throughput", \
        "latency_mean", "pages_dirtied", "page_fill", "pages_read"
enum { DLAB_ID_THEORIES = 10 };
void dlab_id_generator_theory(const dlab_id_params *p, double values[DLAB_ID_THEORIES]);

/* The birthday bound over the lifetime of a system, for random ids: the probability of a duplicate among
 * lifetime_ids, and the number of ids at which it reaches `risk`; NaN for other schemes. */
void dlab_id_generator_lifetime(const dlab_id_params *p, dlab_id_metrics *out);

/* An id as its scheme writes it: a decimal number, 26 letters and digits of a ULID, the five groups of a
 * UUID, or hexadecimal digits. */
dlab_string dlab_id_text(const dlab_id_params *p, dlab_id id);

/* For the files of this folder. */

#define DLAB_ID_START INT64_C(1767225600000000000) /* ns of Unix time: 2026-01-01T00:00:00Z */
#define DLAB_ID_TWITTER INT64_C(1288834974657)     /* ms of Unix time: the epoch of Twitter's ids */

/* For the scene (scene.c): declare the generators before the run, and record the ids once they are ranked. */
DLAB_SCENE_CALL void dlab_id_show_generators(dlab_scene *s, const dlab_id_params *p);
DLAB_SCENE_CALL int dlab_id_show_ids(const dlab_id_params *p, const dlab_issued *ids, dlab_ctx *ctx);

enum { DLAB_ID_BLOCK = 256 }; /* values that go into a histogram at a time */

/* The number of inserts after which a page that none of them hit has been evicted; infinite if all pages fit.
 * This is the characteristic time of an LRU cache (Che, Tung and Wang, IEEE JSAC 20(7), 2002). */
double dlab_id_inserts_in_memory(const dlab_id_params *p, double rows);

/* A sort key with the place it came from. */
typedef struct dlab_id_key {
    uint64_t high, low, index;
} dlab_id_key;

/* Sort by high, low and index; `aside` is a spare array of the same size. Sorted keys take linear time. */
int dlab_id_sort(dlab_id_key *keys, dlab_id_key *aside, size_t count, dlab_ctx *ctx);

/* The keys of all ids, sorted; NULL with the error set. */
const dlab_id_key *dlab_id_generator_sorted(const dlab_issued *ids, size_t count, dlab_ctx *ctx);

/* Are the ids spread evenly over the index, instead of growing with time? */
static inline bool dlab_id_is_spread(const dlab_id_params *p)
{
    return p->scheme == DLAB_ID_UUID4 || p->scheme == DLAB_ID_RANDOM;
}

/* Do the ids begin with a reading of a clock? */
static inline bool dlab_id_has_time(const dlab_id_params *p)
{
    return !dlab_id_is_spread(p) && p->scheme != DLAB_ID_SEQUENCE;
}

/* Rows that a split of the last page leaves on it; other pages are halved. */
static inline int64_t dlab_id_rows_left(const dlab_id_params *p, bool last_page)
{
    const double all = (double)p->page_fanout + 1;
    const int64_t rows = (int64_t)(last_page ? all * p->fill_factor : all / 2);
    return rows < 1 ? 1 : rows > p->page_fanout ? p->page_fanout : rows;
}

#endif
