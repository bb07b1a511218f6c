/* Two generals want to attack together, and their messengers can be caught. Does any number of
 * confirmations make them sure of each other? Everything is tried: all patterns of losses, and all rules.
 *
 * Messages form a chain: the first general writes, the second confirms, the first confirms the
 * confirmation. If the k-th message is caught, nothing after it is sent, so all that happened is how many
 * arrived. Gray, "Notes on Data Base Operating Systems" (1978); Akkoyunlu,
 * Ekanadham and Huber (SOSP 1975). */
#include <math.h>

#include "models/links/reliable_channel/reliable_channel.h"

dlab_generals dlab_generals_try(int messages, double loss)
{
    dlab_generals g = { .disagreement = INFINITY };
    double arrived[DLAB_GENERALS_MESSAGES_MAX + 1] = { 0 };
    for (unsigned lost = 0; lost < 1u << messages; lost++, g.patterns++) { /* bit i: message i is caught */
        int n = 0;
        double p = 1;
        for (int i = 0; i < messages; i++) p *= (lost >> i & 1u) != 0 ? loss : 1 - loss;
        while (n < messages && (lost >> n & 1u) == 0) n++;
        arrived[n] += p;
    }
    /* Of n messages that arrive, the second general receives the odd ones, and the first general the even
     * ones. */
    const int most_first = messages / 2, most_second = (messages + 1) / 2;
    for (unsigned first = 0; first < 2u << most_first; first++)
        for (unsigned second = 0; second < 2u << most_second;
             /* A rule has bit n set if the general attacks after receiving n messages. */
             second++, g.rules++) {
            double alone = 0, both = 0;
            bool safe = true;
            for (int n = 0; n <= messages; n++) {
                const bool a = (first >> n / 2 & 1u) != 0, b = (second >> (n + 1) / 2 & 1u) != 0;
                safe = safe && a == b;
                if (a != b) alone += arrived[n];
                if (a && b) both += arrived[n];
            }
            const bool tries = (first >> most_first & 1u) != 0 && (second >> most_second & 1u) != 0;
            if (!tries || (second & 1u) != 0) continue;
            g.safe_rules += safe;
            if (alone < g.disagreement || (alone == g.disagreement && both > g.attack)) {
                g.disagreement = alone;
                g.attack = both;
                g.first = first;
                g.second = second;
            }
        }
    return g;
}
