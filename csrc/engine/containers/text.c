/* See text.h. */
#include "engine/containers/text.h"

#include <stdio.h>

/* Append a text up to its end or to a character, and return where it stops. */
static const char *append_until(dlab_appender *to, const char *text, char stop)
{
    const dlab_appender was = *to;
    size_t length = was.length;
    for (; *text != '\0' && *text != stop; text++, length++)
        if (length < was.size) was.text[length] = *text;
    if (was.size > 0) was.text[length < was.size ? length : was.size - 1] = '\0';
    to->length = length;
    return text;
}

static void append_whole(dlab_appender *to, long long value)
{
    char digits[sizeof "-9223372036854775808"] = "", *first = digits + sizeof digits - 1;
    unsigned long long rest = value < 0 ? -(unsigned long long)value : (unsigned long long)value;
    do *--first = (char)('0' + rest % 10);
    while ((rest /= 10) > 0);
    if (value < 0) *--first = '-';
    (void)append_until(to, first, '\0');
}

/* Scenes print millions of words and whole numbers, for which printf takes several times as long. It gets the
 * rest of the format from the first other conversion on. */
void dlab_append_v(dlab_appender *to, const char *format, va_list arguments)
{
    while (*(format = append_until(to, format, '%')) != '\0') {
        const int longs = format[1] != 'l' ? 0 : format[2] != 'l' ? 1 : 2;
        const bool is_signed = format[1 + longs] == 'd';
        const char *word = format[1] == 's' ? va_arg(arguments, const char *) : NULL;
        if (format[1] == 's') (void)append_until(to, word != NULL ? word : "(null)", '\0');
        else if (format[1] == 'u') append_whole(to, va_arg(arguments, unsigned));
        else if (is_signed && longs == 0) append_whole(to, va_arg(arguments, int));
        else if (is_signed && longs == 1) append_whole(to, va_arg(arguments, long));
        else if (is_signed) append_whole(to, va_arg(arguments, long long));
        else break;
        format += 2 + longs;
    }
    if (*format == '\0') return;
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
