/* What the files of the coordination service share. */
#ifndef DISTLAB_CONSENSUS_COORDINATION_SERVICE_INTERNAL_H
#define DISTLAB_CONSENSUS_COORDINATION_SERVICE_INTERNAL_H
#include "models/consensus/coordination_service/coordination_service.h"

/* One step of one server. */
typedef struct keeper {
    const dlab_coordination_service *k;
    const dlab_core *core; /* the service's: Raft's steps get it */
    uint32_t me;
    void *state;
    dlab_coordination_service_tree *tree;
    dlab_coordination_service_live *live;
    dlab_coordination_service_link *links; /* by client */
    int64_t *heard;                        /* by client and place of the session; 0: since the next look */
    const dlab_input *in;
    dlab_outputs *out;
} keeper;

static inline uint32_t *coordination_sessions(const dlab_coordination_service_tree *tree)
{
    return (uint32_t *)(uintptr_t)(tree + 1);
}
static inline dlab_coordination_service_node *coordination_nodes(const dlab_coordination_service *k,
                                                                 const dlab_coordination_service_tree *tree)
{
    return (dlab_coordination_service_node *)(void *)(coordination_sessions(tree) +
                                                      k->clients * DLAB_COORDINATION_SERVICE_SESSIONS);
}
static inline keeper coordination_at(const dlab_coordination_service *k, uint32_t server, void *state)
{
    keeper x = { .k = k, .me = server, .state = state, .tree = dlab_coordination_service_tree_of(k, state) };
    x.live = (dlab_coordination_service_live *)(void *)((unsigned char *)state + k->live_offset);
    x.heard = (int64_t *)(void *)(x.live + 1);
    x.links =
        (dlab_coordination_service_link *)(void *)(x.heard + k->clients * DLAB_COORDINATION_SERVICE_SESSIONS);
    return x;
}
static inline bool coordination_leads(const keeper *x)
{
    return dlab_raft_live_of(&x->k->raft, x->state)->role == DLAB_RAFT_ROLE_LEADER;
}

/* tree.c: the replicated state. */
uint32_t dlab_coordination_service_execute(const dlab_raft *raft, uint32_t server, void *state,
                                           const dlab_raft_entry *e, uint64_t *value, dlab_outputs *out);
const dlab_coordination_service_node *
dlab_coordination_service_find(const dlab_coordination_service *k, const dlab_coordination_service_tree *tree,
                               uint32_t directory, uint32_t name);
/* The answer to a read: *modified is the revision of the node, 0: there is none. */
uint64_t dlab_coordination_service_look(const dlab_coordination_service *k,
                                        const dlab_coordination_service_tree *tree, uint32_t kind,
                                        uint32_t directory, uint32_t name, uint32_t *modified);
/* The place of a session, DLAB_COORDINATION_SERVICE_SESSIONS: it has ended. */
uint32_t dlab_coordination_service_session_place(const dlab_coordination_service_tree *tree, uint32_t client,
                                                 uint32_t session);

/* watches.c: connections and watches, and what they are told. */
void dlab_coordination_service_changed(keeper *x, const dlab_coordination_service_node *node,
                                       uint32_t revision);
void dlab_coordination_service_take_connect(keeper *x, const dlab_message *m);
void dlab_coordination_service_set_watch(keeper *x, uint32_t client, uint32_t id, uint32_t directory,
                                         uint32_t name);
void dlab_coordination_service_stream(keeper *x);
void dlab_coordination_service_notify(keeper *x);
void dlab_coordination_service_drop(keeper *x, uint32_t client, uint32_t session);
void dlab_coordination_service_send(keeper *x, uint32_t client, uint32_t kind, uint32_t a, uint64_t b,
                                    dlab_coordination_service_body *body);

/* server.c */
void dlab_coordination_service_server_step(const dlab_core *core, uint32_t node, void *state,
                                           const dlab_input *in, dlab_outputs *out);
void dlab_coordination_service_answer(const dlab_raft *raft, uint32_t server, void *state,
                                      const dlab_raft_command *result, uint32_t sequence, uint64_t value,
                                      dlab_outputs *out);
void dlab_coordination_service_touch(keeper *x, uint32_t client, uint32_t session);

/* client.c: sessions and requests; recipes.c: what they are used for. */
typedef struct coordination_client {
    const dlab_coordination_service *k;
    uint32_t me;
    dlab_client *op; /* the operation on data, for the history */
    dlab_coordination_service_client *s;
    const dlab_input *in;
    dlab_outputs *out;
} coordination_client;
void dlab_coordination_service_client_step(const dlab_coordination_service *k, uint32_t node, void *state,
                                           const dlab_input *in, dlab_outputs *out);
void dlab_coordination_service_request(coordination_client *x, uint32_t kind, uint32_t directory,
                                       uint64_t value);
void dlab_coordination_service_recipe_begin(coordination_client *x); /* the session is open */
void dlab_coordination_service_recipe_act(coordination_client *x);   /* its timer fires */
void dlab_coordination_service_recipe_reply(coordination_client *x, uint32_t status, uint64_t value,
                                            uint32_t modified);
void dlab_coordination_service_recipe_woken(coordination_client *x, uint32_t status, uint64_t value);
void dlab_coordination_service_recipe_lost(coordination_client *x); /* the session has ended */

/* transfer.c: the next step of a move between two keys, and what a reply means for it. */
enum {
    DLAB_COORDINATION_SERVICE_GOES_ON,
    DLAB_COORDINATION_SERVICE_MOVED,
    DLAB_COORDINATION_SERVICE_FAILS,
    DLAB_COORDINATION_SERVICE_REFUSED
};
void dlab_coordination_service_transfer_begin(coordination_client *x);
int dlab_coordination_service_transfer_reply(coordination_client *x, uint32_t status, uint64_t value);

/* check.c */
size_t dlab_coordination_service_ghost_bytes(const dlab_coordination_service *k);
void dlab_coordination_service_observe(const dlab_core *core, void *ghost, uint32_t node,
                                       const dlab_output *o);
int dlab_coordination_service_check(const dlab_core *core, const dlab_view *view);

#endif
