/* Gorilla compression (Pelkonen et al., PVLDB 8(12), 2015, section 4.1): the change of the time step, and the
 * XOR of a value with the one before. Times are milliseconds, so the steps have the wider fields that
 * Prometheus gives them. A chunk begins with its length (16 bits) and its first sample in full. */
#include <string.h>

#include "models/observability/metric_store/metric_store.h"

enum { SAMPLE_BYTES_MAX = 19, STEP_KINDS = 4 };
static const int step_bits[STEP_KINDS + 1] = { 0, 14, 17, 20, 64 };

typedef struct stream {
    uint8_t bytes[DLAB_METRIC_STORE_CHUNK * SAMPLE_BYTES_MAX];
    size_t at; /* in bits */
} stream;

/* What writer and reader remember of the sample before. */
typedef struct state {
    int64_t time, step;
    uint64_t value;
    int leading, length; /* of the meaningful bits; length 0: there were none yet */
} state;

static void put(stream *s, uint64_t bits, int n)
{
    for (; n-- > 0; s->at++) s->bytes[s->at / 8] |= (uint8_t)((bits >> n & 1) << s->at % 8);
}

static uint64_t get(stream *s, int n)
{
    uint64_t bits = 0;
    for (; n-- > 0; s->at++) bits = bits << 1 | (uint64_t)(s->bytes[s->at / 8] >> s->at % 8 & 1);
    return bits;
}

static int64_t time_of(const dlab_metric_store_sample *sample)
{
    return (int64_t)floor(sample->time * 1e3 + 0.5);
}

static uint64_t bits_of(const dlab_metric_store_sample *sample)
{
    uint64_t bits;
    memcpy(&bits, &sample->value, sizeof bits);
    return bits;
}

static bool fits(int64_t change, int bits)
{
    if (bits == 0 || bits == 64) return bits == 64 || change == 0;
    return change > -(INT64_C(1) << (bits - 1)) && change <= INT64_C(1) << (bits - 1);
}

static void write_sample(stream *s, state *last, int64_t time, uint64_t value)
{
    const int64_t change = time - last->time - last->step;
    int kind = 0;
    for (; !fits(change, step_bits[kind]); kind++) put(s, 1, 1);
    if (kind < STEP_KINDS) put(s, 0, 1);
    put(s, (uint64_t)change, step_bits[kind]);
    last->step += change;
    last->time = time;

    const uint64_t flipped = value ^ last->value;
    last->value = value;
    put(s, flipped != 0, 1);
    if (flipped == 0) return;
    const int zeros = __builtin_clzll(flipped), leading = zeros < 31 ? zeros : 31;
    const int end = 64 - __builtin_ctzll(flipped);
    const bool inside = leading >= last->leading && end <= last->leading + last->length;
    put(s, !inside, 1);
    if (!inside) {
        last->leading = leading;
        last->length = end - leading;
        put(s, (uint64_t)leading, 5);
        put(s, (uint64_t)last->length - 1, 6);
    }
    put(s, flipped >> (64 - last->leading - last->length), last->length);
}

static void read_sample(stream *s, state *last)
{
    int kind = 0;
    while (kind < STEP_KINDS && get(s, 1)) kind++;
    const int bits = step_bits[kind];
    const int64_t change = (int64_t)get(s, bits);
    last->step += fits(change, bits) ? change : change - (INT64_C(1) << bits);
    last->time += last->step;
    if (!get(s, 1)) return;
    if (get(s, 1)) {
        last->leading = (int)get(s, 5);
        last->length = (int)get(s, 6) + 1;
    }
    last->value ^= get(s, last->length) << (64 - last->leading - last->length);
}

size_t dlab_metric_store_compress(const dlab_metric_store_sample *samples, size_t n)
{
    stream s = { .at = 0 };
    state last = { .time = time_of(samples), .value = bits_of(samples) };
    put(&s, n, 16);
    put(&s, (uint64_t)last.time, 64);
    put(&s, last.value, 64);
    for (size_t i = 1; i < n; i++) write_sample(&s, &last, time_of(samples + i), bits_of(samples + i));
    const size_t bytes = (s.at + 7) / 8;

    s.at = 0;
    if (get(&s, 16) != n) return 0;
    last = (state){ .time = (int64_t)get(&s, 64) };
    last.value = get(&s, 64);
    for (size_t i = 0; i < n; i++) {
        if (i > 0) read_sample(&s, &last);
        if (last.time != time_of(samples + i) || last.value != bits_of(samples + i)) return 0;
    }
    return bytes;
}
