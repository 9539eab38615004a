/*
 * "Schema Resolution", with the verdicts of Apache Avro's SchemaCompatibility: names match without
 * their namespace, and logical types do not count.
 */
#include "serde/avro.h"

#include "serde/comparison.h"

static bool names_match(struct rw_comparison *c, const struct rw_avro_type *r,
                        const struct rw_avro_type *w)
{
    if (rw_str_eq(r->name.name, w->name.name))
        return true;
    const struct rw_tree *aliases = rw_tree_get(r->source, "aliases");
    for (uint32_t i = 0; aliases && i < aliases->n && rw_comparison_spend(c, 1); i++)
        if (rw_avro_name_eq(rw_avro_name_in(r->name.space, aliases->items[i].text), w->name))
            return true;
    return false;
}

static bool is_text(const struct rw_avro_type *t)
{
    return t->kind == RW_AVRO_BYTES || t->kind == RW_AVRO_STRING;
}

/* Whatever is inside. */
static bool types_match(struct rw_comparison *c, const struct rw_avro_type *r,
                        const struct rw_avro_type *w)
{
    if (r->kind == w->kind)
        return r->kind < RW_AVRO_RECORD || names_match(c, r, w);
    return (w->kind >= RW_AVRO_INT && w->kind < r->kind && r->kind <= RW_AVRO_DOUBLE) ||
           (is_text(r) && is_text(w));
}

static bool type_reads(struct rw_comparison *c, const struct rw_avro_type *r,
                       const struct rw_avro_type *w, const struct rw_place *place);

static bool field_reads(struct rw_comparison *c, const struct rw_avro_member *field,
                        const struct rw_avro_type *w, const struct rw_place *record)
{
    const struct rw_place place = {record, field->name, 0};
    const struct rw_tree *aliases = rw_tree_get(field->source, "aliases");
    const struct rw_avro_member *written = rw_avro_member(w, field->name);
    for (uint32_t i = 0; aliases && i < aliases->n && rw_comparison_spend(c, 1); i++) {
        const struct rw_avro_member *other = rw_avro_member(w, aliases->items[i].text);
        if (other && written && other != written)
            return rw_comparison_fault(
                c, &place,
                "the reader's field matches both %.*s and %.*s of the writer; remove an alias",
                written->name.n, written->name.p, other->name.n, other->name.p);
        written = other ? other : written;
    }
    if (written)
        return type_reads(c, field->type, written->type, &place);
    return field->fallback ||
           rw_comparison_fault(c, &place,
                               "the writer lacks this field, so the reader's needs a default, or "
                               "its former name as an alias");
}

static bool symbols_read(struct rw_comparison *c, const struct rw_avro_type *r,
                         const struct rw_avro_type *w, const struct rw_place *place)
{
    bool reads = true;
    if (rw_tree_string(r->source, "default").n >= 0)
        return true;
    for (uint32_t i = 0; i < w->n; i++)
        if (!rw_avro_member(r, w->members[i].name))
            reads = rw_comparison_fault(
                c, place, "the reader's enum %.*s lacks the symbol %.*s, and has no default",
                r->name.name.n, r->name.name.p, w->members[i].name.n, w->members[i].name.p);
    return reads;
}

static bool a_branch_reads(struct rw_comparison *c, const struct rw_avro_type *r,
                           const struct rw_avro_type *w, const struct rw_place *place)
{
    const struct rw_avro_type *last = NULL;
    for (uint32_t i = 0; i < r->n; i++) {
        if (!types_match(c, r->members[i].type, w))
            continue;
        c->trying++;
        const bool reads = last && type_reads(c, last, w, place);
        c->trying--;
        if (reads)
            return true;
        last = r->members[i].type;
    }
    const struct rw_avro_name name = rw_avro_name_of(w);
    return last
               ? type_reads(c, last, w, place)
               : rw_comparison_fault(c, place,
                                     "the reader's union has no branch for the writer's %.*s%s%.*s",
                                     RW_AVRO_NAME(name));
}

static bool insides_read(struct rw_comparison *c, const void *reader, const void *writer,
                         const struct rw_place *place)
{
    const struct rw_avro_type *r = reader, *w = writer;
    const struct rw_place item = {place, RW_STR_NULL, -1};
    bool reads = true;
    if (!rw_comparison_spend(c, (uint64_t)r->n + w->n))
        return false;
    if (w->kind == RW_AVRO_UNION) {
        for (uint32_t i = 0; i < w->n; i++)
            reads &= type_reads(c, r, w->members[i].type, place);
    } else if (r->kind == RW_AVRO_RECORD) {
        for (uint32_t i = 0; i < r->n; i++)
            reads &= field_reads(c, &r->members[i], w, place);
    } else if (r->kind == RW_AVRO_ENUM) {
        reads = symbols_read(c, r, w, place);
    } else if (r->kind == RW_AVRO_FIXED) {
        reads =
            r->size == w->size ||
            rw_comparison_fault(c, place, "the reader's fixed has %u bytes, and the writer's %u",
                                r->size, w->size);
    } else {
        reads = type_reads(c, r->members[0].type, w->members[0].type, &item);
    }
    return reads;
}

static bool type_reads(struct rw_comparison *c, const struct rw_avro_type *r,
                       const struct rw_avro_type *w, const struct rw_place *place)
{
    if (r == w)
        return true;
    if (w->kind == RW_AVRO_UNION)
        return rw_comparison_pair(c, insides_read, r, w, place);
    if (r->kind == RW_AVRO_UNION)
        return rw_comparison_spend(c, r->n / 4) && a_branch_reads(c, r, w, place);
    if (types_match(c, r, w))
        return r->kind <= RW_AVRO_STRING || rw_comparison_pair(c, insides_read, r, w, place);
    if (r->kind == w->kind)
        return rw_comparison_fault(
            c, place, "the reader's %s %.*s needs the writer's name %.*s%s%.*s as an alias",
            rw_avro_kind_names[r->kind], r->name.name.n, r->name.name.p, RW_AVRO_NAME(w->name));
    return rw_comparison_fault(c, place, "the reader's %s cannot read the writer's %s",
                               rw_avro_kind_names[r->kind], rw_avro_kind_names[w->kind]);
}

int rw_avro_reads(const void *reader, const void *writer, struct rw_buf *reasons,
                  struct rw_err *ret_err)
{
    const struct rw_avro *r = reader, *w = writer;
    struct rw_comparison c = {.reasons = reasons};
    (void)type_reads(&c, r->top, w->top, NULL);
    return rw_comparison_end(&c, ret_err);
}
