/* Records that only the former designs of scenes use (python/distlab/_archive/scenes). */
#ifndef DISTLAB_SCENE_FORMER_H
#define DISTLAB_SCENE_FORMER_H

#include "engine/scene/scene.h"

/* Is the recording for such a design? Its names then include "former design". */
DLAB_SCENE_CALL bool dlab_scene_is_former(dlab_scene *s);

#endif
