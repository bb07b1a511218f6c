/* See text.h. */
#include "engine/containers/text.h"

#include <stdio.h>

void dlab_append_v(dlab_appender *to, const char *format, va_list arguments)
{
    const size_t left = dlab_appender_is_cut(to) ? 0 : to->size - to->length;
    const int length = vsnprintf(left > 0 ? to->text + to->length : NULL, left, format, arguments);
    if (length > 0) to->length += (size_t)length;
}

void dlab_append(dlab_appender *to, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    dlab_append_v(to, format, arguments);
    va_end(arguments);
}
