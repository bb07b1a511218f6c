/* What the macros that define typed containers share. Their operations (precedes, matches and so on) are
 * names of functions or macros, so the compiler inlines them as it would in a loop written for the one
 * type. */
#ifndef DISTLAB_CONTAINERS_TEMPLATE_H
#define DISTLAB_CONTAINERS_TEMPLATE_H
#include <stdbool.h>

/* A function of a container, which its user need not call. */
#define DLAB_INLINE static inline __attribute__((unused))

/* Ends a macro of definitions, so that its use ends in a semicolon like a declaration. */
#define DLAB_NEEDS_SEMICOLON _Static_assert(true, "")

/* Defines name(owner, a, b) for an order that needs no owner. */
#define DLAB_WITHOUT_OWNER(name, type, precedes)                      \
    DLAB_INLINE bool name(void *owner_, const type *a, const type *b) \
    {                                                                 \
        (void)owner_;                                                 \
        return precedes(a, b);                                        \
    }

#endif
