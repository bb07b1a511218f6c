/* How a scene names the values that clients write (distlab/clients.h). */
#ifndef DISTLAB_PROTOCOL_CLIENT_SCENE_H
#define DISTLAB_PROTOCOL_CLIENT_SCENE_H
#include <stdio.h>

#include <distlab/clients.h>

typedef struct dlab_value_name {
    char text[12];
} dlab_value_name;

/* "B3" is what the second client wrote in its third operation. After Z come AA, AB and so on. */
static inline dlab_value_name dlab_value_name_of(uint32_t value)
{
    dlab_value_name name = { "nothing" };
    char initials[5] = "", *first = initials + 4;
    for (uint32_t k = dlab_value_writer(value); k > 0; k = (k - 1) / 26)
        *--first = (char)('A' + (k - 1) % 26);
    if (value != 0) (void)snprintf(name.text, sizeof name.text, "%s%u", first, dlab_value_number(value));
    return name;
}

#endif
