/* Clean shutdowns. Traces and fault plans call every end of a process a crash, but plots must not. */
#ifndef DISTLAB_SCENE_SHUTDOWN_H
#define DISTLAB_SCENE_SHUTDOWN_H

#include "engine/scene/scene.h"

/* The crash of this actor at this time is a clean shutdown. Only plots record this, and no scene. */
DLAB_SCENE_CALL void dlab_scene_shutdown(dlab_scene *s, int64_t time, uint32_t actor);

#endif
