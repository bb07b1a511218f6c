/* See causal_store.h. Reads. What a site does not store it fetches from another one, and not with less than
 * it knows of.
 *
 * A transaction reads the keys of a page at one moment. Where some of them come from other sites, these
 * take their time, and there may be newer writes by then. So the site looks again when it has all of them,
 * and fetches once more what has changed: the moment is that of the last look. */
#include "models/replication/causal_store/internal.h"

static causal_found found_in(const step_context *t, const causal_cell *cell)
{
    return (causal_found){ .version = cell->version,
                           .id = cell->id,
                           .value = cell->value,
                           .stable = cell->id == 0 ? 0 : t->v->stable[causal_site_of(cell->id)] };
}

void dlab_causal_store_reply(const step_context *t, const causal_about *about, const causal_found *found)
{
    causal_result body; /* not zeroed: only `count` values are sent */
    const size_t count = about->count;
    body.about = *about;
    body.found[0] = found[0];
    if (count > 1) memcpy(body.found, found, count * sizeof *found);
    dlab_send(t->out, t->c->sites, DLAB_CAUSAL_STORE_RESULT, found->value, found->version, &body,
              (uint32_t)(sizeof *about + count * sizeof *found));
}

/* --- From another site */

static void fetch(const step_context *t, const causal_about *about, uint32_t key)
{
    const dlab_causal_store *c = t->c;
    const uint32_t other = (key + about->sequence % c->copies) % c->sites;
    const struct {
        causal_about about;
        uint64_t need;
    } body = { *about, c->p.mode == DLAB_CAUSAL_STORE_EVENTUAL ? 0 : t->cells[key].id };
    dlab_send(t->out, other, DLAB_CAUSAL_STORE_FETCH, key, 0, &body, sizeof body);
}

void dlab_causal_store_answer_fetch(const step_context *t, const causal_wait *w)
{
    const causal_found found = found_in(t, &t->cells[w->key]);
    causal_result body = { .about = w->about };
    body.found[0] = found;
    dlab_message *m = dlab_send(t->out, w->from, DLAB_CAUSAL_STORE_FETCHED, found.value, found.version, &body,
                                sizeof(causal_about) + sizeof found);
    m->wire += (uint32_t)t->c->p.write_size;
}

/* --- Pages */

static causal_page *page_of(const step_context *t, uint32_t user)
{
    return (causal_page *)causal_part(t, t->c->pages) + user;
}

/* Look at all keys now: is what came from other sites still the newest that this one knows of? */
static void look(const step_context *t, const causal_about *about)
{
    causal_page *page = page_of(t, about->user);
    for (uint32_t i = 0; i < about->count; i++) {
        const uint32_t key = (page->key + i) % t->c->keys;
        const causal_cell *cell = &t->cells[key];
        if (dlab_causal_store_stores(t->c, key, t->node)) page->found[i] = found_in(t, cell);
        else if (page->found[i].id != cell->id) {
            causal_about one = *about;
            one.answers = i;
            page->missing |= UINT32_C(1) << i;
            fetch(t, &one, key);
        }
    }
    if (page->missing == 0) dlab_causal_store_reply(t, about, page->found);
}

void dlab_causal_store_read(const step_context *t, const causal_wait *w)
{
    if (w->about.count > 1) {
        *page_of(t, w->about.user) = (causal_page){ .sequence = w->about.sequence, .key = w->key };
        look(t, &w->about);
    } else if (dlab_causal_store_stores(t->c, w->key, t->node)) {
        const causal_found found = found_in(t, &t->cells[w->key]);
        dlab_causal_store_reply(t, &w->about, &found);
    } else {
        fetch(t, &w->about, w->key);
    }
}

void dlab_causal_store_take_fetched(const step_context *t, const causal_wait *w)
{
    const causal_found found = { .version = w->version, .id = w->id, .value = w->value, .stable = w->stable };
    if (w->about.count == 1) {
        dlab_causal_store_reply(t, &w->about, &found);
        return;
    }
    causal_page *page = page_of(t, w->about.user);
    if (page->sequence != w->about.sequence) return; /* nobody waits for it any more */
    page->found[w->about.answers] = found;
    page->missing &= ~(UINT32_C(1) << w->about.answers);
    if (page->missing == 0) look(t, &w->about);
}
