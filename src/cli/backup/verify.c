/* See verify.h. */
#include "cli/backup/verify.h"

static void tell_damage(void *cli, const char *path)
{
    (void)rw_cli_fail(cli, RW_EXIT_UNHEALTHY, NULL, "%s is corrupt or missing", path);
}

struct rw_verifier rw_verifier_of(struct rw_backup_place *place)
{
    return (struct rw_verifier){&place->copy, tell_damage, .arg = place->cli};
}

int rw_verify_status(const struct rw_backup_place *place, const char *what, int result)
{
    if (result < 0)
        return rw_backup_place_fail(place, what, result);
    return result == RW_HAS_DAMAGE ? RW_EXIT_UNHEALTHY : RW_EXIT_OK;
}

int rw_verify_log_presence(struct rw_backup_place *place, const struct rw_loaded_generation *g,
                           const struct rw_backup_log *log)
{
    const struct rw_verifier v = rw_verifier_of(place);
    return rw_verify_status(place, log->name, rw_verify_log(&v, g, log));
}
