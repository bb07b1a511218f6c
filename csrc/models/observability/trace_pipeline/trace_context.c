/* The codec of W3C Trace Context, sections 3.2 (traceparent) and 3.3 (tracestate). */
#include "models/observability/trace_pipeline/trace_context.h"

#include <string.h>

static bool is_blank(char c) { return c == ' ' || c == '\t'; }
static bool is_letter(char c) { return c >= 'a' && c <= 'z'; }
static bool is_digit(char c) { return c >= '0' && c <= '9'; }

static void trim(const char **text, size_t *size)
{
    while (*size > 0 && is_blank((*text)[*size - 1])) --*size;
    for (; *size > 0 && is_blank(**text); --*size) ++*text;
}

/* Upper case is invalid. A table avoids branches, which random ids would make unpredictable. */
static bool read_hex(const char *text, int digits, uint64_t *out)
{
    static const unsigned char above[256] = { ['0'] = 1, 2,  3,          4,  5,  6,  7,  8,
                                              9,         10, ['a'] = 11, 12, 13, 14, 15, 16 };
    uint64_t value = 0;
    unsigned all = 0;
    for (int i = 0; i < digits; i++) {
        const unsigned digit = above[(unsigned char)text[i]] - 1u;
        all |= digit;
        value = value << 4 | (digit & 15u);
    }
    *out = value;
    return all < 16;
}

static void write_hex(char *text, int digits, uint64_t value)
{
    for (int i = digits - 1; i >= 0; i--, value >>= 4) text[i] = "0123456789abcdef"[value & 15];
}

bool dlab_traceparent_scan(const char *text, size_t size, dlab_traceparent *out)
{
    uint64_t version;
    if (size > DLAB_TRACEPARENT_MAX) return false;
    trim(&text, &size);
    if (size < DLAB_TRACEPARENT_BYTES || text[2] != '-' || text[35] != '-' || text[52] != '-') return false;
    if (!read_hex(text, 2, &version) || version == 0xff) return false;
    /* A higher version may add fields, after a dash. */
    if (size > DLAB_TRACEPARENT_BYTES && (version == 0 || text[DLAB_TRACEPARENT_BYTES] != '-')) return false;
    return read_hex(text + 3, 16, &out->high) && read_hex(text + 19, 16, &out->low) &&
           read_hex(text + 36, 16, &out->parent) && read_hex(text + 53, 2, &out->flags);
}

bool dlab_traceparent_parse(const char *text, size_t size, dlab_traceparent *out)
{
    return dlab_traceparent_scan(text, size, out) && dlab_traceparent_is_valid(out);
}

void dlab_traceparent_format(const dlab_traceparent *context, char text[DLAB_TRACEPARENT_BYTES])
{
    text[0] = text[1] = '0';
    text[2] = text[35] = text[52] = '-';
    write_hex(text + 3, 16, context->high);
    write_hex(text + 19, 16, context->low);
    write_hex(text + 36, 16, context->parent);
    write_hex(text + 53, 2, context->flags);
}

static bool is_word(const char *text, size_t size, size_t most, bool digit_first)
{
    if (size == 0 || size > most || !(is_letter(text[0]) || (digit_first && is_digit(text[0])))) return false;
    for (size_t i = 1; i < size; i++)
        if (!is_letter(text[i]) && !is_digit(text[i]) && memchr("_-*/", text[i], 4) == NULL) return false;
    return true;
}

/* The length of the key of "key=value" or "tenant@system=value"; 0 if the entry is invalid. */
static size_t key_size(const char *text, size_t size)
{
    const char *equals = memchr(text, '=', size);
    if (equals == NULL) return 0;
    const size_t key = (size_t)(equals - text), value = size - key - 1;
    if (value == 0 || value > 256) return 0;
    for (size_t i = key + 1; i < size; i++)
        if (text[i] < ' ' || text[i] > '~' || text[i] == '=') return 0;
    const char *at = memchr(text, '@', key);
    if (at == NULL) return is_word(text, key, 256, false) ? key : 0;
    const size_t tenant = (size_t)(at - text);
    return is_word(text, tenant, 241, true) && is_word(at + 1, key - tenant - 1, 14, false) ? key : 0;
}

int dlab_tracestate_forward(const char *text, size_t size, char out[DLAB_TRACESTATE_MAX + 1])
{
    size_t starts[DLAB_TRACESTATE_ENTRIES], keys[DLAB_TRACESTATE_ENTRIES], used = 0;
    int count = 0;
    for (size_t from = 0, to = 0; size <= DLAB_TRACESTATE_MAX && from < size; from = ++to) {
        while (to < size && text[to] != ',') to++;
        const char *entry = text + from;
        size_t length = to - from;
        trim(&entry, &length);
        if (length == 0) continue;
        const size_t key = key_size(entry, length);
        bool valid = key > 0 && count < DLAB_TRACESTATE_ENTRIES;
        for (int k = 0; valid && k < count; k++)
            valid = keys[k] != key || memcmp(out + starts[k], entry, key) != 0;
        if (!valid) {
            out[0] = '\0';
            return 0;
        }
        if (count > 0) out[used++] = ',';
        memcpy(out + used, entry, length);
        starts[count] = used;
        keys[count++] = key;
        used += length;
    }
    out[used] = '\0';
    return count;
}
