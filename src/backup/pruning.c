/*
 * Nothing is removed unless every manifest that is not forgotten can be read, and the newest
 * generation that stays has all its files. Manifests go before files, so a run that is killed
 * leaves only files that the next one removes.
 */
#include "backup/pruning.h"

#include "base/assert.h"
#include "base/mem.h"

enum { CLOCK_SKEW_MS = 3600000 };

/* ---- 1. which generations stay ---- */

static int load(struct rw_pruning *p, size_t i, struct rw_loaded_generation *ret)
{
    const int rc = rw_generation_load(p->verifier.copy, p->dest, &p->all.at[i], ret);
    p->culprit = i;
    return rc == RW_E_CORRUPT ? RW_PRUNE_BAD_MANIFEST : rc;
}

static int compare(struct rw_pruning *p, size_t i, const struct rw_backup *own,
                   const struct rw_backup *next)
{
    int rc = RW_OK;
    rw_keep_compare(&p->items[i], own, next);
    for (size_t k = p->all.n; !rc && rw_keep_has_unseen(&p->items[i]) && --k > i;) {
        struct rw_loaded_generation later = {0};
        if (k != p->forgotten && !(rc = load(p, k, &later)))
            rw_keep_compare_later(&p->items[i], own, next, &later.manifest);
        rw_backup_deinit(&later.manifest);
    }
    return rc;
}

static int read_items(struct rw_pruning *p)
{
    struct rw_loaded_generation next = {0};
    int rc = RW_OK;
    for (size_t i = p->all.n; !rc && i-- > 0;) {
        struct rw_loaded_generation g = {0};
        p->items[i] = (struct rw_keep_item){.made_ms = p->all.at[i].made_ms};
        if (i == p->forgotten)
            continue;
        rc = load(p, i, &g);
        rc = rc ? rc : compare(p, i, &g.manifest, next.name.id[0] ? &next.manifest : NULL);
        rw_backup_deinit(&next.manifest);
        next = g;
    }
    rw_backup_deinit(&next.manifest);
    return rc;
}

static int decide(struct rw_pruning *p)
{
    const struct rw_keep_rule everything = {.last = INT64_MAX};
    const bool has_rule = !rw_keep_rule_is_empty(&p->rule);
    p->culprit = p->all.n - 1;
    /* All later ones follow it by milliseconds, and the rule would take them for one day's. */
    if (has_rule &&
        p->all.at[p->culprit].made_ms > rw_wall_ms(p->verifier.copy->env->clock) + CLOCK_SKEW_MS)
        return RW_PRUNE_IN_FUTURE;
    rw_keep_decide(has_rule ? &p->rule : &everything, p->items, p->all.n);
    if (p->forgotten != SIZE_MAX)
        p->items[p->forgotten].why = NULL;
    return RW_OK;
}

/* ---- 2. whether they are whole ---- */

static int check_newest(struct rw_pruning *p)
{
    struct rw_loaded_generation g;
    size_t n = p->all.n;
    while (n > 0 && !p->items[n - 1].why)
        n--;
    if (n == 0)
        return RW_PRUNE_NONE_LEFT;
    int rc = load(p, n - 1, &g);
    rc = rc ? rc : rw_verify_presence(&p->verifier, &g);
    rw_backup_deinit(&g.manifest);
    return rc;
}

static int note_file(void *set, const char *dir, const struct rw_backup_file *file)
{
    const int rc = rw_file_set_add(set, dir, file);
    return rc < 0 ? rc : RW_OK;
}

static int note_files(struct rw_pruning *p, size_t i, struct rw_file_set *set)
{
    struct rw_loaded_generation g;
    int rc = load(p, i, &g);
    rc = rc ? rc : rw_generation_each_file(&g, note_file, set);
    rw_backup_deinit(&g.manifest);
    return rc;
}

/* Looks for a later generation that stays, and is intact wherever it differs from generation i.
 * The files that both have are not read: damage there is no reason to prefer either. */
static int check_successor(struct rw_pruning *p, size_t i)
{
    struct rw_verifier v = p->verifier;
    int rc = note_files(p, i, &v.seen);
    rc = rc ? rc : RW_HAS_DAMAGE;
    for (size_t k = i + 1; rc == RW_HAS_DAMAGE && k < p->all.n; k++) {
        struct rw_loaded_generation g = {0};
        if (p->items[k].why && !(rc = load(p, k, &g)))
            rc = rw_verify_contents(&v, &g);
        rw_backup_deinit(&g.manifest);
    }
    rw_verifier_deinit(&v);
    if (rc != RW_HAS_DAMAGE)
        return rc;
    p->culprit = i;
    return RW_PRUNE_NO_SUCCESSOR;
}

int rw_prune_plan(struct rw_pruning *p)
{
    RW_ASSERT(p->all.n > 0 && (p->forgotten == SIZE_MAX || p->forgotten < p->all.n));
    const enum rw_backup_care care = p->verifier.copy->care;
    const bool reads_newest =
        care == RW_READ_ALL || (care == RW_READ_LOCAL && !rw_in_bucket(p->dest));
    p->items = rw_alloc_array(p->all.n, sizeof(*p->items));
    int rc = read_items(p);
    rc = rc ? rc : decide(p);
    rc = rc ? rc : check_newest(p);
    for (size_t i = 0; !rc && !reads_newest && i < p->all.n; i++)
        if (!p->items[i].why && i != p->forgotten)
            rc = check_successor(p, i);
    return rc;
}

/* ---- 3. removing ---- */

static int remove_file(void *arg, const char *dir, const struct rw_backup_file *file)
{
    char name[80];
    rw_backup_stored_name(file, name);
    const int rc = rw_backup_remove(arg, dir, name);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* The files of the generation "single" lie apart, so only its manifest tells them. */
static int remove_generation(const struct rw_pruning *p, const struct rw_generation *name)
{
    const char *dest = p->dest;
    struct rw_loaded_generation g = {0};
    int rc = rw_generation_is_single(name) ? rw_generation_load(p->verifier.copy, dest, name, &g)
                                           : RW_OK;
    if (rc == RW_OK || rc == RW_E_CORRUPT)
        rc = rw_generation_remove(p->verifier.copy, dest, name);
    rc = rc ? rc : rw_generation_each_file(&g, remove_file, p->verifier.copy);
    rw_backup_deinit(&g.manifest);
    return rc;
}

struct sweep {
    const struct rw_backup_copy *copy;
    const struct rw_file_set *needed;
    const char *dir;
    bool is_top;
};

static int sweep_name(void *arg, const char *name)
{
    const struct sweep *s = arg;
    const char *slash = strrchr(name, '/');
    struct rw_vfs *vfs = s->copy->env->vfs;
    struct rw_path path;
    struct rw_stat st;
    int rc = rw_backup_copy_is_stopped(s->copy) ? RW_E_CANCELED
                                                : rw_path_join(&path, s->dir, name, NULL);
    if (rc)
        return rc;
    if (rw_backup_is_stored_name(slash ? slash + 1 : name))
        return rw_file_set_has(s->needed, path.s) ? RW_OK : rw_backup_remove(s->copy, s->dir, name);
    if (!s->is_top || rw_in_bucket(s->dir) || vfs->ops->stat(vfs, path.s, &st) || !st.is_dir)
        return RW_OK;
    rc = rw_backup_list(s->copy, path.s, sweep_name,
                        &(struct sweep){s->copy, s->needed, path.s, false});
    (void)vfs->ops->rmdir(vfs, path.s); /* it stays if it has files */
    return rc;
}

int rw_prune_carry_out(struct rw_pruning *p)
{
    struct rw_file_set needed = {0};
    struct rw_path data;
    struct sweep top = {p->verifier.copy, &needed, data.s, true};
    int rc = rw_path_join(&data, p->dest, RW_GENERATIONS_DATA_FOLDER, NULL);
    for (size_t i = 0; !rc && i < p->all.n; i++)
        rc = p->items[i].why ? note_files(p, i, &needed) : RW_OK;
    for (size_t i = 0; !rc && i < p->all.n; i++)
        rc = p->items[i].why ? RW_OK : remove_generation(p, &p->all.at[i]);
    rc = rc ? rc : rw_backup_list(top.copy, data.s, sweep_name, &top);
    rw_file_set_deinit(&needed);
    return rc;
}
