/* See leader_follower_store.h. The store as a search target (distlab/cluster.h). There is one application,
 * which may crash too, with one session. Replay and disks take no time, so only messages make a server
 * lag. */
#include "models/replication/leader_follower_store/internal.h"

enum { SEARCHED_KEYS_MAX = 10000 }; /* the session uses one key, and others only make each state larger */

static void age(const dlab_core *core, uint32_t node, void *state, int64_t ns)
{
    const dlab_leader_follower_store *c = core->config;
    if (node >= c->servers) {
        leader_follower_session *s = ((leader_follower_application *)state)->sessions;
        s->wrote = dlab_older(s->wrote, ns);
        return;
    }
    leader_follower_live *v = (leader_follower_live *)(void *)((unsigned char *)state + c->live_offset);
    leader_follower_peer *peers = (leader_follower_peer *)(void *)((unsigned char *)state + c->peers_offset);
    v->heard = dlab_older(v->heard, ns);
    v->led = dlab_older(v->led, ns);
    int64_t *beats = (int64_t *)(void *)((unsigned char *)state + c->beats_offset);
    for (uint32_t i = 0; i < c->rounds; i++) beats[i] = dlab_older(beats[i], ns);
    for (uint32_t i = 0; i < c->servers; i++) peers[i].heard = dlab_older(peers[i].heard, ns);
}

/* A summary of a node's state: a server's role and the end of its log, or what the session has seen. */
static uint64_t outline(const dlab_core *core, uint32_t node, const void *state)
{
    const dlab_leader_follower_store *c = core->config;
    if (node >= c->servers) {
        const leader_follower_session *s = ((const leader_follower_application *)state)->sessions;
        return s->own ^ s->seen << 8 ^ s->kind;
    }
    const leader_follower_live *v = leader_follower_live_of(c, state);
    const uint64_t words[] = {
        ((const leader_follower_hard *)state)->epoch, v->role,
        dlab_leader_follower_store_version(leader_follower_log_of(state)[v->end].epoch, v->end), v->acked
    };
    return dlab_fingerprint56(0, words, sizeof words);
}

void dlab_leader_follower_store_search_target_open(dlab_leader_follower_store_search_target *s,
                                                   const dlab_leader_follower_store *like)
{
    const dlab_leader_follower_store_size size = {
        .applications = 1, .writes = 8, .sessions = 1, .searched = true
    };
    dlab_leader_follower_store_params p = like->params;
    if (p.keys > SEARCHED_KEYS_MAX) p.keys = SEARCHED_KEYS_MAX;
    s->store = dlab_leader_follower_store_of(&p, &size);
    s->store.timing.ship_level = like->timing.ship_level;
    s->store.bugs = like->bugs;
    s->store.invariants = like->invariants;
    s->store.durable_at_once = s->store.by_hand = s->store.skips_timeouts = true;
    s->core = dlab_leader_follower_store_core(&s->store);
    s->target = (dlab_subject){
        .core = &s->core,
        .servers = s->core.nodes,
        .linearizable = -1,
        .requests = s->requests,
        .operations_max = (uint32_t)size.writes,
        .requests_text =
            "Each operation is a write of one key, or a read of it at any server, by a single session.",
        .age = age,
        .outline = outline
    };
    const uint32_t application = s->store.servers;
    s->requests[s->target.request_count++] =
        (dlab_request){ .node = application, .kind = DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE };
    for (uint32_t i = 0; i < s->store.copies && s->target.request_count < DLAB_CLUSTER_REQUESTS_MAX; i++)
        s->requests[s->target.request_count++] = read_at_request(application, i);
}
