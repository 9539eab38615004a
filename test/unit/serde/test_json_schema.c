/* JSON Schema, through serde/schema.h. */
#include "schemas.h"

#define JSON             RW_SCHEMA_JSON
#define OPEN(properties) "{'type':'object','properties':{" properties "}}"
#define CLOSED(properties)                                                                         \
    "{'type':'object','additionalProperties':false,'properties':{" properties "}}"
#define META(path)       "{'$ref':'http://json-schema.org/" path "'}"
#define OPTIONAL(schema) "{'anyOf':[" schema ",{'type':'null'}]}"
#define TREE(type)                                                                                 \
    "{'$ref':'#/$defs/N','$defs':{'N':" CLOSED("'id':{'type':'" type                               \
                                               "'},'next':" OPTIONAL("{'$ref':'#/$defs/N'}")) "}}"
#define CONDITION                                                                                  \
    "{'if':{'required':['a']},'then':{'properties':{'b':{'pattern':'^x'}}},'"                      \
    "unevaluatedProperties':false}"

static void schemas_are_printed_or_refused(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"'string'", "not a string"},
        {OPEN("'a':{'type':'text'}"), "properties.a: \"type\" must be"},
        {"{'required':true}", "array of names"},
        {"{'minLength':-1}", "from 0 up"},
        {"{'pattern':'('}", "not a valid regular expression"},
        {"{'$ref':'#/$defs/a'}", "nothing at the $ref"},
        {"{'$ref':'https://example.org/a.json'}", "URLs are not fetched"}};
    for (size_t i = 0; i < RW_COUNT(cases); i++)
        expect_refused(JSON, cases[i][0], cases[i][1]);
    expect_printed(parsed(JSON, "{'z': 1, 'a': '\\u0041', 'z': 2}"), RW_SCHEMA_PLAIN,
                   "{'z':2,'a':'A'}");
    expect_printed(parsed(JSON, "{'z': 1, 'a': 2}"), RW_SCHEMA_NORMALIZED, "{'a':2,'z':1}");
}

static void references_are_found_by_name_or_id(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "{'$ref':'common.json#/models/a~1b'}",
        "{'$id':'https://example.org/x/y.json','$ref':'../ids.json#/$defs/id'}"};
    for (size_t i = 0; i < RW_COUNT(texts); i++) {
        struct rw_schema *s =
            parsed(JSON, "{'$id':'https://example.org/ids.json','$defs':{'id':{'type':'integer'}},"
                         "'models':{'a/b':{'$ref':'#/$defs/id'}}}");
        s = parsed_with(JSON, texts[i], "common.json", s);
        expect_encoding(s, "1", NULL);
        expect_encoding(s, "'a'", "does not allow a string");
        rw_schema_release(s);
    }
}

static void records_are_validated(void **state)
{
    (void)state;
    /* A schema, a value that it takes, one that it does not, and why. */
    static const char *const cases[][4] = {
        {TREE("integer"), "{'next':{'id':1.0}}", "{'next':{'id':1.5}}", "next.id: "},
        {TREE("integer"), "{}", "{'other':1}", "other: the schema does not allow"},
        {"{'required':['a']}", "{'a':null}", "{}", "a: the property is required"},
        {"{'maximum':18446744073709551615}", "18446744073709551615", "18446744073709551616",
         "maximum"},
        {"{'minimum':1,'exclusiveMinimum':true}", "1.01", "1", "minimum"},
        {"{'multipleOf':0.01}", "19.99", "19.999", "multipleOf"},
        {"{'maxLength':1,'pattern':'^[\\\\w-.\\\\u00f6]$'}", "'\xc3\xb6'", "'!'", "pattern"},
        {"{'enum':[{'a':1,'b':2}]}", "{'b':2.0,'a':1}", "{'a':1}", "enum"},
        {"{'prefixItems':[{'type':'string'}],'items':false}", "['a']", "['a',1]", "[1]: "},
        {"{'items':[{}],'additionalItems':{'type':'null'}}", "[1,null]", "[1,2]", "[1]: "},
        {"{'uniqueItems':true,'contains':{'const':1}}", "[1,2]", "[1,1e0]", "unique"},
        {"{'oneOf':[{'minimum':0},{'maximum':5}]}", "6", "3", "fits 2 branches"},
        {"{'dependencies':{'a':['b']}}", "{'b':1}", "{'a':1}", "b: "},
        {"{'not':{'type':'null'}}", "0", "null", "not"},
        {CONDITION, "{}", "{'b':'x'}", "b: "},
        {"{'$schema':'http://json-schema.org/draft-07/"
         "schema#','items':{'$ref':'#','type':'null'},'maxItems':1}",
         "[[1]]", "[[1,2]]", "maxItems"},
        {"true", "1", "1 2", "JSON"},
        {"{'pattern':'^\\\\p{Alnum}\\\\P{Digit}$'}", "'1a'", "'\xc3\xb6x'", "pattern"},
        {"{'pattern':'^[\\\\p{XDigit}-_]+\\\\Q[\\\\E\\\\p{Blank}$'}", "'f-_[ '", "'g[ '",
         "pattern"},
        {"{'pattern':'^\\\\p{IsGreek}\\\\p{Letter}$'}", "'\xce\xb1x'", "'xx'", "pattern"},
        {"{'not':{'type':'string','pattern':'\\\\p{InGreek}'}}", "1", "'a'", "cannot be checked"},
        {"{'pattern':'[\\\\p{Alnum}&&[^a]]'}", "'b'", "'a'", "pattern"},
        {"{'pattern':'^[a-z&&[^b]]+$'}", "'ac'", "'ab]'", "pattern"},
        {"{'pattern':'^[^[a-c]^&&[^b]]{2}$'}", "'bz'", "'b^'", "pattern"},
        {"{'pattern':'[\\\\p{L}&&\\\\p{ASCII}]'}", "'a'", "'1&\xc3\xa9'", "pattern"},
        {"{'pattern':'^[!&&*][[]&&[a]$'}", "'&[&&a'", "'a[&&a'", "pattern"},
        {"{'pattern':'^\\\\p{Lower}\\\\p{Alnum}$'}", "'\xc3\xa9x'", "'x\xc3\xa9'", "pattern"},
        {"{'pattern':'[\\\\p{Alnum}[_]]'}", "1", "'b'", "cannot be checked"},
        {"{'pattern':'\\\\p{javaJavaIdentifierStart}'}", "1", "'b'", "cannot be checked"},
        {"{'pattern':'^[\\\\p{Alpha}-_]+$'}", "'a-_'", "'1'", "pattern"},
        {"{'pattern':'^([a-z]|[0-9]|-){1,1024}$'}", "'a-1'", "'a_1'", "pattern"},
        {"{'pattern':'^(([)(]|\\\\)){2,900}?x){2,}$'}", "'()x)))x'", "'()x)x'", "pattern"},
        {"{'pattern':'^(a|b){1,5000}\\\\1$'}", "1", "'aa'", "cannot be checked"},
        {META("draft-04/schema#"), "{'not':{}}", "{'not':true}", "not: "},
        {META("draft-04/schema#/definitions/positiveInteger"), "0", "-1", "minimum"},
        {META("draft-07/schema#"), "{'items':[true]}", "{'if':{'type':'text'}}", "if.type"},
        {META("draft/2020-12/schema"), "{'items':true}", "{'items':[true]}", "items: "},
        {"{'pattern':'(?<=a+)b'}", "1", "'ab'", "cannot be checked"},
        {"{'pattern':'^(a+)+$'}", "'aa'", "'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!'",
         "too long"},
        {"{'anyOf':[{'type':'null'},{'$ref':'#'}]}", "null", "1", "too long"}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        struct rw_schema *s = parsed(JSON, cases[i][0]);
        expect_encoding(s, cases[i][1], NULL);
        expect_encoding(s, cases[i][2], cases[i][3]);
        rw_schema_release(s);
    }
}

static void a_large_repeat_keeps_its_bounds(void **state)
{
    (void)state;
    static const size_t lengths[] = {32, 33, 64, 65, 1984, 1985, 2000, 2001};
    struct rw_schema *s = parsed(JSON, "{'pattern':'^([a-z]|[0-9]|-){33,2000}$'}");
    for (size_t i = 0; i < RW_COUNT(lengths); i++) {
        char text[2004] = "'";
        memset(text + 1, '-', lengths[i]);
        text[lengths[i] + 1] = '\'';
        expect_encoding(s, text, lengths[i] < 33 || lengths[i] > 2000 ? "pattern" : NULL);
    }
    rw_schema_release(s);
}

static void a_record_becomes_one_line(void **state)
{
    (void)state;
    struct rw_schema *s = parsed(JSON, "{}");
    struct rw_buf json = {0};
    assert_int_equal(rw_schema_to_json(s, rw_slice("[\n  1.50\n]\n", 11), &json, NULL), RW_OK);
    assert_string_equal(rw_buf_cstr(&json), "[1.50]");
    rw_buf_deinit(&json);
    rw_schema_release(s);
}

static void the_wider_reads_the_narrower_and_not_back(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {TREE("number"), TREE("integer"),
         "id: the reader's \"type\" does not allow the writer's number"},
        {OPEN(""), OPEN("'a':{'type':'string'}"), "a: the reader adds this property"},
        {CLOSED("'a':{'type':'string'}"), CLOSED(""), "a: the writer has this property"},
        {OPEN(""), CLOSED(""), "additionalProperties"},
        {"{}", "{'required':['a']}", "a: the reader requires"},
        {OPTIONAL("{'type':'string'}"), "{'type':'string'}", "value null"},
        {OPTIONAL("{'type':'string'}"), "{'type':['null','string'],'maxLength':3}", "maxLength"},
        {"{'oneOf':[{'type':'array'},{'type':'string'},{'type':'null'}]}",
         OPTIONAL("{'type':'string'}"), "no branch"},
        {"{'enum':['a','b']}", "{'const':'a'}", "value \"b\""},
        {"{'type':'string'}", "{'enum':['a']}", "enum"},
        {"{'minimum':0}", "{'exclusiveMinimum':0}", "minimum"},
        {"{'multipleOf':0.5}", "{'multipleOf':2}", "multipleOf"},
        {"{'type':'string'}", "{'allOf':[{'type':'string'},{'pattern':'a'}]}", "pattern"},
        {"{'items':{'type':'number'}}", "{'prefixItems':[{'const':1}],'items':false}", "[]: "},
        {"{'patternProperties':{'^x':{'type':'string'}},'additionalProperties':false,'type':'"
         "object'}",
         CLOSED("'x1':{'type':'string'}"), "^x: "},
        {"{'not':{'const':1}}", "{'not':{'type':'integer'}}", "not"},
        {"{'dependentRequired':{'a':['b']}}", "{'dependencies':{'a':['b','c']}}", "depend"},
        {CONDITION, "{'additionalProperties':false}", "b: "}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        expect_reasons(JSON, cases[i][0], cases[i][0], NULL);
        expect_reasons(JSON, cases[i][1], cases[i][1], NULL);
        expect_reasons(JSON, cases[i][0], cases[i][1], NULL);
        expect_reasons(JSON, cases[i][1], cases[i][0], cases[i][2]);
    }
    expect_reasons(JSON, "{'properties':{'a':{'default':1}},'required':['a']}", CLOSED(""), NULL);
}

/* A topic of many kinds of events, each of which may hold another. */
static void many_branches_are_compared(void **state)
{
    (void)state;
    struct rw_buf text = {0};
    for (int i = 0; i < 1000; i++)
        rw_buf_printf(&text, "%s{'properties':{'kind':{'const':%d},'cause':{'$ref':'#'}}}",
                      i ? "," : "{'oneOf':[", i);
    rw_buf_add_str(&text, "]}");
    expect_reasons(JSON, rw_buf_cstr(&text), rw_buf_cstr(&text), NULL);
    rw_buf_deinit(&text);
}

static void memory_may_be_missing(void **state)
{
    (void)state;
    expect_memory_to_be_missed(JSON, META("draft-07/schema#"), "{'type':'null'}");
    expect_memory_to_be_missed(JSON, "{'pattern':'(a|b){1,5000}'}", "'a'");
    expect_memory_to_be_missed(JSON, TREE("integer"), "{'next':\n{'id':1}}");
    expect_memory_to_be_missed(JSON,
                               "{'anyOf':[{'patternProperties':{'a':{'uniqueItems':true}}}],'"
                               "unevaluatedProperties':false}",
                               "{'a':[1,2]}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(schemas_are_printed_or_refused),
        cmocka_unit_test(references_are_found_by_name_or_id),
        cmocka_unit_test(records_are_validated),
        cmocka_unit_test(a_large_repeat_keeps_its_bounds),
        cmocka_unit_test(a_record_becomes_one_line),
        cmocka_unit_test(the_wider_reads_the_narrower_and_not_back),
        cmocka_unit_test(many_branches_are_compared),
        cmocka_unit_test(memory_may_be_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
