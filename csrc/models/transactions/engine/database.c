/* Statements: which locks each level takes, which version a read returns, and when a write is refused. */
#include <string.h>

#include "models/transactions/engine/database.h"

static int too_many_rows(dlab_db *db)
{
    return dlab_fail(&db->ctx->err, DLAB_ELIMIT, "a run can make at most %u accesses to rows",
                     UINT32_MAX / 2);
}

/* Make space in one of the database's arrays, so that its rows do not move and appending cannot fail while a
 * statement is executed. The result is an error code. */
#define RESERVE(db, array, more)                            \
    ((array)->count + (more) <= (array)->capacity ? DLAB_OK \
     : (array)->count + (more) > UINT32_MAX / 2             \
         ? too_many_rows(db)                                \
         : dlab_rows_reserve(array, more, (db)->ctx->arena.memory, &(db)->ctx->err))

/* A product's rules hold only for the kinds of concurrency control that it has. */
static int32_t system_of(const dlab_db_params *p, int32_t system)
{
    const int32_t level = p->isolation;
    const bool in_all = level == DB_READ_COMMITTED || level == DB_SNAPSHOT;
    if (dlab_db_defers_writes(p)) return DB_TEXTBOOK;
    if (system == DB_POSTGRESQL) return in_all || level == DB_SSI ? system : DB_TEXTBOOK;
    const bool rule = p->deadlock == DB_TIMEOUT || (p->deadlock == DB_DETECT && p->deadlock_timeout == 0);
    return rule && (in_all || level == DB_READ_UNCOMMITTED || level == DB_TWO_PHASE_LOCKING) ? system
                                                                                             : DB_TEXTBOOK;
}

dlab_db_params dlab_db_fill_in_defaults(const dlab_db_params *p, int32_t product)
{
    dlab_db_params filled = *p;
    filled.deadlock_timeout = fmax(p->deadlock_timeout, 0);
    const int32_t system = system_of(&filled, product);
    if (p->write_conflict == DB_SYSTEMS_RULE)
        filled.write_conflict =
            system == DB_MYSQL && p->isolation == DB_SNAPSHOT ? DB_OVERWRITE : DB_FIRST_UPDATER;
    if (p->deadlock_timeout < 0 && system == DB_POSTGRESQL) filled.deadlock_timeout = 1;
    if (isfinite(p->lock_timeout)) return filled;

    /* InnoDB always has its innodb_lock_wait_timeout. Without detection, only a limit ends a deadlock. */
    if (system == DB_MYSQL || system == DB_MARIADB) filled.lock_timeout = 50;
    else if (p->deadlock == DB_TIMEOUT) filled.lock_timeout = 1;
    return filled;
}

int dlab_db_open(dlab_db *db, uint32_t keys, uint32_t sessions)
{
    dlab_ctx *ctx = db->ctx;
    db->keys = keys;
    db->session_count = sessions;
    db->system = system_of(db->p, db->product->system);
    db->rows = dlab_alloc(ctx, keys + 1, sizeof(dlab_db_row));
    db->sessions = dlab_alloc(ctx, sessions, sizeof(dlab_db_session));
    db->shards = dlab_alloc(ctx, (size_t)db->p->shards, sizeof(dlab_db_shard));
    db->stack = dlab_alloc(ctx, sessions, sizeof(uint32_t));
    for (db->notified.capacity = 1; db->notified.capacity < sessions;) db->notified.capacity *= 2;
    db->notified.items = dlab_alloc(ctx, db->notified.capacity, sizeof(uint32_t));
    if (ctx->err.code || RESERVE(db, &db->attempts, 1) || RESERVE(db, &db->versions, 1) ||
        RESERVE(db, &db->accesses, 1) || RESERVE(db, &db->locks, 1))
        return ctx->err.code;
    if (db->system == DB_POSTGRESQL && db->p->isolation == DB_SSI && db->p->shards == 1 &&
        db->p->page_rows == 1 && dlab_ssi_open(db))
        return ctx->err.code;
    const dlab_clocks clocks = { .drift = db->p->drift,
                                 .skew = db->p->skew,
                                 .clock_spread = db->p->clock_spread,
                                 .sync_interval = INFINITY };
    for (uint32_t k = 0; k < db->p->shards; k++) dlab_clock_open(&db->shards[k].clock, &clocks, ctx, k);
    dlab_db_reset(db);
    return dlab_step(ctx, keys / 64);
}

void dlab_db_reset(dlab_db *db)
{
    const dlab_db_row empty = { .read_stamp = DB_LONG_AGO,
                                .write_stamp = DB_LONG_AGO,
                                .horizon = DB_LONG_AGO };
    for (uint32_t k = 0; k <= db->keys; k++) db->rows[k] = empty;
    for (uint32_t k = 0; k < db->p->shards; k++) db->shards[k].stamp = DB_LONG_AGO;
    memset(db->sessions, 0, db->session_count * sizeof(dlab_db_session));
    dlab_unpoison(db->locks.rows, db->locks.count * sizeof *db->locks.rows); /* the free list is dropped */
    db->attempts.count = db->versions.count = db->accesses.count = db->locks.count = 1;
    db->locks.first_free = db->places = 0;
    db->notified.count = 0;
    db->accesses.rows[0] = (dlab_db_access){ 0 };
    db->locks.rows[0] = (dlab_db_lock){ 0 };
    /* Version 0 is what every row holds before its first write. */
    *dlab_db_version_at(db, 0) = (dlab_db_version){ .installed = true };
    *dlab_db_attempt_at(db, 0) = (dlab_db_attempt){ .stamp = DB_LONG_AGO, .end = DB_COMMITTED };
    if (db->ssi != NULL) dlab_ssi_reset(db);
}

void dlab_db_close(dlab_db *db)
{
    dlab_memory *memory = db->ctx->arena.memory;
    dlab_rows_free(&db->attempts, memory);
    dlab_rows_free(&db->versions, memory);
    dlab_rows_free(&db->accesses, memory);
    dlab_rows_free(&db->locks, memory);
    if (db->ssi != NULL) dlab_ssi_close(db);
}

/* A new timestamp. The lowest digits hold the counter of a hybrid clock, and the shard to break ties. */
int64_t dlab_db_tick(dlab_db *db, uint32_t shard)
{
    if (db->p->timestamps == DB_CENTRAL) return ++db->central;
    dlab_db_shard *s = &db->shards[shard];
    const int64_t wall = dlab_clock_wall(&s->clock, db->now), n = db->p->shards;
    const int64_t least = wall > s->stamp ? wall : s->stamp + 1;
    return s->stamp = least + ((shard - least) % n + n) % n;
}

/* Merge the hybrid clocks of two shards, as a request and its reply do. */
void dlab_db_merge_clocks(dlab_db *db, uint32_t shard, uint32_t other)
{
    if (db->p->timestamps != DB_HYBRID) return;
    int64_t *a = &db->shards[shard].stamp, *b = &db->shards[other].stamp;
    *a = *b = *a > *b ? *a : *b;
}

/* MariaDB's serializable level reads the newest rows, but has a snapshot too, from its first statement. */
static bool checks_snapshots(const dlab_db *db)
{
    return dlab_db_reads_snapshots(db->p) ||
           (db->system == DB_MARIADB && db->p->isolation == DB_TWO_PHASE_LOCKING);
}

int dlab_db_begin(dlab_db *db, uint32_t session, int64_t age, bool retry)
{
    if (RESERVE(db, &db->attempts, 1) || (db->ssi != NULL && dlab_ssi_begin(db))) return db->ctx->err.code;
    dlab_db_session *s = &db->sessions[session];
    const uint32_t home = dlab_db_home_of(db, session);
    const bool unsure = db->p->timestamps == DB_HYBRID && isfinite(db->p->uncertainty);
    if (!retry)
        s->limit = unsure ? dlab_clock_wall(&db->shards[home].clock, db->now) + dlab_ns(db->p->uncertainty)
                          : DB_LONG_AGO;
    if (!retry || !unsure) s->since = db->places;
    s->age = age;
    s->attempt = (uint32_t)db->attempts.count++;
    s->last_access = s->done = s->weight = s->lock_kinds = 0;
    s->has_snapshot = !dlab_db_is_innodb(db) || db->p->isolation != DB_SNAPSHOT;
    s->resumes = s->committing = false;
    *dlab_db_attempt_of(db, session) =
        (dlab_db_attempt){ .began = db->now,
                           .called = db->places++,
                           .session = session,
                           .number = 1 + (db->slot > 0 ? session : (uint32_t)age),
                           .snapshot = dlab_db_tick(db, home),
                           .overtaken = INT64_MAX };
    return DLAB_OK;
}

void dlab_db_install(dlab_db *db, uint32_t version)
{
    dlab_db_version *v = dlab_db_version_at(db, version);
    dlab_db_row *row = &db->rows[v->key];
    v->older = v->base = row->newest;
    v->depth = dlab_db_version_at(db, v->base)->depth + 1;
    v->root = v->base != 0 ? dlab_db_version_at(db, v->base)->root : version;
    v->installed = true;
    *(row->newest != 0 ? &dlab_db_version_at(db, row->newest)->newer : &row->oldest) = version;
    row->newest = version;
}

/* The newest version of a row that was committed with a timestamp up to `stamp`. */
static uint32_t committed_by(const dlab_db *db, uint32_t key, int64_t stamp)
{
    uint32_t v = db->rows[key].newest;
    while (dlab_db_writer_of(db, v)->end != DB_COMMITTED || dlab_db_writer_of(db, v)->stamp > stamp) {
        v = dlab_db_version_at(db, v)->older;
        db->ctx->steps++;
    }
    return v;
}

bool dlab_db_was_overwritten(const dlab_db *db, const dlab_db_attempt *a, uint32_t key)
{
    if (!checks_snapshots(db) || dlab_db_overwrites(db) || db->bugs.skips_write_check ||
        !db->sessions[a->session].has_snapshot)
        return false;
    const uint32_t last = db->p->isolation == DB_SNAPSHOT ? dlab_db_page_of(db, key)->page_newest
                                                          : committed_by(db, key, INT64_MAX);
    return dlab_db_writer_of(db, last)->stamp > a->snapshot;
}

/* The latest write of this session's attempt to a row; 0: none. */
static uint32_t own_version(const dlab_db *db, uint32_t session, uint32_t key)
{
    const dlab_db_attempt *a = dlab_db_attempt_of(db, session);
    uint32_t own = 0;
    if (!a->writes) return 0;
    if (!dlab_db_defers_writes(db->p))
        return dlab_db_writer_of(db, db->rows[key].newest) == a ? db->rows[key].newest : 0;
    for (uint32_t k = a->accesses; k != 0; k = dlab_db_access_at(db, k)->next) {
        const dlab_db_access *x = dlab_db_access_at(db, k);
        if (x->write && x->key == key) own = x->version;
        db->ctx->steps++;
    }
    return own;
}

uint32_t dlab_db_visible(const dlab_db *db, uint32_t session, uint32_t key, bool locked)
{
    const uint32_t own = own_version(db, session, key);
    if (own != 0) return own;
    if (db->p->isolation <= DB_READ_UNCOMMITTED || db->bugs.leaks_dirty_reads) return db->rows[key].newest;
    const bool past = dlab_db_reads_snapshots(db->p) && !locked;
    return committed_by(db, key, past ? dlab_db_attempt_of(db, session)->snapshot : INT64_MAX);
}

/* Does PostgreSQL's statement find the row? It sees no insert that was committed after its snapshot, which
 * at read committed is as old as the statement. */
static bool finds_row(const dlab_db *db, uint32_t session, uint32_t key)
{
    if (dlab_db_is_preloaded(db, key)) return true;
    if (dlab_db_visible(db, session, key, false) == 0) return false;
    const dlab_db_attempt *inserter = dlab_db_writer_of(db, db->rows[key].oldest);
    return inserter->end != DB_COMMITTED || inserter->returned < db->sessions[session].statement_began;
}

/* Does a statement lock this row? In the textbooks, locks on the unwritten rows of a range stand for gap
 * locks. */
static bool needs_lock(const dlab_db *db, uint32_t session, dlab_db_statement st, uint32_t key)
{
    const int32_t level = db->p->isolation;
    if (level == DB_NO_CONTROL || dlab_db_defers_writes(db->p)) return false;
    const bool serial = level == DB_TWO_PHASE_LOCKING || level == DB_TIMESTAMP_ORDER;
    if (st.verb == DB_READ && !serial && level != DB_REPEATABLE_READ) return false;
    if (dlab_db_is_innodb(db)) return true;
    if (db->system == DB_POSTGRESQL) return st.verb == DB_WRITE || finds_row(db, session, key);
    if (st.span == 0) return true;
    const bool snapshots = dlab_db_reads_snapshots(db->p);
    if (snapshots && db->p->write_conflict != DB_OVERWRITE)
        return dlab_db_visible(db, session, key, false) != 0;
    return db->rows[key].newest != 0 || ((serial || snapshots) && !db->bugs.ignores_phantoms);
}

/* Basic timestamp order: an operation is refused if a conflicting one with a later timestamp came first. */
static bool comes_in_order(dlab_db_row *row, int64_t stamp, bool exclusive)
{
    if (stamp < row->write_stamp || (exclusive && stamp < row->read_stamp)) return false;
    if (exclusive) row->write_stamp = stamp;
    else if (stamp > row->read_stamp) row->read_stamp = stamp;
    return true;
}

static void log_access(dlab_db *db, uint32_t session, dlab_db_access x)
{
    dlab_db_session *s = &db->sessions[session];
    const uint32_t k = (uint32_t)db->accesses.count++;
    x.attempt = s->attempt;
    if (!x.write && x.version != 0) {
        x.next_reader = dlab_db_version_at(db, x.version)->readers;
        dlab_db_version_at(db, x.version)->readers = k;
    }
    *(s->last_access != 0 ? &dlab_db_access_at(db, s->last_access)->next
                          : &dlab_db_attempt_of(db, session)->accesses) = k;
    *dlab_db_access_at(db, k) = x;
    s->last_access = k;
}

static int32_t write_row(dlab_db *db, uint32_t session, uint32_t key)
{
    const uint32_t v = (uint32_t)db->versions.count++;
    *dlab_db_version_at(db, v) = (dlab_db_version){ .key = key, .writer = db->sessions[session].attempt };
    if (!dlab_db_defers_writes(db->p)) dlab_db_install(db, v);
    dlab_db_attempt_of(db, session)->writes = true;
    log_access(db, session, (dlab_db_access){ .key = key, .version = v, .write = true });
    db->sessions[session].weight++;
    return db->ssi == NULL || dlab_ssi_write(db, session, v) ? DB_RUNNING : DB_NOT_VALID;
}

/* Has the read missed a version that was committed before its attempt began? Retries keep their uncertainty
 * window, so with one the comparison is with the start of the first attempt. */
static bool is_stale(const dlab_db *db, const dlab_db_attempt *a, uint32_t key, uint32_t version)
{
    if (!dlab_db_version_at(db, version)->installed) return false;
    const uint32_t next = version != 0 ? dlab_db_version_at(db, version)->newer : db->rows[key].oldest;
    const dlab_db_attempt *w = dlab_db_writer_of(db, next);
    return next != 0 && w->end == DB_COMMITTED && w->returned < db->sessions[a->session].since;
}

static int32_t read_row(dlab_db *db, uint32_t session, dlab_db_statement st, uint32_t key, bool locked)
{
    const dlab_db_session *s = &db->sessions[session];
    const dlab_db_attempt *a = dlab_db_attempt_of(db, session);
    /* A version just above the snapshot may have been committed earlier, on a faster clock. */
    if (dlab_db_reads_snapshots(db->p) && !locked && s->limit > a->snapshot &&
        dlab_db_writer_of(db, committed_by(db, key, s->limit))->stamp > a->snapshot)
        return DB_UNCERTAIN;
    const bool missed = db->system == DB_POSTGRESQL && st.verb == DB_READ_FOR_UPDATE && !locked;
    const uint32_t v = missed ? 0 : dlab_db_visible(db, session, key, locked);
    dlab_ratio_add(&db->stale_fraction, is_stale(db, a, key, v), 1);
    if (db->p->isolation == DB_SSI) dlab_db_page_of(db, key)->marks++;
    log_access(db, session,
               (dlab_db_access){
                   .key = key, .version = v, .in_range = st.span > 0, .span = s->done == 0 ? st.span : 0 });
    if (db->p->isolation == DB_TIMESTAMP_ORDER || (db->bugs.unlocks_reads && !dlab_db_is_innodb(db)))
        dlab_db_release_read(db, session, key);
    return DB_RUNNING;
}

static dlab_db_result refuse(dlab_db *db, uint32_t session, int32_t end)
{
    dlab_db_end(db, session, end);
    return DB_ENDED;
}

static dlab_db_result touch_row(dlab_db *db, uint32_t session, dlab_db_statement st, uint32_t key)
{
    dlab_db_session *s = &db->sessions[session];
    const dlab_db_attempt *a = dlab_db_attempt_of(db, session);
    const bool exclusive = st.verb != DB_READ, locked = s->resumes || needs_lock(db, session, st, key);
    dlab_db_merge_clocks(db, dlab_db_home_of(db, session), dlab_db_shard_of(db, key));
    if (locked && dlab_db_is_innodb(db)) {
        const dlab_db_result result = dlab_innodb_lock(db, session, st, key);
        s->resumes = result == DB_WAITS;
        if (result != DB_DONE) return result;
    } else if (locked && !s->resumes) {
        /* PostgreSQL does not wait for a row if the version that it has found is already replaced. */
        if (db->system == DB_POSTGRESQL && !s->upserts && own_version(db, session, key) == 0 &&
            dlab_db_was_overwritten(db, a, key))
            return refuse(db, session, DB_WRITE_CONFLICT);
        if (db->p->isolation == DB_TIMESTAMP_ORDER && !comes_in_order(&db->rows[key], a->snapshot, exclusive))
            return refuse(db, session, DB_TOO_LATE);
        const dlab_db_result result = dlab_db_acquire(db, session, key, exclusive);
        s->resumes = result == DB_WAITS;
        if (result != DB_DONE) return result;
    }
    s->resumes = false;
    if (locked && own_version(db, session, key) == 0 && dlab_db_was_overwritten(db, a, key))
        return refuse(db, session, DB_WRITE_CONFLICT);
    const int32_t end =
        st.verb == DB_WRITE ? write_row(db, session, key) : read_row(db, session, st, key, locked);
    return end == DB_RUNNING ? DB_DONE : refuse(db, session, end);
}

static dlab_db_result begin_statement(dlab_db *db, uint32_t session, dlab_db_statement st)
{
    dlab_db_session *s = &db->sessions[session];
    s->statement_began = db->places;
    s->upserts = st.verb == DB_WRITE && !dlab_db_is_preloaded(db, st.key);
    /* MySQL's manual, "Consistent Nonlocking Reads": the first such read establishes the snapshot. */
    const bool first_read = !s->has_snapshot && st.verb == DB_READ;
    if ((first_read || db->bugs.snapshot_per_statement) && dlab_db_reads_snapshots(db->p)) {
        dlab_db_attempt_of(db, session)->snapshot = dlab_db_tick(db, dlab_db_home_of(db, session));
        s->has_snapshot = true;
    }
    if (db->ssi == NULL || s->upserts || dlab_ssi_scan(db, session, st)) return DB_DONE;
    /* The read that is refused counts for the question whether the abort was needed. */
    for (; st.verb != DB_WRITE && s->done < (st.span > 0 ? st.span : 1); s->done++)
        (void)read_row(db, session, st, st.key + s->done, false);
    return refuse(db, session, DB_NOT_VALID);
}

dlab_db_result dlab_db_execute(dlab_db *db, uint32_t session, dlab_db_statement st)
{
    dlab_db_session *s = &db->sessions[session];
    const uint32_t rows = st.span > 0 ? st.span : 1;
    if (st.verb >= DB_COMMIT)
        return refuse(db, session, st.verb == DB_COMMIT ? DB_COMMITTED : DB_ROLLED_BACK);
    if (dlab_step(db->ctx, rows - s->done) || RESERVE(db, &db->accesses, rows) ||
        RESERVE(db, &db->locks, rows) || RESERVE(db, &db->versions, 1))
        return DB_ENDED;
    dlab_db_result result = s->resumes ? DB_DONE : begin_statement(db, session, st);
    while (result == DB_DONE && s->done < rows) {
        result = touch_row(db, session, st, st.key + s->done);
        s->done += result == DB_DONE;
    }
    if (result == DB_DONE && st.span > 0 && dlab_db_is_innodb(db) && needs_lock(db, session, st, st.key)) {
        result = dlab_innodb_lock(db, session, st, st.key + st.span);
        s->resumes = result == DB_WAITS;
    }
    if (result == DB_DONE) s->done = 0;
    if (db->scene != NULL) dlab_db_show_statement(db, session, st, result);
    return result;
}
