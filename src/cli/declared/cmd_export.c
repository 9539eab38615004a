/* rollway export. */
#include "cli/commands.h"
#include "cli/declared/fetch.h"
#include "cli/declared/write.h"

enum { EXPORT_TIMEOUT_MS = 120000 };

static int read_sections(struct rw_cli *cli, unsigned *ret_sections)
{
    unsigned sections = 0;
    for (struct rw_str rest = rw_str(rw_cli_string(cli, "only", NULL)); rest.n >= 0;) {
        const struct rw_str name = rw_text_cut(&rest, ',');
        const int section = rw_section_named(name);
        if (section < 0)
            return rw_cli_usage(cli,
                                "unknown section '%.*s': the sections are " RW_SECTION_NAMES_TEXT,
                                name.n, name.p);
        sections |= 1u << (unsigned)section;
    }
    *ret_sections = sections ? sections : ~0u;
    return RW_EXIT_OK;
}

/* A file that lacks a part would look complete, so nothing is written after a failure. */
static int export_all(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const int n = rw_cli_operand_count(cli);
    struct rw_declared_cluster cluster = {.client = client};
    struct rw_items all = {.arena = arena};
    const struct rw_selection wanted = {
        .patterns = {rw_arena_array(arena, (size_t)n + 1, sizeof(char *)), n}, .is_all = n == 0};
    unsigned sections = 0;
    for (int i = 0; i < n; i++)
        wanted.patterns.at[i] = rw_cli_operand(cli, i);
    if (read_sections(cli, &sections))
        return RW_EXIT_USAGE;
    int status = rw_alert_open_ruler(&cluster.ruler, cli);
    for (enum rw_section section = 0; !status && section < RW_SECTIONS; section++) {
        if (sections & 1u << section)
            status = rw_declared_fetch(&cluster, section, &wanted, &all);
        if (status)
            rw_cli_note(cli, "to export without %s, list the other sections with --only",
                        rw_section_names[section]);
    }
    rw_alert_close_ruler(&cluster.ruler);
    if (status)
        return status;
    rw_items_sort(&all);
    rw_declared_write(&all, rw_cli_out(cli));
    return rw_cli_out(cli)->failed
               ? rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "a name or value is not valid UTF-8")
               : RW_EXIT_OK;
}

static const struct rw_option options[] = {{"only", 0, RW_OPT_STRING, "SECTIONS",
                                            "only these sections, such as topics,acls",
                                            "settings|limits|topics|groups|quotas|acls|alerts"},
                                           RW_OPTIONS_OF_RULER,
                                           {0}};

const struct rw_command rw_cmd_export = {
    .name = "export",
    .operands = "[NAME...]",
    .operands_max = -1,
    .summary = "print the cluster's configuration as YAML",
    .text = "Prints the settings of all brokers, the limits of prefixes, topics, the settings of "
            "groups, quotas, ACLs and alert rules, as a file for `rollway apply`. The file has no "
            "passwords, users or records.\n\n"
            "A NAME selects what has that name, and a NAME that ends with * is a prefix. An ACL "
            "has the name of its resource, a quota that of its user or client id, and alert rules "
            "that of their namespace.",
    .options = options,
    .examples = (const struct rw_example[]){{"rollway export > cluster.yaml", "everything"},
                                            {"rollway export 'shop.*' shop", "one team"},
                                            {0}},
    .prints_text = true,
    .run_with_client = export_all,
    .timeout_ms = EXPORT_TIMEOUT_MS,
};
