/* A log agent with a bounded buffer, which sends lines in order and at a constant rate.
 *
 * From a socket, lines that find the buffer full are dropped. From a file, as in Fluent Bit's tail input, a
 * full buffer pauses reading, and what is still unread some time after its file was rotated is lost. Files
 * are read oldest first. While the back end is down, nothing is sent; the lines read within one second form
 * a chunk, which is abandoned when its last retry fails. */
#ifndef DISTLAB_OBSERVABILITY_LOG_PIPELINE_AGENT_H
#define DISTLAB_OBSERVABILITY_LOG_PIPELINE_AGENT_H
#include "engine/scene/scene.h"
#include "models/observability/log_pipeline/log_pipeline.h"

/* The lines of one request. */
typedef struct dlab_log_batch {
    struct dlab_log_batch *next;
    dlab_log_pipeline_request request;
    int64_t unread, buffered;
    double read_at, expires;
    bool incident;
    int64_t number; /* of the request in a scene, from 1 */
} dlab_log_batch;

enum { LOG_PIPELINE_BARS = 30 };

/* What has become of the lines of one interval, for a bar of the scene's histogram. */
typedef struct dlab_log_bar {
    int64_t kept, lost, stored[2]; /* of good and of failed requests */
    bool changed;                  /* since it was recorded */
} dlab_log_bar;

typedef struct dlab_log_agent {
    const dlab_log_pipeline_params *p;
    dlab_log_pipeline_metrics *m; /* the agent's own counters */
    bool drops_count_as_sent;
    /* One list, oldest first. `reading` is the first batch with unread lines, `fresh` the first such batch
     * in the file that has not been rotated. */
    dlab_log_batch *head, *tail, *reading, *fresh;
    int64_t buffered, unread;
    double now, progress, file_bytes; /* progress: the part of the next line that has been sent */
    dlab_node_state nodes[LOG_PIPELINE_NODES];
    double store_crashed_at; /* the start of the store's current crash */
    dlab_scene *scene;       /* NULL unless one is recorded */
    int64_t shown_requests, shown_received, shown_lost, shown_lines, shown_failed, shown_found;
    double bar_length, bars_due; /* s */
    double shown_length;         /* s; of the run */
    dlab_log_bar bars[LOG_PIPELINE_BARS];
} dlab_log_agent;

/* Send, read and lose lines until this time. */
void dlab_log_agent_advance(dlab_log_agent *a, double time);

/* Bring a node into a new state at the agent's current time. */
void dlab_log_agent_apply_fault(dlab_log_agent *a, uint32_t node, dlab_node_state state);

/* Hand over the lines that a request has kept, at the agent's current time. */
void dlab_log_agent_write(dlab_log_agent *a, dlab_log_batch *batch);

/* Remove the oldest batch if the fate of all its lines is known; otherwise NULL. */
dlab_log_batch *dlab_log_agent_finished(dlab_log_agent *a);

/* Record the scene (scene.c). A loss is shown before the lines leave their batch; `counter` says why. */
void dlab_log_pipeline_show_open(dlab_log_agent *a, double length);
void dlab_log_pipeline_show_phase(const dlab_log_agent *a, const dlab_log_pipeline_phase *phase);
void dlab_log_pipeline_show_request(dlab_log_agent *a, dlab_log_batch *b);
void dlab_log_pipeline_show_batch(const dlab_log_agent *a, const dlab_log_batch *b);
void dlab_log_pipeline_show_sent(dlab_log_agent *a, const dlab_log_batch *b, int64_t lines);
void dlab_log_pipeline_show_loss(dlab_log_agent *a, const dlab_log_batch *b, int64_t lines,
                                 const int64_t *counter);
void dlab_log_pipeline_show_counts(dlab_log_agent *a);

/* Record the text of a request's lines, once the store has dealt with them (text.c). */
void dlab_log_pipeline_show_text(dlab_log_agent *a, const dlab_log_batch *b);

#endif
