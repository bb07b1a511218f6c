/* A Bloom filter, an invertible Bloom lookup table and a log with version vectors. See merkle_sync.h. */
#include <string.h>

#include "models/replication/merkle_sync/merkle_sync.h"

enum { BLOCK = 64 }; /* entries added for one unit of work */

enum { HASHES_MAX = 16, NEEDED_BITS = 1 << 16 };

/* A Bloom filter that stores only the bits that a lookup may test. Each bit of `needed`, which fits into the
 * fastest cache, says whether any of 2^shift neighbouring bits will be tested. */
typedef struct filter {
    uint64_t *words, *needed, bits;
    int hashes, shift;
} filter;

/* The bits of an entry, two from each hash. They are independent, as the theory assumes; double hashing would
 * not be. */
static inline void positions(const filter *f, uint64_t entry, uint32_t at[HASHES_MAX])
{
    for (int k = 0; k < f->hashes; k += 2) {
        const uint64_t hash = dlab_merkle_sync_mix(entry + (uint64_t)k * UINT64_C(0x9e3779b97f4a7c15));
        at[k] = (uint32_t)((hash >> 32) * f->bits >> 32);
        at[k + 1] = (uint32_t)((hash & UINT32_MAX) * f->bits >> 32);
    }
}

static inline bool bit(const uint64_t *words, uint32_t i) { return (words[i >> 6] >> (i & 63) & 1) != 0; }
static inline void set(uint64_t *words, uint32_t i) { words[i >> 6] |= UINT64_C(1) << (i & 63); }

static void mark_needed(const filter *f, uint64_t entry)
{
    uint32_t at[HASHES_MAX];
    positions(f, entry, at);
    for (int k = 0; k < f->hashes; k++) set(f->needed, at[k] >> f->shift);
}

static inline void insert(const filter *f, uint64_t entry)
{
    uint32_t at[HASHES_MAX];
    positions(f, entry, at);
    for (int k = 0; k < f->hashes; k++)
        if (bit(f->needed, at[k] >> f->shift)) set(f->words, at[k]);
}

static bool contains(const filter *f, uint64_t entry)
{
    uint32_t at[HASHES_MAX];
    positions(f, entry, at);
    for (int k = 0; k < f->hashes; k++)
        if (!bit(f->words, at[k])) return false;
    return true;
}

/* The bits that the lookups of the keys in a scene find. */
static void spell_lookups(const filter *f, const dlab_merkle_sync_hash *hash, dlab_merkle_sync_cost *out,
                          dlab_ctx *ctx)
{
    for (int key = 0; key < out->shown_count; key++) {
        const uint64_t entry = dlab_merkle_sync_entry(dlab_merkle_sync_key(hash, key), 0);
        char bits[2 * HASHES_MAX + 1] = "";
        uint32_t at[HASHES_MAX];
        positions(f, entry, at);
        for (int k = 0; k < f->hashes; k++) memcpy(bits + 2 * k, bit(f->words, at[k]) ? "1 " : "0 ", 2);
        dlab_merkle_sync_show_lookup(out, key, bits, contains(f, entry), ctx);
    }
}

/* Entries that both replicas have are certainly in the filter, so only the missed ones are looked up. */
int dlab_merkle_sync_bloom(const dlab_merkle_sync_params *p, dlab_merkle_sync_cost *out, dlab_ctx *ctx)
{
    const dlab_merkle_sync_hash hash = dlab_merkle_sync_open_hash(p, ctx);
    filter f = { .bits = dlab_merkle_sync_filter_bits(p), .hashes = (int)p->bloom_hashes };
    int64_t missed = 0;
    while (f.bits >> f.shift >= NEEDED_BITS) f.shift++;
    f.words = dlab_alloc(ctx, f.bits / 64 + 1, sizeof *f.words);
    f.needed = dlab_alloc(ctx, NEEDED_BITS / 64, sizeof *f.needed);
    if (f.words == NULL || f.needed == NULL) return ctx->err.code;
    for (int64_t key = 0; key < p->differences; key++) {
        mark_needed(&f, dlab_merkle_sync_entry(dlab_merkle_sync_key(&hash, key), 0));
        if (key % BLOCK == 0 && dlab_step(ctx, 1)) return ctx->err.code;
    }
    for (int64_t key = 0; key < p->keys && p->differences > 0; key++) {
        const uint64_t key_hash = dlab_merkle_sync_key(&hash, key);
        const bool changed = key < p->differences;
        if (!changed || !dlab_merkle_sync_is_new(&hash, key_hash))
            insert(&f, dlab_merkle_sync_entry(key_hash, changed));
        if (key % BLOCK == 0 && dlab_step(ctx, 1)) return ctx->err.code;
    }
    for (int64_t key = 0; key < p->differences; key++) {
        missed += contains(&f, dlab_merkle_sync_entry(dlab_merkle_sync_key(&hash, key), 0));
        if (key % BLOCK == 0 && dlab_step(ctx, 1)) return ctx->err.code;
    }
    dlab_merkle_sync_note(out, DLAB_MERKLE_SYNC_FILTER, (double)((f.bits + 7) / 8), 1);
    if (dlab_recording(ctx)) spell_lookups(&f, &hash, out, ctx);
    out->missed = (double)missed;
    out->keys_sent = (double)(p->differences - missed);
    out->bytes = (double)((f.bits + 7) / 8) + out->keys_sent * p->value_bytes;
    out->round_trips = 1;
    return DLAB_OK;
}

/* A cell of an IBLT: the exclusive or of its entries and of their checksums, and the number of entries from
 * the up-to-date replica minus those from the stale one. */
typedef struct cell {
    uint64_t sum;
    uint32_t check;
    int32_t count;
} cell;

typedef struct iblt {
    cell *cells;
    uint64_t part; /* cells for each hash function, which has its own part of the table */
    int hashes;
    uint64_t salt;
} iblt;

static uint32_t check_sum(uint64_t entry)
{
    return (uint32_t)(dlab_merkle_sync_mix(entry ^ UINT64_C(0xc4ec)) >> 32);
}

static size_t cell_of(const iblt *t, uint64_t entry, int k)
{
    const uint64_t hash = dlab_merkle_sync_mix(entry + t->salt + (uint64_t)k * UINT64_C(0x9e3779b97f4a7c15));
    return (size_t)((uint64_t)k * t->part + ((hash >> 32) * t->part >> 32));
}

static void add_entry(const iblt *t, uint64_t entry, int32_t count)
{
    for (int k = 0; k < t->hashes; k++) {
        cell *c = &t->cells[cell_of(t, entry, k)];
        c->sum ^= entry;
        c->check ^= check_sum(entry);
        c->count += count;
    }
}

static bool is_pure(const cell *c)
{
    return (c->count == 1 || c->count == -1) && check_sum(c->sum) == c->check;
}

/* Decode the table by removing entries from cells that hold only one. Returns how many were removed, or -1
 * after an error. Those that the stale replica lacks are added to *fresh. */
static int64_t peel(const iblt *t, int64_t *fresh, dlab_ctx *ctx)
{
    const size_t cells = (size_t)t->part * (size_t)t->hashes;
    uint32_t *todo = dlab_alloc(ctx, cells, sizeof *todo);
    int64_t out = 0;
    if (todo == NULL) return -1;
    for (size_t first = 0; first < cells; first++) {
        size_t waiting = 0;
        if (is_pure(&t->cells[first])) todo[waiting++] = (uint32_t)first;
        while (waiting > 0) {
            const cell alone = t->cells[todo[--waiting]];
            if (!is_pure(&alone)) continue; /* its entry was removed through another cell */
            add_entry(t, alone.sum, -alone.count);
            out++;
            *fresh += alone.count == 1;
            for (int k = 0; k < t->hashes; k++) {
                const size_t at = cell_of(t, alone.sum, k);
                if (waiting < cells && is_pure(&t->cells[at])) todo[waiting++] = (uint32_t)at;
            }
            if (dlab_step(ctx, 1)) return -1;
        }
        if (first % 256 == 0 && dlab_step(ctx, 1)) return -1;
    }
    return out;
}

/* The number of entries that only one replica has: the new version of each missed key, and the old one if it
 * exists. The difference of the two tables holds exactly these. */
static int64_t count_entries(const dlab_merkle_sync_params *p, const dlab_merkle_sync_hash *hash)
{
    int64_t entries = 2 * p->differences;
    for (int64_t key = 0; hash->new_below > 0 && key < p->differences; key++)
        entries -= dlab_merkle_sync_is_new(hash, dlab_merkle_sync_key(hash, key));
    return entries;
}

/* Build and decode one table. If *decoded is set, *fresh is the number of entries that the stale replica
 * lacks. */
static int try_table(const dlab_merkle_sync_params *p, const dlab_merkle_sync_hash *hash, iblt *t,
                     int64_t entries, int64_t *fresh, bool *decoded, const dlab_merkle_sync_cost *cost,
                     dlab_ctx *ctx)
{
    const int64_t cells = (int64_t)t->part * t->hashes;
    if (entries > cells) return DLAB_OK; /* decoding needs at least one cell for each entry */
    t->cells = dlab_alloc(ctx, (size_t)cells, sizeof *t->cells);
    if (t->cells == NULL) return ctx->err.code;
    for (int64_t key = 0; key < p->differences; key++) {
        const uint64_t key_hash = dlab_merkle_sync_key(hash, key);
        add_entry(t, dlab_merkle_sync_entry(key_hash, 0), 1);
        if (!dlab_merkle_sync_is_new(hash, key_hash)) add_entry(t, dlab_merkle_sync_entry(key_hash, 1), -1);
        if (key % 16 == 0 && dlab_step(ctx, 1)) return ctx->err.code;
    }
    for (const cell *c = t->cells; dlab_recording(ctx) && c < t->cells + cells; c++)
        dlab_merkle_sync_show_cell(cost, c - t->cells, c->count, c->sum == 0, is_pure(c), ctx);
    *decoded = peel(t, fresh, ctx) == entries;
    return ctx->err.code;
}

int dlab_merkle_sync_iblt(const dlab_merkle_sync_params *p, dlab_merkle_sync_cost *out, dlab_ctx *ctx)
{
    const dlab_merkle_sync_hash hash = dlab_merkle_sync_open_hash(p, ctx);
    iblt t = { .hashes = (int)p->iblt_hashes, .salt = hash.salt };
    const int64_t entries = count_entries(p, &hash);
    if (dlab_step(ctx, 1 + (uint64_t)p->differences / 128)) return ctx->err.code;
    for (int64_t cells = p->cells;; cells *= 2) {
        int64_t fresh = 0;
        bool decoded = false;
        t.part = (uint64_t)((cells + t.hashes - 1) / t.hashes);
        /* A new salt for each table, or the same entries would collide again. */
        t.salt = dlab_merkle_sync_mix(t.salt);
        const double bytes = (double)t.part * t.hashes * DLAB_MERKLE_SYNC_CELL;
        if (out->tables > 0 && bytes >= (double)p->keys * p->value_bytes) {
            dlab_merkle_sync_copy(p, out); /* cheaper than another table */
            dlab_merkle_sync_note(out, DLAB_MERKLE_SYNC_REQUEST, 0, 1);
            out->round_trips++;
            return DLAB_OK;
        }
        dlab_merkle_sync_note(out, DLAB_MERKLE_SYNC_TABLE, bytes, 1);
        if (try_table(p, &hash, &t, entries, &fresh, &decoded, out, ctx)) return ctx->err.code;
        if (dlab_recording(ctx)) dlab_merkle_sync_show_table(out, (int64_t)t.part * t.hashes, decoded, ctx);
        out->tables++;
        out->round_trips++;
        out->bytes += bytes;
        if (decoded) {
            out->decoded = 1;
            out->keys_sent = (double)fresh;
            out->missed = (double)(p->differences - fresh);
            out->bytes += out->keys_sent * p->value_bytes;
            return DLAB_OK;
        }
    }
}

/* Each write is numbered by the server that accepts it. The replica has all but the newest `differences`
 * writes, and the log has the newest `log_length`. */
int dlab_merkle_sync_log(const dlab_merkle_sync_params *p, dlab_merkle_sync_cost *out, dlab_ctx *ctx)
{
    enum { NOW, REPLICA, BEFORE_LOG, VECTORS };
    int64_t *vector[VECTORS], missed = 0;
    bool truncated = false;
    const int64_t writes = p->differences > p->log_length ? p->differences : p->log_length;
    const size_t writers = (size_t)p->writers;
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("replication.reconcile.writers"), 0);
    for (int v = 0; v < VECTORS; v++) {
        vector[v] = dlab_alloc(ctx, writers, sizeof *vector[v]);
        if (vector[v] == NULL) return ctx->err.code;
    }
    for (int64_t write = 0; write <= writes; write++) {
        if (write == writes - p->differences) memcpy(vector[REPLICA], vector[NOW], writers * sizeof(int64_t));
        if (write == writes - p->log_length)
            memcpy(vector[BEFORE_LOG], vector[NOW], writers * sizeof(int64_t));
        if (write < writes) vector[NOW][dlab_rng_u64(&rng) % writers]++;
        if (write % 128 == 0 && dlab_step(ctx, 1)) return ctx->err.code;
    }
    for (size_t w = 0; w < writers; w++) {
        missed += vector[NOW][w] - vector[REPLICA][w];
        truncated |= vector[BEFORE_LOG][w] > vector[REPLICA][w];
    }
    out->bytes = (double)p->writers * DLAB_MERKLE_SYNC_VERSION;
    out->round_trips = 1;
    dlab_merkle_sync_note(out, DLAB_MERKLE_SYNC_VERSIONS, out->bytes, 1);
    if (dlab_recording(ctx))
        dlab_merkle_sync_show_vectors(p, vector[NOW], vector[REPLICA], truncated, out, ctx);
    if (truncated) {
        dlab_merkle_sync_copy(p, out);
        return DLAB_OK;
    }
    out->keys_sent = (double)missed;
    out->bytes += out->keys_sent * p->value_bytes;
    out->missed = (double)(p->differences - missed);
    return DLAB_OK;
}
