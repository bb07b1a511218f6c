/* The operations of a trial's clients that are still open when measurement ends. They are in no metric. */
#ifndef DISTLAB_PROTOCOL_OPEN_OPERATIONS_H
#define DISTLAB_PROTOCOL_OPEN_OPERATIONS_H
#include <distlab/trial.h>

/* Enter them in the account of a trial that runs alone; see engine/frame/unfinished.h. Call it when
 * measurement ends, at `end` (ns). */
void dlab_account_for_waiting_clients(const dlab_trial *trial, int64_t end);

#endif
