/*
 * Nothing is removed unless every manifest that is not forgotten can be read, and the newest
 * generation that stays has all its files. Manifests go before files, so a run that is killed
 * leaves only files that the next one removes.
 *
 * No rule removes a last copy. What the source has lost, the backup has marked (loss.c, pieces.c).
 * What a run could not see is judged here, because a later run may make up for it:
 *
 *   the next generation lacks                   it is a last copy until a later one
 *   a topic, and may not have seen all          has the topic's id, or saw all of the same life
 *   the users, left out or in another life      has users, or found none in the same life
 *
 * Two generations are of the same life if they share a topic id.
 */
#include "cli/backup/prune.h"

#include "base/assert.h"
#include "base/mem.h"
#include "cli/backup/in_bucket.h"
#include "cli/backup/verify.h"
#include "os/os.h"

enum { CLOCK_SKEW_MS = 3600000 };

struct pruning {
    struct rw_backup_place *place;
    const struct rw_prune_args *args;
    struct rw_generations all;
    struct rw_keep_item *items;
    size_t forgotten; /* SIZE_MAX: none */
    struct rw_file_set needed;
};

int rw_keep_rule_read(struct rw_cli *cli, struct rw_keep_rule *ret_rule)
{
    static const char *const names[] = {"keep-last", "keep-within", "keep-daily", "keep-weekly",
                                        "keep-monthly"};
    int64_t v[RW_COUNT(names)];
    for (size_t i = 0; i < RW_COUNT(names); i++) {
        v[i] = rw_cli_int(cli, names[i], 0);
        if (rw_cli_has(cli, names[i]) && v[i] <= 0)
            return rw_cli_usage(cli, "--%s must be above 0", names[i]);
    }
    *ret_rule = (struct rw_keep_rule){v[0], v[1], v[2], v[3], v[4]};
    return RW_EXIT_OK;
}

/* ---- 1. which generations stay ---- */

static int load(const struct pruning *p, size_t i, struct rw_loaded_generation *ret)
{
    const int rc = rw_generation_load(p->place->path.s, &p->all.at[i], ret);
    if (rc != RW_E_CORRUPT)
        return rc ? rw_backup_place_fail(p->place, p->all.at[i].id, rc) : RW_EXIT_OK;
    return rw_cli_fail(
        p->place->copy.cli, RW_EXIT_UNHEALTHY, "give it up with rollway backup prune --forget",
        "nothing was removed, because the manifest of generation %s is damaged", p->all.at[i].id);
}

/* fact: "<name> <id> <replicas>" of another generation. Returns what follows the name in this. */
static const char *find_namesake(const struct rw_backup *m, const char *fact)
{
    return rw_backup_fact_of(m, RW_FACT_TOPIC, (struct rw_str){fact, (int32_t)strcspn(fact, " ")});
}

static bool has_topic_id(const struct rw_backup *m, const char *fact)
{
    const char *own = find_namesake(m, fact), *id = strchr(fact, ' ');
    return own && id && strncmp(own, id + 1, strcspn(own, " ")) == 0;
}

static bool is_same_life(const struct rw_backup *a, const struct rw_backup *b)
{
    const char *fact;
    for (size_t at = 0; (fact = rw_backup_next_fact(a, RW_FACT_TOPIC, &at));)
        if (has_topic_id(b, fact))
            return true;
    return false;
}

/* `later` may be `next`. */
static bool accounts_for_topics(const struct rw_backup *old, const struct rw_backup *next,
                                const struct rw_backup *later)
{
    const char *fact;
    const bool saw_all = !rw_generation_leaves_out(later, RW_LEFT_OUT_HIDDEN);
    if (saw_all && (later == next || !old->is_generation || is_same_life(old, later)))
        return true;
    for (size_t at = 0; (fact = rw_backup_next_fact(old, RW_FACT_TOPIC, &at));)
        if (!find_namesake(next, fact) && !has_topic_id(later, fact))
            return false;
    return old->is_generation; /* "single" does not list its topics */
}

static bool accounts_for_users(const struct rw_backup *old, const struct rw_backup *later)
{
    return !old->users.name[0] || later->users.name[0] ||
           (!rw_generation_leaves_out(later, RW_LEFT_OUT_USERS) && is_same_life(old, later));
}

/* Of generation i, whose manifest is `old`. */
static int find_last_copy(struct pruning *p, size_t i, const struct rw_backup *old,
                          const struct rw_backup *next)
{
    bool has_topics = accounts_for_topics(old, next, next);
    bool has_users = accounts_for_users(old, next);
    int status = RW_EXIT_OK;
    for (size_t k = p->all.n; !status && !(has_topics && has_users) && --k > i;) {
        struct rw_loaded_generation later = {0};
        if (k != p->forgotten && !(status = load(p, k, &later))) {
            has_topics = has_topics || accounts_for_topics(old, next, &later.manifest);
            has_users = has_users || accounts_for_users(old, &later.manifest);
        }
        rw_backup_deinit(&later.manifest);
    }
    p->items[i].is_last_copy = !has_topics || !has_users;
    return status;
}

static int read_items(struct pruning *p)
{
    struct rw_loaded_generation next = {0};
    int status = RW_EXIT_OK;
    for (size_t i = p->all.n; !status && i-- > 0;) {
        struct rw_loaded_generation g = {0};
        p->items[i] = (struct rw_keep_item){.made_ms = p->all.at[i].made_ms};
        if (i == p->forgotten)
            continue;
        status = load(p, i, &g);
        p->items[i].reports_loss = rw_backup_next_fact(&g.manifest, RW_FACT_LOST, &(size_t){0});
        if (!status && next.name.id[0])
            status = find_last_copy(p, i, &g.manifest, &next.manifest);
        rw_backup_deinit(&next.manifest);
        next = g;
    }
    rw_backup_deinit(&next.manifest);
    return status;
}

static int decide(struct pruning *p)
{
    struct rw_cli *cli = p->place->copy.cli;
    const struct rw_keep_rule everything = {.last = INT64_MAX}, *rule = &p->args->rule;
    int status = p->args->forgotten
                     ? rw_generation_find(cli, &p->all, p->args->forgotten, &p->forgotten)
                     : RW_EXIT_OK;
    status = status ? status : read_items(p);
    if (status)
        return status;
    /* All later ones follow it by milliseconds, and the rule would take them for one day's. */
    const struct rw_generation *newest = &p->all.at[p->all.n - 1];
    if (!rw_keep_rule_is_empty(rule) &&
        newest->made_ms > rw_wall_ms(rw_os_env()->clock) + CLOCK_SKEW_MS)
        return rw_cli_fail(
            cli, RW_EXIT_UNHEALTHY,
            "set the clock, or remove such generations with rollway backup prune --forget",
            "nothing was removed, because generation %s lies in the future", newest->id);
    rw_keep_decide(rw_keep_rule_is_empty(rule) ? &everything : rule, p->items, p->all.n);
    if (p->forgotten != SIZE_MAX)
        p->items[p->forgotten].why = NULL;
    return RW_EXIT_OK;
}

static int check_newest(struct pruning *p)
{
    struct rw_cli *cli = p->place->copy.cli;
    struct rw_loaded_generation g;
    size_t n = p->all.n;
    while (n > 0 && !p->items[n - 1].why)
        n--;
    if (n == 0)
        return rw_cli_fail(cli, RW_EXIT_FAILED, "to be rid of the backup, delete it yourself",
                           "nothing was removed, because no generation would be left");
    int status = load(p, n - 1, &g);
    status = status ? status : rw_verify_presence(p->place, &g);
    rw_backup_deinit(&g.manifest);
    if (status != RW_EXIT_UNHEALTHY)
        return status;
    return rw_cli_fail(cli, status, "make a new backup first",
                       "nothing was removed, because generation %s is not whole",
                       p->all.at[n - 1].id);
}

static int note_file(void *arg, const char *dir, const struct rw_backup_file *file)
{
    return rw_file_set_add(arg, dir, file) < 0 ? RW_E_NOMEM : RW_OK;
}

/* Looks for a later generation that stays, and is intact wherever it differs from generation i.
 * The files that both have are not read: damage there is no reason to prefer either. */
static int check_successor(struct pruning *p, size_t i)
{
    struct rw_cli *cli = p->place->copy.cli;
    struct rw_verified so_far = {0};
    struct rw_loaded_generation g;
    int status = load(p, i, &g);
    if (!status && rw_generation_each_file(&g, note_file, &so_far.seen))
        status = rw_cli_out_of_memory(cli);
    rw_backup_deinit(&g.manifest);
    bool is_found = false;
    for (size_t k = i + 1; !status && !is_found && k < p->all.n; k++) {
        if (!p->items[k].why)
            continue;
        status = load(p, k, &g);
        status = status ? status : rw_verify_contents(p->place, &g, &so_far);
        rw_backup_deinit(&g.manifest);
        is_found = status == RW_EXIT_OK;
        status = status == RW_EXIT_UNHEALTHY ? RW_EXIT_OK : status;
    }
    rw_file_set_deinit(&so_far.seen);
    rw_file_set_deinit(&so_far.bad);
    if (status || is_found)
        return status;
    return rw_cli_fail(
        cli, RW_EXIT_UNHEALTHY,
        "delete the damaged objects, and the next backup fetches them again",
        "nothing was removed, because what would stay after generation %s is damaged",
        p->all.at[i].id);
}

/* In a bucket, check_newest() has seen only sizes. */
static int check_successors(struct pruning *p)
{
    int status = RW_EXIT_OK;
    for (size_t i = 0; !status && rw_in_bucket(p->place->path.s) && i < p->all.n; i++)
        if (!p->items[i].why && i != p->forgotten)
            status = check_successor(p, i);
    return status;
}

/* ---- 2. which files they need ---- */

static int gather_needed(struct pruning *p)
{
    int status = RW_EXIT_OK;
    for (size_t i = 0; !status && i < p->all.n; i++) {
        struct rw_loaded_generation g = {0};
        if (p->items[i].why && !(status = load(p, i, &g)) &&
            rw_generation_each_file(&g, note_file, &p->needed))
            status = rw_cli_out_of_memory(p->place->copy.cli);
        rw_backup_deinit(&g.manifest);
    }
    return status;
}

/* ---- 3. removing ---- */

static int remove_file(void *arg, const char *dir, const struct rw_backup_file *file)
{
    char name[80];
    (void)arg;
    rw_backup_stored_name(file, name);
    const int rc = rw_backup_remove(dir, name);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* The files of the generation "single" lie apart, so only its manifest tells them. */
static int remove_generation(const struct pruning *p, const struct rw_generation *name)
{
    const char *dest = p->place->path.s;
    struct rw_loaded_generation g = {0};
    int rc = rw_generation_is_single(name) ? rw_generation_load(dest, name, &g) : RW_OK;
    if (rc == RW_OK || rc == RW_E_CORRUPT)
        rc = rw_generation_remove(dest, name);
    rc = rc ? rc : rw_generation_each_file(&g, remove_file, NULL);
    rw_backup_deinit(&g.manifest);
    return rc;
}

struct sweep {
    const struct rw_file_set *needed;
    const char *dir;
    bool is_top;
};

static int sweep_name(void *arg, const char *name)
{
    const struct sweep *s = arg;
    const char *slash = strrchr(name, '/');
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_path path;
    struct rw_stat st;
    int rc = rw_cli_interrupted() ? RW_E_CANCELED : rw_path_join(&path, s->dir, name, NULL);
    if (rc)
        return rc;
    if (rw_backup_is_stored_name(slash ? slash + 1 : name))
        return rw_file_set_has(s->needed, path.s) ? RW_OK : rw_backup_remove(s->dir, name);
    if (!s->is_top || rw_in_bucket(s->dir) || vfs->ops->stat(vfs, path.s, &st) || !st.is_dir)
        return RW_OK;
    rc = rw_backup_list(path.s, sweep_name, &(struct sweep){s->needed, path.s, false});
    (void)vfs->ops->rmdir(vfs, path.s); /* it stays if it has files */
    return rc;
}

static int carry_out(struct pruning *p)
{
    struct rw_path data;
    int rc = rw_path_join(&data, p->place->path.s, RW_GENERATIONS_DATA_FOLDER, NULL);
    for (size_t i = 0; !rc && i < p->all.n; i++)
        rc = p->items[i].why ? RW_OK : remove_generation(p, &p->all.at[i]);
    rc = rc ? rc : rw_backup_list(data.s, sweep_name, &(struct sweep){&p->needed, data.s, true});
    return rc ? rw_backup_place_fail(p->place, "what is to be removed", rc) : RW_EXIT_OK;
}

static int prune_all(struct pruning *p)
{
    int status = decide(p);
    status = status ? status : check_newest(p);
    status = status ? status : check_successors(p);
    if (!status && !p->args->is_dry && !(status = gather_needed(p)))
        status = carry_out(p);
    for (size_t i = 0; !status && i < p->all.n; i++)
        p->args->tell(p->args->arg, &p->all.at[i], p->items[i].why);
    return status;
}

int rw_prune(struct rw_backup_place *place, const struct rw_prune_args *args)
{
    struct pruning p = {.place = place, .args = args, .forgotten = SIZE_MAX};
    int status = rw_generations_find(place, &p.all);
    if (!status) {
        p.items = rw_alloc_array(p.all.n, sizeof(*p.items));
        status = p.items ? prune_all(&p) : rw_cli_out_of_memory(place->copy.cli);
    }
    rw_file_set_deinit(&p.needed);
    rw_free(p.items);
    rw_free(p.all.at);
    return status;
}
