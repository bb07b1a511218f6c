/* The recording behind a scene: what happened within a window of time, in the terms of a picture.
 *
 * A model says what happens, and the scene.toml beside it says how that looks (docs/scenes.md). Recording
 * only reads the model's state. It draws no random numbers, schedules nothing and charges no steps, so it
 * changes no result. While nobody records, ctx->scene is NULL; put every call behind dlab_recording(ctx).
 *
 * Things are described by printf texts of the form "KIND name=value name=value", such as "entry term=3". The
 * kind and the values may contain spaces. A field called `name` takes the rest of the text, so it can hold a
 * user's text. Texts end after 255 bytes.
 *
 * Times are in ns. Calls need not be in order of time, except those about the same state or the same item.
 * An error, such as a lack of memory, stays in the recording and is reported after the run. */
#ifndef DISTLAB_SCENE_SCENE_H
#define DISTLAB_SCENE_SCENE_H
#include <distlab/model.h>

typedef struct dlab_scene dlab_scene;

#define DLAB_NOBODY UINT32_MAX /* in place of an actor, or of a node of the fault plan */
#define DLAB_SCENE_CALL __attribute__((cold))
#define DLAB_SCENE_TEXT(place) __attribute__((cold, format(printf, place, place + 1)))

enum { DLAB_SCENE_ROLE_MAX = 256 }; /* further actors of one role are counted, but not recorded */

static inline bool dlab_recording(const dlab_ctx *ctx) { return __builtin_expect(ctx->scene != NULL, 0); }

/* Is this time within the window? Code that records the whole state again and again can skip other times. */
DLAB_SCENE_CALL bool dlab_scene_covers(dlab_scene *s, int64_t time);

/* True once, at the first time that is within the window or after it. Such code then records its whole state
 * as it has been so far, with the time *before. */
DLAB_SCENE_CALL bool dlab_scene_opens(dlab_scene *s, int64_t time, int64_t *before);

/* Declare an actor before anything is recorded about it: any number, the node by which a fault plan names it,
 * and "ROLE fields". The first declaration of a number counts. */
DLAB_SCENE_TEXT(4) void dlab_scene_actor(dlab_scene *s, uint32_t actor, uint32_t node, const char *text, ...);

/* A directed link exists from this time on, or has a new description. The kind "none" ends it. */
DLAB_SCENE_TEXT(5)
void dlab_scene_link(dlab_scene *s, int64_t time, uint32_t from, uint32_t to, const char *text, ...);

/* States of an actor from this time on, as "name=value ..." or as one number. Repeated values are dropped.
 * The state `status` is up, down, paused or absent; faults of the plan need not set it. */
DLAB_SCENE_TEXT(4) void dlab_scene_state(dlab_scene *s, int64_t time, uint32_t actor, const char *text, ...);
DLAB_SCENE_CALL
void dlab_scene_value(dlab_scene *s, int64_t time, uint32_t actor, const char *name, double value);

/* One observation for the chart, such as a latency, or 1 for something that is counted. */
DLAB_SCENE_CALL
void dlab_scene_sample(dlab_scene *s, int64_t time, uint32_t actor, const char *name, double value);

/* Something that a caption can tell. `peer` is another actor that takes part. */
DLAB_SCENE_TEXT(5)
void dlab_scene_event(dlab_scene *s, int64_t time, uint32_t actor, uint32_t peer, const char *text, ...);

/* How a message ended: it arrived, was lost on the way, or arrived at an actor that could not take it. */
typedef enum dlab_message_end { DLAB_ARRIVED, DLAB_LOST, DLAB_DISCARDED } dlab_message_end;
typedef struct dlab_hop {
    uint32_t from, to;
    int64_t sent, ended;
    dlab_message_end end;
} dlab_hop;

/* A message whose end is known. */
DLAB_SCENE_TEXT(3) void dlab_scene_message(dlab_scene *s, dlab_hop hop, const char *text, ...);

/* A message that ends later, with dlab_scene_receive and the same id. Copies share an id and end in the order
 * of their calls. A message that never ends is not recorded. */
DLAB_SCENE_TEXT(6)
void dlab_scene_send(dlab_scene *s, int64_t time, uint64_t id, uint32_t from, uint32_t to, const char *text,
                     ...);
DLAB_SCENE_CALL void dlab_scene_receive(dlab_scene *s, int64_t time, uint64_t id, dlab_message_end end);

/* The message has arrived, but waits in an inbox. Its dlab_scene_receive follows, and changes nothing. */
DLAB_SCENE_CALL void dlab_scene_await(dlab_scene *s, int64_t time, uint64_t id);

/* A place holds items under keys: the log of a server by index, a queue by job, a cache by key. */
typedef struct dlab_place {
    const char *name;
    uint32_t owner; /* an actor, or DLAB_NOBODY */
} dlab_place;
#define DLAB_PLACE(name, owner) ((dlab_place){ name, (uint32_t)(owner) })

/* How an item goes: in the normal course of things, or by damage, which the scene marks. */
typedef enum dlab_item_end { DLAB_ITEM_CHANGED, DLAB_ITEM_LEFT, DLAB_ITEM_LOST } dlab_item_end;

/* Put an item under a key, or change its description. Nothing is recorded if it is there already. */
DLAB_SCENE_TEXT(5)
void dlab_scene_put(dlab_scene *s, int64_t time, dlab_place place, int64_t key, const char *text, ...);

/* Remove one item, all with keys from `least` to `most`, or all that have not been put since the last call of
 * dlab_scene_prune. The last two take time for each item of the place. */
DLAB_SCENE_CALL
void dlab_scene_remove(dlab_scene *s, int64_t time, dlab_place place, int64_t key, dlab_item_end end);
DLAB_SCENE_CALL void dlab_scene_remove_range(dlab_scene *s, int64_t time, dlab_place place, int64_t least,
                                             int64_t most, dlab_item_end end);
DLAB_SCENE_CALL void dlab_scene_prune(dlab_scene *s, int64_t time, dlab_place place, dlab_item_end end);

static inline void dlab_scene_clear(dlab_scene *s, int64_t time, dlab_place place, dlab_item_end end)
{
    dlab_scene_remove_range(s, time, place, INT64_MIN, INT64_MAX, end);
}

/* An item whose whole stay is known. */
DLAB_SCENE_TEXT(6)
void dlab_scene_stay(dlab_scene *s, int64_t from, int64_t until, dlab_place place, int64_t key,
                     const char *text, ...);

/* For the fault plan (faults.c): process `id` begins or ends a fault, which disturbs these directed links. */
DLAB_SCENE_TEXT(6)
void dlab_scene_fault(dlab_scene *s, int64_t time, uint64_t id, uint32_t node, uint32_t peer,
                      const char *text, ...);
DLAB_SCENE_CALL void dlab_scene_fault_link(dlab_scene *s, uint64_t id, uint32_t from, uint32_t to);
DLAB_SCENE_CALL void dlab_scene_heal(dlab_scene *s, int64_t time, uint64_t id);

/* A fault that a model makes from its own parameters begins or ends. Only plots record these, and no scene.
 * A state that begins with "status=down" or "status=paused" is one already. */
DLAB_SCENE_CALL
void dlab_scene_own_fault(dlab_scene *s, int64_t time, uint32_t actor, const char *kind, bool begins);

/* The crash of this actor at this time is a clean shutdown. Traces and fault plans call every end of a
 * process a crash, so only plots record this. */
DLAB_SCENE_CALL void dlab_scene_shutdown(dlab_scene *s, int64_t time, uint32_t actor);

#endif
