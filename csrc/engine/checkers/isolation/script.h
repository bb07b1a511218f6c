/* Small histories written as text, for the textbook case of each anomaly.
 *
 * Transactions are separated by spaces and their steps by commas. A step is a letter (W write, R read,
 * I insert, S select), a key (a small letter) and digits: "Wx1,Ry12" writes 1 to x and reads [1 2] from y, or
 * 2 if y is a register. Transactions overlap, but one that ends with ";" has ended when the next begins; with
 * "." the next is also of the same process. In front, "!" aborts and "?" leaves the outcome open. */
#ifndef DISTLAB_CHECKERS_ISOLATION_SCRIPT_H
#define DISTLAB_CHECKERS_ISOLATION_SCRIPT_H
#include <distlab/isolation.h>

enum { DLAB_SCRIPT_MAX = 16, DLAB_SCRIPT_KEYS = 26, DLAB_SCRIPT_TICK_NS = 1000000 };

/* Add the events of a script of up to DLAB_SCRIPT_MAX transactions, steps and digits. Its keys are numbered
 * from `key` on, in the order of their first use, and its processes from `process` on. */
int dlab_script_play(dlab_history *history, const char *script, bool lists, int64_t key, int64_t process,
                     dlab_error *err);

/* The script of an anomaly; sets *lists if registers cannot show it. */
const char *dlab_script_of(int anomaly, bool *lists);

/* Make a step [f key value]. f is DLAB_F_* or one of these two. */
enum { DLAB_SCRIPT_INSERT = DLAB_F_COUNT, DLAB_SCRIPT_SELECT };
int dlab_script_step(dlab_history *history, uint32_t f, int64_t key, dlab_value value, dlab_value *step,
                     dlab_error *err);

/* Add an event of a transaction, one tick after the previous event. */
int dlab_script_event(dlab_history *history, int64_t process, int32_t type, dlab_value steps,
                      dlab_error *err);

#endif
