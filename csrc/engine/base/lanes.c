/* Asks the processor for its vector width. This file is separate so that a test can link another answer. */
#include "engine/base/lanes.h"

int dlab_lane_count(void) { return dlab_lanes_of_processor(); }
