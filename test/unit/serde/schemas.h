/* For the formats whose schemas are JSON. In the texts of these tests, ' stands for ". */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "base/assert.h"
#include "base/mem.h"
#include "serde/schema.h"

static inline struct rw_str quoted(const char *text)
{
    static char copy[RW_SCHEMA_TEXT_MAX];
    int32_t n = 0;
    for (; text[n]; n++)
        copy[n] = (char)(text[n] == '\'' ? '"' : text[n]);
    copy[n] = 0;
    return (struct rw_str){copy, n};
}

static inline struct rw_schema *parsed_with(enum rw_schema_format format, const char *text,
                                            const char *name, struct rw_schema *other)
{
    const struct rw_schema_reference reference = {rw_str(name), other};
    struct rw_schema *s = NULL;
    struct rw_err err;
    if (rw_schema_parse(format, quoted(text), &reference, other != NULL, &s, &err))
        fail_msg("%s: %s", text, err.text);
    rw_schema_release(other);
    return s;
}

static inline struct rw_schema *parsed(enum rw_schema_format format, const char *text)
{
    return parsed_with(format, text, NULL, NULL);
}

/* NULL: nothing is said. */
static inline void expect_words(const char *subject, const char *said, const char *words)
{
    if (words ? !strstr(said, words) : *said != 0)
        fail_msg("%.300s: \"%s\" instead of \"%s\"", subject, said, words ? words : "");
}

static inline void expect_refused(enum rw_schema_format format, const char *text, const char *words)
{
    struct rw_schema *s;
    struct rw_err err = {0};
    assert_int_equal(rw_schema_parse(format, quoted(text), NULL, 0, &s, &err), RW_E_INVAL);
    expect_words(text, err.text, words);
}

static inline void expect_printed(struct rw_schema *s, enum rw_schema_spelling spelling,
                                  const char *text)
{
    struct rw_buf out = {0};
    assert_int_equal(rw_schema_print(s, spelling, &out, NULL), RW_OK);
    assert_string_equal(rw_buf_cstr(&out), quoted(text).p);
    rw_buf_deinit(&out);
    rw_schema_release(s);
}

static inline void expect_reasons(enum rw_schema_format format, const char *reader,
                                  const char *writer, const char *words)
{
    struct rw_schema *r = parsed(format, reader), *w = parsed(format, writer);
    struct rw_buf reasons = {0};
    assert_int_equal(rw_schema_reads(r, w, &reasons, NULL), RW_OK);
    expect_words(reader, rw_buf_cstr(&reasons), words);
    rw_buf_deinit(&reasons);
    rw_schema_release(r);
    rw_schema_release(w);
}

static inline void expect_encoding(const struct rw_schema *s, const char *json, const char *words)
{
    struct rw_buf out = {0};
    struct rw_err err = {0};
    const int rc = rw_schema_from_json(s, RW_STR_NULL, quoted(json), &out, &err);
    expect_words(json, rc ? err.text : "", words);
    assert_true(rc == RW_OK || (rc == RW_E_INVAL && out.n == 0));
    rw_buf_deinit(&out);
}

/* Everything that is done with a schema, while each allocation fails in turn. */
static inline void expect_memory_to_be_missed(enum rw_schema_format format, const char *text,
                                              const char *json)
{
    int rc = RW_E_NOMEM;
    for (uint64_t n = 1; rc == RW_E_NOMEM; n++) {
        struct rw_schema *s = NULL, *twin = NULL;
        struct rw_buf out = {0}, data = {0};
        rw_mem_fail_at(n, 0);
        rc = rw_schema_parse(format, quoted(text), NULL, 0, &s, NULL);
        rc = rc ? rc : rw_schema_parse(format, quoted(text), NULL, 0, &twin, NULL);
        rc = rc ? rc : rw_schema_reads(s, twin, &out, NULL);
        assert_int_equal(out.n, 0);
        rc = rc ? rc : rw_schema_from_json(s, RW_STR_NULL, quoted(json), &data, NULL);
        rc = rc ? rc : rw_schema_to_json(s, rw_slice(data.p, data.n), &out, NULL);
        rc = rc ? rc : rw_schema_print(s, RW_SCHEMA_NORMALIZED, &out, NULL);
        rw_mem_fail_at(0, 0);
        rw_buf_deinit(&out);
        rw_buf_deinit(&data);
        rw_schema_release(s);
        rw_schema_release(twin);
    }
    assert_int_equal(rc, RW_OK);
}
