/* A multi-version database and its concurrency control. It knows no scheduler: a driver hands it one
 * statement of one session at a time, and is told which other sessions may go on or were aborted.
 *
 * A table has rows 0 .. keys - 1. A statement reads a row, reads it for update, writes it, or reads a range.
 * A range read is the predicate "the row has been written", so the first write of a row is an insert and can
 * be a phantom. A commit takes effect on all shards at one instant.
 *
 * The rules are those of the textbooks, or those of a product: InnoDB's locks are in innodb_locks.c, and
 * PostgreSQL's serializable level is in predicate_locks.c. A product tells an insert from an update. For it,
 * rows that a range can select exist from their first write, which is an upsert; the others are preloaded.
 *
 * Sources: Berenson et al., A Critique of ANSI SQL Isolation Levels (SIGMOD 1995), tables 2 and 4; Ports and
 * Grittner, Serializable Snapshot Isolation in PostgreSQL (VLDB 2012); Rosenkrantz, Stearns and Lewis (TODS
 * 1978) for wait-die and wound-wait; Kung and Robinson (TODS 1981); Bernstein, Hadzilacos and Goodman,
 * Concurrency Control and Recovery in Database Systems (1987), section 4.2; Kulkarni et al. (OPODIS 2014). */
#ifndef DISTLAB_TRANSACTIONS_ENGINE_DATABASE_H
#define DISTLAB_TRANSACTIONS_ENGINE_DATABASE_H
#include <distlab/clock.h>
#include <distlab/vocabulary.h>

#include "engine/containers/pool.h"
#include "engine/containers/ring.h"
#include "engine/scene/scene.h"

#define DB_LEVELS(X)                             \
    X(DB_NO_CONTROL, "none")                     \
    X(DB_READ_UNCOMMITTED, "read_uncommitted")   \
    X(DB_READ_COMMITTED, "read_committed")       \
    X(DB_REPEATABLE_READ, "repeatable_read")     \
    X(DB_SNAPSHOT, "snapshot")                   \
    X(DB_SSI, "ssi")                             \
    X(DB_TWO_PHASE_LOCKING, "two_phase_locking") \
    X(DB_OPTIMISTIC, "optimistic")               \
    X(DB_TIMESTAMP_ORDER, "timestamp_order")
#define DB_WRITE_CONFLICTS(X)                \
    X(DB_FIRST_UPDATER, "first_updater")     \
    X(DB_FIRST_COMMITTER, "first_committer") \
    X(DB_OVERWRITE, "overwrite")             \
    X(DB_SYSTEMS_RULE, "auto")
#define DB_DEADLOCK_RULES(X)   \
    X(DB_DETECT, "detect")     \
    X(DB_TIMEOUT, "timeout")   \
    X(DB_WAIT_DIE, "wait_die") \
    X(DB_WOUND_WAIT, "wound_wait")
#define DB_TIMESTAMPS(X) X(DB_CENTRAL, "central") X(DB_CLOCK, "clock") X(DB_HYBRID, "hybrid")
#define DB_SYSTEMS(X) \
    X(DB_TEXTBOOK, "textbook") X(DB_POSTGRESQL, "postgresql") X(DB_MYSQL, "mysql") X(DB_MARIADB, "mariadb")

/* How an attempt ends. Everything from DB_ROLLED_BACK on is an abort. */
#define DB_ENDS(X)                         \
    X(DB_RUNNING, "running")               \
    X(DB_COMMITTED, "committed")           \
    X(DB_ROLLED_BACK, "rolled_back")       \
    X(DB_DEADLOCK, "deadlock")             \
    X(DB_LOCK_TIMEOUT, "lock_timeout")     \
    X(DB_DIED, "died")                     \
    X(DB_WOUNDED, "wounded")               \
    X(DB_WRITE_CONFLICT, "write_conflict") \
    X(DB_NOT_VALID, "validation")          \
    X(DB_TOO_LATE, "too_late")             \
    X(DB_UNCERTAIN, "uncertain")           \
    X(DB_UNAVAILABLE, "unavailable")
#define DB_VERBS(X)                     \
    X(DB_READ, "read")                  \
    X(DB_READ_FOR_UPDATE, "for_update") \
    X(DB_WRITE, "write")                \
    X(DB_COMMIT, "commit")              \
    X(DB_ROLLBACK, "rollback")
enum { DB_LEVELS(DLAB_CODE) };
enum { DB_WRITE_CONFLICTS(DLAB_CODE) };
enum { DB_DEADLOCK_RULES(DLAB_CODE) };
enum { DB_TIMESTAMPS(DLAB_CODE) };
enum { DB_SYSTEMS(DLAB_CODE) };
enum { DB_ENDS(DLAB_CODE) DB_END_COUNT };
enum { DB_VERBS(DLAB_CODE) };

#define DB_LONG_AGO INT64_MIN

typedef struct dlab_db_params {
    int32_t isolation, write_conflict;
    int64_t page_rows;
    int32_t deadlock;
    double deadlock_timeout, lock_timeout;
    int64_t shards;
    int32_t timestamps;
    double skew, drift, jump, uncertainty;
    int32_t clock_spread;
} dlab_db_params;

typedef struct dlab_db_product {
    int32_t system;
    int64_t seq_scan_rows, row_bytes;
    double fillfactor;
    int64_t index_page_rows, max_page_locks, max_table_locks;
    bool snapshot_isolation;
} dlab_db_product;

typedef struct dlab_db_bugs {
    bool leaks_dirty_reads, skips_write_check, ignores_phantoms, unlocks_reads, snapshot_per_statement;
} dlab_db_bugs;

typedef struct dlab_db_statement {
    int32_t verb;
    uint32_t key, span; /* span: rows of a range from `key` on; 0: one row, written or not */
} dlab_db_statement;

/* Attempts, versions, accesses and locks are numbered from 1; 0 is none. */
typedef struct dlab_db_attempt {
    int64_t began, ended;      /* true time, ns */
    int64_t snapshot, stamp;   /* timestamps: of its reads, of its commit */
    int64_t overtaken;         /* SSI: the earliest commit that overwrote one of its reads; INT64_MAX: none */
    uint32_t called, returned; /* positions of its start and end in the sequence of all starts and ends */
    uint32_t session, accesses; /* its first access */
    uint32_t seen;              /* the number of the last graph search that visited it */
    int32_t end;
    bool writes;
    uint32_t number; /* of its transaction, from 1, by which a scene names it */
} dlab_db_attempt;

typedef struct dlab_db_version {
    uint32_t key, writer;
    uint32_t older, newer; /* in its row; an abort takes a version out */
    uint32_t base;         /* the version that it replaced, even if that was rolled back later */
    uint32_t depth, root;  /* length of its chain of bases, itself included; the chain's first version */
    uint32_t page_older;   /* the version that was committed before it in its page */
    uint32_t readers;      /* first access that read it */
    bool installed;
} dlab_db_version;

typedef struct dlab_db_access {
    uint32_t attempt, key, version;
    uint32_t next, next_reader; /* the next access of the same attempt; the next reader of the version */
    uint32_t span;              /* of the range that begins here */
    bool write, in_range;
} dlab_db_access;

/* What an InnoDB lock covers, as bits: its row, the gap before it, or the intention to insert there. */
enum { DB_ON_ROW = 1, DB_ON_GAP = 2, DB_TO_INSERT = 4 };

typedef struct dlab_db_lock {
    uint32_t session, key;
    uint32_t before, behind; /* in the queue of the row: granted locks come first, except in InnoDB */
    uint32_t next;           /* the session's previous lock, or the link of the free list */
    bool exclusive, granted;
    uint8_t covers;
    bool implicit; /* InnoDB: that of an insert, which nobody has met yet */
    bool unqueued; /* PostgreSQL: it waits for the holder, and nobody waits for it; see renew_waits */
} dlab_db_lock;

typedef struct dlab_db_row {
    int64_t read_stamp, write_stamp; /* timestamp order: largest so far */
    int64_t horizon;                 /* SSI, in the first row of a page: see database_commit.c */
    uint32_t marks, page_newest; /* SSI: reads of running attempts in the page; its last committed version */
    uint32_t newest, oldest, first_lock, last_lock;
} dlab_db_row;

typedef struct dlab_db_session {
    int64_t age;    /* of its transaction, kept by retries: smaller is older */
    int64_t limit;  /* end of the uncertainty window, kept by retries; DB_LONG_AGO: not set yet */
    uint32_t since; /* a read is stale if it misses a write that ended before this position */
    uint32_t attempt, last_access, locks;
    uint32_t waits_for; /* its lock that is not granted yet */
    uint32_t done;      /* rows of the current statement */
    uint32_t seen;
    uint32_t statement_began;               /* position among the starts and ends of attempts */
    uint64_t wait_number;                   /* of its latest wait, among all waits */
    uint32_t blocker;                       /* InnoDB: the one lock that it is known to wait for */
    uint32_t weight, lock_kinds, followers; /* InnoDB: see innodb_locks.c */
    bool has_snapshot, upserts;
    bool resumes;    /* the current row has had to wait */
    bool committing; /* it cannot be wounded any more */
    bool notified;
} dlab_db_session;

typedef struct dlab_db_shard {
    dlab_clock clock;
    int64_t stamp; /* largest timestamp that it has given out or, if hybrid, seen */
} dlab_db_shard;

typedef struct dlab_db {
    const dlab_db_params *p;
    const dlab_db_product *product;
    dlab_db_bugs bugs;
    int32_t system;          /* whose rules hold: the product's, if it has this kind of concurrency control */
    uint32_t preloaded;      /* the rows that exist from the start: a bit for each key modulo 32 */
    struct dlab_db_ssi *ssi; /* NULL unless conflicts are found by predicate locks */
    dlab_ctx *ctx;
    int64_t now;       /* set by the driver */
    dlab_rng *races;   /* likewise: decides between waiters that wake up together; NULL: the first wins */
    dlab_scene *scene; /* NULL unless what happens is shown */
    int64_t slot;      /* ns before its effect for which a step of a script is shown; 0: no script */
    uint32_t keys, session_count;
    dlab_db_row *rows; /* and one more, for locks on the gap after the last */
    dlab_db_session *sessions;
    dlab_db_shard *shards;
    DLAB_TYPED_ROWS(dlab_db_attempt) attempts;
    DLAB_TYPED_ROWS(dlab_db_version) versions;
    DLAB_TYPED_ROWS(dlab_db_access) accesses;
    DLAB_POOL(dlab_db_lock) locks;
    uint32_t places, searches; /* numbers of starts and ends of attempts, and of graph searches */
    uint64_t waits;
    int64_t central;
    uint32_t *stack;              /* for searches of the wait-for graph */
    DLAB_RING(uint32_t) notified; /* sessions for dlab_db_update; each at most once */
    dlab_ratio false_aborts, stale_fraction;
} dlab_db;

static inline dlab_db_attempt *dlab_db_attempt_at(const dlab_db *db, uint32_t k)
{
    return &db->attempts.rows[k];
}
static inline dlab_db_version *dlab_db_version_at(const dlab_db *db, uint32_t k)
{
    return &db->versions.rows[k];
}
static inline dlab_db_access *dlab_db_access_at(const dlab_db *db, uint32_t k)
{
    return &db->accesses.rows[k];
}
static inline dlab_db_lock *dlab_db_lock_at(const dlab_db *db, uint32_t k) { return &db->locks.rows[k]; }
static inline dlab_db_attempt *dlab_db_attempt_of(const dlab_db *db, uint32_t session)
{
    return dlab_db_attempt_at(db, db->sessions[session].attempt);
}
static inline dlab_db_attempt *dlab_db_writer_of(const dlab_db *db, uint32_t version)
{
    return dlab_db_attempt_at(db, dlab_db_version_at(db, version)->writer);
}

/* Pages and sessions are assigned to shards round-robin. A session's shard coordinates its transactions. */
static inline uint32_t dlab_db_shard_of(const dlab_db *db, uint32_t key)
{
    return key / (uint32_t)db->p->page_rows % (uint32_t)db->p->shards;
}
static inline uint32_t dlab_db_home_of(const dlab_db *db, uint32_t session)
{
    return session % (uint32_t)db->p->shards;
}
static inline dlab_db_row *dlab_db_page_of(const dlab_db *db, uint32_t key)
{
    return &db->rows[key - key % (uint32_t)db->p->page_rows];
}

static inline bool dlab_db_reads_snapshots(const dlab_db_params *p)
{
    return p->isolation == DB_SNAPSHOT || p->isolation == DB_SSI;
}

/* Do writes stay private, without locks, until the commit? */
static inline bool dlab_db_defers_writes(const dlab_db_params *p)
{
    return p->isolation == DB_OPTIMISTIC ||
           (dlab_db_reads_snapshots(p) && p->write_conflict == DB_FIRST_COMMITTER);
}

/* Does a write replace a row that has changed since the snapshot? */
static inline bool dlab_db_overwrites(const dlab_db *db)
{
    return db->p->write_conflict == DB_OVERWRITE ||
           (db->system == DB_MARIADB && !db->product->snapshot_isolation);
}

static inline bool dlab_db_is_innodb(const dlab_db *db) { return db->system >= DB_MYSQL; }
static inline bool dlab_db_is_preloaded(const dlab_db *db, uint32_t key)
{
    return db->preloaded >> key % 32 & 1u;
}

/* Is the row in the table, committed or not? */
static inline bool dlab_db_has_row(const dlab_db *db, uint32_t key)
{
    return db->rows[key].newest != 0 || dlab_db_is_preloaded(db, key);
}

/* Return the parameters with the defaults of `product`, one of DB_SYSTEMS, in place of `auto` and None. */
dlab_db_params dlab_db_fill_in_defaults(const dlab_db_params *p, int32_t product);

/* Open an empty database; p, product, bugs, preloaded, slot and ctx are set, the rest is zero. Close it even
 * if this fails. */
int dlab_db_open(dlab_db *db, uint32_t keys, uint32_t sessions);
void dlab_db_close(dlab_db *db);

/* Empty the database. */
void dlab_db_reset(dlab_db *db);

/* Begin an attempt together with its first statement, which takes its snapshot except in InnoDB. */
int dlab_db_begin(dlab_db *db, uint32_t session, int64_t age, bool retry);

/* Execute a statement. After DB_WAITS, execute it again when dlab_db_update returns the session. DB_ENDED
 * means that the attempt is over or the context has an error. */
typedef enum dlab_db_result { DB_DONE, DB_WAITS, DB_ENDED } dlab_db_result;
dlab_db_result dlab_db_execute(dlab_db *db, uint32_t session, dlab_db_statement statement);

/* End the attempt: with DB_COMMITTED it commits if it may, otherwise it is aborted for that reason. */
void dlab_db_end(dlab_db *db, uint32_t session, int32_t end);

/* The next session that has got its lock, begun a new wait or was aborted by another; false: none. */
bool dlab_db_update(dlab_db *db, uint32_t *session);

/* Is this session part of a cycle in the wait-for graph? */
bool dlab_db_is_deadlocked(dlab_db *db, uint32_t session);

/* The rest is shared by the files of the database. dlab_db_acquire needs space for one more row in
 * `locks`. */
dlab_db_result dlab_db_acquire(dlab_db *db, uint32_t session, uint32_t key, bool exclusive);
void dlab_db_release_read(dlab_db *db, uint32_t session, uint32_t key);
void dlab_db_release_all(dlab_db *db, uint32_t session);
void dlab_db_install(dlab_db *db, uint32_t version);
int64_t dlab_db_tick(dlab_db *db, uint32_t shard);
void dlab_db_merge_clocks(dlab_db *db, uint32_t shard, uint32_t other);
bool dlab_db_was_overwritten(const dlab_db *db, const dlab_db_attempt *a, uint32_t key);
/* The version of a row that the session reads, with or without a lock. */
uint32_t dlab_db_visible(const dlab_db *db, uint32_t session, uint32_t key, bool locked);
void dlab_db_notify(dlab_db *db, uint32_t session);
/* Add a request to the locks of its session, and to the queue of its row behind `request.before`. */
uint32_t dlab_db_enqueue(dlab_db *db, dlab_db_lock request);
/* Put a lock into the queue of its row behind its `before`, or take it out. */
void dlab_db_link(dlab_db *db, uint32_t lock);
void dlab_db_unlink(dlab_db *db, uint32_t lock);

/* InnoDB: take the locks that a statement needs at a key, or with `key` just past its range, at the end. */
dlab_db_result dlab_innodb_lock(dlab_db *db, uint32_t session, dlab_db_statement st, uint32_t key);
void dlab_innodb_release_all(dlab_db *db, uint32_t session);
bool dlab_innodb_is_deadlocked(dlab_db *db, uint32_t session);
/* If the session waits in a cycle, abort and notify a member of it. */
void dlab_innodb_break_deadlock(dlab_db *db, uint32_t session);

/* PostgreSQL's serializable level. The functions that return a bool say whether the attempt may go on; after
 * false the context may have an error. */
int dlab_ssi_open(dlab_db *db);
void dlab_ssi_close(dlab_db *db);
void dlab_ssi_reset(dlab_db *db);
int dlab_ssi_begin(dlab_db *db);
/* A statement looks for its rows; it has written a version; the attempt is about to commit. */
bool dlab_ssi_scan(dlab_db *db, uint32_t session, dlab_db_statement st);
bool dlab_ssi_write(dlab_db *db, uint32_t session, uint32_t version);
bool dlab_ssi_commit(dlab_db *db, uint32_t session);

/* Show what happens from here on (scene.c). For a script, the bits select the rows and sessions. */
void dlab_db_show_open(dlab_db *db, uint32_t rows, uint32_t sessions);
/* The locks of a row have changed; a statement was executed; an attempt has ended. */
void dlab_db_show_locks(dlab_db *db, uint32_t key);
void dlab_db_show_statement(dlab_db *db, uint32_t session, dlab_db_statement st, dlab_db_result result);
void dlab_db_show_end(dlab_db *db, uint32_t session);

#endif
