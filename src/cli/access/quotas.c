/* See quotas.h. */
#include "cli/access/quotas.h"

struct rw_str rw_cli_quota_name(const struct rw_describe_client_quotas_response_entry *e, int part)
{
    for (int32_t i = 0; i < e->n_entity; i++)
        if (rw_str_is(e->entity[i].entity_type, rw_quota_part_names[part]))
            return e->entity[i].entity_name.n < 0 ? RW_STR_LIT(RW_QUOTA_DEFAULT)
                                                  : e->entity[i].entity_name;
    return RW_STR_NULL;
}
