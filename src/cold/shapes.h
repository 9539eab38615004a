/*
 * Private to cold/: finds the shapes of a block's texts, which are the keys, values and headers of
 * its records. It knows no JSON and no other syntax.
 *
 *     text     user=4711 took 12 ms from web7
 *     words    user 4711 took 12 ms from web7        runs of letters and digits
 *     shape    user=____ took __ ms from web_        what all texts with its punctuation share
 *
 * Each gap of a shape is a field, whose values go into a column. A text whose punctuation is rare
 * takes the shape of the longest beginning that is common, and the rest of it is one field.
 */
#pragma once

#include "cold/columns.h"

/* A record's texts are numbered: key, value, then each header's name and value. Their roles keep
 * them apart; later headers share the last two. */
enum { RW_ROLES = 16 };

static inline unsigned rw_role_of(size_t text)
{
    return (unsigned)(text < RW_ROLES ? text : RW_ROLES - 2 + text % 2);
}

struct rw_shaped_text {
    struct rw_span32 span;
    uint32_t places; /* where in `starts` those of its words begin */
    uint32_t node;   /* where its way through the tree of punctuation ended */
    uint16_t shape;  /* from 1; 0: it is null */
    uint16_t role;
};

/* Punctuation that follows that of its parent and one word. The roles are the roots. */
struct rw_shape_node {
    struct rw_span32 marks;
    uint32_t parent, last_child;
    uint32_t texts; /* that it has to find a shape for */
    uint16_t depth, shape;
};

struct rw_shapes {
    const uint8_t *bytes; /* RW_COLUMNS_SLACK more can be read */
    struct rw_shaped_text *texts;
    uint32_t *starts;
    struct rw_shape_node *nodes;
    uint16_t *slots;
    size_t n_texts, n_starts, n_nodes, n_shapes;
};

/* shapes.c. For up to so many texts in the bytes; everything is in the arena. False: no memory. */
bool rw_shapes_begin(struct rw_shapes *s, struct rw_arena *arena, struct rw_slice bytes,
                     size_t texts_max);
void rw_shapes_add(struct rw_shapes *s, unsigned role, struct rw_slice text);
/* Gives each text its shape. */
void rw_shapes_settle(struct rw_shapes *s);

/* fields.c. Writes the columns, and then the shapes. RW_E_NOMEM. */
RW_MUST int rw_fields_write(const struct rw_shapes *s, struct rw_arena *arena,
                            void (*give_way)(void), struct rw_columns_out *o);
