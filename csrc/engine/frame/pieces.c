/* Splitting of lists such as "a=1, b=f(2, 3)" at separators outside parentheses. */
#include <string.h>

#include "engine/frame/frame.h"

static bool is_space(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

char *dlab_trim(char *text)
{
    while (is_space(*text)) text++;
    size_t n = strlen(text);
    while (n > 0 && is_space(text[n - 1])) n--;
    text[n] = '\0';
    return text;
}

char *dlab_unwrap(char *text)
{
    text = dlab_trim(text);
    if (*text != '(') return text;
    char *c = text;
    for (int depth = 1; depth > 0 && *++c != '\0';) depth += (*c == '(') - (*c == ')');
    if (*c == '\0' || c[1] != '\0') return text;
    *c = '\0';
    return dlab_trim(text + 1);
}

char *dlab_next_piece(char **at, char separator)
{
    char *const begin = *at;
    int depth = 0;
    if (begin == NULL) return NULL;
    char *c = begin;
    for (; *c != '\0' && (*c != separator || depth > 0); c++) depth += (*c == '(') - (*c == ')' && depth > 0);
    *at = *c == '\0' ? NULL : c + 1;
    *c = '\0';
    return dlab_trim(begin);
}

int dlab_split_pair(char *piece, char **name, char **value, dlab_error *err)
{
    char *const equals = strchr(piece, '=');
    if (equals == NULL || equals == piece)
        return dlab_fail(err, DLAB_ETYPE, "'%.60s' stands where name=value is expected", piece);
    *equals = '\0';
    *name = dlab_trim(piece);
    *value = dlab_trim(equals + 1);
    return DLAB_OK;
}

char *dlab_copy_text(const char *text, dlab_memory *memory, size_t *size, dlab_error *err)
{
    *size = strlen(text) + 1;
    char *const copy = dlab_memory_realloc(memory, NULL, 0, *size, err);
    if (copy != NULL) memcpy(copy, text, *size);
    return copy;
}
