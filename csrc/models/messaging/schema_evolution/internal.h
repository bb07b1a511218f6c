/* The state of the rollouts. */
#ifndef DISTLAB_MESSAGING_SCHEMA_EVOLUTION_INTERNAL_H
#define DISTLAB_MESSAGING_SCHEMA_EVOLUTION_INTERNAL_H
#include "engine/scene/scene.h"
#include "models/messaging/schema_evolution/schema_evolution.h"

enum { REGISTRY_NODE = 0 }; /* the producers follow, and then the consumers */

typedef struct instance {
    double starts[SCHEMA_VERSIONS_MAX + 1]; /* when it gets the k-th accepted version; then infinity */
    double delay;
    int64_t active_ns; /* when it last sent or read a record; only with faults */
    int32_t stage;
    uint32_t cached; /* bit k: it has looked up version k */
} instance;

typedef struct rollout {
    const dlab_schema_evolution_params *p;
    const dlab_schema_evolution_history *h;
    instance *producers, *consumers;
    int32_t stages, versions[SCHEMA_VERSIONS_MAX]; /* the accepted ones */
    double end;
    dlab_fault_timeline *timeline;
    dlab_scene *scene; /* NULL unless the rollouts are shown */
    int64_t stride;    /* a scene shows one of this many records */
} rollout;

/* For a scene (scene.c): record the versions and the upgrades, which are known in advance. */
void dlab_schema_evolution_show_plan(rollout *s);

/* A producer writes the record with this offset. `writer` is its version, from 0. */
void dlab_schema_evolution_show_write(const rollout *s, double time, uint32_t node, int64_t offset,
                                      int32_t writer);

/* A consumer with version `reader` reads it; the outcome is -1 if it cannot look up the writer's schema. */
void dlab_schema_evolution_show_read(const rollout *s, double time, uint32_t node, int64_t offset,
                                     int32_t writer, int32_t reader, int32_t outcome);

#endif
