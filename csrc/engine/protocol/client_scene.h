/* How a scene names the values that clients write (distlab/clients.h). */
#ifndef DISTLAB_PROTOCOL_CLIENT_SCENE_H
#define DISTLAB_PROTOCOL_CLIENT_SCENE_H
#include <stdio.h>

#include <distlab/clients.h>

typedef struct dlab_value_name {
    char text[12];
} dlab_value_name;

/* The client that wrote a value, counted from 1; 0 if there is no value. */
static inline uint32_t dlab_value_writer(uint32_t value) { return value >> DLAB_CLIENT_NUMBER_BITS; }

/* "B3" is what the second client wrote in its third operation. After Z come AA, AB and so on. */
static inline dlab_value_name dlab_value_name_of(uint32_t value)
{
    dlab_value_name name = { "nothing" };
    char initials[4] = "", *first = initials + 3;
    for (uint32_t k = dlab_value_writer(value); k > 0; k = (k - 1) / 26)
        *--first = (char)('A' + (k - 1) % 26);
    if (value != 0)
        (void)snprintf(name.text, sizeof name.text, "%s%u", first, value & DLAB_CLIENT_NUMBER_MASK);
    return name;
}

#endif
