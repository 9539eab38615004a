/* The JSON that the API and the records of the topic have in common. */
#pragma once

#include "base/arena.h"
#include "base/json_scan.h"
#include "registry/stored.h"

struct rw_json_member {
    const char *name; /* NULL ends a list */
    struct rw_json_value *value;
};

/* Finds these members of an object, and passes over the others. An absent one is null. */
RW_MUST int rw_members_read(struct rw_str object, const struct rw_json_member *members,
                            struct rw_err *ret_err);
/* A view, or in the arena. RW_E_INVAL: it is no string. RW_E_NOMEM. */
RW_MUST int rw_member_text(const struct rw_json_value *v, struct rw_arena *arena,
                           struct rw_str *ret_text);
/* Digits, perhaps after a minus, that fit. */
bool rw_member_number(struct rw_str text, int64_t *ret_number);
/* The same for 32 bits. */
bool rw_member_int(struct rw_str text, int32_t *ret_number);
/* It is null or false, or has nothing but empty texts, lists and objects. */
bool rw_member_says_nothing(const struct rw_json_value *v);
/* Where the text is in a list that ends with NULL, in any letter case; -1: nowhere. */
int rw_member_choice(struct rw_str text, const char *const *choices);

/* By enum rw_schema_format. */
extern const char *const rw_schema_type_names[];

struct rw_source_members {
    struct rw_json_value schema, type, references, guid, metadata, rules;
};

#define RW_SOURCE_MEMBERS(m)                                                                       \
    {"schema", &(m).schema}, {"schemaType", &(m).type}, {"references", &(m).references},           \
        {"guid", &(m).guid}, {"metadata", &(m).metadata},                                          \
    {                                                                                              \
        "ruleSet", &(m).rules                                                                      \
    }

/* RW_E_INVAL, RW_E_NOMEM. */
RW_MUST int rw_source_read(const struct rw_source_members *m, struct rw_arena *arena,
                           struct rw_schema_source *ret_source, struct rw_err *ret_err);
/* Its members but for the GUID, without a comma before the first. */
void rw_source_write(const struct rw_schema_source *source, struct rw_buf *out);

/* 32 hexadecimal digits, with dashes anywhere. */
bool rw_guid_parse(struct rw_str text, struct rw_uuid *ret_guid);
/* As a string of JSON. */
void rw_guid_write(struct rw_uuid guid, struct rw_buf *out);
/* As a string of JSON, or null. */
void rw_member_quote(struct rw_str text, struct rw_buf *out);
