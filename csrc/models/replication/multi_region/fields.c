/* See multi_region.h: parameters of the store, the geography, and what follows from both. */
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "engine/containers/sort.h"
#include "models/replication/multi_region/internal.h"

#define RTT(k, doc_)                                                                                     \
    DLAB_FIELD(dlab_multi_region_place, rtt_##k, .unit = "s", .display = "ms", .dflt = -1, DLAB_OFF(-1), \
               .min = 0, .max = 10, .low = 0, .high = 0.4, .label = "Round-trip time to region " #k,     \
               .doc = doc_)
static const dlab_field geography_columns[] = {
    DLAB_FIELD(dlab_multi_region_place, name, .doc = "Name of the region."),
    DLAB_FIELD(dlab_multi_region_place, users, .dflt = 1, .min = 0, .max = 1e9, .low = 0, .high = 100,
               .doc = "Users of this region, as a share or a number; only the proportions count."),
    RTT(0, "Round trip to the first region. None: as in the other direction."),
    RTT(1, "Round trip to the second region."),
    RTT(2, "Round trip to the third region."),
    RTT(3, "Round trip to the fourth region."),
    RTT(4, "Round trip to the fifth region."),
    RTT(5, "Round trip to the sixth region."),
    RTT(6, "Round trip to the seventh region."),
    RTT(7, "Round trip to the eighth region."),
    DLAB_END,
};
const dlab_table dlab_multi_region_geography_table = {
    .name = "geography",
    .doc = "Regions in rows: their names, their users, and the matrix of round trips between them.",
    .columns = geography_columns,
    .row_size = sizeof(dlab_multi_region_place),
};

const dlab_field dlab_multi_region_fields[] = {
    DLAB_FIELD(dlab_multi_region_params, regions, DLAB_OFF(0), .min = 1, .max = DLAB_MULTI_REGION_REGIONS_MAX,
               .low = 2, .high = 5, .group = "Regions",
               .doc =
                   "Number of regions: the first rows of geography. None: all that you give, or else three."),
    DLAB_FIELD(
        dlab_multi_region_params, geography, .table = &dlab_multi_region_geography_table,
        .doc = "Your regions: names, users and round trips. By default Virginia, Ireland, Tokyo, Sao Paulo, "
               "Sydney and Oregon, with equally many users."),
    DLAB_FIELD(dlab_multi_region_params, rtt_scale, .dflt = 1, .min = 0, .max = 100, .low = 0.5, .high = 2,
               .label = "Factor on round-trip times", .doc = "Factor on all round trips between regions."),
    DLAB_FIELD(
        dlab_multi_region_params, pattern, .is_assumption = true,
        .choices = DLAB_NAMES(DLAB_MULTI_REGION_PATTERNS), .group = "Data", .label = "Deployment pattern",
        .doc = "Who answers. single_home: one region; read_local: one region takes writes, each answers "
               "reads; home_per_key: the region to which a key belongs; active_active: each region, the "
               "later write wins; quorum: a majority of regions."),
    DLAB_FIELD(dlab_multi_region_params, home, .dflt = 0, .min = 0, .max = DLAB_MULTI_REGION_REGIONS_MAX - 1,
               .low = 0, .high = 2, .label = "Home region",
               .doc = "Number of the region that takes writes, from 0."),
    DLAB_FIELD(dlab_multi_region_params, locality, DLAB_SHARE, .dflt = 0.9, .low = 0, .high = 1,
               .label = "Operations kept to local keys",
               .doc =
                   "Fraction of operations on keys that belong to the user's own region. The others are on "
                   "any key."),
    DLAB_FIELD(
        dlab_multi_region_params, sync_copies, .dflt = 0, .min = 0, .max = DLAB_MULTI_REGION_REGIONS_MAX - 1,
        .low = 0, .high = 2, .label = "Synchronous copies",
        .doc = "Number of other regions that must have a write before its home acknowledges it, as long as "
               "that many are up. 0: replication is asynchronous."),
    DLAB_FIELD(dlab_multi_region_params, async_lag, .unit = "s", .display = "ms", .log_scale = true,
               .dflt = 0.2, .min = 0, .max = 3600, .low = 0.01, .high = 10,
               .label = "Delay of asynchronous replication",
               .doc = "Time from an asynchronous write until it is sent to the other regions."),

    DLAB_FIELD(dlab_multi_region_params, detect, .is_assumption = true, .unit = "s", .dflt = 60, .min = 0.1,
               .max = 1e5, .low = 5, .high = 300, .log_scale = true, .group = "Failover",
               .label = "Detection timeout",
               .doc = "Time without a heartbeat after which a region counts as lost."),
    DLAB_FIELD(dlab_multi_region_params, failover_success, DLAB_SHARE, .dflt = 0.95, .low = 0, .high = 1,
               .label = "Successful automatic failovers",
               .doc = "Probability that an automatic failover of the data works. Else operators do it."),
    DLAB_FIELD(dlab_multi_region_params, manual_failover, .unit = "s", .dflt = 1800, .min = 0, .max = 1e6,
               .low = 60, .high = 7200, .log_scale = true, .label = "Time for a manual failover",
               .doc = "Time that operators take for a failover when the automatic one has failed."),
    DLAB_FIELD(dlab_multi_region_params, failback_delay, .unit = "s", .dflt = 60, DLAB_OFF(INFINITY),
               .min = 0, .max = 1e6, .low = 0, .high = 600,
               .doc = "Time after which a region that has come back gets its keys back. None: never."),
    DLAB_FIELD(dlab_multi_region_params, dns_ttl, .is_assumption = true, .unit = "s", .dflt = 60, .min = 0,
               .max = 1e6, .low = 5, .high = 300, .log_scale = true, .label = "DNS TTL",
               .doc = "Time for which users keep a DNS answer, and go on to a lost region."),
    DLAB_FIELD(dlab_multi_region_params, ttl_ignored, DLAB_SHARE, .dflt = 0.05, .low = 0, .high = 0.3,
               .label = "Users who ignore the TTL",
               .doc = "Fraction of users whose software never asks the DNS again."),
    DLAB_FIELD(dlab_multi_region_params, headroom, .dflt = 1.5, DLAB_OFF(INFINITY), .min = 0.01, .max = 1e6,
               .low = 1, .high = 3, .label = "Region capacity (× own load)",
               .doc =
                   "Requests that a region can serve, as a multiple of those of its own users. What is above "
                   "is refused. A region without users is as large as the largest one. None: no limit."),
    DLAB_FIELD(dlab_multi_region_params, reroute, .choices = DLAB_NAMES(DLAB_MULTI_REGION_REROUTES),
               .label = "Rerouting of users",
               .doc =
                   "Where the DNS sends the users of a lost region. nearest: to the region nearest to them; "
                   "spread: evenly to all that are left."),
    DLAB_END,
};

/* Round trips in ms, rounded. The averages that IBM Cloud published for August 2024 differ by at most 15 %,
 * with Washington and London for Virginia and Ireland; they have none for Oregon. */
static const double known[DLAB_MULTI_REGION_REGIONS_KNOWN][DLAB_MULTI_REGION_REGIONS_KNOWN] = {
    { 0, 75, 160, 115, 200, 65 },   { 75, 0, 210, 180, 260, 130 },  { 160, 210, 0, 255, 105, 100 },
    { 115, 180, 255, 0, 310, 175 }, { 200, 260, 105, 310, 0, 140 }, { 65, 130, 100, 175, 140, 0 },
};

static int read_geography(dlab_multi_region *store, const dlab_multi_region_place *rows, size_t count,
                          dlab_error *err)
{
    for (uint32_t i = 0; i < store->regions; i++)
        for (uint32_t k = 0; k < store->regions; k++) {
            double rtt = count == 0 ? known[i][k] * 1e-3 : (&rows[i].rtt_0)[k];
            if (rtt < 0 || (i == k && count > 0)) rtt = i == k ? 0 : (&rows[k].rtt_0)[i];
            if (rtt < 0)
                return dlab_fail(err, DLAB_EINVAL,
                                 "geography has no round trip between regions %u and %u: set rtt_%u of the "
                                 "first or rtt_%u of the second",
                                 i, k, k, i);
            store->rtt[i][k] = rtt * store->p.rtt_scale;
        }
    return DLAB_OK;
}

static bool is_nearer(const double *rtt, const uint8_t *a, const uint8_t *b) { return rtt[*a] < rtt[*b]; }

DLAB_DEFINE_OWNED_SORT(sort_regions, uint8_t, const double *, is_nearer);

static void sort_by_distance(dlab_multi_region *store)
{
    for (uint32_t i = 0; i < store->regions; i++) {
        uint8_t *order = store->nearest[i];
        order[0] = (uint8_t)i;
        for (uint32_t k = 0, n = 1; k < store->regions; k++)
            if (k != i) order[n++] = (uint8_t)k;
        sort_regions_insert(store->rtt[i], order + 1, store->regions - 1);
    }
}

/* Assign the clients to regions, as close to the regions' shares of users as whole numbers allow. */
static int place_clients(dlab_multi_region *store, const dlab_multi_region_place *rows, size_t count,
                         dlab_error *err)
{
    const uint32_t clients = store->clients.clients;
    double all = 0, before = 0;
    for (uint32_t i = 0; i < store->regions; i++) all += count == 0 ? 1 : rows[i].users;
    if (all <= 0) return dlab_fail(err, DLAB_EINVAL, "geography must have users in at least one region");
    for (uint32_t i = 0, client = 0; i < store->regions; i++) {
        before += (count == 0 ? 1 : rows[i].users) / all;
        const uint32_t end = i + 1 == store->regions ? clients : (uint32_t)(before * clients + 0.5);
        store->users[i] = end > client ? end - client : 0;
        store->first_user[i] = client;
        client += store->users[i];
    }
    return DLAB_OK;
}

/* Give a link this delay, unless a row of `links` has set one. */
static void set_link_kind(dlab_net *net, uint32_t from, uint32_t to, uint32_t link_kind)
{
    dlab_link *link = dlab_net_link(net, from, to);
    if (link->law == 0) link->law = link_kind;
}

int dlab_multi_region_lay_links(const dlab_multi_region *store, dlab_net *net)
{
    uint32_t link_kinds[DLAB_MULTI_REGION_REGIONS_MAX][DLAB_MULTI_REGION_REGIONS_MAX];
    for (uint32_t i = 0; i < store->regions; i++)
        for (uint32_t k = 0; k < store->regions; k++) {
            dlab_distribution delay = net->p->delay;
            delay.shift += store->rtt[i][k] / 2;
            if (dlab_net_add_delay(net, &delay, &link_kinds[i][k])) return net->ctx->err.code;
        }
    for (uint32_t i = 0; i < store->regions; i++) {
        for (uint32_t k = 0; k < store->regions; k++) set_link_kind(net, i, k, link_kinds[i][k]);
        for (uint32_t k = 0; k < store->clients.clients; k++) {
            const uint32_t place = dlab_multi_region_place_of(store, k);
            set_link_kind(net, i, store->first_client + k, link_kinds[i][place]);
            set_link_kind(net, store->first_client + k, i, link_kinds[place][i]);
        }
    }
    return DLAB_OK;
}

static int64_t or_never(double seconds) { return isinf(seconds) ? DLAB_TIME_MAX : dlab_ns(seconds); }

int dlab_multi_region_open(dlab_multi_region *store, const dlab_multi_region_place *rows, size_t count,
                           double write_rate, dlab_error *err)
{
    const int64_t most = count == 0 ? DLAB_MULTI_REGION_REGIONS_KNOWN : (int64_t)count;
    const int64_t regions = store->p.regions > 0 ? store->p.regions : count == 0 ? 3 : most;
    if (regions > most || regions > DLAB_MULTI_REGION_REGIONS_MAX)
        return dlab_fail(err, DLAB_EINVAL, "regions = %lld, but geography has %lld (at most %d)",
                         (long long)regions, (long long)most, DLAB_MULTI_REGION_REGIONS_MAX);
    if (store->p.home >= regions)
        return dlab_fail(err, DLAB_EINVAL, "home = %lld must be below regions = %lld",
                         (long long)store->p.home, (long long)regions);
    store->geography = count > 0 ? rows : NULL;
    store->regions = store->control = (uint32_t)regions;
    store->first_client = store->regions + 1;
    store->clients.servers = store->first_client;
    if (read_geography(store, rows, count, err) || place_clients(store, rows, count, err)) return err->code;
    sort_by_distance(store);
    store->lag_ns = dlab_ns(store->p.async_lag);
    store->detect_ns = dlab_ns(store->p.detect);
    store->lease_ns = dlab_ns(store->p.detect * 0.8); /* clocks may differ by 10 % each way */
    store->beat_ns = dlab_ns(store->p.detect / 20);
    store->ttl_ns = dlab_ns(store->p.dns_ttl);
    store->manual_ns = dlab_ns(store->p.manual_failover);
    store->failback_ns = or_never(store->p.failback_delay);
    /* The queue of unsent changes holds twice the mean number and a margin. It also holds a write of each
     * user, since they all repeat theirs when an outage ends. */
    const double waiting = 2 * write_rate * store->p.async_lag + 64;
    if (store->lag_ns > 0 && waiting > 1 << 20)
        return dlab_fail(
            err, DLAB_EINVAL,
            "%g writes would wait for async_lag = %g s at once; at most %d: lower the rate or the lag",
            waiting / 2, store->p.async_lag, 1 << 19);
    for (store->ring_size = 1; store->lag_ns > 0 && store->ring_size < waiting + store->clients.clients;)
        store->ring_size *= 2;
    return DLAB_OK;
}

const dlab_model_rule dlab_multi_region_model_rules[] = {
    { .text = "A controller outside all regions monitors them, and survives the loss of any region." },
    { .text = "The keys of a silent region go to the nearest region that is up.",
      .when = "pattern = single_home|read_local|home_per_key" },
    { .text = "A region refuses the requests above its capacity, and serves the others as fast as ever.",
      .when = "headroom" },
    { .text = "A region that returns copies what it has missed before users are sent there again.",
      .when = "outage or faults" },
    { .text = NULL },
};
