/* See former.h. */
#include "engine/scene/former.h"

#include "engine/scene/internal.h"

bool dlab_scene_is_former(dlab_scene *s)
{
    static const char name[] = "former design";
    return dlab_scene_word(s, name, sizeof name - 1) < s->names;
}
