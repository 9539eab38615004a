/* See home.h. */
#include "cli/log/home.h"

#include <string.h>
#include "os/os.h"

void rw_log_home_enter(struct rw_log_home *home, const struct rw_path *dir, bool is_own)
{
    if (strcmp(home->dir.s, dir->s) == 0 && home->inventory.is_own == is_own)
        return;
    rw_log_home_deinit(home);
    home->dir = *dir;
    home->inventory =
        (struct rw_inventory){.env = rw_os_env(), .dir = home->dir.s, .is_own = is_own};
    home->reported = 0;
}

int rw_log_home_read(struct rw_cli *cli, struct rw_log_home *home, const char *dir)
{
    struct rw_path real;
    int rc = rw_os_real_path(dir, real.s, sizeof(real.s));
    if (!rc) {
        rw_log_home_enter(home, &real, false);
        rc = rw_inventory_refresh(&home->inventory, RW_ITEMS_ALL);
    }
    return rc ? rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s: %s", dir, rw_code_text(rc))
              : RW_EXIT_OK;
}

/* NULL: nothing is wrong with it. Only a data directory has a spare copy or summaries. */
static const char *fault_of(const struct rw_inventory *inv, enum rw_item item)
{
    const struct rw_inventory_item *it = &inv->items[item];
    if (it->state == RW_ITEM_DAMAGED)
        return it->code == RW_E_CORRUPT ? "the file is corrupt" : rw_code_text(it->code);
    if (item == RW_ITEM_IDENTITY && it->code == RW_E_NOT_FOUND &&
        (inv->items[RW_ITEM_SPARE_STARTS].state != RW_ITEM_ABSENT ||
         inv->items[RW_ITEM_SUMMARIES].state != RW_ITEM_ABSENT))
        return "the file is missing";
    return NULL;
}

static int report_item(struct rw_cli *cli, const struct rw_inventory *inv, enum rw_item item,
                       const char *fault, enum rw_home_strictness strictness)
{
    const bool lacks_starts =
        (item == RW_ITEM_STARTS || item == RW_ITEM_SPARE_STARTS) && rw_inventory_lacks_starts(inv);
    const bool is_loss = lacks_starts || item == RW_ITEM_IDENTITY;
    const char *name = rw_item_name(item);
    const char *effect = lacks_starts ? ", so records that were deleted may return" : "";
    const char *hint =
        "the process that writes the logs replaces this file, at the latest on a clean shutdown";
    /* A user may have been given one partition alone. */
    if (inv->items[item].code == RW_E_PERM || (!is_loss && strictness == RW_HOME_LOSS_FAILS)) {
        rw_cli_note(cli, "%s/%s is ignored: %s%s", inv->dir, name, fault, effect);
        return RW_EXIT_OK;
    }
    if (is_loss)
        hint = lacks_starts ? "delete those records again" : "restore it from an earlier backup";
    return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, hint, "%s/%s: %s%s", inv->dir, name, fault, effect);
}

int rw_log_home_report(struct rw_cli *cli, struct rw_log_home *home,
                       enum rw_home_strictness strictness)
{
    int worst = RW_EXIT_OK;
    for (enum rw_item item = 0; item < RW_ITEMS; item++) {
        const char *fault = fault_of(&home->inventory, item);
        if (!fault || (home->reported & RW_ITEM_BIT(item)))
            continue;
        home->reported |= RW_ITEM_BIT(item);
        if (report_item(cli, &home->inventory, item, fault, strictness))
            worst = RW_EXIT_UNHEALTHY;
    }
    return worst;
}

void rw_log_home_deinit(struct rw_log_home *home)
{
    rw_inventory_deinit(&home->inventory);
}
