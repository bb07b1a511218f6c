/* The workers of a machine, which execute the reads and writes that its replicas mark with dlab_execute.
 *
 * They take operations from one FIFO queue, beside the processor, so queued work delays no heartbeat. The
 * replica goes on at once, and only the answer waits. An operation reserves the worker that is free first, so
 * one without an answer needs no event. */
#ifndef DISTLAB_SIM_WORKERS_H
#define DISTLAB_SIM_WORKERS_H
#include "engine/sim/machines.h"

/* Carry out a DLAB_EXECUTE, and keep its answer if it has one. The list of outputs stops before `end`. */
int dlab_world_execute(dlab_world *world, uint32_t node, const dlab_output *work, const dlab_output *end);

/* Handle DLAB_EVENT_EXECUTED. */
int dlab_world_send_answer(dlab_world *world, const dlab_event *event);

/* A server's pause has ended, perhaps by a crash: take up the answers whose work ended during it. */
int dlab_world_release_answers(dlab_world *world, uint32_t server);

/* Fill in the work that is done by `now`, and the wait of a further operation. */
void dlab_workers_report(const dlab_hardware *hardware, int64_t now, dlab_usage *usage);

/* Drop the work that is not done by `now`. */
void dlab_workers_halt(dlab_hardware *hardware, int64_t now);

#endif
