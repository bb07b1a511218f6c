/* The parameters of the coordination service and of its clients, which a model includes with
 * DLAB_GROUP(params, service, dlab_coordination_service_fields). */
#ifndef DISTLAB_CONSENSUS_COORDINATION_SERVICE_FIELDS_H
#define DISTLAB_CONSENSUS_COORDINATION_SERVICE_FIELDS_H
#include <distlab/model.h>

#define DLAB_COORDINATION_SERVICE_SYSTEMS(X) \
    X(DLAB_COORDINATION_SERVICE_ZOOKEEPER, "zookeeper") X(DLAB_COORDINATION_SERVICE_ETCD, "etcd")
#define DLAB_COORDINATION_SERVICE_RECIPES(X)                   \
    X(DLAB_COORDINATION_SERVICE_RECIPE_LOCK, "lock")           \
    X(DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK, "herd_lock") \
    X(DLAB_COORDINATION_SERVICE_RECIPE_LEADER, "leader")       \
    X(DLAB_COORDINATION_SERVICE_RECIPE_CONFIG, "config")       \
    X(DLAB_COORDINATION_SERVICE_RECIPE_BARRIER, "barrier")     \
    X(DLAB_COORDINATION_SERVICE_RECIPE_CAS, "cas")             \
    X(DLAB_COORDINATION_SERVICE_RECIPE_TRANSFER, "transfer")
#define DLAB_COORDINATION_SERVICE_TRANSACTIONS(X)              \
    X(DLAB_COORDINATION_SERVICE_TRANSACTIONS_ALL, "all")       \
    X(DLAB_COORDINATION_SERVICE_TRANSACTIONS_WRITES, "writes") \
    X(DLAB_COORDINATION_SERVICE_TRANSACTIONS_NONE, "none")
#define DLAB_COORDINATION_SERVICE_READS(X)                         \
    X(DLAB_COORDINATION_SERVICE_READ_AUTO, "auto")                 \
    X(DLAB_COORDINATION_SERVICE_READ_SERIALIZABLE, "serializable") \
    X(DLAB_COORDINATION_SERVICE_READ_SYNC, "sync")                 \
    X(DLAB_COORDINATION_SERVICE_READ_LINEARIZABLE, "linearizable")
#define DLAB_COORDINATION_SERVICE_FAILOVERS(X) \
    X(DLAB_COORDINATION_SERVICE_FAILOVER_RAFT, "raft") X(DLAB_COORDINATION_SERVICE_FAILOVER_ZAB, "zab")
enum { DLAB_COORDINATION_SERVICE_FAILOVERS(DLAB_CODE) };
enum { DLAB_COORDINATION_SERVICE_SYSTEMS(DLAB_CODE) };
enum { DLAB_COORDINATION_SERVICE_RECIPES(DLAB_CODE) };
enum { DLAB_COORDINATION_SERVICE_READS(DLAB_CODE) };
enum { DLAB_COORDINATION_SERVICE_TRANSACTIONS(DLAB_CODE) };

typedef struct dlab_coordination_service_params {
    int32_t recipe, system, read, transactions;
    int64_t rounds;
    dlab_distribution hold;
    double interval, poll_interval, client_restart;   /* s */
    double session_timeout, tick_time, retry_timeout; /* s */
    double election_timeout, heartbeat_interval;      /* s */
    double compaction, repair_time;                   /* s; off: never */
    double value_bytes, space_quota;                  /* bytes */
    int64_t watch_fanout;                             /* 0: one watcher a client */
    double notify_time;                               /* s */
    double min_session_timeout, max_session_timeout;  /* s; 0: 2 and 20 ticks */
    int32_t failover;
    double sync_time; /* s */
} dlab_coordination_service_params;
extern const dlab_field dlab_coordination_service_fields[];

/* Refuse a read mode that the system does not offer, and a shortest session timeout above the longest. */
int dlab_coordination_service_params_check(const dlab_coordination_service_params *settings, dlab_error *err);

/* The read mode in effect, with `auto` resolved. */
int32_t dlab_coordination_service_read_mode(const dlab_coordination_service_params *settings);

/* Do servers and clients fail over as ZooKeeper's do (failover.c)? */
bool dlab_coordination_service_is_zab(const dlab_coordination_service_params *settings);

/* The servers' timers in seconds, with the defaults of their system filled in. */
double dlab_coordination_service_election_timeout(const dlab_coordination_service_params *settings);
double dlab_coordination_service_heartbeat_interval(const dlab_coordination_service_params *settings);

/* The session timeout that the servers grant, in seconds. */
double dlab_coordination_service_granted_timeout(const dlab_coordination_service_params *settings);
/* The time between the leader's checks for expired sessions, in seconds. */
double dlab_coordination_service_expiry_step(const dlab_coordination_service_params *settings);

#endif
