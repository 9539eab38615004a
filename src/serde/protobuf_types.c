/* Looks things up in the tables of a compiled .proto file. See protobuf.h. */
#include <stdlib.h>

#include "base/text.h"
#include "serde/protobuf.h"

const struct rw_proto_kind_facts rw_proto_kinds[] = {
    [RW_PROTO_DOUBLE] = {"double", RW_PB_FIXED64, RW_PROTO_DOUBLE},
    [RW_PROTO_FLOAT] = {"float", RW_PB_FIXED32, RW_PROTO_FLOAT},
    [RW_PROTO_INT32] = {"int32", RW_PB_VARINT, RW_PROTO_INT64},
    [RW_PROTO_INT64] = {"int64", RW_PB_VARINT, RW_PROTO_INT64},
    [RW_PROTO_UINT32] = {"uint32", RW_PB_VARINT, RW_PROTO_INT64},
    [RW_PROTO_UINT64] = {"uint64", RW_PB_VARINT, RW_PROTO_INT64},
    [RW_PROTO_BOOL] = {"bool", RW_PB_VARINT, RW_PROTO_INT64},
    [RW_PROTO_ENUM] = {"enum", RW_PB_VARINT, RW_PROTO_INT64},
    [RW_PROTO_SINT32] = {"sint32", RW_PB_VARINT, RW_PROTO_SINT64},
    [RW_PROTO_SINT64] = {"sint64", RW_PB_VARINT, RW_PROTO_SINT64},
    [RW_PROTO_FIXED32] = {"fixed32", RW_PB_FIXED32, RW_PROTO_FIXED32},
    [RW_PROTO_SFIXED32] = {"sfixed32", RW_PB_FIXED32, RW_PROTO_FIXED32},
    [RW_PROTO_FIXED64] = {"fixed64", RW_PB_FIXED64, RW_PROTO_FIXED64},
    [RW_PROTO_SFIXED64] = {"sfixed64", RW_PB_FIXED64, RW_PROTO_FIXED64},
    [RW_PROTO_STRING] = {"string", RW_PB_BYTES, RW_PROTO_BYTES},
    [RW_PROTO_BYTES] = {"bytes", RW_PB_BYTES, RW_PROTO_BYTES},
    [RW_PROTO_MESSAGE] = {"message", RW_PB_BYTES, RW_PROTO_MESSAGE},
    [RW_PROTO_GROUP] = {"group", RW_PROTO_GROUP_START, RW_PROTO_GROUP},
};

static int compare_name(const void *key, const void *entry)
{
    return rw_text_compare(*(const struct rw_str *)key,
                           ((const struct rw_proto_name *)entry)->name);
}

const struct rw_proto_name *rw_proto_find_name(struct rw_proto_names names, struct rw_str name)
{
    if (name.n <= 0 || !names.n)
        return NULL;
    return bsearch(&name, names.at, names.n, sizeof(*names.at), compare_name);
}

const struct rw_proto_type *rw_proto_find_message(const struct rw_proto_file *file,
                                                  struct rw_str name)
{
    const struct rw_proto_name *found = rw_proto_find_name(file->type_names, name);
    return found ? &file->types[found->number] : NULL;
}

static int compare_number(const void *key, const void *entry)
{
    const uint64_t a = *(const uint64_t *)key, b = ((const struct rw_proto_field *)entry)->number;
    return (a > b) - (a < b);
}

const struct rw_proto_field *rw_proto_find_field(const struct rw_proto_type *type, uint64_t number)
{
    if (number - 1 < type->n_fields && type->fields[number - 1].number == number)
        return &type->fields[number - 1];
    return bsearch(&number, type->fields, type->n_fields, sizeof(*type->fields), compare_number);
}
