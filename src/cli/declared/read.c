/* See read.h. Values are checked by the controller's own rules, so that a mistake in any file is
 * found before the first change. */
#include "cli/declared/read.h"

#include <errno.h>
#include "base/units.h"
#include "cli/declared/reader.h"
#include "cli/input_file.h"
#include "config/hidden.h"
#include "config/rules.h"
#include "meta/prefix_limits.h"

enum { FILE_BYTES_MAX = 16 << 20, ITEMS_MAX = 200000, MEMORY_MAX = 1 << 30 };

/* ---- settings ---- */

/* A list of values stands for them with commas between. */
static struct rw_str setting_text(struct rw_declared_reader *r, const struct rw_yaml *map,
                                  const struct rw_yaml_item *setting)
{
    struct rw_buf joined = {0};
    if (setting->value->kind != RW_YAML_LIST)
        return rw_declared_text(r, map, setting->key.p);
    for (const struct rw_yaml_item *i = setting->value->first; i && !r->err.code; i = i->next) {
        rw_buf_printf(&joined, "%s%s", joined.n ? "," : "", i->value->text.p);
        if (i->value->kind != RW_YAML_TEXT || strpbrk(i->value->text.p, ",\n") ||
            joined.n > INT16_MAX)
            rw_declared_reject(r, i->line, "%.100s needs a short list of values without commas",
                               setting->key.p);
    }
    const struct rw_str text = rw_arena_str(r->all->arena, rw_buf_cstr(&joined));
    rw_buf_deinit(&joined);
    return text;
}

static const char *why_not_declared(enum rw_meta_setting kind, struct rw_str key)
{
    const bool is_known = rw_config_find(RW_SCOPE_BROKER, key) || rw_config_of_listener(key) ||
                          rw_config_is_plugins(key);
    if (rw_config_is_state(key))
        return "is managed by Rollway, and cannot be declared";
    if (rw_key_is_limits(key))
        return "belongs under limits";
    if (kind == RW_META_BROKER_SETTING && is_known && rw_config_may_be_secret(key))
        return "may be a secret: keep it out of this file, and use `rollway cluster config set`";
    return NULL;
}

static void read_setting(struct rw_declared_reader *r, struct rw_item *item,
                         enum rw_meta_setting kind, const struct rw_yaml *map,
                         const struct rw_yaml_item *setting)
{
    const struct rw_str text = setting_text(r, map, setting);
    const char *problem = why_not_declared(kind, setting->key);
    struct rw_str value = RW_STR_NULL, why = RW_STR_NULL;
    const struct rw_config_key *key = rw_config_find(
        kind == RW_META_TOPIC_SETTING ? RW_SCOPE_TOPIC : RW_SCOPE_BROKER, setting->key);
    if (problem)
        rw_declared_reject(r, setting->line, "%.100s %s", setting->key.p, problem);
    if (setting->value->kind == RW_YAML_LIST && key && key->type != RW_CONFIG_LIST)
        rw_declared_reject(r, setting->line, "%s needs a single value, not a list", key->name);
    if (r->err.code)
        return;
    if (rw_rules_check_value(kind, setting->key, text, r->all->arena, &value, &why))
        rw_declared_reject(r, setting->line, "%.*s", why.n, why.p);
    else
        rw_item_add_value(r->all, item, setting->key, value);
}

static const struct rw_yaml_item *first_setting(struct rw_declared_reader *r,
                                                const struct rw_yaml *map)
{
    if (map && map->kind != RW_YAML_MAP && map->kind != RW_YAML_NULL)
        rw_declared_reject(r, map->line, "settings needs lines of the form KEY: VALUE");
    return map && map->kind == RW_YAML_MAP ? map->first : NULL;
}

static void read_own_settings(struct rw_declared_reader *r, struct rw_item *item,
                              enum rw_meta_setting kind, const struct rw_yaml *entry)
{
    const struct rw_yaml *map = rw_yaml_get(entry, RW_STR_LIT("settings"));
    for (const struct rw_yaml_item *s = first_setting(r, map); s; s = s->next)
        read_setting(r, item, kind, map, s);
}

static void read_broker_settings(struct rw_declared_reader *r, const struct rw_yaml *map)
{
    for (const struct rw_yaml_item *s = first_setting(r, map); s; s = s->next) {
        struct rw_item *item = rw_items_add(r->all, RW_SECTION_SETTINGS, s->key);
        item->file = r->file;
        item->line = s->line;
        read_setting(r, item, RW_META_BROKER_SETTING, map, s);
    }
}

/* ---- topics, groups and alert rules ---- */

/* -1: it is absent. */
static int32_t read_count(struct rw_declared_reader *r, const struct rw_yaml *map, const char *key,
                          int32_t most)
{
    const struct rw_str text = rw_declared_text(r, map, key);
    int64_t n = -1;
    if (text.n >= 0 && (!rw_units_parse_int(text, &n) || n < 1 || n > most))
        rw_declared_reject(r, rw_yaml_get(map, rw_str(key))->line,
                           "%s needs a number from 1 to %d, not '%.100s'", key, most, text.p);
    return (int32_t)n;
}

static void read_topic(struct rw_declared_reader *r, const struct rw_yaml *map)
{
    rw_declared_check_keys(r, map, "a topic", "name, partitions, replicas, settings");
    const struct rw_str name = rw_declared_text(r, map, "name");
    const char *problem = name.n < 0 ? "the topic has no name" : rw_topic_name_problem(name);
    if (problem || rw_topic_is_internal(name))
        rw_declared_reject(r, map->line, "%s",
                           problem ? problem : "an internal topic cannot be declared");
    if (r->err.code)
        return;
    struct rw_item *item = rw_items_add(r->all, RW_SECTION_TOPICS, name);
    item->topic.partitions = read_count(r, map, "partitions", INT32_MAX);
    item->topic.replicas = read_count(r, map, "replicas", RW_REPLICAS_MAX);
    read_own_settings(r, item, RW_META_TOPIC_SETTING, map);
}

static void read_group(struct rw_declared_reader *r, const struct rw_yaml *map)
{
    rw_declared_check_keys(r, map, "a group", "name, settings");
    const struct rw_str name = rw_declared_text(r, map, "name");
    if (name.n <= 0)
        rw_declared_reject(r, map->line, "the group has no name");
    else
        read_own_settings(r, rw_items_add(r->all, RW_SECTION_GROUPS, name), RW_META_GROUP_SETTING,
                          map);
}

static void read_alerts(struct rw_declared_reader *r, const struct rw_yaml *map)
{
    struct rw_yaml_item only = {.value = map};
    const struct rw_yaml documents = {RW_YAML_LIST, .first = &only, .last = &only, .n = 1};
    struct rw_rule_file file = {0};
    rw_declared_check_keys(r, map, "an entry of alerts", "namespace, groups");
    if (rw_declared_text(r, map, "namespace").n <= 0)
        rw_declared_reject(r, map->line, "the alert rules have no namespace");
    if (r->err.code || rw_rules_of_documents(&documents, r->all->arena, &file, &r->err) ||
        rw_rules_check(&file, &r->err))
        return;
    for (size_t i = 0; i < file.n_groups; i++)
        rw_items_add_rules(r->all, &file.groups[i]);
}

/* ---- files ---- */

static void read_entries(struct rw_declared_reader *r, int section, const struct rw_yaml *list)
{
    static void (*const readers[RW_SECTIONS])(struct rw_declared_reader *,
                                              const struct rw_yaml *) = {
        [RW_SECTION_LIMITS] = rw_declared_read_limits,
        [RW_SECTION_TOPICS] = read_topic,
        [RW_SECTION_GROUPS] = read_group,
        [RW_SECTION_QUOTAS] = rw_declared_read_quota,
        [RW_SECTION_ACLS] = rw_declared_read_acl,
        [RW_SECTION_ALERTS] = read_alerts};
    if (list->kind != RW_YAML_LIST)
        rw_declared_reject(r, list->line, "%s needs a list whose entries begin with '- ', or []",
                           rw_section_names[section]);
    for (const struct rw_yaml_item *entry = list->first; entry && !r->err.code;
         entry = entry->next) {
        size_t added = r->all->n;
        if (entry->value->kind != RW_YAML_MAP)
            rw_declared_reject(r, entry->line, "an entry of %s needs lines of the form KEY: VALUE",
                               rw_section_names[section]);
        else
            readers[section](r, entry->value);
        for (; added < r->all->n; added++) {
            r->all->at[added].file = r->file;
            r->all->at[added].line = entry->line;
        }
        if (r->all->n > ITEMS_MAX || r->all->arena->used > MEMORY_MAX)
            rw_declared_reject(r, entry->line, "the files declare more than %d items or 1 GiB",
                               ITEMS_MAX);
    }
}

static void read_document(struct rw_declared_reader *r, const struct rw_yaml *document)
{
    if (document->kind != RW_YAML_MAP && document->kind != RW_YAML_NULL)
        rw_declared_reject(r, document->line, "the file needs sections: " RW_SECTION_NAMES_TEXT);
    if (r->err.code)
        return;
    rw_declared_check_keys(r, document, "the file", RW_SECTION_NAMES_TEXT);
    for (const struct rw_yaml_item *i = document->first; i && !r->err.code; i = i->next) {
        const int section = rw_section_named(i->key);
        if (section == RW_SECTION_SETTINGS)
            read_broker_settings(r, i->value);
        else
            read_entries(r, section, i->value);
        r->all->sections |= 1u << (unsigned)section;
    }
}

static int read_file(struct rw_cli *cli, const char *path, struct rw_items *all)
{
    struct rw_declared_reader r = {all, .file = path};
    struct rw_buf bytes = {0};
    struct rw_yaml documents = {0};
    const int error = rw_cli_read_file(path, FILE_BYTES_MAX, &bytes);
    if (!error && rw_yaml_read(rw_slice(bytes.p, bytes.n), all->arena, &documents, &r.err) == RW_OK)
        for (const struct rw_yaml_item *d = documents.first; d && !r.err.code; d = d->next)
            read_document(&r, d->value);
    rw_buf_deinit(&bytes);
    if (error)
        return rw_cli_fail(cli, error == ENOENT ? RW_EXIT_NOT_FOUND : RW_EXIT_FAILED, NULL,
                           "cannot read %s: %s", path,
                           error == EFBIG ? "it is larger than 16 MiB" : strerror(error));
    return r.err.code ? rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "%s: %s", path, r.err.text)
                      : RW_EXIT_OK;
}

/* Entries may overlap in the ACLs that they give. Anything else would have to override silently. */
static int drop_duplicates(struct rw_cli *cli, struct rw_items *all)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->n; i++) {
        const struct rw_item *item = &all->at[i], *last = kept ? &all->at[kept - 1] : NULL;
        if (!last || rw_item_compare(last, item) != 0)
            all->at[kept++] = *item;
        else if (item->section != RW_SECTION_ACLS)
            return rw_cli_fail(cli, RW_EXIT_FAILED, "keep one of the two entries",
                               "%s: line %d: %s %s is also declared in %s, line %d", item->file,
                               item->line, rw_item_names[item->section], item->name.p, last->file,
                               last->line);
    }
    all->n = kept;
    return RW_EXIT_OK;
}

/* Every file is checked, also after one has failed. */
int rw_declared_read(struct rw_cli *cli, struct rw_items *all)
{
    int status = RW_EXIT_OK;
    for (int i = 0; i < rw_cli_operand_count(cli); i++) {
        const int read = read_file(cli, rw_cli_operand(cli, i), all);
        status = status ? status : read;
    }
    if (status)
        return status;
    if (!all->sections)
        return rw_cli_fail(cli, RW_EXIT_FAILED, "the sections are " RW_SECTION_NAMES_TEXT,
                           "the files declare nothing");
    rw_items_sort(all);
    return drop_duplicates(cli, all);
}
