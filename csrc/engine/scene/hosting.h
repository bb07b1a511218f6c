/* For a model that lets one of its components record the scene. */
#ifndef DISTLAB_SCENE_HOSTING_H
#define DISTLAB_SCENE_HOSTING_H
#include <distlab/setup.h>

#include "engine/scene/scene.h"

enum { DLAB_FIRST_GROUP_ACTOR = 1 << 15 }; /* above the nodes of any world */
enum { DLAB_FIRST_MACHINE_ACTOR = 1 << 16 };

/* Draw a component's clients as groups; call it before the component runs. Its clients are the actors from
 * the first one without a node on. The messages, events and cuts of client k become those of the actor
 * DLAB_FIRST_GROUP_ACTOR + k % groups, which the caller declares. Their states and places are left out. */
void dlab_scene_gather(dlab_scene *scene, uint32_t groups);

/* Draw a component's servers on the host's machines; call it before the component runs. Server k is drawn as
 * the actor and node machine_of[k]. The array must last as long as the run. */
void dlab_scene_place(dlab_scene *scene, const uint8_t *machine_of, uint32_t servers);

/* The number by which a host, or its fault plan, names a machine in calls that take an actor. */
uint32_t dlab_scene_machine(const dlab_scene *scene, uint32_t machine);

/* Let the window that the scene chooses outlast a failover that begins this long (s) after a fault. */
void dlab_scene_await_failover(dlab_scene *scene, double seconds);

/* Record all parameters of a component, as dlab_scene_parameter does. */
int dlab_scene_parameters(dlab_scene *scene, const dlab_setup *component, dlab_ctx *ctx);

#endif
