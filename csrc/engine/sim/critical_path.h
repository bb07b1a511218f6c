/* What replies have waited for: the critical path of each request, through all machines.
 *
 * Each message, timer and write to disk remembers the last wait that led to it, and each wait the one before.
 * A server replies in the step of the last input that it needed. So the chain of a reply leads through the
 * replica that completed the quorum, and not through a slower one. The chain may lead into the work of other
 * requests, such as an earlier batch, and counts only from the moment when the request began.
 *
 * A link's delay, and the time of an ordinary timer, belong to no resource. Source: Yang and Miller, Critical
 * Path Analysis for the Execution of Parallel and Distributed Programs (ICDCS 1988).
 *
 * All functions but the first require `world->paths`. A lack of memory leaves its error in the context. */
#ifndef DISTLAB_SIM_CRITICAL_PATH_H
#define DISTLAB_SIM_CRITICAL_PATH_H
#include <distlab/world.h>

/* The number of a wait, counted from 1; 0: none. */
typedef uint64_t dlab_cause;

/* What has to be known of the clients' requests. */
typedef struct dlab_path_requests {
    int64_t longest_ns;
    uint32_t connections;
    uint32_t retry_timer;                     /* a client repeats its request when this timer fires */
    int64_t (*oldest_began)(const void *arg); /* of those under way; the present if there is none */
    const void *arg;
} dlab_path_requests;

/* Begin to follow the paths of requests. */
int dlab_paths_open(dlab_world *world, dlab_path_requests requests);

/* Declare that this timer stands for the work of a machine's replay workers. */
void dlab_paths_name_replay_timer(dlab_world *world, uint32_t timer);

/* An input has arrived at a node that is not down. */
void dlab_paths_count_input(dlab_world *world, const dlab_event *input);

/* A node is about to handle this input, which has waited in its inbox since the event's time. */
void dlab_paths_take_input(dlab_world *world, const dlab_event *input);

/* A machine sets a timer. The result is the timer's cause, which an alarm has to keep by itself. */
dlab_cause dlab_paths_set_timer(dlab_world *world, uint32_t node, const dlab_output *timer, int64_t delay_ns);

/* A timer that was just set stands for an fsync that takes this time. */
void dlab_paths_sync_file(dlab_world *world, uint32_t node, uint32_t timer, int64_t latency_ns);

/* The step under way writes to a machine's disk, and goes on. */
void dlab_paths_write(dlab_world *world, uint32_t machine, int64_t durable_at);

/* The node stops until a resource has done its work, and later goes on with the outputs of its step. */
void dlab_paths_hold(dlab_world *world, uint32_t node, int resource, int64_t until);
void dlab_paths_resume(dlab_world *world, uint32_t node);

/* An output of the step under way waits for a machine's workers, and the node goes on. Later, what is sent
 * has the cause that the first function has returned. */
dlab_cause dlab_paths_await_workers(dlab_world *world, uint32_t machine, int64_t until);
void dlab_paths_continue(dlab_world *world, dlab_cause cause);

/* A message begins to wait for a network card, and that of this machine is done with it at `until`. */
void dlab_paths_enter_card(dlab_world *world, uint32_t message_id);
void dlab_paths_leave_card(dlab_world *world, uint32_t message_id, uint32_t machine, int64_t until);

/* Both at once, for a message that the step under way sends. */
void dlab_paths_pass_card(dlab_world *world, uint32_t message_id, uint32_t machine, int64_t until);

/* The step under way ends a request that began at this time: charge its waits to their resources. */
void dlab_paths_end_request(dlab_world *world, int64_t began);

/* Fill in what has been charged to a machine, the use of its links, and the counts of its inputs. */
void dlab_paths_report(const dlab_world *world, int64_t now, uint32_t machine, dlab_usage *usage);

#endif
