/*
 * Whether one Protobuf schema reads another's data, by the rules that Confluent documents. Messages
 * match by name, also the imported ones, and fields by number. Since a field may not change to
 * another message, each pair of messages is compared once and nothing recurses but into maps.
 */
#include "base/mem.h"
#include "serde/protobuf.h"

#define STR(s) (int)(s).n, (s).p

struct comparison {
    const struct rw_proto_type *reader, *writer;
    struct rw_buf *reasons;
};

static void object(const struct comparison *c, const struct rw_proto_field *f, const char *why)
{
    rw_buf_printf(c->reasons, "field %u (%.*s) of %.*s %s\n", f->number, STR(f->name),
                  STR(c->reader->name), why);
}

static void add_type(struct rw_buf *out, const struct rw_proto_field *f, bool with_entry)
{
    if (with_entry && rw_proto_is_map(f)) {
        rw_buf_add_str(out, "map<");
        add_type(out, &f->of->fields[0], false);
        rw_buf_add_str(out, ", ");
        add_type(out, &f->of->fields[1], false);
        rw_buf_add_str(out, ">");
        return;
    }
    rw_buf_add_str(out, f->repeated ? "repeated " : "");
    rw_buf_add_str(out, f->kind == RW_PROTO_GROUP ? "group " : "");
    if (f->of)
        rw_buf_add(out, f->of->name.p, (size_t)f->of->name.n);
    else
        rw_buf_add_str(out, rw_proto_kinds[f->kind].name);
}

static bool values_match(const struct rw_proto_field *r, const struct rw_proto_field *w)
{
    if (rw_proto_kinds[r->kind].family != rw_proto_kinds[w->kind].family)
        return false;
    if (rw_proto_is_numeric(r))
        return r->repeated == w->repeated;
    return !rw_proto_is_message(r) || rw_str_eq(r->of->name, w->of->name);
}

/* A map's entry is named after its field, which may be renamed. On the wire, a map is a list of
 * messages with a key and a value. */
static bool types_match(const struct rw_proto_field *r, const struct rw_proto_field *w)
{
    if (!rw_proto_is_map(r) && !rw_proto_is_map(w))
        return values_match(r, w);
    if (r->kind != w->kind || !r->repeated || !w->repeated)
        return false;
    for (unsigned number = 1; number <= 2; number++) {
        const struct rw_proto_field *of_r = rw_proto_find_field(r->of, number);
        const struct rw_proto_field *of_w = rw_proto_find_field(w->of, number);
        if (!of_r || !of_w || !values_match(of_r, of_w))
            return false;
    }
    return true;
}

static void compare_fields(const struct comparison *c)
{
    for (size_t i = 0; i < c->reader->n_fields; i++) {
        const struct rw_proto_field *r = &c->reader->fields[i];
        const struct rw_proto_field *w = rw_proto_find_field(c->writer, r->number);
        if (r->required && !(w && w->required))
            object(c, r, "is required by the reader, but the writer need not write it");
        if (w && !types_match(r, w)) {
            rw_buf_printf(c->reasons, "field %u (%.*s) of %.*s is read as ", r->number,
                          STR(r->name), STR(c->reader->name));
            add_type(c->reasons, r, true);
            rw_buf_add_str(c->reasons, ", but written as ");
            add_type(c->reasons, w, true);
            rw_buf_add_str(c->reasons, "\n");
        }
    }
    for (size_t i = 0; i < c->writer->n_fields; i++) {
        const struct rw_proto_field *w = &c->writer->fields[i];
        if (w->required && !rw_proto_find_field(c->reader, w->number))
            object(c, w, "is required by the writer, but the reader lacks it");
    }
}

/* What is known of a oneof of one side. */
struct oneof {
    bool has_partner, has_old_field;
    int32_t partner; /* the same oneof on the other side */
};

static void pair(struct oneof *of_reader, int32_t r, struct oneof *of_writer, int32_t w)
{
    if (of_reader[r].has_partner || of_writer[w].has_partner)
        return;
    of_reader[r] = (struct oneof){.has_partner = true, .partner = w};
    of_writer[w] = (struct oneof){.has_partner = true, .partner = r};
}

/* By name, or after a renaming by a field that both have. */
static void pair_oneofs(const struct comparison *c, struct oneof *of_reader,
                        struct oneof *of_writer)
{
    for (size_t i = 0; i < c->reader->oneofs.n; i++) {
        const struct rw_proto_name *same =
            rw_proto_find_name(c->writer->oneofs, c->reader->oneofs.at[i].name);
        if (same)
            pair(of_reader, (int32_t)i, of_writer, (int32_t)(same - c->writer->oneofs.at));
    }
    for (size_t i = 0; i < c->reader->n_fields; i++) {
        const struct rw_proto_field *r = &c->reader->fields[i];
        const struct rw_proto_field *w = rw_proto_find_field(c->writer, r->number);
        if (w && r->oneof >= 0 && w->oneof >= 0)
            pair(of_reader, r->oneof, of_writer, w->oneof);
    }
}

static int compare_oneofs(const struct comparison *c)
{
    if (!c->reader->oneofs.n)
        return RW_OK;
    struct oneof *of_reader =
        rw_zalloc((c->reader->oneofs.n + c->writer->oneofs.n) * sizeof(*of_reader));
    if (!of_reader)
        return RW_E_NOMEM;
    struct oneof *of_writer = of_reader + c->reader->oneofs.n;
    pair_oneofs(c, of_reader, of_writer);
    for (size_t i = 0; i < c->writer->n_fields; i++) {
        const struct rw_proto_field *w = &c->writer->fields[i];
        const struct rw_proto_field *r = rw_proto_find_field(c->reader, w->number);
        const int32_t read_in = r ? r->oneof : -1;
        if (w->oneof >= 0 && of_writer[w->oneof].has_partner) {
            if (of_writer[w->oneof].partner != read_in)
                object(c, w, "is in a oneof of the writer, but missing from the reader's");
        } else if (read_in >= 0) {
            if (of_reader[read_in].has_partner)
                object(c, r, "has moved into a oneof that the writer has without it");
            else if (of_reader[read_in].has_old_field)
                object(c, r, "has moved into a new oneof with a field that is written beside it");
            of_reader[read_in].has_old_field = true;
        }
    }
    rw_free(of_reader);
    return RW_OK;
}

static int compare_messages(const struct rw_proto_file *reader, const struct rw_proto_file *writer,
                            struct rw_buf *reasons)
{
    int rc = RW_OK;
    for (size_t i = 0; i < writer->type_names.n && rc == RW_OK; i++) {
        const struct rw_proto_type *w = &writer->types[writer->type_names.at[i].number];
        const struct comparison c = {rw_proto_find_message(reader, w->name), w, reasons};
        if (w->shape == RW_PROTO_AS_MAP_ENTRY)
            continue;
        if (c.reader) {
            compare_fields(&c);
            rc = compare_oneofs(&c);
        } else if (w->is_own) {
            rw_buf_printf(reasons, "the reader lacks the writer's message %.*s\n", STR(w->name));
        }
    }
    return rc;
}

int rw_proto_reads(const void *reader, const void *writer, struct rw_buf *reasons,
                   struct rw_err *ret_err)
{
    const struct rw_proto_file *r = reader, *w = writer;
    (void)ret_err;
    if (rw_str_eq(r->package, w->package))
        return compare_messages(r, w, reasons);
    rw_buf_printf(reasons, "the reader's package is \"%.*s\", but the writer's is \"%.*s\"\n",
                  STR(r->package), STR(w->package));
    return RW_OK;
}
