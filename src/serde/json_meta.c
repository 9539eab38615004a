/* See json_meta.h. The JSON in this file has ' in place of ". */
#include "serde/json_meta.h"

#include "base/assert.h"
#include "base/text.h"

#define SCHEMA            "{'$ref':'#'}"
#define TYPE(name)        "{'type':'" name "'}"
#define MAP_OF(rule)      "{'type':'object','additionalProperties':" rule "}"
#define EITHER(a, b)      "{'anyOf':[" a "," b "]}"
#define SET_OF(rule, min) "{'type':'array','uniqueItems':true,'minItems':" #min ",'items':" rule "}"
#define NAMES(min)        SET_OF(TYPE("string"), min)
#define MATCHING(pattern) "{'type':'string','pattern':'" pattern "'}"
#define SCHEMAS           "{'type':'array','minItems':1,'items':" SCHEMA "}"
#define COUNT             "{'type':'integer','minimum':0}"
#define TYPE_NAME         "{'enum':['null','boolean','integer','number','string','array','object']}"

/* In the drafts from `first` to `last`, each of the names has this rule. */
struct row {
    int first, last;
    const char *names, *rule;
};

static const struct row keywords[] = {
    {4, 4, "id", TYPE("string")},
    {4, 4, "exclusiveMinimum exclusiveMaximum", TYPE("boolean")},
    {4, 4, "additionalItems additionalProperties", EITHER(TYPE("boolean"), SCHEMA)},
    {4, 4, "required", NAMES(1)},
    {4, 4, "dependencies", MAP_OF(EITHER(SCHEMA, NAMES(1)))},
    {4, 4, "enum", SET_OF("{}", 1)},
    {4, 2019, "items", EITHER(SCHEMA, SCHEMAS)},
    {4, 2020, "$schema title description pattern format", TYPE("string")},
    {4, 2020, "default", "{}"},
    {4, 2020, "type", EITHER(TYPE_NAME, SET_OF(TYPE_NAME, 1))},
    {4, 2020, "multipleOf", "{'type':'number','exclusiveMinimum':0}"},
    {4, 2020, "minimum maximum", TYPE("number")},
    {4, 2020, "minLength maxLength minItems maxItems minProperties maxProperties", COUNT},
    {4, 2020, "uniqueItems", TYPE("boolean")},
    {4, 2020, "definitions properties patternProperties", MAP_OF(SCHEMA)},
    {4, 2020, "allOf anyOf oneOf", SCHEMAS},
    {4, 2020, "not", SCHEMA},
    {6, 7, "$id", TYPE("string")},
    {6, 2019, "additionalItems", SCHEMA},
    {6, 2020, "$ref", TYPE("string")},
    {6, 2020, "const", "{}"},
    {6, 2020, "enum examples", TYPE("array")},
    {6, 2020, "exclusiveMinimum exclusiveMaximum", TYPE("number")},
    {6, 2020, "additionalProperties contains propertyNames", SCHEMA},
    {6, 2020, "required", NAMES(0)},
    {6, 2020, "dependencies", MAP_OF(EITHER(SCHEMA, NAMES(0)))},
    {7, 2020, "$comment contentMediaType contentEncoding", TYPE("string")},
    {7, 2020, "readOnly writeOnly", TYPE("boolean")},
    {7, 2020, "if then else", SCHEMA},
    {2019, 2019, "$anchor", MATCHING("^[A-Za-z][-.:\\\\w]*$")},
    {2019, 2019, "$recursiveAnchor", TYPE("boolean")},
    {2019, 2020, "$id", MATCHING("^[^#]*#?$")},
    {2019, 2020, "$recursiveRef", TYPE("string")},
    {2019, 2020, "$vocabulary", MAP_OF(TYPE("boolean"))},
    {2019, 2020, "$defs dependentSchemas", MAP_OF(SCHEMA)},
    {2019, 2020, "dependentRequired", MAP_OF(NAMES(0))},
    {2019, 2020, "unevaluatedItems unevaluatedProperties contentSchema", SCHEMA},
    {2019, 2020, "minContains maxContains", COUNT},
    {2019, 2020, "deprecated", TYPE("boolean")},
    {2020, 2020, "$anchor $dynamicAnchor $recursiveAnchor", MATCHING("^[A-Za-z_][-.\\\\w]*$")},
    {2020, 2020, "$dynamicRef", TYPE("string")},
    {2020, 2020, "prefixItems", SCHEMAS},
    {2020, 2020, "items", SCHEMA},
    {0}};

/* Other schemas, such as those of OpenAPI 2 and AsyncAPI, refer to these by name. */
static const struct row definitions[] = {
    {4, 4, "positiveInteger positiveIntegerDefault0", COUNT},
    {4, 4, "stringArray", NAMES(1)},
    {4, 7, "schemaArray", SCHEMAS},
    {4, 7, "simpleTypes", TYPE_NAME},
    {6, 7, "nonNegativeInteger nonNegativeIntegerDefault0", COUNT},
    {6, 7, "stringArray", NAMES(0)},
    {0}};

int rw_json_meta_draft(struct rw_str address)
{
    static const struct {
        const char *path;
        int draft;
    } drafts[] = {{"draft-04/schema", 4},
                  {"draft-06/schema", 6},
                  {"draft-07/schema", 7},
                  {"draft/2019-09/schema", 2019},
                  {"draft/2020-12/schema", 2020}};
    if (!rw_text_skip(&address, "http://json-schema.org/") &&
        !rw_text_skip(&address, "https://json-schema.org/"))
        return 0;
    for (size_t i = 0; i < RW_COUNT(drafts); i++)
        if (rw_str_is(address, drafts[i].path))
            return drafts[i].draft;
    return 0;
}

static void add_member(struct rw_buf *out, const char *member, const struct row *row, int draft)
{
    const char *comma = "";
    rw_buf_printf(out, ",'%s':{", member);
    for (; row->names; row++) {
        if (draft < row->first || draft > row->last)
            continue;
        for (struct rw_str names = rw_str(row->names); names.n > 0; comma = ",") {
            const struct rw_str name = rw_text_cut(&names, ' ');
            rw_buf_printf(out, "%s'%.*s':%s", comma, name.n, name.p, row->rule);
        }
    }
    rw_buf_add_u8(out, '}');
}

void rw_json_meta_write(struct rw_str address, struct rw_buf *out)
{
    const int draft = rw_json_meta_draft(address);
    const size_t start = out->n;
    rw_buf_printf(out, "{'$id':'%.*s','type':%s", address.n, address.p,
                  draft == 4 ? "'object'" : "['object','boolean']");
    add_member(out, "properties", keywords, draft);
    add_member(out, "definitions", definitions, draft);
    if (draft == 4)
        rw_buf_add_str(
            out, ",'dependencies':{'exclusiveMinimum':['minimum'],'exclusiveMaximum':['maximum']}");
    rw_buf_add_u8(out, '}');
    for (size_t i = start; i < out->n; i++)
        if (out->p[i] == '\'')
            out->p[i] = '"';
}
