/* See prune.h. */
#include "cli/backup/prune.h"

#include <stdio.h>
#include "backup/pruning.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/typed_time.h"
#include "cli/times.h"
#include "cli/backup/pins.h"
#include "cli/backup/verify.h"

int rw_keep_rule_read(struct rw_cli *cli, struct rw_keep_rule *ret_rule)
{
    static const char *const names[] = {"keep-last", "keep-daily", "keep-weekly", "keep-monthly"};
    int64_t v[RW_COUNT(names)], within_ms = 0;
    for (size_t i = 0; i < RW_COUNT(names); i++) {
        v[i] = rw_cli_int(cli, names[i], 0);
        if (rw_cli_has(cli, names[i]) && v[i] <= 0)
            return rw_cli_usage(cli, "--%s must be above 0", names[i]);
    }
    const char *span = rw_cli_string(cli, "keep-within", NULL);
    const enum rw_typed reading =
        span ? rw_typed_span(rw_str(span), RW_SPAN_TO_KEEP, &within_ms) : RW_TYPED_CLEAR;
    if (reading == RW_TYPED_UNREADABLE)
        return rw_cli_usage(cli, "--keep-within needs a duration, not \"%s\"", span);
    if (span && within_ms <= 0)
        return rw_cli_usage(cli, "--keep-within must be above 0");
    *ret_rule = (struct rw_keep_rule){v[0], within_ms, v[1], v[2], v[3]};
    /* An error would stop a scheduled backup. */
    if (reading != RW_TYPED_CLEAR) {
        if (strchr(span, 'M'))
            rw_cli_warn_of_months("keep-within", span);
        fprintf(stderr,
                "warning: --keep-within %s is ambiguous, so every generation is kept; write days "
                "as 30d, and minutes as 30min\n",
                span);
        ret_rule->within_ms = INT64_MAX;
    }
    return RW_EXIT_OK;
}

static int refuse(struct rw_cli *cli, int refusal, const char *id)
{
    static const struct {
        const char *before, *after, *hint;
    } words[] = {
        [RW_PRUNE_NOT_WHOLE] = {"", "is incomplete", "make a new backup with --verify first"},
        [RW_PRUNE_BAD_MANIFEST] = {"the manifest of ", "is corrupt",
                                   "remove it with rollway backup prune --forget"},
        [RW_PRUNE_IN_FUTURE] =
            {"", "is dated in the future",
             "set the clock, or remove such generations with rollway backup prune --forget"},
        [RW_PRUNE_NO_SUCCESSOR] = {"every generation that would remain after ", "is corrupt",
                                   "a backup with --verify fetches it again"},
    };
    if (refusal == RW_PRUNE_NONE_LEFT)
        return rw_cli_fail(cli, RW_EXIT_FAILED,
                           "to remove the whole backup, delete its files yourself",
                           "nothing was removed, because no generation would be left");
    return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, words[refusal].hint,
                       "nothing was removed, because %sgeneration %s %s", words[refusal].before, id,
                       words[refusal].after);
}

/* After the plan, whose checks may take long. */
static int spare_pinned(struct rw_pruning *p)
{
    for (size_t i = 0; i < p->all.n; i++) {
        const int is_pinned =
            p->items[i].why || i == p->forgotten ? 0 : rw_backup_is_pinned(p->dest, &p->all.at[i]);
        if (is_pinned < 0)
            return is_pinned;
        if (is_pinned)
            p->items[i].why = "being read";
    }
    return RW_OK;
}

static int prune_all(struct rw_backup_place *place, struct rw_pruning *p, bool is_dry)
{
    int rc = rw_prune_plan(p);
    if (rc < 0)
        return rw_backup_place_fail(place, p->all.at[p->culprit].id, rc);
    rc = rc ? rc : spare_pinned(p);
    rc = rc || is_dry ? rc : rw_prune_carry_out(p);
    if (rc < 0)
        return rw_backup_place_fail(place, "the files to remove", rc);
    return rc ? refuse(place->cli, rc, p->all.at[p->culprit].id) : RW_EXIT_OK;
}

int rw_prune(struct rw_backup_place *place, const struct rw_prune_args *args)
{
    struct rw_pruning p = {rw_verifier_of(place), place->path.s, .rule = args->rule,
                           .forgotten = SIZE_MAX};
    int status = rw_generations_find(place, &p.all);
    if (!status && args->forgotten)
        status = rw_generation_find(place->cli, &p.all, args->forgotten, &p.forgotten);
    status = status ? status : prune_all(place, &p, args->is_dry);
    for (size_t i = 0; !status && i < p.all.n; i++)
        args->tell(args->arg, &p.all.at[i], p.items[i].why);
    rw_free(p.items);
    rw_free(p.all.at);
    return status;
}
