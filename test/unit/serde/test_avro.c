/* Avro, through serde/schema.h. */
#include "schemas.h"

#define AVRO                RW_SCHEMA_AVRO
#define RECORD(fields)      "{'type':'record','name':'R','fields':[" fields "]}"
#define LOGICAL(type, name) "{'type':'" type "','logicalType':'" name "'}"
#define MONEY               "{'type':'bytes','logicalType':'decimal','precision':30,'scale':2}"
#define LIST                RECORD("{'name':'next','type':['null','R']}")
#define ID_FIELD            "{'name':'id','type':'long'}"
#define LIKE(name)          "{'type':'record','name':'" name "','fields':[" ID_FIELD "]}"
#define STRINGS             "{'type':'map','values':'string'}"
#define BYTES(text)                                                                                \
    {                                                                                              \
        (const uint8_t *)(text), sizeof(text) - 1                                                  \
    }

static void spellings_are_printed_alike(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"\xef\xbb\xbf /* a key */ {'type': 'string'}\r\n", "'string'"},
        {"{'z':1,'fields':[{'type':{'name':'n.E','symbols':['A'],'type':'enum'},'name':'e'},"
         "{'name':'f','type':'n.E','order':'ascending'}],'a':2,'name':'n.R','type':'record'}",
         "{'type':'record','name':'R','namespace':'n','fields':[{'name':'e','type':{'type':'enum',"
         "'name':'E','symbols':['A']}},{'name':'f','type':'E'}],'z':1,'a':2}"},
        {"[{'type':'fixed','name':'F','size':1},{'type':'map','values':{'type':'fixed','name':'F','"
         "size':1}}]",
         "[{'type':'fixed','name':'F','size':1},{'type':'map','values':'F'}]"},
        {"['F',{'type':'array','items':{'type':'fixed','name':'F','size':1}}]",
         "[{'type':'fixed','name':'F','size':1},{'type':'array','items':'F'}]"},
        {RECORD("{'name':'d','type':'double','default':1.50}"),
         RECORD("{'name':'d','type':'double','default':1.5}")}};
    for (size_t i = 0; i < RW_COUNT(cases); i++)
        expect_printed(parsed(AVRO, cases[i][0]), RW_SCHEMA_PLAIN, cases[i][1]);
    expect_printed(parsed(AVRO, "{'z':1,'type':'int','a':2}"), RW_SCHEMA_NORMALIZED,
                   "{'type':'int','a':2,'z':1}");
}

static void types_come_from_references_and_theirs(void **state)
{
    (void)state;
    struct rw_schema *s = parsed(AVRO, "{'type':'enum','name':'n.E','symbols':['A']}");
    s = parsed_with(AVRO, RECORD("{'name':'e','type':'n.E'}"), "n.E", s);
    s = parsed_with(AVRO, "['R', 'n.E']", "R", s);
    expect_encoding(s, "{'e':'A'}", NULL);
    expect_encoding(s, "'B'", "has no symbol B");
    expect_printed(s, RW_SCHEMA_PLAIN, "['R','n.E']");
}

static void bad_schemas_are_refused_in_words(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{'type':", "JSON"},
        {"'strnig'", "strnig is defined neither"},
        {RECORD("{'name':'a','type':'array','items':'int'}"), "alone is not a type"},
        {RECORD("{'name':'a','type':'int'},{'name':'a','type':'int'}"), "has a twice"},
        {RECORD("{'name':'a','type':{'type':'fixed','name':'R','size':1}}"),
         "a: R is defined twice"},
        {"['int',{'type':'int'}]", "has int twice"},
        {"['int',['long']]", "branch of a union"},
        {"{'type':'enum','name':'E','symbols':['A'],'default':'B'}", "not among"}};
    char deep[1000] = {0};
    for (size_t i = 0; i < RW_COUNT(cases); i++)
        expect_refused(AVRO, cases[i][0], cases[i][1]);
    expect_refused(AVRO, memset(deep, '[', sizeof(deep) - 1), "256 levels");
}

static void flaws_are_named_and_do_not_refuse(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {RECORD("{'name':'a','type':'string','default':null}"), "R.a: null is not a value"},
        {RECORD("{'name':'a','type':'R','default':{}}"), "too complex"},
        {RECORD("{'name':'a-b','type':'int'}"), "a-b"},
        {RECORD("{'name':'a','type':['string','null'],'default':null}"), NULL},
        {RECORD("{'name':'a','type':'double','default':'NaN'}"), NULL}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        struct rw_schema *s = parsed(AVRO, cases[i][0]);
        expect_words(cases[i][0], rw_schema_flaw(s) ? rw_schema_flaw(s) : "", cases[i][1]);
        rw_schema_release(s);
    }
}

static void readers_read_or_say_why_not(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"'double'", "['int','float']", NULL},
        {"'int'", "'long'", "int cannot read the writer's long"},
        {"['null','bytes']", "'string'", NULL},
        {"['null','int']", "['int','string']", "no branch for the writer's string"},
        {LIST, LIST, NULL},
        {LIST, RECORD(""), "next: the writer lacks this field"},
        {RECORD("{'name':'a','type':['null','int'],'default':null}"), RECORD(""), NULL},
        {RECORD("{'name':'b','aliases':['a'],'type':'long'}"), RECORD("{'name':'a','type':'int'}"),
         NULL},
        {"['null'," RECORD("{'name':'a','type':'int'}") "]", RECORD("{'name':'a','type':'long'}"),
         "a: the reader's int"},
        {"{'type':'record','name':'S','fields':[]}", LIST, "name R as an alias"},
        {"{'type':'record','name':'S','aliases':['R'],'fields':[]}", LIST, NULL},
        {"{'type':'enum','name':'E','symbols':['A']}",
         "{'type':'enum','name':'n.E','symbols':['B']}", "lacks the symbol B"},
        {"{'type':'enum','name':'E','symbols':['A'],'default':'A'}",
         "{'type':'enum','name':'E','symbols':['B']}", NULL},
        {"{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'F','size':2}",
         "writer's 2"}};
    for (size_t i = 0; i < RW_COUNT(cases); i++)
        expect_reasons(AVRO, cases[i][0], cases[i][1], cases[i][2]);
}

static void data_and_json_turn_into_each_other(void **state)
{
    (void)state;
    static const struct {
        const char *schema, *json;
        struct rw_slice data;
    } cases[] = {
        {"'long'", "-9223372036854775808", BYTES("\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01")},
        {"'float'", "0.1", BYTES("\xcd\xcc\xcc\x3d")},
        {"'double'", "'-Infinity'", BYTES("\0\0\0\0\0\0\xf0\xff")},
        {"'string'", "'\xc3\xb6\\n'", BYTES("\x06\xc3\xb6\n")},
        {"'bytes'", "'AP8='", BYTES("\0\xff")},
        {"['bytes']", "'AP8='", BYTES("\0\x04\0\xff")},
        {"[" MONEY "]", "-19.90", BYTES("\0\x04\xf8\x3a")},
        {"[" MONEY "]", "1.28", BYTES("\0\x04\0\x80")},
        {"[" MONEY "]", "184467440737095516.16", BYTES("\0\x12\x01\0\0\0\0\0\0\0\0")},
        {LOGICAL("long", "timestamp-millis"), "'1969-12-31T23:59:59.999Z'", BYTES("\x01")},
        {LOGICAL("long", "local-timestamp-nanos"), "'1970-01-01T00:00:00.000000001'",
         BYTES("\x02")},
        {LOGICAL("int", "date"), "'1970-01-03'", BYTES("\x04")},
        {LOGICAL("int", "time-millis"), "'00:00:00.002'", BYTES("\x04")},
        {LOGICAL("int", "time-millis"), "-1", BYTES("\x01")},
        {"{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}",
         "'30313233-3435-3637-3839-616263646566'", BYTES("0123456789abcdef")},
        {"['double','long']", "1", BYTES("\x02\x02")},
        {"{'type':'map','values':{'type':'array','items':'boolean'}}", "{'a':[],'b':[true,false]}",
         BYTES("\x04\x02"
               "a\0\x02"
               "b\x04\x01\0\0\0")},
        {"{'type':'array','items':'string'}", "['','a','b\\n','0123456789abcdef','c']",
         BYTES("\12\0\2a\4b\n\0400123456789abcdef\2c\0")},
        {LIST, "{'next':{'next':null}}", BYTES("\x02\0")}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        struct rw_schema *s = parsed(AVRO, cases[i].schema);
        struct rw_buf json = {0}, data = {0};
        assert_int_equal(rw_schema_to_json(s, cases[i].data, &json, NULL), RW_OK);
        assert_string_equal(rw_buf_cstr(&json), quoted(cases[i].json).p);
        assert_int_equal(rw_schema_from_json(s, RW_STR_NULL, quoted(cases[i].json), &data, NULL),
                         RW_OK);
        assert_true(rw_slice_eq(rw_slice(data.p, data.n), cases[i].data));
        rw_buf_deinit(&json);
        rw_buf_deinit(&data);
        rw_schema_release(s);
    }
}

static void bad_data_is_refused_in_words(void **state)
{
    (void)state;
    static uint8_t endless[1000];
    const struct {
        const char *schema, *words;
        struct rw_slice data;
    } cases[] = {
        {RECORD("{'name':'a','type':'string'}"), "a: the data ends too early", BYTES("\x04x")},
        {"'string'", "not UTF-8", BYTES("\x02\xff")},
        {"'string'", "negative", BYTES("\x01")},
        {"'int'", "1 bytes follow", BYTES("\0\0")},
        {"'int'", "32 bits", BYTES("\x80\x80\x80\x80\x10")},
        {LIST, "no branch", BYTES("\x04")},
        {LIST, "256 levels", {memset(endless, 2, sizeof(endless)), sizeof(endless)}},
        {"{'type':'array','items':'null'}", "more items", BYTES("\x80\x80\x80\x01\0")}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        struct rw_schema *s = parsed(AVRO, cases[i].schema);
        struct rw_buf json = {0};
        struct rw_err err;
        assert_int_equal(rw_schema_to_json(s, cases[i].data, &json, &err), RW_E_INVAL);
        expect_words(cases[i].schema, err.text, cases[i].words);
        assert_int_equal(json.n, 0);
        rw_buf_deinit(&json);
        rw_schema_release(s);
    }
}

static void json_is_encoded_without_loss_or_refused(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {LIST, "{'next':{'R':{'next':null}}}", NULL},
        {LIST, "{'next':{'nxet':null}}", "next.nxet: the record R has no such field"},
        {"[" LIKE("A") "," LIKE("n.B") "]", "{'id':1}", "write {\"A\": ...} or {\"n.B\": ...}"},
        {"[" LIKE("A") "," LIKE("n.B") "]", "{'n.B':{'id':1}}", NULL},
        {"['null','string','double']", "'NaN'", "several branches"},
        {"['null','string','double']", "'none'", NULL},
        {"['float','double','int','long']", "1", NULL},
        {"['long'," LOGICAL("int", "date") "]", "1", "several branches"},
        {"['string'," STRINGS "]", "{'string':'a'}", "several branches"},
        {"[" RECORD("{'name':'a','type':['bytes','string']}") "," STRINGS "]", "{'a':'test'}",
         "a: several"},
        {RECORD("{'name':'a','type':['string','bytes'],'default':'test'}"), "{}", NULL},
        {LIST, "{}", "next: the field is missing"},
        {RECORD("{'name':'a','type':" MONEY ",'default':'\\u00ff'}"), "{}", NULL},
        {MONEY, "1.005", "2 after it"},
        {"'int'", "2147483648", "32 bits"},
        {"'float'", "1e39", "too large"},
        {LOGICAL("long", "timestamp-millis"), "'2026-01-31T01:00:00+01:00'", NULL},
        {LOGICAL("long", "timestamp-millis"), "'2026-01-31T00:00:00.0001Z'", "3 digits"}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        struct rw_schema *s = parsed(AVRO, cases[i][0]);
        expect_encoding(s, cases[i][1], cases[i][2]);
        rw_schema_release(s);
    }
}

static void named_branches_make_a_copy_exact(void **state)
{
    (void)state;
    static const struct {
        const char *schema, *branches;
        struct rw_slice data;
    } cases[] = {{"[" LIKE("A") "," LIKE("n.B") "]", "{'n.B':{'id':1}}", BYTES("\2\2")},
                 {"['int','long']", "{'long':1}", BYTES("\2\2")},
                 {"['int','long']", "", BYTES("\0\2")},
                 {"['string'," STRINGS "]", "{'map':{'string':'a'}}", BYTES("\2\2\14string\2a\0")},
                 {LIST, "", BYTES("\2\0")}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        struct rw_schema *s = parsed(AVRO, cases[i].schema);
        struct rw_buf json = {0}, branches = {0}, data = {0};
        assert_int_equal(rw_schema_to_json(s, cases[i].data, &json, NULL), RW_OK);
        const struct rw_str bare = rw_str(rw_buf_cstr(&json));
        assert_int_equal(rw_schema_name_branches(s, cases[i].data, bare, &branches), RW_OK);
        const struct rw_str named = rw_str(rw_buf_cstr(&branches));
        assert_string_equal(named.p, quoted(cases[i].branches).p);
        assert_int_equal(rw_schema_from_branches(s, named, rw_str("7"), &data), RW_E_INVAL);
        assert_int_equal(named.n ? rw_schema_from_branches(s, named, bare, &data)
                                 : rw_schema_from_json(s, RW_STR_NULL, bare, &data, NULL),
                         RW_OK);
        assert_true(rw_slice_eq(rw_slice(data.p, data.n), cases[i].data));
        rw_buf_deinit(&json);
        rw_buf_deinit(&branches);
        rw_buf_deinit(&data);
        rw_schema_release(s);
    }
}

#define AMOUNT  "['null','long','double']"
#define AMOUNTS "{'type':'array','items':" AMOUNT "}"
#define TWENTY  "\4\0\0\0\0\0\0\x34\x40" /* in the branch double */

static void an_edit_keeps_branches(void **state)
{
    (void)state;
    static const struct {
        const char *schema, *json;
        struct rw_slice before, after;
    } cases[] = {
        {RECORD(ID_FIELD ",{'name':'a','type':" AMOUNT "}"), "{'a':20,'id':2}", BYTES("\2" TWENTY),
         BYTES("\4" TWENTY)},
        {AMOUNT, "21", BYTES(TWENTY), BYTES("\4\0\0\0\0\0\0\x35\x40")},
        {AMOUNT, "0.5", BYTES("\2\2"), BYTES("\4\0\0\0\0\0\0\xe0\x3f")},
        {AMOUNT, "{'long':20}", BYTES(TWENTY), BYTES("\2\x28")},
        {AMOUNT, "null", BYTES(TWENTY), BYTES("\0")},
        {AMOUNT, "1", BYTES("\0"), BYTES("\2\2")},
        {"['float','long']", "16777217", BYTES("\0\0\0\0\0"), BYTES("\2\x82\x80\x80\x10")},
        {AMOUNTS, "[1,20]", BYTES("\4" TWENTY "\2\2\0"), BYTES("\4\2\2" TWENTY "\0")},
        {AMOUNTS, "[2,20,1]", BYTES("\6\2\6" TWENTY "\2\2\0"), BYTES("\6\2\4" TWENTY "\2\2\0")},
        {"[" LIKE("A") "," LIKE("B") "]", "{'id':2}", BYTES("\2\2"), BYTES("\2\4")}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        struct rw_schema *s = parsed(AVRO, cases[i].schema);
        const struct rw_str json = quoted(cases[i].json);
        struct rw_buf data = {0};
        assert_int_equal(rw_schema_from_edit(s, RW_STR_NULL, json, cases[i].before, &data, NULL),
                         RW_OK);
        if (!rw_slice_eq(rw_slice(data.p, data.n), cases[i].after))
            fail_msg("%s is encoded in another branch", cases[i].json);
        assert_int_equal(
            rw_schema_from_edit(s, RW_STR_NULL, json, rw_slice("\x7e", 1), &data, NULL),
            RW_E_INVAL);
        rw_buf_deinit(&data);
        rw_schema_release(s);
    }
}

static void memory_may_be_missing(void **state)
{
    (void)state;
    expect_memory_to_be_missed(AVRO,
                               RECORD("{'name':'a','aliases':['x'],'type':['null','R'],'default':"
                                      "null},{'name':'b','type':'bytes'}"),
                               "{'a':{'b':'AA=='},'b':''}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spellings_are_printed_alike),
        cmocka_unit_test(types_come_from_references_and_theirs),
        cmocka_unit_test(bad_schemas_are_refused_in_words),
        cmocka_unit_test(flaws_are_named_and_do_not_refuse),
        cmocka_unit_test(readers_read_or_say_why_not),
        cmocka_unit_test(data_and_json_turn_into_each_other),
        cmocka_unit_test(bad_data_is_refused_in_words),
        cmocka_unit_test(json_is_encoded_without_loss_or_refused),
        cmocka_unit_test(named_branches_make_a_copy_exact),
        cmocka_unit_test(an_edit_keeps_branches),
        cmocka_unit_test(memory_may_be_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
