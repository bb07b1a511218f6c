/* What a built-in component adds to the scene of the whole system. */
#ifndef DISTLAB_CALL_GRAPH_PORT_SCENE_H
#define DISTLAB_CALL_GRAPH_PORT_SCENE_H
#include <distlab/component.h>

/* A process, such as "relay", has crashed by the model's own chance. The graph already knows the crashes of
 * the fault plan. Nothing happens if the port is NULL, or if the graph records no scene. */
void dlab_port_show_crash(dlab_port *port, int64_t now, const char *process);

/* Likewise, an autoscaler has changed the number of consumers. */
void dlab_port_show_scaling(dlab_port *port, int64_t now, uint32_t before, uint32_t after);

#endif
