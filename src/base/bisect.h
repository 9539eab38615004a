/* Binary search. */
#pragma once

#include <stddef.h>

/* The first index i below n for which `is_before`, an expression of i, is false; n if there is
 * none. It must be false for all later ones too, as `at[i] < wanted` is in a sorted array. */
#define RW_BISECT(i, n, is_before)                                                                 \
    ({                                                                                             \
        size_t low_ = 0, high_ = (n);                                                              \
        while (low_ < high_) {                                                                     \
            const size_t i = low_ + (high_ - low_) / 2;                                            \
            if (is_before)                                                                         \
                low_ = (i) + 1;                                                                    \
            else                                                                                   \
                high_ = (i);                                                                       \
        }                                                                                          \
        low_;                                                                                      \
    })
