/* Shared and exclusive row locks, granted in the order of their requests, and four ways to handle deadlocks.
 * A session that upgrades its shared lock goes in front of all that wait. */
#include "models/transactions/engine/database.h"

static bool conflict(const dlab_db_lock *a, const dlab_db_lock *b)
{
    return a->session != b->session && (a->exclusive || b->exclusive);
}

/* The nearest lock at or before `from` in the queue that conflicts with l; 0: none. */
static uint32_t obstacle(const dlab_db *db, const dlab_db_lock *l, uint32_t from)
{
    for (; from != 0 && !conflict(l, dlab_db_lock_at(db, from)); from = dlab_db_lock_at(db, from)->before)
        db->ctx->steps++;
    return from;
}

void dlab_db_notify(dlab_db *db, uint32_t session)
{
    if (db->sessions[session].notified) return;
    db->sessions[session].notified = true;
    *dlab_ring_push(&db->notified) = session;
}

bool dlab_db_update(dlab_db *db, uint32_t *session)
{
    if (db->notified.count == 0) return false;
    *session = *dlab_ring_pop(&db->notified);
    db->sessions[*session].notified = false;
    if (dlab_db_is_innodb(db)) dlab_innodb_break_deadlock(db, *session);
    return true;
}

static void grant_waiting(dlab_db *db, const dlab_db_row *row)
{
    if (row->last_lock == 0 || dlab_db_lock_at(db, row->last_lock)->granted) return;
    for (uint32_t k = row->first_lock; k != 0; k = dlab_db_lock_at(db, k)->behind) {
        dlab_db_lock *l = dlab_db_lock_at(db, k);
        db->ctx->steps++;
        if (l->granted) continue;
        if (obstacle(db, l, l->before) != 0) return;
        l->granted = true;
        db->sessions[l->session].waits_for = 0;
        dlab_db_notify(db, l->session);
    }
}

void dlab_db_unlink(dlab_db *db, uint32_t lock)
{
    const dlab_db_lock *l = dlab_db_lock_at(db, lock);
    dlab_db_row *row = &db->rows[l->key];
    *(l->before != 0 ? &dlab_db_lock_at(db, l->before)->behind : &row->first_lock) = l->behind;
    *(l->behind != 0 ? &dlab_db_lock_at(db, l->behind)->before : &row->last_lock) = l->before;
}

/* In PostgreSQL, waiters queue for a version of a row: the first waits for the holder, and the others for
 * their turn. A committed update ends that queue, and from then on all its members wait for the holder
 * (heapam_tuple_lock). Whoever moves up or meets a new holder begins a new wait, with a new deadlock_timeout
 * and lock_timeout. `gone` has just left the row. */
static void renew_waits(dlab_db *db, const dlab_db_row *row, const dlab_db_lock *gone)
{
    const bool updated = dlab_db_writer_of(db, row->newest) == dlab_db_attempt_of(db, gone->session);
    if (!gone->granted) {
        const dlab_db_lock *before = dlab_db_lock_at(db, gone->before);
        if (gone->unqueued || !(before->granted || before->unqueued)) return;
    }
    for (uint32_t k = gone->behind; k != 0; k = dlab_db_lock_at(db, k)->behind) {
        dlab_db_lock *l = dlab_db_lock_at(db, k);
        if (l->granted) continue;
        db->ctx->steps++;
        db->sessions[l->session].wait_number = ++db->waits;
        dlab_db_notify(db, l->session);
        l->unqueued |= updated;
        if (!l->unqueued) return;
    }
}

/* All that wait for the holder wake up together, and any of them may get the row: put one in front.
 * Wait-die and wound-wait rely on the order of the queue. */
static void draw_successor(dlab_db *db, uint32_t held)
{
    if (db->races == NULL || db->p->deadlock == DB_WAIT_DIE || db->p->deadlock == DB_WOUND_WAIT) return;
    uint32_t winner = dlab_db_lock_at(db, held)->behind, racers = 1;
    for (uint32_t k = winner; k != 0 && dlab_db_lock_at(db, k)->unqueued;) {
        k = dlab_db_lock_at(db, k)->behind;
        if (k != 0 && dlab_rng_below(db->races, ++racers) == 0) winner = k;
    }
    if (racers == 1) return;
    dlab_db_unlink(db, winner);
    dlab_db_lock_at(db, winner)->before = held;
    dlab_db_link(db, winner);
}

static void release_latest(dlab_db *db, dlab_db_session *s)
{
    const uint32_t k = s->locks;
    dlab_db_lock *l = dlab_db_lock_at(db, k);
    dlab_db_row *row = &db->rows[l->key];
    if (db->system == DB_POSTGRESQL && l->granted) draw_successor(db, k);
    dlab_db_unlink(db, k);
    s->locks = l->next;
    grant_waiting(db, row);
    if (db->system == DB_POSTGRESQL) renew_waits(db, row, l);
    dlab_pool_give(&db->locks, next, k);
    if (db->scene != NULL) dlab_db_show_locks(db, (uint32_t)(row - db->rows));
}

void dlab_db_release_read(dlab_db *db, uint32_t session, uint32_t key)
{
    dlab_db_session *s = &db->sessions[session];
    if (s->locks != 0 && dlab_db_lock_at(db, s->locks)->key == key &&
        !dlab_db_lock_at(db, s->locks)->exclusive)
        release_latest(db, s);
}

void dlab_db_release_all(dlab_db *db, uint32_t session)
{
    dlab_db_session *s = &db->sessions[session];
    s->waits_for = 0;
    while (s->locks != 0) release_latest(db, s);
}

bool dlab_db_is_deadlocked(dlab_db *db, uint32_t session)
{
    if (dlab_db_is_innodb(db)) return dlab_innodb_is_deadlocked(db, session);
    uint32_t depth = 0;
    db->searches++;
    if (db->sessions[session].waits_for != 0) db->stack[depth++] = session;
    while (depth > 0) {
        const dlab_db_lock *l = dlab_db_lock_at(db, db->sessions[db->stack[--depth]].waits_for);
        for (uint32_t k = obstacle(db, l, l->before); k != 0;
             k = obstacle(db, l, dlab_db_lock_at(db, k)->before)) {
            const dlab_db_lock *other = dlab_db_lock_at(db, k);
            dlab_db_session *s = &db->sessions[other->session];
            db->ctx->steps++;
            if (other->unqueued && !other->granted) continue;
            if (other->session == session) return true;
            if (s->seen != db->searches && s->waits_for != 0) db->stack[depth++] = other->session;
            s->seen = db->searches;
            /* An exclusive request itself waits for everything in front of it. */
            if (other->exclusive) break;
        }
    }
    return false;
}

/* Wait-die: a transaction only waits for younger ones. */
static bool must_die(const dlab_db *db, const dlab_db_lock *l)
{
    for (uint32_t k = obstacle(db, l, l->before); k != 0; k = obstacle(db, l, dlab_db_lock_at(db, k)->before))
        if (db->sessions[dlab_db_lock_at(db, k)->session].age < db->sessions[l->session].age) return true;
    return false;
}

/* Wound-wait: a transaction aborts the younger ones in its way, unless they are committing. */
static void wound(dlab_db *db, const dlab_db_lock *l)
{
    uint32_t count = 0;
    db->searches++;
    for (uint32_t k = obstacle(db, l, l->before); k != 0;
         k = obstacle(db, l, dlab_db_lock_at(db, k)->before)) {
        dlab_db_session *s = &db->sessions[dlab_db_lock_at(db, k)->session];
        db->ctx->steps++;
        if (s->age < db->sessions[l->session].age || s->committing || s->seen == db->searches) continue;
        s->seen = db->searches;
        db->stack[count++] = dlab_db_lock_at(db, k)->session;
    }
    for (uint32_t k = 0; k < count; k++) {
        dlab_db_end(db, db->stack[k], DB_WOUNDED);
        dlab_db_notify(db, db->stack[k]);
    }
}

void dlab_db_link(dlab_db *db, uint32_t lock)
{
    dlab_db_lock *l = dlab_db_lock_at(db, lock);
    dlab_db_row *row = &db->rows[l->key];
    uint32_t *behind = l->before != 0 ? &dlab_db_lock_at(db, l->before)->behind : &row->first_lock;
    l->behind = *behind;
    *(l->behind != 0 ? &dlab_db_lock_at(db, l->behind)->before : &row->last_lock) = lock;
    *behind = lock;
}

uint32_t dlab_db_enqueue(dlab_db *db, dlab_db_lock request)
{
    uint32_t k = dlab_pool_reuse(&db->locks, next);
    if (k == DLAB_NO_ROW) k = (uint32_t)db->locks.count++;
    request.next = db->sessions[request.session].locks;
    db->sessions[request.session].locks = k;
    *dlab_db_lock_at(db, k) = request;
    dlab_db_link(db, k);
    return k;
}

dlab_db_result dlab_db_acquire(dlab_db *db, uint32_t session, uint32_t key, bool exclusive)
{
    const dlab_db_row *row = &db->rows[key];
    uint32_t last_granted = 0;
    bool upgrade = false;
    for (uint32_t k = row->first_lock; k != 0 && dlab_db_lock_at(db, k)->granted;
         k = dlab_db_lock_at(db, k)->behind) {
        db->ctx->steps++;
        last_granted = k;
        if (dlab_db_lock_at(db, k)->session != session) continue;
        if (dlab_db_lock_at(db, k)->exclusive || !exclusive) return DB_DONE;
        upgrade = true;
    }
    const uint32_t k =
        dlab_db_enqueue(db, (dlab_db_lock){ .session = session,
                                            .key = key,
                                            .exclusive = exclusive,
                                            .covers = DB_ON_ROW,
                                            .before = upgrade ? last_granted : row->last_lock });
    dlab_db_lock *l = dlab_db_lock_at(db, k);
    l->granted = obstacle(db, l, l->before) == 0;
    if (db->scene != NULL) dlab_db_show_locks(db, key);
    if (l->granted) return DB_DONE;

    db->sessions[session].waits_for = k;
    db->sessions[session].wait_number = ++db->waits;
    /* In timestamp order the queue is sorted by timestamp, so there are no deadlocks. */
    if (db->p->isolation == DB_TIMESTAMP_ORDER) return DB_WAITS;
    if (db->p->deadlock == DB_WOUND_WAIT) wound(db, l);
    if (db->p->deadlock == DB_WAIT_DIE && must_die(db, l)) dlab_db_end(db, session, DB_DIED);
    else if (db->p->deadlock == DB_DETECT && db->p->deadlock_timeout == 0 &&
             dlab_db_is_deadlocked(db, session))
        dlab_db_end(db, session, DB_DEADLOCK);
    else return l->granted ? DB_DONE : DB_WAITS;
    return DB_ENDED;
}
