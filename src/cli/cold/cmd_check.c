/* rollway cold check: does with one small object all that a broker does with its objects. */
#include "cli/commands.h"

#include <inttypes.h>
#include "base/assert.h"
#include "base/json.h"
#include "base/mem.h"
#include "cli/cold/bucket.h"
#include "cli/table.h"
#include "os/os.h"
#include "s3/pager.h"

enum { OBJECT_BYTES = 64 << 10, RANGE_AT = 1000, RANGE_BYTES = 4096, PAGES_MAX = 100 };

struct check {
    struct rw_bucket *bucket;
    int64_t timeout_us;
    struct rw_err err;
    char key[64];
    uint8_t bytes[OBJECT_BYTES], got[OBJECT_BYTES];
};

static int run_call(struct check *c, struct rw_bucket_call *call)
{
    call->key = c->key;
    call->timeout_us = c->timeout_us;
    const int rc = rw_os_bucket_run(c->bucket, call, rw_cli_should_stop);
    c->err = call->err;
    return rc;
}

static int write_object(struct check *c)
{
    const struct rw_bucket_part all = {.p = c->bytes, .n = sizeof(c->bytes)};
    return run_call(c,
                    &(struct rw_bucket_call){.verb = RW_BUCKET_PUT, .parts = &all, .n_parts = 1});
}

static int compare_range(struct check *c, size_t at, size_t n)
{
    const int rc = run_call(
        c, &(struct rw_bucket_call){.verb = RW_BUCKET_GET, .into = c->got, .at = at, .n = n});
    if (rc == RW_OK && memcmp(c->got, c->bytes + at, n) != 0)
        return rw_err_set(&c->err, RW_E_CORRUPT,
                          "the object store returned different bytes than were written");
    return rc;
}

static int read_object(struct check *c)
{
    return compare_range(c, 0, sizeof(c->bytes));
}

static int read_range(struct check *c)
{
    return compare_range(c, RANGE_AT, RANGE_BYTES);
}

static int see_object(void *is_listed, const struct rw_bucket_entry *e)
{
    *(bool *)is_listed |= e->bytes == OBJECT_BYTES;
    return RW_PAGER_ENOUGH;
}

static int list_object(struct check *c)
{
    struct rw_bucket_call call = {.verb = RW_BUCKET_LIST};
    bool is_listed = false;
    struct rw_pager pager = {.each = see_object, .arg = &is_listed, .pages_max = PAGES_MAX};
    do
        call.code = run_call(c, &call);
    while (rw_pager_take(&pager, &call));
    c->err = call.err;
    return call.code || is_listed
               ? call.code
               : rw_err_set(&c->err, RW_E_CORRUPT,
                            "a listing does not show the object that was just written");
}

static int remove_object(struct check *c)
{
    return run_call(c, &(struct rw_bucket_call){.verb = RW_BUCKET_REMOVE});
}

static int miss_object(struct check *c)
{
    const int rc = read_range(c);
    if (rc == RW_OK)
        return rw_err_set(
            &c->err, RW_E_CORRUPT,
            "the object can still be read after it was removed; is a cache in between?");
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

static const struct step {
    const char *name, *doing;
    int (*run)(struct check *c);
} steps[] = {{"write", "write an object", write_object},
             {"read", "read an object", read_object},
             {"range", "read a part of an object", read_range},
             {"list", "list objects", list_object},
             {"remove", "remove an object", remove_object},
             {"miss", "tell that an object is missing", miss_object}};

static void print_steps(struct rw_cli *cli, const struct check *c, const int64_t *took_us,
                        size_t n_passed)
{
    const struct rw_s3_place *place = rw_os_bucket_place(c->bucket);
    if (rw_cli_json(cli)) {
        struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 2);
        rw_json_bool(&j, "ok", n_passed == RW_COUNT(steps));
        rw_json_cstr(&j, "host", place->host);
        rw_json_cstr(&j, "bucket", place->bucket);
        rw_json_cstr(&j, "prefix", place->prefix);
        rw_json_object(&j, "passed_ms");
        for (size_t i = 0; i < n_passed; i++)
            rw_json_int(&j, steps[i].name, took_us[i] / 1000);
        rw_json_end(&j);
        rw_json_finish(&j);
    } else if (n_passed > 0) {
        struct rw_table table;
        rw_table_init(&table, (const char *const[]){"STEP", "RESULT", ">MS", NULL});
        for (size_t i = 0; i < n_passed; i++) {
            rw_table_cell(&table, "%s", steps[i].name);
            rw_table_cell(&table, "ok");
            rw_table_cell_known(&table, took_us[i] / 1000);
        }
        rw_cli_print_table(cli, &table);
        rw_table_deinit(&table);
    }
    (void)rw_cli_flush(cli);
}

static int exit_of(int code)
{
    return code == RW_E_AUTH       ? RW_EXIT_AUTH
           : code == RW_E_CANCELED ? RW_EXIT_INTERRUPTED
           : code == RW_E_TIMEOUT || code == RW_E_REFUSED || code == RW_E_DNS ||
                   code == RW_E_CLOSED || code == RW_E_AGAIN
               ? RW_EXIT_UNREACHABLE
               : RW_EXIT_FAILED;
}

static int run_steps(struct rw_cli *cli, struct check *c)
{
    const struct rw_s3_place *place = rw_os_bucket_place(c->bucket);
    struct rw_clock *clock = rw_os_env()->clock;
    int64_t took_us[RW_COUNT(steps)] = {0};
    size_t n = 0;
    int rc = RW_OK;
    /* Its first step could fail for a reason that can be fixed, and hide the one that cannot. */
    if (rw_s3_is_directory_bucket(place)) {
        print_steps(cli, c, took_us, 0);
        return rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "%s: " RW_S3_DIRECTORY_BUCKET, place->bucket);
    }
    for (; n < RW_COUNT(steps); n++) {
        const int64_t began_us = rw_mono_us(clock);
        if ((rc = steps[n].run(c)))
            break;
        took_us[n] = rw_mono_us(clock) - began_us;
    }
    print_steps(cli, c, took_us, n);
    if (rc) {
        const struct rw_err err = c->err;
        if (n > 0 && remove_object(c))
            rw_cli_note(cli, "the object %s%s may be left in the bucket", place->prefix, c->key);
        return rw_cli_fail(cli, exit_of(rc), NULL, "cannot %s: %s", steps[n].doing, err.text);
    }
    if (!place->is_secure && !place->is_loopback)
        rw_cli_note(cli, "records would cross the network unencrypted: the endpoint is not https");
    rw_cli_note(cli, "the bucket %s is usable for tiered storage", place->bucket);
    return RW_EXIT_OK;
}

static int run_cold_check(struct rw_cli *cli)
{
    struct check *c = rw_zalloc(sizeof(*c));
    uint64_t name;
    rw_os_env()->rand->fill(rw_os_env()->rand, c->bytes, sizeof(c->bytes));
    memcpy(&name, c->bytes, sizeof(name));
    snprintf(c->key, sizeof(c->key), "check/%016" PRIx64, name);
    const int64_t timeout_ms = rw_cli_int(cli, "timeout", RW_CLI_TIMEOUT_MS);
    c->timeout_us = 1000 * (timeout_ms < 1 ? 1 : timeout_ms > INT32_MAX ? INT32_MAX : timeout_ms);
    int exit_code = rw_cli_bucket_open(
        cli, rw_cli_operand_count(cli) ? rw_cli_operand(cli, 0) : NULL, &c->bucket);
    if (exit_code == RW_EXIT_OK)
        exit_code = run_steps(cli, c);
    rw_os_bucket_close(c->bucket);
    rw_free(c);
    return exit_code;
}

static const struct rw_option options[] = {
    {"config", 'c', RW_OPT_STRING, "FILE", "read this properties file of a broker", "file"},
    {"set", 's', RW_OPT_LIST, "KEY=VALUE", "set one key; overrides file and environment", NULL},
    {"timeout", 0, RW_OPT_DURATION, "TIME", "timeout of each step (default 30s)", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway cold check /etc/rollway/server.properties", "the bucket of this broker"},
    {"rollway cold check -s rollway.cold.endpoint=http://127.0.0.1:9000 -s "
     "rollway.cold.bucket=logs",
     "with the keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cold_check = {
    .name = "cold check",
    .operands = "[FILE]",
    .operands_complete = "file",
    .operands_max = 1,
    .summary = "test access to the tiered storage bucket",
    .text = "Reads the settings rollway.cold.* as rollway server does, and needs no broker. It "
            "writes one small object below the prefix, reads it whole and in part, lists it, "
            "removes it and checks that it is gone. The first step that fails is reported with its "
            "cause and what to change.\n\n"
            "Run it on a broker's machine as the broker's user: credentials, certificates and the "
            "network are those of this process.",
    .options = options,
    .examples = examples,
    .local = true,
    .run = run_cold_check,
};
