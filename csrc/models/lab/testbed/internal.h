/* The state of one run of lab.testbed. Times are in ns. Errors are in the bed's context. */
#ifndef DISTLAB_TESTBED_INTERNAL_H
#define DISTLAB_TESTBED_INTERNAL_H
#include <distlab/history.h>
#include <distlab/intervals.h>
#include <distlab/keys.h>

#include "engine/containers/ring.h"
#include "engine/containers/rows.h"
#include "engine/frame/backlog_trend.h"
#include "engine/scene/scene.h"
#include "models/lab/testbed/outages.h"
#include "models/lab/testbed/replicas.h"
#include "models/lab/testbed/shards.h"

enum { DLAB_TESTBED_BUGS(DLAB_BUG_CODE) };

/* The most requests in one run, with and without the check of its history, and the most writes among them.
 * The history takes about 140 bytes for a request, and a store up to 230 for a write; the default budget is 1
 * GiB. */
enum { CHECKED_REQUESTS_MAX = 4000000, REQUESTS_MAX = 20000000, WRITES_MAX = 2000000 };

/* A request ends with its reply or its timeout. It is counted when all earlier ones have ended too. */
typedef struct bed_request {
    dlab_routed_access routed; /* first, so that a reply leads back to the request */
    uint32_t key;              /* among those of all shards */
    struct bed_request *next;  /* in the order of arrival, or in the free chain */
    int64_t arrived, ended;    /* ended: DLAB_NEVER while it is open */
    int64_t process;           /* in the history; it stays when the request is reused */
    uint32_t number;           /* among all requests, from 0 */
    uint32_t write_id; /* a write's own; for a read, the latest of its key that was acknowledged, or 0 */
    uint16_t site;     /* its row in the table `sites` */
    bool has_succeeded, has_reply, is_counted;
} bed_request;

/* A client of a closed loop that is about to send a request. */
typedef struct idle_client {
    int64_t sends_at;
    uint32_t number;
} idle_client;
typedef DLAB_RING(idle_client) idle_clients;

/* The totals of a run at one moment. */
typedef struct bed_reading {
    int64_t time;
    uint32_t arrived, succeeded, ended;
    double request_ns; /* the time that the ended requests took, together */
    uint32_t machines; /* that report their usage */
    dlab_usage usage[DLAB_TESTBED_NODES_MAX];
} bed_reading;

/* Have fewer requests succeeded than have arrived, by more than chance? */
static inline bool bed_falls_behind(const bed_reading *start, const bed_reading *end)
{
    const double arrived = end->arrived - start->arrived;
    return arrived > end->succeeded - start->succeeded + 2 * sqrt(arrived);
}

/* A resource of a machine, and its use between two readings. */
typedef struct bed_bottleneck {
    int32_t resource; /* DLAB_RESOURCE_* plus 1; 0: none */
    int32_t node;
    double utilisation; /* NaN: the store reports no usage */
} bed_bottleneck;

/* The use of a machine's links, as requests that timed out have last seen it. */
typedef struct bed_link_use {
    int64_t time, busy_ns;
    bool is_full; /* in the span that ended at `time` */
} bed_link_use;

/* What is known of an interval of the series when it ends. Its requests may still be open. */
typedef struct ended_interval {
    double replies, utilisation;
    dlab_testbed_replication replication;
} ended_interval;

typedef struct testbed {
    dlab_port port; /* first, so that a callback leads back to the bed */
    dlab_server server;
    dlab_ctx *ctx, *store_ctx;
    const dlab_testbed_params *params;
    dlab_testbed_metrics *metrics;
    dlab_testbed_design design;
    dlab_testbed_design *store; /* NULL: none is open */
    dlab_testbed_shards shards;
    int64_t timeout;
    int64_t first_fault; /* DLAB_NEVER: none has struck */

    /* load.c */
    dlab_rng arrival_rng, request_rng, key_rng;
    dlab_zipf keys;
    int64_t next_arrival;          /* of an open loop */
    idle_clients answered, failed; /* of a closed loop; each is ordered by time */
    bed_request *oldest, *newest;  /* of those that are not counted yet */
    bed_request *free_requests;
    uint32_t arrived, succeeded, ended;
    double request_ns;
    uint32_t request_limit;

    /* monitor.c */
    DLAB_TYPED_ROWS(dlab_testbed_write) writes; /* by id; write 0 gave all keys their first value */
    uint32_t *latest_acknowledged;              /* for each key, the id of a write */
    bool may_skip_writes;                       /* so a write without an effect need not be lost */
    dlab_testbed_site sites[DLAB_SITES_MAX];
    uint16_t site_count;
    uint16_t site_of_group[DLAB_SITE_LIST_MAX];

    /* shard_results.c */
    dlab_testbed_shard *shard_rows; /* by group */
    dlab_testbed_write *sorted_writes;
    bool has_leaders;
    uint32_t leads[DLAB_TESTBED_NODES_MAX]; /* by machine, the groups that it leads at the end */

    /* readings.c */
    int64_t next_reading;
    bed_reading quarters[DLAB_BACKLOG_PARTS + 1]; /* when measurement starts, and after each quarter of it */
    int quarter_count;
    int64_t interval_length; /* 0: no table over time is kept */
    dlab_testbed_replicas replicas;
    dlab_intervals series;
    dlab_testbed_interval interval; /* in which the requests that are being counted arrived */
    bed_reading interval_start;     /* of the interval that is under way */
    DLAB_RING(ended_interval) ended_intervals;

    /* machines.c: by machine and resource, how long the requests that got no reply have waited for it */
    int64_t unanswered_ns[DLAB_TESTBED_NODES_MAX][DLAB_RESOURCE_COUNT];
    bed_link_use *link_use; /* by shard and replica */

    /* recovery.c */
    bool was_disturbed;
    bed_reading undisturbed; /* at the first fault or change of the load */
    int faults_under_way;
    int64_t last_fault_end;
    uint32_t arrived_before_final, succeeded_before_final; /* up to the final part of the run */

    /* history.c */
    dlab_history history;
    int64_t processes;
    bool has_read; /* some read has succeeded */

    /* scene.c */
    bed_reading shown_reading; /* up to which the utilisations were shown */
} testbed;

static inline uint32_t most_requests(const dlab_testbed_params *params)
{
    const double most = params->check_history ? CHECKED_REQUESTS_MAX : REQUESTS_MAX;
    return (uint32_t)round(fmin(most, WRITES_MAX / (1 - params->read_fraction)));
}

/* run.c: the model's run(). */
int dlab_testbed_run(const void *params, void *metrics, dlab_ctx *ctx);

/* load.c: send requests until all have ended. An error can also be in the store's context. */
int dlab_testbed_send_load(testbed *bed);
int dlab_testbed_take_reply(testbed *bed, bed_request *request, int64_t now);

/* monitor.c: what clients see. Each request is noted when it arrives and when it ends, and then counted. */
int dlab_testbed_monitor_open(testbed *bed);
int dlab_testbed_note_arrival(testbed *bed, bed_request *request);
void dlab_testbed_note_end(testbed *bed, const bed_request *request);
void dlab_testbed_count_request(testbed *bed, const bed_request *request);
int dlab_testbed_monitor_report(testbed *bed);

/* shard_results.c: note the leaders when the arrivals end. The unavailability is that of a row of the table
 * `sites`, or of ALL_SITES; the latter must be measured before the table `shards` is emitted. */
enum { ALL_SITES = DLAB_SITES_MAX };
int dlab_testbed_shard_results_open(testbed *bed);
void dlab_testbed_note_leaders(testbed *bed);
double dlab_testbed_mean_unavailability(testbed *bed, uint32_t site);
int dlab_testbed_emit_shards(testbed *bed);
/* With a store under the nodes, the table has their calls. `port` is that of the test bed. */
void dlab_testbed_count_call(dlab_port *port, const dlab_node_call *call, int64_t now);

/* readings.c: the run over time. Take the readings that are due at bed->next_reading, and emit the intervals
 * of the series that end by `time`. */
int dlab_testbed_readings_open(testbed *bed);
void dlab_testbed_read_totals(const testbed *bed, int64_t now, bed_reading *reading);
int dlab_testbed_take_readings(testbed *bed);
int dlab_testbed_emit_intervals(testbed *bed, int64_t time);

/* machines.c: what requests wait for; its metrics, the table `machines`, and the warning of overload. */
void dlab_testbed_charge_timeout(testbed *bed, uint32_t shard, int64_t now);
bed_bottleneck dlab_testbed_busiest_of_machine(const bed_reading *start, const bed_reading *end,
                                               uint32_t node);
bed_bottleneck dlab_testbed_find_bottleneck(const bed_reading *start, const bed_reading *end);
int dlab_testbed_machines_report(testbed *bed);

/* recovery.c: call the first at each arrival. The second gets the resource that is full in the last quarter,
 * and returns whether it has warned. */
void dlab_testbed_note_disturbance(testbed *bed, int64_t now);
bool dlab_testbed_account_for_collapse(testbed *bed, bed_bottleneck full);

/* history.c: record an event of a request, DLAB_HISTORY_*, and check the whole history. */
int dlab_testbed_history_open(testbed *bed);
int dlab_testbed_history_add(testbed *bed, bed_request *request, int32_t type);
int dlab_testbed_history_check(testbed *bed);

/* scene.c, only while recording: before the store starts, once it serves, and at both ends of a request. */
DLAB_SCENE_CALL int dlab_testbed_scene_open(testbed *bed);
DLAB_SCENE_CALL void dlab_testbed_show_sites(const testbed *bed);
DLAB_SCENE_CALL void dlab_testbed_show_arrival(testbed *bed, const bed_request *request);
DLAB_SCENE_CALL void dlab_testbed_show_end(const testbed *bed, const bed_request *request, bool is_stale);

#endif
