/* Included before the files of a page's core that have fields. A page has the texts of the fields as
 * JSON, so the core leaves them out: the later initialiser replaces the field's own. */
#include <distlab/field.h>

#pragma GCC diagnostic ignored "-Winitializer-overrides"
#undef DLAB_FIELD
#define DLAB_FIELD(S, m, ...)                                                                       \
    {                                                                                               \
        .name = #m, .offset = offsetof(S, m), .type = DLAB_TYPE_OF(S, m), __VA_ARGS__, .doc = NULL, \
        .label = NULL                                                                               \
    }
