/* The names in the partitioned log's trace, its invariants, and the bugs that can be planted. There are
 * separate lists for brokers and producers, for consumer groups, and for transactions and retention. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_NAMES_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_NAMES_H
#include <distlab/vocabulary.h>

/* Brokers and producers. */
#define DLAB_LOG_BROKER_MESSAGES(X)                      \
    X(DLAB_LOG_PRODUCE, "produce", "partition", "batch") \
    X(DLAB_LOG_ACK, "ack", "partition", "batch")         \
    X(DLAB_LOG_REFUSAL, "error", "partition", "batch")   \
    X(DLAB_LOG_FOLLOW, "fetch", "partition", "offset")   \
    X(DLAB_LOG_COPY, "records", "partition", "end")      \
    X(DLAB_LOG_DIVERGED, "diverged", "partition", "offset")
#define DLAB_LOG_BROKER_NOTES(X)                              \
    X(DLAB_LOG_APPENDED, "appended", "partition", "batch")    \
    X(DLAB_LOG_WATERMARK, "watermark", "partition", "offset") \
    X(DLAB_LOG_TRUNCATED, "truncated", "partition", "offset") \
    X(DLAB_LOG_ELECTED, "elected", "partition", "epoch")      \
    X(DLAB_LOG_ISR_CHANGED, "isr", "partition", "size")       \
    X(DLAB_LOG_BROKER_FENCED, "session ended", "broker")      \
    X(DLAB_LOG_DISCONNECTED, "disconnected", "broker")        \
    X(DLAB_LOG_GAVE_UP, "gave up", "partition", "batch")
#define DLAB_LOG_BROKER_STATES(X) \
    X(DLAB_LOG_FOLLOWS, "follower", "epoch") X(DLAB_LOG_LEADS, "leader", "epoch")
#define DLAB_LOG_BROKER_INVARIANTS(X)                    \
    X(DLAB_LOG_PREFIX, "watermark_prefix")               \
    X(DLAB_LOG_ACKNOWLEDGED_KEPT, "acknowledged_kept")   \
    X(DLAB_LOG_READS_COMMITTED, "reads_below_watermark") \
    X(DLAB_LOG_IN_SEQUENCE, "once_and_in_order")         \
    X(DLAB_LOG_CONSERVATION, "conservation")
#define DLAB_LOG_BROKER_BUGS(X)                                                                          \
    X(ACK_BEFORE_ISR, "ack_before_isr",                                                                  \
      "With acks = all, the leader answers before its followers have the batch.", "acknowledged_kept",   \
      "crash_rate=0.2 replica_delay=50ms broker_session=0.3 flush=messages reps=5")                      \
    X(TRUNCATE_TO_WATERMARK, "truncate_to_watermark_without_epoch",                                      \
      "A follower of a new leader cuts its log at its own high watermark, and compares no epochs.",      \
      "watermark_prefix",                                                                                \
      "crash_rate=1 restart=0.3 replica_delay=5ms broker_session=0.3 flush=messages reps=5")             \
    X(CONSUME_ABOVE_WATERMARK, "consume_above_watermark", "Consumers may read all that the leader has.", \
      "reads_below_watermark", "duration=1")                                                             \
    X(SEQUENCE_GAP_ACCEPTED, "sequence_gap_accepted",                                                    \
      "The leader drops repeated batches, but accepts a batch whose predecessor is missing.",            \
      "once_and_in_order", "produce_errors=0.1 delay=20ms partitions=1")

/* Consumer groups. */
#define DLAB_LOG_GROUP_MESSAGES(X)        \
    X(DLAB_LOG_JOIN, "join")              \
    X(DLAB_LOG_ASSIGNMENT, "assignment")  \
    X(DLAB_LOG_OFFSETS, "commit offsets") \
    X(DLAB_LOG_OFFSETS_REPLY, "commit reply")
#define DLAB_LOG_GROUP_NOTES(X)                                         \
    X(DLAB_LOG_POLLED, "polled", "records")                             \
    X(DLAB_LOG_PROCESSED, "processed", "partition", "offset")           \
    X(DLAB_LOG_ATTEMPT_FAILED, "attempt failed", "partition", "offset") \
    X(DLAB_LOG_SET_ASIDE, "set aside", "partition", "offset")           \
    X(DLAB_LOG_OFFSET_SAVED, "offset committed", "partition", "offset") \
    X(DLAB_LOG_OFFSET_RESET, "offset reset", "partition", "offset")     \
    X(DLAB_LOG_TAKEN, "assigned", "partition", "offset")                \
    X(DLAB_LOG_REVOKED, "revoked", "partition", "offset")               \
    X(DLAB_LOG_OFFSETS_REFUSED, "commit refused")                       \
    X(DLAB_LOG_POLL_LATE, "poll overdue")                               \
    X(DLAB_LOG_SHUT_DOWN, "shut down")                                  \
    X(DLAB_LOG_MEMBER_EXPIRED, "member expired", "consumer")            \
    X(DLAB_LOG_REBALANCED, "rebalanced", "members")
#define DLAB_LOG_GROUP_STATES(X)         \
    X(DLAB_LOG_READS, "reading")         \
    X(DLAB_LOG_UNASSIGNED, "unassigned") \
    X(DLAB_LOG_EXPELLED, "expelled")
#define DLAB_LOG_GROUP_INVARIANTS(X)               \
    X(DLAB_LOG_ONE_OWNER, "one_owner")             \
    X(DLAB_LOG_NOTHING_SKIPPED, "nothing_skipped") \
    X(DLAB_LOG_NOTHING_REPEATED, "nothing_repeated")
#define DLAB_LOG_GROUP_BUGS(X)                                                                               \
    X(COMMIT_BEFORE_PROCESS, "commit_before_process",                                                        \
      "Consumers commit a batch as soon as the poll returns it, whatever `commit` says.", "nothing_skipped", \
      "service=0.2 change_at=2 group_change=crash duration=3 reps=3")                                        \
    X(NO_REVOKE, "no_revoke_before_assign",                                                                  \
      "A partition goes to its next owner before the previous one has given it up.", "one_owner",            \
      "group_protocol=server_side change_at=1 group_change=join duration=2")

/* Transactions, retention and compaction. */
#define DLAB_LOG_PROCESSOR_REQUESTS(X)                    \
    X(DLAB_LOG_ASK_INIT, "init", NULL)                    \
    X(DLAB_LOG_ASK_READ, "read", "offset")                \
    X(DLAB_LOG_ASK_BEGIN, "begin", NULL, "epoch")         \
    X(DLAB_LOG_ASK_WRITE, "write", "record", "epoch")     \
    X(DLAB_LOG_ASK_OFFSETS, "offsets", "offset", "epoch") \
    X(DLAB_LOG_ASK_COMMIT, "commit", "offset", "epoch")
#define DLAB_LOG_RECORD_MESSAGES(X)                              \
    DLAB_LOG_PROCESSOR_REQUESTS(X)                               \
    X(DLAB_LOG_TXN_OK, "ok", "offset", "epoch")                  \
    X(DLAB_LOG_TXN_FENCED, "fenced", NULL, "epoch")              \
    X(DLAB_LOG_COMMIT_MARKER, "commit marker", NULL, "epoch")    \
    X(DLAB_LOG_ABORT_MARKER, "abort marker", NULL, "epoch")      \
    X(DLAB_LOG_TXN_END, "end transaction", "commit", "epoch")    \
    X(DLAB_LOG_ASK_DATABASE_COMMIT, "database commit", "offset") \
    X(DLAB_LOG_ASK_STORED_OFFSET, "stored offset")               \
    X(DLAB_LOG_ROLLED_BACK, "rolled back")
#define DLAB_LOG_RECORD_NOTES(X)                                           \
    X(DLAB_LOG_TXN_HANGS, "hangs")                                         \
    X(DLAB_LOG_TXN_COMMITS, "transaction committed", "producer", "epoch")  \
    X(DLAB_LOG_TXN_ABORTS, "transaction aborted", "producer", "epoch")     \
    X(DLAB_LOG_INPUT_DONE, "input done", "offset")                         \
    X(DLAB_LOG_SEGMENTS_DELETED, "segments deleted", "partition", "start") \
    X(DLAB_LOG_COMPACTED, "compacted", "partition", "records")             \
    X(DLAB_LOG_PLAN_STEP, "planned change", "change", "target")            \
    X(DLAB_LOG_LEADER_FOUND, "new leader", "partition", "broker")          \
    X(DLAB_LOG_FETCH_PENDING, "fetch pending", "partition", "broker")
#define DLAB_LOG_RECORD_STATES(X)
#define DLAB_LOG_RECORD_INVARIANTS(X)                    \
    X(DLAB_LOG_ATOMIC, "transactions_atomic")            \
    X(DLAB_LOG_NO_EFFECT_LOST, "no_effect_lost")         \
    X(DLAB_LOG_NO_EFFECT_REPEATED, "no_effect_repeated") \
    X(DLAB_LOG_RETAINED, "retained_long_enough") X(DLAB_LOG_LAST_VALUE, "last_value_kept")
#define DLAB_LOG_RECORD_BUGS(X)                                                                          \
    X(ZOMBIE_UNFENCED, "zombie_producer_unfenced",                                                       \
      "Nobody compares producer epochs, so a replaced instance can still write.", "transactions_atomic", \
      "transaction_interval=0.1 isolation=read_committed hang_at=0.2 replace_after=0.2 hang_for=0.5 "    \
      "partitions=1 duration=2")                                                                         \
    X(EXPIRES_BY_OLDEST, "segment_expires_by_oldest_record",                                             \
      "A segment is deleted as soon as its first record is too old.", "retained_long_enough",            \
      "retention=0.5 cleanup_interval=0.1 duration=2")                                                   \
    X(TOMBSTONE_DROPPED, "tombstone_dropped_first",                                                      \
      "Compaction removes a tombstone and keeps the value that it deleted.", "last_value_kept",          \
      "cleanup=compact keys=50 tombstone_share=0.3 segment_bytes=1000 cleanup_interval=0.5 duration=2")
#define DLAB_LOG_TIMERS(X)         \
    X(DLAB_LOG_TIMER_WORK, "work") \
    X(DLAB_LOG_TIMER_WAKE, "wake") \
    X(DLAB_LOG_TIMER_TRANSACTION, "transaction")
#define DLAB_LOG_REQUESTS(X) X(DLAB_LOG_TAKE_OVER, "take over")
enum { DLAB_LOG_TIMERS(DLAB_CODE) };
enum { DLAB_LOG_REQUESTS(DLAB_CODE) };

/* All of them together. */
#define DLAB_LOG_ALL(what, X) DLAB_LOG_BROKER_##what(X) DLAB_LOG_GROUP_##what(X) DLAB_LOG_RECORD_##what(X)
#define DLAB_LOG_MESSAGES(X) DLAB_LOG_ALL(MESSAGES, X)
#define DLAB_LOG_NOTES(X) DLAB_LOG_ALL(NOTES, X)
#define DLAB_LOG_STATES(X) DLAB_LOG_ALL(STATES, X)
#define DLAB_LOG_INVARIANTS(X) DLAB_LOG_ALL(INVARIANTS, X)
#define DLAB_LOG_BUGS(X) X(NONE, "none", "The log as it should be.", NULL, NULL) DLAB_LOG_ALL(BUGS, X)
#define DLAB_LOG_ROLES(X)                  \
    X(DLAB_LOG_BROKER, "broker")           \
    X(DLAB_LOG_CONTROLLER, "controller")   \
    X(DLAB_LOG_PRODUCER, "producer")       \
    X(DLAB_LOG_COORDINATOR, "coordinator") \
    X(DLAB_LOG_CONSUMER, "consumer") X(DLAB_LOG_PROCESSOR, "processor") X(DLAB_LOG_SINK, "sink")
#define DLAB_LOG_BUG_CODE(code, ...) DLAB_LOG_BUG_##code,

enum { DLAB_LOG_MESSAGES(DLAB_CODE) };
enum { DLAB_LOG_NOTES(DLAB_CODE) };
enum { DLAB_LOG_STATES(DLAB_CODE) };
enum { DLAB_LOG_INVARIANTS(DLAB_CODE) };
enum { DLAB_LOG_ROLES(DLAB_CODE) };
enum { DLAB_LOG_BUGS(DLAB_LOG_BUG_CODE) };

#endif
