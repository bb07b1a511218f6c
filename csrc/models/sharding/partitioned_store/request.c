/* Requests: which calls they make, and how routers bring these to the right shard. See
 * partitioned_store.h. */
#include <string.h>

#include <distlab/real.h>

#include "models/sharding/partitioned_store/internal.h"

static store_request *request_at(const store *s, uint32_t id) { return &s->requests.rows[id]; }
static uint32_t below(store *s, int64_t n) { return (uint32_t)dlab_rng_below(&s->choices, (uint64_t)n); }
static uint32_t popular(store *s) { return (uint32_t)dlab_zipf_draw(&s->zipf, &s->choices); }

int64_t dlab_partitioned_store_work(store *s, uint32_t shard, dlab_rng *rng, bool *failed)
{
    int64_t *free_at = &s->shards[shard].free_at;
    if (*free_at < s->scheduler.now) *free_at = s->scheduler.now;
    const int64_t takes = dlab_ns(dlab_rng_exponential(rng) / s->p->node_rate);
    if (s->faults == NULL) return *free_at = dlab_later(*free_at, takes);
    const dlab_node_work work = dlab_timeline_attempt(s->faults, shard, *free_at, takes);
    *failed |= work.failed;
    return *free_at = work.end;
}

static void serve(store *s, store_request *r, uint32_t shard, int64_t position)
{
    store_shard *h = &s->shards[shard];
    int64_t end = dlab_partitioned_store_work(s, shard, &s->service, &r->failed);
    if (dlab_recording(s->ctx)) dlab_partitioned_store_show_call(s, shard, position, r);
    h->calls++;
    h->measured += measuring(s);
    h->sampled += dlab_rng_unit(&s->samples) < s->p->sample_fraction;
    if (h->sends && measuring(s) && end < DLAB_TIME_MAX)
        dlab_histogram_record(&s->m->migration_latency, end - s->scheduler.now);
    if (dlab_rng_unit(&s->stalls) < s->p->stall_chance) {
        end = dlab_later(end, dlab_ns(s->p->stall));
        r->stalled = true;
    }
    if (end > r->end) r->end = end;
}

static void postpone(store *s, int64_t time, uint32_t id, uint32_t call, uint32_t position, uint32_t shard)
{
    request_at(s, id)->pending++;
    schedule(s, call_event(time, shard, id, call, position));
}

/* When the router of a request last fetched what it knows about a position. */
static int64_t *fetched(const store *s, uint32_t id, uint32_t position)
{
    const uint64_t client = request_at(s, id)->client,
                   block = (uint64_t)position * s->blocks / (uint64_t)s->p->keys;
    if (s->p->scheme != STORE_DIRECTORY) return &s->fetched[client];
    return &s->fetched[client * s->blocks + (block < s->blocks ? block : s->blocks - 1)];
}

/* Deliver a call to a shard. It is served, or waits for a cut-over, or is sent back to the router. */
static void deliver(store *s, uint32_t id, uint32_t call, uint32_t position, uint32_t shard)
{
    const int64_t now = s->scheduler.now;
    store_chunk *c = dlab_partitioned_store_chunk(s, position);
    const int64_t frozen_until = c->moving ? s->shards[c->owner].move.frozen_until : 0;
    if (shard != c->owner && !dlab_partitioned_store_serves(s, shard, position)) {
        s->m->misrouted.num += request_at(s, id)->start >= s->from;
        if (dlab_recording(s->ctx)) dlab_partitioned_store_show_event(s, shard, c->owner, "misrouted", 0);
        *fetched(s, id, position) = now + 1;
        postpone(s, dlab_later(now, dlab_ns(s->p->routing_time)), id, call, position, c->owner);
    } else if (frozen_until > 0) {
        if (dlab_recording(s->ctx)) dlab_partitioned_store_show_held(s, shard, position, request_at(s, id));
        postpone(s, frozen_until, id, call, position, shard);
    } else {
        c->recent[c->calls++ % RECENT] = position;
        s->shards[shard].puts += request_at(s, id)->kind == REQUEST_WRITE;
        const bool up = s->faults == NULL || !dlab_timeline_state(s->faults, shard, now).crashed;
        if (up && call == CALL_GET) dlab_partitioned_store_get(s, shard, position);
        if (up && call == CALL_PUT) dlab_partitioned_store_put(s, shard, c, position);
        serve(s, request_at(s, id), shard, position);
    }
}

/* Route a call by the router's copy of the map. An expired map is refreshed in the background, but for an
 * expired directory entry the call has to wait. */
static void send_call(store *s, uint32_t id, uint32_t call, uint32_t position)
{
    const int64_t now = s->scheduler.now;
    const store_chunk *c = dlab_partitioned_store_chunk(s, position);
    int64_t *known = fetched(s, id, position);
    const bool expired = *known == 0 || now + 1 - *known >= dlab_ns(s->p->routing_ttl);
    const bool directory = s->p->scheme == STORE_DIRECTORY;
    if (dlab_step(s->ctx, 1)) return;
    if (expired) *known = now + 1;
    request_at(s, id)->calls++;
    if (request_at(s, id)->start >= s->from) {
        s->m->misrouted.den++;
        if (directory) tally(&s->m->directory_misses, expired);
    }
    if (directory && expired)
        postpone(s, dlab_later(now, dlab_ns(s->p->routing_time)), id, call, position, c->owner);
    else deliver(s, id, call, position, *known > c->moved_at ? c->owner : c->before);
}

static void call_rank(store *s, uint32_t id, uint32_t call, uint32_t rank, bool clustered)
{
    const uint32_t keys = (uint32_t)s->p->keys;
    const uint32_t key = clustered ? (uint32_t)((s->rank_seed % keys + rank) % keys)
                                   : dlab_partitioned_store_shuffle(s->rank_seed, keys, rank);
    send_call(s, id, call, dlab_partitioned_store_position(s, key));
}

/* Call a key by its rank. The additional pieces of a salted key take the places of the least popular keys. */
static void call_key(store *s, uint32_t id, uint32_t call, uint32_t rank)
{
    const dlab_partitioned_store_params *p = s->p;
    const uint32_t salt = rank < p->hot_keys ? (uint32_t)p->salt : 1;
    const bool all = salt == 1 || (call == CALL_GET) == (p->salt_mode == STORE_PIECES);
    const uint32_t first = all ? 0 : below(s, salt), last = all ? salt - 1 : first;
    if (rank < p->cache_size) {
        const bool hit = call == CALL_GET && s->cached[rank] > s->scheduler.now;
        if (!hit) s->cached[rank] = call == CALL_GET ? s->scheduler.now + dlab_ns(p->cache_ttl) : 0;
        s->m->hit_ratio.num += hit && measuring(s);
        if (dlab_recording(s->ctx) && hit)
            dlab_partitioned_store_show_event(s, DLAB_NOBODY, DLAB_NOBODY, "cached", 0);
        if (hit) return;
    }
    for (uint32_t piece = first; piece <= last; piece++) {
        if (piece == 0) call_rank(s, id, call, rank, p->clustered);
        else call_rank(s, id, call, (uint32_t)p->keys - rank * (salt - 1) - piece, false);
    }
    if (rank < p->cache_size && request_at(s, id)->failed) s->cached[rank] = 0;
    if (measuring(s)) s->m->top_key_share.num += rank == 0 && first == 0;
}

static void access_key(store *s, uint32_t id, uint32_t call, uint32_t rank)
{
    s->m->top_key_share.den += measuring(s);
    s->m->hit_ratio.den += measuring(s) && call == CALL_GET;
    call_key(s, id, call, rank);
}

/* Make calls to random positions, which stand for index entries, lists or copies of an item. */
static void touch(store *s, uint32_t id, int64_t count)
{
    for (int64_t k = 0; k < count && !s->ctx->err.code; k++)
        send_call(s, id, CALL_TOUCH, dlab_partitioned_store_position(s, below(s, s->p->keys)));
}

void dlab_partitioned_store_call(store *s, uint32_t id, uint32_t position)
{
    send_call(s, id, CALL_TOUCH, position);
}

static bool is_query(const store *s, const store_request *r)
{
    return r->kind == REQUEST_LOOKUP && s->p->data_model != STORE_NO_ORDERS;
}

void dlab_partitioned_store_broadcast(store *s, uint32_t id)
{
    for (uint32_t shard = 0; shard < s->shard_count; shard++) {
        if (s->shards[shard].chunks == 0) continue;
        request_at(s, id)->calls++;
        serve(s, request_at(s, id), shard, NO_POSITION);
    }
    (void)dlab_step(s->ctx, s->shard_count / 8);
}

static void scan(store *s, uint32_t id)
{
    const uint32_t length = s->p->scan_length < s->next_key ? (uint32_t)s->p->scan_length : s->next_key;
    const uint32_t first = below(s, s->next_key - length + 1);
    const store_chunk *begin = dlab_partitioned_store_chunk(s, first),
                      *end = dlab_partitioned_store_chunk(s, first + length - 1);
    s->scans++;
    for (const store_chunk *c = begin; c <= end; c++) {
        if (s->shards[c->owner].stamp == s->scans) continue;
        s->shards[c->owner].stamp = s->scans;
        send_call(s, id, CALL_TOUCH, c == begin ? first : c->low);
    }
    if (dlab_recording(s->ctx)) dlab_partitioned_store_show_scan(s, first, length, request_at(s, id));
    (void)dlab_step(s->ctx, (uint64_t)(end - begin) / 64);
}

static bool copies_items(const dlab_partitioned_store_params *p)
{
    return p->layout == STORE_DOCUMENT || p->layout == STORE_WIDE_COLUMN;
}

static void read_page(store *s, uint32_t id)
{
    const dlab_partitioned_store_params *p = s->p;
    if (p->layout != STORE_KEY_VALUE) touch(s, id, 1);
    if (p->layout == STORE_WIDE_COLUMN) request_at(s, id)->second = (uint32_t)p->page_items;
    if (copies_items(p) && p->celebrities == 0) return;
    for (int64_t k = 0; k < p->fanout && !dlab_step(s->ctx, 1); k++) {
        if (p->layout == STORE_GRAPH) {
            request_at(s, id)->second += dlab_rng_unit(&s->choices) >= p->locality;
            continue;
        }
        const uint32_t author = popular(s);
        if (p->layout == STORE_KEY_VALUE || author < p->celebrities) access_key(s, id, CALL_GET, author);
    }
}

static void write_key(store *s, uint32_t id)
{
    const dlab_partitioned_store_params *p = s->p;
    const uint32_t rank = p->layout == STORE_PLAIN ? popular(s) : below(s, p->keys);
    if (!p->sequential) access_key(s, id, CALL_PUT, rank);
    else if (s->next_key < s->positions) {
        if (dlab_recording(s->ctx)) dlab_partitioned_store_show_insert(s, s->next_key);
        send_call(s, id, CALL_PUT, dlab_partitioned_store_position(s, s->next_key++));
    }

    /* An update removes the old entry of the index and adds the new one. */
    if (p->index == STORE_GLOBAL) touch(s, id, p->sequential ? 1 : 2);
    if (copies_items(p) && rank >= p->celebrities)
        touch(s, id, (int64_t)(s->followers * dlab_pow(rank + 1.0, -p->zipf) + dlab_rng_unit(&s->choices)));
}

/* Once all calls of a round have been served, schedule the next round or end the request. */
static void proceed(store *s, uint32_t id)
{
    store_request *r = request_at(s, id);
    dlab_partitioned_store_metrics *m = s->m;
    if (r->pending > 0) return;
    if (r->end >= DLAB_TIME_MAX) { /* a shard is paused for good */
        m->unanswered.num += !r->failed && r->start >= s->from;
        r->failed = true;
    }
    if (r->second > 0 && !r->failed) {
        schedule(s, round_event(r->end, id));
        return;
    }
    if (dlab_wants(s->ctx, TABLE_EVENTS)) {
        const events_row row = { dlab_seconds(r->start), r->end < DLAB_TIME_MAX ? dlab_seconds(r->end) : NAN,
                                 r->calls, (int32_t)r->kind, r->failed };
        (void)dlab_emit(s->ctx, TABLE_EVENTS, &row);
    }
    if (dlab_recording(s->ctx) && !r->failed)
        dlab_scene_sample(s->ctx->scene, r->end, DLAB_NOBODY, "latency", dlab_seconds(r->end - r->start));
    if (r->start >= s->from) tally(&m->success_ratio, !r->failed);
    if (r->start >= s->from && !r->failed) {
        dlab_histogram *latency[] = { &m->read_latency, &m->write_latency, &m->scan_latency,
                                      &m->lookup_latency };
        dlab_ratio *width[] = { &m->read_width, &m->write_amplification, &m->scan_width, &m->lookup_width };
        dlab_histogram_record(&m->latency, r->end - r->start);
        dlab_histogram_record(latency[r->kind], r->end - r->start);
        tally(width[r->kind], r->calls);
        tally(&m->calls_per_request, r->calls);
        if (r->kind == REQUEST_READ) tally(&m->stalled_reads, r->stalled);
        if (r->kind == REQUEST_SCAN) tally(&m->stalled_scans, r->stalled);
        if (is_query(s, r)) tally(&m->orders_read, r->orders_read);
    }
    dlab_pool_give(&s->requests, second, id);
}

/* At the start of each hot_period, make other keys the popular ones. The cache does not have them yet. */
static void shift_popularity(store *s)
{
    const int64_t epoch =
        s->p->hot_period > 0 ? (int64_t)(dlab_seconds(s->scheduler.now) / fmax(s->p->hot_period, 1e-9)) : 0;
    dlab_rng rng;
    if (epoch == s->epoch) return;
    s->epoch = epoch;
    dlab_stream(s->ctx, &rng, dlab_purpose_of("sharding.store.ranks"), (uint64_t)epoch);
    s->rank_seed = dlab_rng_u64(&rng);
    if (dlab_recording(s->ctx)) dlab_partitioned_store_show_top_key(s);
    memset(s->cached, 0, (size_t)s->p->cache_size * sizeof *s->cached);
    (void)dlab_step(s->ctx, (uint64_t)s->p->cache_size / 1024);
}

void dlab_partitioned_store_arrive(store *s)
{
    const dlab_partitioned_store_params *p = s->p;
    const uint32_t id = dlab_pool_take(&s->requests, second, s->ctx->arena.memory, &s->ctx->err);
    if (id == DLAB_NO_ROW) return;
    const double u = dlab_rng_unit(&s->arrivals) - p->write_fraction;
    const uint32_t kind = u < 0                                       ? REQUEST_WRITE
                          : u < p->scan_fraction                      ? REQUEST_SCAN
                          : u < p->scan_fraction + p->lookup_fraction ? REQUEST_LOOKUP
                                                                      : REQUEST_READ;
    store_request *r = request_at(s, id);
    *r = (store_request){
        .start = s->scheduler.now, .end = s->scheduler.now, .kind = kind, .client = below(s, p->clients)
    };
    shift_popularity(s);
    if (kind == REQUEST_WRITE) write_key(s, id);
    else if (kind == REQUEST_READ && p->layout == STORE_PLAIN) access_key(s, id, CALL_GET, popular(s));
    else if (kind == REQUEST_READ) read_page(s, id);
    else if (kind == REQUEST_SCAN && p->scheme != STORE_HASH) scan(s, id);
    else if (is_query(s, r)) dlab_partitioned_store_query(s, id);
    else if (kind == REQUEST_SCAN || p->index == STORE_LOCAL) dlab_partitioned_store_broadcast(s, id);
    else {
        r->second = 1;
        touch(s, id, 1);
    }
    proceed(s, id);
}

void dlab_partitioned_store_resume(store *s, const dlab_event *e)
{
    const uint32_t id = event_request(e);
    store_request *r = request_at(s, id);
    if (r->end < e->time) r->end = e->time;
    if (e->kind == EVENT_CALL) {
        r->pending--;
        deliver(s, id, event_call(e), event_position(e), e->node);
    } else if (is_query(s, r)) {
        dlab_partitioned_store_query_buyers(s, id);
    } else {
        for (; r->second > 0 && !s->ctx->err.code; r->second--) access_key(s, id, CALL_GET, popular(s));
    }
    proceed(s, id);
}
