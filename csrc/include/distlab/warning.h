/* What a user should know before believing a result. Programs tell warnings apart by their code and subject;
 * the sentence is for people, and may change between releases. */
#ifndef DISTLAB_WARNING_H
#define DISTLAB_WARNING_H
#include <distlab/error.h>
#include <stddef.h>

/* The codes, with the names that they also have in Python:
 *     setting      a doubt about the parameters that has no other code
 *     overload     the load exceeds a capacity, so there is no steady state
 *     unsettled    the run is too short to reach its steady state
 *     guarantee    the settings break an assumption of a guarantee
 *     warmup       what was to be measured falls into the warm-up
 *     unreached    something that was asked for took no part in the runs
 *     unused       a parameter can apply to no run; dlab_study_set refuses those that it sets
 *     event        something happened in a run; see dlab_happened */
#define DLAB_WARNING_CODES(X) \
    X(SETTING, "setting")     \
    X(OVERLOAD, "overload")   \
    X(UNSETTLED, "unsettled") \
    X(GUARANTEE, "guarantee") \
    X(WARMUP, "warmup")       \
    X(UNREACHED, "unreached") \
    X(UNUSED, "unused")       \
    X(EVENT, "event")

typedef enum dlab_warning_code {
#define X(code, name) DLAB_WARNING_##code,
    DLAB_WARNING_CODES(X)
#undef X
} dlab_warning_code;

/* The name of a code, such as "overload". */
const char *dlab_warning_code_name(dlab_warning_code code);

enum { DLAB_SUBJECT_BYTES = 192 };

/* One warning. Different warnings about a point differ in their code or in their subject. */
typedef struct dlab_warning {
    dlab_warning_code code;
    char subject[DLAB_SUBJECT_BYTES]; /* a parameter, service or metric; of a component, "db.fsync_lie" */
    char text[DLAB_ERROR_TEXT];
    size_t condition; /* for `unused`, where in the text the condition of the parameter begins; otherwise 0 */
} dlab_warning;

/* Where the warnings about a row of parameters go. */
typedef struct dlab_warnings dlab_warnings;

/* Give one warning, from the warn_all() of a model. The subject is usually the parameter to change. */
__attribute__((format(printf, 4, 5))) void dlab_warn_about(dlab_warnings *to, dlab_warning_code code,
                                                           const char *subject, const char *format, ...);

/* Give a warning with the code `setting` and no subject. It gets a label such as "#5d1f03a2" instead. */
__attribute__((format(printf, 2, 3))) void dlab_warn(dlab_warnings *to, const char *format, ...);

#endif
