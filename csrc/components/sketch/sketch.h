/* Quantile sketches: summaries of many values that are small, can be merged, and give any quantile. Values
 * are whole nanoseconds, or other integers from 0 on.
 *
 * exact      all values; the reference for the others.
 * hdr        distlab's own histogram, after HdrHistogram (Tene): see distlab/histogram.h.
 * buckets    fixed buckets, read as Prometheus does.
 * tdigest    t-digest (Dunning and Ertl, arXiv 1902.04023, 2019).
 * ddsketch   DDSketch (Masson, Rim and Lee, PVLDB 12(12), 2019).
 *
 * Everywhere the q-quantile of n values is the value of rank ceil(q n), so that sketches can be compared. */
#ifndef DISTLAB_SKETCH_SKETCH_H
#define DISTLAB_SKETCH_SKETCH_H
#include <distlab/model.h>

#define DLAB_SKETCHES(X)                \
    X(DLAB_SKETCH_DDSKETCH, "ddsketch") \
    X(DLAB_SKETCH_TDIGEST, "tdigest")   \
    X(DLAB_SKETCH_HDR, "hdr")           \
    X(DLAB_SKETCH_BUCKETS, "buckets")   \
    X(DLAB_SKETCH_EXACT, "exact")
enum { DLAB_SKETCHES(DLAB_CODE) DLAB_SKETCH_KINDS };

#define DLAB_INTERPOLATIONS(X)                     \
    X(DLAB_INTERPOLATE_LINEAR, "linear")           \
    X(DLAB_INTERPOLATE_EXPONENTIAL, "exponential") \
    X(DLAB_INTERPOLATE_MIDDLE, "middle")
enum { DLAB_INTERPOLATIONS(DLAB_CODE) };

/* A row of the table `bounds`: the largest value that a bucket holds, in seconds. */
typedef struct dlab_bound_row {
    double bound;
} dlab_bound_row;

/* Parameters, as a model holds them: DLAB_GROUP(params, sketch, dlab_sketch_fields). */
typedef struct dlab_sketch_params {
    int32_t sketch;
    double relative_accuracy; /* ddsketch */
    int64_t bins;
    double compression; /* tdigest */
    dlab_ref bounds;    /* buckets */
    double bucket_ratio;
    int32_t interpolation;
} dlab_sketch_params;

extern const dlab_field dlab_sketch_fields[];

/* Do the parameters fit together? */
int dlab_sketch_check(const dlab_sketch_params *p, const dlab_pool *pool, dlab_error *err);

typedef struct dlab_exact {
    int64_t *values;
    size_t capacity;
} dlab_exact;

typedef struct dlab_buckets {
    const int64_t *bounds; /* ascending; a last bucket without a bound follows */
    uint64_t *counts;
    size_t n; /* number of bounds */
} dlab_buckets;

typedef struct dlab_centroid {
    double mean, weight;
} dlab_centroid;

typedef struct dlab_tdigest {
    dlab_centroid *centroids, *merged, *waiting;
    size_t n, n_waiting; /* numbers of sorted centroids, and of buffered ones that are not merged yet */
    double min, max;
} dlab_tdigest;

/* For one bucket of distlab's histogram: the DDSketch bucket of its smallest value, and the largest value of
 * that DDSketch bucket. `last` is 0 until it is computed. */
typedef struct dlab_border {
    int64_t bucket, last;
} dlab_border;

typedef struct dlab_ddsketch {
    double gamma, log_gamma;
    uint64_t *counts;         /* of buckets first .. first + bins - 1 */
    int64_t first, low, high; /* only buckets low .. high can be in use; empty if low > high */
    uint64_t zeros;
    dlab_border *borders; /* one for each bucket of distlab's histogram; NULL if those are too wide */
} dlab_ddsketch;

typedef struct dlab_sketch {
    const dlab_sketch_params *params;
    dlab_ctx *ctx;
    int64_t count; /* values in it */
    union {
        dlab_exact exact;
        dlab_histogram hdr;
        dlab_buckets buckets;
        dlab_tdigest tdigest;
        dlab_ddsketch ddsketch;
    } as;
} dlab_sketch;

/* Open an empty sketch in the arena of the run. */
int dlab_sketch_open(dlab_sketch *s, const dlab_sketch_params *params, dlab_ctx *ctx);

/* Make it empty again. */
void dlab_sketch_clear(dlab_sketch *s);

int dlab_sketch_add(dlab_sketch *s, const int64_t *values, size_t n);

/* Add what is in `from`, a sketch with the same parameters, which keeps its contents. */
int dlab_sketch_merge(dlab_sketch *into, dlab_sketch *from);

/* The estimated quantile; NaN if the sketch is empty. */
double dlab_sketch_quantile(dlab_sketch *s, double q);

/* Bytes that it takes to send the sketch: 8 for each counter or value, 16 for each centroid. */
double dlab_sketch_bytes(dlab_sketch *s);

/* The operations of one kind of sketch, which sketch.c calls. */
typedef struct dlab_sketch_kind {
    int (*open)(dlab_sketch *s);
    void (*clear)(dlab_sketch *s);
    int (*add)(dlab_sketch *s, const int64_t *values, size_t n);
    int (*merge)(dlab_sketch *into, dlab_sketch *from);
    double (*quantile)(dlab_sketch *s, double q);
    double (*bytes)(dlab_sketch *s);
} dlab_sketch_kind;

extern const dlab_sketch_kind dlab_exact_kind, dlab_hdr_kind, dlab_buckets_kind, dlab_tdigest_kind,
    dlab_ddsketch_kind;

#endif
