/* See bucket.h. */
#include "cli/cold/bucket.h"

#include <unistd.h>
#include "base/assert.h"
#include "base/text.h"
#include "os/os.h"

/* NULL: not set, or empty, as templates leave it. */
static const char *setting(const struct rw_config *c, const char *name)
{
    enum rw_config_source source;
    const char *value = rw_config_value(c, rw_config_find(RW_SCOPE_BROKER, rw_str(name)), &source);
    return value && value[0] ? value : NULL;
}

struct rw_bucket_settings rw_cli_bucket_settings(const struct rw_config *c)
{
    const bool asks_instance =
        rw_str_is(rw_str(setting(c, "rollway.cold.instance.metadata.enable")), "true");
    return (struct rw_bucket_settings){
        .address = {.endpoint = setting(c, "rollway.cold.endpoint"),
                    .bucket = setting(c, "rollway.cold.bucket"),
                    .prefix = setting(c, "rollway.cold.prefix"),
                    .region = setting(c, "rollway.cold.region"),
                    .path_style = setting(c, "rollway.cold.path.style")},
        .login = {.key_id = setting(c, "rollway.cold.access.key.id"),
                  .secret = setting(c, "rollway.cold.secret.access.key"),
                  .token = setting(c, "rollway.cold.session.token"),
                  .file = setting(c, "rollway.cold.credentials.file"),
                  .profile = setting(c, "rollway.cold.credentials.profile"),
                  .metadata_endpoint =
                      asks_instance ? setting(c, "rollway.cold.instance.metadata.endpoint") : NULL},
        .ca_file = setting(c, "rollway.cold.ssl.ca.location"),
        .encryption = setting(c, "rollway.cold.server.side.encryption"),
        .kms_key_id = setting(c, "rollway.cold.kms.key.id")};
}

bool rw_cli_bucket_is_login_key(const char *name)
{
    static const char *const families[] = {"access.", "secret.", "session.", "credentials.",
                                           "instance."};
    struct rw_str rest = rw_str(name);
    if (!rw_text_skip(&rest, "rollway.cold."))
        return false;
    for (size_t i = 0; i < RW_COUNT(families); i++)
        if (rw_text_begins(rest, families[i]))
            return true;
    return false;
}

/* Every user of the machine can read a command line: secrets are overwritten there. */
static int take_set(struct rw_config *c, const char *given, struct rw_err *ret_err)
{
    const int rc = rw_config_set(c, given, ret_err);
    const char *equals = strchr(given, '=');
    if (equals && rw_config_may_be_secret((struct rw_str){given, (int32_t)(equals - given)}))
        memset((char *)(uintptr_t)(equals + 1), '*', strlen(equals + 1));
    return rc;
}

static int load_config(struct rw_cli *cli, const char *file, bool needs_name,
                       struct rw_config **ret_config)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_config *c;
    struct rw_err err = {.text = "out of memory"};
    if (rw_config_new(RW_PROFILE_SERVER, &c))
        return rw_cli_out_of_memory(cli);
    rw_config_provide(c, vfs, environ);
    file = file ? file : rw_cli_string(cli, "config", NULL);
    int rc = file ? rw_config_load_file(c, vfs, file, &err) : RW_OK;
    if (!rc)
        rc = rw_config_load_env(c, environ, &err);
    for (int i = 0; !rc && i < rw_cli_count(cli, "set"); i++)
        rc = take_set(c, rw_cli_list(cli, "set", i), &err);
    if (!rc)
        rc = rw_config_resolve(c, &err);
    if (!rc && needs_name && !setting(c, "rollway.cold.bucket"))
        rc = rw_err_set(&err, RW_E_INVAL,
                        "rollway.cold.bucket is not set: give the broker's file with --config, or "
                        "the settings with --set");
    if (rc) {
        rw_config_free(c);
        return rw_cli_fail(cli, RW_EXIT_USAGE, NULL, "%s", err.text);
    }
    *ret_config = c;
    return RW_EXIT_OK;
}

static int open_bucket(struct rw_cli *cli, const char *file, const char *name,
                       struct rw_bucket **ret_bucket)
{
    struct rw_config *c = NULL;
    struct rw_err err;
    const int exit_code = load_config(cli, file, !name, &c);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    struct rw_bucket_settings settings = rw_cli_bucket_settings(c);
    if (name) {
        settings.address.bucket = name;
        settings.address.prefix = NULL;
    }
    const int rc = rw_os_bucket_open(&settings, ret_bucket, &err);
    rw_config_free(c);
    return rc ? rw_cli_fail(cli, rc == RW_E_INVAL ? RW_EXIT_USAGE : RW_EXIT_FAILED, NULL, "%s",
                            err.text)
              : RW_EXIT_OK;
}

int rw_cli_bucket_open(struct rw_cli *cli, const char *file, struct rw_bucket **ret_bucket)
{
    return open_bucket(cli, file, NULL, ret_bucket);
}

int rw_cli_bucket_open_named(struct rw_cli *cli, const char *name, struct rw_bucket **ret_bucket)
{
    return open_bucket(cli, NULL, name, ret_bucket);
}
