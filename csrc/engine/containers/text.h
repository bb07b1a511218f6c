/* Text that is appended piece by piece to an array of the caller. As with snprintf, what does not fit is cut
 * off, the text always ends in a NUL, and the length counts all that was appended. Also lists of
 * words. */
#ifndef DISTLAB_CONTAINERS_TEXT_H
#define DISTLAB_CONTAINERS_TEXT_H
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>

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

/* A word in a list that is separated by spaces. Its length is 0 after the last one. */
typedef struct dlab_listed_word {
    const char *text;
    size_t length;
} dlab_listed_word;

/* The first word of a list, which may be NULL. */
static inline dlab_listed_word dlab_first_word(const char *list)
{
    const char *text = list != NULL ? list + strspn(list, " ") : "";
    return (dlab_listed_word){ text, strcspn(text, " ") };
}

static inline dlab_listed_word dlab_next_word(dlab_listed_word word)
{
    return dlab_first_word(word.text + word.length);
}

static inline bool dlab_word_is(dlab_listed_word word, const char *name)
{
    if (word.length > 0 && word.text[0] != name[0]) return false; /* spares most calls of strncmp */
    return strncmp(word.text, name, word.length) == 0 && name[word.length] == '\0';
}

static inline bool dlab_has_word(const char *list, const char *name)
{
    for (dlab_listed_word word = dlab_first_word(list); word.length > 0; word = dlab_next_word(word))
        if (dlab_word_is(word, name)) return true;
    return false;
}

#endif
