/* What a trial does after its measurement: it follows the measured requests to their outcome, and the writes
 * to all replicas. The limits are those of engine/frame/following.h.
 *
 * The clients' load goes on meanwhile, unmeasured, so the last requests meet the same competition as the
 * others. A swarm follows nothing, because its schedules say when faults end. */
#ifndef DISTLAB_PROTOCOL_TRIAL_FOLLOWING_H
#define DISTLAB_PROTOCOL_TRIAL_FOLLOWING_H
#include <distlab/trial.h>

/* s; a client's timeout up to this length is waited for, even if the protocol's timers are much shorter. */
enum { DLAB_TRIAL_TIMEOUT_MAX = 60 };

/* The outputs of a trial, while time passes that the user has not asked to see. */
typedef struct dlab_trial_muting {
    bool is_on;
    dlab_trace trace;
    uint32_t wanted;
    struct dlab_scene *scene;
} dlab_trial_muting;

/* Stop the scene and all tables but `kept`, a bit for each. The trace goes on in a copy of its ring. */
int dlab_trial_mute(dlab_trial *trial, dlab_trial_muting *muting, uint32_t kept);

/* The same, keeping the history and the totals by key. They get the outcomes of followed requests. */
int dlab_trial_mute_following(dlab_trial *trial, dlab_trial_muting *muting);

/* Undo either. The copy of the trace is dropped unless `keeps_trace`. */
void dlab_trial_unmute(dlab_trial *trial, dlab_trial_muting *muting, bool keeps_trace);

/* Is a request that was due in the measured time under way, or waiting for a client? Ask only after the
 * measurement has ended. */
bool dlab_trial_has_open_requests(dlab_trial *trial);

/* Let the standard clients begin no further operation, for a model that has to wait long for its own work. */
void dlab_trial_clients_stop(dlab_trial *trial);

/* Would an end of all faults change anything now? */
bool dlab_trial_is_disturbed(const dlab_trial *trial);

/* Run until no measured request and none of the model's `open` work is left. No fault begins meanwhile, and
 * those under way last as long as their rows say. Requests that are left count as failed, because only their
 * timeout can end them. Returns as dlab_world_steps does. */
int dlab_trial_follow_requests(dlab_trial *trial, dlab_trial_muting *muting);

/* Run until the model's replicas are `lacking` nothing. Returns as dlab_world_steps does. */
int dlab_trial_follow_copies(dlab_trial *trial, dlab_trial_muting *muting);

#endif
