/* Transactional producers of a partitioned log, and what readers see of them.
 *
 * A transaction begins with its first record. At each tick of its interval, the producer waits for all
 * acknowledgements and asks the coordinator to commit. The coordinator replicates its decision and writes a
 * marker to each partition of the transaction. New records wait in the producer until that is done. Readers
 * with read_committed stop at the last stable offset: the first record of the oldest open transaction.
 *
 * Assumptions: the coordinator does not fail, brokers check epochs with it at no cost, and the application
 * does not send aborted records again. The coordinator's rules and their sources: rules.h. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_TRANSACTION_TRANSACTION_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_TRANSACTION_TRANSACTION_H
#include "models/messaging/partitioned_log/log/log.h"

#define DLAB_TXN_ISOLATIONS(X) \
    X(DLAB_TXN_READ_UNCOMMITTED, "read_uncommitted") X(DLAB_TXN_READ_COMMITTED, "read_committed")
enum { DLAB_TXN_ISOLATIONS(DLAB_CODE) };

/* Flags of a record. UNDECIDED: no marker follows it yet. ABORTED: an abort marker does. SEEN: it has been
 * readable. */
enum { DLAB_TXN_UNDECIDED = 1, DLAB_TXN_ABORTED = 2, DLAB_TXN_SEEN = 4 };
enum { DLAB_TXN_HIDDEN = 2 }; /* of a slot */

typedef struct dlab_txn_params {
    double transaction_interval;
    int64_t transaction_records, transactional_producers;
    double transaction_timeout, transaction_scan, transaction_aborts;
    int32_t isolation;
    double hang_at, hang_for, replace_after;
} dlab_txn_params;

typedef struct dlab_txn_metrics {
    dlab_histogram visibility_delay, bystander_delay;
    double longest_block;
    int64_t transactions_committed, transactions_aborted, transactions_expired;
    dlab_ratio markers_per_record;
    int64_t records_aborted, aborted_reads, writes_fenced;
} dlab_txn_metrics;

typedef struct dlab_txn_row {
    double time;
    int64_t watermark, stable_offset, held_back;
} dlab_txn_row;

extern const dlab_field dlab_txn_fields[], dlab_txn_metric_fields[], dlab_txn_columns[];
#define DLAB_TXN_TABLE                                                                     \
    {                                                                                      \
        .name = "stability", .doc = "What open transactions hold back, at each interval.", \
        .columns = dlab_txn_columns, .row_size = sizeof(dlab_txn_row), .series = true      \
    }

/* Check that the parameters fit together. */
int dlab_txn_check(const dlab_txn_params *p, const dlab_log_params *log, dlab_error *err);

/* Attach the producers to a log, if they use transactions. */
int dlab_txn_open(dlab_topic *log, const dlab_txn_params *p, dlab_txn_metrics *m);

#endif
