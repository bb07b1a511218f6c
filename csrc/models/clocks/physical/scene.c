/* What a scene shows of physical clocks: their offsets and error bounds, the exchanges with the time server,
 * and the latest writes. */
#include <inttypes.h>
#include <stdlib.h>

#include "models/clocks/physical/order.h"

enum { TIME_SERVER = 1 << 20, WRITES_SHOWN = 5, PRICES = 90, WORDED_MAX = 6 };
enum { INTERVAL_KEY, READING_KEY, TIMESTAMP_KEYS }; /* in the place `clock`; then one key for each write */

void dlab_physical_show_nodes(dlab_scene *s, dlab_synced_clock *clocks, uint32_t count)
{
    const dlab_physical *d = clocks->by;
    const bool asks = d->interval != INT64_MAX && d->p->sync != DLAB_SYNC_GPS;
    if (asks) dlab_scene_actor(s, TIME_SERVER, DLAB_NOBODY, "server");
    for (uint32_t k = 0; k < count; k++) {
        dlab_scene_actor(s, k, k, "node many=%d", count > WORDED_MAX);
        clocks[k].scene = s;
        if (asks) dlab_scene_link(s, 0, k, TIME_SERVER, "asks");
        else if (k > 0) dlab_scene_link(s, 0, 0, k, "none");
    }
}

static double milliseconds(int64_t ns) { return 1e-6 * (double)ns; }

/* A row of the place `exchange`, which has what a node knows of its latest exchange: t1 to t4. */
static void put_timestamp(const dlab_synced_clock *k, int64_t time, int key, int64_t reading)
{
    if (k->by->p->sync != DLAB_SYNC_NTP || k->by->p->samples > 1) return;
    const dlab_place place = DLAB_PLACE("exchange", k->node);
    if (key == 1) dlab_scene_clear(k->scene, time, place, DLAB_ITEM_LEFT);
    dlab_scene_put(k->scene, time, place, key, "noted reads=%.1f ms", milliseconds(reading));
}

/* The model does not say which message of an exchange is lost, only that no reply comes. So a lost exchange
 * has no messages, and neither has one that begins while its node is stopped or isolated. */
void dlab_physical_show_exchange(const dlab_synced_clock *k, int64_t sent, int64_t back, bool lost)
{
    const dlab_node_state before = dlab_synced_clock_state(k, sent), after = dlab_synced_clock_state(k, back);
    const bool awaited = dlab_node_is_up(after) && after.crashes == before.crashes;
    const dlab_hop request = { k->node, TIME_SERVER, sent, k->served, DLAB_ARRIVED };
    const dlab_hop reply = { TIME_SERVER, k->node, k->replied, back,
                             after.isolated ? DLAB_LOST
                             : awaited      ? DLAB_ARRIVED
                                            : DLAB_DISCARDED };
    const int64_t t1 = dlab_clock_wall(&k->clock, sent);
    if (!dlab_node_is_up(before)) return;
    put_timestamp(k, sent, 1, t1);
    if (lost || before.isolated) {
        if (awaited) dlab_scene_event(k->scene, back, k->node, DLAB_NOBODY, "unanswered");
        return;
    }
    dlab_scene_message(k->scene, request, "request t1=%.1f", milliseconds(t1));
    dlab_scene_message(k->scene, reply, "reply stamp=%.3f s there=%g back=%g t2=%.1f t3=%.1f",
                       dlab_seconds(dlab_time_of_day(k->by, k->replied)), dlab_seconds(k->served - sent),
                       dlab_seconds(back - k->replied), milliseconds(k->served), milliseconds(k->replied));
}

void dlab_physical_show_clock(const dlab_synced_clock *k, int64_t now)
{
    const dlab_place place = DLAB_PLACE("clock", k->node);
    const int64_t offset = dlab_synced_clock_reads(k, now) - dlab_time_of_day(k->by, now),
                  bound = dlab_synced_clock_error(k, now);
    const bool outside = llabs(offset) > bound;
    dlab_scene_value(k->scene, now, k->node, "offset", dlab_seconds(offset));
    dlab_scene_value(k->scene, now, k->node, "outside", outside);
    dlab_scene_put(k->scene, now, place, READING_KEY, "reading at=%.4g", dlab_seconds(offset));
    if (bound != INT64_MAX)
        dlab_scene_put(k->scene, now, place, INTERVAL_KEY, "interval at=%.4g upto=%.4g",
                       dlab_seconds(offset - bound), dlab_seconds(offset + bound));
}

void dlab_physical_show_step(const dlab_synced_clock *k, bool synced)
{
    dlab_physical_show_clock(k, k->stepped);
    if (!synced) return;
    put_timestamp(k, k->stepped, 2, k->served);
    put_timestamp(k, k->stepped, 3, k->replied);
    put_timestamp(k, k->stepped, 4, dlab_clock_wall(&k->clock, k->stepped) - k->found.offset);
    dlab_scene_event(k->scene, k->stepped, k->node, DLAB_NOBODY, "synchronises by=%g bound=%g",
                     dlab_seconds(k->found.offset), dlab_seconds(dlab_synced_clock_error(k, k->stepped)));
}

/* The model has no values. Each write is shown with a price that differs from those of its neighbours. */
static int price_of(int64_t write) { return (int)(write % PRICES); }

static void put_write(dlab_scene *s, const dlab_order *o, int64_t time, int64_t start, const char *outcome)
{
    const int64_t began = dlab_time_of_day(o->clocks->by, start);
    dlab_scene_put(s, time, DLAB_PLACE("writes", DLAB_NOBODY), o->count,
                   "write node=%u began=%.4f s stamp=%.4f s outcome=%s value=%d", o->node,
                   dlab_seconds(began), dlab_seconds(o->stamp), outcome, price_of(o->count));
}

/* The timestamp of a write moves along its node's axis until the wait ends. After a wait that was too short,
 * it stays while it is in the future, where it can defeat the next write, but at most for as long again. */
static void show_timestamp(dlab_scene *s, const dlab_order *o, int64_t start, int64_t sure)
{
    const dlab_place clock = DLAB_PLACE("clock", o->node);
    const int64_t key = TIMESTAMP_KEYS + o->count, until = sure > o->last ? sure : sure + (sure - start);
    int64_t now = start;
    while (now < until && now <= o->last) {
        const int64_t ahead = o->stamp - dlab_time_of_day(o->clocks->by, now);
        if (now > sure && ahead < 0) break;
        dlab_scene_put(s, now, clock, key, "timestamp at=%.4g", dlab_seconds(ahead));
        const int64_t sample = now + o->sample_interval - now % o->sample_interval,
                      stop = now < sure ? sure : until;
        now = sample < stop ? sample : stop;
    }
    if (now <= o->last) dlab_scene_remove(s, now, clock, key, DLAB_ITEM_LEFT);
}

void dlab_physical_show_write(dlab_scene *s, const dlab_order *o, int64_t start, int64_t sure, int64_t end)
{
    const bool lost = o->kept != o->count;
    dlab_scene_remove(s, start, DLAB_PLACE("writes", DLAB_NOBODY), o->count - WRITES_SHOWN, DLAB_ITEM_LEFT);
    put_write(s, o, start, start, sure > start ? "waits" : "replicates");
    if (sure > start) dlab_scene_event(s, start, o->node, DLAB_NOBODY, "waits");
    if (sure > start && !o->by_uptime) show_timestamp(s, o, start, sure);
    if (sure > o->last) return;
    put_write(s, o, sure, start, "replicates");
    put_write(s, o, end, start, lost ? "lost" : "stored");
    dlab_scene_event(s, end, o->node, DLAB_NOBODY,
                     "%s number=%" PRId64 " behind=%g waited=%g value=%d kept=%d", lost ? "loses" : "stores",
                     o->count, dlab_seconds(o->highest - o->stamp), dlab_seconds(sure - start),
                     price_of(o->count), price_of(o->kept));
    dlab_scene_put(s, end, DLAB_PLACE("winner", DLAB_NOBODY), 0, "winner value=%d stamp=%.4f s",
                   price_of(o->kept), dlab_seconds(o->highest));
}
