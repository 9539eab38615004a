/* Texts without the blanks, or other characters of a set, around them. Null stays null. */
#pragma once

#include "base/text.h"

static inline struct rw_str rw_trim_end(struct rw_str text, const char *set)
{
    while (text.n > 0 && rw_text_is_among(text.p[text.n - 1], set))
        text.n--;
    return text;
}

static inline struct rw_str rw_trim(struct rw_str text, const char *set)
{
    while (text.n > 0 && rw_text_is_among(text.p[0], set))
        text = (struct rw_str){text.p + 1, text.n - 1};
    return rw_trim_end(text, set);
}
