/* Detection of stale reads. The writes to a register get increasing versions in log order. A read is stale if
 * it returns a version older than the newest one that had been acknowledged to any client when the read was
 * invoked. The linearizability checker gives one verdict; this counts the stale reads. */
#ifndef DISTLAB_RAFT_STALE_H
#define DISTLAB_RAFT_STALE_H
#include <distlab/model.h>

#include "components/raft/raft.h"
#include "engine/containers/ring.h"

/* The versions of a client's writes, by their number; 0: not applied. Nothing is popped: it is a ring so
  * that it grows in the arena. */
typedef DLAB_RING(uint32_t) dlab_raft_write_versions;

typedef struct dlab_raft_versions {
    const dlab_raft *raft;
    dlab_ctx *ctx;
    uint32_t applied;  /* highest index that any server has applied */
    uint32_t *current; /* by key: its version */
    uint32_t *known;   /* by key: newest version that was acknowledged */
    uint32_t *least;   /* by client: the oldest version that its pending read may return */
    uint32_t writers;  /* the most; a writer is a client unless the cluster is a component */
    DLAB_RING(dlab_raft_write_versions) written; /* by writer */
} dlab_raft_versions;

int dlab_raft_versions_open(dlab_raft_versions *v, const dlab_raft *raft, dlab_ctx *ctx);

/* Record that a server has applied a command. */
void dlab_raft_versions_apply(dlab_raft_versions *v, const void *server, const dlab_message *applied);
/* Record that a client invokes an operation. */
void dlab_raft_versions_invoke(dlab_raft_versions *v, uint32_t client, const dlab_client *s);
/* Record the answer to a client's operation. Returns true for a stale read. */
bool dlab_raft_versions_answer(dlab_raft_versions *v, uint32_t client, const dlab_client *s);

#endif
