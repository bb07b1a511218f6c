/* The assumptions of closed forms: a column is NaN where one does not hold, and the user can read which. */
#include <string.h>

#include "engine/frame/frame.h"

/* Do the first `length` characters of `word` name the column or its metric, such as latency for
 * latency_p99? */
static bool stands_for(const char *word, size_t length, const char *column)
{
    if (strncmp(word, column, length) != 0) return false;
    const char *part = column + length;
    if (part[0] == '\0' || strcmp(part, "_mean") == 0 || strcmp(part, "_max") == 0) return true;
    return part[0] == '_' && part[1] == 'p' && part[2] >= '0' && part[2] <= '9';
}

static bool is_among(const char *column, const char *words)
{
    for (const char *word = words; *word != '\0'; word += strspn(word, " ")) {
        const size_t length = strcspn(word, " ");
        if (stands_for(word, length, column)) return true;
        word += length;
    }
    return false;
}

bool dlab_assume(dlab_ctx *ctx, bool holds, const char *columns, const char *assumption)
{
    if (holds || ctx == NULL || ctx->reasons == NULL) return holds;
    const char *const *names = ctx->model->theory_columns;
    for (int i = 0; names[i] != NULL; i++)
        if (ctx->reasons[i] == NULL && (columns == NULL || is_among(names[i], columns)))
            ctx->reasons[i] = assumption;
    return false;
}
