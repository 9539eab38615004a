/* The ways in which a text may say what it does not spell. Each is taken off as a layer. */
#pragma once

#include "mask/spans.h"

enum rw_layer {
    RW_LAYER_NOISE,  /* colours, the NULs of UTF-16, and bytes that are no UTF-8, read as Latin-1 */
    RW_LAYER_STRING, /* the backslashes of a string's contents */
    RW_LAYER_OUTSIDE, /* backslashes and %XX, outside of strings */
    RW_LAYER_NUMBERS  /* "104,105", as the journal writes bytes */
};

/* The contents of the first string in double quotes that begins at `from` or later. Only one that
 * stands apart from the words around it counts. Null: there is none. */
struct rw_str rw_layer_next_string(struct rw_str text, const char *from);
/* Appends the text without the layer. False, with nothing appended: it has none. */
bool rw_layer_take_off(enum rw_layer layer, struct rw_str text, struct rw_buf *out);
/* Turns the joined spans from `first` on, of what that has appended, into spans of the text. */
void rw_layer_put_back(enum rw_layer layer, struct rw_str text, struct rw_spans *spans,
                       size_t first);
