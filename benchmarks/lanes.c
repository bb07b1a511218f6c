/* Prints how many lanes the installed library uses on this processor. */
#include <stdio.h>

#include "engine/base/lanes.h"

int main(void)
{
    printf("%d\n", dlab_lane_count());
    return 0;
}
