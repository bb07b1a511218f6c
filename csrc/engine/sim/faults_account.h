/* Warnings about the rows of a fault plan, which are recorded in the run's account (frame/account.h). These
 * functions do nothing if the run has no account. They leave any error in the context. */
#ifndef DISTLAB_SIM_FAULTS_ACCOUNT_H
#define DISTLAB_SIM_FAULTS_ACCOUNT_H
#include "engine/sim/faults_plan.h"

/* The kinds of faults that act only on messages. */
enum {
    DLAB_FAULTS_OF_MESSAGES = DLAB_FAULTS_THAT_CUT | 1 << DLAB_FAULT_CLOG | 1 << DLAB_FAULT_SLOW_LINK |
                              1 << DLAB_FAULT_DEGRADE | 1 << DLAB_FAULT_GRAY
};

/* Where a row of an open plan comes from. */
typedef struct dlab_fault_origin {
    uint64_t item;
    /* The component whose parameter has the row; NULL for a row of the graph, or of a model that runs
     * alone. */
    const char *component;
    uint32_t misses;    /* number of faults that found no node in their role */
    bool open;          /* the row comes from the user, and none of its faults has begun */
    bool is_crossed;    /* a message has used a link that one of its faults affects */
    bool found_silence; /* one of its faults has ended while the servers hardly talked to each other */
} dlab_fault_origin;

/* Set faults->origins, before names are resolved. The first `planned` rows are those of the parameter
 * `faults`. */
int dlab_faults_find_origins(dlab_faults *faults, size_t planned);

/* Add the rows to the account, once their names are resolved. */
int dlab_faults_enter(const dlab_faults *faults);

/* Record that a fault of this row has found no node in a role that it names, such as the leader. */
void dlab_faults_missed(dlab_faults *faults, uint32_t row);

/* Record whether a row whose fault has begun had any effect. If it had none in any run, the user is warned
 * with the reason `why_not`. */
void dlab_faults_had_effect(const dlab_faults *faults, uint32_t row, bool had_effect, const char *why_not);

/* Is this a row of the user that affects links, none of which is known to have carried a message? */
static inline bool dlab_faults_awaits_message(const dlab_faults *faults, uint32_t row)
{
    const bool affects_links = (DLAB_FAULTS_OF_MESSAGES >> faults->rows[row].kind & 1) != 0;
    return affects_links && faults->origins != NULL && faults->origins[row].item != 0 &&
           !faults->origins[row].is_crossed;
}

/* Record whether a message has used a link that a fault of this row affects. If none does in any run, the
 * user is warned. This does nothing unless the row awaits a message. */
void dlab_faults_note_traffic(const dlab_faults *faults, uint32_t row, bool is_crossed);

/* Warn the user with this text about a row, even if it applies to only some runs. */
void dlab_faults_warn_of_row(const dlab_faults *faults, uint32_t row, const char *text);

/* Call this when a violation ends the run early. Rows that a full run would have reached are then not
 * reported as too late. */
void dlab_faults_cut_short(const dlab_faults *faults);

#endif
