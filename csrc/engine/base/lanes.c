/* The one question to the processor. It stands alone so that a test can link its own answer in its place. */
#include "engine/base/lanes.h"

int dlab_lane_count(void) { return dlab_lanes_of_processor(); }
