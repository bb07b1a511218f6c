/* The bytes of a row that belong to no value: padding between and behind its fields, and the rest of a text.
 * Models build rows on the stack, so these bytes hold old memory. The frame clears them in every row that it
 * keeps, because rows are compared, hashed and exported as bytes. */
#include <string.h>

#include "engine/frame/frame.h"

enum { ALIGNMENT = 8 }; /* no type of field needs more */

/* The lowest offset of a field in from .. limit - 1, or limit. */
static size_t next_field(const dlab_field *fields, size_t base, size_t from, size_t limit)
{
    for (const dlab_field *f = fields; f->name != NULL; f++) {
        const size_t offset = base + f->offset;
        if (f->type == DLAB_COMPONENT) limit = next_field(f->fields, offset, from, limit);
        else if (offset >= from && offset < limit) limit = offset;
    }
    return limit;
}

static int add(dlab_padding *padding, size_t offset, size_t size, bool text, dlab_error *err)
{
    if (DLAB_CHECK(err, padding->count < DLAB_GAPS_MAX)) return DLAB_EBROKEN;
    padding->gaps[padding->count++] = (struct dlab_gap){ (uint32_t)offset, (uint8_t)size, text };
    return DLAB_OK;
}

static int find_gaps(dlab_padding *padding, const dlab_field *all, const dlab_field *fields, size_t base,
                     size_t row_size, dlab_error *err)
{
    for (const dlab_field *f = fields; f->name != NULL; f++) {
        const size_t offset = base + f->offset, size = dlab_type_size(f->type), end = offset + size;
        if (f->type == DLAB_COMPONENT) {
            if (find_gaps(padding, all, f->fields, offset, row_size, err)) return DLAB_EBROKEN;
            continue;
        }
        const bool text = f->type == DLAB_TEXT || f->type == DLAB_NAME;
        if (text && add(padding, offset, size, true, err)) return DLAB_EBROKEN;
        if (end % ALIGNMENT == 0) continue;
        const size_t aligned = end - end % ALIGNMENT + ALIGNMENT;
        const size_t next = next_field(all, 0, end, aligned < row_size ? aligned : row_size);
        if (next > end && add(padding, end, next - end, false, err)) return DLAB_EBROKEN;
    }
    return DLAB_OK;
}

int dlab_padding_open(dlab_padding *padding, const dlab_field *fields, size_t row_size, dlab_error *err)
{
    padding->count = 0;
    return find_gaps(padding, fields, fields, 0, row_size, err);
}

void dlab_padding_clear(const dlab_padding *padding, void *row)
{
    for (int i = 0; i < padding->count; i++) {
        const struct dlab_gap *gap = &padding->gaps[i];
        char *const start = (char *)row + gap->offset;
        char *const unused = gap->text ? memchr(start, 0, gap->size) : start;
        if (unused != NULL) memset(unused, 0, gap->size - (size_t)(unused - start));
    }
}
