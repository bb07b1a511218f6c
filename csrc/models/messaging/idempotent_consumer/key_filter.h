/* Approximate sets of 64-bit keys. Both may contain a key that was never added.
 *
 * A Bloom filter sets several bits for each key (Bloom, CACM 13(7), 1970). Beyond its capacity it reports
 * more and more keys as present. A cuckoo filter keeps a fingerprint in one of two buckets of four slots
 * (Fan et al., CoNEXT 2014). Beyond its capacity this one loses fingerprints. */
#ifndef DISTLAB_MESSAGING_IDEMPOTENT_CONSUMER_KEY_FILTER_H
#define DISTLAB_MESSAGING_IDEMPOTENT_CONSUMER_KEY_FILTER_H
#include <distlab/model.h>

typedef struct dlab_key_filter {
    uint64_t bits;                  /* size of a packed implementation */
    uint64_t buckets, fingerprints; /* both 0 in a Bloom filter */
    uint64_t hashes, words;
    uint64_t *cells; /* the caller provides `words` zeroed cells */
} dlab_key_filter;

/* The shape of a filter that has this false-positive probability when it holds `keys`. */
dlab_key_filter dlab_key_filter_shape(bool cuckoo, double keys, double error);

/* Does the filter report the key as present? */
bool dlab_key_filter_has(const dlab_key_filter *f, uint64_t key);

/* Add a key; false if a fingerprint was lost for lack of space. */
bool dlab_key_filter_add(dlab_key_filter *f, uint64_t key);

/* The false-positive probability of a large filter that holds `keys`; NaN if they do not fit. */
double dlab_key_filter_error(const dlab_key_filter *f, double keys);

#endif
