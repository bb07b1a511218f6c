/* See causal_store.h. Reads. What a site does not store it fetches from another one, and not with less than it
 * knows of.
 *
 * A transaction reads the keys of a page at one moment. Where some of them come from other sites, these
 * take their time, and there may be newer writes by then. So the site looks again when it has all of them,
 * and fetches once more what has changed: the moment is that of the last look. */
#include "models/replication/causal_store/internal.h"

static cs_found found_in(const cs_turn *t, const cs_cell *cell)
{
    return (cs_found){ .version = cell->version,
                       .id = cell->id,
                       .value = cell->value,
                       .stable = cell->id == 0 ? 0 : t->v->stable[cs_site_of(cell->id)] };
}

void dlab_cs_reply(const cs_turn *t, const cs_about *about, const cs_found *found)
{
    cs_result body; /* not zeroed: only `count` values are sent */
    const size_t count = about->count;
    body.about = *about;
    body.found[0] = found[0];
    if (count > 1) memcpy(body.found, found, count * sizeof *found);
    dlab_send(t->out, t->c->sites, DLAB_CS_RESULT, found->value, found->version, &body,
              (uint32_t)(sizeof *about + count * sizeof *found));
}

/* --- From another site */

static void fetch(const cs_turn *t, const cs_about *about, uint32_t key)
{
    const dlab_cs *c = t->c;
    const uint32_t other = (key + about->sequence % c->copies) % c->sites;
    const struct {
        cs_about about;
        uint64_t need;
    } body = { *about, c->p.mode == DLAB_CS_EVENTUAL ? 0 : t->cells[key].id };
    dlab_send(t->out, other, DLAB_CS_FETCH, key, 0, &body, sizeof body);
}

void dlab_cs_answer_fetch(const cs_turn *t, const cs_wait *w)
{
    const cs_found found = found_in(t, &t->cells[w->key]);
    cs_result body = { .about = w->about };
    body.found[0] = found;
    dlab_message *m = dlab_send(t->out, w->from, DLAB_CS_FETCHED, found.value, found.version, &body,
                                sizeof(cs_about) + sizeof found);
    m->wire += (uint32_t)t->c->p.write_size;
}

/* --- Pages */

static cs_page *page_of(const cs_turn *t, uint32_t user) { return (cs_page *)cs_part(t, t->c->pages) + user; }

/* Look at all keys now: is what came from other sites still the newest that this one knows of? */
static void look(const cs_turn *t, const cs_about *about)
{
    cs_page *page = page_of(t, about->user);
    for (uint32_t i = 0; i < about->count; i++) {
        const uint32_t key = (page->key + i) % t->c->keys;
        const cs_cell *cell = &t->cells[key];
        if (dlab_cs_stores(t->c, key, t->node)) page->found[i] = found_in(t, cell);
        else if (page->found[i].id != cell->id) {
            cs_about one = *about;
            one.answers = i;
            page->missing |= UINT32_C(1) << i;
            fetch(t, &one, key);
        }
    }
    if (page->missing == 0) dlab_cs_reply(t, about, page->found);
}

void dlab_cs_read(const cs_turn *t, const cs_wait *w)
{
    if (w->about.count > 1) {
        *page_of(t, w->about.user) = (cs_page){ .sequence = w->about.sequence, .key = w->key };
        look(t, &w->about);
    } else if (dlab_cs_stores(t->c, w->key, t->node)) {
        const cs_found found = found_in(t, &t->cells[w->key]);
        dlab_cs_reply(t, &w->about, &found);
    } else {
        fetch(t, &w->about, w->key);
    }
}

void dlab_cs_take_fetched(const cs_turn *t, const cs_wait *w)
{
    const cs_found found = { .version = w->version, .id = w->id, .value = w->value, .stable = w->stable };
    if (w->about.count == 1) {
        dlab_cs_reply(t, &w->about, &found);
        return;
    }
    cs_page *page = page_of(t, w->about.user);
    if (page->sequence != w->about.sequence) return; /* nobody waits for it any more */
    page->found[w->about.answers] = found;
    page->missing &= ~(UINT32_C(1) << w->about.answers);
    if (page->missing == 0) look(t, &w->about);
}
