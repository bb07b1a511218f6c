/* See causal_store.h. Reads. A site fetches a key that it does not store from another site, and asks for a
 * version at least as new as the one it knows of.
 *
 * A transaction reads the keys of a page at one moment. Fetching some of them takes time, during which newer
 * writes may arrive. So the site checks all keys again after the last fetch, and fetches those that changed.
 * The transaction takes effect at the last check. */
#include "models/replication/causal_store/internal.h"

/* --- Fetching from another site */

static void fetch(const step_context *t, const causal_operation *operation, uint32_t key)
{
    const dlab_causal_store *c = t->c;
    const uint32_t other = (key + operation->sequence % c->copies) % c->sites;
    const struct {
        causal_operation operation;
        uint64_t need;
    } body = { *operation, c->p.mode == DLAB_CAUSAL_STORE_EVENTUAL ? 0 : causal_cell_of(t, key)->id };
    dlab_send(t->out, other, DLAB_CAUSAL_STORE_FETCH, key, 0, &body, sizeof body);
}

void dlab_causal_store_answer_fetch(const step_context *t, const causal_wait *w)
{
    const causal_item found = causal_item_of(t->v, causal_cell_of(t, w->key));
    causal_result body = { .operation = w->operation };
    body.found[0] = found;
    dlab_message *m = dlab_send(t->out, w->from, DLAB_CAUSAL_STORE_FETCHED, found.value, found.version, &body,
                                sizeof(causal_operation) + sizeof found);
    m->wire += (uint32_t)t->c->p.write_size;
}

/* --- Pages */

static causal_page *page_of(const step_context *t, uint32_t user)
{
    return (causal_page *)causal_part(t, t->c->pages) + user;
}

/* Read the local keys of the page, and fetch each remote key whose value is missing or outdated. Reply if
 * there is nothing to fetch. */
static void refresh_page(const step_context *t, const causal_operation *operation)
{
    causal_page *page = page_of(t, operation->user);
    for (uint32_t i = 0; i < operation->count; i++) {
        const uint32_t key = causal_key_after(t->c, page->key, i);
        const causal_cell *cell = causal_cell_of(t, key);
        if (dlab_causal_store_stores(t->c, key, t->node)) page->found[i] = causal_item_of(t->v, cell);
        else if (page->found[i].id != cell->id) {
            causal_operation one = *operation;
            one.answers = i;
            page->missing |= UINT32_C(1) << i;
            fetch(t, &one, key);
        }
    }
    if (page->missing != 0) return;
    causal_send(t->out, t->c->sites, DLAB_CAUSAL_STORE_RESULT, page->found->value, page->found->version,
                operation, page->found, operation->count * sizeof *page->found);
}

void dlab_causal_store_read(const step_context *t, const causal_operation *operation, uint32_t key)
{
    if (operation->count > 1) {
        *page_of(t, operation->user) = (causal_page){ .sequence = operation->sequence, .key = key };
        refresh_page(t, operation);
    } else if (dlab_causal_store_stores(t->c, key, t->node)) {
        causal_reply(t, operation, causal_item_of(t->v, causal_cell_of(t, key)));
    } else {
        fetch(t, operation, key);
    }
}

void dlab_causal_store_take_fetched(const step_context *t, const causal_wait *w)
{
    const causal_item found = { .version = w->version, .id = w->id, .value = w->value, .stable = w->stable };
    if (w->operation.count == 1) {
        causal_reply(t, &w->operation, found);
        return;
    }
    causal_page *page = page_of(t, w->operation.user);
    if (page->sequence != w->operation.sequence) return; /* the user has given up this read */
    page->found[w->operation.answers] = found;
    page->missing &= ~(UINT32_C(1) << w->operation.answers);
    if (page->missing == 0) refresh_page(t, &w->operation);
}
