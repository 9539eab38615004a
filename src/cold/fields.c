/*
 * Turns the words of each shape into fields, and the fields into columns. A *place* is one word of
 * all texts of a shape; the last place is the rest of each text.
 *
 *   1. A place that is the same in all texts is no field: it stays in the shape.
 *   2. So do letters around a number that all texts share, as in web7 and 12ms.
 *   3. Neighbours that depend on each other, as the words of a message do, become one field.
 *   4. Fields of one sort behind the same text share a column, also across shapes. So the times of
 *      all lines stay in their order, where their differences are small.
 *
 * The reader knows none of this: it gets texts and columns in turn.
 */
#include <math.h>
#include "base/text.h"
#include "cold/shapes.h"

enum {
    NAME_BYTES_MIN = 4,           /* less text before a field does not tell what it is */
    DICTIONARY_BITS_PER_BYTE = 3, /* about what zstd leaves of it */
    PROBES_MAX = 8,
    COLUMN_BITS = 14
};

enum sort { WORDS, DIGITS, HEX_DIGITS };

struct field {
    uint32_t first, last; /* places */
    uint32_t marks;       /* bytes between its last place and the next; 0: there is no next */
    uint32_t left, right; /* bytes at its ends that stay in the shape */
    uint32_t column;
    enum sort sort;
};

struct shape {
    const struct rw_shape_node *node;
    const struct rw_shaped_text **texts;
    struct field *fields;
    uint32_t n_texts, n_fields;
};

struct column {
    uint64_t key;
    const struct shape *last_user;
    uint32_t at, n; /* among the values of all */
};

struct tally {
    uint32_t hash, count;
};

struct planner {
    const struct rw_shapes *s;
    struct rw_arena *arena;
    struct shape *shapes; /* from 1 */
    struct column *columns;
    size_t n_columns;
    uint32_t *column_slots; /* a column's number + 1 */
    /* For each text of a shape: hashes of the last field, of the next place, and of both. */
    uint64_t *of_field, *of_place, *of_both;
    struct tally *tallies;
};

static inline struct rw_span32 value_of(const struct rw_shapes *s, const struct rw_shaped_text *t,
                                        const struct field *f)
{
    const uint32_t *starts = s->starts + t->places;
    const uint32_t at = starts[f->first] + f->left;
    const uint32_t end = f->marks ? starts[f->last + 1] - f->marks : t->span.at + t->span.n;
    return (struct rw_span32){at, end - f->right - at};
}

/* ---- one place ---- */

/* Sets what all values share at their ends. False: they are all the same. */
static bool find_shared_ends(const struct rw_shapes *s, const struct shape *shape, struct field *f)
{
    const struct rw_span32 first = value_of(s, shape->texts[0], f);
    const char *a = (const char *)s->bytes + first.at;
    uint32_t left = first.n, right = first.n, shortest = first.n;
    bool varies = false;
    for (size_t i = 1; i < shape->n_texts; i++) {
        const struct rw_span32 v = value_of(s, shape->texts[i], f);
        const char *b = (const char *)s->bytes + v.at;
        uint32_t k = 0;
        if (!varies && v.n == first.n && memcmp(a, b, v.n) == 0)
            continue;
        varies = true;
        shortest = v.n < shortest ? v.n : shortest;
        while (k < left && k < v.n && a[k] == b[k])
            k++;
        left = k;
        for (k = 0; k < right && k < v.n && a[first.n - 1 - k] == b[v.n - 1 - k];)
            k++;
        right = k;
    }
    while (left > 0 && rw_text_is_digit(a[left - 1]))
        left--;
    while (right > 0 && rw_text_is_digit(a[first.n - right]))
        right--;
    if (left + right < shortest) {
        f->left = left;
        f->right = right;
    }
    return varies;
}

static enum sort sort_of(const struct rw_shapes *s, const struct shape *shape,
                         const struct field *f)
{
    const uint32_t width = value_of(s, shape->texts[0], f).n;
    bool digits = true, hex = true;
    for (size_t i = 0; i < shape->n_texts && (digits || hex); i++) {
        const struct rw_span32 v = value_of(s, shape->texts[i], f);
        digits &= v.n > 0;
        hex &= v.n == width;
        for (const uint8_t *p = s->bytes + v.at; p < s->bytes + v.at + v.n; p++) {
            const bool is_digit = (uint8_t)(*p - '0') < 10;
            digits &= is_digit;
            hex &= is_digit | ((uint8_t)((*p | 32) - 'a') < 6);
        }
    }
    return digits ? DIGITS : hex ? HEX_DIGITS : WORDS;
}

/* ---- neighbours ---- */

/* About what values with these hashes take as a dictionary and references to it. */
static double bits_of(const struct planner *p, const struct shape *shape, const struct field *f,
                      const uint64_t *hashes)
{
    const size_t n = shape->n_texts;
    const unsigned bits = 65 - (unsigned)__builtin_clzll(n);
    uint64_t dictionary_bytes = 0;
    double sum = (double)n * log2((double)n);
    memset(p->tallies, 0, sizeof(*p->tallies) << bits);
    for (size_t i = 0; i < n; i++) {
        const uint32_t hash = (uint32_t)(hashes[i] >> 16);
        struct tally *t = &p->tallies[hashes[i] >> (64 - bits)];
        for (unsigned probe = 0; probe < PROBES_MAX && t->count && t->hash != hash; probe++)
            t++;
        t->hash = hash;
        if (t->count++ == 0)
            dictionary_bytes += value_of(p->s, shape->texts[i], f).n + 1;
    }
    for (const struct tally *t = p->tallies; t < p->tallies + (1 << bits); t++)
        if (t->count > 1)
            sum -= t->count * log2(t->count);
    memset(p->tallies + (1 << bits), 0, PROBES_MAX * sizeof(*p->tallies));
    /* Numbers need no dictionary. */
    return sum + (f->sort == WORDS ? DICTIONARY_BITS_PER_BYTE : 1) * (double)dictionary_bytes;
}

static void exchange(uint64_t **a, uint64_t **b)
{
    uint64_t *was = *a;
    *a = *b;
    *b = was;
}

/* Adds the place as a field, or to the last one. *bits are those of the last field. */
static void add_place(struct planner *p, struct shape *shape, const struct field *place,
                      double *bits)
{
    for (size_t i = 0; i < shape->n_texts; i++) {
        const struct rw_span32 v = value_of(p->s, shape->texts[i], place);
        p->of_place[i] = rw_span_hash(0, p->s->bytes + v.at, v.n);
    }
    const double alone = bits_of(p, shape, place, p->of_place);
    if (shape->n_fields > 0) {
        struct field *last = &shape->fields[shape->n_fields - 1];
        const struct field both = {
            .first = last->first, .last = place->last, .marks = place->marks};
        for (size_t i = 0; i < shape->n_texts; i++)
            p->of_both[i] = rw_span_hash(p->of_field[i], (const uint8_t *)&p->of_place[i], 7);
        const double together = bits_of(p, shape, &both, p->of_both);
        if (together < *bits + alone) {
            *last = both;
            *bits = together;
            exchange(&p->of_field, &p->of_both);
            return;
        }
    }
    shape->fields[shape->n_fields++] = *place;
    *bits = alone;
    exchange(&p->of_field, &p->of_place);
}

static bool find_fields(struct planner *p, struct shape *shape)
{
    const uint32_t places = shape->node->depth + 1u;
    double bits = 0;
    struct field *all = shape->fields = rw_arena_array(p->arena, places, sizeof(*all));
    if (!all)
        return false;
    for (const struct rw_shape_node *n = shape->node; n->depth; n = &p->s->nodes[n->parent])
        all[n->depth - 1].marks = n->marks.n;
    for (uint32_t i = 0; i < places; i++) {
        struct field place = {.first = i, .last = i, .marks = all[i].marks};
        if (!find_shared_ends(p->s, shape, &place))
            continue;
        place.sort = sort_of(p->s, shape, &place);
        if (place.sort == WORDS)
            place.left = place.right = 0;
        add_place(p, shape, &place, &bits);
    }
    return true;
}

/* ---- columns ---- */

/* What the shape has before field i; behind the last one for i == n_fields. */
static struct rw_span32 text_before(const struct rw_shapes *s, const struct shape *shape, size_t i)
{
    const struct rw_shaped_text *t = shape->texts[0];
    const struct rw_span32 last =
        i ? value_of(s, t, &shape->fields[i - 1]) : (struct rw_span32){t->span.at, 0};
    const uint32_t end =
        i < shape->n_fields ? value_of(s, t, &shape->fields[i]).at : t->span.at + t->span.n;
    return (struct rw_span32){last.at + last.n, end - last.at - last.n};
}

static uint32_t column_of(struct planner *p, const struct shape *shape, uint64_t key)
{
    uint32_t *slot = &p->column_slots[key >> (64 - COLUMN_BITS)];
    for (unsigned probe = 0; *slot && probe < PROBES_MAX; probe++, slot++) {
        const struct column *c = &p->columns[*slot - 1];
        if (c->key == key && c->last_user != shape)
            return *slot - 1;
    }
    p->columns[p->n_columns] = (struct column){.key = key};
    *slot = (uint32_t)++p->n_columns;
    return *slot - 1;
}

static void choose_columns(struct planner *p, const struct shape *shape)
{
    uint64_t key = 0;
    for (size_t i = 0; i < shape->n_fields; i++) {
        struct field *f = &shape->fields[i];
        const struct rw_span32 name = text_before(p->s, shape, i);
        const uint64_t width = f->sort == HEX_DIGITS ? value_of(p->s, shape->texts[0], f).n : 0;
        const uint64_t sort = width << 40 | (uint64_t)f->sort << 32 | shape->texts[0]->role << 24;
        key =
            rw_span_hash((name.n < NAME_BYTES_MIN ? key : 0) ^ sort, p->s->bytes + name.at, name.n);
        f->column = column_of(p, shape, key);
        p->columns[f->column].last_user = shape;
        p->columns[f->column].n += shape->n_texts;
    }
}

static bool write_columns(struct planner *p, void (*give_way)(void), struct rw_columns_out *o)
{
    const struct rw_shapes *s = p->s;
    uint32_t total = 0;
    for (struct column *c = p->columns; c < p->columns + p->n_columns; c++) {
        c->at = total;
        total += c->n;
    }
    struct rw_span32 *values = rw_arena_alloc(p->arena, (total + 1) * sizeof(*values));
    if (!values)
        return false;
    for (const struct rw_shaped_text *t = s->texts; t < s->texts + s->n_texts; t++) {
        const struct shape *shape = &p->shapes[t->shape];
        for (size_t i = 0; i < shape->n_fields; i++)
            values[p->columns[shape->fields[i].column].at++] = value_of(s, t, &shape->fields[i]);
    }
    rw_count_write(o, p->n_columns);
    rw_count_write(o, total);
    for (const struct column *c = p->columns; c < p->columns + p->n_columns; c++) {
        give_way();
        rw_count_write(o, c->n);
        rw_column_write(o, s->bytes, values + c->at - c->n, c->n);
    }
    return true;
}

static void write_shape(const struct rw_shapes *s, const struct shape *shape,
                        struct rw_columns_out *o)
{
    rw_count_write(o, shape->n_fields);
    for (size_t i = 0; i <= shape->n_fields; i++) {
        const struct rw_span32 text = text_before(s, shape, i);
        rw_count_write(o, text.n);
        rw_buf_add(&o->texts, s->bytes + text.at, text.n);
        if (i < shape->n_fields)
            rw_count_write(o, shape->fields[i].column);
    }
}

/* ---- all together ---- */

static bool gather_texts(struct planner *p)
{
    const struct rw_shapes *s = p->s;
    size_t most = 1, places = 1;
    p->shapes = rw_arena_array(p->arena, s->n_shapes + 1, sizeof(*p->shapes));
    for (const struct rw_shape_node *n = s->nodes; p->shapes && n < s->nodes + s->n_nodes; n++) {
        if (!n->texts)
            continue;
        p->shapes[n->shape].node = n;
        p->shapes[n->shape].texts = rw_arena_alloc(p->arena, n->texts * sizeof(void *));
        if (!p->shapes[n->shape].texts)
            return false;
        most = n->texts > most ? n->texts : most;
        places += n->depth + 1u;
    }
    for (const struct rw_shaped_text *t = s->texts; p->shapes && t < s->texts + s->n_texts; t++)
        if (t->shape)
            p->shapes[t->shape].texts[p->shapes[t->shape].n_texts++] = t;
    p->columns = rw_arena_alloc(p->arena, places * sizeof(*p->columns));
    p->column_slots =
        rw_arena_array(p->arena, (1 << COLUMN_BITS) + PROBES_MAX, sizeof(*p->column_slots));
    p->tallies = rw_arena_array(p->arena, 4 * most + PROBES_MAX, sizeof(*p->tallies));
    p->of_field = rw_arena_alloc(p->arena, 3 * most * sizeof(*p->of_field));
    if (!p->shapes || !p->columns || !p->column_slots || !p->tallies || !p->of_field)
        return false;
    p->of_place = p->of_field + most;
    p->of_both = p->of_place + most;
    return true;
}

int rw_fields_write(const struct rw_shapes *s, struct rw_arena *arena, void (*give_way)(void),
                    struct rw_columns_out *o)
{
    struct planner p = {.s = s, .arena = arena};
    size_t n_fields = 0;
    if (!gather_texts(&p))
        return RW_E_NOMEM;
    for (size_t i = 1; i <= s->n_shapes; i++) {
        give_way();
        if (!find_fields(&p, &p.shapes[i]))
            return RW_E_NOMEM;
        choose_columns(&p, &p.shapes[i]);
        n_fields += p.shapes[i].n_fields;
    }
    if (!write_columns(&p, give_way, o))
        return RW_E_NOMEM;
    rw_count_write(o, s->n_shapes);
    rw_count_write(o, n_fields);
    for (size_t i = 1; i <= s->n_shapes; i++)
        write_shape(s, &p.shapes[i], o);
    return RW_OK;
}
