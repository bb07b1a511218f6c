/* See store.h. Finds the values in the text of a message, so that they weigh what they do in other designs.
 *
 * Clients write integers from a range that counters do not reach. So a written value is recognised under any
 * name, in a list, and inside a string. A key that was never written has an initial value of the same size.
 * An initial value is not such an integer. It is recognised by the replies with which lin-kv answers a read
 * of that key: a null value, or error 20. */
#include <stdlib.h>

#include "engine/protocol/hosted/store_internal.h"

static bool is_digit(char character) { return character >= '0' && character <= '9'; }

static const char *skip_digits(const char *at)
{
    while (is_digit(*at)) at++;
    return at;
}

const char *dlab_hosted_store_find_value(const char *text)
{
    /* Most texts have none, which shows quickly: each begins with 80000. */
    const char *eight = strchr(text, '8');
    while (eight != NULL && !(eight[1] == '0' && eight[2] == '0' && eight[3] == '0'))
        eight = strchr(eight + 1, '8');
    if (eight == NULL) return NULL;

    for (const char *at = text; *at != '\0';) {
        const char *const end = skip_digits(at);
        if (end - at == STORE_VALUE_DIGITS && is_written_value(strtoll(at, NULL, 10))) return at;
        /* Skip the digits after a decimal point, so that they are not taken for an integer. */
        at = end == at ? at + 1 : *end == '.' ? skip_digits(end + 1) : end;
    }
    return NULL;
}

/* Whether the colon at `colon` is that of `member`, a JSON name with its value. Canonical text has no spaces,
 * and a quote inside a string follows a backslash, so nothing else looks like a member. */
static inline bool is_member(const char *text, const char *colon, const char *member)
{
    const ptrdiff_t name_length = strchr(member, ':') - member;
    if (colon[1] != member[name_length + 1] || colon - text <= name_length) return false;
    const char *const first = colon - name_length;
    return strncmp(first, member, strlen(member)) == 0 && first[-1] != '\\' &&
           !is_digit(first[strlen(member)]);
}

double dlab_hosted_store_value_bytes(const dlab_hosted *hosted, const char *text)
{
    size_t written = 0;
    for (const char *at = dlab_hosted_store_find_value(text); at != NULL;
         at = dlab_hosted_store_find_value(at + STORE_VALUE_DIGITS))
        written++;

    /* Error 20 (no such key) counts as an initial value only if a server sends it. From a service, it is
     * about one of the nodes' own keys, such as that of their configuration. */
    const bool is_from_server = hosted->step.out != NULL;
    size_t initial = 0;
    for (const char *colon = strchr(text, ':'); colon != NULL; colon = strchr(colon + 1, ':'))
        initial += is_member(text, colon, "\"value\":null") ||
                   (is_from_server && is_member(text, colon, "\"code\":20"));
    return (double)(written + initial) * hosted->value_size - (double)(written * STORE_VALUE_DIGITS);
}
