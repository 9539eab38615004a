/* Rule files on this machine. */
#include <errno.h>
#include "cli/alert/alert.h"
#include "cli/input_file.h"
#include "line/text.h"

/* "rules/web.yaml" gives "web", as with lokitool. */
static struct rw_str space_of(const char *path, struct rw_arena *arena)
{
    const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
    const char *dot = strrchr(name, '.');
    if (strcmp(path, "-") == 0)
        return RW_STR_LIT("");
    return rw_str(
        rw_arena_cstr(arena, dot && dot > name ? rw_text_between(name, dot) : rw_str(name)));
}

int rw_alert_read_file(struct rw_cli *cli, const char *path, struct rw_arena *arena,
                       struct rw_rule_file *ret_file)
{
    struct rw_buf bytes = {0};
    struct rw_rule_file file = {0};
    struct rw_err err;
    int error = rw_cli_read_file(path, 4 * (size_t)RW_RULES_FILE_BYTES_MAX, &bytes);
    error = error == EFBIG ? 0 : error; /* rw_rules_read() refuses it, and names the limit */
    int rc = error ? RW_OK : rw_rules_read(rw_slice(bytes.p, bytes.n), arena, &file, &err);
    rw_buf_deinit(&bytes);
    if (error)
        return rw_cli_fail(cli, error == ENOENT ? RW_EXIT_NOT_FOUND : RW_EXIT_FAILED, NULL,
                           "cannot read %s: %s", path, strerror(error));
    rc = rc ? rc : rw_rules_check(&file, &err);
    if (rc || file.n_groups == 0)
        return rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "%s: %s", path,
                           rc ? err.text : "the file contains no rule group");
    for (size_t i = 0; i < file.n_groups; i++)
        if (file.groups[i].space.n == 0)
            file.groups[i].space = space_of(path, arena);
    if (rw_rules_warning(&file))
        rw_cli_note(cli, "%s: %s", path, rw_rules_warning(&file));
    *ret_file = file;
    return RW_EXIT_OK;
}
