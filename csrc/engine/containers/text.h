/* Text that is appended piece by piece to an array of the caller. As with snprintf, what does not fit is cut
 * off, the text always ends in a NUL, and the length counts all that was appended. */
#ifndef DISTLAB_CONTAINERS_TEXT_H
#define DISTLAB_CONTAINERS_TEXT_H
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

typedef struct dlab_appender {
    char *text; /* may be NULL if size is 0, to measure */
    size_t size, length;
} dlab_appender;

/* An empty text in this array. */
static inline dlab_appender dlab_appender_of(char *text, size_t size)
{
    if (size > 0) text[0] = '\0';
    return (dlab_appender){ text, size, 0 };
}

static inline bool dlab_appender_is_cut(const dlab_appender *to) { return to->length >= to->size; }

/* Append as printf prints. */
__attribute__((format(printf, 2, 3))) void dlab_append(dlab_appender *to, const char *format, ...);
__attribute__((format(printf, 2, 0))) void dlab_append_v(dlab_appender *to, const char *format,
                                                         va_list arguments);

#endif
