/*
 * Documents of the configuration keys: one row of the broker's table is one row of Markdown and one
 * entry of the man page, so that neither can lack a key or tell another default.
 */
#include "cli/help/config_docs.h"

#include <string.h>
#include "base/assert.h"
#include "base/human.h"
#include "base/units.h"
#include "config/config.h"
#include "cli/help/man.h"
#include "cli/help/subjects.h"

#define LINE_WIDTH 110

static const char *type_name(enum rw_config_type type)
{
    switch (type) {
    case RW_CONFIG_BOOLEAN:
        return "boolean";
    case RW_CONFIG_INT:
    case RW_CONFIG_SHORT:
    case RW_CONFIG_LONG:
        return "integer";
    case RW_CONFIG_DOUBLE:
        return "number";
    case RW_CONFIG_LIST:
        return "list";
    case RW_CONFIG_PASSWORD:
        return "password";
    case RW_CONFIG_STRING:
    case RW_CONFIG_CLASS:
        return "string";
    }
    return "string";
}

static const char *kind(const struct rw_config_key *k)
{
    return k->unit == RW_UNIT_MS ? "time" : k->unit == RW_UNIT_BYTES ? "size" : type_name(k->type);
}

/* As people would write it: 604800000 is 7d. */
static void value(struct rw_buf *out, const struct rw_config_key *k, const char *text)
{
    char buf[RW_HUMAN_SIZE];
    int64_t v;
    if (k->unit == RW_UNIT_NONE || !rw_units_parse_int(rw_str(text), &v) || v <= 0 ||
        v == INT64_MAX)
        rw_buf_add_str(out, text);
    else
        rw_buf_add_str(out, k->unit == RW_UNIT_MS ? rw_exact_ms(buf, v) : rw_exact_bytes(buf, v));
}

struct layout {
    void (*heading)(struct rw_buf *out, const char *title);
    void (*entry)(struct rw_buf *out, const struct rw_config_key *k);
};

/* The keys of a scope that have an effect. */
static void keys_by_subject(struct rw_buf *out, enum rw_config_scope scope, struct layout layout)
{
    size_t n;
    const struct rw_config_key *keys = rw_config_table(&n);
    for (enum rw_manual_subject subject = 0; subject < RW_MANUAL_SUBJECTS; subject++) {
        const size_t start = out->n;
        for (const struct rw_config_key *k = keys; k < keys + n; k++) {
            if (k->scope != scope || k->subject != subject || k->flags & RW_CONFIG_COMPAT)
                continue;
            if (out->n == start)
                layout.heading(out, rw_manual_subject_title(subject));
            layout.entry(out, k);
        }
    }
}

/* Some keys are flagged as dynamic because they are so in Kafka. Here, listeners and their
 * security are set up once, at the start. */
static bool is_read_at_start(const struct rw_config_key *k)
{
    static const char *const keys[] = {"listeners", "listener.security.protocol.map",
                                       "config.providers", "sasl.mechanism.inter.broker.protocol"};
    for (size_t i = 0; i < RW_COUNT(keys); i++)
        if (strcmp(k->name, keys[i]) == 0)
            return true;
    return k->flags & RW_CONFIG_PER_LISTENER;
}

/* Every key of a topic can be changed at any time. */
static const char *live(const struct rw_config_key *k)
{
    const bool is_dynamic = k->scope == RW_SCOPE_BROKER && k->flags & RW_CONFIG_DYNAMIC;
    return is_dynamic && !is_read_at_start(k) ? " Live." : "";
}

static const char *needed_right(const struct rw_config_key *k)
{
    static const char *const words[] = {[RW_RIGHT_NONE] = "",
                                        [RW_RIGHT_WRITE_NAMED_TOPIC] =
                                            " Needs Write on that topic.",
                                        [RW_RIGHT_ALTER_CLUSTER] = " Needs Alter on the cluster."};
    return words[k->needs];
}

/* ---- Markdown ---- */

static void cell(struct rw_buf *out, const char *text)
{
    for (; *text; text++) {
        if (*text == '|')
            rw_buf_add_u8(out, '\\');
        rw_buf_add_u8(out, (uint8_t)*text);
    }
}

static void default_cell(struct rw_buf *out, const struct rw_config_key *k)
{
    if (k->fallback && *k->fallback) {
        rw_buf_add_str(out, "`");
        value(out, k, k->fallback);
        rw_buf_add_str(out, "`");
    }
    if (k->dev) {
        rw_buf_add_str(out, k->fallback && *k->fallback ? "; dev `" : "dev `");
        value(out, k, k->dev);
        rw_buf_add_str(out, "`");
    }
}

static void markdown_heading(struct rw_buf *out, const char *title)
{
    rw_buf_printf(out, "\n### %s\n\n| key | type | default | description |\n|---|---|---|---|\n",
                  title);
}

static void markdown_row(struct rw_buf *out, const struct rw_config_key *k)
{
    rw_buf_printf(out, "| `%s` | %s | ", k->name, kind(k));
    default_cell(out, k);
    rw_buf_add_str(out, " | ");
    cell(out, k->doc);
    rw_buf_add_str(out, live(k));
    rw_buf_add_str(out, needed_right(k));
    for (int s = 0; s < RW_SYNONYMS_MAX && k->synonyms[s].name; s++)
        rw_buf_printf(out, "%s`%s`", s ? ", " : " When not set: ", k->synonyms[s].name);
    rw_buf_add_str(out, k->synonyms[0].name ? ". |\n" : " |\n");
}

static void names_without_effect(struct rw_buf *out, const char *mark)
{
    size_t n;
    const struct rw_config_key *keys = rw_config_table(&n);
    size_t width = 0; /* of the line so far */
    for (size_t i = 0; i < n; i++) {
        if (!(keys[i].flags & RW_CONFIG_COMPAT))
            continue;
        size_t more = strlen(keys[i].name) + 2 * strlen(mark) + 2;
        const char *comma = width == 0 ? "" : width + more > LINE_WIDTH ? ",\n" : ", ";
        rw_buf_printf(out, "%s%s%s%s", comma, mark, keys[i].name, mark);
        width = width + more > LINE_WIDTH ? more : width + more;
    }
    rw_buf_add_str(out, ".\n");
}

void rw_config_markdown(struct rw_buf *out)
{
    const struct layout layout = {markdown_heading, markdown_row};
    rw_buf_add_str(
        out,
        "# Configuration keys\n\n"
        "This page is generated from the broker's table of keys by `rollway __config markdown`.\n"
        "[Settings](../operations/settings.md) explains the sources of values and their "
        "precedence. Times "
        "are written\n"
        "`500ms`, `30s`, `7d`, `1h30m` or in milliseconds, sizes `64KiB`, `1GiB` or in bytes.\n\n"
        "## Keys of the broker\n\n"
        "Keys marked \"Live\" can be changed while brokers run, with `rollway cluster config "
        "set`.\n"
        "So can a listener's [key store and trust store](../operations/security.md#renewal). In "
        "the column of\n"
        "defaults, \"dev\" gives the default under `rollway dev`.\n");
    keys_by_subject(out, RW_SCOPE_BROKER, layout);
    rw_buf_add_str(out,
                   "\n## Keys of topics\n\n"
                   "Set with `rollway topic create -c` and `rollway topic alter -s`. What a topic "
                   "does not set comes from\nthe broker's key.\n");
    keys_by_subject(out, RW_SCOPE_TOPIC, layout);
    rw_buf_add_str(out, "\n## Keys of groups\n\nSet with `kafka-configs.sh --group NAME --alter`, "
                        "or any admin client.\n");
    keys_by_subject(out, RW_SCOPE_GROUP, layout);
    rw_buf_add_str(
        out, "\n"
             "## Keys without effect\n\n"
             "These keys are accepted so that configuration files of Apache Kafka load, and a "
             "notice says that they do nothing.\n"
             "The same holds for the keys of common plugins, and for settings of one listener "
             "(`listener.name.NAME.KEY`) that are\n"
             "not about TLS or SASL. The broker fails to start with one that is meant to\n"
             "[restrict access](../operations/settings.md#keys-that-restrict-access).\n\n");
    names_without_effect(out, "`");
}

/* ---- man page ---- */

static void man_heading(struct rw_buf *out, const char *title)
{
    rw_buf_printf(out, "## %s\n\n", title);
}

static void man_entry(struct rw_buf *out, const struct rw_config_key *k)
{
    struct rw_buf text;
    rw_buf_init(&text);
    rw_buf_add_str(out, "*");
    rw_man_escape(out, k->name);
    rw_buf_printf(out, "* (%s", kind(k));
    if (k->fallback && *k->fallback) {
        rw_buf_add_str(&text, ", default ");
        value(&text, k, k->fallback);
    }
    if (k->dev) {
        rw_buf_add_str(&text, ", dev ");
        value(&text, k, k->dev);
    }
    rw_man_escape(out, rw_buf_cstr(&text));
    rw_buf_add_str(out, ")\n\t");
    rw_man_escape(out, k->doc);
    rw_buf_add_str(out, live(k));
    rw_buf_add_str(out, needed_right(k));
    for (int s = 0; s < RW_SYNONYMS_MAX && k->synonyms[s].name; s++) {
        rw_buf_add_str(out, s ? ", " : " When not set: ");
        rw_man_escape(out, k->synonyms[s].name);
    }
    rw_buf_add_str(out, k->synonyms[0].name ? ".\n\n" : "\n\n");
    rw_buf_deinit(&text);
}

void rw_config_man(struct rw_buf *out)
{
    const struct layout layout = {man_heading, man_entry};
    rw_buf_add_str(
        out,
        "rollway-config(5)\n\n# NAME\n\nrollway-config - configuration keys of the broker and of "
        "topics\n\n# SYNTAX\n\nA file of *rollway server \\-\\-config* has the syntax of Java's "
        "properties: KEY=VALUE, *#* begins a comment, a backslash at the end of a line continues "
        "it. Environment variables (ROLLWAY\\_NODE\\_ID is node.id) and *\\-\\-set* override the "
        "file. Times are written 500ms, 30s, 7d, 1h30m or in milliseconds, sizes 64KiB, 1GiB or "
        "in bytes. A misspelled key is an error.\n\n# KEYS OF THE BROKER\n\nThose marked Live can "
        "be changed while brokers run: "
        "*rollway "
        "cluster config set*.\n\n");
    keys_by_subject(out, RW_SCOPE_BROKER, layout);
    rw_buf_add_str(
        out, "# KEYS OF TOPICS\n\nWhat a topic does not set comes from the broker's key.\n\n");
    keys_by_subject(out, RW_SCOPE_TOPIC, layout);
    rw_buf_add_str(out, "# KEYS OF GROUPS\n\n");
    keys_by_subject(out, RW_SCOPE_GROUP, layout);
    rw_buf_add_str(out,
                   "# KEYS WITHOUT EFFECT\n\nAccepted so that configuration files of Apache Kafka "
                   "load:\n\n");
    names_without_effect(out, "");
    rw_buf_add_str(out, "\n# SEE ALSO\n\n*rollway-server*(1)\n");
}
