/* See open_load.h. */
#include "engine/protocol/open_load.h"

#include "engine/base/assertion.h"
#include "engine/frame/load_changes.h"
#include "engine/sim/world_outputs.h"

#define NOBODY UINT32_MAX

typedef struct dlab_load_group {
    int64_t due;     /* ns: the time of the oldest request that has not been sent */
    uint32_t chosen; /* the client that will send it; NOBODY: all are busy */
    uint32_t size, idle_count;
    uint32_t *idle; /* the other idle clients, in the order in which they became idle */
} load_group;

static load_group *group_of(const dlab_open_load *load, uint32_t client)
{
    return &load->groups[load->beside != NULL ? load->beside[client] : client % load->period];
}

static void draw_next_request(dlab_open_load *load, load_group *group)
{
    const double gap = dlab_rng_exponential(&load->rng) * load->clients / (load->rate * group->size);
    const bool was_measured = group->due <= load->measured_until;
    group->due = dlab_later(group->due, dlab_load_gap(load->world->ctx, group->due, dlab_ns(gap)));
    load->measured_groups -= was_measured && group->due > load->measured_until;
}

/* Set a client's timer for this time, or for now if it has passed. */
static int wake_at(dlab_open_load *load, uint32_t client, int64_t time)
{
    const int64_t now = dlab_world_now(load->world), wait = time > now ? time - now : 0;
    const dlab_output timer = { .kind = DLAB_SET_TIMER, .timer = load->timer, .least = wait, .most = wait };
    return dlab_world_set_timer(load->world, load->first_client + client, &timer);
}

/* Choose the client for the group's next request, unless it has one or all are busy. */
static int choose_client(dlab_open_load *load, load_group *group)
{
    if (group->chosen != NOBODY || group->idle_count == 0 || load->is_over) return DLAB_OK;
    const uint32_t last = --group->idle_count;
    const uint32_t place = load->reuses_clients ? last : (uint32_t)dlab_rng_below(&load->rng, last + 1);
    group->chosen = group->idle[place];
    group->idle[place] = group->idle[last];
    return wake_at(load, group->chosen, group->due < load->until ? group->due : load->until);
}

static int add_idle_client(dlab_open_load *load, uint32_t client)
{
    load_group *group = group_of(load, client);
    DLAB_ASSERT(group->idle_count < group->size && group->chosen != client);
    group->idle[group->idle_count++] = client;
    return load->until != DLAB_NEVER ? wake_at(load, client, load->until) : DLAB_OK;
}

int dlab_open_load_begin(dlab_open_load *load)
{
    dlab_ctx *ctx = load->world->ctx;
    load->groups = dlab_alloc(ctx, load->period, sizeof *load->groups);
    uint32_t *places = dlab_alloc(ctx, load->clients, sizeof *places);
    if (ctx->err.code) return ctx->err.code;
    dlab_stream(ctx, &load->rng, dlab_purpose_of("protocol.open_load.arrivals"), 0);
    for (uint32_t client = 0; client < load->clients; client++) group_of(load, client)->size++;
    load_group *const end = load->groups + load->period;
    for (load_group *group = load->groups; group < end; group++) {
        group->chosen = NOBODY;
        group->idle = places;
        places += group->size;
    }
    /* In reverse, so that a pool begins with its first clients. */
    for (uint32_t client = load->clients; client-- > 0;)
        if (add_idle_client(load, client)) return ctx->err.code;
    for (load_group *group = load->groups; group < end; group++) {
        if (group->size == 0) continue;
        load->measured_groups++;
        draw_next_request(load, group);
        if (choose_client(load, group)) return ctx->err.code;
    }
    return DLAB_OK;
}

bool dlab_open_load_has_chosen(const dlab_open_load *load, uint32_t client)
{
    return group_of(load, client)->chosen == client;
}

bool dlab_open_load_has_backlog_at(const dlab_open_load *load, uint32_t client)
{
    return group_of(load, client)->due <= load->measured_until;
}

uint64_t dlab_open_load_drop_backlog(dlab_open_load *load, int64_t from)
{
    uint64_t dropped = 0;
    for (load_group *group = load->groups; group < load->groups + load->period; group++)
        while (group->size > 0 && group->due <= load->measured_until && !dlab_step(load->world->ctx, 1)) {
            dropped += group->due >= from;
            draw_next_request(load, group);
        }
    return dropped;
}

int dlab_open_load_take(dlab_open_load *load, uint32_t client, int64_t *waited_ns)
{
    load_group *group = group_of(load, client);
    const int64_t now = dlab_world_now(load->world);
    DLAB_ASSERT(group->chosen == client);
    /* After the measurement, the protocol must show progress. A backlog would leave it no time to reply. */
    if (group->due > load->measured_until && group->due < now) group->due = now;
    *waited_ns = group->due < now ? now - group->due : 0; /* a client's clock may be fast */
    group->chosen = NOBODY;
    draw_next_request(load, group);
    return choose_client(load, group);
}

int dlab_open_load_release(dlab_open_load *load, uint32_t client)
{
    if (add_idle_client(load, client)) return load->world->ctx->err.code;
    return choose_client(load, group_of(load, client));
}
