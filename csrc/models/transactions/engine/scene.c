/* What a scene shows of the database: the versions and locks of each row, and the statements of each
 * session. */
#include <stdio.h>

#include "models/transactions/engine/database.h"

enum { SESSION_ACTORS = 1 << 24, ROW_ACTORS = 2 << 24 }; /* the shards come first */
enum { ROWS_SHOWN = 12, VERSIONS_SHOWN = 5 };

static const char *const end_names[] = { DB_ENDS(DLAB_NAME_) };

static uint32_t number_of(const dlab_db *db, uint32_t session)
{
    return dlab_db_attempt_of(db, session)->number;
}

static bool is_shown(const dlab_db *db, uint32_t key)
{
    return key < db->keys && (db->slot > 0 || key < ROWS_SHOWN);
}

typedef struct label {
    char text[16];
} label;

/* The scene formats a number as a person or a product. A script has its own names, which stay as they are. */
static label client_label(const dlab_db *db, uint32_t session)
{
    label l;
    if (db->slot > 0) (void)snprintf(l.text, sizeof l.text, "T%u", session + 1);
    else (void)snprintf(l.text, sizeof l.text, "%u", session);
    return l;
}

static label row_label(const dlab_db *db, uint32_t key)
{
    label l = { "another row" };
    if (!is_shown(db, key)) return l;
    if (db->slot > 0) (void)snprintf(l.text, sizeof l.text, "row %c", 'a' + (int)key);
    else (void)snprintf(l.text, sizeof l.text, "%u", key);
    return l;
}

void dlab_db_show_open(dlab_db *db, uint32_t rows, uint32_t sessions)
{
    const bool scripted = db->slot > 0;
    dlab_scene *scene = db->scene = db->ctx->scene;
    for (uint32_t k = 0; k < db->p->shards; k++)
        dlab_scene_actor(scene, k, scripted ? DLAB_NOBODY : k, "shard");
    for (uint32_t k = 0; k < db->session_count; k++)
        if (!scripted || sessions >> k & 1)
            dlab_scene_actor(scene, SESSION_ACTORS + k, DLAB_NOBODY, "client own=%u scripted=%d", k + 1,
                             scripted);
    for (uint32_t key = 0; key < db->keys && is_shown(db, key); key++) {
        if (scripted && (rows >> key & 1) == 0) continue;
        dlab_scene_actor(scene, ROW_ACTORS + key, DLAB_NOBODY, "row row=%u shard=%u what=%s", key,
                         dlab_db_shard_of(db, key), row_label(db, key).text);
        dlab_scene_put(scene, 0, DLAB_PLACE("versions", ROW_ACTORS + key), 0, "initial depth=0");
    }
    dlab_scene_state(scene, 0, DLAB_NOBODY, "scripted=%d many=%d", scripted, !is_shown(db, db->keys - 1));
}

static void show_versions(dlab_db *db, uint32_t key)
{
    if (!is_shown(db, key)) return;
    const dlab_place place = DLAB_PLACE("versions", ROW_ACTORS + key);
    uint32_t k = db->rows[key].newest, shown = 0;
    for (; k != 0 && shown < VERSIONS_SHOWN; k = dlab_db_version_at(db, k)->older) {
        shown++;
        const dlab_db_attempt *writer = dlab_db_writer_of(db, k);
        dlab_scene_put(db->scene, db->now, place, k, "version t=%u colour=%u committed=%d depth=%u who=%s",
                       writer->number, writer->session + 1, writer->end == DB_COMMITTED,
                       dlab_db_version_at(db, k)->depth, client_label(db, writer->session).text);
    }
    if (shown < VERSIONS_SHOWN) dlab_scene_put(db->scene, db->now, place, 0, "initial depth=0");
    dlab_scene_prune(db->scene, db->now, place, DLAB_ITEM_LEFT);
}

/* Put a waiting request into its session's lane, and return the nearest lock that is in its way. */
static const dlab_db_lock *show_blocker(dlab_db *db, const dlab_db_lock *l)
{
    const dlab_db_lock *other = l;
    do other = &db->locks.rows[other->before];
    while (other->before != 0 && (other->session == l->session || !(l->exclusive || other->exclusive)));
    if (dlab_db_is_innodb(db)) other = &db->locks.rows[db->sessions[l->session].blocker];
    dlab_scene_put(db->scene, db->now, DLAB_PLACE("statements", SESSION_ACTORS + l->session), 0,
                   "wait other=%u whom=%s", number_of(db, other->session),
                   client_label(db, other->session).text);
    return other;
}

void dlab_db_show_locks(dlab_db *db, uint32_t key)
{
    for (uint32_t k = db->rows[key].first_lock; k != 0; k = db->locks.rows[k].behind)
        if (db->sessions[db->locks.rows[k].session].waits_for == k)
            (void)show_blocker(db, &db->locks.rows[k]);
    if (!is_shown(db, key)) return;
    const dlab_place place = DLAB_PLACE("locks", ROW_ACTORS + key);
    uint32_t position = 0;
    for (uint32_t k = db->rows[key].first_lock; k != 0; k = db->locks.rows[k].behind) {
        const dlab_db_lock *l = &db->locks.rows[k], *next = &db->locks.rows[l->behind];
        if (next->granted && next->session == l->session && !dlab_db_is_innodb(db)) continue; /* upgraded */
        if (l->covers == 0) continue;
        dlab_scene_put(db->scene, db->now, place, k,
                       "lock t=%u colour=%u exclusive=%d granted=%d position=%u covers=%u who=%s",
                       number_of(db, l->session), l->session + 1, l->exclusive, l->granted, position++,
                       l->covers, client_label(db, l->session).text);
    }
    dlab_scene_prune(db->scene, db->now, place, DLAB_ITEM_LEFT);
}

/* The search for a cycle charges steps, which a recording must not. */
static void show_wait(dlab_db *db, uint32_t session, dlab_db_statement st)
{
    const dlab_db_lock *l = &db->locks.rows[db->sessions[session].waits_for], *other = show_blocker(db, l);
    const uint64_t steps = db->ctx->steps;
    const bool cycle = dlab_db_is_deadlocked(db, session);
    const uint32_t t = number_of(db, session), blocker = number_of(db, other->session);
    const bool inserts = l->covers == DB_TO_INSERT;
    db->ctx->steps = steps;
    dlab_scene_event(db->scene, db->now, SESSION_ACTORS + session, DLAB_NOBODY,
                     "waits t=%u other=%u row=%u holds=%d cycle=%d inserts=%d whom=%s what=%s", t, blocker,
                     inserts ? st.key : l->key, other->granted, cycle, inserts,
                     client_label(db, other->session).text, row_label(db, inserts ? st.key : l->key).text);
}

static void show_read(dlab_db *db, uint32_t session, dlab_db_statement st, const dlab_db_access *x)
{
    const dlab_db_version *v = dlab_db_version_at(db, x->version);
    const dlab_db_attempt *writer = dlab_db_writer_of(db, x->version);
    const uint32_t newer = x->version != 0 ? v->newer : db->rows[x->key].oldest;
    const bool own = writer == dlab_db_attempt_of(db, session);
    const bool old = !own && newer != 0 && dlab_db_writer_of(db, newer)->end == DB_COMMITTED;
    const dlab_db_attempt *other = old ? dlab_db_writer_of(db, newer) : writer;
    dlab_scene_event(db->scene, db->now, SESSION_ACTORS + session, DLAB_NOBODY,
                     "reads t=%u row=%u other=%u dirty=%d old=%d first=%u last=%u ranged=%d whom=%s what=%s",
                     number_of(db, session), x->key, other->number, !own && writer->end != DB_COMMITTED, old,
                     st.key, st.key + st.span - 1, st.span > 1, client_label(db, other->session).text,
                     row_label(db, x->key).text);
}

/* The version that each read of a script's transaction has returned. */
static void show_seen(dlab_db *db, uint32_t session)
{
    const dlab_place place = DLAB_PLACE("seen", SESSION_ACTORS + session);
    for (uint32_t k = dlab_db_attempt_of(db, session)->accesses; k != 0; k = dlab_db_access_at(db, k)->next) {
        const dlab_db_access *x = dlab_db_access_at(db, k);
        const dlab_db_attempt *writer = dlab_db_writer_of(db, x->version);
        if (!x->write)
            dlab_scene_put(db->scene, db->now, place, k, "seen row=%u t=%u colour=%u", x->key, writer->number,
                           writer->session + 1);
    }
}

void dlab_db_show_statement(dlab_db *db, uint32_t session, dlab_db_statement st, dlab_db_result result)
{
    if (result == DB_WAITS) show_wait(db, session, st);
    if (result != DB_DONE) return;
    const dlab_place lane = DLAB_PLACE("statements", SESSION_ACTORS + session);
    const uint32_t access = db->sessions[session].last_access, t = number_of(db, session);
    const int64_t key = db->slot > 0 ? access : 0;
    dlab_scene_remove(db->scene, db->now, lane, 0, DLAB_ITEM_LEFT);
    dlab_scene_put(db->scene, db->now - db->slot, lane, key,
                   "statement verb=%c t=%u colour=%u row=%u ranged=%d last=%u what=%s", "ruw"[st.verb], t,
                   session + 1, st.key, st.span > 1, st.key + (st.span > 0 ? st.span - 1 : 0),
                   row_label(db, st.key).text);
    if (db->slot > 0) dlab_scene_remove(db->scene, db->now, lane, key, DLAB_ITEM_LEFT);
    if (st.verb != DB_WRITE) {
        if (db->slot > 0) show_seen(db, session);
        show_read(db, session, st, dlab_db_access_at(db, access));
        return;
    }
    show_versions(db, st.key);
    dlab_scene_event(db->scene, db->now, SESSION_ACTORS + session, DLAB_NOBODY,
                     "writes t=%u row=%u private=%d what=%s", t, st.key, dlab_db_defers_writes(db->p),
                     row_label(db, st.key).text);
}

/* The committed version that a write replaced although the attempt had read an older one; 0: none. */
static uint32_t unseen_version(const dlab_db *db, const dlab_db_attempt *a, const dlab_db_access *write)
{
    const uint32_t base = dlab_db_version_at(db, write->version)->base;
    uint32_t read = base;
    for (const dlab_db_access *x = dlab_db_access_at(db, a->accesses); x != write;
         x = dlab_db_access_at(db, x->next))
        if (x->key == write->key) read = x->write ? base : x->version;
    const dlab_db_attempt *writer = dlab_db_writer_of(db, base);
    return read != base && writer != a && writer->end == DB_COMMITTED ? base : 0;
}

void dlab_db_show_end(dlab_db *db, uint32_t session)
{
    const dlab_db_attempt *a = dlab_db_attempt_of(db, session);
    const bool committed = a->end == DB_COMMITTED;
    const uint32_t actor = SESSION_ACTORS + session;
    uint32_t unseen = 0;
    for (uint32_t k = a->accesses; k != 0; k = dlab_db_access_at(db, k)->next) {
        const dlab_db_access *x = dlab_db_access_at(db, k);
        if (!x->write) continue;
        if (committed && unseen == 0) unseen = unseen_version(db, a, x);
        if (!committed)
            dlab_scene_remove(db->scene, db->now, DLAB_PLACE("versions", ROW_ACTORS + x->key), x->version,
                              DLAB_ITEM_LOST);
        show_versions(db, x->key);
    }
    dlab_scene_remove(db->scene, db->now, DLAB_PLACE("statements", actor), 0, DLAB_ITEM_LEFT);
    dlab_scene_event(db->scene, db->now, actor, DLAB_NOBODY,
                     "%s t=%u reason=%s writes=%d other=%u row=%u whom=%s what=%s",
                     committed ? "commits" : "aborts", a->number, end_names[a->end], a->writes,
                     dlab_db_writer_of(db, unseen)->number, dlab_db_version_at(db, unseen)->key,
                     client_label(db, dlab_db_writer_of(db, unseen)->session).text,
                     row_label(db, dlab_db_version_at(db, unseen)->key).text);
    dlab_scene_sample(db->scene, db->now, DLAB_NOBODY, committed ? "committed" : "aborted", 1);
    if (unseen != 0) dlab_scene_sample(db->scene, db->now, DLAB_NOBODY, "overwritten", 1);
}
