/* Tells AddressSanitizer which bytes of an arena or a pool are in use. By itself, it knows only the large
 * blocks that they get from malloc. It reports every access to a poisoned byte as "use-after-poison". Without
 * the sanitizer, poisoning compiles to nothing.
 *
 * The sanitizer keeps one mark for each aligned word of 8 bytes, and can poison only the end of a word. In
 * doubt, a byte stays accessible. Never poison the stack: the marks would outlive the function.
 *
 * No public header may include this one. A user's program and the library may differ in whether they have the
 * sanitizer, and then one side would poison what the other side never unpoisons. */
#ifndef DISTLAB_BASE_POISON_H
#define DISTLAB_BASE_POISON_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* gcc announces the sanitizer with a macro, and clang as a feature. */
#if defined(__SANITIZE_ADDRESS__)
#define DLAB_POISONING 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define DLAB_POISONING 1
#endif
#endif
#ifndef DLAB_POISONING
#define DLAB_POISONING 0
#endif

/* dlab_poison forbids access to `size` bytes, and dlab_unpoison allows it again. Neither changes the bytes.
 * Their arguments must have no side effects. */
#if DLAB_POISONING
#include <sanitizer/asan_interface.h>
#define dlab_poison(start, size) __asan_poison_memory_region(start, size)
#define dlab_unpoison(start, size) __asan_unpoison_memory_region(start, size)
#define dlab_is_poisoned(byte) (__asan_address_is_poisoned(byte) != 0)
#else
#define dlab_poison(start, size) ((void)(start), (void)(size))
#define dlab_unpoison(start, size) ((void)(start), (void)(size))
#define dlab_is_poisoned(byte) ((void)(byte), false)
#endif

/* Poison or unpoison all of the object or member that `pointer` points to. */
#define dlab_poison_object(pointer) dlab_poison(pointer, sizeof *(pointer))
#define dlab_unpoison_object(pointer) dlab_unpoison(pointer, sizeof *(pointer))

/* Poison a struct from `member` to its end. The members in front of it stay accessible. */
#define dlab_poison_from(pointer, member) \
    dlab_poison(&(pointer)->member, sizeof *(pointer)-offsetof(__typeof__(*(pointer)), member))

#if DLAB_POISONING
/* Copy aligned words of 8 bytes, which may be poisoned. The same words are then poisoned in the copy. */
static inline __attribute__((no_sanitize("address"))) void dlab_copy_with_poison(void *to, const void *from,
                                                                                 size_t size)
{
    typedef uint64_t __attribute__((may_alias)) any_word;
    any_word *const target = to;
    const volatile any_word *const source = from; /* volatile: the loop must not become a checked memcpy */
    dlab_unpoison(to, size);
    for (size_t k = 0; k < size / sizeof *target; k++) {
        target[k] = source[k];
        if (dlab_is_poisoned(&source[k])) dlab_poison_object(&target[k]);
    }
}
#else
#define dlab_copy_with_poison(to, from, size) ((void)memcpy(to, from, size))
#endif

#endif
