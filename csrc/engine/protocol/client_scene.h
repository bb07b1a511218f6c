/* How a scene names the values that clients write (distlab/clients.h). */
#ifndef DISTLAB_PROTOCOL_CLIENT_SCENE_H
#define DISTLAB_PROTOCOL_CLIENT_SCENE_H
#include <stdio.h>

#include <distlab/clients.h>

#include "engine/containers/text.h"

typedef struct dlab_value_name {
    char text[28];
} dlab_value_name;

/* "B3" is what the second client wrote in its third operation. After Z come AA, AB and so on. */
static inline dlab_value_name dlab_value_name_of(uint32_t value)
{
    dlab_value_name name = { "nothing" };
    char initials[5] = "", *first = initials + 4;
    for (uint32_t k = dlab_value_writer(value); k > 0; k = (k - 1) / 26)
        *--first = (char)('A' + (k - 1) % 26);
    if (value == 0) return name;
    dlab_appender to = dlab_appender_of(name.text, sizeof name.text);
    dlab_append(&to, "%s%u", first, dlab_value_number(value));
    return name;
}

/* Prices rise with the number of clients. For a crowd they rise by cents, which keeps them plausible. */
static inline bool dlab_prices_have_cents(uint32_t clients) { return clients > 12; }

/* The same value as a price, such as "$12". Among this number of clients, no two values share a price. */
static inline dlab_value_name dlab_value_price_of(uint32_t value, uint32_t clients)
{
    dlab_value_name name = { "nothing" };
    const long long writer = dlab_value_writer(value), number = dlab_value_number(value);
    const long long step = writer == 0 ? number : (number - 1) * clients + writer;
    if (value == 0) return name;
    dlab_appender to = dlab_appender_of(name.text, sizeof name.text);
    if (dlab_prices_have_cents(clients)) dlab_append(&to, "$%lld.%02lld", 10 + step / 100, step % 100);
    else dlab_append(&to, "$%lld", 10 + step);
    return name;
}

#endif
