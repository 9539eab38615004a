/* Help texts out of the command table. Nothing is written twice: what is here is layout. */
#include "cli/help/help.h"

#include <string.h>
#include "base/version.h"
#include "cli/help/subjects.h"
#include "cli/parse.h"

#define LABEL_WIDTH  28
#define NAME_WIDTH   26
#define FAMILY_WIDTH 13

const struct rw_exit_text rw_exit_texts[] = {
    {RW_EXIT_OK, "success"},
    {RW_EXIT_FAILED, "the operation failed"},
    {RW_EXIT_USAGE, "invalid usage"},
    {RW_EXIT_UNREACHABLE, "a broker is unreachable, or the operation timed out"},
    {RW_EXIT_AUTH, "not authenticated or not authorized"},
    {RW_EXIT_NOT_FOUND, "not found"},
    {RW_EXIT_EXISTS, "already exists, or conflicts with the current state"},
    {RW_EXIT_PARTLY, "partial result: some operations failed, or data was omitted"},
    {RW_EXIT_UNHEALTHY, "unhealthy (health checks), or drift (apply --check)"},
    {RW_EXIT_INTERRUPTED, "interrupted"},
    {RW_EXIT_TERMINATED, "ended by SIGTERM"},
    {RW_EXIT_OK, NULL}};

void rw_help_overview(struct rw_buf *out)
{
    rw_buf_add_str(out,
                   "rollway " ROLLWAY_VERSION " - a durable, distributed commit log\n\n"
                   "  rollway dev                             start a broker on this machine\n"
                   "  echo hello | rollway produce greetings  write a record\n"
                   "  rollway consume greetings -e            read them all\n"
                   "  rollway topic create logs -p 12         create a topic with 12 partitions\n"
                   "  rollway topic list                      list the topics\n"
                   "  rollway cluster info                    show the brokers and their state\n\n"
                   "rollway -h lists all commands, rollway COMMAND -h explains one.\n"
                   "Shell completion: rollway completion bash|zsh|fish\n");
}

static void heading(struct rw_buf *out, const char *text, bool bold)
{
    rw_buf_printf(out, bold ? "\n\033[1m%s\033[0m\n" : "\n%s\n", text);
}

void rw_help_option_label(struct rw_buf *out, const struct rw_option *o)
{
    if (o->letter)
        rw_buf_printf(out, "-%c, ", o->letter);
    else
        rw_buf_add_str(out, "    ");
    rw_buf_printf(out, "--%s", o->name);
    if (rw_option_takes_value(o))
        rw_buf_printf(out, o->kind == RW_OPT_OPTIONAL ? "[=%s]" : " %s", o->value_name);
}

void rw_help_operands(struct rw_buf *out, const struct rw_command *c)
{
    if (!c->operands)
        return;
    const bool needs_brackets = c->operands_min == 0 && c->operands[0] != '[';
    rw_buf_printf(out, needs_brackets ? " [%s]" : " %s", c->operands);
}

void rw_help_synopsis(struct rw_buf *out, const struct rw_command *c)
{
    rw_buf_printf(out, "rollway %s [OPTIONS]", c->name);
    rw_help_operands(out, c);
}

/* Wrapped at blanks; the first line continues at column `column`, the others begin at `indent`. */
static void wrapped(struct rw_buf *out, const char *text, int indent, int column, int width)
{
    while (*text) {
        while (*text == ' ')
            text++;
        int len = (int)strcspn(text, " \n");
        if (column > indent && column + 1 + len > width) {
            rw_buf_printf(out, "\n%*s", indent, "");
            column = indent;
        } else if (column > indent) {
            rw_buf_add_u8(out, ' ');
            column++;
        }
        rw_buf_add(out, text, (size_t)len);
        column += len;
        text += len;
        if (*text == '\n')
            text++;
    }
    rw_buf_add_u8(out, '\n');
}

static void option_line(struct rw_buf *out, const struct rw_option *o, int width)
{
    size_t start = out->n;
    rw_buf_add_str(out, "  ");
    rw_help_option_label(out, o);
    int column = (int)(out->n - start);
    if (column >= LABEL_WIDTH) {
        rw_buf_add_u8(out, '\n');
        column = 0;
    }
    rw_buf_printf(out, "%*s", LABEL_WIDTH - column, "");
    wrapped(out, o->help, LABEL_WIDTH, LABEL_WIDTH, width);
}

static void options(struct rw_buf *out, const struct rw_option *o, int width)
{
    for (; o && o->name; o++)
        option_line(out, o, width);
}

/* Paragraphs are separated by blank lines; lines with four leading blanks stay as they are. */
static void paragraphs(struct rw_buf *out, const char *text, int width)
{
    while (*text) {
        if (*text == '\n') {
            rw_buf_add_u8(out, '\n');
            text++;
            continue;
        }
        if (strncmp(text, "    ", 4) == 0) {
            size_t n = strcspn(text, "\n");
            rw_buf_add(out, text, n);
            rw_buf_add_u8(out, '\n');
            text += n + (text[n] == '\n');
            continue;
        }
        const char *end = text;
        while (*end && !(end[0] == '\n' && (end[1] == '\n' || strncmp(end + 1, "    ", 4) == 0)))
            end++;
        struct rw_buf paragraph;
        rw_buf_init(&paragraph);
        rw_buf_add(&paragraph, text, (size_t)(end - text));
        wrapped(out, rw_buf_cstr(&paragraph), 0, 0, width);
        rw_buf_deinit(&paragraph);
        text = end + (*end == '\n');
    }
}

void rw_help_command(struct rw_buf *out, const struct rw_command *c, bool long_form, int width,
                     bool bold)
{
    rw_buf_printf(out, "rollway %s - %s\n\nUsage: ", c->name, c->summary);
    rw_help_synopsis(out, c);
    rw_buf_add_u8(out, '\n');
    if (c->aliases && long_form)
        rw_buf_printf(out, "Also known as: %s\n", c->aliases);
    if (c->examples) {
        heading(out, "Examples:", bold);
        for (const struct rw_example *e = c->examples; e->command; e++)
            rw_buf_printf(out, "  %s\n      %s\n", e->command, e->what);
    }
    if (c->options && c->options->name) {
        heading(out, "Options:", bold);
        options(out, c->options, width);
    }
    if (!long_form) {
        rw_buf_printf(out,
                      "\nOptions of all commands:%s --json --plain --quiet --verbose --color\n",
                      c->local ? "" : " --brokers --timeout --connect-timeout");
        rw_buf_printf(out, "rollway %s --help shows the full help.\n", c->name);
        return;
    }
    heading(out, "Options of all commands:", bold);
    options(out, rw_global_options, width);
    if (!c->local)
        options(out, rw_connection_options, width);
    if (c->text) {
        heading(out, "Description:", bold);
        paragraphs(out, c->text, width);
    }
    heading(out, "Exit status:", bold);
    for (const struct rw_exit_text *e = rw_exit_texts; e->text; e++)
        rw_buf_printf(out, "  %3d  %s\n", e->code, e->text);
}

/* ---- lists of commands ---- */

static bool is_listed(const struct rw_command_row *row, enum rw_manual_subject subject)
{
    return row->subject == subject && strncmp(rw_command_row_name(row), "__", 2) != 0;
}

/* What follows the first n bytes of `family` in the row's name; NULL: it is of another family. */
static const char *verb_of(const struct rw_command_row *row, const char *family, size_t n)
{
    const char *name = rw_command_row_name(row);
    return strncmp(name, family, n) == 0 && name[n] == ' ' ? name + n + 1 : NULL;
}

static void command_line(struct rw_buf *out, const struct rw_command_row *row, int name_width)
{
    rw_buf_printf(out, "  %-*s  %s", name_width, rw_command_row_name(row), row->command->summary);
    if (row->second_name)
        rw_buf_printf(out, " (= %s)", row->command->name);
    rw_buf_add_u8(out, '\n');
}

/* The next row with the same first word and subject; NULL. */
static const struct rw_command_row *next_of_family(const struct rw_command_row *from)
{
    const char *name = rw_command_row_name(from);
    const size_t n = strcspn(name, " ");
    for (const struct rw_command_row *row = from; row->command && verb_of(row, name, n); row++)
        if (row != from && row->subject == from->subject)
            return row;
    return NULL;
}

/* "topic  create, list, delete". Returns the row of the last verb. */
static const struct rw_command_row *family_line(struct rw_buf *out,
                                                const struct rw_command_row *row, int width)
{
    const int n = (int)strcspn(rw_command_row_name(row), " "), indent = FAMILY_WIDTH + 3;
    rw_buf_printf(out, "  %-*.*s ", FAMILY_WIDTH, n, rw_command_row_name(row));
    for (int column = indent;;) {
        const struct rw_command_row *next = next_of_family(row);
        const char *verb = rw_command_row_name(row) + n + 1;
        const int length = (int)strlen(verb) + 2;
        if (column + length > width) {
            rw_buf_printf(out, "\n%*s", indent, "");
            column = indent;
        }
        rw_buf_printf(out, " %s%c", verb, next ? ',' : '\n');
        if (!next)
            return row;
        column += length;
        row = next;
    }
}

void rw_help_program(struct rw_buf *out, const struct rw_command_row *table, bool long_form,
                     int width, bool bold)
{
    wrapped(out,
            "Rollway is a durable, distributed commit log that speaks Kafka's protocol. It keeps "
            "streams of records, serves queues and schemas, and searches log lines.",
            0, 0, width);
    rw_buf_add_str(out, "\nUsage: rollway COMMAND [OPTIONS]\n");
    heading(out, "Commands:", bold);
    for (enum rw_manual_subject subject = 0; subject < RW_MANUAL_SUBJECTS; subject++) {
        const size_t start = out->n;
        for (const struct rw_command_row *row = table; row->command; row++) {
            if (!is_listed(row, subject))
                continue;
            if (out->n == start)
                heading(out, rw_manual_subject_title(subject), bold);
            if (long_form)
                command_line(out, row, NAME_WIDTH);
            else if (next_of_family(row))
                row = family_line(out, row, width);
            else
                command_line(out, row, FAMILY_WIDTH);
        }
    }
    rw_buf_printf(out, "\nrollway COMMAND -h explains one, %s.\n",
                  long_form ? "--help adds details" : "rollway --help says what each does");
}

void rw_help_family(struct rw_buf *out, const struct rw_command_row *table, const char *family,
                    bool bold)
{
    rw_buf_printf(out, "Usage: rollway %s VERB [OPTIONS]\n", family);
    heading(out, "Commands:", bold);
    for (const struct rw_command_row *row = table; row->command; row++)
        if (verb_of(row, family, strlen(family)))
            command_line(out, row, NAME_WIDTH);
    rw_buf_printf(out, "\nrollway %s VERB -h explains one, --help adds details.\n", family);
}
