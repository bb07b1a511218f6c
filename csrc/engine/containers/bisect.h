/* Bisection. The condition is an expression in a variable that the macro declares, and it is false up to some
 * point and true from there on. dlab_root of <distlab/numerics.h> is quicker for a continuous function. */
#ifndef DISTLAB_CONTAINERS_BISECT_H
#define DISTLAB_CONTAINERS_BISECT_H

/* The first integer k of this type in [low, high) for which the condition holds; `high` if there is none.
 *     DLAB_FIRST_WHERE(size_t, k, 0, count, times[k] >= now) */
#define DLAB_FIRST_WHERE(type, k, low, high, ...)                 \
    __extension__({                                               \
        type k##_low_ = (low), k##_high_ = (high);                \
        while (k##_low_ < k##_high_) {                            \
            const type k = k##_low_ + (k##_high_ - k##_low_) / 2; \
            if (__VA_ARGS__) k##_high_ = k;                       \
            else k##_low_ = k + 1;                                \
        }                                                         \
        k##_low_;                                                 \
    })

/* Halve the interval between the double variables `low` and `high` a number of times. If the condition was
 * false at `low` and true at `high`, it stays so.
 *     DLAB_BISECT(x, low, high, 60, x * x >= 2); */
#define DLAB_BISECT(x, low, high, rounds, ...)                          \
    do {                                                                \
        for (int x##_round_ = 0; x##_round_ < (rounds); x##_round_++) { \
            const double x = ((low) + (high)) / 2;                      \
            if (__VA_ARGS__) (high) = x;                                \
            else (low) = x;                                             \
        }                                                               \
    } while (0)

#endif
