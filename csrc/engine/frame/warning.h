/* How the warnings of <distlab/warning.h> get from a model to whoever asks for them. */
#ifndef DISTLAB_FRAME_WARNING_H
#define DISTLAB_FRAME_WARNING_H
#include <distlab/setup.h>

#include "engine/frame/condition_cache.h"

/* Each warning is handed to `take`, and is valid during that call. */
struct dlab_warnings {
    void (*take)(void *arg, const dlab_warning *warning);
    void *arg;
};

/* What the descriptor says, about the models inside this one and its own parameters; then the faults within
 * the warm-up, and the void guarantees. A subject that recurs with the same code gets "#2" and so on.
 * `cache` may be NULL. */
void dlab_own_warnings(const dlab_model *model, const void *params, const dlab_pool *pool,
                       dlab_condition_cache *cache, dlab_warnings *to);

/* Those, then the idle parameters of a prepared row; see mechanisms.h. */
void dlab_model_warnings(const dlab_model *model, const dlab_layout *params, const void *row,
                         const dlab_pool *pool, dlab_warnings *to);
void dlab_setup_warnings(const dlab_setup *setup, dlab_warnings *to);

/* Give the warnings of a component as those of the system in which it has this name. */
void dlab_part_warnings(const dlab_setup *setup, const char *part, dlab_warnings *to);

/* The argument of dlab_pick_warning, a `take` that copies the sentence of number `wanted`. */
typedef struct dlab_warning_pick {
    size_t wanted, seen;
    dlab_appender text;
} dlab_warning_pick;
void dlab_pick_warning(void *pick, const dlab_warning *warning);

/* Start a warning. Returns where its text is written. */
dlab_appender dlab_warning_begin(dlab_warning *warning, dlab_warning_code code, const char *subject);

/* dlab_warn_about with a list of arguments. */
__attribute__((format(printf, 4, 0))) void dlab_warn_v(dlab_warnings *to, dlab_warning_code code,
                                                       const char *subject, const char *format,
                                                       va_list arguments);

#endif
