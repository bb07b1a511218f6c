/* CRC-32C: generator 0x11edc6f41 (Castagnoli, Braeuer, Herrmann, IEEE Trans. Commun. 41(6), 1993), in the
 * convention of RFC 3720, section 12.1: bits reflected, the register all ones at the start, complemented at
 * the end. Four bytes a step, each looked up in a table of its own, so that no look-up waits for another
 * ("slicing": Kounavis and Berry, ISCC 2005). */
#include <distlab/checksum.h>

/* The CRC is linear, so the entry of a byte is the xor of the entries of its bits. These macros build a table
 * from the eight entries of single bits. */
#define BY_1(x, a) x, (x) ^ (a)
#define BY_2(x, a, b) BY_1(x, a), BY_1((x) ^ (b), a)
#define BY_4(x, a, b, c, d) \
    BY_2(x, a, b), BY_2((x) ^ (c), a, b), BY_2((x) ^ (d), a, b), BY_2((x) ^ (c) ^ (d), a, b)
#define BY_6(x, e, f, ...)                                                            \
    BY_4(x, __VA_ARGS__), BY_4((x) ^ (e), __VA_ARGS__), BY_4((x) ^ (f), __VA_ARGS__), \
        BY_4((x) ^ (e) ^ (f), __VA_ARGS__)
#define TABLE(a, b, c, d, e, f, g, h)                                                    \
    {                                                                                    \
        BY_6(0, e, f, a, b, c, d), BY_6(g, e, f, a, b, c, d), BY_6(h, e, f, a, b, c, d), \
            BY_6((g) ^ (h), e, f, a, b, c, d)                                            \
    }

/* Entry [k][n] is the register after 8 (k + 1) steps from n. A step shifts right by one bit, and xors
 * 0x82f63b78 if the bit shifted out was 1. */
static const uint32_t tables[4][256] = {
    TABLE(0xf26b8303, 0xe13b70f7, 0xc79a971f, 0x8ad958cf, 0x105ec76f, 0x20bd8ede, 0x417b1dbc, 0x82f63b78),
    TABLE(0x13a29877, 0x274530ee, 0x4e8a61dc, 0x9d14c3b8, 0x3fc5f181, 0x7f8be302, 0xff17c604, 0xfbc3faf9),
    TABLE(0xa541927e, 0x4f6f520d, 0x9edea41a, 0x38513ec5, 0x70a27d8a, 0xe144fb14, 0xc76580d9, 0x8b277743),
    TABLE(0xdd45aab8, 0xbf672381, 0x7b2231f3, 0xf64463e6, 0xe964b13d, 0xd725148b, 0xaba65fe7, 0x52a0c93f),
};

uint32_t dlab_crc32c(const void *bytes, size_t size)
{
    const unsigned char *at = bytes;
    uint32_t crc = UINT32_MAX;
    for (; size >= 4; size -= 4, at += 4) {
        crc ^= (uint32_t)at[0] | (uint32_t)at[1] << 8 | (uint32_t)at[2] << 16 | (uint32_t)at[3] << 24;
        crc = tables[3][crc & 255] ^ tables[2][crc >> 8 & 255] ^ tables[1][crc >> 16 & 255] ^
              tables[0][crc >> 24];
    }
    for (; size > 0; size--, at++) crc = crc >> 8 ^ tables[0][(crc ^ *at) & 255];
    return ~crc;
}
