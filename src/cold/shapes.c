/* The texts walk down a tree of their punctuation, and make it as they go. Then, from the leaves
 * up, each node that has gathered enough texts becomes a shape, and the others hand theirs to their
 * parents. Every limit here only ends a walk early, which costs compression and nothing else. */
#include "cold/shapes.h"

#include "base/lanes.h"

enum {
    TEXTS_PER_SHAPE_MIN = 16,
    NODES_MAX = 1 << 15,
    SLOT_BITS = 17,
    PROBES_MAX = 8,
    NEW_NODES_PER_TEXT = 64, /* so that a few rare texts do not take them all */
    DEPTH_MAX = 2048,
    WORDS_MAX = 1 << 20
};

bool rw_shapes_begin(struct rw_shapes *s, struct rw_arena *arena, struct rw_slice bytes,
                     size_t texts_max)
{
    const size_t words_max = bytes.n < WORDS_MAX ? bytes.n : WORDS_MAX;
    *s = (struct rw_shapes){
        .bytes = bytes.p,
        .texts = rw_arena_alloc(arena, (texts_max + 1) * sizeof(*s->texts)),
        .starts = rw_arena_alloc(arena, (words_max + texts_max + 1) * sizeof(*s->starts)),
        .nodes = rw_arena_alloc(arena, NODES_MAX * sizeof(*s->nodes)),
        .slots = rw_arena_array(arena, 1 << SLOT_BITS, sizeof(*s->slots)),
        .n_nodes = RW_ROLES};
    if (!s->texts || !s->starts || !s->nodes || !s->slots)
        return false;
    memset(s->nodes, 0, RW_ROLES * sizeof(*s->nodes));
    return true;
}

/* Where the run of word bytes, or of the others, that begins at `at` ends. */
static inline uint32_t end_of_run(const uint8_t *bytes, uint32_t at, uint32_t end, bool of_word)
{
    for (; at < end; at += RW_LANES) {
        const rw_lanes v = rw_lanes_load(bytes + at);
        const uint32_t in_word =
            rw_lanes_mask(v | rw_lanes_between(v, '0', '9') | rw_lanes_between(v | 32, 'a', 'z'));
        const uint32_t run = (uint32_t)__builtin_ctz(of_word ? ~in_word : in_word | 1 << RW_LANES);
        if (run < RW_LANES)
            return at + run < end ? at + run : end;
    }
    return end;
}

static inline bool has_marks(const struct rw_shapes *s, uint32_t node, struct rw_span32 marks)
{
    const struct rw_span32 own = s->nodes[node].marks;
    return own.n == marks.n && s->bytes[own.at] == s->bytes[marks.at] &&
           (own.n == 1 || memcmp(s->bytes + own.at, s->bytes + marks.at, own.n) == 0);
}

/* 0: there is none. */
static uint32_t child_of(struct rw_shapes *s, uint32_t parent, struct rw_span32 marks, bool may_add)
{
    const uint64_t hash =
        rw_span_hash((uint64_t)parent << 32, s->bytes + marks.at, marks.n) >> (64 - SLOT_BITS);
    for (unsigned probe = 0; probe < PROBES_MAX; probe++) {
        uint16_t *slot = &s->slots[(hash + probe) % (1 << SLOT_BITS)];
        if (!*slot && may_add && s->n_nodes < NODES_MAX) {
            *slot = (uint16_t)s->n_nodes++;
            s->nodes[*slot] = (struct rw_shape_node){
                .marks = marks, .parent = parent, .depth = (uint16_t)(s->nodes[parent].depth + 1)};
        }
        if (!*slot || (s->nodes[*slot].parent == parent && has_marks(s, *slot, marks)))
            return *slot;
    }
    return 0;
}

void rw_shapes_add(struct rw_shapes *s, unsigned role, struct rw_slice text)
{
    struct rw_shaped_text *t = &s->texts[s->n_texts++];
    *t = (struct rw_shaped_text){.places = (uint32_t)s->n_starts,
                                 .node = role,
                                 .shape = text.p != NULL,
                                 .role = (uint16_t)role};
    if (!text.p)
        return;
    t->span = (struct rw_span32){(uint32_t)(text.p - s->bytes), (uint32_t)text.n};
    const size_t nodes_max = s->n_nodes + NEW_NODES_PER_TEXT;
    const uint32_t end = t->span.at + t->span.n;
    uint32_t at = s->starts[s->n_starts++] = t->span.at, node = role;
    while (s->nodes[node].depth < DEPTH_MAX && s->n_starts < WORDS_MAX &&
           (at = end_of_run(s->bytes, at, end, true)) < end) {
        const struct rw_span32 marks = {at, end_of_run(s->bytes, at, end, false) - at};
        uint32_t child = s->nodes[node].last_child;
        if (!child || !has_marks(s, child, marks))
            child = s->nodes[node].last_child = child_of(s, node, marks, s->n_nodes < nodes_max);
        if (!child)
            break;
        node = child;
        at = s->starts[s->n_starts++] = marks.at + marks.n;
    }
    t->node = node;
    s->nodes[node].texts++;
}

void rw_shapes_settle(struct rw_shapes *s)
{
    for (size_t i = s->n_nodes; i-- > RW_ROLES;) { /* a child comes after its parent */
        struct rw_shape_node *node = &s->nodes[i];
        if (node->texts < TEXTS_PER_SHAPE_MIN) {
            s->nodes[node->parent].texts += node->texts;
            node->texts = 0;
        }
    }
    for (size_t i = 0; i < s->n_nodes; i++) {
        struct rw_shape_node *node = &s->nodes[i];
        node->shape = node->texts ? (uint16_t)++s->n_shapes : s->nodes[node->parent].shape;
    }
    for (struct rw_shaped_text *t = s->texts; t < s->texts + s->n_texts; t++)
        if (t->shape)
            t->shape = s->nodes[t->node].shape;
}
