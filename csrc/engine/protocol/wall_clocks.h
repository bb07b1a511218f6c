/* For protocols whose nodes read only their monotonic clocks, although the model has the fields of wall
 * clocks too. */
#ifndef DISTLAB_PROTOCOL_WALL_CLOCKS_H
#define DISTLAB_PROTOCOL_WALL_CLOCKS_H

/* The condition of skew, sync_interval and clock_error. */
#define DLAB_READS_NO_WALL_CLOCK "never: a node reads its wall clock"

#endif
