/* rollway search. While it follows, lines are printed only together with the position behind them,
 * so that a new connection neither repeats nor misses one. */
#include "cli/connect.h"
#include "cli/commands.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>
#include "base/human.h"
#include "base/list.h"
#include "cli/omission.h"
#include "cli/progress_bar.h"
#include "cli/search/print.h"
#include "cli/search/request.h"
#include "cli/times.h"
#include "meta/routing.h"
#include "os/os.h"
#include "line/json.h"
#include "search/advice.h"
#include "search/cells.h"

enum { TERMINAL_LINES = 100, FOLLOW_LINES = 10, RETRY_US = 300000 };

struct command {
    struct rw_cli *cli;
    struct rw_query *query;
    struct rw_search_plan plan;
    struct rw_search_request request;
    struct rw_search_printer printer;
    struct rw_progress progress;
    struct rw_buf held, position;
    bool follows, is_capped, has_ended, has_position, has_warned, is_reconnecting;
};

/* ---- the request ---- */

static void compose_query(struct rw_cli *cli, struct rw_buf *text)
{
    const int64_t context = rw_cli_int(cli, "context", 0);
    const int64_t before = rw_cli_int(cli, "before", context),
                  after = rw_cli_int(cli, "after", context);
    for (int i = 0; i < rw_cli_operand_count(cli); i++)
        rw_buf_printf(text, "%s%s", i ? " " : "", rw_cli_operand(cli, i));
    if (before || after)
        rw_buf_printf(text, " | context %s%" PRId64 " %" PRId64,
                      rw_cli_has(cli, "partition-context") ? "partition " : "", before, after);
    if (rw_cli_has(cli, "count"))
        rw_buf_add_str(text, " | count");
    if (rw_cli_int(cli, "num", 0))
        rw_buf_printf(text, " | limit %" PRId64, rw_cli_int(cli, "num", 0));
}

static int add_query(struct command *c)
{
    struct rw_buf text = {0};
    struct rw_err err;
    int exit_code = RW_EXIT_OK;
    compose_query(c->cli, &text);
    int rc =
        rw_query_parse(rw_str(rw_buf_cstr(&text)), rw_wall_ms(rw_os_env()->clock), &c->query, &err);
    if (!rc && rw_cli_has(c->cli, "since"))
        c->query->from_ms = 0; /* the broker reads the option; a rate only needs there to be one */
    if (!rc)
        rw_subqueries_assume_empty(c->query);
    if (rc || rw_plan_init(&c->plan, c->query, NULL, &err)) {
        exit_code = rw_cli_usage(c->cli, "%s, in: %.200s", err.text, rw_buf_cstr(&text));
    } else if (c->query->kind == RW_QUERY_ROWS && c->query->limit < 0 &&
               !rw_cli_has(c->cli, "num")) {
        c->is_capped = !c->follows && rw_cli_stdout_is_terminal(c->cli);
        if (c->follows || c->is_capped)
            rw_buf_printf(&text, " | limit %d", c->follows ? FOLLOW_LINES : TERMINAL_LINES);
    }
    rw_web_add_field(&c->request.call.form, "query", rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    return exit_code;
}

/* The broker reads the time, by its own clock. Its warning would come only behind all lines. */
static void add_time(struct command *c, const char *option, const char *parameter)
{
    const char *text = rw_cli_string(c->cli, option, NULL);
    struct rw_typed_point point;
    if (text && rw_typed_is_doubtful(rw_typed_point(rw_str(text), RW_POINT_OF_HTTP, 0, &point)))
        rw_cli_warn_of_months(option, text);
    rw_web_add_field(&c->request.call.form, parameter, text);
}

static void add_options(struct command *c)
{
    static const struct {
        const char *option, *parameter, *value;
    } flags[] = {{"follow", "follow", "1"},     {"explain", "explain", "1"},
                 {"no-cache", "no_cache", "1"}, {"no-index", "no_index", "1"},
                 {"csv", "format", "csv"},      {"oldest-first", "order", "oldest"}};
    struct rw_search_request *r = &c->request;
    struct rw_buf topics = {0};
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
        if (rw_cli_has(c->cli, flags[i].option))
            rw_web_add_field(&r->call.form, flags[i].parameter, flags[i].value);
    for (int i = 0; i < rw_cli_count(c->cli, "topic"); i++)
        rw_buf_printf(&topics, "%s,", rw_cli_list(c->cli, "topic", i));
    rw_web_add_field(&r->call.form, "topic", topics.n ? rw_buf_cstr(&topics) : NULL);
    add_time(c, "since", "start");
    add_time(c, "until", "end");
    rw_web_add_field(&r->call.form, "progress",
                     c->progress.on && !rw_cli_has(c->cli, "csv") ? "1" : NULL);
    if (c->query->kind == RW_QUERY_ROWS && !rw_cli_json(c->cli) && !rw_cli_has(c->cli, "csv")) {
        rw_web_add_field(&r->call.form, "cells", "1");
        rw_web_add_field(&r->call.form, "details",
                         rw_search_needs_details(&c->printer) ? "1" : NULL);
    }
    rw_buf_deinit(&topics);
}

/* ---- the answer ---- */

static int flush_output(struct command *c, struct rw_buf *from)
{
    if (from->n)
        rw_progress_end(&c->progress);
    rw_buf_add(rw_cli_out(c->cli), from->p, from->n);
    from->n = 0;
    return rw_cli_flush(c->cli) ? RW_E_IO : RW_OK;
}

static void show_progress(struct command *c)
{
    struct rw_search_printer *p = &c->printer;
    const double total = (double)rw_search_number(p, "records_total");
    char scanned[RW_HUMAN_SIZE], skipped[RW_HUMAN_SIZE];
    fprintf(stderr, "\r\033[K%.0f%%  %s scanned, %s skipped, %" PRId64 " found",
            total > 0 ? 100 * (double)rw_search_number(p, "records_done") / total : 0,
            rw_human_bytes(scanned, (uint64_t)rw_search_number(p, "bytes_scanned")),
            rw_human_bytes(skipped, (uint64_t)rw_search_number(p, "bytes_skipped")),
            rw_search_number(p, "matches"));
    c->progress.drawn = true;
}

static bool names_topic(const struct rw_filter *f)
{
    for (; f; f = f->next)
        if (rw_str_is(f->field, "topic") || (f->kind != RW_FILTER_NOT && names_topic(f->child)))
            return true;
    return false;
}

static void advise(struct command *c, bool has_matches)
{
    const char *advice = rw_query_advice_beside(c->query, has_matches);
    if (advice)
        rw_cli_note(c->cli, "if you meant another system's query syntax: %s", advice);
}

/* Once: a search that follows would say it for every transaction. What an open transaction holds
 * back is no omission: for a reader of committed records, the partition ends there for now. */
static void report_if_partial(struct command *c, struct rw_str warning)
{
    static const char undecoded[] = "not decoded";
    if (warning.n <= 0 || c->has_warned)
        return;
    c->has_warned = true;
    if (memmem(warning.p, (size_t)warning.n, undecoded, strlen(undecoded)))
        rw_cli_omit(c->cli, NULL, "%.*s", warning.n, warning.p);
    else
        fprintf(stderr, "warning: %.*s\n", warning.n, warning.p);
}

static int show_end(struct command *c, struct rw_err *err)
{
    struct rw_search_printer *p = &c->printer;
    const struct rw_str explain = rw_search_member(p, "explain"),
                        error = rw_search_member(p, "error");
    rw_search_print_table(p, &c->held);
    int rc = flush_output(c, &c->held);
    rw_progress_end(&c->progress);
    c->has_ended = true;
    const bool is_rerouted = rw_str_is(error, RW_ROUTES_CHANGED);
    c->is_reconnecting |= is_rerouted; /* no connection was lost */
    if (error.n)
        return rw_err_set(err,
                          is_rerouted || rw_str_is(error, "the broker is stopping") ? RW_E_CLOSED
                                                                                    : RW_E_BROKER,
                          "%.*s", error.n, error.p);
    fprintf(stderr, "%.*s", explain.n, explain.p);
    report_if_partial(c, rw_search_member(p, "warning"));
    /* A partition whose records are all older than the range is skipped, and not counted. */
    const bool has_met_records =
        rw_search_number(p, "partitions") > 0 || rw_search_number(p, "skipped_by_time") > 0;
    if (!has_met_records && !c->has_warned && c->query->limit != 0)
        rw_cli_note(c->cli, "nothing was searched: %s",
                    rw_cli_has(c->cli, "topic")
                        ? "the topic is empty, or has rollway.search=off"
                        : "no topic matches or appears to contain logs; specify one with -t");
    else if (c->is_capped && rw_search_number(p, "matches") == TERMINAL_LINES)
        rw_cli_note(c->cli, "stopped after %d lines; -n 0 prints all", TERMINAL_LINES);
    else if (rw_cli_stdout_is_terminal(c->cli) && rw_search_number(p, "matches") == 0)
        rw_cli_note(c->cli, "no line matches%s",
                    names_topic(c->query->filter) || rw_cli_has(c->cli, "topic")
                        ? ""
                        : " in the topics that appear to contain logs; specify others with -t");
    advise(c, rw_search_number(p, "matches") != 0);
    return rc;
}

static int take_position(struct command *c)
{
    const struct rw_str position = rw_search_member(&c->printer, "position");
    rw_progress_end(&c->progress);
    if (!c->has_position)
        advise(c, c->held.n > 0);
    report_if_partial(c, rw_search_member(&c->printer, "warning"));
    c->has_position = true;
    rw_buf_clear(&c->position);
    rw_buf_add(&c->position, position.p, (size_t)position.n);
    c->is_reconnecting = false;
    return flush_output(c, &c->held);
}

static int read_message(struct command *c, struct rw_str line, struct rw_err *err)
{
    if (rw_cli_json(c->cli) && rw_text_begins(line, "{\"type\":\"record\",")) {
        rw_buf_add(&c->held, line.p, (size_t)line.n); /* without the cost of parsing it */
        return RW_OK;
    }
    rw_line_record_clear(&c->printer.message);
    if (rw_line_json_object(line, &c->printer.message, NULL))
        return RW_E_CORRUPT;
    const struct rw_str type = rw_search_member(&c->printer, "type");
    if (rw_cli_json(c->cli) && (rw_str_is(type, "record") || rw_str_is(type, "group")))
        rw_buf_add(&c->held, line.p, (size_t)line.n);
    else if (rw_str_is(type, "record"))
        rw_search_print_record(&c->printer, &c->held);
    else if (rw_str_is(type, "group"))
        rw_search_print_group(&c->printer);
    else if (rw_str_is(type, "gap"))
        rw_buf_add_str(&c->held, "--\n");
    else if (rw_str_is(type, "progress"))
        show_progress(c);
    else if (rw_str_is(type, "position"))
        return take_position(c);
    else if (rw_str_is(type, "end") || rw_str_is(type, "error"))
        return show_end(c, err);
    return RW_OK;
}

/* RW_E_AGAIN: the next message has not arrived completely. */
static int take_message(struct command *c, struct rw_slice *rest, struct rw_err *err)
{
    if (rw_cell_begins(*rest))
        return rw_search_print_cells(&c->printer, rest, &c->held);
    const uint8_t *last = memchr(rest->p, '\n', rest->n);
    if (!last)
        return RW_E_AGAIN;
    const struct rw_slice line = rw_slice(rest->p, (size_t)(last + 1 - rest->p));
    *rest = rw_slice(last + 1, rest->n - line.n);
    return read_message(c, rw_text_of(line), err);
}

static int consume_messages(struct rw_web_call *call, struct rw_err *err)
{
    struct command *c = RW_CONTAINER(call, struct command, request.call);
    struct rw_buf *body = &call->answer.body;
    struct rw_slice rest = rw_slice(body->p, body->n);
    int rc;
    while ((rc = take_message(c, &rest, err)) == RW_OK)
        continue;
    rc = rc == RW_E_AGAIN ? RW_OK : rc;
    rw_buf_consume(body, body->n - rest.n);
    return rc || c->follows ? rc : flush_output(c, &c->held);
}

static int consume_csv(struct rw_web_call *call, struct rw_err *err)
{
    (void)err;
    struct command *c = RW_CONTAINER(call, struct command, request.call);
    for (size_t i = 0; rw_cli_stdout_is_terminal(c->cli) && i < call->answer.body.n; i++)
        if (call->answer.body.p[i] == RW_TEXT_ESC)
            call->answer.body.p[i] = '?';
    c->has_ended = true;
    return flush_output(c, &call->answer.body);
}

static int report_refusal(struct command *c)
{
    const int status = c->request.call.answer.status;
    struct rw_str why = rw_text_without_line_end(rw_str(rw_buf_cstr(&c->request.call.answer.body)));
    rw_line_record_clear(&c->printer.message);
    if (rw_line_json_object(why, &c->printer.message, NULL) == RW_OK)
        why = rw_search_member(&c->printer, "error");
    const int exit_code = status == 400                    ? RW_EXIT_USAGE
                          : status == 401 || status == 403 ? RW_EXIT_AUTH
                          : status == 503 || status == 504 ? RW_EXIT_UNREACHABLE
                                                           : RW_EXIT_FAILED;
    return rw_cli_fail(c->cli, exit_code,
                       status == 401
                           ? "set ROLLWAY_HTTP_TOKEN, or provide credentials with --command-config"
                           : NULL,
                       "%.*s (HTTP %d)", why.n < 500 ? why.n : 500, why.p, status);
}

static bool should_reconnect(const struct command *c, int rc)
{
    const bool is_away = rc == RW_E_CLOSED || rc == RW_E_REFUSED || rc == RW_E_TIMEOUT ||
                         rc == RW_E_DNS || c->request.call.answer.status == 503;
    return is_away && c->position.n && !rw_cli_interrupted() &&
           rw_mono_us(rw_os_env()->clock) < c->request.call.deadline_us;
}

static int ask_broker(struct command *c)
{
    struct rw_search_request *r = &c->request;
    const size_t form_n = r->call.form.n;
    struct rw_err err;
    int rc;
    r->call.consume = rw_cli_has(c->cli, "csv") ? consume_csv : consume_messages;
    while (should_reconnect(c, rc = rw_search_request_send(r, &err))) {
        if (!c->is_reconnecting)
            rw_cli_note(c->cli,
                        "lost the connection to the broker; the search resumes when it is back");
        c->is_reconnecting = true;
        c->held.n = 0;
        r->call.form.n = form_n;
        rw_web_add_field(&r->call.form, "position", rw_buf_cstr(&c->position));
        usleep(RETRY_US);
    }
    rw_progress_end(&c->progress);
    if (rw_cli_interrupted() || rw_cli_stdout_failed(c->cli))
        return rw_cli_interrupted() ? RW_EXIT_INTERRUPTED : RW_EXIT_FAILED;
    if (rc)
        return rw_cli_fail(c->cli, rw_cli_exit_of(rc),
                           r->call.answer.status ? NULL
                                                 : "searches go to the broker's HTTP port "
                                                   "(rollway.http.listen): specify it with --url",
                           "%s", err.text);
    if (!strstr(r->call.answer.warning, RW_TYPED_WARNING)) /* add_time() has said that */
        report_if_partial(c, rw_str(r->call.answer.warning));
    if (r->call.consume == consume_csv && r->call.answer.has_advice)
        advise(c, false);
    return r->call.answer.status == 200 && c->has_ended ? RW_EXIT_OK : report_refusal(c);
}

static int run_search(struct rw_cli *cli)
{
    struct command c = {.cli = cli, .follows = rw_cli_has(cli, "follow")};
    const bool is_csv = rw_cli_has(cli, "csv"), explains = rw_cli_has(cli, "explain");
    if (is_csv && (c.follows || explains || rw_cli_json(cli)))
        return rw_cli_usage(cli, "--csv cannot be combined with --follow, --explain or --json");
    if (c.follows && explains)
        return rw_cli_usage(cli, "--explain cannot be combined with --follow");
    rw_progress_start(&c.progress, cli, "records", 0);
    int exit_code = rw_search_request_aim(&c.request, cli);
    if (!exit_code)
        exit_code = add_query(&c);
    if (!exit_code) {
        const bool fits = rw_search_printer_init(&c.printer, cli, &c.plan, &c.query->arena);
        add_options(&c);
        exit_code = fits || is_csv || rw_cli_json(cli)
                        ? ask_broker(&c)
                        : rw_cli_usage(cli, "more than %d columns need --csv or --json",
                                       RW_TABLE_COLUMNS_MAX);
        rw_search_printer_deinit(&c.printer);
    }
    rw_plan_deinit(&c.plan);
    rw_query_free(c.query);
    rw_client_security_free(c.request.security);
    rw_web_call_deinit(&c.request.call);
    rw_buf_deinit(&c.held);
    rw_buf_deinit(&c.position);
    return exit_code;
}

static const struct rw_option options[] = {
    {"topic", 't', RW_OPT_LIST, "TOPIC", "search this topic (default: all that hold logs)",
     "topic"},
    {"since", 's', RW_OPT_STRING, "TIME", "start time: 15m, 2026-01-31T10:00Z", NULL},
    {"until", 'u', RW_OPT_STRING, "TIME", "only before this time", NULL},
    {"num", 'n', RW_OPT_INT, "N", "at most N lines; 0: all (default: 100 on a terminal)", NULL},
    {"oldest-first", 'r', RW_OPT_FLAG, NULL, "begin with the oldest line, not the newest", NULL},
    {"follow", 'f', RW_OPT_FLAG, NULL, "print the last 10 (or -n) matches, then follow new ones",
     NULL},
    {"count", 'c', RW_OPT_FLAG, NULL, "print only how many lines match", NULL},
    {"context", 'C', RW_OPT_INT, "N", "also N lines of its stream around each match", NULL},
    {"before", 'B', RW_OPT_INT, "N", "also N lines of its stream before each match", NULL},
    {"after", 'A', RW_OPT_INT, "N", "also N lines of its stream after each match", NULL},
    {"partition-context", 0, RW_OPT_FLAG, NULL,
     "take those lines from its partition, of any stream", NULL},
    {"long", 'l', RW_OPT_FLAG, NULL, "include time, level and offset, as on a terminal", NULL},
    {"csv", 0, RW_OPT_FLAG, NULL, "print CSV for a spreadsheet", NULL},
    {"explain", 0, RW_OPT_FLAG, NULL, "report on standard error what was read and skipped", NULL},
    {"no-index", 0, RW_OPT_FLAG, NULL, "scan every record", NULL},
    {"no-cache", 0, RW_OPT_FLAG, NULL, "use no cached results", NULL},
    {"url", 0, RW_OPT_STRING, "URL",
     "the broker's HTTP address (default $ROLLWAY_URL, or what the broker reports)", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway search 'timeout level:>=warn _time:15m'", "recent warnings and errors with a word"},
    {"rollway search '\"connection refused\"' -C 3 -r", "a phrase with its context, oldest first"},
    {"rollway search 'status:>=500 | top 5 path'", "the five paths that fail most"},
    {"rollway search '| count by _time:1h, level'", "lines per hour and level"},
    {"rollway search -f -t logs level:error", "errors as they are written"},
    {NULL, NULL}};

const struct rw_command rw_cmd_search = {
    .name = "search",
    .operands = "[QUERY...]",
    .operands_max = -1,
    .summary = "find and count log lines",
    .text =
        "A query consists of filters, which must all match, followed by optional pipes:\n\n"
        "    word  \"a phrase\"  prefix*  *part*     case-insensitive\n"
        "    ~\"regular (expression)\"               PCRE2\n"
        "    user:bob  user:=Bob  user:*           has the word, equals, exists\n"
        "    status:>=500  took:>1.5s              numbers, durations, sizes\n"
        "    level:>=warn                          trace debug info warn error ...\n"
        "    _time:15m  _time:[2026-01-31, now)    times without a zone are UTC\n"
        "    id:in(level:error | fields id)        has a value that a subquery finds\n"
        "    a OR b  NOT a  -a  (a OR b) c\n"
        "    | count by _time:5m, host             also: top 5 host, uniq host\n"
        "    | stats by (path) avg(took), quantile(0.99, took) as slow\n"
        "    | sort by took desc | limit 10 | fields _time, path\n"
        "    | extract \"took <ms> ms\" | filter ms:>100\n"
        "    | context entry                       with the rest of a stack trace\n\n"
        "Fields come from headers, JSON, logfmt, syslog and access logs. A stream is the lines of "
        "one host, service and container. Write -- before a query "
        "that begins with a dash.\n\n"
        "The broker must allow searches (rollway.http.search), as rollway dev does. If it requires "
        "a token, set $ROLLWAY_HTTP_TOKEN; for a broker on localhost, $ROLLWAY_LOCAL_TOKEN_FILE "
        "may point to a file that contains the token. With --follow, a restart of the broker "
        "neither loses nor duplicates a line. The exit status is 0 even if nothing matches.",
    .options = options,
    .examples = examples,
    .run = run_search,
};
