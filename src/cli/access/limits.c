/* See limits.h. */
#include "cli/access/limits.h"

#include "client/admin/configure.h"

int rw_cli_limits_ask(struct rw_admin *admin, struct rw_arena *arena, struct rw_limit_set *ret_set)
{
    const struct rw_describe_configs_response_resource *all;
    const int rc = rw_admin_settings_of_all(admin, RW_ANY_NODE, arena, &all);
    if (rc)
        return rc;
    struct rw_pair *settings = rw_admin_rows(arena, all->n_configs, sizeof(*settings));
    for (int32_t i = 0; i < all->n_configs; i++) {
        settings[i] = (struct rw_pair){all->configs[i].name, all->configs[i].value};
        if (rw_key_is_limits(settings[i].name) && settings[i].value.n < 0)
            return rw_client_fail(admin->err, RW_E_UNSUPPORTED,
                                  "this broker version cannot show limits: upgrade it");
    }
    return rw_limit_set_read(settings, (size_t)all->n_configs, arena, ret_set);
}
