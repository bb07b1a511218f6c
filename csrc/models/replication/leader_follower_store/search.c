/* See leader_follower_store.h. The store as a search target (distlab/cluster.h). There is one application,
 * which may crash too, with one session. Replay and disks take no time, so only messages make a server
 * lag. */
#include "models/replication/leader_follower_store/internal.h"

enum { SEARCHED_KEYS_MAX = 10000 }; /* the session uses one key; more keys only make each state larger */

static void age(const dlab_core *core, uint32_t node, void *state, int64_t ns)
{
    const dlab_leader_follower_store *store = core->config;
    if (node >= store->servers) {
        leader_follower_session *session = ((leader_follower_application *)state)->sessions;
        session->wrote_at = dlab_older(session->wrote_at, ns);
        return;
    }
    leader_follower_live *live =
        (leader_follower_live *)(void *)((unsigned char *)state + store->live_offset);
    leader_follower_peer *peers =
        (leader_follower_peer *)(void *)((unsigned char *)state + store->peers_offset);
    live->heard = dlab_older(live->heard, ns);
    live->leader_since = dlab_older(live->leader_since, ns);
    int64_t *beats = (int64_t *)(void *)((unsigned char *)state + store->beats_offset);
    for (uint32_t i = 0; i < store->rounds; i++) beats[i] = dlab_older(beats[i], ns);
    for (uint32_t i = 0; i < store->servers; i++) peers[i].heard = dlab_older(peers[i].heard, ns);
}

/* A summary of a node's state: a server's role and the end of its log, or what the session has seen. */
static uint64_t outline(const dlab_core *core, uint32_t node, const void *state)
{
    const dlab_leader_follower_store *store = core->config;
    if (node >= store->servers) {
        const leader_follower_session *session = ((const leader_follower_application *)state)->sessions;
        return session->own ^ session->seen_version << 8 ^ session->kind;
    }
    const leader_follower_live *live = leader_follower_live_of(store, state);
    const uint64_t words[] = { ((const leader_follower_hard *)state)->epoch, live->role,
                               dlab_leader_follower_store_version(
                                   leader_follower_log_of(state)[live->end].epoch, live->end),
                               live->acked };
    return dlab_fingerprint56(0, words, sizeof words);
}

void dlab_leader_follower_store_search_target_open(dlab_leader_follower_store_search_target *search,
                                                   const dlab_leader_follower_store *like)
{
    const dlab_leader_follower_store_size size = {
        .applications = 1, .writes = 8, .sessions = 1, .searched = true
    };
    dlab_leader_follower_store_params settings = like->params;
    if (settings.keys > SEARCHED_KEYS_MAX) settings.keys = SEARCHED_KEYS_MAX;
    search->store = dlab_leader_follower_store_of(&settings, &size);
    search->store.timing.ship_level = like->timing.ship_level;
    search->store.bugs = like->bugs;
    search->store.invariants = like->invariants;
    search->store.durable_at_once = search->store.in_search = search->store.skips_timeouts = true;
    search->core = dlab_leader_follower_store_core(&search->store);
    search->target = (dlab_subject){
        .core = &search->core,
        .servers = search->core.nodes,
        .linearizable = -1,
        .requests = search->requests,
        .operations_max = (uint32_t)size.writes,
        .requests_text =
            "Each operation is a write of one key, or a read of it at any server, by a single session.",
        .age = age,
        .outline = outline
    };
    const uint32_t application = search->store.servers;
    search->requests[search->target.request_count++] =
        (dlab_request){ .node = application, .kind = DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE };
    for (uint32_t i = 0; i < search->store.copies && search->target.request_count < DLAB_CLUSTER_REQUESTS_MAX;
         i++)
        search->requests[search->target.request_count++] = read_at_request(application, i);
}

const dlab_recipe dlab_leader_follower_store_recipes[] = {
    { "promote_laggard", "strategy=breadth_first timeouts=1 operations=1" },
    { "ack_before_ship", "strategy=breadth_first timeouts=1 operations=1" },
    { "no_fencing", "strategy=breadth_first timeouts=1 operations=1 ack=async fencing=lease" },
    { "token_ignored_after_failover", "strategy=breadth_first timeouts=1 operations=2 read_routing=token" },
    { NULL, NULL },
};
