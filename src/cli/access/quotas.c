/* See quotas.h. */
#include "cli/access/quotas.h"

#include <stdlib.h>
#include "base/units.h"

bool rw_cli_quota_rate(int key, const char *text, double *ret_value)
{
    int64_t bytes;
    char *end;
    if ((key == RW_QUOTA_PRODUCE || key == RW_QUOTA_FETCH) &&
        rw_units_parse_bytes(rw_str(text), &bytes)) {
        *ret_value = (double)bytes;
        return bytes > 0;
    }
    *ret_value = strtod(text, &end);
    return !*end && *ret_value > 0;
}

struct rw_str rw_cli_quota_name(const struct rw_describe_client_quotas_response_entry *e, int part)
{
    for (int32_t i = 0; i < e->n_entity; i++)
        if (rw_str_is(e->entity[i].entity_type, rw_quota_part_names[part]))
            return e->entity[i].entity_name.n < 0 ? RW_STR_LIT(RW_QUOTA_DEFAULT)
                                                  : e->entity[i].entity_name;
    return RW_STR_NULL;
}
