/* rollway backup list, verify and prune. */
#include "base/human.h"
#include "base/json.h"
#include "base/mem.h"
#include "cli/backup/left_out.h"
#include "cli/backup/pins.h"
#include "cli/backup/prune.h"
#include "cli/backup/verify.h"
#include "cli/commands.h"
#include "cli/table.h"

/* A table, or with --json an array of objects. */
struct listing {
    struct rw_cli *cli;
    struct rw_table table;
    struct rw_json json;
};

static void begin_listing(struct listing *l, struct rw_cli *cli, const char *const *columns)
{
    l->cli = cli;
    rw_table_init(&l->table, columns);
    if (rw_cli_json(cli))
        l->json = rw_json_begin_array(rw_cli_out(cli), 2);
}

static void end_listing(struct listing *l)
{
    if (rw_cli_json(l->cli))
        rw_json_finish(&l->json);
    else if (l->table.n_cells > 0)
        rw_cli_print_table(l->cli, &l->table);
    rw_table_deinit(&l->table);
}

/* The caller ends the object. */
static void begin_object(struct listing *l, const struct rw_generation *g, const char *status)
{
    rw_json_object(&l->json, NULL);
    rw_json_cstr(&l->json, "generation", g->id);
    rw_json_int(&l->json, "made_ms", g->made_ms);
    rw_json_cstr(&l->json, "status", status);
}

static void add_status(struct listing *l, const struct rw_generation *g, const char *status)
{
    if (rw_cli_json(l->cli)) {
        begin_object(l, g, status);
        rw_json_end(&l->json);
    }
    rw_table_cell(&l->table, "%s", g->id);
    rw_table_cell(&l->table, "%s", status);
}

static int with_generations(struct rw_cli *cli,
                            int (*work)(struct rw_backup_place *, const struct rw_generations *))
{
    struct rw_backup_place place;
    struct rw_generations all = {0};
    int status = rw_backup_place_open(cli, rw_cli_operand(cli, 0), &place);
    status = status ? status : rw_generations_find(&place, &all);
    status = status ? status : work(&place, &all);
    rw_free(all.at);
    rw_backup_place_close(&place);
    return status;
}

/* ---- list ---- */

struct sizes {
    struct rw_file_set earlier;
    uint64_t all, added;
};

static int count_file(void *arg, const char *dir, const struct rw_backup_file *file)
{
    struct sizes *s = arg;
    const int is_new = rw_file_set_add(&s->earlier, dir, file);
    s->all += file->size;
    s->added += is_new == 1 ? file->size : 0;
    return is_new < 0 ? is_new : RW_OK;
}

static int64_t count_facts(const struct rw_backup *m, enum rw_backup_fact_kind kind)
{
    int64_t n = 0;
    for (size_t at = 0; rw_backup_next_fact(m, kind, &at);)
        n++;
    return n;
}

static void add_facts(struct listing *l, const char *key, const struct rw_backup *m,
                      enum rw_backup_fact_kind kind)
{
    const char *text;
    rw_json_array(&l->json, key);
    for (size_t at = 0; (text = rw_backup_next_fact(m, kind, &at));)
        rw_json_cstr(&l->json, NULL, text);
    rw_json_end(&l->json);
}

static void add_summary(struct listing *l, const struct rw_loaded_generation *g,
                        const struct sizes *sizes, bool is_readable)
{
    const struct rw_backup *m = &g->manifest;
    const int64_t topics = m->is_generation ? count_facts(m, RW_FACT_TOPIC) : -1;
    const char *status = !is_readable                                           ? "unreadable"
                         : count_facts(m, RW_FACT_LOST)                         ? "after a loss"
                         : count_facts(m, RW_FACT_LEFT_OUT) || m->is_incomplete ? "leaves out"
                                                                                : "complete";
    char bytes[RW_HUMAN_SIZE];
    if (rw_cli_json(l->cli)) {
        begin_object(l, &g->name, status);
        rw_json_known(&l->json, "topics", topics);
        rw_json_int(&l->json, "bytes", (int64_t)sizes->all);
        rw_json_int(&l->json, "added_bytes", (int64_t)sizes->added);
        add_facts(l, "left_out", m, RW_FACT_LEFT_OUT);
        add_facts(l, "lost", m, RW_FACT_LOST);
        rw_json_end(&l->json);
    }
    rw_table_cell(&l->table, "%s", g->name.id);
    rw_table_cell_known(&l->table, topics);
    rw_table_cell(&l->table, "%s", rw_human_bytes(bytes, sizes->all));
    rw_table_cell(&l->table, "%s", rw_human_bytes(bytes, sizes->added));
    rw_table_cell(&l->table, "%s", status);
}

static int list(struct rw_backup_place *place, const struct rw_generations *all)
{
    static const char *const columns[] = {"GENERATION", ">TOPICS", ">SIZE",
                                          ">ADDED",     "STATUS",  NULL};
    struct listing l;
    struct sizes sizes = {0};
    int status = RW_EXIT_OK;
    begin_listing(&l, place->cli, columns);
    for (size_t i = 0; i < all->n && (!status || status == RW_EXIT_UNHEALTHY); i++) {
        struct rw_loaded_generation g;
        int rc = rw_generation_load(&place->copy, place->path.s, &all->at[i], &g);
        if (rc == RW_E_NOT_FOUND) /* it was pruned meanwhile */
            continue;
        sizes.all = sizes.added = 0;
        rc = rc ? rc : rw_generation_each_file(&g, count_file, &sizes);
        status = rc ? rw_backup_place_fail(place, g.name.id, rc) : status;
        add_summary(&l, &g, &sizes, rc == RW_OK);
        if (i + 1 == all->n && !rw_cli_json(l.cli))
            rw_generation_tell_gaps(l.cli, &g.manifest);
        rw_backup_deinit(&g.manifest);
    }
    end_listing(&l);
    rw_file_set_deinit(&sizes.earlier);
    return status;
}

static int run_list(struct rw_cli *cli)
{
    return with_generations(cli, list);
}

static const struct rw_option list_options[] = {RW_OPTIONS_OF_BUCKET, {0}};

static const struct rw_example list_examples[] = {
    {"rollway backup list /backup/rollway", "oldest first"}, {0}};

const struct rw_command rw_cmd_backup_list = {
    .name = "backup list",
    .operands = "BACKUP",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "show the generations of a backup",
    .text =
        "BACKUP is the directory or s3://BUCKET/PREFIX that `rollway cluster backup` writes to. A "
        "generation is one restore point, named after its time in UTC. SIZE counts all its files, "
        "and ADDED those that no earlier generation has. Only the manifests are read.",
    .options = list_options,
    .examples = list_examples,
    .local = true,
    .run = run_list,
};

/* ---- verify ---- */

static int verify_one(struct rw_backup_place *place, const struct rw_generation *name,
                      struct rw_verifier *v, struct listing *l, bool is_named)
{
    struct rw_loaded_generation g;
    rw_backup_pin(place->path.s, name);
    const int rc = rw_generation_load(&place->copy, place->path.s, name, &g);
    if (rc == RW_E_NOT_FOUND && !is_named) /* it was pruned meanwhile */
        return RW_EXIT_OK;
    const int status = rw_verify_status(place, name->id, rc ? rc : rw_verify_contents(v, &g));
    if (!status || status == RW_EXIT_UNHEALTHY)
        add_status(l, name, status ? "damaged" : "intact");
    rw_backup_deinit(&g.manifest);
    return status;
}

static int verify(struct rw_backup_place *place, const struct rw_generations *all)
{
    static const char *const columns[] = {"GENERATION", "STATUS", NULL};
    struct rw_cli *cli = place->cli;
    const bool wants_one = rw_cli_has(cli, "generation") || rw_cli_has(cli, "at");
    struct rw_verifier v = rw_verifier_of(place);
    struct listing l;
    size_t first = 0;
    int worst = wants_one ? rw_generation_choose(cli, all, &first) : RW_EXIT_OK;
    if (worst)
        return worst;
    begin_listing(&l, cli, columns);
    rw_progress_start(&place->progress, cli, "bytes", 0);
    for (size_t i = first; i < (wants_one ? first + 1 : all->n); i++) {
        const int status = verify_one(place, &all->at[i], &v, &l, wants_one);
        worst = status ? status : worst;
        if (status && status != RW_EXIT_UNHEALTHY)
            break;
    }
    rw_progress_end(&place->progress);
    end_listing(&l);
    if (worst == RW_EXIT_UNHEALTHY && !rw_cli_json(cli))
        rw_cli_note(cli,
                    "rollway cluster backup --verify fetches again what the cluster still has");
    rw_verifier_deinit(&v);
    return worst;
}

static int run_verify(struct rw_cli *cli)
{
    return with_generations(cli, verify);
}

static const struct rw_option verify_options[] = {
    {"generation", 'g', RW_OPT_STRING, "ID", "only this generation", NULL},
    {"at", 0, RW_OPT_STRING, "TIME", "only the newest generation up to this time", NULL},
    RW_OPTIONS_OF_BUCKET,
    {0}};

static const struct rw_example verify_examples[] = {
    {"rollway backup verify /backup/rollway", "all generations"},
    {"rollway backup verify --at now /backup/rollway", "the newest"},
    {0}};

const struct rw_command rw_cmd_backup_verify = {
    .name = "backup verify",
    .operands = "BACKUP",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "verify a backup against its checksums",
    .text =
        "Reads each file of the backup once, even from a bucket. If files are corrupt or missing, "
        "the command lists them and the generations that need them, and exits with code 8.",
    .options = verify_options,
    .examples = verify_examples,
    .local = true,
    .run = run_verify,
};

/* ---- prune ---- */

static void tell_fate(void *arg, const struct rw_generation *g, const char *why)
{
    struct listing *l = arg;
    char kept[32];
    (void)snprintf(kept, sizeof(kept), "kept: %s", why ? why : "");
    add_status(l, g, why ? kept : rw_cli_has(l->cli, "dry") ? "would be removed" : "removed");
}

static int prune(struct rw_backup_place *place, const struct rw_generations *all)
{
    static const char *const columns[] = {"GENERATION", "STATUS", NULL};
    struct rw_cli *cli = place->cli;
    struct listing l;
    struct rw_prune_args args = {.forgotten = rw_cli_string(cli, "forget", NULL),
                                 .is_dry = rw_cli_has(cli, "dry"),
                                 .tell = tell_fate,
                                 .arg = &l};
    (void)all; /* they are listed again under the lock */
    int status = rw_keep_rule_read(cli, &args.rule);
    if (!status && !args.is_dry)
        status = rw_backup_place_lock(place, false);
    if (status)
        return status;
    begin_listing(&l, cli, columns);
    status = rw_prune(place, &args);
    end_listing(&l);
    return status;
}

static int run_prune(struct rw_cli *cli)
{
    return with_generations(cli, prune);
}

static const struct rw_option prune_options[] = {
    RW_OPTIONS_OF_KEEPING,
    {"forget", 0, RW_OPT_STRING, "ID", "remove this generation regardless of the --keep options",
     NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "only show what would be removed", NULL},
    RW_OPTIONS_OF_BUCKET,
    {0}};

static const struct rw_example prune_examples[] = {
    {"rollway backup prune --keep-daily 7 --keep-monthly 12 --dry /backup/rollway",
     "preview a retention rule"},
    {0}};

const struct rw_command rw_cmd_backup_prune = {
    .name = "backup prune",
    .operands = "BACKUP",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "remove old generations of a backup",
    .text = "A generation is kept if any --keep option selects it; without such an option, all are "
            "kept. These are always kept: the newest generation, the generations just before and "
            "after a loss of records, the last copy of topics or users that later runs could not "
            "see, and any generation that is being read. The last copy of a deleted topic is kept "
            "for the period that the --keep options cover. Files that no remaining generation "
            "needs are then removed, including those of killed runs.\n\n"
            "Nothing is removed unless the newest remaining generation has all its files.",
    .options = prune_options,
    .examples = prune_examples,
    .local = true,
    .run = run_prune,
};
