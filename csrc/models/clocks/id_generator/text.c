/* Ids as their schemes write them. See id_generator.h. */
#include <inttypes.h>
#include <stdio.h>

#include "models/clocks/id_generator/id_generator.h"

/* Crockford's base 32: 26 digits of 5 bits, of which the first has 3. */
static void write_ulid(char *text, dlab_id id)
{
    static const char digits[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    for (int i = 25; i >= 0; i--) {
        text[i] = digits[id.low & 31];
        id.low = id.low >> 5 | id.high << 59;
        id.high >>= 5;
    }
}

dlab_string dlab_id_text(const dlab_id_params *p, dlab_id id)
{
    dlab_string out = { "" };
    const int digits = (int)(p->id_bits + 3) / 4;
    switch (p->scheme) {
    case DLAB_ID_SNOWFLAKE:
    case DLAB_ID_SEQUENCE: (void)snprintf(out.text, sizeof out.text, "%" PRIu64, id.low); break;
    case DLAB_ID_ULID:
    case DLAB_ID_ULID_MONOTONIC: write_ulid(out.text, id); break;
    case DLAB_ID_RANDOM:
        if (digits > 16)
            (void)snprintf(out.text, sizeof out.text, "%0*" PRIx64 "%016" PRIx64, digits - 16, id.high,
                           id.low);
        else (void)snprintf(out.text, sizeof out.text, "%0*" PRIx64, digits, id.low);
        break;
    default:
        (void)snprintf(out.text, sizeof out.text,
                       "%08" PRIx64 "-%04" PRIx64 "-%04" PRIx64 "-%04" PRIx64 "-%012" PRIx64, id.high >> 32,
                       id.high >> 16 & 0xffff, id.high & 0xffff, id.low >> 48,
                       id.low & UINT64_C(0xffffffffffff));
    }
    return out;
}
