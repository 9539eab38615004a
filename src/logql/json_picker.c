/* See json_picker.h. */
#include "logql/json_picker.h"

#include "base/mem.h"
#include "line/wrapper.h"
#include "logql/label_name.h"

/* The depth stays below the one that rw_shape_read() assumes for arrays. */
enum { DEPTH_MAX = RW_JSON_SCAN_DEPTH / 4, NEW_SHAPE_MISSES = 16 };

void rw_logql_picker_deinit(struct rw_logql_picker *p)
{
    rw_free(p->shape);
}

/* `name` is null for a member outside the projection. */
static bool parse_value(struct rw_logql_picker *p, struct rw_json_scan *scan, struct rw_str name)
{
    struct rw_logql_picks *picks = &p->parsed;
    struct rw_json_value v;
    if (rw_json_next(scan, &v) != RW_OK || picks->n == RW_LOGQL_PROJECTION_MAX)
        return false;
    const bool is_null = v.kind == RW_JSON_NULL;
    if (name.p)
        picks->at[picks->n++] = (struct rw_logql_pick){.name = name,
                                                       .text = is_null ? RW_STR_LIT("") : v.text,
                                                       .escapes = v.escapes,
                                                       .is_null = is_null,
                                                       .is_array = v.kind == RW_JSON_ARRAY,
                                                       .field = p->n_fields};
    else
        picks->n_skipped++;
    if (p->n_fields < RW_SHAPE_FIELDS_MAX)
        p->fields[p->n_fields] = (struct rw_search_field){RW_STR_LIT(""), v.text, RW_SEARCH_JSON};
    p->n_fields += !is_null;
    return true;
}

static bool parse_line(struct rw_logql_picker *p, const struct rw_logql_projection *projection,
                       struct rw_str line)
{
    char path[RW_LOGQL_NAME_BYTES_MAX];
    int32_t prefix_bytes[DEPTH_MAX + 1] = {0}; /* of `path`, by depth */
    struct rw_json_scan scan = rw_json_scan(line, NULL);
    const unsigned outside = scan.depth++;
    p->parsed.n = p->parsed.n_skipped = p->n_fields = 0;
    while (scan.depth > outside) {
        struct rw_json_value key;
        const int rc = rw_json_next_name(&scan, &key);
        const int32_t prefix = prefix_bytes[scan.depth];
        if (rc == RW_E_NOT_FOUND) {
            scan.depth--;
            continue;
        }
        if (rc || key.escapes || key.text.n == 0 || scan.depth == DEPTH_MAX ||
            prefix + 1 + key.text.n >= RW_LOGQL_NAME_BYTES_MAX)
            return false;
        const struct rw_str name = rw_logql_extend_name(path, prefix, key.text);
        if (scan.at < scan.end && *scan.at == '{') {
            prefix_bytes[++scan.depth] = name.n;
            scan.begun = false;
        } else if (!parse_value(p, &scan, rw_logql_projection_find(projection, name))) {
            return false;
        }
    }
    return true;
}

static bool read_by_shape(struct rw_logql_picker *p, struct rw_str line)
{
    if (!p->shape || !rw_shape_read(p->shape, line, p->fields))
        return false;
    for (size_t i = 0; i < p->of_shape.n; i++) {
        struct rw_logql_pick *pick = &p->of_shape.at[i];
        if (pick->is_null)
            continue;
        pick->text = p->fields[pick->field].value;
        pick->escapes = false;
        pick->is_array = !p->shape->fields[pick->field].is_string && pick->text.p[0] == '[';
    }
    return true;
}

bool rw_logql_picker_look_ahead(struct rw_logql_picker *p, struct rw_str line)
{
    p->ahead = p->is_bare && read_by_shape(p, line) ? line : RW_STR_NULL;
    return p->ahead.p != NULL;
}

const struct rw_logql_picks *rw_logql_pick(struct rw_logql_picker *p,
                                           const struct rw_logql_projection *projection,
                                           struct rw_str line)
{
    const bool is_read = p->ahead.p && p->ahead.p == line.p && p->ahead.n == line.n;
    p->ahead = RW_STR_NULL;
    if (is_read || read_by_shape(p, line)) {
        p->misses -= p->misses > 0;
        return &p->of_shape;
    }
    if (!parse_line(p, projection, line))
        return NULL;
    if (++p->misses == NEW_SHAPE_MISSES) {
        rw_free(p->shape);
        p->shape = rw_shape_new(line, p->fields, p->n_fields);
        p->of_shape = p->parsed;
        p->is_bare = !rw_line_may_hold_line(line);
        p->misses = 0;
    }
    return &p->parsed;
}
